package io.coppice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.MinioPeer;
import io.coppice.fixtures.peer.S3FaultProxy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tables with a hot local volume and a cold one in MinIO, in Coppice and in ClickHouse 26.7. */
@Tag("peer")
class TiersPeerTest {
  private static final String CONFIG =
      """
      storage_configuration:
        disks:
          slow: {path: '%1$s/slow/'}
          far: {type: s3, endpoint: '%2$s', access_key_id: %3$s, secret_access_key: %4$s,
                region: us-east-1, use_environment_credentials: false, s3_retry_attempts: 2}
          cached: {type: cache, disk: far, path: '%1$s/data/cache/%5$s/', max_size: 16Mi}
        policies:
          tiers:
            volumes:
              hot: {disk: default, max_data_part_size_bytes: 30000000}
              warm: {disk: slow, load_balancing: least_used}
              cold: {disk: cached, prefer_not_to_merge: true}
            move_factor: 0
      """;

  /** The same, because chDB reads no YAML. */
  private static final String XML =
      """
      <clickhouse><storage_configuration>
        <disks>
          <slow><path>%1$s/slow/</path></slow>
          <far><type>s3</type><endpoint>%2$s</endpoint><access_key_id>%3$s</access_key_id>
            <secret_access_key>%4$s</secret_access_key><region>us-east-1</region>
            <use_environment_credentials>false</use_environment_credentials>
            <s3_retry_attempts>2</s3_retry_attempts></far>
          <cached><type>cache</type><disk>far</disk><path>%1$s/data/cache/%5$s/</path><max_size>16Mi</max_size></cached>
        </disks>
        <policies><tiers>
          <volumes>
            <hot><disk>default</disk><max_data_part_size_bytes>30000000</max_data_part_size_bytes></hot>
            <warm><disk>slow</disk><load_balancing>least_used</load_balancing></warm>
            <cold><disk>cached</disk><prefer_not_to_merge>true</prefer_not_to_merge></cold>
          </volumes>
          <move_factor>0</move_factor>
        </tiers></policies>
      </storage_configuration></clickhouse>
      """;

  private static final String CREATE =
      "CREATE TABLE %s (d Date, k UInt64, s String) ENGINE = MergeTree PARTITION BY toYear(d) ORDER BY k"
          + " %s min_bytes_for_wide_part = 10000";
  private static final String TIERED =
      "TTL d + INTERVAL 1 DAY TO VOLUME 'cold' SETTINGS storage_policy = 'tiers',";
  private static final String ROWS =
      "SELECT toYear(d), count(), sum(cityHash64(k, s)) FROM %s GROUP BY 1 ORDER BY 1";
  private static final List<String> LOOKS =
      List.of(
          ROWS.formatted("t"),
          ROWS.formatted("s3"),
          "SELECT table, name, disk_name, path FROM system.parts WHERE active AND rows > 0 ORDER BY ALL",
          "SELECT name, move_ttl_info.expression, move_ttl_info.max FROM system.parts WHERE active AND rows > 0 AND table = 't' ORDER BY ALL",
          "SELECT table, name, disk FROM system.detached_parts ORDER BY ALL",
          "SELECT name, storage_policy, data_paths FROM system.tables WHERE database = 'default' ORDER BY ALL");

  private static MinioPeer minio;

  @TempDir Path directory;

  @BeforeAll
  static void startStore(@TempDir Path own) throws IOException {
    minio = MinioPeer.start(own);
  }

  @AfterAll
  static void stopStore() {
    minio.close();
  }

  private String prefix() {
    return directory.getFileName() + "/";
  }

  private Path config(boolean coppice, String url) throws IOException {
    String form = coppice ? "yaml" : "xml";
    return Files.writeString(
        directory.resolve("config." + form),
        (coppice ? CONFIG : XML).formatted(directory, url, MinioPeer.KEY, MinioPeer.SECRET, form));
  }

  private Cli.Result local(Path config, String sql) {
    return Cli.run(
        "local",
        "--path",
        directory.resolve("data").toString(),
        "--config",
        config.toString(),
        "--query",
        sql);
  }

  /** Starts one of the engines, and gives the result of each statement, or its error's code. */
  private List<String> run(boolean coppice, List<String> statements) throws IOException {
    Path config = config(coppice, minio.url(prefix()));
    List<String> results = new ArrayList<>();
    if (coppice) {
      for (String sql : statements) {
        Cli.Result done = local(config, sql);
        Matcher code = Pattern.compile("Code: (\\d+)").matcher(done.err());
        results.add(
            done.status() == 0
                ? done.text().strip()
                : "error " + (code.find() ? code.group(1) : done.err()));
      }
      return results;
    }
    try (ChdbPeer peer = ChdbPeer.start(directory.resolve("data"), config)) {

      for (String sql : statements) {
        ChdbPeer.Answer answer = peer.ask(sql, "TSV");
        results.add(
            answer.ok()
                ? new String(answer.bytes(), StandardCharsets.UTF_8).strip()
                : "error " + answer.code());
      }
    }
    return results;
  }

  private void change(boolean coppice, String... statements) throws IOException {
    assertThat(run(coppice, List.of(statements))).allMatch(String::isEmpty);
  }

  private String agreed() throws IOException {
    List<String> ours = run(true, LOOKS);
    assertThat(ours).noneMatch(result -> result.startsWith("error")).isEqualTo(run(false, LOOKS));
    return String.join("\n", ours);
  }

  private static String insert(String table, int year, int rows) {
    return "INSERT INTO %s SELECT '%s-01-01', number, hex(sipHash128(number)) FROM numbers(%s)"
        .formatted(table, year, rows);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void eachEngineGoesOnWithTheOthersTablesAndDropsThemWhole(boolean coppiceFirst)
      throws IOException {
    change(
        coppiceFirst,
        CREATE.formatted("t", TIERED),
        CREATE.formatted("s3", "SETTINGS disk = 'far',"),
        insert("t", 2020, 5000),
        insert("t", 2021, 3),
        insert("t", 2100, 5000),
        insert("t", 2101, 5000),
        insert("t", 2102, 10),
        insert("s3", 2020, 5000),
        "ALTER TABLE t MOVE PARTITION 2101 TO DISK 'slow'",
        "ALTER TABLE t UPDATE s = 'x' WHERE k = 1 SETTINGS mutations_sync = 2",
        "ALTER TABLE s3 UPDATE s = 'x' WHERE k = 1 SETTINGS mutations_sync = 2",
        "ALTER TABLE t DETACH PARTITION 2021");
    Cli.Result unconfigured =
        Cli.run("local", "--path", directory.resolve("data"), "--query", "SELECT count() FROM s3");
    assertThat(unconfigured.err()).contains("may have parts on other disks");
    assertThat(agreed())
        .contains(
            "2020_1_1_0_6\tcached",
            "2100_3_3_0_6\tdefault",
            "2101_4_4_0_6\tslow",
            "2021_2_2_0_6\tcached");

    change(
        !coppiceFirst,
        "ALTER TABLE t ATTACH PARTITION 2021",
        "ALTER TABLE t MOVE PARTITION 2100 TO VOLUME 'cold'",
        "ALTER TABLE t MOVE PARTITION 2101 TO VOLUME 'hot'",
        insert("t", 2020, 100),
        "OPTIMIZE TABLE t PARTITION 2020",
        "ALTER TABLE t DELETE WHERE k = 2 SETTINGS mutations_sync = 2",
        "ALTER TABLE s3 UPDATE s = 'y' WHERE k = 3 SETTINGS mutations_sync = 2",
        "ALTER TABLE s3 ATTACH PARTITION 2100 FROM t");
    assertThat(agreed()).contains("2020\t5098\t", "2021\t2\t", "2100\t4999\t");
    assertThat(minio.keys(prefix())).isNotEmpty();

    change(coppiceFirst, "DROP TABLE t SYNC", "DROP TABLE s3 SYNC");
    assertThat(minio.keys(prefix())).isEmpty();
  }

  @Test
  void bothEnginesDescribeTheDisksAndRefuseTheSameStatements() throws IOException {
    String other = "CREATE TABLE other (d Date) ENGINE = MergeTree ORDER BY d ";
    change(true, CREATE.formatted("t", TIERED), insert("t", 2100, 1));
    List<String> statements =
        List.of(
            "SELECT * FROM system.storage_policies ORDER BY policy_name, volume_priority",
            "SELECT name, path, type, object_storage_type, metadata_type, is_remote, is_broken, cache_path != '', if(is_remote, free_space, 0) FROM system.disks ORDER BY name",
            other + "SETTINGS storage_policy = 'none'",
            other + "SETTINGS disk = 'none'",
            other + "SETTINGS disk = 'far', storage_policy = 'tiers'",
            other + "TTL d TO DISK 'far'",
            other + "TTL d TO DISK 'far' SETTINGS storage_policy = 'tiers'",
            "DROP TABLE other SYNC",
            "ALTER TABLE t MODIFY TTL d TO VOLUME 'none'",
            "ALTER TABLE t MODIFY SETTING storage_policy = 'default'",
            "ALTER TABLE t MODIFY SETTING storage_policy = 'none'",
            "ALTER TABLE t MOVE PARTITION 2100 TO DISK 'far'",
            "SELECT disk_name FROM system.parts",
            "ALTER TABLE t MOVE PARTITION 2100 TO DISK 'default'",
            "ALTER TABLE t MOVE PARTITION 2100 TO DISK 'default'",
            "ALTER TABLE t MOVE PARTITION 2100 TO VOLUME 'hot'",
            "ALTER TABLE t MOVE PARTITION 2100 TO VOLUME 'none'",
            "ALTER TABLE t MOVE PARTITION 1999 TO DISK 'slow'",
            "ALTER TABLE t MOVE PARTITION 1999 TO VOLUME 'cold'",
            "ALTER TABLE t MOVE PARTITION ALL TO VOLUME 'cold'",
            "ALTER TABLE t MOVE PART '2100_7_7_0' TO VOLUME 'cold'");
    assertThat(run(true, statements)).isEqualTo(run(false, statements));
  }

  @Test
  void aBackupToTheSameServerAndItsRestoreCopyInsideIt() throws IOException {
    try (S3FaultProxy proxy = minio.proxy()) {
      Path config = config(true, proxy.url(prefix() + "disk/"));
      String backup =
          "S3('%s%%s', '%s', '%s')".formatted(proxy.url(prefix()), MinioPeer.KEY, MinioPeer.SECRET);
      Cli.Result made =
          local(
              config,
              CREATE.formatted("t", "SETTINGS disk = 'far',")
                  + ";"
                  + insert("t", 2020, 200_000)
                  + ";"
                  + ROWS.formatted("t"));
      assertThat(made.text()).startsWith("2020\t200000\t");
      for (int inside = 0; inside <= 1; inside++) {
        String place =
            backup.formatted("backup" + inside) + " SETTINGS allow_s3_native_copy = " + inside;
        for (String sql :
            List.of(
                "BACKUP TABLE t TO " + place, "RESTORE TABLE t AS r" + inside + " FROM " + place)) {
          long before = proxy.replyBytes();
          Cli.Result done = local(config, sql);
          assertThat(done.status()).as(done.err()).isZero();
          assertThat(proxy.replyBytes() - before < 1 << 20).as(sql).isEqualTo(inside == 1);
        }
        assertThat(local(config, ROWS.formatted("r" + inside)).text()).isEqualTo(made.text());
      }
      assertThat(local(config, "DROP TABLE t, r0, r1").status()).isZero();
      assertThat(minio.keys(prefix() + "disk/")).isEmpty();
      assertThat(
              local(
                      config,
                      "RESTORE TABLE t FROM "
                          + backup.formatted("backup1")
                          + " SETTINGS storage_policy = '' FORMAT Null;"
                          + ROWS.formatted("t"))
                  .text())
          .isEqualTo(made.text());
    }
  }
}
