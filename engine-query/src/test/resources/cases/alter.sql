-- case stale_index_zone: a new time zone rebuilds the indexes over functions of the column
CREATE TABLE calls (id Int8, at DateTime('UTC'), INDEX ix toHour(at) TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY id SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO calls VALUES (1, '2025-01-15 05:00:00');
ALTER TABLE calls MODIFY COLUMN at DateTime('Asia/Dubai');
SELECT id FROM calls WHERE toHour(at) = 9;
-- expect:
-- 1

-- case enum_renumbering_swaps_values: a name of an Enum keeps its number
CREATE TABLE t (e Enum8('ash' = 4, 'elm' = 9)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES ('ash');
ALTER TABLE t MODIFY COLUMN e Enum8('elm' = 4, 'ash' = 9);
SELECT e FROM t;
-- expect:
-- error 70
-- ash

-- case alias_index: a skip index may be over an ALIAS column
CREATE TABLE nets (id Int8, net Int32, gross Int32 ALIAS net * 2, INDEX ix gross TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY id;
INSERT INTO nets VALUES (1, 21);
SELECT id FROM nets WHERE gross = 42;
-- expect:
-- 1

-- case detached_rename: a detached part follows a RENAME COLUMN
CREATE TABLE pay (id Int8, amt Int32) ENGINE = MergeTree ORDER BY id;
INSERT INTO pay VALUES (1, 250), (2, 75);
ALTER TABLE pay DETACH PARTITION tuple();
ALTER TABLE pay RENAME COLUMN amt TO amount;
ALTER TABLE pay ATTACH PARTITION tuple();
SELECT sum(amount) FROM pay;
-- expect:
-- 325

-- case detached_drop: a detached part follows a DROP COLUMN
CREATE TABLE users (id Int8, score Int32, note String) ENGINE = MergeTree ORDER BY id SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO users VALUES (1, 5, 'private');
ALTER TABLE users DETACH PARTITION tuple();
ALTER TABLE users DROP COLUMN note;
ALTER TABLE users ATTACH PARTITION tuple();
ALTER TABLE users UPDATE score = 6 WHERE id = 1 SETTINGS mutations_sync = 1;
ALTER TABLE users ADD COLUMN note String DEFAULT 'none';
SELECT score, note FROM users;
-- expect:
-- 6	none

-- case detached_pending_mutation: a part is detached with its pending mutations applied
CREATE TABLE people (id Int8, seen Int8) ENGINE = MergeTree ORDER BY id;
INSERT INTO people VALUES (1, 0), (2, 0);
SYSTEM STOP MERGES people;
ALTER TABLE people DELETE WHERE id = 2 SETTINGS mutations_sync = 0;
ALTER TABLE people DETACH PARTITION tuple();
ALTER TABLE people ATTACH PARTITION tuple();
SYSTEM START MERGES people;
ALTER TABLE people UPDATE seen = 1 WHERE 1 SETTINGS mutations_sync = 1;
SELECT id FROM people ORDER BY id;
-- expect:
-- 1

-- case attach_partition_other_fixed_granules: fixed granules must have the size by which the new table reads them
CREATE TABLE src (k UInt8, v UInt8) ENGINE = MergeTree PARTITION BY k < 100 ORDER BY k SETTINGS min_bytes_for_wide_part = 0, index_granularity_bytes = 0, index_granularity = 30;
CREATE TABLE dst (k UInt8, v UInt8) ENGINE = MergeTree PARTITION BY k < 100 ORDER BY k SETTINGS index_granularity = 32;
INSERT INTO src SELECT number, number FROM numbers(130);
ALTER TABLE dst ATTACH PARTITION 1 FROM src;
ALTER TABLE dst ATTACH PARTITION 0 FROM src;
SELECT k FROM dst WHERE v IN (98, 128);
-- expect:
-- error 36
-- 128

-- case attach_partition_other_engine: merged rows of another engine are not taken for collapsed
CREATE TABLE src (k UInt8, s Int8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE dst (k UInt8, s Int8) ENGINE = CollapsingMergeTree(s) ORDER BY k;
INSERT INTO src VALUES (1, 1), (2, 1);
INSERT INTO src VALUES (1, -1);
OPTIMIZE TABLE src FINAL;
ALTER TABLE dst ATTACH PARTITION tuple() FROM src;
SELECT k FROM dst FINAL;
BEGIN TRANSACTION;
ALTER TABLE dst REPLACE PARTITION tuple() FROM src;
COMMIT;
SELECT k FROM dst FINAL;
-- expect:
-- 2
-- 2

-- case attach_partition_other_alias_type: a column that a part lacks keeps the value of its former default
CREATE TABLE src (k Int64, x Int8 ALIAS k * 100) ENGINE = MergeTree ORDER BY k;
CREATE TABLE dst (k Int64, x Int64 ALIAS k * 100, c Int64 DEFAULT x) ENGINE = MergeTree ORDER BY k;
INSERT INTO src VALUES (3);
ALTER TABLE src ADD COLUMN c Int64 DEFAULT x;
ALTER TABLE dst ATTACH PARTITION tuple() FROM src;
SELECT c FROM src;
SELECT c FROM dst;
-- expect:
-- 44
-- 44

-- case replace_partition_other_granularity: a table of fixed granularity takes no adaptive part
CREATE TABLE src (k UInt8) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
CREATE TABLE dst (k UInt8) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0, index_granularity_bytes = 0;
INSERT INTO src VALUES (4);
ALTER TABLE dst REPLACE PARTITION tuple() FROM src;
-- expect:
-- error 36

-- case default_codec_with_argument: the codec Default takes no argument
CREATE TABLE t (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY k;
ALTER TABLE t MODIFY COLUMN v CODEC(Default(2));
-- expect:
-- error 36

-- case sign_column_settings: the sign column keeps its settings
CREATE TABLE t (k UInt8, s Int8) ENGINE = CollapsingMergeTree(s) ORDER BY k;
ALTER TABLE t MODIFY COLUMN s MODIFY SETTING min_compress_block_size = 4096;
-- expect:
-- error 524

-- case column_added_twice: one ALTER adds a column once
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
ALTER TABLE t ADD COLUMN z Int8, ADD COLUMN IF NOT EXISTS z Int16;
-- expect:
-- error 44

-- case key_direction: the direction of a sorting key cannot be changed
CREATE TABLE t (n Int32) ENGINE = MergeTree ORDER BY n SETTINGS allow_experimental_reverse_key = 1, index_granularity = 2;
INSERT INTO t SELECT number FROM numbers(12);
ALTER TABLE t MODIFY ORDER BY n DESC;
SELECT count() FROM t WHERE n >= 8;
CREATE TABLE u (n Int32) ENGINE = MergeTree ORDER BY n DESC SETTINGS allow_experimental_reverse_key = 1;
ALTER TABLE u MODIFY ORDER BY n;
-- expect:
-- error 36
-- 4
-- error 36

-- case key_over_existing_subcolumn: a sorting key is not extended by a subcolumn that has values already
CREATE TABLE t (k Int8, p Tuple(x Int8, y Int8)) ENGINE = MergeTree ORDER BY k;
ALTER TABLE t MODIFY ORDER BY (k, p.x);
-- expect:
-- error 36

-- case default_of_unstored_key: a key column that old parts lack keeps its default until it is stored
CREATE TABLE t (k Int8, v Int8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1), (1, 2);
ALTER TABLE t ADD COLUMN c Int8, MODIFY ORDER BY (k, c);
ALTER TABLE t MODIFY COLUMN c DEFAULT -v;
OPTIMIZE TABLE t FINAL;
ALTER TABLE t MODIFY COLUMN c DEFAULT -v;
SELECT c FROM t ORDER BY k, c;
-- expect:
-- error 524
-- 0
-- 0

-- case nested_default: an array is added to a Nested only with a DEFAULT of the right lengths
CREATE TABLE t (id Int32, line Nested(qty Int32)) ENGINE = MergeTree ORDER BY id SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t VALUES (1, [3, 4]), (2, [6]);
ALTER TABLE t ADD COLUMN `line.tax` Array(Int32) DEFAULT [1, 1, 1] AFTER id;
ALTER TABLE t ADD COLUMN `line.tax` Array(Int32) DEFAULT arrayMap(q -> q * 2, line.qty) AFTER id;
ALTER TABLE t MODIFY COLUMN `line.tax` DEFAULT [7];
OPTIMIZE TABLE t FINAL;
SELECT * FROM t ORDER BY id;
-- expect:
-- error 190
-- error 190
-- 1	[6,8]	[3,4]
-- 2	[12]	[6]

-- case zone_and_dependents: a new zone computes MATERIALIZED columns again, or is refused for a key
CREATE TABLE t (k Int8, at DateTime64(3, 'UTC'), h UInt8 MATERIALIZED toHour(at)) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, '2025-01-15 05:00:00');
ALTER TABLE t MODIFY COLUMN at DateTime64(3, 'Asia/Dubai');
SELECT h FROM t;
CREATE TABLE u (at DateTime, d Date MATERIALIZED toDate(at)) ENGINE = MergeTree ORDER BY d;
ALTER TABLE u MODIFY COLUMN at DateTime('UTC');
ALTER TABLE u MODIFY COLUMN at DateTime('Asia/Dubai');
-- expect:
-- 9
-- error 524

-- case alias_redefined: indexes and MATERIALIZED columns follow a new expression of an ALIAS
CREATE TABLE t (k Int8, v Int32, a Int64 ALIAS v * 2, m Int64 MATERIALIZED a + 1, INDEX ix a TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t VALUES (1, 10);
ALTER TABLE t MODIFY COLUMN a Int64 ALIAS v * 3;
SELECT m FROM t WHERE a = 30;
ALTER TABLE t UPDATE v = 1 WHERE 1;
SELECT m FROM t WHERE v * 3 = 3;
-- expect:
-- 31
-- 4

-- case index_over_unstored_default: an index of a column that the part computes follows its new default
CREATE TABLE t (k Int8) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t VALUES (1);
ALTER TABLE t ADD COLUMN d Int8 DEFAULT 5, ADD INDEX ix d TYPE minmax GRANULARITY 1;
ALTER TABLE t MATERIALIZE INDEX ix;
ALTER TABLE t MODIFY COLUMN d DEFAULT 6;
SELECT k FROM t WHERE d = 6;
-- expect:
-- 1

-- case enum_inside: names keep their numbers inside arrays, maps and tuples, and a name in use stays
CREATE TABLE t (a Array(Nullable(Enum8('x' = 1, 'y' = 2))), m Map(String, Tuple(e Enum8('x' = 1))), e Enum8('x' = 1, 'y' = 2)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES (['x'], {'k': ('x')}, 'x');
ALTER TABLE t MODIFY COLUMN a Array(Nullable(Enum16('x' = 2, 'y' = 1)));
ALTER TABLE t MODIFY COLUMN m Map(String, Tuple(e Enum8('w' = 1, 'x' = 2)));
ALTER TABLE t MODIFY COLUMN e Enum8('y' = 2);
ALTER TABLE t MODIFY COLUMN e Enum8('x' = 1, 'z' = 3);
SELECT * FROM t;
-- expect:
-- error 70
-- error 70
-- error 691
-- ['x']	{'k':('x')}	x

-- case drop_of_used_tuple: a column stays while a default reads its element
CREATE TABLE t (k Int8, q Tuple(x Int32), n Nested(a Int8), m Int32 MATERIALIZED q.x + length(n.a)) ENGINE = MergeTree ORDER BY k;
ALTER TABLE t DROP COLUMN q;
ALTER TABLE t DROP COLUMN n;
-- expect:
-- error 44
-- error 44

-- case detached_across_many: a detached part follows swapped names, a new type, a new index and a longer TTL
CREATE TABLE t (k Int8, a Int32, b Int32, s Int32, d Date, INDEX ix a TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY k TTL d + INTERVAL 1 DAY SETTINGS min_bytes_for_wide_part = 0;
SYSTEM STOP MERGES t;
INSERT INTO t VALUES (1, 10, 20, 7, '2020-01-01');
ALTER TABLE t DETACH PARTITION tuple();
SYSTEM START MERGES t;
ALTER TABLE t RENAME COLUMN a TO x;
ALTER TABLE t RENAME COLUMN b TO a;
ALTER TABLE t RENAME COLUMN x TO b;
ALTER TABLE t MODIFY COLUMN s String;
ALTER TABLE t DROP INDEX ix;
ALTER TABLE t ADD INDEX ix a TYPE minmax GRANULARITY 1;
ALTER TABLE t MODIFY TTL d + INTERVAL 80 YEAR;
DETACH TABLE t;
ATTACH TABLE t;
ALTER TABLE t ATTACH PARTITION tuple();
SELECT a, b, s || '!' FROM t WHERE a = 20;
OPTIMIZE TABLE t FINAL;
SELECT count(), (SELECT count() FROM system.detached_parts) FROM t;
-- expect:
-- 20	10	7!
-- 1	0

-- case detached_not_convertible: a part whose values do not fit the new type stays detached
CREATE TABLE t (k Int8, s String) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 'text');
ALTER TABLE t DETACH PARTITION tuple();
ALTER TABLE t MODIFY COLUMN s Int32;
ALTER TABLE t ATTACH PARTITION tuple();
ALTER TABLE t MODIFY COLUMN s String;
ALTER TABLE t ATTACH PARTITION tuple();
SELECT * FROM t;
-- expect:
-- error 6
-- 1	text

-- case moved_with_pending_delete: a partition takes its pending mutations along, and gets the TTL of its new table
CREATE TABLE src (k Int8, d Date, v Int8 TTL d + INTERVAL 1 DAY) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
CREATE TABLE dst (k Int8, d Date, v Int8 TTL d + INTERVAL 80 YEAR) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
SYSTEM STOP MERGES src;
INSERT INTO src VALUES (1, '2020-01-01', 5), (2, '2020-01-01', 6);
DELETE FROM src WHERE k = 2 SETTINGS lightweight_deletes_sync = 0;
ALTER TABLE src MOVE PARTITION tuple() TO TABLE dst;
OPTIMIZE TABLE dst FINAL;
SELECT k, v FROM dst;
-- expect:
-- 1	5

-- case stuck_mutation: an unsupported index is refused, so no mutation can wait for it
CREATE TABLE t (id Int8, body String) ENGINE = MergeTree ORDER BY id;
INSERT INTO t VALUES (1, 'one'), (2, 'two');
ALTER TABLE t ADD INDEX ix body TYPE text(tokenizer = array, support_phrase_search = 1);
SELECT count() FROM system.mutations;
-- expect:
-- error 48
-- 0

-- case unstored_column_in_zone: a column that old parts compute has the values that a merge will store
CREATE TABLE t (k UInt8, at DateTime) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 0);
ALTER TABLE t ADD COLUMN h UInt8 MATERIALIZED toHour(at);
SET session_timezone = 'Asia/Dubai';
SELECT h FROM t;
OPTIMIZE TABLE t FINAL;
SELECT h FROM t;
-- expect:
-- 0
-- 0

-- case tuple_elements_by_name: the elements of a named tuple keep their values when they are reordered
CREATE TABLE t (k UInt8, p Tuple(a UInt8, b UInt8)) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, (1, 2));
ALTER TABLE t MODIFY COLUMN p Tuple(b UInt8, a UInt64);
SELECT p.a, p.b FROM t;
ALTER TABLE t MODIFY COLUMN p Tuple(c String, a UInt64, b UInt8);
SELECT p FROM t;
-- expect:
-- 1	2
-- ('',1,2)

-- case optimize_all_partitions: OPTIMIZE refuses PARTITION ALL
CREATE TABLE t (k Int8) ENGINE = MergeTree PARTITION BY k ORDER BY k;
INSERT INTO t VALUES (1), (2);
OPTIMIZE TABLE t PARTITION ALL FINAL;
-- expect:
-- error 344
