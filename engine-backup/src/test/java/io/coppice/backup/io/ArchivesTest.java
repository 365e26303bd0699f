package io.coppice.backup.io;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.sim.SimDisk;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ArchivesTest {
  private static void write(SimDisk disk, ArchiveKind kind, List<byte[]> members)
      throws IOException {
    try (BackupOutput archive =
        new ArchiveOutput(new DirectoryStore(disk, "", true), "a", kind, -1, new UUID(1, 2))) {
      archive.claim();
      for (int i = 0; i < members.size(); i++) {
        byte[] member = members.get(i);
        BackupOutput.write(archive.create("m" + i, member.length), out -> out.write(member));
      }
      archive.commit(out -> out.write('x'));
    }
  }

  /** Regression: Java 25 took a member for truncated if a read ended within its last match. */
  @Test
  void aMemberOfAZipIsReadWhereverItEnds() throws IOException {
    List<byte[]> members = IntStream.range(8100, 8500).mapToObj(byte[]::new).toList();
    SimDisk disk = new SimDisk(1);
    write(disk, ArchiveKind.ZIP, members);
    ReadableFile file = disk.open("a");
    try (ArchiveSource source = new ArchiveSource("a", true, file, file, new Allowance())) {
      for (int i = 0; i < members.size(); i++) {
        try (InputStream in = Channels.newInputStream(source.open("m" + i))) {
          assertThat(in.readAllBytes()).isEqualTo(members.get(i));
        }
      }
    }
  }

  /** Regression: a zip that failed at the end of a member kept its lock. */
  @ParameterizedTest
  @EnumSource
  void anArchiveThatFillsTheDiskLeavesNothing(ArchiveKind kind) throws IOException {
    Random random = new Random(1); // any noise will do;
    List<byte[]> members = Stream.generate(() -> new byte[8000]).limit(40).toList();
    members.forEach(random::nextBytes);
    SimDisk disk = new SimDisk(1).withCapacity(1000);
    assertThatIOException()
        .isThrownBy(() -> write(disk, kind, members))
        .satisfies(
            e -> assertThat(e.getSuppressed()).allMatch(FileSystemException.class::isInstance));
    assertThat(disk.list("")).isEmpty();
  }

  @Test
  void aCompressorThatGetsNoHeapLeavesNothing() throws IOException {
    for (int refused : List.of(1, 2)) { // the first compressor only checks the level
      SimDisk disk = new SimDisk(1);
      AtomicInteger requests = new AtomicInteger();
      Heap.refuseWhen(() -> requests.incrementAndGet() == refused);
      try {
        assertThatThrownBy(() -> write(disk, ArchiveKind.BZIP2, List.of()))
            .hasMessageContaining("the heap has no room");
      } finally {
        Heap.refuseWhen(null);
      }
      assertThat(disk.list("")).isEmpty();
    }
  }
}
