package io.coppice.expression.function.json;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.function.Formulas;
import io.coppice.expression.function.TextArguments;
import io.coppice.expression.json.JsonNodes;
import io.coppice.expression.json.JsonPrinter;
import io.coppice.expression.json.JsonScanner;
import io.coppice.expression.vector.Slices;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.value.TextBytes;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** The function {@code JSONMergePatch}. As in ClickHouse, a null is a value and removes no key. */
public final class JsonMerge {
  /** By the JSON text of their keys, in the order in which those first came. */
  private final Map<String, Member> members = new LinkedHashMap<>();

  /** A value. {@code merged} is null until a second object meets the first. */
  private record Member(JsonScanner json, long node, JsonMerge merged) {}

  private JsonMerge() {}

  public static void register(Family family) {
    family.add(
        "JSONMergePatch(json, json)",
        "Merges objects at every depth; of other values of a key, the last counts.",
        "JSONMergePatch('{\"a\":1}', '{\"b\":2}') => '{\"a\":1,\"b\":2}'",
        JsonMerge::resolve,
        Trait.PASSES_NULLS);
  }

  private static Resolved resolve(Call call) {
    call.requireCount(1, Integer.MAX_VALUE);
    if (call.arguments().stream().anyMatch(argument -> argument.type().nullable())) {
      return Formulas.of(
          call,
          call.count(),
          "if(or(0, %s), NULL, JSONMergePatch(%s))"
              .formatted(
                  Formulas.list(call.count(), "isNull(#)"),
                  Formulas.list(call.count(), "ifNull(#, '{}')")));
    }
    TextArguments.strings(call, call.count());
    return new Resolved(
        PlainType.STRING,
        (args, rows) -> {
          List<JsonNodes> objects =
              Stream.of(args)
                  .map(
                      texts ->
                          JsonNodes.find(
                              (Values.Strings) texts, new Values[0], texts.size(), false))
                  .toList();
          return TextLoops.rows(
              args,
              rows,
              (row, out) -> {
                JsonMerge merged = new JsonMerge();
                for (int i = 0; i < args.length; i++) {
                  long node = objects.get(i).get(args[i].at(row));
                  if (node == JsonScanner.MISSING
                      || objects.get(i).json.kind(node) != JsonScanner.Kind.OBJECT) {
                    throw EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "function %s: argument %d is not a JSON object",
                        call.name(),
                        i + 1);
                  }
                  merged.add(objects.get(i).json, node);
                }
                merged.print(out);
              });
        });
  }

  private JsonMerge add(JsonScanner json, long object) {
    Cancellation.spend(Slices.to(object) - Slices.from(object));
    JsonNodes one = new JsonNodes(json, 1);
    one.add(object);
    JsonNodes.Members all = one.members(JsonScanner.Kind.OBJECT);
    TextBytes key = new TextBytes();
    for (int i = 0; i < all.keys.size(); i++) {
      key.clear();
      JsonPrinter.appendJson(json, all.keys.get(i), key);
      members.merge(
          new String(key.array(), 0, key.size(), StandardCharsets.ISO_8859_1),
          new Member(json, all.values.get(i), null),
          JsonMerge::merge);
    }
    return this;
  }

  private static Member merge(Member first, Member next) {
    if (first.json.kind(first.node) != JsonScanner.Kind.OBJECT
        || next.json.kind(next.node) != JsonScanner.Kind.OBJECT) {
      return next;
    }
    JsonMerge merged =
        first.merged != null ? first.merged : new JsonMerge().add(first.json, first.node);
    return new Member(first.json, first.node, merged.add(next.json, next.node));
  }

  private void print(TextBytes out) {
    out.put('{');
    String comma = "";
    for (Map.Entry<String, Member> member : members.entrySet()) {
      byte[] key = (comma + member.getKey() + ":").getBytes(StandardCharsets.ISO_8859_1);
      out.put(key, 0, key.length);
      Member value = member.getValue();
      if (value.merged != null) {
        value.merged.print(out);
      } else {
        JsonPrinter.appendJson(value.json, value.node, out);
      }
      comma = ",";
    }
    out.put('}');
  }
}
