package io.coppice.backup.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.io.Allowance;
import io.coppice.backup.io.BackupOutput;
import io.coppice.backup.io.DirectoryStore;
import io.coppice.backup.manifest.Content;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.backup.manifest.Manifest;
import io.coppice.backup.manifest.ManifestReader;
import io.coppice.base.disk.LocalDisk;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The plan that all hosts compute from their file lists. */
class BackupPlanTest {
  private static final int MANY_FILES = 200_000;

  @TempDir Path directory;

  private static Content content(int number) {
    return new Content(100, number, number);
  }

  private static FileList replica(String root, String... partsAndContents) {
    List<FileInfo> files = new ArrayList<>();
    for (String text : partsAndContents) {
      String[] fields = text.split("=");
      files.add(FileInfo.of(root + "/" + fields[0], "f", content(Integer.parseInt(fields[1]))));
    }
    return new FileList(List.of(new FileList.Group(root, "/table", files)));
  }

  @Test
  void equalFilesWithDifferentPartsInTheBaseDoNotShareTheirBytes() {
    FileInfo whole = FileInfo.of("d", "a", content(1));
    FileInfo tail = FileInfo.of("d", "b", content(1)).withBase(new Content(40, 2, 2));
    FileInfo twin = FileInfo.of("d", "c", content(1));

    BackupPlan plan =
        new BackupPlan(
            List.of(new FileList(List.of(new FileList.Group("d", "", List.of(twin, tail, whole))))),
            true);

    assertThat(plan.stored()).containsExactly(whole, tail);
    assertThat(plan.entries()).containsExactly(whole, tail, twin.storedAs("d/a"));
  }

  @Test
  void replicasWithDifferentMergesGiveEachRowOnceAndShareTheWriting() {
    List<FileList> hosts =
        List.of(
            replica("r1", "all_0_0_0=1", "all_1_1_0=2", "all_2_2_0=3"),
            replica("r2", "all_0_1_1=4", "all_2_2_0=3"));

    BackupPlan plan = new BackupPlan(hosts, true);

    assertThat(plan.entries().stream().map(FileInfo::name))
        .containsExactly("r1/all_0_1_1/f", "r1/all_2_2_0/f", "r2/all_0_1_1/f", "r2/all_2_2_0/f");
    assertThat(
            plan.ranges(hosts).stream().map(one -> one.holders() + " " + one.files().get(0).name()))
        .containsExactly("{1} r1/all_0_1_1/f", "{0, 1} r1/all_2_2_0/f");
  }

  @Test
  void besideAnEarlierReleaseEachTableComesFromItsSmallestReplica() {
    FileList.Group extra = new FileList.Group("x", "/extra", List.of());
    FileList.Group unmerged = replica("r1", "all_0_0_0=1", "all_1_1_0=2").groups().get(0);
    List<FileList> hosts =
        List.of(new FileList(List.of(unmerged, extra)), replica("r2", "all_0_1_1=3"));

    BackupPlan earlier = new BackupPlan(hosts, true, OptionalLong.empty(), false);

    assertThat(earlier.stored().stream().map(FileInfo::name)).containsExactly("r1/all_0_1_1/f");
    assertThat(earlier.separates("/table", "/extra")).isTrue();
    assertThat(new BackupPlan(hosts, true).separates("/table", "/extra")).isFalse();
  }

  @Test
  void aFileListSurvivesItsEncoding() throws IOException {
    FileInfo based = FileInfo.of("d/e", "b", content(1)).withBase(new Content(40, 2, 2));
    FileList list =
        new FileList(
            List.of(
                new FileList.Group("d", "", List.of(FileInfo.of("d", "a", Content.EMPTY), based)),
                replica("r", "all_0_0_0=1").groups().get(0)));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();

    list.write(bytes);

    assertThat(FileList.read(new ByteArrayInputStream(bytes.toByteArray()), new Allowance()))
        .isEqualTo(list);
  }

  /** Plans, writes and reads the manifest of many files. */
  public static void main(String[] arguments) throws IOException {
    DirectoryStore store = new DirectoryStore(new LocalDisk(Path.of(arguments[0])), "", false);
    List<FileInfo> files = new ArrayList<>();
    List<String> names = IntStream.range(0, 50).mapToObj(i -> "column" + i + ".bin").toList();
    for (int part = 0; files.size() < MANY_FILES; part++) {
      String inBackup = "data/database/table/all_%s_%<s_0".formatted(part);
      names.forEach(name -> files.add(FileInfo.of(inBackup, name, content(files.size()))));
    }
    BackupPlan plan =
        new BackupPlan(List.of(new FileList(List.of(new FileList.Group("data", "", files)))), true);
    Manifest manifest = new Manifest(new UUID(1, 2), Instant.EPOCH, "", true, Optional.empty());
    BackupOutput.write(store.create(".backup", 0), out -> manifest.write(out, plan.entries()));
    List<FileInfo> read = new ArrayList<>();
    ManifestReader.read(store, content -> true, read::add, new Allowance());
    System.out.println(read.equals(plan.entries()) + " " + read.size());
  }

  @Test
  @Tag("slow")
  void aManifestIsWrittenAndReadInFourHundredBytesOfHeapPerFile() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx" + 400L * MANY_FILES / 1024 + "k",
                "-XX:+UseSerialGC",
                "-cp",
                System.getProperty("java.class.path"),
                BackupPlanTest.class.getName(),
                directory.toString())
            .redirectErrorStream(true)
            .start();

    assertThat(new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .contains("true " + MANY_FILES);
    assertThat(process.waitFor()).isZero();
  }
}
