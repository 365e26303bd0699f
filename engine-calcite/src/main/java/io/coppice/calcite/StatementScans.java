package io.coppice.calcite;

import com.google.common.collect.MapMaker;
import io.coppice.base.error.Closing;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanSnapshot;
import io.coppice.engine.scan.TableScan;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.Cleaner;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.calcite.DataContext;
import org.apache.calcite.adapter.enumerable.EnumerableRelImplementor;
import org.apache.calcite.rel.RelNode;

/**
 * The tables that one statement scans. Each execution reads those of a catalog from one snapshot.
 *
 * <p>Calcite does not tell a table when an execution ends. So the snapshots are closed by {@link
 * #release}, or else when the execution's context is unreachable. Thread-safe once the statement is
 * prepared.
 */
final class StatementScans {
  private static final String KEY = StatementScans.class.getName();
  private static final Cleaner CLEANER = Cleaner.create();
  private static final Map<DataContext, Execution> RUNNING = new MapMaker().weakKeys().makeMap();

  private final Map<ScanCatalog, Set<TableName>> tables = new HashMap<>();
  private int scanCount;

  /** Whether an operator may read its input again. */
  private boolean joins;

  private record Execution(Map<ScanCatalog, ScanSnapshot> snapshots) implements Runnable {
    @Override
    public void run() {
      try {
        Closing.all(List.copyOf(snapshots.values()));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Notes a scan of the statement whose code is being generated. */
  static StatementScans add(EnumerableRelImplementor implementor, CoppiceScan scan) {
    StatementScans all =
        (StatementScans) implementor.map.computeIfAbsent(KEY, any -> new StatementScans());
    CoppiceTable table = scan.request().table();
    all.tables
        .computeIfAbsent(table.database().catalog(), any -> new HashSet<>())
        .add(table.scan().name());
    all.scanCount++;
    RelNode root = scan.getCluster().getPlanner().getRoot();
    all.joins |= root == null || hasSeveralInputs(root);
    return all;
  }

  private static boolean hasSeveralInputs(RelNode node) {
    List<RelNode> inputs = node.stripped().getInputs();
    return inputs.size() > 1 || (inputs.size() == 1 && hasSeveralInputs(inputs.get(0)));
  }

  /** A scan as an execution reads it. One that is planned only once is its own snapshot. */
  TableScan bind(TableScan scan, ScanCatalog catalog, DataContext context) {
    if (scanCount <= 1 && !joins) {
      return scan;
    }
    return scan.in(
        RUNNING
            .computeIfAbsent(context, StatementScans::begin)
            .snapshots()
            .computeIfAbsent(catalog, this::take));
  }

  private static Execution begin(DataContext context) {
    Execution execution = new Execution(new ConcurrentHashMap<>());
    CLEANER.register(context, execution);
    return execution;
  }

  private ScanSnapshot take(ScanCatalog catalog) {
    try {
      return catalog.snapshot(tables.get(catalog));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Closes the snapshots of an execution that has ended. */
  static void release(DataContext context) {
    Execution execution = RUNNING.remove(context);
    if (execution != null) {
      execution.run();
    }
  }
}
