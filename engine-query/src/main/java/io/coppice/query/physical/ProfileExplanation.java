package io.coppice.query.physical;

import io.coppice.parts.scan.ScanReport;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ReadProgress;
import io.coppice.query.explain.PlanStep;
import io.coppice.query.profile.Measurement;
import io.coppice.query.profile.Profile;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** Prints the measurements of a query, in the layout of 26.7's EXPLAIN ANALYZE. */
final class ProfileExplanation {
  private static final List<String> SIZE_UNITS = List.of("KiB", "MiB", "GiB", "TiB", "PiB", "EiB");

  private final long totalNanos;
  private final boolean indexes;

  /**
   * @param totalNanos the time of the whole query
   * @param indexes whether to list what each index left
   */
  ProfileExplanation(long totalNanos, boolean indexes) {
    this.totalNanos = totalNanos;
    this.indexes = indexes;
  }

  /** The summary, and then a tree for each subquery in an expression and one for the query. */
  List<String> lines(Profile profile, ReadProgress read, List<OutputColumn> columns) {
    Measurement root = profile.root().measurement();
    List<String> lines = new ArrayList<>();
    lines.add("Query summary:");
    lines.add(
        "  Time:        %s (planning %s · execution %s)"
            .formatted(time(totalNanos), time(root.nanos()), time(totalNanos - root.nanos())));
    if (!profile.conceals()) {
      lines.add("  Read:        " + read.rows() + " rows, " + size(read.bytes()));
      lines.add("  Peak memory: " + size(profile.peakBytes()));
    }
    lines.add("");
    lines.add(
        "Output: " + columns.stream().map(OutputColumn::name).collect(Collectors.joining(", ")));
    for (Measurement plan : root.children()) {
      lines.add("");
      lines.addAll(step(plan, 1).lines());
    }
    return lines;
  }

  private PlanStep step(Measurement own, int parentRunCount) {
    List<String> details = new ArrayList<>(own.details());
    if (own.isConcealed()) {
      details.add("Details hidden by access rules");
      details.add("I/O: rows " + own.rowCount() + " · " + size(own.sizeBytes()));
      details.add("  " + share(own));
      return PlanStep.leaf(own.title(), details);
    }
    for (Measurement.OfScan scan : own.scans()) {
      if (own.scans().size() > 1) {
        details.add("Source: " + scan.name());
      }
      addScan(scan, details);
    }
    if (own.runCount() != parentRunCount) {
      details.add("Runs: " + own.runCount());
    }
    if (!Double.isNaN(own.estimatedRows())) {
      details.add("Estimated rows: " + Math.round(own.estimatedRows()));
    }
    if (own.threadCount() == 0) {
      details.add("Not run");
    } else {
      details.add(inputAndOutput(own));
      details.add(
          "  %s · threads %s · memory %s%s"
              .formatted(
                  share(own),
                  own.threadCount(),
                  size(own.peakBytes()),
                  own.spilledBytes() > 0 ? " · spilled " + size(own.spilledBytes()) : ""));
    }
    return new PlanStep(
        own.title(),
        details,
        own.children().stream().map(child -> step(child, own.runCount())).toList());
  }

  private void addScan(Measurement.OfScan scan, List<String> details) {
    ScanReport chosen = scan.chosen();
    details.add("Parts: " + chosen.partsRead() + " | Granules: " + chosen.granulesAfterIndexes());
    if (indexes && !chosen.indexes().isEmpty()) {
      details.addAll(ReadExplanation.indexes(chosen.indexes(), chosen.ranges()));
    }
    if (scan.cachedGranules() > 0) {
      details.add("Granules skipped by the query condition cache: " + scan.cachedGranules());
    }
    if (scan.boundedGranules() > 0) {
      details.add("Granules skipped by their bounds: " + scan.boundedGranules());
    }
    if (chosen.rowsCounted() > 0) {
      details.add("Rows counted from indexes: " + chosen.rowsCounted());
    }
    details.add(
        "Read: %s rows, %s (%s compressed)"
            .formatted(
                scan.rowCount(), size(scan.uncompressedBytes()), size(scan.compressedBytes())));
    if (scan.cacheHits() > 0) {
      details.add(
          "Columns cache: %s hits, %s misses".formatted(scan.cacheHits(), scan.cacheMisses()));
    }
  }

  private static String inputAndOutput(Measurement own) {
    List<Measurement> inputs = own.children().stream().filter(Measurement::isInput).toList();
    if (inputs.isEmpty()) {
      return "I/O: rows " + own.rowCount() + " · " + size(own.sizeBytes());
    }
    return "I/O: rows %s → %s · %s → %s"
        .formatted(
            inputs.stream().mapToLong(Measurement::rowCount).sum(),
            own.rowCount(),
            size(inputs.stream().mapToLong(Measurement::sizeBytes).sum()),
            size(own.sizeBytes()));
  }

  private String share(Measurement own) {
    double percent = totalNanos == 0 ? 0 : 100.0 * own.nanos() / totalNanos;
    return String.format(Locale.ROOT, "time %s (%.1f%%)", time(own.nanos()), percent);
  }

  private static String time(long nanos) {
    if (nanos < 1_000_000) {
      return String.format(Locale.ROOT, "%.2f us", nanos / 1e3);
    }
    return nanos < 1_000_000_000
        ? String.format(Locale.ROOT, "%.2f ms", nanos / 1e6)
        : String.format(Locale.ROOT, "%.2f s", nanos / 1e9);
  }

  private static String size(long bytes) {
    if (bytes < 1024) {
      return bytes + " B";
    }
    int power = (63 - Long.numberOfLeadingZeros(bytes)) / 10;
    double value = (double) bytes / (1L << (10 * power));
    return String.format(Locale.ROOT, "%.2f %s", value, SIZE_UNITS.get(power - 1));
  }
}
