-- An expression that is written once has one value for a row.

-- case random_update: all columns change in the same rows
CREATE TABLE t (k UInt32, x UInt8, y UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE w (k UInt32, x UInt8, y UInt8) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t (k) SELECT number FROM numbers(200);
INSERT INTO w SELECT * FROM t;
ALTER TABLE t UPDATE x = 1, y = 1 WHERE rand() % 2 = 0 SETTINGS mutations_sync = 2;
ALTER TABLE w UPDATE x = 1, y = 1 WHERE nullIf(rand(k) % 2, 1) = 0 AND k > 9 SETTINGS mutations_sync = 2;
SELECT countIf(x != y), uniqExact(x) FROM t;
SELECT countIf(x != y), uniqExact(x), sumIf(x, k <= 9) FROM w;
-- expect:
-- 0	2
-- 0	2	0

-- case random_share: a row passes a mutation's condition once, so half of the rows do
CREATE TABLE t (k UInt32, x UInt8) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 1;
INSERT INTO t (k) SELECT number FROM numbers(1000);
ALTER TABLE t UPDATE x = 1 WHERE rand() % 2 = 0 SETTINGS mutations_sync = 2;
SELECT sum(x) BETWEEN 370 AND 630 FROM t;
ALTER TABLE t DELETE WHERE (k > 0 OR rand() % 2 = 2) AND intDiv(1000, k) > 0 SETTINGS mutations_sync = 2;
SELECT count() FROM t;
-- expect:
-- 1
-- 1

-- case random_in_guarded_branch: a branch that fails for other rows sees the same draws
SELECT countIf(if((rand(number) % 10 AS z) < 5 AND (number % 3 AS g) > 0, intDiv(z * g, g), 0) >= 5) FROM numbers(300);
SELECT countIf(x != y AND g > 0) FROM (SELECT number % 3 AS g, if(g > 0, intDiv(0, g) + x, 0) AS y, rand(number) AS x FROM numbers(300));
SELECT countIf(x != y AND g > 0) FROM (SELECT number % 3 AS g, arrayShuffle([g, 7, 8])[1] AS x, if(g > 0, intDiv(x * g, g), 0) AS y FROM numbers(300));
SELECT countIf(if(number > 0, rand(intDiv(1, number)) + 1, 0) > 0) FROM numbers(3);
-- expect:
-- 0
-- 0
-- 0
-- 2

-- case random_in_array_join: a value is the same inside and outside arrayJoin
SELECT countIf(x != y) FROM (SELECT rand() AS x, arrayJoin([x]) AS y FROM numbers(50));
SELECT countIf((rand() AS x) != arrayJoin([x])) FROM numbers(50);
SELECT count() FROM numbers(50) WHERE (rand() AS x) != arrayJoin([x]);
-- expect:
-- 0
-- 0
-- 0
