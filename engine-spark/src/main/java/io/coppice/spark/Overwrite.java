package io.coppice.spark;

import org.apache.spark.sql.SparkSession;

/** Which rows a write replaces. */
enum Overwrite {
  NOTHING,
  /** The partitions for which the write has rows. */
  PARTITIONS,
  ALL;

  private static final String OPTION = "partitionOverwriteMode";

  /**
   * What Spark's request to truncate means. Spark makes that request for a dynamic overwrite too,
   * unless it knows that the table has partitions.
   *
   * @param partitioningKnown whether the table has told Spark of its partitioning
   */
  static Overwrite ofTruncate(Options options, boolean partitioningKnown) {
    String ofSession =
        partitioningKnown
            ? "static"
            : SparkSession.active().conf().get("spark.sql.sources." + OPTION, "static");
    String mode = options.text(OPTION).orElse(ofSession);
    if (!mode.matches("(?i)static|dynamic")) {
      throw options.wrong(OPTION, "static or dynamic");
    }
    return mode.equalsIgnoreCase("dynamic") ? PARTITIONS : ALL;
  }

  /** What Spark's request for a dynamic overwrite means. The write's option goes first. */
  static Overwrite ofDynamic(Options options) {
    return options.text(OPTION).isPresent() ? ofTruncate(options, true) : PARTITIONS;
  }
}
