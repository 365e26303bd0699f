package io.coppice.cli.options;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.store.S3Credentials;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.server.ServerConfig;
import io.coppice.server.StorageSection;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The keys of the disk {@code s3}. No disk is opened. */
class S3OptionsTest {
  private final S3Options options = new S3Options();

  private S3Endpoint endpoint() throws IOException {
    options.endpoint = "http://127.0.0.1:1/bucket/";
    options.variables =
        Map.of("AWS_ACCESS_KEY_ID", "a", "AWS_SECRET_ACCESS_KEY", "b", "AWS_SESSION_TOKEN", "c");
    DiskConfig disk = StorageSection.read(options.addedTo(ServerConfig.NONE, "")).disks().get(0);
    return ((DiskConfig.S3) disk).endpoint();
  }

  /** Regression: AWS_SESSION_TOKEN was ignored, so S3 refused the keys. */
  @Test
  void aSessionTokenComesFromWhereItsKeysDo(@TempDir Path directory) throws IOException {
    assertThat(endpoint().sessionToken()).isEqualTo("c");
    options.keysFile = Files.write(directory.resolve("keys"), List.of("d", "e", "f".repeat(5000)));
    assertThat(endpoint().sessionToken()).isEqualTo("f".repeat(5000));
    options.keysFile = null;
    options.accessKey = "g";
    options.secretKey = "h";
    assertThat(endpoint().sessionToken()).isEmpty();
  }

  @Test
  void aProviderTakesThePlaceOfKeys() throws IOException {
    options.provider = "profile";
    assertThat(endpoint().credentials()).contains(new S3Credentials.Profile("", ""));
    options.accessKey = "g";
    assertThatThrownBy(this::endpoint).hasMessageContaining("exclude each other");
  }
}
