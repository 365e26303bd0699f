package io.coppice.engine.backup;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.ddl.TableRegistry;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.store.RestoreList;
import io.coppice.engine.store.UnfinishedRestore;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.Tables;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Lists and abandons the restores that {@link RestoreProgress} has recorded. Thread-safe. */
public final class UnfinishedRestores {
  private final EngineResources resources;
  private final TableRegistry registry;
  private final KeptParts kept;

  /** The operation of each run on this server. */
  private final List<String> running = new CopyOnWriteArrayList<>();

  /** What this server knows about the statement of an entry. */
  public enum State {
    RUNNING,
    INTERRUPTED,
    /** Another replica runs it, or was interrupted. */
    ELSEWHERE
  }

  /** An entry, with the present name of its table. */
  public record Status(TableName table, UnfinishedRestore entry, State state) {}

  UnfinishedRestores(EngineResources resources, TableRegistry registry, KeptParts kept) {
    this.resources = resources;
    this.registry = registry;
    this.kept = kept;
  }

  void beginRun(String operation) {
    running.add(operation);
  }

  void endRun(String operation) {
    running.remove(operation);
  }

  private List<AbstractMergeTreeStorage> tables() {
    return registry.open().stream()
        .filter(AbstractMergeTreeStorage.class::isInstance)
        .map(AbstractMergeTreeStorage::of)
        .toList();
  }

  /** All entries. It makes no request to ZooKeeper. */
  public List<Status> list() {
    Set<String> ranBefore = Set.copyOf(running); // a run may end while the lists are read
    List<Status> all = new ArrayList<>();
    resources
        .creatingRestores()
        .known()
        .forEach(one -> all.add(new Status(one.table(), one, state(one, "", ranBefore))));
    for (AbstractMergeTreeStorage table : tables()) {
      RestoreList list = table.state().restores();
      list.known()
          .forEach(
              one -> all.add(new Status(table.name(), one, state(one, list.replica(), ranBefore))));
    }
    return all;
  }

  private State state(UnfinishedRestore entry, String replica, Set<String> ranBefore) {
    if (ranBefore.contains(entry.operation()) || running.contains(entry.operation())) {
      return State.RUNNING;
    }
    return entry.replica().equals(replica) ? State.INTERRUPTED : State.ELSEWHERE;
  }

  static void edit(AbstractMergeTreeStorage table, Consumer<List<UnfinishedRestore>> edit)
      throws IOException {
    table.state().restoredRows().note();
    table.state().using(() -> table.state().restores().edit(edit));
  }

  /** SYSTEM ABANDON RESTORE, for one table or all. The tables keep the rows that they have. */
  public void abandon(Optional<TableName> name) throws IOException {
    resources.refuseIfReadOnly("abandon a RESTORE");
    Optional<ManagedStorage> holder = name.flatMap(registry::findAnywhere).map(Tables::holder);
    List<Status> chosen =
        list().stream()
            .filter(
                one ->
                    name.map(one.table()::equals).orElse(true)
                        || holder
                            .filter(
                                table ->
                                    table.name().equals(one.table())
                                        || table.uuid().equals(one.entry().uuid()))
                            .isPresent())
            .toList();
    for (Status one : chosen) {
      if (one.state() == State.RUNNING) {
        throw EngineException.of(
            ErrorCode.CONCURRENT_ACCESS_NOT_SUPPORTED,
            "the RESTORE of %s is running; stop it first with KILL QUERY on a server, or with cancel() in Java",
            one.table().text());
      }
    }
    if (chosen.isEmpty()) {
      name.ifPresent(registry::storage); // refuses an unknown name
    }
    Set<UnfinishedRestore> entries = chosen.stream().map(Status::entry).collect(Collectors.toSet());
    for (AbstractMergeTreeStorage table : tables()) {
      if (holder.filter(table::equals).isPresent()
          || !Collections.disjoint(entries, table.state().restores().known())) {
        edit(table, List::clear);
        table.state().using(table.restored("")::forget);
      } else if (entries.stream().anyMatch(one -> one.uuid().equals(table.uuid()))) {
        table.state().restoredRows().note(); // only the engine's list has its entry
      }
    }
    resources.creatingRestores().edit(list -> list.removeAll(entries));
    for (Status one : chosen) {
      if (kept.claim(one.entry().key())) {
        try {
          kept.delete(one.entry().key());
        } finally {
          kept.release(one.entry().key());
        }
      }
    }
  }
}
