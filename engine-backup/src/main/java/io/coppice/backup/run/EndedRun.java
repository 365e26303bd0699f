package io.coppice.backup.run;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Recognizes a RESTORE that was interrupted while it deleted its receipts, or whose receipts came
 * back with an older copy of ZooKeeper. Another run would skip the tables that have them, and
 * double the rows of the others. Stateless.
 */
final class EndedRun {
  private static final String WITH_RECEIPTS = "has receipts of an ended run";
  private static final String WITHOUT_RECEIPTS = "adds to rows";

  private EndedRun() {}

  /** What one host has found in the tables that it fills. */
  static String vote(
      RestoreTarget target,
      String operation,
      List<RestorePlan.TablePlan> tables,
      Map<TableName, List<RestoreTarget.StagedPart>> staged,
      boolean onCluster)
      throws IOException {
    Map<String, String> found = new TreeMap<>();
    for (RestorePlan.TablePlan one : tables) {
      if (!staged.containsKey(one.source()) || one.table().mustBeEmpty()) {
        continue;
      }
      String name = FileNames.escape(one.table().create().name().text());
      if (!target.hasRowsWithoutRecord(one.table())) {
        // All tables get their records before any gets a part.
        if (staged.get(one.source()).size() < one.parts().size()
            && target.hasRecordOf(operation, one.table())) {
          found.put(WITH_RECEIPTS, name);
        }
        continue;
      }
      // Tables get and lose their receipts in this order. So if only the first ones have them,
      // release c3a5bef4 has left them, and its run can go on.
      if (!staged.get(one.source()).isEmpty()) {
        found.put(WITHOUT_RECEIPTS, name);
      } else if (onCluster || found.containsKey(WITHOUT_RECEIPTS)) {
        found.put(WITH_RECEIPTS, name);
      }
    }
    return found.isEmpty() ? "" : Votes.text(found);
  }

  /**
   * @throws EngineException CANNOT_RESTORE_TABLE
   */
  static void refuseRepeat(List<String> votes) {
    Optional<String> with = table(votes, WITH_RECEIPTS);
    Optional<String> without = table(votes, WITHOUT_RECEIPTS);
    if (with.isPresent() && without.isPresent()) {
      throw EngineException.of(
          ErrorCode.CANNOT_RESTORE_TABLE,
          "an earlier RESTORE of this backup seems to have added all rows, so this RESTORE"
              + " would double the rows of %s. Check whether the tables already have the rows."
              + " Only to add all rows again, run SYSTEM ABANDON RESTORE %s on each host first",
          without.get(),
          with.get());
    }
  }

  private static Optional<String> table(List<String> votes, String key) {
    return votes.stream()
        .filter(vote -> !vote.isEmpty())
        .flatMap(vote -> Votes.parse(vote).apply(key).stream())
        .map(FileNames::unescape)
        .findFirst();
  }
}
