package io.coppice.distributed.link;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Which tables the rows of a refused file may reach. */
class ShardTableTest {
  private static ShardTable.Defined defined(String name, String text) {
    return new ShardTable.Defined(name, "", text, OptionalLong.of(1));
  }

  @Test
  void aNameWithEscapesIsFollowed() {
    ShardTable.Defined source = defined("it's", "CREATE TABLE d.`it's` ENGINE = Null");
    ShardTable.Defined front =
        defined("f", "CREATE TABLE d.f ENGINE = Distributed('c', 'd', 'it\\'s')");
    ShardTable.Defined view =
        defined("v", "CREATE MATERIALIZED VIEW d.v TO d.`a\\\\b` AS SELECT k FROM d.`it's`");
    ShardTable.Defined target =
        defined("a\\b", "CREATE TABLE d.`a\\\\b` ENGINE = ReplacingMergeTree");
    assertThat(ShardTable.of(front, List.of(front, source, view, target)).orderMatters()).isTrue();
  }
}
