package io.coppice.expression.function.json;

import static io.coppice.parts.function.FunctionDeclaration.Trait.DROPS_LOW_CARDINALITY;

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
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.value.TextBytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The functions of SQL/JSON. A path has {@code $}, keys, indexes, ranges and {@code [*]}.
 * Stateless.
 */
public final class JsonPaths {
  private static final java.util.regex.Pattern STEP =
      java.util.regex.Pattern.compile(
          "\\.(?<word>\\w+)|\\.\"(?<quoted>[^\"\\\\]*)\"|\\[\\s*(?<mark>[\"'])(?<key>[^\"'\\\\]*)\\k<mark>\\s*]|\\[\\s*(?:\\*|(?<from>\\d{1,9})(?:\\s+(?i:to)\\s+(?<to>\\d{1,9}))?)\\s*]");

  /** Takes the member of a key, or else the elements from an index to before another. */
  private record Step(Values.Strings key, int from, int to) {}

  /** The nodes that a path leads to; those of a row begin at its offset. */
  private static final class Found {
    final JsonNodes nodes;
    final int[] offsets;

    Found(JsonNodes nodes, int[] offsets) {
      this.nodes = nodes;
      this.offsets = offsets;
    }

    int count(int row) {
      return offsets[row + 1] - offsets[row];
    }
  }

  private JsonPaths() {}

  public static void register(Family family) {
    String document = "('{\"a\":[1,\"x\"]}', ";
    family.add(
        "JSON_EXISTS(json, const '$.tags[1]')",
        "Whether a JSONPath leads to a value.",
        "JSON_EXISTS" + document + "'$.a') => 1",
        call ->
            along(
                call,
                PlainType.UINT8,
                (found, rows) ->
                    Loops.rows(
                        rows, false, PlainType.UINT8, row -> Math.min(1, found.count(row)))));
    family.add(
        "JSON_VALUE(json, const '$.name')",
        "The first string, number, boolean or null at a JSONPath, as text.",
        "JSON_VALUE" + document + "'$.a[1]') => 'x'",
        JsonPaths::value);
    family.add(
        "JSON_QUERY(json, const '$.tags[*]')",
        "A JSON array of the values at a JSONPath; an empty string for none.",
        "JSON_QUERY" + document + "'$.a[0]') => '[1]'",
        call -> along(call, PlainType.STRING, JsonPaths::listed));
    family.add(
        "JSONArrayLength(json)",
        "The size of a JSON array, or NULL for any other text.",
        "JSONArrayLength('[1,2]') => 2",
        Formulas.of(1, "if(JSONType(a) = 'Array', JSONLength(a), NULL)"));
    family.add(
        "JSONKey(json, 2)",
        "The key of the member at a path that ends with a position.",
        "JSONKey('{\"a\":1}', 1) => 'a'",
        call -> {
          call.requireCount(2, Integer.MAX_VALUE);
          String last = Formulas.name(call.count() - 1);
          return Formulas.of(
              call,
              call.count(),
              call.type(call.count() - 1).isStringOrFixedString()
                  ? "if(JSONHas(" + Formulas.list(call.count(), "#") + "), " + last + ", '')"
                  : "JSONExtractKeys("
                      + Formulas.list(call.count() - 1, "#")
                      + ")[materialize("
                      + last
                      + ")]");
        },
        DROPS_LOW_CARDINALITY);
  }

  private static List<Step> steps(Call call) {
    String path = call.constantText(1);
    List<Step> steps = new ArrayList<>();
    java.util.regex.Matcher step = STEP.matcher(path);
    for (int at = 1; at < path.length() || !path.startsWith("$"); at = step.end()) {
      if (!path.startsWith("$") || !step.region(at, path.length()).lookingAt()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "function %s: cannot read the JSONPath '%s'; expected a path such as $.a[0].b or $.a[*]",
            call.name(),
            path);
      }
      Values.Strings key =
          Stream.of("word", "quoted", "key")
              .map(step::group)
              .filter(Objects::nonNull)
              .findFirst()
              .map(name -> Values.Strings.constant(name.getBytes(StandardCharsets.UTF_8)).padded())
              .orElse(null);
      int from = step.group("from") == null ? 0 : Integer.parseInt(step.group("from"));
      steps.add(
          new Step(
              key,
              from,
              step.group("from") == null
                  ? Integer.MAX_VALUE
                  : step.group("to") == null ? from + 1 : Integer.parseInt(step.group("to"))));
    }
    return steps;
  }

  private static Resolved along(
      Call call, DataType type, java.util.function.BiFunction<Found, Integer, Values> result) {
    call.requireCount(2, 2);
    TextArguments.plainString(call, 0);
    List<Step> steps = steps(call);
    return Resolved.byColumns(
        type,
        (args, rows) -> {
          JsonNodes roots = JsonNodes.find((Values.Strings) args[0], new Values[0], rows, false);
          JsonNodes nodes = new JsonNodes(roots.json, rows);
          int[] offsets = new int[rows + 1];
          for (int row = 0; row < rows; row++) {
            if (roots.get(row) != JsonScanner.MISSING) {
              nodes.add(roots.get(row));
            }
            offsets[row + 1] = nodes.size();
          }
          for (Step step : steps) {
            nodes = follow(nodes, offsets, step);
          }
          return result.apply(new Found(nodes, offsets), rows);
        });
  }

  /** The nodes one step further. The offsets are changed to theirs. */
  private static JsonNodes follow(JsonNodes nodes, int[] offsets, Step step) {
    JsonNodes.Members members =
        nodes.members(step.key == null ? JsonScanner.Kind.ARRAY : JsonScanner.Kind.OBJECT);
    JsonNodes next = new JsonNodes(nodes.json, nodes.size());
    for (int row = 1, node = 0; row < offsets.length; row++) {
      for (; node < offsets[row]; node++) {
        int first = members.offsets[node];
        for (int k = step.from; k < Math.min(step.to, members.offsets[node + 1] - first); k++) {
          if (step.key == null) {
            next.add(members.values.get(first + k));
          } else if (nodes.json.is(
              members.keys.get(first + k), step.key.bytes, 0, step.key.end())) {
            next.add(members.values.get(first + k));
            break;
          }
        }
      }
      offsets[row] = next.size();
    }
    return next;
  }

  private static Resolved value(Call call) {
    boolean nullable = call.setting(TypeKeys.FUNCTION_JSON_VALUE_RETURN_TYPE_ALLOW_NULLABLE);
    boolean complex = call.setting(TypeKeys.FUNCTION_JSON_VALUE_RETURN_TYPE_ALLOW_COMPLEX);
    return along(
        call,
        nullable ? new DataType.NullableType(PlainType.STRING) : PlainType.STRING,
        (found, rows) -> first(found, rows, nullable, complex));
  }

  private static Values first(Found found, int rows, boolean nullable, boolean complex) {
    JsonScanner json = found.nodes.json;
    boolean[] missing = new boolean[nullable ? rows : 0];
    Values.Strings texts =
        TextLoops.rows(
            rows,
            false,
            null,
            (row, out) -> {
              for (int at = found.offsets[row]; at < found.offsets[row + 1]; at++) {
                JsonScanner.Kind kind = found.nodes.kind(at);
                if (kind == JsonScanner.Kind.STRING) {
                  TextBytes text = json.unescaped(found.nodes.get(at));
                  out.append(text.array(), 0, text.size());
                  return;
                } else if (complex
                    || kind != JsonScanner.Kind.ARRAY && kind != JsonScanner.Kind.OBJECT) {
                  JsonPrinter.appendJson(json, found.nodes.get(at), out);
                  return;
                }
              }
              if (nullable) {
                missing[row] = true;
              }
            });
    return nullable ? texts.withNulls(missing) : texts;
  }

  private static Values listed(Found found, int rows) {
    return TextLoops.rows(
        rows,
        false,
        null,
        (row, out) -> {
          for (int k = 0; k < found.count(row); k++) {
            out.put(k == 0 ? "[" : ", ");
            JsonPrinter.appendJson(found.nodes.json, found.nodes.get(found.offsets[row] + k), out);
          }
          out.put(found.count(row) == 0 ? "" : "]");
        });
  }
}
