package io.coppice.server;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Random conditions on the table of {@link RoutesPropertyTest}, and random sessions for them. */
final class RandomConditions {
  static final String COLUMNS =
      "k UInt64, x Int32, n Nullable(Int32), s String, at DateTime, precise DateTime64(3), tokyo DateTime('Asia/Tokyo'), day Date,"
          + " times Array(DateTime), list Array(Int32), doc JSON, line String, d Dynamic, hour UInt8 ALIAS toHour(at), mark UInt32";

  /** Its times lie around the repeated hour of an autumn, and around midnight in several zones. */
  static final String ROWS =
      """
      SELECT number AS k, toInt32(number % 7) - 2 AS x, nullIf(toInt32(number % 4), 1) AS n,
        ['2024-10-27 01:30:00', '2024-10-26 18:00:00', '2024-10-27 12:00:00'][number % 3 + 1] AS s,
        toDateTime(1729947600 + number * 4500) AS at, toDateTime64(at, 3) + 0.5 AS precise, at + 3600 AS tokyo,
        toDate('2024-10-26') + number % 3 AS day, [at, at + 40000] AS times, [x, 2] AS list,
        CAST(line, 'JSON') AS doc,
        if(number % 5 = 0, '{"note": "none"}', concat('{"left": ', number % 3, ', "at": "', s, '", "day": "2024-10-27"}')) AS line,
        if(number % 2 = 0, CAST(x, 'Dynamic'), CAST(s, 'Dynamic')) AS d, 0 AS mark
      FROM numbers(24)""";

  /**
   * {@code $T} is a time, {@code $D} a date, {@code $N} a number, {@code $S} a string, {@code $C} a
   * condition.
   */
  private static final Map<String, List<String>> GRAMMAR =
      Map.of(
          "$T",
          words(
              "at | at | precise | tokyo | times[2] | toDateTime(s) | toDateTime($D) | CAST(s, 'DateTime') | toDateTime64(s, 3)"
                  + " | parseDateTimeBestEffort(s) | parseDateTime(s) | toStartOfDay($T) | toStartOfHour($T) | ($T + INTERVAL 1 DAY)"
                  + " | ($D + INTERVAL 5 HOUR) | toDateTime('2024-10-27 02:30:00') | (SELECT max(at) FROM gone) | makeDateTime(2024, 10, 27, k, 0, 0)"
                  + " | toStartOfInterval($T, INTERVAL 6 HOUR) | ifNull(doc.at.:DateTime, at) | fromUnixTimestamp(1729990000 + k * 900)"
                  + " | greatest($T, $T) | date_trunc('day', $T) | JSONExtract(line, 'at', 'DateTime') | arrayMax(times)"),
          "$D",
          words(
              "day | toDate($T) | toDate(s) | CAST($T, 'Date') | toMonday($T) | toDate(1729980000 + k * 3000) | toDate('2024-10-27')"
                  + " | toDate32($T) | CAST(1729980000 + k * 3000, 'Date') | accurateCast($T, 'Date32')"),
          "$N",
          words(
              "k | x | n | hour | 2 | toHour($T) | toDayOfMonth($T) | (toUnixTimestamp($T) % 7) | (toUnixTimestamp(s) % 7) | dateDiff('day', $D, $T)"
                  + " | ($N + $N) | CAST(n, 'Int32') | doc.left::Int64 | doc.left.:Int64 | length($S) | (SELECT count() FROM gone)"
                  + " | (SELECT sum(k) % 9 FROM merge('^gone$')) | dictGet('names', 'n', k) | above($N) | if($C, $N, 1) | timezoneOffset($T) / 3600"
                  + " | (SELECT countIf(b.k IS NULL) FROM numbers(5) AS a LEFT JOIN gone AS b ON a.number = b.k) | (toUInt32($T) % 7)"
                  + " | (SELECT count() FROM (SELECT k % 2 FROM gone EXCEPT SELECT 1)) | (SELECT sum(k) FROM (SELECT k + 1 AS k FROM gone WHERE k > 3))"
                  + " | (SELECT k FROM gone WHERE k = 3 EXCEPT SELECT 1) | (SELECT count() FROM gone AS a JOIN gone AS b ON a.k % 2 = b.k % 2) | (SELECT max(toHour(at)) FROM gone)"),
          "$S",
          words(
              "s | toString($T) | formatDateTime($T, '%d %H') | currentDatabase() | timezone() | toString(times) | toString(doc.at)"
                  + " | dynamicType(CAST(line, 'JSON').at) | dynamicType(CAST(s, 'Dynamic')) | toString(CAST(line, 'JSON').at) | toJSONString(doc)"
                  + " | toTypeName(CAST(n, 'Int64')) | concat('', $T) | timezoneOf($T) | toString((SELECT doc FROM gone WHERE k = 3))"),
          "$C",
          words(
              "$N < $N | $N = $N | $N > 2 | $T < $T | $T >= '2024-10-27 02:00:00' | $T < $D | $D = $D | $D = '2024-10-27' | $S < $S | $S LIKE '%1%'"
                  + " | $S IN ('shop', 'String', 'Int64', 'UTC') | ($C) AND ($C) | ($C) OR ($C) | NOT ($C) | isNull($N) | k IN gone_keys"
                  + " | $N IN (SELECT k FROM gone) | k IN (WITH g AS (SELECT k FROM gone) SELECT k FROM g EXCEPT SELECT k + 4 FROM g) | $T IN (SELECT at FROM gone) | $D IN (SELECT at FROM gone) | $T IN ('2024-10-27 00:00:00', '2024-10-26 23:00:00')"
                  + " | arrayExists(t -> toHour(t) < $N, times) | arrayExists(at -> toHour(at) = hour, times) | has(times, $T) | x NOT IN (2) = 0"
                  + " | (x + 1 AS y) > 0 AND y < 4 | is_gone(k) | doc.at > '2024-10-27 02:00:00' | d = 1 | doc = CAST(line, 'JSON') | $T < now() | $D <= today()"
                  + " | doc IN (SELECT doc FROM gone) | (at, k) < (toDateTime('2024-10-27 00:00:00'), 5) | EXISTS (SELECT 1 FROM gone WHERE k = 3)"));

  private static final List<String> SETTINGS =
      words(
          "session_timezone = 'Europe/Berlin' | session_timezone = 'America/Anchorage' | session_timezone = 'Asia/Kathmandu' | cast_keep_nullable = 1"
              + " | input_format_try_infer_datetimes = 0 | cast_string_to_dynamic_use_inference = 1 | dynamic_throw_on_type_mismatch = 0"
              + " | date_time_input_format = 'best_effort' | join_use_nulls = 1 | join_default_strictness = 'ANY' | except_default_mode = 'DISTINCT'"
              + " | transform_null_in = 1 | aggregate_functions_null_for_empty = 1 | any_join_distinct_right_table_keys = 1"
              + " | prefer_column_name_to_alias = 1 | prefer_localhost_replica = 0 | prefer_localhost_replica = 0");

  private static final Pattern HOLE = Pattern.compile("\\$[A-Z]");

  private final SplittableRandom random;

  RandomConditions(long seed) {
    random = new SplittableRandom(seed);
  }

  private static List<String> words(String text) {
    return List.of(text.split(" \\| ", -1));
  }

  String condition() {
    return expand("$C", 3);
  }

  private String expand(String hole, int depth) {
    List<String> choices = GRAMMAR.get(hole);
    String choice =
        pick(depth > 0 ? choices : choices.stream().filter(one -> !one.contains("$")).toList());
    return HOLE.matcher(choice)
        .replaceAll(found -> Matcher.quoteReplacement(expand(found.group(), depth - 1)));
  }

  /** The USE and SET statements of a session. */
  List<String> session() {
    List<String> statements =
        new ArrayList<>(List.of("USE " + pick(List.of("shop", "shop", "default"))));
    for (int i = random.nextInt(5); i > 0; i--) {
      statements.add("SET " + pick(SETTINGS));
    }
    return statements;
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
