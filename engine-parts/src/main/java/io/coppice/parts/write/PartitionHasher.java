package io.coppice.parts.write;

import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.sent.BlockIdentity;
import io.coppice.parts.sent.ColumnHashes;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/** Computes the {@link PartIdentity} of each partition of one block. Immutable. */
final class PartitionHasher {
  private final TableDefinition table;
  private final List<ColumnDefinition> stored;
  private final Set<String> named;
  private final SentValues sent;
  private final BlockIdentity block;
  private final boolean byRows;
  private final boolean hasFormer;
  private final boolean hasLoose;

  /**
   * @param named the columns that the insert names
   * @param byRows whether the table knows the rows of a partition within other blocks
   */
  PartitionHasher(
      TableDefinition table,
      List<String> named,
      SentValues sent,
      BlockIdentity block,
      boolean byRows) {
    this.table = table;
    this.stored = table.storedColumns();
    this.named = Set.copyOf(named);
    this.sent = sent;
    this.block = block;
    // Rows that all lack the date stay together when they move to the next day's partition.
    this.byRows =
        byRows
            && isSteady(sent::hasAny)
            && (!block.moves()
                || (isSteady(sent::hasAll) && block.varying().stream().noneMatch(sent::hasAny)));
    this.hasLoose =
        byRows
            && !block.moves()
            && stored.stream()
                .anyMatch(
                    column ->
                        column.expression().isPresent()
                            && !Variation.of(table, sent::hasAll, column).isSteady(column.type()));
    this.hasFormer =
        byRows
            && isSteady(this.named::contains)
            && !BlockIdentity.hasNoFormer(table, sent::hasAny, named);
  }

  /**
   * With a default such as {@code now()}, equal input gives other rows, unless it is a retry of the
   * whole block.
   */
  private boolean isSteady(Predicate<String> given) {
    for (ColumnDefinition column : stored) {
      boolean varying = block.varying().contains(column.name());
      if (!given.test(column.name()) && (varying || column.expression().isPresent())) {
        Variation variation = Variation.of(table, given, column);
        // A column without a variation of its own has got the default of a Buffer table.
        if (!variation.isSteady(column.type()) || (varying && variation.isNone())) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * The columns of a block's former hash. An EPHEMERAL column is not kept in the block, so the
   * columns that are computed from it stand for it, as far as a retry computes them alike.
   */
  static List<String> ofWholeBlock(TableDefinition table, List<String> named) {
    if (table.columns().stream()
        .noneMatch(
            column ->
                column.defaultKind() == DefaultKind.EPHEMERAL && named.contains(column.name()))) {
      return List.copyOf(named);
    }
    List<String> columns = new ArrayList<>(named);
    for (ColumnDefinition column : table.storedColumns()) {
      Variation variation = Variation.of(table, named::contains, column);
      if (variation.readsEphemeral() && variation.isNone()) {
        columns.add(column.name());
      }
    }
    return columns;
  }

  SentValues sent() {
    return sent;
  }

  BlockIdentity block() {
    return block;
  }

  /** Whether {@link #hash} may read the rows. */
  boolean needsRows() {
    return byRows || hasFormer || hasLoose;
  }

  /**
   * Hashes the sorted rows of one partition; the vectors of all stored columns are borrowed.
   *
   * @param order their places in the block; empty if they are the block
   */
  PartIdentity hash(
      String partition,
      int place,
      List<FieldVector> sorted,
      int rows,
      Optional<int[]> order,
      BufferAllocator allocator)
      throws IOException {
    if (!needsRows()) {
      return new PartIdentity(
          partition, place, rows, block, Optional.empty(), Optional.empty(), Optional.empty());
    }
    SentValues own = order.map(sent::select).orElse(sent);
    ColumnHashes hashes = new ColumnHashes(stored, sorted, own, allocator);
    List<String> names =
        stored.stream().map(ColumnDefinition::name).filter(named::contains).toList();
    boolean steady = byRows && isSteady(own::hasAll);
    return new PartIdentity(
        partition,
        place,
        rows,
        block,
        steady ? Optional.of(hashes.identity(names)) : Optional.empty(),
        hasFormer && !BlockIdentity.hasNoFormer(table, own::hasAll, names)
            ? Optional.of(former(hashes))
            : Optional.empty(),
        hasLoose && !steady ? Optional.of(hashes.identity(names)) : Optional.empty());
  }

  /** The hash of the named columns, and of those that are computed from an EPHEMERAL column. */
  private PartitionHash former(ColumnHashes hashes) throws IOException {
    List<String> names =
        stored.stream()
            .filter(
                column ->
                    named.contains(column.name())
                        || Variation.of(table, named::contains, column).readsEphemeral())
            .map(ColumnDefinition::name)
            .toList();
    return new PartitionHash(
        hashes.values(names),
        names,
        stored.stream()
            .allMatch(
                column ->
                    named.contains(column.name())
                        || column.defaultKind() == DefaultKind.MATERIALIZED));
  }
}
