package io.coppice.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(CoppiceExtension.class)
class OneServerTest {
  @Test
  void refreshesFollowTheClock(CoppiceExtension clickHouse, TestClock clock) {
    clock.set(Instant.parse("2030-01-01T12:00:00Z"));
    clickHouse.sql(
        """
        CREATE MATERIALIZED VIEW days REFRESH EVERY 1 DAY APPEND ENGINE = MergeTree ORDER BY day AS SELECT today() AS day;
        CREATE MATERIALIZED VIEW counted REFRESH EVERY 1 DAY DEPENDS ON days ENGINE = Memory AS SELECT count() AS n FROM days
        """);
    clickHouse.awaitIdle();
    clock.advance(Duration.ofDays(1));
    clickHouse.awaitIdle();
    assertThat(clickHouse.sql("SELECT day FROM days ORDER BY day"))
        .isEqualTo("2030-01-01\n2030-01-02");
    assertThat(clickHouse.sql("SELECT n FROM counted")).isEqualTo("2");
    assertThat(LocalDate.now(clock.withZone(ZoneOffset.ofHours(13)))).hasToString("2030-01-03");
  }

  @Test
  void filesAndAsynchronousInsertsArriveAndOutliveARestart(
      CoppiceExtension clickHouse, TestServer server) throws IOException {
    Files.writeString(clickHouse.userFiles().resolve("rows.csv"), "1\n2\n");
    server.sql(
        """
        CREATE TABLE t ENGINE = MergeTree ORDER BY k AS SELECT * FROM file('rows.csv', CSV, 'k UInt8');
        SET async_insert = 1, wait_for_async_insert = 0, async_insert_busy_timeout_max_ms = 600000, async_insert_use_adaptive_busy_timeout = 0;
        INSERT INTO t VALUES (3)
        """);
    clickHouse.awaitIdle();
    assertThat(server.sql("SELECT sum(k) AS s FROM t FORMAT JSONEachRow")).isEqualTo("{\"s\":6}");
    server.stop();
    server.start();
    assertThat(server.sql("SELECT sum(k) FROM t")).isEqualTo("6");
  }

  /** The defaults of inserts once took the machine's time. */
  @ParameterizedTest
  @Tag("extended")
  @ValueSource(strings = {"MergeTree ORDER BY k", "Memory", "Log", "Null"})
  void defaultsAndViewsFollowTheClock(String engine, TestServer server, TestClock clock) {
    clock.set(Instant.parse("2040-06-01T00:00:00Z"));
    String years =
        server.sql(
            """
            DROP DATABASE IF EXISTS d; CREATE DATABASE d; USE d;
            CREATE TABLE t (k UInt8, time DateTime DEFAULT now(), day Date MATERIALIZED today()) ENGINE = %s;
            CREATE MATERIALIZED VIEW v ENGINE = Memory AS SELECT time, day, now() AS seen FROM t;
            INSERT INTO t (k) VALUES (1);
            INSERT INTO t (k) SELECT 2;
            INSERT INTO t (k) SETTINGS async_insert = 1 VALUES (3);
            SELECT count(), toYear(time), toYear(day), toYear(seen) FROM v GROUP BY ALL
            """
                .formatted(engine));
    assertThat(years).isEqualTo("3\t2040\t2040\t2040");
  }

  @Test
  void mistakesGetClearErrors(CoppiceExtension clickHouse) {
    assertThatThrownBy(() -> clickHouse.sql("SELECT 1; SELECT * FROM nowhere"))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.UNKNOWN_TABLE));
    assertThatThrownBy(() -> clickHouse.replica(0, 0)).hasMessageContaining("counted from 1");
    assertThatThrownBy(() -> clickHouse.clock().advance(Duration.ofDays(-1)))
        .hasMessageContaining("use set");
    assertThatThrownBy(() -> clickHouse.clock().set(Instant.MAX)).hasMessageContaining("2106");
    assertThatThrownBy(() -> CoppiceExtension.server().httpUrl())
        .hasMessageContaining("@RegisterExtension");
    assertThatThrownBy(() -> CoppiceExtension.cluster(0, 2)).hasMessageContaining("from 1 to 64");
    assertThatThrownBy(() -> clickHouse.withConfig("listen_host", "::"))
        .hasMessageContaining("chooses listen_host");
    assertThatThrownBy(() -> clickHouse.withSqlResource("absent.sql"))
        .hasMessageContaining("no resource absent.sql");
  }
}
