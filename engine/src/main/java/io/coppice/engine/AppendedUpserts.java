package io.coppice.engine;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.engine.table.StatementLock;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.UpsertTargets;
import io.coppice.engine.view.ViewDefinitions;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.VectorSchemaRoot;

/** Upserts the batches of an {@link Appender}. Stateless. */
final class AppendedUpserts {
  private static final int MAX_ATTEMPTS = 100;

  private AppendedUpserts() {}

  static void requireSupported(ManagedStorage table) {
    UpsertTargets.require(table.name(), table.create(), "an upsert", true);
    table.route().context().views().queries();
  }

  /** Runs a batch as a transaction, which is repeated after a conflict. */
  static void commit(ManagedStorage table, InsertSettings settings, VectorSchemaRoot batch)
      throws IOException {
    Transactions transactions = table.route().context().views().engine().transactions();
    for (int attempt = 1; ; attempt++) {
      try (StatementLock.Held turn = attempt == 1 ? () -> {} : transactions.takeTurn(table.name());
          Transaction own = transactions.begin(Optional.empty(), Map.of());
          Transaction.Use use = own.use()) {
        // A table that was renamed has its former name in an earlier snapshot.
        add(own, own.route(own.catalog().routes().of(table).name(), Map.of()), settings, batch);
        own.commit();
        return;
      } catch (EngineException e) {
        if (e.code() != ErrorCode.SERIALIZATION_ERROR || attempt == MAX_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /** SQL keeps the first row of each key, so it gets the rows in the opposite order. */
  static void add(
      Transaction transaction, InsertRoute route, InsertSettings settings, VectorSchemaRoot batch)
      throws IOException {
    int[] backwards = Heap.ints(batch.getRowCount());
    Arrays.setAll(backwards, row -> backwards.length - 1 - row);
    ViewDefinitions views = route.context().views();
    try (VectorSchemaRoot rows =
        BatchCopy.of(batch, backwards, route.context().resources().allocator())) {
      views
          .queries()
          .upsert(
              views.engine(),
              transaction,
              route.version().name(),
              settings.forProgram(route.definition()),
              rows);
    }
  }
}
