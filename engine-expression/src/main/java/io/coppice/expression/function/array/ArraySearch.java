package io.coppice.expression.function.array;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Function;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.compare.ComparisonFunctions;
import io.coppice.expression.compare.ComparisonLoops;
import io.coppice.expression.compare.Comparisons;
import io.coppice.expression.compare.SetMembers;
import io.coppice.expression.compare.TextConstants;
import io.coppice.expression.convert.Casts;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.VariantValues;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.json.DocumentFunctions;
import io.coppice.expression.scalar.Sign;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.ElementMatches;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.Offsets;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.PlainType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.expression.CommonType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;

/**
 * Looks for values in arrays, and for keys in maps. NULL equals NULL here, and NaN nothing.
 * Stateless.
 */
final class ArraySearch {
  /** A search in a longer array counts as work of the statement. */
  private static final int MAX_UNCOUNTED = 64;

  /** The significant bits of a Float64. */
  private static final int DOUBLE_BITS = 53;

  private ArraySearch() {}

  private enum Question {
    ANY,
    POSITION,
    COUNT
  }

  static Resolved has(Call call) {
    if (call.count() == 2 && call.type(0).isJson() && call.name().equals("has")) {
      return DocumentFunctions.hasPath(call);
    }
    return search(call, Question.ANY);
  }

  /** The index of the first element that equals a value, from 1; 0 if there is none. */
  static Resolved indexOf(Call call) {
    return search(call, Question.POSITION);
  }

  static Resolved countEqual(Call call) {
    return search(call, Question.COUNT);
  }

  /** The type of the elements of the first argument, or of its keys. */
  private static DataType searched(Call call, boolean takesMap) {
    call.requireCount(2, 2);
    if (!call.type(0).isArray() && !(takesMap && call.type(0).isMap())) {
      throw call.illegalType(0);
    }
    return call.type(0).children().get(0);
  }

  /** The elements or keys of the first argument as arrays of the common type. */
  private static Values.Lists arrays(Call call, Values values, CommonType common) {
    Values.Lists lists = ((Values.Lists) values).packed(values.size());
    Values raw =
        call.type(0).isMap()
            ? ((Values.Tuples) lists.elements).elements.get(0).full(lists.elements.size())
            : lists.elements;
    DataType element = call.type(0).children().get(0);
    Values converted = common.ofLeft(raw, element, call);
    return new Values.Lists(
        lists.offsets, unrounded(raw, element, converted), values.constant(), null);
  }

  /** Integers as floats, with NaN for each that was rounded, so that it equals no float. */
  private static Values unrounded(Values raw, DataType type, Values converted) {
    if (!(raw instanceof Values.Longs integers && converted instanceof Values.Doubles floats)
        || !type.bare().isNativeInteger()
        || type.bare().widthBytes() < Long.BYTES) {
      return converted;
    }
    boolean unsigned = type.bare() == PlainType.UINT64;
    long[] wanted = integers.values();
    double[] exact = Arrays.copyOf(floats.values(), floats.size());
    for (int i = 0; i < exact.length; i++) {
      long value = wanted[integers.constant() ? 0 : i];
      long magnitude = unsigned ? value : Math.abs(value);
      int bits =
          Long.SIZE - Long.numberOfLeadingZeros(magnitude) - Long.numberOfTrailingZeros(magnitude);
      exact[i] = bits > DOUBLE_BITS ? Double.NaN : exact[i];
    }
    return new Values.Doubles(exact, floats.constant(), floats.nulls());
  }

  private static Resolved search(Call call, Question question) {
    DataType element = searched(call, question == Question.ANY);
    if (call.type(1).kind() == TypeKind.DYNAMIC
        && call.arguments().get(0).constant().isPresent()
        && !element.isSemiStructured()) {
      return inConstants(call, question);
    }
    Optional<Resolved> ofText = ofText(call, element, typed -> search(typed, question));
    if (ofText.isPresent()) {
      return ofText.get();
    }
    CommonType common = wanted(call, element);
    return new Resolved(
        question == Question.ANY ? PlainType.UINT8 : PlainType.UINT64,
        (args, rows) -> {
          Values converted = common.ofRight(args[1], call.type(1), call);
          Values wanted = unrounded(args[1], call.type(1), converted);
          Values answer =
              answer(
                  question,
                  arrays(call, args[0], common),
                  wanted,
                  common.type(),
                  Kernel.rows(args, rows));
          return Kernel.allConstant(args) ? answer.asConstant() : answer;
        });
  }

  private static Values.Longs answer(
      Question question, Values.Lists lists, Values wanted, DataType type, int rows) {
    if (lists.constant()) {
      return inConstant(question, lists.elements, wanted, type, rows);
    }
    int total = lists.elements.size();
    ElementMatches matches = new ElementMatches(lists, equalElements(lists, wanted, type, total));
    return switch (question) {
      case ANY -> matches.any();
      case POSITION -> matches.positions(true, PlainType.UINT64);
      case COUNT -> matches.counts(PlainType.UINT64);
    };
  }

  /** For each row, where among all elements the first equal one of its array is, or -1. */
  private static int[] firstPlaces(Values.Lists lists, Values wanted, DataType type, int rows) {
    if (!lists.constant()) {
      return new ElementMatches(lists, equalElements(lists, wanted, type, lists.elements.size()))
          .found(true);
    }
    NumberBuffer positions =
        inConstant(Question.POSITION, lists.elements, wanted, type, rows).buffer();
    int[] places = new int[rows];
    Arrays.setAll(places, row -> (int) positions.get(row) - 1);
    return places;
  }

  /** Which elements equal the wanted value of their row. */
  private static boolean[] equalElements(
      Values.Lists lists, Values wanted, DataType type, int total) {
    if (wanted.constant()) {
      return equal(lists.elements, wanted, type, total);
    }
    int[] owners = Offsets.owners(lists.offsets);
    if (wanted instanceof Values.Longs || wanted instanceof Values.Doubles) {
      return equal(lists.elements, wanted.pick(owners, total), type, total);
    }
    return Choices.truths(
        plainStrings(lists.elements, wanted)
            ? Loops.rows(
                total,
                false,
                PlainType.BOOL,
                j -> equalStrings(lists.elements, j, wanted, owners[j]))
            : Loops.rows(
                total,
                false,
                PlainType.BOOL,
                j -> equal(lists.elements, j, wanted, owners[j], type) ? 1 : 0),
        total);
  }

  private static boolean plainStrings(Values a, Values b) {
    return a instanceof Values.Strings && b instanceof Values.Strings && plain(a, b);
  }

  /** Whether two columns have neither NULLs nor one row for all. */
  private static boolean plain(Values a, Values b) {
    return a.nulls() == null && b.nulls() == null && !a.constant() && !b.constant();
  }

  /** 1 if two rows of {@link #plainStrings} are equal. */
  private static long equalStrings(Values a, int i, Values b, int j) {
    Values.Strings x = (Values.Strings) a;
    Values.Strings y = (Values.Strings) b;
    return ComparisonLoops.equal(
        x.bytes,
        x.offsets[i],
        x.offsets[i + 1] - x.offsets[i],
        y.bytes,
        y.offsets[j],
        y.offsets[j + 1] - y.offsets[j]);
  }

  /** Compares all rows with one element of a constant array after the other. */
  private static Values.Longs inConstant(
      Question question, Values elements, Values wanted, DataType type, int rows) {
    int[] answers = new int[rows];
    int kept = question == Question.COUNT ? -1 : 0;
    for (int k = elements.size() - 1; k >= 0; k--) {
      Cancellation.spend(rows);
      boolean[] equal = equal(elements.constantAt(k), wanted, type, rows);
      int added = question == Question.POSITION ? k + 1 : 1;
      for (int i = 0; i < rows; i++) {
        int match = -(equal[i] ? 1 : 0);
        answers[i] = (answers[i] & (kept | ~match)) + (added & match);
      }
    }
    return new Values.Longs(NumberBuffer.of(answers), null);
  }

  /** Where two columns of one type are equal. */
  private static boolean[] equal(Values x, Values y, DataType type, int rows) {
    Values equal;
    if (x instanceof Values.Longs && y instanceof Values.Longs) {
      equal = ComparisonLoops.signed(Sign.EQUALS, x, y);
    } else if (x instanceof Values.Doubles && y instanceof Values.Doubles) {
      equal = ComparisonLoops.floats(Sign.EQUALS, x, y);
    } else if (x instanceof Values.Strings left && y instanceof Values.Strings right) {
      equal =
          ComparisonLoops.strings(
              Sign.EQUALS, left, right, x.constant() && y.constant() ? 1 : rows);
    } else {
      equal =
          Loops.rows(
              rows, false, PlainType.BOOL, i -> Comparisons.compare(x, i, y, i, type) == 0 ? 1 : 0);
    }
    return NullFlags.notDistinct(
        Choices.truths(equal, rows), NullFlags.of(x, rows), NullFlags.of(y, rows));
  }

  /** {@code hasAny}, or {@code hasAll}. */
  static Resolved hasSome(Call call, boolean all) {
    DataType element = searched(call, true);
    if (!(call.type(1) instanceof ArrayType others)) {
      throw call.illegalType(1);
    }
    DataType other = others.element().withoutLowCardinality();
    CommonType common =
        wanted(
            call.withArguments(
                List.of(call.arguments().get(0), new Function.Argument(other, Optional.empty()))),
            element);
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          Values.Lists lists = arrays(call, args[0], common);
          Values.Lists second = ((Values.Lists) args[1]).packed(args[1].size());
          Values wanted =
              unrounded(second.elements, other, common.ofRight(second.elements, other, call));
          Values answer =
              args[1].constant()
                  ? hasConstants(lists, wanted, common.type(), all, count)
                  : hasElements(lists, second, wanted, common.type(), all);
          return Kernel.allConstant(args) ? answer.asConstant() : answer;
        });
  }

  private static Values hasConstants(
      Values.Lists lists, Values wanted, DataType type, boolean all, int rows) {
    boolean[] found = new boolean[rows];
    Arrays.fill(found, all);
    for (int k = 0; k < wanted.size(); k++) {
      Cancellation.spend(rows + (long) lists.elements.size());
      boolean[] next =
          Choices.truths(answer(Question.ANY, lists, wanted.constantAt(k), type, rows), rows);
      found = all ? NullFlags.both(found, next) : NullFlags.either(found, next);
    }
    return NullFlags.column(found, false);
  }

  private static Values hasElements(
      Values.Lists lists, Values.Lists second, Values wanted, DataType type, boolean all) {
    ElementMatches matches = new ElementMatches(second, found(lists, second.offsets, wanted, type));
    return all ? matches.all() : matches.any();
  }

  /** For each element of other arrays, whether the array of its row has it. */
  private static boolean[] found(Values.Lists lists, int[] offsets, Values wanted, DataType type) {
    int total = offsets[offsets.length - 1];
    if (lists.constant()) {
      return Choices.truths(inConstant(Question.ANY, lists.elements, wanted, type, total), total);
    }
    int[] owners = Offsets.owners(offsets);
    Values elements = lists.elements;
    IntToLongFunction search;
    if (elements instanceof Values.Longs left
        && wanted instanceof Values.Longs right
        && plain(left, right)) {
      long[] x = left.buffer().asLongs();
      long[] y = right.buffer().asLongs();
      search = k -> has(lists.offsets, owners[k], j -> x[j] == y[k]);
    } else if (plainStrings(elements, wanted)) {
      search = k -> has(lists.offsets, owners[k], j -> equalStrings(elements, j, wanted, k) != 0);
    } else {
      search = k -> has(lists.offsets, owners[k], j -> equal(elements, j, wanted, k, type));
    }
    return Choices.truths(Loops.rows(total, false, PlainType.BOOL, search), total);
  }

  /** 1 if an element of a row's array passes a test. */
  private static long has(int[] offsets, int row, IntPredicate test) {
    int length = offsets[row + 1] - offsets[row];
    if (length > MAX_UNCOUNTED) {
      Cancellation.spend(length);
    }
    for (int j = offsets[row]; j < offsets[row + 1]; j++) {
      if (test.test(j)) {
        return 1;
      }
    }
    return 0;
  }

  /** The elements of the first array that the second lacks. */
  static Resolved except(Call call) {
    Resolved filter = Formulas.of(call, 2, "arrayFilter(x -> NOT has(b, x), a)");
    if (call.arguments().get(1).constant().isPresent()) {
      return filter; // the formula copies any other second array for each element
    }
    DataType element = LambdaFunctions.element(call, 0);
    Lacking lacking = new Lacking(call, element);
    return Resolved.byColumns(
        filter.type(),
        (args, rows) -> {
          Values.Lists lists = ((Values.Lists) args[0]).packed(rows);
          return lacking.of(lists, lists.elements, args[1]);
        });
  }

  /** Keeps the elements of arrays whose keys the second argument of a call lacks. */
  private static final class Lacking {
    private final Call search;
    private final DataType key;
    private final CommonType common;

    Lacking(Call call, DataType key) {
      this.search =
          call.withArguments(
              List.of(
                  call.arguments().get(1),
                  new Function.Argument(key.withoutLowCardinality(), Optional.empty())));
      this.key = key;
      this.common = wanted(search, searched(search, true));
    }

    Values.Lists of(Values.Lists lists, Values keys, Values others) {
      boolean[] found =
          found(
              arrays(search, others, common),
              lists.offsets,
              unrounded(keys, key, common.ofRight(keys, key, search)),
              common.type());
      return new ElementMatches(lists, NullFlags.not(found)).kept();
    }
  }

  /** The entries of the first map whose keys the second lacks, and then the second. */
  static Resolved mapUpdate(Call call) {
    call.requireCount(2, 2);
    if (!(call.type(0) instanceof MapType first) || !call.type(1).isMap()) {
      throw call.illegalTypes();
    }
    Lacking lacking = new Lacking(call, first.key());
    Resolved joined = call.resolve("mapConcat", call.arguments());
    return joined.withKernel(
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          Values.Lists entries = ((Values.Lists) args[0]).packed(count);
          Values keys =
              ((Values.Tuples) entries.elements).elements.get(0).full(entries.elements.size());
          Values kept = lacking.of(entries, keys, args[1]);
          Values updated = joined.kernel().run(new Values[] {kept, args[1]}, count);
          return Kernel.allConstant(args) ? updated.asConstant() : updated;
        });
  }

  private static boolean equal(Values a, int i, Values b, int j, DataType type) {
    if (a instanceof Values.Strings x
        && b instanceof Values.Strings y
        && !x.isNull(i)
        && !y.isNull(j)) {
      return ComparisonLoops.equal(x.bytes, x.from(i), x.length(i), y.bytes, y.from(j), y.length(j))
          != 0;
    }
    return Comparisons.compare(a, i, b, j, type) == 0 && (a.isNull(i) || !Comparisons.nan(a, i));
  }

  static Resolved mapElement(Call call, MapType map, boolean orNull) {
    Optional<Resolved> ofText = ofText(call, map.key(), typed -> mapElement(typed, map, orNull));
    if (ofText.isPresent()) {
      return ofText.get();
    }
    Optional<CommonType> common = ofKey(call, map.key());
    DataType result =
        orNull || call.type(1).nullable()
            ? Types.nullable(map.value().withoutLowCardinality())
            : map.value();
    Values filler = DefaultValues.of(orNull ? result : map.value());
    return new Resolved(
        result,
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          Values.Lists packed = ((Values.Lists) args[0]).packed(args[0].size());
          Values.Lists maps = args[0].constant() ? packed.asConstant() : packed;
          CommonType both =
              common.orElseGet(() -> new CommonType(map.key(), map.key(), map.key().bare()));
          Values wanted =
              common.isPresent()
                  ? both.ofRight(args[1], call.type(1), call)
                  : asKeys(call, args[1], both.type());
          int[] at = firstPlaces(arrays(call, maps, both), wanted, both.type(), count);
          Values values = ((Values.Tuples) maps.elements).elements.get(1);
          Values found =
              CollectionFunctions.withNullsOf(
                  args[1], Choices.pickOr(values, at, filler), result, count);
          return Kernel.allConstant(args) ? found.asConstant() : found;
        });
  }

  /** The keys of the map's own type that equal the wanted ones, and NULL where there is none. */
  private static Values asKeys(Call call, Values wanted, DataType type) {
    SetMembers members = SetMembers.ofQuery(call);
    Values none = DefaultValues.of(type).withNulls(new boolean[] {true});
    Values[] keys = new Values[wanted.size()];
    Arrays.setAll(
        keys,
        i ->
            wanted.isNull(i)
                ? none
                : members
                    .equal(wanted.constantAt(i).withNulls(null), call.type(1).bare(), type)
                    .orElse(none));
    return keys.length == 0
        ? DefaultValues.empty(type)
        : Conversions.constantLike(Concatenation.of(keys), wanted);
  }

  /**
   * The type in which the keys of a map are compared with the wanted one; empty if that is
   * converted to theirs.
   */
  private static Optional<CommonType> ofKey(Call call, DataType key) {
    DataType given = call.type(1).bare();
    if (given == PlainType.STRING && key.bare().isFixedString()) {
      return Optional.empty(); // it is filled up with zero bytes
    }
    return given.isContainer() || given.isJson()
        ? Optional.of(wanted(call, key))
        : CommonType.find(key, call.type(1));
  }

  /** The function for a constant text that is looked for among dates or times. */
  private static Optional<Resolved> ofText(Call call, DataType element, Function typed) {
    return element.bare().isNumber()
        ? Optional.empty()
        : TextConstants.resolve(call, 1, element.bare(), typed);
  }

  /** The type in which elements and what is looked for among them are compared. */
  private static CommonType wanted(Call call, DataType element) {
    DataType value = call.type(1);
    if (element.bare().isNumber()
        && value.bare().isNumber()
        && element.bare().isFloat() != value.bare().isFloat()
        && Math.max(element.bare().widthBytes(), value.bare().widthBytes()) == 8
        && !element.bare().isDecimal()
        && !value.bare().isDecimal()) {
      return CommonType.of(
          element, value, (x, y) -> PlainType.FLOAT64); // as in ClickHouse; see unrounded
    }
    try {
      return ComparisonFunctions.common(call, element, value);
    } catch (EngineException e) {
      throw e.code() == ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT
          ? EngineException.of(
              ErrorCode.NO_COMMON_TYPE,
              "%s: no common type for elements %s and %s; convert one of them",
              call.name(),
              element.text(),
              value.text())
          : e;
    }
  }

  /**
   * Dynamic values in a constant array. As in ClickHouse, their types need not be that of its
   * elements.
   */
  private static Resolved inConstants(Call call, Question question) {
    Values none = Values.Longs.constant(0);
    VariantValues.Step step =
        (type, values, rows) -> {
          Argument array = call.arguments().get(0);
          try {
            Call typed =
                call.withArguments(
                    List.of(array, new Argument(type.withoutLowCardinality(), Optional.empty())));
            return search(typed, question)
                .kernel()
                .run(new Values[] {array.constant().orElseThrow(), values}, values.size());
          } catch (EngineException e) {
            if (Casts.isMismatch(e)) {
              return none;
            }
            throw e;
          }
        };
    return new Resolved(
        question == Question.ANY ? PlainType.UINT8 : PlainType.UINT64,
        (args, rows) -> VariantValues.byType(args[1], none, step));
  }
}
