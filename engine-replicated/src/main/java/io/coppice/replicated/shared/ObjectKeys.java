package io.coppice.replicated.shared;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where the objects of one shared table are. A key is the location, the number of the object's
 * writer, a slash, and a counter in base 36. The id of an object has both numbers. The znode says:
 *
 * <pre>
 * format version: 1
 * location: prefix/shared/UUID-TIME/
 * </pre>
 *
 * @param location a prefix of keys that no other table has or will have
 */
public record ObjectKeys(String location) {
  static final int COUNTER_BITS = 40;
  static final int RADIX = 36;
  private static final long MAX_WRITER = Long.MAX_VALUE >>> COUNTER_BITS;
  private static final String HEAD = "format version: 1\nlocation: ";
  private static final Pattern LOCATION = Pattern.compile("(.*/)?shared/[-0-9a-f]{36}-[0-9a-z]+/");
  private static final Pattern NAME = Pattern.compile("([0-9]{1,7})/([0-9a-z]{1,8})");

  /** Checks the location, since everything below it is deleted with the table. */
  public ObjectKeys {
    if (!LOCATION.matcher(location).matches()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the location '%s' that is stored for a shared table is damaged: expected a"
              + " prefix that ends with shared/<UUID>-<suffix>/; check that no other program"
              + " has changed the table's znodes or objects",
          location);
    }
  }

  /** The keys of a location; empty if the text is none. */
  public static Optional<ObjectKeys> ofLocation(String text) {
    return Optional.of(text).filter(LOCATION.asMatchPredicate()).map(ObjectKeys::new);
  }

  /** A new location below the prefix of a disk. */
  public static ObjectKeys create(String keyPrefix, UUID table, long nowMillis) {
    return new ObjectKeys(
        keyPrefix + "shared/" + table + "-" + Long.toUnsignedString(nowMillis, RADIX) + "/");
  }

  /** Reads the text of the znode. */
  public static ObjectKeys parse(String text) {
    if (!text.startsWith(HEAD) || !text.endsWith("\n")) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "the shared table has '%s' in ZooKeeper, expected format version 1; a newer"
              + " release wrote it, so upgrade this server",
          text.lines().findFirst().orElse(""));
    }
    return new ObjectKeys(text.substring(HEAD.length(), text.length() - 1));
  }

  /** The text of the znode. */
  public String text() {
    return HEAD + location + "\n";
  }

  public String key(long id) {
    return location + writer(id) + "/" + Long.toString(id & ((1L << COUNTER_BITS) - 1), RADIX);
  }

  /** The id of an object; empty for a key that this table cannot have written. */
  public OptionalLong id(String key) {
    if (!key.startsWith(location)) {
      return OptionalLong.empty();
    }
    Matcher name = NAME.matcher(key).region(location.length(), key.length());
    if (!name.matches()) {
      return OptionalLong.empty();
    }
    long id = Long.parseLong(name.group(1)) << COUNTER_BITS | Long.parseLong(name.group(2), RADIX);
    return id >= 0 && key(id).equals(key) ? OptionalLong.of(id) : OptionalLong.empty();
  }

  /** The number of the writer that has uploaded an object. */
  public static int writer(long id) {
    return (int) (id >>> COUNTER_BITS);
  }

  /** The id of a writer's first object. The seed keeps keys apart if ZooKeeper is ever set back. */
  static long firstId(int writer, long seed) {
    if (writer > MAX_WRITER) {
      throw EngineException.of(
          ErrorCode.LIMIT_EXCEEDED,
          "the shared table was opened more than %d times; copy its rows into a new table",
          MAX_WRITER);
    }
    return (long) writer << COUNTER_BITS | seed >>> (Long.SIZE - COUNTER_BITS + 1);
  }
}
