package io.coppice.simulation.size;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.coordination.Coordinator;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;

/** Walks the statements and background tasks of two replicas at one size, and notes each cost. */
final class ReplicaWalk implements AutoCloseable {
  /** What there are many of. */
  enum Many {
    TABLES,
    PARTITIONS,
    PARTS
  }

  /** How the job of a step grows with the size. */
  enum Job {
    /** There is none. */
    NONE,
    /** It stays the same. */
    SAME,
    /** It takes the same requests, but looks at the name of each part, partition or id. */
    LISTS,
    /** It is in proportion. */
    EACH
  }

  record Step(Job job, Meter.Cost cost) {}

  private final SimWorld world = new SimWorld(1);
  private final Meter meter = new Meter();
  private final Map<String, Step> steps = new LinkedHashMap<>();
  private final UnaryOperator<Coordinator> fault;
  private final Many many;
  private final int size;
  private final SimReplica a;
  private final SimReplica b;

  ReplicaWalk(Many many, int size, UnaryOperator<Coordinator> fault) {
    this.many = many;
    this.size = size;
    this.fault = fault;
    world.setWeather(new Weather(0, 0, 0, 0));
    world.checkEachStep(false);
    a = add("a");
    b = add("b");
    world.everywhere(create("t"));
    for (int i = 0; many == Many.TABLES && i < size; i++) {
      a.sql(create("other" + i));
      a.sql("INSERT INTO other" + i + " VALUES (0, 0, 0)");
    }
    world.run(Duration.ofSeconds(2));
    // These parts are too large for background merges, unlike those that the steps insert.
    step(
        "fill",
        ofRows(Job.EACH),
        () -> {
          for (int i = 0; i < partCount(); i++) {
            a.sql(
                "INSERT INTO t SELECT %s, cityHash64(number, %s), 0 FROM numbers(400)"
                    .formatted(many == Many.PARTS ? 10 : 10 + i, i));
          }
        });
    step("cleanup of the log", Job.EACH, () -> world.run(Duration.ofMinutes(2)));
  }

  private int partCount() {
    return many == Many.TABLES ? 2 : size;
  }

  private SimReplica add(String name) {
    return world.add(name, config -> config, session -> fault.apply(meter.around(session)));
  }

  private static String create(String table) {
    return "CREATE TABLE %s (p UInt32, x UInt64, v Int32) ENGINE = ReplicatedMergeTree('/%s', '{replica}') PARTITION BY p ORDER BY x SETTINGS max_bytes_to_merge_at_max_space_in_pool = 6000, max_bytes_to_merge_at_min_space_in_pool = 6000"
        .formatted(table, table);
  }

  /** The job of a step that concerns one table. */
  private Job ofRows(Job job) {
    return many == Many.TABLES ? Job.SAME : job;
  }

  /** The job of a step that concerns all tables. */
  private Job ofTables() {
    return many == Many.TABLES ? Job.EACH : Job.LISTS;
  }

  ReplicaWalk mergesAndMutations() {
    sql("insert and fetch", Job.SAME, "INSERT INTO t VALUES (1, 0, 0)");
    step(
        "inserts and their merges",
        Job.SAME,
        () -> IntStream.range(1, 8).forEach(x -> a.sql("INSERT INTO t VALUES (1, " + x + ", 0)")));
    assertThat(b.parts("t")).hasSizeBetween(partCount() + 1, partCount() + 4);
    sql("OPTIMIZE of a partition", Job.SAME, "OPTIMIZE TABLE t PARTITION 1 FINAL");
    sql("second insert", Job.SAME, "INSERT INTO t VALUES (1, 8, 0)");
    sql("OPTIMIZE", ofRows(Job.LISTS), "OPTIMIZE TABLE t");
    sql("DELETE of one row", ofRows(Job.LISTS), "DELETE FROM t WHERE p = 1 AND x = 3");
    sql("UPDATE of all rows", ofRows(Job.EACH), "ALTER TABLE t UPDATE v = 1 WHERE v = 0");
    assertThat(b.sql("SELECT sum(v) FROM t"))
        .containsExactly(Integer.toString(400 * partCount() + 8));
    return this;
  }

  ReplicaWalk theRest() {
    sql("ADD COLUMN", ofRows(Job.LISTS), "ALTER TABLE t ADD COLUMN w Int8");
    step(
        "CREATE",
        Job.SAME,
        () -> world.everywhere(create("u").replace("v Int32", "v Int32, w Int8")));
    step("cleanup of old parts", Job.LISTS, () -> world.run(Duration.ofMinutes(12)));
    step("idle with ids", Job.NONE, () -> world.run(Duration.ofMinutes(30)));
    sql("DETACH PARTITION", ofRows(Job.LISTS), "ALTER TABLE t DETACH PARTITION 1");
    sql("ATTACH PARTITION", ofRows(Job.LISTS), "ALTER TABLE t ATTACH PARTITION 1");
    sql("MOVE PARTITION", ofRows(Job.LISTS), "ALTER TABLE t MOVE PARTITION 1 TO TABLE u");
    sql("REPLACE PARTITION", ofRows(Job.LISTS), "ALTER TABLE t REPLACE PARTITION 1 FROM u");
    sql("DROP PART", ofRows(Job.LISTS), "ALTER TABLE t DROP PART '" + a.parts("t").get(0) + "'");
    sql("DROP PARTITION", ofRows(Job.LISTS), "ALTER TABLE t DROP PARTITION 1");
    step("cleanup of ids", Job.EACH, () -> world.run(Duration.ofMinutes(70)));
    assertThat(world.keeper().paths()).noneMatch(path -> path.contains("/deduplication_hashes/"));
    step("idle", Job.NONE, () -> world.run(Duration.ofHours(2)));
    step("stop", ofTables(), a::stop);
    step("start", ofTables(), a::start);
    step("recovery", ofTables(), () -> a.ensemble().expireSession());
    SimReplica c = add("c");
    step(
        "new replica",
        ofRows(Job.EACH),
        () -> c.sql(create("t").replace("v Int32", "v Int32, w Int8")));
    assertThat(c.parts("t")).hasSize(partCount());
    step("DROP TABLE", ofRows(Job.EACH), () -> c.sql("DROP TABLE t SYNC"));
    sql("OPTIMIZE FINAL", ofRows(Job.EACH), "OPTIMIZE TABLE t FINAL SETTINGS alter_sync = 2");
    sql("TRUNCATE", ofRows(Job.EACH), "TRUNCATE TABLE t SETTINGS alter_sync = 2");
    assertThat(b.parts("t")).isEmpty();
    return this;
  }

  private void sql(String name, Job job, String statement) {
    step(name, job, () -> a.sql(statement));
  }

  /** Requests take no time here, so two seconds are enough for all that a step sets off. */
  private void step(String name, Job job, Runnable work) {
    steps.put(
        name,
        new Step(
            job,
            meter.of(
                () -> {
                  work.run();
                  world.run(Duration.ofSeconds(2));
                })));
    long before = world.time().monotonicNanos();
    world.settle();
    assertThat(world.time().monotonicNanos())
        .as("%s was measured to its end", name)
        .isEqualTo(before);
  }

  Map<String, Step> steps() {
    return steps;
  }

  @Override
  public void close() {
    world.close();
  }
}
