package io.coppice.replicated.log;

import io.coppice.base.check.Check;
import io.coppice.parts.name.PartName;
import java.util.List;
import java.util.stream.Stream;

/** What an entry of the log asks of every replica. Immutable. */
public sealed interface Action {
  /** Its name in system.replication_queue. */
  String type();

  /** The parts that will be there once it is done, and the ranges in which none will. */
  default List<PartName> virtualParts() {
    return List.of();
  }

  /** Have this part, by fetching it or one that covers it. */
  record GetPart(PartName part) implements Action {
    @Override
    public String type() {
      return "GET_PART";
    }

    @Override
    public List<PartName> virtualParts() {
      return List.of(part);
    }
  }

  /** Have this part: from detached/ if one there has this total checksum, else by fetching. */
  record AttachPart(PartName part, String checksum) implements Action {
    @Override
    public String type() {
      return "ATTACH_PART";
    }

    @Override
    public List<PartName> virtualParts() {
      return List.of(part);
    }
  }

  /**
   * Merge the sources into this part.
   *
   * @param deduplicateBy the columns in which duplicates are equal; empty for all
   * @param mergeType 1 regular, 2 TTL delete, 3 TTL recompress, 4 TTL drop
   * @param patches patch parts that the merge applies
   */
  record MergeParts(
      List<PartName> sources,
      PartName part,
      boolean deduplicate,
      List<String> deduplicateBy,
      boolean cleanup,
      int mergeType,
      List<PartName> patches)
      implements Action {
    public MergeParts {
      sources = List.copyOf(sources);
      deduplicateBy = List.copyOf(deduplicateBy);
      patches = List.copyOf(patches);
      Check.argument(!sources.isEmpty(), "a merge into %s without sources", part);
      Check.argument(1 <= mergeType && mergeType <= 4, "merge type %d", mergeType);
    }

    @Override
    public String type() {
      return "MERGE_PARTS";
    }

    @Override
    public List<PartName> virtualParts() {
      return List.of(part);
    }
  }

  /**
   * Put the source through the mutations up to the one that the new name tells.
   *
   * @param alterVersion the version of the metadata whose ALTER this carries out, or -1
   */
  record MutatePart(PartName source, PartName part, int alterVersion) implements Action {
    @Override
    public String type() {
      return "MUTATE_PART";
    }

    @Override
    public List<PartName> virtualParts() {
      return List.of(part);
    }
  }

  /** Drop or detach the parts that the range covers. */
  record DropRange(PartName range, boolean detach) implements Action {
    /** Whether the name is a real part's. Then it is no virtual part: a merge may cover it. */
    public boolean onePart() {
      return range.level() != PartName.MAX_LEVEL && range.level() != PartName.LEGACY_MAX_LEVEL;
    }

    @Override
    public String type() {
      return onePart() ? "DROP_PART" : "DROP_RANGE";
    }

    @Override
    public List<PartName> virtualParts() {
      return onePart() ? List.of() : List.of(range);
    }
  }

  /** Give a column its default in the parts of the range, which keep their names. */
  record ClearColumn(String column, PartName range) implements Action {
    @Override
    public String type() {
      return "CLEAR_COLUMN";
    }
  }

  /** Remove the files of a skip index from the parts of the range, which keep their names. */
  record ClearIndex(String index, PartName range) implements Action {
    @Override
    public String type() {
      return "CLEAR_INDEX";
    }
  }

  /**
   * Take parts of another table under new names, and drop a range at the same moment. The three
   * lists run side by side.
   */
  record ReplaceRange(
      PartName dropRange,
      String fromDatabase,
      String fromTable,
      List<PartName> sourceParts,
      List<PartName> newParts,
      List<String> checksums,
      int columnsVersion)
      implements Action {
    public ReplaceRange {
      sourceParts = List.copyOf(sourceParts);
      newParts = List.copyOf(newParts);
      checksums = List.copyOf(checksums);
      Check.argument(
          sourceParts.size() == newParts.size() && checksums.size() == newParts.size(),
          "%d source parts and %d checksums for %d new parts",
          sourceParts.size(),
          checksums.size(),
          newParts.size());
    }

    /**
     * Whether the range is meant. ATTACH FROM and MOVE name one of a single block, which is not.
     */
    public boolean drops() {
      return dropRange.minBlock() < dropRange.maxBlock();
    }

    @Override
    public String type() {
      return "REPLACE_RANGE";
    }

    @Override
    public List<PartName> virtualParts() {
      return drops() ? Stream.concat(newParts.stream(), Stream.of(dropRange)).toList() : newParts;
    }
  }

  /** Take these texts of the znodes columns and metadata as the table's definition. */
  record AlterMetadata(int alterVersion, boolean haveMutation, String columns, String metadata)
      implements Action {
    @Override
    public String type() {
      return "ALTER_METADATA";
    }
  }

  /** Read the znode pinned_part_uuids again. */
  record SyncPinnedPartUuids() implements Action {
    @Override
    public String type() {
      return "SYNC_PINNED_PART_UUIDS";
    }
  }

  /** What cannot be read or carried out here, and why. */
  record Unknown(String type, String why) implements Action {}
}
