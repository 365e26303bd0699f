package io.coppice.jdbc;

import io.coppice.fixtures.Sweep;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.fixtures.peer.PostgresPeer;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

/** The walk through the catalogs of DuckDB and PostgreSQL. */
@Tag("peer")
@Tag("sweep")
class StandardCatalogPeerTest extends CatalogWalk {
  private static final String ROWS =
      "SELECT arrayStringConcat(arraySort(groupArray(toString(tuple(*)))), ', ') FROM ";

  private static final Pattern FRACTION = Pattern.compile("\\d+\\.\\d{9,}");

  /** The forms for which the manual says that ClickHouse cannot compute them. */
  private static final Pattern UNREADABLE =
      Pattern.compile(
          "(lag|lead|ntile|cume_dist|percent_rank)\\(.* ROWS BETWEEN|(lag|lead|nth_value)\\(\\w+, (NULL|-1)"
              + "|SELECT bar\\(.* FROM awkward");

  /** ClickHouse's errors for the checks that a translation makes. */
  private static final Pattern FAILED_CHECK = Pattern.compile("'error |cannot be safely converted");

  private static PostgresPeer peer;

  @BeforeAll
  static void start(@TempDir Path directory) throws IOException, SQLException {
    peer = PostgresPeer.start(directory);
  }

  @AfterAll
  static void stop() throws IOException {
    peer.close();
  }

  /** Views and defaults store translations, so ClickHouse must read them with the same result. */
  @Override
  List<String> differencesElsewhere() throws SQLException {
    List<String> differences = new ArrayList<>();
    try (ChdbPeer clickHouse = ChdbPeer.start()) {
      clickHouse.run("SET session_timezone = 'UTC'");
      coppice.setZone("UTC"); // the rows travel as text
      for (String table : List.of("awkward", "many")) {
        clickHouse.run(text("SHOW CREATE TABLE " + table));
        String inTheirOrder = ROWS.replace("arraySort", "identity") + table;
        clickHouse.run("INSERT INTO " + table + " VALUES " + text(inTheirOrder));
      }
      // Before 1970, ClickHouse cuts the digits of a time off towards the later second.
      // It also computes a constant operand of AND and OR that cannot matter.
      compared.keySet().removeIf(name -> name.matches("TIMESTAMP_M?S|AND|OR"));
      for (List<String> queries : compared.values()) {
        for (String query :
            Stream.of(0, 1, 2, 3)
                .map(i -> queries.get(i * queries.size() / 4))
                .distinct()
                .toList()) {
          coppice.run("CREATE OR REPLACE VIEW v AS SELECT * FROM (" + query + ") AS q");
          String view = text("SHOW CREATE TABLE v");
          String expected = text(ROWS + "v");
          ChdbPeer.Answer answer =
              clickHouse.ask(view.replaceFirst("CREATE", "CREATE OR REPLACE"), "TSV");
          answer = answer.ok() ? clickHouse.ask(ROWS + "v", "RawBLOB") : answer;
          String found =
              answer.ok() ? new String(answer.bytes(), StandardCharsets.UTF_8) : answer.error();
          // ClickHouse may also compute a check beside an argument that is NULL.
          if (!rounded(found).equals(rounded(expected))
              && !UNREADABLE.matcher(query).find()
              && !found.contains("Intermediate result overflow") // its gcd of the largest BIGINT
              && !found.contains("Division by the most negative number") // it refuses that mod
              && !isLastDayOfItsCalendar(query, expected, found)
              && !(expected.equals("(NULL)") && FAILED_CHECK.matcher(found).find())) {
            differences.add("%s%n  Coppice %s%n  ClickHouse %s".formatted(query, expected, found));
          }
        }
      }
    }
    return differences;
  }

  /** 26.7 takes 2299-12-31 for the 364th day of that year. */
  private static boolean isLastDayOfItsCalendar(String query, String expected, String found) {
    return query.matches("(?i).*(dayofyear|doy).*(date_6|2299-12-31).*")
        && expected.equals("(365)")
        && found.equals("(364)");
  }

  /** A text with 10 digits of each fraction, and one sign for all bytes that are no UTF-8. */
  private static String rounded(String text) {
    return FRACTION
        .matcher(text.replaceAll("[\\p{Cs}\uFFFD]+", "?"))
        .replaceAll(
            number ->
                new BigDecimal(number.group())
                    .round(new MathContext(10))
                    .stripTrailingZeros()
                    .toPlainString());
  }

  private String text(String query) throws SQLException {
    try (Statement statement = coppice.connection.createStatement()) {
      statement.execute("SET standard_sql = 0");
      ResultSet row = statement.executeQuery(query);
      String text = row.next() ? row.getString(1) : "";
      statement.execute("SET standard_sql = 1");
      return text;
    }
  }

  @Override
  boolean isFull() {
    return Sweep.size(0, 1) == 1;
  }

  @Override
  Optional<ComparedDatabase> postgres() throws SQLException {
    return Optional.of(ComparedDatabase.postgres(peer));
  }
}
