package io.coppice.s3;

import io.coppice.backup.store.FileStore;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.backup.store.S3Provider;
import io.coppice.backup.store.S3Retries;
import io.coppice.base.bytes.Heap;
import io.coppice.base.object.BucketFiles;
import io.coppice.base.object.ObjectStore;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;

/**
 * Opens S3 URLs. No profile, environment variable or instance metadata is consulted for keys,
 * unless the endpoint names that provider.
 */
public final class AwsS3Provider implements S3Provider {
  private static final Pattern LOOPBACK = Pattern.compile("localhost|127\\.[0-9.]+|\\[::1]");

  @Override
  public FileStore open(S3Endpoint endpoint) {
    return open(endpoint, S3Retries.DEFAULT);
  }

  @Override
  public FileStore open(S3Endpoint endpoint, S3Retries retries) {
    return open(endpoint, retries, Heap.budgetBytes() / 4);
  }

  /** With a limit on the heap that the parts of uploads take. */
  static FileStore open(S3Endpoint endpoint, S3Retries retries, long heapBytes) {
    S3Address address = S3Address.of(endpoint.url());
    return new S3Store(
        bucket(endpoint, address, retries),
        address.server() + "/" + address.bucket(),
        address.directory(),
        heapBytes);
  }

  @Override
  public ObjectStore objects(S3Endpoint endpoint, S3Retries retries) {
    return objects(endpoint, retries, PartMemory.ofDisks(), S3Objects.COPY_PART_BYTES);
  }

  static ObjectStore objects(
      S3Endpoint endpoint, S3Retries retries, PartMemory memory, long copyPartBytes) {
    S3Address address = S3Address.of(endpoint.url());
    return new S3Objects(
        bucket(endpoint, address, retries),
        address.server() + "/" + address.bucket(),
        memory,
        copyPartBytes);
  }

  @Override
  public BucketFiles files(S3Endpoint endpoint, S3Retries retries) {
    S3Address address = S3Address.of(endpoint.url());
    return new S3Files(
        bucket(endpoint, address, retries), address.server() + "/" + address.bucket());
  }

  @Override
  public String keyPrefix(S3Endpoint endpoint) {
    String directory = S3Address.of(endpoint.url()).directory();
    return directory.isEmpty() || directory.endsWith("/") ? directory : directory + "/";
  }

  @Override
  public Runnable prepareKeys(ObjectStore store, S3Endpoint endpoint) {
    S3Keys.check(endpoint);
    S3Bucket bucket = ((S3Objects) store).bucket();
    return () -> bucket.reconfigure(endpoint);
  }

  private static S3Bucket bucket(S3Endpoint endpoint, S3Address address, S3Retries retries) {
    S3Keys.check(endpoint);
    return new S3Bucket(
        endpoint,
        address,
        new S3Requests(http(Optional.of(address.server()), retries.idleTimeout()), retries));
  }

  /**
   * Connections to a server, or to one that the SDK chooses. Those to this machine pass by any
   * proxy. So do those to a name with an underscore, which the SDK cannot compare with a proxy's
   * exceptions.
   */
  static SdkHttpClient http(Optional<URI> server, Duration idleTimeout) {
    boolean proxy =
        server
            .filter(one -> one.getHost() == null || LOOPBACK.matcher(one.getHost()).matches())
            .isEmpty();
    return UrlConnectionHttpClient.builder()
        .connectionTimeout(Duration.ofSeconds(5))
        .socketTimeout(idleTimeout)
        .proxyConfiguration(
            settings ->
                settings.useEnvironmentVariablesValues(proxy).useSystemPropertyValues(proxy))
        .build();
  }
}
