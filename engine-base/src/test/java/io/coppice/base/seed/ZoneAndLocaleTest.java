package io.coppice.base.seed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HashSet;
import java.util.Locale;
import java.util.Properties;
import java.util.Set;
import java.util.TimeZone;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherFactory;

class ZoneAndLocaleTest {
  private final Properties original = (Properties) System.getProperties().clone();

  @AfterEach
  void restoreProperties() {
    System.setProperties(original);
  }

  private static void clearProperties() {
    System.getProperties().keySet().removeIf(name -> name.toString().startsWith("coppice."));
  }

  private static ZoneAndLocale pair(String zone, String locale) {
    return new ZoneAndLocale(ZoneAndLocale.zone(zone), ZoneAndLocale.locale(locale));
  }

  @RepeatedTest(2)
  void aTestRunsUnderTheDrawWhateverTheOneBeforeHasSet() {
    assertThat(ZoneAndLocale.current()).isEqualTo(ZoneAndLocale.drawn());
    pair("Asia/Dubai", "fr-FR").makeDefault();
  }

  @Test
  void aPlainBuildHasAnAwkwardPair() {
    clearProperties();
    assertThat(ZoneAndLocale.drawn())
        .isEqualTo(pair("America/St_Johns", "tr-TR-u-ca-buddhist-nu-arab"));
    Locale locale = ZoneAndLocale.drawn().locale();
    assertThat(String.format(locale, "%d", 1)).isEqualTo("١");
    assertThat("I".toLowerCase(locale)).isEqualTo("ı");
  }

  @Test
  void theRoundsGoThroughAllPairs() {
    clearProperties();
    int count = ZoneAndLocale.ZONES.size() * ZoneAndLocale.LOCALES.size();
    Set<ZoneAndLocale> pairs = new HashSet<>();
    for (int round = 0; round < count; round++) {
      System.setProperty("coppice.round", String.valueOf(round));
      pairs.add(ZoneAndLocale.drawn());
    }
    assertThat(pairs).hasSize(count);
  }

  @Test
  void propertiesOverrideTheDrawAndAWrongOneFailsTheRun() {
    System.setProperty("coppice.zone", "Asia/Dubai");
    System.setProperty("coppice.locale", "fr-FR");
    assertThat(ZoneAndLocale.drawn()).isEqualTo(pair("Asia/Dubai", "fr-FR"));
    System.setProperty("coppice.locale", "fr_FR");
    assertThatThrownBy(() -> LauncherFactory.openSession().close())
        .hasStackTraceContaining("fr_FR");
    System.setProperty("coppice.zone", "Asia/Nowhere");
    assertThatThrownBy(() -> LauncherFactory.openSession().close())
        .hasStackTraceContaining("Asia/Nowhere");
  }

  @Nested
  @FixedZone(id = "Asia/Dubai", reason = "tests the annotation")
  class Annotated {
    @Test
    void aClassFixesItsZoneAndKeepsTheDrawnLocale() {
      assertThat(TimeZone.getDefault().getID()).isEqualTo("Asia/Dubai");
      assertThat(Locale.getDefault()).isEqualTo(ZoneAndLocale.drawn().locale());
    }

    @Test
    @FixedLocale(tag = "fr-FR", reason = "tests the annotation")
    void aMethodAddsItsLocale() {
      assertThat(ZoneAndLocale.current()).isEqualTo(pair("Asia/Dubai", "fr-FR"));
    }
  }
}
