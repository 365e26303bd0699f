package io.coppice.query.json;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A random table with Variant, Dynamic and JSON columns, and statements about it. */
final class SemiStructuredScript {
  private static final List<String> KEYS = List.of("a", "b", "c", "d", "e", "k y", "é", "o");

  private final Random random;
  private final String create;
  private int nextId;

  SemiStructuredScript(long seed) {
    this.random = new Random(seed);
    String json =
        pick(
            "JSON",
            "JSON(max_dynamic_paths=0)",
            "JSON(max_dynamic_paths=3, max_dynamic_types=1)",
            "JSON(max_dynamic_paths=8, t LowCardinality(String), u.n Nullable(Int32), u.s"
                + " Array(String), SKIP e)",
            "JSON(max_dynamic_paths=2, max_dynamic_types=0, t String)");
    List<String> settings = new ArrayList<>();
    settings.add("index_granularity = " + pick("1", "7", "50", "8192"));
    settings.add("min_bytes_for_wide_part = " + pick("0", "1000000000"));
    settings.add("enable_block_number_column = 1, enable_block_offset_column = 1");
    for (String other :
        List.of(
            "object_serialization_version = " + pick("'v1'", "'v2'"),
            "dynamic_serialization_version = " + pick("'v1'", "'v2'"),
            "object_shared_data_serialization_version = " + pick("'map'", "'map_with_buckets'"),
            "object_shared_data_serialization_version_for_zero_level_parts = "
                + pick("'map'", "'advanced'", "'advanced'"),
            "object_shared_data_buckets_for_compact_part = 1",
            "write_marks_for_substreams_in_compact_parts = 0",
            "use_compact_variant_discriminators_serialization = 0",
            "escape_variant_subcolumn_filenames = 0",
            "string_serialization_version = 'single_stream'",
            "propagate_types_serialization_versions_to_nested_types = 0",
            "merge_max_dynamic_subcolumns_in_wide_part = 1",
            "vertical_merge_algorithm_min_rows_to_activate = 1,"
                + " vertical_merge_algorithm_min_columns_to_activate = 1")) {
      if (random.nextInt(5) == 0) {
        settings.add(other);
      }
    }
    this.create =
        "CREATE TABLE t (id UInt32, j %s%s, d Dynamic(max_types=%s), v Variant(Int64, LowCardinality(String), Array(Int64)), a Array(JSON(max_dynamic_paths=1)), n Nullable(JSON), p Tuple(x Int8, y Dynamic), m Map(String, Dynamic)) ENGINE = MergeTree ORDER BY id SETTINGS object_shared_data_buckets_for_wide_part = 3, max_bytes_to_merge_at_max_space_in_pool = 1, %s"
            .formatted(
                json, pick("", " CODEC(ZSTD)"), pick("0", "2", "32"), String.join(", ", settings));
  }

  private String pick(String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  String create() {
    return create;
  }

  /** An insert whose rows overlap those of others in their keys. */
  String insert() {
    List<String> rows = new ArrayList<>();
    for (int left = 1 + random.nextInt(120); left > 0; left--) {
      rows.add(
          "{\"id\":%s,\"j\":%s,\"d\":%s,\"v\":%s,\"a\":[%s],\"n\":%s,\"p\":{\"x\":1,\"y\":%s},\"m\":{\"k\":%s}}"
              .formatted(
                  ++nextId * 7919 % 10007,
                  "{" + pick("", "\"t\":\"x\",", "\"u\":{\"n\":4,\"s\":[\"s\"]},") + members(0, 1),
                  simple(),
                  pick("null", "5", "\"five\"", "[]", "[1,2]"),
                  random.nextInt(3) == 0 ? "{" + members(1, 0) + ",{}" : "",
                  random.nextBoolean() ? "null" : "{" + members(1, 0),
                  simple(),
                  simple()));
    }
    return "INSERT INTO t FORMAT JSONEachRow " + String.join(" ", rows);
  }

  /** The members of an object, and its closing brace. */
  private String members(int depth, int least) {
    List<String> keys = new ArrayList<>(KEYS);
    Collections.shuffle(keys, random);
    return keys.stream()
        .limit(least + random.nextInt(depth == 0 ? 6 : 3))
        .map(key -> "\"" + key + "\":" + value(depth))
        .collect(Collectors.joining(",", "", "}"));
  }

  private String value(int depth) {
    return switch (depth > 1 ? 0 : random.nextInt(8)) {
      case 5 -> "{" + members(depth + 1, 0);
      case 6 -> "[{" + members(depth + 1, 1) + ",{" + members(depth + 1, 0) + "]";
      case 7 -> pick("[1,\"a\",[2]]", "[[1],[]]", "\"" + "long".repeat(random.nextInt(80)) + "\"");
      default -> simple();
    };
  }

  private String simple() {
    return pick("null", "true", "-1.5", "\"text\"", "[1,null]", "" + random.nextInt(100), "7");
  }

  /** Statements that change the rows, or how they are stored. */
  List<String> changes() {
    List<String> all =
        new ArrayList<>(
            List.of(
                "ALTER TABLE t DELETE WHERE id % 5 = " + random.nextInt(5),
                "ALTER TABLE t UPDATE j = '{\"fresh\":[1],\"a\":\"new\"}' WHERE id % 3 = 0",
                "ALTER TABLE t UPDATE d = 'other'::Dynamic WHERE j.a IS NULL",
                "UPDATE t SET j = '{\"patched\":1,\"b\":2}' WHERE id % 4 = 1",
                "DELETE FROM t WHERE id % 7 = " + random.nextInt(7),
                "ALTER TABLE t MODIFY COLUMN n Nullable(JSON(max_dynamic_paths="
                    + random.nextInt(3)
                    + "))",
                "ALTER TABLE t RENAME COLUMN j TO r;ALTER TABLE t RENAME COLUMN r TO j",
                "ALTER TABLE t CLEAR COLUMN d"));
    Collections.shuffle(all, random);
    return all.stream().limit(2).flatMap(one -> Stream.of(one.split(";"))).toList();
  }

  /** The query of the paths and types that the parts do not give streams. */
  static String layout() {
    return "SELECT id, JSONDynamicPaths(j), JSONSharedDataPathsWithTypes(j), isDynamicElementInSharedData(d) FROM t ORDER BY 1";
  }

  /** Queries of all columns, and of subcolumns of each kind. */
  List<String> queries() {
    return Stream.of(
            "*",
            "JSONAllPathsWithTypes(j), dynamicType(d), variantType(v)",
            "j.a, j.b, j.`k y`, j.`é`, j.o.a, j.t, j.u.n, j.missing",
            "j.a.:Int64, j.b.:String, j.c.:`Array(Nullable(Int64))`, j.d.:Bool",
            "j.^o, j.^u, j.a[].b, j.b[].a.:Int64, j.c[].^o, j.d[].size0",
            "d.Int64, d.String, d.Float64.null, d.`Array(Nullable(Int64))`, v.Int64, v.`LowCardinality(String)`, v.`Array(Int64)`.size0",
            "a.a, a.b.:String, a.size0, n.a, n.^o, p.y, p.y.Int64, m.values")
        .flatMap(
            columns ->
                Stream.of("", " WHERE id % 11 < 2", " WHERE j.b.:Int64 > 5")
                    .map(where -> "SELECT id, " + columns + " FROM t" + where + " ORDER BY 1"))
        .toList();
  }
}
