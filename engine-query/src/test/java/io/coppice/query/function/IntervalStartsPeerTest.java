package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code toStartOfInterval} gives 26.7's values for every unit, type and kind of zone. */
@Tag("peer")
class IntervalStartsPeerTest {
  /** Offsets of whole hours, half and quarter hours, and since 1970 also of odd seconds. */
  private static final List<String> ZONES =
      List.of(
          "UTC",
          "Europe/Berlin",
          "America/New_York",
          "Asia/Kolkata",
          "Asia/Kathmandu",
          "Africa/Monrovia",
          "America/St_Johns");

  private static final List<String> UNITS =
      List.of("SECOND", "MINUTE", "HOUR", "DAY", "WEEK", "MONTH", "QUARTER", "YEAR");

  @Test
  void everyUnitIsCountedFromClickHousesOrigin(@TempDir Path directory) throws IOException {
    System.out.println("-Dcoppice.seed=" + Seeds.seed());
    Random random = new Random(Seeds.seed());
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(directory)) {
      Session session = new Session(engine);
      for (String zone : ZONES) {
        for (String unit : UNITS) {
          // Times of a year with both changes of clocks.
          String time =
              "toDateTime(%s + number * 100003, '%s')"
                  .formatted(1_700_000_000 + random.nextInt(100_000), zone);
          int count =
              2 + random.nextInt(unit.equals("SECOND") ? 10_000 : unit.equals("YEAR") ? 20 : 100);
          List<String> values =
              UNITS.indexOf(unit) < UNITS.indexOf("DAY")
                  ? List.of(time, "toDateTime64(%s, 3, '%s')".formatted(time, zone))
                  : List.of(time, "toDate(" + time + ")", "toDate32(" + time + ")");
          for (String value : values) {
            String sql =
                "SELECT toStartOfInterval(%s, INTERVAL %s %s) FROM numbers(320)"
                    .formatted(value, count, unit);
            assertThat(Texts.tsv(session, engine.allocator(), sql))
                .as(sql)
                .isEqualTo(peer.text(sql).strip());
          }
        }
      }
    }
  }
}
