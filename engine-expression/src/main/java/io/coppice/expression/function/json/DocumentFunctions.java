package io.coppice.expression.function.json;

import static io.coppice.parts.function.FunctionDeclaration.Trait.ZONE;

import io.coppice.expression.call.Call;
import io.coppice.expression.call.Family;
import io.coppice.expression.call.Function.Resolved;
import io.coppice.expression.convert.Conversions;
import io.coppice.expression.convert.PrintedValues;
import io.coppice.expression.convert.VariantValues;
import io.coppice.expression.vector.Choices;
import io.coppice.expression.vector.Loops;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.JsonType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.dynamic.DocumentCursor;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.dynamic.ValueTypes;
import io.coppice.parts.expression.Values;
import io.coppice.parts.expression.Values.StringsBuilder;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;

/** The functions of the paths of the type JSON. Stateless. */
public final class DocumentFunctions {
  private static final DataType TEXTS = new ArrayType(PlainType.STRING);
  private static final String EXAMPLE =
      "(CAST('{\"a\":{\"b\":1},\"c\":\"d\"}', 'JSON(max_dynamic_paths=1)')) => ";

  private enum Paths {
    ALL("All", "The paths that have a value, and the typed ones", "'a.b'", "'c'"),
    DYNAMIC(
        "Dynamic",
        "The paths within `max_dynamic_paths`, which have streams of their own",
        "'a.b'",
        ""),
    SHARED("SharedData", "The paths beyond `max_dynamic_paths`", "", "'c'");

    final String word;
    final String description;
    final String first;
    final String second;

    Paths(String word, String description, String first, String second) {
      this.word = word;
      this.description = description;
      this.first = first;
      this.second = second;
    }

    String example(String ofFirst, String ofSecond) {
      return (first.isEmpty() ? "" : first + ofFirst)
          + (this == ALL ? "," : "")
          + (second.isEmpty() ? "" : second + ofSecond);
    }
  }

  /** Appends something of the path at which a cursor stands. */
  private interface Fact {
    void append(DocumentCursor path, StringsBuilder out);
  }

  private DocumentFunctions() {}

  public static void register(Family family) {
    for (Paths paths : Paths.values()) {
      String name = "JSON" + paths.word + "Paths";
      family.add(
          name + "(JSON)",
          paths.description + ".",
          name + EXAMPLE + "[" + paths.example("", "") + "]",
          call -> {
            ValueType type = document(call);
            return new Resolved(
                TEXTS, (args, rows) -> each(args[0], type, paths, DocumentFunctions::name));
          });
      family.add(
          name + "WithTypes(JSON)",
          "As `" + name + "`, a map with the name of each value's type.",
          name + "WithTypes" + EXAMPLE + "{" + paths.example(":'Int64'", ":'String'") + "}",
          call -> withTypes(call, paths));
    }
    family.add(
        "JSONAllValues(JSON)",
        "The text of the value of each of `JSONAllPaths`.",
        "JSONAllValues" + EXAMPLE + "['1','d']",
        DocumentFunctions::allValues,
        ZONE);
    family.add(
        "toJSONString(Int32) | (String) | (Map(String, Int32)) | (JSON)",
        "The value as JSON text. The settings of formats do not change it.",
        "toJSONString(map('a', [1])) => '{\"a\":[1]}'",
        call -> {
          call.requireCount(1, 1);
          return new Resolved(
              PlainType.STRING,
              (args, rows) -> PrintedValues.json(args[0], call.type(0), call.defaultZone()));
        },
        ZONE);
  }

  private static ValueType document(Call call) {
    call.requireCount(1, 1);
    if (!call.type(0).isJson()) {
      throw call.illegalType(0);
    }
    return ValueType.of(call.type(0));
  }

  private static void name(DocumentCursor path, StringsBuilder out) {
    out.append(path.pathBytes(), path.pathFrom(), path.pathTo());
  }

  /** A fact of each wanted path. The first paths of a batch count as the dynamic ones. */
  private static Values.Lists each(Values documents, ValueType type, Paths wanted, Fact fact) {
    DocumentCursor cursor = new DocumentCursor(type);
    int most = ((JsonType) type.type()).maxPaths();
    Set<ByteBuffer> dynamic = new HashSet<>();
    return TextLoops.arrays(
        documents,
        (bytes, from, to, out) -> {
          for (cursor.reset(bytes, from, to); cursor.next(); ) {
            if (wanted == Paths.ALL
                || (cursor.typedIndex() < 0
                    && isDynamic(cursor, dynamic, most) == (wanted == Paths.DYNAMIC))) {
              fact.append(cursor, out);
              out.end();
            }
          }
        });
  }

  private static boolean isDynamic(DocumentCursor path, Set<ByteBuffer> dynamic, int most) {
    ByteBuffer name =
        ByteBuffer.wrap(path.pathBytes(), path.pathFrom(), path.pathTo() - path.pathFrom());
    return dynamic.contains(name) || (dynamic.size() < most && dynamic.add(name));
  }

  private static Resolved withTypes(Call call, Paths wanted) {
    ValueType type = document(call);
    return new Resolved(
        new MapType(PlainType.STRING, PlainType.STRING),
        (args, rows) -> {
          ValueTypes types = new ValueTypes();
          Values.Lists names = each(args[0], type, wanted, DocumentFunctions::name);
          Values.Lists ofValues =
              each(
                  args[0],
                  type,
                  wanted,
                  (path, out) -> {
                    byte[] name = typeAt(path, type, types).nameBytes();
                    out.put(name, 0, name.length);
                  });
          return Conversions.constantLike(
              JsonColumns.pairs(names.offsets, names.elements, ofValues.elements), args[0]);
        });
  }

  private static ValueType typeAt(DocumentCursor path, ValueType document, ValueTypes types) {
    return path.typedIndex() >= 0
        ? document.child(path.typedIndex())
        : types.at(path.valueBytes(), path.valueFrom(), path.valueTo());
  }

  private static Resolved allValues(Call call) {
    ValueType type = document(call);
    DataType text = new NullableType(PlainType.STRING);
    Values shownNull = Values.Strings.constant(ByteText.bytes("ᴺᵁᴸᴸ"));
    return new Resolved(
        TEXTS,
        (args, rows) -> {
          Values.Lists values =
              each(
                  args[0],
                  type,
                  Paths.ALL,
                  (path, out) -> {
                    if (path.typedIndex() >= 0) {
                      byte[] code = type.child(path.typedIndex()).code();
                      out.put(code, 0, code.length);
                    }
                    out.append(path.valueBytes(), path.valueFrom(), path.valueTo());
                  });
          Values texts =
              VariantValues.byType(
                  values.elements,
                  shownNull,
                  (member, some, places) ->
                      Choices.replaceNulls(
                          Conversions.convert(some, member, text, call, some.size()),
                          shownNull,
                          PlainType.STRING));
          return new Values.Lists(values.offsets, texts, values.constant(), null);
        });
  }

  /** {@code has(document, path)}: whether the path has a value, or paths below it. */
  public static Resolved hasPath(Call call) {
    if (call.type(1) != PlainType.STRING) {
      throw call.illegalType(1);
    }
    ValueType type = ValueType.of(call.type(0));
    return new Resolved(
        PlainType.UINT8, (args, rows) -> hasPath(args[0], type, (Values.Strings) args[1], rows));
  }

  static Values hasPath(Values values, ValueType type, Values.Strings paths, int rows) {
    Values.Strings documents = (Values.Strings) values;
    DocumentCursor cursor = new DocumentCursor(type);
    boolean constant = documents.constant() && paths.constant();
    return Loops.rows(
        constant ? 1 : rows,
        constant,
        PlainType.BOOL,
        row -> {
          int size = paths.length(row);
          for (cursor.reset(documents.bytes, documents.from(row), documents.to(row));
              cursor.next(); ) {
            int end = cursor.pathFrom() + size;
            if ((end == cursor.pathTo()
                    || (end < cursor.pathTo() && cursor.pathBytes()[end] == '.'))
                && Arrays.equals(
                    cursor.pathBytes(),
                    cursor.pathFrom(),
                    end,
                    paths.bytes,
                    paths.from(row),
                    paths.to(row))) {
              return 1;
            }
          }
          return 0;
        });
  }
}
