package io.coppice.expression.function.number;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.TextArguments;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.GeometryType;
import io.coppice.language.type.DataType.GeometryType.Shape;
import io.coppice.parts.expression.Values;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;

/** Reads the shapes of a column from their well-known text (WKT). Confined to one thread. */
public final class WellKnownText {
  private static final Pattern TOKEN = Pattern.compile("\\s*+([(),]|[^\\s(),]++|$)");
  private static final Pattern NUMBER =
      Pattern.compile("[-+]?(\\d++\\.?\\d*+|\\.\\d++)([eE][-+]?\\d++)?");

  private final Shape shape;
  private final DoubleStream.Builder xs = DoubleStream.builder();
  private final DoubleStream.Builder ys = DoubleStream.builder();

  /** For each level of arrays, the innermost first, where its arrays end. */
  private final List<IntStream.Builder> ends = new ArrayList<>();

  /** How many points there are, and then how many arrays at each level. */
  private final int[] counts;

  private Matcher tokens;

  private WellKnownText(Shape shape) {
    this.shape = shape;
    for (DataType type = new GeometryType(shape).storage();
        type.isArray();
        type = type.children().get(0)) {
      ends.add(IntStream.builder().add(0));
    }
    counts = new int[ends.size() + 1];
  }

  public static void register(Family family) {
    add(family, Shape.POINT, "(1 2)", "(1,2)");
    add(family, Shape.LINE_STRING, "(1 2, 3 4)", "[(1,2),(3,4)]");
    add(family, Shape.MULTI_LINE_STRING, "((1 2, 3 4))", "[[(1,2),(3,4)]]");
    add(family, Shape.RING, "((0 0, 0 1, 1 1))", "[(0,0),(0,1),(1,1)]");
    add(family, Shape.POLYGON, "((0 0, 0 1, 1 1))", "[[(0,0),(0,1),(1,1)]]");
    add(family, Shape.MULTI_POLYGON, "(((0 0, 0 1, 1 1)))", "[[[(0,0),(0,1),(1,1)]]]");
  }

  private static void add(Family family, Shape shape, String points, String result) {
    String example = "readWKT%s('%s%s')".formatted(shape.text(), word(shape), points);
    family.add(
        example,
        "Reads a %s from its well-known text.".formatted(shape.text()),
        example + " => " + result,
        call -> {
          TextArguments.strings(call, 1);
          return new Resolved(
              new GeometryType(shape),
              (args, rows) -> new WellKnownText(shape).read((Values.Strings) args[0]));
        });
  }

  private static String word(Shape shape) {
    return (shape == Shape.RING ? Shape.POLYGON : shape).text().toUpperCase(Locale.ROOT);
  }

  private Values read(Values.Strings texts) {
    for (int row = 0; row < texts.size(); row++) {
      Cancellation.spend(texts.length(row));
      tokens = TOKEN.matcher(new String(texts.get(row), StandardCharsets.ISO_8859_1));
      advance();
      require(word(shape));
      if (shape == Shape.POINT || shape == Shape.RING && !token().equalsIgnoreCase("EMPTY")) {
        require("(");
        element(ends.size());
        require(")");
      } else {
        element(ends.size());
      }
      require("");
    }
    Values values =
        new Values.Tuples(
            counts[0],
            List.of(
                new Values.Doubles(xs.build().toArray(), false, null),
                new Values.Doubles(ys.build().toArray(), false, null)),
            false,
            null);
    for (IntStream.Builder level : ends) {
      values = new Values.Lists(level.build().toArray(), values, false, null);
    }
    return texts.constant() ? values.asConstant() : values;
  }

  /** Reads a point, or an array of so many levels. */
  private void element(int levels) {
    counts[levels]++;
    if (levels == 0) {
      Heap.taking(4L * Double.BYTES);
      xs.add(number());
      ys.add(number());
      return;
    }
    int before = counts[levels - 1];
    if (!skip("EMPTY")) {
      require("(");
      if (!skip(")")) {
        do {
          element(levels - 1);
        } while (skip(","));
        require(")");
      }
    }
    if (levels == 2 && shape != Shape.MULTI_LINE_STRING && counts[1] == before) {
      counts[1]++; // every polygon has an outer ring
      ends.get(0).add(counts[0]);
    }
    ends.get(levels - 1).add(counts[levels - 1]);
  }

  private double number() {
    String text = token();
    double number = NUMBER.matcher(text).matches() ? Double.parseDouble(text) : Double.NaN;
    if (!Double.isFinite(number)) {
      throw unexpected("a finite number");
    }
    advance();
    return number;
  }

  private String token() {
    return tokens.group(1);
  }

  private void advance() {
    if (!tokens.find()) {
      throw new IllegalStateException("the empty token at the end was passed");
    }
  }

  private boolean skip(String wanted) {
    boolean found = token().equalsIgnoreCase(wanted);
    if (found && !wanted.isEmpty()) {
      advance();
    }
    return found;
  }

  private void require(String wanted) {
    if (!skip(wanted)) {
      throw unexpected(wanted.isEmpty() ? "the end" : "'" + wanted + "'");
    }
  }

  private EngineException unexpected(String expected) {
    return EngineException.of(
        ErrorCode.CANNOT_PARSE_TEXT,
        "cannot read the text as a %s in WKT (well-known text): expected %s at byte %d",
        shape.text(),
        expected,
        tokens.start(1) + 1);
  }
}
