package io.coppice.parts.scan;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.parts.scan.IndexConditions.Asking;
import io.coppice.parts.scan.IndexConditions.Indexes;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import org.junit.jupiter.api.Test;

/** A filter is compiled for the indexes once, and again when its meaning may have changed. */
class IndexConditionsTest {
  private static final String CREATE = "CREATE TABLE t (k Int32) ENGINE = MergeTree ORDER BY k";

  private final MarkCache cache = new MarkCache(1 << 20);
  private final TableDefinition table = TableDefinition.parse(CREATE, Profile.MODERN);

  @Test
  void theSameFilterIsCompiledOnce() {
    assertThat(compiled(table, "k = 1", 0)).isSameAs(compiled(table, "k = 1", 0));
  }

  @Test
  void anotherConstantDefinitionOrSetOfFunctionsCompilesItAgain() {
    assertThat(compiled(table, "k = 1", 0))
        .isNotSameAs(compiled(table, "k = 2", 0))
        .isNotSameAs(compiled(TableDefinition.parse(CREATE, Profile.MODERN), "k = 1", 0))
        .isNotSameAs(compiled(table, "k = 1", 1));
  }

  @Test
  void aFilterThatVariesIsNotKept() {
    assertThat(compiled(table, "k < rand()", 0)).isNotSameAs(compiled(table, "k < rand()", 0));
  }

  private IndexConditions compiled(TableDefinition of, String text, long functions) {
    Expression filter = Parser.expression(text);
    Asking asking = new Asking(false, false);
    return cache.conditions(
        new IndexConditions.Key(of, Indexes.ALL, filter, asking, functions),
        () -> new IndexConditions(filter, of, TableKeySpaces.of(of).stored(), asking));
  }
}
