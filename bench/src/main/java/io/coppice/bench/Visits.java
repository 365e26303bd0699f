package io.coppice.bench;

import static io.coppice.bench.GeneratedTable.any;
import static io.coppice.bench.GeneratedTable.rare;
import static io.coppice.bench.GeneratedTable.skewed;

import io.coppice.bench.GeneratedTable.Column;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The table of {@link WebAnalytics}: generated page views with skewed values, and its queries. */
final class Visits {

  private static final String WORDS =
      "['news','shop','video','travel','music','forum','search','weather','sport','garden','auto',"
          + "'recipe','movie','health','school','market','photo','games','books','house','bank',"
          + "'phone','river','story','local','world','cheap','best','free','online','winter']";

  /** {@code page}, {@code origin}, {@code person} and {@code topic} are drawn once a row. */
  private static final List<Column> COLUMNS =
      List.of(
          new Column("id", "UInt64", any(1)),
          new Column(
              "site",
              "UInt32",
              "if(%s %% 10 < 7, %s, %s)"
                  .formatted(any(2), skewed("person", 3000), skewed(3, 3000))),
          new Column("day", "Date", "toDate(moment, 'UTC')"),
          new Column("seen", "DateTime('UTC')", "moment"),
          new Column("visitor", "UInt64", "intHash64(person)"),
          new Column("address", "UInt32", "intHash32(person + (%s %% 8 = 0))".formatted(any(4))),
          new Column("region", "UInt32", skewed("person + 1", 5000)),
          new Column("url", "String", address("page")),
          new Column(
              "url_hash", "UInt64", "if(page = 1, 1, intHash64(page) % 9000000000000000000)"),
          new Column("referrer", "String", "if(origin = 0, '', %s)".formatted(address("origin"))),
          new Column("referrer_hash", "UInt64", "if(origin = 0, 0, intHash64(origin))"),
          new Column(
              "title",
              "String",
              "if(page %% 9 = 0, '', concat(initcap(%s), ' and ', %s, ' - ', initcap(%s), ' ', %s, ', page ', toString(page %% 997)))"
                  .formatted(word("page", 1), word("page", 5), word("page", 6), word("page", 7))),
          new Column(
              "phrase",
              "String",
              "if(topic = 0, '', concat(%s, ' ', %s, ' ', %s, ' ', toString(topic %% 1000)))"
                  .formatted(word("topic", 1), word("topic", 2), word("topic", 3))),
          new Column("search_engine", "UInt16", "if(topic = 0, 0, %s)".formatted(skewed(5, 40))),
          new Column("ad_network", "UInt8", rare(6, 100, skewed(7, 30))),
          new Column("source", "Int8", skewed(8, 12) + " - 2"),
          new Column("phone_maker", "UInt8", "if(person % 16 = 0, person % 7 + 1, 0)"),
          new Column(
              "phone",
              "String",
              "if(person %% 16 = 0, concat('Model ', toString(%s)), '')"
                  .formatted(skewed("person + 2", 150))),
          new Column("screen_width", "UInt16", "800 + 80 * " + skewed("person + 3", 24)),
          new Column("window_width", "UInt16", "600 + 7 * " + skewed("person + 4", 200)),
          new Column("window_height", "UInt16", "400 + 3 * " + skewed("person + 5", 200)),
          new Column("is_reload", "UInt8", rare(9, 12, "1")),
          new Column("is_robot", "UInt8", rare(10, 15, "1")),
          new Column("is_link", "UInt8", rare(11, 8, "1")),
          new Column("is_download", "UInt8", rare(12, 200, "1")),
          new Column(
              "country",
              "LowCardinality(String)",
              "concat('C', toString(%s))".formatted(skewed("person + 6", 180))),
          new Column(
              "browser",
              "LowCardinality(String)",
              "concat('B', toString(%s))".formatted(skewed("person + 7", 25))),
          new Column(
              "revenue",
              "Decimal(12, 2)",
              "toDecimal64(%s, 2) / 100".formatted(rare(13, 5, skewed(14, 90000)))),
          new Column(
              "load_ms",
              "Nullable(UInt32)",
              "if(%s %% 5 = 0, NULL, %s)".formatted(any(15), skewed(16, 20000))),
          new Column(
              "goals",
              "Array(UInt16)",
              "arrayMap(i -> %s, range(%s %% 4))"
                  .formatted(skewed("number * 8 + i", 300), any(17))),
          new Column(
              "labels",
              "Map(String, String)",
              "mapFromArrays(arrayMap(i -> concat('k', toString(i)), range(%1$s %% 4)), arrayMap(i -> concat('v', toString(%2$s)), range(%1$s %% 4)))"
                  .formatted(any(18), skewed("number * 4 + i", 500))));

  private Visits() {}

  static Workload workload(long rows) throws IOException {
    String draws =
        ("SELECT number, toDateTime('2024-07-01 00:00:00', 'UTC') + intDiv(number * 2678400, %s) AS moment,"
                + " %s AS page, if(%s %% 5 = 0, 0, %s) AS origin, %s AS topic,"
                + " if(%s %% 4 = 0, %s, %s %% %s) AS person FROM numbers(%s)")
            .formatted(
                rows,
                skewed(20, rows * 4),
                any(21),
                skewed(22, rows * 2),
                rare(23, 7, skewed(24, rows * 20)),
                any(25),
                skewed(26, rows),
                any(27),
                rows / 5 + 1,
                rows);
    GeneratedTable visits =
        new GeneratedTable(
            "visits",
            rows,
            COLUMNS,
            List.of(),
            "MergeTree",
            "site, day, visitor, seen, id",
            draws,
            true);
    String sums =
        IntStream.range(0, 90)
            .mapToObj(i -> "sum(screen_width + " + i + ")")
            .collect(Collectors.joining(", "));
    return new Workload(
        "web",
        List.of(visits),
        Workload.readQueries("visits-queries.sql", line -> line.replace("{90 sums}", sums)));
  }

  private static String word(String seed, int salt) {
    return "%s[%s]".formatted(WORDS, skewed(seed + ", " + salt, 32));
  }

  private static String address(String page) {
    return ("concat('https://', if(%1$s %% 3 = 0, 'www.', ''), %2$s, toString(%3$s), '.example/', %4$s,"
            + " '/', %5$s, '/', toString(%1$s), if(%1$s %% 4 = 0, concat('?session=', hex(intHash64(%1$s)), '&from=', %2$s), ''))")
        .formatted(page, word(page, 1), skewed(page + ", 2", 400), word(page, 3), word(page, 4));
  }
}
