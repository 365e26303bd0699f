package io.coppice.engine.transaction;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.insert.PlainCommit;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.table.RowIds;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.PartKeys;
import io.coppice.merge.run.MergeOptions;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.PartitionLimit;
import io.coppice.parts.write.WrittenPart;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The rows that one transaction adds to one table. Small inserts are gathered in memory, and small
 * parts are merged. Confined to one thread at a time.
 */
final class AddedRows {
  private static final int MAX_INSERT_ROWS = 10_000;
  private static final long MAX_INSERT_BYTES = 1 << 20;

  /** Fewer than a block has, so that only {@link #flush} writes. */
  private static final int MAX_GATHERED_ROWS = 500_000;

  private static final long MAX_GATHERED_BYTES = 16 << 20;

  /** Larger parts are left to the merges after the commit. */
  private static final long MAX_MERGED_BYTES = 4 << 20;

  private static final int MERGED_AT_ONCE = 8;

  private final AbstractMergeTreeStorage storage;
  private final TableState.Present schema;
  private final PrivateParts files;

  /** By partition, in the order of their inserts. */
  private final Map<String, List<Part>> parts = new TreeMap<>();

  /** The keys of the producers that have brought parts, by the parts' first block numbers. */
  private final Map<Long, String> producers = new HashMap<>();

  /** The parts that inserts have folded to nothing, and have written for their ids. */
  private final Set<PartName> cancelled = new HashSet<>();

  /** The last parts of merges that lacked memory. Later merges begin after them. */
  private final Set<PartName> unmerged = new HashSet<>();

  /** Null while no rows are gathered. */
  private PartBuilder gathered;

  private String temporary;
  private boolean moved;

  AddedRows(AbstractMergeTreeStorage storage, TableState.Present schema, PrivateParts files) {
    this.storage = storage;
    this.schema = schema;
    this.files = files;
  }

  /** The parts get other block numbers at the commit, so they must not store these. */
  Map<String, Literal> settings() {
    Map<String, Literal> settings = RowIds.NONE.applyTo(schema.entry().create().settings());
    settings.put(PartKeys.ENABLE_BLOCK_NUMBER_COLUMN.name(), Literal.IntegerLiteral.of(0));
    return settings;
  }

  /** The partition of an insert whose rows are few, not written yet, and may be gathered. */
  Optional<String> gatherable(PartBuilder insert, boolean folding) throws IOException {
    if ((!folding || storage.merges().stopped())
        && storage.merges().insertFold(schema.definition()).isPresent()) {
      return Optional.empty(); // gathered rows are folded with each other
    }
    return insert.pendingPartition(MAX_INSERT_ROWS, MAX_INSERT_BYTES);
  }

  /** Copies the rows of an insert that is {@link #gatherable}. */
  void gather(PartBuilder insert) throws IOException {
    if (gathered == null) {
      temporary = storage.state().temporary();
      InsertSettings settings = InsertSettings.DEFAULT.withPartitions(PartitionLimit.NONE);
      gathered =
          storage.builder(
              in ->
                  storage
                      .inserts()
                      .builder(schema.definition(), in, 0, settings, files.surroundings()),
              temporary);
    }
    gathered.addPending(insert);
    if (gathered.rowCount() > MAX_GATHERED_ROWS
        || gathered.heldBytes()
            > Math.min(MAX_GATHERED_BYTES, storage.state().allocator().getHeadroom() / 8)) {
      flush();
    }
  }

  private void flush() throws IOException {
    if (gathered != null) {
      try {
        take(temporary, gathered.finish(), Optional.empty());
      } finally {
        dropGathered();
      }
    }
  }

  void dropGathered() {
    PartBuilder last = gathered;
    gathered = null;
    if (last != null) {
      last.close();
      Cleanup.run("delete the temporary files of an insert", last::deleteStaged);
    }
  }

  /** Takes over the parts of an insert, and returns the names that they have until the commit. */
  List<PartName> add(String ofInsert, List<WrittenPart> written, Optional<String> producer)
      throws IOException {
    if (written.isEmpty()) {
      return List.of();
    }
    flush();
    return take(ofInsert, written, producer);
  }

  private List<PartName> take(String ofInsert, List<WrittenPart> written, Optional<String> producer)
      throws IOException {
    TableState table = storage.state();
    List<PartName> names = new ArrayList<>();
    for (WrittenPart part : written) {
      String directory = table.temporary();
      table.directory().rename(PlainCommit.prefix(ofInsert) + part.name(), directory);
      PartName name = numbered(part.name());
      names.add(name);
      if (part.rowCount() == 0) {
        cancelled.add(name);
      }
      producer.ifPresent(key -> producers.put(name.minBlock(), key));
      add(files.adopt(directory, name));
    }
    return names;
  }

  boolean isCancelled(PartName part) {
    return cancelled.contains(part);
  }

  /** The key of the producer whose rows a part has. A part has no other rows then. */
  Optional<String> producerOf(Part part) {
    return Optional.ofNullable(producers.get(part.name().minBlock()));
  }

  /** The name with the table's next block number. */
  PartName numbered(PartName name) {
    long block = files.nextBlock();
    return new PartName(name.partition(), block, block, name.level(), 0, name.days());
  }

  void add(Part part) throws IOException {
    List<Part> partition = parts.computeIfAbsent(part.name().partition(), any -> new ArrayList<>());
    partition.add(part);
    while (mergeLast(
        partition, MERGED_AT_ONCE, partition.get(partition.size() - 1).name().level())) {
      Cancellation.current().check();
    }
  }

  /** Merges the small parts at the end of a partition, if so many are of no higher level. */
  private boolean mergeLast(List<Part> partition, int minCount, long maxLevel) throws IOException {
    int first = partition.size();
    while (first > 0
        && partition.get(first - 1).name().level() <= maxLevel
        && !unmerged.contains(partition.get(first - 1).name())
        && producerOf(partition.get(first - 1))
            .equals(producerOf(partition.get(partition.size() - 1)))
        && partition.get(first - 1).loaded().orElseThrow().sizeBytes() < MAX_MERGED_BYTES) {
      first--;
    }
    List<Part> last = partition.subList(first, partition.size());
    if (last.size() < minCount || storage.merges().stopped() || schema.definition().oldSyntax()) {
      return false;
    }
    PartName end = last.get(last.size() - 1).name();
    long level = 1 + last.stream().mapToLong(part -> part.name().level()).max().orElseThrow();
    Part merged;
    try {
      merged =
          files.merge(
              last.stream().map(part -> part.loaded().orElseThrow()).toList(),
              new PartName(end.partition(), last.get(0).name().minBlock(), end.maxBlock(), level),
              settings(),
              MergeOptions.Ttl.LEFT,
              files.surroundings());
    } catch (EngineException e) {
      if (e.code() != ErrorCode.MEMORY_LIMIT_EXCEEDED) {
        throw e;
      }
      unmerged.add(end); // small files can hold large values, and the commit needs no merge
      return false;
    }
    if (TableWrites.rows(merged) == 0 && schema.history().isEmpty()) {
      files.discard(merged); // the commit would leave it out, with its ids
      return false;
    }
    last.forEach(files::discard);
    last.clear();
    moved = true;
    partition.add(merged);
    return true;
  }

  /** All rows as parts. */
  List<Part> parts() throws IOException {
    flush();
    return parts.values().stream().flatMap(List::stream).toList();
  }

  /** As {@link #parts}, with few small ones. */
  List<Part> finish() throws IOException {
    flush();
    for (List<Part> partition : parts.values()) {
      mergeLast(partition, MERGED_AT_ONCE / 2, Long.MAX_VALUE);
    }
    return parts();
  }

  void replace(Part part, Optional<Part> successor) {
    List<Part> partition = parts.get(part.name().partition());
    moved |= successor.filter(next -> TableWrites.rows(next) < TableWrites.rows(part)).isPresent();
    successor.ifPresentOrElse(
        next -> partition.set(partition.indexOf(part), next), () -> partition.remove(part));
  }

  /** Whether a merge or a DELETE has given rows another block number or offset. */
  boolean haveMoved() {
    return moved;
  }
}
