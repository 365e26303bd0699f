package io.coppice.engine.transaction;

import io.coppice.base.duty.Cancellation;
import io.coppice.engine.store.MatchedRows;
import io.coppice.engine.table.ChangedRows;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.table.PatchLimits;
import io.coppice.engine.table.PatchWriter;
import io.coppice.engine.table.RowIdCheck;
import io.coppice.engine.table.TableState;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.merge.mutate.UpdatedRows;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.write.PatchParts;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * One DELETE or UPDATE of a transaction. It writes a patch if it finds few rows of the snapshot,
 * and rewrites the other parts in which it finds any. Confined to one thread.
 */
final class RowChange {
  /** Their results are conditions as they are. AND would make one of any number. */
  private static final Set<String> TESTS = Set.of("equals", "in", "and", "or");

  private final TableWrites writes;
  private final TableState table;
  private final Alter.Command command;
  private final Expression condition;
  private final boolean deletes;
  private final Surroundings surroundings;

  RowChange(TableWrites writes, Alter.Command command, boolean deletes, Surroundings surroundings) {
    this.writes = writes;
    this.table = writes.table;
    this.command = command;
    this.condition = ChangedRows.where(command);
    this.deletes = deletes;
    this.surroundings = surroundings;
  }

  /** Runs it on some partitions, and returns how many rows its condition has found. */
  long run(Predicate<PartName> meant) throws IOException {
    Optional<UpdatedRows> update = asUpdate(meant);
    List<Part> unchanged = writes.unchanged(meant);
    Set<PartName> names = unchanged.stream().map(Part::name).collect(Collectors.toSet());
    Optional<MatchedRows> patched =
        update.isPresent() ? patch(update.get(), unchanged, names) : Optional.empty();
    if (patched.isEmpty()) {
      return rewrite(meant, update);
    }
    return patched.get().count()
        + (writes.hasOwnParts() ? rewrite(meant.and(name -> !names.contains(name)), update) : 0);
  }

  /** Empty unless a patch could have the change, so that its rows can be told by their ids. */
  private Optional<UpdatedRows> asUpdate(Predicate<PartName> meant) throws IOException {
    List<Part> original = writes.original();
    if (!(command instanceof Alter.Update update)
        || !PatchLimits.allow(table, writes.schema, original, update)) {
      return Optional.empty();
    }
    new RowIdCheck(table).ambiguous(meant); // it notes the parts that pass
    return original.stream().allMatch(old -> old.hasOwnIds() || !meant.test(old.name()))
        ? Optional.of(UpdatedRows.of(writes.definition(), update, surroundings))
        : Optional.empty();
  }

  /** Empty if the parts are better rewritten; nothing has changed then. */
  private Optional<MatchedRows> patch(UpdatedRows update, List<Part> parts, Set<PartName> names)
      throws IOException {
    if (parts.isEmpty()
        || writes.patchCount() >= PatchLimits.MAX_PATCHES
        || (deletes && condition instanceof Literal)) {
      return Optional.empty();
    }
    try (HeldTable now = writes.hold();
        BatchStream found = PatchWriter.open(table, matching(now, names::contains), update);
        PatchWriter writer =
            new PatchWriter(
                table, writes.definition(), update.columns(), table.nextBlock(), surroundings)) {
      Optional<MatchedRows> matched =
          writer.add(found, update, PatchLimits.fewRowsOfTransaction(parts));
      if (matched.isEmpty()) {
        return matched;
      }
      List<Part> named =
          parts.stream().filter(old -> matched.get().countIn(old.name()) > 0).toList();
      if (named.stream().anyMatch(old -> isEmptied(old, matched.get()) && hasIds(old))) {
        return Optional.empty(); // its deduplication ids must go with it
      }
      for (Part old : named) {
        writes.holder(old); // the commit would find it too
        writes.requireAltered(old);
      }
      writes.addPatches(writes.patches.adopt(writer), named, matched.get().cells());
      return matched;
    }
  }

  private boolean isEmptied(Part part, MatchedRows matched) {
    return deletes && matched.countIn(part.name()) == TableWrites.rows(part);
  }

  private boolean hasIds(Part part) {
    return writes.storage.localInserts().hasIdOf(inserted -> !inserted.disjoint(part.name()));
  }

  private Scan matching(HeldTable rows, Predicate<PartName> parts) {
    return rows.scan(parts).in(surroundings).where(ofExistingRows(condition)).asWritten(true);
  }

  /**
   * A condition without the guard {@code _row_exists AND} of standard SQL. A rewrite needs it, but
   * a scan drops the deleted rows by itself before anything that could fail.
   */
  private Expression ofExistingRows(Expression guarded) {
    return guarded instanceof FunctionCall call
            && call.name().equals("and")
            && call.arguments().size() == 2
            && call.arguments().get(0).equals(Identifier.of(VirtualColumns.ROW_EXISTS))
            && call.arguments().get(1).bare() instanceof FunctionCall test
            && TESTS.contains(test.name())
            && writes.definition().column(VirtualColumns.ROW_EXISTS).isEmpty()
        ? call.arguments().get(1)
        : guarded;
  }

  private long rewrite(Predicate<PartName> meant, Optional<UpdatedRows> update) throws IOException {
    boolean random = Effects.variesByEvaluation(Aliases.expand(writes.definition(), condition));
    boolean known = update.isPresent() && !random;
    MatchedRows matched = new MatchedRows();
    try (HeldTable now = writes.hold()) {
      find(now, meant, known, matched);
    }
    update.ifPresent(
        rows ->
            matched
                .cells()
                .addColumns(rows.columns().stream().map(ColumnDefinition::name).toList()));
    writes.rewrite(
        random
            ? meant.and(name -> !writes.added.isCancelled(name))
            : name -> matched.countIn(name) > 0,
        command,
        Optional.of(matched.cells()).filter(any -> known),
        part -> !random && isEmptied(part, matched),
        !random,
        surroundings);
    return matched.count();
  }

  private void find(HeldTable now, Predicate<PartName> meant, boolean withIds, MatchedRows matched)
      throws IOException {
    if (withIds) {
      read(
          matching(now, meant)
              .columns(PatchParts.PART, VirtualColumns.BLOCK_NUMBER, VirtualColumns.BLOCK_OFFSET),
          matched::add);
    } else if (writes.definition().column(PatchParts.PART).isEmpty()) {
      read(
          matching(now, meant).columns(PatchParts.PART),
          batch -> matched.add(MatchedRows.partOf(batch), batch.getRowCount()));
    } else { // the table's own column hides the virtual one
      for (PartName part : now.storedParts().stream().map(Part::name).filter(meant).toList()) {
        read(
            matching(now, part::equals).columns(),
            batch -> matched.add(part.text(), batch.getRowCount()));
      }
    }
  }

  /** Each batch has rows of one part. */
  private void read(Scan scan, Consumer<VectorSchemaRoot> taker) throws IOException {
    try (BatchStream rows = scan.usingColumnCache(false).open(table.allocator())) {
      while (rows.next()) {
        Cancellation.current().check();
        if (rows.batch().getRowCount() > 0) {
          taker.accept(rows.batch());
        }
      }
    }
  }
}
