package io.coppice.s3;

import io.coppice.backup.store.FileStore;
import io.coppice.base.duty.Cancellation;
import java.io.ByteArrayInputStream;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.model.CompletedPart;

/**
 * Writes an object that must not exist: in one request if it is small, else in parts that are sent
 * in parallel. Confined to one thread.
 */
final class S3Upload implements FileStore.Output {
  static final int PART_BYTES = 8 << 20;

  /** Of S3's 10,000 parts; the others allow for an expected size that was too low. */
  private static final int PLANNED_PARTS = 5000;

  /** The metadata that tells this upload's object from another's, after a lost reply. */
  private static final String WRITER = "coppice-writer";

  private static final Set<Integer> MAYBE_EXISTS = Set.of(S3Object.NOT_FOUND, 409, 412);

  private final S3Object object;
  private final PartMemory memory;

  /** Stops the parts that are being sent. */
  private final Cancellation stop = new Cancellation();

  private final long expectedBytes;
  private final int partBytes;
  private final Map<String, String> metadata = Map.of(WRITER, UUID.randomUUID().toString());
  private final List<CompletableFuture<CompletedPart>> parts = new ArrayList<>();
  private byte[] buffer = new byte[0];
  private boolean reserved;
  private int filled;
  private Optional<String> uploadId = Optional.empty();

  S3Upload(S3Object object, long expectedBytes, PartMemory memory) {
    this.object = object;
    this.memory = memory;
    this.expectedBytes = expectedBytes;
    this.partBytes = (int) Math.min(1 << 30, Math.max(PART_BYTES, expectedBytes / PLANNED_PARTS));
  }

  @Override
  public void write(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      if (filled == partBytes) {
        sendPart();
      }
      if (filled == buffer.length) {
        grow();
      }
      int count = Math.min(bytes.remaining(), buffer.length - filled);
      bytes.get(buffer, filled, count);
      filled += count;
    }
  }

  private void grow() {
    if (!reserved) {
      memory.reserve(partBytes);
      reserved = true;
    }
    boolean asExpected = parts.isEmpty() && filled < expectedBytes;
    buffer =
        Arrays.copyOf(buffer, asExpected ? (int) Math.min(partBytes, expectedBytes) : partBytes);
  }

  private String bucket() {
    return object.bucket().name();
  }

  private void sendPart() {
    S3Requests.checkCancellation();
    if (uploadId.isEmpty()) {
      try {
        uploadId =
            Optional.of(
                object
                    .bucket()
                    .send(
                        s3 ->
                            s3.createMultipartUpload(
                                request ->
                                    request.bucket(bucket()).key(object.key()).metadata(metadata)))
                    .uploadId());
      } catch (SdkException e) {
        throw object.failed("write", e);
      }
    }
    parts.stream().filter(CompletableFuture::isCompletedExceptionally).forEach(this::join);
    String id = uploadId.get();
    int number = parts.size() + 1;
    byte[] bytes = buffer;
    int length = filled;
    memory.beginSending();
    parts.add(
        CompletableFuture.supplyAsync(
            () -> send(id, number, bytes, length), object.bucket().requests().executor()));
    reserved = false;
    buffer = new byte[0];
    filled = 0;
  }

  private CompletedPart send(String id, int number, byte[] bytes, int length) {
    try (Cancellation.Binding bound = stop.bind()) {
      String md5 = md5(bytes, length);
      stop.check();
      String tag =
          object
              .bucket()
              .send(
                  s3 ->
                      s3.uploadPart(
                          request ->
                              request
                                  .bucket(bucket())
                                  .key(object.key())
                                  .uploadId(id)
                                  .partNumber(number)
                                  .contentMD5(md5),
                          body(bytes, length)))
              .eTag();
      return CompletedPart.builder().partNumber(number).eTag(tag).build();
    } finally {
      memory.endSending();
      memory.release(partBytes);
    }
  }

  private CompletedPart join(CompletableFuture<CompletedPart> part) {
    while (!S3Requests.poll(part, S3Requests.POLL_MILLIS)) {
      S3Requests.checkCancellation();
    }
    try {
      return S3Requests.result(part);
    } catch (SdkException e) {
      throw object.failed("write", e);
    }
  }

  private static RequestBody body(byte[] bytes, int length) {
    return RequestBody.fromContentProvider(
        () -> new ByteArrayInputStream(bytes, 0, length), length, "application/octet-stream");
  }

  private static String md5(byte[] bytes, int length) {
    try {
      MessageDigest digest = MessageDigest.getInstance("MD5");
      digest.update(bytes, 0, length);
      return Base64.getEncoder().encodeToString(digest.digest());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has MD5", e);
    }
  }

  @Override
  public void finish() throws FileAlreadyExistsException {
    try {
      if (uploadId.isEmpty()) {
        putWhole();
      } else {
        complete(uploadId.get());
      }
    } catch (SdkException e) {
      // A request whose reply was lost is repeated, and then meets its own object.
      Optional<Boolean> own =
          MAYBE_EXISTS.contains(S3Object.status(e))
              ? object.head().map(head -> metadata.get(WRITER).equals(head.metadata().get(WRITER)))
              : Optional.empty();
      if (!own.orElseThrow(() -> object.failed("write", e))) {
        throw new FileAlreadyExistsException(object.url());
      }
    }
    uploadId = Optional.empty();
  }

  private void putWhole() {
    byte[] bytes = buffer;
    int length = filled;
    String md5 = md5(bytes, length);
    object
        .bucket()
        .send(
            s3 ->
                s3.putObject(
                    request ->
                        request
                            .bucket(bucket())
                            .key(object.key())
                            .metadata(metadata)
                            .ifNoneMatch("*")
                            .contentMD5(md5),
                    body(bytes, length)));
  }

  private void complete(String id) {
    sendPart();
    List<CompletedPart> all = parts.stream().map(this::join).toList();
    object
        .bucket()
        .send(
            s3 ->
                s3.completeMultipartUpload(
                    request ->
                        request
                            .bucket(bucket())
                            .key(object.key())
                            .uploadId(id)
                            .ifNoneMatch("*")
                            .multipartUpload(upload -> upload.parts(all))));
  }

  /** Aborts an unfinished upload, whose parts would be billed until then. */
  @Override
  public void close() {
    if (reserved) {
      reserved = false;
      memory.release(partBytes);
    }
    if (uploadId.isPresent()) {
      String id = uploadId.get();
      uploadId = Optional.empty();
      stop.cancel("the upload was given up");
      parts.forEach(part -> part.handle((done, error) -> id).join());
      try {
        object
            .bucket()
            .send(
                s3 ->
                    s3.abortMultipartUpload(
                        request -> request.bucket(bucket()).key(object.key()).uploadId(id)));
      } catch (SdkException e) {
        if (S3Object.status(e) != S3Object.NOT_FOUND) {
          throw object.failed("abort the upload of", e);
        }
      }
    }
  }
}
