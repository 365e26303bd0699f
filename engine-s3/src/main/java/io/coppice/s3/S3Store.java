package io.coppice.s3;

import io.coppice.backup.store.FileStore;
import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Error;

/** The objects below a prefix. Thread-safe. */
final class S3Store implements FileStore {
  /** Each thread holds a part, and as many parts are being sent. */
  private static final int THREADS =
      (int) Math.max(1, Math.min(8, Heap.budgetBytes() / (8L * S3Upload.PART_BYTES)));

  private static final int PAGE = 1000;

  private final S3Client client;
  private final String url;
  private final String bucket;
  private final String prefix;
  private final Semaphore sending = new Semaphore(THREADS);
  private final ExecutorService senders =
      Executors.newCachedThreadPool(
          task -> {
            Thread thread = new Thread(task, "coppice-s3");
            thread.setDaemon(true);
            return thread;
          });

  S3Store(S3Client client, String url, String bucket, String directory) {
    this.client = client;
    this.url = url;
    this.bucket = bucket;
    this.prefix = directory.isEmpty() ? "" : directory + "/";
  }

  private S3Object object(String name) {
    return new S3Object(client, bucket, prefix + name, describe(name));
  }

  @Override
  public String describe(String name) {
    return DiskPath.join(url, name);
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
    return THREADS;
  }

  @Override
  public Output create(String name, long sizeBytes) {
    return new S3Upload(object(name), sizeBytes, senders, sending);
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
      client.deleteObject(request -> request.bucket(bucket).key(prefix + name));
    } catch (SdkException e) {
      throw object(name).failed("delete", e);
    }
  }

  /** Some of the keys, without that of one file. */
  private List<String> others(String name, int most) {
    try {
      ListObjectsV2Response page =
          client.listObjectsV2(request -> request.bucket(bucket).prefix(prefix).maxKeys(most));
      return page.contents().stream()
          .map(object -> object.key())
          .filter(key -> !key.equals(prefix + name) && !key.endsWith("/")) // markers of directories
          .toList();
    } catch (SdkException e) {
      throw object("").failed("list", e);
    }
  }

  @Override
  public boolean isEmptyExcept(String name) {
    return others(name, PAGE).isEmpty();
  }

  @Override
  public void deleteAllExcept(String name) {
    for (List<String> keys = others(name, PAGE); !keys.isEmpty(); keys = others(name, PAGE)) {
      List<ObjectIdentifier> objects =
          keys.stream().map(key -> ObjectIdentifier.builder().key(key).build()).toList();
      List<S3Error> errors;
      try {
        errors =
            client
                .deleteObjects(
                    request -> request.bucket(bucket).delete(all -> all.objects(objects)))
                .errors();
      } catch (SdkException e) {
        throw object("").failed("delete", e);
      }
      if (!errors.isEmpty()) {
        throw EngineException.of(
            ErrorCode.S3_ERROR,
            "can't delete %s: %s",
            errors.get(0).key(),
            errors.get(0).message());
      }
    }
  }

  @Override
  public void close() {
    senders.shutdown();
    client.close();
  }
}
