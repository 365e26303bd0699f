-- case ddl_token_index_lc: a token index takes the LowCardinality keys of a map
CREATE TABLE attrs (id Int8, m Map(LowCardinality(String), String), INDEX ix mapKeys(m) TYPE tokenbf_v1(256, 2, 0) GRANULARITY 1) ENGINE = MergeTree ORDER BY id;
INSERT INTO attrs VALUES (1, {'zone': 'west'});
SELECT id FROM attrs WHERE mapContains(m, 'zone');
-- expect:
-- 1

-- case ddl_index_type_case: the type of an index is matched in any case
CREATE TABLE kinds (id Int8, kind String, INDEX ix kind TYPE SET(5) GRANULARITY 1) ENGINE = MergeTree ORDER BY id;
INSERT INTO kinds VALUES (1, 'x');
SELECT id FROM kinds WHERE kind = 'x';
-- expect:
-- 1

-- case file_names_collide: two columns cannot share a file
CREATE TABLE t (`tags.keys` Array(String), tags Map(String, UInt8)) ENGINE = MergeTree ORDER BY tuple() SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t VALUES (['own'], {'inner': 6});
SELECT * FROM t;
-- expect:
-- error 36
-- error 60
-- error 60

-- case token_filter_too_large: a token filter has 1 GiB at most
CREATE TABLE t (s String, INDEX i s TYPE tokenbf_v1(3000000000, 3, 1)) ENGINE = MergeTree ORDER BY tuple();
-- expect:
-- error 36

-- case replace_missing_table: REPLACE TABLE needs a table
REPLACE TABLE absent (k UInt8) ENGINE = MergeTree ORDER BY k;
EXISTS TABLE absent;
-- expect:
-- error 60
-- 0

-- case nullable_map_in_key: a Map with Nullable values in a key needs allow_nullable_key
CREATE TABLE t (m Map(String, Nullable(Int8))) ENGINE = MergeTree ORDER BY m;
-- expect:
-- error 44

-- case ttl_sets_column_twice: TTL GROUP BY sets a column once
CREATE TABLE t (k UInt8, v UInt64, day Date) ENGINE = MergeTree ORDER BY k TTL day + INTERVAL 1 YEAR GROUP BY k SET v = sum(v), v = min(v);
-- expect:
-- error 450

-- case t64_on_tuple: a codec of values works on a Tuple that holds an Array
CREATE TABLE t (p Tuple(UInt16, Array(Int32)) CODEC(T64, LZ4)) ENGINE = MergeTree ORDER BY tuple() SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t VALUES ((3, [4]));
SELECT p FROM t;
-- expect:
-- (3,[4])

-- case streams_collide_by_alter: ALTER does not make two columns share a file either
CREATE TABLE t (a Tuple(x UInt8), b Array(UInt8)) ENGINE = MergeTree ORDER BY tuple();
ALTER TABLE t ADD COLUMN `a.x` UInt64;
ALTER TABLE t ADD COLUMN `b.y` Array(UInt64);
-- expect:
-- error 36
-- error 36

-- case unstored_inputs: a TTL or an index over a column that is not stored is refused at CREATE, not at INSERT
CREATE TABLE t (d Date, a Date ALIAS d + 1) ENGINE = MergeTree ORDER BY d TTL a + INTERVAL 1 YEAR;
CREATE TABLE t (d Date, e Date EPHEMERAL, INDEX i e TYPE minmax) ENGINE = MergeTree ORDER BY d;
CREATE TABLE t (k UInt8, v UInt64, d Date) ENGINE = MergeTree ORDER BY k TTL d GROUP BY k SET v = v + 1;
-- expect:
-- error 47
-- error 47
-- error 450

-- case takes_no_rows: what could not take rows is refused at CREATE, and by ALTER
CREATE TABLE t (k String) ENGINE = MergeTree ORDER BY soundex(k);
CREATE TABLE t (k String) ENGINE = MergeTree PARTITION BY soundex(k) ORDER BY k;
CREATE TABLE t (k String, INDEX i k TYPE text(tokenizer = array, preprocessor = soundex(k))) ENGINE = MergeTree ORDER BY k;
CREATE TABLE t (k String, a Array(Nullable(Float64)), INDEX i a TYPE bloom_filter) ENGINE = MergeTree ORDER BY k;
CREATE DICTIONARY d (k UInt64) PRIMARY KEY k SOURCE(MYSQL(TABLE 'x')) LAYOUT(FLAT()) LIFETIME(0);
CREATE TABLE t (k String, day Date, a Array(Nullable(Float64)), e Array(Float32)) ENGINE = MergeTree ORDER BY k;
ALTER TABLE t ADD COLUMN s String DEFAULT soundex(k);
ALTER TABLE t ADD COLUMN s String MATERIALIZED soundex(k);
ALTER TABLE t ADD COLUMN s String ALIAS soundex(k);
ALTER TABLE t ADD INDEX i soundex(k) TYPE minmax;
ALTER TABLE t ADD INDEX i a TYPE bloom_filter;
ALTER TABLE t ADD CONSTRAINT c CHECK soundex(k) != '';
ALTER TABLE t MODIFY TTL day WHERE soundex(k) = '';
ALTER TABLE t MODIFY TTL day GROUP BY k SET e = [length(soundex(max(k)))] SETTINGS allow_suspicious_ttl_expressions = 1;
INSERT INTO t VALUES ('a', '2024-01-01', [NULL], [1]);
SELECT count() FROM t;
-- expect:
-- error 48
-- error 48
-- error 48
-- error 36
-- error 48
-- error 48
-- error 48
-- error 48
-- error 48
-- error 36
-- error 48
-- error 48
-- error 48
-- 1

-- case takes_no_rows_indexes: 26.7 creates these indexes, and they could not be built here
CREATE TABLE u (a Int8, c String, INDEX i c TYPE ngrambf_v1(100, 256, 2, 0)) ENGINE = MergeTree ORDER BY a;
CREATE TABLE u (a Int8, c String, INDEX i c TYPE tokenbf_v1(1000000000, 2, 0)) ENGINE = MergeTree ORDER BY a;
CREATE TABLE u (a Int8, c Array(BFloat16), INDEX i c TYPE bloom_filter) ENGINE = MergeTree ORDER BY a;
-- expect:
-- error 36
-- error 36
-- error 36

-- case database_comment: SHOW CREATE DATABASE has the comment
CREATE DATABASE commented COMMENT 'hello';
SHOW CREATE DATABASE commented;
DROP DATABASE commented;
-- expect:
-- CREATE DATABASE commented\nENGINE = Atomic\nCOMMENT \'hello\'

-- case copy_with_folding_engine: a copy whose engine combines rows takes the keys; it kept one row in all
CREATE TABLE stock (item UInt32, day UInt8, n UInt32) ENGINE = MergeTree PARTITION BY day ORDER BY item;
INSERT INTO stock VALUES (1, 1, 5), (2, 1, 6), (2, 2, 7);
CREATE TABLE latest AS stock ENGINE = ReplacingMergeTree;
INSERT INTO latest SELECT * FROM stock;
SELECT count() FROM latest;
CREATE TABLE sums AS stock ENGINE = SummingMergeTree(n) PARTITION BY tuple();
INSERT INTO sums SELECT * FROM stock;
SELECT item, n FROM sums FINAL ORDER BY item;
CREATE TABLE twin CLONE AS stock ENGINE = MergeTree;
SELECT count() FROM twin;
-- expect:
-- 3
-- 1	5
-- 2	13
-- 3

-- case copy_with_unclear_key: a temporary copy takes the keys too, and a key that is in doubt must be named
CREATE TABLE stock (item UInt32, day Date) ENGINE = MergeTree ORDER BY (item, day);
CREATE TEMPORARY TABLE latest AS stock ENGINE = ReplacingMergeTree;
INSERT INTO latest VALUES (1, 1), (2, 1), (2, 1);
SELECT count() FROM latest FINAL;
CREATE TABLE shorter AS stock ENGINE = ReplacingMergeTree PRIMARY KEY item;
CREATE TABLE old AS stock ENGINE = MergeTree(day, item, 8192);
CREATE TABLE newer AS old ENGINE = ReplacingMergeTree;
-- expect:
-- 2
-- error 36
-- error 36

-- case copy_that_kept_one_row: a temporary copy with its own columns, and a copy of a table without a key
CREATE TABLE stock (item UInt32) ENGINE = MergeTree ORDER BY item;
CREATE TEMPORARY TABLE latest (item UInt64) ENGINE = ReplacingMergeTree AS stock;
INSERT INTO latest VALUES (1), (2), (2);
SELECT count() FROM latest FINAL;
CREATE TABLE held AS stock ENGINE = Memory;
CREATE TABLE kept AS held ENGINE = ReplacingMergeTree;
-- expect:
-- 2
-- error 36

-- case copy_with_own_clauses: a copy without ENGINE has the clauses that it names; they were ignored
CREATE TABLE stock (item UInt32, day Date) ENGINE = ReplacingMergeTree ORDER BY item TTL day + 1 SETTINGS index_granularity = 7;
CREATE TABLE wider AS stock ORDER BY (item, day) TTL day + 20000 SETTINGS min_bytes_for_wide_part = 1;
CREATE TABLE parted AS stock PARTITION BY day;
CREATE TABLE keyed (a UInt8, b UInt8) ENGINE = ReplacingMergeTree PRIMARY KEY (a, b);
CREATE TABLE shorter AS keyed PRIMARY KEY a;
SELECT engine_full FROM system.tables WHERE name IN ('wider', 'parted', 'shorter') ORDER BY name;
-- expect:
-- ReplacingMergeTree PARTITION BY day ORDER BY item TTL day + 1 SETTINGS index_granularity = 7
-- ReplacingMergeTree PRIMARY KEY a ORDER BY (a, b) SETTINGS index_granularity = 8192
-- ReplacingMergeTree ORDER BY (item, day) TTL day + 20000 SETTINGS index_granularity = 7, min_bytes_for_wide_part = 1

-- case if_exists_without_database: IF EXISTS also holds where the database is missing
DROP TABLE IF EXISTS nowhere.t;
DROP VIEW IF EXISTS nowhere.t;
DROP DICTIONARY IF EXISTS nowhere.t;
DETACH TABLE IF EXISTS nowhere.t;
TRUNCATE TABLE IF EXISTS nowhere.t;
DROP TABLE nowhere.t;
DROP TABLE IF EXISTS system.one;
-- expect:
-- error 81
-- error 81

-- case old_syntax_part_names: FINAL and virtual columns read the part names of the old syntax
CREATE TABLE moves (day Date, k UInt8, sign Int8, version UInt8) ENGINE = VersionedCollapsingMergeTree(day, k, 8192, sign, version);
INSERT INTO moves VALUES ('2020-01-05', 1, 1, 1), ('2020-01-06', 2, 1, 1);
INSERT INTO moves VALUES ('2020-01-05', 1, -1, 1);
SELECT k FROM moves FINAL SETTINGS do_not_merge_across_partitions_select_final = 1;
SELECT DISTINCT _partition_id, _part_data_version > 0 FROM moves;
-- expect:
-- 2
-- 202001	1

-- case null_without_type: a column that says NULL and takes its type from a default holds NULL
CREATE TABLE marks (n NULL DEFAULT 1, s DEFAULT 'x' NULL) ENGINE = MergeTree ORDER BY ();
INSERT INTO marks VALUES (NULL, NULL);
SELECT * FROM marks;
-- expect:
-- \N	\N
