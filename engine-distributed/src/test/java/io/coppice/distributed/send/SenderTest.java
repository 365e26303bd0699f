package io.coppice.distributed.send;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.cluster.Cluster.Shard;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.distributed.send.FakeShard.Kind;
import io.coppice.distributed.spool.SpoolDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class SenderTest {
  private static final String QUEUE = "shard1_replica1/";
  private static final String SMALL_BLOCKS =
      "insert_deduplication_token = 'x', min_insert_block_size_rows = 1";
  private static final Cluster ONE = Cluster.of("c", Shard.of(Replica.at("a", 9000)));
  private static final Shard PAIR = Shard.of(Replica.at("a", 9000), Replica.at("b", 9000));

  private final Map<String, FakeShard> shards = new HashMap<>();
  private FakeShard a = shard("a", Kind.PLAIN);
  private final FakeShard b = shard("b", Kind.PLAIN);
  private SimDisk disk = new SimDisk(1);
  private Initiator front;

  private FakeShard shard(String host, Kind kind) {
    shards.put(host, new FakeShard(kind));
    return shards.get(host);
  }

  private void start(Cluster cluster, String settings) throws IOException {
    stop();
    front = new Initiator(disk, cluster, replica -> shards.get(replica.host()).connect(), settings);
  }

  private void start() throws IOException {
    start(ONE, "");
  }

  @AfterEach
  void stop() {
    if (front != null) {
      front.close();
      front = null;
    }
  }

  /** Leaves the files 1.bin to N.bin, each with its number as its row. */
  private void spool(int count) throws IOException {
    start();
    front.runDue();
    for (int key = 1; key <= count; key++) {
      front.insert(key);
    }
  }

  /** Sends one file, so that the rule for the first file after a start is spent. */
  private void warmUp() throws IOException {
    front.insert(0);
    front.runDue();
    a.rows.clear();
    a.attempts.clear();
    a.requests.clear();
  }

  private void change(String path, UnaryOperator<byte[]> damage) throws IOException {
    AtomicFile.write(disk, path, damage.apply(disk.readAll(path, 1 << 20)));
  }

  private List<String> files(String directory) throws IOException {
    return disk.list(directory.replaceAll("/$", "")).stream()
        .filter(entry -> !entry.directory())
        .map(Disk.Entry::name)
        .toList();
  }

  private static void assertFails(ErrorCode code, String message, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code))
        .hasMessageContaining(message);
  }

  private static List<Long> keys(long from, long to) {
    return LongStream.rangeClosed(from, to).boxed().toList();
  }

  @Test
  void newFileIsSentWithoutAnyTimePassing() throws IOException {
    start();
    front.insert(7);
    front.runDue();
    assertThat(a.rows).containsExactly(7L);
    assertThat(files(QUEUE)).isEmpty();
    assertThat(files(QUEUE + "tmp")).isEmpty();
  }

  /** Leaves the file with the row 2 in broken/, and has the shard refuse that row. */
  private void refuseOneFile(String settings) throws IOException {
    a.judge = rows -> Optional.of(ErrorCode.VIOLATED_CONSTRAINT).filter(any -> rows.contains(2L));
    start(ONE, settings);
    front.insert(2);
    front.runDue();
    assertThat(front.queue().broken().files()).isOne();
    a.attempts.clear();
  }

  @Test
  void aRefusedFileIsSentAgainWhenTheShardsTableChangesAndHoldsUpNoOther() throws IOException {
    refuseOneFile("");
    front.scheduler.run(Duration.ofMinutes(5));
    front.insert(3);
    front.runDue();
    assertThat(a.attempts).containsExactly(List.of(2L), List.of(3L));
    a.judge = rows -> Optional.empty();
    a.definitions = "without the constraint";
    front.scheduler.run(Duration.ofSeconds(31));
    assertThat(a.rows).containsExactly(3L, 2L);
    assertThat(files(QUEUE + "broken")).isEmpty();
    assertThat(front.queue().broken()).isEqualTo(new SpoolDirectory.Totals(0, 0));
    int connections = a.connections;
    front.scheduler.run(Duration.ofDays(1));
    assertThat(a.connections).isEqualTo(connections);
  }

  @Test
  void withoutAChangeTheWaitsGrowToADayAndARestartGoesOn() throws IOException {
    refuseOneFile("");
    front.scheduler.run(Duration.ofDays(1));
    assertThat(a.attempts).hasSizeBetween(7, 9);
    a.attempts.clear();
    front.scheduler.run(Duration.ofDays(3));
    assertThat(a.attempts).hasSize(3);
    a.judge = rows -> Optional.empty();
    start();
    front.spool.setStopped(true);
    front.scheduler.run(Duration.ofHours(1));
    assertThat(a.rows).isEmpty();
    front.spool.setStopped(false);
    front.scheduler.run(Duration.ofSeconds(31));
    assertThat(a.rows).containsExactly(2L);
  }

  @Test
  void aRetryWhoseReplyIsLostCountsOnce() throws IOException {
    a = shard("a", Kind.COPPICE_REPLICATED);
    refuseOneFile("");
    a.judge = rows -> Optional.empty();
    a.repliesToLose = 2;
    front.scheduler.run(Duration.ofMinutes(2));
    assertThat(a.attempts).hasSize(3);
    assertThat(a.rows).containsExactly(2L);
    assertThat(files(QUEUE + "broken")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "turned off",
        "stored before a view failed",
        "of an earlier release",
        "damaged since"
      })
  void someBrokenFilesAreLeftToTheOperator(String which) throws IOException {
    a.refusalText = which.startsWith("stored") ? ": while pushing to view default.v" : "";
    String settings = which.startsWith("turned") ? "retry_broken_files = 0" : "";
    refuseOneFile(settings);
    if (which.startsWith("of an earlier")) {
      change(
          QUEUE + "broken/1.reason",
          text -> "Code: 469 (VIOLATED_CONSTRAINT). no\n".getBytes(UTF_8));
    } else if (which.startsWith("damaged")) {
      change(QUEUE + "broken/1.bin", bytes -> Arrays.copyOf(bytes, bytes.length - 1));
    }
    a.judge = rows -> Optional.empty();
    start(ONE, settings);
    front.scheduler.run(Duration.ofDays(2));
    front.flush();
    assertThat(a.attempts).isEmpty();
    assertThat(files(QUEUE + "broken"))
        .contains("1.bin", "1.reason")
        .isSubsetOf("1.bin", "1.reason", "1.table1-1_0");
  }

  @Test
  void aFileThatKeepsFailingForAnUnknownCauseLetsTheOthersPass() throws IOException {
    spool(3);
    a.judge = rows -> Optional.of(ErrorCode.NOT_IMPLEMENTED).filter(any -> rows.contains(1L));

    front.scheduler.run(Duration.ofHours(1));

    assertThat(a.rows).containsExactly(2L, 3L);
    assertThat(files(QUEUE + "broken")).containsExactly("1.bin", "1.reason");
  }

  @Test
  void aCauseThatFailsEveryFileSetsOnlyOneAside() throws IOException {
    spool(4);
    a.judge = rows -> Optional.of(ErrorCode.NOT_IMPLEMENTED);
    front.scheduler.run(Duration.ofHours(2));
    a.judge = rows -> Optional.empty();

    front.scheduler.run(Duration.ofMinutes(1));

    assertThat(a.rows).isEqualTo(keys(2, 4));
    assertThat(front.queue().broken().files()).isOne();
  }

  @Test
  void filesWithARefusedHeaderWaitUntilTheyHoldUpAnother() throws IOException {
    spool(2);
    a.judge = rows -> Optional.of(ErrorCode.UNKNOWN_SETTING).filter(any -> !rows.contains(3L));
    front.scheduler.run(Duration.ofHours(1));
    assertThat(front.queue().pending().files()).isEqualTo(2);

    front.insert("insert_quorum = 2", new long[] {3});
    front.scheduler.run(Duration.ofMinutes(1));

    assertThat(a.rows).containsExactly(3L);
    assertThat(front.queue().broken().files()).isEqualTo(2);
  }

  @Test
  void filesThatDifferOnlyInSettingsWaitTogetherForAColumn() throws IOException {
    spool(2);
    front.insert("insert_quorum = 2", new long[] {3});
    a.judge = rows -> Optional.of(ErrorCode.NO_SUCH_COLUMN_IN_TABLE);
    front.scheduler.run(Duration.ofHours(1));
    assertThat(front.queue().broken().files()).isZero();

    a.judge = rows -> Optional.empty();
    front.scheduler.run(Duration.ofMinutes(1));

    assertThat(a.rows).isEqualTo(keys(1, 3));
  }

  @Test
  void aRefusedSettingOfAFlushBreaksNoFile() throws IOException {
    spool(2);
    a.judge = rows -> Optional.of(ErrorCode.SETTING_CONSTRAINT_VIOLATION);

    assertThatThrownBy(() -> front.spool.flush(Map.of("insert_quorum", "2")))
        .isInstanceOf(EngineException.class);

    assertThat(front.queue().pending().files()).isEqualTo(2);
  }

  @Test
  void aDestinationThatTakesNoRowsBreaksNoFile() throws IOException {
    spool(2);
    for (ErrorCode code :
        List.of(
            ErrorCode.UNKNOWN_USER,
            ErrorCode.DATABASE_ACCESS_DENIED,
            ErrorCode.QUOTA_REQUIRES_CLIENT_KEY,
            ErrorCode.TABLE_IS_PERMANENTLY_READ_ONLY)) {
      a.judge = rows -> Optional.of(code);
      front.scheduler.run(Duration.ofHours(1));
      assertThat(front.queue().pending().files()).as("%s", code).isEqualTo(2);
    }
  }

  @Test
  void aRefusedFileWhoseRetryFailsHoldsUpNoOtherRefusedFile() throws IOException {
    spool(2);
    a.judge = rows -> Optional.of(ErrorCode.VIOLATED_CONSTRAINT);
    front.runDue();
    a.judge = rows -> Optional.of(ErrorCode.TIMEOUT_EXCEEDED).filter(any -> rows.contains(1L));

    front.scheduler.run(Duration.ofMinutes(2));

    assertThat(a.rows).containsExactly(2L);
  }

  @Test
  void settingsSplitBatchesOnlyIfTheyCanChangeTheResult() throws IOException {
    start();
    warmUp();
    front.insert("max_threads = 1", new long[] {1});
    front.insert("max_threads = 2, input_format_skip_unknown_fields = 0", new long[] {2});
    front.insert("insert_quorum = 2", new long[] {3});
    front.insert("insert_quorum = 2, max_block_size = 5", new long[] {4});
    front.runDue();
    assertThat(a.attempts).containsExactly(keys(1, 2), keys(3, 4));
    assertThat(a.requests.get(1).settings())
        .containsEntry("insert_quorum", "2")
        .doesNotContainKey("max_block_size");
  }

  @Test
  void batchingCanBeTurnedOff() throws IOException {
    start(ONE, "background_insert_batch = 0");
    for (int key = 1; key <= 3; key++) {
      front.insert(key);
    }
    front.runDue();
    assertThat(a.attempts).hasSize(3);
  }

  @Test
  void fileThatIsRefusedInASplitBatchStaysAndKeepsItsPlace() throws IOException {
    start();
    warmUp();
    front.insert(1);
    front.insert(2);
    a.judge = rows -> Optional.of(ErrorCode.TOO_MANY_PARTS).filter(code -> rows.contains(1L));
    assertFails(ErrorCode.TOO_MANY_PARTS, "a:9000", front::flush);
    assertThat(a.attempts).containsExactly(keys(1, 2), keys(1, 1));
    assertThat(files(QUEUE)).containsExactly("2.bin", "3.bin");

    a.judge = rows -> Optional.empty();
    front.flush();
    assertThat(a.rows).isEqualTo(keys(1, 2));
  }

  @Test
  void batchIsKeptWholeIfSplittingIsOff() throws IOException {
    start(ONE, "background_insert_split_batch_on_failure = 0");
    warmUp();
    front.insert(1);
    front.insert(2);
    a.refusals.add(ErrorCode.TOO_MANY_PARTS);
    front.scheduler.run(Duration.ofSeconds(1));
    assertThat(a.attempts).containsExactly(keys(1, 2), keys(1, 2));
  }

  @Test
  void recoverySendsAFileThatIsListedBeforeABrokenOne() throws IOException {
    spool(2);
    disk.createDirectories(QUEUE + "broken");
    disk.rename(QUEUE + "2.bin", QUEUE + "broken/2.bin");
    AtomicFile.write(disk, QUEUE + "current_batch.txt", "1\n2\n".getBytes(UTF_8));
    start();
    front.runDue();
    assertThat(a.rows).containsExactly(1L);
    assertThat(files(QUEUE)).isEmpty();
    assertThat(files(QUEUE + "broken")).containsExactly("2.bin");
  }

  @Test
  void damagedFileInTheMiddleOfABatchIsSetAsideAlone() throws IOException {
    spool(3);
    change(
        QUEUE + "2.bin",
        bytes -> {
          bytes[bytes.length - 1] ^= 1;
          return bytes;
        });
    assertFails(ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES, "checksum", front::flush);
    assertThat(a.rows).containsExactly(1L, 3L);
    assertThat(new String(disk.readAll(QUEUE + "broken/2.reason", 1000), UTF_8))
        .startsWith("Code: 40 (CHECKSUM_DOESNT_MATCH)");
  }

  @Test
  void recordedBatchWithoutItsFirstFilesIsSentAsTheRest() throws IOException {
    spool(4);
    disk.delete(QUEUE + "1.bin");
    AtomicFile.write(disk, QUEUE + "current_batch.txt", "1\n2\n3\n".getBytes(UTF_8));
    start();
    front.runDue();
    assertThat(a.attempts).containsExactly(keys(2, 3), keys(4, 4));
  }

  @Test
  void recordedBatchWithAGapIsDissolved() throws IOException {
    spool(4);
    disk.delete(QUEUE + "2.bin");
    AtomicFile.write(disk, QUEUE + "current_batch.txt", "1\n2\n3\n".getBytes(UTF_8));
    start();
    front.runDue();
    assertThat(a.attempts).containsExactly(keys(1, 1), keys(3, 3), keys(4, 4));
    assertThat(files(QUEUE)).isEmpty();
  }

  @Test
  void tornFilesAreSetAsideInOneStepAndBlockNothing() throws IOException {
    spool(6);
    change(QUEUE + "1.bin", bytes -> new byte[0]);
    change(QUEUE + "2.bin", bytes -> Arrays.copyOf(bytes, 20));
    change(QUEUE + "3.bin", bytes -> Arrays.copyOf(bytes, bytes.length - 1));
    change(QUEUE + "4.bin", bytes -> new byte[bytes.length]);
    start();
    front.runDue();
    assertThat(a.rows).containsExactly(5L, 6L);
    assertThat(front.queue().broken().files()).isEqualTo(4);
    assertThat(front.queue().errorCount()).as("no back-off").isZero();
  }

  @Test
  void strayFilesNeverStopAStart() throws IOException {
    spool(1);
    for (String stray :
        List.of(
            "foo.bin", "007.bin", "99999999999999999999.bin", "current_batch.txt", "tmp/5.bin")) {
      AtomicFile.write(disk, QUEUE + stray, "stray".getBytes(UTF_8));
    }
    disk.createDirectories(QUEUE + "8.bin");
    disk.createDirectories("lost+found");
    disk.createDirectories("shard9_replica9");
    AtomicFile.write(disk, "shard9_replica9/broken", new byte[1]);
    start();
    for (int key = 2; key <= 9; key++) {
      front.insert(key);
    }
    front.flush();
    assertThat(a.rows).isEqualTo(keys(1, 9));
    assertThat(files(QUEUE)).containsExactly("007.bin", "99999999999999999999.bin", "foo.bin");
    assertThat(files(QUEUE + "tmp")).isEmpty();
  }

  @Test
  void acknowledgedFileSurvivesAPowerCutAndTheLimitIsOnByDefault() throws IOException {
    spool(3);
    disk = disk.reboot();
    start();
    front.runDue();
    assertThat(a.rows).isEqualTo(keys(1, 3));
    assertThat(front.spool.settings().bytesToThrow()).isEqualTo(10L << 30);
  }

  @Test
  void insertWaitsAboveTheDelayLimitUntilThereIsRoom() throws IOException {
    start(ONE, "bytes_to_delay_insert = 1, max_delay_to_insert = 5");
    a.down = true;
    front.insert(1);
    assertFails(ErrorCode.DISTRIBUTED_TOO_MANY_PENDING_BYTES, "waited 5 s", () -> front.insert(2));
    a.down = false;
    front.insert(3);
    front.runDue();
    assertThat(a.rows).containsExactly(1L, 3L);
    assertThat(front.events).containsEntry(SpoolServices.Event.DELAYED_INSERT, 2L);
  }

  @Test
  void batchesShrinkAfterMemoryErrorsAndGrowAgain() throws IOException {
    start();
    warmUp();
    a.judge =
        rows -> Optional.of(ErrorCode.MEMORY_LIMIT_EXCEEDED).filter(code -> rows.size() > 100);
    for (int key = 1; key <= 1000; key++) {
      front.insert(key);
    }
    front.runDue();
    assertThat(a.rows).isEqualTo(keys(1, 1000));
    assertThat(a.attempts.stream().map(List::size).filter(size -> size > 1).limit(4))
        .containsExactly(256, 128, 64, 64);

    a.judge = rows -> Optional.empty();
    for (int key = 1001; key <= 3000; key++) {
      front.insert(key);
    }
    a.attempts.clear();
    front.runDue();
    assertThat(a.attempts.stream().map(List::size)).anyMatch(size -> size > 200);
  }

  private List<Integer> batchSizes() {
    return a.attempts.stream().map(List::size).toList();
  }

  @Test
  void aBacklogGoesInLargeBatchesWhereNoIdsAreKept() throws IOException {
    a = shard("a", Kind.CLICKHOUSE_REPLICATED);
    spool(1500);
    a.judge =
        rows -> {
          a.repliesToLose = a.attempts.size() == 4 ? 1 : 0;
          return Optional.empty();
        };
    front.runDue();
    start();
    front.runDue();
    assertThat(batchSizes()).containsExactly(1, 256, 512, 731, 731);
    assertThat(a.rows).isEqualTo(keys(1, 1500));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTableThatKeepsIdsRefusesOneLargeBatch(boolean earlierRelease) throws IOException {
    a = shard("a", Kind.COPPICE_REPLICATED);
    a.refusalOfLarge = earlierRelease ? ErrorCode.BAD_ARGUMENTS : ErrorCode.TOO_MANY_ROWS_OR_BYTES;
    spool(1100);
    front.runDue();
    assertThat(batchSizes()).containsExactly(1, 256, 256, 256, 256, 75);
    assertThat(a.requests).hasSize(7);
    assertThat(a.rows).isEqualTo(keys(1, 1100));
    assertThat(front.queue().errorCount()).isZero();
  }

  @Test
  void aRefusedRowInALargeBatchSplitsOnlyTheOrdinaryBatchAroundIt() throws IOException {
    spool(1100);
    a.judge =
        rows -> Optional.of(ErrorCode.VIOLATED_CONSTRAINT).filter(code -> rows.contains(1090L));
    front.runDue();
    assertThat(batchSizes()).startsWith(1, 256, 512, 331, 256, 75, 1).hasSize(6 + 75);
    assertThat(a.rows).hasSize(1099).doesNotHaveDuplicates().doesNotContain(1090L);
  }

  @Test
  void aForegroundInsertWritesNoFile() throws IOException {
    start();
    front.runDue();
    long before = disk.operations();
    front.insert("distributed_foreground_insert = 1", new long[] {1, 2}, new long[] {3});
    assertThat(a.rows).isEqualTo(keys(1, 3));
    assertThat(disk.operations()).isEqualTo(before);
  }

  @Test
  void aForegroundInsertUsesTheDiskWhenTheHeapIsTaken() throws IOException {
    start();
    front.runDue();
    long[] keys = new Random(1).longs(Math.min(Heap.budgetBytes() / 64, 64 << 20) / 7).toArray();
    long before = disk.operations();
    long reserved = Heap.reservedBytes();
    Heap.reserve(Heap.budgetBytes(), 0, "other work");
    try {
      front.insert(
          "distributed_foreground_insert = 1, min_insert_block_size_rows = 1",
          new long[] {1},
          keys,
          new long[] {2});
    } finally {
      Heap.release(Heap.budgetBytes());
    }
    assertThat(a.attempts.stream().map(List::size)).containsExactly(1, keys.length, 1);
    assertThat(disk.operations()).isGreaterThan(before);
    assertThat(files(QUEUE + "tmp")).isEmpty();
    assertThat(Heap.reservedBytes()).isEqualTo(reserved);
  }

  @Test
  void countersAfterARestartEqualTheDirectory() throws IOException {
    spool(3);
    change(QUEUE + "1.bin", bytes -> Arrays.copyOf(bytes, 30));
    a.down = true;
    front.runDue();
    QueueStatus before = front.queue();
    start();
    assertThat(front.queue().pending())
        .isEqualTo(before.pending())
        .isEqualTo(
            new SpoolDirectory.Totals(
                2, disk.sizeBytes(QUEUE + "2.bin") + disk.sizeBytes(QUEUE + "3.bin")));
    assertThat(front.queue().broken())
        .isEqualTo(before.broken())
        .isEqualTo(new SpoolDirectory.Totals(1, 30));
    assertThat(before.lastError().orElseThrow()).hasMessageContaining("connection refused");
  }

  @Test
  void withoutInternalReplicationEachReplicaHasItsOwnQueue() throws IOException {
    start(Cluster.of("c", PAIR), "");
    a.down = true;
    front.insert(1);
    front.insert(2);
    front.runDue();
    assertThat(b.rows).isEqualTo(keys(1, 2));
    assertThat(a.rows).isEmpty();
    assertFails(
        ErrorCode.NETWORK_ERROR,
        "acknowledged by shard1_replica2, not by shard1_replica1",
        () -> front.insert("distributed_foreground_insert = 1", new long[] {3}));

    a.down = false;
    front.scheduler.run(Duration.ofSeconds(1));
    assertThat(a.rows).isEqualTo(keys(1, 2));
    assertThat(b.rows).isEqualTo(keys(1, 3));
  }

  @Test
  void withInternalReplicationOneReplicaIsChosenByPriorityAndHealth() throws IOException {
    start(
        Cluster.of(
            "c",
            Shard.of(Replica.at("a", 9000).withPriority(2), Replica.at("b", 9000))
                .withInternalReplication(true)),
        "");
    front.insert(1);
    front.runDue();
    b.down = true;
    front.insert(2);
    front.runDue();
    b.down = false;
    front.insert(3);
    front.scheduler.run(Duration.ofMinutes(2));
    front.insert(4);
    front.runDue();
    assertThat(b.rows).containsExactly(1L, 4L);
    assertThat(a.rows).containsExactly(2L, 3L);

    a.down = true;
    b.down = true;
    front.insert(5);
    assertFails(ErrorCode.ALL_CONNECTION_TRIES_FAILED, "b:9000: connection refused", front::flush);
  }

  @Test
  void backOffDoublesToItsCapAndInsertsAreRefusedAtTheLimit() throws IOException {
    start(ONE, "bytes_to_throw_insert = 400, background_insert_max_sleep_time_ms = 1000");
    List<Long> millis = new ArrayList<>();
    long startNanos = front.time.monotonicNanos();
    a.judge =
        rows -> {
          millis.add((front.time.monotonicNanos() - startNanos) / 1_000_000);
          return Optional.of(ErrorCode.TOO_MANY_PARTS);
        };
    front.insert(1);
    front.scheduler.run(Duration.ofMillis(50));
    front.insert(2); // a new file does not cut a back-off short
    front.scheduler.run(Duration.ofSeconds(4));
    assertThat(millis).containsExactly(0L, 100L, 300L, 700L, 1500L, 2500L, 3500L);
    assertFails(
        ErrorCode.DISTRIBUTED_TOO_MANY_PENDING_BYTES,
        "refused with TOO_MANY_PARTS",
        () -> front.insert("distributed_foreground_insert = 1", new long[] {3}));
  }

  @Test
  void errorCountDecaysOnlyWhileSendsSucceed() throws IOException {
    start();
    a.down = true;
    front.insert(1);
    front.scheduler.run(Duration.ofMinutes(20));
    long errors = front.queue().errorCount();
    assertThat(errors).isEqualTo(a.connections);
    a.down = false;
    front.flush();
    front.scheduler.run(Duration.ofMinutes(11));
    assertThat(front.queue().errorCount()).isEqualTo(errors / 4);
  }

  @Test
  void rowsThatTheShardRefusesGoToBrokenAndCanComeBack() throws IOException {
    spool(3);
    a.judge = rows -> Optional.of(ErrorCode.VIOLATED_CONSTRAINT).filter(code -> rows.contains(2L));
    front.runDue();
    assertThat(a.rows).containsExactly(1L, 3L);

    SpoolDirectory directory = new SpoolDirectory(disk.within("shard1_replica1"), () -> true);
    assertThat(directory.reason(2).orElseThrow()).contains("VIOLATED_CONSTRAINT", "a:9000");
    directory.retry(2);
    a.judge = rows -> Optional.empty();
    front.flush();
    assertThat(a.rows).containsExactly(1L, 3L, 2L);
    assertThat(front.queue().broken().files()).isZero();
  }

  @Test
  void missingTableOrColumnOnTheShardIsWaitedFor() throws IOException {
    spool(1);
    a.refusals.addAll(List.of(ErrorCode.UNKNOWN_TABLE, ErrorCode.NO_SUCH_COLUMN_IN_TABLE));
    front.scheduler.run(Duration.ofSeconds(1));
    assertThat(a.rows).containsExactly(1L);
  }

  @Test
  void columnsAreConvertedToTheTypesOfTheShard() throws IOException {
    a.columns = List.of(new ShardConnection.Column("k", "Nullable(Int16)"));
    spool(2);
    front.runDue();
    assertThat(a.rows).isEqualTo(keys(1, 2));
  }

  @ParameterizedTest
  @EnumSource(names = {"CLICKHOUSE_REPLICATED", "COPPICE_REPLICATED"})
  void sendWithALostReplyIsRepeatedUnchangedAlsoAfterARestart(Kind kind) throws IOException {
    a = shard("a", kind);
    start();
    warmUp();
    for (int size : new int[] {1, 3}) {
      long first = a.rows.size() + 1L;
      for (long key = first; key < first + size; key++) {
        front.insert(key);
      }
      a.repliesToLose = 2;
      front.runDue();
      front.insert(first + size);
      front.scheduler.run(Duration.ofMillis(150));
      disk = disk.reboot();
      start();
      front.runDue();
      assertThat(a.rows).isEqualTo(keys(1, first + size));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"CLICKHOUSE_REPLICATED", "COPPICE_REPLICATED"})
  void equalBlocksOfOneInsertAreAllKept(Kind kind) throws IOException {
    a = shard("a", kind);
    start(ONE, "background_insert_batch = 0");
    long[] block = {1};
    for (String more : List.of("", ", insert_deduplication_token = 'x'")) {
      for (int repetition = 0; repetition < 2; repetition++) {
        front.insert("min_insert_block_size_rows = 1" + more, block, block, block);
      }
    }
    front.runDue();
    assertThat(a.rows).hasSize(6);
  }

  @Test
  void filesWithTokensGoOneByOneToClickHouse() throws IOException {
    a = shard("a", Kind.CLICKHOUSE_REPLICATED);
    start();
    warmUp();
    for (String token : List.of("x", "y", "x")) {
      front.insert("insert_deduplication_token = '" + token + "'", new long[] {1});
    }
    front.runDue();
    assertThat(a.requests.stream().map(request -> request.settings().get(RemoteSettings.TOKEN)))
        .containsExactly("x", "y", "x");
    assertThat(a.rows).hasSize(2);
  }

  @Test
  void theSenderRefusesATokenWithOtherWeightsForClickHouse() throws IOException {
    a = shard("a", Kind.CLICKHOUSE_REPLICATED);
    FakeShard other = shard("b", Kind.CLICKHOUSE_REPLICATED);
    Shard first = Shard.of(Replica.at("a", 1));
    Shard second = Shard.of(Replica.at("b", 1));
    String token = "insert_deduplication_token = 'x'";
    for (int weight : List.of(1, 2, 1)) {
      start(Cluster.of("c", first.withWeight(weight), second), "");
      front.insert(token, new long[] {0, 1, 2});
      front.scheduler.run(Duration.ofMinutes(1));
      front.spool.close();
      front.spool.awaitClosed(Duration.ZERO);
    }
    assertThat(a.rows).containsExactly(0L, 2L);
    assertThat(other.rows).containsExactly(1L);
    assertThat(files(QUEUE + "broken")).filteredOn(name -> name.endsWith(".bin")).hasSize(1);
  }

  @Test
  void clickHouseKnowsUnorderedBlocksByTheTokensOfEarlierReleases() throws IOException {
    a = shard("a", Kind.CLICKHOUSE_REPLICATED);
    start();
    front.unordered = true;
    front.insert(SMALL_BLOCKS, new long[] {1}, new long[] {2});
    front.insert(
        SMALL_BLOCKS + ", deduplicate_insert_select = 'enable_even_for_bad_queries'",
        new long[] {1},
        new long[] {2});
    front.flush();
    assertThat(a.rows).containsExactly(1L, 2L);
    assertThat(a.requests)
        .extracting(request -> request.settings().get(RemoteSettings.TOKEN))
        .containsOnly("x", "x:block-1");
  }

  @Test
  void oneTokenMayLoadEachClickHouseShardByItsNumber() throws IOException {
    a = shard("a", Kind.CLICKHOUSE_REPLICATED);
    FakeShard other = shard("b", Kind.CLICKHOUSE_REPLICATED);
    start(Cluster.of("c", Shard.of(Replica.at("a", 1)), Shard.of(Replica.at("b", 1))), "");
    front.unordered = true;
    front.insert(SMALL_BLOCKS + ", insert_shard_id = 1", new long[] {1}, new long[] {2});
    front.insert(SMALL_BLOCKS + ", insert_shard_id = 2", new long[] {3}, new long[] {4});
    front.scheduler.run(Duration.ofMinutes(1));
    assertThat(a.rows).containsExactly(1L, 2L);
    assertThat(other.rows).containsExactly(3L, 4L);
  }

  @Test
  void aFileWaitsWhileTheNameOfItsPartIsTaken() throws IOException {
    a.refusals.add(ErrorCode.DUPLICATE_DATA_PART);
    start();
    front.insert(1);
    front.scheduler.run(Duration.ofMinutes(1));
    assertThat(a.rows).containsExactly(1L);
  }

  @Test
  void insertsThatDifferOnlyForAnotherShardAreBothKept() throws IOException {
    a = shard("a", Kind.COPPICE_REPLICATED);
    start(Cluster.of("c", Shard.of(Replica.at("a", 1)), Shard.of(Replica.at("b", 1))), "");
    front.insert(0, 1);
    front.insert(0, 3);
    front.insert(0, 3);
    front.runDue();
    assertThat(a.rows).containsExactly(0L, 0L);
  }

  @Test
  void stoppedSendsWaitForAStartOrAFlush() throws IOException {
    start();
    front.spool.setStopped(true);
    front.insert(1);
    front.scheduler.run(Duration.ofHours(1));
    assertThat(a.rows).isEmpty();
    front.flush();
    front.insert(2);
    front.runDue();
    assertThat(a.rows).containsExactly(1L);
    front.spool.setStopped(false);
    front.runDue();
    assertThat(a.rows).isEqualTo(keys(1, 2));
  }

  @Test
  void fullDiskCanStillBeDrained() throws IOException {
    spool(5);
    disk.withCapacity(0);
    front.flush();
    assertThat(a.rows).isEqualTo(keys(1, 5));
  }

  @Test
  void filesOfAShardThatLeftTheClusterStay() throws IOException {
    start(Cluster.of("c", Shard.of(Replica.at("a", 1)), Shard.of(Replica.at("b", 1))), "");
    front.insert(0, 1);
    start();
    assertFails(ErrorCode.INVALID_SHARD_ID, "has no shard 2", front::flush);
    assertThat(a.rows).containsExactly(0L);
    assertThat(files("shard2_replica1")).containsExactly("2.bin");
  }

  @Test
  void directoriesNamedByAddressAreSentAndTheirPasswordsAreNotShown() throws IOException {
    start(Cluster.of("c", Shard.of(Replica.at("a", 1).withCredentials("bob", "se:cret"))), "");
    a.down = true;
    front.insert("use_compact_format_in_distributed_parts_names = 0", new long[] {1});
    assertThat(files("bob:se%3Acret@a:1")).containsExactly("1.bin");
    assertThatThrownBy(front::flush)
        .hasMessageContaining("bob:*@a:1")
        .hasMessageNotContaining("cret");
    assertThat(front.queue().toString()).doesNotContain("cret");
    a.down = false;
    front.flush();
    assertThat(a.rows).containsExactly(1L);
  }

  @Test
  void leftoversOfARecordedBatchAreRemovedAndBlockNothing() throws IOException {
    spool(2);
    AtomicFile.write(disk, QUEUE + "current_batch.txt", "one\n".getBytes(UTF_8));
    disk.create(QUEUE + "current_batch.txt.tmp").close();
    start();
    front.runDue();
    assertThat(a.rows).containsExactly(1L, 2L);
    assertThat(files(QUEUE)).isEmpty();
  }

  @Test
  void aTornBatchRecordBlocksAndLosesNothing() throws IOException {
    spool(3);
    AtomicFile.write(disk, QUEUE + "current_batch.txt", "1\n2".getBytes(UTF_8));
    start();
    front.runDue();
    assertThat(a.rows).containsExactly(1L, 2L, 3L);
    assertThat(files(QUEUE)).isEmpty();
  }
}
