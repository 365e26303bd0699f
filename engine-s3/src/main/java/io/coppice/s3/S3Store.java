package io.coppice.s3;

import io.coppice.backup.store.FileStore;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.IoFailures;
import io.coppice.base.object.ObjectRef;
import java.io.IOException;
import java.nio.channels.ReadableByteChannel;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;

/** The objects below a prefix. Thread-safe. */
final class S3Store implements FileStore {
  private final S3Bucket bucket;
  private final String prefix;
  private final int threads;
  private final PartMemory memory;
  private final S3Objects objects;

  /**
   * @param address of the bucket
   * @param heapBytes the most that the parts of all uploads take, unless one part is larger
   */
  S3Store(S3Bucket bucket, String address, String directory, long heapBytes) {
    this.bucket = bucket;
    this.prefix = directory.isEmpty() ? "" : directory + "/";
    // Each thread fills a part, and as many parts are being sent.
    this.threads = (int) Math.max(1, Math.min(8, heapBytes / (2L * S3Upload.PART_BYTES)));
    this.memory = new PartMemory(heapBytes, threads);
    this.objects = new S3Objects(bucket, address, memory, S3Objects.COPY_PART_BYTES);
  }

  private S3Object object(String name) {
    return new S3Object(bucket, prefix + name, describe(name));
  }

  @Override
  public String describe(String name) {
    return DiskPath.join(bucket.url(), name);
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
    return new S3Upload(object(name), sizeBytes, memory, S3Upload.Mode.EXCLUSIVE);
  }

  @Override
  public void createLock(String name, byte[] content) throws IOException {
    S3Lock.create(object(name), content, memory);
  }

  @Override
  public Output createAtomically(String name, long sizeBytes) {
    return create(name, sizeBytes);
  }

  @Override
  public Optional<ObjectRef> stored(String name) {
    return size(name).stream()
        .mapToObj(size -> new ObjectRef(objects.address(), prefix + name, size))
        .findAny();
  }

  @Override
  public boolean copyFrom(ObjectRef source, String name) {
    return objects.copyFrom(source, prefix + name);
  }

  @Override
  public void syncNames() {}

  @Override
  public void delete(String name) {
    object(name).delete();
  }

  /**
   * Passes the names of the files, without one, page by page. Any page may be empty.
   *
   * @param more says whether to go on
   * @return whether the last page was reached
   */
  private boolean list(String except, Predicate<List<String>> more) {
    return bucket.list(
        object(""),
        page ->
            more.test(
                page.stream()
                    .map(object -> object.key())
                    .filter(key -> !key.endsWith("/")) // no markers of directories
                    .map(key -> key.substring(prefix.length()))
                    .filter(name -> !S3Lock.isOf(except, name))
                    .toList()));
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

  @Override
  public void deleteFiles(Predicate<String> unwanted) {
    list(
        "",
        names -> {
          delete(names.stream().filter(unwanted).toList());
          return true;
        });
  }

  @Override
  public void forEachFile(Consumer<String> action) {
    list(
        "",
        names -> {
          names.forEach(action);
          return true;
        });
  }

  private void delete(List<String> names) {
    try {
      objects.delete(names.stream().map(name -> prefix + name).toList());
    } catch (IOException e) {
      throw IoFailures.ofWrite("delete the files of " + describe(""), e);
    }
  }

  @Override
  public void close() {
    bucket.close();
  }
}
