package io.coppice.rowformat.parse;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.StructureReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The type that keeps all values seen so far at one place of the rows. Confined to one thread. */
public final class InferredType {
  /** An object with more names than this is a map by nature, and is kept as its text. */
  private static final int MAX_ELEMENTS = 1000;

  private final FormatSettings settings;
  private final Map<String, InferredType> members = new TreeMap<>();
  private Optional<ValueShape> shape = Optional.empty();
  private Optional<InferredType> element = Optional.empty();
  private boolean object;

  public InferredType(FormatSettings settings) {
    this.settings = settings;
  }

  /** Takes in a value that is not NULL. */
  public void add(ValueShape value) {
    shape = Optional.of(shape.map(value::with).orElse(value));
  }

  /** Takes in the values that another has seen. */
  public void addAll(InferredType other) {
    other.shape.ifPresent(this::add);
    object |= other.object;
    if (other.element.isPresent()) {
      element = element.or(() -> Optional.of(new InferredType(settings)));
      element.get().addAll(other.element.get());
    }
    other.members.forEach(
        (name, member) ->
            members.computeIfAbsent(name, any -> new InferredType(settings)).addAll(member));
  }

  /** Whether it has seen no value. */
  public boolean isUnknown() {
    return shape.isEmpty() && element.isEmpty() && !object;
  }

  /** Whether it has seen values that only a String keeps. */
  public boolean isText() {
    return shape.isPresent() && shape.get() == ValueShape.TEXT;
  }

  /** Whether a type that has taken in these values has a String where this has another type. */
  public boolean becomesStringIn(InferredType wider) {
    return !isString()
        && (wider.isString()
            || (element.isPresent() && element.get().becomesStringIn(wider.element.orElseThrow()))
            || members.entrySet().stream()
                .anyMatch(one -> one.getValue().becomesStringIn(wider.members.get(one.getKey()))));
  }

  private boolean isString() {
    return text().equals("Nullable(String)");
  }

  /** Takes in the JSON value that stands next. */
  public void addJson(TextCursor cursor, int depth) {
    cursor.skipSpace();
    if (depth >= RecordInput.MAX_DEPTH) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the JSON value is nested deeper than %s levels; flatten it, or read it as a String",
          depth);
    }
    if (cursor.peek() == '"') {
      String text = string(cursor);
      ValueShape found =
          ValueShape.of(
              text, settings.is(FormatSetting.JSON_INFER_QUOTED_NUMBERS), false, settings);
      add(found == ValueShape.BOOL ? ValueShape.TEXT : found);
    } else if (cursor.accept('[')) {
      element = element.or(() -> Optional.of(new InferredType(settings)));
      while (more(cursor, ']')) {
        element.get().addJson(cursor, depth + 1);
      }
    } else if (cursor.accept('{')) {
      object = true;
      while (more(cursor, '}')) {
        members
            .computeIfAbsent(key(cursor), name -> new InferredType(settings))
            .addJson(cursor, depth + 1);
      }
    } else {
      int from = cursor.position;
      cursor.skipToken();
      String text = new String(cursor.bytes, from, cursor.position - from, StandardCharsets.UTF_8);
      if (text.isEmpty()) {
        throw cursor.error("expected a value");
      }
      if (!text.equals("null")) {
        String standard = ValueShape.respelled(text, settings);
        add(
            standard.equals(text) || settings.infersNewTypes()
                ? ValueShape.of(standard, true, true, settings)
                : ValueShape.TEXT);
      }
    }
  }

  /** Moves to the next member of a JSON array or object; false after its closing bracket. */
  public static boolean more(TextCursor cursor, char closing) {
    cursor.skipSpace();
    cursor.accept(',');
    cursor.skipSpace();
    return !cursor.accept(closing);
  }

  /** Reads the name of a member and its colon. */
  public static String key(TextCursor cursor) {
    String key = string(cursor);
    cursor.skipSpace();
    cursor.expect(':', "a colon after the name");
    return key;
  }

  public static String string(TextCursor cursor) {
    cursor.jsonString();
    return ByteText.of(Arrays.copyOf(cursor.scratch(), cursor.scratchSize()));
  }

  /** The type of a column: {@link #text}, or JSON for objects that are too deep for tuples. */
  public String columnText() {
    String text = text();
    try {
      Parser.type(text);
      return text;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return e.code() == ErrorCode.TOO_DEEP_RECURSION && object ? "JSON" : text;
    }
  }

  /** The type as SQL. Values of several kinds are kept as their text. */
  String text() {
    if (element.isPresent() && shape.isEmpty() && !object) {
      return "Array(" + element.get().text() + ")";
    }
    boolean named =
        !members.isEmpty()
            && members.size() <= MAX_ELEMENTS
            && !members.containsKey("")
            && !members.containsKey("null");
    if (named
        && shape.isEmpty()
        && element.isEmpty()
        && settings.is(FormatSetting.JSON_INFER_TUPLES)) {
      return "Tuple("
          + StructureReader.columns(
              List.copyOf(members.keySet()),
              members.values().stream().map(InferredType::text).toList())
          + ")";
    }
    ValueShape leaf =
        object || element.isPresent() ? ValueShape.TEXT : shape.orElse(ValueShape.TEXT);
    return "Nullable("
        + (settings.is(FormatSetting.STANDARD_TIMES) ? leaf.standardType() : leaf.type())
        + ")";
  }
}
