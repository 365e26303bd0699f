package io.coppice.architecture.ci;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;

/**
 * Where tests run: in this machine's JDK, in one for another system, or on another system's disk.
 */
enum Platform {
  NATIVE,
  WINDOWS,
  ARM64,
  WINDOWS_DISK,
  MACOS_DISK;

  /** The name in {@code .ci/run platform} and in {@code .ci/platform-tests.tsv}. */
  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  static Platform named(String label) {
    return valueOf(label.toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  /** The command that starts a JVM. */
  List<String> java(Path root) {
    return this == WINDOWS || this == ARM64
        ? List.of(root.resolve(".ci/peers/" + label() + "-peer").toString(), "java")
        : TestJvm.THIS_JAVA;
  }

  /** The options of a JVM, given the file with those of the build. */
  List<String> options(Path file) {
    return switch (this) {
      case NATIVE, ARM64 -> List.of("@" + file);
      // The build's options are for Linux, and would hide the default charset of Windows.
      case WINDOWS -> List.of("-ea", "-Xmx1536m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");
      case WINDOWS_DISK -> List.of("@" + file, "-Dcoppice.disk=windows");
      case MACOS_DISK -> List.of("@" + file, "-Dcoppice.disk=macos");
    };
  }

  /** Whether a table like {@code .ci/platform-tests.tsv} lists a class for this platform. */
  boolean runs(String table, String simpleName) {
    return table
        .lines()
        .filter(line -> !line.isBlank() && !line.startsWith("#"))
        .map(line -> line.split("\t", 2))
        .filter(fields -> List.of(fields[0].split(" ", -1)).contains(label()))
        .anyMatch(fields -> simpleName.matches(fields[1].replace("*", ".*").replace(' ', '|')));
  }
}
