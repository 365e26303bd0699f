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
 * The last recorded release, built from git's history. The build is kept in {@code
 * target/releases}, or where {@code -Dcoppice.releases} says.
 */
final class Release {
  static final String COMMIT = "60fa973e";
  static final Path ROOT = Path.of(System.getProperty("coppice.root", "..")).toAbsolutePath();
  private static final Path HOME =
      ROOT.resolve(System.getProperty("coppice.releases", "target/releases")).resolve(COMMIT);

  private Release() {}

  /** Builds it unless that is done; the other JVM of the tests waits meanwhile. */
  static void build() throws IOException, InterruptedException {
    Path done = Files.createDirectories(HOME).resolve("built");
    try (FileChannel file =
            FileChannel.open(
                HOME.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock lock = file.lock()) {
      if (Files.exists(done)) {
        return;
      }
      assumeTrue(
          start(ROOT, "git", "cat-file", "-e", COMMIT + "^{commit}").waitFor() == 0,
          "the release is NOT tested: git lacks the commit "
              + COMMIT
              + "; run git fetch --unshallow");
      run(ROOT, "git", "archive", "-o", HOME.resolve("sources.tar").toString(), COMMIT);
      run(HOME, "tar", "-xf", "sources.tar");
      run(HOME, "mvn -B -ntp -q -Dmaven.test.skip=true -pl engine-cli -am package".split(" "));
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
  static ProcessBuilder of(ProcessBuilder process) {
    List<String> command = process.command();
    command.set(
        command.indexOf("-cp") + 1,
        "%1$s/*:%1$s/lib/*".formatted(HOME.resolve("engine-cli/target")));
    command.remove("--no-warm-up"); // it has none
    return process;
  }
}
