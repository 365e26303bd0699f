package io.coppice.simulation.model;

import static io.coppice.simulation.model.Action.Trait.COMBINES;
import static io.coppice.simulation.model.Action.Trait.COMMITS_ALONE;
import static io.coppice.simulation.model.Action.Trait.DEFERS;
import static io.coppice.simulation.model.Action.Trait.FOLLOWS_QUEUED_ROWS;
import static io.coppice.simulation.model.Action.Trait.HAS_JAVA_FORM;
import static io.coppice.simulation.model.Action.Trait.PAUSES;
import static io.coppice.simulation.model.Action.Trait.RESUMES;
import static io.coppice.simulation.model.Action.Trait.TRANSACTIONAL;
import static io.coppice.simulation.model.Feature.CATALOG;
import static io.coppice.simulation.model.Feature.COPIES;
import static io.coppice.simulation.model.Feature.DETACH;
import static io.coppice.simulation.model.Feature.DROPS;
import static io.coppice.simulation.model.Feature.FREEZE;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.engine.catalog.Layout;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** The statements that drop, detach, attach, copy and freeze whole parts. */
final class PartActions {
  static final String DETACHED = "detached ";
  private static final String FROZEN = "frozen ";

  /** Stands in a script for the name of a part, which changes when the script shrinks. */
  private static final String PART = "'with row {rowNumber}'";

  private PartActions() {}

  static List<Action> all() {
    return List.of(
        new Action("TRUNCATE", DROPS, 2, "TRUNCATE TABLE {table}")
            .that(TRANSACTIONAL, DEFERS, PAUSES, FOLLOWS_QUEUED_ROWS, HAS_JAVA_FORM)
            .does(change -> change.drop(change.table())),
        command("DROP PARTITION", DROPS, 4, "DROP PARTITION {anyPartition}")
            .that(COMBINES, COMMITS_ALONE)
            .that(TRANSACTIONAL, PAUSES, FOLLOWS_QUEUED_ROWS)
            .does(change -> change.drop(change.table())),
        command("DROP PART", DROPS, 3, "DROP PART " + PART)
            .by(PartActions::sendForPart)
            .does(change -> takePart(change, row -> Row.GONE)),
        command("FORGET PARTITION", DROPS, 1, "FORGET PARTITION {partition}")
            .when(Draws::replicated),
        command("DETACH PARTITION", DETACH, 5, "DETACH PARTITION {anyPartition}")
            .that(COMBINES, COMMITS_ALONE)
            .that(PAUSES, FOLLOWS_QUEUED_ROWS)
            .does(PartActions::detach),
        command("DETACH PART", DETACH, 2, "DETACH PART " + PART)
            .by(PartActions::sendForPart)
            .does(
                change ->
                    detaching(
                        change,
                        false,
                        () -> takePart(change, row -> row.at(DETACHED + change.step().number())))),
        command("ATTACH PARTITION", DETACH, 6, "ATTACH PARTITION {anyPartition}")
            .that(COMBINES, COMMITS_ALONE)
            .that(RESUMES)
            .when(draws -> draws.hasRowsIn(DETACHED))
            .does(change -> attach(change, change.table().replicated())),
        command("ATTACH PART", DETACH, 1, "ATTACH PART 'each'")
            .that(RESUMES)
            .when(draws -> draws.hasRowsIn(DETACHED))
            .by(PartActions::attachEach)
            .does(change -> attach(change, true)),
        command(
                "DROP DETACHED",
                DETACH,
                1,
                "DROP DETACHED PARTITION {partition} SETTINGS allow_drop_detached = 1")
            .when(draws -> draws.hasRowsIn(DETACHED) && !draws.hasOwnCopies())
            .does(PartActions::dropDetached),
        command("FETCH PARTITION", DETACH, 1, "FETCH PARTITION {partition} FROM '{otherPath}'")
            .when(Draws::hasOwnCopies)
            .by(PartActions::fetch)
            .does(PartActions::fetched),
        command("ATTACH FROM", COPIES, 3, "ATTACH PARTITION {anyPartition} FROM {otherTable}")
            .that(COMBINES, COMMITS_ALONE)
            .does(change -> copy(change, change.table().replicated())),
        command("REPLACE PARTITION", COPIES, 6, "REPLACE PARTITION {partition} FROM {otherTable}")
            .that(COMBINES, COMMITS_ALONE)
            .that(TRANSACTIONAL)
            .does(
                change -> {
                  change.drop(change.table());
                  copy(change, false);
                }),
        command("MOVE TO TABLE", COPIES, 3, "MOVE PARTITION {partition} TO TABLE {otherTable}")
            .that(COMBINES, COMMITS_ALONE)
            .does(
                change -> {
                  ModelTable target = change.state().table(change.get("otherTable"));
                  target.addFrom(change.table(), change.reach(), row -> row.at(Row.ACTIVE));
                  change.drop(change.table());
                }),
        Action.command(
                "MOVE TO VOLUME", CATALOG, 2, "MOVE PARTITION {partition} TO VOLUME '{volumeName}'")
            .when(Draws::hasTiers),
        Action.command("FREEZE", FREEZE, 4, "FREEZE WITH NAME '{newFreezeName}'")
            .by(PartActions::freeze)
            .does(PartActions::frozen),
        new Action(
                "copy frozen parts",
                FREEZE,
                5,
                "@copy the FREEZE {freezeName} to detached/ of {table}")
            .by(PartActions::copyFrozen)
            .does(
                change ->
                    change
                        .table()
                        .move(
                            row -> row.place().equals(FROZEN + change.get("freezeName")),
                            row -> List.of(row.at(ownCopy(change))))),
        Action.command("UNFREEZE", FREEZE, 1, "UNFREEZE WITH NAME '{freezeName}'")
            .by(PartActions::unfreeze),
        new Action("SYSTEM UNFREEZE", FREEZE, 1, "SYSTEM UNFREEZE WITH NAME '{freezeName}'")
            .by(PartActions::unfreeze));
  }

  private static Action command(String name, Feature feature, int weight, String template) {
    Action action = Action.command(name, feature, weight, template);
    return template.contains(" SETTINGS ") ? action : action.that(DEFERS);
  }

  // Single parts

  private static void sendForPart(Client client) {
    for (String part : client.machine.parts(client.get("table"))) {
      client.observed =
          client.read("SELECT k, v FROM " + client.get("table") + " WHERE _part = '" + part + "'");
      if (client.observed.stream().anyMatch(row -> row.get("v") == client.number("rowNumber"))) {
        client.send(client.line.text().replaceFirst("with row \\d+", part));
        return;
      }
    }
    client.skipUnless(false);
  }

  /** The part's rows are known by their serial numbers. A pending mutation may delete some. */
  private static void takePart(Change change, UnaryOperator<Row> taken) {
    ModelTable table = change.table();
    boolean ambiguous = table.hasCopies() && (!change.step().current() || table.schema.expires());
    Set<Long> serials = new HashSet<>();
    for (Map<String, Long> seen : change.step().observed()) {
      serials.add(seen.get("v"));
      table.keys.computeIfPresent(
          seen.get("k"),
          (key, rows) ->
              rows.flatMap(state -> withOneTaken(state, seen.get("v"), taken, ambiguous)));
    }
    int partition = Row.partitionOf(change.step().observed().get(0).get("k"));
    table.hasDropped = true;
    table.mayForgetDetachedIds();
    boolean exact =
        !table.varies
            && !table.hasCopies()
            && table.schema.fold() == Fold.NONE
            && !table.schema.expires();
    table.changeIds(
        id -> table.varies || id.partition() == partition,
        use -> exact && !use.disturbed() ? use : use.uncertain());
    if (!table.hasCopies() && !table.varies) {
      table.ids.values().removeIf(use -> use.serials().stream().anyMatch(serials::contains));
    }
  }

  private static List<List<Row>> withOneTaken(
      List<Row> state, long serial, UnaryOperator<Row> taken, boolean ambiguous) {
    List<List<Row>> results = new ArrayList<>();
    for (int i = 0; i < state.size(); i++) {
      if (state.get(i).active() && state.get(i).serial() == serial) {
        List<Row> rows = new ArrayList<>(state);
        rows.set(i, taken.apply(state.get(i)));
        results.add(rows);
      }
    }
    if (results.isEmpty() || ambiguous) {
      results.add(state);
    }
    return results;
  }

  // DETACH and ATTACH

  /** The place of detached parts that only the statement's machine has. */
  private static String ownCopy(Change change) {
    return DETACHED + change.step().number() + " on " + change.step().line().machine();
  }

  private static void detach(Change change) {
    String place = DETACHED + change.step().number();
    detaching(
        change, change.acknowledged(), () -> change.takeOut(change.table(), row -> row.at(place)));
  }

  /** Keeps the ids that a DETACH takes out of the table. */
  private static void detaching(Change change, boolean certain, Runnable detach) {
    ModelTable table = change.table();
    Map<InsertId, InsertId.Use> taken = new HashMap<>(table.ids);
    detach.run();
    // An id that has become uncertain may be in either place.
    taken
        .keySet()
        .removeIf(id -> table.ids.containsKey(id) && (certain || table.ids.get(id).certain()));
    // The parts of folded rows may be empty, and those stay in the table.
    boolean kept = certain && !table.schema.fold().cancels();
    taken.forEach(
        (id, use) ->
            table.detachedIds.put(
                id, kept && !use.disturbed() ? use.attached() : use.attached().uncertain()));
  }

  private static void dropDetached(Change change) {
    ModelTable table = change.table();
    table.remove(row -> row.place().startsWith(DETACHED) && change.names(row.partition()));
    table.mayForgetDetachedIds();
    table.detachedIds.keySet().removeIf(id -> !table.varies && change.names(id.partition()));
  }

  /**
   * The ids come back with their rows. Those that may stay detached can come with a later ATTACH.
   */
  private static void attachIds(Change change) {
    ModelTable table = change.table();
    boolean certain = change.acknowledged() && change.step().current();
    for (InsertId id : List.copyOf(table.detachedIds.keySet())) {
      if (change.names(id.partition()) || table.varies) {
        InsertId.Use use = table.detachedIds.remove(id);
        table.ids.merge(id, certain ? use : use.uncertain(), (own, back) -> own);
        if (!certain) {
          table.detachedIds.put(id, use.uncertain());
        }
      }
    }
  }

  /** A replica that lags may have yet to run a DETACH. It then attaches none of those rows. */
  private static void attach(Change change, boolean partByPart) {
    ModelTable table = change.table();
    String machine = " on " + change.step().line().machine();
    Predicate<Row> named = row -> row.place().startsWith(DETACHED) && change.names(row.partition());
    attachIds(change);
    table.move(
        named.and(row -> row.place().contains(machine) || !row.place().contains(" on ")),
        row -> List.of(table.schema.withoutOtherColumns(row)));
    Map<String, List<Row>> places =
        table
            .rows()
            .filter(named)
            .collect(
                Collectors.groupingBy(
                    PartActions::placeAndPartition, TreeMap::new, Collectors.toList()));
    places.forEach(
        (place, rows) -> {
          boolean own = place.contains(machine);
          if (!own
              && !place.startsWith(DETACHED + change.step().number() + ",")
              && (place.contains(" on ")
                  || (table.replicated() && !change.step().current() && change.either()))) {
            return;
          }
          // The other replicas delete their equal copies, also those that a user has put there.
          Set<Long> serials = rows.stream().map(Row::serial).collect(Collectors.toSet());
          table.move(
              row ->
                  row.place().contains(" on ")
                      && !row.place().endsWith(machine)
                      && serials.contains(row.serial()),
              row -> List.of(row, Row.GONE));
          boolean all = change.acknowledged() || !partByPart;
          table.move(
              row -> placeAndPartition(row).equals(place),
              row -> all ? List.of(row.at(Row.ACTIVE)) : List.of(row.at(Row.ACTIVE), row));
        });
  }

  private static String placeAndPartition(Row row) {
    return row.place() + ", partition " + row.partition();
  }

  private static List<String> detachedParts(Client client) {
    return client.machine.sql(
        "SELECT name FROM system.detached_parts WHERE table = '"
            + client.get("table")
            + "' AND reason = '' ORDER BY min_block_number, name");
  }

  private static void attachEach(Client client) {
    for (String part : detachedParts(client)) {
      if (detachedParts(client).contains(part)) {
        client.send(client.line.text().replace("'each'", "'" + part + "'"));
        client.changed = true;
      }
    }
    if (client.machines.kind.replicated()) {
      // A replica names only its own parts. This fails if another replica has more.
      client.send(client.line.text().replace("PART 'each'", "PARTITION ALL"));
    }
  }

  // Copies

  /** A replicated table may take the second copy of a row for a retry, while it has the first. */
  private static void copy(Change change, boolean deduplicates) {
    ModelTable source = change.source().table(change.get("otherTable"));
    ModelTable table = change.table();
    // A replica that has yet to follow an ALTER accepts the parts, and alters them too.
    if (table.replicated()
        && !change.step().current()
        && table.hasHad(source.schema)
        && change.either()) {
      source = table.alteredAlike(source);
    }
    // Each part is a retry or not by itself. So a paused drop or mutation can remove the first
    // copy of a part that was left out, and miss the other parts.
    Set<Long> present =
        table.schema.fold() != Fold.NONE || table.schema.expires() || change.state().isPaused
            ? Set.copyOf(table.additions.keySet())
            : table.rows().filter(Row::active).map(Row::serial).collect(Collectors.toSet());
    // A replica copies one partition after another, so an error may leave the second out.
    // Where the clock chooses the partitions, any row may be in a later one.
    boolean partly =
        table.replicated()
            && !change.acknowledged()
            && change.call().partition().isEmpty()
            && change.either();
    table.addFrom(
        source,
        change.reach().and(row -> !partly || table.varies || row.partition() == 0),
        row -> row.withSnapshots(change.scope()),
        row -> (partly && table.varies) || (deduplicates && present.contains(row.serial())));
    if (change.call().partition().isEmpty() && !source.positions.isEmpty()) {
      Inserts.openPosition(change.table());
    }
  }

  /** FETCH takes the parts of any replica, so the model knows them only when all agree. */
  private static void fetch(Client client) {
    client.skipUnless(client.run.isAtRest() && detachedParts(client).isEmpty());
    client.send();
  }

  private static void fetched(Change change) {
    for (ModelTable source : List.copyOf(change.state().tables.values())) {
      if (source.path.equals(change.get("otherPath"))) {
        change.table().addFrom(source.copy(), change.reach(), row -> row.at(ownCopy(change)));
      }
    }
    if (!change.acknowledged()) {
      change
          .table()
          .move(row -> row.place().equals(ownCopy(change)), row -> List.of(row, Row.GONE));
    }
  }

  // FREEZE

  /** A FREEZE has the rows that its machine shows, without the pending mutations. */
  private static void freeze(Client client) {
    String name = client.get("newFreezeName");
    Schema schema = Schema.of(client.table().create());
    String query =
        "SELECT "
            + String.join(", ", schema.fields().keySet())
            + " FROM "
            + client.get("table")
            + " ORDER BY ALL";
    client.skipUnless(client.machines.freezes.add(name));
    List<Map<String, Long>> before = client.read(query);
    client.send();
    if (client.run.model.states().stream()
            .map(state -> state.tables.get(client.get("table")))
            .allMatch(table -> table != null && table.schema.equals(schema))
        && client.run.isAlone()
        && before.equals(client.read(query))) {
      client.observed = afterPendingClears(client, schema, before);
      client.machines.knownFreezes.add(name);
    }
  }

  /** Reads apply a pending CLEAR, but only its mutation or an ATTACH computes columns again. */
  private static List<Map<String, Long>> afterPendingClears(
      Client client, Schema schema, List<Map<String, Long>> shown) {
    List<Row> rows = shown.stream().map(Row::of).toList();
    for (String column : schema.fields().keySet()) {
      String pending =
          "SELECT 1 FROM system.mutations WHERE table = '%s' AND NOT is_done AND match(command, 'CLEAR COLUMN %s\\\\b')"
              .formatted(client.get("table"), column);
      if (rows.stream().anyMatch(row -> !schema.renewed(row, column).equals(row))
          && !client.read(pending).isEmpty()) {
        rows = rows.stream().map(row -> schema.renewed(row, column)).toList();
      }
    }
    return rows.stream().<Map<String, Long>>map(Row::cells).toList();
  }

  /** A read does not tell whether a default is stored. */
  private static void frozen(Change change) {
    ModelTable table = change.table();
    for (Map<String, Long> values : change.step().observed()) {
      Row row = Row.of(values).at(FROZEN + change.get("newFreezeName"));
      for (Schema.Field field : table.schema.fields().values()) {
        if (!List.of("k", "v", "s").contains(field.name())
            && values.get(field.name()) == table.schema.defaultValue(row, field.name())) {
          row = row.without(field.name());
        }
      }
      table.add(row);
    }
  }

  private static void unfreeze(Client client) {
    client.machines.knownFreezes.remove(client.get("freezeName"));
    client.send();
  }

  /** Does what backup tools do. The parts of a bucket cannot be copied so. */
  private static void copyFrozen(Client client) {
    SimReplica machine = client.machine;
    String store = Layout.store(client.table().uuid());
    String shadow = "shadow/" + client.get("freezeName") + "/" + store;
    client.skipUnless(client.machines.kind.storage() != Script.Storage.SHARED);
    client.skipUnless(client.machines.knownFreezes.contains(client.get("freezeName")));
    client.skipUnless(client.machines.isCurrent(machine) || !client.machines.kind.replicated());
    client.call(
        engine -> {
          Disk own = client.table().directory();
          client.skipUnless(!own.exists("detached") || own.list("detached").isEmpty());
          boolean found = false;
          for (Disk root : List.of(machine.disk(), machine.disk().within(Machines.COLD_DISK))) {
            if (root.exists(shadow)) {
              copyFiles(root, shadow, store + "/detached");
              root.syncDirectory(store);
              found = true;
            }
          }
          client.skipUnless(found);
          client.machines.knownFreezes.remove(client.get("freezeName"));
        });
  }

  private static void copyFiles(Disk disk, String from, String to) throws IOException {
    disk.createDirectories(to);
    for (Disk.Entry entry : disk.list(from)) {
      String source = from + "/" + entry.name();
      if (entry.directory()) {
        copyFiles(disk, source, to + "/" + entry.name());
      } else {
        AtomicFile.write(disk, to + "/" + entry.name(), disk.readAll(source, Integer.MAX_VALUE));
      }
    }
    disk.syncDirectory(to);
  }
}
