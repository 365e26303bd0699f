package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.UninterruptibleFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.runtime.DirectoryLock;
import io.coppice.fixtures.ForkedJvm;
import io.coppice.fixtures.Sweep;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Real processes take turns in a seeded history. A directory never has two writers, and a free one
 * always opens.
 */
@Tag("sweep")
@EnabledOnOs(OS.LINUX)
@Timeout(600)
@Tag("extended")
class LockHistoriesTest {
  private static final int STEPS = 150;
  private static final int MAX_DIRECTORIES = 4;
  @TempDir Path root;
  private final List<Process> processes = new ArrayList<>();

  enum Fault {
    NONE,
    TRUSTS_THE_SYSTEMS_LOCK,
    TRUSTS_THE_PROCESS_ID,
    CHECKS_NOTHING
  }

  /** Answers each line of the form {@code FAULT command directory} with true or false. */
  static final class Writer {
    private final Map<Path, DirectoryLock> held = new HashMap<>();

    public static void main(String[] arguments) throws IOException {
      Writer writer = new Writer();
      BufferedReader in =
          new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        String[] words = line.split(" ", 3);
        System.out.println(writer.run(Fault.valueOf(words[0]), words[1], Path.of(words[2])));
      }
    }

    private boolean run(Fault fault, String command, Path directory) throws IOException {
      switch (command) {
        case "open" -> {
          return open(fault, directory);
        }
        case "write" -> {
          return fault == Fault.CHECKS_NOTHING || mayWrite(directory);
        }
        case "renew" -> held.get(directory).file().renew();
        case "close" -> held.remove(directory).close();
        default -> text(directory); // releases the system's lock
      }
      return true;
    }

    private boolean mayWrite(Path directory) {
      try {
        held.get(directory).file().check();
        return true;
      } catch (IOException e) {
        return false;
      }
    }

    private boolean open(Fault fault, Path directory) throws IOException {
      if (fault == Fault.TRUSTS_THE_PROCESS_ID
          && text(directory)
              .lines()
              .anyMatch(
                  line ->
                      line.startsWith("pid: ")
                          && ProcessHandle.of(Long.parseLong(line.substring(5))).isPresent())) {
        return false;
      }
      if (fault == Fault.TRUSTS_THE_SYSTEMS_LOCK && !held.containsKey(directory)) {
        try (UninterruptibleFile file =
            UninterruptibleFile.open(
                lock(directory), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
          if (file.tryLock() != null) {
            file.truncate(0);
          }
        }
      }
      try {
        held.put(directory, DirectoryLock.take(directory, Instant.EPOCH));
        return true;
      } catch (EngineException e) {
        return false;
      }
    }
  }

  private static Path lock(Path directory) {
    return directory.resolve(DirectoryLock.FILE);
  }

  private static String text(Path directory) throws IOException {
    return Files.exists(lock(directory)) ? Files.readString(lock(directory)) : "";
  }

  @AfterEach
  void kill() {
    processes.forEach(process -> process.destroyForcibly().onExit().join());
  }

  @Test
  void aDirectoryHasOneWriterAndLocksNobodyOut() throws IOException {
    play(Seeds.seed(), Seeds.count(Sweep.size(1, 5)), Fault.NONE);
  }

  /** A writer whose file was deleted kept its lock on a hard link of that file. */
  @Test
  @Tag("kept")
  void aLinkedCopyOpensAfterTheOriginalHasLostItsFile() throws IOException {
    play(230001, 1, Fault.NONE);
  }

  @ParameterizedTest
  @CsvSource({
    "TRUSTS_THE_SYSTEMS_LOCK, the owner keeps",
    "TRUSTS_THE_PROCESS_ID, a free directory opens",
    "CHECKS_NOTHING, only the owner writes"
  })
  void aPlantedFaultIsCaught(Fault fault, String check) {
    assertThatThrownBy(() -> play(0, 20, fault)).hasMessageContaining(check);
  }

  private void play(long first, int count, Fault fault) throws IOException {
    for (long seed = first; seed < first + count; seed++) {
      History history = new History(seed, fault);
      try {
        history.play();
      } catch (AssertionError e) {
        throw new AssertionError(
            "-Dcoppice.seed=" + seed + ": " + e.getMessage() + " after " + history.steps, e);
      }
    }
  }

  private enum Step {
    OPEN,
    CLOSE,
    CRASH,
    LOSE_THE_SYSTEMS_LOCK,
    RENEW,
    REUSE_THE_PROCESS_ID,
    COPY,
    LINK,
    DELETE_THE_FILE,
    REPLACE_THE_FILE
  }

  /** What the history knows of a directory. */
  private static final class Directory {
    final Path path;

    /** The processes that have opened it, and have neither closed it nor died. */
    final Set<Process> holders = new LinkedHashSet<>();

    /** The last of them, unless its file has been taken away. */
    final Set<Process> owner = new HashSet<>();

    Directory(Path parent) throws IOException {
      path = Files.createTempDirectory(parent, "data");
    }

    boolean forget(Process process) {
      owner.remove(process);
      return holders.remove(process);
    }
  }

  private final class History {
    final List<String> steps = new ArrayList<>();
    private final List<Directory> directories = new ArrayList<>();
    private final SplittableRandom random;
    private final Fault fault;

    History(long seed, Fault fault) {
      this.random = new SplittableRandom(seed);
      this.fault = fault;
    }

    private <T> T any(List<T> all) {
      return all.get(random.nextInt(all.size()));
    }

    void play() throws IOException {
      directories.add(new Directory(root));
      for (int i = 0; i < STEPS; i++) {
        while (processes.size() < 3) {
          processes.add(ForkedJvm.start(Writer.class, 32, 8));
        }
        Step step =
            random.nextBoolean()
                ? any(List.of(Step.OPEN, Step.OPEN, Step.CLOSE, Step.LOSE_THE_SYSTEMS_LOCK))
                : any(List.of(Step.values()));
        Directory directory = any(directories);
        Process process =
            step == Step.OPEN || directory.holders.isEmpty()
                ? any(processes)
                : any(List.copyOf(directory.holders));
        steps.add(
            "%s p%s d%s"
                .formatted(step, processes.indexOf(process), directories.indexOf(directory)));
        take(step, process, directory);
        for (Directory one : directories) {
          for (Process holder : one.holders) {
            assertThat(ask(holder, "write", one))
                .as("only the owner writes")
                .isEqualTo(one.owner.contains(holder));
          }
        }
      }
      for (Directory one : directories) {
        for (Process holder : one.holders) {
          ask(holder, "close", one);
        }
      }
    }

    private boolean ask(Process process, String command, Directory directory) throws IOException {
      process
          .outputWriter(StandardCharsets.UTF_8)
          .append(fault + " " + command + " " + directory.path + "\n")
          .flush();
      return Boolean.parseBoolean(
          process
              .inputReader(StandardCharsets.UTF_8)
              .lines()
              .filter(line -> line.matches("true|false"))
              .findFirst()
              .orElseThrow(() -> new AssertionError("a process has failed")));
    }

    private void take(Step step, Process process, Directory directory) throws IOException {
      switch (step) {
        case OPEN -> open(process, directory);
        case CLOSE -> {
          if (directory.forget(process)) {
            ask(process, "close", directory);
          }
        }
        case CRASH -> {
          if (directory.holders.contains(process)) {
            process.destroyForcibly().onExit().join();
            processes.remove(process);
            directories.forEach(one -> one.forget(process));
          }
        }
        case LOSE_THE_SYSTEMS_LOCK -> ask(process, "read", directory);
        case RENEW -> {
          if (directory.holders.contains(process)) {
            ask(process, "renew", directory);
          }
        }
        default -> {
          if (Files.exists(lock(directory.path))) {
            changeFiles(step, process, directory);
          }
        }
      }
    }

    private void open(Process process, Directory directory) throws IOException {
      if (ask(process, "open", directory)) {
        assertThat(directory.owner).as("the owner keeps its directory").isEmpty();
        directory.owner.add(process);
        directory.holders.add(process);
      } else {
        assertThat(directory.holders).as("a free directory opens").isNotEmpty();
      }
    }

    private void changeFiles(Step step, Process process, Directory directory) throws IOException {
      Path file = lock(directory.path);
      String text = text(directory.path);
      if (step == Step.COPY || step == Step.LINK) {
        Directory copy = new Directory(root);
        if (step == Step.COPY) {
          Files.copy(file, lock(copy.path));
        } else {
          Files.createLink(lock(copy.path), file);
        }
        if (directories.size() < MAX_DIRECTORIES) {
          directories.add(copy);
        }
      } else if (step != Step.REUSE_THE_PROCESS_ID || directory.holders.isEmpty()) {
        Files.delete(file);
        directory.owner.clear();
        if (step != Step.DELETE_THE_FILE) {
          Files.writeString(
              file,
              step == Step.REPLACE_THE_FILE
                  ? text
                  : text.replaceFirst("^\\w+: \\d+", "pid: " + process.pid()));
        }
      }
    }
  }
}
