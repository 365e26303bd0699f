package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;

/** Keys for TLS. */
public final class Keys {
  private Keys() {}

  /** Makes a store, with the password "secret", whose key for 127.0.0.1 is signed by itself. */
  public static SSLContext make(Path file) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-keystore",
                file.toString()));
    command.addAll(
        List.of(
            "-genkeypair -keyalg EC -dname CN=replica -ext san=ip:127.0.0.1 -storepass secret"
                .split(" ")));
    assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    return ServerConfig.NONE.with("tls/key_store", file).with("tls/password", "secret").tls();
  }
}
