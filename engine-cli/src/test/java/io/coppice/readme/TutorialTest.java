package io.coppice.readme;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.peer.FreePorts;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the tutorial's blocks of bash in one shell, and compares what each prints with the block of
 * text after it. Only the ports differ. The test's own classes replace the build of the first step.
 */
@Tag("slow")
class TutorialTest {
  private static final Path ROOT = Path.of(System.getProperty("coppice.root", ".."));
  private static final Pattern STEP =
      Pattern.compile("```bash\n(.*?)```\n(?:```text\n(.*?)```)?", Pattern.DOTALL);
  private static final Pattern PORT = Pattern.compile("\\b(8123|8124|9009|9010|9181)\\b");

  @TempDir Path directory;

  @Test
  void theCommandsPrintWhatThePageShows() throws Exception {
    Map<String, String> ports = new HashMap<>();
    String page =
        PORT.matcher(Files.readString(ROOT.resolve("docs/start/tutorial.md")))
            .replaceAll(port -> ports.computeIfAbsent(port.group(), any -> "" + FreePorts.next()));
    List<MatchResult> steps = STEP.matcher(page).results().toList();
    assertThat(steps).hasSizeGreaterThan(7);
    StringBuilder script = new StringBuilder("trap 'echo \"failed: $BASH_COMMAND\"' ERR\n");
    StringBuilder expected = new StringBuilder();
    for (MatchResult step : steps) {
      script.append("echo --\n").append(step.group(1));
      expected.append("--\n").append(step.group(2) == null ? "" : step.group(2));
    }

    // The last command prints the processes that the page has left running.
    String printed = run(script + "jobs -pr\n");

    assertThat(printed).as(this::logs).isEqualTo(expected.toString());
    assertThat(printed)
        .as("both servers and the keeper end with the status of a clean stop after SIGTERM")
        .endsWith("stopped: 143\n".repeat(3));
  }

  private String run(String script) throws Exception {
    Path bin = Files.createDirectory(directory.resolve("bin"));
    Path launcher =
        Files.writeString(
            bin.resolve("coppice"),
            "#!/bin/sh\nexec java -XX:TieredStopAtLevel=1"
                + " -Xmx256m io.coppice.cli.Main \"$@\"\n");
    Files.writeString(directory.resolve("tutorial.sh"), script);
    ProcessBuilder builder =
        new ProcessBuilder("bash", "-o", "pipefail", "tutorial.sh")
            .directory(directory.toFile())
            .redirectOutput(directory.resolve("out").toFile())
            .redirectError(directory.resolve("errors.log").toFile());
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    Path java = Path.of(System.getProperty("java.home"), "bin");
    builder
        .environment()
        .put("PATH", String.join(File.pathSeparator, "" + bin, "" + java, System.getenv("PATH")));
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process shell = builder.start();
    try {
      shell.getOutputStream().close();
      assertThat(shell.waitFor(10, TimeUnit.MINUTES)).as(this::logs).isTrue();
      assertThat(shell.exitValue()).as(this::logs).isZero();
    } finally {
      shell.descendants().forEach(ProcessHandle::destroyForcibly);
      shell.destroyForcibly();
    }
    return Files.readString(directory.resolve("out"));
  }

  private String logs() {
    StringBuilder all = new StringBuilder();
    for (File log : directory.toFile().listFiles(file -> file.getName().endsWith(".log"))) {
      try {
        all.append(log.getName()).append(":\n").append(Files.readString(log.toPath()));
      } catch (IOException e) {
        all.append(e);
      }
    }
    return all.toString();
  }
}
