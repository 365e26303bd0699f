package io.coppice.query;

import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A random table with text indexes on the columns s, a and m; its rows, and searches in them. */
final class RandomTextTable {
  static final List<String> TOKENIZERS =
      List.of(
          "splitByNonAlpha",
          "array",
          "asciiCJK",
          "ngrams(1)",
          "ngrams(3)",
          "splitByString",
          "splitByString([',', '-', ' '])",
          "splitByString([', ', ',', 'ee'])",
          "sparseGrams",
          "sparseGrams(3, 6, 4)",
          "sparseGrams(10, 20)");

  private static final List<String> WORDS =
      List.of(
          "a",
          "b",
          "the",
          "Error",
          "error",
          "errors",
          "needle",
          "NEEDLES",
          "timeout",
          "x1",
          "3.5",
          "it\\'s",
          "a_b",
          "a:b",
          "Größe",
          "ΟΔΟΣ",
          "日本",
          "connection0123456789",
          "__",
          "%");
  private static final List<String> SEPARATORS =
      List.of(" ", " ", " ", " ", ", ", "-", ".", "", "\\n", "\\0");

  private final Random random;
  private final String type;
  private final String element;
  private final String subject;
  private final String columns;
  private final String definition;
  private int nextId;

  RandomTextTable(long seed) {
    this.random = new Random(new SplittableRandom(seed).nextLong());
    this.type =
        pick(
            "String",
            "String",
            "String",
            "Nullable(String)",
            "LowCardinality(String)",
            "LowCardinality(Nullable(String))",
            "FixedString(200)");
    this.element = pick("String", "String", "LowCardinality(String)", "Nullable(String)");
    this.subject = pick("s", "s", "s", "lower(s)");
    this.columns =
        "id UInt32, s %s, a Array(%s), m Map(%s, String), %s, %s, %s, %s"
            .formatted(
                type,
                element,
                pick("String", "LowCardinality(String)"),
                index("i", subject),
                index("ia", "a"),
                index("ik", "mapKeys(m)"),
                index("iv", "mapValues(m)"));
    this.definition =
        ("(%s, INDEX range id TYPE minmax)"
                + " ENGINE = MergeTree ORDER BY id %% 3 SETTINGS index_granularity = %d,"
                + " min_bytes_for_wide_part = %d, packed_skip_index_max_bytes = %d,"
                + " enable_block_number_column = 1, enable_block_offset_column = 1,"
                + " max_bytes_to_merge_at_max_space_in_pool = 1%s")
            .formatted(
                columns,
                1 + random.nextInt(20),
                random.nextInt(2) << 20,
                random.nextInt(2) << 20,
                pick(
                    "",
                    "",
                    ", text_index_dictionary_block_size = 2, text_index_posting_list_codec = 'bitpacking'",
                    ", enable_vertical_merge_algorithm = 1, vertical_merge_algorithm_min_rows_to_activate = 1,"
                        + " vertical_merge_algorithm_min_columns_to_activate = 1"));
  }

  /** What follows the table's name in its CREATE TABLE. */
  String definition() {
    return definition;
  }

  /** The columns and their text indexes i, ia, ik and iv, as a CREATE TABLE lists them. */
  String columns() {
    return columns;
  }

  private String pick(String... choices) {
    return pick(List.of(choices));
  }

  private String pick(List<String> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String index(String name, String of) {
    String tokenizer =
        pick("splitByNonAlpha", of.equals(subject) ? pick(TOKENIZERS) : "array", pick(TOKENIZERS));
    boolean fixed = of.equals(subject) && type.startsWith("Fixed");
    return "INDEX %s %s TYPE text(tokenizer = %s%s%s%s%s)"
        .formatted(
            name,
            of,
            tokenizer,
            pick(
                    "",
                    "",
                    "",
                    ", preprocessor = lower(@)",
                    fixed ? "" : ", preprocessor = upperUTF8(@)",
                    fixed ? "" : ", preprocessor = replaceAll(@, 'e', '')")
                .replace("@", of),
            // 26.7 fails with a postprocessor of an expression, or of an array with NULL.
            random.nextInt(5) == 0
                    && (of.equals("s") || (of.equals("a") && !element.contains("Nullable")))
                ? ", postprocessor = if(@ = 'the', '', upper(@))".replace("@", of)
                : "",
            pick(
                "",
                ", dictionary_block_size = 3",
                ", dictionary_block_frontcoding_compression = 0"),
            pick("", "", ", posting_list_codec = 'bitpacking'", ", posting_list_block_size = 20"));
  }

  private String some(int least, int most, Supplier<String> one, String separator) {
    return Stream.generate(one)
        .limit(least + random.nextInt(most - least + 1))
        .collect(Collectors.joining(separator));
  }

  private String words(int most) {
    return some(0, most, () -> pick(WORDS) + pick(SEPARATORS), "")
        + (random.nextInt(5) == 0 ? "" : pick(WORDS));
  }

  /** A literal of some words. */
  String text(int most) {
    return "'" + words(most) + "'";
  }

  private String word() {
    return "'" + pick(WORDS) + "'";
  }

  private String row() {
    return "(" + cells() + ")";
  }

  /** The values of a new row, without brackets. */
  String cells() {
    return "%d, %s, [%s], map(%s)"
        .formatted(
            nextId++,
            type.contains("Nullable") && random.nextInt(6) == 0 ? "NULL" : text(random.nextInt(6)),
            some(0, 3, () -> text(1), ", "),
            Stream.generate(this::word)
                .limit(1 + random.nextInt(3))
                .distinct()
                .map(key -> key + ", " + text(1))
                .collect(Collectors.joining(", ")));
  }

  /** What follows the table's name in an INSERT. */
  String values() {
    return "VALUES " + some(1, 200, this::row, ", ");
  }

  /** A statement that changes the rows or the indexes of the table {@code t}. */
  String change() {
    String rows = " WHERE id % 5 = " + random.nextInt(5);
    return switch (random.nextInt(8)) {
      case 0 -> "ALTER TABLE t UPDATE s = " + text(3) + rows;
      case 1 -> "ALTER TABLE t UPDATE a = [" + text(1) + "]" + rows;
      case 2 -> "ALTER TABLE t DELETE" + rows;
      case 3 -> "DELETE FROM t" + rows;
      case 4 -> "ALTER TABLE t CLEAR INDEX " + pick("i", "ia", "ik");
      case 5 -> "ALTER TABLE t MATERIALIZE INDEX " + pick("i", "ia", "ik");
      case 6 -> "INSERT INTO t " + values();
      default -> "OPTIMIZE TABLE t FINAL";
    };
  }

  /** A condition whose meaning the indexes decide. */
  String search() {
    return logical(2, this::searchCall);
  }

  /** A condition that means the same without indexes. */
  String comparison() {
    return logical(2, this::comparisonCall);
  }

  /** Both kinds in one condition. */
  String condition() {
    return logical(3, () -> random.nextBoolean() ? searchCall() : comparisonCall());
  }

  private String logical(int depth, Supplier<String> call) {
    return switch (depth == 0 ? 9 : random.nextInt(10)) {
      case 0, 1 -> "(" + logical(depth - 1, call) + " AND " + logical(depth - 1, call) + ")";
      case 2, 3 -> "(" + logical(depth - 1, call) + " OR " + logical(depth - 1, call) + ")";
      case 4 -> "(NOT " + logical(depth - 1, call) + ")";
      default -> "(" + (random.nextInt(8) == 0 ? "id % 4 = 1" : call.get()) + ")";
    };
  }

  private String searchCall() {
    String of = pick(subject, subject, subject, "a", "mapKeys(m)", "mapValues(m)");
    if (of.equals(subject) && !type.startsWith("Fixed") && random.nextInt(3) == 0) {
      // 26.7 refuses a phrase if a postprocessor leaves separators in a token.
      // Its answer for a phrase in NULL depends on how many rows have the tokens.
      return random.nextBoolean()
              || type.contains("Nullable")
              || definition.contains("postprocessor = if(s")
          ? "hasToken(%s, '%s')".formatted(of, pick("a", "the", "Error", "needle", "Größe", "x1"))
          : "hasPhrase(%s, %s)".formatted(of, text(1));
    }
    return "%s(%s, %s)"
        .formatted(
            pick("hasAnyTokens", "hasAllTokens"),
            of,
            random.nextBoolean() ? text(1) : "[" + some(1, 3, this::word, ", ") + "]");
  }

  private String comparisonCall() {
    String of = pick(subject, subject, "lower(s)", "m[" + word() + "]", "a[1]");
    String array = pick("a", "mapKeys(m)", "mapValues(m)");
    return switch (random.nextInt(9)) {
      case 0 -> of + " = " + text(1);
      case 1 -> of + " IN (" + some(1, 3, () -> text(0), ", ") + ")";
      case 2, 3 -> of + " LIKE " + pattern();
      case 4 -> pick("startsWith(", "endsWith(") + of + ", " + text(1) + ")";
      // 26.7 does not find the empty string in an array of LowCardinality.
      case 5 -> "has(" + array + ", " + (array.equals("mapValues(m)") ? text(0) : word()) + ")";
      case 6 -> pick("hasAny(", "hasAll(") + array + ", [" + some(1, 2, () -> text(0), ", ") + "])";
      case 7 -> pick("mapContains", "mapContainsValue", "has") + "(m, " + text(0) + ")";
      default -> pick("mapContainsKeyLike", "mapContainsValueLike") + "(m, " + pattern() + ")";
    };
  }

  private String pattern() {
    return "'"
        + pick("%", "%", "", "_")
        + pick(words(1), words(2), "eedl", "rror", "need", "meout", "ection012", "the%rror")
        + pick("%", "%", "", "_")
        + "'";
  }
}
