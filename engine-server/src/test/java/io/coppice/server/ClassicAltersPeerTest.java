package io.coppice.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.fixtures.peer.PeerException;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.replicated.znode.ClassicFunctions;
import io.coppice.replicated.znode.ClassicGaps;
import io.coppice.server.Shard.Node;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Coppice once committed ALTERs and mutations that 18.16.1 does not understand, after which that
 * server took no inserts, did not start, or had other rows.
 */
@Tag("peer")
class ClassicAltersPeerTest {
  /** With functions that Coppice has other names for. */
  private static final String CREATE =
      "CREATE TABLE t (x UInt32, v Int32, s String, a Array(Int32), at DateTime, five DateTime DEFAULT toStartOfFiveMinute(at)) ENGINE = ReplicatedMergeTree('/t', '{replica}') PARTITION BY substr(toString(at), 1, 4) ORDER BY (x, intHash32(x)) SAMPLE BY intHash32(x)";

  /** Each command, and what the message must name. */
  private static final String REFUSED =
      """
      MODIFY COLUMN s String CODEC(ZSTD) | CODEC (in column s)
      ADD COLUMN c Bool | the type Bool
      ADD COLUMN c DateTime64(3) | DateTime64(3)
      ADD COLUMN c Array(Nullable(Date32)) | Date32
      ADD COLUMN c Tuple(Int8, Array(UInt128)) | UInt128
      ADD COLUMN c Map(String, Int8) | Map
      ADD COLUMN c LowCardinality(String) | LowCardinality
      ADD COLUMN c IPv4 | IPv4
      ADD COLUMN c Point | Point
      ADD COLUMN c Decimal(40, 2) | Decimal(40, 2)
      ADD COLUMN c Array(Tuple(k Int8)) | named tuples
      ADD COLUMN c Nested(k Int8, b Bool) | Bool
      ADD COLUMN c SimpleAggregateFunction(sum, Int64) | SimpleAggregateFunction
      ADD COLUMN c AggregateFunction(groupBitmap, UInt32) | groupBitmap
      MODIFY COLUMN v Int128 | Int128
      ADD COLUMN c Int8, ADD COLUMN d Bool | column d
      ADD COLUMN c Int8 EPHEMERAL 1 | EPHEMERAL
      ADD COLUMN c Int8 TTL at + INTERVAL 1 DAY | TTL
      MODIFY COLUMN v MODIFY SETTING max_compress_block_size = 1000 | SETTINGS
      ADD COLUMN c String DEFAULT repeat(s, 2) | the function repeat
      ADD COLUMN c String MATERIALIZED leftPad(s, 9) | leftPad
      ADD COLUMN c UInt8 ALIAS s ILIKE 'a' | ilike
      ADD COLUMN c UInt8 DEFAULT true | the literal true
      ADD INDEX i v TYPE minmax GRANULARITY 1 | skip indexes
      ADD CONSTRAINT c CHECK x > 0 | constraints
      MODIFY TTL at + INTERVAL 100 YEAR | TTL
      MODIFY SAMPLE BY x | SAMPLE BY
      REMOVE SAMPLE BY | SAMPLE BY
      ADD COLUMN c Int8, MODIFY ORDER BY (x, intHash32(x), sign(c)) | sign
      RENAME COLUMN v TO w | rename
      UPDATE s = repeat(s, 3) WHERE 1 | the function repeat
      UPDATE s = concat(s, v) WHERE 1 | concat of (String, Int32)
      UPDATE v = greatest(v, 1, 2) WHERE 1 | greatest
      UPDATE v = CAST(v AS Int128) WHERE 1 | Int128
      UPDATE s = CAST(v, 'VARCHAR(9)') WHERE 1 | VARCHAR(9)
      UPDATE a = arrayMap(k -> sign(k), a) WHERE 1 | sign
      UPDATE v = 1 IN PARTITION '2020' WHERE 1 | version 5
      DELETE WHERE false | the literal false
      DELETE WHERE v <=> 1 | isNotDistinctFrom
      DELETE WHERE x IN [1, 2] | the function in
      DELETE WHERE toStartOfFiveMinutes(at) = at | toStartOfFiveMinutes
      MATERIALIZE COLUMN five | version 5
      """;

  private static final String FOLLOWED =
      """
      ADD COLUMN n UInt8 COMMENT 'a number' AFTER x
      MODIFY COLUMN n Nullable(Int64)
      UPDATE s = concat(UPPER(s), toString(v)), v = CAST(v AS Int8) + 1 WHERE x IN (1, 2) AND s LIKE 'r%'
      UPDATE a = arrayMap(k -> k * v, a), n = CASE WHEN v > 1 THEN -1 ELSE NULL END WHERE at + INTERVAL 1 DAY > at
      DELETE WHERE x BETWEEN 2 AND 3 AND NOT (n IS NULL) AND (v, 1.).1 > 0
      ADD COLUMN c Int8, MODIFY ORDER BY (x, intHash32(x), (c + 1))
      ADD COLUMN e Enum('a', 'b'), ADD COLUMN m Decimal(38, 2), ADD COLUMN u Nullable(UUID), ADD COLUMN f FixedString(2)
      ADD COLUMN p Tuple(k Int8, l Array(String)), ADD COLUMN nest Nested(k Int8, l String)
      ADD COLUMN low String DEFAULT lcase(s), ADD COLUMN lows Array(Array(Nullable(String)))
      ADD COLUMN z DateTime('UTC') MATERIALIZED toTimezone(at, 'UTC'), ADD COLUMN al Int64 ALIAS x % 2 ? v : -v
      DROP COLUMN n, DROP COLUMN p
      """;

  private static final List<String> STATES =
      List.of(
          "any(s)",
          "anyLast(v)",
          "argMax(s, x)",
          "argMin(v, x)",
          "avg(v)",
          "count(v)",
          "groupArray(s)",
          "groupBitAnd(x)",
          "groupBitOr(x)",
          "groupBitXor(x)",
          "max(s)",
          "min(v)",
          "sum(v)",
          "uniq(s)",
          "uniqExact(v)");

  private static Shard shard;
  private int rowCount;

  @BeforeAll
  static void start(@TempDir Path directory) {
    shard = new Shard(directory);
  }

  @AfterAll
  static void stop() {
    shard.close();
  }

  @Test
  void theListedFunctionsAreKnownToBothAndTakeTheirArgumentsThere() {
    List<String> known = shard.server.sql("SELECT name, case_insensitive FROM system.functions");
    String sample =
        "CREATE TABLE sample (b UInt8, i Int32, f Float64, s String, d Date, t DateTime, a Array(Int32), m Decimal(9, 2), u UUID) ENGINE = Memory";
    shard.server.sql(sample);
    List<Column> columns = Parser.createTable(sample).columns();
    ExpressionCompiler compiler =
        ExpressionCompiler.of(
            columns.stream().collect(Collectors.toMap(Column::name, c -> c.type().orElseThrow())));
    List<String> lists = new ArrayList<>(List.of("", "k -> k > 1, a", "'day', d, t", "b, s, s"));
    lists.addAll(List.of("s, 1, 1", "s, 'UTC', 'UTC'", "b, b, b", "b, 1, 1, 1", "t, 1, 'UTC'"));
    for (Column first : columns) {
      lists.add(first.name());
      for (String second : List.of("i", "f", "s", "t", "m", "1")) {
        lists.add(first.name() + ", " + second);
      }
    }
    lists.addAll(List.of("s, 'UTC'", "[s], 'UTC'"));
    List<String> failures = new ArrayList<>();
    for (String name : ClassicFunctions.names()) {
      assertThat(ExpressionCompiler.functions()).contains(ExpressionCompiler.canonicalName(name));
      boolean caseFree = ClassicFunctions.listed(swapCase(name)).equals(Optional.of(name));
      assertThat(known).contains(name + "\t" + (caseFree ? 1 : 0));
      List<String> calls = new ArrayList<>();
      List<String> zoned = name.startsWith("to") ? List.of("d, 'UTC'", "t, 'UTC'") : List.of();
      for (String list : Stream.concat(lists.stream(), zoned.stream()).toList()) {
        try {
          Expression call = Parser.expression(name + "(" + list + ")");
          compiler.compile(call);
          if (ClassicGaps.ofMutation(columns, List.of(new Alter.Delete(Optional.empty(), call)))
              .isEmpty()) {
            calls.add(call.text());
          }
        } catch (EngineException e) {
          // Coppice itself does not take it.
          assertThat(e.code()).as(e.getMessage()).isNotEqualTo(ErrorCode.LOGICAL_ERROR);
        }
      }
      if (!calls.isEmpty()) {
        try {
          shard.server.sql("SELECT " + String.join(", ", calls) + " FROM sample");
        } catch (PeerException e) {
          failures.add(name + ": " + e.getMessage());
        }
      }
    }
    assertThat(failures).isEmpty();
  }

  private static String swapCase(String name) {
    String upper = name.toUpperCase(Locale.ROOT);
    return upper.equals(name) ? name.toLowerCase(Locale.ROOT) : upper;
  }

  @Test
  void anAlterIsRefusedWithNothingCommittedOrElseTheServerFollowsIt() {
    shard.server.sql(CREATE);
    Node ours = shard.add("r2");
    ours.sql(CREATE);
    insertAndAgree(ours);
    List<String> before = shard.altered();
    List<String> wrong = new ArrayList<>();
    for (String line : REFUSED.lines().toList()) {
      String[] fields = line.split(" \\| ", -1);
      try {
        ours.sql("ALTER TABLE t " + fields[0]);
        wrong.add(line + ": accepted");
      } catch (EngineException e) {
        if (e.code() != ErrorCode.SUPPORT_IS_DISABLED
            || !e.getMessage().contains(fields[1])
            || !e.getMessage().contains("replicated_format_version")) {
          wrong.add(line + ": " + e.getMessage());
        }
      }
      assertThat(shard.altered()).as(line).isEqualTo(before);
    }
    assertThat(wrong).isEmpty();
    FOLLOWED.lines().forEach(command -> alter(ours, command));
    statesAreReadThere(ours);
    shard.server.kill();
    shard.server.start();
    insertAndAgree(ours);
  }

  private void alter(Node ours, String command) {
    System.out.println(command);
    ours.sql("ALTER TABLE t " + command, "alter_sync=2", "mutations_sync=2");
    insertAndAgree(ours);
  }

  private void statesAreReadThere(Node ours) {
    List<String> added = new ArrayList<>();
    List<String> names = new ArrayList<>();
    List<String> merged = new ArrayList<>();
    for (String call : STATES) {
      String function = call.substring(0, call.indexOf('('));
      String types =
          call.substring(function.length() + 1)
              .replace("s", "String")
              .replace("v", "Int32")
              .replace("x", "UInt32");
      added.add("ADD COLUMN of_%s AggregateFunction(%1$s, %s".formatted(function, types));
      names.add("of_" + function);
      merged.add("%sMerge(of_%1$s)".formatted(function));
    }
    ours.sql("ALTER TABLE t " + String.join(", ", added), "alter_sync=2");
    ours.sql(
        "INSERT INTO t (%s) SELECT %s FROM t"
            .formatted(
                String.join(", ", names),
                STATES.stream()
                    .map(call -> call.replace("(", "State("))
                    .collect(Collectors.joining(", "))));
    agree(ours, "SELECT " + String.join(", ", merged) + " FROM t WHERE x = 0");
  }

  private void insertAndAgree(Node ours) {
    for (Node node : List.of(shard.server, ours)) {
      String insert =
          "INSERT INTO t (x, v, s, a, at) VALUES (%s, %1$s, 'row', [1, 2], '2020-01-01 00:07:00')"
              .formatted(++rowCount);
      Shard.eventually(() -> node.sql(insert));
    }
    String columns =
        ours.sql("SELECT name FROM system.columns WHERE table = 't'").stream()
            .filter(name -> !name.startsWith("of_"))
            // The two print a Decimal's zeros differently.
            .map(name -> name.equals("m") ? "toFloat64(m)" : name)
            .collect(Collectors.joining(", "));
    agree(ours, "SELECT " + columns + " FROM t WHERE x > 0 ORDER BY x");
  }

  private static void agree(Node ours, String select) {
    Shard.eventually(
        () -> {
          for (Node node : List.of(shard.server, ours)) {
            assertThat(node.sql("SELECT type, last_exception FROM system.replication_queue"))
                .as("queue of %s", node)
                .isEmpty();
          }
          assertThat(shard.server.sql(select)).isNotEmpty().isEqualTo(ours.sql(select));
        });
  }
}
