package io.coppice.expression.scalar;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.ZoneId;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CalendarTest {
  @Test
  void clocksAreSetBackOutsideTheTablesToo() {
    Calendar paris = Calendar.of("Europe/Paris");
    long july = Calendar.days(3133, 7, 1) * 86400;
    assertThat(paris.setBack(july, july + 30 * 86400)).isFalse();
    assertThat(paris.setBack(july, july + 150 * 86400)).isTrue();
    assertThat(paris.setBackAcross(86400, july, Long.MAX_VALUE)).isFalse();
    assertThat(
            Calendar.of("America/Juneau")
                .setBackAcross(86400, Long.MIN_VALUE, Calendar.days(1870, 1, 1) * 86400))
        .isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1850, 1899, 2025, 2300, 2301, 3133, 9999})
  void everyZoneFollowsItsRulesOutsideTheTablesToo(int year) {
    for (String name : ZoneId.getAvailableZoneIds()) {
      Calendar calendar = Calendar.of(name);
      for (int month : new int[] {1, 7}) {
        ZonedDateTime time = ZonedDateTime.of(year, month, 15, 0, 0, 0, 0, ZoneId.of(name));
        long day = time.toLocalDate().toEpochDay();
        assertThat(calendar.local(time.toEpochSecond())).as("%s", time).isEqualTo(day * 86400);
        assertThat(calendar.utc(day * 86400)).as("%s", time).isEqualTo(time.toEpochSecond());
        assertThat(calendar.startOfDay(day)).as("%s", time).isEqualTo(time.toEpochSecond());
      }
    }
  }
}
