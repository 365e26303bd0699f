package io.coppice.parts.scan;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.format.MinMaxFile;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.format.PrimaryIndexFile;
import io.coppice.parts.format.SingleValue;
import io.coppice.parts.patch.PatchReader;
import io.coppice.parts.scan.IndexConditions.Asked;
import io.coppice.parts.scan.IndexConditions.Asking;
import io.coppice.parts.scan.IndexConditions.IndexUse;
import io.coppice.parts.skip.SkipIndex;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Leaves out granules by the partition's value, minmax files, the primary index and skip indexes,
 * in that order. An index that a part lacks, or that cannot be read, leaves nothing out.
 *
 * <p>Thread-safe.
 */
final class PartPruning implements Pruning {
  private final TableDependencies dependencies;
  private final Map<String, DataType> types;
  private final BufferAllocator allocator;
  private final MarkCache cache;
  private final KeySpace partitionSpace;
  private final KeySpace minMaxSpace;
  private final KeySpace primarySpace;
  private final Asked filter;

  /** See {@link #neverHolds}, which is the same for all parts. */
  private volatile Optional<Boolean> impossible = Optional.empty();

  private final Optional<KeyCondition> opposite;

  /**
   * @param cache of indexes
   * @param allocator for the values of keys, in passing
   */
  PartPruning(IndexConditions conditions, MarkCache cache, BufferAllocator allocator) {
    this.dependencies = conditions.dependencies;
    this.types = conditions.types;
    this.partitionSpace = conditions.spaces.partition();
    this.minMaxSpace = conditions.spaces.minMax();
    this.primarySpace = conditions.spaces.primary();
    this.filter = conditions.filter;
    this.opposite = conditions.opposite;
    this.cache = cache;
    this.allocator = allocator;
  }

  /** See {@link Scan#partitionTest}. */
  static java.util.function.Predicate<LoadedPart> ofPartitions(
      TableDefinition table, Expression condition, BufferAllocator allocator) {
    if (table.partitionKey().isEmpty()) {
      return any -> true;
    }
    Map<String, DataType> types = new LinkedHashMap<>(Scan.virtualColumns(table));
    table.columns().forEach(column -> types.put(column.name(), column.type()));
    try {
      PartPruning pruning =
          new PartPruning(
              new IndexConditions(
                  condition,
                  table.with(table.columns(), List.of()),
                  types,
                  new Asking(false, false)),
              new MarkCache(0),
              allocator);
      return pruning::partitionMayHold;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return any -> true; // whoever evaluates the condition reports what is wrong with it
    }
  }

  private boolean partitionMayHold(LoadedPart part) {
    if (filter.partition.unknown() || part.rowCount() == 0) {
      return true;
    }
    try (Reading reading = new Reading(part)) {
      return partitionMatches(filter, reading);
    } catch (IOException | EngineException e) {
      return true; // whoever reads the part reports what is wrong with it
    }
  }

  @Override
  public Choice choose(LoadedPart part) throws IOException {
    int all = part.granuleCount();
    List<IndexReport> steps = new ArrayList<>();
    try (Reading reading = new Reading(part)) {
      int left = all;
      // What no value fulfils is no matter of the partition: the primary key leaves nothing then.
      boolean never = all > 0 && neverHolds(reading);
      if (partitionSpace.size() > 0) {
        int before = left;
        left = before > 0 && (never || minMaxMayMatch(filter, reading)) ? before : 0;
        steps.add(step("Min-Max", filter.minMaxText, before, left));
        before = left;
        left = before > 0 && (never || partitionMatches(filter, reading)) ? before : 0;
        steps.add(step("Partition", filter.partitionText, before, left));
      }
      List<GranuleRange> ranges = left > 0 && !never ? byPrimaryKey(filter, reading) : List.of();
      int afterKey = granules(ranges);
      steps.add(step("PrimaryKey", filter.primaryText, left, afterKey));
      List<GranuleRange> kept = byIndexes(filter, ranges, reading, steps);
      return new Choice(kept, left, afterKey, certain(kept, reading), steps);
    } catch (EngineException e) {
      throw e.within("part " + part.name());
    }
  }

  private boolean neverHolds(Reading reading) throws IOException {
    if (filter.minMax.unknown()) {
      return false;
    }
    if (impossible.isEmpty()) {
      Keys keys = reading.minMax();
      KeyBox everything = new KeyBox(minMaxSpace.size());
      impossible =
          Optional.of(!filter.minMax.over(keys.values(), keys.rows()).ask(everything).mayBeTrue());
    }
    return impossible.orElseThrow();
  }

  private static int granules(List<GranuleRange> ranges) {
    return GranuleRange.count(ranges);
  }

  private static IndexReport step(
      String kind, Optional<ConditionText> text, int before, int after) {
    return new IndexReport(
        kind,
        "",
        "",
        text.map(ConditionText::keys).orElse(List.of()),
        text.map(ConditionText::text).orElse(""),
        kind.equals("PrimaryKey") ? text.map(ConditionText::algorithm).orElse("") : "",
        before > 0 ? 1 : 0,
        after > 0 ? 1 : 0,
        before,
        after);
  }

  /** Those granules in which no row may fail. */
  private List<GranuleRange> certain(List<GranuleRange> ranges, Reading reading)
      throws IOException {
    if (opposite.isEmpty()
        || ranges.isEmpty()
        || primarySpace.size() == 0
        || reading.part.masked()
        || !reading.part.files().containsKey(primaryFile(reading.part))) {
      return List.of();
    }
    return GranuleRange.without(ranges, reading.primary().search(opposite.get(), ranges));
  }

  @Override
  public List<String> filesToRead(LoadedPart part) throws IOException {
    List<String> files = new ArrayList<>();
    if (!filter.primary.unknown() && !cache.hasPrimaryIndex(part, primaryFile(part))) {
      files.add(primaryFile(part));
    }
    // Behind a condition on the key, few parts may be left whose skip indexes are read.
    for (IndexUse use : filter.primary.unknown() ? filter.indexes : List.<IndexUse>of()) {
      if (!cache.hasSkipIndex(part, use.index())) {
        files.add(SkipIndexFile.fileOf(part, use.index()));
      }
    }
    if (files.isEmpty()) {
      return files;
    }
    try (Reading reading = new Reading(part)) {
      return partitionMayMatch(filter, reading) ? files : List.of();
    } catch (EngineException e) {
      return List.of(); // choosing meets it again, and names the part
    }
  }

  /** Granules that may hold rows that fulfil a condition. */
  private List<GranuleRange> keep(Asked asked, Reading reading) throws IOException {
    return partitionMayMatch(asked, reading)
        ? byIndexes(asked, byPrimaryKey(asked, reading), reading, new ArrayList<>())
        : List.of();
  }

  private List<GranuleRange> byIndexes(
      Asked asked, List<GranuleRange> given, Reading reading, List<IndexReport> steps)
      throws IOException {
    List<GranuleRange> ranges = given;
    for (IndexUse use : asked.indexes) {
      int before = granules(ranges);
      if (!ranges.isEmpty()) {
        ranges = byIndex(use, ranges, reading);
      }
      steps.add(IndexReport.ofSkipIndex(use.declared(), use.text(), before, granules(ranges)));
    }
    for (List<Asked> sides : asked.alternatives) {
      if (!ranges.isEmpty()) {
        BitSet any = new BitSet();
        for (Asked side : sides) {
          keep(side, reading).forEach(range -> any.set(range.from(), range.to()));
        }
        ranges = within(ranges, any);
      }
    }
    return ranges;
  }

  private static List<GranuleRange> within(List<GranuleRange> ranges, BitSet wanted) {
    List<GranuleRange> kept = new ArrayList<>();
    for (GranuleRange range : ranges) {
      for (int granule = range.from(); granule < range.to(); granule++) {
        if (wanted.get(granule)) {
          GranuleRange.append(kept, granule, granule + 1);
        }
      }
    }
    return kept;
  }

  /**
   * What was read of one part, kept as it may be asked about again. Confined to one thread; closing
   * frees it.
   */
  private final class Reading implements AutoCloseable {
    final LoadedPart part;
    final Decompressor decompressor = new Decompressor(allocator);
    private Optional<Keys> partition = Optional.empty();
    private Optional<Keys> minMax = Optional.empty();
    private Optional<PrimaryKeys> primary = Optional.empty();
    private final Map<String, Optional<SkipIndexFile>> indexes = new LinkedHashMap<>();

    Reading(LoadedPart part) {
      this.part = part;
    }

    Keys partition() throws IOException {
      if (partition.isEmpty()) {
        partition = Optional.of(readPartition(part));
      }
      return partition.get();
    }

    Keys minMax() throws IOException {
      if (minMax.isEmpty()) {
        minMax = Optional.of(readMinMax(part));
      }
      return minMax.get();
    }

    PrimaryKeys primary() throws IOException {
      if (primary.isEmpty()) {
        String file = primaryFile(part);
        byte[] content = cache.primaryIndex(part, file, decompressor);
        primary =
            Optional.of(
                new PrimaryKeys(part, primarySpace, file, content, cache.derived(), allocator));
      }
      return primary.get();
    }

    /** The decompressed blocks of an index, from their start. */
    Optional<ByteReader> index(SkipIndex index) throws IOException {
      Optional<SkipIndexFile> content = indexes.get(index.name());
      if (content == null) {
        content = cache.skipIndex(part, index, decompressor);
        if (!filter.alternatives.isEmpty()) {
          indexes.put(index.name(), content);
        }
      }
      return content.map(c -> new ByteReader(c.bytes(), c.name()));
    }

    @Override
    public void close() {
      for (Optional<Keys> keys : List.of(partition, minMax)) {
        keys.ifPresent(k -> Vectors.close(k.values()));
      }
      primary.ifPresent(PrimaryKeys::close);
      decompressor.close();
    }
  }

  /**
   * Values of a space's expressions.
   *
   * @param known the expressions that there are values of
   */
  private record Keys(List<FieldVector> values, int rows, Set<Integer> known) {}

  private boolean partitionMayMatch(Asked asked, Reading reading) throws IOException {
    return partitionMatches(asked, reading) && minMaxMayMatch(asked, reading);
  }

  private boolean partitionMatches(Asked asked, Reading reading) throws IOException {
    if (asked.partition.unknown() || !reading.part.files().containsKey(PartitionFile.NAME)) {
      return true;
    }
    Keys keys = reading.partition();
    KeyBox box = new KeyBox(partitionSpace.size());
    for (int i = 0; i < partitionSpace.size(); i++) {
      box.point(i, 0);
    }
    return asked.partition.over(keys.values(), keys.rows()).ask(box).mayBeTrue();
  }

  private boolean minMaxMayMatch(Asked asked, Reading reading) throws IOException {
    if (asked.minMax.unknown()) {
      return true;
    }
    Keys keys = reading.minMax();
    KeyBox box = new KeyBox(minMaxSpace.size());
    for (int i = 0; i < minMaxSpace.size(); i++) {
      if (keys.known().contains(i)) {
        box.set(i, 0, true, 1, true);
      }
    }
    return asked.minMax.over(keys.values(), keys.rows()).ask(box).mayBeTrue();
  }

  private Keys readPartition(LoadedPart part) throws IOException {
    List<FieldVector> values = partitionSpace.newVectors(allocator);
    values.forEach(vector -> vector.setInitialCapacity(2));
    boolean done = false;
    try {
      PartitionFile.read(
          part.readKept(PartitionFile.NAME, PartitionFile.LIMIT_BYTES),
          PartitionFile.NAME,
          partitionSpace.types(),
          values);
      done = true;
      return new Keys(values, 1, Set.of());
    } finally {
      if (!done) {
        Vectors.close(values);
      }
    }
  }

  private Keys readMinMax(LoadedPart part) throws IOException {
    List<FieldVector> values = minMaxSpace.newVectors(allocator);
    values.forEach(vector -> vector.setInitialCapacity(2));
    Set<Integer> known = new HashSet<>();
    boolean done = false;
    try {
      for (int i = 0; i < minMaxSpace.size(); i++) {
        Expression bounded = minMaxSpace.expressions().get(i);
        String file =
            MinMaxFile.nameAmong(
                part.files().keySet(),
                bounded instanceof Identifier column ? column.name() : bounded.text());
        if (part.files().containsKey(file)) {
          MinMaxFile.read(
              part.readKept(file, MinMaxFile.LIMIT_BYTES),
              file,
              minMaxSpace.types().get(i),
              values.get(i));
          known.add(i);
        } else {
          Vectors.finish(values.get(i), 2); // rows as of the others, not looked at
        }
      }
      done = true;
      return new Keys(values, 2, known);
    } finally {
      if (!done) {
        Vectors.close(values);
      }
    }
  }

  private List<GranuleRange> byPrimaryKey(Asked asked, Reading reading) throws IOException {
    LoadedPart part = reading.part;
    List<GranuleRange> all = List.of(new GranuleRange(0, part.granuleCount()));
    return asked.primary.unknown()
            || primarySpace.size() == 0
            || !part.files().containsKey(primaryFile(part))
        ? all
        : reading.primary().search(asked.primary, all);
  }

  private static String primaryFile(LoadedPart part) {
    return part.files().containsKey(PrimaryIndexFile.COMPRESSED_NAME)
        ? PrimaryIndexFile.COMPRESSED_NAME
        : PrimaryIndexFile.NAME;
  }

  private List<GranuleRange> byIndex(IndexUse use, List<GranuleRange> ranges, Reading reading)
      throws IOException {
    Optional<ByteReader> content =
        describes(use.declared(), reading.part, dependencies, types)
            ? reading.index(use.index())
            : Optional.empty();
    if (content.isEmpty()) {
      return ranges; // added after the part was written
    }
    ByteReader in = content.get();
    int granularity = use.index().granularity();
    int blocks = (reading.part.granuleCount() + granularity - 1) / granularity;
    BitSet ifBroken = new BitSet();
    boolean[] may =
        use.index().kind() == SkipIndex.Kind.MINMAX
            ? byMinMax(in, use, blocks)
            : byBlocks(in, use, blocks, ranges, granularity, ifBroken);
    BitSet patched = patchedGranules(use, ranges, reading);
    BitSet doubted = new BitSet();
    if (!ifBroken.isEmpty()) {
      ranges.forEach(range -> doubted.set(range.from(), range.to()));
      doubted.and(ifBroken);
      doubted.andNot(patched);
    }
    BitSet broken =
        new BrokenTexts(types, cache, allocator)
            .among(doubted, reading.part, use.declared().expression());
    List<GranuleRange> kept = new ArrayList<>();
    for (GranuleRange range : ranges) {
      for (int granule = range.from(); granule < range.to(); granule++) {
        if (may[granule / granularity] || broken.get(granule) || patched.get(granule)) {
          GranuleRange.append(kept, granule, granule + 1);
        }
      }
    }
    return kept;
  }

  /** The index knows nothing of the values that patches have. */
  private BitSet patchedGranules(IndexUse use, List<GranuleRange> ranges, Reading reading)
      throws IOException {
    BitSet granules = new BitSet();
    if (reading.part.hidesIndex(use.index().name())) {
      PatchReader patches = new PatchReader(reading.part, cache, allocator);
      for (String column : dependencies.inputs(use.declared().expression())) {
        patches.addGranules(column, ranges, granules);
      }
    }
    return granules;
  }

  /**
   * Whether an index that a part has was built from the values that the part gives now. Those of a
   * column that it does not store follow the table's default, and functions of a column follow its
   * type.
   */
  static boolean describes(
      CreateTable.Index index,
      LoadedPart part,
      TableDependencies dependencies,
      Map<String, DataType> types) {
    if (FormerIntervals.hasMovedInterval(index.expression(), types)) {
      return false;
    }
    for (String column : dependencies.named(index.expression())) {
      if (!part.holds(column)
          || TableDependencies.reinterpreted(part.stored(column).storedType(), types.get(column))
              && dependencies.indexesComputedFrom(column).contains(index.name())) {
        return false;
      }
    }
    return true;
  }

  /** Least and greatest values of all blocks as rows 2i and 2i + 1. */
  private boolean[] byMinMax(ByteReader in, IndexUse use, int blocks) {
    KeySpace space = use.space();
    List<FieldVector> values = space.newVectors(allocator);
    try {
      List<SingleValue> readers = new ArrayList<>();
      for (int i = 0; i < space.size(); i++) {
        readers.add(SingleValue.of(space.types().get(i), values.get(i)));
      }
      for (int block = 0; block < blocks; block++) {
        for (SingleValue reader : readers) {
          reader.read(in, 2 * block);
          reader.read(in, 2 * block + 1);
        }
      }
      for (FieldVector vector : values) {
        Vectors.finish(vector, 2 * blocks);
      }
      KeyCondition.Bound bound = use.values().orElseThrow().over(values, 2 * blocks);
      boolean[] may = new boolean[blocks];
      KeyBox box = new KeyBox(space.size());
      for (int block = 0; block < blocks; block++) {
        for (int i = 0; i < space.size(); i++) {
          box.set(i, 2 * block, true, 2 * block + 1, true);
        }
        may[block] = bound.ask(box).mayBeTrue();
      }
      return may;
    } finally {
      Vectors.close(values);
    }
  }

  /**
   * Whether each block may have a row.
   *
   * @param ifBroken gets the other granules that may have one after a broken character
   */
  private boolean[] byBlocks(
      ByteReader in,
      IndexUse use,
      int blocks,
      List<GranuleRange> ranges,
      int granularity,
      BitSet ifBroken) {
    boolean[] wanted = new boolean[blocks];
    for (GranuleRange range : ranges) {
      for (int granule = range.from(); granule < range.to(); granule++) {
        wanted[granule / granularity] = true;
      }
    }
    boolean[] may = new boolean[blocks];
    Optional<IndexFilter.Bound> bound = use.filter().map(f -> f.bind(allocator));
    try {
      for (int block = 0; block < blocks; block++) {
        try (SkipIndex.OpenBlock open = use.index().read(in, allocator)) {
          if (wanted[block]) {
            may[block] =
                bound.isPresent()
                    ? bound.get().ask(open).mayBeTrue()
                    : someRowMay(use, open.distinctRows());
            if (!may[block]
                && open.ofAnyText()
                    .filter(any -> bound.orElseThrow().ask(any).mayBeTrue())
                    .isPresent()) {
              ifBroken.set(block * granularity, (block + 1) * granularity);
            }
          }
        }
      }
      return may;
    } finally {
      bound.ifPresent(IndexFilter.Bound::close);
    }
  }

  /** Whether one of a block's rows may fulfil the whole condition. */
  private static boolean someRowMay(IndexUse use, Optional<List<FieldVector>> distinct) {
    if (distinct.isEmpty()) {
      return true;
    }
    int rows = distinct.get().get(0).getValueCount();
    KeyCondition.Bound bound = use.values().orElseThrow().over(distinct.get(), rows);
    KeyBox box = new KeyBox(use.space().size());
    for (int row = 0; row < rows; row++) {
      for (int i = 0; i < use.space().size(); i++) {
        box.point(i, row);
      }
      if (bound.ask(box).mayBeTrue()) {
        return true;
      }
    }
    return false;
  }
}
