package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.DROPS_LOW_CARDINALITY;
import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Function.Call;
import io.coppice.parts.expression.Function.Resolved;
import io.coppice.parts.expression.JsonNode.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/** The functions that parse a JSON text and follow a path of keys and positions. Stateless. */
final class JsonFunctions {
  private static final DataType KINDS =
      Parser.type(
          "Enum8('Null' = 0, 'String' = 34, 'Array' = 91, 'Bool' = 98, 'Double' = 100,"
              + " 'Int64' = 105, 'UInt64' = 117, 'Object' = 123)");
  private static final DataType TEXTS = new ArrayType(PlainType.STRING);

  private JsonFunctions() {}

  /** The results for the values at the ends of the paths. */
  private interface Extraction {
    Values of(List<JsonNode> nodes);
  }

  static void register(Family family) {
    Family json = family.with(DROPS_LOW_CARDINALITY);
    json.add(
        "isValidJSON(json)",
        "Whether a string is JSON.",
        "isValidJSON('{') => 0",
        JsonFunctions::isValid);
    json.add(
        "JSONHas(json, 'id')",
        "Whether there is a value at a path of keys and positions.",
        "JSONHas('{\"a\":1}', 'a') => 1",
        number(PlainType.UINT8, node -> node.kind() == Kind.MISSING ? 0 : 1));
    json.add(
        "JSONLength(json, 'tags')",
        "The size of the array or object at a path.",
        "JSONLength('{\"a\":[1,2]}', 'a') => 2",
        number(PlainType.UINT64, node -> node.children().size()));
    json.add(
        "JSONType(json, 'id')",
        "The type of the value at a path.",
        "JSONType('{\"a\":[1]}', 'a') => 'Array'",
        number(KINDS, node -> node.kind().number));
    json.add(
        "JSONExtractBool(json, 'ok')",
        "The boolean at a path.",
        "JSONExtractBool('[true]', 1) => 1",
        number(PlainType.UINT8, JsonFunctions::truth));
    json.add(
        "JSONExtractInt(json, 'id')",
        "The Int64 at a path.",
        "JSONExtractInt('{\"a\":-1}', 'a') => -1",
        call -> numbers(call, PlainType.INT64));
    json.add(
        "JSONExtractUInt(json, 'id')",
        "The UInt64 at a path.",
        "JSONExtractUInt('{\"a\":1}', 'a') => 1",
        call -> numbers(call, PlainType.UINT64));
    json.add(
        "JSONExtractFloat(json, 'price')",
        "The Float64 at a path.",
        "JSONExtractFloat('{\"a\":1.5}', 'a') => 1.5",
        call -> numbers(call, PlainType.FLOAT64));
    json.add(
        "JSONExtractString(json, 'name') | (json, 'tags', 2)",
        "The string at a path.",
        "JSONExtractString('{\"a\":\"b\"}', 'a') => 'b'",
        call -> typed(call, 0, PlainType.STRING));
    json.add(
        "JSONExtract(json, 'tags', const 'Array(String)')",
        "The value at a path, in a named type.",
        "JSONExtract('{\"a\":[1]}', 'a', 'Array(UInt8)') => [1]",
        call -> typed(call, 1, namedType(call)),
        ZONE);
    json.add(
        "JSONExtractRaw(json, 'tags')",
        "The JSON text at a path.",
        "JSONExtractRaw('{\"a\":[1]}', 'a') => '[1]'",
        call -> along(call, 0, PlainType.STRING, JsonFunctions::raw));
    json.add(
        "JSONExtractArrayRaw(json, 'tags')",
        "The JSON text of each element of an array.",
        "JSONExtractArrayRaw('[1,[2]]') => ['1','[2]']",
        call -> along(call, 0, TEXTS, JsonFunctions::rawElements));
    json.add(
        "JSONExtractKeys(json)",
        "The keys of an object.",
        "JSONExtractKeys('{\"a\":1}') => ['a']",
        call -> along(call, 0, TEXTS, JsonFunctions::keys));
    json.add(
        "JSONExtractKeysAndValues(json, const 'String')",
        "The members of an object whose values fit a named type.",
        "JSONExtractKeysAndValues('{\"a\":1}', 'UInt8') => [('a',1)]",
        JsonFunctions::typedPairs,
        ZONE);
    json.add(
        "JSONExtractKeysAndValuesRaw(json)",
        "The keys of an object with the JSON text of their values.",
        "JSONExtractKeysAndValuesRaw('{\"a\":[1]}') => [('a','[1]')]",
        call -> along(call, 0, pairsOf(PlainType.STRING), JsonFunctions::rawPairs));
  }

  private static Resolved isValid(Call call) {
    Families.count(call, 1, 1);
    return FunctionRegistry.instance().resolve("JSONHas", call.arguments(), call.defaultZone());
  }

  private static long truth(JsonNode node) {
    return switch (node.kind()) {
      case BOOL -> node.text().equals("true") ? 1 : 0;
      case INT64, UINT64 -> Double.parseDouble(node.text()) != 0 ? 1 : 0;
      default -> 0;
    };
  }

  private static Function number(DataType type, ToLongFunction<JsonNode> of) {
    return call ->
        along(call, 0, type, nodes -> new Values.Longs(nodes.stream().mapToLong(of).toArray()));
  }

  private static DataType namedType(Call call) {
    Families.count(call, 2, Integer.MAX_VALUE);
    return Parser.type(Families.constantText(call, call.count() - 1));
  }

  private static Resolved typed(Call call, int trailing, DataType type) {
    JsonColumns.of(List.of(), type, call); // refuses a type before any row is seen
    return along(call, trailing, type, nodes -> JsonColumns.of(nodes, type, call));
  }

  /** Unlike {@code JSONExtract}, these take no boolean for a number. */
  private static Resolved numbers(Call call, DataType type) {
    return along(
        call,
        0,
        type,
        nodes -> {
          nodes.replaceAll(node -> node.kind() == Kind.BOOL ? JsonNode.MISSING : node);
          return JsonColumns.of(nodes, type, call);
        });
  }

  private static Values raw(List<JsonNode> nodes) {
    return JsonColumns.strings(nodes.stream().map(JsonNode::json).toList());
  }

  private static Values rawElements(List<JsonNode> nodes) {
    List<JsonNode> elements = new ArrayList<>();
    int[] offsets = JsonColumns.children(nodes, Kind.ARRAY, elements);
    return new Values.Lists(offsets, raw(elements), false, null);
  }

  private static Values keys(List<JsonNode> nodes) {
    int[] offsets = JsonColumns.children(nodes, Kind.OBJECT, new ArrayList<>());
    return new Values.Lists(offsets, JsonColumns.keys(nodes), false, null);
  }

  private static Values rawPairs(List<JsonNode> nodes) {
    List<JsonNode> values = new ArrayList<>();
    int[] offsets = JsonColumns.children(nodes, Kind.OBJECT, values);
    return JsonColumns.pairs(offsets, JsonColumns.keys(nodes), raw(values));
  }

  private static DataType pairsOf(DataType value) {
    return Parser.type("Array(Tuple(String, " + value.text() + "))");
  }

  /** The members of an object whose values a type holds. */
  private static Resolved typedPairs(Call call) {
    DataType declared = namedType(call);
    DataType type = declared.withoutLowCardinality();
    return along(
        call,
        1,
        pairsOf(declared),
        nodes -> {
          List<JsonNode> members = new ArrayList<>();
          int[] all = JsonColumns.children(nodes, Kind.OBJECT, members);
          Values values = JsonColumns.orNull(members, type.withoutNullable(), call);
          int[] kept =
              IntStream.range(0, members.size())
                  .filter(i -> JsonColumns.counts(values, i, members.get(i), type))
                  .toArray();
          int[] offsets = new int[all.length];
          for (int i = 1, at = 0; i < all.length; i++) {
            while (at < kept.length && kept[at] < all[i]) {
              at++;
            }
            offsets[i] = at;
          }
          Values picked = values.pick(kept, kept.length);
          return JsonColumns.pairs(
              offsets,
              JsonColumns.keys(nodes).pick(kept, kept.length),
              type.nullable() ? picked : picked.withNulls(null));
        });
  }

  /**
   * A function of a text and a path.
   *
   * @param trailing arguments after the path
   */
  private static Resolved along(Call call, int trailing, DataType type, Extraction extraction) {
    Families.count(call, 1 + trailing, Integer.MAX_VALUE);
    int end = call.count() - trailing;
    for (int i = 0; i < end; i++) {
      DataType step = call.type(i);
      if (!step.isStringOrFixedString() && (i == 0 || !step.isIntegerOrBool() || Types.big(step))) {
        throw Families.illegal(call, i);
      }
    }
    return new Resolved(
        type,
        (args, rows) -> {
          int count = Families.rows(args, rows);
          List<JsonNode> nodes = new ArrayList<>(count);
          for (int i = 0; i < count; i++) {
            nodes.add(find(args, end, i));
          }
          Values values = extraction.of(nodes);
          return Families.allConstant(args) ? values.asConstant() : values;
        });
  }

  private static JsonNode find(Values[] args, int end, int row) {
    List<String> leading = new ArrayList<>();
    int step = 1;
    for (; step < end && args[step] instanceof Values.Strings key; step++) {
      leading.add(new String(key.get(row), UTF_8));
    }
    Values.Strings json = (Values.Strings) args[0];
    JsonNode node = JsonNode.parse(json.bytes, json.from(row), json.length(row), leading);
    for (; step < end; step++) {
      if (args[step] instanceof Values.Strings key) {
        node = node.child(new String(key.get(row), UTF_8));
      } else {
        int index = node.indexOf(RowWise.number(args[step], row));
        node = index < 0 ? JsonNode.MISSING : node.children().get(index);
      }
    }
    return node;
  }
}
