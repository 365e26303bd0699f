package io.coppice.junit;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Subqueries and WITH give the same rows over two shards as over one table. */
@Tag("extended")
class ShardedSubqueriesTest {
  @RegisterExtension
  static final CoppiceExtension CLUSTER =
      CoppiceExtension.cluster(2, 1)
          .withSql(
              """
              CREATE TABLE t ON CLUSTER default (id Int32, k Int32) ENGINE = MergeTree ORDER BY id;
              CREATE TABLE d AS t ENGINE = Distributed(default, default, t, id);
              CREATE VIEW own ON CLUSTER default AS SELECT * FROM default.t;
              CREATE TABLE u AS t
              """);

  @BeforeAll
  static void insert() {
    CLUSTER.sql("INSERT INTO u SELECT number, number % 3 FROM numbers(7)");
    CLUSTER.sql("INSERT INTO d SELECT * FROM u");
    CLUSTER.awaitIdle();
  }

  @Test
  void eachShardRunsAnInThatNamesItsOwnTable() {
    assertThat(
            CLUSTER.sql(
                "SELECT count() FROM d AS t WHERE id IN (SELECT i.id FROM own i WHERE i.k = t.k)"))
        .isEqualTo("7");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT id, (SELECT count() FROM @ i WHERE i.id < o.id) FROM @ o",
        "SELECT id, x FROM @ o, LATERAL (SELECT id x FROM @ i WHERE i.k = o.k ORDER BY id LIMIT 1) l",
        "SELECT id FROM @ o WHERE id IN (SELECT id + 3 FROM @ i WHERE i.k = o.k)",
        "SELECT id FROM @ o WHERE id GLOBAL IN (SELECT id + 3 FROM u i WHERE i.k = o.k)",
        "SELECT id FROM @ o WHERE id IN (SELECT id + 3 FROM u i WHERE i.k = o.k)",
        "SELECT o.id FROM @ o GLOBAL JOIN u x ON x.id = o.id WHERE o.id IN (SELECT number FROM numbers(9) WHERE number % 3 = o.k)",
        "WITH w AS MATERIALIZED (SELECT id, rand64() r FROM u) SELECT count() FROM @ o GLOBAL JOIN w a ON a.id = o.id GLOBAL JOIN w b ON a.r = b.r",
        "WITH w AS MATERIALIZED (SELECT id FROM u ORDER BY rand() LIMIT 3) SELECT count() FROM (SELECT id FROM @ WHERE id IN w) x JOIN w b ON x.id = b.id",
        "SELECT max(if(id > 5, (id, k), NULL)), count(if(id > 3, (id, k), NULL)) FROM @"
      })
  void sameRows(String query) {
    assertThat(CLUSTER.sql(query.replace("@", "d")).lines().toList())
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(CLUSTER.sql(query.replace("@", "u")).lines().toList());
  }
}
