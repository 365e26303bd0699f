package io.coppice.engine.insert;

import io.coppice.replicated.insert.BlockNote;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * What a table says about a block before its commit.
 *
 * @param hasRows whether it has found some parts of the block
 * @param byFormerIds whether it knows the block by its former ids, or will write these
 * @param isCertain whether the table could look for all ids
 * @param notesMarkWhole whether the notes that it has found would say that a view has got the block
 *     whole. Those of the older kinds of id do not
 * @param conflicts whether it has some parts from another block, and a view would count them again
 * @param ofOthers the places of such parts that views can leave out instead, because a different
 *     insert stored them before the first attempt of this one
 * @param notes of the parts that it has found, by their places. An id may have none
 */
public record EarlierAttempts(
    boolean hasRows,
    boolean byFormerIds,
    boolean isCertain,
    boolean notesMarkWhole,
    boolean conflicts,
    Set<Integer> ofOthers,
    Map<Integer, Optional<BlockNote>> notes) {
  /** The answer of a table that cannot tell. */
  public static final EarlierAttempts UNKNOWN =
      new EarlierAttempts(false, true, false, false, false, Set.of(), Map.of());

  /** Whether a view has got the block only as a whole. */
  public boolean wasWhole() {
    return notes.values().stream().flatMap(Optional::stream).anyMatch(BlockNote::whole);
  }

  /** Whether the targets of views know a whole block by the aliases of its parts. */
  public boolean hasAlias() {
    return notes.values().stream()
        .flatMap(Optional::stream)
        .anyMatch(note -> note.whole() && note.alias().isPresent());
  }

  /**
   * Whether views have got each partition of a block by itself. The table has all its parts, or
   * some from an earlier attempt.
   */
  public boolean wasDivided(List<PartIds> parts) {
    return notesMarkWhole
        && !notes.isEmpty()
        && notes.keySet().stream()
            .allMatch(
                place ->
                    notes
                        .get(place)
                        .filter(note -> !note.whole())
                        .filter(
                            note ->
                                notes.size() == parts.size()
                                    || parts
                                        .get(place)
                                        .insert()
                                        .filter(own -> own.matches(note))
                                        .isPresent())
                        .isPresent());
  }

  /**
   * The number from which all found parts have their aliases, after an earlier attempt of a whole
   * block.
   *
   * @param offsets of each part's alias from that number
   */
  public OptionalLong alias(BlockNote block, List<Long> offsets) {
    List<OptionalLong> aliases =
        notes.keySet().stream()
            .map(
                place ->
                    notes.get(place).stream()
                        .filter(one -> one.whole() && block.matches(one))
                        .flatMapToLong(one -> one.alias().stream())
                        .map(alias -> BlockNote.shifted(alias, -offsets.get(place)))
                        .findAny())
            .distinct()
            .toList();
    return aliases.size() == 1 ? aliases.get(0) : OptionalLong.empty();
  }
}
