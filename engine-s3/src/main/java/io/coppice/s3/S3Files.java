package io.coppice.s3;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.BucketFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;

/** A bucket as the table function {@code s3} reads and writes it. Thread-safe. */
final class S3Files implements BucketFiles {
  private static final int CHUNK_BYTES = 1 << 20;

  private final S3Bucket bucket;
  private final String address;

  S3Files(S3Bucket bucket, String address) {
    this.bucket = bucket;
    this.address = address;
  }

  private S3Object object(String key) {
    return new S3Object(bucket, key, describe(key));
  }

  @Override
  public String name() {
    return bucket.name();
  }

  @Override
  public String describe(String key) {
    return address + "/" + key;
  }

  private Entry entry(String key, Long sizeBytes, Instant modified, String tag) {
    if (sizeBytes == null || sizeBytes < 0) {
      throw EngineException.of(
          ErrorCode.S3_ERROR,
          "can't read %s: the store does not tell its size; check that the URL is that of an S3 bucket, and that no proxy removes Content-Length",
          describe(key));
    }
    return new Entry(key, sizeBytes, modified == null ? 0 : modified.toEpochMilli(), tag);
  }

  @Override
  public Optional<Entry> find(String key) {
    S3Requests.checkCancellation();
    return object(key)
        .head()
        .map(head -> entry(key, head.contentLength(), head.lastModified(), head.eTag()));
  }

  @Override
  public void list(String prefix, Consumer<Entry> each) {
    list(prefix, null, each, page -> true);
  }

  @Override
  public boolean listStart(String prefix, Consumer<Entry> each) {
    return list(prefix, null, each, page -> !Boolean.TRUE.equals(page.isTruncated()));
  }

  @Override
  public void listShallow(String prefix, Consumer<Entry> each, Consumer<String> folders) {
    list(
        prefix,
        "/",
        each,
        page -> {
          page.commonPrefixes().stream()
              .map(CommonPrefix::prefix)
              .filter(one -> one.startsWith(prefix))
              .forEach(folders);
          return true;
        });
  }

  /** XML cannot hold every key, so the store escapes them, and the client decodes them. */
  private boolean list(
      String prefix,
      String delimiter,
      Consumer<Entry> each,
      Predicate<ListObjectsV2Response> more) {
    S3Requests.checkCancellation();
    return bucket.pages(
        object(prefix),
        request -> request.delimiter(delimiter).encodingType("url"),
        page -> {
          page.contents()
              .forEach(
                  one -> each.accept(entry(one.key(), one.size(), one.lastModified(), one.eTag())));
          S3Requests.checkCancellation();
          return more.test(page);
        });
  }

  @Override
  public void read(Entry entry, long offset, ByteBuffer target) {
    S3Range.read(object(entry.key()), entry.tag(), offset, target);
  }

  @Override
  public void write(String key, Path content, boolean replace) throws IOException {
    S3Upload.Mode mode = replace ? S3Upload.Mode.REPLACE : S3Upload.Mode.EXCLUSIVE;
    try (InputStream in = Files.newInputStream(content);
        S3Upload upload =
            new S3Upload(object(key), Files.size(content), PartMemory.ofDisks(), mode)) {
      for (byte[] chunk = in.readNBytes(CHUNK_BYTES);
          chunk.length > 0;
          chunk = in.readNBytes(CHUNK_BYTES)) {
        upload.write(ByteBuffer.wrap(chunk));
      }
      S3Requests.checkCancellation();
      upload.finish();
    }
  }

  @Override
  public void delete(String key) {
    object(key).delete();
  }

  @Override
  public void close() {
    bucket.close();
  }
}
