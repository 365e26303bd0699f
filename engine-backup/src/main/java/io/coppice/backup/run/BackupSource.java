package io.coppice.backup.run;

import io.coppice.base.disk.Disk;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import java.io.Closeable;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What BACKUP needs of an engine. */
public interface BackupSource {
  /** Sends the spools whose rows can reach the selected tables. */
  void sendSpools(List<Backup.Element> elements) throws IOException;

  /**
   * As {@link #sendSpools(List)}.
   *
   * @param lenient whether a spool that keeps rows is described in the result, instead of an error
   */
  default List<String> sendSpools(List<Backup.Element> elements, boolean lenient)
      throws IOException {
    sendSpools(elements);
    return List.of();
  }

  /**
   * How rows reach the selected tables.
   *
   * @param spoolDepth at most how many spools a row passes
   * @param throughViews whether one insert can reach several of the tables
   */
  record Routes(int spoolDepth, boolean throughViews) {}

  /** Writes the asynchronous inserts that wait. */
  default void flushInserts() {}

  default Routes routes(List<Backup.Element> elements) {
    return new Routes(1, false);
  }

  /** A time in which no insert through materialized views commits. */
  interface Pause extends AutoCloseable {
    /** None. */
    Pause NONE =
        new Pause() {
          @Override
          public boolean held() {
            return true;
          }

          @Override
          public void close() {}
        };

    /** Whether no such commit has run since the pause began. */
    boolean held();

    @Override
    void close();
  }

  /** Waits for the commits of inserts through views, and delays further ones up to a limit. */
  default Pause pauseViewInserts(Duration limit) {
    return Pause.NONE;
  }

  /**
   * Takes the selected definitions and parts at one moment. The caller closes the result.
   *
   * @param replicaWait how long replicas may take to fetch what was committed before the call;
   *     empty to take them as they are
   */
  Snapshot snapshot(List<Backup.Element> elements, boolean withData, Optional<Duration> replicaWait)
      throws IOException;

  /** Keeps its parts from being deleted. */
  interface Snapshot extends Closeable {
    Selection selection();

    /** Why another attempt is needed, if one is. Once the tables have changed, it always is. */
    Optional<String> obstacle() throws IOException;

    /** As {@link #obstacle()}. Among shards, a move of rows to or from another shard is one too. */
    default Optional<String> obstacle(boolean amongShards) throws IOException {
      return obstacle();
    }

    /** The schema version of each replicated table, by its place in ZooKeeper. */
    Map<String, Integer> schemaVersions();

    /** For each of these places, those that transactions have written together with it. */
    default Map<String, List<String>> partners() {
      return Map.of();
    }

    CreateDatabase database(String name);

    /** The present definition of any table. */
    default Optional<CreateTable> definition(TableName name) {
      return Optional.empty();
    }

    /** The texts of the selected access entities and SQL functions, by the names of their files. */
    default Map<SystemTable, Map<String, String>> systemFiles() {
      return Map.of();
    }

    /** Says which rows and {@link #systemFiles} may be missing or out of date. */
    default List<String> warnings() {
      return List.of();
    }

    /** A selected table. Its parts may have to be rewritten first. */
    TableCopy table(TableName name) throws IOException;

    /** A line of SQL comment with what the definition of a table cannot say; mostly empty. */
    default String comment(CreateTable table) {
      return "";
    }
  }

  /**
   * A table or view.
   *
   * @param create empty if the engine keeps the definition only as text
   * @param text that text
   * @param replicaOf its place in ZooKeeper, which all its replicas share; else empty text
   * @param parts the directory of each; they match the definition
   * @param producers the marks that match the parts, as the engine spells them; else empty text
   */
  record TableCopy(
      Optional<CreateTable> create,
      String text,
      String replicaOf,
      Map<PartName, Disk> parts,
      List<PendingMutation> mutations,
      String producers) {
    /** A table without producers. */
    public TableCopy(
        Optional<CreateTable> create,
        String text,
        String replicaOf,
        Map<PartName, Disk> parts,
        List<PendingMutation> mutations) {
      this(create, text, replicaOf, parts, mutations, "");
    }
  }
}
