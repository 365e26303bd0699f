package io.coppice.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.Disk;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.ForkedJvm;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.scan.BatchStream;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import org.apache.arrow.vector.BigIntVector;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A process that inserts, merges and deletes at random is killed in the midst of it, again and
 * again on the same directory: each time all that it had acknowledged is there, once, and nothing
 * is left lying about. {@code -Dcoppice.count=200} for as many kills.
 */
@Tag("sweep")
@Tag("extended")
class KillTest {
  private static final long SEED = Seeds.seed();
  private static final int KILLS = Seeds.count(Sweep.size(1, 4));

  @TempDir Path directory;

  /** Rows that must be there. */
  private final TreeSet<Long> rows = new TreeSet<>();

  /** Rows of the insert that was not acknowledged: all of them are there or none. */
  private final TreeSet<Long> open = new TreeSet<>();

  /** The remainder of the delete that was not acknowledged, done whole or not at all; or -1. */
  private long deleting = -1;

  /** All else that the process has said: what it logged. */
  private final List<String> complaints = new ArrayList<>();

  private long next;

  @Test
  void whatWasAcknowledgedIsThereOnceAfterEveryKill() throws Exception {
    Random random = new Random(SEED);
    int acknowledged = 0;
    for (int kill = 0; kill < KILLS; kill++) {
      acknowledged += runAndKill(random.nextLong(), 5 + random.nextInt(150));
      assertThat(complaints).as("kill %d", kill).isEmpty();
      check("kill " + kill);
    }
    System.out.printf(
        "%s kills, %s statements acknowledged, %s rows%n", KILLS, acknowledged, rows.size());
  }

  /** Lets the process work until it has said so much; says how many statements it had done. */
  private int runAndKill(long seed, int lines) throws IOException, InterruptedException {
    Process process =
        ForkedJvm.start(
            RandomLoad.class, 256, 256, directory.toString(), Long.toString(seed), "" + next);
    int done = 0;
    try (BufferedReader out =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      List<String> said = new ArrayList<>();
      for (int i = 0; i < lines; i++) {
        String line = out.readLine();
        assertThat(line).as("the process ended by itself: %s", said).isNotNull();
        said.add(line);
        done += take(line) ? 1 : 0;
      }
      // Else the kill would always hit the start of a statement.
      LockSupport.parkNanos(Math.floorMod(seed, 30_000_000));
      process.toHandle().destroyForcibly(); // which leaves its output readable
      // What it said before it died counts as well; the last line may be cut.
      String all = out.lines().reduce("", (a, b) -> a + b + "\n");
      for (String line : all.split("\n")) {
        done += take(line) ? 1 : 0;
      }
    } finally {
      process.destroyForcibly().waitFor();
    }
    return done;
  }

  /** Notes what a line says; whether it acknowledges a statement. */
  private boolean take(String line) {
    String[] words = line.split(" ");
    switch (words[0]) {
      case "inserting" -> {
        next = Long.parseLong(words[1]) + Integer.parseInt(words[2]);
        for (long row = Long.parseLong(words[1]); row < next; row++) {
          open.add(row);
        }
        return false;
      }
      case "inserted" -> {
        rows.addAll(open);
        open.clear();
        return true;
      }
      case "deleting" -> {
        deleting = Long.parseLong(words[1]);
        return false;
      }
      case "deleted" -> {
        deleting = -1;
        long below = Long.parseLong(words[2]);
        rows.removeIf(row -> row < below && row % 50 == Long.parseLong(words[1]));
        return true;
      }
      case "optimized" -> {
        return true;
      }
      case "open", "" -> {
        return false;
      }
      default -> {
        complaints.add(line);
        return false;
      }
    }
  }

  private void check(String when) throws IOException {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Table table = engine.table("t");
      engine.runBackgroundWork(); // deletes that were acknowledged and not carried out
      table.storage().clean();
      List<Long> found = new ArrayList<>();
      try (BatchStream batches = table.scan().columns("a").open(engine.allocator())) {
        while (batches.next()) {
          BigIntVector values = (BigIntVector) batches.batch().getVector(0);
          for (int row = 0; row < batches.batch().getRowCount(); row++) {
            found.add(values.get(row));
          }
        }
      }
      found.sort(null);
      if (!open.isEmpty() && found.contains(open.last())) {
        rows.addAll(open);
      }
      open.clear();
      if (deleting >= 0 && found.size() < rows.size()) {
        rows.removeIf(row -> row % 50 == deleting);
      }
      deleting = -1;
      table.storage().state().partSet().checkInvariants(); // no two parts overlap
      assertThat(found).as(when).isEqualTo(List.copyOf(rows));
      assertThat(table.directory().list("").stream().map(Disk.Entry::name))
          .as(when)
          .noneMatch(name -> name.startsWith("tmp") || name.equals("detached"));
    }
  }
}
