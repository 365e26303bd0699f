-- case bool_under_null: the value that lies under a NULL shows nowhere
SET allow_suspicious_low_cardinality_types = 1;
CREATE TABLE t (b Nullable(Bool), l LowCardinality(Nullable(Bool)), n UInt64, INDEX i b TYPE bloom_filter GRANULARITY 1) ENGINE = SummingMergeTree(n) ORDER BY b SETTINGS allow_nullable_key = 1;
CREATE TABLE m ENGINE = Memory AS SELECT if(number < 4, NULL, toBool(number % 2)) AS b FROM numbers(6);
INSERT INTO t SELECT b, b, 1 FROM m;
INSERT INTO t SELECT if(number < 4, NULL, toBool(1 - number % 2)) AS b, b, 1 FROM numbers(6);
OPTIMIZE TABLE t FINAL;
SELECT * FROM t ORDER BY b;
SELECT sum(n) FROM t WHERE b;
SELECT countIf(b), sum(b), uniqExact(tuple(b)), count(b) FROM m;
SELECT b, count() FROM m GROUP BY b ORDER BY b;
-- expect:
-- false	false	2
-- true	true	2
-- \N	\N	8
-- 2
-- 1	1	3	2
-- false	1
-- true	1
-- \N	4
