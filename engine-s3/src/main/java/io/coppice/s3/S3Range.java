package io.coppice.s3;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import software.amazon.awssdk.core.ResponseInputStream;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.GetObjectResponse;

/** A range whose attempts go on where the last broke. One that was given up writes no more. */
final class S3Range {
  private static final int CHUNK_BYTES = 128 << 10;
  private static final int PRECONDITION_FAILED = 412;

  /** Null for any version. */
  private final String tag;

  private final S3Object object;
  private final long endOffset;
  private final ByteBuffer target;
  private Object attempt = this;

  /**
   * Fills a buffer from an offset on.
   *
   * @param tag of the only version that may be read, or null
   */
  static void read(S3Object object, String tag, long offset, ByteBuffer target) {
    if (!target.hasRemaining()) {
      return;
    }
    S3Range range = new S3Range(object, tag, offset, target);
    try {
      object.bucket().read(range::fetch);
    } catch (SdkException e) {
      throw S3Object.status(e) == PRECONDITION_FAILED
          ? EngineException.of(
              ErrorCode.S3_ERROR,
              "can't read %s: it was replaced during the read; run the statement again",
              object.url())
          : object.failed("read", e);
    } finally {
      range.end();
    }
  }

  private S3Range(S3Object object, String tag, long offset, ByteBuffer target) {
    this.tag = tag;
    this.object = object;
    this.endOffset = offset + target.remaining();
    this.target = target;
  }

  private synchronized void end() {
    attempt = null;
  }

  private synchronized int begin(Object own) {
    attempt = attempt == null ? null : own;
    return attempt == null ? 0 : target.remaining();
  }

  @SuppressWarnings("ReferenceEquality")
  private synchronized void put(Object own, byte[] bytes, int count) throws IOException {
    if (attempt != own) {
      throw new IOException("the request was given up");
    }
    target.put(bytes, 0, count);
  }

  private boolean fetch(S3Client s3) {
    Object own = new Object();
    int wanted = begin(own);
    if (wanted == 0) {
      return true;
    }
    String range = (endOffset - wanted) + "-" + (endOffset - 1);
    ResponseInputStream<GetObjectResponse> body =
        s3.getObject(
            get ->
                get.bucket(object.bucket().name())
                    .key(object.key())
                    .ifMatch(tag)
                    .range("bytes=" + range));
    try {
      Long length = body.response().contentLength();
      String answered = body.response().contentRange();
      if (length == null || (answered == null && endOffset != wanted)) {
        throw new IOException("the reply does not say which bytes it has");
      }
      if (length != wanted || (answered != null && !answered.contains(" " + range))) {
        body.abort();
        throw EngineException.of(
            ErrorCode.S3_ERROR,
            "can't read %s: asked for the bytes %s, and got %s bytes (%s); check that the store and any proxy support range requests",
            object.url(),
            range,
            length,
            answered);
      }
      byte[] chunk = new byte[Math.min(CHUNK_BYTES, wanted)];
      for (int left = wanted; left > 0; ) {
        int count = body.read(chunk, 0, Math.min(chunk.length, left));
        if (count < 0) {
          throw new EOFException("the reply ended " + left + " bytes early");
        }
        put(own, chunk, count);
        left -= count;
      }
      body.close();
      return true;
    } catch (IOException e) {
      body.abort();
      throw SdkClientException.create(e.getMessage(), e);
    }
  }
}
