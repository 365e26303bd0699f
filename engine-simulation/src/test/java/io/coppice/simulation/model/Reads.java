package io.coppice.simulation.model;

import io.coppice.base.error.EngineException;
import io.coppice.engine.Table;
import io.coppice.engine.backup.UnfinishedRestores;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.query.Session;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.model.Model.Outcome;
import io.coppice.simulation.model.ModelRun.OpenTransaction;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Reads every table on every machine and in every transaction, and compares it with the model. */
final class Reads {
  /** The copy that a RESTORE makes on one machine only. */
  static final String COPY = "r";

  private static final List<String> TABLES = List.of("t", "u", State.TARGET, COPY);

  private final ModelRun run;
  private final Machines machines;
  private final Routes routes;
  private final RecentRows recent = new RecentRows();
  private final Map<CreateTable, Schema> schemas = new IdentityHashMap<>();

  private final Map<String, LastRead> lastReads = new HashMap<>();

  private boolean settled;

  /** Reading takes most of a run's time, so a table is not read again while its parts stay. */
  private record LastRead(List<Object> version, List<Map<String, Long>> rows) {}

  Reads(ModelRun run, boolean everyRoute) {
    this.run = run;
    this.machines = run.machines;
    this.routes = new Routes(everyRoute);
  }

  /** Whether no machine had pending work at the last check. */
  boolean isSettled() {
    return settled;
  }

  void check(Line line) {
    recent.add(line, run.model.states());
    if (machines.kind.replicated() && run.lines.stream().anyMatch(one -> one.has("COMMIT"))) {
      lastReads.clear(); // a replica reveals the parts of a transaction when it has them all
    }
    Map<SimReplica, Boolean> current = new HashMap<>();
    machines.all.forEach(machine -> current.put(machine, run.isCurrent(machine)));
    settled = !current.containsValue(false) && machines.detachedTables.isEmpty();
    // A commit counts as earlier than the merges since its snapshot, so it needs all states.
    boolean narrows = settled && run.transactions.isEmpty() && !machines.stalled();
    for (SimReplica machine : machines.world.running()) {
      if (machine.up()) { // it can crash while another is read
        check(line, machine, current.get(machine), narrows);
      }
      if (narrows) { // a read takes time, in which merges go on
        long now = machines.nowSeconds();
        run.model.change(state -> state.runBackgroundWork(now));
      }
    }
    for (Map.Entry<Integer, OpenTransaction> open : List.copyOf(run.transactions.entrySet())) {
      if (run.isFree(open.getKey()) && open.getValue().client.machine.up()) {
        check(open.getKey(), open.getValue());
      }
    }
    if (narrows) {
      if (run.isAtRest() || !machines.kind.replicated()) {
        TABLES.forEach(this::checkRestores);
      }
      long now = machines.nowSeconds();
      run.model.change(state -> state.runBackgroundWork(now));
      recent.reset(run.model.states());
    }
  }

  Optional<Schema> schema(SimReplica machine, String table) {
    return table.isEmpty()
        ? Optional.empty()
        : machine.engine().findTable(TableName.of("default", table)).map(this::schema);
  }

  private Schema schema(Table table) {
    return schemas.computeIfAbsent(table.create(), Schema::of);
  }

  private static String fullQuery(String name, Schema schema) {
    return "SELECT " + String.join(", ", schema.fields().keySet()) + " FROM " + name;
  }

  private void check(Line line, SimReplica machine, boolean current, boolean narrows) {
    Session session = new Session(machine.engine());
    Map<String, List<Map<String, Long>>> all = new TreeMap<>();
    boolean refused = false;
    for (String name : TABLES) {
      String where = name + " on " + machine;
      Optional<Table> table = machine.engine().findTable(TableName.of("default", name));
      if (table.isEmpty()) {
        if (run.isAlone()
            && !machines.detachedTables.contains(List.of(machine.name(), name))
            && (!name.equals(COPY) || machine == machines.all.get(0))) {
          require(where, state -> Impossible.unless(!state.tables.containsKey(name), "it is gone"));
        }
        continue;
      }
      Schema schema = schema(table.get());
      try {
        Object parts = table.get().activeParts();
        List<Object> version = List.of(machine.engine(), schema, parts, current);
        LastRead last = lastReads.get(where);
        boolean again =
            last == null
                || !last.version().equals(version)
                || run.isAtRest()
                || (name.equals(line.get("table")) && machine.name().equals(line.machine()));
        List<Map<String, Long>> rows =
            again
                ? machine.call(
                    Machines.TIMEOUT, engine -> Client.rows(session, fullQuery(name, schema)))
                : last.rows();
        lastReads.put(where, new LastRead(version, rows));
        if (current) {
          require(where, state -> compare(state.table(name), schema, rows, narrows));
        } else {
          recent.check(where, name, rows, !machines.newReplicas.contains(machine));
        }
        all.put(name, rows);
        if (again && !rows.isEmpty()) {
          try {
            routes.compare(machine, session, table.get(), schema, rows, run.isEnding());
          } catch (Finding e) {
            // A machine with pending work can get other parts between two reads.
            if (current || parts.equals(table.get().activeParts())) {
              throw e;
            }
          }
        }
      } catch (EngineException e) {
        lastReads.remove(where);
        refused = true;
        if (machine.up() && !Refusals.mayFailRead(e, current && run.isAtRest())) {
          throw new Finding(Finding.Kind.FAILED_READ, where + ": " + Refusals.text(e), e);
        }
      }
      if (!machine.up()) {
        return;
      }
    }
    if (current && !refused && machines.detachedTables.isEmpty()) {
      machines.newReplicas.remove(machine);
    }
    if (!machines.newReplicas.contains(machine)) {
      recent.checkAtomic(machine.name(), all);
    }
  }

  /**
   * The status tells a client whether its RESTORE is unfinished. A replica keeps its own record of
   * one that another replica has finished.
   */
  private void checkRestores(String name) {
    List<ModelRun.Past> restores =
        run.history.stream()
            .filter(past -> past.line().has(BackupActions.RESTORES + "|ABANDON RESTORE"))
            .toList();
    if (restores.isEmpty() || !machines.all.stream().allMatch(SimReplica::up)) {
      return;
    }
    boolean listed =
        machines.all.stream()
            .anyMatch(
                machine ->
                    !BackupActions.starts(machine, name, UnfinishedRestores.State.INTERRUPTED)
                        .isEmpty());
    boolean repeated =
        restores.stream().filter(past -> past.outcome() != Outcome.ACKNOWLEDGED).count() > 1
            || restores.get(restores.size() - 1).outcome() == Outcome.ACKNOWLEDGED;
    if (!listed || !machines.kind.replicated() || !repeated) {
      require(
          name,
          state ->
              Impossible.unless(
                  !state.tables.containsKey(name) || listed != state.table(name).restores.isEmpty(),
                  listed ? "it has an unfinished RESTORE" : "it knows of no unfinished RESTORE"));
    }
  }

  private static void compare(
      ModelTable table, Schema schema, List<Map<String, Long>> rows, boolean narrows) {
    if (!table.schema.equals(schema)) {
      Impossible.unless(false, "its definition is " + schema + ", expected " + table.schema);
    }
    table.observe(rows, narrows);
  }

  private void require(String where, Consumer<State> check) {
    try {
      run.model.change(check);
    } catch (Impossible e) {
      throw new Finding(Finding.Kind.WRONG_ROWS, where + ": " + e.getMessage());
    }
  }

  /** A transaction reads its snapshot and its own writes, or is refused. */
  private void check(int bit, OpenTransaction open) {
    State view = run.model.states().get(0).transactions.get(bit).view();
    for (String name : view.tables.keySet()) {
      String where = name + " in the transaction of " + open.client.machine + bit;
      List<Map<String, Long>> rows;
      String query = fullQuery(name, view.table(name).schema) + " ORDER BY ALL";
      try {
        rows =
            open.client.machine.call(
                Machines.TIMEOUT, engine -> Client.rows(open.client.session, query));
      } catch (EngineException e) {
        machines.world.trace(() -> where + ": " + Refusals.text(e));
        continue;
      }
      List<Map<String, Long>> last = open.lastRead.put(query, rows);
      if (last != null && !last.equals(rows)) {
        throw new Finding(Finding.Kind.WRONG_ROWS, where + " had " + last + ", and now " + rows);
      }
      if (open.current && last == null) {
        require(
            where, state -> state.transactions.get(bit).view().table(name).observe(rows, false));
      }
    }
  }
}
