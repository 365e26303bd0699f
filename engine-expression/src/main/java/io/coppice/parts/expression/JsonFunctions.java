package io.coppice.parts.expression;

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

  static void register(FunctionRegistry registry) {
    number(registry, "JSONHas", PlainType.UINT8, node -> node.kind() == Kind.MISSING ? 0 : 1);
    number(registry, "JSONLength", PlainType.UINT64, node -> node.children().size());
    number(registry, "JSONType", KINDS, node -> node.kind().number);
    number(registry, "JSONExtractBool", PlainType.UINT8, JsonFunctions::truth);
    registry.add(
        "isValidJSON",
        call -> {
          Families.count(call, 1, 1);
          return registry.resolve("JSONHas", call.arguments(), call.defaultZone());
        });
    registry.add("JSONExtractInt", call -> numbers(call, PlainType.INT64));
    registry.add("JSONExtractUInt", call -> numbers(call, PlainType.UINT64));
    registry.add("JSONExtractFloat", call -> numbers(call, PlainType.FLOAT64));
    registry.add("JSONExtractString", call -> typed(call, 0, PlainType.STRING));
    registry.add("JSONExtract", call -> typed(call, 1, namedType(call)));
    registry.add("JSONExtractRaw", call -> along(call, 0, PlainType.STRING, JsonFunctions::raw));
    registry.add("JSONExtractArrayRaw", call -> along(call, 0, TEXTS, JsonFunctions::rawElements));
    registry.add("JSONExtractKeys", call -> along(call, 0, TEXTS, JsonFunctions::keys));
    registry.add("JSONExtractKeysAndValues", JsonFunctions::typedPairs);
    registry.add(
        "JSONExtractKeysAndValuesRaw",
        call -> along(call, 0, pairsOf(PlainType.STRING), JsonFunctions::rawPairs));
  }

  private static long truth(JsonNode node) {
    return switch (node.kind()) {
      case BOOL -> node.text().equals("true") ? 1 : 0;
      case INT64, UINT64 -> Double.parseDouble(node.text()) != 0 ? 1 : 0;
      default -> 0;
    };
  }

  private static void number(
      FunctionRegistry registry, String name, DataType type, ToLongFunction<JsonNode> of) {
    registry.add(
        name,
        call ->
            along(
                call, 0, type, nodes -> new Values.Longs(nodes.stream().mapToLong(of).toArray())));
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
    DataType type = Types.bare(declared);
    return along(
        call,
        1,
        pairsOf(declared),
        nodes -> {
          List<JsonNode> members = new ArrayList<>();
          int[] all = JsonColumns.children(nodes, Kind.OBJECT, members);
          Values values = JsonColumns.orNull(members, Types.notNull(type), call);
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
      if (!Types.string(step) && (i == 0 || !Types.integer(step) || Types.big(step))) {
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
