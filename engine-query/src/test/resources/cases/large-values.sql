-- case avg_beyond_64_bits: an average does not wrap where the sum does
CREATE TABLE t (k UInt8, u UInt64, i Int64) ORDER BY k;
INSERT INTO t SELECT number, 4611686018427387904, -4611686018427387904 FROM numbers(40);
SELECT log2(avg(u)), log2(-avg(i)), sum(u), log2(avgIf(u, k > 2)), log2(avg(toNullable(u))), avg(if(k < 20, i, -i)) FROM t;
SELECT DISTINCT log2(avg(u)), log2(-avg(i)) FROM t GROUP BY ROLLUP(k % 3);
SELECT DISTINCT log2(avg(u) OVER (ORDER BY k ROWS 15 PRECEDING)) FROM t;
SELECT log2(avgMerge(s)) FROM (SELECT avgState(u) AS s FROM t GROUP BY k);
-- expect:
-- 62	62	0	62	62	0
-- 62	62
-- 62
-- 62

-- case bitmap_count_beyond_its_type: groupBitmap has the type of its argument, and refuses a count that does not fit
SELECT groupBitmap(toUInt8(number)) FROM numbers(255);
SELECT groupBitmap(toUInt8(number)) FROM numbers(256);
SELECT groupBitmap(toInt8(number)) FROM numbers(128);
SELECT bitmapCardinality(groupBitmapState(toUInt8(number))) FROM numbers(256);
-- expect:
-- 255
-- error 321
-- error 321
-- 256

-- case search_does_not_round: a float is found only among the integers that equal it
SELECT has(a, f), indexOf(a, f), hasAny([f], a), has([f], a[1]), has([f], a[1] - 1) FROM (SELECT materialize([9007199254740993]) AS a, materialize(9007199254740992.) AS f);
-- expect:
-- 0	0	0	0	1

-- case ttl_by_seconds: a time after 2106 does not expire because its seconds wrap
CREATE TABLE t (at DateTime64(3), a UInt8 TTL fromUnixTimestamp(toUnixTimestamp(at) + 60)) ORDER BY at TTL toDateTime(toUnixTimestamp(at)) + INTERVAL 1 DAY;
INSERT INTO t VALUES ('2110-01-01 00:00:00', 1), ('1980-01-01 00:00:00', 2);
OPTIMIZE TABLE t FINAL;
SELECT toYear(at), a FROM t;
-- expect:
-- 2110	1

-- case avg_beside_a_projection: a projection answers an average only if its sums cannot have wrapped
CREATE TABLE t (k UInt8, i Int64, small Int64, PROJECTION p (SELECT k, avg(i), avg(small) GROUP BY k)) ORDER BY ();
INSERT INTO t SELECT 1, -4611686018427387904, 7 FROM numbers(40);
SELECT log2(-avg(i)) FROM t GROUP BY k;
SELECT avg(small) FROM t GROUP BY k SETTINGS max_rows_to_read = 5;
-- expect:
-- 62
-- 7

-- case avg_of_wide_values: an average does not wrap in 128 or 256 bits either
CREATE TABLE t (k UInt8, i Int128, u UInt256, PROJECTION p (SELECT k, avg(i) GROUP BY k)) ORDER BY ();
INSERT INTO t SELECT number % 2, -bitShiftLeft(toInt128(1), 126), bitShiftLeft(toUInt256(1), 255) FROM numbers(40);
SELECT log2(-avg(i)), log2(avg(u)), log2(-avgIf(i, k = 1)), sum(i) FROM t;
SELECT DISTINCT log2(-avg(i)) FROM t GROUP BY k;
SELECT DISTINCT log2(avg(u)) FROM t GROUP BY ROLLUP(k);
SELECT DISTINCT log2(-avg(i) OVER (ORDER BY k ROWS 15 PRECEDING)) FROM t;
SELECT round(avg(toDecimal128('90000000000000000000000000000000000000', 0)) / 1e37, 6) FROM t;
SELECT log2(-avgMerge(s)) FROM (SELECT initializeAggregation('avgState', i) AS s FROM t);
SELECT avgState(i) FROM t;
-- expect:
-- 126	255	126	0
-- 126
-- 255
-- 126
-- 9
-- 126
-- error 407

-- case avg_state_that_wraps: neither a query nor a merge writes it unless a setting says so
CREATE TABLE t (k UInt8, s AggregateFunction(avg, Int64)) ENGINE = AggregatingMergeTree ORDER BY k;
INSERT INTO t SELECT 1, avgState(toInt64(4611686018427387904)) FROM numbers(4);
SELECT avgMapState(map(1, toInt64(4611686018427387904))) FROM numbers(4);
SELECT finalizeAggregation(avgState(toInt64(4611686018427387904))) FROM numbers(4) SETTINGS coppice_allow_value_loss = 1;
INSERT INTO t SELECT 1, avgState(toInt64(4611686018427387904));
INSERT INTO t SELECT 1, avgState(toInt64(4611686018427387904));
OPTIMIZE TABLE t FINAL;
SELECT finalizeAggregation(s) FROM t FINAL;
SELECT log2(avgMerge(s)), count() FROM t;
ALTER TABLE t MODIFY SETTING allow_wrapped_averages = 1;
OPTIMIZE TABLE t FINAL;
SELECT count() FROM t;
-- expect:
-- error 407
-- error 407
-- 0
-- error 407
-- error 407
-- 62	2
-- 1

-- case avg_in_a_forced_projection: wrapped sums stop no merge, and answer no query
CREATE TABLE t (k UInt8, i Int64, m Map(UInt8, Int64), PROJECTION p (SELECT k, avg(i), avgMap(m) GROUP BY k)) ORDER BY ();
INSERT INTO t SELECT 1, 4611686018427387904, map(1, 4611686018427387904);
INSERT INTO t SELECT 1, 4611686018427387904, map(1, 4611686018427387904);
OPTIMIZE TABLE t FINAL;
SELECT log2(avgMap(m)[1]) FROM t GROUP BY k;
SELECT avg(i) FROM t GROUP BY k SETTINGS force_optimize_projection = 1;
-- expect:
-- 62
-- error 584

-- case distinct_counts_spill: they give the same counts from temporary files
-- usual thresholds: it spills by its own setting
SET max_bytes_before_external_group_by = 100000, max_memory_usage = 40000000;
SELECT count(DISTINCT toString(number % 2500000)) FROM numbers(3000000);
SELECT number % 2 AS k, uniqExact([intDiv(number, 2)]), uniqExactIf(number, number % 3 = 0) FROM numbers(600000) GROUP BY k WITH TOTALS ORDER BY k;
-- expect:
-- 2500000
-- 0	300000	100000
-- 1	300000	100000
--
-- 0	300000	200000
