package io.coppice.replicated.insert;

import io.coppice.base.hash.SipHash;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Says which insert or block has brought the rows of a deduplication id. It follows the part's name
 * in the id's znode: an underscore, the version 1, a digit for {@code whole}, and 16 for {@code
 * block}. Other programs read that as a mutation, so their DROP PARTITION removes the id.
 *
 * <p>Version 2 has a digit (0 and 1 as {@code whole}, 2 without a note), the last 7 digits of
 * {@code block}, and an alias of 9 digits. Views know the rows by the alias instead of the part's
 * name. A transaction writes an odd one, because it learns the name only at its commit.
 *
 * @param block the hash of an {@link InsertNote}. For a whole block, and in release 1.0.0, it is a
 *     hash of the block, or of its partitions if it has a token
 * @param whole whether a view has got the block whole, and cannot tell its partitions apart
 * @param alias of a part of a whole block. In a znode it is even: the block's number plus a hash of
 *     the partition. A part that replaces a dropped one gets the same, so the views know that they
 *     have the block
 * @param withRows for a new block with a token, a hash of its partitions and their numbers of rows.
 *     An id may store it in the place of {@code block}
 */
public record BlockNote(long block, boolean whole, OptionalLong alias, OptionalLong withRows) {
  private static final Pattern TEXT =
      Pattern.compile("_(?:1([01])([0-9]{16})|2([012])([0-9]{7})([0-9]{9}))$");
  static final long SHORT_HASHES = 10_000_000L;
  private static final long ALIASES = 1_000_000_000L;
  private static final long HASHES = 10_000_000_000_000_000L;

  public BlockNote {
    block = Math.floorMod(block, HASHES);
  }

  public BlockNote(long block, boolean whole) {
    this(block, whole, OptionalLong.empty(), OptionalLong.empty());
  }

  /** An {@link #alias} from a text that no other insert has. */
  public static long aliasOf(String unique) {
    return Math.floorMod(SipHash.hash128(unique.getBytes(StandardCharsets.UTF_8)).low(), ALIASES)
        & ~1L;
  }

  /** Adds to an alias, within its digits. */
  public static long shifted(long alias, long offset) {
    return offset == 0 ? alias : Math.floorMod(alias + offset, ALIASES);
  }

  public BlockNote withAlias(long number) {
    return new BlockNote(block, whole, OptionalLong.of(number), withRows);
  }

  /** This with the hash that includes the numbers of rows, if it has one. */
  public BlockNote countingRows() {
    return new BlockNote(withRows.orElse(block), whole, alias, OptionalLong.empty());
  }

  /** Whether a stored note is of the same block as this one. */
  public boolean matches(BlockNote stored) {
    return stored.hasHash(block) || withRows.stream().anyMatch(stored::hasHash);
  }

  /** What views know the rows of a new part by. */
  public String holder(String part) {
    return holderIn(part + text());
  }

  /** The note in the text of an id's znode. */
  public static Optional<BlockNote> in(String text) {
    return TEXT.matcher(text)
        .results()
        .findFirst()
        .flatMap(
            found -> {
              int at = found.group(1) == null ? 3 : 1;
              return found.group(at).equals("2")
                  ? Optional.empty()
                  : Optional.of(
                      new BlockNote(
                          Long.parseLong(found.group(at + 1)),
                          found.group(at).equals("1"),
                          Stream.ofNullable(found.group(5))
                              .mapToLong(Long::parseLong)
                              .filter(alias -> alias % 2 == 0)
                              .findAny(),
                          OptionalLong.empty()));
            });
  }

  /** What views know the rows by, in the text of an id's znode. */
  public static String holderIn(String text) {
    return TEXT.matcher(text)
        .results()
        .findFirst()
        .map(found -> found.group(5))
        .map(alias -> "transaction-" + alias)
        .orElseGet(() -> partIn(text));
  }

  /** What follows the part's name in the ids of a transaction. */
  public static String textOfTransaction(Optional<BlockNote> note, String unique) {
    return textWithAlias(note, aliasOf(unique) + 1);
  }

  private static String textWithAlias(Optional<BlockNote> note, long alias) {
    long kind = note.map(one -> one.whole ? 21 : 20).orElse(22);
    long hash = note.map(one -> one.block % SHORT_HASHES).orElse(0L);
    return "_" + (kind * HASHES + hash * ALIASES + alias);
  }

  /** The part's name in the text of an id's znode. */
  public static String partIn(String text) {
    return TEXT.matcher(text).replaceFirst("");
  }

  /** Whether this is the note of a hash. A transaction stores only its last digits. */
  public boolean hasHash(long hash) {
    return Math.floorMod(hash, block < SHORT_HASHES ? SHORT_HASHES : HASHES) == block;
  }

  /** Whether rows that come with both notes would count twice in a view. */
  public static boolean conflict(Optional<BlockNote> own, Optional<BlockNote> stored) {
    return own.flatMap(note -> stored.filter(note::matches)).isEmpty()
        && Stream.concat(own.stream(), stored.stream()).anyMatch(BlockNote::whole);
  }

  String text() {
    return alias.isPresent()
        ? textWithAlias(Optional.of(this), alias.getAsLong())
        : "_" + ((whole ? 11 : 10) * HASHES + block);
  }
}
