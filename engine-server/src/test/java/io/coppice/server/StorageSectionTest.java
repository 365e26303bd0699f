package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.store.S3Credentials;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.error.EngineException;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The configuration's {@code storage_configuration}. */
class StorageSectionTest {
  private static final String URL = "endpoint: 'http://127.0.0.1:1/b/'";
  private static final String S3 =
      URL + ", access_key_id: made-up-key, secret_access_key: made-up-secret";

  @TempDir Path directory;

  private StorageConfig read(String section) throws IOException {
    Path file = directory.resolve("config.yaml");
    return StorageSection.read(
        ServerConfig.read(Files.writeString(file, "storage_configuration: {" + section + "}")));
  }

  @Test
  void volumesKeepTheOrderOfTheFileUnlessTheyHavePriorities() throws IOException {
    StorageConfig storage =
        read(
            "policies: {p: {move_factor: 0.25, volumes: {z: {disk: [a, b], max_data_part_size_bytes: 1.5Ki},"
                + " a: {disk: c, prefer_not_to_merge: true, perform_ttl_move_on_insert: 0},"
                + " m: {disk: d, volume_priority: 1, load_balancing: least_used}}}}");
    assertThat(storage.policies())
        .containsExactly(
            StoragePolicy.of(
                    "p",
                    Volume.of("m", "d").withBalancing(Volume.Balancing.LEAST_USED),
                    Volume.of("z", "a", "b").withMaxPartBytes(1536),
                    Volume.of("a", "c").withPreferNotToMerge(true).withMoveOnInsert(false))
                .withMoveFactor(0.25));
  }

  @Test
  void disksAreReadAndShowNoKeys() throws IOException {
    StorageConfig storage =
        read(
            "disks: {default: {keep_free_space_bytes: 2M}, far: {type: object_storage, object_storage_type: s3,"
                + " metadata_type: local, skip_access_check: true, s3_retry_attempts: 3, "
                + S3
                + "}}");
    assertThat(storage.keepFreeBytes()).isEqualTo(2_000_000);
    DiskConfig.S3 far = (DiskConfig.S3) storage.disks().get(0);
    assertThat(far.retries()).contains(3L);
    assertThat(far.endpoint().secretKey()).isEqualTo("made-up-secret");
    assertThat(storage.toString()).contains("127.0.0.1").doesNotContain("made-up");
  }

  private S3Endpoint endpoint(String keys) throws IOException {
    return ((DiskConfig.S3) read("disks: {d: {type: s3, " + keys + "}}").disks().get(0)).endpoint();
  }

  /** No disk is opened, so no provider is asked. */
  @Test
  void aProviderOfKeysIsUsedOnlyIfItIsConfigured() throws IOException {
    String environment = ", use_environment_credentials: true";
    assertThat(endpoint(URL).credentials()).isEmpty();
    assertThat(endpoint(S3 + environment).credentials()).isEmpty();
    assertThat(endpoint(S3 + ", session_token: t").sessionToken()).isEqualTo("t");
    assertThat(endpoint(URL + environment).credentials()).contains(new S3Credentials.Environment());
    String provider = URL + ", credentials_provider: ";
    assertThat(endpoint(provider + "profile, profile: p, profile_file: /f").credentials())
        .contains(new S3Credentials.Profile("p", "/f"));
    String mock = ", credentials_endpoint: 'http://127.0.0.1:1/'";
    assertThat(endpoint(provider + "instance" + mock).credentials())
        .contains(new S3Credentials.InstanceRole("http://127.0.0.1:1"));
    String role = "web_identity, role_arn: r, web_identity_token_file: /t";
    assertThat(endpoint(provider + role + mock).credentials())
        .contains(new S3Credentials.WebIdentity("r", "/t", "http://127.0.0.1:1"));
    assertThat(endpoint(provider + "container" + mock).credentials())
        .contains(new S3Credentials.ContainerRole("http://127.0.0.1:1"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "disks: {d: {type: encrypted, key: made-up-secret}}|disks/d/type is 'encrypted'",
        "disks: {d: {type: s3_plain_rewritable, S3}}|s3_plain_rewritable",
        "disks: {d: {type: s3, metadata_type: plain, S3}}|metadata_type",
        "disks: {d: {type: object_storage, S3}}|object_storage_type",
        "disks: {d: {type: s3, credentials_provider: instance, S3}}|cannot be used with",
        "disks: {d: {type: s3, URL, credentials_provider: vault}}|environment, profile",
        "disks: {d: {type: s3, URL, session_token: made-up-token}}|needs access_key_id",
        "disks: {d: {type: s3, URL, profile: tables}}|with a matching credentials_provider",
        "disks: {d: {type: s3, URL, credentials_provider: instance, credentials_endpoint: a}}|a URL",
        "disks: {d: {type: s3, server_side_encryption_kms_key_id: made-up-secret, S3}}|kms_key_id",
        "disks: {d: {type: s3, endpoint: 'http://me:made-up-secret@127.0.0.1:1/b/'}}|endpoint",
        "disks: {d: {type: s3, endpoint: 'http://127.0.0.1:1/b/{replica}/'}}|macros",
        "disks: {d: {path: relative/}}|an absolute path",
        "disks: {d: {path: /d, keep_free_space_bytes: 99999999999T}}|a number of bytes",
        "disks: {d: {type: cache, disk: e, path: /c}}|max_size",
        "disks: {default: {path: /d}}|disks/default/path",
        "disks: {../d: {path: /d}}|not supported",
        "disks: {a-b: {path: /d}}|letters, digits",
        "policies: {p: {volumes: {v: {disk: a, disk: b}}}}|a key twice",
        "policies: {p: {volumes: {v: {disk: a}, w: {disk: a}}}}|the disk a twice",
        "policies: {p: {volumes: {v: {prefer_not_to_merge: 1}}}}|has no disk",
        "policies: {p: {move_factor: 0.5}}|has no volume",
        "policies: {p: {move_factor: 2, volumes: {v: {disk: a}}}}|from 0 to 1",
        "policies: {p: {volumes: {v: {disk: a, volume_priority: 2}, w: {disk: b}}}}|priorit",
        "policies: {p: {volumes: {v: {disk: a, raid_type: RAID1}}}}|raid_type"
      })
  void whatWouldNotBeHonouredIsRefusedByNameWithoutSecrets(String section, String message) {
    assertThatThrownBy(() -> read(section.replace("S3", S3).replace("URL", URL)))
        .isInstanceOf(EngineException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("made-up");
  }
}
