package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.HostPattern;
import io.coppice.parts.expression.Regex;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Whether an address is one that a user may connect from. Stateless. */
final class Hosts {
  private static final Pattern SUBNET =
      Pattern.compile(
          "((?:(?:25[0-5]|2[0-4][0-9]|1?[0-9]?[0-9])(?:\\.(?=[0-9])|(?=/|$))){4}|[\\p{XDigit}]*:[\\p{XDigit}:.]+)(?:/([0-9]{1,3}))?");
  private static final int MAPPED_BITS = 96;

  private Hosts() {}

  /** Refuses a pattern that is malformed, by BAD_ARGUMENTS. */
  static void check(HostPattern pattern) {
    if (pattern.kind() == HostPattern.Kind.IP) {
      inSubnet(pattern.value(), InetAddress.getLoopbackAddress());
    } else if (pattern.kind() == HostPattern.Kind.REGEXP) {
      Regex.of(pattern.value());
    }
  }

  /** Only names and patterns with letters ask the DNS. */
  static boolean admits(HostPattern pattern, InetAddress from) {
    String value = pattern.value();
    return switch (pattern.kind()) {
      case ANY -> true;
      case LOCAL -> from.isLoopbackAddress();
      case IP -> inSubnet(value, from);
      case NAME -> value.equals("localhost") ? from.isLoopbackAddress() : resolvesTo(value, from);
      case REGEXP -> Regex.of("^(?:" + value + ")$").isFoundIn(name(from));
      case LIKE ->
          value.matches("[0-9.]+/[0-9]+")
              ? inSubnet(value, from)
              : Regex.of(like(value))
                  .isFoundIn(value.matches("[0-9.%_]*|.*:.*") ? from.getHostAddress() : name(from));
    };
  }

  private static String like(String pattern) {
    return "^" + pattern.replaceAll("[^\\w%]", "\\\\$0").replace("%", ".*").replace('_', '.') + "$";
  }

  /** The JDK accepts the name of an address only if that name leads back to it. */
  private static String name(InetAddress from) {
    return from.isLoopbackAddress() ? "localhost" : from.getCanonicalHostName();
  }

  private static boolean resolvesTo(String name, InetAddress from) {
    try {
      return List.of(InetAddress.getAllByName(name)).contains(from);
    } catch (UnknownHostException e) {
      return false;
    }
  }

  private static boolean inSubnet(String subnet, InetAddress from) {
    Matcher parts = SUBNET.matcher(subnet);
    try {
      if (parts.matches()) {
        int skipped = parts.group(1).contains(":") ? 0 : MAPPED_BITS;
        int free = parts.group(2) == null ? 0 : 128 - skipped - Integer.parseInt(parts.group(2));
        if (free >= 0) {
          // In brackets it is never taken for a name.
          InetAddress own =
              InetAddress.getByName(skipped == 0 ? "[" + parts.group(1) + "]" : parts.group(1));
          return number(own).shiftRight(free).equals(number(from).shiftRight(free));
        }
      }
    } catch (UnknownHostException e) {
      throw new EngineException(ErrorCode.BAD_ARGUMENTS, "HOST IP: " + e.getMessage(), e);
    }
    throw EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "HOST IP '%s': expected an address, or a subnet such as 10.0.0.0/8",
        subnet);
  }

  /** An address as IPv6. */
  private static BigInteger number(InetAddress address) {
    byte[] bytes = address.getAddress();
    BigInteger value = new BigInteger(1, bytes);
    return bytes.length == 4 ? value.or(BigInteger.valueOf(0xffffL << 32)) : value;
  }
}
