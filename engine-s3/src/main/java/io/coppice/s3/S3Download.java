package io.coppice.s3;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.NoSuchFileException;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/**
 * Reads an object, and continues at the same byte when a connection breaks. Confined to one thread.
 */
final class S3Download implements ReadableByteChannel {
  private static final int CHUNK_BYTES = 1 << 16;

  private final S3Object object;
  private final long sizeBytes;
  private final String version;
  private final byte[] chunk;
  private ResponseInputStream<GetObjectResponse> body;
  private long position;
  private boolean open = true;

  S3Download(S3Object object) throws NoSuchFileException {
    this.object = object;
    body = get(GetObjectRequest.builder());
    sizeBytes = body.response().contentLength();
    version = body.response().eTag();
    chunk = new byte[(int) Math.min(CHUNK_BYTES, sizeBytes)];
  }

  private ResponseInputStream<GetObjectResponse> get(GetObjectRequest.Builder request)
      throws NoSuchFileException {
    try {
      return object
          .bucket()
          .send(
              s3 -> s3.getObject(request.bucket(object.bucket().name()).key(object.key()).build()));
    } catch (SdkException e) {
      if (S3Object.status(e) == S3Object.NOT_FOUND) {
        throw new NoSuchFileException(object.url());
      }
      throw object.failed("read", e);
    }
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    if (position == sizeBytes) {
      return -1;
    }
    for (int failures = 1; ; failures++) {
      try {
        int count = body.read(chunk, 0, Math.min(chunk.length, target.remaining()));
        if (count < 0) {
          throw new EOFException("the connection ended at byte " + position);
        }
        target.put(chunk, 0, count);
        position += count;
        return count;
      } catch (IOException | SdkException e) {
        body.abort();
        if (!object.bucket().requests().awaitRetry(failures)) {
          throw object.failed("read", e);
        }
        body = get(GetObjectRequest.builder().range("bytes=" + position + "-").ifMatch(version));
      }
    }
  }

  @Override
  public boolean isOpen() {
    return open;
  }

  @Override
  public void close() throws IOException {
    open = false;
    if (position < sizeBytes) {
      body.abort(); // closing would read the rest
    } else {
      body.close();
    }
  }
}
