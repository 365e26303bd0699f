package io.coppice.engine.replicated;

import io.coppice.base.disk.Disk;
import io.coppice.engine.store.ReplicaSchema;
import io.coppice.engine.table.DetachedHistory;
import io.coppice.engine.table.TableState;
import io.coppice.language.statement.Alter.Command;
import io.coppice.parts.set.Part;
import io.coppice.replicated.replica.FormerSchema;
import io.coppice.replicated.replica.LocalTable.Leaving;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Finds the ALTERs that a replica has followed before it carries out a DETACH, and that its copies
 * have missed. Stateless.
 */
final class LateCopies {
  private LateCopies() {}

  /** The {@link DetachedHistory} to write before the copies appear; empty if they miss nothing. */
  static Map<String, String> record(
      TableState table, List<Leaving> parts, List<FormerSchema> recomputing) throws IOException {
    List<DetachedHistory.Arrival> arrivals = missedBy(table, parts, recomputing);
    return arrivals.isEmpty() ? Map.of() : DetachedHistory.arriving(table, arrivals);
  }

  private static List<DetachedHistory.Arrival> missedBy(
      TableState table, List<Leaving> parts, List<FormerSchema> recomputing) throws IOException {
    ReplicaSchema shape = table.present().shape();
    int version = shape.history().version();
    List<DetachedHistory.Arrival> arrivals = new ArrayList<>();
    for (Leaving one : parts) {
      if (one.part().patch()) {
        continue;
      }
      Disk files = table.directory().within(one.directory());
      List<Command> commands =
          new ArrayList<>(
              shape.changes(
                  one.directory().equals(one.part().text())
                      ? table.partSet().part(one.part()).flatMap(Part::loaded).orElseThrow()
                      : table.partSet().open(files, one.part())));
      commands.addAll(
          new MissedAlters(
                  table, one.version(version), recomputing, shape.history(), shape.definition())
              .recomputations(one.missed()));
      if (!commands.isEmpty()) {
        arrivals.add(new DetachedHistory.Arrival(one.part(), files, commands));
      }
    }
    return arrivals;
  }
}
