package io.coppice.keeper.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Who a client is, or whom an ACL entry grants something: a scheme and an id in that scheme. */
public record Identity(String scheme, String id) {
  /** Everybody. */
  public static final Identity ANYONE = new Identity("world", "anyone");

  /** The client that no ACL restricts. */
  public static final Identity SUPER = new Identity("super", "");

  private static final Pattern IPV4 = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");
  private static final Pattern IPV6 = Pattern.compile("[0-9a-fA-F]{0,4}(:[0-9a-fA-F]{0,4}){2,7}");

  /** The identity that {@code user:password} proves. */
  public static Identity ofDigest(byte[] credentials) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-1").digest(credentials);
      String user = new String(credentials, UTF_8).split(":", 2)[0];
      return new Identity("digest", user + ":" + Base64.getEncoder().encodeToString(hash));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has SHA-1", e);
    }
  }

  static Identity read(PacketReader in) {
    return new Identity(in.string(), in.string());
  }

  void write(PacketWriter out) {
    out.string(scheme).string(id);
  }

  /** Whether an ACL may name it. */
  public boolean isGrantable() {
    return switch (scheme) {
      case "world" -> equals(ANYONE);
      case "digest" -> id.split(":").length == 2;
      case "ip" -> prefixBits() >= 0;
      default -> false;
    };
  }

  /** Whether an ACL entry of this identity applies to {@code client}. */
  boolean covers(Identity client) {
    if (!scheme.equals("ip") || !client.scheme.equals("ip")) {
      return equals(client);
    }
    byte[] network = address();
    byte[] address = client.address();
    int bits = prefixBits();
    if (bits < 0 || network.length != address.length) {
      return false;
    }
    for (int bit = 0; bit < bits; bit++) {
      if (((network[bit / 8] ^ address[bit / 8]) & 0x80 >> bit % 8) != 0) {
        return false;
      }
    }
    return true;
  }

  /** The length of the network prefix in {@code address[/bits]}; -1 if the id is not that. */
  private int prefixBits() {
    int most = address().length * 8;
    String[] parts = id.split("/", 2);
    int bits =
        parts.length == 1 ? most : parts[1].matches("\\d{1,3}") ? Integer.parseInt(parts[1]) : -1;
    return most > 0 && bits <= most ? bits : -1;
  }

  /** Empty unless the id begins with a literal address. Names are never resolved. */
  private byte[] address() {
    String text = id.split("/", 2)[0];
    if (IPV4.matcher(text).matches()) {
      int[] numbers = Stream.of(text.split("\\.")).mapToInt(Integer::parseInt).toArray();
      return IntStream.of(numbers).anyMatch(number -> number > 255)
          ? new byte[0]
          : new byte[] {(byte) numbers[0], (byte) numbers[1], (byte) numbers[2], (byte) numbers[3]};
    }
    try {
      // In brackets the text is parsed as a literal or refused.
      return IPV6.matcher(text).matches()
          ? InetAddress.getAllByName("[" + text + "]")[0].getAddress()
          : new byte[0];
    } catch (UnknownHostException e) {
      return new byte[0];
    }
  }
}
