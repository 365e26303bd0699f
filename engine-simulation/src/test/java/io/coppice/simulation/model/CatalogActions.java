package io.coppice.simulation.model;

import static io.coppice.simulation.model.Action.Trait.EVERYWHERE;
import static io.coppice.simulation.model.Action.Trait.FOLLOWS_QUEUED_ROWS;
import static io.coppice.simulation.model.Action.Trait.HAS_JAVA_FORM;
import static io.coppice.simulation.model.Feature.CATALOG;
import static io.coppice.simulation.model.Feature.COPIES;
import static io.coppice.simulation.model.Feature.DROPS;
import static io.coppice.simulation.model.Feature.VIEWS;

import io.coppice.base.error.EngineException;
import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateTable;
import java.util.List;

/** The statements that create, rename, detach and drop tables and the view. */
final class CatalogActions {
  private static final String COPY = "ENGINE = MergeTree PARTITION BY k % 2 ORDER BY k";

  private CatalogActions() {}

  static List<Action> all() {
    return List.of(
        catalog("CREATE TABLE", CATALOG, 0, "CREATE TABLE {table} ({definition}")
            .that(HAS_JAVA_FORM)
            .does(CatalogActions::create),
        // Settings hold for all later sessions.
        new Action("SET the ids", CATALOG, 0, "SET insert_deduplication_version = '{idScheme}'")
            .does(change -> change.state().hasOtherIds = true),
        new Action("SET the TTL's rules", CATALOG, 0, "SET allow_suspicious_ttl_expressions = 1"),
        new Action("replace the replica", Feature.LAG, 1, "@replace the replica of {table}")
            .when(Draws::replicated)
            .by(CatalogActions::replaceReplica),
        catalog("CREATE VIEW", VIEWS, 0, "CREATE MATERIALIZED VIEW feed TO w AS {viewQuery}")
            .does(CatalogActions::setView),
        catalog("MODIFY QUERY", VIEWS, 1, "MODIFY QUERY {viewQuery}")
            .that(Action.Trait.COMMAND)
            .does(CatalogActions::setView),
        catalog("CLONE", COPIES, 1, "CREATE OR REPLACE TABLE {table} CLONE AS {otherTable}")
            .when(draws -> !draws.replicated())
            .does(CatalogActions::cloned),
        catalog(
                "CREATE AS SELECT",
                CATALOG,
                1,
                "CREATE OR REPLACE TABLE u " + COPY + " AS SELECT k, v, s FROM {table}")
            .when(draws -> !draws.replicated())
            .by(
                client -> {
                  client.observed = client.read("SELECT k, v, s FROM " + client.get("table"));
                  client.send();
                })
            .does(CatalogActions::selected),
        catalog("DROP TABLE", DROPS, 1, "DROP TABLE IF EXISTS {spareTable}")
            .that(HAS_JAVA_FORM)
            .does(change -> change.state().tables.remove(change.get("spareTable"))),
        catalog("UNDROP", CATALOG, 1, "UNDROP TABLE u")
            .when(draws -> !draws.replicated())
            .by(CatalogActions::dropAndUndrop),
        catalog("EXCHANGE", CATALOG, 3, "EXCHANGE TABLES t AND u")
            .that(HAS_JAVA_FORM, FOLLOWS_QUEUED_ROWS)
            .does(CatalogActions::swap),
        catalog("RENAME", CATALOG, 2, "RENAME TABLE t TO x, u TO t, x TO u")
            .that(HAS_JAVA_FORM, FOLLOWS_QUEUED_ROWS)
            .does(CatalogActions::swap),
        new Action("DETACH TABLE", CATALOG, 2, "DETACH TABLE {table}")
            .that(HAS_JAVA_FORM)
            .by(
                client -> {
                  client.machines.finishTasks();
                  client.machines.detachedTables.add(
                      List.of(client.machine.name(), client.get("table")));
                  client.send();
                }),
        new Action("ATTACH TABLE", CATALOG, 12, "ATTACH TABLE {detachedTable}").that(HAS_JAVA_FORM),
        new Action("TRUNCATE TABLES", DROPS, 1, "TRUNCATE TABLES FROM default LIKE '{table}'")
            .by(
                client -> {
                  client.skipUnless(
                      client
                          .machine
                          .engine()
                          .findTable(Engine.tableName(client.get("table")))
                          .isPresent());
                  client.send();
                })
            .does(change -> change.drop(change.table())));
  }

  private static Action catalog(String name, Feature feature, int weight, String template) {
    return new Action(name, feature, weight, template).that(EVERYWHERE);
  }

  private static void create(Change change) {
    String text = change.step().line().text();
    CreateTable create = Parser.createTable(text);
    boolean replicated = create.engineName().startsWith("Replicated");
    Impossible.unless(!change.state().tables.containsKey(create.table()), "the table exists");
    change
        .state()
        .tables
        .put(
            create.table(),
            new ModelTable(
                Schema.of(create),
                replicated ? "/" + create.table() : "",
                replicated || text.contains("non_replicated_deduplication_window"),
                text.contains("coppice_unique_primary_key")));
    change.table().varies = text.contains("PARTITION BY " + Schema.CLOCK);
    change.table().shared = text.contains("shared_storage");
    change.table().sortsBySum = text.contains("ORDER BY (k, s)");
    if (create.table().equals(State.TARGET)) {
      change.state().targetHasPartitions = text.contains("PARTITION BY");
    }
  }

  private static void setView(Change change) {
    change.state().hasView = true;
    change.state().hadWholeBlocks |= change.step().line().text().contains("LIMIT");
  }

  private static void cloned(Change change) {
    ModelTable source = change.state().table(change.get("otherTable"));
    ModelTable clone = source.emptyCopy();
    clone.addFrom(source, Row::active, row -> row.at(Row.ACTIVE));
    replace(change, change.get("table"), clone);
  }

  private static void selected(Change change) {
    Schema source = change.table().schema;
    Schema schema = Schema.of(Parser.createTable("CREATE TABLE u (k Int32, v Int32) " + COPY));
    ModelTable copy = new ModelTable(schema.with(source.field("s")), "", false, false);
    change.step().observed().forEach(row -> copy.add(Row.of(row)));
    replace(change, "u", copy);
  }

  private static void replace(Change change, String name, ModelTable table) {
    change.state().tables.put(name, table);
    Inserts.openPosition(table);
  }

  private static void swap(Change change) {
    ModelTable first = change.state().table("t");
    replace(change, "t", change.state().table("u"));
    replace(change, "u", first);
  }

  /** Drops one replica, whose rows the others may lack, and adds a new one on its machine. */
  private static void replaceReplica(Client client) {
    String name = client.get("table");
    client.skipUnless(
        client.machines.kind.replicated()
            && client
                .machine
                .engine()
                .findTable(Engine.tableName(name))
                .flatMap(Table::replica)
                .filter(replica -> !replica.readOnly())
                .isPresent()
            && client.run.model.states().stream()
                .map(state -> state.table(name))
                .allMatch(
                    table ->
                        table.restores.isEmpty()
                            && table.rows().allMatch(Row::active)
                            && table.schema.equals(Schema.of(client.table().create()))));
    String replica = client.machine.name() + client.run.lines.size();
    String create =
        client
            .table()
            .create()
            .text()
            .replaceFirst("^\\w+ TABLE \\S+( UUID '.*?')?", "CREATE TABLE " + name)
            .replaceFirst("(MergeTree\\('/\\w', )'.*?'", "$1'" + replica + "'");
    client.machines.disarm();
    client.machines.newReplicas.add(client.machine);
    try {
      client.send("DROP TABLE " + name);
      client.send(create);
    } catch (EngineException e) {
      throw new Abandoned("a replica was not replaced: " + e.code());
    }
  }

  /** Only a running engine keeps a dropped table. */
  private static void dropAndUndrop(Client client) {
    client.skipUnless(!client.run.isAboutToCrash());
    client.send("DROP TABLE u SETTINGS database_atomic_wait_for_drop_and_detach_synchronously = 0");
    client.send();
  }
}
