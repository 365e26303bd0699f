package io.coppice.replicated.insert;

import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Says which block of several partitions has brought the rows of a deduplication id. It follows the
 * part's name in the id's znode: an underscore, the version 1, a digit for {@code whole}, and 16
 * for {@code block}. Other programs read that as a mutation, so their DROP PARTITION removes the
 * id.
 *
 * @param block a hash of the block, or of its partitions if it has a token
 * @param whole whether a view has got the block whole, and cannot tell its partitions apart
 */
public record BlockNote(long block, boolean whole) {
  private static final Pattern TEXT = Pattern.compile("_1([01])([0-9]{16})$");
  private static final long HASHES = 10_000_000_000_000_000L;

  public BlockNote {
    block = Math.floorMod(block, HASHES);
  }

  /** The note in the text of an id's znode. */
  public static Optional<BlockNote> in(String text) {
    return TEXT.matcher(text)
        .results()
        .findFirst()
        .map(found -> new BlockNote(Long.parseLong(found.group(2)), found.group(1).equals("1")));
  }

  /** The part's name in the text of an id's znode. */
  public static String partIn(String text) {
    return TEXT.matcher(text).replaceFirst("");
  }

  /** Whether rows that come with both notes would count twice in a view. */
  public static boolean conflict(Optional<BlockNote> one, Optional<BlockNote> other) {
    return !one.map(BlockNote::block).equals(other.map(BlockNote::block))
        && Stream.concat(one.stream(), other.stream()).anyMatch(BlockNote::whole);
  }

  String text() {
    return "_" + ((whole ? 11 : 10) * HASHES + block);
  }
}
