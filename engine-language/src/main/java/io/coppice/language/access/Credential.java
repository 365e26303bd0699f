package io.coppice.language.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * One way to log in.
 *
 * @param secret a password, or its hash in hexadecimal
 * @param salt what was appended to the password before SHA-256
 * @param validUntil a time as written, if it expires
 */
public record Credential(Kind kind, String secret, String salt, Optional<String> validUntil) {
  public static final Credential NONE = of(Kind.NO_PASSWORD, "");

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  /** Every HTTP request logs in, and finding an algorithm costs more than hashing a password. */
  private static final ThreadLocal<Map<String, MessageDigest>> DIGESTS =
      ThreadLocal.withInitial(HashMap::new);

  /** What the secret is. */
  public enum Kind {
    NO_PASSWORD("no_password", "no_password"),
    /** A password in the clear, whatever method was asked for. It is never stored. */
    PASSWORD("sha256_password", "sha256_password"),
    SHA256("sha256_hash", "sha256_password"),
    DOUBLE_SHA1("double_sha1_hash", "double_sha1_password");

    private final String written;
    private final String shown;

    Kind(String written, String shown) {
      this.written = written;
      this.shown = shown;
    }

    /** The method's name in {@code system.users}. */
    public String shown() {
      return shown;
    }
  }

  public Credential {
    int digits = kind == Kind.SHA256 ? 64 : kind == Kind.DOUBLE_SHA1 ? 40 : 0;
    if (digits > 0 && !secret.matches("\\p{XDigit}{" + digits + "}")) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the password hash for %s is invalid: expected %s hexadecimal digits",
          kind.written,
          digits);
    }
  }

  public static Credential of(Kind kind, String secret) {
    return new Credential(kind, secret, "", Optional.empty());
  }

  public Credential until(Optional<String> time) {
    return new Credential(kind, secret, salt, time);
  }

  /** The same with a password salted and hashed, as ClickHouse does it. */
  public Credential hashed(RandomGenerator random) {
    if (kind != Kind.PASSWORD) {
      return this;
    }
    byte[] bytes = new byte[32];
    random.nextBytes(bytes);
    String fresh = HEX.formatHex(bytes);
    return new Credential(
        Kind.SHA256,
        HEX.formatHex(digest("SHA-256", ByteText.bytes(secret + fresh))),
        fresh,
        validUntil);
  }

  /** Whether a password is this one. The time does not depend on where they differ. */
  public boolean matches(String password) {
    byte[] given = ByteText.bytes(password + salt);
    return switch (kind) {
      case NO_PASSWORD -> true;
      case PASSWORD -> MessageDigest.isEqual(given, ByteText.bytes(secret));
      case SHA256 -> MessageDigest.isEqual(digest("SHA-256", given), HEX.parseHex(secret));
      case DOUBLE_SHA1 ->
          MessageDigest.isEqual(digest("SHA-1", digest("SHA-1", given)), HEX.parseHex(secret));
    };
  }

  private static byte[] digest(String algorithm, byte[] bytes) {
    return DIGESTS.get().computeIfAbsent(algorithm, Credential::newDigest).digest(bytes);
  }

  private static MessageDigest newDigest(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JVM has " + algorithm, e);
    }
  }

  String text(boolean withSecret) {
    String method =
        !withSecret || kind == Kind.NO_PASSWORD
            ? kind.shown
            : kind.written
                + " BY "
                + Identifiers.quoteString(secret)
                + (salt.isEmpty() ? "" : " SALT " + Identifiers.quoteString(salt));
    return method
        + validUntil.map(time -> " VALID UNTIL " + Identifiers.quoteString(time)).orElse("");
  }

  @Override
  public String toString() {
    return text(false);
  }
}
