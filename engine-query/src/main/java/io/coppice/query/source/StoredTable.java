package io.coppice.query.source;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.Replication;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.table.CheckedDefaults;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Context;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The parts that a {@link TableSource} reads. */
public interface StoredTable {
  TableName name();

  CreateTable create();

  TableDefinition definition();

  /** The active parts that are loaded. */
  List<LoadedPart> parts();

  /** The rows of all parts, unless some of them are deleted or may not be read. */
  OptionalLong rowCount();

  long estimatedRows();

  Scan scan();

  /** A MergeTree table in the snapshot of a statement. */
  static StoredTable of(Context context, TableVersion table) {
    EngineSnapshot snapshot = context.snapshot().get();
    HeldTable held =
        ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS.in(context.settings())
            ? snapshot.parts(table).allowingPartialTransactions()
            : snapshot.parts(table);
    if (QueryKeys.APPLY_MUTATIONS_ON_FLY.in(context.settings())) {
      requireMutated(table, held);
    }
    return new InSnapshot(
        table.create(),
        Replication.of(table.create())
            ? CheckedDefaults.of(held.definition(), context.settings())
            : held.definition(),
        held,
        QueryKeys.SELECT_SEQUENTIAL_CONSISTENCY.in(context.settings()) > 0
            ? snapshot.confirmed(table)
            : Optional.empty());
  }

  /**
   * It asks the held parts, because a mutation may have ended since the snapshot. A replica's
   * uncommitted part gets its number at COMMIT, after the mutation's.
   */
  private static void requireMutated(TableVersion table, HeldTable held) {
    for (MutationInfo mutation :
        table.storage().table().map(one -> one.mutations()).orElse(List.of())) {
      long ofAll = mutation.numbers().getOrDefault("", Long.MIN_VALUE);
      if (ofAll <= held.schema().lastMutation()
          && mutation.commands().stream().anyMatch(one -> one.matches("(?s)\\(?(UPDATE|DELETE) .*"))
          && held.storedParts().stream()
              .filter(part -> part.change() >= 0 || !Replication.of(table.create()))
              .map(part -> part.name())
              .anyMatch(
                  part ->
                      !part.patch()
                          && part.dataVersion()
                              < mutation.numbers().getOrDefault(part.partition(), ofAll))) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "%s = 1: the unfinished mutation %s of table %s cannot be applied while reading; wait until system.mutations shows it as done, or turn that setting off to read the rows as they are now",
            QueryKeys.APPLY_MUTATIONS_ON_FLY,
            mutation.id(),
            table.name().text());
      }
    }
  }

  /**
   * A table of the engine at one moment.
   *
   * @param confirmed tells the parts to read, if not all are read
   */
  record InSnapshot(
      CreateTable create,
      TableDefinition definition,
      HeldTable table,
      Optional<Supplier<Predicate<PartName>>> confirmed)
      implements StoredTable {
    @Override
    public TableName name() {
      return create.name();
    }

    @Override
    public List<LoadedPart> parts() {
      return table.parts().stream().flatMap(part -> part.loaded().stream()).toList();
    }

    @Override
    public OptionalLong rowCount() {
      return confirmed.isPresent() ? OptionalLong.empty() : table.rowCount();
    }

    @Override
    public long estimatedRows() {
      return table.storedRows();
    }

    @Override
    public Scan scan() {
      return table.scan(confirmed.map(Supplier::get).orElse(part -> true)).table(definition);
    }
  }
}
