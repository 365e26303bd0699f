package io.coppice.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.fixtures.Golden;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.zip.GZIPInputStream;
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
    refused(ErrorCode.NOT_IMPLEMENTED, () -> new BackupReader(golden("incr_t")));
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
      if (done || after.exists(BackupManifest.NAME)) {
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
            "<name>&e;</name><size>0</size>",
            "<name>x</name><size>0</size><data_file>/etc/passwd</data_file>")) {
      AtomicFile.write(
          disk,
          BackupManifest.NAME,
          ("<!DOCTYPE config [<!ENTITY e 'x'>]><config><version>1</version><file>"
                  + file
                  + "</file></config>")
              .getBytes(StandardCharsets.UTF_8));
      refused(ErrorCode.BACKUP_DAMAGED, () -> new BackupReader(disk));
    }
  }

  @Test
  void aFileThatTheManifestHasLostIsMissed() throws IOException {
    Disk backup = golden("full_t");
    AtomicFile.write(
        backup,
        BackupManifest.NAME,
        BackupManifest.bytes(
            ID,
            Instant.EPOCH,
            new BackupReader(backup)
                .files("").stream().filter(file -> !file.name().equals(PART + "/k.bin")).toList()));
    assertThat(new BackupReader(backup).faults(""))
        .singleElement()
        .asString()
        .contains(PART + "/k.bin");
  }
}
