package io.coppice.cli.options;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Option;

/** The disk {@code s3}, without a configuration file. */
public final class S3Options {
  public static final String DISK = "s3";
  private static final String KEY = "storage_configuration/disks/" + DISK + "/";
  private static final int FILE_BYTES = 1 << 16;

  @Option(
      names = "--s3-endpoint",
      paramLabel = "URL",
      description = "Defines the disk 's3' at a URL such as https://host/bucket/prefix/.")
  public String endpoint;

  @Option(
      names = "--s3-access-key",
      paramLabel = "KEY",
      description = "Default: the variable AWS_ACCESS_KEY_ID.")
  public String accessKey;

  @Option(
      names = "--s3-secret-key",
      paramLabel = "SECRET",
      description = "Other users of the machine can see it. Default: AWS_SECRET_ACCESS_KEY.")
  public String secretKey;

  @Option(
      names = "--s3-keys-file",
      paramLabel = "FILE",
      description =
          "A file with the access key, the secret key and any session token, one on each line.")
  public Path keysFile;

  @Option(
      names = "--s3-credentials",
      paramLabel = "PROVIDER",
      description =
          "Takes the keys from environment, profile, web_identity, container or instance.")
  public String provider;

  Map<String, String> variables = System.getenv();

  /** Whether any of the options was given. */
  public boolean given() {
    return endpoint != null
        || accessKey != null
        || secretKey != null
        || keysFile != null
        || provider != null;
  }

  /**
   * A configuration with the disk, if there is one.
   *
   * @param folder below the endpoint: empty, or a name with a slash after it
   */
  public ServerConfig addedTo(ServerConfig config, String folder) throws IOException {
    if (!given()) {
      return config;
    }
    if (endpoint == null) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS, "S3 keys were given without an endpoint; add --s3-endpoint");
    }
    ServerConfig disk =
        config
            .with(KEY + "type", "s3")
            .with(KEY + "endpoint", endpoint + (endpoint.endsWith("/") ? "" : "/") + folder);
    if (provider != null) {
      if (accessKey != null || secretKey != null || keysFile != null) {
        throw new EngineException(
            ErrorCode.BAD_ARGUMENTS,
            "S3 keys and --s3-credentials exclude each other; give one of them");
      }
      return disk.with(KEY + "credentials_provider", provider);
    }
    List<String> keys = keys();
    disk =
        disk.with(KEY + "access_key_id", keys.get(0)).with(KEY + "secret_access_key", keys.get(1));
    return keys.size() > 2 ? disk.with(KEY + "session_token", keys.get(2)) : disk;
  }

  /** The access key, the secret key and any session token. Anonymous access has empty keys. */
  private List<String> keys() throws IOException {
    if (keysFile != null) {
      if (accessKey != null || secretKey != null) {
        throw new EngineException(
            ErrorCode.BAD_ARGUMENTS,
            "the S3 keys are given twice; give them either as options or in --s3-keys-file");
      }
      try (InputStream in = Files.newInputStream(keysFile)) {
        List<String> lines =
            new String(in.readNBytes(FILE_BYTES), StandardCharsets.UTF_8)
                .strip()
                .lines()
                .map(String::strip)
                .toList();
        if (lines.size() != 2 && lines.size() != 3) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "%s has %d lines, expected the access key and the secret key, and for temporary keys their session token",
              keysFile,
              lines.size());
        }
        return lines;
      }
    }
    String access = orVariable(accessKey, "AWS_ACCESS_KEY_ID");
    String secret = orVariable(secretKey, "AWS_SECRET_ACCESS_KEY");
    if (access.isEmpty() != secret.isEmpty()) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS, "S3 needs both an access key and a secret key, or neither");
    }
    // The variable's token belongs to the variable's keys.
    String token = accessKey == null ? orVariable(null, "AWS_SESSION_TOKEN") : "";
    return access.isEmpty() || token.isEmpty()
        ? List.of(access, secret)
        : List.of(access, secret, token);
  }

  private String orVariable(String option, String name) {
    return option != null ? option : variables.getOrDefault(name, "");
  }
}
