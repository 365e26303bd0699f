package io.coppice.cli;

import static io.coppice.fixtures.peer.BrowserPeer.quoted;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.fixtures.peer.BrowserPeer;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.keeper.Keeper;
import io.coppice.query.Session;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Drives the page in Chromium against two shards of two replicas. With {@code
 * -Dcoppice.screenshots=DIR} it saves what it sees in both themes.
 */
@Tag("peer")
class StatusPagePeerTest {
  private static final String AWKWARD = "<script>alert(1)</script>\"'\\";
  private static final String IMAGE = "<img src=x onerror=alert(2)>";

  @TempDir Path directory;

  private final List<CoppiceServer> servers = new ArrayList<>();
  private List<Integer> ports;
  private ServerConfig shared;
  private BrowserPeer browser;

  @Test
  void anOperatorSeesWhatIsStuckAndRunsQueries() throws IOException {
    try (Keeper keeper = Keeper.start(directory.resolve("keeper"));
        BrowserPeer opened = new BrowserPeer()) {
      browser = opened;
      try {
        start(keeper);
        logsIn();
        showsTablesAsText();
        runsAndCancelsQueries();
        seesAShardStopAndComeBack();
        // The server cuts the response of a killed query. The browser logs that if it sees the cut
        // before its own abort, which can happen to each of the two cancelled queries.
        assertThat(browser.run("return errors.join('\\n')").lines())
            .allMatch(line -> line.matches(".*ERR_INCOMPLETE_CHUNKED_ENCODING .*query_id=ui-.*"))
            .hasSizeLessThanOrEqualTo(2);
        showsErrorsAtTheirPosition();
        browser.run(
            "await page.fill('[name=user]', 'default'); await page.keyboard.press('Enter')");
        keepsTotalsApartFromRows();
        showsALateErrorWithoutItsFrame();
        runsSeveralStatements();
      } finally {
        servers.forEach(CoppiceServer::close);
      }
    }
  }

  private void start(Keeper keeper) throws IOException {
    ports = FreePorts.next(4);
    shared =
        ServerConfig.NONE
            .with("zookeeper/hosts", "127.0.0.1:" + keeper.port())
            .with("http_port", 0)
            .with("interserver_http_port", 0)
            .with("interserver_http_credentials/user", "replicas")
            .with("durability", "fast")
            .with("distributed_ddl/host_name", "127.0.0.1")
            .with("backups/allowed_path", directory.resolve("backups"))
            .with("storage_configuration/policies/two/volumes/both/disk/0", "default")
            .with("storage_configuration/policies/two/volumes/both/disk/1", "second_disk")
            .with("users/default/password", "")
            .with("users/operator/password", "pässword")
            .with("users/operator/profile", "reading")
            .with("profiles/reading/readonly", 1);
    for (int i = 0; i < 4; i++) {
      String shard = "remote_servers/main/shard/" + i / 2;
      shared =
          shared
              .with(shard + "/internal_replication", true)
              .with(shard + "/replica/" + i % 2 + "/host", "127.0.0.1")
              .with(shard + "/replica/" + i % 2 + "/port", ports.get(i));
    }
    for (int i = 0; i < 4; i++) {
      servers.add(server(i));
    }
    sql(
        "CREATE TABLE hits ON CLUSTER main (day Date, id UInt64, url String, country LowCardinality(String))"
            + " ENGINE = ReplicatedMergeTree PARTITION BY toYYYYMM(day) ORDER BY id"
            + " SETTINGS min_bytes_for_wide_part = 0, storage_policy = 'two'");
    sql(
        "CREATE TABLE all_hits ON CLUSTER main AS hits ENGINE = Distributed(main, default, hits, id)");
    for (int i = 0; i < 9; i++) {
      insert(i, 2000 + 3000 * (i % 4));
    }
    sql("SYSTEM FLUSH DISTRIBUTED all_hits");
    sql("BACKUP TABLE hits TO File('nightly')");
    String name = AWKWARD.replace("\\", "\\\\");
    sql(
        "CREATE TABLE `%s` (`%s` String) ENGINE = MergeTree ORDER BY tuple()"
            .formatted(name, IMAGE));
    sql("INSERT INTO `%s` VALUES ('x')".formatted(name));
  }

  private CoppiceServer server(int i) {
    return new CoppiceServer(
        shared
            .with("path", directory.resolve("server" + i))
            .with("storage_configuration/disks/second_disk/path", directory.resolve("disk" + i))
            .with("tcp_port", ports.get(i))
            .with("macros/shard", i / 2 + 1)
            .with("macros/replica", "r" + (i % 2 + 1)));
  }

  private void sql(String statement) throws IOException {
    new Session(servers.get(0).engine()).execute(statement).close();
  }

  private void insert(int block, int rows) throws IOException {
    sql(
        ("INSERT INTO all_hits SELECT toDate('2026-01-01') + toUInt16(sqrt(number %% 7900)), %s + number,"
                + " concat('/page/', toString(cityHash64(number) %% 500)), toString(number %% 30) FROM numbers(%s)")
            .formatted(block * 100_000, rows));
  }

  private void sees(String place, String text) throws IOException {
    browser.run(
        "await page.locator(%s).filter({hasText: %s}).first().waitFor()"
            .formatted(quoted(place), quoted(text)));
  }

  private String text(String place) throws IOException {
    return browser.run("return page.innerText(%s)".formatted(quoted(place)));
  }

  private void logsIn() throws IOException {
    browser.run("await page.goto(%s)".formatted(quoted(servers.get(0).addresses().get(0) + "ui/")));
    browser.run(
        "await page.fill('[name=user]', 'operator'); await page.fill('[name=password]', 'pässword');"
            + " await page.keyboard.press('Enter')");
    sees("#findings", "Nothing is stuck.");
    assertThat(text("main"))
        .contains("4 servers answered.", "Shard 2", "backup created", "second_disk", "standalone");
  }

  private void showsTablesAsText() throws IOException {
    sql("SYSTEM STOP MERGES hits");
    browser.run("await page.click('nav >> text=Tables')");
    sees("#table", "Merges are stopped");
    sees("#table", "LowCardinality(String)");
    sees("#table", "second_disk");
    sees("#table", "No part is being moved.");
    screenshots("table");
    sql("SYSTEM START MERGES hits");
    browser.run("await page.fill('[type=search]', 'script'); await page.click('.list a')");
    sees("#table", IMAGE);
    sees("h1", "<script>");
    assertThat(text("#table h1")).isEqualTo("default." + AWKWARD);
    assertThat(browser.run("return page.locator('main script, main img').count()")).isEqualTo("0");
  }

  private void run(String query) throws IOException {
    browser.run(
        "await page.click('nav >> text=SQL'); await page.locator('#run:enabled').waitFor();"
            + " await page.fill('textarea', %s); await page.keyboard.press('Control+Enter')"
                .formatted(quoted(query)));
  }

  private void runsAndCancelsQueries() throws IOException {
    run("SELECT 18446744073709551615 AS n, '%s\\t' AS s, NULL".formatted(IMAGE));
    sees("#state", "1 row in");
    assertThat(text("#output")).contains("18446744073709551615", IMAGE, "NULL");

    run(
        "SELECT day, count() AS hits, uniqExact(url) AS pages\nFROM all_hits GROUP BY day ORDER BY day");
    sees("#state", "89 rows in");
    assertThat(browser.run("return page.locator('#output polyline').count()")).isEqualTo("2");
    screenshots("sql");

    run("SELECT sum(cityHash64(number)) FROM system.numbers");
    sees("#state", "read.");
    browser.run("await page.click('#cancel')");
    sees("#state", "Cancelled after");

    run("SELECT number FROM system.numbers");
    sees("#state", "5,000 rows shown");

    run("SELECT count() FROM system.processes WHERE query LIKE '%system.' || 'numbers'");
    sees("#state", "1 row in");
    assertThat(text("#output td")).isEqualTo("0");
    assertThat(browser.run("return page.locator('select option').count()")).isEqualTo("6");
  }

  private void seesAShardStopAndComeBack() throws IOException {
    browser.run("await page.click('nav >> text=Cluster')");
    servers.get(3).close();
    sees("#findings", ":" + ports.get(3) + ": The server does not answer.");
    sees("#findings", "Replica r2 of table default.hits is not active.");
    servers.get(2).close();
    insert(10, 1000);
    sees("#findings", "has 1 file waiting for shard 2");
    insert(11, 1000);
    sql(
        "ALTER TABLE all_hits ON CLUSTER main ADD COLUMN IF NOT EXISTS id UInt64 SETTINGS distributed_ddl_task_timeout = 0");
    sees("#findings", "has 2 files waiting for shard 2");
    sees("main", "ADD COLUMN");
    screenshots("cluster");
    Cli.Result stuck = Cli.run("status", "--url", servers.get(0).addresses().get(0));
    assertThat(stuck.status()).isEqualTo(2);
    assertThat(stuck.text()).contains("does not answer", "2 files waiting for shard 2");

    servers.set(2, server(2));
    servers.set(3, server(3));
    sees("#findings", "Nothing is stuck.");
    sees("main", "No rows wait to be sent.");
    sees("main", "No ON CLUSTER statement waits.");
  }

  /** The browser itself logs every response with an error status, so these come last. */
  private void showsErrorsAtTheirPosition() throws IOException {
    run("SELECT 'é😀',\n  2 FORM wrong");
    sees("#output", "SYNTAX_ERROR");
    assertThat(text("#output mark")).isEqualTo("wrong");
    run("DROP TABLE hits");
    sees("#output", "READONLY");
    browser.run(
        "await page.click('#logout'); await page.fill('[name=user]', 'operator'); await page.keyboard.press('Enter')");
    sees("#trouble", "AUTHENTICATION_FAILED");
    assertThat(
            browser.run(
                "return errors.filter(e => !e.startsWith('Failed to load resource')).join()"))
        .isEmpty();
  }

  private String cells() throws IOException {
    return browser.run("return (await page.locator('#output td').allTextContents()).join('|')");
  }

  /** Regression: the totals and the empty line before them counted as rows. */
  private void keepsTotalsApartFromRows() throws IOException {
    run(
        "SELECT repeat('a', count() - 1) AS s FROM numbers(3) GROUP BY number % 2 WITH TOTALS ORDER BY s");
    sees("#state", "2 rows in");
    sees("#output th", "Totals");
    assertThat(cells()).isEqualTo("|a|aa");
    run("SELECT number FROM numbers(3) SETTINGS extremes = 1");
    sees("#state", "3 rows in");
    assertThat(cells()).isEqualTo("0|1|2|0|2");
  }

  /** Regression: the lines around the error showed as rows, and in the message. */
  private void showsALateErrorWithoutItsFrame() throws IOException {
    for (String format : List.of("", " FORMAT CSV")) {
      run(
          "SELECT repeat('first ', 1000), throwIf(number = 399) FROM numbers(400) SETTINGS max_block_size = 100, max_threads = 1"
              + format);
      sees("#state", "Failed after");
      assertThat(text("#output .error")).startsWith("Code: 395.").endsWith("_IS_NON_ZERO)");
      assertThat(text("#output")).contains("first").doesNotContain("__exception__");
    }
  }

  private void runsSeveralStatements() throws IOException {
    run(
        """
        CREATE TABLE `a;b` (format String) ORDER BY format;  -- it's a comment;
        INSERT INTO `a;b` VALUES ('1;\\';'), ('2'';');; /* ; /* ; */ ' */
        INSERT INTO `a;b` FORMAT JSONEachRow {"format": "3\\";"};
        INSERT INTO `a;b` SELECT format FROM (SELECT $x$4;'$x$ AS format);
        INSERT INTO `a;b` FORMAT TSV
        5; DROP TABLE `a;b`
        """);
    sees("#state", "Statement 5: Done");
    run(
        """
        SELECT * FROM `a;b` ORDER BY 1; SET standard_sql = 1; SELECT '\\', '; SELECT 7';
        SET standard_sql = 0; -- the end""");
    sees("#state", "Statement 4: Done");
    assertThat(cells()).isEqualTo("1;';|2';|3\";|4;'|5; DROP TABLE `a;b`|\\|; SELECT 7");
    // Regression: after a quoted format, or a table named select, data ran as a statement.
    run("CREATE TABLE `select` AS `a;b`; INSERT INTO default.select FORMAT `TSV`\n6; SELECT 7");
    sees("#state", "Statement 2: Done");
    String failing = "SELECT 1;\nSELECT 2 FORM wrong; SELECT 3";
    run(failing);
    sees("#state", "Later statements were not run.");
    assertThat(cells()).isEqualTo("1");
    assertThat(browser.run("return page.$eval('textarea', editor => editor.selectionStart)"))
        .isEqualTo(String.valueOf(failing.indexOf("wrong")));
    screenshots("script");
  }

  /** Also checks that a narrow window has no horizontal scroll bar. */
  private void screenshots(String view) throws IOException {
    String to = System.getProperty("coppice.screenshots");
    for (String theme : List.of("narrow", "dark", "light")) {
      browser.run(
          "await page.setViewportSize({width: %s, height: 800}); await page.emulateMedia({colorScheme: '%s'})"
              .formatted(
                  theme.equals("narrow") ? 380 : 1280, theme.equals("dark") ? "dark" : "light"));
      assertThat(
              browser.run(
                  "return page.evaluate('document.documentElement.scrollWidth <= innerWidth')"))
          .as("%s fits in the %s window", view, theme)
          .isEqualTo("true");
      if (to != null) {
        browser.run(
            "await page.screenshot({fullPage: true, path: %s})"
                .formatted(quoted(Path.of(to, view + "-" + theme + ".png"))));
      }
    }
  }
}
