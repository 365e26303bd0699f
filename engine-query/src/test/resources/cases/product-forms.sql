-- Forms of ClickHouse's dialect that programs send. The format is that of select.sql.

-- case alias_uses_lambda_parameter: a name in an alias means a lambda's parameter if it means nothing else
WITH item * 2 AS twice, twice + 1 AS odd SELECT arrayMap(item -> odd, [1, 4]);
WITH item * 2 AS twice SELECT twice;
-- expect:
-- [3,9]
-- error 47

-- case delta_sum: the rises of a counter in the order of its rows, also across stored states
SELECT deltaSum(arrayJoin([1, 4, 2, 7])), deltaSum(0.5);
SELECT hex(deltaSumState(toUInt8(number + 3))), hex(deltaSumState(toNullable(toInt16(number)))) FROM numbers(3);
CREATE TABLE meters (day UInt8, rises AggregateFunction(deltaSum, UInt64)) ENGINE = AggregatingMergeTree ORDER BY day;
INSERT INTO meters SELECT intDiv(number, 3) AS day, deltaSumState(number * 2) FROM numbers(6) GROUP BY day;
SELECT deltaSumMerge(rises) FROM (SELECT rises FROM meters ORDER BY day);
SELECT deltaSum(arrayJoin([0, 200, 0, 200]));
-- expect:
-- 8	0
-- 02030501	0102000000020001
-- 10
-- error 407

-- case memory_keeps_last_rows: an insert pushes out whole earlier inserts, but leaves the least number of rows
CREATE TABLE recent (n UInt8) ENGINE = Memory SETTINGS max_rows_to_keep = 3, min_rows_to_keep = 2;
INSERT INTO recent VALUES (1), (2), (3), (4), (5);
INSERT INTO recent VALUES (6);
SELECT groupArray(n) FROM recent;
INSERT INTO recent VALUES (7);
SELECT groupArray(n) FROM recent;
DETACH TABLE recent;
ATTACH TABLE recent;
INSERT INTO recent VALUES (1), (2);
INSERT INTO recent VALUES (8), (9);
SELECT groupArray(n) FROM recent;
CREATE TABLE odd (n UInt8) ENGINE = Memory SETTINGS max_rows_to_keep = 3, min_rows_to_keep = 5;
CREATE TABLE odd (n UInt8) ENGINE = Memory SETTINGS max_rows_to_keep = -1;
CREATE TABLE odd (n UInt8) ENGINE = Null SETTINGS max_rows_to_keep = 3;
-- expect:
-- [1,2,3,4,5,6]
-- [6,7]
-- [8,9]
-- error 452
-- error 36
-- error 48

-- case forms_without_quotes_or_brackets: an alias index, a bare distance, a zone in double quotes, one REPLACE
SELECT 7 index, index + 1;
CREATE TABLE points (at Array(Float32), INDEX close at TYPE vector_similarity('hnsw', cosineDistance, 3)) ENGINE = MergeTree ORDER BY ();
CREATE TABLE others (at Array(Float32), INDEX close at TYPE vector_similarity('hnsw', nearness, 3)) ENGINE = MergeTree ORDER BY ();
SET param_since = '2001-02-03 04:05:06', param_until = '2001-02-03 04:05:07';
SELECT toTypeName({since:DateTime("Asia/Tokyo")}), toTypeName({until:DateTime64(1, "UTC")}) FORMAT TSVRaw;
SELECT * REPLACE b * 2 AS b FROM (SELECT 1 AS a, 4 AS b);
-- expect:
-- 7	8
-- error 117
-- DateTime('Asia/Tokyo')	DateTime64(1, 'UTC')
-- 1	8

-- case uuid_of_time: the UUID begins with the milliseconds of the time, and its rest is random
SELECT any(left(toString(dateTimeToUUIDv7(toDateTime(2))), 15)), uniqExact(dateTimeToUUIDv7(toDateTime(2))) FROM numbers(9);
SELECT dateTimeToUUIDv7(2);
-- expect:
-- 00000000-07d0-7	9
-- error 43

-- case outer_alias_in_from: a subquery in FROM computes an alias of the outer SELECT from its own columns
CREATE TABLE lines (id UInt8, price UInt8, amount UInt8) ENGINE = MergeTree ORDER BY id;
INSERT INTO lines VALUES (1, 2, 3), (2, 5, 2);
SELECT price * amount AS cost, whole.total FROM lines, (SELECT sum(cost) AS total FROM lines) AS whole ORDER BY id;
SELECT nothing AS cost FROM (SELECT cost FROM lines);
-- expect:
-- 6	16
-- 10	16
-- error 47

-- case final_behind_view: FINAL behind a view changes nothing
CREATE TABLE states (id UInt8) ENGINE = ReplacingMergeTree ORDER BY id;
SYSTEM STOP MERGES states;
INSERT INTO states VALUES (1);
INSERT INTO states VALUES (1);
CREATE VIEW latest AS SELECT id FROM states FINAL WHERE id = {wanted:UInt8};
CREATE VIEW every AS SELECT id FROM states;
SELECT count() FROM latest(wanted = 1) FINAL;
SELECT count() FROM every FINAL;
-- expect:
-- 1
-- 2

-- case decimal_parameter_of_view: a number becomes a decimal by its digits
CREATE VIEW shown AS SELECT {one:Decimal(9, 2)}, {some:Array(Decimal(9, 2))};
SELECT * FROM shown(one = 19.99, some = [0.29, -1.15]);
SELECT * FROM shown(one = 1e2, some = []);
-- expect:
-- 19.99	[0.29,-1.15]
-- 100	[]

-- case aggregates_skip_unchecked: the rows that an aggregate function skips cannot make it fail
CREATE TABLE scores (id UInt8, points Int8, born Date32, seen DateTime64(3, 'UTC')) ENGINE = MergeTree ORDER BY id;
INSERT INTO scores VALUES (1, -1, '1950-01-01', '1950-01-01'), (2, 5, '1970-01-03', '1970-01-02'), (3, 0, '1960-01-01', '1960-01-01');
WITH if(points > 0, (id, points), NULL) AS best SELECT max(best), min(best), count(best), groupArray(best), argMin(id, best), maxIf(best, id < 3) FROM scores;
SELECT max(if(points > 9, (id, points), NULL)) IS NULL, count(if(points > 9, (id, points), NULL)) FROM scores;
SELECT max(if(points > 9, (id, points), NULL)) FROM scores;
SELECT sumIf(toUnixTimestamp(born, 'UTC'), born > '1970-01-01'), maxIf(toUnixTimestamp(seen) + 1, points > 0) FROM scores;
SELECT sumIf(toUnixTimestamp(seen), id < 3) FROM scores;
-- expect:
-- (2,5)	(2,5)	1	[(2,5)]	2	(2,5)
-- 1	0
-- error 349
-- 172800	86401
-- error 407

-- case interval_text_before_another_interval: a later unit does not belong to the first interval
SELECT toDateTime('2020-01-01 00:00:00', 'UTC') + INTERVAL '1 day' + INTERVAL '2' HOUR;
-- expect:
-- 2020-01-02 02:00:00
