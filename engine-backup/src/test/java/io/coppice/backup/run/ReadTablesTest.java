package io.coppice.backup.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What definitions read on other servers. They are only parsed. */
class ReadTablesTest {
  private static final Set<TableName> TABLES =
      Set.of(TableName.of("d", "t"), TableName.of("d", "z"), TableName.of("e", "t"));

  private static void reads(String definition, String expected) {
    assertThat(ReadTables.of((CreateTable) Parser.statement(definition), "d", TABLES))
        .map(TableName::text)
        .containsExactlyInAnyOrder(expected.split(" ", -1));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          remote('other', d.t)                              | d.t
          remoteSecure('other', 'd', 't', 'user', 'secret') | d.t
          remote('other', 'e.t', 'user')                    | e.t
          remote('other', t)                                | d.t e.t
          remote('other', view(SELECT * FROM d.z))          | d.z
          remote('other', cluster(c, e.t))                  | e.t
          cluster(c, dictionary('e.x'))                     | e.x
          cluster(c, merge('^t'))                           | d.t e.t
          cluster(c, '', t)                                 | d.t e.t
          cluster(c, d, lower('T'))                         | d.t d.z
          merge(lower('E'), '^t')                           | d.t e.t
          """)
  void aViewReadsTheTablesOfItsFunction(String function, String expected) {
    reads("CREATE VIEW d.v AS SELECT * FROM " + function, expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          DB 'e' TABLE 't'                          | e.t
          DB 'd' QUERY 'SELECT * FROM z'            | d.z
          DB 'e' QUERY 'SELECT * FROM merge(''t'')' | d.t e.t
          """)
  void aDictionaryReadsTheTablesOfItsHost(String options, String expected) {
    reads(
        "CREATE DICTIONARY d.x (k UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(HOST 'other' %s)) LAYOUT(HASHED()) LIFETIME(0)"
            .formatted(options),
        expected);
  }
}
