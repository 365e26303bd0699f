package io.coppice.backup.store;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.BucketFiles;
import io.coppice.base.object.ObjectStore;
import java.util.ServiceLoader;

/** Opens prefixes in S3. {@link java.util.ServiceLoader} finds the one in {@code engine-s3}. */
public interface S3Provider {
  /**
   * The provider on the class path.
   *
   * @param user what needs it, for the message
   * @throws EngineException SUPPORT_IS_DISABLED if there is none
   */
  static S3Provider load(String user) {
    return ServiceLoader.load(S3Provider.class, S3Provider.class.getClassLoader())
        .findFirst()
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.SUPPORT_IS_DISABLED,
                    "%s needs io.coppice:engine-s3 on the class path",
                    user));
  }

  /** The objects below the endpoint's URL. The caller closes the result. */
  FileStore open(S3Endpoint endpoint);

  /** As {@link #open(S3Endpoint)}, with a statement's settings for requests that fail. */
  default FileStore open(S3Endpoint endpoint, S3Retries retries) {
    return open(endpoint);
  }

  /**
   * The whole bucket of the endpoint's URL, for object disks. It makes no request yet. The caller
   * closes the result.
   */
  default ObjectStore objects(S3Endpoint endpoint, S3Retries retries) {
    throw noDisks(endpoint);
  }

  /**
   * The whole bucket of the endpoint's URL, for the table function {@code s3}. It makes no request
   * yet. The caller closes the result.
   */
  @Internal
  default BucketFiles files(S3Endpoint endpoint, S3Retries retries) {
    throw noDisks(endpoint);
  }

  /**
   * Checks other keys, and another region, for a result of {@link #objects}.
   *
   * @param endpoint with the URL that the store has
   * @return a step that cannot fail, after which requests use them
   */
  default Runnable prepareKeys(ObjectStore store, S3Endpoint endpoint) {
    throw EngineException.of(
        ErrorCode.INVALID_CONFIG_PARAMETER,
        "the S3 keys of %s cannot be changed while the server runs; restart it to apply"
            + " the change",
        endpoint);
  }

  /** What follows the bucket in the endpoint's URL: nothing, or a path that ends with a slash. */
  default String keyPrefix(S3Endpoint endpoint) {
    throw noDisks(endpoint);
  }

  private EngineException noDisks(S3Endpoint endpoint) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "can't use %s as a disk: %s only stores backups; use the S3 provider of"
            + " io.coppice:engine-s3 for disks",
        endpoint,
        getClass().getName());
  }
}
