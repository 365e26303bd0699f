package io.coppice.engine.replicated;

import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.engine.store.ReplicaSchema;
import io.coppice.engine.table.ReplicaHooks.MissedChanges;
import io.coppice.engine.table.StableColumns;
import io.coppice.engine.table.TableState;
import io.coppice.parts.table.TableDefinition;
import io.coppice.replicated.replica.FormerSchema;
import io.coppice.replicated.replica.RecomputingAlters;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.Shard;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Tenures;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A place in the history of a replicated table's definition, which means the same on each replica.
 * Its text has the {@link Shard#schemaId}, the schema's version, and a number that no mutation of a
 * later ALTER is below. Stateless.
 */
final class SchemaMarks {
  private SchemaMarks() {}

  /** That of the present definition. It sends no request, so that a FREEZE needs no ZooKeeper. */
  static String of(TableState table, Tenures tenures) {
    String id = tenures.replica().shard().schemaId();
    int version = table.present().history().orElseThrow().version();
    AtomicLong next = new AtomicLong();
    tenures.await(
        tenures.replica().progress(),
        Duration.ZERO,
        tenure -> {
          tenure.log().mutations().entries().entrySet().stream()
              .takeWhile(one -> one.getValue().alterVersion() <= version)
              .forEach(one -> next.set(SequentialName.number(one.getKey()) + 1));
          return true;
        });
    return id.isEmpty() ? "" : id + " " + version + " " + next;
  }

  /**
   * The ALTERs since a mark with the definition {@code marked}; empty if it is of another table.
   */
  static Optional<MissedChanges> since(
      TableState table, Tenures tenures, String mark, TableDefinition marked) throws IOException {
    String[] fields = mark.split(" ", 3);
    if (fields.length < 3 || !fields[0].equals(tenures.replica().shard().schemaId())) {
      return Optional.empty();
    }
    int version = Integer.parseInt(fields[1]);
    ReplicaSchema now = table.present().shape();
    SchemaHistory history = now.history();
    // A replica that has skipped versions has learned their ALTERs from the mutations.
    boolean complete =
        version <= history.version()
            && (history.changes().tailMap(version, false).size() == history.version() - version
                || !StableColumns.of(table).original().isEmpty()
                || tenures.during(tenure -> isUntrimmedFrom(tenure, Long.parseLong(fields[2]))));
    List<FormerSchema> recomputing =
        tenures.during(tenure -> RecomputingAlters.between(tenure, version, history.version()));
    MissedAlters missed = new MissedAlters(table, version, recomputing, history, now.definition());
    return Optional.of(new MissedChanges(missed.commands(marked), complete));
  }

  private static boolean isUntrimmedFrom(Tenure tenure, long number) {
    Znode list = tenure.require(Read.children(tenure.paths().mutations()));
    long createdCount = ((long) list.childrenVersion() + list.children().size()) / 2;
    return list.children().stream().filter(name -> SequentialName.number(name) >= number).count()
        == createdCount - number;
  }
}
