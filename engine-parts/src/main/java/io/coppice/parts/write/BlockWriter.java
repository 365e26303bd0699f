package io.coppice.parts.write;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.InMemorySize;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.PartitionColumns;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.format.SourcePartsFile;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.name.PartitionId;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.io.IOException;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.DateDayVector;
import org.apache.arrow.vector.FieldVector;

/**
 * Writes the parts of one block after the other: a block is split by partition, numbers going by
 * first appearance, each piece sorted by the sorting key and written to {@code tmp_insert_…}, which
 * is renamed when it is whole.
 *
 * <p>One block is written at a time, by workers. The owner closes it.
 */
final class BlockWriter implements AutoCloseable {
  private final TableDefinition table;
  private final Disk disk;
  private final BufferAllocator allocator;
  private final List<ColumnDefinition> columns;

  private final TableKeys keys;
  private final Map<String, TypedExpression> minMaxColumns;
  private final SkipIndexes skipIndexes;
  private final TtlTimes ttl;
  private final InsertedProjections projections;
  private PartWriter writer;
  private Optional<String> staging = Optional.empty();
  private Optional<SyncedFiles> synced = Optional.empty();
  private Optional<Placement> placement = Optional.empty();
  private Optional<PartitionHasher> hasher = Optional.empty();
  private Syncs syncs = Syncs.AT_ONCE;
  private boolean keepsEmpty;
  private Workers workers = Workers.NONE;
  private Optional<BlockFold> fold = Optional.empty();
  private Optional<PatchParts> patch = Optional.empty();

  /**
   * @param disk in whose root parts are put
   * @param compiler over the stored columns, for keys
   */
  BlockWriter(
      TableDefinition table, Disk disk, ExpressionCompiler compiler, BufferAllocator allocator) {
    this.table = table;
    this.disk = disk;
    this.allocator = allocator;
    this.columns = table.storedColumns();

    this.keys = new TableKeys(table, compiler);
    this.minMaxColumns = PartitionColumns.of(table);
    this.skipIndexes = new SkipIndexes(table, compiler);
    this.ttl = new TtlTimes(table, compiler);
    this.projections = new InsertedProjections(table, allocator);
    this.writer = new PartWriter(allocator, workers);
  }

  /**
   * Writes the parts of a block, whose vectors are borrowed, with numbers from {@code first} on.
   *
   * @param known the result of {@link #rowsByPartition}, or nothing
   * @param limit of its partitions, asked before anything is written
   * @param taking gets the parts that were written, with their hashes after {@link #hashing}, in
   *     the order of their numbers, also when another failed
   */
  void write(
      List<FieldVector> block,
      int rows,
      Collection<int[]> known,
      long first,
      PartitionLimit limit,
      BiConsumer<WrittenPart, Optional<PartIdentity>> taking)
      throws IOException {
    try (TableKeys.Evaluated partition = keys.evaluate(keys.partition(), block, rows, allocator);
        TableKeys.Evaluated sorting = keys.evaluate(keys.sorting(), block, rows, allocator);
        SkipIndexes.Inputs indexInputs = skipIndexes.evaluate(block, rows, allocator)) {
      List<DataType> partitionTypes = partitionTypes();
      PartitionId ids = ids(partition);
      TtlTimes.Evaluated times = ttl.over(block, rows, allocator);
      List<int[]> selections =
          known.isEmpty() ? PartitionSplitter.split(partition.vectors(), rows) : List.copyOf(known);
      limit.check(table.name(), rows, selections.size());
      Optional<byte[]> sources = patch.map(p -> p.sources(block, rows));
      WrittenPart[] made = new WrittenPart[selections.size()];
      PartIdentity[] hashes = new PartIdentity[made.length];
      Map<FieldVector, Long> dictionaries = new ConcurrentHashMap<>();
      Workers spread = workers.forValues((long) rows * columns.size());
      try {
        spread.each(
            made.length,
            i -> {
              int[] selection = selections.get(i);
              String id =
                  patch.isPresent()
                      ? partition.vectors().get(0).getObject(selection[0]).toString()
                      : ids.of(selection[0]);
              PartName name = name(id, block, selection, first + i);
              Map<String, byte[]> small =
                  keyFiles(block, partition.vectors(), partitionTypes, selection);
              sources.ifPresent(content -> small.put(SourcePartsFile.NAME, content));
              Hashing hashed =
                  (sorted, order) -> {
                    if (hasher.isPresent()) {
                      hashes[i] =
                          hasher.get().hash(id, i, sorted, selection.length, order, allocator);
                    }
                  };
              if (fold.isPresent()) {
                made[i] =
                    writeFolded(name, small, block, rows, sorting.vectors(), selection, hashed);
                return;
              }
              ttl.file(times, selection).ifPresent(f -> small.put(TtlFile.NAME, f));
              made[i] =
                  writePart(
                      name,
                      small,
                      block,
                      rows,
                      sorting.vectors(),
                      indexInputs,
                      selection,
                      dictionaries,
                      Optional.of(hashed));
            });
      } finally {
        for (int i = 0; i < made.length; i++) {
          if (made[i] != null) {
            taking.accept(made[i], Optional.ofNullable(hashes[i]));
          }
        }
      }
    }
  }

  /** The threads that write the next blocks. */
  void on(Workers given) {
    writer.close();
    workers = given;
    writer = new PartWriter(allocator, workers);
  }

  /** What rows go through before they are written. */
  void folding(BlockFold given) {
    fold = Optional.of(given);
  }

  /** Says that the parts are patch parts, and what they are of. */
  void patching(PatchParts given) {
    patch = Optional.of(given);
  }

  /** The prefix under which the parts of the next blocks are left, if any. */
  void staging(Optional<String> prefix) {
    staging = prefix;
  }

  void hashing(Optional<PartitionHasher> given) {
    hasher = given;
  }

  /** Whether rows that are folded to nothing leave an empty part. */
  void keepingEmpty(boolean wanted) {
    keepsEmpty = wanted;
  }

  void placing(Optional<Placement> given) {
    placement = given;
  }

  void reusing(Optional<SyncedFiles> files) {
    synced = files;
  }

  /**
   * Where parts are synced if there are several workers. Those that are staged are durable when it
   * has been awaited.
   */
  void syncing(Syncs given) {
    syncs = given;
  }

  private List<DataType> partitionTypes() {
    return keys.partition().stream().map(k -> k.expression().type()).toList();
  }

  private PartitionId ids(TableKeys.Evaluated partition) {
    return new PartitionId(
        partitionTypes(), partition.vectors(), table.settings().profile() == Profile.CLASSIC);
  }

  /** The rows of a block that each partition gets. */
  Map<String, int[]> rowsByPartition(List<FieldVector> block, int rows) {
    try (TableKeys.Evaluated partition = keys.evaluate(keys.partition(), block, rows, allocator)) {
      PartitionId ids = ids(partition);
      Map<String, int[]> selections = new LinkedHashMap<>();
      for (int[] selection : PartitionSplitter.split(partition.vectors(), rows)) {
        selections.put(ids.of(selection[0]), selection);
      }
      return selections;
    }
  }

  /** The identities that the parts of a block would have. */
  List<PartIdentity> identities(List<FieldVector> block, int rows, PartitionHasher by)
      throws IOException {
    try (TableKeys.Evaluated sorting =
        keys.evaluate(by.needsRows() ? keys.sorting() : List.of(), block, rows, allocator)) {
      List<PartIdentity> identities = new ArrayList<>();
      for (Map.Entry<String, int[]> partition : rowsByPartition(block, rows).entrySet()) {
        int[] selection = partition.getValue();
        Optional<int[]> order =
            by.needsRows()
                ? order(
                    sorting.vectors(), rows, Optional.of(selection).filter(s -> s.length < rows))
                : Optional.empty();
        List<FieldVector> owned = new ArrayList<>();
        try {
          identities.add(
              by.hash(
                  partition.getKey(),
                  identities.size(),
                  sorted(block, order, owned),
                  selection.length,
                  order,
                  allocator));
        } finally {
          Vectors.close(owned);
        }
      }
      return identities;
    }
  }

  /** The rows of a block in an order. Vectors that are made for it are added to {@code owned}. */
  private List<FieldVector> sorted(
      List<FieldVector> block, Optional<int[]> order, List<FieldVector> owned) throws IOException {
    if (order.isEmpty()) {
      return block;
    }
    gatherAll(block, order.get(), owned);
    return List.copyOf(owned);
  }

  /** Gets the sorted rows of a part, and their places in the block. */
  private interface Hashing {
    void hash(List<FieldVector> sorted, Optional<int[]> order) throws IOException;
  }

  private Map<String, byte[]> keyFiles(
      List<FieldVector> block,
      List<FieldVector> partition,
      List<DataType> partitionTypes,
      int[] selection) {
    Map<String, byte[]> small = new TreeMap<>();
    if (!partition.isEmpty() && !table.oldSyntax()) {
      small.put(PartitionFile.NAME, PartitionFile.write(partitionTypes, partition, selection[0]));
      small.putAll(RowRanges.files(minMaxColumns, block, selection, allocator));
    }
    return small;
  }

  private PartName name(String partition, List<FieldVector> block, int[] selection, long number) {
    if (!table.oldSyntax()) {
      return new PartName(partition, number, number, fold.isPresent() ? 1 : 0);
    }
    String date = keys.partition().get(0).expression().columns().iterator().next();
    for (int i = 0; i < columns.size(); i++) {
      if (columns.get(i).name().equals(date)) {
        DateDayVector days = (DateDayVector) block.get(i);
        IntSummaryStatistics range = Arrays.stream(selection).map(days::get).summaryStatistics();
        PartName.DayRange named =
            new PartName.DayRange(dayNumber(range.getMin()), dayNumber(range.getMax()));
        return new PartName(partition, number, number, 0, 0, Optional.of(named));
      }
    }
    throw new AssertionError("no date column " + date);
  }

  private static int dayNumber(int epochDay) {
    LocalDate day = LocalDate.ofEpochDay(epochDay);
    return day.getYear() * 10_000 + day.getMonthValue() * 100 + day.getDayOfMonth();
  }

  /** Writes what the fold leaves of a part's rows; null if no part is written. */
  private WrittenPart writeFolded(
      PartName name,
      Map<String, byte[]> small,
      List<FieldVector> block,
      int rows,
      List<FieldVector> sorting,
      int[] selection,
      Hashing hashed)
      throws IOException {
    Optional<int[]> order =
        order(sorting, rows, selection.length == rows ? Optional.empty() : Optional.of(selection));
    try (BlockFold.Folded folded = folded(block, selection.length, order, hashed)) {
      int left = folded.rows();
      if (left == 0) {
        return keepsEmpty ? writeEmpty(name, small) : null;
      }
      List<FieldVector> columns = folded.columns();
      try (TableKeys.Evaluated keysLeft = keys.evaluate(keys.sorting(), columns, left, allocator);
          SkipIndexes.Inputs indexInputs = skipIndexes.evaluate(columns, left, allocator)) {
        int[] all = IntStream.range(0, left).toArray();
        ttl.file(ttl.over(columns, left, allocator), all)
            .ifPresent(f -> small.put(TtlFile.NAME, f));
        return writePart(
            name,
            small,
            columns,
            left,
            keysLeft.vectors(),
            indexInputs,
            all,
            new HashMap<>(),
            Optional.empty());
      }
    }
  }

  private WrittenPart writeEmpty(PartName name, Map<String, byte[]> small) throws IOException {
    small.keySet().retainAll(List.of(PartitionFile.NAME));
    boolean compact = EmptyPart.isCompact(table.settings());
    try (Placement.Place place = reserve(List.of(), 0, small)) {
      return writeTemporary(
          place,
          name,
          (temporary, its) -> {
            EmptyPart.write(
                place.directory(), temporary, table, compact, small, List.of(), allocator);
            return new WrittenPart(name, 0, compact, 0, 0);
          });
    }
  }

  private BlockFold.Folded folded(
      List<FieldVector> block, int rows, Optional<int[]> order, Hashing hashed) throws IOException {
    List<FieldVector> owned = new ArrayList<>();
    try {
      List<FieldVector> sorted = sorted(block, order, owned);
      hashed.hash(sorted, order); // before the fold, which can make different rows equal
      return fold.orElseThrow().fold(sorted, rows, allocator, workers);
    } finally {
      Vectors.close(owned);
    }
  }

  private WrittenPart writePart(
      PartName name,
      Map<String, byte[]> small,
      List<FieldVector> block,
      int rows,
      List<FieldVector> sorting,
      SkipIndexes.Inputs indexInputs,
      int[] selection,
      Map<FieldVector, Long> dictionaries,
      Optional<Hashing> hashed)
      throws IOException {
    boolean whole = selection.length == rows;
    Optional<int[]> order = order(sorting, rows, whole ? Optional.empty() : Optional.of(selection));
    List<FieldVector> owned = new ArrayList<>();
    try {
      List<FieldVector> sorted = sorted(block, order, owned);
      if (hashed.isPresent()) {
        hashed.get().hash(sorted, order);
      }
      List<PartWriter.KeyColumn> primary = new ArrayList<>();
      ComputedSize computed = new ComputedSize(selection.length);
      for (int i = 0; i < sorting.size(); i++) {
        TableKeys.Key key = keys.sorting().get(i);
        FieldVector vector =
            key.column().isPresent()
                ? sorted.get(key.column().get())
                : taken(sorting.get(i), order, owned);
        computed.add(key.expression(), vector);
        if (i < table.primaryKeySize()) {
          primary.add(new PartWriter.KeyColumn(vector, key.expression().type()));
        }
      }
      List<SkipIndexes.Values> indexValues =
          indexInputs.ordered(vector -> taken(vector, order, owned));
      computed.add(indexValues);
      try (Placement.Place place = reserve(sorted, selection.length, small)) {
        PartWriter.Block content =
            new PartWriter.Block(
                selection.length,
                sorted,
                primary,
                small,
                indexValues,
                computed.bytes(),
                new PartWriter.Origin(block, rows, selection, dictionaries));
        return writeTemporary(
            place, name, (temporary, its) -> writeFiles(temporary, name, content, order, its));
      }
    } finally {
      Vectors.close(owned);
    }
  }

  /** As in ClickHouse, a part counts with the size that its rows have in memory. */
  private Placement.Place reserve(List<FieldVector> block, int rows, Map<String, byte[]> small)
      throws IOException {
    if (placement.isEmpty()) {
      return Placement.Place.in(disk);
    }
    long sizeBytes = 0;
    for (int i = 0; i < block.size(); i++) {
      sizeBytes += InMemorySize.of(block.get(i), columns.get(i).type(), rows);
    }
    return placement
        .get()
        .reserve(
            sizeBytes,
            Optional.ofNullable(small.get(TtlFile.NAME))
                .map(file -> TtlFile.read(file, TtlFile.NAME)));
  }

  /** Takes rows of every vector; what was taken is in {@code owned}, also after a failure. */
  private void gatherAll(List<FieldVector> block, int[] order, List<FieldVector> owned)
      throws IOException {
    FieldVector[] taken = new FieldVector[block.size()];
    try {
      workers
          .forValues((long) order.length * taken.length)
          .each(
              taken.length,
              i -> taken[i] = Gather.take(block.get(i), order, order.length, allocator));
    } finally {
      for (FieldVector vector : taken) {
        if (vector != null) {
          owned.add(vector);
        }
      }
    }
  }

  private FieldVector taken(FieldVector vector, Optional<int[]> order, List<FieldVector> owned) {
    if (order.isEmpty()) {
      return vector;
    }
    FieldVector taken = Gather.take(vector, order.get(), order.get().length, allocator);
    owned.add(taken);
    return taken;
  }

  /** The rows of a part in the order of the key; empty when that is the block as it is. */
  private Optional<int[]> order(List<FieldVector> sorting, int rows, Optional<int[]> selection) {
    List<FieldVector> owned = new ArrayList<>();
    try {
      List<SortOrder.Key> elements = new ArrayList<>();
      for (int i = 0; i < sorting.size(); i++) {
        elements.add(
            new SortOrder.Key(
                taken(sorting.get(i), selection, owned),
                keys.sorting().get(i).expression().type(),
                table.descending().get(i)));
      }
      Optional<int[]> permutation =
          SortOrder.permutation(elements, selection.map(s -> s.length).orElse(rows));
      if (selection.isEmpty() || permutation.isEmpty()) {
        return permutation.or(() -> selection);
      }
      int[] composed = permutation.get();
      int[] selected = selection.get();
      for (int i = 0; i < composed.length; i++) {
        composed[i] = selected[composed[i]];
      }
      return Optional.of(composed);
    } finally {
      Vectors.close(owned);
    }
  }

  private WrittenPart writeFiles(
      String temporary, PartName name, PartWriter.Block block, Optional<int[]> order, Syncs its)
      throws IOException {
    PartWriter.Result result =
        writer.write(
            disk.within(temporary),
            table,
            block,
            synced.map(files -> files.into(disk, temporary)),
            projections.write(writer, disk.within(temporary), block.origin(), order),
            its);
    if (table.settings().fsyncPartDirectory()) {
      its.directory(disk, temporary);
    }
    return new WrittenPart(
        name, block.rows(), result.compact(), result.markCount(), result.sizeBytes());
  }

  /** Fills the directory of a part. */
  private interface Content {
    WrittenPart write(String temporary, Syncs syncs) throws IOException;
  }

  private WrittenPart writeTemporary(Placement.Place place, PartName name, Content content)
      throws IOException {
    String temporary = staging.orElse("tmp_insert_") + name.text();
    if (staging.isEmpty() && disk.exists(name.text())) {
      throw EngineException.of(
          ErrorCode.DUPLICATE_DATA_PART,
          "part %s already exists; build into an empty directory, or begin with a higher"
              + " block number",
          name.text());
    }
    disk.deleteRecursively(temporary);
    place.directory().createDirectories(temporary);
    Syncs its = workers.several() && !place.isInMemory() ? syncs : Syncs.AT_ONCE;
    WrittenPart result;
    try {
      result = content.write(temporary, its);
      if (staging.isEmpty()) {
        its.await();
        disk.rename(temporary, name.text());
      }
    } catch (Throwable e) {
      its.settle();
      try {
        disk.deleteRecursively(temporary);
      } catch (IOException left) {
        e.addSuppressed(left);
      }
      throw e;
    }
    if (staging.isEmpty() && table.settings().fsyncPartDirectory()) {
      disk.syncDirectory("");
    }
    return result;
  }

  @Override
  public void close() {
    writer.close();
  }
}
