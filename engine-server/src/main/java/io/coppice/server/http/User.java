package io.coppice.server.http;

import io.coppice.server.admission.Account;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.Map;

/**
 * Somebody who may send statements.
 *
 * @param passwordHash SHA-256, in hexadecimal
 * @param local whether only from this machine
 * @param settings that statements begin with; {@code readonly} among them allows queries alone
 */
public record User(String name, String passwordHash, boolean local, Map<String, String> settings)
    implements Account {
  public User {
    settings = Map.copyOf(settings);
  }

  /** The hash of a password. */
  public static String hash(String password) {
    try {
      return HexFormat.of()
          .formatHex(
              MessageDigest.getInstance("SHA-256")
                  .digest(password.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has SHA-256", e);
    }
  }

  @Override
  public boolean admits(String password, InetAddress from) {
    return MessageDigest.isEqual(
            HexFormat.of().parseHex(hash(password)), HexFormat.of().parseHex(passwordHash))
        && (!local || from.isLoopbackAddress());
  }

  @Override
  public String toString() {
    return name;
  }
}
