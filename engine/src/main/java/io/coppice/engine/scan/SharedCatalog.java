package io.coppice.engine.scan;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectStore;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Ensemble;
import io.coppice.coordination.zookeeper.ZooKeeperEnsemble;
import io.coppice.coordination.zookeeper.ZooKeeperSettings;
import io.coppice.engine.catalog.Catalog;
import io.coppice.language.statement.TableName;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.table.SharedSnapshot;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Tables whose replicas share a bucket, read from ZooKeeper and that bucket alone. */
final class SharedCatalog extends ScanCatalog {
  private static final String DATABASE = "default";
  private static final int MAX_ATTEMPTS = 200;
  private static final Pattern PATH = Pattern.compile("(/(?!\\.\\.?(/|$))[^/\\p{Cc}]+)+");

  /** Gives a session, and adds what has to be closed after it to a list. */
  @FunctionalInterface
  interface Sessions {
    Coordinator open(List<AutoCloseable> owned);
  }

  private final Sessions sessions;
  private final Map<String, TablePaths> tables = new TreeMap<>();
  private final S3Endpoint bucket;

  SharedCatalog(Sessions sessions, Map<String, String> paths, S3Endpoint bucket) {
    this.sessions = sessions;
    this.bucket = bucket;
    paths.forEach((name, path) -> tables.put(name, paths(path)));
  }

  private static TablePaths paths(String path) {
    String root = path.endsWith("/") ? path.substring(0, path.length() - 1) : path;
    if (!PATH.matcher(root).matches()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "'%s' is not a valid ZooKeeper path, expected one like /clickhouse/tables/01/hits",
          path);
    }
    return new TablePaths(root);
  }

  /** A new session for each use. */
  static Sessions connecting(String hosts) {
    return owned -> {
      try {
        Ensemble ensemble = ZooKeeperEnsemble.of(ZooKeeperSettings.of(hosts));
        owned.add(0, ensemble);
        return ensemble.session();
      } catch (NoClassDefFoundError e) {
        throw new EngineException(
            ErrorCode.SUPPORT_IS_DISABLED,
            "reading a shared table needs the dependencies of io.coppice:engine-coordination on the class path",
            e);
      }
    };
  }

  @Override
  public List<String> databases() {
    return List.of(DATABASE);
  }

  @Override
  public List<String> tables(String database) {
    if (!database.equals(DATABASE)) {
      throw Catalog.unknownDatabase(database, databases());
    }
    return List.copyOf(tables.keySet());
  }

  private TablePaths paths(TableName name) {
    List<String> names = tables(name.database().orElseThrow());
    TablePaths paths = tables.get(name.table());
    if (paths == null) {
      throw unknownTable(name, "the catalog of " + bucket, names);
    }
    return paths;
  }

  @Override
  ScanSource source(TableName name) {
    TablePaths paths = paths(name);
    return new ScanSource() {
      @Override
      public Described describe() throws IOException {
        List<AutoCloseable> owned = new ArrayList<>();
        try (SharedSnapshot snapshot = SharedSnapshot.take(sessions.open(owned), paths)) {
          return SharedRead.described(snapshot.create(), name);
        } finally {
          Closing.all(owned);
        }
      }

      @Override
      public ScanPlan plan(Planner planner) throws IOException {
        try (ScanSnapshot snapshot = take(Set.of(name))) {
          return snapshot.source(name).plan(planner);
        }
      }
    };
  }

  @Override
  ScanSnapshot take(Set<TableName> names) throws IOException {
    names.forEach(this::paths);
    return taken(
        owned -> {
          ObjectStore store = Buckets.open(bucket);
          owned.add(store);
          Map<TableName, ScanSource> sources = new HashMap<>();
          for (Map.Entry<TableName, SharedSnapshot> table :
              together(sessions.open(owned), names, owned).entrySet()) {
            sources.put(
                table.getKey(), SharedRead.of(table.getValue(), table.getKey(), store).source());
          }
          return sources;
        });
  }

  /** If a second look finds the same parts in each table, all have had them at one moment. */
  private Map<TableName, SharedSnapshot> together(
      Coordinator session, Set<TableName> names, List<AutoCloseable> owned) {
    Map<TableName, SharedSnapshot> taken = new HashMap<>();
    owned.add(0, () -> taken.values().forEach(SharedSnapshot::close));
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      boolean same = true;
      for (TableName name : names) {
        SharedSnapshot now = SharedSnapshot.take(session, paths(name));
        try (SharedSnapshot before = taken.put(name, now)) {
          same &= before != null && before.manifests().equals(now.manifests());
        }
      }
      if (same || names.size() == 1) {
        return taken;
      }
    }
    throw EngineException.of(
        ErrorCode.ABORTED,
        "can't take a snapshot of the shared tables %s: they keep changing; try again",
        names.stream().map(TableName::text).sorted().toList());
  }
}
