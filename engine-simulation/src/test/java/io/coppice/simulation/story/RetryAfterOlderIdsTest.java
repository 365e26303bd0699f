package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The source of a view gets an id of the older kind between two attempts of an insert. */
@Tag("extended")
class RetryAfterOlderIdsTest extends TwoReplicas {
  /** Regression: the retry fed the view with the whole block, which its target did not know. */
  @ParameterizedTest
  @CsvSource({
    "auto, ''",
    "auto, one",
    "compatible_double_hashes, ''",
    "compatible_double_hashes, one"
  })
  void theTargetStoresTheRowsOnce(String firstKind, String token) {
    create();
    world.everywhere(
        "CREATE TABLE w (x Int32, v Int32) ENGINE = ReplicatedSummingMergeTree('/w', '{replica}') ORDER BY x");
    world.everywhere("CREATE MATERIALIZED VIEW feed TO w AS SELECT x, v FROM t");
    String insert =
        "INSERT INTO t SETTINGS insert_deduplication_version = '%s', insert_deduplication_token = '%s'"
            + " VALUES (1, 1, 1), (0, 2, 2), (1, 3, 3), (0, 4, 4)";
    a.sql(insert.formatted(firstKind, token));
    insert(b, 5, "insert_deduplication_version = 'old_separate_hashes'");
    a.stop();
    a.start();
    world.settle();

    a.sql(insert.formatted("auto", token));

    endsWith(1, 2, 3, 4, 5);
    assertThat(a.sql("SELECT sum(v) FROM w")).containsExactly("15");
  }
}
