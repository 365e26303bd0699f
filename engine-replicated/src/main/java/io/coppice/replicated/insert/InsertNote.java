package io.coppice.replicated.insert;

import java.util.List;
import java.util.Optional;

/**
 * Identifies an insert as a whole. Each of its ids stores the hash, so a later insert that finds
 * the id can tell whether it is a retry.
 *
 * @param hash of the rows of all parts. With a token, it is that of their partitions and numbers
 * @param others the hashes that an attempt of the same insert may have stored instead
 * @param ofBlock the note that release 1.0.0 stores for the part's block
 */
public record InsertNote(long hash, List<Long> others, Optional<BlockNote> ofBlock) {

  /** The form in which an id stores it. */
  public BlockNote stored() {
    return new BlockNote(hash, false);
  }

  /** Whether an attempt of this insert has stored a note. */
  public boolean matches(BlockNote note) {
    return note.hasHash(hash)
        || ofBlock.filter(own -> note.hasHash(own.block())).isPresent()
        || others.stream().anyMatch(note::hasHash);
  }

  /** Whether the text of an id has the note of another insert. */
  public boolean differsFrom(String text) {
    Optional<BlockNote> note = BlockNote.in(text);
    return note.isPresent() && !matches(note.get());
  }
}
