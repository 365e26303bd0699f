-- Values that are computed for a row: starts of intervals, defaults, and rows that equal or follow others.

-- case interval_counts_from_elsewhere: toStartOfInterval counts minutes and seconds from the epoch in UTC, and months from 1900
SELECT toStartOfInterval(toDateTime('2024-03-09 12:25:00', 'Europe/Berlin'), INTERVAL 7200 SECOND);
SELECT toStartOfInterval(toDate('2024-03-10'), INTERVAL 18 MONTH);
-- expect:
-- 2024-03-09 11:00:00
-- 2023-01-01

-- case interval_in_odd_zones: intervals count from midnight in a zone whose offsets are no whole hours, for seconds, or no whole minutes
SELECT toStartOfInterval(toDateTime('2024-03-09 12:25:00', 'Asia/Kolkata') AS t, INTERVAL 1000 SECOND), toStartOfInterval(t, INTERVAL 7 MINUTE);
SELECT toStartOfInterval(toDateTime('2024-03-09 12:25:00', 'Africa/Monrovia') AS t, INTERVAL 1000 SECOND), toStartOfInterval(t, INTERVAL 7 MINUTE);
SELECT toStartOfTenMinutes(toDateTime('2024-03-09 12:25:00', 'Asia/Kathmandu') AS t), timeSlot(t), toStartOfHour(t);
SELECT tumbleStart(toDateTime('2024-03-09 12:25:00', 'Europe/Berlin') AS t, INTERVAL 7200 SECOND), tumbleStart(t, INTERVAL 18 MONTH);
-- expect:
-- 2024-03-09 12:13:20	2024-03-09 12:20:00
-- 2024-03-09 12:13:20	2024-03-09 12:22:00
-- 2024-03-09 12:25:00	2024-03-09 12:15:00	2024-03-09 12:00:00
-- 2024-03-09 11:00:00	2023-01-01

-- case interval_as_key: a key of intervals finds the rows around a change of clocks
CREATE TABLE beats (t DateTime('Europe/Berlin')) ENGINE = MergeTree ORDER BY toStartOfInterval(t, INTERVAL 7 MINUTE) SETTINGS index_granularity = 2;
INSERT INTO beats SELECT 1729987200 + number * 60 FROM numbers(180);
SELECT count() FROM beats WHERE t >= 1729990000 AND t < 1729992000;
-- expect:
-- 33

-- case enum_default_in_outer_join: a row without a partner gets the default of an Enum, which is the least element
CREATE TABLE trends (id UInt64, trend Enum8('down' = -1, 'flat' = 0, 'up' = 1)) ENGINE = MergeTree ORDER BY id;
INSERT INTO trends (id) VALUES (1);
SELECT number, trend FROM numbers(2) AS n LEFT JOIN trends ON n.number = trends.id ORDER BY number;
-- expect:
-- 0	down
-- 1	down

-- case enum_default_everywhere: every other place that makes a default gives the least element too (26.7 gives the number 0 in some)
CREATE TABLE e (id UInt64, t Enum8('down' = -1, 'flat' = 0, 'up' = 1), p Tuple(Enum16('low' = -300, 'zero' = 0))) ENGINE = MergeTree ORDER BY id;
INSERT INTO e VALUES (1, 'up', tuple('zero'));
SELECT t, p FROM e RIGHT JOIN numbers(1) AS n ON n.number = e.id;
SELECT t, p FROM numbers(1) AS n ASOF LEFT JOIN e ON n.number = e.id AND n.number > e.id;
SELECT x, y FROM e LEFT ARRAY JOIN arrayFilter(v -> 0, [t]) AS x, arrayFilter(v -> 0, [p]) AS y;
SELECT t, p FROM (SELECT * FROM e ORDER BY id WITH FILL FROM 0) WHERE id = 0;
SELECT t, p FROM e GROUP BY GROUPING SETS ((t, p), (id)) ORDER BY t LIMIT 1;
SELECT min(t), any(p) FROM e WHERE id = 5;
SELECT lagInFrame(t) OVER (), leadInFrame(p) OVER () FROM e;
SELECT argMaxIf(t, id, 0), maxIf(t, 0), anyOrDefaultIf(t, 0) FROM e;
SELECT t FROM format(JSONEachRow, 'a Int8, t Enum8(\'down\' = -1, \'flat\' = 0)', '{"a": 1}');
-- expect:
-- down	('low')
-- down	('low')
-- down	('low')
-- down	('low')
-- down	('low')
-- down	('low')
-- down	('low')
-- down	down	down
-- down

-- case enum_default_stored: an expired value and a new element of a Nested structure are the least element; a stored 0 stays
CREATE TABLE e (id UInt64, t Enum8('down' = -1, 'flat' = 0) TTL toDate('2000-01-01') + id, p Enum8('a' = 1, 'b' = 2) TTL toDate('2000-01-01') + id, n Nested(a Int8)) ENGINE = MergeTree ORDER BY id SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO e SELECT if(number = 0, 1, 50000), 'flat', 'b', [1] FROM numbers(100);
OPTIMIZE TABLE e FINAL;
ALTER TABLE e ADD COLUMN `n.e` Array(Enum8('down' = -1, 'flat' = 0));
SELECT DISTINCT id, t, p, n.e FROM e ORDER BY id;
-- expect:
-- 1	down	a	['down']
-- 50000	flat	b	['down']

-- case except_of_two_number_types: EXCEPT and INTERSECT match equal numbers whose types have no common one (26.7 compares Variants)
CREATE TABLE ledger (amount Int64) ENGINE = MergeTree ORDER BY amount;
CREATE TABLE imported (amount Float64) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO ledger VALUES (10), (20);
INSERT INTO imported VALUES (10), (20);
SELECT amount FROM ledger EXCEPT SELECT amount FROM imported;
SELECT count() FROM ledger WHERE amount IN (SELECT amount FROM imported);
SELECT sum(amount), any(toTypeName(amount)) FROM (SELECT amount FROM imported INTERSECT SELECT amount FROM ledger);
-- expect:
-- 2
-- 30	Float64

-- case except_of_numbers_is_exact: only equal numbers match, as often as both sides have them
SELECT arraySort(groupArray(x)) FROM (SELECT arrayJoin([0, 1, 2, 2, 9007199254740993]::Array(Int64)) AS x EXCEPT SELECT arrayJoin([-0., 1.5, 2, nan, inf, 1e30, 9007199254740992., NULL]));
SELECT toDecimal64('19.99', 2) INTERSECT SELECT 19.99;
SELECT 19.99 INTERSECT DISTINCT SELECT toDecimal64('19.99', 2);
SELECT toDecimal64('19.99', 2) EXCEPT SELECT 19.991;
SELECT count() FROM (SELECT arrayJoin([toInt64(1), NULL]) INTERSECT SELECT arrayJoin([1., NULL, 0.5]));
SELECT toInt256(-1) EXCEPT SELECT toUInt256(-1);
SELECT [[toInt64(1)]], (toInt64(2), 'a') INTERSECT SELECT arrayJoin([[[1.]], [[1.5]]]), (2., 'a');
SELECT toInt64(1) UNION DISTINCT SELECT toInt64(2) EXCEPT SELECT 1.;
SELECT map(1, toInt64(1)) EXCEPT SELECT map(1, 1.);
SELECT toInt64(1) UNION ALL SELECT 2. EXCEPT SELECT 1.;
-- expect:
-- [1,2,9007199254740993]
-- 19.99
-- 19.99
-- 19.99
-- 2
-- -1
-- [[1]]	(2,'a')
-- 2
-- error 386
-- error 386

-- case coalescing_loses_dynamic: CoalescingMergeTree keeps the last value of a Dynamic or Variant column that is not NULL (26.7 loses it)
CREATE TABLE state (id UInt32, reading Dynamic, label Variant(String, UInt8)) ENGINE = CoalescingMergeTree ORDER BY id;
SYSTEM STOP MERGES state;
INSERT INTO state VALUES (1, 5, 'hot'), (2, NULL, NULL), (3, 1, 'a'), (4, 7, 8), (4, NULL, NULL);
INSERT INTO state VALUES (1, NULL, NULL), (2, NULL, NULL), (3, '', '');
SELECT id, reading, label FROM state FINAL WHERE id = 1;
SYSTEM START MERGES state;
OPTIMIZE TABLE state FINAL;
SELECT id, reading, label, 'end' FROM state ORDER BY id;
-- expect:
-- 1	5	hot
-- 1	5	hot	end
-- 2	\N	\N	end
-- 3			end
-- 4	7	8	end

-- case index_hint_ignored: indexHint chooses parts by virtual columns
CREATE TABLE bins (k UInt8) ENGINE = MergeTree PARTITION BY k ORDER BY tuple();
INSERT INTO bins VALUES (3), (4);
SELECT k FROM bins WHERE indexHint(_partition_id = '4');
SELECT count() FROM bins WHERE indexHint(_partition_id = '4');
SELECT count() FROM bins WHERE indexHint(k = 4);
SELECT k FROM bins WHERE k > 0 AND indexHint(_part LIKE '3%', k > 0);
SELECT k FROM bins PREWHERE indexHint(_partition_value.1 = 4) OR _partition_id = '9';
SELECT count() FROM bins WHERE indexHint(_partition_id = '4') OR k = 3;
SELECT count() FROM bins WHERE indexHint(_partition_id);
SELECT count() FROM bins WHERE NOT indexHint(_partition_id = '4');
-- expect:
-- 4
-- 1
-- 1
-- 3
-- 4
-- 2
-- 2
-- 0

-- case index_hint_in_mutation: a mutation refuses indexHint, by which it would change more rows than a SELECT finds
CREATE TABLE b (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 2, enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO b SELECT number, 0 FROM numbers(10);
DELETE FROM b WHERE indexHint(k = 5);
ALTER TABLE b DELETE WHERE v = 0 AND indexHint(k = 5);
ALTER TABLE b UPDATE v = 1 WHERE indexHint(k = 5);
UPDATE b SET v = 1 WHERE indexHint(k = 5);
SELECT count(), sum(v) FROM b;
-- expect:
-- error 36
-- error 36
-- error 36
-- error 36
-- 10	0

-- case asof_with_nan: a NaN fulfils no inequality, so ASOF JOIN pairs no row by it
CREATE TABLE l (k UInt8, x Float64) ENGINE = MergeTree ORDER BY k;
CREATE TABLE r (k UInt8, y Nullable(Float32)) ENGINE = MergeTree ORDER BY k;
INSERT INTO l VALUES (1, nan), (1, 0), (1, 5), (2, 1), (2, nan);
INSERT INTO r VALUES (1, nan), (1, 2), (1, NULL), (1, -0.), (2, nan);
SELECT groupArray((x, y)) FROM (SELECT x, y FROM l ASOF JOIN r ON l.k = r.k AND x >= y ORDER BY x);
SELECT groupArray((x, y)) FROM (SELECT x, y FROM l ASOF JOIN r ON l.k = r.k AND x > y ORDER BY x);
SELECT groupArray((x, y)) FROM (SELECT x, y FROM l ASOF JOIN r ON l.k = r.k AND x <= y ORDER BY x);
SELECT groupArray((x, y)) FROM (SELECT x, y FROM l ASOF JOIN r ON l.k = r.k AND x < y ORDER BY x);
SELECT count(), count(y) FROM l ASOF LEFT JOIN r ON l.k = r.k AND x >= y;
SELECT count(), count(y) FROM l ASOF LEFT JOIN r ON l.k = r.k AND x >= y SETTINGS max_bytes_before_external_join = 1;
SELECT count() FROM (SELECT k, toBFloat16(x) AS x FROM l) AS a ASOF JOIN (SELECT k, toBFloat16(y) AS x FROM r) AS b USING (k, x);
-- expect:
-- [(0,-0),(5,2)]
-- [(5,2)]
-- [(0,-0)]
-- [(0,2)]
-- 5	2
-- 5	2
-- 2

-- case interpolate_beside_equal_key: INTERPOLATE may name a column that has the expression of a filled one
SELECT groupArray((x, y)) FROM (SELECT toUInt64(0) AS x, toUInt64(0) AS y ORDER BY x WITH FILL TO 3 INTERPOLATE (y AS y + 5));
SELECT groupArray((x, y)) FROM (SELECT number AS y, number AS x FROM numbers(1) ORDER BY x WITH FILL TO 3 INTERPOLATE (y AS y + 5));
SELECT number AS x, number AS y FROM numbers(1) ORDER BY x WITH FILL TO 3 INTERPOLATE (x AS x + 5);
SELECT number + 1 AS x FROM numbers(1) ORDER BY number + 1 WITH FILL TO 3 INTERPOLATE (x AS x + 5);
-- expect:
-- [(0,0),(1,5),(2,10)]
-- [(0,0),(1,5),(2,10)]
-- error 475
-- error 475

-- case fill_ends_at_to: behind the last row, nothing is filled for a first column that has reached its TO
SELECT groupArray((a, c)) FROM (SELECT arrayJoin([3, 1]) AS a, 2 AS c ORDER BY a DESC WITH FILL TO 3, c WITH FILL TO 5);
-- expect:
-- [(3,2),(1,2)]
