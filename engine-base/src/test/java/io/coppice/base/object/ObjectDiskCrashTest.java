package io.coppice.base.object;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.base.seed.Seeds;
import java.io.IOException;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A power cut or a disk error at any step may leak objects, but loses none that has a name. */
class ObjectDiskCrashTest {
  /** Links as mutations and FREEZE make them; one count goes beyond 9 and back. */
  private static void live(Disk disk) throws IOException {
    Contents.write(disk, "tmp/a", 10);
    Contents.write(disk, "tmp/p/b", 20);
    disk.syncDirectory("tmp/p");
    disk.syncDirectory("tmp");
    disk.rename("tmp", "one");
    disk.syncDirectory("");
    SecondNames.ofDirectory(disk, "one", "two");
    disk.createDirectories("many");
    for (int i = 0; i < 10; i++) {
      disk.link("two/a", "many/" + i);
    }
    disk.syncDirectory("");
    disk.deleteRecursively("one");
    AtomicFile.write(disk, "two/p/b", Contents.bytes(30));
    disk.rename("two/p/b", "many/b");
    disk.rename("many/b", "b");
    disk.delete("b");
    disk.replace("many/0", "many/1");
    disk.delete("two/a");
    disk.deleteRecursively("many");
    disk.deleteRecursively("two");
  }

  /** Deletes the files one by one. Until then each is readable, and its count is not too low. */
  private static void assertNothingLost(SimDisk metadata, SimObjectStore store, String step)
      throws IOException {
    ObjectDisk disk = new ObjectDisk(metadata, store, "", new Random(0));
    for (List<String> files = Contents.files(disk, "");
        !files.isEmpty();
        files = Contents.files(disk, "")) {
      for (String path : files) {
        ObjectFile file = disk.file(path);
        assertThat(store.keys()).as("%s after %s", path, step).containsAll(file.keys());
        if (!file.objects().isEmpty()) {
          assertThat(file.referenceCount() + 1)
              .as("the count of %s after %s", path, step)
              .isGreaterThanOrEqualTo(metadata.linkCount(path).orElse(1)); // Windows does not say
        }
        if (path.startsWith("one/") || path.equals("two/a")) {
          assertThat(file.sizeBytes()).as("%s after %s", path, step).isPositive();
        }
      }
      disk.delete(files.get(0));
    }
  }

  @Test
  void withoutACrashNothingIsLeft() throws IOException {
    SimObjectStore store = new SimObjectStore(1);
    live(new ObjectDisk(new SimDisk(1), store, "", new Random(1)));
    assertThat(store.requests(SimObjectStore.Request.PUT)).isEqualTo(3);
    assertThat(store.keys()).isEmpty();
  }

  @Test
  @Tag("extended")
  void aPowerCutAtAnyStepLosesNoObject() throws IOException {
    Random seeds = new Random(Seeds.seed());
    for (int round = Seeds.count(20); round > 0; round--) {
      for (int step = 0; ; step++) {
        SimDisk metadata = new SimDisk(seeds.nextLong()).crashAt(step);
        SimObjectStore store = new SimObjectStore(1);
        try {
          live(new ObjectDisk(metadata, store, "", new Random(1)));
          assertThat(step).isGreaterThan(80);
          break;
        } catch (IOException e) {
          assertThat(metadata.crashed()).isTrue();
          assertNothingLost(metadata.reboot(), store, e.getMessage());
        }
      }
    }
  }

  @Test
  void aDiskErrorAtAnyStepLosesNoObject() throws IOException {
    FaultyDisk rehearsal = new FaultyDisk(new SimDisk(1));
    live(new ObjectDisk(rehearsal, new SimObjectStore(1), "", new Random(1)));
    for (int step = 0; step < rehearsal.operationCount(); step++) {
      SimDisk metadata = new SimDisk(Seeds.seed() + step);
      SimObjectStore store = new SimObjectStore(1);
      try {
        live(new ObjectDisk(new FaultyDisk(metadata).failAt(step), store, "", new Random(1)));
      } catch (IOException e) {
        assertThat(e).hasStackTraceContaining("injected");
      }
      assertNothingLost(metadata.reboot(), store, rehearsal.operations().get(step));
    }
  }
}
