package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * A recorded release, built from git's history. The build is kept in {@code target/releases}, or
 * where {@code -Dcoppice.releases} says.
 */
enum Release {
  R60FA973E("60fa973e"),
  BA281D02("ba281d02"),
  C3A5BEF4("c3a5bef4"),
  R7FAA8AB4A("7faa8ab4a");

  static final Release LAST = R7FAA8AB4A;
  private static final Path ROOT =
      Path.of(System.getProperty("coppice.root", "..")).toAbsolutePath();

  private final String commit;

  Release(String commit) {
    this.commit = commit;
  }

  private Path home() {
    return ROOT.resolve(System.getProperty("coppice.releases", "target/releases")).resolve(commit);
  }

  /** A file that was recorded with this release for the tests of this module. */
  Path recorded(String file) {
    return recorded("engine-cli", file);
  }

  Path recorded(String module, String file) {
    return ROOT.resolve(module + "/src/test/resources/releases/" + commit).resolve(file);
  }

  void unpack(String archive, Path directory) throws IOException, InterruptedException {
    run(directory, "tar", "-xzf", recorded(archive).toString());
  }

  /** Builds it unless that is done; the other JVM of the tests waits meanwhile. */
  void build() throws IOException, InterruptedException {
    Path done = Files.createDirectories(home()).resolve("built");
    try (FileChannel file =
            FileChannel.open(
                home().resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock lock = file.lock()) {
      if (Files.exists(done)) {
        return;
      }
      assumeTrue(
          start(ROOT, "git", "cat-file", "-e", commit + "^{commit}").waitFor() == 0,
          "the release is NOT tested: git lacks the commit "
              + commit
              + "; run git fetch --unshallow");
      run(ROOT, "git", "archive", "-o", home().resolve("sources.tar").toString(), commit);
      run(home(), "tar", "-xf", "sources.tar");
      run(home(), "mvn -B -ntp -q -Dmaven.test.skip=true -pl engine-cli -am package".split(" "));
      Files.createFile(done);
    }
  }

  private static Process start(Path in, String... words) throws IOException {
    return new ProcessBuilder(words).directory(in.toFile()).redirectErrorStream(true).start();
  }

  private static void run(Path in, String... words) throws IOException, InterruptedException {
    Process process = start(in, words);
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as("%s%n%s", List.of(words), said).isZero();
  }

  /** Makes a command of {@link Cli#process} run the release instead. */
  ProcessBuilder of(ProcessBuilder process) {
    List<String> command = process.command();
    command.set(
        command.indexOf("-cp") + 1,
        "%1$s/*:%1$s/lib/*".formatted(home().resolve("engine-cli/target")));
    if (compareTo(BA281D02) <= 0) {
      command.add(1, "--add-opens=java.base/java.nio=ALL-UNNAMED"); // these releases need it
    }
    if (this == R60FA973E) {
      command.remove("--no-warm-up"); // it has none
    }
    return process;
  }
}
