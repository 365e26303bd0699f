package io.coppice.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.store.FileStore;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.object.MissingObject;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.ObjectStore;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.fixtures.peer.MinioPeer;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Disks and backups in stores that lack some of S3's requests, or answer them otherwise. */
@Timeout(120)
class StoreDialectsTest {
  private static final String CONDITION = "If-None-Match";
  private static final int COPY_PART_BYTES = 5 << 20;

  @TempDir Path directory;
  private final AtomicInteger refused = new AtomicInteger();
  private FaultyS3 store;
  private ObjectStore objects;

  @BeforeEach
  void start() throws IOException {
    store = new FaultyS3();
    objects =
        AwsS3Provider.objects(
            endpoint("disk/"), S3Retries.OF_DISKS, PartMemory.ofDisks(), COPY_PART_BYTES);
  }

  @AfterEach
  void stop() throws IOException {
    objects.close();
    store.close();
  }

  private S3Endpoint endpoint(String path) {
    return new S3Endpoint(store.url(path), S3Server.KEY, S3Server.SECRET, "");
  }

  private boolean refuse(FaultyS3.Request request, int status, String code) throws IOException {
    refused.incrementAndGet();
    return request.refuse(status, code);
  }

  private static byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    new Random(count).nextBytes(bytes);
    return bytes;
  }

  /** Fills a table, backs it up to the same store, restores it and drops both tables. */
  private void runTableAndBackup() throws IOException {
    try (Engine engine =
        Engine.open(
            EngineConfig.at(directory)
                .withStorage(
                    StorageConfig.NONE.withDisk(DiskConfig.s3("s3", endpoint("disk/")))))) {
      Session session = new Session(engine);
      for (String statement :
          List.of(
              "CREATE TABLE t (k UInt64 CODEC(NONE)) ENGINE = MergeTree ORDER BY k SETTINGS disk = 's3'",
              "INSERT INTO t SELECT number FROM numbers(20000)",
              "BACKUP TABLE t TO " + store.location("backup"),
              "BACKUP TABLE t TO " + store.location("archive.tar"),
              "RESTORE TABLE t AS u FROM " + store.location("backup"),
              "DROP TABLE t SYNC")) {
        session.execute(statement).close();
      }
      assertThat(session.query(Long.class, "SELECT toInt64(sum(k)) FROM u"))
          .containsExactly(199_990_000L);
      session.execute("DROP TABLE u SYNC").close();
    }
    assertThat(store.objects.keySet())
        .contains("backup/.backup", "archive.tar")
        .noneMatch(key -> key.startsWith("disk/") || key.contains(".lock"));
  }

  /** Regression: a store without conditional writes took no byte. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"501, NotImplemented", "400, InvalidArgument"})
  void aStoreNeedsNoConditionsCopiesOrBatches(int status, String code) throws IOException {
    store.fault =
        request ->
            (request.has(CONDITION) || request.isCopy() || request.query().containsKey("delete"))
                && refuse(request, status, code);
    runTableAndBackup();
  }

  @Test
  void aConditionThatWasRefusedIsNotSentAgain() throws IOException {
    store.fault = request -> request.has(CONDITION) && refuse(request, 501, "NotImplemented");
    for (int size : List.of(2 << 20, 1, 9 << 20)) {
      objects.write("key" + size, bytes(size));
      assertThat(Arrays.equals(store.objects.get("key" + size), bytes(size))).isTrue();
    }
    assertThat(refused).hasValue(1);
  }

  /** Regression: after a conflict, the end of an upload was repeated with an id that was gone. */
  @Test
  void theEndOfAnUploadCannotConflict() throws IOException {
    store.fault =
        request ->
            request.has(CONDITION)
                && store.uploads.remove(request.query().getOrDefault("uploadId", "")) != null
                && refuse(request, 409, "ConditionalRequestConflict");
    objects.write("large", bytes(9 << 20));
    assertThat(store.objects.get("large")).hasSize(9 << 20);
  }

  /** A second writer begins before each request of the first. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"honoured", "refused", "ignored"})
  void ofTwoBackupsAtMostOneGetsTheLock(String conditions) throws IOException {
    store.ignoresConditions = conditions.equals("ignored");
    try (FileStore first = new AwsS3Provider().open(endpoint("both"));
        FileStore second = new AwsS3Provider().open(endpoint("both"))) {
      AtomicInteger left = new AtomicInteger(-1);
      for (int before = 0; left.get() < 0; before++) {
        AtomicBoolean secondHasIt = new AtomicBoolean();
        store.objects.clear();
        left.set(before);
        store.fault =
            request -> {
              if (left.getAndDecrement() == 0) {
                secondHasIt.set(locks(second, 2));
              }
              return conditions.equals("refused")
                  && request.has(CONDITION)
                  && refuse(request, 501, "NotImplemented");
            };
        boolean firstHasIt = locks(first, 1);
        assertThat(firstHasIt).as("before request %d", before).isNotEqualTo(secondHasIt.get());
        assertThat(store.objects).containsOnlyKeys("both/.lock");
        assertThat(store.objects.get("both/.lock")).containsExactly(firstHasIt ? 1 : 2);
      }
    }
  }

  private static boolean locks(FileStore files, int owner) throws IOException {
    try {
      files.createLock(".lock", new byte[] {(byte) owner});
      return true;
    } catch (FileAlreadyExistsException e) {
      return false;
    }
  }

  @Test
  void withoutConditionsAFileOfABackupIsStillNotReplaced() throws IOException {
    store.fault = request -> request.has(CONDITION) && refuse(request, 501, "NotImplemented");
    store.objects.put("backup/file", new byte[1]);
    try (FileStore files = new AwsS3Provider().open(endpoint("backup"));
        FileStore.Output out = files.create("file", 2)) {
      out.write(ByteBuffer.allocate(2));
      assertThatThrownBy(out::finish).isInstanceOf(FileAlreadyExistsException.class);
    }
    assertThat(store.objects.get("backup/file")).hasSize(1);
  }

  /** Regression: FREEZE and ATTACH PARTITION FROM of a shared table failed. */
  @ParameterizedTest
  @Tag("extended")
  @CsvSource({"501, NotImplemented", "400, InvalidArgument", "403, AccessDenied", "200, ignored"})
  void aCopyThatTheStoreDoesNotMakeIsReadAndWritten(int status, String code) throws IOException {
    store.fault = request -> request.isCopy() && status != 200 && refuse(request, status, code);
    store.ignoresCopies = true;
    for (int size : List.of(0, 100_000, 9 << 20)) {
      store.objects.put("from" + size, bytes(size));
      objects.copy("from" + size, "to" + size, size);
      assertThat(Arrays.equals(store.objects.get("to" + size), bytes(size))).isTrue();
    }
    assertThatThrownBy(() -> objects.copy("absent", "to", 1)).matches(MissingObject::caused);
    assertThatThrownBy(() -> objects.copy("from0", "to", 1)).hasMessageContaining("has 0 bytes");
    assertThat(store.objects).doesNotContainKey("to");
  }

  /** Regression: one key that was already gone ended all deletions of the disk. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anAbsentOrProtectedKeyStopsNoOtherDeletion(boolean batches) throws IOException {
    ObjectDisk disk = new ObjectDisk(new SimDisk(1), objects, "disk/", new Random(1));
    disk.createDirectories("part");
    for (int i = 0; i < 5; i++) {
      try (var file = disk.create("part/" + i)) {
        file.write(ByteBuffer.allocate(1));
      }
    }
    disk.syncDirectory("part");
    store.objects.pollFirstEntry();
    String kept = store.objects.firstKey();
    String errors =
        "<DeleteResult><Error><Key>%s</Key><Code>AccessDenied</Code></Error></DeleteResult>";
    store.fault =
        request -> {
          if (request.query().containsKey("delete") && batches) {
            store.objects.keySet().retainAll(List.of(kept));
            return request.reply(200, errors.formatted(kept));
          } else if (request.query().containsKey("delete")) {
            return request.refuse(501, "NotImplemented");
          }
          return request.key().equals(kept)
              ? request.refuse(403, "AccessDenied")
              : !store.objects.containsKey(request.key()) && request.refuse(404, "NoSuchKey");
        };
    disk.deleteRecursively("part");
    assertThat(disk.retryDeletions()).isOne();
    assertThat(store.objects).containsOnlyKeys(kept);
    store.fault = request -> false;
    assertThat(disk.retryDeletions()).isZero();
    assertThat(store.objects).isEmpty();
  }

  /** Regression: every request failed unless the host or the configuration had the region. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"header", "redirect", "element", "message"})
  void theRegionIsTakenFromTheStoresRefusal(String form) throws IOException {
    store.fault =
        request -> {
          if (request.header("Authorization").contains("/eu-north-1/s3/")) {
            return false;
          }
          refused.incrementAndGet();
          if (form.matches("header|redirect")) {
            request.exchange().getResponseHeaders().set("x-amz-bucket-region", "eu-north-1");
          }
          return request.reply(
              form.equals("redirect") ? 301 : 400,
              "<Error><Code>AuthorizationHeaderMalformed</Code><Message>%s</Message>%s</Error>"
                  .formatted(
                      form.equals("message") ? "the region is wrong; expecting 'eu-north-1'" : "",
                      form.equals("element") ? "<Region>eu-north-1</Region>" : ""));
        };
    objects.write("large", bytes(2 << 20));
    int first = refused.get();
    objects.delete(List.of("large"));
    assertThat(refused).hasValue(first);
    runTableAndBackup();
  }

  @Test
  @Tag("peer")
  void theRegionOfARealServerIsFoundByAnyFirstRequest() throws IOException {
    try (MinioPeer minio = MinioPeer.start(directory, "eu-north-1")) {
      S3Endpoint endpoint = new S3Endpoint(minio.url("a"), MinioPeer.KEY, MinioPeer.SECRET, "");
      for (int size : List.of(1, 2 << 20, 9 << 20)) {
        try (ObjectStore writer = new AwsS3Provider().objects(endpoint, S3Retries.OF_DISKS);
            FileStore reader = new AwsS3Provider().open(endpoint)) {
          writer.write("a/" + size, bytes(size));
          assertThat(reader.size("" + size)).hasValue(size);
        }
      }
    }
  }

  /** Otherwise the objects of a dropped shared table would never count as deleted. */
  @Test
  void aStoreNeedNotListUnfinishedUploads() throws IOException {
    store.fault = request -> request.refuse(501, "NotImplemented");
    assertThat(objects.unfinished("disk/")).isEmpty();
  }

  @Test
  void aProbeFailsForWrongKeysAndForRefusedUploads() throws IOException {
    store.fault = request -> request.refuse(400, "ExpiredToken");
    assertThatThrownBy(() -> objects.probe("unused")).hasMessageContaining("ExpiredToken");
    store.fault = request -> request.refuse(404, "NoSuchBucket");
    assertThatThrownBy(() -> objects.probe("unused")).hasMessageContaining("NoSuchBucket");
    store.fault = request -> request.refuse(403, "AccessDenied");
    objects.probe("unused"); // a reader need not be allowed to list the bucket

    store.fault = request -> request.method().equals("PUT") && request.refuse(403, "QuotaExceeded");
    assertThatThrownBy(() -> objects.write("key", new byte[1])).hasMessageContaining("Quota");
    assertThatThrownBy(() -> objects.probe("unused")).hasMessageContaining("Quota");
    store.fault = request -> false;
    objects.probe("unused");
    assertThat(store.objects).isEmpty();
  }

  /** Only the text is parsed; no such host is contacted. */
  @ParameterizedTest
  @CsvSource({
    "s3.amazonaws.com/b/, s3.eu-north-1.amazonaws.com",
    "b.s3.amazonaws.com/, s3.eu-north-1.amazonaws.com",
    "s3-us-west-2.amazonaws.com/b/, s3.eu-north-1.amazonaws.com",
    "b.s3.dualstack.us-west-2.amazonaws.com/, s3.dualstack.eu-north-1.amazonaws.com",
    "b.s3-accelerate.amazonaws.com/, s3-accelerate.amazonaws.com",
    "bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com/b/, bucket.vpce-1.s3.eu-west-1.vpce.amazonaws.com",
    "s3.us-west-2.store.example/b/, s3.us-west-2.store.example"
  })
  void onlyAPublicHostOfAwsChangesWithTheRegion(String url, String host) {
    assertThat(S3Address.of("https://" + url).serverIn("eu-north-1")).hasHost(host);
  }

  /** S3 sends the status 200 before it joins the parts, and the outcome only in the body. */
  @ParameterizedTest
  @ValueSource(strings = {"", "<html/>"})
  void anUploadInPartsFailsIfItsLastReplyHasNoOutcome(String body) {
    store.fault =
        request ->
            request.method().equals("POST")
                && request.query().containsKey("uploadId")
                && request.reply(200, body);
    assertThatThrownBy(() -> objects.write("disk/large", bytes(S3Upload.PART_BYTES + 1)))
        .hasMessageContaining("can't write");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "<html/>"})
  void aReplyWithoutAListingIsNoEmptyListing(String body) throws IOException {
    objects.write("disk/one", bytes(1));
    store.fault = request -> request.query().containsKey("list-type") && request.reply(200, body);
    assertThatThrownBy(() -> objects.list("disk/", any -> {})).hasMessageContaining("can't list");
  }

  private EngineConfig at(Path data) {
    return EngineConfig.at(data)
        .withStorage(StorageConfig.NONE.withDisk(DiskConfig.s3("s3", endpoint("disk/"))));
  }

  /** Runs statements on a directory, and returns the findings about copies. */
  private List<String> runAt(Path data, String... statements) throws IOException {
    try (Engine engine = Engine.open(at(data))) {
      Session session = new Session(engine);
      for (String statement : statements) {
        session.execute(statement).close();
      }
      return session.query(
          String.class,
          "SELECT fields['next_step'] FROM system.coppice_status WHERE fields['problem'] LIKE '%was copied or moved%'");
    }
  }

  @Test
  @Tag("extended")
  void aCopyOfADisksDirectoryOpensAndDeletesOnlyWhatItHasWritten() throws IOException {
    Path first = directory.resolve("first");
    Path copy = directory.resolve("copy");
    runAt(
        first,
        "CREATE TABLE t (k UInt64) ENGINE = MergeTree ORDER BY k SETTINGS disk = 's3'",
        "INSERT INTO t VALUES (1)");
    Set<String> inherited = Set.copyOf(store.objects.keySet());
    try (Stream<Path> files = Files.walk(first)) {
      for (Path file : files.toList()) {
        Files.copy(file, copy.resolve(first.relativize(file)), LinkOption.NOFOLLOW_LINKS);
      }
    }
    // The file system's clock may not have ticked since the original was made.
    String id = "disks/s3/coppice_disk_id.txt";
    while (copy.getFileSystem().supportedFileAttributeViews().contains("unix")
        && Files.getAttribute(first.resolve(id), "unix:ctime")
            .equals(Files.getAttribute(copy.resolve(id), "unix:ctime"))) {
      Files.setLastModifiedTime(copy.resolve(id), Files.getLastModifiedTime(first.resolve(id)));
    }
    assertThat(runAt(copy, "INSERT INTO t VALUES (2)", "OPTIMIZE TABLE t FINAL"))
        .singleElement()
        .asString()
        .contains("coppice_disk_place.txt");
    runAt(copy, "DROP TABLE t SYNC");
    try (Engine engine = Engine.open(at(copy))) {
      assertThat(engine.objectStorage().removeOrphans("s3", Duration.ZERO, false)).isEmpty();
      assertThatThrownBy(() -> engine.objectStorage().removeOrphans("s3", Duration.ZERO, true))
          .hasMessageContaining("may be a copy");
    }
    assertThat(store.objects.keySet()).isNotEmpty().isEqualTo(inherited);
    assertThat(runAt(Files.move(first, directory.resolve("renamed")))).isEmpty();
    Files.delete(copy.resolve("disks/s3/coppice_disk_place.txt"));
    try (Engine engine = Engine.open(at(copy))) {
      engine.objectStorage().removeOrphans("s3", Duration.ZERO, false);
    }
    assertThat(store.objects).isEmpty();
  }

  @Test
  void newInodeNumbersAloneOrANewOwnerAloneMakeNoCopy() throws IOException {
    Path data = directory.resolve("mounted");
    Path place = data.resolve("disks/s3/coppice_disk_place.txt");
    Engine.open(at(data)).close();
    List<String> lines = Files.readAllLines(place);
    for (String fact : lines.subList(1, 3)) {
      Files.writeString(place, Files.readString(place).replace("\n" + fact + "\n", "\n1 2\n"));
      Engine.open(at(data)).close();
      assertThat(Files.readAllLines(place)).isEqualTo(lines);
    }
  }
}
