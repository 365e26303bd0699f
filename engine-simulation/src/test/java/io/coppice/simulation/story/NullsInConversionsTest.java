package io.coppice.simulation.story;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A column whose default reads another column is no longer to be Nullable. */
@Tag("extended")
class NullsInConversionsTest extends TwoReplicas {
  private static final String CREATE =
      "CREATE TABLE t (x Int32, n Nullable(Int32) DEFAULT x + 1) ENGINE = %s ORDER BY x";
  private static final String REPLICATED = "ReplicatedMergeTree('/t', '{replica}')";
  private static final String CONVERT = "ALTER TABLE t MODIFY COLUMN n Int64";

  @ParameterizedTest
  @ValueSource(strings = {"MergeTree", REPLICATED})
  void theChangeIsRefusedUntilTheNullsAreGone(String engine) {
    a.sql(CREATE.formatted(engine));
    a.sql("INSERT INTO t VALUES (1, 7), (2, NULL)");

    assertThat(refused(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, () -> a.sql(CONVERT)))
        .contains("with UPDATE first");
    a.sql("ALTER TABLE t UPDATE n = x + 1 WHERE n IS NULL SETTINGS mutations_sync = 1");
    a.sql(CONVERT);

    assertThat(a.sql("SELECT n, toTypeName(n) FROM t ORDER BY x"))
        .containsExactly("7\tInt64", "3\tInt64");
  }

  @Test
  void aNullOnAnotherReplicaCounts() {
    world.everywhere(CREATE.formatted(REPLICATED));
    a.sql("SYSTEM STOP FETCHES t");
    b.sql("INSERT INTO t VALUES (2, NULL)");

    refused(ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN, () -> a.sql(CONVERT));

    assertThat(b.sql("SELECT isNull(n) FROM t")).containsExactly("1");
  }
}
