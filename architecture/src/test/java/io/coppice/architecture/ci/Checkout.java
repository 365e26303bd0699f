package io.coppice.architecture.ci;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A built checkout: its modules, their files, and what has changed since the baseline. */
record Checkout(Path root) {
  static Checkout current() {
    return new Checkout(Path.of(System.getProperty("coppice.root", "")).toAbsolutePath());
  }

  /** The directories of the modules that have Java code. */
  List<Path> modules() {
    try (Stream<Path> directories = Files.list(root)) {
      return directories
          .filter(d -> Files.exists(d.resolve("pom.xml")) && !sources(d).isEmpty())
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static List<Path> sources(Path module) {
    return Stream.of("src/main/java", "src/test/java")
        .flatMap(directory -> files(module.resolve(directory), ".java").stream())
        .toList();
  }

  /** The class path of a module's tests. It has the other modules' classes, not their jars. */
  List<String> classPath(Path module) {
    List<String> path = new ArrayList<>();
    path.add(module.resolve("target/test-classes").toString());
    path.add(module.resolve("target/classes").toString());
    for (String entry : text(module.resolve("target/ci/class-path")).split(File.pathSeparator, 0)) {
      Path directory = Path.of(entry).getParent();
      boolean ours = entry.endsWith(".jar") && root.equals(directory.getParent().getParent());
      String classes = entry.endsWith("-tests.jar") ? "test-classes" : "classes";
      path.add(ours ? directory.resolve(classes).toString() : entry);
    }
    return path;
  }

  /** The commit at which the last passed {@code .ci/run full} began, if this checkout has it. */
  Optional<String> baseline() {
    return known(text(root.resolve(".ci/baseline")).lines().findFirst().orElseThrow());
  }

  /** The commit at which a full check last passed its lint, or else the baseline. */
  Optional<String> lintBaseline() {
    return lintIn(".ci/full-progress.tsv").or(() -> lintIn(".ci/baseline")).or(this::baseline);
  }

  private Optional<String> lintIn(String file) {
    return FullProgress.passedAt(root.resolve(file), "lint").flatMap(this::known);
  }

  private Optional<String> known(String commit) {
    return git("cat-file", "-e", commit + "^{commit}").map(nothing -> commit);
  }

  /** The files that differ from a commit, deleted ones too, with the latest change first. */
  List<Path> changedSince(String commit) {
    List<String> changed = new ArrayList<>(names("ls-files", "--others", "--exclude-standard"));
    changed.addAll(names("diff", "--name-only", "--no-renames", commit));
    List<String> committed = names("log", "--format=", "--name-only", commit + "..HEAD");
    List<String> uncommitted = names("diff", "--name-only", "HEAD");
    return Stream.of(
            uncommitted, changed.stream().filter(f -> !committed.contains(f)).toList(), committed)
        .flatMap(List::stream)
        .distinct()
        .filter(changed::contains)
        .map(root::resolve)
        .toList();
  }

  /** A file's text at a commit, if it existed then. */
  Optional<String> textAt(String commit, Path file) {
    return git("show", commit + ":" + root.relativize(file));
  }

  private List<String> names(String... arguments) {
    return git(arguments)
        .orElseThrow(() -> new IllegalStateException("failed: git " + String.join(" ", arguments)))
        .lines()
        .toList();
  }

  /** The output of a git command; empty if the command fails or git is not installed. */
  Optional<String> git(String... arguments) {
    List<String> command = new ArrayList<>(List.of("git", "-c", "core.quotePath=false"));
    command.addAll(List.of(arguments));
    try {
      Process git =
          new ProcessBuilder(command)
              .directory(root.toFile())
              .redirectError(ProcessBuilder.Redirect.DISCARD)
              .start();
      String output = new String(git.getInputStream().readAllBytes(), UTF_8);
      return git.onExit().join().exitValue() == 0 ? Optional.of(output) : Optional.empty();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** A file's name without its directory and extension. */
  static String stem(Path file) {
    return file.getFileName().toString().replaceFirst("\\.\\w+$", "");
  }

  /** The first group of each match. */
  static List<String> matches(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(found -> found.group(1)).toList();
  }

  static List<Path> files(Path directory, String suffix) {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.walk(directory)) {
      return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A file's text. Bytes that are not UTF-8 become replacement characters. */
  static String text(Path file) {
    try {
      return new String(Files.readAllBytes(file), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
