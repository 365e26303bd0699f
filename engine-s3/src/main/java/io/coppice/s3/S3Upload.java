package io.coppice.s3;

import io.coppice.backup.store.FileStore;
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
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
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
  private final Executor senders;
  private final Semaphore sending;
  private final int partBytes;
  private final Map<String, String> metadata = Map.of(WRITER, UUID.randomUUID().toString());
  private final List<CompletableFuture<CompletedPart>> parts = new ArrayList<>();
  private byte[] buffer;
  private int filled;
  private Optional<String> uploadId = Optional.empty();

  /**
   * @param sending bounds the parts that are on their way
   */
  S3Upload(S3Object object, long expectedBytes, Executor senders, Semaphore sending) {
    this.object = object;
    this.senders = senders;
    this.sending = sending;
    this.partBytes = (int) Math.min(1 << 30, Math.max(PART_BYTES, expectedBytes / PLANNED_PARTS));
    this.buffer = new byte[(int) Math.min(partBytes, expectedBytes)];
  }

  @Override
  public void write(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      if (filled == partBytes) {
        sendPart();
      }
      if (filled == buffer.length) {
        buffer = Arrays.copyOf(buffer, partBytes);
      }
      int count = Math.min(bytes.remaining(), buffer.length - filled);
      bytes.get(buffer, filled, count);
      filled += count;
    }
  }

  private void sendPart() {
    if (uploadId.isEmpty()) {
      try {
        uploadId =
            Optional.of(
                object
                    .client()
                    .createMultipartUpload(
                        request ->
                            request.bucket(object.bucket()).key(object.key()).metadata(metadata))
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
    sending.acquireUninterruptibly();
    parts.add(CompletableFuture.supplyAsync(() -> send(id, number, bytes, length), senders));
    buffer = new byte[0];
    filled = 0;
  }

  private CompletedPart send(String id, int number, byte[] bytes, int length) {
    try {
      String tag =
          object
              .client()
              .uploadPart(
                  request ->
                      request
                          .bucket(object.bucket())
                          .key(object.key())
                          .uploadId(id)
                          .partNumber(number)
                          .contentMD5(md5(bytes, length)),
                  body(bytes, length))
              .eTag();
      return CompletedPart.builder().partNumber(number).eTag(tag).build();
    } finally {
      sending.release();
    }
  }

  private CompletedPart join(CompletableFuture<CompletedPart> part) {
    try {
      return part.join();
    } catch (CompletionException e) {
      throw object.failed("write", e.getCause() instanceof Exception cause ? cause : e);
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
      // The SDK repeats a request whose reply was lost, and then meets its own object.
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
    object
        .client()
        .putObject(
            request ->
                request
                    .bucket(object.bucket())
                    .key(object.key())
                    .metadata(metadata)
                    .ifNoneMatch("*")
                    .contentMD5(md5(buffer, filled)),
            body(buffer, filled));
  }

  private void complete(String id) {
    sendPart();
    List<CompletedPart> all = parts.stream().map(this::join).toList();
    object
        .client()
        .completeMultipartUpload(
            request ->
                request
                    .bucket(object.bucket())
                    .key(object.key())
                    .uploadId(id)
                    .ifNoneMatch("*")
                    .multipartUpload(upload -> upload.parts(all)));
  }

  /** Aborts an unfinished upload, whose parts would be billed until then. */
  @Override
  public void close() {
    if (uploadId.isPresent()) {
      String id = uploadId.get();
      uploadId = Optional.empty();
      parts.forEach(part -> part.handle((done, error) -> id).join());
      try {
        object
            .client()
            .abortMultipartUpload(
                request -> request.bucket(object.bucket()).key(object.key()).uploadId(id));
      } catch (SdkException e) {
        throw object.failed("abort the upload of", e);
      }
    }
  }
}
