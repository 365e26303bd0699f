package io.coppice.expression.function.array;

import static io.coppice.parts.function.FunctionDeclaration.Trait.HANDLES_NULLS;

import io.coppice.expression.call.Family;
import io.coppice.expression.function.Formulas;
import java.util.List;

/** Declares functions of arrays and maps that are written with other functions. Stateless. */
public final class ArrayFormulas {
  private ArrayFormulas() {}

  public static void register(Family family) {
    family.add(
        "hasAny(Array(Int32), [1, 7])",
        "Whether two arrays share an element.",
        "hasAny([1, 2], [2, 3]) => 1",
        call -> ArraySearch.hasSome(call, false));
    family.add(
        "hasAll(Array(Int32), [1, 7])",
        "Whether the first array has all elements of the second.",
        "hasAll([1, 2], [2, 3]) => 0",
        call -> ArraySearch.hasSome(call, true));
    family.add(
        "arrayEnumerate(Array(Int32))",
        "The positions of the elements.",
        "arrayEnumerate([7, 7]) => [1,2]",
        ArrayFunctions::enumerate);
    family.add(
        "arrayPushBack(Array(Int32), Int32)",
        "Appends an element.",
        "arrayPushBack([1], 2) => [1,2]",
        Formulas.of(2, "arrayConcat(a, [b])"),
        HANDLES_NULLS);
    family.add(
        "arrayPushFront(Array(Int32), Int32)",
        "Prepends an element.",
        "arrayPushFront([1], 2) => [2,1]",
        Formulas.of(2, "arrayConcat([b], a)"),
        HANDLES_NULLS);
    family.add(
        "arrayPopBack(Array(Int32))",
        "Removes the last element.",
        "arrayPopBack([1, 2]) => [1]",
        Formulas.of(1, "arraySlice(a, 1, -1)"));
    family.add(
        "arrayPopFront(Array(Int32))",
        "Removes the first element.",
        "arrayPopFront([1, 2]) => [2]",
        Formulas.of(1, "arraySlice(a, 2)"));
    family.add(
        "mapUpdate(Map(String, Int32), Map(String, Int32))",
        "The first map with the entries of the second put into it.",
        "mapUpdate(map('a', 1), map('a', 2)) => {'a':2}",
        ArraySearch::mapUpdate);
    family.add(
        "mapContainsValue(Map(String, Int32), 7)",
        "Whether a map has a value.",
        "mapContainsValue(map('a', 1), 1) => 1",
        Formulas.of(2, "has(mapValues(a), b)"));
    family.add(
        "mapContainsKeyLike(Map(String, Int32), 'b%')",
        "Whether a key of a map matches a pattern of LIKE.",
        "mapContainsKeyLike(map('ab', 1), 'a%') => 1",
        Formulas.of(2, "arrayExists(k -> k LIKE b, mapKeys(a))"));
    family.add(
        "mapContainsValueLike(Map(String, String), 'b%')",
        "Whether a value of a map matches a pattern of LIKE.",
        "mapContainsValueLike(map(1, 'ab'), 'b%') => 0",
        Formulas.of(2, "arrayExists(v -> v LIKE b, mapValues(a))"));

    for (String type :
        List.of(
            "UInt8",
            "UInt16",
            "UInt32",
            "UInt64",
            "Int8",
            "Int16",
            "Int32",
            "Int64",
            "Float32",
            "Float64",
            "Date",
            "DateTime",
            "String")) {
      String call = "emptyArray" + type + "()";
      family.add(
          call,
          "An empty array of " + type + ".",
          call + " => []",
          Formulas.of(0, "CAST([], 'Array(" + type + ")')"));
    }
    family.add(
        "emptyArrayToSingle(Array(Int32))",
        "Gives an empty array one default element.",
        "emptyArrayToSingle(emptyArrayInt8()) => [0]",
        ArrayFunctions::emptyToSingle);
  }
}
