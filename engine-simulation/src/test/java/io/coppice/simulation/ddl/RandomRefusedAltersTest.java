package io.coppice.simulation.ddl;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Sweep;
import io.coppice.language.parse.Parser;
import io.coppice.simulation.SimReplica;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Random ALTERs of which a shard refuses some, beside inserts, restarts and new servers. */
@Tag("sweep")
@Tag("extended")
class RandomRefusedAltersTest {
  private static final int STEPS = 12;
  private static final List<String> NAMES = List.of("v", "w", "x", "y");
  private static final List<String> TYPES = List.of("Int32", "Int64", "Float64");

  private final List<String> history = new ArrayList<>();
  private final List<Row> rows = new ArrayList<>();
  private SplittableRandom random;
  private DatabaseWorld db;

  /** An acknowledged insert, without the columns that were dropped or renamed since. */
  private record Row(SimReplica machine, Map<String, String> values) {}

  static LongStream seeds() {
    return LongStream.range(0, Seeds.count(Sweep.size(1, 8))).map(i -> Seeds.seed() + i);
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void insertsKeepTheirValuesAndTheShardsCanBeRepaired(long seed) {
    random = new SplittableRandom(seed);
    try (DatabaseWorld world =
        new DatabaseWorld(seed, "max_retries_before_automatic_recovery = 1")) {
      db = world;
      db.sql(
          db.a,
          "CREATE TABLE u (k Int32, p Int64, q Int64, v Int32, w Int32) ENGINE = ReplicatedMergeTree ORDER BY k",
          "INSERT INTO u (p) VALUES (5000000000)");
      db.sql(db.c, "INSERT INTO u (q) VALUES (5000000000)");
      for (int step = 1; step <= STEPS; step++) {
        alter();
        changeServers(step);
        insert(anyServer());
      }
      repair();
      db.assertSame("after the repair");
      for (SimReplica machine : db.machines) {
        assertThat(isReported(machine)).isFalse();
        assertThat(insert(machine)).isTrue();
      }
      rows.forEach(this::assertKept);
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("-Dcoppice.seed=%s: %s after %s".formatted(seed, e, history), e);
    }
  }

  private <T> T any(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private SimReplica anyServer() {
    return any(db.machines.stream().filter(SimReplica::up).toList());
  }

  /** The columns and types in the database's definition. */
  private Map<String, String> columns() {
    Map<String, String> columns = new LinkedHashMap<>();
    Parser.createTable(
            db.world.keeper().get(DatabaseWorld.ROOT + "/metadata/u").orElseThrow().text())
        .columns()
        .forEach(column -> columns.put(column.name(), column.type().orElseThrow().text()));
    return columns;
  }

  private void alter() {
    SimReplica from = anyServer();
    Map<String, String> before = columns();
    String name = any(NAMES);
    String ifExists = any(List.of("", "IF EXISTS "));
    String command =
        switch (random.nextInt(before.containsKey(name) ? 5 : 12)) {
          case 0 -> "DROP COLUMN " + ifExists + name;
          case 1 -> "RENAME COLUMN " + ifExists + name + " TO " + any(NAMES);
          case 2, 3 -> "MODIFY COLUMN " + ifExists + name + " " + any(TYPES);
          default -> "ADD COLUMN " + ifExists.replace("IF", "IF NOT") + name + " " + any(TYPES);
        };
    if (command.startsWith("DROP") || command.startsWith("RENAME")) {
      rows.forEach(row -> row.values().remove(name));
    }
    String refused = ", MODIFY COLUMN " + (from.equals(db.c) ? "p" : "q") + " Int32";
    String undone = ", MODIFY COLUMN p Int64, MODIFY COLUMN q Int64";
    String commands = command + any(List.of("", refused, undone));
    history.add(from.name() + ": " + commands);
    try {
      db.cluster.submit(from, "ALTER TABLE r.u " + commands);
    } catch (EngineException e) {
      history.add(e.code().toString());
      assertThat(e.code().kind()).as("%s", e).isEqualTo(ErrorCode.Kind.USAGE);
    }
    db.machines.stream()
        .filter(SimReplica::up)
        .forEach(machine -> db.sql(machine, "SYSTEM SYNC DATABASE REPLICA r"));
    db.sql(anyServer(), "ALTER TABLE u DELETE WHERE k < 0");
    Map<String, String> after = columns();
    for (String word : commands.split("\\W+", -1)) {
      before.remove(word);
      after.remove(word);
    }
    assertThat(after).as("the columns that the ALTER does not name").isEqualTo(before);
  }

  private void changeServers(int step) {
    if (step == STEPS / 3 || step == 2 * STEPS / 3) {
      history.add("d" + step + " joins");
      SimReplica joining = db.add("d" + step, step == STEPS / 3 ? 1 : 3);
      db.cluster.sql(joining, DatabaseWorld.CREATE, "SYSTEM SYNC DATABASE REPLICA r");
    } else if (random.nextInt(3) == 0) {
      history.add(db.b.up() ? "b stops" : "b starts");
      if (db.b.up()) {
        db.takeAway(db.b);
      } else {
        db.cluster.restart(db.b);
      }
    }
  }

  /** Inserts a row that needs the database's types; false if the table refuses it. */
  private boolean insert(SimReplica machine) {
    Map<String, String> values = new LinkedHashMap<>();
    Map<String, String> endings = Map.of("Int32", "", "Int64", "000000000", "Float64", ".5");
    columns()
        .forEach(
            (name, type) ->
                values.put(
                    name,
                    (10 * history.size() + values.size())
                        + (NAMES.contains(name) ? endings.get(type) : "")));
    history.add(machine.name() + " inserts");
    String data =
        isReported(machine)
            ? values.entrySet().stream()
                .map(value -> '"' + value.getKey() + "\": " + value.getValue())
                .collect(Collectors.joining(", ", "FORMAT JSONEachRow {", "}"))
            : "SELECT " + String.join(", ", values.values());
    try {
      db.sql(machine, "INSERT INTO u " + data);
    } catch (EngineException e) {
      assertThat(e.code()).as("%s", e).isEqualTo(ErrorCode.TABLE_IS_READ_ONLY);
      assertThat(isReported(machine)).as("%s", e).isTrue();
      return false;
    }
    Row row = new Row(machine, new HashMap<>(values));
    assertKept(row);
    return rows.add(row);
  }

  private void assertKept(Row row) {
    String condition =
        row.values().entrySet().stream().map(Object::toString).collect(Collectors.joining(" AND "));
    assertThat(db.sql(row.machine(), "SELECT count() FROM u WHERE " + condition))
        .as(condition)
        .containsExactly("1");
  }

  private boolean isReported(SimReplica machine) {
    return !db.sql(machine, "SYSTEM SYNC DATABASE REPLICA r", RefusedAltersTest.PROBLEMS).isEmpty();
  }

  /** Gives all shards the same columns, with a type that holds every value. */
  private void repair() {
    db.converge();
    SimReplica from = any(db.machines.stream().filter(one -> !isReported(one)).toList());
    history.add(from.name() + " repairs");
    List<String> added = new ArrayList<>(List.of("MODIFY COLUMN p Int64, MODIFY COLUMN q Int64"));
    List<String> placed = new ArrayList<>();
    for (String name : NAMES) {
      added.add("ADD COLUMN IF NOT EXISTS " + name + " Float64");
      placed.add("MODIFY COLUMN " + name + " Float64 AFTER q");
    }
    db.sql(
        from,
        "ALTER TABLE u " + String.join(", ", added),
        "ALTER TABLE u " + String.join(", ", placed));
  }
}
