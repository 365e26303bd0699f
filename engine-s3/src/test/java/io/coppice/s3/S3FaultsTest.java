package io.coppice.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.io.BackupTree;
import io.coppice.backup.io.Locations;
import io.coppice.backup.io.Scratch;
import io.coppice.backup.manifest.RetentionRule;
import io.coppice.backup.store.Destinations;
import io.coppice.backup.store.FileStore;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups in a store that gives rare and wrong answers. */
@Timeout(120)
class S3FaultsTest {
  private static final String ONCE = " SETTINGS coppice_resumable = 0";
  private static final String QUICK = " SETTINGS backup_restore_s3_retry_max_backoff_ms = 1";

  @TempDir Path directory;
  private FaultyS3 store;
  private Engine engine;

  @BeforeEach
  void start() throws IOException {
    store = new FaultyS3();
    engine = Engine.open(directory);
    sql("CREATE TABLE t (k UInt64) ENGINE = MergeTree ORDER BY k");
    sql("INSERT INTO t SELECT number FROM numbers(100)");
  }

  @AfterEach
  void stop() {
    engine.close();
    store.close();
  }

  private void sql(String statement) throws IOException {
    try (QueryResult result = new Session(engine).execute(statement)) {
      result.next();
    }
  }

  private void backUp(String path, String settings) throws IOException {
    sql("BACKUP TABLE t TO " + store.location(path) + settings);
  }

  private long restoredRows(String path) throws IOException {
    sql("RESTORE TABLE t AS restored FROM " + store.location(path));
    return engine.table("restored").rowCount();
  }

  private static boolean isPutOf(FaultyS3.Request request, String ending) {
    return request.method().equals("PUT") && request.key().endsWith(ending);
  }

  /** Regression: the location counted as free, and the cleanup deleted the older backup. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"token", "no token", "not truncated", "not truncated, no HEAD"})
  void anEmptyPageOfAListingDoesNotCostAnExistingBackup(String page) throws IOException {
    backUp("mon", "");
    Map<String, byte[]> before = new TreeMap<>(store.objects);
    store.fault =
        request -> {
          if (page.endsWith("HEAD") && request.method().equals("HEAD")) {
            return request.refuse(404, "NoSuchKey");
          }
          String end =
              switch (page) {
                case "token" -> FaultyS3.truncated("a");
                case "no token" -> "<IsTruncated>true</IsTruncated>";
                default -> "";
              };
          return request.query().containsKey("list-type")
              && !request.query().containsKey("continuation-token")
              && request.reply(
                  200, "<ListBucketResult><Name>bucket</Name>" + end + "</ListBucketResult>");
        };
    assertThatThrownBy(() -> backUp("mon", "")).isInstanceOf(EngineException.class);
    store.fault = request -> false;
    assertThat(store.objects).isEqualTo(before);
    assertThat(restoredRows("mon")).isEqualTo(100);
  }

  @Test
  void aFailedBackupKeepsWhatOthersHaveWrittenMeanwhile() throws IOException {
    store.fault =
        request -> {
          if (isPutOf(request, "/.backup")) {
            store.objects.put("mon/inner/.backup", new byte[1]);
            return request.refuse(403, "AccessDenied");
          } else if (isPutOf(request, ".tar")) {
            store.objects.put(request.key(), new byte[1]);
          }
          return false;
        };
    assertThatThrownBy(() -> backUp("mon", ONCE)).hasMessageContaining("AccessDenied");
    assertThatThrownBy(() -> backUp("tue.tar", "")).hasMessageContaining("tue.tar");
    assertThat(store.objects).containsOnlyKeys("mon/inner/.backup", "tue.tar");
  }

  @Test
  void aFailedBackupIsResumedWithoutUploadingItsFilesAgain() throws IOException {
    sql("CREATE TABLE gone AS t");
    store.fault = request -> isPutOf(request, "/.backup") && request.refuse(403, "AccessDenied");
    assertThatThrownBy(() -> sql("BACKUP ALL TO " + store.location("mon")))
        .hasMessageContaining("the same statement resumes it");
    sql("DROP TABLE gone");
    List<String> uploads = new CopyOnWriteArrayList<>();
    store.fault = request -> request.method().equals("PUT") && !uploads.add(request.key());

    sql("BACKUP ALL TO " + store.location("mon"));

    assertThat(uploads).contains("mon/.backup").allMatch(key -> key.startsWith("mon/."));
    assertThat(store.objects.keySet())
        .noneMatch(key -> key.matches(".*(gone.sql|/.unfinished|/.lock)"));
    assertThat(restoredRows("mon")).isEqualTo(100);
  }

  @Test
  @Tag("extended")
  void anOldBackupIsRemovedFromABucket() throws IOException {
    backUp("days/1", "");
    backUp("days/2", "");
    backUp("days/3", " SETTINGS base_backup = " + store.location("days/1"));
    Locations locations =
        new Locations(Destinations.NONE, false, new Scratch(new SimDisk(0), "tmp"));
    BackupLocation days =
        ((Backup) Parser.statement("BACKUP ALL TO " + store.location("days"))).location();

    try (BackupTree tree = new BackupTree(locations, days)) {
      for (RetentionRule.Verdict verdict :
          new RetentionRule(1, Instant.MAX, path -> false).judge(tree, locations)) {
        if (verdict.reason().isEmpty()) {
          tree.remove(verdict.backup(), new UUID(0, 0));
        }
      }
    }

    assertThat(store.objects.keySet()).noneMatch(key -> key.startsWith("days/2"));
    assertThat(restoredRows("days/3")).isEqualTo(100);
  }

  /** Regression: eight failures ended a backup, and a conflict was not retried at all. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"500, InternalError", "503, SlowDown", "409, ConditionalRequestConflict"})
  void aBackupOutlastsAnOutage(int status, String code) throws IOException {
    AtomicInteger left = new AtomicInteger(20);
    store.fault =
        request ->
            isPutOf(request, "t.sql") && left.getAndDecrement() > 0 && request.refuse(status, code);
    backUp("mon", QUICK);
    assertThat(left).hasNegativeValue();
    assertThat(restoredRows("mon")).isEqualTo(100);
  }

  @Test
  void theErrorSaysWhenAFailedBackupCouldNotBeDeleted() {
    AtomicInteger attempts = new AtomicInteger();
    store.fault =
        request ->
            (isPutOf(request, "/.backup") ? attempts.incrementAndGet() : attempts.get()) > 0
                && request.refuse(500, "InternalError");
    assertThatThrownBy(() -> backUp("mon", QUICK + ", backup_restore_s3_retry_attempts = 2"))
        .hasMessageContainingAll("can't write", "could not be deleted", store.url("mon/.lock"));
    assertThat(attempts).hasValue(3);
  }

  /** Regression: DeleteObjects had no Content-MD5, so the files and the lock stayed. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aFailedBackupIsDeletedFromAStoreThatDemandsMd5OrHasNoBatches(boolean batches) {
    AtomicInteger refused = new AtomicInteger();
    store.fault =
        request -> {
          if (request.query().containsKey("delete")
              && !(batches && request.exchange().getRequestHeaders().containsKey("Content-MD5"))) {
            refused.incrementAndGet();
            return request.refuse(batches ? 400 : 501, "InvalidRequest");
          }
          return isPutOf(request, "/.backup") && request.refuse(403, "AccessDenied");
        };
    assertThatThrownBy(() -> backUp("mon", ONCE)).hasMessageContaining("AccessDenied");
    assertThat(store.objects).isEmpty();
    assertThat(refused.get() == 0).isEqualTo(batches);
  }

  /** Regression: the 403 for a guessed location ended the restore. */
  @Test
  @Tag("extended")
  void anIncrementIsRestoredWithKeysThatCannotList() throws IOException {
    backUp("full/a", "");
    sql("INSERT INTO t VALUES (100)");
    backUp("inc/b", " SETTINGS base_backup = " + store.location("full/a"));
    store.fault =
        request -> !store.objects.containsKey(request.key()) && request.refuse(403, "AccessDenied");
    assertThat(restoredRows("inc/b")).isEqualTo(101);
    store.objects.remove("full/a/.backup");
    assertThatThrownBy(() -> restoredRows("inc/b"))
        .hasMessageContainingAll("full/a/.backup", "403");
  }

  private void insertParts() throws IOException {
    sql("ALTER TABLE t ADD COLUMN s String CODEC(NONE)");
    sql("INSERT INTO t SELECT number, repeat('x', 1000) FROM numbers(12000)");
  }

  /** Regression: a write to a socket had no timeout. */
  @Test
  @Tag("extended")
  void aStalledUploadIsRepeated() throws IOException {
    insertParts();
    AtomicInteger parts = new AtomicInteger();
    store.fault =
        request ->
            "1".equals(request.query().get("partNumber"))
                && parts.getAndIncrement() == 0
                && store.stall();
    backUp("mon", QUICK + ", s3_request_timeout_ms = 1000");
    assertThat(restoredRows("mon")).isEqualTo(12_100);
  }

  /** Regression: KILL QUERY did not end a backup that waited for the store. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"stalled part", "outage"})
  void aCancelledBackupEndsAndIsDeleted(String trouble) throws IOException {
    insertParts();
    Cancellation kill = new Cancellation();
    store.fault =
        request -> {
          boolean stalled = trouble.equals("stalled part");
          if (stalled ? !request.query().containsKey("partNumber") : !isPutOf(request, "t.sql")) {
            return false;
          }
          kill.cancel("killed");
          return stalled ? store.stall() : request.refuse(500, "InternalError");
        };
    try (Cancellation.Binding bound = kill.bind()) {
      assertThatThrownBy(() -> backUp("mon", ONCE + ", s3_request_timeout_ms = 0"))
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.QUERY_WAS_CANCELLED));
    }
    assertThat(store.objects).isEmpty();
    assertThat(store.uploads).isEmpty();
  }

  @Test
  void anAddressThatHasNeverAnsweredIsSoonGivenUp() {
    AtomicInteger attempts = new AtomicInteger();
    store.fault = request -> attempts.incrementAndGet() > 0;
    assertThatThrownBy(() -> backUp("mon", QUICK)).hasMessageContaining("can't list");
    assertThat(attempts).hasValueBetween(11, 100);
  }

  @Test
  void anErrorOfTheStoreDoesNotRepeatTheKeys() {
    store.fault = request -> request.refuse(403, "no key " + S3Server.KEY);
    assertThatThrownBy(() -> backUp("mon", ""))
        .hasMessageContaining("no key [HIDDEN]")
        .hasNoCause();
    assertThatThrownBy(
            () -> sql("BACKUP TABLE t TO S3('%s', 'made-up\\nkey', 's')".formatted(store.url("a"))))
        .hasMessageContaining("control character")
        .hasMessageNotContaining("made-up");
  }

  /** Regression: as many enlarged parts were held as parts of the usual size. */
  @Test
  @Tag("extended")
  void enlargedPartsAreHeldOnlyAsFarAsTheHeapAllows() throws IOException {
    int partBytes = 17 << 20;
    S3Endpoint endpoint = new S3Endpoint(store.url("large"), "", "", "");
    try (FileStore files = AwsS3Provider.open(endpoint, S3Retries.DEFAULT, 32 << 20);
        FileStore.Output out = files.create("file", 5000L * partBytes)) {
      for (int part = 0; part < 3; part++) {
        out.write(ByteBuffer.allocate(partBytes));
        assertThat(store.uploads.values().stream().mapToInt(Map::size).sum()).isEqualTo(part);
      }
      out.finish();
      assertThat(files.size("file")).hasValue(3L * partBytes);
    }
  }

  /** Only the text is parsed; no such host is contacted. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({
    "b.s3.eu-west-1.amazonaws.com/d/e, s3.eu-west-1.amazonaws.com false b d/e eu-west-1",
    "s3-us-west-2.amazonaws.com/b/d, s3-us-west-2.amazonaws.com true b d us-west-2",
    "a.b.s3.amazonaws.com/d, s3.amazonaws.com false a.b d us-east-1",
    "b-1.cos.region.example/d, cos.region.example false b-1 d us-east-1",
    "b.obs.region.example/d, obs.region.example false b d us-east-1",
    "b.oss-region.example/d, oss-region.example false b d us-east-1",
    "b.region.oss-data-acc.example/d, region.oss-data-acc.example false b d us-east-1",
    "b.eos-region.example:81/d, eos-region.example:81 false b d us-east-1",
    "b.cosmos.example/c/d, b.cosmos.example true c d us-east-1",
    "bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com/b/d,"
        + " bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com true b d eu-west-1",
    "b.bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com/d,"
        + " bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com false b d eu-west-1"
  })
  void theBucketIsWhereClickHouseExpectsIt(String url, String pieces) {
    S3Address at = S3Address.of("https://" + url);
    assertThat(
            String.join(
                " ",
                at.server().getAuthority(),
                "" + at.pathStyle(),
                at.bucket(),
                at.directory(),
                at.region()))
        .isEqualTo(pieces);
  }
}
