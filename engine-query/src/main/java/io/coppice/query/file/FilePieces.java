package io.coppice.query.file;

import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import io.coppice.expression.vector.NullFlags;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.expression.vector.Selection;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.FileKeys;
import io.coppice.language.setting.FormatKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.text.DataFormat;
import io.coppice.parts.text.FormatSettings;
import io.coppice.parts.write.Workers;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.ColumnRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.source.ReaderRows;
import io.coppice.rowformat.columnar.ColumnarFile.RowRange;
import io.coppice.rowformat.read.ColumnarInput;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipException;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Cuts files into the pieces that are read, and opens those: the row groups that may pass the
 * filter, or a whole stream. Thread-safe.
 */
final class FilePieces {
  /** So many rows of each column stay in the processor's cache. */
  private static final int BATCH_ROWS = 8192;

  /** About how many bytes of memory the rows take for each byte of a file. */
  private static final int STREAM_EXPANSION = 2;

  private static final int COMPRESSED_EXPANSION = 16;
  private static final int STREAM_ROW_BYTES = 50;
  private static final long USUAL_PAGE_BYTES = 1 << 20;

  private final Context context;
  private final TableDefinition table;
  private final boolean inferred;
  private final boolean severalFiles;
  private final Set<FileEntry> fitting;
  private final FormatSettings formats;

  /** The columns that come from inside the files. */
  private final List<OutputColumn> stored;

  private final List<OutputColumn> columns;
  private final Schema schema;

  private final GroupFilter groupFilter;

  /** The filter of the rows, if it gives the same answer each time. The caller applies it too. */
  private final Optional<TypedExpression> condition;

  /** The columns of the table that the files have. None stands for all. */
  private final List<String> listed;

  /** The path columns that are needed, with a value for each file. */
  private final Map<String, Values> constants = new HashMap<>();

  /** For each key of directories that defaults name, its value in each file, if it has one. */
  private final Map<String, List<Optional<Expression>>> keysInDefaults = new HashMap<>();

  /** Rows of a file that one reader gives. */
  interface Piece {
    /** About how much memory its rows take. */
    long sizeBytes();

    /** About how much heap its reader holds. */
    long readerBytes();

    /** How many rows it has, at least about. */
    long rowCount();

    /** Its rows in so many pieces that can be read at the same time; empty if they cannot. */
    Optional<List<Piece>> divided(int count) throws IOException;

    /**
     * Its rows. The caller closes them before the file.
     *
     * @param alone whether no other piece is read meanwhile, so that it may use the workers
     */
    Rows open(boolean alone) throws IOException;
  }

  /**
   * @param inferred whether the table's columns are those that a file has shown
   * @param strayTexts whether some file is known to have texts that an inferred type refuses
   * @param fitting the files whose types are known to fit inferred columns
   * @param columns to give, of the table and of the paths
   */
  FilePieces(
      Context context,
      TableDefinition table,
      boolean inferred,
      boolean strayTexts,
      Set<FileEntry> fitting,
      PathColumns paths,
      List<FileEntry> files,
      List<OutputColumn> columns,
      GroupFilter groupFilter,
      Optional<TypedExpression> condition) {
    this.condition = condition.filter(TypedExpression::repeatable);
    this.context = context;
    this.table = table;
    this.inferred = inferred;
    this.fitting = fitting;
    this.stored =
        columns.stream()
            .filter(
                column -> !paths.has(column.name()) && !RowNumbers.isNamed(column.name(), table))
            .toList();
    Set<String> unread = new HashSet<>();
    table.columns().forEach(column -> unread.add(column.name()));
    columns.forEach(column -> unread.remove(column.name()));
    if (strayTexts) {
      unread.clear(); // only parsing tells an unknown header from a row
    }
    this.formats =
        (inferred ? context.formats().withInferredColumns().withUnread(unread) : context.formats())
            .forOnePattern();
    this.severalFiles = files.size() > 1;
    this.columns = columns;
    this.schema = Batches.schema(columns);
    this.groupFilter = groupFilter;
    this.listed =
        inferred
                || paths.partitions().keySet().stream().allMatch(key -> table.column(key).isEmpty())
            ? List.of()
            : table.columns().stream()
                .filter(one -> one.defaultKind() == DefaultKind.DEFAULT && !paths.has(one.name()))
                .map(ColumnDefinition::name)
                .toList();
    for (OutputColumn column : columns) {
      if (paths.has(column.name()) && !files.isEmpty()) {
        constants.put(column.name(), paths.values(column.name(), files));
      }
    }
    if (!listed.isEmpty() && !files.isEmpty()) {
      TableDependencies dependencies = TableDependencies.of(table);
      Set<String> needed =
          dependencies.closure(
              stored.stream().map(OutputColumn::name).collect(Collectors.toSet()),
              one -> !paths.has(one.name()));
      for (String key :
          dependencies.named(
              table.columns().stream().flatMap(one -> one.expression().stream()).toList())) {
        if (paths.partitions().containsKey(key)) {
          keysInDefaults.put(
              key,
              files.stream().map(file -> valueOf(key, file, paths, needed.contains(key))).toList());
        }
      }
    }
  }

  /**
   * The value of a key for the defaults of a file. If the file has none, a needed key fails once a
   * row takes such a default.
   */
  private static Optional<Expression> valueOf(
      String key, FileEntry file, PathColumns paths, boolean needed) {
    try {
      return Optional.of(
          ConstantExpressions.typed(paths.values(key, List.of(file)), 0, paths.type(key)));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      Expression failure =
          FunctionCall.of(
              "throwIf",
              FunctionCall.of("empty", new Literal.StringLiteral("")),
              new Literal.StringLiteral(e.getMessage()));
      return needed ? Optional.of(FunctionCall.of("toString", failure)) : Optional.empty();
    }
  }

  /** The table, in which those keys have the values of one file's directories as their defaults. */
  private TableDefinition tableOf(int file) {
    if (keysInDefaults.isEmpty()) {
      return table;
    }
    List<ColumnDefinition> all = new ArrayList<>(table.columns());
    all.replaceAll(
        one ->
            keysInDefaults.containsKey(one.name())
                    && keysInDefaults.get(one.name()).get(file).isPresent()
                ? new ColumnDefinition(
                    one.name(),
                    one.type(),
                    one.codec(),
                    DefaultKind.ALIAS, // computed only where a default needs it
                    keysInDefaults.get(one.name()).get(file))
                : one);
    return table.with(all, table.indexes());
  }

  /**
   * A stream's reader computes all defaults, and one that the query does not need must not fail.
   */
  private TableDefinition withoutUnneededDefaults(TableDefinition whole) {
    if (whole.columns().stream().allMatch(one -> one.expression().isEmpty())) {
      return whole;
    }
    Set<String> needed =
        TableDependencies.of(whole)
            .closure(
                stored.stream().map(OutputColumn::name).collect(Collectors.toSet()), any -> true);
    List<ColumnDefinition> all = new ArrayList<>(whole.columns());
    all.replaceAll(one -> needed.contains(one.name()) ? one : uncomputed(one));
    return whole.with(all, whole.indexes());
  }

  private static ColumnDefinition uncomputed(ColumnDefinition column) {
    return switch (column.defaultKind()) {
      case DEFAULT, EPHEMERAL ->
          new ColumnDefinition(
              column.name(), column.type(), column.codec(), column.defaultKind(), Optional.empty());
      case MATERIALIZED, ALIAS ->
          new ColumnDefinition(
              column.name(), column.type(), column.codec(), DefaultKind.ALIAS, column.expression());
    };
  }

  List<OutputColumn> columns() {
    return columns;
  }

  /**
   * The pieces of a file, in order.
   *
   * @param number of the file among those that were given
   */
  List<Piece> of(OpenFile file, int number) {
    Map<String, Values> own = new HashMap<>();
    constants.forEach(
        (name, all) -> own.put(name, ScratchArrays.unlent(() -> all.pick(new int[] {number}, 1))));
    if (file.stream != null) {
      return List.of(new StreamPiece(file, withoutUnneededDefaults(tableOf(number)), own));
    }
    if (inferred) {
      if (IntStream.range(0, file.columnar.groupCount())
          .allMatch(group -> file.columnar.rowCount(group) == 0)) {
        return List.of();
      }
      FileColumns.of(file.entry.name(), file.columnar).requireFit(table, stored, true, formats);
    }
    Groups groups = new Groups(file, tableOf(number), own);
    List<Piece> pieces = new ArrayList<>();
    long rowsBefore = 0;
    for (int group = 0; group < file.columnar.groupCount(); group++) {
      Cancellation.current().check();
      long rows = file.columnar.rowCount(group);
      if (rows > 0 && groupFilter.mayPass(groups.input, group, inferred)) {
        pieces.add(new GroupPiece(groups, group, rowsBefore, 0, rows));
      }
      rowsBefore += rows;
    }
    return pieces;
  }

  /** The wanted columns of the batches of a piece, which it counts as read. */
  private abstract class PieceRows extends ColumnRows {
    private final DictionaryResults results = new DictionaryResults();
    private final Map<String, Values> own;

    PieceRows(Map<String, Values> own) {
      super(context.allocator());
      this.own = own;
    }

    @Override
    public List<OutputColumn> columns() {
      return columns;
    }

    /**
     * @param ofFile gives each column that is not one of the path
     */
    ColumnBatch counted(int rows, long sizeBytes, Function<String, BatchColumn> ofFile) {
      context.read().add(rows, sizeBytes);
      List<BatchColumn> all = new ArrayList<>(columns.size());
      for (OutputColumn column : columns) {
        Values constant = own.get(column.name());
        all.add(
            constant != null
                ? BatchColumn.repeating(constant, column.type(), rows, memory)
                : ofFile.apply(column.name()));
      }
      return new ColumnBatch(schema, all, rows, results);
    }
  }

  /** A file that is read from its start to its end. */
  private final class StreamPiece implements Piece {
    private final OpenFile file;
    private final TableDefinition table;
    private final Map<String, Values> own;

    StreamPiece(OpenFile file, TableDefinition table, Map<String, Values> own) {
      this.file = file;
      this.table = table;
      this.own = own;
    }

    @Override
    public long sizeBytes() {
      long size = Math.min(1L << 50, file.entry.facts().sizeBytes().orElse(Long.MAX_VALUE));
      return size * (file.compressed ? COMPRESSED_EXPANSION : STREAM_EXPANSION);
    }

    @Override
    public long readerBytes() {
      return Math.min(sizeBytes(), OpenFile.BUFFER_BYTES);
    }

    @Override
    public long rowCount() {
      return file.entry.facts().sizeBytes().isPresent()
          ? sizeBytes() / STREAM_EXPANSION / STREAM_ROW_BYTES
          : 0;
    }

    @Override
    public Optional<List<Piece>> divided(int count) {
      return Optional.empty();
    }

    private void requireFit() throws IOException {
      try {
        FileColumns own = file.columns(context, OpenFile.BUFFER_BYTES);
        if (own.sample().isEmpty()) {
          own.requireFit(table, stored, false, formats);
        }
      } catch (EngineException e) {
        if (e.code() != ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE) {
          throw e; // the reader tells an empty file from a broken one
        }
      }
    }

    @Override
    public Rows open(boolean alone) throws IOException {
      if (inferred
          && (file.format.types()
              || file.format.family() == DataFormat.Family.JSON_WHOLE
              || !file.format.readable())
          && !fitting.contains(file.entry)) {
        requireFit();
      }
      Rows all =
          ReaderRows.open(
              context,
              file.format,
              file.stream,
              file.entry.name(),
              table,
              formats,
              listed,
              alone ? ReaderRows.parsers(context) : Workers.NONE);
      return new PieceRows(own) {
        private long rowCount;

        @Override
        protected ColumnBatch nextBatch() throws IOException {
          try {
            if (!all.next()) {
              return null;
            }
          } catch (EOFException | ZipException e) {
            throw OpenFile.damaged(file.entry, e);
          } catch (EngineException e) {
            throw severalFiles
                    && String.valueOf(e.getMessage())
                        .endsWith(FormatKeys.SCHEMA_INFERENCE_HINTS.name())
                ? new EngineException(
                    e.code(),
                    e.getMessage()
                        + "; set "
                        + FileKeys.SCHEMA_INFERENCE_MODE
                        + " = 'union' to infer the columns from all files",
                    e)
                : e;
          }
          ColumnBatch batch = all.columnBatch(memory);
          long first = rowCount;
          rowCount += batch.rows();
          return counted(
              batch.rows(),
              all.batchBytes(),
              name ->
                  RowNumbers.isNamed(name, table)
                      ? RowNumbers.of(first, batch.rows(), memory)
                      : batch.column(name));
        }

        @Override
        public void close() throws IOException {
          Closing.all(memory, all);
        }
      };
    }
  }

  /** What the row groups of one file share. */
  private final class Groups {
    final ColumnarInput input;

    /** The columns of the filter, and the others. Without a filter the first has all. */
    final GroupColumns leading;

    final GroupColumns rest;

    /** The columns of the file that both read. */
    final List<String> read;

    Groups(OpenFile file, TableDefinition table, Map<String, Values> own) {
      this.input =
          new ColumnarInput(
              file.columnar,
              file.entry.name(),
              table,
              ReaderRows.options(context, formats, listed));
      Optional<Set<String>> filtered = condition.map(TypedExpression::columns);
      Map<Boolean, List<OutputColumn>> leads =
          columns.stream()
              .collect(
                  Collectors.partitioningBy(
                      one -> filtered.isEmpty() || filtered.get().contains(one.name())));
      GroupColumns ofFilter = new GroupColumns(context, table, input, own, leads.get(true));
      // Two readers would each draw a random default that both need.
      boolean together = ofFilter.isRandom();
      this.leading = together ? new GroupColumns(context, table, input, own, columns) : ofFilter;
      this.rest =
          new GroupColumns(context, table, input, own, together ? List.of() : leads.get(false));
      this.read = Stream.concat(leading.read().stream(), rest.read().stream()).toList();
    }
  }

  /** The rows of a row group from one on, and before another. */
  private final class GroupPiece implements Piece {
    private final Groups groups;
    private final int group;
    private final long rowsBefore;
    private final long from;
    private final long to;
    private final double rowBytes;

    GroupPiece(Groups groups, int group, long rowsBefore, long from, long to) {
      this.groups = groups;
      this.group = group;
      this.rowsBefore = rowsBefore;
      this.from = from;
      this.to = to;
      this.rowBytes = groups.input.rowBytes(group, groups.read);
    }

    @Override
    public long sizeBytes() {
      return (long) (rowBytes * rowCount());
    }

    @Override
    public long readerBytes() {
      return Math.min(sizeBytes(), USUAL_PAGE_BYTES * groups.read.size());
    }

    @Override
    public long rowCount() {
      return to - from;
    }

    @Override
    public Optional<List<Piece>> divided(int count) throws IOException {
      if (!groups.input.canSkip(group, groups.read)) {
        return Optional.empty();
      }
      List<Piece> pieces = new ArrayList<>();
      long step = (rowCount() - 1) / count + 1;
      for (long start = from; start < to; start += Math.min(step, to - start)) {
        pieces.add(
            new GroupPiece(groups, group, rowsBefore, start, start + Math.min(step, to - start)));
      }
      return Optional.of(pieces);
    }

    @Override
    public Rows open(boolean alone) throws IOException {
      // The batches of a piece that is read alone are copied, which costs less if they are large.
      int batchRows = alone || groups.read.isEmpty() ? Scan.DEFAULT_BATCH_ROWS : BATCH_ROWS;
      return new FilteredGroup(
          this,
          groupFilter.passing(groups.input, group, new RowRange(from, to)),
          Math.min(context.blockRows(), batchRows));
    }
  }

  /**
   * Reads only the filter's columns until a row passes. So the other columns of a row group without
   * such a row are never read.
   */
  private final class FilteredGroup extends PieceRows {
    private final GroupPiece piece;
    private final int batchRows;

    /** The rows that the indexes leave, from the range of the last batch on. */
    private final Deque<RowRange> ranges;

    private final BatchMemory leadingMemory = new BatchMemory(context.allocator());

    /** Null until they are needed. */
    private GroupColumns.Reader leading;

    private GroupColumns.Reader rest;

    /** The last batch of the leading columns, and how many of its rows have been given. */
    private ColumnBatch ahead;

    private int given;

    /** The row after that batch. */
    private long next;

    FilteredGroup(GroupPiece piece, List<RowRange> ranges, int batchRows) {
      super(Map.of());
      this.piece = piece;
      this.batchRows = batchRows;
      this.ranges = new ArrayDeque<>(ranges);
    }

    private GroupColumns.Reader open(GroupColumns some) throws IOException {
      List<RowRange> left = new ArrayList<>(ranges);
      left.set(0, new RowRange(next, left.get(0).to()));
      return some.open(piece.group, piece.rowsBefore, left);
    }

    @Override
    protected ColumnBatch nextBatch() throws IOException {
      while (ahead == null || given == ahead.rows()) {
        leadingMemory.release();
        if (!ranges.isEmpty() && next == ranges.element().to()) {
          ranges.remove();
        }
        if (ranges.isEmpty() || context.read().exhausted()) {
          return null;
        }
        next = Math.max(next, ranges.element().from());
        leading = leading != null ? leading : open(piece.groups.leading);
        ahead =
            leading.next(
                next, (int) Math.min(batchRows, ranges.element().to() - next), leadingMemory);
        given = 0;
        if (rest == null && (piece.groups.rest.read().isEmpty() || mayPass(ahead))) {
          rest = open(piece.groups.rest);
        } else if (rest == null) {
          context.read().add(ahead.rows(), 0);
          given = ahead.rows();
        }
        next += ahead.rows();
      }
      ColumnBatch others = rest.next(next - ahead.rows() + given, ahead.rows() - given, memory);
      int rows = others.rows();
      ColumnBatch own =
          rows == ahead.rows() ? ahead : ahead.pick(Selection.range(given, given + rows), memory);
      given += rows;
      return counted(
          rows,
          (long) (piece.rowBytes * rows),
          name -> Objects.requireNonNullElseGet(own.column(name), () -> others.column(name)));
    }

    private boolean mayPass(ColumnBatch batch) {
      try {
        boolean[] holds = condition.orElseThrow().truths(batch, context.allocator());
        return NullFlags.count(holds, batch.rows()) > 0;
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        return true; // the filter itself reports the error, if its order of conditions meets it
      }
    }

    @Override
    public void close() throws IOException {
      Closing.all(
          Stream.<AutoCloseable>of(memory, leadingMemory, leading, rest)
              .filter(Objects::nonNull)
              .toList());
    }
  }
}
