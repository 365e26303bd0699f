package io.coppice.s3;

import io.coppice.backup.store.S3Endpoint;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;
import software.amazon.awssdk.services.s3.S3Client;

/** A bucket, and the client that reaches it. */
record S3Bucket(S3Client client, S3Requests requests, String name, S3Endpoint endpoint) {
  /** See {@link S3Requests#send}. */
  <T> T send(Function<S3Client, T> request) {
    return requests.send(() -> request.apply(client));
  }

  /** A text without the keys. Some stores repeat the access key in their errors. */
  String hideKeys(String text) {
    String hidden = text;
    for (String key : List.of(endpoint.secretKey(), endpoint.accessKey())) {
      if (!key.isBlank()) {
        hidden = hidden.replaceAll("(?<!\\w)" + Pattern.quote(key) + "(?!\\w)", "[HIDDEN]");
      }
    }
    return hidden;
  }
}
