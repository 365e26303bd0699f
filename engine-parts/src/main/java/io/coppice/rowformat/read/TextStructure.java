package io.coppice.rowformat.read;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.expression.parse.TextCursor;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.StructureReader;
import io.coppice.rowformat.parse.InferredType;
import io.coppice.rowformat.parse.RecordInput;
import io.coppice.rowformat.parse.ValueShape;
import io.coppice.rowformat.read.SeparatedFields.Text;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The columns of an input of text, from its lines of names and types or from the values of its
 * first rows. No inferred type changes a value of those rows. Confined to one thread.
 */
public final class TextStructure {
  /** The fields of so much text are in memory at a time. */
  private static final int CHUNK_BYTES = 1 << 20;

  /** A number with a sign of a currency, a percent sign or an accountant's brackets. */
  private static final Pattern AMOUNT =
      Pattern.compile("[-(]?\\p{Sc}? ?-?[0-9][0-9.,' ]{0,40}[\\p{Sc}%]?\\)?");

  private final DataFormat format;
  private final String name;
  private final FormatSettings settings;

  /** Whether the head is all of the input; else its last row may be cut. */
  private final boolean whole;

  private final boolean skipsBadRows;
  private final Map<String, InferredType> found = new LinkedHashMap<>();

  private TextStructure(DataFormat format, boolean whole, String name, FormatSettings settings) {
    this.format = format;
    this.whole = whole;
    this.name = name;
    this.settings = settings;
    this.skipsBadRows = new BadRows(settings, name).allowed();
  }

  /**
   * The columns that the head of an input shows.
   *
   * @param whole whether the head is all of it
   */
  public static String of(
      DataFormat format, byte[] head, boolean whole, String name, FormatSettings settings)
      throws IOException {
    return of(format, head, whole, name, settings, sample -> {});
  }

  /** The same, with a listener for the values. It is not called if the input states its types. */
  public static String of(
      DataFormat format,
      byte[] head,
      boolean whole,
      String name,
      FormatSettings settings,
      Consumer<TextSamples.Sample> samples)
      throws IOException {
    TextStructure structure = new TextStructure(format, whole, name, settings);
    RecordInput input = new RecordInput(new ByteArrayInputStream(head), head.length + 1024);
    return format.separated()
        ? structure.separated(input, samples)
        : structure.json(input, samples);
  }

  /** The types that {@code schema_inference_hints} states, by column. */
  static Map<String, String> hints(FormatSettings settings) {
    String hints = settings.text(FormatSetting.INFERENCE_HINTS);
    Map<String, String> types = new LinkedHashMap<>();
    if (!hints.isBlank()) {
      try {
        TableDefinition.parse(
                "ATTACH TABLE hints (" + hints + ") ENGINE = MergeTree ORDER BY tuple()",
                Profile.MODERN)
            .columns()
            .forEach(column -> types.put(column.name(), column.type().text()));
      } catch (EngineException e) {
        throw e.within("setting schema_inference_hints");
      }
    }
    return types;
  }

  private String columns() {
    Map<String, String> types = new LinkedHashMap<>();
    found.forEach((column, type) -> types.put(column, type.columnText()));
    Map<String, String> hints = hints(settings);
    for (String hinted : hints.keySet()) {
      // A name of JSON may first come after the sample; a field of CSV cannot.
      if (format.separated() && !types.containsKey(hinted)) {
        settings.note(
            name, "schema_inference_hints names " + hinted + ", which the input does not have");
      } else if (types.containsKey(hinted) || hasObjects()) {
        types.put(hinted, hints.get(hinted));
      }
    }
    return StructureReader.columns(List.copyOf(types.keySet()), List.copyOf(types.values()));
  }

  private boolean hasObjects() {
    return !format.separated() && !format.compact();
  }

  private InferredType column(String column) {
    return found.computeIfAbsent(column, key -> new InferredType(settings));
  }

  // ---- TSV and CSV

  private String separated(RecordInput input, Consumer<TextSamples.Sample> samples)
      throws IOException {
    SeparatedLayout.Opened opened =
        SeparatedLayout.open(input, name, format, settings, Optional.empty());
    SeparatedFields fields = opened.fields();
    List<List<Text>> rows = lines(input, fields, List.of());
    if (rows.isEmpty()) {
      throw StructureReader.unknown(format, name, "it has no line");
    }
    List<Text> first = rows.get(0);
    if (format.types()) {
      if (rows.size() < 2 || rows.get(1).size() != first.size()) {
        throw StructureReader.unknown(
            format, name, "its header has a different number of types than names");
      }
      return StructureReader.columns(
          first.stream().map(Text::text).toList(), rows.get(1).stream().map(Text::text).toList());
    }
    boolean detects =
        settings.is(
            format.tabs() ? FormatSetting.TSV_DETECT_HEADER : FormatSetting.CSV_DETECT_HEADER);
    if (!whole && rows.size() == 1 && !format.names()) {
      throw StructureReader.unknown(format, name, "its first 1 MiB has only one whole line");
    }
    boolean aboveValues =
        !format.names()
            && detects
            && SeparatedLayout.namesAbove(first, rows.subList(1, rows.size()), settings);
    boolean header =
        format.names()
            || aboveValues
            || (detects
                && TextHeaders.isAboveStrings(rows)
                && !repeatsFirstLine(rows)
                && settings.infersNewTypes());
    List<List<Text>> data = rows.subList(header ? 1 : 0, rows.size());
    int count =
        header || !variable() ? first.size() : data.stream().mapToInt(List::size).max().orElse(0);
    LocalNumbers numbers = numbers(format, settings, opened, count, header);
    boolean allQuoted =
        opened.allQuoted() && !settings.stated(FormatSetting.CSV_INFER_QUOTED_NUMBERS);
    List<InferredType> below =
        Stream.generate(() -> new InferredType(settings)).limit(count).toList();
    BitSet filled = new BitSet();
    for (List<List<Text>> some = rows;
        some.size() > 1;
        some = lines(input, fields, List.of(first))) {
      Cancellation.current().check();
      for (int i = 0; i < count; i++) {
        int field = i;
        below.get(i).addAll(typeOf(some.subList(1, some.size()), i, numbers, allQuoted));
        if (some.stream()
            .skip(1)
            .anyMatch(row -> field < row.size() && !row.get(field).text().isEmpty())) {
          filled.set(i);
        }
      }
    }
    List<InferredType> all = new ArrayList<>();
    for (int i = 0; i < count && !format.names(); i++) {
      all.add(typeOf(List.of(first), i, numbers, allQuoted));
      all.get(i).addAll(below.get(i));
    }
    for (int i = 0; i < count; i++) {
      InferredType type = (header ? below : all).get(i);
      boolean named = header && !first.get(i).text().isBlank();
      if (header && !named && whole && count > 1 && !filled.get(i)) {
        continue; // a spreadsheet's empty column
      }
      String column = named ? first.get(i).text() : "c" + (i + 1);
      if (found.put(column, type) != null) {
        throw StructureReader.unknown(format, name, "the name " + column + " appears twice");
      }
      if (type.isText() && !hints(settings).containsKey(column)) {
        noteIfValues(column, opened.values(i, header ? 1 : 0));
      }
    }
    samples.accept(
        new TextSamples.Sample(
            format.names()
                ? TextSamples.Names.STATED
                : aboveValues
                    ? TextSamples.Names.GUESSED
                    : header ? TextSamples.Names.BY_WORDS : TextSamples.Names.NOT_SEEN,
            header ? found : detects ? possibleNames(first, below) : Map.of(),
            all,
            // Exports without a header have quotes, and may well begin with equal rows.
            format.tabs() || first.get(0).quoted() || repeatsFirstLine(rows)
                ? 0
                : rows.subList(1, Math.min(rows.size(), 10)).hashCode()));
    return columns();
  }

  /**
   * Notes a String column that a user would take for numbers or dates. Codes such as 007 are none.
   */
  private void noteIfValues(String column, List<String> texts) {
    List<String> values = texts.stream().filter(text -> !SeparatedLayout.isNoValue(text)).toList();
    if (!values.isEmpty()
        && values.stream()
            .allMatch(text -> ValueShape.typed(text) || AMOUNT.matcher(text).matches())
        && values.stream().noneMatch(text -> text.matches("[0+][0-9]+"))) {
      settings.note(
          name,
          "column %s has values such as %s, but is read as String and sorts as text; a structure or schema_inference_hints gives another type"
              .formatted(column, values.get(0)));
    }
  }

  /** Whether a text of the first line is also a value of its column, as a name hardly is. */
  private static boolean repeatsFirstLine(List<List<Text>> rows) {
    List<Text> first = rows.get(0);
    for (List<Text> row : rows.subList(1, rows.size())) {
      for (int i = 0; i < Math.min(row.size(), first.size()); i++) {
        String text = first.get(i).text();
        if (!text.isBlank() && text.equals(row.get(i).text())) {
          return true;
        }
      }
    }
    return false;
  }

  /** The columns below a line if it can be a header; else none. */
  private static Map<String, InferredType> possibleNames(
      List<Text> line, List<InferredType> below) {
    Map<String, InferredType> named = new LinkedHashMap<>();
    for (int i = 0; i < line.size(); i++) {
      String text = line.get(i).text();
      if (text.isBlank() && below.get(i).isUnknown()) {
        continue; // a spreadsheet's empty column
      }
      if (ValueShape.typed(text)
          || named.put(text.isBlank() ? "c" + (i + 1) : text, below.get(i)) != null) {
        return Map.of();
      }
    }
    return named;
  }

  private boolean variable() {
    return settings.is(
        format.tabs() ? FormatSetting.TSV_VARIABLE_COLUMNS : FormatSetting.CSV_VARIABLE_COLUMNS);
  }

  /**
   * The next whole lines that are not blank. Reading reports those with another number of fields.
   */
  private List<List<Text>> lines(RecordInput input, SeparatedFields fields, List<List<Text>> before)
      throws IOException {
    List<List<Text>> rows = new ArrayList<>(before);
    long end = input.consumed() + CHUNK_BYTES;
    while (input.available(0) && (input.consumed() < end || rows.size() < 2)) {
      try {
        if (format.tabs()
            && !rows.isEmpty()
            && rows.get(0).size() > 1
            && fields.lineOfTabs() >= 0) {
          input.consume(fields.lineOfTabs()); // it says nothing about the types
          continue;
        }
        boolean blank = fields.afterBlankLine(0) >= 0;
        List<Text> line = fields.line();
        int width = rows.isEmpty() ? line.size() : rows.get(0).size();
        boolean cut = !whole && !input.available(fields.next) && !rows.isEmpty();
        boolean fits =
            variable()
                || line.size() >= width
                    && line.stream().skip(width).allMatch(field -> field.raw().isEmpty());
        if (!cut && (fits && !blank || blank && width == 1 && !rows.isEmpty())) {
          rows.add(line);
        } else if (!cut && !blank && !skipsBadRows) {
          throw StructureReader.unknown(
              format,
              name,
              "%s: a row has %s fields, the first line has %s%s"
                  .formatted(
                      input.where(0).replace(", column 1", ""),
                      line.size(),
                      width,
                      SeparatedReader.raggedHint(format)));
        }
        input.consume(fields.next);
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        boolean open = e.getMessage().endsWith("found the end");
        if (open && !whole && !rows.isEmpty()) {
          break;
        }
        if (!skipsBadRows) {
          throw e;
        }
        input.consumeLine(0);
      }
    }
    return rows;
  }

  /** Elsewhere than in a CSV that avoids the comma, {@code 1,2} may as well be a list. */
  static LocalNumbers numbers(
      DataFormat format,
      FormatSettings settings,
      SeparatedLayout.Opened opened,
      int count,
      boolean header) {
    List<String> sample = new ArrayList<>();
    for (int i = 0; i < count && !format.tabs() && opened.separator() != ','; i++) {
      List<String> values = opened.values(i, header ? 1 : 0);
      if (values.stream()
          .allMatch(
              text ->
                  LocalNumbers.number(text)
                      || (text.matches("NaN|[+-]?Inf(inity)?") && settings.infersNewTypes()))) {
        sample.addAll(values);
      }
    }
    return LocalNumbers.of(settings, sample);
  }

  private InferredType typeOf(
      List<List<Text>> rows, int column, LocalNumbers numbers, boolean allQuoted) {
    String nullText =
        settings.text(format.tabs() ? FormatSetting.TSV_NULL : FormatSetting.CSV_NULL);
    boolean emptyIsNull = !format.tabs() || settings.is(FormatSetting.TSV_EMPTY_AS_DEFAULT);
    boolean quotedNumbers = allQuoted || settings.is(FormatSetting.CSV_INFER_QUOTED_NUMBERS);
    InferredType type = new InferredType(settings);
    for (List<Text> row : rows) {
      if (column < row.size()) {
        Text field = row.get(column);
        boolean empty = (allQuoted ? field.text() : field.raw()).isEmpty();
        if (!(!field.quoted() && field.raw().equals(nullText)) && !(emptyIsNull && empty)) {
          Optional<String> plain = numbers.plain(field.text());
          if (plain.isEmpty()) {
            settings.note(name, field.text() + " is kept as text" + LocalNumbers.WAY_OUT);
            type.add(ValueShape.TEXT);
            break;
          }
          // A number with a comma needs its quotes where commas separate the fields.
          boolean number = !field.quoted() || quotedNumbers || !plain.get().equals(field.text());
          String standard = ValueShape.respelled(plain.get(), settings);
          ValueShape shape = ValueShape.of(standard, number, false, settings);
          boolean known =
              shape == ValueShape.TEXT || standard.equals(plain.get()) || settings.infersNewTypes();
          type.add(known ? shape : ValueShape.TEXT);
          if (type.isText() && numbers == LocalNumbers.PLAIN) {
            break;
          }
        }
      }
    }
    return type;
  }

  // ---- JSON

  private String json(RecordInput input, Consumer<TextSamples.Sample> samples) throws IOException {
    TextCursor cursor = new TextCursor();
    List<String> names = new ArrayList<>();
    int headLines = format.types() ? 2 : format.names() ? 1 : 0;
    input.consume(input.afterSpace(0));
    boolean list = hasObjects() && input.at(0) == '[';
    input.consume(list ? 1 : 0);
    for (int line = 0; toNextRow(input) && !(list && input.at(0) == ']'); line++) {
      try {
        int size = rowSize(input);
        if (size < 0 && !whole && !found.isEmpty() && !skipsBadRows) {
          break;
        }
        cursor.on(input.bytes(), input.start(), input.start() + (size < 0 ? input.size() : size));
        if (size < 0 && skipsBadRows) {
          throw cursor.error("expected the end of the row");
        }
        if (line == 1 && headLines == 2) {
          return StructureReader.columns(names, texts(cursor));
        }
        if (line < headLines) {
          names.addAll(texts(cursor));
        } else {
          row(cursor, names);
        }
        if (size < 0) {
          throw cursor.error("expected the end of the row");
        }
        input.consume(size);
      } catch (EngineException e) {
        if (!skipsBadRows) {
          throw e.getMessage().startsWith(name + ", ") ? e : e.within(input.where(0));
        }
        input.consumeLine(0);
      }
    }
    if (found.isEmpty()) {
      throw StructureReader.unknown(format, name, "it has no row");
    }
    samples.accept(
        new TextSamples.Sample(
            hasObjects() ? TextSamples.Names.EXACT : TextSamples.Names.STATED,
            found,
            List.of(),
            0));
    return columns();
  }

  private static boolean toNextRow(RecordInput input) throws IOException {
    while (RecordInput.space(input.at(0)) || input.at(0) == ',') {
      input.consume(1);
    }
    return input.available(0);
  }

  private int rowSize(RecordInput input) throws IOException {
    if (input.at(0) != (hasObjects() ? '{' : '[')) {
      throw new TextCursor()
          .on(input.bytes(), input.start(), input.start() + input.size())
          .error(
              hasObjects()
                  ? "expected one JSON object for each row"
                  : "expected one JSON array for each row");
    }
    return input.afterBrackets(
        0, false, name, skipsBadRows ? RowReader.nextRowStart(input) : Integer.MAX_VALUE);
  }

  private static List<String> texts(TextCursor cursor) {
    List<String> texts = new ArrayList<>();
    cursor.position++;
    while (InferredType.more(cursor, ']')) {
      texts.add(InferredType.string(cursor));
    }
    return texts;
  }

  private void row(TextCursor cursor, List<String> names) {
    cursor.position++;
    for (int i = 0; InferredType.more(cursor, hasObjects() ? '}' : ']'); i++) {
      String key =
          hasObjects() ? InferredType.key(cursor) : i < names.size() ? names.get(i) : "c" + (i + 1);
      column(key).addJson(cursor, 1);
    }
  }
}
