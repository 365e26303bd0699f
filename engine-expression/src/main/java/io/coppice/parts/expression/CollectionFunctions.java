package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.DROPS_LOW_CARDINALITY;
import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Argument;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Kernel;
import io.coppice.parts.expression.Function.Resolved;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Tuples, arrays and maps: making them, their elements, has. */
final class CollectionFunctions {
  private CollectionFunctions() {}

  static void register(Family family) {
    Family nulls = family.with(HANDLES_NULLS);
    nulls.add(
        "tuple(Int32, String)",
        "A tuple of the arguments.",
        "tuple(1, 'a') => (1,'a')",
        CollectionFunctions::tuple,
        EAGER);
    nulls.add(
        "tupleElement(Tuple(Int32, String), const 2)",
        "An element by its name, or by its position from 1.",
        "tupleElement((1, 'a'), 2) => 'a'",
        CollectionFunctions::tupleElement,
        EAGER);
    nulls.add(
        "array(Int32, Int32)",
        "An array of the arguments, in their common type.",
        "array(1, 2) => [1,2]",
        CollectionFunctions::array,
        EAGER);
    family.add(
        "arrayElement(Array(Int32), small) | (Map(String, Int32), 'k1') | (Map(String, Int32), word)",
        "The operator `[]`: an element by its position or key, or the type's default.",
        "arrayElement([5, 6], -1) => 6",
        CollectionFunctions::arrayElement,
        PASSES_NULLS,
        EAGER);
    nulls.add(
        "has(Array(Int32), 7) | (Array(String), word)",
        "Whether an array has an element, or a map a key. NULL equals NULL here.",
        "has([1, 2], 2) => 1",
        CollectionFunctions::has,
        DROPS_LOW_CARDINALITY);
    nulls.add(
        "indexOf(Array(Int32), 7)",
        "The position of the first equal element from 1, or 0.",
        "indexOf([5, 6], 6) => 2",
        CollectionFunctions::indexOf,
        DROPS_LOW_CARDINALITY);
    nulls.add(
        "countEqual(Array(Int32), 7)",
        "Counts the elements that equal a value.",
        "countEqual([1, 2, 1], 1) => 2",
        CollectionFunctions::countEqual,
        DROPS_LOW_CARDINALITY);
    nulls.add(
        "map('a', Int32, 'b', Int32)",
        "A map of keys and values in turn.",
        "map('a', 1) => {'a':1}",
        CollectionFunctions::map,
        EAGER);
    nulls.add(
        "mapContainsKey(Map(String, Int32), 'k1')",
        "Whether a map has a key.",
        "mapContainsKey(map('a', 1), 'a') => 1",
        CollectionFunctions::has);
    family.add(
        "mapKeys(Map(String, Int32))",
        "The keys as an array.",
        "mapKeys(map('a', 1)) => ['a']",
        call -> mapPart(call, 0));
    family.add(
        "mapValues(Map(String, Int32))",
        "The values as an array.",
        "mapValues(map('a', 1)) => [1]",
        call -> mapPart(call, 1));
  }

  private static Resolved tuple(Call call) {
    List<Element> elements = new ArrayList<>();
    for (Argument argument : call.arguments()) {
      elements.add(new Element(Optional.empty(), argument.type()));
    }
    Kernel kernel =
        (args, rows) -> {
          boolean constant = Families.allConstant(args);
          int size = constant ? 1 : rows;
          List<Values> columns = new ArrayList<>();
          for (Values arg : args) {
            columns.add(arg);
          }
          return new Values.Tuples(size, columns, constant, null);
        };
    return new Resolved(new TupleType(elements), kernel);
  }

  private static Resolved tupleElement(Call call) {
    Families.count(call, 2, 3);
    DataType type = call.type(0);
    if (type instanceof ArrayType array && array.element().isTuple()) {
      return nestedElement(call, array);
    }
    if (!(type instanceof TupleType tuple)) {
      throw Families.illegal(call, 0);
    }
    int index = elementIndex(call, tuple);
    return new Resolved(
        tuple.elements().get(index).type(),
        (args, rows) -> {
          Values.Tuples tuples = (Values.Tuples) args[0];
          Values element = tuples.elements.get(index);
          return tuples.constant() && !element.constant() ? element.asConstant() : element;
        });
  }

  private static Resolved nestedElement(Call call, ArrayType array) {
    TupleType tuple = (TupleType) array.element();
    int index = elementIndex(call, tuple);
    return new Resolved(
        new ArrayType(tuple.elements().get(index).type()),
        (args, rows) -> {
          Values.Lists lists = (Values.Lists) args[0];
          Values.Tuples tuples = (Values.Tuples) lists.elements;
          return new Values.Lists(
              lists.offsets,
              tuples.elements.get(index).full(tuples.size()),
              lists.constant(),
              null);
        });
  }

  private static int elementIndex(Call call, TupleType tuple) {
    Optional<Values> constant = call.arguments().get(1).constant();
    if (constant.isPresent() && constant.get() instanceof Values.Longs longs) {
      long index = longs.values()[0];
      long from0 = index < 0 ? tuple.elements().size() + index : index - 1;
      if (index == 0 || from0 < 0 || from0 >= tuple.elements().size()) {
        throw EngineException.of(
            ErrorCode.NOT_FOUND_COLUMN_IN_BLOCK,
            "element %d of %s, which has %d",
            index,
            tuple.text(),
            tuple.elements().size());
      }
      return (int) from0;
    }
    String name = Families.constantText(call, 1);
    for (int i = 0; i < tuple.elements().size(); i++) {
      if (tuple.elementName(i).equals(name)) {
        return i;
      }
    }
    throw EngineException.of(
        ErrorCode.NOT_FOUND_COLUMN_IN_BLOCK, "%s has no element %s", tuple.text(), name);
  }

  private static Resolved array(Call call) {
    List<DataType> types = call.arguments().stream().map(Argument::type).toList();
    DataType element = Types.common(types, "array");
    int width = call.count();
    Kernel kernel =
        (args, rows) -> {
          int count = Families.rows(args, rows);
          int total = Math.multiplyExact(count, width);
          int[] offsets = new int[count + 1];
          for (int i = 0; i < count; i++) {
            offsets[i + 1] = offsets[i] + width;
          }
          Values elements;
          if (width == 0) {
            elements = Defaults.empty(element);
          } else {
            Values[] columns = new Values[width];
            int[] which = Heap.ints(total);
            for (int k = 0; k < width; k++) {
              Values column = Conversions.convert(args[k], types.get(k), element, call, rows);
              int[] spread = Heap.ints(total);
              for (int i = 0; i < count; i++) {
                spread[i * width + k] = i;
                which[i * width + k] = k;
              }
              columns[k] = column.pick(spread, total);
            }
            elements = width == 1 ? columns[0] : Choices.choose(columns, which, total);
          }
          return new Values.Lists(offsets, elements, Families.allConstant(args), null);
        };
    return new Resolved(new ArrayType(element), kernel);
  }

  private static Resolved map(Call call) {
    if (call.count() % 2 != 0) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH, "map takes keys and values in turn");
    }
    List<Argument> keys = new ArrayList<>();
    List<Argument> values = new ArrayList<>();
    for (int i = 0; i < call.count(); i++) {
      (i % 2 == 0 ? keys : values).add(call.arguments().get(i));
    }
    Resolved keyArray = array(call.withArguments(keys));
    Resolved valueArray = array(call.withArguments(values));
    MapType type =
        new MapType(
            ((ArrayType) keyArray.type()).element(), ((ArrayType) valueArray.type()).element());
    return new Resolved(
        type,
        (args, rows) -> {
          Values[] k = new Values[args.length / 2];
          Values[] v = new Values[args.length / 2];
          for (int i = 0; i < k.length; i++) {
            k[i] = args[2 * i];
            v[i] = args[2 * i + 1];
          }
          int count = Families.rows(args, rows);
          Values.Lists keyList = spread(keyArray, k, rows, count);
          Values.Lists valueList = spread(valueArray, v, rows, count);
          int total = keyList.offsets[count];
          return new Values.Lists(
              keyList.offsets,
              new Values.Tuples(total, List.of(keyList.elements, valueList.elements), false, null),
              Families.allConstant(args),
              null);
        });
  }

  private static Values.Lists spread(Resolved array, Values[] args, int rows, int count) {
    Values.Lists lists = (Values.Lists) array.kernel().run(args, rows);
    return lists.size() == count ? lists : (Values.Lists) lists.full(count);
  }

  private static Resolved mapPart(Call call, int part) {
    Families.count(call, 1, 1);
    if (!(call.type(0) instanceof MapType map)) {
      throw Families.illegal(call, 0);
    }
    return new Resolved(
        new ArrayType(part == 0 ? map.key() : map.value()),
        (args, rows) -> {
          Values.Lists lists = (Values.Lists) args[0];
          Values.Tuples pairs = (Values.Tuples) lists.elements;
          return new Values.Lists(
              lists.offsets, pairs.elements.get(part).full(pairs.size()), lists.constant(), null);
        });
  }

  private static Resolved arrayElement(Call call) {
    Families.count(call, 2, 2);
    DataType type = call.type(0);
    if (type instanceof MapType map) {
      return mapElement(call, map);
    }
    if (!(type instanceof ArrayType array)
        || !call.type(1).withoutNullable().isIntegerOrBool()
        || Types.big(call.type(1).withoutNullable())) {
      throw Families.illegalPair(call);
    }
    DataType element = array.element();
    boolean nullableIndex = call.type(1).nullable();
    DataType result = nullableIndex ? Types.nullable(element) : element;
    Values filler = Defaults.of(element);
    return new Resolved(
        result,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Lists lists = (Values.Lists) args[0];
          Values.Longs index = (Values.Longs) args[1];
          int[] at = new int[count];
          for (int i = 0; i < count; i++) {
            int from = lists.offsets[lists.at(i)];
            int to = lists.offsets[lists.at(i) + 1];
            long wanted = index.values()[index.at(i)];
            long place = wanted < 0 ? to + wanted : from + wanted - 1;
            boolean there = wanted != 0 && place >= from && place < to && !index.isNull(i);
            at[i] = there ? (int) place : -1;
          }
          Values found =
              withNullsOf(index, orDefault(lists.elements, at, filler, count), result, count);
          return Families.allConstant(args) ? found.asConstant() : found;
        });
  }

  /** The elements with NULL where their index or key is NULL, if their type can hold it. */
  private static Values withNullsOf(Values index, Values found, DataType type, int count) {
    if (index.nulls() == null || !type.nullable()) {
      return found;
    }
    boolean[] nulls = new boolean[count];
    for (int i = 0; i < count; i++) {
      nulls[i] = index.isNull(i) || found.isNull(i);
    }
    return found.withNulls(nulls);
  }

  /** Element {@code at[i]}, or the filler where that is negative. */
  static Values orDefault(Values elements, int[] at, Values filler, int count) {
    if (elements instanceof Values.Strings strings
        && filler instanceof Values.Strings other
        && elements.nulls() == null
        && filler.nulls() == null) {
      Values.StringsBuilder out = new Values.StringsBuilder(count);
      for (int i = 0; i < count; i++) {
        Values.Strings from = at[i] < 0 ? other : strings;
        int row = at[i] < 0 ? i : at[i];
        out.add(from.bytes, from.from(row), from.to(row));
      }
      return out.build(null);
    }
    boolean[] there = new boolean[count];
    int[] picked = new int[count];
    boolean all = true;
    for (int i = 0; i < count; i++) {
      there[i] = at[i] >= 0;
      all &= there[i];
      picked[i] = Math.max(0, at[i]);
    }
    if (all) {
      return elements.pick(picked, count);
    }
    if (elements.size() == 0) {
      return filler.pick(new int[count], count);
    }
    return Choices.choose(there, elements.pick(picked, count), filler, count);
  }

  private static Resolved mapElement(Call call, MapType map) {
    Optional<Resolved> ofText = ofText(call, map.key(), typed -> mapElement(typed, map));
    if (ofText.isPresent()) {
      return ofText.get();
    }
    Values filler = Defaults.of(map.value());
    Optional<CommonType> common = ofKey(call, map.key());
    DataType result =
        call.type(1).nullable() ? Types.nullable(map.value().withoutLowCardinality()) : map.value();
    return new Resolved(
        result,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Lists lists = (Values.Lists) args[0];
          Values.Tuples pairs = (Values.Tuples) lists.elements;
          Values keys = pairs.elements.get(0);
          int[] at =
              common
                  .map(
                      both ->
                          find(
                              lists,
                              count,
                              both.ofLeft(keys, map.key(), call),
                              both.ofRight(args[1], call.type(1), call),
                              both.type()))
                  .orElseGet(() -> findConverted(call, lists, count, keys, args[1]));
          Values found =
              withNullsOf(
                  args[1], orDefault(pairs.elements.get(1), at, filler, count), result, count);
          return Families.allConstant(args) ? found.asConstant() : found;
        });
  }

  /** As {@link #find}, for the key of the map's own type that equals the wanted one. */
  private static int[] findConverted(
      Call call, Values.Lists lists, int count, Values keys, Values wanted) {
    DataType from = call.type(1).bare();
    DataType type = ((MapType) call.type(0)).key().bare();
    SetMembers members = SetMembers.ofQuery(call);
    int[] at = new int[count];
    Arrays.fill(at, -1);
    for (int i = 0; i < Math.min(count, wanted.size()); i++) {
      Values key =
          wanted.isNull(i)
              ? null
              : members.equal(wanted.constantAt(i).withNulls(null), from, type).orElse(null);
      if (key != null && wanted.constant()) {
        return find(lists, count, keys, key.asConstant(), type);
      }
      for (int j = lists.offsets[lists.at(i)];
          key != null && at[i] < 0 && j < lists.offsets[lists.at(i) + 1];
          j++) {
        at[i] = equal(keys, j, key, 0, type) ? j : -1;
      }
    }
    return at;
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
    return given.isContainer()
        ? Optional.of(wanted(call, key))
        : CommonType.find(key, call.type(1));
  }

  /** The function for a constant text that is looked for among dates or times. */
  private static Optional<Resolved> ofText(Call call, DataType element, Function typed) {
    return element.bare().isNumber()
        ? Optional.empty()
        : TextConstants.resolve(call, 1, element.bare(), typed);
  }

  /** For each row, where among the elements the first is that equals the wanted value, or -1. */
  private static int[] find(
      Values.Lists lists, int count, Values elements, Values wanted, DataType type) {
    int[] at = new int[count];
    int[] next = wanted.constant() && !lists.constant() ? nextEqual(elements, wanted) : null;
    for (int i = 0; i < count; i++) {
      int j = lists.offsets[lists.at(i)];
      int end = lists.offsets[lists.at(i) + 1];
      if (next != null) {
        j = next[j];
      } else {
        while (j < end && !equal(elements, j, wanted, i, type)) {
          j++;
        }
      }
      at[i] = j | ((end - 1 - j) >> 31);
    }
    return at;
  }

  /**
   * For each element, the next that equals a constant. One pass over all elements has no branch
   * that depends on the sizes of the arrays. Null for other values than plain numbers and strings.
   */
  private static int[] nextEqual(Values elements, Values constant) {
    if (elements.constant() || elements.nulls() != null || constant.nulls() != null) {
      return null;
    }
    int size = elements.size();
    int[] next = Heap.ints(size + 1);
    int found = size;
    next[size] = size;
    if (elements instanceof Values.Longs longs && constant instanceof Values.Longs one) {
      for (int j = size - 1; j >= 0; j--) {
        found = longs.values()[j] == one.values()[0] ? j : found;
        next[j] = found;
      }
      return next;
    }
    if (elements instanceof Values.Strings strings && constant instanceof Values.Strings one) {
      byte[] wanted = one.get(0);
      for (int j = size - 1; j >= 0; j--) {
        found = difference(strings, j, wanted) == 0 ? j : found;
        next[j] = found;
      }
      return next;
    }
    return null;
  }

  /** 0 if a string is the wanted one. */
  private static int difference(Values.Strings strings, int row, byte[] wanted) {
    int from = strings.offsets[row];
    int difference = (strings.offsets[row + 1] - from) ^ wanted.length;
    if (difference == 0) {
      for (int k = 0; k < wanted.length; k++) {
        difference |= strings.bytes[from + k] ^ wanted[k];
      }
    }
    return difference;
  }

  /** NULL equals NULL here, and NaN equals nothing. */
  private static boolean equal(Values a, int i, Values b, int j, DataType type) {
    return a instanceof Values.Longs x
            && b instanceof Values.Longs y
            && !a.isNull(i)
            && !b.isNull(j)
        ? x.values()[x.at(i)] == y.values()[y.at(j)]
        : Comparisons.compare(a, i, b, j, type) == 0 && !Comparisons.nan(a, i);
  }

  /** The place of the first element that equals a value, from 1; 0 if there is none. */
  private static Resolved indexOf(Call call) {
    return elementTest(
        call,
        (lists, elements, wanted, type, out) -> {
          int[] at = find(lists, out.length, elements, wanted, type);
          for (int i = 0; i < out.length; i++) {
            out[i] = at[i] < 0 ? 0 : at[i] - lists.offsets[lists.at(i)] + 1;
          }
        });
  }

  private static Resolved countEqual(Call call) {
    return elementTest(
        call,
        (lists, elements, wanted, type, out) -> {
          for (int i = 0; i < out.length; i++) {
            for (int j = lists.offsets[lists.at(i)]; j < lists.offsets[lists.at(i) + 1]; j++) {
              out[i] += equal(elements, j, wanted, i, type) ? 1 : 0;
            }
          }
        });
  }

  private interface ElementTest {
    void run(Values.Lists lists, Values elements, Values wanted, DataType type, long[] out);
  }

  /** What is told of an array's elements and a value, both of one type. */
  private static Resolved elementTest(Call call, ElementTest test) {
    Families.count(call, 2, 2);
    if (!(call.type(0) instanceof ArrayType array)) {
      throw Families.illegal(call, 0);
    }
    Optional<Resolved> ofText = ofText(call, array.element(), typed -> elementTest(typed, test));
    if (ofText.isPresent()) {
      return ofText.get();
    }
    CommonType common = wanted(call, array.element());
    return new Resolved(
        PlainType.UINT64,
        (args, rows) -> {
          Values.Lists lists = (Values.Lists) args[0];
          Values elements = common.ofLeft(lists.elements, array.element(), call);
          Values wanted = common.ofRight(args[1], call.type(1), call);
          long[] out = new long[Families.rows(args, rows)];
          test.run(lists, elements, wanted, common.type(), out);
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }

  /** The type in which elements and what is looked for among them are compared. */
  private static CommonType wanted(Call call, DataType element) {
    DataType value = call.type(1);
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

  private static Resolved has(Call call) {
    Families.count(call, 2, 2);
    DataType type = call.type(0);
    boolean map = type.isMap();
    if (!map && !type.isArray()) {
      throw Families.illegal(call, 0);
    }
    DataType element = map ? ((MapType) type).key() : ((ArrayType) type).element();
    Optional<Resolved> ofText = ofText(call, element, CollectionFunctions::has);
    if (ofText.isPresent()) {
      return ofText.get();
    }
    CommonType common = wanted(call, element);
    return new Resolved(
        PlainType.UINT8,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          Values.Lists lists = (Values.Lists) args[0];
          Values raw = map ? ((Values.Tuples) lists.elements).elements.get(0) : lists.elements;
          Values elements = common.ofLeft(raw, element, call);
          Values wanted = common.ofRight(args[1], call.type(1), call);
          long[] out = new long[count];
          int[] at = find(lists, count, elements, wanted, common.type());
          for (int i = 0; i < count; i++) {
            out[i] = ~(long) at[i] >>> 63;
          }
          return new Values.Longs(out, Families.allConstant(args), null);
        });
  }
}
