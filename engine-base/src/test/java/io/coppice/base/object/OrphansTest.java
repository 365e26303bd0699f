package io.coppice.base.object;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.object.Orphans.Orphan;
import io.coppice.base.object.sim.SimObjectStore;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OrphansTest {
  private final AtomicLong now = new AtomicLong();
  private final SimObjectStore store = new SimObjectStore(1).clock(now::get);
  private final SimDisk metadata = new SimDisk(1);
  private final ObjectDisk disk = new ObjectDisk(metadata, store, "p/", new Random(1), "one");

  private String leak() throws IOException {
    Contents.write(disk, "lost", 3);
    String key = disk.file("lost").keys().get(0);
    metadata.delete("lost");
    return key;
  }

  @Test
  void onlyOldObjectsOfTheDisksShapeThatNothingNamesAreFound() throws IOException {
    Contents.write(disk, "store/t/detached/part/a", 1);
    Contents.write(disk, "shadow/1/a", 2);
    String old = leak();
    store.write("p/shared/abc/" + "x".repeat(29), new byte[1]);
    store.write("p/notes.txt", new byte[1]);
    store.write("q/abc/" + "x".repeat(29), new byte[1]);
    now.set(100);
    leak();
    List<Orphan> found = Orphans.find(disk.within("store"), 99);
    assertThat(found).extracting(Orphan::key).containsExactly(old);
    assertThat(found.get(0).own()).isTrue();
    Orphans.remove(disk, found);
    assertThat(store.keys()).hasSize(6).doesNotContain(old);
  }

  @Test
  void theObjectsOfAnotherServerWithTheSamePrefixAreNotItsOwn() throws IOException {
    Contents.write(new ObjectDisk(new SimDisk(2), store, "p/", new Random(2), "two"), "a", 1);
    assertThat(Orphans.find(disk, 0)).extracting(Orphan::own).containsExactly(false);
  }

  @Test
  void aMissingDirectoryIsNoEmptyDisk() {
    ObjectDisk missing = new ObjectDisk(metadata.within("gone"), store, "p/", new Random(1), "one");
    assertThatThrownBy(() -> Orphans.find(missing, 0)).isInstanceOf(NoSuchFileException.class);
  }

  @Test
  @Tag("extended")
  void filesThatAreWrittenRenamedAndLinkedMeanwhileKeepTheirObjects(@TempDir Path directory)
      throws IOException, InterruptedException, ExecutionException {
    ObjectDisk busy = new ObjectDisk(new LocalDisk(directory), store, "p/", new Random(1), "one");
    for (int i = 0; i < 100; i++) {
      Contents.write(busy, "m/" + i, 1);
    }
    Contents.write(busy, "z/a", 1);
    FutureTask<Boolean> work =
        new FutureTask<>(
            () -> {
              for (int i = 0; i < 300; i++) {
                busy.rename("z", "a");
                busy.link("a/a", "b");
                Contents.write(busy, "a/" + i, 1);
                busy.rename("a", "z");
                busy.replace("b", "z/a");
              }
              return true;
            });
    Contents.THREADS.execute(work);
    do {
      assertThat(Orphans.find(busy, 0)).isEmpty();
    } while (!work.isDone());
    assertThat(work.get()).isTrue();
  }
}
