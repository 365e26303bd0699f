package io.coppice.replicated.znode;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.GoldenZnodes;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.replicated.log.MutationEntry;
import java.io.IOException;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ZnodeFormatsTest {
  private static final long SEED = Seeds.seed();
  private static final String PLAIN =
      "CREATE TABLE t (k UInt64, s String) ENGINE = ReplicatedMergeTree('/t', 'r') ORDER BY k";
  private static final String RICH =
      "CREATE TABLE t (m UInt64 MATERIALIZED k + 1, k UInt64, d Date, v Int32 DEFAULT 5 COMMENT 'a\\tb' CODEC(LZ4), INDEX i (k, v) TYPE set(3), INDEX j d TYPE minmax, CONSTRAINT c CHECK toString(k) != '),', PROJECTION p (select d,count() group by d)) ENGINE = ReplicatedMergeTree('/t', 'r') PRIMARY KEY k ORDER BY (k, d) SAMPLE BY k TTL d + INTERVAL 1 DAY WHERE v = 1";
  private static final Map<String, UnaryOperator<String>> REPRINTED =
      Map.of(
          "status",
          text -> QuorumEntry.parse(text).text(),
          "last_part",
          text -> QuorumLastParts.parse(text).text(),
          "host",
          text -> ReplicaAddress.parse(text).text(),
          "0000000001",
          text -> MutationEntry.parse(text).text(),
          "checksums",
          text ->
              new String(
                  PartHeader.parse(PartHeader.parse(new byte[0], text.getBytes(ISO_8859_1)).bytes())
                      .checksumsBytes(),
                  ISO_8859_1));

  private static TableSchema modern(String create) {
    return TableSchema.of(Parser.createTable(create), Profile.MODERN, 8);
  }

  private static TableSchema classic(String create) {
    return TableSchema.of(Parser.createTable(create), Profile.CLASSIC, 4);
  }

  /** Fails by whatever else is thrown. */
  private static int refusals(String text, Random random, Function<String, ?> reader) {
    int refused = 0;
    for (int i = 0; i < 500; i++) {
      try {
        assertThat(reader.apply(Garbled.of(text, random))).isNotNull();
      } catch (EngineException e) {
        refused++;
      }
    }
    return refused;
  }

  @Test
  @Tag("extended")
  void goldenValuesPrintBackAndDamagedOnesAreRefusedWithACode() throws IOException {
    Random random = new Random(SEED);
    Map<String, String> samples = new TreeMap<>();
    for (GoldenZnodes.Step step : GoldenZnodes.classicSteps()) {
      step.znodes()
          .forEach(
              (path, value) -> {
                String name = DiskPath.name(path);
                if (REPRINTED.containsKey(name) && !value.data().isEmpty()) {
                  assertThat(REPRINTED.get(name).apply(value.data())).isEqualTo(value.data());
                  samples.put(name, value.data());
                }
              });
    }
    assertThat(samples).hasSameSizeAs(REPRINTED);
    samples.forEach(
        (name, text) -> assertThat(refusals(text, random, REPRINTED.get(name))).isPositive());
    TableSchema rich = modern(RICH);
    CreateTable local = Parser.createTable(PLAIN);
    assertThat(
            refusals(
                rich.columns(),
                random,
                text -> new TableSchema(rich.metadata(), text).appliedTo(local)))
        .isPositive();
    assertThat(
            refusals(
                rich.metadata(), random, text -> new TableSchema(text, rich.columns()).same(rich)))
        .isPositive();
  }

  @Test
  void lastPartsOfQuorumsAreReadInTheirOlderForms() {
    assertThat(QuorumLastParts.parse("").parts()).isEmpty();
    assertThat(QuorumLastParts.parse("7_1_1_0").parts())
        .containsExactly(Map.entry("7", PartName.parse("7_1_1_0")));
  }

  @Test
  void tablesAreSpelledAsBothServersDid() throws IOException {
    assertThat(GoldenZnodes.classicVariants())
        .hasSize(11)
        .allSatisfy(
            variant -> {
              TableSchema golden = new TableSchema(variant.metadata(), variant.columns());
              assertThat(classic(variant.create())).isEqualTo(golden);
              assertThat(golden.adaptive()).isFalse();
              modern(variant.create()).requireSame(golden);
              assertThat(golden.appliedTo(Parser.createTable(variant.create())).text())
                  .isEqualTo(Parser.createTable(variant.create()).text());
            });
    var tree = GoldenZnodes.modernCreated();
    assertThat(modern(PLAIN))
        .isEqualTo(
            new TableSchema(
                tree.get("/clickhouse/tables/s1/r/metadata").data(),
                tree.get("/clickhouse/tables/s1/r/columns").data()));
  }

  @Test
  void spellingIsNoDifference() {
    assertThat(classic(RICH).columns())
        .contains("CAST(5, \\'Int32\\')")
        .endsWith("MATERIALIZED\tk + 1\n");
    modern(RICH).requireSame(classic(RICH));
    modern(
            RICH.replace("k + 1", "plus((k), 1)")
                .replace("v = 1", "(v == 1)")
                .replace("a\\tb", "other"))
        .requireSame(modern(RICH));
  }

  @Test
  void everyDifferenceIsNamed() {
    String[][] changes = {
      {"(k, d)", "(k, v)", "sorting key (stored in ZooKeeper: k, d, local: k, v)"},
      {"1 DAY", "2 DAY", "ttl"},
      {"set(3)", "set(4)", "indices"},
      {"!=", "=", "constraints"},
      {"count()", "max(k)", "projections"},
      {"SAMPLE BY k", "", "sampling expression"},
      {"PRIMARY", "PARTITION BY d PRIMARY", "partition key"},
      {"edMerge", "edSummingMerge", "mode"},
      {"v = 1", "v = 1 SETTINGS index_granularity_bytes = 4096", "granularity bytes"},
      {"DEFAULT 5", "DEFAULT 6", "columns (stored in ZooKeeper: `v` Int32 DEFAULT 5"},
      {"k UInt64, d Date", "d Date, k UInt64", "the order of columns"}
    };
    for (String[] change : changes) {
      TableSchema other = modern(RICH.replace(change[0], change[1]));
      assertThat(other.same(modern(RICH))).isFalse();
      assertThatThrownBy(() -> other.requireSame(modern(RICH)))
          .hasMessageContaining("differs in " + change[2])
          .isInstanceOfSatisfying(
              EngineException.class,
              e ->
                  assertThat(e.code())
                      .isEqualTo(
                          change[2].contains("columns")
                              ? ErrorCode.INCOMPATIBLE_COLUMNS
                              : ErrorCode.METADATA_MISMATCH));
    }
  }

  @Test
  void aSchemaChangesATableBothWays() {
    assertThat(modern(modern(RICH).appliedTo(Parser.createTable(PLAIN)).text()))
        .isEqualTo(modern(RICH));
    modern(modern(PLAIN).appliedTo(Parser.createTable(RICH)).text()).requireSame(modern(PLAIN));
  }

  @Test
  void macrosMayNameMacrosButNotForEver() {
    Map<String, String> macros = Map.of("a", "{b}-{b}", "b", "1", "loop", "{loop}{loop}");
    assertThat(Macros.expand("/{a}/x", macros)).isEqualTo("/1-1/x");
    assertThatThrownBy(() -> Macros.expand("{c}", macros)).hasMessageContaining("the macro 'c'");
    assertThatThrownBy(() -> Macros.expand("{a", macros))
        .hasMessageContaining("without a closing }");
    assertThatThrownBy(() -> Macros.expand("{loop}", macros))
        .hasMessageContaining("expand without end");
  }

  @Test
  void theTotalChecksumIsTheOneThatAServerPutIntoItsLog() throws IOException {
    var tree = GoldenZnodes.classicSteps().get(22).znodes();
    byte[] sums =
        tree.get("/clickhouse/tables/ev/replicas/r1/parts/201805_4_4_0/checksums").bytes();
    assertThat(tree.get("/clickhouse/tables/ev/log/log-0000000026").data())
        .contains("['" + PartHeader.parse(new byte[0], sums).totalChecksumHex() + "']");
  }
}
