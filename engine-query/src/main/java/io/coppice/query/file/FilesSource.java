package io.coppice.query.file;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.FileKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.parallel.OrderedTasks;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.text.StructureReader;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.RunRows;
import io.coppice.query.plan.Needed;
import io.coppice.query.plan.Source;
import io.coppice.query.source.ReaderRows;
import io.coppice.rowformat.read.FormerTypes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The rows of {@code file}, {@code s3} or {@code url}. The files are listed when the query is
 * analysed, but for the folders of a large bucket, which wait for the filter. Without a structure,
 * a sample of them is opened then, and the first stays open.
 */
public final class FilesSource implements Source {
  /** How many files after the first are looked at, unless all are asked for. */
  private static final int LOCAL_SAMPLE = 1000;

  private static final int COSTLY_SAMPLE = 16;

  /** Those files share so many bytes of text, but each gets the minimum. */
  private static final int SAMPLE_BYTES = 4 << 20;

  private static final int MIN_TEXT_BYTES = 4 << 10;

  private final Context context;
  private final FileCall call;
  private final FileLocation location;

  private final TableDefinition table;
  private final PathColumns pathColumns;
  private final Map<String, DataType> types;
  private final Optional<String> alias;
  private final List<OutputColumn> visible = new ArrayList<>();

  /** The file that has given the columns, until the rows take it over; or null. */
  private OpenFile first;

  private OptionalLong estimatedRows = OptionalLong.empty();

  /** All files, or a sample of them and the folders that have the others. */
  private List<FileEntry> files;

  private List<FileEntry> folders;
  private boolean opened;
  private boolean strayTexts;

  /** The files that are known to fit the inferred columns, or that state no types. */
  private final Set<FileEntry> fitting = new HashSet<>();

  /** Lists the files of a call, if the statement may read them. */
  public FilesSource(Context context, FileCall call, Optional<String> alias) throws IOException {
    this.context = withInference(context);
    this.call = call;
    this.alias = alias;
    this.location = FileLocation.of(context, call);
    try {
      call.format()
          .filter(name -> FileSummary.named(name).isEmpty())
          .ifPresent(DataFormat::inputNamed);
      FileLocation.Listing listing =
          isUnion()
              ? new FileLocation.Listing(location.list(), List.of())
              : location.listSample(
                  call.structure().stream()
                      .flatMap(given -> ReaderRows.table(given).columns().stream())
                      .map(ColumnDefinition::name)
                      .collect(Collectors.toSet()));
      this.files = listing.files();
      this.folders = listing.folders();
      if (call.kind() == FileCall.Kind.FILE
          && files.stream().anyMatch(one -> one.facts().sizeBytes().isEmpty())) {
        context.formats().formerTypes().ifPresent(FormerTypes::markPipe);
      }
      this.table =
          ReaderRows.table(call.structure().isPresent() ? call.structure().get() : infer());
      if (!folders.isEmpty()) {
        estimatedRows = OptionalLong.empty();
        if (!keysOf(files)
            .equals(keysOf(Stream.concat(files.stream(), folders.stream()).toList()))) {
          files = location.list(); // only a folder that has files counts for the types
          folders = List.of();
        }
      }
      this.pathColumns = new PathColumns(context, files, table);
    } catch (IOException | RuntimeException | Error e) {
      close();
      throw e;
    }
    table.storedColumns().forEach(one -> visible.add(new OutputColumn(one.name(), one.type())));
    pathColumns
        .partitions()
        .forEach(
            (name, type) -> {
              if (call.structure().isEmpty() && table.column(name).isEmpty()) {
                visible.add(new OutputColumn(name, type));
              }
            });
    Map<String, DataType> all = new LinkedHashMap<>();
    visible.forEach(column -> all.put(column.name(), column.type()));
    all.putAll(pathColumns.partitions());
    all.putAll(pathColumns.virtual());
    if (table.column(RowNumbers.NAME).isEmpty()) {
      all.putIfAbsent(RowNumbers.NAME, RowNumbers.TYPE);
    }
    this.types = Collections.unmodifiableMap(all);
  }

  /** Inserts and stored mutations keep the former types, unless the setting is stated. */
  private static Context withInference(Context context) {
    FormatSettings formats = context.formats();
    return !formats.stated(FormatSetting.FORMER_INFERENCE)
            && formats.formerTypes().filter(FormerTypes::isUsed).isEmpty()
            && (context.read().isOfSession() || context.read().checksView())
        ? context.withFormats(formats.with(FormatSetting.FORMER_INFERENCE, "0"))
        : context;
  }

  private boolean isUnion() {
    return FileKeys.SCHEMA_INFERENCE_MODE.in(context.settings()).equals("union");
  }

  private Map<String, DataType> keysOf(List<FileEntry> some) {
    return new PathColumns(context, some, table).partitions();
  }

  /** Whether the columns are those that the files show now. */
  public boolean isInferred() {
    return call.structure().isEmpty();
  }

  /** The columns of a file, unless it shows none. */
  private record Shown(FileEntry entry, Optional<FileColumns> columns) implements AutoCloseable {
    @Override
    public void close() {}
  }

  private String infer() throws IOException {
    boolean union = isUnion();
    UnionSchema all = new UnionSchema(context.formats(), union);
    all.add(openFirst());
    List<FileEntry> rest = files.subList(files.indexOf(first.entry) + 1, files.size());
    List<FileEntry> others = union ? rest : sample(rest);
    int textBytes =
        union
            ? OpenFile.BUFFER_BYTES
            : Math.min(
                OpenFile.BUFFER_BYTES,
                Math.max(MIN_TEXT_BYTES, SAMPLE_BYTES / (others.size() + 1)));
    try (OrderedTasks<Shown> tasks =
        new OrderedTasks<>(context.workers(), context.workers().threads())) {
      for (Iterator<FileEntry> left = others.iterator(); left.hasNext() || !tasks.isEmpty(); ) {
        while (left.hasNext() && tasks.hasRoom()) {
          FileEntry entry = left.next();
          tasks.add(() -> new Shown(entry, columnsOf(entry, textBytes)), () -> {});
        }
        Shown shown = tasks.take();
        context.read().refuseIfCancelled();
        if (shown.columns().isPresent()) {
          all.add(shown.columns().get());
          fitting.add(shown.entry());
        }
      }
    }
    String structure = all.structure();
    strayTexts = all.hasStrayTexts();
    fitting.add(first.entry);
    if (all.hasConflicts()) {
      fitting.clear();
    }

    return structure;
  }

  /** Files at even distances, up to the last. A pipe is left out, since it is read only once. */
  private List<FileEntry> sample(List<FileEntry> rest) {
    boolean local = call.kind() == FileCall.Kind.FILE;
    int count =
        Math.min(
            rest.size(), local && first.format != DataFormat.NATIVE ? LOCAL_SAMPLE : COSTLY_SAMPLE);
    return IntStream.rangeClosed(1, count)
        .mapToObj(i -> rest.get((int) ((long) i * rest.size() / count) - 1))
        .filter(entry -> !local || entry.facts().sizeBytes().isPresent())
        .toList();
  }

  /** A file that is broken shows no columns. Reading reports it, unless the query skips it. */
  private Optional<FileColumns> columnsOf(FileEntry entry, int textBytes) {
    try (Cancellation.Binding bound = context.read().cancellation().child().bind();
        OpenFile file = openToInfer(entry).orElse(null)) {
      return file == null ? Optional.empty() : Optional.of(file.columns(context, textBytes));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** The columns of the first file that shows any. */
  private FileColumns openFirst() throws IOException {
    List<EngineException> failures = new ArrayList<>();
    for (FileEntry entry : files) {
      context.read().refuseIfCancelled();
      try (OpenFile file = openToInfer(entry).orElse(null)) {
        if (file != null) {
          FileColumns columns = file.columns(context, OpenFile.BUFFER_BYTES);
          first = file.retained();
          estimatedRows = estimate(file);
          return columns;
        }
      } catch (EngineException e) {
        if (e.code() != ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE) {
          throw e;
        }
        failures.add(e);
      }
    }
    throw !failures.isEmpty()
        ? failures.get(0)
        : EngineException.of(
            ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE,
            "%s: no file with rows matches %s, so the columns can't be inferred; check the"
                + " path, or give the structure",
            call.kind().function(),
            call.kind() == FileCall.Kind.FILE ? String.join(", ", call.paths()) : "the URL");
  }

  private Optional<OpenFile> openToInfer(FileEntry entry) throws IOException {
    try {
      return OpenFile.open(context, call, entry, location.skipsEmptyFiles());
    } catch (EngineException e) {
      throw e.code() == ErrorCode.INCORRECT_DATA
          ? StructureReader.unknown(OpenFile.format(call, entry), entry.name(), e.getMessage())
          : e;
    }
  }

  private OptionalLong estimate(OpenFile sample) {
    if (sample.columnar == null) {
      return OptionalLong.empty();
    }
    double rows =
        IntStream.range(0, sample.columnar.groupCount())
            .mapToDouble(sample.columnar::rowCount)
            .sum();
    return OptionalLong.of(FileRows.scaled(rows, sample.entry, files));
  }

  @Override
  public List<OutputColumn> visible() {
    return visible;
  }

  @Override
  public Map<String, DataType> types() {
    return types;
  }

  @Override
  public List<List<String>> qualifiers() {
    return alias.stream().map(List::of).toList();
  }

  @Override
  public OptionalLong estimatedRows() {
    return estimatedRows;
  }

  @Override
  public Rows openAll() throws IOException {
    return open(visible.stream().map(OutputColumn::name).toList(), Optional.empty());
  }

  @Override
  public Rows open(List<String> wanted, Optional<Expression> filter) throws IOException {
    Set<String> needed = new LinkedHashSet<>(wanted);
    needed.addAll(Needed.columns(filter.stream().toList(), this));
    List<OutputColumn> read =
        needed.stream().map(name -> new OutputColumn(name, types.get(name))).toList();
    Map<String, DataType> readTypes = new LinkedHashMap<>(types);
    readTypes.keySet().retainAll(needed);
    Optional<TypedExpression> condition =
        filter.map(given -> Conditions.compile(context, given, readTypes));
    List<FileEntry> passing =
        pathColumns.passing(
            folders.isEmpty()
                ? files
                : location.listIn(pathColumns.passingFolders(folders, filter)),
            filter);
    FilePieces pieces =
        new FilePieces(
            context,
            table,
            isInferred(),
            strayTexts,
            fitting,
            pathColumns,
            passing,
            read,
            new GroupFilter(context, filter, table, types, pathColumns),
            condition);
    Rows rows = new FileRows(context, call, location, passing, Optional.ofNullable(first), pieces);
    opened = true;
    if (condition.isPresent()) {
      rows = new FilterRows(rows, condition.get(), context.allocator());
    }
    return new RunRows(rows, true, context.workers(), context.read(), context.allocator());
  }

  @Override
  public void close() throws IOException {
    if (!opened) {
      opened = true;
      Closing.all(Stream.<AutoCloseable>of(first, location).filter(Objects::nonNull).toList());
    }
  }
}
