package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.sim.SimDisk;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A part keeps the inserted values of a column that became MATERIALIZED later, on every route. */
@Tag("extended")
class StoredValuesOfMovedPartsTest extends TwoReplicas {
  private static final String PLAIN = "MergeTree";
  private static final String REPLICATED = "ReplicatedMergeTree('/{table}', '{replica}')";

  /** How the part of t gets into u. */
  enum Route {
    COPY("ALTER TABLE u ATTACH PARTITION 0 FROM t"),
    REPLACE("ALTER TABLE u REPLACE PARTITION 0 FROM t"),
    MOVE("ALTER TABLE t MOVE PARTITION 0 TO TABLE u"),
    RESTORE("BACKUP TABLE t TO Disk('b', 'one');" + "RESTORE TABLE t AS u FROM Disk('b', 'one')");

    final String statements;

    Route(String statements) {
      this.statements = statements;
    }
  }

  static Stream<Arguments> routes() {
    return Stream.of(PLAIN, REPLICATED)
        .flatMap(engine -> Arrays.stream(Route.values()).map(route -> Arguments.of(engine, route)));
  }

  @ParameterizedTest
  @MethodSource("routes")
  void storingTheDefaultOfTheSourceRecomputesNoOtherColumn(String engine, Route route) {
    createOnA("t", "x Int32", engine);
    a.sql("INSERT INTO t VALUES (0, 3)");
    a.sql("ALTER TABLE t ADD COLUMN d Int32 DEFAULT 5");
    a.sql("ALTER TABLE t MODIFY COLUMN x MATERIALIZED d + 1");
    createOnA("u", "x Int32 MATERIALIZED d + 1, d Int32 DEFAULT 7", engine);
    Destinations places = Destinations.NONE.withDisk("b", new SimDisk(0));
    a.engine().backups().configure(a.engine().backups().config().withDestinations(places));

    List.of(route.statements.split(";")).forEach(a::sql);

    assertThat(a.sql("SELECT x, d FROM u")).containsExactly("3\t5");
  }

  @ParameterizedTest
  @ValueSource(strings = {PLAIN, REPLICATED})
  void attachRecomputesWhatTheAlterDid(String engine) {
    createOnA(
        "t",
        "x Int32, n Int32 ALIAS 1, c Int32 MATERIALIZED b + 10, b Int32 MATERIALIZED n + 1",
        engine);
    a.sql("INSERT INTO t VALUES (0, 3)");
    a.sql("ALTER TABLE t DETACH PARTITION 0");
    a.sql("ALTER TABLE t MODIFY COLUMN n ALIAS 7");
    a.sql("ALTER TABLE t MODIFY COLUMN x MATERIALIZED b + 100");

    a.sql("ALTER TABLE t ATTACH PARTITION 0");

    assertThat(a.sql("SELECT x, b, c FROM t")).containsExactly("3\t8\t18");
  }

  private void createOnA(String name, String columns, String engine) {
    a.sql(
        "CREATE TABLE %s (p UInt8, %s) ENGINE = %s PARTITION BY p ORDER BY p"
            .formatted(name, columns, engine.replace("{table}", name)));
  }
}
