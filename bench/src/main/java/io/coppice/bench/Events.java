package io.coppice.bench;

import static io.coppice.bench.GeneratedTable.any;
import static io.coppice.bench.GeneratedTable.oneOf;
import static io.coppice.bench.GeneratedTable.skewed;

import io.coppice.bench.GeneratedTable.Column;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Events of a social network as documents, in the manner of JSONBench. They are loaded from NDJSON
 * into a plain JSON column, and into one whose common paths are typed and whose other paths are all
 * shared. The options are those of {@link Workloads}.
 *
 * <pre>
 * bench/run Events [options]
 * </pre>
 */
public final class Events {
  private static final String TYPED =
      "JSON(max_dynamic_paths = 0, kind LowCardinality(String), change.action"
          + " LowCardinality(String), change.topic LowCardinality(String), author String, time_us"
          + " UInt64)";

  private Events() {}

  /** Measures and prints a table; see the class. */
  public static void main(String[] arguments) throws Exception {
    new Workloads(System.out, List.of("events", "typed-events"), arguments).run();
  }

  static Workload workload(boolean typed, long rows) throws IOException {
    String draws =
        ("SELECT number, 1732200000000000 + number * 21000 AS micros, %s AS person, %s AS topic,"
                + " %s %% 1000 AS fate FROM numbers(%s)")
            .formatted(
                skewed(1, 400_000),
                oneOf("number, 2", "like", "follow", "post", "repost", "block", "profile", "list"),
                any(3),
                rows);
    GeneratedTable table =
        new GeneratedTable(
            "events",
            rows,
            List.of(new Column("data", typed ? TYPED : "JSON", "ZSTD(1)", document())),
            List.of(),
            "MergeTree",
            typed
                ? "data.kind, data.change.action, data.change.topic, data.author,"
                    + " fromUnixTimestamp64Micro(data.time_us)"
                : "tuple()",
            draws,
            true);
    UnaryOperator<String> expand =
        line ->
            line.replaceAll("text\\(([\\w.]+)\\)", typed ? "$1" : "$1::String")
                .replaceAll("number\\(([\\w.]+)\\)", typed ? "$1" : "$1::UInt64");
    return new Workload(
        typed ? "typed-events" : "events",
        List.of(table),
        Workload.readQueries("events.sql", expand));
  }

  /** The expression of a document's text. In a template, {@code <…>} is an expression. */
  private static String document() {
    String made =
        "\"made\":\"<formatDateTime(toDateTime(intDiv(micros, 1000000), 'UTC'), '%FT%T')>.<100 + fate % 900>Z\"";
    String target =
        "{\"hash\":\"<hex(sipHash128(%1$s))>\",\"link\":\"at://user:<%2$s>/post/<hex(intHash32(%1$s))>\"}"
            .formatted(skewed(4, 2_000_000), id(skewed(5, 400_000)));
    String words =
        "<arrayStringConcat(arrayMap(i -> concat('w', toString(%s)), range(3 + fate %% 25)), ' ')>"
            .formatted(skewed("number, i", 20_000));
    String body =
        "multiIf(topic IN ('like', 'repost'), %s, topic IN ('follow', 'block'), %s, topic = 'post', %s, %s)"
            .formatted(
                text("\"target\":" + target),
                text("\"target\":\"user:<" + id(skewed(6, 400_000)) + ">\""),
                text(
                    "\"languages\":[\"<%s>\"],\"text\":\"%s\"<if(fate %% 3 = 0, %s, '')><if(fate %% 5 = 0, %s, '')>"
                        .formatted(
                            oneOf("person, 7", "en", "ja", "pt", "de", "es", "fr"),
                            words,
                            text(",\"reply\":{\"parent\":" + target + "}"),
                            text(
                                ",\"images\":[{\"alt\":\"\",\"size\":<%s>,\"shape\":{\"width\":<fate + 500>,\"height\":<1500 - fate>}}]"
                                    .formatted(skewed(8, 1_000_000))))),
                text("\"name\":\"%s\",\"field<%s>\":<fate>".formatted(words, skewed(9, 60))));
    return text(
        "{\"author\":\"user:<%s>\",\"time_us\":<micros>,<if(fate = 0, %s, %s)>}"
            .formatted(
                id("person"),
                text("\"kind\":\"account\",\"account\":{\"active\":true,\"sequence\":<number>}"),
                text(
                    "\"kind\":\"change\",\"change\":{\"revision\":\"<hex(intHash64(number))>\",\"topic\":\"<topic>\",\"action\":<if(fate %% 25 = 1, '\"delete\"', %s)>}"
                        .formatted(text("\"create\",\"record\":{" + made + ",<" + body + ">}")))));
  }

  private static String id(String person) {
    return "lower(hex(intHash64(" + person + ")))";
  }

  private static String text(String template) {
    StringBuilder sql = new StringBuilder("concat('");
    int depth = 0;
    for (int i = 0; i < template.length(); i++) {
      char c = template.charAt(i);
      boolean closes = c == '>' && template.charAt(i - 1) != '-';
      if (c == '<' && depth++ == 0) {
        sql.append("', toString(");
      } else if (closes && --depth == 0) {
        sql.append("), '");
      } else {
        sql.append(c);
      }
    }
    return sql.append("', '')").toString();
  }
}
