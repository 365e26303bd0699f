package io.coppice.s3;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Optional;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * An object, and the errors of requests about it.
 *
 * @param url for messages
 */
record S3Object(S3Client client, String bucket, String key, String url) {
  static final int NOT_FOUND = 404;

  /** Its metadata; empty if it does not exist. */
  Optional<HeadObjectResponse> head() {
    try {
      return Optional.of(client.headObject(head -> head.bucket(bucket).key(key)));
    } catch (SdkException e) {
      if (status(e) == NOT_FOUND) {
        return Optional.empty();
      }
      throw failed("find", e);
    }
  }

  /** The HTTP status of an error; 0 if there was no answer. */
  static int status(SdkException e) {
    return e instanceof S3Exception answer ? answer.statusCode() : 0;
  }

  EngineException failed(String verb, Exception cause) {
    return new EngineException(
        ErrorCode.S3_ERROR, "can't %s %s: %s".formatted(verb, url, cause.getMessage()), cause);
  }
}
