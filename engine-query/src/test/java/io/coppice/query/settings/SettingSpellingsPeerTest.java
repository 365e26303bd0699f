package io.coppice.query.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingKey.Trait;
import io.coppice.language.setting.SettingTopic;
import io.coppice.language.setting.SettingType;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Gives every honoured setting each spelling of its type, here and in ClickHouse 26.7. */
@Tag("peer")
class SettingSpellingsPeerTest {
  private static final List<String> NUMBERS =
      List.of(
          ("0 1 2 -1 0.5 -0.5 1.0 1.5 -1.5 1e3 0x10 true false NULL inf '0' '1' '2' '-1' '+1' '01' '1.0'"
                  + " '.5' '1e3' 'true' 'TRUE' 'False' 'yes' 'off' '' '4K' '4k' '4Ki' '2Mi' '4KiB'"
                  + " '-4K' '1d' 'auto' 'x'")
              .split(" "));

  @TempDir Path directory;

  private final List<String> differences = new ArrayList<>();
  private int compared;

  private static List<String> spellings(SettingKey<?> key) {
    String standard = new Literal.StringLiteral(key.defaultText()).text();
    if (!key.choices().isEmpty()) {
      return Stream.concat(
              key.choices().stream().map(word -> "'" + word + "'"),
              Stream.of(standard.toUpperCase(Locale.ROOT), "'x'", "1", "NULL"))
          .toList();
    }
    return switch (SettingType.named(key.typeName())) {
      case STRING -> List.of(standard, "1", "NULL");
      case CHAR -> List.of("';'", "'\\t'", "'ab'");
      default -> NUMBERS;
    };
  }

  private static Stream<SettingKey<?>> shared(List<SettingTopic> topics) {
    return topics.stream().flatMap(topic -> topic.keys().stream()).filter(k -> !k.has(Trait.OWN));
  }

  @Test
  void querySettingsTakeTheSameSpellingsWithTheSameValues() throws Exception {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0));
        ChdbPeer peer = ChdbPeer.start()) {
      for (SettingKey<?> key : shared(SettingTopic.ofQueries()).toList()) {
        for (String name : key.names()) {
          for (String spelling : spellings(key)) {
            if (name.matches("limit|offset")) { // in a subquery, ClickHouse makes clauses of them
              String set = "SET " + name + " = " + spelling;
              compare(key, spelling, peer.ask(set, "Null"), code(new Session(engine), set), false);
              peer.run("SET " + name + " = 0");
              continue;
            }
            // Only the subquery has the setting, so it neither limits nor formats the answer.
            ChdbPeer.Answer answer =
                peer.ask(
                    "SELECT v FROM (SELECT toString(getSetting('%s')) AS v SETTINGS %s = %s)"
                        .formatted(name, name, spelling),
                    "RawBLOB");
            Session session = new Session(engine);
            int code = code(session, "SET " + name + " = " + spelling);
            compare(key, spelling, answer, code, false);
            if (answer.ok() && code == 0) {
              compareValues(key, spelling, answer, session.setting(name).orElseThrow());
            }
          }
        }
      }
    }
    report(5_000);
  }

  @Test
  void tableSettingsTakeTheSameSpellings() throws Exception {
    try (Engine engine = Engine.open(EngineConfig.at(directory).withBackgroundThreads(0));
        ChdbPeer peer = ChdbPeer.start()) {
      Session session = new Session(engine);
      String drop = "DROP TABLE IF EXISTS t";
      for (SettingKey<?> key : shared(SettingTopic.ofTables()).toList()) {
        for (String spelling : spellings(key)) {
          String create =
              "CREATE TABLE t (k Int8) ENGINE = MergeTree ORDER BY k SETTINGS %s = %s"
                  .formatted(key.name(), spelling);
          ChdbPeer.Answer answer = peer.ask(create, "Null");
          compare(key, spelling, answer, code(session, create), true);
          if (answer.ok()) {
            peer.text(drop);
          }
          session.execute(drop).close();
        }
      }
    }
    report(3_000);
  }

  private void report(int atLeast) {
    System.out.printf("settings: %s spellings compared%n", compared);
    assertThat(differences).isEmpty();
    assertThat(compared).isGreaterThan(atLeast);
  }

  private static int code(Session session, String sql) throws IOException {
    try {
      session.execute(sql).close();
      return 0;
    } catch (EngineException e) {
      return e.code().number();
    }
  }

  private void compare(
      SettingKey<?> key, String spelling, ChdbPeer.Answer answer, int ours, boolean ofTable) {
    compared++;
    int theirs = answer.ok() ? 0 : answer.code();
    if (ours != theirs && !isIntended(key, spelling, answer, ours, ofTable)) {
      differences.add(
          "%s = %s: code %s there, %s here %s"
              .formatted(key, spelling, theirs, ours, answer.error()));
    }
  }

  private void compareValues(
      SettingKey<?> key, String spelling, ChdbPeer.Answer answer, String ours) {
    String theirs = new String(answer.bytes(), StandardCharsets.UTF_8);
    // ClickHouse shows the threads that it will use: its own number for auto, and at most 512.
    boolean resolved = key.typeName().equals("MaxThreads") && ours.matches("auto|0|1000");
    if (!resolved && !key.parse(theirs).equals(key.parse(ours))) {
      differences.add("%s = %s is %s there, %s here".formatted(key, spelling, theirs, ours));
    }
  }

  /** The known differences. In none of them does Coppice refuse what ClickHouse takes. */
  private static boolean isIntended(
      SettingKey<?> key, String spelling, ChdbPeer.Answer theirs, int ours, boolean ofTable) {
    if (theirs.ok()) {
      return false;
    }
    if (ours != 0) {
      // Both refuse an empty number. ClickHouse's code 32 means damaged data here.
      return spelling.equals("''") && theirs.code() == 32 && ours == 27;
    }
    // Earlier releases of Coppice took these spellings.
    boolean word = !ofTable && theirs.code() == 467 && spelling.matches("'(yes|off)'");
    boolean anyCase = key.has(Trait.ANY_CASE) && spelling.matches("'[A-Z_]+'");
    boolean suffix = key.typeName().equals("MaxThreads") && spelling.matches("'[0-9][kKM]i?'");
    boolean noDisk = key.name().equals("disk") && spelling.equals("''");
    // ClickHouse has read the value, and compares it with its pool or with another setting.
    boolean inconsistent =
        theirs.error().matches("(?s).*(background_pool_size|max_cleanup_delay_period).*");
    // ClickHouse has taken the value, and the query that reads it exceeds the limit.
    boolean applied = theirs.error().contains("Query tree is too big");
    return word || anyCase || suffix || noDisk || inconsistent || applied;
  }
}
