package io.coppice.rowformat.read;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.parts.table.InputNames;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.rowformat.parse.RecordInput;
import io.coppice.rowformat.parse.ValueShape;
import io.coppice.rowformat.read.SeparatedFields.Delimiters;
import io.coppice.rowformat.read.SeparatedFields.Text;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Detects the separator, the line ends and the lines above the header of TSV and CSV from the first
 * 64 KiB. A stated setting wins, and so does the format's own layout where it fits the table.
 * Confined to one thread.
 */
final class SeparatedLayout {
  private static final int HEAD_BYTES = 1 << 16;
  private static final int MAX_LINES = 200;
  private static final int MAX_TITLE_LINES = 20;

  /** What programs write in a column of numbers where they have none. */
  private static final Pattern NO_VALUE =
      Pattern.compile("(?i)#?n/?a|null|none|nan|[+-]?inf(inity)?|[-?.]");

  private static final String SEPARATORS = ",;\t|";
  private static final Pattern SEPARATOR_LINE =
      Pattern.compile("\"?sep=([\\p{Punct}\t ])\"?[,;]*[\r\n]");

  private final DataFormat format;
  private final FormatSettings settings;
  private final Optional<Wanted> wanted;

  /**
   * The layout that a table expects.
   *
   * @param names of its columns, folded
   * @param fields of a line without a header
   * @param typed whether one of those is a number, a date or a time
   */
  record Wanted(Set<String> names, int fields, boolean typed) {
    long matches(List<Text> line) {
      return line.stream().filter(field -> names.contains(InputNames.folded(field.text()))).count();
    }
  }

  /**
   * The first lines as a separator splits them. A blank line has no field, a broken one has one.
   */
  private record Sample(char separator, List<List<Text>> lines, int fields) {
    Sample(char separator, List<List<Text>> lines) {
      this(separator, lines, usualFields(lines));
    }

    /** The most frequent number of fields; the larger of equally frequent ones. */
    private static int usualFields(List<List<Text>> lines) {
      int[] sizes = new int[lines.size()];
      Arrays.setAll(sizes, i -> lines.get(i).size());
      Arrays.sort(sizes);
      int usual = 0;
      int best = 0;
      for (int i = 0, first = 0; i < sizes.length; i++) {
        first = sizes[i] == sizes[first] ? first : i;
        if (sizes[i] > 0 && i - first >= best) {
          best = i - first;
          usual = sizes[i];
        }
      }
      return usual;
    }

    boolean anyHas(char c) {
      for (List<Text> line : lines) {
        for (Text field : line) {
          if (field.raw().indexOf(c) >= 0) {
            return true;
          }
        }
      }
      return false;
    }

    boolean hasOnlyDecimalCommas() {
      return lines.stream()
          .flatMap(List::stream)
          .allMatch(
              field ->
                  field.quoted()
                      || field.raw().indexOf(',') < 0
                      || LocalNumbers.number(field.raw()));
    }

    /** The share of the lines from one on that have that number of fields. */
    double share(int from) {
      return lines.stream()
          .skip(from)
          .filter(line -> !line.isEmpty())
          .mapToInt(line -> line.size() == fields ? 1 : 0)
          .average()
          .orElse(0);
    }
  }

  private SeparatedLayout(DataFormat format, FormatSettings settings, Optional<Wanted> wanted) {
    this.format = format;
    this.settings = settings;
    this.wanted = wanted;
  }

  /**
   * The fields of an input, at its header or first row.
   *
   * @param plain whether a line feed alone ends a line
   * @param skipped lines that were passed over
   * @param sample the first lines after those
   */
  record Opened(
      SeparatedFields fields,
      boolean plain,
      long skipped,
      char separator,
      List<List<Text>> sample) {
    /** Whether quotes say nothing of a value, because all fields of the first lines have them. */
    boolean allQuoted() {
      return sample.stream().anyMatch(line -> !line.isEmpty())
          && sample.stream().allMatch(SeparatedLayout::allQuoted);
    }

    /** The texts of one field of the first lines, but for empty ones. */
    List<String> values(int field, int firstLine) {
      List<String> texts = new ArrayList<>();
      int passed = 0;
      for (List<Text> line : sample) {
        if (!line.isEmpty() && passed++ >= firstLine && field < line.size()) {
          String text = line.get(field).text();
          if (!text.isEmpty() && !text.equals("\\N")) {
            texts.add(text);
          }
        }
      }
      return texts;
    }
  }

  /**
   * Detects the layout, and consumes what stands above the header.
   *
   * @param wanted empty if the columns are to be inferred
   */
  static Opened open(
      RecordInput input,
      String name,
      DataFormat format,
      FormatSettings settings,
      Optional<Wanted> wanted)
      throws IOException {
    return new SeparatedLayout(format, settings, wanted).open(input, name);
  }

  private Opened open(RecordInput input, String name) throws IOException {
    Consumer<String> notes = wanted.isPresent() ? note -> settings.note(name, note) : note -> {};
    Delimiters ends = lineEnds(input.peek(HEAD_BYTES));
    input.linesEndWith(ends.newline());
    FormatSetting skip =
        format.tabs() ? FormatSetting.TSV_SKIP_FIRST_LINES : FormatSetting.CSV_SKIP_FIRST_LINES;
    String candidates = format.tabs() ? "\t" : SEPARATORS;
    long toSkip = settings.number(skip);
    Matcher declared =
        SEPARATOR_LINE.matcher(new String(input.peek(32), StandardCharsets.ISO_8859_1));
    if (declared.lookingAt()) {
      candidates = format.tabs() ? candidates : declared.group(1);
      toSkip = Math.max(toSkip, 1);
    }
    if (!format.tabs() && settings.stated(FormatSetting.CSV_DELIMITER)) {
      candidates = settings.text(FormatSetting.CSV_DELIMITER);
    }
    long skipped = 0;
    for (; skipped < toSkip && input.available(0); skipped++) {
      input.consumeLine(0);
    }
    byte[] head = input.peek(HEAD_BYTES);
    Sample sample = choose(head, candidates, ends);
    if (sample.separator() != candidates.charAt(0)) {
      notes.accept("the separator is " + SeparatedFields.shown(sample.separator()));
    }
    if (format.family() == DataFormat.Family.TABS && sample.anyHas('"')) {
      Sample unquoted = sample(head, '\t', ends.withQuotedTabs());
      if (hasSpreadsheetQuotes(sample, unquoted)) {
        notes.accept("fields are in quotes, which are dropped; TSVRaw keeps them");
        ends = ends.withQuotedTabs();
        sample = unquoted;
      }
    }
    SeparatedFields fields =
        new SeparatedFields(input, name, format, ends.withSeparator(sample.separator()), settings);
    int title = settings.stated(skip) ? 0 : title(sample);
    for (int i = 0; i < title; i++) {
      fields.line();
      input.consume(fields.next);
    }
    if (title > 0) {
      notes.accept("skipped " + (title == 1 ? "1 line" : title + " lines") + " above the header");
    }
    return new Opened(
        fields,
        ends.newline() == '\n' && !ends.crlf(),
        skipped + title,
        sample.separator(),
        sample.lines().subList(title, sample.lines().size()));
  }

  /**
   * Whether the quotes in a TSV enclose its fields. Elsewhere quotes are text in TSV, so the header
   * must have them around each name, or the table could not take the fields with them.
   */
  private boolean hasSpreadsheetQuotes(Sample plain, Sample unquoted) {
    List<List<Text>> lines =
        unquoted.lines().stream().skip(title(unquoted)).filter(line -> filled(line) > 0).toList();
    if (lines.isEmpty() || !allQuoted(lines.get(0))) {
      return false;
    }
    List<Text> first = lines.get(0);
    boolean mayBeHeader =
        format.names() || first.size() > 1 && settings.is(FormatSetting.TSV_DETECT_HEADER);
    if (wanted.isEmpty()) {
      return format.names()
          || mayBeHeader && namesAbove(first, lines.subList(1, lines.size()), settings);
    }
    if (plain.lines().stream()
        .limit(title(unquoted) + 1L)
        .anyMatch(line -> wanted.get().matches(line) > 0)) {
      return false; // the names of the columns have quotes themselves
    }
    long matches = wanted.get().matches(first);
    return mayBeHeader && (format.names() ? matches > 0 : matches == filled(first))
        || wanted.get().typed() && lines.stream().allMatch(SeparatedLayout::allQuoted);
  }

  private static boolean allQuoted(List<Text> line) {
    return line.stream().allMatch(field -> field.quoted() || field.raw().isEmpty());
  }

  private Delimiters lineEnds(byte[] head) {
    int returns = 0;
    int feeds = 0;
    boolean crlf = false;
    boolean inside = false;
    for (int i = 0; i < head.length; i++) {
      if (head[i] == '"' && !format.tabs() && settings.is(FormatSetting.CSV_DOUBLE_QUOTES)) {
        inside = !inside && (i == 0 || "\r\n\",;\t| ".indexOf(head[i - 1]) >= 0);
      } else if (head[i] == '\r' && !inside) {
        returns++;
      } else if (head[i] == '\n' && !inside) {
        // TSVRaw escapes nothing, so only its first line can tell.
        crlf |=
            i > 0
                && head[i - 1] == '\r'
                && (feeds == 0 || format.family() != DataFormat.Family.RAW);
        feeds++;
      }
    }
    if (format.tabs() && settings.stated(FormatSetting.TSV_INPUT_CRLF)) {
      return new Delimiters('\t', '\n', settings.is(FormatSetting.TSV_INPUT_CRLF));
    }
    boolean cutCrlf = head.length == HEAD_BYTES && returns == 1;
    return feeds == 0 && returns > 0 && !cutCrlf
        ? new Delimiters(',', '\r', false)
        : new Delimiters(',', '\n', crlf || !format.tabs());
  }

  private Sample sample(byte[] head, char separator, Delimiters ends) throws IOException {
    RecordInput input = new RecordInput(new ByteArrayInputStream(head), HEAD_BYTES);
    SeparatedFields fields =
        new SeparatedFields(input, "", format, ends.withSeparator(separator), settings);
    List<List<Text>> lines = new ArrayList<>();
    while (lines.size() < MAX_LINES && input.available(0)) {
      try {
        boolean blank = fields.afterBlankLine(0) >= 0;
        List<Text> line = fields.line();
        input.consume(fields.next);
        lines.add(blank ? List.of() : line);
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        // Quotes that do not fit speak against this separator. Reading reports them.
        input.consumeLine(0);
        lines.add(List.of(new Text("?", "?", false)));
      }
    }
    if (head.length == HEAD_BYTES && !input.available(0) && lines.size() > 1) {
      lines.remove(lines.size() - 1); // it may be cut
    }
    return new Sample(separator, lines);
  }

  private Sample choose(byte[] head, String candidates, Delimiters ends) throws IOException {
    Sample best = sample(head, candidates.charAt(0), ends);
    if (candidates.length() == 1) {
      return best;
    }
    double bestScore = score(best);
    boolean oneColumn = wanted.isPresent() && wanted.get().fields() == 1 && !format.names();
    if (candidates.equals(SEPARATORS)
        && !oneColumn
        && best.anyHas(';')
        && !onlyEndsWithSemicolon(head)) {
      Sample semicolons = sample(head, ';', ends);
      if (semicolons.fields() > 1 && score(semicolons) == 1 && semicolons.hasOnlyDecimalCommas()) {
        return semicolons; // although commas fit too, as in tea;12,50
      }
    }
    for (int i = 1; i < candidates.length() && !oneColumn && bestScore < 1; i++) {
      Sample other = sample(head, candidates.charAt(i), ends);
      double score = other.fields() < 2 ? 0 : score(other);
      if (score > Math.max(bestScore, 0.5)) {
        best = other;
        bestScore = score;
      }
    }
    return best;
  }

  /** Whether the only semicolon may be that of the statement, as in {@code FORMAT CSV 3,9;}. */
  private static boolean onlyEndsWithSemicolon(byte[] head) {
    String text = new String(head, StandardCharsets.ISO_8859_1).stripTrailing();
    return text.indexOf(';') == text.length() - 1;
  }

  /** How well a separator fits, from 0 to 1. */
  private double score(Sample sample) {
    int title = title(sample);
    List<Text> first =
        sample.lines().stream()
            .skip(title)
            .filter(line -> !line.isEmpty())
            .findFirst()
            .orElse(List.of());
    if (wanted.isPresent()
        && wanted.get().matches(first) > 0
        && (format.names() || wanted.get().matches(first) == filled(first))) {
      return 1;
    }
    boolean fits =
        wanted.isEmpty()
            ? first.size() > 1
            : !format.names() && sample.fields() == wanted.get().fields();
    // A first line that is not split is the name of one column, whose values have the separator.
    return fits ? sample.share(title) * (first.size() == sample.fields() ? 1 : 0.99) : 0;
  }

  /** How many lines stand above the header: they have fewer cells than it. */
  private int title(Sample sample) {
    List<List<Text>> lines = sample.lines();
    int fields = sample.fields();
    long widest = 0;
    boolean padded = false;
    for (int i = 0; i < Math.min(lines.size(), MAX_TITLE_LINES); i++) {
      List<Text> line = lines.get(i);
      boolean wide = filled(line) > Math.max(widest, 1) && line.size() >= fields - 1;
      // Two columns with an empty cell are as likely a row as a title, unless a gap follows.
      boolean apart = !padded || fields > 2 || filled(lines.get(i - 1)) == 0;
      if (wanted.isPresent() && wanted.get().matches(line) > 0
          || wide && filled(line) * 2 > fields) {
        return i > 0 && wide && apart && isHeader(lines, i, padded) ? i : 0;
      }
      widest = Math.max(widest, filled(line));
      padded |= line.size() == fields;
      boolean gaps = filled(line.subList(0, (int) filled(line))) < filled(line);
      if (padded && (gaps || line.stream().anyMatch(field -> ValueShape.typed(field.text())))) {
        return 0;
      }
    }
    return 0;
  }

  private boolean isHeader(List<List<Text>> lines, int at, boolean belowRows) {
    List<Text> line = lines.get(at);
    boolean detects =
        settings.is(
            format.tabs() ? FormatSetting.TSV_DETECT_HEADER : FormatSetting.CSV_DETECT_HEADER);
    if (wanted.isPresent()) {
      long matches = wanted.get().matches(line);
      return format.names() ? matches > 0 : detects && matches == filled(line);
    }
    if (!format.names()
        && belowRows
        && !settings.is(FormatSetting.FORMER_INFERENCE)
        && filled(lines.get(at - 1)) > 0
        && lines.size() - at - 1 < at
        && lines.stream()
            .skip(at + 1L)
            .allMatch(row -> row.stream().map(Text::text).filter(ValueShape::typed).count() < 2)) {
      return false; // one column is too little evidence to drop more lines than are kept
    }
    if (belowRows
        && filled(lines.get(at - 1)) > 0
        && line.stream().anyMatch(field -> isNoValue(field.text()))) {
      return false; // a row with a gap
    }
    return (format.names() || detects)
            && namesAbove(line, lines.subList(at + 1, lines.size()), settings)
        || format.names() && !belowRows && line.size() > 2;
  }

  static boolean isNoValue(String text) {
    return NO_VALUE.matcher(text).matches();
  }

  private static long filled(List<Text> line) {
    return line.stream().filter(field -> !field.text().isBlank()).count();
  }

  /**
   * Whether a line has only texts, and some column below it has only numbers, dates or the like.
   */
  static boolean namesAbove(List<Text> line, List<List<Text>> rows, FormatSettings settings) {
    boolean former = settings.is(FormatSetting.FORMER_INFERENCE);
    if (line.stream().anyMatch(field -> ValueShape.typed(field.text()))) {
      return false;
    }
    for (int i = 0; i < line.size(); i++) {
      int column = i;
      List<String> values =
          rows.stream()
              .filter(row -> column < row.size())
              .map(row -> row.get(column))
              .filter(field -> !field.raw().equals("\\N") && !field.text().isEmpty())
              .map(Text::text)
              .toList();
      Text name = line.get(i);
      if (!name.text().isBlank()
          && !name.raw().equals("\\N")
          && !values.contains(name.text())
          && (former || !name.text().matches("NA|#?N/A|n/a|NULL|null|None|NaN|-?Infinity|[-?.]"))
          && values.stream()
              .allMatch(
                  text -> ValueShape.typed(text) || (!former && NO_VALUE.matcher(text).matches()))
          && values.stream().anyMatch(ValueShape::typed)) {
        return true;
      }
    }
    return false;
  }
}
