package io.coppice.merge.mutate;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.Closing;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.merge.run.Expiring;
import io.coppice.merge.run.MergedBlock;
import io.coppice.merge.run.PartExpiry;
import io.coppice.parts.column.SharedDictionaries;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.write.Ancestry;
import io.coppice.parts.write.EmptyPart;
import io.coppice.parts.write.NestedSizes;
import io.coppice.parts.write.PartAppender;
import io.coppice.parts.write.RowRanges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Writes all columns of a part anew: rows have gone, or it is a Compact part. Blocks are the
 * granules of the part that is there.
 */
final class WholePart implements PartMaker {
  private final MutationTask.Source source;
  private final Disk disk;
  private final String directory;
  private final MutationPlan plan;
  private final TableDefinition table;
  private final BufferAllocator allocator;
  private final List<ColumnDefinition> columns;
  private final Set<String> names = new LinkedHashSet<>();
  private final Optional<Expiring> expiring;
  private final Optional<RowStep> unmasking;
  private final BatchStream rows;
  private final RowRanges range;
  private final PartAppender to;
  private long rowsRead;

  private WholePart(
      MutationTask.Source source,
      Disk disk,
      String directory,
      MutationPlan plan,
      TableDefinition table,
      TableDefinition definition,
      Surroundings surroundings,
      BufferAllocator allocator,
      BatchStream rows,
      PartAppender to) {
    this.source = source;
    this.disk = disk;
    this.directory = directory;
    this.plan = plan;
    this.table = table;
    this.allocator = allocator;
    this.unmasking = unmasking(source.part(), plan, definition);
    this.rows = rows;
    this.to = to;
    this.columns = definition.columns();
    definition.columns().forEach(c -> names.add(c.name()));
    this.expiring =
        plan.ttl()
            ? Optional.of(
                Expiring.ofPart(
                    source.part(),
                    withUnstoredColumns(definition, table),
                    definition.columns(),
                    plan::applies,
                    plan.dueBySeconds(),
                    surroundings,
                    allocator))
            : Optional.empty();
    this.range = new RowRanges(definition, allocator);
  }

  static WholePart open(
      MutationTask.Source source,
      String directory,
      MutationPlan plan,
      TableDefinition table,
      Disk disk,
      Optional<Executor> syncing,
      Surroundings surroundings,
      BufferAllocator allocator)
      throws IOException {
    LoadedPart part = source.part();
    long now = Math.floorDiv(surroundings.time().wallMillis(), 1000);
    TableDefinition given = definition(part, plan, table);
    TableDefinition definition =
        PartExpiry.codec(part, table, now)
            .map(codec -> given.with(given.settings().withDefaultCodec(codec)))
            .orElse(given);
    Set<String> read = new LinkedHashSet<>();
    definition.columns().forEach(c -> read.add(c.name()));
    read.addAll(plan.inputs());
    Optional<RowStep> unmasking = unmasking(part, plan, definition);
    unmasking.ifPresent(step -> read.addAll(step.columns()));
    BatchStream rows =
        Scan.of(part)
            .table(table)
            .in(surroundings)
            .deleted(!plan.fewer() || unmasking.isPresent())
            .stepping(true)
            .batchRows(1) // whole granules, of which there is at least one
            .columns(List.copyOf(read))
            .open(allocator);
    List<AutoCloseable> open = new ArrayList<>(List.of(rows));
    try {
      Disk files = disk.within(directory);
      PartAppender.Form form = form(part, definition, !plan.fewer());
      PartAppender to =
          syncing.isPresent()
              ? PartAppender.open(files, definition, form, surroundings, syncing.get(), allocator)
              : PartAppender.open(files, definition, form, surroundings, allocator);
      open.add(to);
      WholePart made =
          new WholePart(
              source, disk, directory, plan, table, definition, surroundings, allocator, rows, to);
      open.clear();
      return made;
    } finally {
      Closing.all(open);
    }
  }

  /**
   * What takes the place of expired values may read the ALIAS and EPHEMERAL columns of the table.
   */
  private static TableDefinition withUnstoredColumns(
      TableDefinition ofPart, TableDefinition table) {
    List<ColumnDefinition> columns = new ArrayList<>(ofPart.columns());
    table.columns().stream().filter(column -> !column.stored()).forEach(columns::add);
    return ofPart.with(columns, ofPart.indexes());
  }

  /**
   * The step that removes marked rows, where the scan must keep them. Their values stay in the
   * dictionaries of a block, whose size decides where ClickHouse ends a granule.
   */
  private static Optional<RowStep> unmasking(
      LoadedPart part, MutationPlan plan, TableDefinition table) {
    if (!plan.fewer()
        || !part.holds(VirtualColumns.ROW_EXISTS)
        || table.columns().stream()
            .noneMatch(one -> one.type().contains(DataType.LowCardinalityType.class::isInstance))) {
      return Optional.empty();
    }
    ColumnDefinition mask = VirtualColumns.stored(VirtualColumns.ROW_EXISTS);
    return Optional.of(
        new RowStep.Delete(
            ExpressionCompiler.of(Map.of(mask.name(), mask.type()))
                .compile(
                    Expression.FunctionCall.of("not", Expression.Identifier.of(mask.name())))));
  }

  /** The table as the new part has it. */
  private static TableDefinition definition(
      LoadedPart part, MutationPlan plan, TableDefinition table) throws IOException {
    List<CreateTable.Index> indexes = plan.builtIndexes(part, table);
    // The key, indexes and TTL rules are evaluated over the columns that are written.
    List<Expression> evaluated = new ArrayList<>(table.sortingKey());
    indexes.forEach(index -> evaluated.add(index.expression()));
    Set<String> needed = new HashSet<>(TableDependencies.of(table).named(evaluated));
    if (plan.ttl()) {
      needed.addAll(plan.ttlColumns(table));
    }
    List<ColumnDefinition> columns = new ArrayList<>();
    for (ColumnDefinition column : table.storedColumns()) {
      if (plan.deletes()
          || needed.contains(column.name())
          || part.holds(column.name())
          || plan.written().containsKey(column.name())) {
        columns.add(column);
      }
    }
    Map<String, ColumnDefinition> others = new LinkedHashMap<>();
    for (String name : part.columns().keySet()) {
      others.put(
          name,
          name.startsWith("_")
              ? VirtualColumns.stored(name)
              : ColumnDefinition.of(name, part.columns().get(name)));
    }
    others.putAll(plan.written());
    table.columns().forEach(c -> others.remove(c.name()));
    if (plan.deletes() && !plan.marksDeleted()) {
      others.remove(VirtualColumns.ROW_EXISTS);
    }
    List<String> order = new ArrayList<>(VirtualColumns.ordered(table, others.keySet()));
    if (part.compact() && !plan.deletes()) {
      // ClickHouse appends the virtual columns that are new to the part, mostly in this order.
      for (String name :
          List.of(
              VirtualColumns.ROW_EXISTS,
              VirtualColumns.BLOCK_OFFSET,
              VirtualColumns.BLOCK_NUMBER)) {
        if (!part.holds(name) && order.remove(name)) {
          order.add(name);
        }
      }
    }
    order.forEach(name -> columns.add(others.get(name)));
    return table
        .with(columns, indexes)
        .with(
            table
                .settings()
                .withMarks(
                    part.markFormat().compressed(),
                    part.markFormat().rows(),
                    part.markFormat().perStream()));
  }

  private static PartAppender.Form form(
      LoadedPart part, TableDefinition definition, boolean granulesStay) {
    Set<String> all = new LinkedHashSet<>();
    definition.columns().forEach(c -> all.add(c.name()));
    return new PartAppender.Form(
        part.compact(),
        all,
        granulesStay,
        OptionalInt.empty(),
        PartAppender.infos(part),
        definition.settings().fsyncAfterInsert(),
        Ancestry.of(part));
  }

  @Override
  public boolean advance() throws IOException {
    if (!rows.next()) {
      if (expiring.isPresent()) {
        for (Optional<MergedBlock> held = expiring.get().end();
            held.isPresent();
            held = expiring.get().end()) {
          write(held.get());
        }
      }
      finish();
      return false;
    }
    rowsRead = rows.report().rowsRead();
    try (RowBlock block = new RowBlock(rows.batch(), allocator)) {
      unmasking.ifPresent(block::apply);
      plan.steps().forEach(block::apply);
      if (block.rows() > 0) {
        List<FieldVector> vectors = block.columns(names);
        List<SharedDictionaries> shared = names.stream().map(rows::shared).toList();
        MergedBlock changed = MergedBlock.borrowed(vectors, block.rows(), shared);
        write(expiring.isPresent() ? expiring.get().apply(changed) : changed);
      }
    }
    return true;
  }

  private void write(MergedBlock left) throws IOException {
    try (left) {
      int count = left.rows();
      if (count > 0) {
        NestedSizes.check(columns, left.columns(), count);
        try (PartAppender.Block rows = to.block(left.columns(), count)) {
          to.add(rows, rows.bytes(left.shared(), this::beforeDeletion));
        }
        range.add(left.columns(), count);
      }
    }
  }

  /** A column of the granule as it was read, if DELETE has only taken rows from it. */
  private Optional<FieldVector> beforeDeletion(String name) {
    return expiring.isPresent() || plan.written().containsKey(name)
        ? Optional.empty()
        : Optional.ofNullable(rows.batch().getVector(name));
  }

  /** The content of ttl.txt: that of the part that is there unless the TTL is carried out. */
  private Optional<byte[]> ttl() throws IOException {
    if (expiring.isPresent()) {
      return expiring.get().file();
    }
    boolean there = !table.ttl().isEmpty() && source.part().files().containsKey(TtlFile.NAME);
    return there
        ? Optional.of(source.part().readAll(TtlFile.NAME, TtlFile.LIMIT_BYTES))
        : Optional.empty();
  }

  private void finish() throws IOException {
    if (to.rowCount() == 0 && plan.expires()) {
      // What marked rows as deleted goes with them.
      List<SerializationFile.Column> known =
          to.known().stream().filter(c -> table.column(c.name()).isPresent()).toList();
      to.close();
      Map<String, byte[]> files = new TreeMap<>();
      ttl().ifPresent(content -> files.put(TtlFile.NAME, content));
      if (source.part().files().containsKey(PartitionFile.NAME)) {
        files.put(
            PartitionFile.NAME,
            source.part().readAll(PartitionFile.NAME, PartitionFile.LIMIT_BYTES));
      }
      EmptyPart.write(disk, directory, table, source.part().compact(), files, known, allocator);
      return;
    }
    if (to.rowCount() == 0) {
      to.close();
      EmptyPart.write(disk, directory, table, source.part(), allocator);
      return;
    }
    to.endRows();
    Map<String, byte[]> files = new TreeMap<>(range.files());
    if (source.part().files().containsKey(PartitionFile.NAME)) {
      files.put(
          PartitionFile.NAME, source.part().readAll(PartitionFile.NAME, PartitionFile.LIMIT_BYTES));
    }
    ttl().ifPresent(content -> files.put(TtlFile.NAME, content));
    to.finish(files, !plan.fewer());
  }

  @Override
  public long rowsRead() {
    return rowsRead;
  }

  @Override
  public long rowsWritten() {
    return to.rowCount();
  }

  @Override
  public void close() throws IOException {
    try {
      to.close();
    } finally {
      expiring.ifPresent(Expiring::close);

      rows.close();
    }
  }
}
