package io.coppice.query.property;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Pruning loses no row, whatever the column's type, the constant, the operator and the key. WHERE
 * must find the rows for which its condition holds in the SELECT list. Each round pairs every
 * column type with every literal and type of constant, and takes the next values, operators and
 * keys for that pair. {@code -Dcoppice.count=N} runs N rounds.
 */
@Tag("slow")
class PruningMatrixTest {
  private static final int ROUNDS = Seeds.count(1);

  /** Constants beside the values of all types. */
  private static final List<String> LITERALS =
      split(
          """
      NULL; -1; 0; 1; 2; 256; 257; 2020; 18262; 202001; 1577836800; 0.1; 1.0; 1.5; 19.99; 1e30; nan;
      ''; '1'; '01'; '1.005'; '300'; 'a'; 'c'; 'a\\0\\0'; '2020-01-01'; '2020-01-01 12:00:00';
      '2020-01-01 00:00:00.0005'; '2020-11-01 01:30:00'; '1960-01-01'; '2200-01-01'; '1.0.0.0';
      []; [1]; [1.5]; ['c']; ['2020-01-01']; '[1]'; (1, 'a'); (1, 1); ('1', 'c'); (1, NULL);
      toFixedString('a', 1); toFixedString('a', 16); 1::Dynamic; 'a'::Dynamic;
          toDateTime('2011-12-31 00:00:00', 'Pacific/Apia')""");

  /** Conditions on a subject $s, with a constant $c and a value $v of the subject. */
  private static final List<String> COMPARISONS =
      split(
          """
      $s = $c; $s < $c; $s IN ($c); $s >= $c; $s != $c; $s NOT IN ($c); $c < $s; $s <= $c;
      NOT ($s < $c); $s IN ($c, $v); has([$c], $s); NOT ($s >= $c); $s NOT IN ($c, $v);
      $s = $c OR $s = $v; $s >= $c AND $s <= $v; $s = $v AND $s <= $c; $s <= $v AND $s != $c;
      $s = $c AND $s >= $v; $s IS NULL OR $s > $c; NOT ($s IS NOT NULL AND $s = $c);
      ($s, id) > ($c, 2); ($s, 1) IN (($c, 1), ($v, 1)); ($s, 1) NOT IN (($c, 1), ($v, 1));
      $s IN (SELECT $c); $s NOT IN (SELECT $c); ifNull($s, $c) <= $v; isNotDistinctFrom($s, $c);
      ($s > $c) = 0; NOT has([$c], $s); ($s, 2) < ($c, id); NOT (($s, id) < ($c, 2))""");

  private static final List<String> ELEMENT_SEARCHES =
      split("has($s, $c); hasAny($s, [$c]); NOT has($s, $c); hasAll($s, [$c]); hasAny([$c], $s)");
  private static final List<String> TEXT_SEARCHES =
      split(
          """
      startsWith($s, $c); $s LIKE $c; $s NOT LIKE $c; $s LIKE concat($c, '%'); endsWith($s, $c);
      $s NOT LIKE concat($c, '%'); NOT startsWith($s, $c)""");

  @TempDir Path directory;

  private final List<String> failures = new ArrayList<>();
  private Session session;
  private int tableCount;
  private int compared;

  private record Column(String type, List<String> values, List<String> functions) {
    List<List<String>> forms() {
      if (type.matches("(Array|Map).*")) {
        return List.of(COMPARISONS, ELEMENT_SEARCHES);
      }
      return type.matches(".*(String|Enum).*")
          ? List.of(COMPARISONS, TEXT_SEARCHES)
          : List.of(COMPARISONS);
    }

    static Column parse(String line) {
      String[] fields = line.split(" \\| ", -1);
      return new Column(
          fields[0],
          split(fields[1]).stream().map(one -> "CAST(" + one + " AS " + fields[0] + ")").toList(),
          split(fields[2] + "; toString(x)"));
    }
  }

  private record Keyed(String name, String key) {}

  @Test
  void whereFindsTheRowsOfItsCondition() throws IOException {
    List<Column> columns;
    try (InputStream in = getClass().getResourceAsStream("/pruning-matrix.txt")) {
      columns =
          new String(in.readAllBytes(), StandardCharsets.UTF_8)
              .lines()
              .filter(line -> !line.startsWith("#"))
              .map(Column::parse)
              .toList();
    }
    List<List<String>> constants = new ArrayList<>();
    LITERALS.forEach(one -> constants.add(List.of(one)));
    columns.forEach(one -> constants.add(one.values()));
    EngineConfig config =
        EngineConfig.at(directory)
            .withBackgroundThreads(0)
            .withThreads(1)
            .withDurability(Durability.FAST);
    try (Engine engine = Engine.open(config)) {
      session = new Session(engine);
      session.execute("SET use_query_condition_cache = 0").close();
      for (Column column : columns) {
        walk(column, constants);
      }
    }
    assertThat(failures).isEmpty();
    assertThat(compared).as("valid conditions").isGreaterThan(2_000 * ROUNDS);
  }

  private void walk(Column column, List<List<String>> constants) throws IOException {
    List<Keyed> tables = tables(column);
    assertThat(tables).as(column.type()).isNotEmpty();
    int pair = tableCount;
    for (List<String> ofOneType : constants) {
      pair++;
      List<String> subjects =
          pair % 7 < 2 ? List.of("x", at(column.functions(), pair)) : List.of("x");
      for (String subject : subjects) {
        for (List<String> forms : column.forms()) {
          for (int step = 0; step < ROUNDS * Math.min(3, ofOneType.size()); step++) {
            int turn = 11 * pair + step;
            String condition =
                at(forms, turn)
                    .replace("$s", "(" + subject + ")")
                    .replace("$c", at(ofOneType, pair + step))
                    .replace(
                        "$v",
                        "(" + subject.replace("x", at(column.values(), pair + turn / 2)) + ")");
            compare(column, at(tables, turn + step / tables.size()), condition);
          }
        }
      }
    }
    for (Keyed table : tables) {
      session.execute("DROP TABLE " + table.name()).close();
    }
  }

  /** A table for each key that the type allows. One wrong index among several still loses rows. */
  private List<Keyed> tables(Column column) throws IOException {
    List<String> ofColumn =
        split("x TYPE minmax; x TYPE set(9); x TYPE bloom_filter; x TYPE ngrambf_v1(1, 64, 1, 0)");
    List<String> ofFunctions = new ArrayList<>(List.of("cityHash64(x) TYPE minmax"));
    for (String function : column.functions()) {
      ofFunctions.add("(" + function + ") TYPE minmax");
      ofFunctions.add("(" + function + ") TYPE bloom_filter");
    }
    return Stream.of(
            table(column, "ORDER BY x", 2, ofColumn),
            table(column, "ORDER BY (x DESC, id)", 1, ofFunctions),
            table(column, "PARTITION BY x ORDER BY id", 1, ofColumn),
            table(
                column,
                "PARTITION BY id % 2 ORDER BY (" + column.functions().get(0) + ", x)",
                2,
                ofFunctions))
        .flatMap(Optional::stream)
        .toList();
  }

  private Optional<Keyed> table(Column column, String key, int granularity, List<String> indexes)
      throws IOException {
    String name = "t" + tableCount++;
    if (!accepted(
        """
        CREATE TABLE %s (id UInt8, x %s) ENGINE = MergeTree %s
        SETTINGS index_granularity = %s, allow_nullable_key = 1, allow_floating_point_partition_key = 1,
          allow_experimental_reverse_key = 1"""
            .formatted(name, column.type(), key, granularity))) {

      return Optional.empty();
    }
    for (int i = 0; i < indexes.size(); i++) {
      accepted("ALTER TABLE %s ADD INDEX i%s %s GRANULARITY 1".formatted(name, i, indexes.get(i)));
    }
    String rows =
        IntStream.range(0, column.values().size() + 2)
            .mapToObj(id -> "(" + id + ", " + at(column.values(), id) + ")")
            .collect(Collectors.joining(", "));
    session.execute("INSERT INTO " + name + " VALUES " + rows).close();
    return Optional.of(new Keyed(name, key));
  }

  private void compare(Column column, Keyed table, String condition) throws IOException {
    String from = " FROM " + table.name();
    long expected;
    try {
      expected =
          number("SELECT sum(if(" + condition + ", bitShiftLeft(toInt64(1), id), 0))" + from);
    } catch (EngineException e) {
      return; // not valid for these types or values
    }
    compared++;
    String found;
    try {
      long rows = number("SELECT sum(bitShiftLeft(toInt64(1), id))" + from + " WHERE " + condition);
      // A count does not read the granules in which all rows are known to pass.
      long count = number("SELECT count()" + from + " WHERE " + condition);
      if (rows == expected && count == Long.bitCount(expected)) {
        return;
      }
      found = ids(rows) + " and a count of " + count;
    } catch (RuntimeException e) {
      found = e.toString();
    }
    failures.add(
        "%s, %s: %s holds for %s, found %s%n"
            .formatted(column.type(), table.key(), condition, ids(expected), found));
  }

  private static BitSet ids(long bits) {
    return BitSet.valueOf(new long[] {bits});
  }

  private long number(String sql) throws IOException {
    try (QueryResult result = session.execute(sql)) {
      assertThat(result.next()).as(sql).isTrue();
      return ((Number) result.batch().getVector(0).getObject(0)).longValue();
    }
  }

  private boolean accepted(String sql) throws IOException {
    try {
      session.execute(sql).close();
      return true;
    } catch (EngineException e) {
      assertThat(e.code()).as(sql).isNotIn(ErrorCode.SYNTAX_ERROR, ErrorCode.UNKNOWN_SETTING);
      return false;
    }
  }

  private static <T> T at(List<T> cycle, int index) {
    return cycle.get(index % cycle.size());
  }

  private static List<String> split(String list) {
    return List.of(list.split(";\\s+", -1));
  }
}
