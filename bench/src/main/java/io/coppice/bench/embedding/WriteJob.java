package io.coppice.bench.embedding;

import io.coppice.bench.embedding.Database.Client;
import java.sql.SQLException;
import java.time.LocalDateTime;
import java.util.Collections;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** One operation of an application on the tables of a {@link Database}. */
@SuppressWarnings("ImmutableEnumChecker") // the operations have no state
enum WriteJob {
  INSERT("insert one row", WriteJob::insertLog),
  INSERT_THREADS("insert one row, from four threads", WriteJob::insertLog),
  INSERT_KEY("insert one row with a growing key", WriteJob::insertOrder),
  INSERT_KEY_THREADS("insert one row with a key, from four threads", WriteJob::insertOrder),
  INSERT_RANDOM(
      "insert one random key",
      client -> client.update("INSERT INTO stock VALUES (?, 1, 'new')", client.newItem())),
  INSERT_MANY(
      "insert 100 random keys",
      client ->
          client.update(
              "INSERT INTO stock VALUES " + hundred("(?, 1, 'new')"), hundred(client::newItem))),
  INSERT_TABLES(
      "insert into two tables in a transaction",
      client ->
          client.transaction(
              () -> {
                insertOrder(client);
                insertLog(client);
              })),
  UPDATE("update one row by its key", WriteJob::updateItem),
  UPDATE_TEXT(
      "update a text by its key",
      client -> client.update("UPDATE stock SET name = ? WHERE item = ?", "sold", client.item())),
  UPDATE_RANGE(
      "update 100 neighbouring rows",
      client -> {
        long first = client.item();
        client.update(
            "UPDATE stock SET amount = 0 WHERE item >= ? AND item < ?", first, first + 200);
      }),
  UPDATE_BATCH(
      "a batch of 200 updates by key",
      client ->
          client.transaction(
              () ->
                  client.batch(
                      "UPDATE stock SET amount = ? WHERE item = ?",
                      200,
                      i -> List.of((long) i, client.item())))),
  DELETE(
      "delete one row by its key",
      client -> client.update("DELETE FROM stock WHERE item = ?", client.item())),
  TRANSFER("move an amount between two rows", WriteJob::transfer),
  TRANSFER_THREADS("move an amount, from four threads", WriteJob::transfer),
  READ(
      "read one row after an update",
      WriteJob::updateItem,
      client -> client.query("SELECT amount FROM stock WHERE item = ?", client.item())),
  SUM(
      "a sum after an update",
      WriteJob::updateItem,
      client -> client.query("SELECT sum(amount) FROM stock")),
  SUM_FINAL(
      "a sum with FINAL after small upserts",
      client ->
          client.update(
              (client.isCoppice() ? "INSERT" : "INSERT OR REPLACE") + " INTO latest VALUES (?, 1)",
              client.random(2)),
      client ->
          client.query("SELECT sum(amount) FROM latest" + (client.isCoppice() ? " FINAL" : ""))),
  UPSERT(
      "upsert one row",
      client ->
          client.update(
              "INSERT INTO stock VALUES (?, 1, 'new') " + Texts.ADD_AMOUNT, client.item())),
  UPSERT_MANY(
      "upsert 100 random keys, half of them new",
      client -> {
        long first = client.item();
        client.update(
            "INSERT INTO stock VALUES " + hundred("(?, 1, 'new')") + " " + Texts.ADD_AMOUNT,
            Stream.iterate(0L, i -> i + 1)
                .limit(100)
                .map(i -> i % 2 == 0 ? client.scattered(first, i) : client.newItem())
                .toArray());
      }),
  IGNORE(
      "insert one row unless its key exists",
      client ->
          client.update(
              "INSERT INTO stock VALUES (?, 1, 'new') ON CONFLICT DO NOTHING",
              client.serial() % 2 == 0 ? client.item() : client.newItem())),
  UPDATE_ALL(
      "update all of 100,000 rows",
      client -> client.update("UPDATE accounts SET balance = balance + 1"));

  /** The constants of an enum cannot refer to its own static fields. */
  private static final class Texts {
    static final String ADD_AMOUNT =
        "ON CONFLICT (item) DO UPDATE SET amount = stock.amount + excluded.amount";

    private Texts() {}
  }

  private interface Operation {
    void run(Client client) throws SQLException;
  }

  final String title;
  private final Operation untimed;
  private final Operation timed;

  WriteJob(String title, Operation timed) {
    this(title, client -> {}, timed);
  }

  WriteJob(String title, Operation untimed, Operation timed) {
    this.title = title;
    this.untimed = untimed;
    this.timed = timed;
  }

  boolean isConcurrent() {
    return title.endsWith("four threads");
  }

  /** Does what comes before each operation, and is not measured. */
  void prepare(Client client) throws SQLException {
    untimed.run(client);
  }

  void run(Client client) throws SQLException {
    timed.run(client);
  }

  private static String hundred(String row) {
    return String.join(", ", Collections.nCopies(100, row));
  }

  private static Object[] hundred(Supplier<Object> value) {
    return Stream.generate(value).limit(100).toArray();
  }

  private static void insertLog(Client client) throws SQLException {
    long id = client.serial();
    client.update(
        "INSERT INTO log VALUES (?, ?, ?)",
        id,
        LocalDateTime.of(2025, 1, 1, 0, 0).plusSeconds(id),
        "event " + id);
  }

  private static void insertOrder(Client client) throws SQLException {
    client.update("INSERT INTO orders VALUES (?, ?, 1)", client.serial(), client.item());
  }

  private static void updateItem(Client client) throws SQLException {
    client.update("UPDATE stock SET amount = amount + 1 WHERE item = ?", client.item());
  }

  private static void transfer(Client client) throws SQLException {
    long from = client.random(20);
    long to = client.random(20);
    client.transaction(
        () -> {
          client.update("UPDATE accounts SET balance = balance - 1 WHERE id = ?", from);
          client.update("UPDATE accounts SET balance = balance + 1 WHERE id = ?", to);
        });
  }
}
