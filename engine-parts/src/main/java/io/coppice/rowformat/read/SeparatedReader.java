package io.coppice.rowformat.read;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.parse.TextCursor;
import io.coppice.language.parse.Parser;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.InputNames;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.DecodedText;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.value.EightBytes;
import io.coppice.parts.write.Workers;
import io.coppice.rowformat.parse.LeafParser;
import io.coppice.rowformat.parse.Parsing;
import io.coppice.rowformat.parse.RecordInput;
import io.coppice.rowformat.parse.ValueParser;
import io.coppice.rowformat.parse.ValueShape;
import io.coppice.rowformat.write.SeparatedWriter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Reads TSV and CSV. */
public final class SeparatedReader implements BatchReader {
  /** Bytes of text after which a batch is full whatever its rows. */
  private static final long MAX_BATCH_BYTES = 64L << 20;

  private static final int BUFFER_BYTES = 1 << 17;
  private static final Pattern LOCAL_NUMBER =
      Pattern.compile("\"?[+-]?([0-9. ]+,[0-9.,]+|[1-9][0-9]{0,2}(\\.[0-9]{3})+)\"?");

  /**
   * One field of a line and where its value goes.
   *
   * @param column index in the batch; -1 for a field that is passed over
   * @param path which children of the column's vector lead to the value's
   * @param nullable whether a field may say NULL
   */
  private record Slot(
      int column,
      int[] path,
      String label,
      boolean nullable,
      boolean emptyTuple,
      DataType bare,
      ValueParser parser,
      Defaults defaults) {
    boolean isNumber() {
      return column >= 0 && bare.isNumber();
    }
  }

  private final String name;
  private final TableDefinition table;
  private final Options options;
  private final BufferAllocator allocator;
  private final boolean tabs;
  private final RecordInput input;
  private final Segments segments;
  private final TextCursor cursor = new TextCursor();
  private final Parsing parsing;
  private final DataFormat format;
  private final boolean variable;
  private final boolean skipsTrailingLines;
  private final BadRows badRows;
  private final DecodedText text;
  private final byte[] nullText;
  private final boolean nullAsDefault;
  private final boolean emptyAsDefault;
  private final boolean header;
  private final boolean trims;

  /**
   * Places in the input's bytes: before the first of some plain lines, and after each of their
   * fields.
   */
  private final int[] ends = new int[2048];

  private SeparatedFields fields;
  private boolean plainEnds;
  private boolean allQuoted;
  private LocalNumbers numbers = LocalNumbers.PLAIN;

  private boolean commasAreSeparators;

  /** How the errors of the first line begin, if it has some names of columns; else null. */
  private String doubtfulLine;

  /** A field of that line which names no column. */
  private String unknownName;

  /** Whether the file may be one with decimal commas that has shown none. */
  private boolean pointsInDoubt;

  /** Lines of separators alone. Spreadsheets write them for empty rows, databases for NULLs. */
  private long emptyRows;

  /** Whether a line of tabs alone is a spreadsheet's empty row, because it can be no row of TSV. */
  private boolean skipsLinesOfTabs;

  private long skippedLinesOfTabs;
  private InferenceGuard[] guards;

  /** The fields that are not parsed, so that a wrong guess of their type does no harm. */
  private boolean[] unread;

  private List<String> fieldNames = List.of();
  private List<ColumnDefinition> columns = List.of();
  private Slot[] slots = new Slot[0];
  private Slot[] absent = new Slot[0];

  public SeparatedReader(
      DataFormat format,
      InputStream in,
      String name,
      TableDefinition table,
      Options options,
      BufferAllocator allocator) {
    this.format = format;
    this.parsing = new Parsing(options.zone(), options.settings(), allocator);
    this.tabs = format.tabs();
    FormatSettings settings = options.settings();
    this.variable =
        settings.is(tabs ? FormatSetting.TSV_VARIABLE_COLUMNS : FormatSetting.CSV_VARIABLE_COLUMNS);
    this.skipsTrailingLines =
        settings.is(
            tabs
                ? FormatSetting.TSV_SKIP_TRAILING_EMPTY_LINES
                : FormatSetting.CSV_SKIP_TRAILING_EMPTY_LINES);
    this.badRows = new BadRows(settings, name);
    this.nullText =
        ByteText.bytes(settings.text(tabs ? FormatSetting.TSV_NULL : FormatSetting.CSV_NULL));
    this.nullAsDefault = settings.is(FormatSetting.NULL_AS_DEFAULT);
    this.emptyAsDefault =
        settings.is(tabs ? FormatSetting.TSV_EMPTY_AS_DEFAULT : FormatSetting.CSV_EMPTY_AS_DEFAULT);
    this.trims = tabs || settings.is(FormatSetting.CSV_TRIM);
    this.header =
        settings.is(tabs ? FormatSetting.TSV_DETECT_HEADER : FormatSetting.CSV_DETECT_HEADER);
    this.text = new DecodedText(in, name);
    this.input = new RecordInput(text, BUFFER_BYTES);
    this.segments = new Segments(options.segment());
    this.name = name;
    this.table = table;
    this.options = options;
    this.allocator = allocator;
  }

  private EngineException at(int place, String message) {
    return fields.at(place, message);
  }

  /** The end of a message, which says how to read lines with different numbers of fields. */
  static String raggedHint(DataFormat format) {
    return format.tabs()
        ? "; see input_format_tsv_allow_variable_number_of_columns and input_format_tsv_skip_first_lines"
        : "; see format_csv_delimiter, input_format_csv_allow_variable_number_of_columns and input_format_csv_skip_first_lines";
  }

  // ---- header

  private List<String> line() throws IOException {
    return fields.line().stream().map(SeparatedFields.Text::text).toList();
  }

  private void start() throws IOException {
    SeparatedLayout.Opened opened = header();
    List<String> sample = new ArrayList<>();
    for (int i = 0; i < slots.length; i++) {
      if (slots[i].isNumber()) {
        List<String> values = opened.values(i, 0);
        boolean integer = slots[i].bare().isInteger();
        plainEnds &=
            values.stream().noneMatch(one -> one.contains(",") || integer && one.contains("."));
        sample.addAll(values);
      }
    }
    FormatSettings settings = options.settings();
    numbers = LocalNumbers.of(settings, sample);
    if (numbers == LocalNumbers.DETECTED_COMMA) {
      settings.note(name, "numbers have decimal commas");
      settings.separators().ifPresent(shared -> shared.foundCommas(name));
    }
    commasAreSeparators = opened.separator() == ',';
    pointsInDoubt = !tabs && !commasAreSeparators && !LocalNumbers.hasPoints(sample);
    skipsLinesOfTabs = tabs && !emptyAsDefault && !Arrays.stream(slots).allMatch(this::takesEmpty);
    allQuoted =
        opened.allQuoted()
            && !(settings.inferred() && settings.stated(FormatSetting.CSV_INFER_QUOTED_NUMBERS));
  }

  /** Whether an empty field of TSV can be a value of the column. */
  private boolean takesEmpty(Slot slot) {
    return slot.column() < 0
        || nullText.length == 0
        || slot.bare().isStringOrFixedString()
        || slot.bare().isVariantOrDynamic()
        || slot.bare() instanceof DataType.EnumType names
            && names.entries().stream().anyMatch(entry -> entry.name().isEmpty());
  }

  /** Reads what stands above the rows, and binds the fields. */
  private SeparatedLayout.Opened header() throws IOException {
    List<String> ordinary =
        InputColumn.ordinary(table, options).stream().map(ColumnDefinition::name).toList();
    List<String> spread = new ArrayList<>();
    for (ColumnDefinition column : InputColumn.ordinary(table, options)) {
      if (tabs) {
        spread.add(column.name());
      } else {
        SeparatedWriter.spread(column.name(), column.type(), spread);
      }
    }
    Set<String> known = new HashSet<>(ordinary);
    known.addAll(spread);
    SeparatedLayout.Wanted wanted =
        new SeparatedLayout.Wanted(
            known.stream().map(InputNames::folded).collect(Collectors.toSet()),
            spread.size(),
            InputColumn.ordinary(table, options).stream()
                .map(column -> column.type().bare())
                .anyMatch(type -> type.isNumber() || type.isDateOrInstant()));
    SeparatedLayout.Opened opened =
        SeparatedLayout.open(input, name, format, options.settings(), Optional.of(wanted));
    fields = opened.fields();
    plainEnds = opened.plain();
    segments.head(opened.skipped());
    if (spread.size() > 1 || format.names()) {
      skipBlankLines();
    }
    List<String> first = input.available(0) && format.names() ? line() : firstLine();
    if (tabs && !first.isEmpty() && options.settings().inferred()) {
      noteIfCsv(first);
    }
    if (first.isEmpty() || !format.names() && !(header && isHeader(first, known, wanted))) {
      doubtHeader(first, known);
      bind(ordinary);
      return opened;
    }
    int size = fields.next;
    List<String> names =
        bindAt(
            format.names() && !options.settings().is(FormatSetting.USE_NAMES) ? ordinary : first);
    if (format.types()) {
      input.consume(size);
      segments.head(1);
      checkTypes(names, line());
      size = fields.next;
    }
    input.consume(size);
    segments.head(1);
    return opened;
  }

  /** A header with a misspelt name is read as a row, whose error would blame another field. */
  private void doubtHeader(List<String> first, Set<String> known) {
    List<String> unknown = first.stream().filter(field -> !known.contains(field)).toList();
    if (!unknown.isEmpty() && unknown.size() < first.size()) {
      String where = input.where(0);
      doubtfulLine = name + ", " + where.substring(0, where.indexOf(',') + 1);
      unknownName = unknown.get(0);
    }
  }

  /** TSV takes commas and quotes as text, so CSV under its name would be read without an error. */
  private void noteIfCsv(List<String> first) {
    if (first.size() == 1 && (first.get(0).contains(",") || first.get(0).contains(";"))) {
      options
          .settings()
          .note(
              name,
              "the first line has no tab, so there is one column; if commas or semicolons separate columns, read it as CSV");
    } else if (first.stream()
        .allMatch(field -> field.length() > 1 && field.startsWith("\"") && field.endsWith("\""))) {
      options
          .settings()
          .note(name, "TSV keeps the quotes around fields; to drop them, read it as CSV");
    }
  }

  /** The first line, or nothing if it is broken: it then is a row, and reading reports it. */
  private List<String> firstLine() throws IOException {
    try {
      return input.available(0) ? line() : List.of();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return List.of();
    }
  }

  private void skipBlankLines() throws IOException {
    for (int size = fields.afterBlankLine(0); size >= 0; size = fields.afterBlankLine(0)) {
      input.consume(size);
    }
  }

  /** Binds the fields to the names of a header, and gives those as the table spells them. */
  private List<String> bindAt(List<String> header) {
    try {
      List<String> names = new ArrayList<>(header);
      for (int i = 0; i < names.size(); i++) {
        String unnamed = "c" + (i + 1);
        if (names.get(i).isBlank() && table.column(names.get(i)).isEmpty()) {
          boolean inferred =
              options.settings().inferred()
                  && table.column(unnamed).isPresent()
                  && !header.contains(unnamed);
          names.set(i, inferred ? unnamed : "");
        }
      }
      Set<String> elementNames = tabs ? Set.of() : elementSlots().keySet();
      boolean elements =
          names.stream()
              .anyMatch(field -> elementNames.contains(field) && table.column(field).isEmpty());
      if (!elements) {
        String hint =
            tabs
                ? "if the names are in a later line, set input_format_tsv_skip_first_lines; if they are in quotes or not between tabs, read it as CSV"
                : "if the names are in a later line, set input_format_csv_skip_first_lines; for another separator, set format_csv_delimiter";
        names = InputColumn.matched(table, names, options, name, hint);
      }
      bind(names);
      return names;
    } catch (EngineException e) {
      throw e.within(name + ", " + input.where(0));
    }
  }

  /** Whether the first line of a format without names has the names all the same. */
  private boolean isHeader(List<String> line, Set<String> known, SeparatedLayout.Wanted wanted) {
    List<String> named = line.stream().filter(field -> !field.isBlank()).toList();
    if (new HashSet<>(named).size() != named.size() || named.isEmpty()) {
      return false;
    }
    boolean texts =
        InputColumn.ordinary(table, options).stream()
            .allMatch(column -> column.type().text().contains("String"));
    boolean mayBeRow = texts && line.size() == wanted.fields();
    if (known.containsAll(named)
        && (named.size() == line.size() || !mayBeRow || options.settings().inferred())) {
      return true;
    }
    if (options.settings().inferred()
        && named.stream().noneMatch(ValueShape::typed)
        && TextSamples.sharesNames(named, wanted.names())) {
      return true;
    }
    long matches = named.stream().map(InputNames::folded).filter(wanted.names()::contains).count();
    if (line.size() != wanted.fields() && matches >= 2) {
      return true;
    }
    // A row of texts may have its column's name in another case, as 'A' in column a.
    return matches == named.size()
        && (named.size() == line.size() || named.size() > 1)
        && (!mayBeRow
            || named.size() > 1
                && named.size() == line.size()
                && named.stream().allMatch(field -> field.length() > 1));
  }

  private void checkTypes(List<String> names, List<String> types) {
    if (!options.settings().is(FormatSetting.USE_TYPES)) {
      return;
    }
    if (types.size() != names.size()) {
      throw at(0, "the header has " + names.size() + " names, but " + types.size() + " types");
    }
    for (int i = 0; i < names.size(); i++) {
      Optional<ColumnDefinition> column = table.column(names.get(i));
      if (column.isPresent()) {
        DataType given;
        try {
          given = Parser.type(types.get(i));
        } catch (EngineException e) {
          throw e.within(name + ", " + input.where(0));
        }
        if (!given.equals(column.get().type()) && !options.settings().inferred()) {
          throw at(
              0,
              String.format(
                  "column %s has type %s in the input, but table %s has it as %s",
                  names.get(i), types.get(i), table.name(), column.get().type().text()));
        }
      }
    }
  }

  /** Decides what each field of a line is. */
  private void bind(List<String> names) {
    List<ColumnDefinition> used = new ArrayList<>();
    List<Slot> bound = new ArrayList<>();
    Map<String, Slot> elements = tabs ? Map.of() : elementSlots();
    Map<Integer, Set<String>> givenElements = new HashMap<>();
    Set<String> seen = new HashSet<>();
    for (String field : names) {
      if (field.isEmpty() && table.column(field).isEmpty()) {
        bound.add(new Slot(-1, new int[0], field, true, false, null, null, null));
        continue;
      }
      if (!seen.add(field)) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN, "column %s is in the input twice", field);
      }
      Slot element = table.column(field).isPresent() ? null : elements.get(field);
      if (element != null) {
        ColumnDefinition owner = table.columns().get(element.column());
        int index = used.indexOf(owner);
        if (index < 0) {
          index = used.size();
          used.add(owner);
        }
        bound.add(in(element, index));
        givenElements.computeIfAbsent(index, k -> new HashSet<>()).add(field);
        continue;
      }
      Optional<ColumnDefinition> column = InputColumn.named(table, field, options);
      if (column.isEmpty()) {
        bound.add(new Slot(-1, new int[0], field, true, false, null, null, null));
        continue;
      }
      if (givenElements.containsKey(used.indexOf(column.get()))) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN, "column %s is in the input twice", field);
      }
      int index = used.size();
      used.add(column.get());
      leaves(index, new int[0], field, column.get().type(), bound);
    }
    List<Slot> lacking = new ArrayList<>();
    for (Map.Entry<Integer, Set<String>> given : givenElements.entrySet()) {
      List<Slot> all = new ArrayList<>();
      ColumnDefinition owner = used.get(given.getKey());
      leaves(given.getKey(), new int[0], owner.name(), owner.type(), all);
      all.removeIf(s -> given.getValue().contains(s.label()));
      lacking.addAll(all);
    }
    this.fieldNames = names;
    this.columns = used;
    this.slots = bound.toArray(new Slot[0]);
    this.absent = lacking.toArray(new Slot[0]);
    this.guards = new InferenceGuard[slots.length];
    this.unread = new boolean[slots.length];
    for (int i = 0; i < slots.length && !format.types(); i++) {
      if (slots[i].column() >= 0) {
        unread[i] = !badRows.allowed() && options.settings().unread().contains(slots[i].label());
        guards[i] = InferenceGuard.of(used.get(slots[i].column()), options.settings()).orElse(null);
      }
    }
  }

  private static Slot in(Slot slot, int column) {
    return new Slot(
        column,
        slot.path(),
        slot.label(),
        slot.nullable(),
        slot.emptyTuple(),
        slot.bare(),
        slot.parser(),
        slot.defaults());
  }

  /** The fields that CSV spreads tuples over, by their names; columns by index in the table. */
  private Map<String, Slot> elementSlots() {
    Map<String, Slot> all = new HashMap<>();
    for (int i = 0; i < table.columns().size(); i++) {
      ColumnDefinition column = table.columns().get(i);
      boolean tuple = column.type().storage().isTuple();
      if (tuple && column.stored() && ArrowMapping.readable(column.type())) {
        List<Slot> leaves = new ArrayList<>();
        leaves(i, new int[0], column.name(), column.type(), leaves);
        leaves.forEach(leaf -> all.put(leaf.label(), leaf));
      }
    }
    return all;
  }

  private void leaves(int column, int[] path, String label, DataType type, List<Slot> to) {
    boolean spread = !tabs && type.storage().isTuple();
    if (spread && !((TupleType) type.storage()).elements().isEmpty()) {
      TupleType tuple = (TupleType) type.storage();
      for (int i = 0; i < tuple.elements().size(); i++) {
        int[] deeper = Arrays.copyOf(path, path.length + 1);
        deeper[path.length] = i;
        leaves(
            column, deeper, label + "." + tuple.elementName(i), tuple.elements().get(i).type(), to);
      }
      return;
    }
    to.add(
        new Slot(
            column,
            path,
            label,
            type.holdsNull(),
            spread,
            type.bare(),
            ValueParser.of(type, parsing),
            Defaults.of(type)));
  }

  // ---- rows

  @Override
  public boolean blockEnds() {
    return segments.ended();
  }

  @Override
  public Optional<VectorSchemaRoot> next() throws IOException {
    if (fields == null) {
      start();
    }
    while (atRow()) {
      Optional<VectorSchemaRoot> batch = batch();
      if (batch.isPresent()) {
        return batch;
      }
    }
    badRows.report();
    if (emptyRows > 0) {
      options
          .settings()
          .note(name, "lines with separators alone were read as rows without values: " + emptyRows);
      emptyRows = 0;
    }
    if (skippedLinesOfTabs > 0) {
      options.settings().note(name, "lines with tabs alone were skipped: " + skippedLinesOfTabs);
      skippedLinesOfTabs = 0;
    }
    return Optional.empty();
  }

  /** Passes over blank lines that are no rows; false at the end of the input. */
  private boolean atRow() throws IOException {
    int first = input.at(0);
    if (first > ' ') {
      return true;
    }
    if (slots.length > 1) {
      skipBlankLines();
      while (skipsLinesOfTabs && fields.lineOfTabs() >= 0) {
        input.consume(fields.lineOfTabs());
        skippedLinesOfTabs++;
        skipBlankLines();
      }
    } else if (skipsTrailingLines) {
      int size = 0;
      for (int end = fields.afterBlankLine(0); end >= 0; end = fields.afterBlankLine(end)) {
        size = end;
      }
      input.consume(input.available(size) ? 0 : size);
    }
    return input.available(0);
  }

  /** The next rows; empty if all of them were bad. */
  private Optional<VectorSchemaRoot> batch() throws IOException {
    RowBatch batch = beginBatch(Math.min(options.batchRows(), 1024));
    boolean done = false;
    String start = input.where(0);
    try {
      long from = input.consumed();
      FieldVector[] targets = targets(slots, batch);
      FieldVector[] lacking = targets(absent, batch);
      boolean more = true;
      while (more
          && batch.rows() < options.batchRows()
          && input.consumed() - from < MAX_BATCH_BYTES
          && atRow()) {
        if (badRows.allowed()
            && !badRows.good(
                batch, trial -> row(trial, targets(slots, trial), targets(absent, trial)))) {
          skipRow();
        } else {
          rows(batch, targets, lacking);
          more = !segments.ended();
        }
      }
      if (batch.rows() == 0) {
        return Optional.empty();
      }
      VectorSchemaRoot root = batch.finish();
      done = true;
      return Optional.of(root);
    } catch (EngineException e) {
      throw placed(e, start);
    } finally {
      if (!done) {
        batch.close();
      }
    }
  }

  private RowBatch beginBatch(int rows) {
    parsing.beginBlock();
    return new RowBatch(table, columns, options, rows, allocator);
  }

  private EngineException placed(EngineException e, String start) {
    if (doubtfulLine != null && e.getMessage().startsWith(doubtfulLine)) {
      return new EngineException(
          e.code(),
          "%s. If this line is a header, correct the name '%s', which is not a column of the table"
              .formatted(e.getMessage(), unknownName),
          e);
    }
    return e.getMessage().startsWith(name + ", line")
        ? e
        : e.within(name + ", from " + start + " on");
  }

  /** Reads and consumes the next row, or several plain ones. */
  private void rows(RowBatch batch, FieldVector[] targets, FieldVector[] lacking)
      throws IOException {
    int lines = plainLines(options.batchRows() - batch.rows());
    if (lines > 0) {
      columns(batch, targets, lines);
      return;
    }
    row(batch, targets, lacking);
    emptyRows +=
        fields.next <= slots.length + 1 && slots.length > 1 && fields.onlySeparators() ? 1 : 0;
    input.consume(fields.next);
    segments.row(input.consumed());
  }

  @Override
  public BatchReader on(Executor executor, int threads) {
    return threads > 1 && !badRows.allowed()
        ? new ParallelReader(
            this, new Division(), options.batchRows(), new Workers(executor, threads))
        : this;
  }

  private final class Division implements ParallelReader.Source {
    @Override
    public RecordInput input() {
      return input;
    }

    /** The first number that is ambiguous has to be found in order. */
    @Override
    public boolean isDivisible() {
      return !pointsInDoubt;
    }

    @Override
    public boolean joinsRows() {
      return true;
    }

    @Override
    public boolean findRow() throws IOException {
      return atRow();
    }

    @Override
    public int rowSize() throws IOException {
      return fields.rowSize();
    }

    @Override
    public boolean goesOn(long from) throws IOException {
      return !segments.row(input.consumed()) && input.consumed() - from < MAX_BATCH_BYTES;
    }

    @Override
    public EngineException placed(EngineException e, String start) {
      return SeparatedReader.this.placed(e, start);
    }

    @Override
    public ParallelReader.RowParser newParser() {
      SeparatedReader copy = copyWithoutInput();
      return new ParallelReader.RowParser() {
        @Override
        public RowBatch beginBatch(int rows) {
          return copy.beginBatch(rows);
        }

        @Override
        public void add(RowBatch batch, byte[] bytes, int from, int to, long line)
            throws IOException {
          FieldVector[] targets = targets(copy.slots, batch);
          FieldVector[] lacking = targets(copy.absent, batch);
          copy.input.hold(bytes, from, to, line);
          while (copy.input.size() > 0) {
            copy.rows(batch, targets, lacking);
          }
        }

        @Override
        public void endBatch() {
          emptyRows += copy.emptyRows;
          copy.emptyRows = 0;
        }

        @Override
        public void close() throws IOException {
          copy.close();
        }
      };
    }
  }

  /** A reader that takes rows as this one does behind its header. */
  private SeparatedReader copyWithoutInput() {
    SeparatedReader copy =
        new SeparatedReader(
            format, new ByteArrayInputStream(new byte[0]), name, table, options, allocator);
    copy.fields = new SeparatedFields(fields, copy.input);
    copy.plainEnds = plainEnds;
    copy.allQuoted = allQuoted;
    copy.numbers = numbers;
    copy.doubtfulLine = doubtfulLine;
    copy.unknownName = unknownName;
    copy.commasAreSeparators = commasAreSeparators;
    copy.skipsLinesOfTabs = skipsLinesOfTabs;
    copy.bind(fieldNames);
    return copy;
  }

  /** Passes over a bad row; over its first line only, if its quotes are broken. */
  private void skipRow() throws IOException {
    if (firstLine().isEmpty()) {
      input.consumeLine(0);
    } else {
      input.consume(fields.next);
    }
  }

  /**
   * Finds the fields of the next lines of TSV, as long as they are in memory, whole, and without
   * escapes; counts them for the segment.
   */
  private int plainLines(int most) {
    if (!fields.escapes()
        || !plainEnds
        || numbers != LocalNumbers.PLAIN
        || emptyAsDefault
        || skipsTrailingLines
        || badRows.allowed()
        || nullText.length == 0
        || nullText[0] != '\\'
        || slots.length >= ends.length) {
      return 0;
    }
    byte[] bytes = input.bytes();
    int start = input.start();
    int lines = 0;
    int count = 0;
    int lineEnd = slots.length;
    ends[0] = start - 1;
    for (int at = start; at <= start + input.size() - Long.SIZE; at += Long.SIZE) {
      for (long bits = EightBytes.specialOf64(bytes, at); bits != 0; bits &= bits - 1) {
        int end = at + Long.numberOfTrailingZeros(bits);
        count++;
        if (bytes[end] != (count == lineEnd ? '\n' : '\t')) {
          return lines;
        }
        ends[count] = end;
        if (count == lineEnd) {
          boolean onlyTabs = slots.length > 1 && end - ends[count - slots.length] == slots.length;
          if (onlyTabs && skipsLinesOfTabs) {
            return lines;
          }
          lines++;
          emptyRows += onlyTabs ? 1 : 0;
          lineEnd += slots.length;
          if (segments.row(input.consumed() + end + 1 - start)
              || lines == most
              || lineEnd >= ends.length) {
            return lines;
          }
        }
      }
    }
    return lines;
  }

  /** Reads such lines column by column, where the processor foresees what comes. */
  private void columns(RowBatch batch, FieldVector[] targets, int lines) throws IOException {
    batch.room(lines);
    try {
      for (int i = 0; i < slots.length; i++) {
        if (unread[i]) {
          slots[i].defaults().appendMissing(targets[i], batch.rows(), lines);
        } else if (slots[i].column() >= 0) {
          column(i, targets[i], batch.rows(), lines);
        }
      }
    } catch (EngineException e) {
      for (int line = 0; line < lines; line++) {
        row(batch, targets, new FieldVector[0]); // tells of the first fault, and where it is
        input.consume(fields.next);
      }
      throw e;
    }
    for (int line = 0; line < lines; line++) {
      batch.endRow();
    }
    input.consume(ends[lines * slots.length] + 1 - input.start(), lines);
  }

  private void column(int field, FieldVector vector, int first, int lines) {
    byte[] bytes = input.bytes();
    ValueParser parser = slots[field].parser();
    LeafParser leaf = parser.leaf().orElse(null);
    for (int row = first, i = field; row < first + lines; row++, i += slots.length) {
      if (leaf != null) {
        leaf.text(bytes, ends[i] + 1, ends[i + 1], vector, row);
      } else {
        parser.escaped(cursor.on(bytes, ends[i] + 1, ends[i + 1]), vector, row);
      }
    }
    InferenceGuard guard = guards[field];
    for (int i = field; guard != null && i < lines * slots.length; i += slots.length) {
      guard.check(bytes, ends[i] + 1, ends[i + 1]);
    }
  }

  private static FieldVector[] targets(Slot[] slots, RowBatch batch) {
    FieldVector[] targets = new FieldVector[slots.length];
    for (int i = 0; i < slots.length; i++) {
      if (slots[i].column() >= 0) {
        FieldVector vector = batch.vector(slots[i].column());
        for (int child : slots[i].path()) {
          vector = vector.getChildrenFromFields().get(child);
        }
        targets[i] = vector;
      }
    }
    return targets;
  }

  /**
   * Reads the row at the start of the record, whose length is the next place of the fields then.
   */
  private void row(RowBatch batch, FieldVector[] targets, FieldVector[] lacking)
      throws IOException {
    int row = batch.row();
    fields.next = 0;
    fields.lineEnded = false;
    for (int i = 0; i < slots.length; i++) {
      Slot slot = slots[i];
      if (fields.lineEnded) {
        lacking(batch, i, targets[i], row);
        continue;
      }
      fields.field();
      if (unread[i]) {
        slot.defaults().appendMissing(targets[i], row, 1);
      } else if (slot.column() >= 0) {
        try {
          value(batch, i, targets[i], row);
        } catch (EngineException e) {
          throw explained(e, slot);
        }
      }
    }
    while (!fields.lineEnded) {
      int end = fields.to;
      fields.field();
      if (!variable && (tabs || fields.to > fields.from)) {
        throw at(
            end,
            "the line has more than the " + slots.length + " fields expected" + raggedHint(format));
      }
    }
    for (int i = 0; i < absent.length; i++) {
      absent[i].defaults().appendMissing(lacking[i], row, 1);
    }
    batch.endRow();
  }

  /** A field after the end of its line. */
  private void lacking(RowBatch batch, int field, FieldVector vector, int row) {
    Slot slot = slots[field];
    if (!variable && !slot.label().isEmpty()) {
      throw at(
          fields.to,
          "the line has " + field + " fields, expected " + slots.length + raggedHint(format));
    }
    if (slot.column() >= 0 && slot.path().length == 0) {
      batch.missing(slot.column());
    } else if (slot.column() >= 0) {
      slot.defaults().appendMissing(vector, row, 1);
    }
  }

  private EngineException explained(EngineException e, Slot slot) {
    String type = columns.get(slot.column()).type().text();
    String value =
        new String(
            input.bytes(),
            input.start() + fields.from,
            Math.min(fields.to - fields.from, 60),
            StandardCharsets.UTF_8);
    EngineException told = format.types() ? e : InferenceGuard.explained(e, options.settings());
    if (slot.isNumber()
        && LOCAL_NUMBER.matcher(value).matches()
        && !e.getMessage().endsWith(LocalNumbers.WAY_OUT)) {
      told = new EngineException(e.code(), e.getMessage() + LocalNumbers.WAY_OUT, e);
    }
    if (tabs && value.isEmpty()) {
      told =
          new EngineException(
              e.code(),
              e.getMessage() + "; set input_format_tsv_empty_as_default to take the default",
              e);
    }
    return told.within(name + ", " + input.where(fields.from) + ", " + slot.label() + " " + type);
  }

  private void value(RowBatch batch, int field, FieldVector vector, int row) {
    Slot slot = slots[field];
    if (!trims && !slot.bare().isStringOrFixedString()) {
      fields.trim();
    }
    byte[] bytes = fields.quoted ? fields.unquoted : input.bytes();
    int from = fields.quoted ? 0 : input.start() + fields.from;
    int size = fields.quoted ? fields.unquotedSize : fields.to - fields.from;
    boolean isNull =
        !fields.quoted
            && size == nullText.length
            && Arrays.equals(bytes, from, from + size, nullText, 0, nullText.length);
    if (isNull && !slot.nullable() && !nullAsDefault) {
      ValueParser.refuseNull(options.settings(), slot.bare());
      isNull = false;
    }
    boolean empty =
        size == 0
            && (!fields.quoted
                || allQuoted
                    && (options.settings().inferred()
                        || slot.isNumber()
                        || slot.bare().isDateOrInstant()));
    boolean lacks = isNull && !slot.nullable() || empty && emptyAsDefault;
    if (lacks || isNull || slot.emptyTuple() && empty) {
      if (lacks && slot.path().length == 0) {
        batch.missing(slot.column());
      } else {
        slot.defaults().appendMissing(vector, row, 1);
      }
      return;
    }
    if (mayBeLocal(bytes, from, from + size, slot)) {
      bytes =
          plain(new String(bytes, from, size, StandardCharsets.UTF_8))
              .getBytes(StandardCharsets.UTF_8);
      from = 0;
      size = bytes.length;
    }
    if (size > 2 && bytes[from + size - 1] == '0' && slot.bare().isInteger()) {
      size = ValueParser.beforeZeroFraction(bytes, from, from + size) - from;
    }
    cursor.on(bytes, from, from + size);
    if (fields.escapes()) {
      slot.parser().escaped(cursor, vector, row);
    } else {
      cursor.field =
          tabs
              ? TextCursor.Field.OTHER
              : fields.quoted ? TextCursor.Field.QUOTED_CSV : TextCursor.Field.BARE_CSV;
      slot.parser().plain(cursor, vector, row);
    }
    if (guards[field] != null) {
      guards[field].check(bytes, from, from + size);
    }
  }

  /** Whether a field is a number that ClickHouse's spelling may not suit. */
  private boolean mayBeLocal(byte[] bytes, int from, int to, Slot slot) {
    if (numbers != LocalNumbers.PLAIN) {
      return slot.isNumber();
    } else if (commasAreSeparators && !fields.quoted || to - from < 5 || !slot.isNumber()) {
      return false;
    }
    for (int i = from; i < to; i++) {
      if (bytes[i] == ',') {
        return true;
      }
    }
    return pointsInDoubt && bytes[to - 4] == '.';
  }

  /** A number in ClickHouse's spelling. */
  private String plain(String written) {
    if (numbers != LocalNumbers.PLAIN) {
      return numbers
          .plain(written)
          .orElseThrow(
              () ->
                  EngineException.of(
                      ErrorCode.INCORRECT_DATA,
                      "%s is not a number with a decimal comma, though the input's other numbers have one; write all numbers in the same way",
                      written));
    } else if (!LocalNumbers.isAmbiguous(written)) {
      return LocalNumbers.POINT.plain(written).orElseThrow();
    } else if (written.contains(".")) {
      pointsInDoubt = false; // one is enough
      options.settings().separators().ifPresent(shared -> shared.foundAmbiguous(name, written));
    }
    return written;
  }

  @Override
  public void close() throws IOException {
    parsing.close();
    text.close();
  }
}
