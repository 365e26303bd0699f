-- case counter_rises: deltaSumTimestamp follows time, however rows and states arrive
CREATE TABLE meters (hour UInt8, used AggregateFunction(deltaSumTimestamp, UInt64, UInt64)) ENGINE = AggregatingMergeTree ORDER BY intHash32(hour);
INSERT INTO meters SELECT intDiv(number, 10) AS hour, deltaSumTimestampState(toUInt64(number % 25), number) FROM (SELECT number FROM numbers(100) ORDER BY intHash32(number)) GROUP BY hour;
SELECT deltaSumTimestampMerge(used) FROM meters;
SELECT deltaSumTimestampMerge(s) FROM (SELECT deltaSumTimestampState(number, number) AS s FROM numbers(10) GROUP BY number % 3);
SELECT deltaSumTimestamp(toInt8(number - 3), toInt8(number - 2)), deltaSumTimestamp(number, 9 - number) FROM numbers(5);
SELECT deltaSumTimestamp(toNullable(number), number) FROM numbers(0);
SELECT deltaSumTimestamp(toUInt8(number % 2 * 200), number) FROM numbers(5);
SELECT deltaSumTimestamp(1, 'noon');
-- expect:
-- 96
-- error 36
-- 4	0
-- 0
-- error 407
-- error 43

-- case overlapping_rises: a state with falls within another is refused, and no projection changes the sum
SELECT deltaSumTimestampMerge(s) FROM (SELECT deltaSumTimestampState(number % 7, number) AS s FROM numbers(30) GROUP BY number IN (0, 29));
CREATE TABLE p (g UInt8, v UInt64, t UInt64, PROJECTION q (SELECT g, deltaSumTimestamp(v, t) GROUP BY g)) ENGINE = MergeTree ORDER BY t;
-- expect:
-- error 36
-- error 48

-- case states_of_rises_and_lines: the bytes are those that 26.7 gives
SELECT hex(deltaSumTimestampState(toFloat32(number * 3 + 1), toDateTime(number + 7))) FROM numbers(5);
SELECT hex(simpleLinearRegressionState(number, number * 2 + 1) AS s), finalizeAggregation(s) FROM numbers(3);
SELECT length(hex(simpleLinearRegressionIfState(toNullable(number), 1, number > 8))) FROM numbers(3);
SELECT simpleLinearRegression(number, number % 2 * number + 5) FROM numbers(9) GROUP BY number % 2 ORDER BY ALL;
-- expect:
-- 000040410000803F07000000000050410B00000001
-- 03000000000000000000000000000840000000000000224000000000000014400000000000002A40	(2,1)
-- 80
-- (0,5)
-- (1,5)

-- case sample_of_a_group: groupArraySample draws evenly and without repeats, also on several threads
SELECT length(arrayDistinct(groupArraySample(1000)(number) AS a)), round(arrayAvg(a) / 60000) FROM numbers_mt(600000) SETTINGS max_threads = 4;
SELECT arraySort(groupArraySample(9, 1)(toString(nullIf(number, 1)))) FROM numbers(3);
SELECT groupArraySample(0)(1);
-- expect:
-- 1000	5
-- ['0','2']
-- error 36

-- case gamma: factorials are exact, and the poles are those of 26.7
SELECT countIf(tgamma(number + 1) = factorial(number)) FROM numbers(19);
SELECT tgamma(x), round(lgamma(x), 9) FROM (SELECT arrayJoin([0.5, -1.5, 0, -1, 172, -200.5]) AS x);
-- expect:
-- 19
-- 1.772453850905516	0.572364943
-- 2.363271801207355	0.860047015
-- inf	inf
-- nan	nan
-- inf	711.714725802
-- -0	-864.738287871

-- case untuple: the elements become items or arguments
SELECT untuple(argMax((number, number * 2), number)) AS a, untuple(CAST((5, 6), 'Tuple(x UInt8, y UInt8)')) AS b FROM numbers(4) FORMAT TSVWithNames;
SELECT plus(untuple(t)), untuple(t) AS t FROM (SELECT (1, 2) AS t);
SELECT untuple(1);
-- expect:
-- a.1	a.2	b.x	b.y
-- 3	6	5	6
-- 3	1	2
-- error 1

-- case time_of_an_instant: the clock of its zone, also before 1970
SELECT toTime(toDateTime64('1960-01-02 03:04:05.678', 3, 'Asia/Tokyo') AS t), toTime64(t, 2), CAST(toDateTime(5, 'Asia/Tokyo') AS Time);
-- expect:
-- 03:04:05	03:04:05.67	09:00:05

-- case zone_of_each_row: the functions that print times take a column of zones
SELECT formatDateTime(toDateTime(number * 60) AS t, '%R', ['UTC', 'Asia/Tokyo'][number % 2 + 1] AS z), fromUnixTimestamp(0, '%H', z), formatDateTimeInJodaSyntax(t, 'HH', z), toString(t, nullIf(z, 'UTC')) FROM numbers(3);
SELECT toString(toDateTime(0), materialize('Nowhere'));
-- expect:
-- 00:00	00	00	\N
-- 09:01	09	09	1970-01-01 09:01:00
-- 00:02	00	00	\N
-- error 36

-- case sample_rows: a number of rows is a share of what the keys leave
CREATE TABLE visits (site UInt8, who UInt16) ENGINE = MergeTree PARTITION BY site ORDER BY who SAMPLE BY who;
SELECT count() FROM visits SAMPLE 64;
INSERT INTO visits SELECT number % 2, intDiv(number, 2) * 256 FROM numbers(512);
SELECT count(), any(_sample_factor) FROM visits SAMPLE 64;
SELECT count(), any(_sample_factor) FROM visits SAMPLE 64 WHERE site = 1;
SELECT count(), any(_sample_factor) FROM visits SAMPLE 64 WHERE site = 7;
SELECT min(who) FROM visits SAMPLE 64 OFFSET 256;
SELECT count() FROM visits SAMPLE 20000;
SELECT count() FROM visits SAMPLE 0;
SELECT count() FROM visits SAMPLE 0 OFFSET 0.5;
-- expect:
-- 0
-- 64	8
-- 64	4
-- 0	0
-- 32768
-- 512
-- 512
-- 0

-- case truncate_all: the tables of one database, but not what its views write elsewhere
CREATE DATABASE d;
CREATE TABLE outside (n UInt8) ENGINE = Memory;
CREATE TABLE d.a (n UInt8) ENGINE = MergeTree ORDER BY n;
CREATE TABLE d.b ENGINE = Log AS SELECT 1 AS n;
CREATE VIEW d.plain AS SELECT * FROM d.a;
CREATE MATERIALIZED VIEW d.own ENGINE = Memory AS SELECT * FROM d.a;
CREATE MATERIALIZED VIEW d.feeds TO default.outside AS SELECT * FROM d.a;
CREATE VIEW counts AS SELECT (SELECT count() FROM d.a) AS a, (SELECT count() FROM d.b) AS b, (SELECT count() FROM d.own) AS c, (SELECT count() FROM outside) AS e;
INSERT INTO d.a VALUES (1);
BEGIN;
TRUNCATE ALL TABLES FROM d;
ROLLBACK;
TRUNCATE ALL TABLES FROM d SETTINGS max_table_size_to_drop = 1;
TRUNCATE TABLES FROM d ILIKE 'B%';
TRUNCATE TABLES FROM d NOT LIKE '%';
SELECT * FROM counts;
TRUNCATE ALL TABLES FROM d;
SELECT * FROM counts;
TRUNCATE ALL TABLES FROM IF EXISTS missing;
TRUNCATE ALL TABLES FROM missing;
-- expect:
-- error 48
-- error 359
-- 1	0	1	1
-- 0	0	0	1
-- error 81

-- case temporary_merges: a temporary table of a merging engine is read as if it were merged
CREATE TEMPORARY TABLE stock (item LowCardinality(String), n Int32) ENGINE = SummingMergeTree ORDER BY lower(item);
SELECT count() FROM stock;
INSERT INTO stock VALUES ('b', 2), ('a', 1), ('b', 3);
INSERT INTO stock VALUES ('a', -1);
SELECT * FROM stock;
INSERT INTO stock SELECT item, -n FROM stock;
SELECT count() FROM stock;
CREATE TEMPORARY TABLE latest ENGINE = ReplacingMergeTree ORDER BY k AS SELECT number % 2 AS k, [number] AS v FROM numbers(1000);
SELECT * FROM latest FINAL WHERE v[1] < 999;
SELECT (1, [999]) IN latest, (1, [1]) IN latest;
CREATE TEMPORARY TABLE signs (k UInt8, s Int8) ENGINE = CollapsingMergeTree(s) ORDER BY k;
CREATE TEMPORARY TABLE keyless (k UInt8) ENGINE = ReplacingMergeTree ORDER BY other;
-- expect:
-- 0
-- b	5
-- 0
-- 0	[998]
-- 1	0
-- error 48
-- error 47

-- case workloads: they form one tree
CREATE WORKLOAD all;
CREATE WORKLOAD IF NOT EXISTS slow IN all SETTINGS priority = 9;
CREATE OR REPLACE WORKLOAD slow IN all SETTINGS priority = -1, max_requests = 2;
CREATE WORKLOAD IF NOT EXISTS slow IN all;
SELECT parent, create_query FROM system.workloads WHERE name = 'slow';
CREATE WORKLOAD all;
CREATE WORKLOAD second;
CREATE WORKLOAD orphan IN missing;
CREATE WORKLOAD odd IN all SETTINGS colour = 1;
CREATE WORKLOAD odd IN all SETTINGS weight = 'heavy';
CREATE WORKLOAD IF NOT EXISTS slow IN all SETTINGS max_speed = '10Mi';
CREATE OR REPLACE WORKLOAD all IN slow;
DROP WORKLOAD all;
CREATE RESOURCE cpu (WORKER THREAD);
DROP WORKLOAD slow;
DROP WORKLOAD IF EXISTS slow;
SELECT name FROM system.workloads;
-- expect:
-- all	CREATE WORKLOAD slow IN `all` SETTINGS priority = -1, max_requests = 2
-- error 36
-- error 36
-- error 36
-- error 36
-- error 36
-- error 36
-- error 36
-- error 48
-- all

-- case explain_options: each option changes the text
SELECT countIf(explain LIKE '%Header: n UInt64'), countIf(explain LIKE '%Sort description%'), countIf(explain = 'Sorting') FROM (EXPLAIN header = 1, actions = 0, description = 0 SELECT number * 2 AS n FROM numbers(3) ORDER BY n);
SELECT JSONExtractString(explain, 1, 'Plan', 'Details', 1) FROM (EXPLAIN PIPELINE json = 1 SELECT '"') FORMAT TSVRaw;
SELECT count() FROM (EXPLAIN QUERY TREE SELECT 1 AS x) WHERE explain LIKE '%Header: x UInt8';
EXPLAIN PIPELINE graph = 1 SELECT 1;
-- expect:
-- 1	0	1
-- Output: '"'
-- 1
-- error 115

-- case checks_of_definitions: what protects no rows passes
CREATE TABLE t (n UInt8) ENGINE = MergeTree ORDER BY n SETTINGS index_granularity = 64;
INSERT INTO t VALUES (1);
ALTER TABLE t MODIFY SETTING index_granularity = 64;
ALTER TABLE t MATERIALIZE INDEX IF EXISTS missing SETTINGS mutations_sync = 1;
ALTER TABLE t MODIFY SETTING index_granularity = 32;
ALTER TABLE t ADD PROJECTION p (SELECT n, count() GROUP BY n, n);
CREATE TABLE twice (n UInt8, PROJECTION p (SELECT n, count() GROUP BY n, n)) ENGINE = MergeTree ORDER BY n;
INSERT INTO twice VALUES (2), (2);
SELECT n, count() FROM twice GROUP BY n;
CREATE TABLE m (a Nullable(String), b Nullable(String)) ENGINE = Memory;
ALTER TABLE m MODIFY COLUMN a String;
INSERT INTO m VALUES ('', NULL);
ALTER TABLE m MODIFY COLUMN b String;
-- expect:
-- error 472
-- 2	2
-- error 48

-- case no_stand_ins: system columns show the values that there are
CREATE TABLE t (n UInt8 STATISTICS(uniq)) ENGINE = MergeTree ORDER BY n SETTINGS index_granularity = 2 AS SELECT number FROM numbers(6);
CREATE VIEW v AS SELECT * FROM t WHERE n IN ({a:UInt8}, {a:UInt8} + 1);
SELECT index_granularity_bytes_in_memory FROM system.parts WHERE table = 't';
SELECT statistics FROM system.columns WHERE table = 't';
SELECT metadata_path LIKE 'store/%/v.sql', metadata_modification_time > '2020-01-01', parameterized_view_parameters FROM system.tables WHERE name = 'v';
SELECT content_type FROM system.formats WHERE name = 'JSON';
SHOW CREATE TABLE system.one;
-- expect:
-- 32
-- uniq
-- 1	1	[('a','UInt8')]
-- application/json; charset=UTF-8
-- CREATE TABLE system.one\n(\n    `dummy` UInt8\n)\nENGINE = SystemOne

-- case line_lost_in_rounding: the slope is right, or NaN from a stored state, where 26.7 gives -0.05
SELECT simpleLinearRegression(1700000000 + number, 2 * number) FROM numbers(10);
SELECT simpleLinearRegression(1700000000 + number % 10, number % 10 * 2) FROM numbers_mt(1000000);
SELECT finalizeAggregation(simpleLinearRegressionState(1700000000 + number, 2 * number)) FROM numbers(10);
SELECT finalizeAggregation(simpleLinearRegressionState(1700000000 + number % 10, number % 10 * 2)) FROM numbers(1000000);
-- expect:
-- (2,-3400000000)
-- (2,-3400000000)
-- (nan,nan)
-- (nan,nan)

-- case line_of_two_clocks: both x and y vary little for their size, also in merged groups
SELECT DISTINCT round(l.1, 9), round(l.2, 3) FROM (SELECT simpleLinearRegression(1.7e15 + number % 10, 1.7e15 + 5 + number % 10) AS l FROM numbers(300000) GROUP BY number % 3 WITH ROLLUP);
-- expect:
-- 1	5

-- case falls_among_rises: states that overlap fail, because they may hide a fall, and a setting takes a lower bound
SELECT deltaSumTimestampMerge(s) FROM (SELECT deltaSumTimestampState([0, 1, 9, 2, 3, 10][number + 1], number) AS s FROM numbers(6) GROUP BY number IN (0, 2, 5));
SELECT deltaSumTimestampMerge(s) FROM (SELECT deltaSumTimestampState(7, number) AS s FROM numbers(6) GROUP BY number % 2);
SELECT deltaSumTimestampMerge(s) FROM (SELECT deltaSumTimestampState(number + number % 2 * 100, number) AS s FROM numbers(10) GROUP BY number % 2);
SELECT deltaSumTimestampMerge(s) FROM (SELECT deltaSumTimestampState(number % 10, number) AS s FROM numbers(20) GROUP BY number < 10, number % 2) SETTINGS coppice_allow_value_loss = 1;
SELECT round(deltaSumTimestampMerge(s), 6) FROM (SELECT deltaSumTimestampState(number / 10, number) AS s FROM numbers(100) GROUP BY number % 3) SETTINGS coppice_allow_value_loss = 1;
CREATE TABLE m (k UInt8, s AggregateFunction(deltaSumTimestamp, UInt8, UInt64)) ENGINE = AggregatingMergeTree ORDER BY k SETTINGS allow_wrapped_averages = 1;
INSERT INTO m SELECT 1, deltaSumTimestampState(number % 7, number) FROM numbers(30) GROUP BY number IN (0, 29);
SELECT finalizeAggregation(s) FROM m FINAL;
-- expect:
-- error 36
-- 0
-- error 36
-- 18
-- 9.9
-- 25

-- case zeros_in_documents: a join told -0 from 0 inside a JSON or a Variant, although they are equal
CREATE TABLE z (j JSON, v Variant(Float64, String), d Dynamic) ENGINE = Memory;
INSERT INTO z SELECT '{"a":' || x || '}', toFloat64(x), toFloat64(x) FROM (SELECT arrayJoin(['0.0', '-0.0', '0.5', '-0.5']) AS x);
INSERT INTO z SELECT '{"a":"x"}', 'x', 'x';
SELECT count() FROM z AS a JOIN z AS b ON a.j = b.j;
SELECT count() FROM z AS a, z AS b WHERE [a.j] = [b.j];
SELECT count() FROM z AS a JOIN z AS b USING v;
SELECT count() FROM z AS a JOIN z AS b ON a.d = b.d;
SET standard_sql = 1;
SELECT DISTINCT j FROM z;
SELECT count(DISTINCT d) FROM z;
SELECT count(DISTINCT j), count(DISTINCT v), count(DISTINCT d) FROM z WHERE toString(d) <> '-0';
SELECT j, count(*) FROM z WHERE toString(d) = '-0.5' GROUP BY j;
SET standard_sql = 0;
SELECT count() FROM (SELECT j, 2 AS t FROM z) AS a ASOF JOIN (SELECT j, 1 AS t FROM z) AS b USING (j, t);
WITH y AS (SELECT j, materialize(1) AS t FROM z WHERE toString(d) != '-0') SELECT count() FROM y AS a ASOF JOIN y AS b USING (j, t);
-- expect:
-- 7
-- 7
-- 7
-- error 44
-- error 395
-- error 395
-- 4	4	4
-- {"a":-0.5}	1
-- error 395
-- 4

-- case sample_conditions: the estimate of rows ignored aliases and subqueries
CREATE TABLE visits (site UInt8, who UInt16) ENGINE = MergeTree PARTITION BY site ORDER BY who SAMPLE BY who;
INSERT INTO visits SELECT number % 2, intDiv(number, 2) * 256 FROM numbers(512);
SELECT site AS s, count() FROM visits SAMPLE 64 WHERE s = 1 GROUP BY s;
WITH 1 AS wanted SELECT count() FROM visits SAMPLE 64 WHERE site = wanted;
SELECT count() FROM visits SAMPLE 64 WHERE site = (SELECT 1);
SELECT count() FROM visits SAMPLE 64 WHERE site IN (SELECT 1);
SELECT 7 AS site, count() FROM visits SAMPLE 64 WHERE site = 7;
SELECT count() FROM visits AS v SAMPLE 64 WHERE EXISTS (SELECT 1 FROM numbers(2) WHERE number = v.site);
SELECT count() FROM visits AS v SAMPLE 64 JOIN numbers(2) AS n ON n.number = v.site WHERE n.number IN (SELECT 1) AND v.site = 1;
-- expect:
-- 1	64
-- 64
-- 64
-- 64
-- 7	64
-- 64
-- 64

-- case forgotten_keys: an engine that combines rows kept one row; a temporary copy keeps all
CREATE TABLE a (n Int8) ENGINE = ReplacingMergeTree;
CREATE TEMPORARY TABLE a (n Int8) ENGINE = ReplacingMergeTree;
CREATE TABLE a ENGINE = CollapsingMergeTree(n) AS SELECT toInt8(1) AS n;
CREATE TABLE r (n Int8 PRIMARY KEY) ENGINE = ReplacingMergeTree;
CREATE MATERIALIZED VIEW a ENGINE = ReplacingMergeTree AS SELECT n FROM r;
CREATE TABLE a (n Int8) ENGINE = ReplacingMergeTree SETTINGS allow_suspicious_primary_key = 1;
CREATE TABLE IF NOT EXISTS a (n Int8) ENGINE = ReplacingMergeTree;
CREATE TEMPORARY TABLE staged AS r;
INSERT INTO staged VALUES (1), (1);
SELECT count() FROM staged;
-- expect:
-- error 36
-- error 36
-- error 36
-- error 36
-- 2

-- case harmless_without_keys: engines that lose nothing without a key were refused too
CREATE TABLE s (n Int8) ENGINE = SummingMergeTree;
CREATE MATERIALIZED VIEW a ENGINE = AggregatingMergeTree AS SELECT n FROM s;
CREATE TEMPORARY TABLE c (n Int8) ENGINE = CoalescingMergeTree;
INSERT INTO s VALUES (1), (2);
INSERT INTO c VALUES (1), (2);
OPTIMIZE TABLE a FINAL;
SELECT (SELECT sum(n) FROM s FINAL), (SELECT sum(n) FROM a), (SELECT sum(n) FROM c);
-- expect:
-- 3	3	3

-- case ends_of_numbers: the last number was missing, and a skipped beginning changed the numbers of rows
SET max_rows_to_read = 1000000;
SELECT count() FROM system.numbers WHERE number >= 18446744073709551614;
SELECT count() FROM numbers(18446744073709551615) WHERE number >= 18446744073709551614;
SELECT number FROM system.numbers WHERE number = rowNumberInAllBlocks() AND number > 3 LIMIT 1;
-- expect:
-- 2
-- 1
-- 4

-- case settings_of_restarts: the stop of refreshable views was ignored
SET stop_refreshable_materialized_views_on_startup = 1;
CREATE MATERIALIZED VIEW v REFRESH EVERY 1 YEAR ENGINE = MergeTree ORDER BY n AS SELECT 1 AS n;
SELECT status, (SELECT count() FROM v) FROM system.view_refreshes;
-- expect:
-- Disabled	0

-- case bounded_numbers: a condition ends the endless table
SET max_rows_to_read = 1000;
SELECT count() FROM system.numbers WHERE number < 10;
SELECT count() FROM system.numbers_mt WHERE 2.5 > number OR number IN (7, 9);
SELECT count() FROM numbers() WHERE number BETWEEN 1e12 AND 1000000000000 + 9 AND number % 2;
SELECT count() FROM (SELECT number AS n FROM system.numbers) WHERE n < -1;
SELECT number FROM system.numbers WHERE number = 18446744073709551000;
SELECT count() FROM (SELECT * FROM system.numbers LIMIT 5) WHERE number > 2;
-- expect:
-- 10
-- 5
-- 5
-- 0
-- 18446744073709551000
-- 2

-- case other_spellings: lists of columns, FORCE, and settings behind SHOW
CREATE TABLE t (k Int8, p Tuple(a Int8, b String)) ENGINE = ReplacingMergeTree ORDER BY k;
INSERT INTO t VALUES (1, (2, 'x'));
INSERT INTO t VALUES (1, (3, 'y'));
OPTIMIZE TABLE t FORCE;
SELECT p.*, p.* EXCEPT (a), COLUMNS(p, k), plus(COLUMNS(k, k)) FROM t;
SELECT `p.b` FROM (SELECT p.* FROM t);
SELECT k.* FROM t;
SHOW TABLES SETTINGS max_threads = 1;
SHOW SETTING max_block_size SETTINGS max_block_size = 7;
DESCRIBE t FORMAT TSV SETTINGS colour = 1;
-- expect:
-- 3	y	y	(3,'y')	1	2
-- y
-- error 47
-- t
-- 7
-- error 115

-- case precisions_and_origins: further arguments of toDateTime and toStartOfInterval
SELECT toDateTime(1.5, 3), toDateTime('2020-01-02 03:04:05', 0, 'Asia/Tokyo') AS t, toUInt32(t), toDateTime(1, 1, 'Asia/Tokyo');
SELECT toStartOfInterval(if(number = 1, NULL, toDateTime('2023-01-01 14:45:00')), INTERVAL 1 MINUTE, toDateTime('2023-01-01 14:35:30')) FROM numbers(2);
SELECT toStartOfInterval(toDateTime(5), INTERVAL 1 HOUR, toDateTime(6)), toStartOfInterval(toDateTime(7205), INTERVAL 1 HOUR, toDateTime(7206));
SELECT toStartOfInterval(toDateTime(5), INTERVAL 1 MONTH, toDateTime(1));
-- expect:
-- 1970-01-01 00:00:01.500	2020-01-02 03:04:05	1577901845	1970-01-01 09:00:01.0
-- 2023-01-01 14:44:30
-- \N
-- 1970-01-01 00:00:00	1970-01-01 01:00:06
-- error 48

-- case regression_of_stored_sums: a slope that may be all rounding error is NaN, and a flat line is not
SELECT finalizeAggregation(simpleLinearRegressionState(number % 10, 1.7e15 + 2 * (number % 10))).1,
  finalizeAggregation(simpleLinearRegressionState(number % 10, 500)).1 FROM numbers(300000);
-- expect:
-- nan	0

-- case name_beside_alias: a table's name qualifies its columns although it has an alias, unless the name has another meaning
CREATE TABLE t (id UInt8) ENGINE = MergeTree ORDER BY id;
INSERT INTO t VALUES (1), (2);
SELECT id FROM (SELECT t.id FROM t AS a WHERE t.id > 1 GROUP BY a.id);
SELECT t.id FROM numbers(2) AS n JOIN t AS a ON t.id = n.number;
SELECT id FROM t WHERE EXISTS (SELECT 1 FROM t AS a WHERE a.id > t.id);
SELECT t.id FROM t AS a JOIN t ON t.id = a.id + 1;
SELECT t.id FROM t AS a, t AS b;
DELETE FROM t WHERE id = (SELECT max(a.id) FROM t AS a WHERE a.id = t.id);
DELETE FROM t WHERE id IN (SELECT * FROM (SELECT a.id FROM t AS a WHERE a.id = t.id + 1));
SELECT arrayMap(a -> a + t.id, [10]), arrayMap(id -> id + t.id, [10]), arrayMap(a -> t.id, [CAST(tuple(10), 'Tuple(id UInt8)')]) FROM t AS a WHERE id = 1;
-- expect:
-- 2
-- 1
-- 1
-- 2
-- error 47
-- error 47
-- error 47
-- [11]	[11]	[1]

-- case counts_of_null_containers: a count skipped the check of an array that should be NULL
SET standard_sql = 1;
CREATE TABLE a (id INTEGER PRIMARY KEY);
CREATE TABLE b (id INTEGER PRIMARY KEY, l Array(Int32));
INSERT INTO a VALUES (1), (2), (3);
INSERT INTO b VALUES (1, [1]), (2, []);
CREATE VIEW v AS SELECT a.id, l FROM a LEFT JOIN b ON a.id = b.id;
SELECT count(n) FROM (SELECT length(l) AS n FROM v);
SELECT count(arraySum(l)) FROM a LEFT JOIN b ON a.id = b.id;
SET standard_sql = 0;
SELECT count(l) FROM v;
SELECT count(length(l)) FROM merge('^v$');
SELECT count(l) FROM (SELECT l FROM v SETTINGS max_threads = 1);
SELECT (SELECT count(l) FROM v WHERE v.id = a.id) FROM a;
SELECT count(id), countIf(id, 1), count() FROM v;
SELECT count(l) FROM v WHERE id < 3;
-- expect:
-- error 69
-- 2
-- error 69
-- error 69
-- error 69
-- error 69
-- 3	3	3
-- 2

-- case sorted_null_containers: an array that is NULL can be summed and sorted
SET standard_sql = 1;
CREATE TABLE a (id INTEGER PRIMARY KEY);
CREATE TABLE b (id INTEGER PRIMARY KEY, l Array(Int32));
INSERT INTO a VALUES (1), (2), (3);
INSERT INTO b VALUES (1, [1]), (2, []);
SELECT a.id FROM a LEFT JOIN b ON a.id = b.id WHERE arraySum(l) > 0 AND b.id IS NOT NULL;
SELECT a.id, arrayMax(x -> x + 1, l), l IS DISTINCT FROM NULL FROM a LEFT JOIN b ON a.id = b.id ORDER BY l DESC NULLS FIRST;
SELECT sum(id) FROM b GROUP BY ROLLUP(l) ORDER BY l;
-- expect:
-- 1
-- 3	\N	false
-- 1	2	true
-- 2	0	true
-- 2
-- 1
-- 3
