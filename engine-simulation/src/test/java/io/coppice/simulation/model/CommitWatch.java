package io.coppice.simulation.model;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.query.Session;
import io.coppice.simulation.SimReplica;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Opens a read-only engine after each rename within one statement on plain tables. It must see the
 * tables as they were before the statement or as they are after it, or refuse to read.
 */
final class CommitWatch {
  private static final String ATOMIC =
      "INSERT.*|Table.insert|PartImport.*|COMMIT|TRUNCATE|(DROP|DETACH|ATTACH|REPLACE) PARTITION|ATTACH FROM|MOVE TO TABLE";

  private final SimReplica machine;
  private final Thread thread = Thread.currentThread();
  private final List<Map<String, Long>> before;
  private final Set<List<Map<String, Long>>> seen = new LinkedHashSet<>();

  private CommitWatch(SimReplica machine) {
    this.machine = machine;
    this.before = read().orElse(List.of());
    machine.disk().afterEachRename(this::look);
  }

  static Optional<CommitWatch> begin(ModelRun run, Client client, boolean undisturbed) {
    boolean wanted =
        undisturbed
            && client.line.calls().size() == 1
            && client.line.has(ATOMIC)
            && !run.machines.kind.replicated()
            && !run.machines.hasTasks()
            && run.machines.detachedTables.isEmpty()
            && run.model.states().get(0).tables.keySet().containsAll(List.of("t", "u"))
            && run.lines.stream().anyMatch(line -> line.has(WorkActions.WATCH));
    return wanted ? Optional.of(new CommitWatch(client.machine)) : Optional.empty();
  }

  private void look() {
    if (Thread.currentThread().equals(thread)) {
      read().ifPresent(seen::add);
    }
  }

  private Optional<List<Map<String, Long>>> read() {
    try (Engine reader = Machines.openReadOnly(machine)) {
      return Optional.of(
          Client.rows(
              new Session(reader),
              "SELECT * FROM (SELECT v AS inT, 0 AS inU FROM t UNION ALL SELECT 0, v FROM u) ORDER BY ALL"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (EngineException e) {
      if (e.code() == ErrorCode.UNFINISHED) {
        return Optional.empty();
      }
      throw new Finding(Finding.Kind.FAILED_READ, "a read-only engine: " + Refusals.text(e), e);
    }
  }

  void check() {
    end();
    List<Map<String, Long>> after = read().orElse(List.of());
    seen.removeAll(List.of(before, after));
    if (!seen.isEmpty()) {
      throw new Finding(
          Finding.Kind.WRONG_ROWS_MEANWHILE,
          "a read-only engine sees " + seen + " between " + before + " and " + after);
    }
  }

  void end() {
    machine.disk().afterEachRename(() -> {});
  }
}
