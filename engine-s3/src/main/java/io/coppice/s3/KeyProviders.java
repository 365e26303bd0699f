package io.coppice.s3;

import io.coppice.backup.store.S3Credentials;
import io.coppice.backup.store.S3Endpoint;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider;
import software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.AwsProfileRegionProvider;
import software.amazon.awssdk.regions.providers.AwsRegionProviderChain;
import software.amazon.awssdk.regions.providers.SystemSettingsRegionProvider;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.StsClientBuilder;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;
import software.amazon.awssdk.utils.Lazy;
import software.amazon.awssdk.utils.SdkAutoCloseable;
import software.amazon.awssdk.utils.SystemSetting;

/**
 * Builds the SDK's provider for an endpoint. It is always a single one: in the SDK's default chain,
 * a provider that fails hands over to the next, which has another identity. Stateless.
 */
final class KeyProviders {
  private static final Duration TOKEN_SERVICE_TIMEOUT = Duration.ofSeconds(10);

  private KeyProviders() {}

  /**
   * The provider of an endpoint's keys.
   *
   * @param owned gets what the caller has to close afterwards
   */
  static AwsCredentialsProvider open(S3Endpoint endpoint, List<SdkAutoCloseable> owned) {
    S3Credentials source = endpoint.credentials().orElse(null);
    if (source instanceof S3Credentials.Environment) {
      return open(
          ofEnvironment(endpoint, SystemSetting::getStringValue, KeyProviders::hasDefaultProfile),
          owned);
    } else if (source instanceof S3Credentials.Profile profile) {
      return own(profile(profile), owned);
    } else if (source instanceof S3Credentials.WebIdentity identity) {
      return own(
          StsWebIdentityTokenFileCredentialsProvider.builder()
              .stsClient(tokenService(endpoint, identity.endpoint(), owned))
              .roleArn(orNull(identity.roleArn()))
              .webIdentityTokenFile(
                  identity.tokenFile().isEmpty() ? null : Path.of(identity.tokenFile()))
              .build(),
          owned);
    } else if (source instanceof S3Credentials.ContainerRole container) {
      return own(
          ContainerCredentialsProvider.builder().endpoint(orNull(container.endpoint())).build(),
          owned);
    } else if (source instanceof S3Credentials.InstanceRole instance) {
      return own(
          InstanceProfileCredentialsProvider.builder()
              .endpoint(orNull(instance.endpoint()))
              .profileFile(noProfiles())
              .build(),
          owned);
    }
    return given(endpoint);
  }

  /** For the SDK's builders, which would otherwise read the files in {@code ~/.aws}. */
  static ProfileFile noProfiles() {
    return ProfileFile.aggregator().build();
  }

  private static <T extends SdkAutoCloseable> T own(T resource, List<SdkAutoCloseable> owned) {
    owned.add(0, resource);
    return resource;
  }

  private static String orNull(String text) {
    return text.isEmpty() ? null : text;
  }

  private static AwsCredentialsProvider given(S3Endpoint endpoint) {
    if (endpoint.accessKey().isBlank() || endpoint.secretKey().isBlank()) {
      return AnonymousCredentialsProvider.create();
    }
    return StaticCredentialsProvider.create(
        endpoint.sessionToken().isEmpty()
            ? AwsBasicCredentials.create(endpoint.accessKey(), endpoint.secretKey())
            : AwsSessionCredentials.create(
                endpoint.accessKey(), endpoint.secretKey(), endpoint.sessionToken()));
  }

  private static ProfileCredentialsProvider profile(S3Credentials.Profile profile) {
    ProfileFileSupplier file =
        profile.file().isEmpty()
            ? ProfileFileSupplier.defaultSupplier()
            : ProfileFileSupplier.reloadWhenModified(
                Path.of(profile.file()), ProfileFile.Type.CREDENTIALS);
    String name =
        profile.name().isEmpty()
            ? ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow()
            : profile.name();
    Lazy<Boolean> hasRegion = new Lazy<>(KeyProviders::processHasRegion);
    return ProfileCredentialsProvider.builder()
        .profileName(name)
        .profileFile(() -> requireRegions(file.get(), name, hasRegion::getValue))
        .build();
  }

  private static boolean processHasRegion() {
    try {
      return new AwsRegionProviderChain(
                  new SystemSettingsRegionProvider(), new AwsProfileRegionProvider())
              .getRegion()
          != null;
    } catch (SdkClientException none) {
      return false;
    }
  }

  /**
   * Refuses a profile that assumes a role without a region, which the SDK would then ask the
   * instance metadata service for. It ignores the region of a profile with a web identity.
   */
  static ProfileFile requireRegions(
      ProfileFile file, String name, BooleanSupplier processHasRegion) {
    Set<String> seen = new HashSet<>();
    for (String next = name; next != null && seen.add(next); ) {
      Map<String, String> properties = file.profile(next).map(Profile::properties).orElse(Map.of());
      if (!properties.containsKey("role_arn") || processHasRegion.getAsBoolean()) {
        break;
      }
      boolean ofWebIdentity = properties.containsKey("web_identity_token_file");
      if (ofWebIdentity || !properties.containsKey("region")) {
        throw new IllegalArgumentException(
            "profile %s assumes a role, and needs the variable AWS_REGION%s"
                .formatted(next, ofWebIdentity ? "" : " or a region of its own"));
      }
      next = properties.get("source_profile");
    }
    return file;
  }

  /** A client with a region of its own, so that the SDK does not ask the instance for one. */
  private static StsClient tokenService(
      S3Endpoint endpoint, String url, List<SdkAutoCloseable> owned) {
    Optional<URI> server = Optional.ofNullable(orNull(url)).map(URI::create);
    String region =
        SdkSystemSetting.AWS_REGION
            .getStringValue()
            .filter(name -> !name.isBlank())
            .orElseGet(() -> S3Address.of(endpoint.url()).regionOf(endpoint));
    StsClientBuilder client =
        StsClient.builder()
            .httpClient(own(AwsS3Provider.http(server, TOKEN_SERVICE_TIMEOUT), owned))
            .region(Region.of(region))
            .defaultsMode(DefaultsMode.STANDARD)
            .credentialsProvider(AnonymousCredentialsProvider.create())
            .overrideConfiguration(settings -> settings.defaultProfileFile(noProfiles()));
    server.ifPresent(client::endpointOverride);
    return own(client.build(), owned);
  }

  /** A default profile often has only a region, and is then no source of keys. */
  private static boolean hasDefaultProfile() {
    return ProfileFile.defaultProfileFile().profile("default").stream()
        .flatMap(profile -> profile.properties().keySet().stream())
        .anyMatch(name -> name.matches("aws_access_key_id|role_arn|credential_process|sso_.*"));
  }

  /** An endpoint with the keys or the provider that an environment names, in the SDK's order. */
  static S3Endpoint ofEnvironment(
      S3Endpoint endpoint,
      Function<SystemSetting, Optional<String>> environment,
      BooleanSupplier hasDefaultProfile) {
    Function<SystemSetting, String> value = name -> environment.apply(name).orElse("").strip();
    String accessKey = value.apply(SdkSystemSetting.AWS_ACCESS_KEY_ID);
    String secretKey = value.apply(SdkSystemSetting.AWS_SECRET_ACCESS_KEY);
    if (accessKey.isEmpty() != secretKey.isEmpty()) {
      throw new IllegalArgumentException(
          "only one of AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY is set; set both or neither");
    } else if (!accessKey.isEmpty()) {
      return new S3Endpoint(endpoint.url(), accessKey, secretKey, endpoint.region())
          .withSessionToken(value.apply(SdkSystemSetting.AWS_SESSION_TOKEN));
    }
    String profile = value.apply(ProfileFileSystemSetting.AWS_PROFILE);
    S3Credentials source;
    String tokenFile = value.apply(SdkSystemSetting.AWS_WEB_IDENTITY_TOKEN_FILE);
    if (!tokenFile.isEmpty()) {
      source =
          new S3Credentials.WebIdentity(value.apply(SdkSystemSetting.AWS_ROLE_ARN), tokenFile, "");
    } else if (!profile.matches("|default") || hasDefaultProfile.getAsBoolean()) {
      source = new S3Credentials.Profile(profile, "");
    } else if (!value.apply(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_RELATIVE_URI).isEmpty()
        || !value.apply(SdkSystemSetting.AWS_CONTAINER_CREDENTIALS_FULL_URI).isEmpty()) {
      source = new S3Credentials.ContainerRole("");
    } else {
      source =
          new S3Credentials.InstanceRole(
              value
                  .apply(SdkSystemSetting.AWS_EC2_METADATA_SERVICE_ENDPOINT)
                  .replaceFirst("/$", ""));
    }
    return new S3Endpoint(endpoint.url(), "", "", endpoint.region(), "", Optional.of(source));
  }
}
