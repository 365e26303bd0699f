package io.coppice.backup.store;

/** Opens prefixes in S3. {@link java.util.ServiceLoader} finds the one in {@code engine-s3}. */
public interface S3Provider {
  /** The objects below the endpoint's URL. The caller closes the result. */
  FileStore open(S3Endpoint endpoint);

  /** As {@link #open(S3Endpoint)}, with a statement's settings for requests that fail. */
  default FileStore open(S3Endpoint endpoint, S3Retries retries) {
    return open(endpoint);
  }
}
