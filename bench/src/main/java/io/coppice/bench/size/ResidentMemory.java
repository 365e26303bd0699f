package io.coppice.bench.size;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/** The resident memory of a process and its descendants, on Linux. Elsewhere it is NaN. */
public final class ResidentMemory {
  private ResidentMemory() {}

  public static double megabytes(ProcessHandle process) throws IOException {
    return sum(process, "VmRSS:");
  }

  public static double peakMegabytes(ProcessHandle process) throws IOException {
    return sum(process, "VmHWM:");
  }

  private static double sum(ProcessHandle process, String field) throws IOException {
    double kibibytes = 0;
    for (ProcessHandle one : Stream.concat(Stream.of(process), process.descendants()).toList()) {
      Path status = Path.of("/proc", Long.toString(one.pid()), "status");
      if (!Files.exists(status)) {
        return Double.NaN;
      }
      for (String line : Files.readAllLines(status)) {
        kibibytes += line.startsWith(field) ? Double.parseDouble(line.replaceAll("\\D", "")) : 0;
      }
    }
    return kibibytes * 1024 / 1e6;
  }
}
