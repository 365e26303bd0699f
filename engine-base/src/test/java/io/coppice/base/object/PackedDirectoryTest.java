package io.coppice.base.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.PowerCutException;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.base.seed.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A packed directory behaves as one with a metadata file for each file, also after a crash. */
class PackedDirectoryTest {
  private static final String PACKED = "part/" + PackedDirectory.NAME;

  private final SimObjectStore store = new SimObjectStore(1);
  private final Map<String, ObjectFile> files = new TreeMap<>();
  private final Map<String, String> contents = new TreeMap<>();

  @BeforeEach
  void upload() throws IOException {
    int sizeBytes = 0;
    for (String name : List.of("empty.bin", "a.bin", PackedDirectory.NAME, "b.bin", "z.bin")) {
      byte[] content = Contents.bytes(sizeBytes);
      String key = "p/shared/t/1/" + sizeBytes;
      boolean inline = sizeBytes < 300;
      if (!inline) {
        store.write(key, content);
      }
      files.put(name, inline ? ObjectFile.ofInline(content) : ObjectFile.of(key, sizeBytes));
      contents.put("part/" + name, HexFormat.of().formatHex(content));
      sizeBytes += 100;
    }
  }

  private ObjectDisk open(Disk names) {
    return new ObjectDisk(names, store, "p/", new Random(store.keys().size()));
  }

  private ObjectDisk packed(Disk names) throws IOException {
    ObjectDisk disk = open(names);
    disk.createDirectories("part");
    assertThat(disk.putPacked("part", files, true)).isTrue();
    disk.syncDirectory("part");
    disk.syncDirectory("");
    return disk;
  }

  private static Map<String, String> read(Disk disk, String directory) throws IOException {
    Map<String, String> found = new TreeMap<>();
    for (String path : Contents.files(disk, directory)) {
      byte[] content = disk.readAll(path, 1000);
      assertThat(disk.exists(path)).isTrue();
      assertThat(disk.sizeBytes(path)).isEqualTo(content.length);
      found.put(path, HexFormat.of().formatHex(content));
    }
    return found;
  }

  @Test
  void readsAndLinksLeaveOneLocalFile(@TempDir Path directory) throws IOException {
    LocalDisk names = new LocalDisk(directory);
    ObjectDisk disk = packed(names);
    assertThat(read(disk, "")).isEqualTo(contents);
    assertThat(disk.modifiedMillis("part/a.bin")).isEqualTo(names.modifiedMillis(PACKED));
    assertThat(disk.list("part", "z.bin"::equals))
        .containsExactly(new Disk.Entry("z.bin", false, 400));
    SecondNames.ofDirectory(disk, "part", "copy");
    assertThat(Contents.files(names, "part")).containsExactly(PACKED);

    disk.deleteRecursively("part");
    disk.rename("copy", "part");
    assertThat(read(disk, "")).isEqualTo(contents);
    disk.deleteRecursively("part");
    assertThat(names.list("")).isEmpty();
    assertThat(store.keys()).as("objects have an owner").hasSize(2);
  }

  /** A change of a disk, whose result or kind of failure is compared. */
  private interface Step {
    Object run(Disk disk) throws IOException;
  }

  private static String outcome(Step step, Disk disk) {
    try {
      return String.valueOf(step.run(disk));
    } catch (IOException e) {
      return e.getClass().getSimpleName();
    }
  }

  private Step randomStep(Random random) {
    List<String> paths = new ArrayList<>(List.of("part", "other", "part/new", "other/new", "top"));
    files.keySet().forEach(name -> paths.addAll(List.of("part/" + name, "other/" + name)));
    String one = paths.get(random.nextInt(paths.size()));
    String two = paths.get(random.nextInt(paths.size()));
    int kind = random.nextInt(10);
    return disk -> {
      switch (kind) {
        case 0 -> Contents.write(disk, one, 7);
        case 1 -> disk.link(one, two);
        case 2 -> disk.rename(one, two.startsWith(one) ? "top" : two);
        case 3 -> disk.replace(one, two);
        case 4 -> disk.delete(one);
        case 5 -> disk.deleteRecursively(one);
        case 6 -> disk.createDirectories(one);
        case 7 -> {
          return disk.exists(one) + " " + disk.sizeBytes(one);
        }
        default -> {
          return disk.list(DiskPath.parent(one));
        }
      }
      return "done";
    };
  }

  @Test
  void randomChangesGiveWhatTheyGiveWithSeparateFiles() throws IOException {
    Random random = new Random(Seeds.seed());
    for (int round = Seeds.count(500); round > 0; round--) {
      ObjectDisk packed = packed(new SimDisk(1));
      ObjectDisk separate = new ObjectDisk(new SimDisk(1), store, "q/", new Random(round));
      separate.createDirectories("part");
      for (Map.Entry<String, ObjectFile> file : files.entrySet()) {
        separate.put("part/" + file.getKey(), file.getValue(), true);
      }
      packed.createDirectories("other");
      separate.createDirectories("other");
      for (int i = 0; i < 4; i++) {
        Step step = randomStep(random);
        String place = "seed %s, round %s, step %s".formatted(Seeds.seed(), round, i);
        assertThat(outcome(step, packed)).as(place).isEqualTo(outcome(step, separate));
        assertThat(read(packed, "")).as(place).isEqualTo(read(separate, ""));
      }
    }
  }

  /** The directory has its files, with or without the new one, and takes further changes. */
  private void requireWhole(Disk names, String step) throws IOException {
    ObjectDisk disk = open(names);
    disk.deleteRecursively("part/new");
    assertThat(read(disk, "")).as(step).isEqualTo(contents);
    Contents.write(disk, "part/new", 0);
    disk.delete("part/new");
    assertThat(read(disk, "")).as(step).isEqualTo(contents);
    assertThat(Contents.files(names, "")).as(step).containsExactlyElementsOf(contents.keySet());
  }

  /** Returns the number of steps. */
  private int cutEachStep(Random seeds, UnaryOperator<Disk> decorator) throws IOException {
    for (int step = 0; ; step++) {
      SimDisk names = new SimDisk(seeds.nextLong());
      ObjectDisk disk = packed(decorator.apply(names));
      names.crashAt(names.operations() + step);
      try {
        Contents.write(disk, "part/new", 0);
        return step;
      } catch (PowerCutException e) {
        requireWhole(names.reboot(), e.getMessage());
      }
    }
  }

  @Test
  void aPowerCutAtAnyStepOfAnExpansionLosesNoFile() throws IOException {
    Random seeds = new Random(Seeds.seed());
    for (int round = Seeds.count(10); round > 0; round--) {
      assertThat(cutEachStep(seeds, names -> names)).isGreaterThan(4 * files.size());
    }
  }

  @Test
  void anExpansionThatForgetsItsSyncsIsCaught() {
    Random seeds = new Random(Seeds.FIXED);
    assertThatThrownBy(
            () ->
                cutEachStep(
                    seeds, names -> new FaultyDisk(names).skipSyncs(path -> path.endsWith(".tmp"))))
        .isInstanceOfAny(AssertionError.class, EngineException.class);
  }

  @Test
  void aDiskErrorAtAnyStepOfAnExpansionLosesNoFile() throws IOException {
    for (int step = 0; ; step++) {
      SimDisk names = new SimDisk(1);
      packed(names);
      FaultyDisk faulty = new FaultyDisk(names).failAt(step);
      try {
        Contents.write(open(faulty), "part/new", 0);
      } catch (IOException e) {
        assertThat(e).hasStackTraceContaining("injected");
      }
      requireWhole(names, "step " + step);
      if (faulty.operationCount() <= step) {
        return;
      }
    }
  }

  @Test
  void aReaderFindsEveryFileAtEachStepOfAnExpansion() throws IOException {
    for (int step = 0; ; step++) {
      SimDisk names = new SimDisk(1);
      ObjectDisk writer = packed(names);
      AtomicBoolean expanded = new AtomicBoolean();
      Runnable expansion =
          () -> {
            expanded.set(true);
            assertThatCode(() -> writer.metadataFiles().expand("part")).doesNotThrowAnyException();
          };
      assertThat(read(open(new FaultyDisk(names).runAt(step, expansion)), "")).isEqualTo(contents);
      if (!expanded.get()) {
        assertThat(step).isGreaterThan(20);
        return;
      }
    }
  }

  private ObjectDisk withPackedFile(byte[] bytes) throws IOException {
    SimDisk names = new SimDisk(1);
    names.createDirectories("part");
    AtomicFile.write(names, PACKED, bytes);
    return open(names);
  }

  @Test
  void aTornFileIsListedAsAnEmptyOneAndCanBeDeleted() throws IOException {
    byte[] whole = PackedDirectory.print(files).orElseThrow();
    for (int size = 0; size < whole.length; size++) {
      byte[] cut = Arrays.copyOf(whole, size);
      for (byte[] torn : List.of(cut, Arrays.copyOf(cut, whole.length))) {
        if (Arrays.equals(torn, whole)) {
          continue;
        }
        ObjectDisk disk = withPackedFile(torn);
        assertThat(disk.list("part"))
            .containsExactly(new Disk.Entry(PackedDirectory.NAME, false, 0));
        disk.deleteRecursively("part");
        assertThat(disk.list("")).isEmpty();
      }
    }
  }

  @Test
  void noFlippedBitGivesOtherBytes() throws IOException {
    byte[] whole = PackedDirectory.print(files).orElseThrow();
    for (int at = 0; at < whole.length; at++) {
      byte[] damaged = whole.clone();
      damaged[at] ^= (byte) (1 << at % 8);
      ObjectDisk disk = withPackedFile(damaged);
      assertThatThrownBy(() -> read(disk, ""))
          .as("byte %d", at)
          .isInstanceOf(EngineException.class);
    }
  }

  @Test
  void anotherVersionIsRefusedByName() throws IOException {
    byte[] later = PackedDirectory.print(files).orElseThrow();
    later["coppice packed directory version: ".length()] = '2';
    ObjectDisk disk = withPackedFile(later);
    assertThatThrownBy(() -> disk.readAll("part/a.bin", 1000))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNKNOWN_FORMAT));
  }

  @Test
  void onlyAPartOfSharedObjectsAndOfLimitedSizeIsPacked() throws IOException {
    ObjectDisk disk = open(new SimDisk(1));
    ObjectFile large = ObjectFile.ofInline(new byte[ObjectFile.LIMIT_BYTES]);
    for (Map<String, ObjectFile> refused :
        List.of(
            Map.of("a.bin", ObjectFile.EMPTY),
            Map.of(PackedDirectory.NAME, ObjectFile.of("p/own", 1)),
            Map.of(PackedDirectory.NAME, large))) {
      assertThat(disk.putPacked("", refused, true)).isFalse();
    }
    assertThat(disk.list("")).isEmpty();
  }

  @Test
  void aDirectoryMayHaveTheNameOfThePackedFile(@TempDir Path directory) throws IOException {
    ObjectDisk disk = open(new LocalDisk(directory));
    Contents.write(disk, PackedDirectory.NAME + "/a", 5);
    Contents.write(disk, "b", 5);
    assertThat(read(disk, "")).containsOnlyKeys("b", PackedDirectory.NAME + "/a");
  }
}
