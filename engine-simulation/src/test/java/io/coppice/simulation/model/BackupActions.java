package io.coppice.simulation.model;

import static io.coppice.simulation.model.Action.Trait.HAS_JAVA_FORM;
import static io.coppice.simulation.model.Action.Trait.PAUSES;
import static io.coppice.simulation.model.Action.Trait.RESUMES;
import static io.coppice.simulation.model.Feature.BACKUPS;

import io.coppice.engine.Engine;
import io.coppice.engine.backup.UnfinishedRestores;
import io.coppice.language.statement.TableName;
import io.coppice.simulation.SimReplica;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** BACKUP, and a RESTORE that can stay unfinished while other statements run. */
final class BackupActions {
  /** The names of the actions that restore. */
  static final String RESTORES = "RESTORE.*|Engine.restoreTable";

  /** The place of the rows that an unfinished RESTORE has yet to add. */
  private static final String OWED = "restore of ";

  private static final String INTERRUPTED = "interrupted restore of ";

  private static final List<String> BOTH = List.of("t", "u");

  private BackupActions() {}

  static List<Action> all() {
    return List.of(
        new Action(
                "BACKUP", BACKUPS, 3, "BACKUP TABLE {table} TO Disk('b', '{newBackupName}'){base}")
            .that(HAS_JAVA_FORM)
            .when(Draws::wantsBackup)
            .does(BackupActions::backUp),
        new Action(
                "BACKUP of two tables",
                BACKUPS,
                4,
                "BACKUP TABLE t, TABLE u TO Disk('b', '{newBackupName}')")
            .that(HAS_JAVA_FORM)
            .when(Draws::wantsBackup)
            .does(BackupActions::backUp),
        new Action(
                "Engine.backupTable", BACKUPS, 1, "Engine.backupTable {table} TO {newBackupName}")
            .by(BackupActions::backUpInJava, "Engine.backupTable")
            .does(BackupActions::backUp),
        new Action(
                "RESTORE",
                BACKUPS,
                6,
                "RESTORE TABLE {backedUpTable} AS {table}{partitions} FROM Disk('b', '{backupName}'){besideRows}")
            .that(RESUMES, PAUSES, HAS_JAVA_FORM)
            .by(client -> restoring(client, Client::send))
            .does(BackupActions::restore),
        new Action(
                "RESTORE of two tables",
                BACKUPS,
                6,
                "RESTORE TABLE t, TABLE u FROM Disk('b', '{wholeBackupName}'){besideRows}")
            .that(RESUMES, PAUSES, HAS_JAVA_FORM)
            .by(client -> restoring(client, Client::send))
            .does(BackupActions::restore),
        new Action(
                "Engine.restoreTable",
                BACKUPS,
                1,
                "Engine.restoreTable {backedUpTable} AS {table} FROM {backupName}{besideRows}")
            .that(RESUMES)
            .by(client -> restoring(client, BackupActions::restoreInJava), "Engine.restoreTable")
            .does(BackupActions::restore),
        new Action("ABANDON RESTORE", BACKUPS, 1, "SYSTEM ABANDON RESTORE {table}")
            .when(Draws::isRestoring)
            .does(change -> giveUp(change.table(), place -> true)));
  }

  /** The tables that a line backs up or fills. */
  static List<String> tables(Line line) {
    return line.get("table").isEmpty() ? BOTH : List.of(line.get("table"));
  }

  static String backupName(Line line) {
    return line.get("backupName") + line.get("wholeBackupName");
  }

  private static String backupKey(Line line, String table) {
    return backupName(line)
        + " "
        + (line.get("table").isEmpty() ? table : line.get("backedUpTable"));
  }

  private static void backUp(Change change) {
    for (String name : change.acknowledged() ? tables(change.step().line()) : List.<String>of()) {
      ModelTable table = change.state().table(name);
      ModelTable backup = table.emptyCopy();
      backup.addFrom(table, Row::active, row -> row.at(Row.ACTIVE));
      backup.positions.putAll(table.positions);
      if (!table.restores.isEmpty()) {
        Inserts.openPosition(backup);
      }
      change.state().backups.put(change.get("newBackupName") + " " + name, backup);
    }
  }

  /** This method takes a replica as it is. */
  private static void backUpInJava(Client client) {
    client.skipUnless(!client.machines.kind.replicated() || client.run.isCurrent(client.machine));
    TableName table = Engine.tableName(client.get("table"));
    client.call(
        engine ->
            engine.backupTable(
                table, table, client.machines.backups.within(client.get("newBackupName"))));
  }

  private static void restoreInJava(Client client) {
    client.call(
        engine ->
            engine.restoreTable(
                client.machines.backups.within(client.get("backupName")),
                Engine.tableName(client.get("backedUpTable")),
                Engine.tableName(client.get("table")),
                !client.get("besideRows").isEmpty()));
  }

  /** The status tells a client whether its RESTORE resumes an interrupted one. */
  private static void restoring(Client client, Consumer<Client> restore) {
    Line line = client.line;
    client.skipUnless(client.run.model.states().get(0).backups.containsKey(backupKey(line, "t")));
    // The status may be that of another statement, unless only this one was interrupted here.
    boolean again =
        client.run.history.stream()
            .filter(past -> past.outcome() == Model.Outcome.UNKNOWN)
            .map(ModelRun.Past::line)
            .filter(past -> past.has(RESTORES) && past.machine().equals(line.machine()))
            .map(Line::text)
            .distinct()
            .toList()
            .equals(List.of(line.text()));
    // It may not show yet that another replica has finished the statement.
    boolean stale =
        client.run.history.stream()
            .filter(past -> past.line().text().equals(line.text()))
            .reduce((earlier, later) -> later)
            .filter(last -> last.outcome() == Model.Outcome.ACKNOWLEDGED)
            .isPresent();
    client.observed =
        tables(line).stream()
            .filter(table -> again && !stale)
            .filter(
                table ->
                    !starts(client.machine, table, UnfinishedRestores.State.INTERRUPTED).isEmpty())
            .map(table -> Map.of(table, 1L))
            .toList();
    restore.accept(client);
  }

  /** Whether a paused RESTORE has begun to fill a table, as another replica sees it. */
  static boolean isKnownElsewhere(Client client, String table) {
    List<Instant> running = starts(client.machine, table, UnfinishedRestores.State.RUNNING);
    return client.machines.world.running().stream()
        .flatMap(other -> starts(other, table, UnfinishedRestores.State.ELSEWHERE).stream())
        .anyMatch(running::contains);
  }

  /** When the restores have begun that a machine lists for a table; none if it has crashed. */
  static List<Instant> starts(SimReplica machine, String table, UnfinishedRestores.State state) {
    if (!machine.up()) {
      return List.of();
    }
    return machine.engine().backups().unfinishedRestores().list().stream()
        .filter(status -> status.state() == state && status.table().table().equals(table))
        .map(status -> status.entry().started())
        .toList();
  }

  private static void giveUp(ModelTable table, Predicate<String> places) {
    table.remove(row -> row.place().startsWith(OWED) && places.test(row.place()));
    table.restores.removeIf(places);
  }

  /** A paused RESTORE has two pieces for each table: its beginning, and its end. */
  private static void restore(Change change) {
    Line line = change.step().line();
    List<String> names = tables(line);
    int piece = change.step().piece().orElse(-1);
    for (String name : piece < 0 ? names : List.of(names.get(piece / 2))) {
      String place = OWED + backupKey(line, name);
      if (piece < 0 && names.size() > 1 && !change.completes()) {
        continue;
      }
      if (piece % 2 != 1) {
        begin(change, name, place);
      }
      ModelTable table = change.state().table(name);
      if (piece % 2 == 0) {
        table.arriving.add(place);
      } else {
        Impossible.unless(
            !change.state().paused.contains(change.step().only(piece - 1)), "it has not begun");
        fill(change, table, place);
      }
    }
    if (!change.acknowledged()) {
      names.stream()
          .filter(change.state().tables::containsKey)
          .forEach(
              name -> change.state().table(name).begunRestores.add(INTERRUPTED + backupName(line)));
    }
  }

  /**
   * A RESTORE that is run again adds only the rows that are missing, unless the table was emptied.
   * It must not bring back the rows that other statements have removed meanwhile, nor add them
   * again if another replica has finished it.
   */
  private static void begin(Change change, String name, String place) {
    ModelTable backup = change.state().backups.get(backupKey(change.step().line(), name));
    boolean renames = !change.get("table").isEmpty() && !name.equals(change.get("backedUpTable"));
    ModelTable table =
        change
            .state()
            .tables
            .computeIfAbsent(name, any -> renames ? backup.restoredAs(name) : backup.emptyCopy());
    boolean resumes =
        table.restores.contains(place)
            || (table.begunRestores.contains(place)
                && change.step().observed().contains(Map.of(name, 1L))
                && ((change.step().current() && !change.get("besideRows").isEmpty())
                    || change.either()))
            || (table.begunRestores.contains(place) && mayKeepReceipts(change) && change.either());
    if (!resumes
        && table.begunRestores.contains(place)
        && !change.step().observed().isEmpty()
        && change.either()) {
      return; // the interrupted run has finished this table, and not the other
    }
    String scope = place + ", partition " + change.call().partition();
    // Only a table that stays open can have other rows that cancel the restored ones.
    boolean mayCancel = table.schema.fold().cancels() && !change.get("besideRows").isEmpty();
    boolean emptied = table.mayLack(Row::active) && (table.hasDropped || !mayCancel);
    if (resumes && !(emptied && change.either())) {
      if (table.rows().noneMatch(row -> row.place().equals(place))
          && !change.call().partition().isEmpty()
          && table.begunRestores.stream()
              .anyMatch(one -> one.startsWith(place + ",") && !one.equals(scope))) {
        throw new Abandoned("a RESTORE of a partition resumes another one");
      }
      table.changeIds(
          id -> table.mayLack(row -> row.active() && row.partition() == id.partition()),
          InsertId.Use::uncertain);
      table.restores.add(place); // it stays unfinished if it fails, also with nothing to add
      return;
    }
    Predicate<Row> named = row -> change.names(row.partition());
    if (resumes || (change.get("besideRows").isEmpty() && !backup.mayLack(named))) {
      table.require(
          key -> change.names(Row.partitionOf(key)), state -> KeyRows.active(state).isEmpty());
    }
    giveUp(table, place::equals);
    forgetIds(change, table);
    boolean whole = change.call().partition().isEmpty() && table.rows().noneMatch(Row::active);
    if (whole && change.acknowledged() && !backup.positions.isEmpty()) {
      table.positions.putAll(backup.positions);
    } else if (!backup.positions.isEmpty() || !table.positions.isEmpty()) {
      Inserts.openPosition(table);
    }
    table.addFrom(backup, named, row -> row.at(place));
    table.restores.add(place);
    table.begunRestores.addAll(List.of(place, scope));
    table.hasDropped = false;
  }

  /**
   * The list of restored parts may outlast an interrupted statement, and then makes a later run add
   * nothing. It stays as long as a statement of two tables may be run again.
   */
  private static boolean mayKeepReceipts(Change change) {
    String interrupted = INTERRUPTED + backupName(change.step().line());
    return change.state().tables.values().stream()
        .anyMatch(table -> table.begunRestores.contains(interrupted));
  }

  /** An emptied partition takes its inserts again. Rows that have cancelled each other may stay. */
  private static void forgetIds(Change change, ModelTable table) {
    for (int partition = 0; partition < Row.PARTITIONS; partition++) {
      int one = partition;
      Predicate<Row> inIt = row -> row.active() && row.partition() == one;
      if (table.rows().noneMatch(inIt)
          && change.names(one)
          && change.acknowledged()
          && change.step().piece().isEmpty()
          && !table.varies
          && !table.schema.fold().cancels()) {
        table.ids.keySet().removeIf(id -> id.partition() == one);
      } else if (table.mayLack(inIt)) {
        table.changeIds(id -> id.partition() == one, InsertId.Use::uncertain);
      }
    }
  }

  /** A plain table gets all parts or none, and a replicated one each by itself. */
  private static void fill(Change change, ModelTable table, String place) {
    Predicate<Row> owed = row -> row.place().equals(place) && change.names(row.partition());
    table.arriving.remove(place);
    if (change.completes()) {
      table.move(owed, row -> List.of(row.at(Row.ACTIVE)));
      if (table.rows().noneMatch(row -> row.place().equals(place)) && change.completes()) {
        table.restores.remove(place);
      }
    } else if (table.replicated()) {
      table.move(owed, row -> List.of(row.at(Row.ACTIVE), row));
    }
  }
}
