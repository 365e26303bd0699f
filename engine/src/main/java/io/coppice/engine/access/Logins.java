package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.Credential;
import java.net.InetAddress;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Whether a password, from an address, is a user's. Stateless. */
public final class Logins {
  private static final Pattern TIME =
      Pattern.compile(
          "(\\d{4}-\\d\\d-\\d\\d)(?:[ T](\\d\\d:\\d\\d(?::\\d\\d)?))? ?(?:UTC|Z|([+-]\\d\\d(?::?\\d\\d)?))?");

  private Logins() {}

  /** The time of VALID UNTIL, in UTC unless it has an offset; empty for {@code infinity}. */
  public static Optional<Instant> expiry(String text) {
    if (text.equalsIgnoreCase("infinity")) {
      return Optional.empty();
    }
    Matcher parts = TIME.matcher(text);
    String problem = "expected 'YYYY-MM-DD hh:mm:ss' or 'infinity'";
    try {
      if (parts.matches()) {
        return Optional.of(
            LocalDateTime.parse(parts.group(1) + "T" + Objects.toString(parts.group(2), "00:00"))
                .toInstant(ZoneOffset.of(Objects.toString(parts.group(3), "Z"))));
      }
    } catch (DateTimeException e) {
      problem = e.getMessage();
    }
    throw EngineException.of(ErrorCode.BAD_ARGUMENTS, "VALID UNTIL '%s': %s", text, problem);
  }

  /** Why a login fails, for the log; empty if it does not. */
  public static Optional<String> refusal(
      Entity user, String password, InetAddress from, Instant now) {
    if (user.hosts().stream().noneMatch(pattern -> Hosts.admits(pattern, from))) {
      return Optional.of("not allowed from this address");
    }
    String why = "wrong password";
    for (Credential method : user.methods()) {
      if (method.matches(password)) {
        if (method.validUntil().flatMap(Logins::expiry).filter(now::isAfter).isEmpty()) {
          return Optional.empty();
        }
        why = "the password has expired";
      }
    }
    return Optional.of(why);
  }
}
