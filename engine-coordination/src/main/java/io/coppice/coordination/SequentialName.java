package io.coppice.coordination;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

/** The number that the coordinator appends to the name of a sequential node. */
public final class SequentialName {
  /** ZooKeeper pads to the width of an int32, so that names sort as text. */
  private static final int DIGITS = 10;

  private SequentialName() {}

  /**
   * The number that a name or path ends with.
   *
   * @throws EngineException UNEXPECTED_ZOOKEEPER_ERROR if it does not end with ten digits
   */
  public static long number(String nameOrPath) {
    long number = 0;
    for (int i = nameOrPath.length() - DIGITS; i < nameOrPath.length(); i++) {
      if (i < 0 || nameOrPath.charAt(i) < '0' || nameOrPath.charAt(i) > '9') {
        throw EngineException.of(
            ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
            "the name of the znode '%s' does not end with ten digits, as that of a"
                + " sequential node must; check whether another program has created it in"
                + " ZooKeeper",
            nameOrPath);
      }
      number = 10 * number + (nameOrPath.charAt(i) - '0');
    }
    return number;
  }

  /** A number, 0 or more, as it stands in a name. */
  public static String text(long number) {
    Check.argument(number >= 0, "the sequence number %s is negative", number);
    String digits = Long.toString(number);
    return "0".repeat(Math.max(0, DIGITS - digits.length())) + digits;
  }
}
