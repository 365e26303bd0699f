package io.coppice.base.seed;

import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.TimeZone;

/**
 * The default time zone and locale of a JVM that runs tests. The seed chooses them. The properties
 * {@code coppice.zone} and {@code coppice.locale} override that, with a zone's id and a language
 * tag.
 */
record ZoneAndLocale(TimeZone zone, Locale locale) {
  // The sizes of these lists have no factor in common with each other or with the distance between
  // the seeds of two rounds. So the rounds go through all pairs.
  static final List<String> ZONES =
      List.of(
          "Pacific/Kiritimati", // +14:00, and -10:40 in 1970
          "America/Los_Angeles",
          "Asia/Kathmandu", // +05:45
          "America/Sao_Paulo", // until 2018, some days had no midnight
          "Australia/Lord_Howe", // +10:30, with half an hour of daylight saving
          "America/St_Johns", // -03:30, with daylight saving
          "Europe/Berlin",
          "Pacific/Pago_Pago", // -11:00
          "Pacific/Chatham", // +12:45, with daylight saving
          "UTC",
          "Asia/Tokyo");

  static final List<String> LOCALES =
      List.of(
          "ar-EG", // Arabic digits
          "de-DE", // a decimal comma, and translated texts of the JDK
          "th-TH-u-nu-thai", // Thai digits and the Buddhist calendar
          "tr-TR", // i and I are different letters
          "ja-JP-u-ca-japanese", // years count from the start of an era
          "en-US",
          "tr-TR-u-ca-buddhist-nu-arab"); // three of these at once

  /** The pair of this run. */
  static ZoneAndLocale drawn() {
    long seed = Seeds.seed();
    return new ZoneAndLocale(
        zone(Seeds.property("zone").orElse(ZONES.get(Math.floorMod(seed, ZONES.size())))),
        locale(Seeds.property("locale").orElse(LOCALES.get(Math.floorMod(seed, LOCALES.size())))));
  }

  static ZoneAndLocale current() {
    return new ZoneAndLocale(TimeZone.getDefault(), Locale.getDefault());
  }

  /** Fails for an unknown id, which {@link TimeZone} alone would take for GMT. */
  static TimeZone zone(String id) {
    return TimeZone.getTimeZone(ZoneId.of(id));
  }

  /** Fails for a malformed tag, which {@link Locale#forLanguageTag} would take for the root. */
  static Locale locale(String tag) {
    return new Locale.Builder().setLanguageTag(tag).build();
  }

  void makeDefault() {
    TimeZone.setDefault(zone);
    Locale.setDefault(locale);
  }
}
