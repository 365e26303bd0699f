package io.coppice.simulation.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.SystemCommand;
import io.coppice.simulation.model.Action.Trait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Every statement and every method of the Java API is among the {@link Actions}, or is listed here
 * with the reason why not. So a new one fails this test until the model test draws it.
 */
class ActionListTest {
  /** Names that match a pattern, and why no action has them. */
  private record Exemption(String pattern, String reason) {}

  private static final List<Exemption> STATEMENTS =
      List.of(
          new Exemption(
              "Query|Explain|Show|Exists|DescribeTable|SetSettings|UseDatabase",
              "They read, or change only their session."),
          new Exemption(
              "AccessStatement|(Create|Drop)(Function|Workload)|CreateDatabase|CreateTemporaryTable",
              "They write to no MergeTree table."),
          new Exemption("BackupTable", "It is an older form of the tree of BACKUP and RESTORE."),
          new Exemption(
              "OnCluster|(Sync|Drop|Restore)DatabaseReplica|MovePartitionToShard",
              "They need a cluster, which ExactlyOnceTest and ShardMoveSimulationTest have."),
          new Exemption(
              "DropReplica|SYSTEM (RESTORE_REPLICA|ACKNOWLEDGE_LOST_ROWS)",
              "They follow the loss of a replica or of znodes, as in LastCopyTest and HuntTest."),
          new Exemption("(Modify|Remove)SampleBy", "A key of signed numbers cannot be sampled."),
          new Exemption(
              "SYSTEM (\\w+_DISTRIBUTED(_SENDS)?|DROP_BROKEN_ROWS|\\w+_SHARD_INSERTS|WAIT_DDL)",
              "They concern Distributed tables and clusters."),
          new Exemption(
              "SYSTEM \\w+_VIEWS?",
              "A refresh runs on a thread that the simulation does not have."),
          new Exemption(
              "SYSTEM (RELOAD_\\w+|CLEAR_\\w+_CACHE|FLUSH_LOGS|\\w*LOAD\\w*_P\\w+)",
              "They change no table."),
          new Exemption(
              "SYSTEM (RESTART_REPLICAS|SYNC_REPLICA|\\w+_MUTATIONS)",
              "They are other spellings of drawn commands."),
          new Exemption(
              "SYSTEM DROP_\\w*ORPHANED_OBJECTS",
              "They concern tables on S3 that are not shared."));

  private static final List<String> API_SOURCES =
      List.of(
          "engine/src/main/java/io/coppice/engine/Engine.java",
          "engine/src/main/java/io/coppice/engine/Table.java",
          "engine/src/main/java/io/coppice/engine/Transaction.java",
          "engine/src/main/java/io/coppice/engine/Appender.java",
          "engine/src/main/java/io/coppice/engine/PartImport.java",
          "engine/src/main/java/io/coppice/engine/Backups.java",
          "engine-query/src/main/java/io/coppice/query/InsertBatch.java");

  private static final List<Exemption> METHODS =
      List.of(
          new Exemption(
              "Engine.(disks|objectStorage|storagePolic\\w+|diskUsage|backups|reconfiguration|distribution|replication|requireReplication"
                  + "|backgroundPool|columnCache|\\w*[aA]llocator|takenBytes|uptime|config|databases|databaseEntries|metadataPath|statistics"
                  + "|asyncInserts|scanCatalog|tables?|storages?|unserved\\w*|tableName|find\\w+|requireOpen)"
                  + "|Table.(name|definition|schema|create|uuid|directory|storagePolicy|dataPaths|diskOf|loadReport|replica|restoring"
                  + "|producers|unknownProducers|scan|newScan|scanConsistent|parts|activeParts|allParts|rowCount|moves|merges|totals"
                  + "|explainMerges|mutations)"
                  + "|Transaction.isOpen|Appender.(schema|committed|committedRows)|PartImport.(recipe|contents|has)"
                  + "|Backups.(config|list)|InsertBatch.rowCount",
              "They only read."),
          new Exemption(
              "Engine.(replicateAccess|limitHeap|clear\\w+Cache|createDatabase)|Backups.configure",
              "They change no table."),
          new Exemption(
              "Engine.(open|close|runBackgroundWork)|Transaction.close|PartImport.close",
              "Every script calls them."),
          new Exemption(
              "Engine.(createStorage|attachStorage|undropTable|unfreeze|begin)|Transaction.(commit|rollback)"
                  + "|Table.(stopMerges|stopTtlMerges|stopMoves|killMutation|(drop|set)Producer|copyProducers)",
              "Drawn statements call them."),
          new Exemption(
              "Engine.(dropTable|renameTable|appender)|Appender.(appendRecord|appendRow)",
              "They are shorter forms of drawn methods."),
          new Exemption(
              "Engine.(detach|drop|rename)Database",
              "The tables of a script are in the default database."),
          new Exemption(
              "Backups.(start|\\w+OnCluster)|Table.openProducer",
              "They need a thread, a cluster or a second writer, as in BackupFaultsTest and ProducerSimulationTest."));

  /** Gives every placeholder something to draw. */
  private static final String TABLES =
      """
      plain tables on 1 machine, seed 0
      a> CREATE TABLE t (k Int32, v Int32, s Int32, a Int32 DEFAULT 1, b Int64 TTL toDateTime(d + 1800000000), d Int32, e Int64 ALIAS a + 2, INDEX i1 a TYPE minmax, PROJECTION p1 (SELECT a, sum(v) GROUP BY a)) ENGINE = MergeTree PARTITION BY k % 2 ORDER BY k
      a> CREATE TABLE u (k Int32, v Int32, s Int32) ENGINE = MergeTree PARTITION BY k % 2 ORDER BY k
      a> INSERT INTO t (k, v, s, d) VALUES (1, 1, 1, 9000)
      a> BACKUP TABLE t, TABLE u TO Disk('b', 'b1')
      a> ALTER TABLE t FREEZE WITH NAME 'f1'
      a> SYSTEM STOP MERGES
      a> DETACH TABLE u
      """;

  @Test
  void everyStatementIsDrawnOrExempt() {
    Set<String> all = new TreeSet<>();
    Stream.of(Statement.class, Alter.Command.class)
        .flatMap(type -> Stream.of(type.getPermittedSubclasses()))
        .forEach(type -> all.add(type.getSimpleName()));
    Stream.of(SystemCommand.Kind.values()).forEach(kind -> all.add("SYSTEM " + kind));

    Set<String> drawn = new TreeSet<>();
    for (Statement statement : examples()) {
      drawn.add(statement.getClass().getSimpleName());
      if (statement instanceof Alter alter) {
        alter.commands().forEach(command -> drawn.add(command.getClass().getSimpleName()));
      } else if (statement instanceof SystemCommand command) {
        String kind = "SYSTEM " + command.kind().orElseThrow();
        drawn.addAll(List.of(kind, kind.replace("STOP_", "START_")));
      }
    }
    requireComplete(all, drawn, STATEMENTS);
  }

  @Test
  void everyMethodOfTheJavaApiIsDrawnOrExempt() throws IOException {
    // The annotation is not kept at run time, so the sources must tell what is internal.
    Pattern method =
        Pattern.compile("(?m)(?<!@Internal\\R)^  public (?!interface|record)[^=(]*? (\\w+)\\(");
    Set<String> all = new TreeSet<>();
    for (String source : API_SOURCES) {
      String type = source.replaceAll(".*/|\\.java", "");
      method
          .matcher(
              Files.readString(Path.of(System.getProperty("coppice.root", ".."), source))
                  .replace("\r", ""))
          .results()
          .forEach(found -> all.add(type + "." + found.group(1)));
    }
    Set<String> drawn = new TreeSet<>(Client.JAVA_ROUTES);
    Actions.ALL.forEach(action -> drawn.addAll(action.routes));
    assertThat(all).containsAll(drawn);
    requireComplete(all, drawn, METHODS);
  }

  private static void requireComplete(
      Set<String> all, Set<String> drawn, List<Exemption> exemptions) {
    Collection<String> missing = new TreeSet<>(all);
    missing.removeAll(drawn);
    for (Exemption exemption : exemptions) {
      assertThat(missing.removeIf(name -> name.matches(exemption.pattern())))
          .as("%s is still needed: %s", exemption.pattern(), exemption.reason())
          .isTrue();
    }
    assertThat(missing).as("without an action; see docs/testing/model.md").isEmpty();
  }

  /** One statement for each action that is SQL. */
  private static List<Statement> examples() {
    Script script = Script.parse(TABLES);
    List<Statement> examples = new ArrayList<>();
    try (ModelRun run =
        new ModelRun(new Machines(script.world(), PlantedFault.NONE), false, new Report())) {
      script.lines().forEach(run::run);
      examples.add(Parser.statement(script.lines().get(0).text()));
      Draws draws = new Draws(new SplittableRandom(0), run, 4);
      for (Action action : Actions.ALL) {
        if (action.template.matches("[A-Z]{2}.*") && !action.name.equals("CREATE TABLE")) {
          draws.at("a", 0, "t");
          String text = draws.fill(action.template);
          if (!action.name.matches(UpsertActions.NAMES)) {
            text = text.replaceFirst(" VALUES .*", " VALUES");
          }
          examples.add(Parser.statement(action.is(Trait.COMMAND) ? "ALTER TABLE t " + text : text));
        }
      }
    }
    return examples;
  }
}
