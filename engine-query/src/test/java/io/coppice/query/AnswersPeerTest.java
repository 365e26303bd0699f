package io.coppice.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.fixture.RandomMembers;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.zone.ZoneOffsetTransition;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The same statements in ClickHouse 26.7 and here, one after the other: equal texts and codes. */
@Tag("peer")
class AnswersPeerTest {
  private static final DataFormat FORMAT = DataFormat.TSV_WITH_NAMES_AND_TYPES;
  private static final DateTimeFormatter TEXT = DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss");
  private static final int ZONES = 40;

  /** 26.7 has the time zone database 2025a. Java 25 has 2026a, with other rules for these zones. */
  private static final String REVISED_ZONES =
      ".*/(Coyhaique|Ensenada|Santa_Isabel|Tijuana|BajaNorte|Tehran|Chisinau|Tiraspol)";

  /** A statement that differs on purpose, after its reason and the last line of our answer. */
  private static final Pattern KNOWN =
      Pattern.compile("-- unlike 26.7: .+\n-- ours: (?<ours>.+)\n(?<sql>(?s:.+))");

  @TempDir Path directory;

  /** Names, types and values of results, and which error it is. */
  @Test
  void statementsOfAFileGiveTheSame() throws IOException {
    String text;
    try (InputStream in = AnswersPeerTest.class.getResourceAsStream("answers.sql")) {
      text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
    compare(List.of(text.split("\n;\n")));
  }

  /** Paths, conversions and functions of random documents and values. */
  @Test
  void queriesOfJsonVariantAndDynamicGiveTheSame() throws IOException {
    long seed = Seeds.seed();
    System.out.println("seed " + seed);
    RandomMembers random = new RandomMembers(seed);
    List<String> statements = new ArrayList<>();
    for (int table = Seeds.count(8); table > 0; table--) {
      statements.addAll(random.table());
      Stream.generate(random::query).limit(100).forEach(statements::add);
    }
    compare(statements);
  }

  /** Around changes of clocks in zones of all the world, since 1970. */
  @Test
  void timesAroundChangesOfClocksAreTheSame() throws IOException {
    long seed = Seeds.seed();
    Random random = new Random(seed);
    List<String> zones =
        ZoneId.getAvailableZoneIds().stream()
            .filter(zone -> zone.contains("/"))
            .filter(zone -> !zone.startsWith("Etc/") && !zone.startsWith("SystemV/"))
            .filter(zone -> !zone.matches(REVISED_ZONES))
            .sorted()
            .toList();
    List<String> statements = new ArrayList<>();
    for (int i = 0; i < ZONES; i++) {
      String zone = zones.get(random.nextInt(zones.size()));
      List<String> values = new ArrayList<>();
      for (int k = 0; k < 8; k++) {
        String time = TEXT.format(nearAChange(zone, random));
        String moment = "toDateTime('" + time + "', '" + zone + "')";
        String day = time.substring(0, 10);
        values.add(moment + "::UInt32");
        values.add("toDateTime64('" + time + "', 0, '" + zone + "')::Int64");
        values.add("toDateTime(toDate('" + day + "'), '" + zone + "')::UInt32");
        values.add("toDateTime64(toDate32('" + day + "'), 0, '" + zone + "')::Int64");
        values.add("toStartOfDay(" + moment + ")::UInt32");
        values.add("(" + moment + " - INTERVAL 1 DAY)::UInt32");
        values.add("(" + moment + " + INTERVAL 1 MONTH)::UInt32");
        values.add("toDate(toDateTime(toUInt32(" + moment + "), 'UTC'), '" + zone + "')");
      }
      statements.add("SELECT " + String.join(", ", values));
    }
    compare(statements);
  }

  private static LocalDateTime nearAChange(String zone, Random random) {
    LocalDate from = LocalDate.of(1971 + random.nextInt(125), 1 + random.nextInt(12), 1);
    Optional<ZoneOffsetTransition> change =
        Optional.ofNullable(
            ZoneId.of(zone)
                .getRules()
                .nextTransition(Instant.ofEpochSecond(from.toEpochDay() * 86400)));
    return change
        .filter(AnswersPeerTest::isInQuarterHours)
        .map(ZoneOffsetTransition::getDateTimeBefore)
        .filter(time -> time.getYear() < 2100)
        .map(time -> time.plusSeconds((random.nextInt(25) - 12) * 900L + random.nextInt(3) - 1))
        .orElse(
            LocalDateTime.ofEpochSecond(
                from.toEpochDay() * 86400 + random.nextInt(86400), 0, ZoneOffset.UTC));
  }

  /** 26.7 rounds the size of a change to quarters of an hour. */
  private static boolean isInQuarterHours(ZoneOffsetTransition change) {
    return change.getDuration().toSeconds() % 900 == 0;
  }

  @Test
  void timesAfterOtherChangesAreThoseOfJava() throws IOException {
    int checked = 0;
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      for (String zone : ZoneId.getAvailableZoneIds()) {
        for (ZoneOffsetTransition change : ZoneId.of(zone).getRules().getTransitions()) {
          if (change.toEpochSecond() > 0 && !isInQuarterHours(change)) {
            String time = TEXT.format(change.getDateTimeAfter().plusHours(2));
            assertThat(
                    ours(
                        session,
                        engine,
                        "SELECT toDateTime('%s', '%s')::UInt32".formatted(time, zone)))
                .as("%s in %s", time, zone)
                .endsWith("\n" + (change.toEpochSecond() + 7200));
            checked++;
          }
        }
      }
    }
    assertThat(checked).isPositive();
  }

  private void compare(List<String> statements) throws IOException {
    List<String> unlike = new ArrayList<>();
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      for (String statement : statements) {
        Matcher known = KNOWN.matcher(statement);
        if (known.matches()) {
          // It is not sent to 26.7, whose tables would then hold other rows than ours.
          String ours = ours(session, engine, known.group("sql"));
          if (!ours.substring(ours.lastIndexOf('\n') + 1).equals(known.group("ours"))) {
            unlike.add(statement + "\n  ours:   " + ours);
          }
          continue;
        }
        ChdbPeer.Answer answer = peer.ask(skippingNulls(statement), FORMAT.text());
        String theirs =
            answer.ok()
                ? new String(answer.bytes(), StandardCharsets.UTF_8).stripTrailing()
                : "error " + answer.code();
        if (!answer.ok()) {
          peer.run(
              "SELECT 1"); // the header of a query that fails while it runs comes before the next
          // answer
        }
        String ours = ours(session, engine, statement);
        if (!ours.equals(theirs) && !(failsOnFixedString(answer) && !ours.startsWith("error "))) {
          unlike.add(statement + "\n  theirs: " + theirs + "\n  ours:   " + ours);
        }
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
    assertThat(unlike).as("of %d statements", statements.size()).isEmpty();
  }

  /** 26.7 counts the NULL of a Variant or Dynamic, so it gets a condition that leaves it out. */
  private static String skippingNulls(String statement) {
    return statement.replaceFirst(
        "count\\((.+)\\) AS counted, uniqExact\\((.+)\\) AS different",
        "countIf($1, isNotNull($1)) AS counted, uniqExactIf($2, isNotNull($2)) AS different");
  }

  /** In 26.7 accurateCastOrNull fails on a FixedString that is no number, where NULL is right. */
  private static boolean failsOnFixedString(ChdbPeer.Answer answer) {
    return !answer.ok()
        && answer.error().contains("Cannot parse string 'ab\\0'")
        && answer.error().contains("FUNCTION accurateCastOrNull");
  }

  private static String ours(Session session, Engine engine, String statement) throws IOException {
    try {
      return Texts.text(session, engine.allocator(), statement, FORMAT).stripTrailing();
    } catch (EngineException e) {
      return "error " + e.code().number();
    }
  }
}
