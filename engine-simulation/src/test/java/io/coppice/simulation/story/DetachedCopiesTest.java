package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.simulation.SimReplica;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which of its detached parts b deletes when a attaches one. */
@Tag("simulation")
@Tag("extended")
class DetachedCopiesTest extends TwoReplicas {
  private static final String DETACH = "ALTER TABLE t DETACH PARTITION 0";
  private static final String COPY = "ALTER TABLE t ATTACH PARTITION 0 FROM s";
  private static final String ATTACH = "ALTER TABLE t ATTACH PARTITION 0";

  private void createWith(int... xs) {
    create("max_replicated_merges_in_queue = 0", "replicated_deduplication_window = 0");
    IntStream.of(xs).forEach(x -> insert(a, x));
    world.settle();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ADD COLUMN w Int8", "DETACH PART '0_0_0_0'"})
  void anAttachDoesNotOvertakeItsDetach(String first) {
    createWith(1, 2, 3);
    b.stop();
    a.sql("ALTER TABLE t " + first);
    a.sql(DETACH);
    a.sql(ATTACH);
    b.start();
    world.settle();
    b.sql(ATTACH);
    endsWith(1, 2, 3);
  }

  @ParameterizedTest
  @ValueSource(strings = {"COMMENT COLUMN v 'kept'", "RENAME COLUMN v TO w"})
  void equalPartsAllGo(String meanwhile) {
    createWith(1, 1, 1, 1);
    a.sql(DETACH);
    a.sql("ALTER TABLE t " + meanwhile);
    world.settle();
    b.stop();
    a.sql(ATTACH);
    b.start();
    b.sql(ATTACH);
    endsWith(1, 1, 1, 1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          true  | 1 | DETACH PARTITION 0; RENAME COLUMN v TO w
          false | 1 | DETACH PARTITION 0; RENAME COLUMN v TO w
          false | 1 | DETACH PARTITION 0; RENAME COLUMN v TO w; MODIFY COLUMN w String
          false | 0 | DETACH PARTITION 0; DROP COLUMN v; ADD COLUMN v Int32; RENAME COLUMN v TO w
          true  | 1 | RENAME COLUMN v TO w; DETACH PARTITION 0
          true  | 1 | RENAME COLUMN v TO u; DETACH PARTITION 0; RENAME COLUMN u TO w
          true  | 2 | UPDATE v = 2 WHERE 1; DETACH PARTITION 0; RENAME COLUMN v TO w
          false | 2 | UPDATE v = 2 WHERE 1; DETACH PARTITION 0; RENAME COLUMN v TO w
          false | 2 | UPDATE v = 2 WHERE 1; RENAME COLUMN v TO u; DETACH PARTITION 0; RENAME COLUMN u TO w
          """)
  void theCopyOfAReplicaThatWasAwayGoes(boolean aFirst, String value, String commands) {
    createWith(1);
    b.stop();
    for (String command : commands.split(";")) {
      a.sql("ALTER TABLE t " + command + " SETTINGS mutations_sync = 1");
    }
    b.start();
    world.settle();

    (aFirst ? a : b).sql(ATTACH);
    (aFirst ? b : a).sql(ATTACH);

    endsWith(1);
    assertThat(a.sql("SELECT w FROM t")).containsExactly(value);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          -2 | MODIFY COLUMN y Int32 ALIAS -v
           0 | DROP COLUMN m; ADD COLUMN m Int32
          """)
  void anAlterOvertakesTheWritingOfACopy(String value, String commands) {
    Queue<Runnable> actions = new ArrayDeque<>();
    SimReplica c =
        world.add(
            "c",
            config ->
                config.withStorage(
                    StorageConfig.NONE.withDisk(
                        DiskConfig.of(
                            "own", beforeMutating(config.disk().within("own"), actions)))),
            session -> session);
    String create =
        table("t").replace("v Int32", "v Int32, y Int32 ALIAS v, m Int32 MATERIALIZED y");
    a.sql(create);
    c.sql(create + " SETTINGS disk = 'own'");
    b.sql(create);
    insert(a, 1);
    world.settle();
    c.stop();
    a.sql("ALTER TABLE t UPDATE v = 2 WHERE 1 SETTINGS mutations_sync = 1");
    a.sql(DETACH);
    actions.add(
        () -> {
          for (String command : commands.split(";")) {
            a.sql("ALTER TABLE t " + command);
          }
          seconds(5);
        });
    c.start();
    world.settle();
    assertThat(actions).isEmpty();

    c.sql(ATTACH);
    world.settle();
    a.sql(ATTACH);

    endsWith(1);
    assertThat(a.sql("SELECT m FROM t")).containsExactly(value);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"MATERIALIZE INDEX late", "MATERIALIZE PROJECTION q", "CLEAR INDEX early"})
  void aLateCopyHasTheSameIndexesAndProjections(String command) {
    createWith();
    a.sql("ALTER TABLE t ADD INDEX early v TYPE minmax");
    insert(a, 1);
    a.sql("ALTER TABLE t ADD INDEX late v TYPE set(9)");
    a.sql("ALTER TABLE t ADD PROJECTION q (SELECT v, count() GROUP BY v)");
    world.settle();
    b.stop();
    a.sql("ALTER TABLE t " + command + " SETTINGS mutations_sync = 1");
    a.sql(DETACH);
    b.start();
    world.settle();

    a.sql(ATTACH);
    b.sql(ATTACH);

    endsWith(1);
  }

  @Test
  void aLateCopyIsMutatedAlsoIfItsNameIsTaken() {
    createWith(1);
    world.everywhere(table("u"));
    a.sql("INSERT INTO u VALUES (0, 9, 9)");
    b.sql("ALTER TABLE t FETCH PARTITION 0 FROM '/u'");
    b.stop();
    a.sql("ALTER TABLE t UPDATE v = 2 WHERE 1 SETTINGS mutations_sync = 1");
    a.sql(DETACH);
    b.start();
    world.settle();

    b.sql("ALTER TABLE t ATTACH PART '0_0_0_0_try1'");
    a.sql(ATTACH);

    endsWith(1);
    assertThat(a.sql("SELECT v FROM t")).containsExactly("2");
    assertThat(detached(b)).containsExactly("0_0_0_0");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFetchedPartCountsBesideADetachedOneWithItsNameAndBytes(boolean attachedOnA) {
    createWith(1);
    b.sql("ALTER TABLE t FETCH PARTITION 0 FROM '/t'");
    a.sql(DETACH);
    world.settle();
    assertThat(detached(b)).containsExactly("0_0_0_0", "0_0_0_0_try1");

    if (attachedOnA) {
      a.sql(ATTACH);
      world.settle();
      assertThat(detached(b)).containsExactly("0_0_0_0");
    }
    b.sql(ATTACH);

    endsWith(1, 1);
    assertThat(detached(b)).isEmpty();
  }

  @Test
  void aLateCopyWaitsForSpace() {
    AtomicBoolean full = new AtomicBoolean();
    SimReplica c =
        world.add(
            "c",
            config ->
                config.withStorage(
                    StorageConfig.NONE.withDisk(
                        DiskConfig.of("own", filling(config.disk().within("own"), full)))),
            session -> session);
    a.sql(table("t"));
    b.sql(table("t"));
    c.sql(table("t", "disk = 'own'"));
    insert(a, 1);
    world.settle();
    c.stop();
    a.sql("ALTER TABLE t UPDATE v = 2 WHERE 1 SETTINGS mutations_sync = 1");
    a.sql(DETACH);
    full.set(true);
    c.start();
    seconds(20);
    full.set(false);
    world.settle();

    c.sql(ATTACH);

    endsWith(1);
    assertThat(a.sql("SELECT v FROM t")).containsExactly("2");
  }

  /** A disk that reports no free space while it is full. */
  private static Disk filling(Disk disk, AtomicBoolean full) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().equals("freeBytes") && full.get()) {
            return 0L;
          }
          try {
            Object result = method.invoke(disk, arguments);
            return result instanceof Disk inner ? filling(inner, full) : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return (Disk)
        Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, handler);
  }

  /** A disk that runs the next action when a mutation makes its directory. */
  private static Disk beforeMutating(Disk disk, Queue<Runnable> actions) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          if (method.getName().equals("createDirectories")
              && arguments[0].toString().contains("tmp_mut")
              && !actions.isEmpty()) {
            actions.remove().run();
          }
          try {
            Object result = method.invoke(disk, arguments);
            return result instanceof Disk inner ? beforeMutating(inner, actions) : result;
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return (Disk)
        Proxy.newProxyInstance(Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, handler);
  }

  @Test
  void theCopyOfARewrittenPartGoesBesideAServer() {
    world.addServer("c", "26.7", ZoneOffset.UTC);
    createWith(1);
    a.sql(DETACH);
    a.sql("ALTER TABLE t MODIFY COLUMN v Int64");
    world.settle();
    a.sql(ATTACH);
    b.sql(ATTACH);
    endsWith(1);
  }

  @Test
  void anEqualPartOfAnotherInsertStays() {
    createWith();
    world.everywhere("SYSTEM STOP FETCHES t");
    insert(a, 1);
    insert(b, 1);
    a.sql(DETACH + " SETTINGS alter_sync = 2");
    world.everywhere("SYSTEM START FETCHES t");
    assertThat(refused(ErrorCode.UNFINISHED, () -> a.sql(ATTACH)))
        .contains("only some rows", "replica b");
    b.sql(ATTACH);
    endsWith(1, 1);
  }

  @Test
  void aReplicaThatLackedPartsAttachesNone() {
    createWith(1);
    b.sql("SYSTEM STOP FETCHES t");
    insert(a, 2);
    a.sql("OPTIMIZE TABLE t FINAL");
    b.sql(DETACH);
    b.sql("SYSTEM START FETCHES t");
    assertThat(refused(ErrorCode.NO_SUCH_DATA_PART, () -> b.sql(ATTACH)))
        .contains("nothing was attached", "on replica a");
    a.sql(ATTACH);
    b.sql(ATTACH);
    endsWith(1, 2);
  }

  @Test
  void aCopyIsARetryOnlyUntilAMutation() {
    create();
    world.everywhere(table("s"));
    a.sql("INSERT INTO s VALUES (0, 1, 1)");
    for (int round = 0; round < 3; round++) {
      world.everywhere("ALTER TABLE t ATTACH PARTITION 0 FROM s");
      endsWith(1);
      b.sql("ALTER TABLE t DELETE WHERE 1");
    }
  }

  @Test
  void aCopyIsNoRetryAfterADroppedColumn() {
    create();
    a.sql(table("s"));
    a.sql("INSERT INTO s VALUES (0, 1, 1)");
    a.sql(COPY);
    a.sql("ALTER TABLE t DROP COLUMN v");
    a.sql("ALTER TABLE t ADD COLUMN v Int32");
    a.sql(COPY);
    a.sql(COPY);
    assertThat(a.sql("SELECT v FROM t ORDER BY v")).containsExactly("0", "1");
  }

  @Test
  void aCopyIsNoRetryAfterAMutationWhoseEntryIsGone() {
    create("finished_mutations_to_keep = 1");
    a.sql(table("s"));
    a.sql("INSERT INTO s VALUES (0, 1, 1)");
    a.sql("INSERT INTO t VALUES (1, 2, 2)");
    a.sql(COPY);
    a.sql("ALTER TABLE t DELETE WHERE x = 1");
    a.sql("ALTER TABLE t DELETE IN PARTITION 1 WHERE x = 1");
    seconds(600);
    assertThat(world.keeper().paths()).doesNotContain("/t/mutations/0000000000");
    a.sql(COPY);
    a.sql(COPY);
    endsWith(1, 2);
  }

  @Test
  void anEntryThatRunsAgainTakesNoEqualPart() {
    createWith(1, 1);
    a.sql(DETACH);
    world.settle();
    b.sql("SYSTEM STOP FETCHES t");
    a.sql("ALTER TABLE t ATTACH PART '0_0_0_0'");
    seconds(5);
    b.ensemble()
        .beforeNext(SimEnsemble.touching("/replicas/b/queue/"), b.ensemble()::expireSession);
    b.sql("SYSTEM START FETCHES t");
    seconds(60);
    b.sql(ATTACH);
    endsWith(1, 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theLastCopyOfALostPartStays(boolean acknowledged) {
    createWith(1);
    a.sql(DETACH);
    a.sql("ALTER TABLE t ADD COLUMN w Int8 MATERIALIZED 1");
    world.settle();
    b.sql("SYSTEM STOP FETCHES t");
    insert(a, 2);
    a.sql(ATTACH);
    insert(a, 3);
    a.sql("ALTER TABLE t MODIFY SETTING remove_empty_parts = 0");
    ruin(a, a.parts("t").get(1));
    seconds(60);
    a.sql("OPTIMIZE TABLE t FINAL");
    if (acknowledged) {
      a.sql("SYSTEM ACKNOWLEDGE LOST ROWS t");
    }
    b.stop();
    b.start();
    world.settle();
    assertThat(rows(b)).containsExactly(2, 3);
    assertThat(detached(b)).hasSize(1);
  }

  /** Each replica inserts the row 1, and a lacks b's when the znodes are lost. */
  private void restoreWithEqualParts(boolean bHasBoth) {
    createWith();
    a.sql("SYSTEM STOP FETCHES t");
    if (!bHasBoth) {
      b.sql("SYSTEM STOP FETCHES t");
    }
    insert(a, 1);
    insert(b, 1);
    seconds(5);
    world.loseZnodes();
    seconds(60);
    world.everywhere("SYSTEM START FETCHES t");
    a.sql("SYSTEM STOP REPLICATION QUEUES t"); // so that b clones the entries
    a.sql("SYSTEM RESTORE REPLICA t");
    b.sql("SYSTEM RESTORE REPLICA t");
    a.sql("SYSTEM START REPLICATION QUEUES t");
  }

  @Test
  void aRestoreKeepsAPartThatEqualsAReusedOne() {
    restoreWithEqualParts(true);
    b.sql(ATTACH);
    endsWith(1, 1);
  }

  @Test
  void aRestoreKeepsAPartThatEqualsAFetchedOne() {
    restoreWithEqualParts(false);
    endsWith(1);
    assertThat(detached(b)).containsExactly("clone_0_1_1_0");
  }

  @Test
  void aLaterDetachKeepsItsCopy() {
    createWith(1);
    a.sql(DETACH);
    world.settle();
    b.sql("SYSTEM STOP FETCHES t");
    a.sql(ATTACH);
    seconds(5);
    b.ensemble()
        .beforeNext(
            SimEnsemble.touching("/replicas/b/queue/"),
            () -> {
              b.ensemble().expireSession();
              b.ensemble().setReachable(false);
            });
    b.sql("SYSTEM START FETCHES t");
    seconds(5);
    a.sql(DETACH);
    b.ensemble().setReachable(true);
    world.settle();
    b.sql(ATTACH);
    endsWith(1);
  }
}
