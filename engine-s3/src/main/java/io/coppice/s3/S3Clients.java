package io.coppice.s3;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.object.UrlAuthority;
import java.net.URI;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** The SDK's client of one bucket, which is replaced when the region changes. Thread-safe. */
final class S3Clients {
  private static final System.Logger LOG = System.getLogger(S3Clients.class.getName());
  private static final Set<Integer> WRONG_REGION = Set.of(301, 307, 400);
  private static final String REGION = "[A-Za-z0-9_-]{1,64}";
  private static final Pattern IN_ERROR =
      Pattern.compile("(?:<Region>|expecting (?:'|&apos;|&#39;))(" + REGION + ")[<'&]");

  private final S3Address address;
  private final SdkHttpClient http;
  private final S3Keys keys;
  private final RequestCounts counts = new RequestCounts();

  @GuardedBy("this")
  private String configuredRegion;

  private volatile Target target;

  /** A client, where it sends requests, and the region for which it signs them. */
  record Target(URI server, String region, S3Client client) {}

  S3Clients(S3Endpoint endpoint, S3Address address, SdkHttpClient http) {
    this.address = address;
    this.http = http;
    this.keys = new S3Keys(endpoint);
    this.configuredRegion = endpoint.region();
    this.target = open(address.server(), address.regionOf(endpoint));
  }

  Target target() {
    return target;
  }

  RequestCounts counts() {
    return counts;
  }

  S3Keys keys() {
    return keys;
  }

  /** Takes the keys and the region of another endpoint with the same URL. */
  synchronized void reconfigure(S3Endpoint next) {
    keys.replace(next);
    if (!next.region().equals(configuredRegion)) {
      configuredRegion = next.region();
      switchTo(address.server(), address.regionOf(next));
    }
  }

  /** The bucket's region, if a refusal names it. */
  static Optional<String> regionIn(S3Exception refusal) {
    AwsErrorDetails details = refusal.awsErrorDetails();
    if (details == null || !WRONG_REGION.contains(refusal.statusCode())) {
      return Optional.empty();
    }
    Matcher body =
        IN_ERROR.matcher(
            details.rawResponse() == null ? "" : details.rawResponse().asString(ISO_8859_1));
    return Optional.ofNullable(details.sdkHttpResponse())
        .flatMap(response -> response.firstMatchingHeader("x-amz-bucket-region"))
        .filter(region -> region.matches(REGION))
        .or(() -> body.find() ? Optional.of(body.group(1)) : Optional.empty());
  }

  /** Sends later requests to the region that the store has named. */
  synchronized void follow(String region) {
    URI server = address.serverIn(region);
    if (!region.equals(target.region()) || !server.equals(target.server())) {
      LOG.log(
          System.Logger.Level.INFO,
          "the bucket {0} is in the region {1}, at {2}",
          address.bucket(),
          region,
          server);
      switchTo(server, region);
    }
  }

  /** Requests of the old client go on, because it owns neither the connections nor the keys. */
  private synchronized void switchTo(URI server, String region) {
    Target old = target;
    target = open(server, region);
    old.client().close();
  }

  /**
   * The SDK takes no endpoint with an underscore, so each request gets that host before it is
   * signed.
   */
  private record RealHost(UrlAuthority server) implements ExecutionInterceptor {
    URI endpoint(String scheme) {
      return URI.create(scheme + "://" + new UrlAuthority(null, "unused.invalid", server.port()));
    }

    @Override
    public SdkHttpRequest modifyHttpRequest(
        Context.ModifyHttpRequest context, ExecutionAttributes attributes) {
      return context.httpRequest().copy(request -> request.host(server.host()));
    }
  }

  private Target open(URI server, String region) {
    Optional<RealHost> real =
        UrlAuthority.of(server).filter(any -> server.getHost() == null).map(RealHost::new);
    return new Target(
        server,
        region,
        S3Client.builder()
            .httpClient(http)
            .endpointOverride(real.map(host -> host.endpoint(server.getScheme())).orElse(server))
            // Asking for leave to send a body costs a round trip.
            .serviceConfiguration(s3 -> s3.expectContinueThresholdInBytes(1L << 20))
            .forcePathStyle(address.pathStyle())
            .region(Region.of(region))
            .defaultsMode(DefaultsMode.STANDARD)
            .credentialsProvider(keys)
            // Many stores refuse the SDK's trailing checksums. Uploads have a Content-MD5 instead.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .addPlugin(LegacyMd5Plugin.create()) // some stores demand it of DeleteObjects too
            .overrideConfiguration(
                settings ->
                    settings
                        .applyMutation(all -> real.ifPresent(all::addExecutionInterceptor))
                        .addExecutionInterceptor(counts)
                        .defaultProfileFile(KeyProviders.noProfiles())
                        .retryStrategy(AwsRetryStrategy.doNotRetry())) // S3Requests repeats them
            .build());
  }

  void close() {
    target.client().close();
    keys.release();
  }
}
