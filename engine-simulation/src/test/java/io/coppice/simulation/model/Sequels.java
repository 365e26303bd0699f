package io.coppice.simulation.model;

import io.coppice.simulation.SimReplica;
import io.coppice.simulation.model.Action.Trait;
import io.coppice.simulation.model.Model.Outcome;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Draws lines that belong with another line. Independent draws seldom repeat a statement after its
 * failure, or remove the very rows that it depends on, and most faults need that.
 */
final class Sequels {
  private static final String REMOVALS =
      "TRUNCATE|DROP PART.*|DETACH PART.*|ALTER DELETE|DELETE FROM|REPLACE PARTITION|MOVE TO TABLE";

  private static final int MAX_REPLAYED = 3;

  private final ModelRun run;
  private final Draws draws;
  private final Set<Feature> features;

  /** The inserts that a client may send again. */
  private final List<Line> inserts = new ArrayList<>();

  private List<String> lines = new ArrayList<>();

  Sequels(ModelRun run, Draws draws, Set<Feature> features) {
    this.run = run;
    this.draws = draws;
    this.features = features;
  }

  private void add(String machine, String text) {
    lines.add(machine + "> " + text);
  }

  private void addDrawn(String machine, String table, String template) {
    draws.at(machine, 0, table);
    add(machine, draws.fill(template));
  }

  /** An empty partition stands for any. */
  private void addInsert(String machine, String table, String partition) {
    draws.at(machine, 0, table);
    draws.within(partition);
    add(machine, draws.fill(Actions.named("INSERT").template));
  }

  private String anyMachine(Line line) {
    return line.get("table").equals(Reads.COPY) ? "a" : draws.any(run.machines.all).name();
  }

  private List<String> others(String machine) {
    return run.machines.all.stream()
        .map(SimReplica::name)
        .filter(name -> !name.equals(machine))
        .toList();
  }

  // Before a line

  /** A line, after those that give it something to do or get in its way. */
  List<String> around(Line line) {
    lines = new ArrayList<>();
    addWithPrelude(line);
    return lines;
  }

  private void addWithPrelude(Line line) {
    String machine = line.machine();
    boolean leaves =
        line.has("REPLACE PARTITION|ATTACH FROM|INSERT|DETACH PARTITION")
            && line.session() == 0
            && draws.replicated()
            && features.contains(Feature.LAG)
            && draws.chance(line.has("INSERT") ? 0.02 : line.has("DETACH PARTITION") ? 0.4 : 0.2);
    boolean queues =
        line.has("REPLACE PARTITION|ATTACH FROM")
            && line.session() == 0
            && draws.replicated()
            && !leaves
            && draws.chance(0.4);
    if (line.has("DETACH PARTITION|REPLACE PARTITION")
        && line.session() == 0
        && (queues || draws.chance(0.5))) {
      addInsert(machine, line.get("table"), line.calls().get(0).partition());
    }
    if (line.has("DETACH PARTITION|BACKUP.*")
        && draws.replicated()
        && draws.chance(line.has("BACKUP.*") ? 0.5 : 0.8)) {
      add(machine, line.has("BACKUP.*") ? WorkActions.REST : "@wait 300 ms");
    }
    if (leaves) {
      others(machine).forEach(other -> add(other, "@go offline"));
    }
    if (draws.replicated() && line.session() == 0 && !leaves) {
      holdMerges(line);
    }
    if (line.has(BackupActions.RESTORES) && !line.get("table").equals(Reads.COPY)) {
      boolean beside = !line.get("besideRows").isEmpty();
      if (draws.chance(beside ? 0.4 : 0.8)) {
        BackupActions.tables(line).forEach(table -> empty(machine, table, beside));
      }
    }
    if (line.action().name.matches("REPLACE PARTITION|ATTACH FROM")
        && (leaves || queues || draws.lacksSource(line) || draws.chance(0.3))) {
      addInsert(machine, line.get("otherTable"), line.calls().get(0).partition());
    }
    if (queues) {
      queueRemoval(line);
    }
    if (line.has("BEGIN") && features.contains(Feature.RETRIES) && draws.chance(0.5)) {
      draws.at(machine, 0, "t");
      String insert = draws.fill(Actions.named("INSERT with a token").template);
      Line sent = Line.parse(machine + "> " + insert);
      addBeside(sent, machine);
      add(machine, insert);
      lines.add(line.toString());
      add(machine + line.session(), insert);
      return;
    }
    if (line.has("FETCH PARTITION")) {
      add(machine, WorkActions.REST);
    }
    if (line.has("RESTORE.*")
        ? draws.chance(0.7)
        : line.has("COMMIT|REPLACE PARTITION") && draws.chance(0.4)) {
      interrupt(line);
    }
    lines.add(line.toString());
    if (line.has("copy frozen parts") && draws.chance(0.7)) {
      add(machine, "ALTER TABLE " + line.get("table") + " ATTACH PARTITION ALL");
    }
    if (leaves && !line.has("DETACH PARTITION") && draws.chance(0.7)) {
      add(machine, "@replace the replica of " + line.get("table"));
      if (!line.get("otherTable").isEmpty()) {
        add(machine, "TRUNCATE TABLE " + line.get("otherTable") + " SETTINGS alter_sync = 0");
      }
    }
  }

  /** The replica that fills a partition has yet to carry out a removal of that partition. */
  private void queueRemoval(Line line) {
    String partition = line.calls().get(0).partition();
    add(line.machine(), "SYSTEM STOP REPLICATION QUEUES");
    add(
        line.machine(),
        "ALTER TABLE %s %s PARTITION %s SETTINGS alter_sync = 0"
            .formatted(
                line.get("table"),
                draws.any("DETACH", "DETACH", "DROP"),
                partition.isEmpty() ? "ALL" : partition));
  }

  /** Lets the replicas have different parts, or keeps a mutation pending on all. */
  private void holdMerges(Line line) {
    if (line.has("DETACH PARTITION") && draws.chance(0.3)) {
      others(line.machine()).forEach(other -> add(other, "SYSTEM STOP MERGES"));
      add(line.machine(), "@wait 300 ms");
      add(line.machine(), "OPTIMIZE TABLE " + line.get("table") + " FINAL");
    } else if (line.text().contains("_sync = 0")
        && draws.chance(
            line.has("MODIFY TTL") ? 0.4 : line.has("ALTER UPDATE|ALTER DELETE") ? 0.08 : 0)) {
      run.machines.all.forEach(machine -> add(machine.name(), "SYSTEM STOP MERGES"));
    }
  }

  private void empty(String machine, String table, boolean partly) {
    add(
        machine,
        draws.chance(partly ? 0.25 : 0.7)
            ? "TRUNCATE TABLE " + table
            : "ALTER TABLE "
                + table
                + " DELETE WHERE "
                + (partly ? draws.any("1", "k % 2 = 0", "k % 2 = 1") : "1"));
  }

  private void interrupt(Line line) {
    String request = line.has("RESTORE.*") ? "{laterRequestNumber}" : "{requestNumber}";
    String stall = "@stall at request " + request;
    // After the first request, ZooKeeper knows of the statement, and the disk knows the least.
    List<String> faults =
        draws.replicated()
            ? List.of(
                stall,
                stall,
                "@fail request " + request + " by {faultName}",
                "@cut the power after request " + request,
                line.has("RESTORE.*")
                    ? "@cut the power after request 1"
                    : "@cut the power at disk operation {middleOperationNumber}")
            : List.of("@cut the power at disk operation {operationNumber}");
    add(
        line.machine(),
        draws.fill(
            line.has("REPLACE PARTITION|RESTORE.*") && draws.chance(0.3)
                ? faults.get(faults.size() - 1)
                : draws.any(faults)));
  }

  // After a line

  /** Notes a line that has run. */
  void note(Line line) {
    if (!line.get("rows").isEmpty() && !line.has("PartImport.*|.*ppender.*")) {
      inserts.add(line);
    }
  }

  /** The lines that follow one which has run. */
  List<String> after(Line line, boolean rested) {
    lines = new ArrayList<>();
    Outcome outcome =
        run.error.map(error -> Refusals.outcome(line, error)).orElse(Outcome.ACKNOWLEDGED);
    try {
      if (line.has(BackupActions.RESTORES) && (outcome == Outcome.UNKNOWN || !run.isAlone())) {
        resumeRestore(line);
      } else if (outcome == Outcome.ACKNOWLEDGED) {
        afterSuccess(line);
      } else if (outcome == Outcome.UNKNOWN) {
        if (line.is(Trait.RESUMES) && draws.chance(0.5)) {
          add(anyMachine(line), line.text());
        }
      } else if (!rested
          && line.session() == 0
          && Refusals.listed(run.error.get()).isEmpty()
          && draws.chance(0.15)) {
        add("a", WorkActions.REST);
        lines.add(line.toString());
      }
    } catch (Draws.NothingFits e) {
      // The lines so far make sense without the rest.
    }
    return lines;
  }

  /** Another replica may finish a RESTORE, and its rows may go, before its client comes back. */
  private void resumeRestore(Line line) {
    if (draws.replicated() && !line.get("table").equals(Reads.COPY) && draws.chance(0.85)) {
      add(draws.any(others(line.machine())), line.text());
    }
    if (draws.chance(draws.cancels() ? 0.8 : 0.4)) {
      BackupActions.tables(line).forEach(table -> removeRows(anyMachine(line), table));
    }
    add(line.machine(), run.isAlone() ? line.text() : "@release the request");
  }

  private void removeRows(String machine, String table) {
    draws.at(machine, 0, table);
    if (draws.cancels() && draws.chance(0.8)) {
      add(machine, WorkActions.REST);
      add(machine, "INSERT INTO " + table + " (k, v, s) SELECT k, v, -s FROM " + table);
      add(machine, "OPTIMIZE TABLE " + table + " FINAL");
      add(machine, WorkActions.REST);
    } else {
      addDrawn(
          machine,
          table,
          draws.any(
              "TRUNCATE TABLE {table}",
              "ALTER TABLE {table} DROP PARTITION {anyPartition}",
              "ALTER TABLE {table} DELETE WHERE {keyCondition}"));
    }
  }

  private void afterSuccess(Line line) {
    String machine = line.machine();
    String table = line.get("table");
    if (line.has("DETACH PARTITION") && !line.has("ATTACH PARTITION") && draws.chance(0.6)) {
      if (draws.chance(0.6)) {
        changeColumn(machine, table);
      }
      if (draws.chance(0.5)) {
        add(machine, WorkActions.REST);
      }
      add(machine, "ALTER TABLE " + table + " ATTACH PARTITION ALL");
      attachElsewhere(machine, table);
      if (!inserts.isEmpty() && draws.chance(features.contains(Feature.RETRIES) ? 0.6 : 0.3)) {
        add(anyMachine(line), retry(insertOf(line), machine, 0));
      }
      return;
    }
    if (line.has("BACKUP.*") && draws.chance(0.6)) {
      goOnAndRestore(line);
      return;
    }
    if (line.has("ATTACH PART.*") && !line.text().endsWith("ALL")) {
      attachElsewhere(machine, table);
    }
    if (line.has(BackupActions.RESTORES) && draws.chance(0.6)) {
      replay(line);
    } else if (line.has(REMOVALS + "|" + BackupActions.RESTORES)
        && !inserts.isEmpty()
        && draws.chance(features.contains(Feature.RETRIES) ? 0.5 : 0.15)) {
      add(anyMachine(line), retry(insertOf(line), machine, 0));
    }
    if (line.has("INSERT in blocks") && line.session() == 0 && draws.chance(0.6)) {
      dropPartOf(line, machine);
      add(anyMachine(line), retry(line, machine, 0));
    }
    if (line.has(InsertActions.QUEUED) && draws.chance(0.6)) {
      queueMore(line);
    }
    if (line.session() != 0 && isRetry(line) && draws.chance(0.7)) {
      removeBeforeCommit(line);
    }
    if (line.has("ALTER UPDATE|UPDATE|MODIFY.* TTL")
        && !line.text().contains("+ 1000 WHERE 1")
        && features.contains(Feature.TTL)
        && draws.chance(0.45)) {
      renew(line);
    }
    // Partitions are copied only between tables with equal columns.
    if (line.has("(ADD|DROP|RENAME) (COLUMN.*|INDEX|PROJECTION)|MODIFY a type")
        && (features.contains(Feature.COPIES) || features.contains(Feature.BACKUPS))
        && table.equals("t")
        && !line.commitsInSteps()
        && draws.chance(0.6)) {
      lines.add(line.toString().replaceFirst("TABLE t", "TABLE u"));
    }
  }

  /** A backup gets out of date, and is then needed. */
  private void goOnAndRestore(Line backup) {
    String table = draws.any(BackupActions.tables(backup));
    if (draws.chance(0.7)) {
      addInsert(anyMachine(backup), table, "");
    }
    String machine = anyMachine(backup);
    draws.at(machine, 0, table);
    addWithPrelude(
        Line.parse(
            "%s> RESTORE TABLE %s FROM Disk('b', '%s')%s"
                .formatted(
                    machine,
                    backup.get("table").isEmpty() ? "t, TABLE u" : table + " AS " + table,
                    backup.get("newBackupName"),
                    draws.fill("{besideRows}"))));
  }

  /** After a RESTORE, clients send again what they have inserted since the backup. */
  private void replay(Line restore) {
    run.lines.stream()
        .dropWhile(line -> !line.get("newBackupName").equals(BackupActions.backupName(restore)))
        .filter(inserts::contains)
        .filter(insert -> BackupActions.tables(restore).contains(insert.get("table")))
        .map(Line::text)
        .filter(text -> text.startsWith("INSERT"))
        .distinct()
        .limit(MAX_REPLAYED)
        .forEach(text -> add(anyMachine(restore), text));
  }

  private void changeColumn(String machine, String table) {
    Action change =
        Actions.named(
            draws.any(
                "RENAME COLUMN", "RENAME COLUMN", "MODIFY a type", "DROP COLUMN", "ADD COLUMN"));
    addDrawn(machine, table, "ALTER TABLE {table} " + change.template);
  }

  /** Each replica has a copy of the detached rows, and a user may attach them on all. */
  private void attachElsewhere(String machine, String table) {
    if (draws.hasOwnCopies() && draws.chance(0.7)) {
      if (draws.chance(0.6)) {
        add("a", WorkActions.REST);
      }
      others(machine)
          .forEach(other -> add(other, "ALTER TABLE " + table + " ATTACH PARTITION ALL"));
    }
  }

  /** Rows get a later time while other work is pending, and then their former time passes. */
  private void renew(Line line) {
    draws.at(line.machine(), 0, line.get("table"));
    String time = draws.fill("{timeColumn}");
    if (line.get("setColumn").equals(time) && draws.chance(0.6)) {
      addDrawn(
          line.machine(), line.get("table"), "UPDATE {table} SET {setColumn} = {value} WHERE 1");
    }
    add(
        line.machine(),
        "ALTER TABLE %s UPDATE %s = %2$s + 1000 WHERE 1 SETTINGS mutations_sync = 0"
            .formatted(line.get("table"), time));
    add(line.machine(), "@wait 150 s");
  }

  /** A further insert joins the batch. It cancels the rows of the first, or has one of its keys. */
  private void queueMore(Line line) {
    draws.at(line.machine(), 0, line.get("table"));
    List<Map<String, Long>> rows = Inserts.sent(line.calls().get(0));
    String against =
        (draws.cancels() ? rows.stream() : Stream.of(draws.any(rows)))
            .map(row -> draws.rowAgainst(line, row))
            .collect(Collectors.joining(", "));
    String second = line.text().replace(line.get("rows"), against);
    add(line.machine(), second);
    if (draws.chance(0.75)) {
      add(line.machine(), "SYSTEM FLUSH ASYNC INSERT QUEUE");
      add(anyMachine(line), draws.any(line.text(), second));
    }
  }

  private boolean isRetry(Line line) {
    return !line.get("rows").isEmpty()
        && inserts.stream().filter(one -> one.text().equals(line.text())).count() > 1;
  }

  /** The rows that a transaction has not stored again, because the table had them, leave it. */
  private void removeBeforeCommit(Line line) {
    String machine = draws.chance(0.8) ? line.machine() : anyMachine(line);
    String table = line.get("table");
    if (draws.chance(0.8)) {
      draws.at(line.machine(), line.session(), draws.any("t", "u", "u"));
      add(
          line.machine() + line.session(),
          draws.fill(Actions.named("INSERT with a token").template));
    }
    addBeside(line, machine);
    if (draws.chance(0.65)) {
      dropPartOf(line, machine);
    } else {
      removeRows(machine, table);
    }
    if (draws.chance(0.8)) {
      add(machine, "OPTIMIZE TABLE " + table + " FINAL");
    }
    lines.add(line.machine() + line.session() + "> COMMIT");
  }

  /** A part in the partition of an insert's first row lets a merge span that insert. */
  private void addBeside(Line insert, String machine) {
    if (draws.chance(0.85)) {
      String table = insert.get("table");
      draws.at(machine, 0, table);
      int partition = Row.partitionOf(Inserts.sent(insert.calls().get(0)).get(0).get("k"));
      add(
          machine,
          "INSERT INTO %s (%s) VALUES %s"
              .formatted(table, insert.get("columns"), draws.rowLike(insert, partition)));
    }
  }

  private void dropPartOf(Line insert, String machine) {
    long serial = Inserts.sent(insert.calls().get(0)).get(0).get("v");
    add(machine, "ALTER TABLE " + insert.get("table") + " DROP PART 'with row " + serial + "'");
  }

  // Retries

  /** An earlier insert, preferably a recent one. */
  Line anyInsert(int session) {
    // A transaction may repeat only some of its inserts if they have tokens.
    List<Line> named =
        inserts.stream().filter(one -> !Inserts.token(one.calls().get(0)).isEmpty()).toList();
    List<Line> all = session != 0 && !named.isEmpty() && draws.chance(0.8) ? named : inserts;
    return draws.any(
        draws.chance(0.5) && !all.isEmpty() ? all.subList(all.size() - 1, all.size()) : all);
  }

  private Line insertOf(Line removal) {
    List<Line> own =
        inserts.stream()
            .filter(insert -> BackupActions.tables(removal).contains(insert.get("table")))
            .filter(
                insert ->
                    removal.get("rowNumber").isEmpty()
                        || insert
                            .get("rows")
                            .matches(".*\\(\\d+, " + removal.get("rowNumber") + ",.*"))
            .toList();
    return draws.any(own);
  }

  /** An insert comes again, maybe in other blocks, or another has its token or some of its rows. */
  String retry(Line insert, String machine, int session) {
    if (session != 0 && !insert.is(Trait.TRANSACTIONAL)) {
      throw new Draws.NothingFits();
    }
    boolean token = !Inserts.token(insert.calls().get(0)).isEmpty();
    if (token && insert.has("INSERT in blocks") && draws.chance(0.7)) {
      return insert
          .text()
          .replaceAll(
              "(size|rows) = \\d", "$1 = " + (insert.get("blockRows").startsWith("1") ? 2 : 1));
    }
    if (draws.chance(0.8)) {
      return insert.text();
    }
    draws.at(machine, session, insert.get("table"));
    int partition = draws.any(0, 1);
    String kept =
        Stream.of(insert.get("rows").split("(?<=\\)), "))
            .filter(
                row ->
                    token
                        || Row.partitionOf(Long.parseLong(row.substring(1, row.indexOf(','))))
                            != partition)
            .map(row -> row + ", ")
            .collect(Collectors.joining());
    return insert.text().replace(insert.get("rows"), kept + draws.rowLike(insert, partition));
  }
}
