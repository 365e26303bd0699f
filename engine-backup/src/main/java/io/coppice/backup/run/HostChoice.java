package io.coppice.backup.run;

import io.coppice.backup.cluster.Participant;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Backup;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides which hosts of a cluster take part in an operation. For a BACKUP, the others send their
 * spools first, because those can hold rows of its tables.
 */
final class HostChoice {
  private final Operation operation;
  private final BackupHost host;
  private final List<Participant> all;
  private final List<Participant> wanted;

  /**
   * @throws EngineException WRONG_BACKUP_SETTINGS if the settings choose no host, or leave a shard
   *     out of a backup without naming one
   */
  HostChoice(Operation operation, BackupHost host, String cluster) {
    this.operation = operation;
    this.host = host;
    this.all = host.hosts(cluster);
    this.wanted = all.stream().filter(operation.settings()::includes).toList();
    if (wanted.isEmpty()) {
      throw EngineException.of(
          ErrorCode.WRONG_BACKUP_SETTINGS,
          "cluster %s has no host with that shard_num and replica_num; system.clusters"
              + " lists the numbers",
          cluster);
    }
    Optional<Integer> missing = missingShard(all, wanted);
    if (missing.isPresent()
        && !operation.statement().restore()
        && !operation.settings().oneShard()) {
      throw EngineException.of(
          ErrorCode.WRONG_BACKUP_SETTINGS,
          "shard %d has no replica of that replica_num, so the backup would lack that shard;"
              + " name one shard with shard_num, choose a replica_num that every shard has, or"
              + " leave replica_num out",
          missing.get());
    }
  }

  private static Optional<Integer> missingShard(List<Participant> of, List<Participant> among) {
    return of.stream()
        .map(Participant::shard)
        .filter(shard -> among.stream().noneMatch(one -> one.shard() == shard))
        .findFirst();
  }

  /**
   * The hosts that take part. What the others leave out becomes a warning or an error.
   *
   * @param statement as the hosts get it
   */
  List<Participant> choose(Backup statement) {
    BackupSettings settings = operation.settings();
    List<Participant> asked =
        statement.restore() || !settings.waitForRows() && !settings.allowIncomplete()
            ? List.of()
            : all.stream()
                .filter(one -> settings.allowIncomplete() || !wanted.contains(one))
                .toList();
    if (asked.isEmpty()) {
      return wanted;
    }
    Map<String, EngineException> failures =
        host.run(
            operation.request(),
            statement.withSetting(BackupSettings.SPOOLS_ONLY, Literal.IntegerLiteral.of(1)),
            asked);
    List<Participant> chosen = new ArrayList<>(wanted);
    for (Participant one : asked) {
      EngineException failure = failures.get(one.id());
      boolean offline = failure != null && failure.code() == ErrorCode.NO_ACTIVE_REPLICAS;
      if (failure == null || !offline && wanted.contains(one)) {
        continue; // a host that takes part sends again, and reports that itself
      }
      if (offline
          && !settings.allowIncomplete()
          && host.source().routes(statement.elements()).spoolDepth() > 0) {
        throw EngineException.of(
            ErrorCode.NO_ACTIVE_REPLICAS,
            "%s, and its Distributed tables may hold unsent rows for these tables; start"
                + " that host, or set %s = 1 to back up without those rows",
            failure.getMessage(),
            BackupSettings.ALLOW_INCOMPLETE);
      }
      if (offline) {
        chosen.remove(one);
        operation.warn(
            failure.getMessage()
                + ", so the backup lacks that host's unsent rows, and the rows that only that host has");
      } else if (settings.allowIncomplete() || failure.code() == ErrorCode.UNKNOWN_SETTING) {
        operation.warn("the backup may lack rows of a spool: " + failure.getMessage());
      } else {
        throw failure;
      }
    }
    missingShard(wanted, chosen)
        .ifPresent(
            shard -> {
              throw EngineException.of(
                  ErrorCode.NO_ACTIVE_REPLICAS,
                  "no chosen host of shard %d is online, so the backup would lack it; start a"
                      + " replica of that shard",
                  shard);
            });
    return chosen;
  }
}
