package io.coppice.architecture.ci;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * The long classes in the record of an unfinished {@code .ci/run full}. A line has a step that has
 * passed, a tab, and the commit at which it passed. The script records its other steps itself.
 */
record FullProgress(Path file, int javaVersion, String commit) {
  /** The commit at which a step has passed; empty if it has not, or if the file is missing. */
  static Optional<String> passedAt(Path file, String step) {
    return (Files.exists(file) ? Checkout.text(file) : "")
        .lines()
        .filter(line -> line.startsWith(step + "\t"))
        .map(line -> line.substring(step.length() + 1))
        .findFirst();
  }

  boolean hasPassed(String className) {
    return Checkout.text(file).lines().anyMatch(line -> line.startsWith(step(className)));
  }

  void recordPass(String className) {
    try {
      Files.writeString(file, step(className) + commit + "\n", StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private String step(String className) {
    return "java" + javaVersion + " " + className + "\t";
  }
}
