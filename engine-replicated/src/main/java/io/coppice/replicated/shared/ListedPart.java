package io.coppice.replicated.shared;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.name.PartName;
import java.util.Locale;

/**
 * One entry of the {@link PartList}. Its znode is called {@code state.manifest.family.part}, with
 * both ids in base 36, so that one listing tells all of them at one moment.
 *
 * @param manifest the id of the object that is its {@link Manifest}
 * @param family equal for all entries that may have objects in common
 */
public record ListedPart(State state, long manifest, long family, PartName part) {
  /** An entry only moves to later states. */
  public enum State {
    ACTIVE,
    DETACHED,
    /** Replaced or dropped. It gets no new hold, and no new part takes its objects. */
    RETIRED
  }

  /** Reads the name of a znode. */
  public static ListedPart parse(String node) {
    String[] fields = node.split("\\.", 4);
    try {
      return new ListedPart(
          State.valueOf(fields[0].toUpperCase(Locale.ROOT)),
          Long.parseLong(fields[1], ObjectKeys.RADIX),
          Long.parseLong(fields[2], ObjectKeys.RADIX),
          PartName.parse(fields[3]));
    } catch (IllegalArgumentException | IndexOutOfBoundsException | EngineException e) {
      throw new EngineException(
          ErrorCode.INCORRECT_DATA,
          "'"
              + node
              + "' in the part list of a shared table is malformed: the list is damaged, or a"
              + " newer release wrote it; if other replicas run a newer release, upgrade this"
              + " server",
          e);
    }
  }

  /** The name of its znode. */
  public String node() {
    return String.join(
        ".",
        state.name().toLowerCase(Locale.ROOT),
        Long.toString(manifest, ObjectKeys.RADIX),
        Long.toString(family, ObjectKeys.RADIX),
        part.text());
  }

  public ListedPart in(State later) {
    return new ListedPart(later, manifest, family, part);
  }
}
