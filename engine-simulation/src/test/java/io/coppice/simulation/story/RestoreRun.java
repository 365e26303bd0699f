package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.tree.ZnodeTree;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import io.coppice.simulation.Weather;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * One seed of {@link TransactionSimulationTest}. Transactions connect t with u, and u with v, while
 * replicas lag. Then ZooKeeper loses all znodes or those of one table, or comes back from a copy.
 * Operators restore the tables in any order, one by one or at once and among faults. Until they
 * force a restore, no read may have a part of a transaction.
 */
final class RestoreRun {
  private static final List<String> TABLES = List.of("t", "u", "v");

  /** The tables of a transaction, one letter for each of its parts. */
  private static final List<String> SHAPES = List.of("ttu", "uv", "tt");

  private static final Set<ErrorCode> REFUSALS =
      Set.of(
          ErrorCode.BAD_ARGUMENTS,
          ErrorCode.CANNOT_RESTORE_TABLE,
          ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
          ErrorCode.UNFINISHED,
          ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION);

  private static final Pattern ADVICE =
      Pattern.compile(
          "restored from replica (\\w+),.* run (SYSTEM DROP REPLICA .*) there and try again");

  private final SimWorld world;
  private final List<SimReplica> machines;
  private final Map<Integer, String> shapes = new TreeMap<>();
  private final Set<Integer> committed = new HashSet<>();
  private final Set<SimReplica> restarting = new HashSet<>();
  private boolean reading = true;

  /** Which replicas lag when the znodes are lost. */
  private enum Lag {
    NONE,
    /** Only machine a has read its logs since the copy was made. */
    SINCE_THE_COPY,
    ANY
  }

  RestoreRun(SimWorld world, UnaryOperator<Coordinator> sessions) {
    this.world = world;
    machines =
        Stream.of("a", "b", "c").map(name -> world.add(name, same -> same, sessions)).toList();
    for (String table : TABLES) {
      world.everywhere(
          "CREATE TABLE %1$s (p UInt8, k Int32) ENGINE = ReplicatedMergeTree('/%1$s', '{replica}') PARTITION BY p ORDER BY k"
              .formatted(table));
    }
  }

  private <T> T any(List<T> all) {
    return SeededRuns.any(world, all);
  }

  private int below(int limit) {
    return world.random().nextInt(limit);
  }

  void play() {
    Lag lag = any(List.of(Lag.NONE, Lag.SINCE_THE_COPY, Lag.SINCE_THE_COPY, Lag.ANY));
    boolean lagging = lag != Lag.NONE;
    boolean setBack = below(5) < 2;
    ZnodeTree copy = write(lag);
    List<SimWorld.Task<Boolean>> readers =
        machines.stream().map(machine -> world.begin(() -> keepReading(machine))).toList();
    lose(copy, setBack);
    if (below(2) == 0) {
      restoreAmongFaults(lagging);
    } else {
      restoreInTurn(lagging);
    }
    for (int round = 0; round < 3; round++) {
      machines.forEach(machine -> TABLES.forEach(table -> restore(machine, table)));
    }
    if (setBack && !lagging) {
      machines.forEach(machine -> TABLES.forEach(table -> followAdvice(machine, table)));
    }
    world.run(Duration.ofSeconds(10));
    reading = false;
    readers.forEach(SimWorld.Task::join);
    if (!lagging) {
      world.check();
      for (SimReplica machine : machines) {
        assertThat(read(machine, TABLES)).as("transactions of %s", machine).contains(committed);
      }
    } else if (!setBack) { // else each side may have rows, and the operator must drop one
      forceTheRest();
    }
  }

  /** Returns a copy of ZooKeeper from some moment. */
  private ZnodeTree write(Lag lag) {
    if (lag == Lag.SINCE_THE_COPY) {
      for (int step = below(3); step > 0; step--) {
        transact(any(machines));
      }
      machines.get(0).sql("INSERT INTO %s VALUES (0, -1)".formatted(any(TABLES)));
      world.settle();
      ZnodeTree copy = world.keeper().copy();
      machines.subList(1, 3).forEach(one -> one.sql("SYSTEM STOP PULLING REPLICATION LOG"));
      for (int step = 2 + below(3); step > 0; step--) {
        transact(machines.get(0));
      }
      return copy;
    }
    ZnodeTree copy = world.keeper().copy();
    for (int step = 3 + below(8); step > 0; step--) {
      if (lag == Lag.ANY && below(2) == 0) {
        attempt(
            any(machines),
            "SYSTEM STOP "
                + any(
                    List.of(
                        "FETCHES " + any(TABLES),
                        "PULLING REPLICATION LOG " + any(TABLES),
                        "PULLING REPLICATION LOG",
                        "PULLING REPLICATION LOG")));
      }
      if (below(5) == 0) {
        attempt(any(machines), "INSERT INTO %s VALUES (0, %s)".formatted(any(TABLES), -step));
      }
      transact(below(3) == 0 ? any(machines) : machines.get(0));
      world.run(Duration.ofMillis(below(1 << below(11))));
      if (below(4) == 0) {
        copy = world.keeper().copy();
      }
    }
    if (lag == Lag.NONE) {
      world.settle();
    }
    return copy;
  }

  private void lose(ZnodeTree copy, boolean setBack) {
    if (setBack) {
      world.restoreZnodes(copy);
    } else if (below(3) > 0) {
      world.loseZnodes();
    } else {
      String root = "/" + any(TABLES) + "/";
      machines.forEach(SimReplica::stop);
      world.keeper().paths().stream()
          .filter(path -> (path + "/").startsWith(root))
          .sorted(Comparator.reverseOrder())
          .forEach(path -> world.keeper().apply(Op.delete(path)));
      machines.forEach(SimReplica::start);
    }
    world.run(Duration.ofSeconds(60));
    for (SimReplica machine : machines) {
      attempt(machine, "SYSTEM START PULLING REPLICATION LOG");
      attempt(machine, "SYSTEM START FETCHES");
    }
  }

  /** One operator, after each of whose statements the replicas have time to catch up. */
  private void restoreInTurn(boolean lagging) {
    for (int step = 0; step < 12; step++) {
      restore(any(machines), any(TABLES));
      if (lagging && below(6) == 0) {
        transact(any(machines));
      }
      world.run(Duration.ofSeconds(2));
      for (SimReplica machine : machines) {
        read(machine, List.of("t", "u"));
        read(machine, List.of("u", "v"));
      }
    }
  }

  private void restoreAmongFaults(boolean lagging) {
    world.setWeather(new Weather(0.3, 0.1, 0.002 * below(4), 0.2));
    List<SimWorld.Task<Boolean>> work = new ArrayList<>();
    for (SimReplica machine : machines) {
      work.add(SeededRuns.repeat(world, 4, () -> restore(machine, any(TABLES))));
      work.add(SeededRuns.repeat(world, 2, () -> restore(machine, any(TABLES))));
    }
    work.add(SeededRuns.repeat(world, below(3), this::cutPower));
    if (lagging && below(2) == 0) {
      work.add(SeededRuns.repeat(world, 6, () -> transact(any(machines))));
    }
    if (lagging && below(4) == 0) {
      work.add(SeededRuns.repeat(world, 1, world::loseZnodes));
    }
    work.forEach(SimWorld.Task::join);
    world.setWeather(Weather.CALM);
    world.run(Weather.LONGEST_LINGER.multipliedBy(2));
  }

  private void cutPower() {
    SimReplica machine = any(machines);
    if (restarting.add(machine)) {
      SeededRuns.cutPower(world, machine, 200);
      restarting.remove(machine);
    }
  }

  private void restore(SimReplica machine, String table) {
    attempt(machine, "SYSTEM RESTORE REPLICA " + table);
    read(machine, TABLES);
  }

  /**
   * The copy may lack only this replica's fetches, so that the first one has nothing to restore.
   */
  private void followAdvice(SimReplica machine, String table) {
    try {
      machine.sql("SYSTEM RESTORE REPLICA " + table);
    } catch (EngineException e) {
      requireExpected(e);
      Matcher advice = ADVICE.matcher(e.getMessage());
      if (advice.find()) {
        machines.stream()
            .filter(first -> first.name().equals(advice.group(1)))
            .forEach(first -> first.sql(advice.group(2)));
        restore(machine, table);
      }
    }
  }

  /** Whatever was refused, the setting brings all tables back. */
  private void forceTheRest() {
    for (SimReplica machine : machines) {
      for (String table : TABLES) {
        try (SimClient client = machine.connect()) {
          client.sql("SET coppice_allow_row_loss = 1");
          client.sql("SYSTEM RESTORE REPLICA " + table);
        } catch (EngineException e) {
          requireExpected(e);
        }
      }
    }
    world.check();
    world.run(Duration.ofSeconds(5));
    List<String> rows = machines.get(0).sql(allRowsOf(TABLES));
    machines.forEach(
        machine ->
            assertThat(machine.sql(allRowsOf(TABLES))).containsExactlyInAnyOrderElementsOf(rows));
  }

  private void transact(SimReplica machine) {
    int key = shapes.size();
    String shape = any(SHAPES);
    shapes.put(key, shape);
    try (SimClient client = machine.connect()) {
      List<String> inserts = new ArrayList<>();
      for (int i = 0; i < shape.length(); i++) {
        inserts.add("INSERT INTO %s VALUES (%s, %s)".formatted(shape.charAt(i), i % 2, key));
      }
      client.transaction(inserts);
      committed.add(key);
    } catch (EngineException e) {
      requireExpected(e);
    }
  }

  private boolean keepReading(SimReplica machine) {
    while (reading) {
      String left = any(TABLES);
      read(
          machine,
          below(2) == 0 ? TABLES : TABLES.stream().filter(one -> !one.equals(left)).toList());
      world.run(Duration.ofMillis(20 + below(1 << (8 + below(8)))));
    }
    return true;
  }

  private static String allRowsOf(List<String> tables) {
    return tables.stream()
        .map("SELECT k, '%1$s' FROM %1$s WHERE k >= 0"::formatted)
        .collect(Collectors.joining(" UNION ALL "));
  }

  /** The transactions that some tables show, each of which must be whole. Empty if refused. */
  private Optional<Set<Integer>> read(SimReplica machine, List<String> tables) {
    Map<Integer, String> found = new TreeMap<>();
    try {
      machine.sql(allRowsOf(tables)).stream()
          .sorted()
          .map(row -> row.split("\t", -1))
          .forEach(row -> found.merge(Integer.valueOf(row[0]), row[1], String::concat));
    } catch (EngineException e) {
      requireExpected(e);
      return Optional.empty();
    }
    found.forEach(
        (key, parts) ->
            assertThat(parts)
                .as("%s shows %s, %d", machine, TransactionRun.TORN, key)
                .isEqualTo(shapes.get(key).replaceAll("[^" + String.join("", tables) + "]", "")));
    return Optional.of(found.keySet());
  }

  private void attempt(SimReplica machine, String statement) {
    try {
      machine.sql(statement);
    } catch (EngineException e) {
      requireExpected(e);
    }
  }

  private static void requireExpected(EngineException e) {
    if (e.code().retry() == ErrorCode.Retry.NEVER && !REFUSALS.contains(e.code())) {
      throw e;
    }
  }
}
