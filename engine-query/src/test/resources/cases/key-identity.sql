-- case projection_key_named_like_a_column: the key has the type of its expression
CREATE TABLE t (a UInt32, `plus(a, 1)` UInt8, PROJECTION p (SELECT a + 1, count() GROUP BY a + 1)) ENGINE = MergeTree ORDER BY ();
INSERT INTO t SELECT number % 2 + 300, 7 FROM numbers(100);
SELECT count() FROM t WHERE a + 1 = 301 SETTINGS force_optimize_projection = 1;
-- expect:
-- 50

-- case columns_named_like_keys: neither a key nor a summary of parts stands for them
CREATE TABLE t (a UInt32, `plus(a, 1)` UInt64, `count()` UInt8 ALIAS 3) ENGINE = MergeTree PARTITION BY a + 1 ORDER BY a + 1;
INSERT INTO t VALUES (1, 5), (1, 5), (4, 2);
SELECT (SELECT count(a) FROM t WHERE `plus(a, 1)` = 5), (SELECT count(a) FROM t WHERE a + 1 = 5), (SELECT count(a) FROM t WHERE `count()` = 3);
-- expect:
-- 2	1	3

-- case key_with_a_lambda: it is found however the body is spelled
CREATE TABLE t (a Array(UInt8)) ENGINE = MergeTree ORDER BY arraySum(x -> (x + 1), a);
INSERT INTO t VALUES ([1]), ([1, 2]);
SELECT a FROM t WHERE arraySum(x -> plus(x, 1), a) = 5 SETTINGS force_primary_key = 1;
-- expect:
-- [1,2]

-- case final_with_two_zeros: a condition that tells them apart finds no replaced row
CREATE TABLE t (k Float64, v UInt8) ENGINE = ReplacingMergeTree PARTITION BY toString(k) ORDER BY k;
INSERT INTO t VALUES (0, 1);
INSERT INTO t VALUES (-0., 2);
SELECT (SELECT count() FROM t FINAL), (SELECT count() FROM t FINAL WHERE toString(k) = '0') + (SELECT count() FROM t FINAL WHERE toString(k) = '-0');
-- expect:
-- 1	1

-- case final_sums_no_virtual_column: selecting one brings no cancelled row back
CREATE TABLE t (k UInt8, v Int32) ENGINE = SummingMergeTree ORDER BY k;
SYSTEM STOP MERGES t;
INSERT INTO t VALUES (0, 1), (1, 1), (2, 1);
INSERT INTO t VALUES (0, 1), (1, -1), (2, 1);
SELECT k, v, _part_offset, _sample_factor FROM t FINAL ORDER BY k;
-- expect:
-- 0	2	0	1
-- 2	2	2	1
