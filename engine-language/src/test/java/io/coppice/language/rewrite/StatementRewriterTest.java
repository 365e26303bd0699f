package io.coppice.language.rewrite;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import java.lang.reflect.RecordComponent;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The check of access to dictionaries relies on the rewriter, so it must reach every call. */
class StatementRewriterTest {
  /** A call of {@code fn} stands in each place that can have one. The tables begin with "tb". */
  private static final List<String> COMMANDS =
      """
      ADD COLUMN c Int8 DEFAULT fn(1) CODEC(ZSTD(fn(1))) TTL fn(d)
      MODIFY COLUMN c Int8 MATERIALIZED fn(fn(1) + 1)
      ADD INDEX i fn(a) TYPE text(preprocessor = fn(a))
      ADD CONSTRAINT k CHECK fn(a)
      ADD STATISTICS a TYPE tdigest(fn(1))
      MODIFY ORDER BY (fn(a) DESC, b)
      MODIFY SAMPLE BY fn(a)
      MODIFY TTL fn(d) DELETE WHERE fn(a), d GROUP BY fn(a) SET b = fn(b), d RECOMPRESS CODEC(ZSTD(fn(1)))
      MODIFY QUERY SELECT fn(a) FROM source
      DELETE IN PARTITION tuple(fn(1)) WHERE a IN (SELECT fn(1))
      UPDATE a = fn(a) IN PARTITION tuple(fn(1)) WHERE fn(b)
      CLEAR COLUMN c IN PARTITION tuple(fn(1))
      MATERIALIZE COLUMN c IN PARTITION tuple(fn(1))
      MATERIALIZE TTL IN PARTITION tuple(fn(1))
      APPLY DELETED MASK IN PARTITION tuple(fn(1))
      APPLY PATCHES IN PARTITION tuple(fn(1))
      DROP PARTITION tuple(fn(1))
      DETACH PARTITION tuple(fn(1))
      ATTACH PARTITION tuple(fn(1))
      REPLACE PARTITION tuple(fn(1)) FROM tb2
      MOVE PARTITION tuple(fn(1)) TO TABLE tb2
      MOVE PARTITION tuple(fn(1)) TO SHARD '/s'
      MOVE PARTITION tuple(fn(1)) TO DISK 'd'
      FREEZE PARTITION tuple(fn(1))
      UNFREEZE PARTITION tuple(fn(1)) WITH NAME 'n'
      FETCH PARTITION tuple(fn(1)) FROM '/p'
      FORGET PARTITION tuple(fn(1))
      """
          .lines()
          .toList();

  private static final List<String> CHANGES =
      """
      CREATE TABLE tb (a Int8 DEFAULT fn(1), INDEX i fn(a) TYPE minmax, CONSTRAINT k CHECK fn(a)) \
      ENGINE = MergeTree PARTITION BY fn(a) PRIMARY KEY fn(a) ORDER BY fn(a) SAMPLE BY fn(a) TTL fn(a)
      CREATE TABLE tb AS tb2 ENGINE = Distributed(c, d, t, fn(a))
      CREATE TABLE tb ENGINE = Memory AS SELECT fn(a) OVER (PARTITION BY fn(b)) FROM numbers(fn(1))
      CREATE MATERIALIZED VIEW tb TO tb2 AS SELECT arrayMap(x -> fn(x), a) FROM source WHERE fn(a)
      CREATE DICTIONARY tb (k UInt64, a Int8 DEFAULT fn(1), b Int8 EXPRESSION fn(k)) PRIMARY KEY k \
      SOURCE(CLICKHOUSE(TABLE 's')) LAYOUT(FLAT()) LIFETIME(0)
      DELETE FROM tb IN PARTITION tuple(fn(1)) WHERE fn(a)
      UPDATE tb SET a = fn(a) WHERE fn(b)
      MERGE INTO tb USING s ON fn(a) WHEN MATCHED AND fn(b) THEN UPDATE SET a = fn(a)
      OPTIMIZE TABLE tb PARTITION tuple(fn(1))
      TRUNCATE TABLE tb
      DROP TABLE tb, tb2
      DETACH TABLE tb
      ATTACH TABLE tb
      UNDROP TABLE tb
      RENAME TABLE tb TO tb2
      EXCHANGE TABLES tb AND tb2
      SYSTEM SYNC REPLICA tb
      SYSTEM DROP REPLICA 'r' FROM TABLE tb
      SYSTEM DROP PRODUCER 'p' FROM TABLE tb
      SYSTEM SET PRODUCER 'p' TO 1 IN TABLE tb
      SYSTEM COPY PRODUCERS FROM TABLE tb TO TABLE tb2
      SYSTEM STOP MERGES tb
      """
          .lines()
          .toList();

  private static final List<String> OTHERS =
      List.of(
          "DELETE FROM t ON CLUSTER c WHERE fn(a)",
          "EXPLAIN SELECT fn(1) UNION ALL SELECT quantile(fn(1))(fn(a))",
          "CREATE TEMPORARY TABLE t (a Int8 DEFAULT fn(1))",
          "DESCRIBE (SELECT fn(1))",
          "CREATE FUNCTION g AS x -> fn(x)",
          "KILL MUTATION WHERE fn(a)",
          "CHECK TABLE t PARTITION tuple(fn(1))",
          "SHOW TABLES WHERE fn(name)",
          "BACKUP TABLE t PARTITION tuple(fn(1)) TO File('b')");

  private static Stream<String> changes() {
    return Stream.concat(CHANGES.stream(), COMMANDS.stream().map(one -> "ALTER TABLE tb " + one));
  }

  @Test
  void everyCallIsReplaced() {
    for (String sql : Stream.concat(changes(), OTHERS.stream()).toList()) {
      Statement replaced =
          Parser.replacingCalls(
              Parser.statement(sql),
              call ->
                  call.name().equals("fn")
                      ? new FunctionCall("other", List.of(), call.arguments(), false)
                      : call);
      assertThat(replaced).as(sql).isEqualTo(Parser.statement(sql.replace("fn(", "other(")));
    }
  }

  @Test
  void everyTableOfAChangeIsVisited() {
    StatementRewriter qualifying =
        new StatementRewriter() {
          @Override
          protected TableName table(TableName name) {
            return name.in("db");
          }
        };
    for (String sql : changes().toList()) {
      assertThat(qualifying.statement(Parser.statement(sql)))
          .as(sql)
          .isEqualTo(Parser.statement(sql.replace(" tb", " db.tb")));
    }
  }

  /** A new command that has an expression, a partition or a table fails here until it is listed. */
  @Test
  void theSamplesHaveEveryCommandWithSomethingToRewrite() {
    List<Class<?>> sampled =
        COMMANDS.stream()
            .flatMap(text -> Parser.alterCommands(text).stream())
            .<Class<?>>map(Object::getClass)
            .toList();
    assertThat(Alter.Command.class.getPermittedSubclasses())
        .filteredOn(
            type -> Stream.of(type.getRecordComponents()).anyMatch(StatementRewriterTest::isTree))
        .isSubsetOf(sampled);
  }

  private static boolean isTree(RecordComponent component) {
    String type = component.getGenericType().getTypeName();
    return type.contains("io.coppice.")
        && !type.matches(".*[.$](Literal|Element|Property|Place|Projection)>?");
  }
}
