package io.coppice.engine.redo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.check.Threshold;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Power cuts, kills and disk errors at each step of commits, checkpoints, stops and replays. */
class RedoFaultsTest {
  private static final Logger LOG = Logger.getLogger("io.coppice");
  private static final int STEPS = 14;

  @SuppressWarnings("ImmutableEnumChecker") // the functions have no state
  enum Fault {
    POWER_CUT(FaultyDisk::powerCutAt),
    ONE_ERROR(FaultyDisk::failAt),
    DEAD_DISK(FaultyDisk::failFrom),
    FULL_DISK(FaultyDisk::fullFrom),
    STUCK_RENAMES(FaultyDisk::failRenamesFrom);

    final BiConsumer<FaultyDisk, Long> arm;

    Fault(BiConsumer<FaultyDisk, Long> arm) {
      this.arm = arm;
    }
  }

  @BeforeAll
  static void silence() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void logAgain() {
    LOG.setLevel(null);
  }

  private static SimDisk tables(long seed) throws IOException {
    SimDisk disk = new SimDisk(seed);
    RedoStory.createTables(disk);
    return disk;
  }

  private static Redo redo(Disk disk) {
    return new Redo(disk, () -> {}, new SimTime(0));
  }

  /** Each step of a story fails in turn. The start after it fails at a random step too. */
  private static void sweep(long seed, Fault fault, Predicate<String> unsynced) throws IOException {
    try (SmallThresholds small = SmallThresholds.draw(seed, Threshold.REDO_LOG_BYTES::equals)) {
      SplittableRandom random = new SplittableRandom(seed);
      FaultyDisk counted = new FaultyDisk(tables(seed));
      new RedoStory(seed, counted).run(STEPS, true);
      for (long at = 0; at <= counted.operationCount(); at++) {
        SimDisk stored = tables(random.nextLong());
        FaultyDisk faulty = new FaultyDisk(stored).skipSyncs(unsynced);
        fault.arm.accept(faulty, at);
        RedoStory story = new RedoStory(seed, faulty);
        story.run(STEPS, fault == Fault.POWER_CUT || random.nextBoolean());
        SimDisk found = random.nextInt(4) == 0 ? stored.reopen() : stored.reboot();
        try {
          checkStarts(story, found, random);
        } catch (AssertionError | EngineException e) {
          throw new AssertionError("seed %s, %s at step %s: %s".formatted(seed, fault, at, e), e);
        }
      }
    }
  }

  private static void checkStarts(RedoStory story, SimDisk found, SplittableRandom random)
      throws IOException {
    Redo reader = redo(found);
    reader.show(RedoRecords.read(found));
    story.check(new RedoDisk(reader, found));

    FaultyDisk faulty = new FaultyDisk(found);
    Fault second = Fault.values()[random.nextInt(Fault.values().length)];
    second.arm.accept(faulty, (long) random.nextInt(1 << random.nextInt(9)));
    try {
      Redo hindered = redo(faulty);
      hindered.start();
      story.check(new RedoDisk(hindered, faulty.heal()));
    } catch (IOException e) {
      assertThat(second)
          .as("a start on a disk that can be read: %s", e)
          .isNotIn(Fault.FULL_DISK, Fault.STUCK_RENAMES);
    }

    SimDisk again = found.reboot();
    redo(again).start();
    SimDisk replayed = again.reboot();
    assertThat(replayed.exists(RedoRecords.DIRECTORY) || replayed.exists(Redo.MARKER)).isFalse();
    story.check(replayed);
  }

  @ParameterizedTest
  @EnumSource
  void noAcknowledgedPartIsLostAndNoCommitIsHalfDone(Fault fault) throws IOException {
    for (int i = 0; i < Seeds.count(2, 40); i++) {
      sweep(Seeds.seed() + i, fault, path -> false);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "coppice_redo/.*",
        "coppice_redo",
        "store/./.*data.bin",
        "store/./[^/]*",
        "store/."
      })
  void aSyncThatIsLeftOutIsCaught(String paths) {
    assertThatThrownBy(
            () -> {
              for (long seed = 0; seed < 20; seed++) {
                sweep(seed, Fault.POWER_CUT, path -> path.matches(paths));
              }
            })
        .hasMessageFindingMatch("lost|torn|half of|is back|damaged|differs");
  }

  /** A log with some commits, and the offsets at which its records begin. */
  private record Written(byte[] bytes, List<Integer> starts) {
    static Written of(int commits) throws IOException {
      SimDisk disk = tables(0);
      Redo redo = redo(disk);
      redo.start();
      RedoDisk table = new RedoDisk(redo, disk).within("store/a");
      for (int i = 0; i < commits; i++) {
        table.buffering().createDirectories("tmp_1");
        AtomicFile.write(table, "tmp_1/data.bin", new byte[] {1, 2, (byte) i});
        redo.commit(List.of(new Redo.Rename("store/a/tmp_1", "store/a/part_" + i, true, false)));
      }
      byte[] bytes = disk.readAll(RedoRecords.path(RedoRecords.read(disk).number()), 1 << 20);
      List<Integer> starts = new ArrayList<>();
      for (int at = RedoRecords.HEAD.length; at < bytes.length; ) {
        starts.add(at);
        at += 20 + ByteBuffer.wrap(bytes).getInt(at);
      }
      return new Written(bytes, starts);
    }
  }

  private static int partsIn(byte[] log) throws IOException {
    SimDisk disk = new SimDisk(0);
    disk.createDirectories(RedoRecords.DIRECTORY);
    AtomicFile.write(disk, RedoRecords.path(2), log);
    return RedoRecords.read(disk).directories().size();
  }

  @Test
  void damageBeforeTheLastRecordIsNoTornEnd() throws IOException {
    Written log = Written.of(3);
    int last = log.starts().get(3);
    for (int at = 0; at < log.bytes().length; at++) {
      byte[] damaged = log.bytes().clone();
      damaged[at] ^= 0x40;
      if (at < last) {
        assertThatThrownBy(() -> partsIn(damaged))
            .as("byte %d", at)
            .isInstanceOfSatisfying(
                EngineException.class,
                e -> assertThat(e.code()).isEqualTo(ErrorCode.CORRUPTED_DATA));
      } else {
        assertThat(partsIn(damaged)).isEqualTo(2);
      }
    }
  }

  @Test
  void aLogThatIsCutKeepsItsWholeRecords() throws IOException {
    Written log = Written.of(3);
    for (int size = log.starts().get(1); size < log.bytes().length; size++) {
      int cut = size;
      long whole = log.starts().stream().skip(2).filter(start -> start <= cut).count();
      assertThat(partsIn(Arrays.copyOf(log.bytes(), size))).isEqualTo(whole);
    }
  }

  /** The opening of a table deletes the temporary directories that it lists, file by file. */
  @Test
  void theOpeningOfATableTakesNoFileFromACheckpoint() throws IOException {
    SimDisk stored = tables(0);
    FaultyDisk disk = new FaultyDisk(stored);
    Redo redo = redo(disk);
    redo.start();
    RedoDisk table = new RedoDisk(redo, disk).within("store/a");
    table.buffering().createDirectories("tmp_1");
    AtomicFile.write(table, "tmp_1/data.bin", new byte[] {1});
    redo.commit(List.of(new Redo.Rename("store/a/tmp_1", "store/a/part_1", true, false)));
    disk.beforeEach(
        operation -> {
          try {
            if (operation.startsWith("rename store/a/")) {
              for (Disk.Entry leftover : table.list("", name -> name.startsWith("tmp_"))) {
                table.delete(leftover.name() + "/data.bin");
              }
            }
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });

    redo.stop();

    assertThat(stored.reboot().exists("store/a/part_1/data.bin")).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theOpenFilesOfADirectoryGoOnWhenItOutgrowsTheMemory(boolean syncedBefore)
      throws IOException {
    SimDisk stored = tables(0);
    Redo redo = redo(stored);
    redo.start();
    RedoDisk table = new RedoDisk(redo, stored).within("store/a");
    table.buffering().createDirectories("tmp_1/p.proj");
    try (WritableFile small = table.create("tmp_1/p.proj/small");
        WritableFile large = table.create("tmp_1/large")) {
      small.write(ByteBuffer.wrap(new byte[] {1}));
      if (syncedBefore) {
        small.sync();
        table.syncDirectory("tmp_1/p.proj");
      }
      large.write(ByteBuffer.allocate(10));
      large.write(ByteBuffer.allocate(2 << 20));
      assertThat(redo.canCommit("store/a/tmp_1")).isFalse();
      large.sync();
      if (!syncedBefore) {
        small.sync();
        table.syncDirectory("tmp_1/p.proj");
      }
    }
    table.syncDirectory("tmp_1");
    table.syncDirectory("");

    SimDisk found = stored.reboot();
    assertThat(found.readAll("store/a/tmp_1/p.proj/small", 9)).containsExactly(1);
    assertThat(found.sizeBytes("store/a/tmp_1/large")).isEqualTo(10 + (2 << 20));
  }

  /** Otherwise a later write could fail it, although a start finds it. */
  @Test
  void aCommitIsSyncedByWhoeverWritesIt() throws IOException {
    FaultyDisk disk = new FaultyDisk(new SimDisk(0));
    disk.createDirectories(RedoRecords.DIRECTORY);
    RedoLog log = RedoLog.create(disk, 1, new byte[0], () -> {});
    byte[] change = RedoRecords.forget(List.of("store/a/part_1"));
    long durable = log.add(change, true);
    log.flush(log.add(change, false), false);
    disk.fullFrom(0);
    assertThatThrownBy(() -> log.flush(log.add(change, false), false))
        .isInstanceOf(IOException.class);

    log.flush(durable, true);
    log.close();
  }

  @Test
  void aPartThatAnotherProgramHasWrittenIsNotOverwritten() throws IOException {
    SimDisk disk = tables(0);
    disk.createDirectories(RedoRecords.DIRECTORY);
    AtomicFile.write(disk, RedoRecords.path(2), Written.of(1).bytes());
    disk.createDirectories("store/a/part_0");
    AtomicFile.write(disk, "store/a/part_0/data.bin", new byte[] {7});
    assertThatThrownBy(redo(disk)::start).hasMessageContaining("another program");
    assertThat(disk.readAll("store/a/part_0/data.bin", 10)).containsExactly(7);
  }
}
