package io.coppice.s3;

import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;

/** The objects below a prefix. Thread-safe. */
final class S3Store implements FileStore {
  private static final int PAGE = 1000;

  /** The answers of stores that have no DeleteObjects, or refuse its checksums. */
  private static final Set<Integer> NO_BATCHES = Set.of(400, 405, 501);

  private final S3Bucket bucket;
  private final String prefix;
  private final int threads;
  private final PartMemory memory;

  /**
   * @param heapBytes the most that the parts of all uploads take, unless one part is larger
   */
  S3Store(S3Bucket bucket, String directory, long heapBytes) {
    this.bucket = bucket;
    this.prefix = directory.isEmpty() ? "" : directory + "/";
    // Each thread fills a part, and as many parts are being sent.
    this.threads = (int) Math.max(1, Math.min(8, heapBytes / (2L * S3Upload.PART_BYTES)));
    this.memory = new PartMemory(heapBytes, threads);
  }

  private S3Object object(String name) {
    return new S3Object(bucket, prefix + name, describe(name));
  }

  @Override
  public String describe(String name) {
    return DiskPath.join(bucket.endpoint().url(), name);
  }

  @Override
  public OptionalLong size(String name) {
    return object(name).head().stream().mapToLong(HeadObjectResponse::contentLength).findAny();
  }

  @Override
  public ReadableByteChannel open(String name) throws IOException {
    return new S3Download(object(name));
  }

  @Override
  public int parallelism() {
    return threads;
  }

  @Override
  public Output create(String name, long sizeBytes) {
    return new S3Upload(object(name), sizeBytes, memory);
  }

  @Override
  public Output createAtomically(String name, long sizeBytes) {
    return create(name, sizeBytes);
  }

  @Override
  public void syncNames() {}

  @Override
  public void delete(String name) {
    try {
      bucket.send(
          s3 -> s3.deleteObject(request -> request.bucket(bucket.name()).key(prefix + name)));
    } catch (SdkException e) {
      throw object(name).failed("delete", e);
    }
  }

  /**
   * Passes the names of the files, without one, page by page. Any page may be empty.
   *
   * @param more says whether to go on
   * @return whether the last page was reached
   */
  private boolean list(String except, Predicate<List<String>> more) {
    Set<String> tokens = new HashSet<>();
    String token = null;
    while (true) {
      ListObjectsV2Response page = page(token);
      if (!more.test(
          page.contents().stream()
              .map(object -> object.key())
              .filter(
                  key -> key.startsWith(prefix) && !key.endsWith("/")) // no markers of directories
              .map(key -> key.substring(prefix.length()))
              .filter(name -> !name.equals(except))
              .toList())) {
        return false;
      }
      if (!Boolean.TRUE.equals(page.isTruncated())) {
        return true;
      }
      token = page.nextContinuationToken();
      if (token == null || !tokens.add(token)) {
        throw EngineException.of(
            ErrorCode.S3_ERROR,
            "can't list %s: the store cut the listing short, and gave no new continuation token",
            describe(""));
      }
    }
  }

  private ListObjectsV2Response page(String token) {
    try {
      return bucket.send(
          s3 ->
              s3.listObjectsV2(
                  request ->
                      request
                          .bucket(bucket.name())
                          .prefix(prefix)
                          .maxKeys(PAGE)
                          .continuationToken(token)));
    } catch (SdkException e) {
      throw object("").failed("list", e);
    }
  }

  @Override
  public boolean isEmptyExcept(String name) {
    return list(name, List::isEmpty);
  }

  @Override
  public void deleteAllExcept(String name) {
    deleteAllExcept(name, any -> true);
  }

  @Override
  public void deleteAllExcept(String name, Predicate<String> own) {
    list(
        name,
        names -> {
          delete(names.stream().filter(file -> own.test(file.split("/", 2)[0])).toList());
          return true;
        });
  }

  private void delete(List<String> names) {
    if (names.isEmpty()) {
      return;
    }
    List<ObjectIdentifier> objects =
        names.stream().map(name -> ObjectIdentifier.builder().key(prefix + name).build()).toList();
    try {
      // A request for one object is retried, and reports the error if it lasts.
      bucket
          .send(
              s3 ->
                  s3.deleteObjects(
                      request -> request.bucket(bucket.name()).delete(all -> all.objects(objects))))
          .errors()
          .forEach(error -> delete(error.key().substring(prefix.length())));
    } catch (SdkException e) {
      if (!NO_BATCHES.contains(S3Object.status(e))) {
        throw object("").failed("delete", e);
      }
      names.forEach(this::delete);
    }
  }

  @Override
  public void close() {
    bucket.client().close();
    bucket.requests().close();
  }
}
