package io.coppice.query.source;

import io.coppice.query.fixture.RandomTextTable;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A {@link RandomTextTable} with further columns, and with random keys, skip indexes and
 * projections; its rows, and conditions on them.
 */
final class RandomAidedTable {
  static final String COLUMNS = "id, s, a, m, ts, n, tag, doc, line";

  private static final String MORE_COLUMNS =
      "ts DateTime, n Nullable(Int16), tag LowCardinality(String), doc JSON(kind String), line String";

  /** Midnight in UTC before the clocks of Berlin were set back. */
  private static final long FIRST_SECOND = 1_729_900_800;

  /** All its values are times: behind another string, the path would stay a string in its block. */
  private static final String SENT = "toString(CAST(assumeNotNull(line), 'JSON').sent)";

  /** Keys of tables, indexes, projections and queries. Most depend on a zone or a setting. */
  private static final List<String> KEYS =
      List.of("tag", "ts", "toDate(ts)", "toHour(ts)", "toStartOfHour(ts)", "n", "id % 3", SENT);

  private static final List<String> INDEXES =
      List.of(
          "ts TYPE minmax",
          "toDate(ts) TYPE set(3)",
          "n TYPE minmax",
          "n TYPE set(0)",
          "n TYPE bloom_filter",
          "tag TYPE bloom_filter",
          "tag TYPE ngrambf_v1(2, 64, 2, 0)",
          "s TYPE tokenbf_v1(128, 2, 0)",
          "a TYPE bloom_filter",
          "mapKeys(m) TYPE tokenbf_v1(128, 2, 0)",
          "mapValues(m) TYPE ngrambf_v1(3, 128, 2, 0)",
          "mapKeys(m) TYPE bloom_filter",
          "JSONAllPaths(doc) TYPE bloom_filter",
          "doc.kind TYPE set(2)",
          SENT + " TYPE set(0)",
          SENT + " TYPE text(tokenizer = array)",
          "toString(ts) TYPE text(tokenizer = array)",
          "tag TYPE text(tokenizer = array)");

  private static final Pattern NEEDLE =
      Pattern.compile("(has(?:Token|Phrase|A..Tokens)\\([\\w()]+, )('(?:[^'\\\\]|\\\\.)*+')\\)");

  private final Random random;
  private final RandomTextTable texts;
  private final boolean replacing;
  private final List<String> keys;
  private final String definition;

  RandomAidedTable(long seed) {
    this.random = new Random(new SplittableRandom(~seed).nextLong());
    this.texts = new RandomTextTable(seed);
    this.replacing = random.nextInt(3) == 0;
    this.keys = Stream.generate(() -> pick(KEYS)).distinct().limit(4).toList();
    StringBuilder aids = new StringBuilder();
    for (int i = 0; i < INDEXES.size(); i++) {
      // The filters on s and a take no NULL.
      boolean refused =
          INDEXES.get(i).matches("[sa] TYPE.*") && texts.columns().contains("Nullable(");
      if (random.nextInt(3) == 0 && !refused) {
        aids.append(
            ", INDEX x%s %s GRANULARITY %s".formatted(i, INDEXES.get(i), 1 + random.nextInt(2)));
      }
    }
    if (random.nextBoolean()) {
      aids.append(
          ", PROJECTION groups (SELECT %1$s, count(), max(ts), sum(n) GROUP BY %1$s)"
              .formatted(keys.get(2)));
    }
    if (random.nextBoolean()) {
      aids.append(", PROJECTION sorted (SELECT * ORDER BY %s)".formatted(keys.get(3)));
    }
    this.definition =
        ("(%s, %s%s) ENGINE = %sMergeTree PARTITION BY %s ORDER BY (%s, %s, %s)"
                + " SETTINGS index_granularity = %s, min_bytes_for_wide_part = %s,"
                + " allow_nullable_key = 1, enable_block_number_column = 1,"
                + " enable_block_offset_column = 1, deduplicate_merge_projection_mode = 'rebuild',"
                + " lightweight_mutation_projection_mode = 'rebuild'")
            .formatted(
                texts.columns(),
                MORE_COLUMNS,
                aids,
                replacing ? "Replacing" : "",
                pick("tuple()", "toDate(ts)", "tag", SENT),
                keys.get(0),
                keys.get(1),
                replacing ? "id % 16" : "id",
                1 + random.nextInt(8),
                random.nextInt(8) == 0 ? 0 : 1 << 20);
  }

  /** What follows the table's name in its CREATE TABLE. */
  String definition() {
    return definition;
  }

  /** The same columns without keys. Its text indexes only say what searches mean. */
  String bareDefinition() {
    return "(%s, %s) ENGINE = MergeTree ORDER BY tuple()".formatted(texts.columns(), MORE_COLUMNS);
  }

  boolean hasFinal() {
    return replacing;
  }

  String pick(String... choices) {
    return pick(List.of(choices));
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  /** A key that the table or one of its projections has. */
  String key() {
    return pick(keys);
  }

  private long second() {
    return FIRST_SECOND + 3600L * (20 + random.nextInt(9)) + 1800L * random.nextInt(2);
  }

  private String tag() {
    return pick("'eu'", "'eu-west'", "'us'", "'2024-10-27 01:00:00'");
  }

  private String row() {
    return "(%s, %s, %s, %s, '%s', '{\"sent\": \"%s\"}')"
        .formatted(
            texts.cells(),
            second(),
            pick("NULL", "-1", "0", "1", "300"),
            tag(),
            pick("{}", "{\"kind\": \"a\", \"v\": 1}", "{\"kind\": \"b\", \"v\": 2}", "{\"w\": 0}"),
            pick("2024-10-27T02:00:00+02:00", "2024-10-27 01:00:00", "2024-10-28 09:00:00"));
  }

  /** What follows the table's name in an INSERT. */
  String values() {
    return Stream.generate(this::row)
        .limit(10 + random.nextInt(50))
        .collect(Collectors.joining(", ", "VALUES ", ""));
  }

  /** A literal for the column s. */
  String text() {
    return texts.text(3);
  }

  /** The settings of a session that change what conditions mean. */
  String meaning() {
    return pick(
        "session_timezone = 'UTC'",
        "session_timezone = 'UTC'",
        "session_timezone = 'UTC'",
        "session_timezone = 'Europe/Berlin'",
        "session_timezone = 'Asia/Kathmandu'",
        "cast_keep_nullable = 1",
        "input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0");
  }

  String condition() {
    return switch (random.nextInt(8)) {
      case 0, 1 -> texts.search();
      case 2 -> texts.condition();
      case 3 -> "(%s %s %s)".formatted(texts.search(), pick("AND", "OR"), comparison());
      case 4 -> "(%s %s NOT %s)".formatted(comparison(), pick("AND", "OR"), comparison());
      default -> comparison();
    };
  }

  /** A condition in which subqueries give the needles. */
  static String withSubqueries(String condition) {
    return NEEDLE.matcher(condition).replaceAll("$1(SELECT $2))");
  }

  private String comparison() {
    String operator = pick("=", "=", "!=", "<", ">=");
    String time = "toDateTime(" + second() + ")";
    return "("
        + pick(
            "ts %s %s".formatted(operator, time),
            "ts %s '2024-10-27 0%s:00:00'".formatted(operator, random.nextInt(5)),
            "toDate(ts) %s '2024-10-2%s'".formatted(operator, 6 + random.nextInt(2)),
            "toHour(ts) %s %s".formatted(operator, random.nextInt(5)),
            "toStartOfHour(ts) %s %s".formatted(operator, time),
            "toString(ts) = '2024-10-27 0%s:00:00'".formatted(random.nextInt(5)),
            "n %s %s".formatted(operator, pick("0", "1", "0.5", "300", "65535", "(SELECT 1)")),
            "n %s (%s)".formatted(pick("IN", "NOT IN"), pick("0, 1", "NULL, -1", "SELECT 300")),
            "n IS NULL",
            "toUInt8(n) %s 44".formatted(operator),
            "tag %s %s".formatted(operator, tag()),
            "tag = toString(%s)".formatted(time),
            "tag LIKE " + pick("'eu%'", "'%west'", "'%s'"),
            "doc.kind %s %s".formatted(operator, pick("'a'", "''")),
            "doc.v %s %s".formatted(operator, random.nextInt(3)),
            "doc.v::Int64 %s %s".formatted(operator, random.nextInt(3)),
            "%s %s %s"
                .formatted(
                    SENT,
                    operator,
                    pick(
                        "'2024-10-27T02:00:00+02:00'",
                        "'2024-10-27 00:00:00'",
                        "'2024-10-27 01:00:00'")),
            "id %% 3 %s %s".formatted(operator, random.nextInt(3)))
        + ")";
  }
}
