package io.coppice.s3;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.MissingObject;
import io.coppice.base.object.ObjectRef;
import io.coppice.base.object.ObjectStore;
import io.coppice.base.object.ParallelRequests;
import io.coppice.base.object.RefusedDeletions;
import io.coppice.base.time.TimeSource;
import io.coppice.s3.S3Bucket.Feature;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CopyObjectResult;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsRequest;
import software.amazon.awssdk.services.s3.model.ListMultipartUploadsResponse;
import software.amazon.awssdk.services.s3.model.MultipartUpload;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** A bucket as the store of object disks. Thread-safe. */
final class S3Objects implements ObjectStore {
  /** S3 copies up to 5 GB in one request, but may be silent for as long as that takes. */
  static final long COPY_PART_BYTES = 256L << 20;

  private static final int MAX_PARTS = 10_000;
  private static final int MAX_SINGLE_DELETES = 16;
  private static final int CHUNK_BYTES = 128 << 10;

  private final S3Bucket bucket;
  private final String address;
  private final PartMemory memory;
  private final long copyPartBytes;

  S3Objects(S3Bucket bucket, String address, PartMemory memory, long copyPartBytes) {
    this.bucket = bucket;
    this.address = address;
    this.memory = memory;
    this.copyPartBytes = copyPartBytes;
  }

  S3Bucket bucket() {
    return bucket;
  }

  private S3Object object(String key) {
    return new S3Object(bucket, key, address + "/" + key);
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public Optional<Executor> executor() {
    return Optional.of(bucket.requests().executor());
  }

  @Override
  public Optional<String> trouble() {
    return bucket.requests().trouble().map(why -> address + ": " + bucket.hideKeys(why));
  }

  @Override
  public void read(String key, long offset, ByteBuffer target) {
    long startNanos = TimeSource.system().monotonicNanos();
    int sizeBytes = target.remaining();
    S3Range.read(object(key), null, offset, target);
    noteRead(sizeBytes, startNanos);
  }

  private void noteRead(int sizeBytes, long startNanos) {
    bucket.counts().noteRead(sizeBytes, TimeSource.system().monotonicNanos() - startNanos);
  }

  @Override
  public Map<String, Long> events() {
    return bucket.counts().events();
  }

  @Override
  public byte[] readAll(String key, int limitBytes) {
    try {
      long startNanos = TimeSource.system().monotonicNanos();
      byte[] bytes = bucket.read(s3 -> whole(s3, key, limitBytes));
      noteRead(bytes.length, startNanos);
      return bytes;
    } catch (SdkException e) {
      throw object(key).failed("read", e);
    }
  }

  private byte[] whole(S3Client s3, String key, int limitBytes) {
    ResponseInputStream<GetObjectResponse> body =
        s3.getObject(get -> get.bucket(bucket.name()).key(key));
    try {
      long length = Optional.ofNullable(body.response().contentLength()).orElse(-1L);
      if (length > limitBytes) {
        body.abort();
        throw EngineException.of(
            ErrorCode.S3_ERROR,
            "can't read %s: %d bytes, more than the limit of %d for an object of this kind;"
                + " check whether the object was replaced or damaged",
            object(key).url(),
            length,
            limitBytes);
      }
      byte[] bytes = body.readNBytes((int) Math.max(0, length));
      if (bytes.length != length) {
        throw new EOFException("the reply ended early");
      }
      body.close();
      return bytes;
    } catch (IOException e) {
      body.abort();
      throw SdkClientException.create(e.getMessage(), e);
    }
  }

  @Override
  public void probe(String unusedKey) throws IOException {
    if (bucket.refusesWrites()) {
      write(unusedKey, new byte[1]);
      object(unusedKey).delete();
      return;
    }
    try {
      bucket.read(s3 -> whole(s3, unusedKey, 0));
    } catch (SdkException e) {
      // Keys that may not list the bucket are not told that an object is absent.
      if (!S3Object.isAbsent(e) && !S3Object.code(e).equals("AccessDenied")) {
        throw object(unusedKey).failed("read", e);
      }
    }
  }

  @Override
  public long maxObjectBytes() {
    return (long) S3Upload.MAX_EQUAL_PARTS * S3Upload.PART_BYTES;
  }

  @Override
  public Upload create(String key) {
    return upload(key, 0, S3Upload.Mode.NEW_KEY);
  }

  private Upload upload(String key, long expectedBytes, S3Upload.Mode mode) {
    S3Upload upload = new S3Upload(object(key), expectedBytes, memory, mode);
    return new Upload() {
      @Override
      public void write(ByteBuffer bytes) {
        upload.write(bytes);
      }

      @Override
      public void finish() {
        try {
          upload.finish();
        } catch (FileAlreadyExistsException e) {
          throw EngineException.of(
              ErrorCode.S3_ERROR,
              "can't write %s: an object with this key already exists, and was left as it is. Write to another key, or delete the object if nothing needs it",
              object(key).url());
        }
      }

      @Override
      public void close() {
        upload.abandon();
      }
    };
  }

  /** Reads and writes the bytes if the store does not copy them. */
  @Override
  public void copy(String from, String to, long sizeBytes) throws IOException {
    if (copyInStore(bucket.name(), from, to, sizeBytes)) {
      return;
    }
    // The failed copy may have left an object.
    try (S3Download source = new S3Download(object(from));
        Upload target = upload(to, sizeBytes, S3Upload.Mode.REPLACE)) {
      ByteBuffer chunk = ByteBuffer.allocate(CHUNK_BYTES);
      long copiedBytes = 0;
      while (source.read(chunk.clear()) >= 0) {
        S3Requests.checkCancellation();
        copiedBytes += chunk.position();
        target.write(chunk.flip());
      }
      if (copiedBytes != sizeBytes) {
        throw EngineException.of(
            ErrorCode.S3_ERROR,
            "can't copy %s: it has %s bytes, expected %s; check whether the object was replaced or damaged",
            object(from).url(),
            copiedBytes,
            sizeBytes);
      }
      target.finish();
    } catch (NoSuchFileException e) {
      throw MissingObject.error("can't copy %s: it does not exist".formatted(object(from).url()));
    }
  }

  /** This client's keys may not reach the other bucket, so a failure leaves it to the caller. */
  @Override
  public boolean copyFrom(ObjectRef source, String to) {
    String server = address.substring(0, address.lastIndexOf('/') + 1);
    return source.address().startsWith(server)
        && copyInStore(
            source.address().substring(server.length()), source.key(), to, source.sizeBytes());
  }

  /** Asks the store for a copy; false, and there is no object, if it makes none. */
  private boolean copyInStore(String sourceBucket, String from, String to, long sizeBytes) {
    Feature kind = sizeBytes <= copyPartBytes ? Feature.COPIES : Feature.PART_COPIES;
    if (!bucket.mayHave(kind)) {
      return false;
    }
    try {
      if (kind == Feature.COPIES) {
        copyWhole(sourceBucket, from, to);
      } else {
        copyInParts(sourceBucket, from, to, sizeBytes);
      }
      return true;
    } catch (EngineException e) {
      if (e.code() != ErrorCode.S3_ERROR) {
        throw e;
      }
      if (e.getCause() instanceof SdkException cause
          && S3Object.isUnsupported(cause)
          && sourceBucket.equals(bucket.name())) {
        bucket.lacks(kind);
      }
      System.getLogger(S3Objects.class.getName())
          .log(System.Logger.Level.DEBUG, "no copy inside the store: {0}", e.getMessage());
      return false;
    }
  }

  /** The error for a store that has taken a copy for an upload without bytes. */
  static SdkException ignoredCopy() {
    return S3Exception.builder().statusCode(501).message("the store ignored the source").build();
  }

  private void copyWhole(String sourceBucket, String from, String to) {
    try {
      CopyObjectResult copied =
          bucket
              .send(
                  s3 ->
                      s3.copyObject(
                          copy ->
                              copy.sourceBucket(sourceBucket)
                                  .sourceKey(from)
                                  .destinationBucket(bucket.name())
                                  .destinationKey(to)))
              .copyObjectResult();
      if (copied == null || copied.eTag() == null) {
        object(to).delete();
        throw ignoredCopy();
      }
    } catch (SdkException e) {
      throw object(from).failed("copy", e);
    }
  }

  private void copyInParts(String sourceBucket, String from, String to, long sizeBytes) {
    S3Upload upload = new S3Upload(object(to), 0, memory, S3Upload.Mode.NEW_KEY);
    try {
      long step = Math.max(copyPartBytes, sizeBytes / MAX_PARTS + 1);
      for (long at = 0; at < sizeBytes; at += step) {
        upload.copyPart(sourceBucket, from, at, Math.min(sizeBytes, at + step));
      }
      upload.finish();
    } catch (FileAlreadyExistsException e) {
      throw object(to).failed("write", e);
    } finally {
      upload.abandon();
    }
  }

  /** An object that the store refuses to delete does not keep the others from going. */
  @Override
  public void delete(Collection<String> keys) throws IOException {
    List<String> all = List.copyOf(keys);
    NavigableMap<String, String> refusals = new ConcurrentSkipListMap<>();
    for (int at = 0; at < all.size(); at += S3Bucket.PAGE) {
      List<String> left =
          bucket.deleteTogether(
              all.subList(at, Math.min(all.size(), at + S3Bucket.PAGE)), this::object);
      if (!left.isEmpty()) {
        ParallelRequests.map(this, left, MAX_SINGLE_DELETES, key -> deleteAlone(key, refusals));
      }
    }
    if (!refusals.isEmpty()) {
      throw RefusedDeletions.error(
          refusals.firstEntry().getValue(), List.copyOf(refusals.keySet()));
    }
  }

  private boolean deleteAlone(String key, Map<String, String> refusals) {
    try {
      object(key).delete();
      return true;
    } catch (EngineException e) {
      if (e.code() != ErrorCode.S3_ERROR || trouble().isPresent()) {
        throw e;
      }
      refusals.put(key, e.getMessage());
      return false;
    }
  }

  @Override
  public void list(String prefix, Consumer<Listed> each) {
    bucket.list(
        object(prefix),
        page -> {
          page.forEach(
              one ->
                  each.accept(
                      new Listed(one.key(), one.size(), one.lastModified().toEpochMilli())));
          return true;
        });
  }

  @Override
  public List<Unfinished> unfinished(String prefix) {
    try {
      List<Unfinished> found = unfinished(prefix, prefix);
      // MinIO takes a prefix for a whole key.
      return found.isEmpty() && !prefix.isEmpty() ? unfinishedInBucket(prefix) : found;
    } catch (SdkException e) {
      if (S3Object.isUnsupported(e)) {
        return List.of(); // only a rule of the bucket can remove them
      }
      throw object(prefix).failed("list the uploads of", e);
    }
  }

  private List<Unfinished> unfinishedInBucket(String prefix) {
    try {
      return unfinished("", prefix);
    } catch (SdkException e) {
      if (S3Object.status(e) == S3Object.FORBIDDEN) { // the keys are limited to the prefix
        return List.of();
      }
      throw e;
    }
  }

  private List<Unfinished> unfinished(String asked, String prefix) {
    List<Unfinished> found = new ArrayList<>();
    ListMultipartUploadsRequest next =
        ListMultipartUploadsRequest.builder().bucket(bucket.name()).prefix(asked).build();
    while (true) {
      ListMultipartUploadsRequest request = next;
      ListMultipartUploadsResponse page = bucket.send(s3 -> s3.listMultipartUploads(request));
      page.uploads().stream()
          .filter(one -> one.key().startsWith(prefix))
          .forEach(one -> found.add(new Unfinished(one.key(), one.uploadId(), startedMillis(one))));
      next =
          request.toBuilder()
              .keyMarker(page.nextKeyMarker())
              .uploadIdMarker(page.nextUploadIdMarker())
              .build();
      if (!Boolean.TRUE.equals(page.isTruncated()) || next.equals(request)) {
        return found;
      }
    }
  }

  /** SeaweedFS does not tell when an upload began, so it counts as new. */
  private static long startedMillis(MultipartUpload upload) {
    return upload.initiated() == null
        ? TimeSource.system().wallMillis()
        : upload.initiated().toEpochMilli();
  }

  @Override
  public void abort(Unfinished upload) {
    S3Upload.abort(object(upload.key()), upload.id());
  }

  @Override
  public void stopRetrying() {
    bucket.requests().stopRetrying();
  }

  @Override
  public void close() {
    bucket.close();
  }
}
