package io.coppice.coordination;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.List;
import java.util.Optional;

/** What every {@link Coordinator} checks before it sends. */
public final class Requests {
  private Requests() {}

  /** Whether ZooKeeper takes this for a path: absolute, of real names, in printable characters. */
  public static boolean isPath(String path) {
    if (!path.startsWith("/")) {
      return false;
    }
    int nameFrom = 1;
    for (int i = 1; i <= path.length() && path.length() > 1; i++) {
      char c = i < path.length() ? path.charAt(i) : '/';
      if (c == '/') {
        if (path.regionMatches(nameFrom, "..", 0, i - nameFrom)) { // nothing, one dot or two
          return false;
        }
        nameFrom = i + 1;
      } else if (Character.isISOControl(c) || c >= 0xd800 && c <= 0xf8ff || c >= 0xfff0) {
        return false;
      }
    }
    return true;
  }

  /** The refusal of a transaction in which something is not a path. */
  public static Optional<MultiResult> malformed(List<Op> ops) {
    for (int i = 0; i < ops.size(); i++) {
      Op op = ops.get(i);
      if (!isPath(op.kind().sequential() ? op.path() + "0" : op.path())) {
        return Optional.of(new MultiResult.Refused(i, MultiResult.Reason.BAD_ARGUMENTS));
      }
    }
    return Optional.empty();
  }

  /** Throws BAD_ARGUMENTS if a read asks for something that is not a path. */
  public static void checkPaths(List<Read> reads) {
    for (Read read : reads) {
      if (!isPath(read.path())) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "can't read '%s' from ZooKeeper: expected a path such as /a/b",
            read.path());
      }
    }
  }

  /** Throws KEEPER_EXCEPTION if a transaction is so large that a server would hang up. */
  public static void checkSizes(List<List<Op>> transactions, int limitBytes) {
    for (List<Op> ops : transactions) {
      long sizeBytes = 0;
      for (Op op : ops) {
        sizeBytes += op.sizeBytes();
      }
      if (sizeBytes > limitBytes) {
        throw EngineException.of(
            ErrorCode.KEEPER_EXCEPTION,
            "a ZooKeeper transaction of %d operations, beginning with %s, has %d bytes, but"
                + " the limit is %d; change less in one statement, or raise both jute.maxbuffer on"
                + " ZooKeeper and max_request_size in this server's ZooKeeper settings",
            ops.size(),
            ops.get(0),
            sizeBytes,
            limitBytes);
      }
    }
  }
}
