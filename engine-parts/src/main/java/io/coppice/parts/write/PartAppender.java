package io.coppice.parts.write;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Encoding;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.InMemorySize;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.textindex.TextIndexTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Writes one part from sorted rows that come block by block, as a merge brings them. What is held
 * in memory is the frames that are being filled, the marks and the primary index, and of a Compact
 * part the rows of one granule: it does not grow with the rows of a block's columns.
 *
 * <p>The columns of {@link Form#first} come side by side; those that are left come after them, one
 * by one.
 *
 * <pre>{@code
 * try (PartAppender part = PartAppender.open(disk.within(directory), table, form, surroundings, allocator)) {
 *   part.add(vectors, rows);                  // as often as liked; borrowed for the call
 *   part.endRows();
 *   for (String name : part.left()) {         // of the columns that did not come yet
 *     try (PartAppender.Column column = part.column(name)) {
 *       column.add(vector, rows);
 *       column.finish();
 *     }
 *   }
 *   part.finish(smallFiles);
 * }
 * }</pre>
 *
 * <p>Confined to one thread; the owner closes it, and deletes what was written if it was not
 * finished.
 */
public final class PartAppender implements AutoCloseable {
  private final TableDefinition table;
  private final List<ColumnDefinition> definitions;
  private final Form form;
  private final boolean counting;
  private final BufferAllocator allocator;
  private final Syncs syncs;
  private final PartTools tools;
  private final OpenPart part;
  private final Granules granules;
  private final TableKeys keys;
  private final List<TableKeys.Key> primary;
  private final SkipIndexes indexes;

  /** The indexes that are built from the rows. */
  private SkipIndexes built;

  private final Map<String, TextIndexOutput> givenTexts = new HashMap<>();
  private final List<Integer> first = new ArrayList<>();
  private final List<Integer> left = new ArrayList<>();
  private final List<Optional<WrittenInfo>> infos = new ArrayList<>();
  private final List<FieldVector> waiting = new ArrayList<>();
  private int waitingRows;
  private boolean ended;
  private long rowCount;

  /**
   * What the part is to be like.
   *
   * @param compact whether it is a Compact part
   * @param first names of the columns that come side by side: of a Compact part all, of a Wide part
   *     at least those of the sorting key and of skip indexes over several columns
   * @param blocksAreGranules whether each block is a granule
   * @param granuleRows rows of each granule, where blocks have no say in it
   * @param infos what is known of columns' defaults, by which they are written sparse or in full
   * @param sync whether files are made durable
   */
  public record Form(
      boolean compact,
      Set<String> first,
      boolean blocksAreGranules,
      OptionalInt granuleRows,
      Map<String, SerializationFile.Info> infos,
      boolean sync,
      Ancestry ancestry) {
    /** Of a part whose rows come from no other. */
    public Form(
        boolean compact,
        Set<String> first,
        boolean blocksAreGranules,
        OptionalInt granuleRows,
        Map<String, SerializationFile.Info> infos,
        boolean sync) {
      this(compact, first, blocksAreGranules, granuleRows, infos, sync, Ancestry.NONE);
    }

    public Form {
      first = Set.copyOf(first);
      infos = Map.copyOf(infos);
    }
  }

  /**
   * Begins a part.
   *
   * @param directory of the part, which exists and is empty
   * @param surroundings for expressions of keys
   * @param allocator which outlives this
   */
  public static PartAppender open(
      Disk directory,
      TableDefinition table,
      Form form,
      Surroundings surroundings,
      BufferAllocator allocator) {
    return open(directory, table, form, surroundings, Syncs.AT_ONCE, allocator);
  }

  /**
   * As the other, but files are synced on other threads while writing goes on. They are durable
   * when {@link #finish} returns.
   *
   * @param syncing starts each task at once
   */
  public static PartAppender open(
      Disk directory,
      TableDefinition table,
      Form form,
      Surroundings surroundings,
      Executor syncing,
      BufferAllocator allocator) {
    return open(directory, table, form, surroundings, new Syncs(syncing), allocator);
  }

  private static PartAppender open(
      Disk directory,
      TableDefinition table,
      Form form,
      Surroundings surroundings,
      Syncs syncs,
      BufferAllocator allocator) {
    PartTools tools = PartTools.of(allocator);
    try {
      return new PartAppender(directory, table, form, surroundings, syncs, tools, allocator);
    } catch (Throwable e) {
      tools.close();
      throw e;
    }
  }

  private PartAppender(
      Disk directory,
      TableDefinition table,
      Form form,
      Surroundings surroundings,
      Syncs syncs,
      PartTools tools,
      BufferAllocator allocator) {
    this.form = form;
    this.syncs = syncs;
    this.tools = tools;
    this.allocator = allocator;
    this.table = table;
    this.definitions = table.storedColumns();
    Map<String, DataType> schema = new LinkedHashMap<>();
    definitions.forEach(c -> schema.put(c.name(), c.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(schema).in(surroundings).forKeys();
    this.keys = new TableKeys(table, compiler);
    this.primary = keys.sorting().subList(0, table.primaryKeySize());
    this.indexes = SkipIndexes.buildable(table, compiler);
    this.built = indexes;
    this.granules = new Granules(table.settings(), form.compact(), form.granuleRows());
    this.counting =
        table.settings().sparseRatio() < 1 && table.settings().profile() == Profile.MODERN;
    List<Encodings.Kind> kinds = new ArrayList<>();
    for (int i = 0; i < definitions.size(); i++) {
      ColumnDefinition column = definitions.get(i);
      (form.compact() || form.first().contains(column.name()) ? first : left).add(i);
      Optional<WrittenInfo> info =
          counting
              ? WrittenInfo.of(
                  column.type(),
                  column.type(),
                  Optional.ofNullable(form.infos().get(column.name())),
                  table.settings().exactDefaultCounts(),
                  table.settings().sparseNullable())
              : Optional.empty();
      infos.add(info);
      kinds.add(info.map(WrittenInfo::kind).orElse(Encodings.Kind.DEFAULT));
    }
    this.part =
        new OpenPart(
            new NewPartFiles(directory, tools.compressor(), form.sync(), syncs),
            table,
            form.compact(),
            granules,
            kinds,
            form.ancestry(),
            indexes.indexes(),
            tools,
            allocator);
  }

  /**
   * Rows of each granule where all have as many, as use_const_adaptive_granularity wants it.
   *
   * @param rows of the part
   * @param bytes of those rows
   */
  public static int granuleRows(long rows, long bytes, TableSettings settings) {
    return (int) Math.min(Integer.MAX_VALUE, Granules.rowsPerGranule(rows, bytes, settings));
  }

  /** The columns that come side by side, in the order of the table. */
  public List<ColumnDefinition> first() {
    return first.stream().map(definitions::get).toList();
  }

  /** The columns that come one by one, in the order of the table. */
  public List<ColumnDefinition> left() {
    return left.stream().map(definitions::get).toList();
  }

  /**
   * Leaves a text index to the caller, who writes it through {@link #openTextIndex}. Before the
   * first rows.
   *
   * @return false if the part gets no such index
   */
  @Internal
  public boolean leaveTextIndex(String name) {
    Check.argument(rowCount == 0, "index %s has rows already", name);
    part.takeTextIndex(name).ifPresent(output -> givenTexts.put(name, output));
    built = indexes.without(givenTexts.keySet());
    return givenTexts.containsKey(name);
  }

  /**
   * Creates the files of a text index that was left to the caller, who finishes and closes them.
   */
  @Internal
  public TextIndexTarget openTextIndex(String name) throws IOException {
    return givenTexts.get(name).openFiles();
  }

  /** Rows added so far. */
  public long rowCount() {
    return rowCount;
  }

  /**
   * Adds the next rows.
   *
   * @param block vectors of {@link #first}, borrowed for the call
   * @param bytes of all columns in memory, as granules are sized by; {@link #bytes} says it
   */
  public void add(List<FieldVector> block, int rows, long bytes) throws IOException {
    try (Block given = block(block, rows)) {
      add(given, bytes);
    }
  }

  /**
   * The next rows, whose expressions are computed once for their size and their files.
   *
   * @param vectors of {@link #first}, borrowed until the block is closed
   */
  @Internal
  public Block block(List<FieldVector> vectors, int rows) {
    return new Block(vectors, rows);
  }

  /** Rows with the values of their keys and indexes. Confined to one thread at a time. */
  @Internal
  public final class Block implements AutoCloseable {
    private final List<FieldVector> vectors;
    private final int rows;

    /** Both are null until they are needed. The key has at least the primary elements. */
    private TableKeys.Evaluated key;

    private SkipIndexes.Inputs inputs;

    private Block(List<FieldVector> vectors, int rows) {
      this.vectors = vectors;
      this.rows = rows;
    }

    /** As {@link PartAppender#bytes(List, int, List)}. Once, before the rows are added. */
    public long bytes(List<SharedDictionaries> shared) {
      return PartAppender.this.bytes(this, shared, name -> Optional.empty(), keys.sorting());
    }

    /**
     * As {@link PartAppender#bytes(List, int, List, Function)}. Once, before the rows are added.
     */
    public long bytes(
        List<SharedDictionaries> shared, Function<String, Optional<FieldVector>> before) {
      return PartAppender.this.bytes(this, shared, before, primary);
    }

    private void compute(List<TableKeys.Key> elements) {
      if (inputs == null) {
        key = keys.evaluate(elements, vectors, rows, allocator);
        inputs = built.evaluate(vectors, rows, allocator);
      }
    }

    @Override
    public void close() {
      if (key != null) {
        key.close();
      }
      if (inputs != null) {
        inputs.close();
      }
    }
  }

  /** As {@link #add(List, int, long)}. The block is borrowed for the call. */
  @Internal
  public void add(Block given, long bytes) throws IOException {
    List<FieldVector> block = given.vectors;
    int rows = given.rows;
    Check.argument(!ended, "rows behind the end");
    if (rows == 0) {
      return;
    }
    if (rowCount == 0) {
      part.adopt(form.ancestry(), allocator);
    }
    rowCount += rows;
    for (int i = 0; i < first.size(); i++) {
      FieldVector vector = block.get(i);
      infos.get(first.get(i)).ifPresent(info -> info.add(vector, 0, rows));
    }
    if (form.blocksAreGranules()) {
      write(given, granules.whole(rows));
      return;
    }
    if (!form.compact()) {
      write(given, granules.cut(rows, bytes));
      return;
    }
    boolean waits = granules.waits(rows, bytes, waitingRows);
    if (!waits && waitingRows == 0) {
      write(given, granules.waited(rows));
      return;
    }
    for (int i = 0; i < block.size(); i++) {
      if (waitingRows == 0) {
        waiting.add(Vectors.emptyLike(block.get(i), allocator));
      }
      Gather.appendRange(block.get(i), 0, rows, waiting.get(i), waitingRows);
    }
    waitingRows += rows;
    if (!waits) {
      writeWaiting();
    }
  }

  /**
   * Bytes of a merged block in memory as ClickHouse counts them: its columns, and the expressions
   * of the sorting key and of the skip indexes.
   *
   * @param shared for each column, of a block that is a granule of a part as it is, the
   *     dictionaries it has in common with the rest of that part; empty for other blocks
   */
  public long bytes(List<FieldVector> block, int rows, List<SharedDictionaries> shared) {
    try (Block given = block(block, rows)) {
      return given.bytes(shared);
    }
  }

  /**
   * Bytes of a block from which rows were deleted. Of the sorting key, only the primary key counts.
   *
   * @param before gives a column as it was before, unless it has got other values
   */
  public long bytes(
      List<FieldVector> block,
      int rows,
      List<SharedDictionaries> shared,
      Function<String, Optional<FieldVector>> before) {
    try (Block given = block(block, rows)) {
      return given.bytes(shared, before);
    }
  }

  private long bytes(
      Block given,
      List<SharedDictionaries> shared,
      Function<String, Optional<FieldVector>> before,
      List<TableKeys.Key> key) {
    List<FieldVector> block = given.vectors;
    int rows = given.rows;
    long bytes = rows > 0 && !form.blocksAreGranules() ? computedBytes(given, key) : 0;
    for (int i = 0; i < first.size() && rows > 0; i++) {
      ColumnDefinition column = definitions.get(first.get(i));
      Optional<FieldVector> whole = before.apply(column.name());
      bytes +=
          InMemorySize.ofFiltered(
              block.get(i),
              column.type(),
              rows,
              whole.orElse(block.get(i)),
              whole.map(FieldVector::getValueCount).orElse(rows),
              shared.isEmpty() ? SharedDictionaries.NONE : shared.get(i));
    }
    return bytes;
  }

  private static long computedBytes(Block block, List<TableKeys.Key> key) {
    block.compute(key);
    ComputedSize computed = new ComputedSize(block.rows);
    for (int i = 0; i < key.size(); i++) {
      computed.add(key.get(i).expression(), block.key.vectors().get(i));
    }
    computed.add(block.inputs.values());
    return computed.bytes();
  }

  private void writeWaiting() throws IOException {
    int rows = waitingRows;
    waiting.forEach(vector -> Vectors.finish(vector, rows));
    waitingRows = 0;
    try (Block all = block(waiting, rows)) {
      write(all, granules.waited(rows));
    } finally {
      Vectors.close(waiting);
      waiting.clear();
    }
  }

  private void write(Block block, List<Granules.Piece> pieces) throws IOException {
    part.add(first, block.vectors, pieces);
    block.compute(primary);
    List<PartWriter.KeyColumn> columns = new ArrayList<>();
    for (int i = 0; i < primary.size(); i++) {
      columns.add(
          new PartWriter.KeyColumn(block.key.vectors().get(i), primary.get(i).expression().type()));
    }
    part.addKeys(block.rows, columns, pieces);
    part.addIndexes(block.inputs.values(), pieces);
  }

  /** No more rows come; the columns that are left may follow. */
  public void endRows() throws IOException {
    endRows(Set.of());
  }

  /** As {@link #endRows()}. A Wide part is left without these columns, which have only defaults. */
  public void endRows(Set<String> expired) throws IOException {
    if (ended) {
      return;
    }
    if (waitingRows > 0) {
      writeWaiting();
    }
    granules.end();
    ended = true;
    part.discard(expired);
    part.endColumns();
  }

  /** Begins a column that is left; the caller finishes and closes it before the next. */
  public Column column(ColumnDefinition column) {
    Check.argument(ended, "rows of the first columns are to come");
    int index = definitions.indexOf(column);
    return new Column(index, part.begin(index), Optional.empty());
  }

  /** Whether a column that is left shares nothing with others: no Nested, no skip index. */
  public boolean independent(ColumnDefinition column) {
    return part.alone(definitions.indexOf(column)) && !built.reads(column.name());
  }

  /**
   * As {@link #column} for one that is {@link #independent}. Any thread may write it, beside the
   * other columns.
   */
  public Column independentColumn(ColumnDefinition column) {
    Check.argument(ended && independent(column), "column %s is not independent", column.name());
    int index = definitions.indexOf(column);
    PartTools own = PartTools.of(allocator);
    try {
      return new Column(index, part.begin(index, own), Optional.of(own));
    } catch (Throwable e) {
      own.close();
      throw e;
    }
  }

  /** A column that comes by itself, in the rows of the others. */
  public final class Column implements AutoCloseable {
    private final int index;
    private final WideColumns.Open open;
    private final Granules.Cursor cursor = granules.cursor();

    /** Of an independent column. */
    private final Optional<PartTools> own;

    private Column(int index, WideColumns.Open open, Optional<PartTools> own) {
      this.index = index;
      this.open = open;
      this.own = own;
    }

    /** Adds the next rows; the vector is borrowed for the call. */
    public void add(FieldVector vector, int rows) throws IOException {
      if (rows == 0) {
        return;
      }
      List<Granules.Piece> pieces = cursor.next(rows);
      if (indexes.reads(definitions.get(index).name())) {
        // ClickHouse makes such a column full for its index, and then samples its defaults.
        infos.get(index).ifPresent(info -> info.add(vector, 0, rows));
      } else {
        infos.get(index).ifPresent(info -> info.addColumn(vector, rows));
      }
      open.add(vector, pieces);
      if (own.isPresent()) {
        return;
      }
      try (SkipIndexes.Inputs inputs = built.evaluate(List.of(vector), rows, allocator)) {
        part.addIndexes(inputs.values(), pieces);
      }
    }

    /** Ends the column's files. */
    public void finish() throws IOException {
      open.finish();
    }

    @Override
    public void close() throws IOException {
      try {
        open.close();
      } finally {
        own.ifPresent(PartTools::close);
      }
    }
  }

  /**
   * What a part tells of columns' defaults, as a mutation takes it over for {@link Form#infos}.
   *
   * @param part of which another is made
   */
  public static Map<String, SerializationFile.Info> infos(LoadedPart part) {
    Map<String, SerializationFile.Info> infos = new LinkedHashMap<>();
    for (SerializationFile.Column column :
        part.serialization().map(SerializationFile::columns).orElse(List.of())) {
      DataType type = part.columns().get(column.name());
      if (type == null) {
        continue;
      } // a pending ALTER has dropped or renamed it
      boolean nullable = part.options(column.name(), Encoding.Mode.COMPACT).sparseNullable();
      infos.put(column.name(), WrittenInfo.known(column.info(), type, nullable));
    }
    return infos;
  }

  /**
   * Writes what is left, checksums.txt last.
   *
   * @param smallFiles those that depend on keys and times only, by name
   */
  public WrittenFiles finish(Map<String, byte[]> smallFiles) throws IOException {
    return finish(smallFiles, false);
  }

  /**
   * As {@link #finish(Map)}.
   *
   * @param mutated whether columns that are never sparse are named too as a mutation does it in
   *     some tables
   */
  public WrittenFiles finish(Map<String, byte[]> smallFiles, boolean mutated) throws IOException {
    Check.argument(ended, "rows have not ended");
    boolean all = mutated && OpenPart.listsAll(table.settings());
    PartWriter.Result result = part.finish(smallFiles, known(all), alone());
    syncs.await();
    return new WrittenFiles(rowCount, result.compact(), result.markCount(), result.sizeBytes());
  }

  /** What serialization.json tells of the rows added so far. */
  public List<SerializationFile.Column> known() {
    return known(false);
  }

  private List<SerializationFile.Column> known(boolean all) {
    List<SerializationFile.Column> known = new ArrayList<>();
    for (int i = 0; i < definitions.size(); i++) {
      String name = definitions.get(i).name();
      if (!part.has(name)) {
        continue;
      }
      if (infos.get(i).isPresent()) {
        known.add(new SerializationFile.Column(name, infos.get(i).get().info()));
      } else if (all) {
        known.add(
            new SerializationFile.Column(name, WrittenInfo.unknown(definitions.get(i).type())));
      }
    }
    return known;
  }

  /** Indexes that have files of their own however small: those that came before other columns. */
  private Set<String> alone() {
    Set<String> columns = new HashSet<>();
    first().forEach(c -> columns.add(c.name()));
    return left.isEmpty() ? Set.of() : indexes.over(columns);
  }

  /**
   * What was written.
   *
   * @param markCount marks, final one included
   * @param sizeBytes bytes of all files
   */
  public record WrittenFiles(long rowCount, boolean compact, int markCount, long sizeBytes) {}

  @Override
  public void close() throws IOException {
    Vectors.close(waiting);
    waiting.clear();
    try {
      part.close();
    } finally {
      syncs.settle();
      tools.close();
    }
  }
}
