-- The statements of ThresholdsTest, one in a line. Each query has one right set of rows, and its last ORDER BY is total.
CREATE TABLE t (id UInt32, few UInt8, run UInt16, wide Int64, n Nullable(Int16), low LowCardinality(String), s String, day Date, at DateTime('UTC'), d Decimal(18, 2), big Int128, f Float64, a Array(UInt8), rare UInt8) ORDER BY (run, few, id) SETTINGS index_granularity = 16, min_bytes_for_wide_part = 0
CREATE VIEW made AS SELECT number AS id, (cityHash64(number) AS h) % 5 AS few, intDiv(number, 90) AS run, (toInt64(h % 211) - 99) * 1000000007 AS wide, nullIf(toInt16(h % 13) - 3, 4) AS n, concat('w', toString(h % 3 + intDiv(number, 200))) AS low, concat(repeat('long ', h % 4), toString(h % 101)) AS s, toDate(19000 + h % 70) AS day, toDateTime(1700000000 + number * 97, 'UTC') AS at, toDecimal64(h % 999, 2) / 4 AS d, bitShiftLeft(toInt128(h % 37), 70) AS big, h % 41 / 4 AS f, range(h % 7) AS a, if(h % 53 = 0, h % 9, 0) AS rare FROM numbers(900)
INSERT INTO t SELECT * FROM made WHERE id % 3 = 0 OR id >= 600
INSERT INTO t SELECT * FROM made WHERE id % 3 = 1 AND id < 600
INSERT INTO t SELECT * FROM made WHERE id % 3 = 2 AND id < 600
CREATE TABLE u AS t ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 8
INSERT INTO u SELECT * FROM made WHERE id % 7 = 0
DELETE FROM u WHERE id % 5 = 1 SETTINGS lightweight_delete_mode = 'alter_update'
CREATE TABLE r AS t ENGINE = ReplacingMergeTree(few) ORDER BY id SETTINGS index_granularity = 8
INSERT INTO r SELECT * FROM made
INSERT INTO r SELECT * REPLACE (2 AS few, 'second' AS s) FROM made WHERE id BETWEEN 100 AND 400 AND id % 2 = 0
INSERT INTO r SETTINGS optimize_on_insert = 0 SELECT * REPLACE (3 AS few, 'third' AS s) FROM made WHERE id BETWEEN 300 AND 500
INSERT INTO r SETTINGS optimize_on_insert = 0 SELECT * REPLACE (if(id = 70, 1069, id + 1000) AS id) FROM (SELECT * FROM made WHERE id < 200)
CREATE TABLE hours ORDER BY (toRelativeHourNum(at), few) SETTINGS index_granularity = 16 AS SELECT id, few, at FROM made
CREATE TABLE states (k UInt8, total SimpleAggregateFunction(sum, UInt64), last AggregateFunction(argMax, String, UInt64)) ENGINE = AggregatingMergeTree ORDER BY k SETTINGS index_granularity = 8
INSERT INTO states SELECT id % 100 AS k, sum(id), argMaxState(s, id) FROM made WHERE few < 2 GROUP BY k
INSERT INTO states SELECT id % 120 AS k, sum(id), argMaxState(s, id) FROM made WHERE few >= 2 GROUP BY k

-- Sets and conditions
SELECT id, wide IN (SELECT wide FROM u), s NOT IN (SELECT s FROM u), n IN (SELECT n FROM u WHERE id < 50) FROM t WHERE id IN (SELECT id * 2 FROM u)
SELECT id FROM r WHERE id IN (SELECT id FROM u WHERE run IN (1, 4, 8)) AND (few, low) NOT IN (SELECT few, low FROM u WHERE id < 30)
SELECT id FROM t WHERE s IN (SELECT s FROM t WHERE few = 1) AND big NOT IN (SELECT big FROM u WHERE few = 2)
SELECT id FROM t WHERE run IN (1, 3, 4, 7, 9) AND run > 1 AND (run, few) IN ((3, 1), (4, 2), (9, 0), (1, 1))
SELECT id FROM t WHERE run + 1 = 3 OR run * 2 = 8 OR intDiv(run, 2) = 4 OR toString(run) IN ('0', '11', '12', '13', '14')
SELECT id, s FROM r WHERE id = 333
SELECT id, s FROM r WHERE few != 1 LIMIT 10000 SETTINGS use_columns_cache = 0
SELECT id FROM hours WHERE toDate(at) = '2023-11-15' AND toStartOfMinute(at) > '2023-11-15 03:10:00' AND toStartOfTenMinutes(at) < '2023-11-15 09:30:00'
SELECT id, s FROM t WHERE rare > 0
SELECT y + y FROM (SELECT id * 3 + few * 2 + run AS y FROM t) WHERE y * y % 7 = 1

-- Vectors
SELECT id, toMonth(day), toISOWeek(day), toStartOfQuarter(day), toStartOfHour(at), toYYYYMM(at), d * d, big + id, f * wide, rare + run, upper(s), reverseUTF8(s), splitByChar(' ', s), CRC32(s), encodeURLComponent(s), replaceRegexpAll(toString(id % 3), '1', 'x'), match(s, toString(id % 9)), if(few = 0, n, intDiv(id, few)) FROM t

-- Groups and states
SELECT few, count(), sum(id), sum(d), avg(f), min(wide), max(n), sum(rare), sum(f), sum(wide), max(id), min(id) FROM t GROUP BY few
SELECT wide, count(), max(s), argMin(low, id), uniqExact(few) FROM t GROUP BY wide
SELECT s, n, count(), sum(big), groupArraySorted(2)(id) FROM t GROUP BY s, n
SELECT id * id AS k, run, sum(d) FROM t GROUP BY k, run
SELECT run * 100000000000 AS k, uniqExact(wide), uniqExact(s), uniq(id), quantilesExact(0.1, 0.5)(wide), max(toString(id + 1000)), groupArraySorted(3)(s), sumMap(a, a), round(entropy(few), 6) FROM t GROUP BY k
SELECT n, quantileExact(id), quantileExactWeighted(wide, few), arraySort(groupArray(id)), arraySort(groupUniqArray(s)), sumDistinct(wide), groupBitmap(id), finalizeAggregation(quantileState(id)), uniqExact(id % 50), uniqCombined(s) FROM t GROUP BY n
SELECT argMax(s, id), max((id, s)), uniqExact(wide), medianExact(d), groupArraySorted(4)((s, id)) FROM (SELECT * FROM r ORDER BY id LIMIT 800) SETTINGS max_block_size = 16
SELECT s, low, count(), uniqExact(few) FROM (SELECT * FROM t UNION ALL SELECT * FROM u) GROUP BY s, low
SELECT few, low, n, count(), max(s) FROM t GROUP BY CUBE (few, low, n)
SELECT s, count() AS c FROM t GROUP BY s WITH TOTALS HAVING c > 2
SELECT wide, count() AS c FROM t GROUP BY wide ORDER BY c DESC, wide LIMIT 5
SELECT run, few, sum(id) FROM t GROUP BY run, few SETTINGS optimize_aggregation_in_order = 1
SELECT c, count() FROM (SELECT s, count() AS c FROM t GROUP BY s) GROUP BY c
SELECT DISTINCT s, few FROM t
SELECT DISTINCT wide, a FROM (SELECT * FROM t LIMIT 10000)
SELECT k % 7 AS g, argMaxMerge(last) FROM states GROUP BY g

-- Sorts and windows
SELECT * FROM t ORDER BY low DESC, n, s, id
SELECT * FROM t ORDER BY wide, id LIMIT 20
SELECT id FROM t WHERE few > 0 ORDER BY big DESC, a, id LIMIT 300 OFFSET 7
SELECT id, s FROM t ORDER BY run, few, id
SELECT id, s FROM t ORDER BY s, id SETTINGS max_bytes_before_external_sort = 1000, max_block_size = 100
SELECT id, s FROM t ORDER BY run DESC, s, id LIMIT 250
SELECT id FROM (SELECT * FROM t ORDER BY few LIMIT 10000) ORDER BY few, s, id
SELECT id FROM (SELECT id FROM u UNION ALL SELECT id FROM r UNION ALL SELECT id FROM u) ORDER BY id LIMIT 400
SELECT id FROM ((SELECT id FROM u ORDER BY id LIMIT 50) UNION ALL (SELECT id FROM t ORDER BY id LIMIT 50) UNION ALL (SELECT id FROM r ORDER BY id LIMIT 50)) ORDER BY id
SELECT id FROM t ORDER BY n, wide, id LIMIT 2 BY n
SELECT id FROM t QUALIFY row_number() OVER (PARTITION BY low ORDER BY s, id) <= 3
SELECT id FROM t QUALIFY rank() OVER (PARTITION BY few ORDER BY day DESC) <= 2
SELECT id, sum(d) OVER w, uniqExact(s) OVER w, lagInFrame(s) OVER w, max(n) OVER w FROM t WINDOW w AS (PARTITION BY few ORDER BY id ROWS BETWEEN 20 PRECEDING AND 3 FOLLOWING)
SELECT id, rank() OVER w, count() OVER w, uniqExact(few) OVER w, last_value(day) OVER w FROM t WINDOW w AS (ORDER BY day RANGE BETWEEN 3 PRECEDING AND 1 FOLLOWING)
SELECT sum(cityHash64(id, c)) FROM (SELECT id, sum(id) OVER (PARTITION BY run ORDER BY s) AS c FROM t)
SELECT sum(cityHash64(id, c)) FROM (SELECT id, row_number() OVER (PARTITION BY run ORDER BY wide, id) AS c FROM t)
SELECT id, max(c) OVER (PARTITION BY few ORDER BY s, id) FROM (SELECT *, sum(id) OVER (PARTITION BY few ORDER BY id) AS c FROM t)
SELECT id FROM t ORDER BY run, wide, id
SELECT id FROM t ORDER BY s, id LIMIT 2 BY s SETTINGS max_bytes_before_external_sort = 10000

-- Joins
SELECT t.id, u.id, u.low, u.s FROM t JOIN u ON t.wide = u.wide
SELECT t.id, u.id, t.low FROM u LEFT JOIN t ON t.s = u.s AND t.few < u.few
SELECT t.id, u.id FROM u FULL JOIN t ON t.n = u.n AND t.big = u.big SETTINGS join_use_nulls = 1
SELECT u.low, count(), sum(r.d) FROM u, t, r, states WHERE u.id = t.id AND t.id = r.id AND k = u.few GROUP BY u.low
SELECT r.id FROM r LEFT SEMI JOIN (SELECT id FROM u WHERE few = 1) AS o ON r.id = o.id
SELECT t.id FROM u RIGHT ANTI JOIN t ON t.day = u.day
SELECT u.s, count(), max(t.id) FROM t JOIN u ON t.few = u.id GROUP BY u.s
SELECT count(), max(id) FROM u WHERE id < 9 AND few IN (SELECT few FROM t)
SELECT u.id, t.* FROM u FULL JOIN t ON t.run = u.id SETTINGS max_bytes_before_external_join = 4000
SELECT t.id, u.id FROM t ASOF LEFT JOIN u ON t.few = u.few AND t.at > u.at
SELECT id, e, s FROM t LEFT ARRAY JOIN a AS e

-- FINAL
SELECT id, few, s FROM r FINAL
SELECT low, count(), sum(few) FROM r FINAL WHERE id > 50 AND s != 'third' GROUP BY low
SELECT k, total, finalizeAggregation(last) FROM states FINAL

-- Many partitions. The table is dropped, because the names of its parts depend on the thresholds.
CREATE TABLE daily (day UInt8, v UInt32) ENGINE = MergeTree PARTITION BY day ORDER BY ()
INSERT INTO daily SELECT number % 12, number FROM numbers(36)
ALTER TABLE daily UPDATE v = 0 WHERE day IN (3, 4) AND v > 10
DELETE FROM daily WHERE v IN (SELECT number * 5 FROM numbers(6))
SELECT day, v FROM daily
TRUNCATE TABLE daily
SELECT count() FROM daily
DROP TABLE daily
CREATE TABLE keyed (id UInt32, v Int64, s String, CONSTRAINT coppice_unique_primary_key ASSUME 1) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 8, enable_block_number_column = 1, enable_block_offset_column = 1
INSERT INTO keyed SELECT id, few, s FROM made WHERE id < 300 AND id % 2 = 0
INSERT INTO keyed SELECT id, few, s FROM made WHERE id < 300 AND id % 2 = 1
UPDATE keyed SET v = id * 1000, s = 'new' WHERE id % 7 = 0
DELETE FROM keyed WHERE id % 11 = 0 SETTINGS lightweight_delete_mode = 'lightweight_update_force'
INSERT INTO keyed SELECT id, -1, s FROM made WHERE id < 300 AND id % 22 = 0
SELECT * FROM keyed
SELECT * FROM keyed WHERE id IN (14, 22, 33, 203)
DROP TABLE keyed
