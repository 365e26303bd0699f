package io.coppice.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectStore;
import io.coppice.base.time.Backoff;
import io.coppice.fixtures.peer.S3FaultProxy;
import io.coppice.fixtures.peer.S3FaultProxy.Fault;
import io.coppice.fixtures.peer.S3Peer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Tag("peer")
@ParameterizedClass
@EnumSource(S3Peer.Kind.class)
class S3ObjectsPeerTest {
  @Parameter S3Peer.Kind kind;

  private static final long HEAP_BYTES = 3 << 20;

  private static S3Peer peer;
  private final AtomicLong spareBytes = new AtomicLong(HEAP_BYTES);
  private S3FaultProxy proxy;
  private ObjectStore store;

  @BeforeParameterizedClassInvocation
  static void start(S3Peer.Kind kind, @TempDir Path directory) throws IOException {
    peer = kind.start(directory);
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    peer.close();
  }

  @BeforeEach
  void open() throws IOException {
    proxy = peer.proxy();
    store =
        AwsS3Provider.objects(
            new S3Endpoint(proxy.url("unused/"), S3Peer.KEY, S3Peer.SECRET, ""),
            new S3Retries(
                8,
                new Backoff(Duration.ofMillis(1), Duration.ofMillis(20)),
                Duration.ofSeconds(30)),
            PartMemory.overflowing(spareBytes),
            5 << 20);
  }

  @AfterEach
  void close() throws IOException {
    store.close();
    proxy.close();
  }

  private static byte[] bytes(int count) {
    byte[] bytes = new byte[count];
    new Random(count).nextBytes(bytes);
    return bytes;
  }

  private static void assertStoreError(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.S3_ERROR));
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "HANG_UP", "SLOW_DOWN", "CUT_REPLY", "CUT_HEADERS"})
  void objectsAreWrittenReadCopiedListedAndDeletedAlthoughRequestsFail(Fault fault)
      throws IOException {
    proxy.fail(fault, 3);
    String prefix = fault + " ä+/";
    for (int size : new int[] {0, 1, 100_000, 11 << 20}) {
      byte[] content = bytes(size);
      store.write(prefix + size, content);
      store.copy(prefix + size, prefix + size + "c", size);
      assertThat(Arrays.equals(store.readAll(prefix + size + "c", size), content)).isTrue();
      ByteBuffer middle = ByteBuffer.allocateDirect(size / 2);
      store.read(prefix + size, size / 3, middle);
      assertThat(middle.flip()).isEqualTo(ByteBuffer.wrap(content, size / 3, size / 2));
    }
    List<String> keys = new ArrayList<>();
    store.list(prefix, object -> keys.add(object.key()));
    assertThat(keys).hasSize(8);
    store.delete(keys);
    assertThat(peer.keys(fault.name())).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"CUT_REPLY", "CUT_HEADERS"})
  void aReplyThatEndsEarlyIsNotTakenForAnAnswer(Fault fault) throws IOException {
    String key = "early-" + fault;
    byte[] content = bytes(100);
    proxy.fail(fault, 2);
    try (ObjectStore.Upload upload = store.create(key)) {
      upload.write(ByteBuffer.wrap(content));
      upload.finish();
    }
    proxy.fail(fault, 2);
    assertThat(store.readAll(key, 100)).isEqualTo(content);
    proxy.fail(fault, 2);
    List<String> keys = new ArrayList<>();
    store.list(key, object -> keys.add(object.key()));
    assertThat(keys).containsExactly(key);
    proxy.fail(fault, 2);
    store.copy(key, key + "c", 100);
    assertThat(store.readAll(key + "c", 100)).isEqualTo(content);
    proxy.fail(fault, 2);
    store.delete(List.of(key, key + "c"));
    assertThat(peer.keys(key)).isEmpty();
  }

  @Test
  void requestsAreCounted() throws IOException {
    store.write("counted", bytes(10));
    store.read("counted", 2, ByteBuffer.allocate(5));
    assertStoreError(() -> store.readAll("absent", 1));
    store.list("counted", object -> {});
    assertThat(store.events())
        .containsEntry("DiskS3PutObject", 1L)
        .containsEntry("DiskS3GetObject", 2L)
        .containsEntry("DiskS3ListObjects", 1L)
        .containsEntry("ReadBufferFromS3Bytes", 5L)
        .containsEntry("ReadBufferFromS3RequestsErrors", 1L);
  }

  @Test
  void whatTheStoreLacksIsAnErrorOfTheStore() throws IOException {
    store.write("short", bytes(10));
    assertStoreError(() -> store.read("absent", 0, ByteBuffer.allocate(1)));
    assertStoreError(() -> store.read("short", 5, ByteBuffer.allocate(6)));
    assertStoreError(() -> store.read("short", 10, ByteBuffer.allocate(1)));
    assertStoreError(() -> store.readAll("short", 9));
    assertStoreError(() -> store.copy("absent", "copy", 1));
    assertStoreError(() -> store.write("short", bytes(3)));
    assertThat(store.trouble()).isEmpty();
    proxy.fail(Fault.HANG_UP);
    assertStoreError(() -> store.readAll("short", 10));
    assertThat(store.trouble()).isPresent();
  }

  @Test
  void manyOpenUploadsOverflowIntoFiles() throws IOException {
    byte[] content = bytes(300_000);
    List<ObjectStore.Upload> uploads = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      uploads.add(store.create("many/" + i));
    }
    for (int at = 0; at < content.length; at += 50_000) {
      for (ObjectStore.Upload upload : uploads) {
        upload.write(ByteBuffer.wrap(content, at, 50_000));
        assertThat(spareBytes.get()).isNotNegative();
      }
    }
    for (int i = 0; i < uploads.size(); i++) {
      uploads.get(i).finish();
      uploads.get(i).close();
      assertThat(Arrays.equals(store.readAll("many/" + i, 1 << 20), content)).isTrue();
    }
    assertThat(spareBytes).hasValue(HEAP_BYTES);
  }

  @Test
  void unfinishedUploadsAreListedAndAborted() throws IOException {
    try (ObjectStore.Upload upload = store.create("open/abc/def")) {
      upload.write(ByteBuffer.wrap(bytes(9 << 20)));
      List<ObjectStore.Unfinished> found = store.unfinished("open/");
      assertThat(found).extracting(ObjectStore.Unfinished::key).containsExactly("open/abc/def");
      assertThat(store.unfinished("other/")).isEmpty();
      store.abort(found.get(0));
      assertThat(store.unfinished("open/")).isEmpty();
    }
  }

  @Test
  void aSilentStoreDoesNotHoldUpAShutdown() {
    proxy.fail(Fault.SILENCE);
    store.stopRetrying();
    assertStoreError(() -> store.readAll("any", 10));
    assertThat(proxy.requests()).isOne();
  }
}
