package io.coppice.parts.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ZoneOffsetsTest {
  @Test
  void theTableAgreesWithTheRulesAroundChangesOfClocks() {
    Random random = new Random(Seeds.seed());
    for (String name :
        List.of(
            "UTC",
            "Europe/Berlin",
            "Pacific/Apia",
            "Australia/Lord_Howe",
            "Africa/Casablanca",
            "America/Adak")) {
      ZoneRules rules = ZoneId.of(name).getRules();
      ZoneOffsets offsets = ZoneOffsets.of(ZoneId.of(name));
      for (int i = 0; i < 5000; i++) {
        long any = random.nextLong(-5_000_000_000L, i % 2 == 0 ? 3_000_000_000L : 14_000_000_000L);
        ZoneOffsetTransition next = rules.nextTransition(Instant.ofEpochSecond(any));
        long second =
            next == null || i % 5 == 0
                ? any
                : next.toEpochSecond() + random.nextInt(-200_000, 200_000);
        assertThat(offsets.at(second))
            .isEqualTo(rules.getOffset(Instant.ofEpochSecond(second)).getTotalSeconds());
        LocalDateTime local = LocalDateTime.ofEpochSecond(second, 0, ZoneOffset.UTC);
        List<ZoneOffset> valid = rules.getValidOffsets(local);
        ZoneOffset expected =
            valid.isEmpty() ? rules.getTransition(local).getOffsetAfter() : valid.get(0);
        assertThat(offsets.atLocal(second)).isEqualTo(expected.getTotalSeconds());
      }
    }
  }
}
