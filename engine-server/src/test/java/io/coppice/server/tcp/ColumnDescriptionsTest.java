package io.coppice.server.tcp;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.util.List;
import org.junit.jupiter.api.Test;

class ColumnDescriptionsTest {
  @Test
  void aClientGetsOnlyTheKeysOfTheDefaultsThatItComputes() {
    String create =
        "CREATE TABLE t (plain String, sealed String MATERIALIZED encrypt('aes-128-ecb', plain, 'first key 16 byt'),"
            + " copy String DEFAULT encrypt('aes-128-ecb', plain, 'other key 16 byt'), size UInt64 DEFAULT length(copy))"
            + " ENGINE = MergeTree ORDER BY plain";
    List<ColumnDefinition> columns =
        TableDefinition.of((CreateTable) Parser.statement(create), Profile.MODERN).columns();
    assertThat(ColumnDescriptions.text(columns, List.of("plain"), "ann"))
        .contains("MATERIALIZED\tencrypt(", "[HIDDEN]")
        .doesNotContain("first key", "other key");
    assertThat(ColumnDescriptions.text(columns, List.of("plain", "size"), "ann"))
        .contains("other key")
        .doesNotContain("first key");
  }
}
