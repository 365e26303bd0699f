package io.coppice.s3;

import io.coppice.backup.store.FileStore;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.backup.store.S3Provider;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/**
 * Opens S3 URLs. The keys and the region come only from the endpoint: no profile, environment
 * variable or instance metadata is consulted for them.
 */
public final class AwsS3Provider implements S3Provider {
  private static final Pattern URL = Pattern.compile("(https?://)([^/]+)/?(.*)");
  private static final Pattern VIRTUAL_HOST = Pattern.compile("(.+)\\.(s3[.-].+)");
  private static final Pattern AWS_REGION =
      Pattern.compile("s3[.-](?:dualstack\\.)?([a-z]{2}-[a-z-]+-[0-9])\\.amazonaws\\.com.*");
  private static final Pattern LOOPBACK =
      Pattern.compile("(localhost|127\\.[0-9.]+|\\[::1])(:.*)?");
  private static final int MOST_ATTEMPTS = 8;

  @Override
  public FileStore open(S3Endpoint endpoint) {
    Matcher url = URL.matcher(endpoint.url());
    if (!url.matches()) {
      throw notAUrl(endpoint);
    }
    Matcher virtual = VIRTUAL_HOST.matcher(url.group(2));
    boolean inHost = virtual.matches();
    String host = inHost ? virtual.group(2) : url.group(2);
    String[] path = ((inHost ? virtual.group(1) + "/" : "") + url.group(3)).split("/", 2);
    if (path[0].isEmpty()) {
      throw notAUrl(endpoint);
    }
    return new S3Store(
        client(endpoint, url.group(1), host, !inHost),
        endpoint.url(),
        path[0],
        path.length == 1 ? "" : path[1]);
  }

  private static EngineException notAUrl(S3Endpoint endpoint) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS, "%s: expected a URL like https://host/bucket/path", endpoint);
  }

  private static S3Client client(S3Endpoint endpoint, String scheme, String host, boolean inPath) {
    URI server;
    try {
      server = new URI(scheme + host).parseServerAuthority();
    } catch (URISyntaxException e) {
      throw notAUrl(endpoint);
    }
    Matcher aws = AWS_REGION.matcher(host);
    String region =
        !endpoint.region().isEmpty()
            ? endpoint.region()
            : aws.matches() ? aws.group(1) : "us-east-1";
    boolean proxy = !LOOPBACK.matcher(host).matches();
    return S3Client.builder()
        .httpClientBuilder(
            UrlConnectionHttpClient.builder()
                .connectionTimeout(Duration.ofSeconds(5))
                .socketTimeout(Duration.ofSeconds(60))
                .proxyConfiguration(
                    settings ->
                        settings
                            .useEnvironmentVariablesValues(proxy)
                            .useSystemPropertyValues(proxy)))
        .endpointOverride(server)
        .forcePathStyle(inPath)
        .region(Region.of(region))
        .defaultsMode(DefaultsMode.STANDARD)
        .credentialsProvider(
            endpoint.accessKey().isBlank() || endpoint.secretKey().isBlank()
                ? AnonymousCredentialsProvider.create()
                : StaticCredentialsProvider.create(
                    AwsBasicCredentials.create(endpoint.accessKey(), endpoint.secretKey())))
        // Many stores refuse the SDK's trailing checksums. Each upload has a Content-MD5 instead.
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .overrideConfiguration(
            settings ->
                settings
                    .defaultProfileFile(ProfileFile.aggregator().build())
                    .retryStrategy(
                        AwsRetryStrategy.standardRetryStrategy().toBuilder()
                            .maxAttempts(MOST_ATTEMPTS)
                            .build()))
        .build();
  }
}
