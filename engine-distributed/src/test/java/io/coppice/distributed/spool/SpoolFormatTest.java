package io.coppice.distributed.spool;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.CityHash;
import io.coppice.base.seed.Seeds;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Cluster.Replica;
import io.coppice.distributed.link.ShardConnection.Column;
import io.coppice.fixtures.Golden;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.Compressor;
import io.coppice.parts.compress.Decompressor;
import io.coppice.protocol.ClientInfo;
import io.coppice.protocol.Revision;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpoolFormatTest {
  private static final String QUERY = "INSERT INTO d.t (k) VALUES";

  @TempDir Path directory;
  private final BufferAllocator allocator = new RootAllocator(256 << 20);
  private final SpoolReader reader = new SpoolReader(allocator);

  @AfterEach
  void leaksNothing() {
    reader.close();
    allocator.close();
  }

  private Path unpack(String archive) throws IOException {
    Path target = directory.resolve(archive);
    try (InputStream in = Files.newInputStream(Golden.root().resolve(archive))) {
      Golden.unpackTar(archive.endsWith(".gz") ? new GZIPInputStream(in) : in, target);
    }
    return target;
  }

  private List<Path> goldenFiles() throws IOException {
    for (String engine : List.of("spool-18.16.1", "spool-26.7")) {
      try (Stream<Path> archives = Files.list(Golden.root().resolve(engine))) {
        for (Path archive : archives.filter(path -> path.toString().contains(".tar")).toList()) {
          unpack(engine + "/" + archive.getFileName());
        }
      }
    }
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(path -> path.toString().endsWith(".bin")).sorted().toList();
    }
  }

  private SpoolFile open(Path file) throws IOException {
    return reader.open(new LocalDisk(file.getParent()), file.getFileName().toString());
  }

  private SpoolFile open(byte[] bytes) throws IOException {
    Disk disk = new SimDisk(0);
    AtomicFile.write(disk, "1.bin", bytes);
    return reader.open(disk, "1.bin");
  }

  private List<String> rows(SpoolFile file) throws IOException {
    List<String> rows = new ArrayList<>();
    reader.blocks(
        file,
        block -> {
          for (int row = 0; row < block.getRowCount(); row++) {
            rows.add(String.valueOf(block.getVector(0).getObject(row)));
          }
        });
    return rows;
  }

  @Test
  void everyGoldenFileIsReadAndEveryDirectoryNameUnderstood() throws IOException {
    List<Path> files = goldenFiles();
    assertThat(files).hasSize(45);
    for (Path path : files) {
      SpoolFile file = open(path);
      assertThat(rows(file)).as("%s", path).isNotEmpty().hasSize((int) file.rows());
      assertThat(Destination.parse(path.getParent().getFileName().toString())).isPresent();
    }
  }

  @Test
  void headerOf267HasItsFields() throws IOException {
    SpoolFile file =
        open(unpack("spool-26.7/with_settings.tar.gz").resolve("shard1_all_replicas/1.bin"));
    SpoolHeader header = file.header();
    assertThat(header.query()).isEqualTo("INSERT INTO d.t (k, s, d) VALUES");
    assertThat(header.settings()).containsEntry("insert_deduplication_token", "tok");
    assertThat(header.columns().orElseThrow())
        .containsExactly(
            new Column("k", "UInt64"), new Column("s", "String"), new Column("d", "Date"));
    assertThat(header.origin()).contains(new SpoolHeader.Origin(1, "c1", "d.dist", "d.t"));
    assertThat(rows(file)).containsExactly("1", "2");
  }

  @Test
  void blocksOfGoldenFilesAreWrittenAndReadAgain() throws IOException {
    for (Path path : goldenFiles()) {
      SpoolFile file = open(path);
      Disk disk = new SimDisk(0);
      reader.blocks(
          file,
          block -> {
            try (EncodedBlock encoded =
                EncodedBlock.of(block, (int) file.header().revision(), allocator)) {
              encoded.write(disk, "1.bin", file.header(), false);
            }
          });
      SpoolFile again = reader.open(disk, "1.bin");
      assertThat(again.header()).isEqualTo(file.header());
      assertThat(rows(again)).isEqualTo(rows(file));
      if (file.header().columns().isEmpty()) {
        assertThat(disk.readAll("1.bin", 1000)).as("%s", path).isEqualTo(Files.readAllBytes(path));
      }
    }
  }

  private static ByteWriter block(int revision, int rows) {
    ByteWriter block = new ByteWriter().u8(1).u8(0).u8(2).u32(-1).u8(0).varUInt(1).varUInt(rows);
    block.string("k").string("Int64").zeros(revision >= Revision.CUSTOM_SERIALIZATION ? 1 : 0);
    for (int row = 0; row < rows; row++) {
      block.u64(row);
    }
    return block;
  }

  private byte[] frames(byte[] plain) {
    try (Compressor compressor = new Compressor(allocator)) {
      return compressor.compressAll(CodecChain.LZ4, plain, 1 << 16);
    }
  }

  private static ByteWriter signed(byte[] fields) {
    return new ByteWriter()
        .varUInt(0xCAFEDACEL)
        .string(fields)
        .bytes(CityHash.cityHash128(fields).toBytes());
  }

  @Test
  void everyGenerationOfHeadersIsRead() throws IOException {
    for (int revision :
        new int[] {54_433, 54_447, 54_460, Revision.CURRENT, Revision.CURRENT + 9}) {
      ByteWriter fields = new ByteWriter().varUInt(revision).string(QUERY);
      fields.string("insert_quorum").u8(0).string("2").string("");
      List<Runnable> additions =
          List.of(
              () -> {},
              () -> ClientInfo.INITIAL.write(fields, revision),
              () -> fields.varUInt(2).varUInt(16).string("k Int64"),
              () -> fields.bytes(block(revision, 0).toByteArray()),
              () -> fields.varUInt(1).string("c").string("d.dist").string("d.t"),
              () -> fields.string("a field of the future").u8(0xff));
      for (Runnable addition : additions) {
        addition.run();
        byte[] data = frames(block(revision, 2).toByteArray());
        SpoolFile file = open(signed(fields.toByteArray()).bytes(data).toByteArray());
        assertThat(file.header().settings()).isEqualTo(Map.of("insert_quorum", "2"));
        assertThat(rows(file)).containsExactly("0", "1");
      }
    }
    ByteWriter old = new ByteWriter().varUInt(0xCAFECABEL).string("insert_quorum").varUInt(2);
    old.string("").string(QUERY).bytes(frames(block(Revision.OLDEST, 2).toByteArray()));
    assertThat(open(old.toByteArray()).header().settings()).isEqualTo(Map.of("insert_quorum", "2"));
    assertThat(open(old.toByteArray()).rows()).isEqualTo(2);
  }

  @Test
  void fileThatIsCutBetweenTwoFramesIsDamaged() throws IOException {
    ByteWriter fields = new ByteWriter().varUInt(Revision.CURRENT).string(QUERY).string("");
    fields.u8(0).varUInt(10_000).varUInt(80_000).string("");
    byte[] plain = block(Revision.CURRENT, 10_000).toByteArray();
    assertThat(open(signed(fields.toByteArray()).bytes(frames(plain)).toByteArray()).rows())
        .isEqualTo(10_000);
    byte[] cut =
        signed(fields.toByteArray()).bytes(frames(Arrays.copyOf(plain, 1 << 16))).toByteArray();
    assertThatThrownBy(() -> open(cut))
        .isInstanceOfSatisfying(
            EngineException.class,
            e -> assertThat(e.code()).isEqualTo(ErrorCode.CANNOT_READ_ALL_DATA));
  }

  @Test
  void everyCutAndEveryFlippedBitOfAFileIsNoticed() throws IOException {
    byte[] whole =
        Files.readAllBytes(
            unpack("spool-26.7/basic_lz4.tar.gz").resolve("shard1_all_replicas/1.bin"));
    for (int at = 0; at < whole.length; at++) {
      byte[] cut = Arrays.copyOf(whole, at);
      byte[] flipped = whole.clone();
      flipped[at] ^= (byte) (1 << (at % 8));
      for (byte[] damaged : List.of(cut, flipped)) {
        assertThatThrownBy(() -> open(damaged), "at %d", at).isInstanceOf(EngineException.class);
      }
    }
  }

  /** Damage under checksums that were computed afterwards reaches every decoder. */
  @Test
  @Tag("extended")
  @Tag("sweep")
  void fuzzedFilesAreReadOrRefused() throws IOException {
    long seed = Seeds.seed();
    SplittableRandom random = new SplittableRandom(seed);
    List<Path> files = new ArrayList<>(goldenFiles());
    files.addAll(
        java.util.Collections.nCopies(
            30,
            files.stream()
                .filter(path -> path.toString().contains("many_types"))
                .findFirst()
                .orElseThrow()));
    int refused = 0;
    int rounds = Seeds.count(Sweep.size(3000, 40_000), 200_000);
    for (int round = 0; round < rounds; round++) {
      Path path = files.get(random.nextInt(files.size()));
      byte[] bytes = fuzzed(Files.readAllBytes(path), (int) open(path).dataOffset(), random);
      try {
        reader.blocks(open(bytes), block -> {});
      } catch (EngineException e) {
        refused++;
      } catch (RuntimeException | Error e) {
        throw new AssertionError("seed " + seed + ", round " + round + ", " + path, e);
      }
    }
    assertThat(refused).isBetween(rounds / 10, rounds - 1);
  }

  private byte[] fuzzed(byte[] file, int dataOffset, SplittableRandom random) {
    ByteReader in = new ByteReader(file, "a golden file");
    if (in.varUInt() == 0xCAFEDACEL && random.nextInt(3) == 0) {
      return signed(mutated(in.stringBytes(file.length), random))
          .bytes(file, dataOffset, file.length - dataOffset)
          .toByteArray();
    }
    try (Decompressor decompressor = new Decompressor(allocator)) {
      byte[] plain = decompressor.decompressAll(file, dataOffset, "a golden file", 1 << 20);
      return new ByteWriter()
          .bytes(file, 0, dataOffset)
          .bytes(frames(mutated(plain, random)))
          .toByteArray();
    }
  }

  private static byte[] mutated(byte[] bytes, SplittableRandom random) {
    for (int changes = random.nextInt(1, 4); changes > 0; changes--) {
      int at = random.nextInt(bytes.length);
      int end = Math.min(bytes.length, at + (random.nextBoolean() ? 1 : random.nextInt(1, 9)));
      Arrays.fill(bytes, at, end, (byte) (random.nextBoolean() ? 0xff : random.nextInt(256)));
    }
    return random.nextInt(10) == 0 ? Arrays.copyOf(bytes, random.nextInt(2 * bytes.length)) : bytes;
  }

  @Test
  void namesOfDirectoriesSayWhereFilesGo() {
    Replica bob = Replica.at("127.0.0.1", 29_902).withCredentials("bob", "p%w:x@");
    Replica other = Replica.at("::1", 9440).withDefaultDatabase("a b").withSecure(true);
    Cluster cluster = Cluster.of("c", Cluster.Shard.of(bob, other));
    assertThat(Destination.ofAddresses(List.of(bob)).name())
        .isEqualTo("bob:p%25w%3Ax%40@127%2E0%2E0%2E1:29902");
    for (String name :
        List.of(
            "shard1_all_replicas",
            "shard1_replica1,shard1_replica2",
            Destination.ofAddresses(List.of(bob, other)).name())) {
      assertThat(Destination.parse(name).orElseThrow().replicas(() -> cluster))
          .containsExactly(bob, other);
    }
    assertThat(List.of("tmp", "shard1", "a@b:99999", "a@b%Z:1", "shard1_replica1,"))
        .allMatch(name -> Destination.parse(name).isEmpty());
  }
}
