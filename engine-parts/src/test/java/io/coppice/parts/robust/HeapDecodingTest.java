package io.coppice.parts.robust;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.Column;
import io.coppice.fixtures.Golden;
import io.coppice.fixtures.RandomSchemas;
import io.coppice.fixtures.Sweep;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A scan gives operators the same rows on the heap as it reads into vectors. */
class HeapDecodingTest {
  private static final List<String> FORMS =
      List.of(
          "min_bytes_for_wide_part = 0",
          "min_bytes_for_wide_part = 1000000000",
          "min_bytes_for_wide_part = 0, serialization_info_version = 'basic'",
          "min_bytes_for_wide_part = 0, min_compress_block_size = 1, max_compress_block_size = 301",
          "min_bytes_for_wide_part = 0, ratio_of_defaults_for_sparse_serialization = 0.001",
          "ratio_of_defaults_for_sparse_serialization = 0.001");

  private static final List<String> CONDITIONS =
      List.of("", "_part_offset % 7 = 3", "_part_offset % 300 < 100", "_part_offset = 130");

  @TempDir Path directory;

  @Tag("sweep")
  @Test
  @Tag("extended")
  void columnsOfRandomTypesAreDecodedAsTheyAreRead() throws IOException {
    for (int i = 0; i < Seeds.count(Sweep.size(30, 300)); i++) {
      long seed = Seeds.seed() + i;
      List<Column> columns = RandomSchemas.of(seed, Golden.Engine.V26_7).next(8).columns();
      String settings = "index_granularity = 64, " + FORMS.get(i % FORMS.size());
      TableDefinition defined =
          Samples.table(columns, "", "ORDER BY tuple() SETTINGS " + settings, Profile.MODERN)
              .definition();
      Samples.Table table = new Samples.Table(defined.existing(), columns);
      Path part = Samples.buildOne(table, directory.resolve("t" + i), seed, 700);
      try (BufferAllocator allocator = new RootAllocator()) {
        Scan all = scan(table, part, allocator).batchRows(i % 5 == 0 ? 64 : 1000);
        for (String condition : CONDITIONS) {
          Scan scan = condition.isEmpty() ? all : all.where(condition);
          assertThat(Samples.rowsOnHeap(scan, allocator))
              .as("seed %d, %s, %s, %s", seed, columns, settings, condition)
              .isEqualTo(Samples.rowsOnHeap(scan, true, allocator))
              .isEqualTo(Samples.rows(scan, allocator));
        }
      }
    }
  }

  @ParameterizedTest
  @Tag("extended")
  @CsvSource(
      delimiter = '|',
      value = {
        "String | repeat(toString(id % 10), 250000) | with_types",
        "String | repeat(toString(id % 10), 250000) | basic",
        "Array(UInt8) | arrayResize([toUInt8(id)], 60000, 7) | with_types",
        "Array(Nullable(String)) | arrayResize([toString(id), NULL], 60000, 'a') | with_types",
        "Array(String) | arrayResize([toString(id)], 60000, 'a') | basic",
        "AggregateFunction(groupArray, UInt32) | arrayReduce('groupArrayState', arrayResize([id],"
            + " 60000, 7)) | with_types",
        "AggregateFunction(sum, UInt32) | initializeAggregation('sumState', id) | with_types",
        "Array(LowCardinality(String)) | arrayResize([toString(id)], 60000, 'a') | with_types"
      })
  void moreValuesThanAreTrustedAreDecodedInSteps(String type, String value, String version)
      throws IOException {
    Samples.Table table = large(type, value, version);
    Path part = Samples.buildOne(table, directory, 1, 80);
    try (BufferAllocator allocator = new RootAllocator()) {
      Scan scan = scan(table, part, allocator).columns(List.of("v"));
      assertThat(
              Arrays.mismatch(Samples.rowsOnHeap(scan, allocator), Samples.rows(scan, allocator)))
          .isEqualTo(-1);
    }
  }

  @Test
  void largeArraysCountAgainstTheAllocator() throws IOException {
    Samples.Table table = large("String", "repeat(toString(id % 10), 250000)", "with_types");
    Path part = Samples.buildOne(table, directory, 1, 80);
    try (BufferAllocator allocator = new RootAllocator(8 << 20)) {
      Scan scan = scan(table, part, allocator).columns(List.of("id")).where("v LIKE '%x%'");
      assertThatThrownBy(() -> Samples.rowsOnHeap(scan, allocator))
          .isInstanceOfSatisfying(
              EngineException.class,
              e -> assertThat(e.code()).isEqualTo(ErrorCode.MEMORY_LIMIT_EXCEEDED));
    }
  }

  /** A table with one granule of a column that is computed when it is written. */
  private static Samples.Table large(String type, String value, String version) {
    return Samples.table(
        List.of(Column.of("id", "UInt32")),
        ", v " + type + " DEFAULT " + value,
        "ORDER BY tuple() SETTINGS index_granularity_bytes = 1000000000, serialization_info_version"
            + " = '"
            + version
            + "'",
        Profile.MODERN);
  }

  private static Scan scan(Samples.Table table, Path part, BufferAllocator allocator)
      throws IOException {
    return Scan.of(LoadedPart.open(new LocalDisk(part), "all_1_1_0", table.hints(), allocator))
        .table(table.definition());
  }
}
