package io.coppice.s3;

import io.coppice.backup.store.FileStore;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.s3.S3Bucket.Feature;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CopyPartResult;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;

/**
 * Writes an object: in one request if it is small, else in parts that are sent in parallel.
 * Confined to one thread.
 *
 * <p>Only the single request is conditional, and only while the store accepts that. Fewer stores
 * take a condition at the end of a multipart upload, and after a conflict there S3 wants all parts
 * again, which are not kept.
 */
final class S3Upload implements FileStore.Output {
  static final int PART_BYTES = 8 << 20;

  private static final int MAX_PART_BYTES = 1 << 30;
  private static final System.Logger LOG = System.getLogger(S3Upload.class.getName());

  /** Of S3's 10,000 parts; the others allow for an expected size that was too low. */
  private static final int PLANNED_PARTS = 5000;

  /** So many parts have one size, which some stores demand of all parts but the last. */
  static final int MAX_EQUAL_PARTS = 9000;

  private static final int PARTS_PER_DOUBLING = 100;

  /** Errors with status 400 that say nothing against a condition. */
  private static final Set<String> OTHER_BAD_REQUESTS =
      Set.of("BadDigest", "IncompleteBody", "RequestTimeout", "ExpiredToken", "InvalidToken");

  /** How an upload treats an object that has its key. */
  enum Mode {
    /** The upload fails. Where no condition can be sent, the key is looked up first. */
    EXCLUSIVE,
    /** No such object is expected, so no request is spent on looking for one. */
    NEW_KEY,
    /** The object is replaced. */
    REPLACE
  }

  /** The metadata that tells this upload's object from another's, after a lost reply. */
  private static final String WRITER = "coppice-writer";

  /** A reply that ends just before the writer's header looks like that of a foreign object. */
  private static final int LOOKS_AT_FOREIGN_OBJECT = 3;

  private static final Set<Integer> MAYBE_EXISTS = Set.of(S3Object.NOT_FOUND, 409, 412);

  private final S3Object object;
  private final PartMemory memory;
  private final Mode mode;

  /** Stops the parts that are being sent. */
  private final Cancellation stop = new Cancellation();

  private final int firstPartBytes;
  private final Map<String, String> metadata = Map.of(WRITER, UUID.randomUUID().toString());
  private final List<CompletableFuture<CompletedPart>> parts = new ArrayList<>();
  private PartBuffer buffer;
  private boolean reserved;
  private Optional<String> uploadId = Optional.empty();

  S3Upload(S3Object object, long expectedBytes, PartMemory memory, Mode mode) {
    this.mode = mode;
    this.object = object;
    this.memory = memory;
    this.firstPartBytes =
        (int) Math.min(MAX_PART_BYTES, Math.max(PART_BYTES, expectedBytes / PLANNED_PARTS));
    this.buffer = new PartBuffer(memory);
  }

  /** The last parts grow, in case the expected size was far too low. */
  private int partBytes() {
    int doublings =
        parts.size() < MAX_EQUAL_PARTS
            ? 0
            : 1 + (parts.size() - MAX_EQUAL_PARTS) / PARTS_PER_DOUBLING;
    return (int) Math.min(MAX_PART_BYTES, (long) firstPartBytes << doublings);
  }

  @Override
  public void write(ByteBuffer bytes) {
    while (bytes.hasRemaining()) {
      if (buffer.sizeBytes() == partBytes()) {
        sendPart();
      }
      if (!reserved) {
        memory.reserve(firstPartBytes);
        reserved = true;
      }
      int count = Math.min(bytes.remaining(), partBytes() - buffer.sizeBytes());
      buffer.write(bytes.slice(bytes.position(), count));
      bytes.position(bytes.position() + count);
    }
  }

  private String bucket() {
    return object.bucket().name();
  }

  /** Waits until the next part may be sent, and returns the id of the upload. */
  private String beginPart() {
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
        throw failed(e);
      }
    }
    parts.stream().filter(CompletableFuture::isCompletedExceptionally).forEach(this::join);
    memory.beginSending();
    return uploadId.get();
  }

  /**
   * @param request is given the part's number, and returns its tag
   * @param ended runs in any case
   */
  private void addPart(IntFunction<String> request, Runnable ended) {
    int number = parts.size() + 1;
    parts.add(
        CompletableFuture.supplyAsync(
            () -> {
              try (Cancellation.Binding bound = stop.bind()) {
                stop.check();
                return CompletedPart.builder()
                    .partNumber(number)
                    .eTag(request.apply(number))
                    .build();
              } finally {
                memory.endSending();
                ended.run();
              }
            },
            object.bucket().requests().executor()));
  }

  private void sendPart() {
    String id = beginPart();
    PartBuffer full = buffer;
    buffer = new PartBuffer(memory);
    reserved = false;
    addPart(
        number -> {
          String md5 = full.md5();
          return object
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
                          full.body()))
              .eTag();
        },
        () -> {
          memory.release(firstPartBytes);
          full.close();
        });
  }

  /** Appends a range of another object of the server, in place of {@link #write}. */
  void copyPart(String sourceBucket, String key, long offset, long endOffset) {
    String id = beginPart();
    String range = "bytes=" + offset + "-" + (endOffset - 1);
    addPart(
        number -> {
          CopyPartResult copied =
              object
                  .bucket()
                  .send(
                      s3 ->
                          s3.uploadPartCopy(
                              request ->
                                  request
                                      .sourceBucket(sourceBucket)
                                      .sourceKey(key)
                                      .copySourceRange(range)
                                      .destinationBucket(bucket())
                                      .destinationKey(object.key())
                                      .uploadId(id)
                                      .partNumber(number)))
                  .copyPartResult();
          if (copied == null || copied.eTag() == null) {
            throw S3Objects.ignoredCopy();
          }
          return copied.eTag();
        },
        () -> {});
  }

  private EngineException failed(SdkException e) {
    if (S3Object.status(e) != 0) {
      object.bucket().noteWrite(true);
    }
    return object.failed("write", e);
  }

  private CompletedPart join(CompletableFuture<CompletedPart> part) {
    while (!S3Requests.poll(part, S3Requests.POLL_MILLIS)) {
      S3Requests.checkCancellation();
    }
    try {
      return S3Requests.result(part);
    } catch (SdkException e) {
      throw failed(e);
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
      if (!MAYBE_EXISTS.contains(S3Object.status(e)) || !isStored()) {
        throw failed(e);
      }
    }
    object.bucket().noteWrite(false);
    uploadId = Optional.empty();
  }

  /** Whether the key has this upload's object; false if it has none. */
  private boolean isStored() throws FileAlreadyExistsException {
    for (int look = 0; look < LOOKS_AT_FOREIGN_OBJECT; look++) {
      Optional<HeadObjectResponse> head = object.head();
      if (head.isEmpty() || head.get().metadata().entrySet().stream().anyMatch(this::namesWriter)) {
        return head.isPresent();
      }
    }
    throw new FileAlreadyExistsException(object.url());
  }

  private boolean namesWriter(Map.Entry<String, String> entry) {
    return entry.getKey().equalsIgnoreCase(WRITER) && entry.getValue().equals(metadata.get(WRITER));
  }

  private void putWhole() throws FileAlreadyExistsException {
    String md5 = buffer.md5();
    boolean conditional =
        mode != Mode.REPLACE && object.bucket().mayHave(Feature.CONDITIONAL_WRITES);
    if (conditional) {
      try {
        put(md5, "*");
        return;
      } catch (SdkException e) {
        if (!S3Object.isUnsupported(e)
            && (S3Object.status(e) != 400 || OTHER_BAD_REQUESTS.contains(S3Object.code(e)))) {
          throw e;
        }
      }
    }
    if (mode != Mode.EXCLUSIVE || !isStored()) {
      put(md5, null);
      if (conditional) {
        object.bucket().lacks(Feature.CONDITIONAL_WRITES);
      }
    }
  }

  private void put(String md5, String ifNoneMatch) {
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
                            .ifNoneMatch(ifNoneMatch)
                            .contentMD5(md5),
                    buffer.body()));
  }

  private void complete(String id) throws FileAlreadyExistsException {
    if (buffer.sizeBytes() > 0) {
      sendPart();
    }
    List<CompletedPart> all = parts.stream().map(this::join).toList();
    if (mode == Mode.EXCLUSIVE && isStored()) {
      return;
    }
    String tag =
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
                                .multipartUpload(upload -> upload.parts(all))))
            .eTag();
    // The status 200 is sent before the parts are joined, so only the body tells the outcome.
    if (tag == null && !isStored()) {
      throw SdkClientException.create(
          "the store has not confirmed the upload, and lacks the object");
    }
  }

  /** Aborts an unfinished upload, whose parts would be billed until then. */
  @Override
  public void close() {
    release().ifPresent(Runnable::run);
  }

  /** As {@link #close}, but it neither waits for the store nor fails. */
  void abandon() {
    release()
        .ifPresent(
            abort ->
                object
                    .bucket()
                    .requests()
                    .executor()
                    .execute(
                        () -> {
                          try {
                            abort.run();
                          } catch (EngineException e) {
                            LOG.log(System.Logger.Level.WARNING, e.getMessage());
                          }
                        }));
  }

  /** Frees the memory, and returns what is left to do. */
  private Optional<Runnable> release() {
    if (reserved) {
      reserved = false;
      memory.release(firstPartBytes);
    }
    buffer.close();
    stop.cancel("the upload was given up");
    Optional<String> unfinished = uploadId;
    uploadId = Optional.empty();
    return unfinished.map(
        id ->
            () -> {
              parts.forEach(part -> part.handle((done, error) -> id).join());
              abort(object, id);
            });
  }

  static void abort(S3Object object, String id) {
    S3Bucket bucket = object.bucket();
    try {
      bucket.send(
          s3 ->
              s3.abortMultipartUpload(
                  request -> request.bucket(bucket.name()).key(object.key()).uploadId(id)));
    } catch (SdkException e) {
      if (S3Object.status(e) != S3Object.NOT_FOUND) {
        throw object.failed("abort the upload of", e);
      }
    }
  }
}
