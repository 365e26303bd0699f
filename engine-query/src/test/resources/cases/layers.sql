-- case layers_filter_reaches_the_key: a condition around a subquery, a WITH, a UNION or a view uses the primary key
CREATE TABLE rides (id UInt32, km UInt32) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 2;
INSERT INTO rides SELECT number, number * 5 FROM numbers(20);
CREATE VIEW latest AS SELECT * FROM (SELECT id, km, row_number() OVER (PARTITION BY id ORDER BY km DESC) AS n FROM rides) WHERE n = 1;
SET force_primary_key = 1;
SELECT km FROM (SELECT id, km FROM rides) WHERE id = 4;
WITH totals AS (SELECT id, sum(km) AS km FROM rides GROUP BY id) SELECT km FROM totals WHERE id = 5;
SELECT km FROM (SELECT id, km FROM rides UNION ALL SELECT id, km + 1 FROM rides) WHERE id = 6 ORDER BY km;
SELECT km FROM (SELECT DISTINCT id, km FROM rides) WHERE id = 7;
SELECT km FROM latest WHERE id = 8;
SELECT id, sum(km) FROM rides GROUP BY id HAVING id = 9;
SELECT b.km FROM rides AS a LEFT JOIN (SELECT id, max(km) AS km FROM rides GROUP BY id) AS b ON a.id = b.id WHERE a.id = 10;
-- expect:
-- 20
-- 25
-- 30
-- 31
-- 35
-- 40
-- 9	45
-- 50

-- case layers_keep_their_meaning: a condition stays above LIMIT, totals, subtotals, other windows and numbered rows
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t SELECT number FROM numbers(6);
SELECT count() FROM (SELECT k FROM t ORDER BY k LIMIT 3) WHERE k > 1;
SELECT c FROM (SELECT k, count() AS c FROM t GROUP BY k WITH ROLLUP) WHERE k = 0 ORDER BY c;
SELECT c FROM (SELECT k, count() OVER () AS c FROM t) WHERE k = 2;
SELECT n FROM (SELECT k, rowNumberInAllBlocks() AS n FROM t) WHERE k = 4;
SELECT k FROM (SELECT k FROM t WHERE rowNumberInAllBlocks() < 3) WHERE k > 1;
SELECT c FROM (SELECT count() AS c FROM t) WHERE 0;
SELECT c FROM (SELECT k, count() AS c FROM t GROUP BY k WITH TOTALS) WHERE k = 1;
-- expect:
-- 1
-- 1
-- 6
-- 6
-- 4
-- 2
-- 1
--
-- 6

-- case layers_draw_once: a random column has one value for the condition and for the result
SELECT count() > 0, min(r) >= 2147483648, countIf(r != again) FROM (SELECT r, r AS again FROM (SELECT rand() AS r FROM numbers(200)) WHERE r >= 2147483648);
SELECT countIf(r = rand()) < 100 FROM (SELECT rand() AS r FROM numbers(200));
-- expect:
-- 1	1	0
-- 1

-- case layers_condition_sees_no_dropped_row: a condition that can fail still skips granules behind a join
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 1;
INSERT INTO t SELECT number FROM numbers(6);
SELECT k FROM (SELECT k FROM t INNER JOIN (SELECT 3 AS id) AS u ON k = id) WHERE intDiv(6, k) = 2;
SELECT k FROM (SELECT k FROM t GROUP BY k HAVING max(k) > 2) WHERE 6 % k = 0;
SELECT k FROM (SELECT k FROM t INNER JOIN (SELECT 3 AS id) AS u ON k = id + 0) WHERE toUInt16(k) = 3 SETTINGS max_rows_to_read = 3;
SELECT count() FROM (SELECT k, 0 AS zero FROM t WHERE k > 9 OR k % 9 = 8) WHERE intDiv(1, zero) = 1;
SELECT n FROM (SELECT * FROM (SELECT nullIf(k, 4) AS n FROM t GROUP BY n WITH ROLLUP) WHERE n IS NOT NULL AND n < 3 AND if(n = 0, NULL, 1)) WHERE 5 % n = 1;
-- expect:
-- 3
-- 3
-- 3
-- 0
-- 2

-- case layers_top_of_partitions: the first rows of partitions are those of the whole window, in any order of the input and with little memory
CREATE TABLE t (id UInt32, p UInt32, v Nullable(Int32), s String) ENGINE = MergeTree ORDER BY id;
INSERT INTO t SELECT number, cityHash64(number) % 30000, nullIf(cityHash64(number, 1) % 50, 7), concat('a long prefix ', toString(number % 11)) FROM numbers(200000);
CREATE VIEW firsts AS SELECT count(), sum(cityHash64(id, n)) FROM (
  SELECT id, row_number() OVER (PARTITION BY p ORDER BY id DESC) AS n FROM t QUALIFY n = 1
  UNION ALL SELECT id, rank() OVER (PARTITION BY p % 100 ORDER BY v NULLS FIRST) AS n FROM t QUALIFY n <= 40
  UNION ALL SELECT id, dense_rank() OVER (PARTITION BY p, s ORDER BY v DESC) AS n FROM t QUALIFY 3 > n
  UNION ALL SELECT id, row_number() OVER (ORDER BY s, id) AS n FROM t QUALIFY n = 5);
CREATE TABLE answers ENGINE = Memory AS SELECT * FROM firsts SETTINGS query_plan_enable_optimizations = 0;
INSERT INTO answers SELECT * FROM firsts;
INSERT INTO answers SELECT * FROM firsts SETTINGS max_bytes_before_external_sort = 2000000, max_block_size = 1000;
SELECT count(), uniqExact(*) FROM answers;
SELECT count() FROM (EXPLAIN SELECT * FROM firsts) WHERE explain LIKE '%Top rows of each partition%';
-- expect:
-- 3	1
-- 4

-- case layers_join_keys_choose_granules: the keys of the held side skip granules of the other, as a list, a set and bounds
CREATE TABLE facts (id UInt32, tag String, INDEX tags tag TYPE bloom_filter GRANULARITY 1) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 100;
INSERT INTO facts SELECT number, toString(intDiv(number, 100)) FROM numbers(400000);
CREATE TABLE chosen (k Nullable(Int64)) ENGINE = Memory;
INSERT INTO chosen VALUES (7), (NULL), (-1), (250000), (7);
SET max_rows_to_read = 12000;
SELECT count(), sum(id) FROM facts JOIN chosen ON id = k;
SELECT sum(n) FROM (SELECT id, count() AS n FROM facts GROUP BY id) AS g LEFT SEMI JOIN chosen ON id = k;
SELECT count(), sum(id) FROM facts RIGHT JOIN chosen ON id = k;
SELECT count() FROM facts JOIN (SELECT '12' AS name) AS names ON tag = name;
SELECT count() FROM facts JOIN (SELECT toUInt32(number * 2) AS k FROM numbers(1000)) AS many ON id = k;
SELECT count() FROM facts JOIN (SELECT k FROM chosen WHERE k IS NULL) AS nothing ON id = k;
SELECT count() FROM facts LEFT ANTI JOIN chosen ON id = k;
SELECT count() FROM facts JOIN chosen ON id = k SETTINGS enable_join_runtime_filters = 0;
SELECT count() FROM facts JOIN (SELECT toUInt32(number + 1000) AS k FROM numbers(70000)) AS most ON id = k SETTINGS max_rows_to_read = 150000;
-- expect:
-- 3	250014
-- 2
-- 5	250014
-- 100
-- 1000
-- 0
-- error 158
-- error 158
-- 70000

-- case layers_groups_are_computed_once: an aggregation that is used twice reads its table once, also with other columns, beside a join's filter and on disk
CREATE TABLE t (k UInt32, v UInt32) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 100;
INSERT INTO t SELECT intDiv(number, 2), number FROM numbers(200000);
SET max_rows_to_read = 300000;
WITH g AS (SELECT k, sum(v) AS s, toString(max(v)) AS m FROM t GROUP BY k) SELECT k, m FROM g CROSS JOIN (SELECT max(s) AS most FROM g) AS best WHERE s = most;
WITH g AS (SELECT k, sum(v) AS s FROM t GROUP BY k) SELECT sum(s) FROM g JOIN (SELECT toUInt32(5) AS id) AS one ON k = id UNION ALL SELECT sum(s) FROM g;
WITH g AS (SELECT k, sum(v) AS s FROM t GROUP BY k) SELECT count(), sum(a.s + b.s) FROM g AS a JOIN g AS b ON a.k = b.k SETTINGS max_bytes_before_external_group_by = 300000;
WITH g AS (SELECT k, sum(rand()) AS s FROM t GROUP BY k) SELECT countIf(a.s = b.s) < 100 FROM g AS a JOIN g AS b ON a.k = b.k SETTINGS max_rows_to_read = 0;
WITH g AS (SELECT k, sum(v) AS s FROM t GROUP BY k) SELECT sum(a.s) FROM g AS a JOIN g AS b ON a.k = b.k SETTINGS query_plan_enable_optimizations = 0;
-- expect:
-- 99999	199999
-- 21
-- 19999900000
-- 100000	39999800000
-- 1
-- error 158

-- case layers_float_as_condition: a float is a truth value, also when it is taken out of an AND
CREATE TABLE t (k UInt8, f Nullable(Float64)) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 0), (2, 0.5), (3, NULL), (4, -0.0), (5, nan);
SELECT k FROM t GROUP BY k, f HAVING f AND count() > 0 ORDER BY k;
SELECT count() FROM (SELECT k, f FROM t LIMIT 1 BY k) WHERE f AND k > 0;
SELECT count() FROM t INNER JOIN (SELECT 2 AS id) AS u ON k = id WHERE f AND id > 0;
SELECT count() FROM t WHERE f;
-- expect:
-- 2
-- 5
-- 2
-- 1
-- 2

-- case layers_comparison_shows_no_hidden_value: a comparison that converts its column stays outside a view with rights of its own
CREATE TABLE pay (owner String, amount Decimal32(2), days Array(String)) ENGINE = MergeTree ORDER BY owner;
INSERT INTO pay VALUES ('ann', 1, ['2020-01-01']), ('bob', 9999999, ['secret']);
CREATE VIEW own SQL SECURITY NONE AS SELECT amount, days FROM pay GROUP BY amount, days HAVING max(owner) = 'ann';
SELECT amount FROM own WHERE amount > toDecimal32(0.5, 5);
SELECT amount FROM own WHERE has(days, toDate('2020-01-01'));
-- expect:
-- 1
-- 1

-- case layers_join_key_sees_no_dropped_null: the keys of a join test no row that the key's CAST fails for
CREATE TABLE t (k UInt32, n Nullable(Int32)) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 2;
INSERT INTO t SELECT number, if(number < 2, NULL, number) FROM numbers(100);
SELECT a.id FROM (SELECT CAST(n, 'UInt32') AS id FROM t GROUP BY n HAVING count() = 1) AS a INNER JOIN (SELECT k FROM t WHERE k = 7) AS b ON a.id = b.k;
-- expect:
-- 7

-- case layers_union_keeps_element_names: tuples with the same names keep them in their common type
SELECT x.a FROM (SELECT CAST((1, 'p'), 'Tuple(a UInt8, b String)') AS x UNION ALL SELECT CAST((300, 'q'), 'Tuple(a UInt16, b String)')) WHERE x.b = 'q';
SELECT toTypeName([CAST(tuple(1), 'Tuple(a UInt8)'), CAST(tuple(1), 'Tuple(b UInt16)')]);
-- expect:
-- 300
-- Array(Tuple(UInt16))

-- case layers_settings_limit_a_subquery: limit and offset in the SETTINGS of a subquery apply to it, and those of the statement do not
SELECT count() FROM (SELECT * FROM numbers(10) SETTINGS limit = 3, offset = 8);
SELECT count() FROM (SELECT * FROM numbers(10) LIMIT 5 SETTINGS offset = 1) WHERE number < 3;
SELECT count() FROM (SELECT * FROM (SELECT * FROM numbers(10)) SETTINGS offset = 1);
SELECT count() FROM (SELECT * FROM numbers(10) SETTINGS max_threads = 1) SETTINGS limit = 3;
SELECT count() FROM numbers(10) WHERE number IN (SELECT * FROM numbers(10) SETTINGS limit = 3);
SELECT count() FROM (SELECT * FROM numbers(10) UNION ALL SELECT * FROM numbers(10) SETTINGS limit = 3);
SELECT 6 UNION ALL (SELECT 7 UNION ALL WITH 8 AS b SELECT b SETTINGS offset = 1);
-- expect:
-- 2
-- 2
-- 9
-- 10
-- 3
-- 13
-- 7
-- 8

-- case layers_constants_stay_constants: a constant of a subquery can stand where a function needs one
CREATE TABLE t (k UInt32, d Date) ENGINE = MergeTree ORDER BY k;
INSERT INTO t SELECT number, toDate('2020-01-01') + number % 3 FROM numbers(5);
SELECT k FROM (SELECT k, d, '2020-01-01' AS c FROM t) WHERE d = c ORDER BY k;
SELECT k FROM (SELECT k, 2 AS c FROM t) WHERE k IN (c, 4) ORDER BY k;
WITH w AS (SELECT k, [1, 2] AS c FROM t) SELECT k FROM w WHERE k IN c ORDER BY k;
SELECT countIf(d = e) FROM (SELECT d, concat(c, '-02') AS e FROM (SELECT d, '2020-01' AS c FROM t GROUP BY d ORDER BY d LIMIT 2));
SELECT countIf(d = c) FROM (SELECT d, '2020-01-01' AS c FROM t UNION ALL SELECT d, '2020-01-01' FROM t);
SELECT sum(r) FROM (SELECT *, row_number() OVER (ORDER BY k) AS r FROM (SELECT k, d, '2020-01-01' AS c FROM t)) WHERE d = c;
SELECT countIf(arrayExists(x -> x = c, [d])) FROM (SELECT d, (SELECT '2020-01-03') AS c FROM t);
SELECT c + 1, count() FROM (SELECT k, 2 AS c FROM t) GROUP BY c WITH ROLLUP ORDER BY 1;
SELECT countIf(d = c) FROM (SELECT d, '2020-01-01' AS c FROM t UNION ALL SELECT d, '2020-01-02' FROM t);
SELECT countIf(d = c) FROM (SELECT d, materialize('2020-01-01') AS c FROM t);
SELECT countIf(d = c) FROM (SELECT d, toString(d) AS c, '2020-01-01' AS e FROM t);
SELECT b.k FROM t AS b LEFT JOIN (SELECT k, '2020-01-01' AS c FROM t WHERE k < 2) AS a ON a.k = b.k WHERE b.d = c;
-- expect:
-- 0
-- 3
-- 2
-- 4
-- 1
-- 2
-- 1
-- 4
-- 5
-- 1
-- 1	5
-- 3	5
-- error 386
-- error 386
-- error 386
-- error 386

-- case layers_groups_shared_with_subqueries: an aggregation of WITH reads its table once for FROM, scalar subqueries and IN
CREATE TABLE t (k UInt32, v UInt32) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 100;
INSERT INTO t SELECT intDiv(number, 2), number FROM numbers(40000);
SET max_rows_to_read = 60000;
WITH g AS (SELECT k, sum(v) AS s, toString(max(v)) AS m FROM t GROUP BY k) SELECT k, m FROM g WHERE s = (SELECT max(s) FROM g);
WITH g AS (SELECT k, sum(v) AS s, max(v) AS m FROM t GROUP BY k) SELECT (SELECT min(s) FROM g), (SELECT max(m) FROM g), EXISTS (SELECT 1 FROM g WHERE s = 2);
WITH g AS (SELECT k, sum(v) AS s FROM t GROUP BY k) SELECT count() FROM g WHERE s IN (SELECT s + 4 FROM g) SETTINGS max_bytes_before_external_group_by = 100000;
WITH g AS (SELECT sum(v) AS s FROM t GROUP BY k), h AS (SELECT s + 1 AS n FROM g) SELECT countIf(n IN h) FROM (SELECT n FROM h WHERE n > (SELECT avg(n) FROM h));
WITH g AS (SELECT k, sum(v) AS s FROM t GROUP BY k), (SELECT max(s) FROM g) AS most SELECT k FROM g WHERE s = most UNION ALL SELECT k FROM g WHERE s >= most;
-- A condition on the key costs less than all groups.
WITH g AS (SELECT k, sum(v) AS s FROM t GROUP BY k) SELECT (SELECT s FROM g WHERE k = 5), s FROM g WHERE k = 6 SETTINGS max_rows_to_read = 1000;
-- An aggregate that the subquery does not use may fail for rows that no other use sees.
WITH g AS (SELECT k, count() AS n, sum(intDiv(12, k)) AS s FROM t GROUP BY k) SELECT s, (SELECT max(n) FROM g) FROM g WHERE k = 3 SETTINGS max_rows_to_read = 0;
WITH RECURSIVE r AS (SELECT 0 AS k UNION ALL SELECT k + 1 FROM r WHERE k < 3), g AS (SELECT k, count() AS n, sum(intDiv(12, k)) AS s FROM r GROUP BY k) SELECT s, (SELECT sum(n) FROM g) FROM g WHERE k = 3;
CREATE TABLE m AS t ENGINE = Merge(currentDatabase(), '^t$');
WITH g AS (SELECT k, sum(v) AS s, count() AS n FROM m GROUP BY k) SELECT k, n FROM g WHERE s = (SELECT max(s) FROM g);
WITH g AS (SELECT k, sum(rand()) AS s FROM t GROUP BY k) SELECT countIf(s IN (SELECT s FROM g)) < 100 FROM g SETTINGS max_rows_to_read = 0;
WITH g AS (SELECT k, sum(v) AS s FROM t GROUP BY k) SELECT k FROM g WHERE s = (SELECT max(s) FROM g) SETTINGS query_plan_enable_optimizations = 0;
-- expect:
-- 19999	39999
-- 1	39999	0
-- 19999
-- 10000
-- 19999
-- 19999
-- 21	25
-- 8	2
-- 4	4
-- 19999	2
-- 1
-- error 158

-- case layers_equal_scalars_run_once: equal scalar subqueries of a statement have one value, unless their names mean other things
SELECT a = (SELECT rand64()) FROM (SELECT (SELECT rand64()) AS a);
SELECT uniqExact(a) FROM (SELECT (SELECT rand64()) AS a UNION ALL SELECT (SELECT rand64()));
WITH c AS (SELECT (SELECT rand64()) AS r) SELECT a.r = b.r FROM c AS a, c AS b;
WITH c AS (SELECT max(rand64()) AS r FROM numbers(3)) SELECT r = (SELECT r FROM c), (SELECT r FROM c) = (SELECT r + 0 FROM c) FROM c;
SELECT * FROM (WITH 1 AS x SELECT (SELECT x) AS a) AS p, (WITH 2 AS x SELECT (SELECT x) AS b) AS q;
SELECT * FROM (SELECT 1 AS x, (SELECT x + 1) AS a) AS p, (SELECT 2 AS x, (SELECT x + 1) AS b) AS q;
SELECT * FROM (WITH c AS (SELECT 1) SELECT (SELECT * FROM c) AS a) AS p, (WITH c AS (SELECT 2) SELECT (SELECT * FROM c) AS b) AS q;
-- expect:
-- 1
-- 1
-- 1
-- 0	0
-- 1	2
-- 1	2	2	3
-- 1	2

-- case merge_members_are_nodes: conditions, top-N, the keys of a join and counts reach the tables of a Merge table
CREATE TABLE log_a (k UInt32, s String) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 4;
CREATE TABLE log_b (k UInt16) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 4;
INSERT INTO log_a SELECT number, toString(number) FROM numbers(100);
INSERT INTO log_b SELECT number FROM numbers(100);
CREATE TABLE logs AS log_a ENGINE = Merge(currentDatabase(), '^log_');
SELECT _table, s FROM (SELECT _table, * FROM logs) WHERE k = 7 ORDER BY 1 SETTINGS force_primary_key = 1;
SELECT count() FROM logs JOIN (SELECT toUInt32(9) AS id) AS r ON k = id SETTINGS max_rows_to_read = 20;
SELECT count() FROM (EXPLAIN SELECT s FROM logs ORDER BY k LIMIT 3) WHERE explain LIKE '%Read type: InOrder%' OR explain LIKE '%Lazily read%';
SELECT k, _table FROM logs ORDER BY k DESC, _table LIMIT 3;
SELECT count() FROM (EXPLAIN SELECT count() FROM logs WHERE _table = 'log_b') WHERE explain LIKE '%trivial count%';
SELECT count() FROM (SELECT _table AS name FROM logs) WHERE match(name, 'b$') SETTINGS max_rows_to_read = 100;
SELECT count(), max(k) FROM logs WHERE _table = 'none';
SELECT count() FROM (SELECT k, _table AS name FROM logs WHERE s = '1') WHERE name = 'none';
SELECT count() FROM logs WHERE s != '' AND toUInt8(s) < 10;
SELECT count() FROM logs WHERE k > 100 AND toUInt8(_table) = 1;
-- expect:
-- log_a	7
-- log_b	
-- 2
-- 2
-- 99	log_a
-- 99	log_b
-- 98	log_a
-- 1
-- 100
-- 0	0
-- 0
-- 10
-- 0

-- case search_in_each_operand: a search has the index of each table, with and without the rules
CREATE TABLE doc_a (k UInt8, m Map(String, String), INDEX i m['t'] TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(m['t']))) ENGINE = MergeTree ORDER BY k;
CREATE TABLE doc_b (k UInt8, m Map(String, String)) ENGINE = MergeTree ORDER BY k;
INSERT INTO doc_a VALUES (1, {'t': 'a Needle'}), (2, {'t': 'hay'});
INSERT INTO doc_b VALUES (3, {'t': 'a Needle'}), (4, {'t': 'NEEDLE'});
CREATE VIEW docs AS SELECT * FROM doc_a UNION ALL SELECT * FROM doc_b;
SELECT arraySort(groupArray(k)) FROM docs WHERE k > 0 AND hasToken(m['t'], 'NEEDLE');
SELECT arraySort(groupArray(k)) FROM merge('^doc_') WHERE rand() >= 0 AND hasToken(m['t'], 'NEEDLE');
SELECT arraySort(groupArray(k)) FROM (SELECT * FROM docs LIMIT 9) WHERE hasToken(m['t'], 'NEEDLE');
SET query_plan_enable_optimizations = 0;
SELECT arraySort(groupArray(k)) FROM docs WHERE k > 0 AND hasToken(m['t'], 'NEEDLE');
SELECT arraySort(groupArray(k)) FROM merge('^doc_') WHERE rand() >= 0 AND hasToken(m['t'], 'NEEDLE');
SELECT arraySort(groupArray(k)) FROM (SELECT * FROM docs LIMIT 9) WHERE hasToken(m['t'], 'NEEDLE');
-- expect:
-- [1,4]
-- [1,4]
-- [4]
-- [1,4]
-- [1,4]
-- [4]
