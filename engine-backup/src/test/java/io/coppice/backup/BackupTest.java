package io.coppice.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.fixtures.Golden;
import io.coppice.language.statement.BackupLocation;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Backups of 26.7, and what is made of their parts here. */
class BackupTest {
  private static final UUID ID = new UUID(1, 2);
  private static final String PART = "data/d/t/202001_1_1_0";

  @TempDir Path directory;

  private Disk golden(String name) throws IOException {
    try (InputStream in =
        new GZIPInputStream(
            Files.newInputStream(Golden.root().resolve("backup-26.7/" + name + ".tar.gz")))) {
      Golden.unpackTar(in, directory);
    }
    return new LocalDisk(directory.resolve(name));
  }

  private Disk part() throws IOException {
    new BackupReader(golden("full_t")).copy(PART, new LocalDisk(directory), "part");
    return new LocalDisk(directory.resolve("part"));
  }

  private static void write(Disk part, Disk to) throws IOException {
    try (BackupWriter writer = new BackupWriter(to, ID)) {
      writer.addPart(PART, part);
      writer.addPart("twin", part);
      writer.finish(Instant.EPOCH);
    }
  }

  private static void refused(ErrorCode code, org.junit.jupiter.api.function.Executable call) {
    assertThatThrownBy(call::execute)
        .isInstanceOfSatisfying(EngineException.class, e -> assertThat(e.code()).isEqualTo(code));
  }

  @Test
  void theManifestHasWhatClickHousesHasAndEachContentOnce() throws IOException {
    Disk ours = new SimDisk(1);
    Disk part = part();
    write(part, ours);
    assertThat(new BackupReader(ours).files(PART))
        .isNotEmpty()
        .isEqualTo(new BackupReader(new LocalDisk(directory.resolve("full_t"))).files(PART));
    assertThat(ours.exists("twin")).isFalse();
    refused(ErrorCode.BACKUP_ALREADY_EXISTS, () -> write(part, ours));
    for (Disk backup : List.of(ours, golden("db_all"), golden("byname"), golden("dup_nodedup"))) {
      assertThat(new BackupReader(backup).faults("")).isEmpty();
    }
  }

  @Test
  void aFileOfAnotherSizeOrChecksumIsFoundWhileWritingAndAfterwards() throws IOException {
    Disk part = part();
    Disk backup = new SimDisk(1);
    write(part, backup);
    int size = (int) part.sizeBytes("k.bin");
    for (byte[] other :
        List.of(
            new byte[size], new byte[0], Arrays.copyOf(part.readAll("k.bin", size), size + 1))) {
      AtomicFile.write(backup, PART + "/k.bin", other);
      assertThat(new BackupReader(backup).faults(""))
          .singleElement()
          .asString()
          .contains("k.bin: expected " + size, "found " + other.length);
      refused(
          ErrorCode.BACKUP_DAMAGED,
          () -> new BackupReader(backup).copy("twin", new SimDisk(1), "to"));
      AtomicFile.write(part, "k.bin", other);
      Disk next = new SimDisk(1);
      refused(ErrorCode.BACKUP_DAMAGED, () -> write(part, next));
      assertThat(next.list("")).isEmpty();
    }
  }

  @Test
  void afterAPowerCutThereIsAWholeBackupOrNoManifest() throws IOException {
    Disk part = part();
    boolean done = false;
    for (int cut = 1; !done; cut++) {
      SimDisk disk = new SimDisk(cut).crashAt(cut);
      try {
        write(part, disk);
        done = true;
        disk.crash();
      } catch (IOException e) {
        assertThat(disk.crashed()).isTrue();
      }
      Disk after = disk.reboot();
      if (done || after.exists(".backup")) {
        assertThat(new BackupReader(after).faults("")).as("cut and seed %d", cut).isEmpty();
      }
    }
  }

  @Test
  void aHostileManifestIsRefused() throws IOException {
    Disk disk = new SimDisk(1);
    refused(ErrorCode.BACKUP_NOT_FOUND, () -> new BackupReader(disk));
    for (String file :
        List.of(
            "",
            "<name>",
            "<name>../x</name><size>0</size>",
            "<name>x</name><size>1</size>",
            "<name>x</name><size>-1</size>",
            "<name>x</name><size>0</size><!--" + "x".repeat(1 << 20) + "-->",
            "<name>x</name><size>0</size><a b='" + "x".repeat(1 << 20) + "'/>",
            "<name>" + "x".repeat(1 << 20) + "</name><size>0</size>",
            "<a>".repeat(100_000),
            IntStream.range(0, 1000).mapToObj(i -> "<a" + i + "/>").collect(Collectors.joining()),
            "<name>&e;</name><size>0</size>",
            "<name>x</name><size>0</size><data_file>/etc/passwd</data_file>")) {
      AtomicFile.write(
          disk,
          ".backup",
          ("<!DOCTYPE config [<!ENTITY e 'x'>]><config><version>1</version><uuid>"
                  + ID
                  + "</uuid><timestamp>2026-01-01 00:00:00</timestamp><file>"
                  + file
                  + "</file></config>")
              .getBytes(StandardCharsets.UTF_8));
      refused(ErrorCode.BACKUP_DAMAGED, () -> new BackupReader(disk));
    }
  }

  @Test
  void aFileThatTheManifestHasLostIsMissed() throws IOException {
    Disk backup = golden("full_t");
    String manifest = new String(backup.readAll(".backup", 1 << 20), StandardCharsets.UTF_8);
    AtomicFile.write(
        backup,
        ".backup",
        manifest
            .replaceFirst("<file><name>" + PART + "/k.bin<.*?</file>", "")
            .getBytes(StandardCharsets.UTF_8));
    assertThat(new BackupReader(backup).faults(""))
        .singleElement()
        .asString()
        .contains(PART + "/k.bin");
  }

  private BackupReader open(String name) throws IOException {
    return new BackupReader(
        BackupLocation.file(directory.resolve(name).toString()),
        Optional.empty(),
        Destinations.NONE);
  }

  @Test
  void incrementsOfClickHouseAreReadThroughBasesThatWereMovedWithThem() throws IOException {
    for (String name : List.of("incr_t", "lg_incr")) {
      golden(name);
      refused(ErrorCode.BACKUP_NOT_FOUND, () -> open(name));
    }
    golden("full_t");
    Disk base = golden("lg_full");
    for (String name : List.of("incr_t", "lg_incr")) {
      assertThat(open(name).faults("")).isEmpty();
    }
    // The base has the first 28 bytes of this file.
    assertThat(open("lg_incr").bytes("data/d/lg/k.bin"))
        .hasSize(55)
        .startsWith(base.readAll("data/d/lg/k.bin", 28));
    AtomicFile.write(base, "data/d/lg/k.bin", new byte[28]);
    assertThat(open("lg_incr").faults(""))
        .singleElement()
        .asString()
        .contains(
            "lg_full/data/d/lg/k.bin + ".replace('/', File.separatorChar),
            "lg_incr/data/d/lg/k.bin".replace('/', File.separatorChar));
  }

  @Test
  void everyFlippedByteOfOurManifestIsFound() throws IOException {
    Disk backup = new SimDisk(1);
    try (BackupWriter writer = new BackupWriter(backup, ID)) {
      writer.add("metadata/d/t.sql", new byte[] {1, 2, 3});
      writer.add("metadata/d/u.sql", new byte[] {1, 2, 3});
      writer.finish(Instant.EPOCH);
    }
    List<BackupFile> files = new BackupReader(backup).files("");
    byte[] manifest = backup.readAll(".backup", 1 << 20);
    for (int at = 0; at < manifest.length; at++) {
      for (int bit : new int[] {1, 128}) {
        byte[] flipped = manifest.clone();
        flipped[at] = (byte) (flipped[at] ^ bit);
        AtomicFile.write(backup, ".backup", flipped);
        assertThatThrownBy(() -> new BackupReader(backup), "byte %d", at)
            .isInstanceOf(EngineException.class)
            .hasMessageContaining(".backup");
      }
    }
    assertThat(files).hasSize(2);
  }

  @Test
  void aDamagedOrHostileArchiveIsRefusedAndWritesNothing() throws IOException {
    Files.copy(Golden.root().resolve("backup-26.7/t.tzst"), directory.resolve("t.tzst"));
    try (BackupReader reader = open("t.tzst")) {
      assertThat(reader.files("")).hasSize(121);
      assertThat(reader.faults("")).isEmpty();
    }
    byte[] whole = Files.readAllBytes(directory.resolve("t.tzst"));
    Files.write(directory.resolve("cut.tzst"), Arrays.copyOf(whole, whole.length / 2));
    Files.write(directory.resolve("other.zip"), whole);
    Files.write(directory.resolve("other.tar"), whole);
    Files.write(directory.resolve("other.tar.gz"), whole);
    try (TarArchiveOutputStream tar =
        new TarArchiveOutputStream(Files.newOutputStream(directory.resolve("long.tar")))) {
      TarArchiveEntry name = new TarArchiveEntry("@LongLink", TarConstants.LF_GNUTYPE_LONGNAME);
      name.setSize(1 << 20);
      tar.putArchiveEntry(name);
      tar.write("x".repeat(1 << 20).getBytes(StandardCharsets.UTF_8));
      tar.closeArchiveEntry();
      tar.putArchiveEntry(new TarArchiveEntry("x"));
      tar.closeArchiveEntry();
    }
    for (String name : List.of("cut.tzst", "other.zip", "other.tar", "other.tar.gz", "long.tar")) {
      refused(ErrorCode.BACKUP_DAMAGED, () -> open(name));
    }
    Files.createDirectory(directory.resolve("inner"));
    try (TarArchiveOutputStream tar =
        new TarArchiveOutputStream(Files.newOutputStream(directory.resolve("inner/up.tar")))) {
      tar.putArchiveEntry(new TarArchiveEntry("../outside", true));
      tar.closeArchiveEntry();
      TarArchiveEntry link = new TarArchiveEntry(".backup", TarConstants.LF_SYMLINK);
      link.setLinkName("../t.tzst");
      tar.putArchiveEntry(link);
      tar.closeArchiveEntry();
    }
    refused(ErrorCode.BACKUP_NOT_FOUND, () -> open("inner/up.tar"));
    assertThat(directory.resolve("outside")).doesNotExist();
  }
}
