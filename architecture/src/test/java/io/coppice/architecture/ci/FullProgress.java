package io.coppice.architecture.ci;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The long classes in the record of an unfinished {@code .ci/run full}. A line has a step that has
 * passed, a tab, and the commit at which it passed. The script records its other steps itself.
 */
record FullProgress(Path file, int javaVersion, String commit) {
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
