package io.coppice.expression.function.array;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Arithmetic on the elements of tuples and arrays, and their norms and distances. Stateless. */
public final class VectorFunctions {
  private static final Set<String> WITH_NUMBERS =
      Set.of("multiply", "divide", "modulo", "intDiv", "intDivOrZero", "positiveModulo");

  private VectorFunctions() {}

  /** The norms. Each sums a term of the elements, except LINF, which takes the largest. */
  private enum Norm {
    L1("L1", "the sum of the absolute values", "7"),
    L2("L2", "the Euclidean norm", "5"),
    SQUARED("L2Squared", "the sum of the squares", "25"),
    LINF("Linf", "the largest absolute value", "4");

    final String prefix;
    final String meaning;
    final String ofThreeAndFour;

    Norm(String prefix, String meaning, String ofThreeAndFour) {
      this.prefix = prefix;
      this.meaning = meaning;
      this.ofThreeAndFour = ofThreeAndFour;
    }
  }

  /** A number of the ranges of two columns of elements, which have one length. */
  private interface Measure {
    double of(double[] x, int xFrom, double[] y, int yFrom, int length, boolean narrow);
  }

  public static void register(Family family) {
    String[][] operations = {
      {"Plus", "(9,6)"},
      {"Minus", "(5,2)"},
      {"Multiply", "(14,8)"},
      {"Divide", "(3.5,2)"},
      {"Modulo", "(1,0)"},
      {"IntDiv", "(3,2)"},
      {"IntDivOrZero", "(3,2)"}
    };
    for (String[] operation : operations) {
      String name = "tuple" + operation[0];
      String scalar =
          operation[0].substring(0, 1).toLowerCase(Locale.ROOT) + operation[0].substring(1);
      family.add(
          name + "((7, 4), (2, 2))",
          "`" + scalar + "` of the elements of two tuples.",
          name + "((7, 4), (2, 2)) => " + operation[1],
          call -> ofTuples(call, scalar, true));
      if (WITH_NUMBERS.contains(scalar)) {
        family.add(
            name + "ByNumber((7, 4), 2)",
            "`" + scalar + "` of each element and a number.",
            name + "ByNumber((7, 4), 2) => " + operation[1],
            call -> ofTuples(call, scalar, false));
      }
    }
    family.add(
        "tupleNegate((7, 4))",
        "Negates each element.",
        "tupleNegate((7, 4)) => (-7,-4)",
        VectorFunctions::negate);
    family.add(
        "tupleHammingDistance((7, 4), (7, 2))",
        "Counts the places at which two tuples differ.",
        "tupleHammingDistance((7, 4), (7, 2)) => 1",
        call -> Formulas.of(call, 2, each(call, true, "(a.# != b.#)", " + ")));
    String two = "(Array(Int32), Array(Int32))";
    for (Norm norm : Norm.values()) {
      family.add(
          norm.prefix + "Norm(Array(Int32))",
          "Of an array or a tuple, " + norm.meaning + ".",
          norm.prefix + "Norm([3, -4]) => " + norm.ofThreeAndFour,
          call -> norm(call, norm, 1));
      family.add(
          norm.prefix + "Distance" + two,
          "Of the difference of two arrays or tuples, " + norm.meaning + ".",
          norm.prefix + "Distance([3, 0], [0, 4]) => " + norm.ofThreeAndFour,
          call -> norm(call, norm, 2));
    }
    for (Norm norm : List.of(Norm.L1, Norm.L2, Norm.LINF)) {
      family.add(
          norm.prefix + "Normalize((3, 4))",
          "A tuple divided by `" + norm.prefix + "Norm`.",
          norm.prefix + "Normalize((0, 4)) => (0,1)",
          Formulas.of(1, "a / " + norm.prefix + "Norm(a)"));
    }
    family.add(
        "cosineDistance" + two,
        "One minus the cosine of the angle between two arrays or tuples.",
        "cosineDistance([1, 0], [0, 2]) => 1",
        call ->
            call.count() == 2 && call.type(0).isTuple()
                ? Formulas.of(call, 2, "1 - dotProduct(a, b) / (L2Norm(a) * L2Norm(b))")
                : measured(call, 2, VectorFunctions::cosine));
    family.add(
        "dotProduct" + two,
        "The sum of the products of the elements of two arrays or tuples.",
        "dotProduct([1, 2], [3, 4]) => 11",
        VectorFunctions::dot);
    family.add(
        "arrayDotProduct" + two,
        "As `dotProduct`.",
        "arrayDotProduct([1, 2], [3, 4]) => 11",
        VectorFunctions::dot);
  }

  /** An operator of which an argument is a tuple or an array. */
  public static Resolved operator(Call call) {
    DataType a = call.type(0);
    DataType b = call.type(1);
    String name = call.name();
    boolean sum = name.equals("plus") || name.equals("minus");
    if (sum && hasIntervals(a) && b.isInterval()) {
      int size = a.children().size();
      List<String> all =
          new ArrayList<>(IntStream.rangeClosed(1, size).mapToObj(i -> "a." + i).toList());
      // Only the last interval takes up one of its unit, because the order of months and days
      // counts.
      all.add(
          a.children().get(size - 1).equals(b)
              ? name + "(" + all.remove(size - 1) + ", b)"
              : name.equals("plus") ? "b" : "-b");
      return Formulas.of(call, 2, "tuple(" + String.join(", ", all) + ")");
    }
    if (name.equals("plus") && hasIntervals(a) && b.isDateOrInstant()) {
      return Formulas.of(call, 2, "b + a");
    }
    if (sum
        && a.isDateOrInstant()
        && b.isTuple()
        && b.children().stream().allMatch(DataType::isInterval)) {
      return Formulas.of(
          call,
          2,
          IntStream.rangeClosed(1, b.children().size())
              .mapToObj(i -> (name.equals("plus") ? " + b." : " - b.") + i)
              .collect(Collectors.joining("", "a", "")));
    }
    if (a.isTuple() && b.isTuple() && (sum || name.equals("multiply"))) {
      return sum ? ofTuples(call, name, true) : dot(call);
    }
    if (a.isArray() && b.isArray() && sum) {
      return Formulas.of(call, 2, "arrayMap((x, y) -> " + name + "(x, y), a, b)");
    }
    if (WITH_NUMBERS.contains(name) && (a.isNumber() || b.isNumber())) {
      if (a.isArray() || b.isArray()) {
        return Formulas.of(
            call, 2, "arrayMap(x -> " + name + (a.isArray() ? "(x, b), a)" : "(a, x), b)"));
      }
      if (a.isTuple()) {
        return ofTuples(call, name, false);
      }
      if (b.isTuple() && name.equals("multiply")) {
        return Formulas.of(call, 2, "b * a");
      }
    }
    throw call.illegalTypes();
  }

  private static boolean hasIntervals(DataType type) {
    return type.isTuple()
        && !type.children().isEmpty()
        && type.children().stream().allMatch(DataType::isInterval);
  }

  /** A text for each element of the first argument, with its position for {@code #}. */
  private static String each(Call call, boolean twoTuples, String text, String between) {
    call.requireCount(twoTuples ? 2 : 1, 2);
    int size = call.type(0).isTuple() ? call.type(0).children().size() : 0;
    if (size == 0
        || (twoTuples && (!call.type(1).isTuple() || call.type(1).children().size() != size))) {
      throw call.illegalTypes();
    }
    return IntStream.rangeClosed(1, size)
        .mapToObj(i -> text.replace("#", Integer.toString(i)))
        .collect(Collectors.joining(between));
  }

  private static Resolved ofTuples(Call call, String function, boolean twoTuples) {
    return Formulas.of(
        call,
        2,
        "tuple("
            + each(call, twoTuples, function + (twoTuples ? "(a.#, b.#)" : "(a.#, b)"), ", ")
            + ")");
  }

  public static Resolved negate(Call call) {
    return Formulas.of(call, 1, "tuple(" + each(call, false, "negate(a.#)", ", ") + ")");
  }

  private static Resolved norm(Call call, Norm norm, int count) {
    call.requireCount(count, count);
    if (call.type(0).isTuple()) {
      String x = count == 1 ? "a.#" : "(a.# - b.#)";
      String squares = each(call, count == 2, x + " * " + x, " + ");
      return Formulas.of(
          call,
          count,
          switch (norm) {
            case L1 -> each(call, count == 2, "abs(" + x + ")", " + ");
            case L2 -> "sqrt(" + squares + ")";
            case SQUARED -> squares;
            case LINF ->
                "greatest(" + each(call, count == 2, "toFloat64(abs(" + x + "))", ", ") + ")";
          });
    }
    return measured(
        call,
        count,
        (x, xFrom, y, yFrom, length, narrow) -> {
          double total = 0;
          for (int i = 0; i < length; i++) {
            double size =
                Math.abs(y == null ? x[xFrom + i] : cut(x[xFrom + i] - y[yFrom + i], narrow));
            total =
                norm == Norm.LINF
                    ? (size > total ? size : total)
                    : cut(total + (norm == Norm.L1 ? size : cut(size * size, narrow)), narrow);
          }
          return norm == Norm.L2 ? Math.sqrt(total) : total;
        });
  }

  /** Rounds each step of arithmetic in Float32. */
  private static double cut(double value, boolean narrow) {
    return narrow ? (float) value : value;
  }

  private static double products(
      double[] x, int xFrom, double[] y, int yFrom, int length, boolean narrow) {
    double total = 0;
    for (int i = 0; i < length; i++) {
      total = cut(total + cut(x[xFrom + i] * y[yFrom + i], narrow), narrow);
    }
    return total;
  }

  private static double cosine(
      double[] x, int xFrom, double[] y, int yFrom, int length, boolean narrow) {
    double squares =
        products(x, xFrom, x, xFrom, length, narrow) * products(y, yFrom, y, yFrom, length, narrow);
    return 1
        - cut(
            products(x, xFrom, y, yFrom, length, narrow)
                / cut(Math.sqrt(cut(squares, narrow)), narrow),
            narrow);
  }

  private static Resolved dot(Call call) {
    call.requireCount(2, 2);
    if (call.type(0).isTuple()) {
      return Formulas.of(call, 2, each(call, true, "a.# * b.#", " + "));
    }
    DataType x = LambdaFunctions.element(call, 0);
    DataType y = LambdaFunctions.element(call, 1);
    if (x.isIntegerOrBool() && y.isIntegerOrBool()) {
      DataType type =
          Types.integerOf(
              Types.signed(x) || Types.signed(y),
              Types.nextWidth(Math.max(x.widthBytes(), y.widthBytes())));
      return Formulas.of(call, 2, "to" + type.text() + "(arraySum((x, y) -> x * y, a, b))");
    }
    return measured(
        call,
        2,
        x.isFloat() && y.isFloat() && x.widthBytes() <= 4 && y.widthBytes() <= 4,
        VectorFunctions::products);
  }

  private static Resolved measured(Call call, int count, Measure measure) {
    call.requireCount(count, count);
    List<DataType> types =
        IntStream.range(0, count).mapToObj(i -> LambdaFunctions.element(call, i)).toList();
    boolean narrow =
        types.stream().anyMatch(DataType::isFloat)
            && types.stream().allMatch(type -> type.widthBytes() <= (type.isFloat() ? 4 : 2));
    return measured(call, count, narrow, measure);
  }

  private static Resolved measured(Call call, int count, boolean narrow, Measure measure) {
    for (int i = 0; i < count; i++) {
      DataType element = LambdaFunctions.element(call, i);
      if (!element.isIntegerOrBool() && !element.isFloat()) {
        throw call.illegalType(i);
      }
    }
    DataType type = narrow ? PlainType.FLOAT32 : PlainType.FLOAT64;
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          Values.Lists first = ((Values.Lists) args[0]).packed(args[0].size());
          Values.Lists second = ((Values.Lists) args[count - 1]).packed(args[count - 1].size());
          double[] x =
              NumberColumns.doubles(first.elements, LambdaFunctions.element(call, 0))
                  .buffer()
                  .asDoubles();
          double[] y =
              count == 1
                  ? null
                  : NumberColumns.doubles(second.elements, LambdaFunctions.element(call, 1))
                      .buffer()
                      .asDoubles();
          int[] xEnds = first.offsets;
          int[] yEnds = second.offsets;
          int xMask = args[0].mask();
          int yMask = args[count - 1].mask();
          return Loops.doubleRows(
              rows,
              false,
              type,
              row -> {
                int xFrom = xEnds[row & xMask];
                int yFrom = yEnds[row & yMask];
                int length = xEnds[(row & xMask) + 1] - xFrom;
                if (length != yEnds[(row & yMask) + 1] - yFrom) {
                  throw EngineException.of(
                      ErrorCode.SIZES_OF_ARRAYS_DONT_MATCH,
                      "function %s: the arrays have %s and %s elements, but must have the same size",
                      call.name(),
                      length,
                      second.length(row & yMask));
                }
                return cut(measure.of(x, xFrom, y, yFrom, length, narrow), narrow);
              });
        });
  }
}
