package io.coppice.backup.store;

/**
 * The URLs that start with a prefix, and the keys for them.
 *
 * @param accessKey empty for anonymous access
 * @param region empty to take it from an AWS host name, or else {@code us-east-1}
 */
public record S3Endpoint(String url, String accessKey, String secretKey, String region) {
  /** Whether a URL is this one or lies below it. */
  public boolean covers(String other) {
    return (other + "/").startsWith(url.endsWith("/") ? url : url + "/");
  }

  /** The same keys for another URL. */
  public S3Endpoint at(String other) {
    return new S3Endpoint(other, accessKey, secretKey, region);
  }

  /** Without the keys. */
  @Override
  public String toString() {
    return url;
  }
}
