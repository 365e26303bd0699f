package io.coppice.engine.redo;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.SimTime;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Commits, deletes and links parts of two tables as the engine does, and knows what a start may
 * find. It goes on after each error. A seed gives the same steps until the first fault.
 */
final class RedoStory {
  static final List<String> TABLES = List.of("store/a", "store/b");
  private static final List<String> FILES = List.of("data.bin", "checksums.txt", "p.proj/data.bin");

  private final SplittableRandom random;
  private final SimTime time = new SimTime(0);
  private final Redo redo;
  private final RedoDisk disk;
  private final List<Commit> commits = new ArrayList<>();

  /** The parts whose deletion has begun, and those for which it has been synced. */
  private final Set<String> leaving = new HashSet<>();

  private final Set<String> deleted = new HashSet<>();

  /** The content of the durable ordinary files, by their paths. */
  private final Map<String, String> ordinary = new HashMap<>();

  private final Set<String> reused = new HashSet<>();
  private int count;

  private enum Outcome {
    ACKNOWLEDGED,
    REFUSED,
    UNKNOWN
  }

  private record Commit(List<String> parts, Outcome outcome) {}

  private interface Step {
    void run() throws IOException;
  }

  RedoStory(long seed, Disk stored) {
    this.random = new SplittableRandom(seed);
    this.redo = new Redo(stored, () -> {}, time);
    this.disk = new RedoDisk(redo, stored);
  }

  static void createTables(Disk disk) throws IOException {
    for (String table : TABLES) {
      disk.createDirectories(table);
    }
    disk.syncDirectory("store");
    disk.syncDirectory("");
  }

  void run(int steps, boolean stops) {
    if (!attempt(redo::start)) {
      return;
    }
    for (int i = 0; i < steps; i++) {
      switch (random.nextInt(10)) {
        case 0, 1 -> attempt(this::delete);
        case 2 -> attempt(this::link);
        case 3 -> attempt(this::checkpoint);
        case 4 -> attempt(this::reuseName);
        default -> attempt(this::commit);
      }
    }
    if (stops) {
      attempt(redo::stop);
    }
  }

  private static boolean attempt(Step step) {
    try {
      step.run();
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static String content(String part, String file) {
    return (part + " " + file + "\n").repeat(4);
  }

  private static void write(Disk directory, String path, String content) throws IOException {
    try (WritableFile file = directory.create(path)) {
      file.write(ByteBuffer.wrap(content.getBytes(StandardCharsets.UTF_8)));
      file.sync();
    }
  }

  private void commit() throws IOException {
    List<Redo.Rename> renames = new ArrayList<>();
    boolean atOnce = random.nextBoolean();
    for (int left = 1 + random.nextInt(3); left > 0; left--) {
      String table = TABLES.get(random.nextInt(TABLES.size()));
      String temporary = "tmp_" + ++count;
      String part = table + "/part_" + count;
      RedoDisk directory = disk.within(table);
      directory.buffering().createDirectories(temporary + "/p.proj");
      for (String file : FILES) {
        write(directory, temporary + "/" + file, content(part, file));
      }
      renames.add(new Redo.Rename(directory.whole(temporary), part, true, atOnce));
    }
    Outcome outcome = Outcome.REFUSED;
    try {
      redo.commit(renames);
      outcome = Outcome.ACKNOWLEDGED;
    } catch (EngineException e) {
      assertThat(e.code()).isEqualTo(ErrorCode.UNKNOWN_STATUS_OF_INSERT);
      outcome = Outcome.UNKNOWN;
    } finally {
      commits.add(new Commit(renames.stream().map(Redo.Rename::to).toList(), outcome));
    }
  }

  private List<String> present() {
    return commits.stream()
        .filter(commit -> commit.outcome() == Outcome.ACKNOWLEDGED)
        .flatMap(commit -> commit.parts().stream())
        .filter(part -> !leaving.contains(part))
        .toList();
  }

  private void delete() throws IOException {
    List<String> parts = present();
    if (parts.isEmpty()) {
      return;
    }
    String part = parts.get(random.nextInt(parts.size()));
    String table = part.substring(0, part.lastIndexOf('/'));
    String gone = table + "/delete_tmp_" + ++count;
    leaving.add(part);
    disk.rename(part, gone);
    disk.syncDirectory(table);
    deleted.add(part);
    disk.deleteRecursively(gone);
  }

  private void link() throws IOException {
    List<String> parts = present();
    if (!parts.isEmpty()) {
      String part = parts.get(random.nextInt(parts.size()));
      String link = "link_" + ++count;
      disk.link(part + "/data.bin", link);
      disk.syncDirectory("");
      ordinary.put(link, content(part, "data.bin"));
    }
  }

  /** An ordinary part gets the name of a deleted one. */
  private void reuseName() throws IOException {
    for (String part :
        deleted.stream().filter(one -> !reused.contains(one)).sorted().limit(1).toList()) {
      String table = part.substring(0, part.lastIndexOf('/'));
      String temporary = table + "/tmp_" + ++count;
      reused.add(part);
      disk.createDirectories(temporary);
      write(disk, temporary + "/data.bin", "ordinary");
      disk.syncDirectory(temporary);
      disk.rename(temporary, part);
      disk.syncDirectory(table);
      ordinary.put(part + "/data.bin", "ordinary");
    }
  }

  private void checkpoint() throws IOException {
    time.advance(Duration.ofMillis(random.nextInt(4000)));
    redo.checkpoint();
  }

  private static String read(Disk found, String path) throws IOException {
    return found.exists(path)
        ? new String(found.readAll(path, 1 << 16), StandardCharsets.UTF_8)
        : "no file";
  }

  /** Requires that a disk has each acknowledged commit, and the others whole or not at all. */
  void check(Disk found) throws IOException {
    for (Commit commit : commits) {
      Set<Boolean> there = new HashSet<>();
      for (String part : commit.parts().stream().filter(one -> !reused.contains(one)).toList()) {
        boolean exists = found.exists(part);
        for (String file : exists ? FILES : List.<String>of()) {
          assertThat(read(found, part + "/" + file))
              .as("torn %s", part)
              .isEqualTo(content(part, file));
        }
        assertThat(exists && deleted.contains(part)).as("%s is back", part).isFalse();
        if (!leaving.contains(part)) {
          there.add(exists);
        }
      }
      assertThat(there).as("half of %s", commit).hasSizeLessThan(2);
      if (commit.outcome() != Outcome.UNKNOWN) {
        assertThat(there)
            .as("lost or invented %s", commit)
            .doesNotContain(commit.outcome() == Outcome.REFUSED);
      }
    }
    for (Map.Entry<String, String> file : ordinary.entrySet()) {
      assertThat(read(found, file.getKey()))
          .as("lost %s", file.getKey())
          .isEqualTo(file.getValue());
    }
  }
}
