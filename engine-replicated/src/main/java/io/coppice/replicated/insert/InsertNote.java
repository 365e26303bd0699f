package io.coppice.replicated.insert;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * Identifies an insert as a whole. Each of its ids stores the hash, so a later insert that finds
 * the id can tell whether it is a retry.
 *
 * @param hash of the rows of all parts. With a token, it is that of their partitions and numbers
 * @param others the hashes that an attempt of the same insert may have stored instead
 * @param ofBlock the note that release 1.0.0 stores for the part's block
 * @param rows of the part, if it has a token. They take the place of the hash's first 9 digits
 */
public record InsertNote(
    long hash, List<Long> others, Optional<BlockNote> ofBlock, OptionalInt rows) {

  /** The form in which an id stores it. */
  public BlockNote stored() {
    return new BlockNote(
        rows.isPresent()
            ? rows.getAsInt() * BlockNote.SHORT_HASHES + Math.floorMod(hash, BlockNote.SHORT_HASHES)
            : hash,
        false);
  }

  /** The {@link #rows} in a stored note. They are right only if the note has an expected hash. */
  public static long rowsIn(BlockNote note) {
    return note.block() / BlockNote.SHORT_HASHES;
  }

  /** Whether the stored note of a token has a hash. */
  public static boolean hasHash(BlockNote ofToken, long hash) {
    return ofToken.block() % BlockNote.SHORT_HASHES == Math.floorMod(hash, BlockNote.SHORT_HASHES);
  }

  /** Whether an attempt of this insert has stored a note. */
  public boolean matches(BlockNote note) {
    return ofBlock.filter(own -> own.matches(note)).isPresent()
        || Stream.concat(Stream.of(hash), others.stream())
            .anyMatch(one -> rows.isPresent() ? hasHash(note, one) : note.hasHash(one));
  }

  /** Whether the text of an id has the note of another insert. */
  public boolean differsFrom(String text) {
    Optional<BlockNote> note = BlockNote.in(text);
    return note.isPresent() && !matches(note.get());
  }
}
