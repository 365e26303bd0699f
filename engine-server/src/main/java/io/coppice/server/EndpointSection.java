package io.coppice.server;

import io.coppice.backup.store.S3Credentials;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Reads the URL and the keys of an S3 disk, or of an entry of {@code s3}. Stateless. */
final class EndpointSection {
  private static final String PROVIDER = "credentials_provider";
  private static final String PROVIDER_URL = "credentials_endpoint";
  private static final List<String> OF_PROVIDERS =
      List.of("profile", "profile_file", "role_arn", "web_identity_token_file", PROVIDER_URL);

  /** The keys that say how requests are signed. They can change while a disk is open. */
  static final String ACCESS_KEYS =
      "access_key_id|secret_access_key|session_token|region|use_environment_credentials|"
          + PROVIDER
          + "|"
          + String.join("|", OF_PROVIDERS);

  static final String KEYS = "endpoint|" + ACCESS_KEYS;

  private EndpointSection() {}

  /**
   * The endpoint whose keys begin with {@code key}.
   *
   * @throws EngineException INVALID_CONFIG_PARAMETER
   */
  static S3Endpoint read(ServerConfig config, String key) {
    UnaryOperator<String> text = name -> config.text(key + name).orElse("");
    String url = text.apply("endpoint");
    if (!url.matches("https?://[^/@]+(/.*)?")) {
      throw config.wrong(key + "endpoint", "a URL such as https://host/bucket/");
    }
    String accessKey = text.apply("access_key_id");
    String secretKey = text.apply("secret_access_key");
    String token = text.apply("session_token");
    if (!token.isEmpty() && (accessKey.isBlank() || secretKey.isBlank())) {
      throw refusal(key + "session_token", "needs access_key_id and secret_access_key");
    }
    String provider = text.apply(PROVIDER);
    boolean given = !(accessKey + secretKey).isEmpty();
    if (given && !provider.isEmpty()) {
      throw refusal(key + PROVIDER, "cannot be used with access_key_id or secret_access_key");
    }
    // As in ClickHouse, keys that are given come before the environment.
    if (config.flag(key + "use_environment_credentials", false) && !given && provider.isEmpty()) {
      provider = "environment";
    }
    return new S3Endpoint(
        url, accessKey, secretKey, text.apply("region"), token, provider(config, key, provider));
  }

  private static Optional<S3Credentials> provider(ServerConfig config, String key, String name) {
    UnaryOperator<String> text = own -> config.text(key + own).orElse("");
    String url = text.apply(PROVIDER_URL).replaceFirst("/$", "");
    if (!url.matches("(https?://[^/@\\s]+)?")) {
      throw config.wrong(key + PROVIDER_URL, "a URL such as https://host:port, without a path");
    }
    List<String> used;
    S3Credentials credentials;
    switch (name) {
      case "", "environment" -> {
        used = List.of();
        credentials = new S3Credentials.Environment();
      }
      case "profile" -> {
        used = List.of("profile", "profile_file");
        credentials = new S3Credentials.Profile(text.apply("profile"), text.apply("profile_file"));
      }
      case "web_identity" -> {
        used = List.of("role_arn", "web_identity_token_file", PROVIDER_URL);
        credentials =
            new S3Credentials.WebIdentity(
                text.apply("role_arn"), text.apply("web_identity_token_file"), url);
      }
      case "container" -> {
        used = List.of(PROVIDER_URL);
        credentials = new S3Credentials.ContainerRole(url);
      }
      case "instance" -> {
        used = List.of(PROVIDER_URL);
        credentials = new S3Credentials.InstanceRole(url);
      }
      default ->
          throw config.wrong(
              key + PROVIDER, "environment, profile, web_identity, container or instance");
    }
    for (String own : OF_PROVIDERS) {
      if (!used.contains(own) && !text.apply(own).isEmpty()) {
        throw refusal(key + own, "is set, but is used only with a matching " + PROVIDER);
      }
    }
    return name.isEmpty() ? Optional.empty() : Optional.of(credentials);
  }

  private static EngineException refusal(String key, String why) {
    return EngineException.of(
        ErrorCode.INVALID_CONFIG_PARAMETER,
        "the configuration's %s %s; docs/operations/object-storage.md has the keys",
        key,
        why);
  }
}
