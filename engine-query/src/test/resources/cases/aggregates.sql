-- case top_k: the most frequent values, also from stored states
CREATE TABLE plays (song String, seconds UInt32) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO plays VALUES ('a', 1), ('a', 1), ('a', 1), ('b', 5), ('b', 5), ('c', 60);
SELECT topK(2)(song), topKWeighted(1)(song, seconds) FROM plays;
CREATE TABLE charts (best AggregateFunction(topK(2), String)) ENGINE = AggregatingMergeTree ORDER BY tuple();
INSERT INTO charts SELECT topKState(2)(song) FROM plays;
SELECT topKMerge(2)(best) FROM charts;
-- expect:
-- ['a','b']	['c']
-- ['a','b']

-- case funnels: chains of events
CREATE TABLE steps (who UInt8, at DateTime, what String) ENGINE = MergeTree ORDER BY (who, at);
INSERT INTO steps VALUES (1, 100, 'view'), (1, 130, 'buy'), (2, 100, 'view'), (2, 900, 'buy'), (3, 100, 'buy');
SELECT who, windowFunnel(60)(at, what = 'view', what = 'buy'), retention(what = 'view', what = 'buy') FROM steps GROUP BY who ORDER BY who;
SELECT sequenceMatch('(?1)(?2)')(at, what = 'view', what = 'buy'), sequenceCount('(?1)(?2)')(at, what = 'view', what = 'buy') FROM steps GROUP BY who ORDER BY who;
-- expect:
-- 1	2	[1,1]
-- 2	1	[1,1]
-- 3	0	[0,0]
-- 1	1
-- 1	1
-- 0	0

-- case combinators: OrNull, OrDefault, ForEach, ArgMax and Resample
SELECT maxOrNull(number), avgOrDefault(number) FROM numbers(0);
SELECT sumForEach([number, 1]) FROM numbers(4);
SELECT sumArgMax(number, number % 2), countResample(0, 4, 2)(number) FROM numbers(4);
-- expect:
-- \N	0
-- [6,4]
-- 4	[2,2]

-- case everyday_aggregates: weighted means, joined texts, smallest values and timings
CREATE TABLE fills (price UInt8, amount UInt8, venue String) ENGINE = MergeTree ORDER BY price;
INSERT INTO fills VALUES (10, 3, 'x'), (20, 1, 'y');
SELECT avgWeighted(price, amount) FROM fills;
SELECT groupConcat('/')(venue) FROM fills;
SELECT groupArraySorted(1)(price), quantileTiming(0.9)(price) FROM fills;
-- expect:
-- 12.5
-- x/y
-- [10]	20

-- case aggregates_of_many_rows: states are merged across blocks and threads
CREATE TABLE t ENGINE = MergeTree ORDER BY n AS SELECT number AS n, if(n % 3 = 0, n % 4, n) AS v FROM numbers(600000);
SELECT arraySort(topK(4)(v)), groupArraySorted(3)(600000 - n), sumArgMax(n, intDiv(n, 250000)), sumForEach([n, 1]) FROM t;
SELECT quantilesTiming(0.01, 0.02, 0.5)(n), sequenceMatch('(?1).*(?2).*(?1)')(n, n = 5, n > 9) FROM t;
SELECT count(), sum(arraySum(s)), max(m) FROM (SELECT groupArraySorted(2)(n) AS s, minOrNullIf(n, v < 4) AS m FROM t GROUP BY n % 90000);
SELECT arrayReduce('argMax', [1, 2], [3]);
SELECT mapFilter(x -> x.1 = 1, map(1, 2, 3, 4)), mapApply(x -> (x.2, x.1), map(1, 2));
-- expect:
-- [0,1,2,3]	[1,2,3]	54999950000	[179999700000,600000]
-- [5982,11987,30000]	0
-- 90000	16199910000	89997
-- error 190
-- {1:2}	{2:1}

-- case simple_aggregates_that_respect_nulls: a merge keeps the first or last value, also if it is NULL
CREATE TABLE t (k UInt8, first SimpleAggregateFunction(any_respect_nulls, Nullable(String)), last SimpleAggregateFunction(anyLast_respect_nulls, Nullable(Int32)), plain SimpleAggregateFunction(anyLast_respect_nulls, Int32)) ENGINE = AggregatingMergeTree ORDER BY k;
INSERT INTO t VALUES (1, NULL, 1, 1), (2, 'a', NULL, 2), (3, 'c', 3, 3), (3, NULL, NULL, 4);
INSERT INTO t VALUES (1, 'b', NULL, 5), (2, NULL, 2, 6);
SELECT * FROM t FINAL ORDER BY k;
OPTIMIZE TABLE t FINAL;
SELECT * FROM t ORDER BY k;
-- expect:
-- 1	\N	\N	5
-- 2	a	2	6
-- 3	c	\N	4
-- 1	\N	\N	5
-- 2	a	2	6
-- 3	c	\N	4

-- case digest_divides_as_double: a t-digest interpolates to the last digit as ClickHouse does
SELECT quantileTDigestMerge(s) FROM (SELECT number % 3 AS g, quantileTDigestState(toInt8(number)) AS s FROM numbers(30000) GROUP BY g ORDER BY g LIMIT 9);
-- expect:
-- -0.29887825

-- case timing_weights_are_unsigned: a weight beyond Int64 counts in full
SELECT medianTimingWeighted(5, 18446744073709551615), medianTimingWeighted(5, toUInt64(9223372036854775808));
-- expect:
-- 5	5

-- case funnel_keeps_an_earlier_chain: a step at the time of the next one does not hide its earlier occurrence
SELECT windowFunnel(9, 'strict_increase')(t, e = 1, e = 2), windowFunnel(3, 'strict_increase')(t, e = 1, e = 2) FROM values('t UInt32, e UInt8', (1, 1), (5, 1), (5, 1), (5, 2));
-- expect:
-- 2	1
