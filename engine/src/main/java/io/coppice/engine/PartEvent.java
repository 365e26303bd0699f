package io.coppice.engine;

import io.coppice.base.error.EngineException;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Something that happened to a part of a table: a row of {@code system.part_log}.
 *
 * @param atMillis since 1970
 * @param path of the part
 */
public record PartEvent(
    Kind kind,
    long atMillis,
    TableName table,
    UUID tableUuid,
    PartName part,
    boolean compact,
    String path,
    long rows,
    long bytes,
    Optional<Merge> merge,
    String disk,
    Optional<Move> move,
    long uncompressedBytes,
    String queryId) {
  /** An event without the size before compression, and without the id of a server's statement. */
  public PartEvent(
      Kind kind,
      long atMillis,
      TableName table,
      UUID tableUuid,
      PartName part,
      boolean compact,
      String path,
      long rows,
      long bytes,
      Optional<Merge> merge,
      String disk,
      Optional<Move> move) {
    this(
        kind, atMillis, table, tableUuid, part, compact, path, rows, bytes, merge, disk, move, 0,
        "");
  }

  /** An event of a part in the data directory. */
  public PartEvent(
      Kind kind,
      long atMillis,
      TableName table,
      UUID tableUuid,
      PartName part,
      boolean compact,
      String path,
      long rows,
      long bytes,
      Optional<Merge> merge) {
    this(
        kind,
        atMillis,
        table,
        tableUuid,
        part,
        compact,
        path,
        rows,
        bytes,
        merge,
        DiskConfig.DEFAULT,
        Optional.empty());
  }

  /**
   * What there is to say of a move to another disk.
   *
   * @param failure why the part has stayed where it was
   */
  public record Move(long durationMillis, Optional<EngineException> failure) {}

  /**
   * What there is to say of a merge.
   *
   * @param reason why it was done, as ClickHouse names it
   * @param algorithm Horizontal or Vertical
   * @param sources in the order of their blocks
   * @param rowsRead of them
   * @param failure why it failed; then there is no part
   */
  public record Merge(
      String reason,
      String algorithm,
      List<PartName> sources,
      long durationMillis,
      long rowsRead,
      Optional<EngineException> failure,
      long bytesRead,
      long peakMemoryBytes) {
    /** Without sizes. */
    public Merge(
        String reason,
        String algorithm,
        List<PartName> sources,
        long durationMillis,
        long rowsRead,
        Optional<EngineException> failure) {
      this(reason, algorithm, sources, durationMillis, rowsRead, failure, 0, 0);
    }
  }

  /** What happened. */
  public enum Kind {
    /** An insert wrote it, or it was attached. */
    NEW_PART("NewPart"),
    /** Its files are deleted, or it was detached. */
    REMOVE_PART("RemovePart"),
    /** An ALTER wrote it. */
    MUTATE_PART("MutatePart"),
    /** A merge wrote it. */
    MERGE_PARTS("MergeParts"),
    /** It went to another disk. */
    MOVE_PART("MovePart");

    private final String text;

    Kind(String text) {
      this.text = text;
    }

    /** ClickHouse's name. */
    public String text() {
      return text;
    }
  }
}
