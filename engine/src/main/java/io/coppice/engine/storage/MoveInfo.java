package io.coppice.engine.storage;

import io.coppice.parts.name.PartName;

/** A part on its way to another disk: a row of {@code system.moves}. */
public record MoveInfo(
    PartName part,
    long sizeBytes,
    String targetDisk,
    String targetPath,
    long elapsedNanos,
    long threadId) {
  /** A move that no thread has worked on. */
  public MoveInfo(
      PartName part, long sizeBytes, String targetDisk, String targetPath, long elapsedNanos) {
    this(part, sizeBytes, targetDisk, targetPath, elapsedNanos, 0);
  }
}
