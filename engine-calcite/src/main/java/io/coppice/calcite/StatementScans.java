package io.coppice.calcite;

import com.google.common.collect.MapMaker;
import io.coppice.base.error.Closing;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.ScanSnapshot;
import io.coppice.engine.scan.TableScan;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.Cleaner;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.calcite.DataContext;
import org.apache.calcite.adapter.enumerable.EnumerableHashJoin;
import org.apache.calcite.adapter.enumerable.EnumerableMergeJoin;
import org.apache.calcite.adapter.enumerable.EnumerableRelImplementor;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.SetOp;

/**
 * The scans of one statement. Each execution reads the tables of a catalog from one snapshot.
 *
 * <p>Calcite does not tell a table when an execution ends. So the snapshots are closed once no scan
 * can begin any more; the open plans keep their files. What is left is closed by {@link #release},
 * or else when the execution's context is unreachable. Thread-safe once the statement is prepared.
 */
final class StatementScans {
  private static final String KEY = StatementScans.class.getName();
  private static final Cleaner CLEANER = Cleaner.create();
  private static final Map<DataContext, Map<StatementScans, Execution>> RUNNING =
      new MapMaker().weakKeys().makeMap();

  /** The executions of our own driver, which calls {@link #release}. */
  private static final Set<DataContext> WATCHED =
      Collections.newSetFromMap(new MapMaker().weakKeys().makeMap());

  private final Map<ScanCatalog, Set<TableName>> tables = new HashMap<>();

  /** For each scan, whether an execution begins it at most once. */
  private final List<Boolean> once = new ArrayList<>();

  /** One of the scans. */
  record Scan(StatementScans statement, int number) {
    /** The execution that a context stands for. */
    Execution in(DataContext context) {
      return RUNNING
          .computeIfAbsent(context, any -> new ConcurrentHashMap<>())
          .computeIfAbsent(
              statement,
              any -> {
                Execution execution = new Execution(statement.tables, statement.once);
                CLEANER.register(context, execution::close);
                return execution;
              });
    }
  }

  /** What an execution holds. Nothing in it refers to the context. */
  static final class Execution {
    private final Map<ScanCatalog, Set<TableName>> tables;
    private final List<Boolean> once;
    private final Map<ScanCatalog, ScanSnapshot> snapshots = new HashMap<>();
    private final Set<Integer> begun = new HashSet<>();

    /** The resources of each open scan. Calcite closes none when an expression fails. */
    private final Map<Object, List<AutoCloseable>> owned = new HashMap<>();

    private Execution(Map<ScanCatalog, Set<TableName>> tables, List<Boolean> once) {
      this.tables = tables;
      this.once = once;
    }

    /** A statement's only scan is its own snapshot, unless it is repeated. */
    synchronized ScanPlan plan(Scan place, TableScan scan, ScanCatalog catalog) throws IOException {
      if (once.equals(List.of(true))) {
        return scan.plan();
      }
      // A program that binds a plan itself may give one context to several executions.
      if (once.get(place.number) && begun.contains(place.number)) {
        closeSnapshots();
      }
      begun.add(place.number);
      if (!snapshots.containsKey(catalog)) {
        snapshots.put(catalog, catalog.snapshot(tables.get(catalog)));
      }
      try {
        return scan.in(snapshots.get(catalog)).plan();
      } finally {
        if (begun.size() == once.size() && !once.contains(false)) {
          closeSnapshots();
        }
      }
    }

    private void closeSnapshots() throws IOException {
      List<ScanSnapshot> all = List.copyOf(snapshots.values());
      snapshots.clear();
      begun.clear();
      Closing.all(all);
    }

    /** Keeps a resource until it is {@link #disown disowned}, or the execution ends. */
    synchronized <T extends AutoCloseable> T own(Object owner, T resource) {
      owned.computeIfAbsent(owner, any -> new ArrayList<>()).add(0, resource);
      return resource;
    }

    /** Closes the resources of an owner, the latest first. */
    synchronized void disown(Object owner) throws IOException {
      Closing.all(Optional.ofNullable(owned.remove(owner)).orElse(List.of()));
    }

    private synchronized void close() {
      List<AutoCloseable> all = new ArrayList<>();
      owned.values().forEach(all::addAll);
      owned.clear();
      all.add(this::closeSnapshots);
      try {
        Closing.all(all);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** The scan of a statement that has no other operator. */
  static Scan only() {
    StatementScans all = new StatementScans();
    all.once.add(true);
    return new Scan(all, 0);
  }

  /** Notes a scan of the statement whose code is being generated. */
  static Scan add(EnumerableRelImplementor implementor, CoppiceScan scan) {
    StatementScans all =
        (StatementScans) implementor.map.computeIfAbsent(KEY, any -> new StatementScans());
    CoppiceTable table = scan.request().table();
    all.tables
        .computeIfAbsent(table.database().catalog(), any -> new HashSet<>())
        .add(table.scan().name());
    Set<Boolean> readOnce = new HashSet<>();
    RelNode root = scan.getCluster().getPlanner().getRoot();
    if (root != null) {
      find(scan, root, true, readOnce);
    }
    all.once.add(readOnce.equals(Set.of(true)));
    return new Scan(all, all.once.size() - 1);
  }

  /** Notes for each place of a scan in a plan whether it is read at most once. */
  private static void find(RelNode scan, RelNode plan, boolean once, Set<Boolean> found) {
    RelNode node = plan.stripped();
    if (node.equals(scan)) {
      found.add(once);
    }
    boolean eachOnce =
        node instanceof SetOp
            || node instanceof EnumerableHashJoin
            || node instanceof EnumerableMergeJoin;
    for (int i = 0; i < node.getInputs().size(); i++) {
      find(scan, node.getInput(i), once && (i == 0 || eachOnce), found);
    }
  }

  /** Notes that the caller will {@link #release} an execution, even after a failure. */
  static void expectRelease(DataContext context) {
    WATCHED.add(context);
  }

  static boolean willBeReleased(DataContext context) {
    return WATCHED.contains(context);
  }

  /** Closes the scans and snapshots of an execution that has ended. */
  static void release(DataContext context) {
    Optional.ofNullable(RUNNING.remove(context))
        .ifPresent(all -> all.values().forEach(Execution::close));
  }
}
