package io.coppice.expression.function.array;

import static io.coppice.parts.function.FunctionDeclaration.Trait.DROPS_LOW_CARDINALITY;
import static io.coppice.parts.function.FunctionDeclaration.Trait.EAGER;
import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.NEVER_FAILS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.PASSES_NULLS;
import static io.coppice.parts.function.FunctionDeclaration.Trait.SAFE_SEARCH;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Argument;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.function.json.SubcolumnFunctions;
import io.coppice.expression.scalar.Bits;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Concatenation;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.Kernel;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.Offsets;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.parts.expression.Values;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** Tuples, arrays and maps: making them, and their elements. */
public final class CollectionFunctions {
  private CollectionFunctions() {}

  public static void register(Family family) {
    Family nulls = family.with(HANDLES_NULLS);
    nulls.add(
        "tuple(Int32, String)",
        "A tuple of the arguments.",
        "tuple(1, 'a') => (1,'a')",
        CollectionFunctions::tuple,
        EAGER,
        NEVER_FAILS);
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
        "arrayElement(Array(Int32), small) | (Map(String, Int32), 'k1') | (Map(String, Int32),"
            + " word)",
        "The operator `[]`: an element by its position or key, or the type's default.",
        "arrayElement([5, 6], -1) => 6",
        call -> arrayElement(call, false),
        PASSES_NULLS,
        EAGER);
    nulls.add(
        "has(Array(Int32), 7) | (Array(String), word)",
        "Whether an array has an element, or a map a key. NULL equals NULL here.",
        "has([1, 2], 2) => 1",
        ArraySearch::has,
        DROPS_LOW_CARDINALITY,
        SAFE_SEARCH);
    nulls.add(
        "indexOf(Array(Int32), 7)",
        "The position of the first equal element from 1, or 0.",
        "indexOf([5, 6], 6) => 2",
        ArraySearch::indexOf,
        DROPS_LOW_CARDINALITY);
    nulls.add(
        "countEqual(Array(Int32), 7)",
        "Counts the elements that equal a value.",
        "countEqual([1, 2, 1], 1) => 2",
        ArraySearch::countEqual,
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
        ArraySearch::has);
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
          boolean constant = Kernel.allConstant(args);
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
    call.requireCount(2, 3);
    DataType type = call.type(0);
    if (SubcolumnFunctions.innermost(type).isJson()) {
      return SubcolumnFunctions.pathElement(call);
    }
    return elementOf(call, type);
  }

  /** The element of a tuple, or that of each tuple in arrays of any depth. */
  private static Resolved elementOf(Call call, DataType type) {
    if (type.storage() instanceof ArrayType array) {
      Resolved inner = elementOf(call, array.element());
      return new Resolved(
          new ArrayType(inner.type()),
          (args, rows) -> {
            Values.Lists lists = (Values.Lists) args[0];
            int size = lists.elements.size();
            Values elements = inner.kernel().run(new Values[] {lists.elements}, size);
            return new Values.Lists(lists.offsets, elements.full(size), lists.constant(), null);
          });
    }
    if (!(type instanceof TupleType tuple)) {
      throw call.illegalType(0);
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

  private static int elementIndex(Call call, TupleType tuple) {
    Optional<Values> constant = call.arguments().get(1).constant();
    if (constant.isPresent() && constant.get() instanceof Values.Longs longs) {
      long index = longs.values()[0];
      long from0 = index < 0 ? tuple.elements().size() + index : index - 1;
      if (index == 0 || from0 < 0 || from0 >= tuple.elements().size()) {
        throw EngineException.of(
            ErrorCode.NOT_FOUND_COLUMN_IN_BLOCK,
            "there is no element %d in %s, which has %d elements",
            index,
            tuple.text(),
            tuple.elements().size());
      }
      return (int) from0;
    }
    String name = call.constantText(1);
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
    DataType element = SignedConstants.common(types, call);
    int width = call.count();
    Kernel kernel =
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          int[] offsets = Offsets.even(count, width);
          if (width == 0) {
            return new Values.Lists(offsets, DefaultValues.empty(element), true, null);
          }
          Values[] columns = new Values[width];
          Arrays.setAll(
              columns, k -> Conversions.convert(args[k], types.get(k), element, call, rows));
          Values elements = width == 1 ? columns[0].full(count) : interleaved(columns, count);
          return new Values.Lists(offsets, elements, Kernel.allConstant(args), null);
        };
    return new Resolved(new ArrayType(element), kernel);
  }

  /** The first row of each column, then the second of each, and so on. */
  private static Values interleaved(Values[] columns, int count) {
    int width = columns.length;
    int[] starts = Concatenation.starts(columns);
    int[] picked = ScratchArrays.ints(count * width);
    for (int k = 0; k < width; k++) {
      for (int i = 0, start = starts[k], mask = columns[k].mask(); i < count; i++) {
        picked[i * width + k] = start + (i & mask);
      }
    }
    return Concatenation.of(columns).pick(picked, count * width);
  }

  private static Resolved map(Call call) {
    if (call.count() % 2 != 0) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "function map needs an even number of arguments: a key, its value, the next key,"
              + " and so on");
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
          int count = Kernel.rows(args, rows);
          Values.Lists keyList = spread(keyArray, k, rows, count);
          Values.Lists valueList = spread(valueArray, v, rows, count);
          int total = keyList.offsets[count];
          return new Values.Lists(
              keyList.offsets,
              new Values.Tuples(total, List.of(keyList.elements, valueList.elements), false, null),
              Kernel.allConstant(args),
              null);
        });
  }

  private static Values.Lists spread(Resolved array, Values[] args, int rows, int count) {
    Values.Lists lists = (Values.Lists) array.kernel().run(args, rows);
    return lists.size() == count ? lists : (Values.Lists) lists.full(count);
  }

  private static Resolved mapPart(Call call, int part) {
    call.requireCount(1, 1);
    if (!(call.type(0) instanceof MapType map)) {
      throw call.illegalType(0);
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

  /** An element by its position or key. One that is missing is the default, or NULL on request. */
  static Resolved arrayElement(Call call, boolean orNull) {
    call.requireCount(2, 2);
    DataType type = call.type(0);
    if (type instanceof MapType map) {
      return ArraySearch.mapElement(call, map, orNull);
    }
    if (!(type instanceof ArrayType array)
        || !call.type(1).withoutNullable().isIntegerOrBool()
        || Types.big(call.type(1).withoutNullable())) {
      throw call.illegalTypes();
    }
    DataType element = array.element().withoutLowCardinality();
    DataType result = orNull || call.type(1).nullable() ? Types.nullable(element) : element;
    Values filler = DefaultValues.of(orNull ? result : element);
    long signs = Types.signed(call.type(1).bare()) ? -1 : 0;
    return new Resolved(
        result,
        (args, rows) -> {
          int count = Kernel.rows(args, rows);
          Values.Lists lists = (Values.Lists) args[0];
          Values index = args[1];
          long[] positions = ((Values.Longs) Choices.zerosUnderNull(index)).buffer().asLongs();
          int[] offsets = lists.offsets;
          int[] at = new int[count];
          for (int i = 0, mask = lists.mask(), indexMask = index.mask(); i < count; i++) {
            int from = offsets[i & mask];
            long size = (long) offsets[(i & mask) + 1] - from;
            long wanted = positions[i & indexMask];
            long place = wanted - 1 + (wanted >> 63 & signs & size + 1);
            at[i] = (int) (from + place | Bits.lessUnsigned(place, size) - 1);
          }
          Values found =
              withNullsOf(index, Choices.pickOr(lists.elements, at, filler), result, count);
          return Kernel.allConstant(args) ? found.asConstant() : found;
        });
  }

  /** The elements with NULL where their index or key is NULL, if their type can hold it. */
  static Values withNullsOf(Values index, Values found, DataType type, int count) {
    if (index.nulls() == null || !type.nullable()) {
      return found;
    }
    return found.withNulls(
        NullFlags.either(NullFlags.of(index, count), NullFlags.of(found, count)));
  }
}
