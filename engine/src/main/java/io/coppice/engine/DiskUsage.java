package io.coppice.engine;

import java.util.OptionalLong;

/**
 * The space of the disk that holds a data directory.
 *
 * @param freeBytes what can still be written
 * @param totalBytes empty if the disk does not say
 */
public record DiskUsage(String path, long freeBytes, OptionalLong totalBytes) {
  private static final long FULL_BYTES = 1 << 20;
  private static final long MAX_NEARLY_FULL_BYTES = 10L << 30;
  private static final int NEARLY_FULL_PERCENT = 5;

  /** How urgent it is to free space. */
  public enum Level {
    OK,
    /** Less than 5 % and less than 10 GiB are free. */
    NEARLY_FULL,
    /** Less than 1 MiB is free. */
    FULL
  }

  public Level level() {
    if (freeBytes < FULL_BYTES) {
      return Level.FULL;
    }
    long share = totalBytes.orElse(0) / 100 * NEARLY_FULL_PERCENT;
    return freeBytes < Math.min(share, MAX_NEARLY_FULL_BYTES) ? Level.NEARLY_FULL : Level.OK;
  }

  /** A sentence for people. */
  public String text() {
    String state =
        switch (level()) {
          case OK -> "has room";
          case NEARLY_FULL -> "is nearly full";
          case FULL -> "is full";
        };
    return "the disk of %s %s: %s%s bytes are free"
        .formatted(
            path, state, freeBytes, totalBytes.isPresent() ? " of " + totalBytes.getAsLong() : "");
  }
}
