package io.coppice.simulation.model;

import static io.coppice.simulation.model.Action.Trait.FOLLOWS_QUEUED_ROWS;
import static io.coppice.simulation.model.Action.Trait.PAUSES;
import static io.coppice.simulation.model.Action.Trait.RESUMES;
import static io.coppice.simulation.model.Action.Trait.TRANSACTIONAL;
import static io.coppice.simulation.model.Feature.ASYNC_INSERTS;
import static io.coppice.simulation.model.Feature.BASIC;
import static io.coppice.simulation.model.Feature.COPIES;
import static io.coppice.simulation.model.Feature.JAVA_INSERTS;
import static io.coppice.simulation.model.Feature.MERGES;
import static io.coppice.simulation.model.Feature.PRODUCERS;
import static io.coppice.simulation.model.Feature.RETRIES;
import static io.coppice.simulation.model.Feature.TRANSACTIONS;

import io.coppice.base.disk.LocalDisk;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Engine;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.PartImport;
import io.coppice.engine.ProducerSequence;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.TableInsert;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.WrittenPart;
import io.coppice.query.InsertBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.apache.arrow.vector.VectorSchemaRoot;

/** The ways to insert rows. {@link Inserts} has their effect. */
final class InsertActions {
  static final String QUEUED = "INSERT without waiting";
  static final String NAMES = ".*INSERT.*|.*\\.(insert|execute)";
  static final String PRODUCER = "meter";

  private static final String INTO = " INTO {table} ({columns})";
  private static final String VALUES = " VALUES {rows}";

  private InsertActions() {}

  static List<Action> all() {
    return List.of(
        sql("INSERT", BASIC, 10, "").does(Inserts::deduplicated),
        sql("INSERT with a token", RETRIES, 3, "insert_deduplication_token = '{tokenName}'")
            .does(Inserts::deduplicated),
        sql("INSERT in blocks", RETRIES, 4, "max_insert_block_size = {blockRows}{andToken}")
            .does(Inserts::deduplicated),
        sql("INSERT without deduplication", RETRIES, 1, "deduplicate_insert = 'disable'")
            .does(Inserts::always),
        sql("INSERT without folding", MERGES, 2, "optimize_on_insert = 0")
            .does(Inserts::deduplicated),
        sql(
                "asynchronous INSERT",
                ASYNC_INSERTS,
                1,
                "async_insert = 1, async_insert_deduplicate = 1{andToken}")
            .does(Inserts::deduplicated),
        new Action(
                QUEUED,
                ASYNC_INSERTS,
                4,
                "INSERT"
                    + INTO
                    + " SETTINGS async_insert = 1, wait_for_async_insert = 0, async_insert_use_adaptive_busy_timeout = 0, async_insert_busy_timeout_ms = 600000{andDeduplication}"
                    + VALUES)
            .that(FOLLOWS_QUEUED_ROWS)
            .by(InsertActions::queue)
            .does(Inserts::queued),
        new Action("FLUSH", ASYNC_INSERTS, 1, "SYSTEM FLUSH ASYNC INSERT QUEUE"),
        new Action(
                "INSERT SELECT",
                COPIES,
                1,
                "INSERT INTO {table} (k, v, s) SELECT k, v, s FROM {otherTable} WHERE {keyCondition}")
            .that(TRANSACTIONAL, RESUMES)
            .by(InsertActions::insertSelect)
            .does(change -> Inserts.always(change, change.step().observed())),
        new Action(
                "INSERT of cancelling rows",
                MERGES,
                1,
                "INSERT INTO {table} (k, v, s) SELECT k, v, -s FROM {sameTable}")
            .that(TRANSACTIONAL, RESUMES)
            .when(Draws::cancels)
            .by(InsertActions::insertSelect)
            .does(change -> Inserts.always(change, change.step().observed())),
        new Action(
                "INSERT of a producer",
                PRODUCERS,
                8,
                "INSERT INTO {table} (k, v, s) SETTINGS coppice_producer = 'meter', coppice_producer_sequence = {sequenceNumber} VALUES {producedRows}")
            .that(TRANSACTIONAL, RESUMES)
            .by(client -> observingPosition(client, Client::send))
            .does(Inserts::ofProducer),
        new Action(
                "Table.insert of a producer",
                PRODUCERS,
                1,
                "Table.insert INTO {table} (k, v, s) AT {sequenceNumber} VALUES {producedRows}")
            .that(RESUMES)
            .by(client -> observingPosition(client, InsertActions::insertForProducer))
            .does(Inserts::ofProducer),
        new Action("DROP PRODUCER", PRODUCERS, 1, "SYSTEM DROP PRODUCER 'meter' FROM TABLE {table}")
            .does(change -> Inserts.setPosition(change, Map.of())),
        new Action(
                "SET PRODUCER",
                PRODUCERS,
                1,
                "SYSTEM SET PRODUCER 'meter' TO {sequenceNumber} IN TABLE {table}")
            .does(
                change ->
                    Inserts.setPosition(
                        change, Map.of(PRODUCER, Long.parseLong(change.get("sequenceNumber"))))),
        new Action(
                "COPY PRODUCERS",
                PRODUCERS,
                1,
                "SYSTEM COPY PRODUCERS FROM TABLE {otherTable} TO TABLE {table}")
            .does(change -> Inserts.openPosition(change.table())),
        java("Table.insert", 3)
            .that(PAUSES, RESUMES)
            .by(InsertActions::tableInsert, "Table.insert")
            .does(Inserts::deduplicated),
        java("Table.insertAsync", 1)
            .that(RESUMES)
            .by(InsertActions::insertAsync, "Table.insertAsync")
            .does(Inserts::always),
        java("InsertBatch.execute", 1)
            .that(TRANSACTIONAL, RESUMES)
            .by(InsertActions::insertBatch, "InsertBatch.add", "InsertBatch.execute")
            .does(Inserts::deduplicated),
        // An appender writes on a thread of its own, which cannot wait for a simulated ZooKeeper.
        java("Appender.append", 2)
            .that(RESUMES)
            .when(draws -> !draws.replicated())
            .by(
                client -> append(client, client.table().appender(columnsOf(client))),
                "Table.appender",
                "Appender.append",
                "Appender.flush",
                "Appender.close")
            .does(Inserts::always),
        java("PartImport.commit", 2)
            .that(PAUSES, RESUMES)
            .by(
                client -> importParts(client, PartImport::commit),
                "Table.importParts",
                "PartImport.add",
                "PartImport.commit")
            .does(Inserts::always),
        java("PartImport.replaceAll", 1)
            .when(draws -> !draws.replicated())
            .by(client -> importParts(client, PartImport::replaceAll), "PartImport.replaceAll")
            .does(change -> Inserts.replacing(change, true)),
        java("PartImport.replacePartitions", 1)
            .when(draws -> !draws.replicated())
            .by(
                client -> importParts(client, PartImport::replacePartitions),
                "PartImport.replacePartitions")
            .does(change -> Inserts.replacing(change, false)),
        new Action("Transaction.insert", TRANSACTIONS, 1, "Transaction.insert" + INTO + VALUES)
            .that(TRANSACTIONAL)
            .when(Draws::inTransaction)
            .by(InsertActions::insertInTransaction, "Transaction.insert")
            .does(Inserts::deduplicated),
        new Action("Transaction.appender", TRANSACTIONS, 1, "Transaction.appender" + INTO + VALUES)
            .that(TRANSACTIONAL)
            .when(Draws::inTransaction)
            .by(InsertActions::appendInTransaction, "Transaction.appender")
            .does(Inserts::always));
  }

  private static Action sql(String name, Feature feature, int weight, String settings) {
    String clause = settings.isEmpty() ? "" : " SETTINGS " + settings;
    return new Action(name, feature, weight, "INSERT" + INTO + clause + VALUES)
        .that(TRANSACTIONAL, PAUSES, RESUMES, FOLLOWS_QUEUED_ROWS);
  }

  private static Action java(String method, int weight) {
    return new Action(method, JAVA_INSERTS, weight, method + INTO + VALUES);
  }

  /** A unique key also counts the rows that a pending mutation will delete. */
  private static void queue(Client client) {
    if (!client.machines.isCurrent(client.machine)) {
      client.observed = List.of(Map.of("pending", 1L));
    }
    client.send();
  }

  private static void insertSelect(Client client) {
    String query = client.line.text().replaceFirst(".* SELECT ", "SELECT ");
    List<Map<String, Long>> before = client.read(query);
    client.observed = before.stream().map(InsertActions::named).toList();
    boolean lags = client.machines.kind.replicated() && !client.run.isCurrent(client.machine);
    client.send();
    if (lags
        && !query.contains("FROM " + client.get("table"))
        && client.read(query).size() != before.size()) {
      throw new Abandoned("a replica has fetched rows while an INSERT SELECT began");
    }
  }

  private static Map<String, Long> named(Map<String, Long> row) {
    return Map.of(
        "k", row.get("k"), "v", row.get("v"), "s", row.getOrDefault("s", row.get("negate(s)")));
  }

  private static void observingPosition(Client client, Consumer<Client> insert) {
    // No statement tells the position of a view's target.
    client.skipUnless(
        client.run.model.states().stream()
            .noneMatch(
                state ->
                    Inserts.feedsView(state, client.get("table"))
                        && Inserts.hasOpenPosition(state.tables.get("t"))));
    client.observed =
        client.read(
            "SELECT toInt64(next_sequence) AS n FROM system.coppice_producers WHERE table = '"
                + client.get("table")
                + "'");
    insert.accept(client);
  }

  private static List<String> columns(Client client) {
    return Inserts.columns(client.line.calls().get(0));
  }

  private static AppenderSettings columnsOf(Client client) {
    return AppenderSettings.DEFAULT.withColumns(columns(client).toArray(String[]::new));
  }

  private static List<Object[]> values(Client client) {
    List<String> columns = columns(client);
    return Inserts.sent(client.line.calls().get(0)).stream()
        .map(
            row ->
                columns.stream().map(row::get).map(one -> one == Row.NULL ? null : one).toArray())
        .toList();
  }

  private static VectorSchemaRoot batch(Client client, Engine engine) {
    var all = client.table().schema();
    client.skipUnless(
        columns(client).stream()
            .allMatch(
                name -> all.getFields().stream().anyMatch(one -> one.getName().equals(name))));
    RowBuffer rows =
        new RowBuffer(
            new org.apache.arrow.vector.types.pojo.Schema(
                columns(client).stream().map(all::findField).toList()),
            ZoneOffset.UTC);
    for (Object[] row : values(client)) {
      for (Object value : row) {
        rows.add(value);
      }
      rows.endRow();
    }
    return rows.toBatch(engine.allocator());
  }

  private static void tableInsert(Client client) {
    client.call(
        engine -> {
          try (VectorSchemaRoot batch = batch(client, engine);
              TableInsert insert = client.table().insert().ofColumns(columns(client))) {
            insert.add(batch);
            client.machines.stall(client.machine);
            insert.finish();
          }
        });
  }

  private static void insertForProducer(Client client) {
    ProducerSequence sequence = ProducerSequence.of(PRODUCER, 0, client.number("sequenceNumber"));
    client.call(
        engine -> {
          try (VectorSchemaRoot batch = batch(client, engine);
              StorageInsert insert = client.table().insert(InsertSettings.DEFAULT, sequence)) {
            insert.add(batch);
            insert.finish();
          }
        });
  }

  private static void insertAsync(Client client) {
    client.call(
        engine -> {
          try (VectorSchemaRoot batch = batch(client, engine)) {
            engine.asyncInserts().await(client.table().insertAsync(batch), Machines.TIMEOUT);
          }
        });
  }

  private static void insertBatch(Client client) {
    String marks = String.join(", ", Collections.nCopies(columns(client).size(), "?"));
    String text =
        "INSERT INTO %s (%s) VALUES (%s)"
            .formatted(client.get("table"), client.get("columns"), marks);
    client.call(
        engine -> {
          InsertBatch batch = client.session.prepare(text).batch();
          values(client).forEach(batch::add);
          batch.execute().close();
        });
  }

  static void appendUpserts(Client client) {
    // An upsert waits for mutations, and the appender's thread cannot finish the begun tasks.
    if (Machines.hasMutations(client.table())) {
      client.call(engine -> client.machines.finishTasks());
    }
    append(client, client.table().appender(columnsOf(client).withUpserts()));
  }

  private static void append(Client client, Appender appender) {
    client.call(
        engine -> {
          try (appender) {
            try {
              values(client).forEach(appender::append);
            } catch (RuntimeException e) {
              throw new Abandoned("an appender has refused one of its rows");
            }
            appender.flush();
          }
        });
  }

  private static void insertInTransaction(Client client) {
    client.skipUnless(client.session.transaction().isPresent());
    client.call(
        engine -> {
          try (VectorSchemaRoot batch = batch(client, engine)) {
            client.session.transaction().orElseThrow().insert(client.get("table"), batch);
          }
        });
  }

  private static void appendInTransaction(Client client) {
    client.skipUnless(client.session.transaction().isPresent());
    append(
        client,
        client
            .session
            .transaction()
            .orElseThrow()
            .appender(client.get("table"), columnsOf(client)));
  }

  private interface Commit {
    void run(PartImport parts) throws IOException;
  }

  private static void importParts(Client client, Commit commit) {
    client.call(
        engine -> {
          Path directory = Files.createTempDirectory("import");
          try (VectorSchemaRoot batch = batch(client, engine);
              PartImport parts = client.table().importParts(InsertSettings.DEFAULT);
              PartBuilder builder =
                  PartBuilder.open(
                      parts.recipe().definition(), new LocalDisk(directory), engine.allocator())) {
            builder.add(batch);
            for (WrittenPart part : builder.finish()) {
              parts.add(directory.resolve(part.name().text()));
            }
            client.machines.stall(client.machine);
            commit.run(parts);
          } finally {
            new LocalDisk(directory.getParent())
                .deleteRecursively(directory.getFileName().toString());
          }
        });
  }
}
