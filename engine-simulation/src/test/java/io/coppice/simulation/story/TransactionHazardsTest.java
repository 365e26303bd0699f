package io.coppice.simulation.story;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.coordination.sim.Fault;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Table;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Scan;
import io.coppice.simulation.SimClient;
import io.coppice.simulation.SimReplica;
import io.coppice.simulation.SimWorld;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Transactions on the replicated tables t and u, beside what else happens to a replica. */
@Tag("simulation")
@Tag("extended")
class TransactionHazardsTest extends TwoTables {
  @Test
  void aReservedNumberThatAMergeHasPassedHidesNoRow() {
    IntStream.rangeClosed(1, 40).forEach(x -> insert(a, x));
    insert(b, 100);
    world.settle();
    a.sql("OPTIMIZE TABLE t FINAL");
    Table t = a.table("t");
    List<Long> counts = new ArrayList<>();
    AtomicBoolean committed = new AtomicBoolean();
    world
        .keeper()
        .observe(
            (session, ops, result) -> {
              if (!committed.get()) {
                counts.add(t.rowCount());
              }
            });
    commit(a, 1000);
    committed.set(true);
    assertThat(counts).contains(41L).isSubsetOf(41L, 43L);
    allShow(1920, 1000);
  }

  @Test
  void aSyncWaitsForRowsThatComeInOnePartWithALaterTransaction() {
    b.sql("SYSTEM STOP FETCHES");
    insert(a, 100);
    SimWorld.Task<List<Integer>> synced =
        world.begin(
            () -> {
              b.sql("SYSTEM SYNC REPLICA t");
              return rows(b);
            });
    seconds(1);
    IntStream.of(10, 20, 30).forEach(x -> commit(a, x));
    a.sql("OPTIMIZE TABLE t FINAL");
    b.sql("SYSTEM START FETCHES t");
    seconds(20);
    b.sql("SYSTEM START FETCHES u");
    assertThat(synced.join()).contains(100);
  }

  @Test
  void aFullDiskStillTakesTheDropThatMakesRoom() {
    commit(a, 1);
    world.settle();
    b.disk().fill();
    commit(a, 10);
    seconds(10);
    a.sql("ALTER TABLE t DROP PARTITION 0");
    seconds(100);
    assertThat(b.parts("t")).noneMatch(part -> part.startsWith("0_"));
    b.disk().withCapacity(Long.MAX_VALUE);
    allShow(0, 11);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void whatAFullDiskCouldNotRecordIsHiddenAfterACrash(boolean fetched) {
    b.disk().fill();
    commit(a, 10);
    seconds(10);
    a.sql("SYSTEM STOP REPLICATED SENDS u");
    b.sql("SYSTEM STOP FETCHES");
    b.disk().withCapacity(Long.MAX_VALUE);
    if (fetched) {
      b.sql("SYSTEM START FETCHES");
      seconds(300);
      assertThat(b.parts("t")).hasSize(2);
      world.keeper().setAvailable(false);
    }
    b.crash();
    b.start();
    seconds(300);
    assertThat(b.parts("t")).hasSize(2);
    assertThat(b.sql(SUMS)).containsExactly("0\t0");
    world.keeper().setAvailable(true);
    a.sql("SYSTEM START REPLICATED SENDS u");
    allShow(10, 10);
  }

  @Test
  void aConsistentScanThatIsOpenedLateHasWholeTransactions() {
    insert(a, 1);
    Scan scan = a.call(Duration.ofMinutes(1), engine -> a.table("t").scanConsistent());
    commit(a, 10);
    a.sql("OPTIMIZE TABLE t PARTITION 0 FINAL");
    long count =
        a.call(
            Duration.ofMinutes(1),
            engine -> {
              long rows = 0;
              try (BufferAllocator allocator = new RootAllocator();
                  BatchStream batches = scan.columns("x").open(allocator)) {
                while (batches.next()) {
                  rows += batches.batch().getRowCount();
                }
              }
              return rows;
            });
    assertThat(count).isEqualTo(3);
  }

  @Test
  void aReadOnlyEngineHidesATransactionThatArrivesWhileItOpens() throws IOException {
    commit(a, 1);
    world.settle();
    b.sql("SYSTEM STOP FETCHES u");
    AtomicBoolean arrived = new AtomicBoolean();
    InvocationHandler arriving =
        (proxy, method, arguments) -> {
          if (method.getName().equals("list")
              && arguments[0].equals("store")
              && !arrived.getAndSet(true)) {
            commit(a, 10);
            seconds(10);
          }
          try {
            return method.invoke(b.disk(), arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    Disk disk =
        (Disk)
            Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, arriving);
    try (Engine reader = Engine.open(EngineConfig.on(disk).withThreads(1).withReadOnly(true))) {
      assertThat(arrived).isTrue();
      assertThat(reader.table("t").rowCount()).isEqualTo(2);
      assertThat(reader.table("u").rowCount()).isEqualTo(1);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"t", "sums"})
  void insertsThatCancelEachOtherKeepTheirIds(String into) {
    world.everywhere(table("sums").replace("Replicated", "ReplicatedSumming"));
    world.everywhere("CREATE MATERIALIZED VIEW mv TO sums AS SELECT * FROM t");
    List<String> inserts =
        IntStream.of(5, -5, 7, -7)
            .mapToObj(v -> "INSERT INTO %s VALUES (0, 1, %s)".formatted(into, v))
            .toList();
    commit(a, inserts);
    seconds(1000);
    commit(b, inserts);
    b.sql(inserts.get(0));
    world.check();
    assertThat(a.sql("SELECT sum(v) FROM sums")).containsExactly("0");
  }

  private static Engine withoutZooKeeper(SimReplica of) {
    return Engine.open(EngineConfig.on(of.disk()).withThreads(1).withReadOnly(true));
  }

  @Test
  void aTableThatWasDetachedDuringItsFirstTransactionIsBehindWithoutZooKeeper() {
    world.everywhere(table("alone"));
    b.sql("DETACH TABLE u");
    commit(a, 10);
    b.sql("SYSTEM SYNC REPLICA t");
    try (Engine reader = withoutZooKeeper(b)) {
      assertThat(reader.table("t").rowCount()).isEqualTo(2);
      assertThat(reader.table("alone").rowCount()).isZero();
      refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> reader.table("u").rowCount());
    }
  }

  @Test
  void aDamagedListOfTablesRefusesReadsWithoutZooKeeper() {
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, 10);
    seconds(10);
    b.call(
        Duration.ofMinutes(1),
        engine -> {
          AtomicFile.write(b.disk(), "coppice_transactions/tables.txt", new byte[100]);
          return true;
        });
    try (Engine reader = withoutZooKeeper(b)) {
      refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> reader.table("t").rowCount());
    }
  }

  @Test
  void theTablesAreListedWhileTheInnerTableOfAViewIsBehind() {
    b.sql("SYSTEM STOP FETCHES");
    String view =
        "CREATE MATERIALIZED VIEW v ENGINE = ReplicatedMergeTree('/v', '{replica}') ORDER BY x AS SELECT x FROM t";
    a.sql(view);
    commit(a, 10);
    a.sql("SYSTEM STOP REPLICATED SENDS");
    b.sql(view);
    refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> b.sql("SELECT x FROM v"));
    String listed = "SELECT ifNull(toString(total_rows), '?') FROM system.tables WHERE name = 'v'";
    assertThat(a.sql(listed)).containsExactly("2");
    assertThat(b.sql(listed)).containsExactly("?");
  }

  private static String inBlocksOf(int rows) {
    return "INSERT INTO t SETTINGS insert_deduplication_token = 'k', max_insert_block_size = %1$s, min_insert_block_size_rows = %1$s VALUES (0, 1, 0), (0, 2, 0), (0, 4, 0)"
        .formatted(rows);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void aRollbackForgetsTheBlockSizesOfAToken(int rows) {
    try (SimClient client = a.connect()) {
      client.sql("BEGIN");
      client.sql(inBlocksOf(1));
      client.sql("ROLLBACK");
    }
    b.sql(inBlocksOf(rows));
    allShow(7, 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void aCommitRemembersTheBlockSizesOfAToken(int rows) {
    commit(a, List.of(inBlocksOf(1)));
    refused(ErrorCode.DUPLICATE_DATA_PART, () -> b.sql(inBlocksOf(rows)));
    try (SimClient client = b.connect()) {
      client.sql("BEGIN");
      refused(ErrorCode.DUPLICATE_DATA_PART, () -> client.sql(inBlocksOf(rows)));
    }
    commit(b, List.of(inBlocksOf(1)));
    allShow(7, 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void otherBlockSizesThatComeBeforeTheCommitFailIt(int rows) {
    try (SimClient client = a.connect()) {
      client.sql("BEGIN");
      client.sql(inBlocksOf(1));
      b.sql(inBlocksOf(rows));
      refused(ErrorCode.DUPLICATE_DATA_PART, () -> client.sql("COMMIT"));
    }
    allShow(7, 0);
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void oneTransactionTakesNoTokenInTwoBlockSizes(int rows) {
    refused(
        ErrorCode.DUPLICATE_DATA_PART, () -> commit(a, List.of(inBlocksOf(rows), inBlocksOf(1))));
    allShow(0, 0);
  }

  private static List<String> listedTables(SimReplica of) {
    return of.call(
        Duration.ofMinutes(1),
        engine ->
            new String(of.disk().readAll("coppice_transactions/tables.txt", 1 << 20), UTF_8)
                .lines()
                .skip(1)
                .toList());
  }

  private void loadThrough(String staging, int x) {
    a.sql(table(staging));
    commit(
        a,
        Stream.of("t", staging)
            .map(table -> "INSERT INTO %s VALUES (0, %s, 0)".formatted(table, x))
            .toList());
    a.sql("DROP TABLE %s SYNC".formatted(staging));
  }

  private List<String> links() {
    return world.keeper().paths().stream()
        .filter(path -> path.startsWith("/t/temp/coppice_transactions/"))
        .toList();
  }

  @Test
  void droppedPartnersAreForgottenAndKeepNoTableBehind() {
    for (int x = 1; x <= 10; x++) {
      loadThrough("staging" + x, x);
      seconds(60);
    }
    assertThat(links()).hasSizeLessThanOrEqualTo(2);
    world.running().forEach(one -> assertThat(listedTables(one)).hasSizeLessThanOrEqualTo(2));
    ruin(b, b.parts("t").get(0));
    world.add("c").sql(table("t"));
    world.settle();
    world.running().forEach(one -> assertThat(rows(one)).hasSize(10));
  }

  private static final List<String> STAGED =
      List.of("INSERT INTO t VALUES (0, 1, 0)", "INSERT INTO staging VALUES (0, 1, 0)");

  @Test
  void anInterruptedDropDeletesTheLinksToItsTable() {
    a.sql(table("staging"));
    commit(a, STAGED);
    a.ensemble().failNext(Fault.LOSE_REPLY, SimEnsemble.touching("/staging/dropped"));
    a.sql("DROP TABLE staging");
    seconds(1200);
    assertThat(links()).noneMatch(path -> path.endsWith("staging"));
  }

  @Test
  void aDropThatAnotherServerFinishesDeletesTheLinksToItsTable() {
    a.sql(table("staging"));
    commit(a, STAGED);
    a.ensemble().afterNext(SimEnsemble.touching("/staging/dropped"), () -> b.sql(table("staging")));
    a.sql("DROP TABLE staging SYNC");
    b.sql("DROP TABLE staging SYNC");
    assertThat(links()).noneMatch(path -> path.endsWith("staging"));
  }

  @Test
  void anInterruptedCommitLeavesNoLinkThatOutlivesItsTable() {
    a.sql(table("staging"));
    Predicate<List<Op>> linking = SimEnsemble.touching("/t/temp/coppice_transactions/%2Fstaging");
    a.ensemble().failNext(Fault.CUT_BEHIND, linking);
    a.ensemble().afterNext(linking, () -> a.ensemble().setReachable(false));
    assertThatThrownBy(() -> commit(a, STAGED)).isInstanceOf(EngineException.class);
    assertThat(links()).anyMatch(path -> path.endsWith("staging"));
    a.ensemble().setReachable(true);
    world.settle();
    a.sql("DROP TABLE staging SYNC");
    assertThat(links()).noneMatch(path -> path.endsWith("staging"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"everywhere", "lazily", "detached", "lagging"})
  void stagingTablesDoNotPileUp(String how) {
    commit(a, 1);
    world.settle();
    if (how.equals("detached")) {
      b.sql("DETACH TABLE u PERMANENTLY");
    } else if (how.equals("lagging")) {
      b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    }
    for (int x = 2; x <= 9; x++) {
      String staging = "staging" + x;
      List<SimReplica> owners = how.equals("detached") ? List.of(a) : List.of(a, b);
      owners.forEach(one -> one.sql(table(staging)));
      String row = " VALUES (0, %s, 0)".formatted(x);
      commit(a, Stream.of("t", "u", staging).map(name -> "INSERT INTO " + name + row).toList());
      String drop = "DROP TABLE " + staging + (how.equals("lazily") ? "" : " SYNC");
      owners.forEach(one -> one.sql(drop));
      seconds(10);
    }
    if (how.equals("detached")) {
      b.sql("ATTACH TABLE u");
    }
    b.sql("SYSTEM START PULLING REPLICATION LOG");
    seconds(600);
    assertThat(links()).hasSize(2);
    world.running().forEach(one -> assertThat(listedTables(one)).hasSizeLessThanOrEqualTo(3));
  }

  @Test
  void aPartnerThatIsMadeAgainIsLinkedAgain() {
    loadThrough("staging", 1);
    b.sql(table("other"));
    commit(b, List.of("INSERT INTO t VALUES (0, 2, 0)", "INSERT INTO other VALUES (0, 2, 0)"));
    assertThat(links()).noneMatch(path -> path.endsWith("staging"));
    a.sql(table("staging"));
    commit(a, List.of("INSERT INTO t VALUES (0, 3, 0)", "INSERT INTO staging VALUES (0, 3, 0)"));
    assertThat(links()).anyMatch(path -> path.endsWith("staging"));
  }

  @Test
  void aTableAtThePathOfADroppedOneDoesNotWaitForItsTransactions() {
    b.sql("SYSTEM STOP FETCHES t");
    commit(a, 10);
    seconds(10);
    world.everywhere("DROP TABLE u SYNC");
    seconds(10);
    b.sql(table("u"));
    b.sql("INSERT INTO u VALUES (0, 7, 0)");
    assertThat(b.sql(SUMS)).containsExactly("0\t7");
    b.crash();
    a.sql("SYSTEM STOP REPLICATED SENDS");
    b.start();
    assertThat(b.sql(SUMS)).containsExactly("0\t7");
  }

  @Test
  void aListOfPartsOutlivesTheDropOfItsEntryOnAFullDisk() {
    b.disk().fill();
    commit(a, List.of("INSERT INTO t VALUES (0, 1, 0), (1, 10, 0), (2, 100, 0)"));
    seconds(10);
    a.sql("ALTER TABLE t DROP PARTITION 0");
    seconds(100);
    b.crash();
    b.disk().withCapacity(Long.MAX_VALUE);
    a.sql("SYSTEM STOP REPLICATED SENDS");
    b.start();
    Table t = b.table("t");
    Set<Long> counts = new TreeSet<>();
    AtomicBoolean fetched = new AtomicBoolean();
    world
        .keeper()
        .observe(
            (session, ops, result) -> {
              if (!fetched.get()) {
                counts.add(t.rowCount());
              }
            });
    a.sql("SYSTEM START REPLICATED SENDS");
    world.settle();
    fetched.set(true);
    assertThat(counts).contains(0L).isSubsetOf(0L, 2L);
    allShow(110, 0);
    assertThat(world.keeper().paths()).noneMatch(path -> path.contains("/flags/"));
  }

  private static List<String> frozenParts(SimReplica of, String name) {
    return of.call(
        Duration.ofMinutes(1),
        engine -> {
          String uuid = engine.table("t").uuid().toString();
          return of
              .disk()
              .list("shadow/%s/store/%s/%s".formatted(name, uuid.substring(0, 3), uuid))
              .stream()
              .map(Disk.Entry::name)
              .filter(entry -> PartName.tryParse(entry).isPresent())
              .toList();
        });
  }

  @Test
  void aFreezeHasWholeTransactions() {
    commit(a, 1);
    world.settle();
    List<String> shown = b.parts("t");
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, 10);
    seconds(10);
    b.sql("ALTER TABLE t FREEZE WITH NAME 'hiding'");
    assertThat(frozenParts(b, "hiding")).containsExactlyInAnyOrderElementsOf(shown);
    a.sql("SYSTEM STOP REPLICATED SENDS");
    ruin(b, shown.get(0));
    seconds(30);
    String freeze = "ALTER TABLE t FREEZE WITH NAME 'behind'";
    refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> b.sql(freeze));
    b.sql(freeze + " SETTINGS coppice_allow_partial_transactions = 1");
    assertThat(frozenParts(b, "behind")).containsExactly(shown.get(1));
  }

  @Test
  void aRefusedCommitHidesNoLaterInsertAfterAPowerCut() {
    IntStream.rangeClosed(1, 40).forEach(x -> insert(a, x));
    commit(a, 100);
    world.settle();
    a.ensemble().beforeNext(COMMIT, () -> b.sql("INSERT INTO u VALUES (0, 1000, 0)"));
    refused(ErrorCode.SERIALIZATION_ERROR, () -> commit(a, 1000));
    insert(a, 5000);
    world.keeper().setAvailable(false);
    a.crash();
    a.start();
    assertThat(rows(a)).contains(5000).doesNotContain(1000);
  }

  private void startWithoutZooKeeper(SimReplica machine) {
    world.keeper().setAvailable(false);
    machine.crash();
    machine.start();
  }

  /** Several rounds, because a power cut undoes only some of the deletions that are not synced. */
  @Test
  void aFetchedTransactionStaysShownAfterAPowerCut() {
    int sum = 0;
    for (int x = 1; x <= 5; x++) {
      commit(a, x);
      sum += x;
      allShow(sum, sum);
      startWithoutZooKeeper(b);
      assertThat(b.sql(SUMS)).containsExactly(sum + "\t" + sum);
      world.keeper().setAvailable(true);
      world.settle();
    }
  }

  @Test
  void aTransactionStaysShownWhileAnotherOfItsFileIsPending() {
    b.sql("SYSTEM STOP PULLING REPLICATION LOG");
    commit(a, List.of("INSERT INTO t VALUES (0, 1, 0), (1, 1, 0)"));
    commit(a, 10);
    b.sql("SYSTEM START PULLING REPLICATION LOG t");
    seconds(10);
    assertThat(b.sql(SUMS)).containsExactly("2\t0");
    startWithoutZooKeeper(b);
    assertThat(b.sql(SUMS)).containsExactly("2\t0");
    world.keeper().setAvailable(true);
    allShow(12, 10);
  }

  /** The log is read again from the stored pointer, while the partner cannot say what it shows. */
  @Test
  void aDetachedTableDoesNotHideWhatItsPartnerShows() {
    world.settle();
    commit(a, 1);
    world.run(Duration.ofMillis(20));
    assertThat(b.sql(SUMS)).containsExactly("1\t1");
    startWithoutZooKeeper(b);
    b.sql("DETACH TABLE u");
    world.keeper().setAvailable(true);
    seconds(60);
    world.keeper().setAvailable(false);
    b.sql("ATTACH TABLE u");
    refused(ErrorCode.ALL_REPLICAS_ARE_STALE, () -> b.sql(SUMS));
    world.keeper().setAvailable(true);
    seconds(60);
    allShow(1, 1);
  }

  /** Each counts the rows of t with its last statement. */
  private static Stream<String> readers() {
    String into = " ENGINE = MergeTree ORDER BY x ";
    return Stream.of(
        "SELECT count() FROM t",
        "SELECT sum(c) FROM (SELECT count() AS c FROM t GROUP BY p)",
        "SELECT count() FROM merge('default', '^t$')",
        "CREATE DICTIONARY d (x Int32, v Int32) PRIMARY KEY x SOURCE(CLICKHOUSE(TABLE 't')) LAYOUT(COMPLEX_KEY_HASHED()) LIFETIME(0); SELECT count() FROM d",
        "CREATE MATERIALIZED VIEW v" + into + "POPULATE AS SELECT x FROM t; SELECT count() FROM v",
        "CREATE MATERIALIZED VIEW v REFRESH EVERY 1 DAY"
            + into
            + "AS SELECT x FROM t; SYSTEM WAIT VIEW v; SELECT count() FROM v");
  }

  private List<String> lastResult(String statements) {
    return Stream.of(statements.split("; ", -1)).map(b::sql).reduce(List.of(), (one, next) -> next);
  }

  @ParameterizedTest
  @MethodSource("readers")
  void noReaderSeesAHiddenPart(String statements) {
    commit(a, 1);
    world.settle();
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, 10);
    seconds(10);
    assertThat(b.parts("t")).hasSize(4);
    assertThat(lastResult(statements)).containsExactly("2");
  }

  @ParameterizedTest
  @MethodSource("readers")
  void noReaderReadsATableThatIsBehind(String statements) {
    commit(a, 1);
    world.settle();
    a.sql("SYSTEM STOP REPLICATED SENDS");
    ruin(b, b.parts("t").get(0));
    seconds(30);
    assertThatThrownBy(() -> lastResult(statements)).hasMessageContaining("is catching up");
  }

  @Test
  void theQuorumOfOneInsertHoldsForAllTables() {
    b.sql("SYSTEM STOP FETCHES u");
    List<String> inserts =
        List.of(
            "INSERT INTO t SETTINGS insert_quorum = 2, insert_quorum_timeout = 20000 VALUES (0, 5, 0)",
            "INSERT INTO u VALUES (0, 5, 0)");
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> commit(a, inserts));
    b.sql("SYSTEM START FETCHES u");
    commit(a, inserts);
    allShow(5, 5);
  }

  @ParameterizedTest
  @CsvSource({"t, false", "u, false", "t, true", "u, true"})
  void aRetryWaitsForTheQuorumOfAllTables(String lagging, boolean asProducer) {
    b.sql("SYSTEM STOP FETCHES " + lagging);
    String name =
        asProducer
            ? "coppice_producer = 'p', coppice_producer_sequence = 0"
            : "insert_deduplicate = 1";
    List<String> inserts =
        List.of(
            "INSERT INTO t SETTINGS %s, insert_quorum = 2, insert_quorum_timeout = 20000 VALUES (0, 5, 0)"
                .formatted(name),
            "INSERT INTO u SETTINGS %s VALUES (0, 5, 0)".formatted(name));
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> commit(a, inserts));
    refused(
        lagging.equals("t")
            ? ErrorCode.UNKNOWN_STATUS_OF_INSERT
            : ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
        () -> commit(a, inserts));
    b.sql("SYSTEM START FETCHES " + lagging);
    commit(a, inserts);
    allShow(5, 5);
  }

  @Test
  void aTransactionWithoutItsQuorumStaysWhole() {
    b.sql("SYSTEM STOP FETCHES u");
    List<String> inserts =
        List.of(
            "SET insert_quorum = 2, insert_quorum_timeout = 20000",
            "INSERT INTO t VALUES (0, 5, 0)",
            "INSERT INTO u VALUES (0, 5, 0)");
    String consistent = SUMS + " SETTINGS select_sequential_consistency = 1";
    refused(ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION, () -> commit(a, inserts));
    refused(ErrorCode.UNKNOWN_STATUS_OF_INSERT, () -> commit(a, inserts));
    assertThat(a.sql(consistent)).containsExactly("5\t5");
    refused(ErrorCode.REPLICA_IS_NOT_IN_QUORUM, () -> b.sql(consistent));
    a.crash();
    b.sql("SYSTEM START FETCHES u");
    seconds(1000);
    assertThat(b.sql(SUMS)).containsExactly("0\t0");
    a.start();
    world.settle();
    commit(b, inserts);
    allShow(5, 5);
  }

  /** The replica had the confirmed part by then, and the snapshot answered without it. */
  @Test
  void aConsistentReadChecksTheSnapshot() {
    String count = "SELECT count() FROM t SETTINGS select_sequential_consistency = 1";
    b.sql("SYSTEM STOP FETCHES u");
    commit(a, 1);
    seconds(5);
    try (SimClient reader = b.connect()) {
      reader.sql("BEGIN");
      b.sql("SYSTEM START FETCHES u");
      allShow(1, 1);
      refused(ErrorCode.REPLICA_IS_NOT_IN_QUORUM, () -> reader.sql(count));
      reader.sql("ROLLBACK");
      reader.sql("BEGIN");
      List<String> first = reader.sql(count);
      commit(b, 2);
      assertThat(reader.sql(count)).isEqualTo(first).doesNotContain("0");
    }
  }

  @Test
  void aMergeStopsNoConsistentRead() {
    String sum = "SELECT sum(x) FROM t SETTINGS select_sequential_consistency = 1";
    insert(a, 1);
    insert(a, 2);
    try (SimClient reader = a.connect();
        SimClient late = a.connect()) {
      reader.sql("BEGIN");
      late.sql("BEGIN");
      a.sql("OPTIMIZE TABLE t FINAL");
      assertThat(reader.sql(sum)).containsExactly("3");
      a.sql("TRUNCATE TABLE t"); // it would end a pending quorum too
      refused(ErrorCode.REPLICA_IS_NOT_IN_QUORUM, () -> late.sql(sum));
    }
  }

  @Test
  void anUncommittedPartAwaitsNoMutation() {
    insert(a, 1);
    a.sql("ALTER TABLE t DELETE WHERE x = 5 SETTINGS mutations_sync = 2");
    a.sql("ALTER TABLE t DELETE WHERE x = 6 SETTINGS mutations_sync = 2");
    a.sql("TRUNCATE TABLE t");
    try (SimClient writer = a.connect()) {
      writer.sql("BEGIN");
      writer.sql("INSERT INTO t VALUES (0, 5, 0)");
      assertThat(writer.sql("SELECT x FROM t SETTINGS apply_mutations_on_fly = 1"))
          .containsExactly("5");
      writer.sql("COMMIT");
    }
    allShow(5, 0);
  }

  /** Two transactions and the table each have another part of one name. */
  @Test
  void optimizedQueriesReadUncommittedPartsAsCommittedOnes() {
    String columns =
        "(k Int32, v Int32, INDEX i v TYPE minmax, PROJECTION p (SELECT v, count() GROUP BY v))";
    String order = " PARTITION BY k % 2 ORDER BY k SETTINGS index_granularity = 4";
    a.sql(
        "CREATE TABLE r "
            + columns
            + " ENGINE = ReplicatedReplacingMergeTree('/r', 'a')"
            + order
            + ", deduplicate_merge_projection_mode = 'rebuild'");
    String insert = "INSERT INTO r SELECT number * %1$s, number %% 5 + %1$s FROM numbers(20)";
    a.sql("SYSTEM STOP MERGES r");
    a.sql(insert.formatted(1));
    a.sql("ALTER TABLE r ADD COLUMN w Int32 DEFAULT v + 1");
    List<String> queries =
        List.of(
            "SELECT count() FROM r",
            "SELECT min(k), max(k) FROM r",
            "SELECT count() FROM r WHERE k % 2 = 1",
            "SELECT v, count() FROM r GROUP BY v ORDER BY v",
            "SELECT sum(k) FROM r WHERE v = 6",
            "SELECT sum(k) FROM r WHERE w % 7 = 0 SETTINGS use_query_condition_cache = 1",
            "SELECT * FROM r ORDER BY k DESC LIMIT 3",
            "SELECT * FROM r ORDER BY v DESC, k LIMIT 3",
            "SELECT * FROM r FINAL WHERE v < 5 ORDER BY k",
            "SELECT k, sum(v) FROM r GROUP BY k ORDER BY k SETTINGS optimize_aggregation_in_order = 1",
            "SELECT sum(l.w) FROM r AS l JOIN r AS m ON l.k = m.v WHERE m.k > 30",
            "SELECT count() FROM r AS l WHERE v < (SELECT max(v) FROM r AS m WHERE m.k = l.k)");
    try (SimClient first = a.connect();
        SimClient second = a.connect()) {
      first.sql("BEGIN");
      second.sql("BEGIN");
      first.sql(insert.replace("INTO r", "INTO r (k, v)").formatted(7));
      second.sql(insert.replace("INTO r", "INTO r (k, v)").formatted(3));
      List<List<String>> ofFirst = queries.stream().map(first::sql).toList();
      List<List<String>> ofSecond = queries.stream().map(second::sql).toList();
      second.sql("COMMIT");
      second.sql(
          "SET query_plan_enable_optimizations = 0, optimize_use_projections = 0, use_skip_indexes = 0");
      assertThat(queries.stream().map(second::sql).toList())
          .isEqualTo(ofSecond)
          .isNotEqualTo(ofFirst);
      assertThat(queries.stream().map(first::sql).toList()).isEqualTo(ofFirst);
    }
  }

  /** Its own part had the name of another replica's part that awaited its quorum. */
  @Test
  void aConsistentReadHasTheRowsOfItsTransaction() {
    commit(a, List.of("INSERT INTO t VALUES (0, 1, 0)"));
    allShow(1, 0);
    world.everywhere("SYSTEM STOP FETCHES t");
    refused(
        ErrorCode.UNKNOWN_STATUS_OF_INSERT,
        () ->
            a.sql(
                "INSERT INTO t SETTINGS insert_quorum = 2, insert_quorum_timeout = 1000 VALUES (0, 10, 0)"));
    try (SimClient writer = b.connect()) {
      writer.sql("BEGIN");
      writer.sql("INSERT INTO t VALUES (0, 100, 0)");
      assertThat(writer.sql("SELECT count() FROM t SETTINGS select_sequential_consistency = 1"))
          .containsExactly("2");
    }
    world.everywhere("SYSTEM START FETCHES t");
    allShow(11, 0);
  }

  @Test
  void aRetryThatItsFirstAttemptOvertakesIsAConflict() {
    List<String> inserts =
        List.of("INSERT INTO t VALUES (0, 1, 0)", "INSERT INTO u VALUES (0, 1, 0)");
    try (SimClient retry = b.connect()) {
      retry.sql("BEGIN");
      retry.sql(inserts.get(0));
      commit(a, inserts);
      refused(ErrorCode.SERIALIZATION_ERROR, () -> retry.sql(inserts.get(1)));
    }
    commit(b, inserts);
    allShow(1, 1);
  }
}
