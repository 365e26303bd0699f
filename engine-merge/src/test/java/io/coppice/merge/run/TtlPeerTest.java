package io.coppice.merge.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.PartFiles;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.PeerException;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Parts of tables with random TTL, merged by the engine and by us: the names and the bytes are the
 * same, those of ttl.txt too.
 */
@Tag("peer")
class TtlPeerTest {
  private static final long SEED = Seeds.seed();
  private static final int TABLES = Seeds.count(30, 60);

  private static final List<String> SETTINGS =
      List.of(
          "min_bytes_for_wide_part = 0",
          "min_bytes_for_wide_part = 1000000000",
          "min_bytes_for_wide_part = 0, index_granularity = 64, merge_max_block_size = 50");

  private static final List<String> RULES =
      List.of(
          "d",
          "t + INTERVAL 1 DAY",
          "d WHERE v % 3 = 0",
          "t WHERE s = 'b'",
          "d + INTERVAL 1 DAY RECOMPRESS CODEC(ZSTD(3))",
          "t + INTERVAL 2 DAY RECOMPRESS CODEC(LZ4HC(5))",
          "d GROUP BY k SET v = sum(v)",
          "t GROUP BY k, j SET v = max(v) + min(k), s = anyLast(s), t = max(t)");

  @TempDir Path directory;

  private final List<String> problems = new ArrayList<>();
  private final List<String> withoutRollUpTimes = new ArrayList<>();

  @Test
  void whatExpiresGoesAsItDoesInTheEngine() throws IOException {
    compare(SEED, TABLES);
  }

  @Tag("kept")
  @Test
  void aColumnGoesWhenTheRowsWithLiveValuesAreMergedAway() throws IOException {
    compare(40012, 1);
  }

  private void compare(long seed, long tables) throws IOException {
    int merged = 0;
    try (BufferAllocator allocator = new RootAllocator();
        ChdbPeer peer = ChdbPeer.start()) {
      peer.run("CREATE DATABASE d");
      peer.run("SET max_threads = 1, max_insert_threads = 1, optimize_on_insert = 0");
      for (long i = 0; i < tables; i++) {
        Random random = new Random((seed + i) * 0x9E3779B97F4A7C15L);
        String create = create(random);
        String label = "table %s: %s".formatted(i, create);
        try {
          merged += one(peer, create, label, random, allocator) ? 1 : 0;
        } catch (PeerException | EngineException | IllegalStateException e) {
          problems.add(label + "\n    " + e);
        }
        peer.run("DROP TABLE IF EXISTS d.t SYNC");
        assertThat(allocator.getAllocatedMemory()).as(label).isZero();
      }
    }
    System.out.printf("seed %s: of %s tables %s merged with equal bytes%n", seed, tables, merged);
    assertThat(problems).as("%s problems".formatted(problems.size())).isEmpty();
  }

  @Test
  void timesThatPartsDoNotTellAreFoundOutAsInTheEngine() throws IOException {
    String create =
        "CREATE TABLE d.t (k UInt8, d Date, v Int64) ENGINE = MergeTree ORDER BY k%s SETTINGS"
            + " auto_statistics_types = '', min_bytes_for_wide_part = 0";
    try (BufferAllocator allocator = new RootAllocator();
        ChdbPeer peer = ChdbPeer.start()) {
      peer.run("CREATE DATABASE d");
      for (String ttl :
          List.of(
              "d + INTERVAL 1 DAY",
              "d + INTERVAL 45 YEAR",
              "d WHERE v % 3 = 0",
              "d GROUP BY k SET v = sum(v)",
              "d + INTERVAL 1 DAY RECOMPRESS CODEC(ZSTD(3))")) {
        peer.run(create.formatted(""));
        peer.run("SYSTEM STOP MERGES d.t");
        peer.run(
            "INSERT INTO d.t SELECT number % 5, if(number % 3 = 0, '2001-01-01', '2090-01-01'),"
                + " number FROM numbers(100)");
        peer.run(
            "ALTER TABLE d.t MODIFY TTL " + ttl + " SETTINGS materialize_ttl_after_modify = 0");
        merge(peer, create.formatted(" TTL " + ttl), ttl, allocator);
        peer.run("DROP TABLE d.t SYNC");
      }
    }
    assertThat(problems).as("%s problems".formatted(problems.size())).isEmpty();
    assertThat(withoutRollUpTimes)
        .as("if this is empty, remove lacksRollUpTimes")
        .containsExactly("d GROUP BY k SET v = sum(v)");
  }

  private static String create(Random random) {
    List<String> rules = new ArrayList<>();
    for (String rule : RULES) {
      boolean alone = !rule.contains("WHERE") && !rule.contains("RECOMPRESS");
      if (random.nextInt(4) == 0
          && !(alone
              && rules.stream()
                  .anyMatch(
                      r ->
                          r.contains("GROUP BY") == rule.contains("G")
                              && !r.contains("WHERE")
                              && !r.contains("RECOMPRESS")))) {
        rules.add(rule);
      }
    }
    String columnTtl = random.nextInt(3) == 0 ? " TTL d + INTERVAL 5 DAY" : "";
    String otherTtl = random.nextInt(3) == 0 ? " DEFAULT v + 1 TTL t" : "";
    String engine = List.of("MergeTree", "MergeTree", "ReplacingMergeTree").get(random.nextInt(3));
    if (rules.isEmpty() && columnTtl.isEmpty() && otherTtl.isEmpty()) {
      rules.add("d");
    }
    return "CREATE TABLE d.t (k UInt8, j Int16, d Date, t DateTime, v Int64, s"
        + " LowCardinality(String)"
        + (", w String" + columnTtl + ", x Int64" + otherTtl + ", n Nullable(Int32)")
        + (") ENGINE = " + engine + " PARTITION BY intDiv(k, 100) ORDER BY (k, j)")
        + (rules.isEmpty() ? "" : " TTL " + String.join(", ", rules))
        + " SETTINGS auto_statistics_types = '', "
        + SETTINGS.get(random.nextInt(SETTINGS.size()));
  }

  private boolean one(
      ChdbPeer peer, String create, String label, Random random, BufferAllocator allocator)
      throws IOException {
    peer.run(create);
    peer.run("SYSTEM STOP MERGES d.t");
    int parts = 1 + random.nextInt(3);
    for (int part = 0; part < parts; part++) {
      // Of what expires nothing does now.
      List<String> days = List.of("2001-01-01", "2001-02-01", "2090-01-01", "2090-03-01");
      String old = days.get(random.nextInt(4));
      String other = days.get(random.nextInt(4));
      int many = 1 + random.nextInt(random.nextBoolean() ? 10 : 400);
      peer.run(
          "INSERT INTO d.t (k, j, d, t, v, s, w, x, n) SELECT number % 7, number % 3,"
              + " if(cityHash64(number) %% 2 = 0, toDate('%s'), toDate('%s')),"
                  .formatted(old, other)
              + " if(cityHash64(number, 1) %% 2 = 0, toDateTime('%s 01:00:00'), toDateTime('%s 02:00:00'))"
                  .formatted(old, other)
              + ", number, ['a', 'b', 'c'][number % 3 + 1], toString(number), number * 2,"
              + " if(number % 5 = 0, NULL, number) FROM numbers("
              + many
              + ")");
    }
    return merge(peer, create, label, allocator);
  }

  private boolean merge(ChdbPeer peer, String create, String label, BufferAllocator allocator)
      throws IOException {
    Path theirs = peer.tableDirectory("d", "t");
    Path ours = Files.createTempDirectory(directory, "ours");
    List<PartName> sources = new ArrayList<>();
    for (String name : MergePeerTest.active(peer)) {
      sources.add(PartName.parse(name));
      Merges.copy(theirs.resolve(name), ours.resolve(name));
    }
    sources.sort(Comparator.comparingLong(PartName::minBlock));
    peer.run("ALTER TABLE d.t MODIFY SETTING max_number_of_merges_with_ttl_in_pool = 0");
    peer.run("SYSTEM START MERGES d.t");
    peer.run("OPTIMIZE TABLE d.t FINAL");
    Merges.Result result = Merges.merge(create, new LocalDisk(ours), sources, allocator);
    List<String> after = MergePeerTest.active(peer);
    List<String> differences = new ArrayList<>();
    if (!after.equals(List.of(result.name()))) {
      differences.add("parts " + after + ", ours " + result.name());
    } else if (PartFiles.lacksRollUpTimes(
        theirs.resolve(result.name()), ours.resolve(result.name()))) {
      withoutRollUpTimes.add(label);
    } else {
      differences.addAll(
          PartFiles.differences(theirs.resolve(result.name()), ours.resolve(result.name())));
      if (differences.stream().anyMatch(d -> d.startsWith("ttl.txt"))) {
        for (Path side : List.of(theirs, ours)) {
          differences.add(Files.readString(side.resolve(result.name()).resolve("ttl.txt")));
        }
      }
    }
    differences.removeIf(d -> d.startsWith("metadata_version.txt")); // an ALTER counts it on
    if (!differences.isEmpty()) {
      problems.add(label + "\n    " + String.join("\n    ", differences));
    }
    return differences.isEmpty();
  }
}
