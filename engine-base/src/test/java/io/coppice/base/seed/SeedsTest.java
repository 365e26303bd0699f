package io.coppice.base.seed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

class SeedsTest {
  private final Properties original = (Properties) System.getProperties().clone();

  @BeforeEach
  void useRound7() {
    System.getProperties().keySet().removeIf(name -> name.toString().startsWith("coppice."));
    System.setProperty("coppice.round", "7");
  }

  @AfterEach
  void restoreProperties() {
    System.setProperties(original);
  }

  @Test
  void theRoundChoosesTheSeedUnlessOneIsGiven() {
    System.setProperty("coppice.seed", "");
    assertThat(Seeds.seed()).isEqualTo(70_000);
    System.setProperty("coppice.round", "8");
    assertThat(Seeds.seed()).isEqualTo(80_000);
    System.clearProperty("coppice.round");
    assertThat(Seeds.seed()).isEqualTo(50_000);
    System.setProperty("coppice.seed", "5");
    assertThat(Seeds.seed()).isEqualTo(5);
  }

  @Test
  void countsFollowTheSizeTheFactorAndTheCount() {
    assertThat(Seeds.count(70, 300)).isEqualTo(70);
    System.setProperty("coppice.sweep", "full");
    assertThat(Seeds.count(70, 300)).isEqualTo(300);
    System.setProperty("coppice.factor", "3");
    assertThat(Seeds.count(70, 300)).isEqualTo(900);
    System.setProperty("coppice.scripts", "11");
    assertThat(Seeds.count(70)).isEqualTo(11);
    System.setProperty("coppice.count", "1");
    assertThat(Seeds.count(70)).isEqualTo(1);
  }

  @Test
  void seedsGoOnUntilTheRareCaseIsReachedButNotForever() {
    List<Long> tried = new ArrayList<>();
    Seeds.until(2, () -> tried.size() == 3).forEach(tried::add);
    assertThat(tried).containsExactly(70_000L, 70_001L, 70_002L);
    assertThat(Seeds.until(2, () -> true)).hasSize(2);
    assertThat(Seeds.until(2, () -> false)).hasSize(120);
  }

  /** Only the test below runs this class. */
  static class Planted {
    @Test
    void fails() {
      assertThat(System.getProperty("coppice.case")).isNull();
    }
  }

  @Test
  void aFailurePrintsTheCommandThatReplaysIt() {
    System.setProperty("coppice.case", "it's");
    PrintStream out = System.out;
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    System.setOut(new PrintStream(printed, true, StandardCharsets.UTF_8));
    try {
      LauncherFactory.create()
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(selectClass(Planted.class))
                  .build());
    } finally {
      System.setOut(out);
    }
    assertThat(printed.toString(StandardCharsets.UTF_8).strip())
        .isEqualTo(
            "Replay: .ci/run test engine-base 'io.coppice.base.seed.SeedsTest$Planted#fails'"
                + " -Dcoppice.seed=70000 '-Dcoppice.case=it'\\''s'"
                + " -Dcoppice.locale=ar-EG -Dcoppice.zone=Pacific/Pago_Pago");
  }
}
