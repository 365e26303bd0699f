-- case cast_keeps_zone: a cast to a time without a zone has that of its argument, by every route
CREATE TABLE t (at DateTime64(3, 'Asia/Tokyo'), h UInt8 DEFAULT toHour(CAST(at AS DateTime)), u UInt8) PARTITION BY toDate(CAST(at AS DateTime)) ORDER BY ();
CREATE VIEW v AS SELECT toHour(CAST(at AS DateTime)) FROM t;
CREATE VIEW p AS SELECT toHour(CAST(at AS DateTime)) + {n:UInt8} FROM t;
CREATE MATERIALIZED VIEW m ORDER BY () AS SELECT toHour(at::DateTime) AS h FROM t;
INSERT INTO t (at) VALUES ('2024-05-01 01:00:00');
ALTER TABLE t UPDATE u = toHour(CAST(at AS DateTime)) WHERE 1;
SELECT h, u, _partition_id, (SELECT * FROM v), (SELECT * FROM m), (SELECT * FROM p(n = 0)) FROM t;
SELECT toHour(CAST(max(at) AS TIMESTAMP)), arrayMap(x -> toHour(x::Nullable(DateTime64(1))), groupArray(at)) FROM t;
SELECT toHour(accurateCastOrNull(lag(at, 0) OVER (), 'DateTime')), toHour(CAST(first_value(at) OVER () AS DateTime)) FROM t;
SELECT toHour(CAST((SELECT at FROM t) AS DateTime));
SELECT toHour(CAST(at AS DateTime)) FROM t SETTINGS coppice_function_rules = 'former';
SELECT CAST(at AS DateTime) FROM t SETTINGS coppice_function_rules = 'throw';
-- expect:
-- 1	1	20240501	1	1	1
-- 1	[1]
-- 1	1
-- 1
-- 16
-- error 36

-- case seconds_do_not_wrap: a time beyond 32 bits is an error
CREATE TABLE t (at DateTime64(3), s UInt32 DEFAULT toUnixTimestamp(at)) ORDER BY at;
INSERT INTO t (at) VALUES ('1969-07-20 20:17:00');
INSERT INTO t VALUES ('1969-07-20 20:17:00', 0), ('1970-01-02 00:00:00', 0);
SELECT EXTRACT(EPOCH FROM at) FROM t;
SELECT toUnixTimestamp(at) FROM t WHERE at > '1970-01-01';
SELECT sum(if(at > '1970-01-01', toUnixTimestamp(at), 0)) FROM t;
SELECT toUnixTimestamp(toDate32('1960-01-01'));
SELECT toUnixTimestamp('1960-01-01 00:00:00');
SELECT toUnixTimestamp(toDate('1970-01-02'), 'Asia/Tokyo'), toUnixTimestamp('1970-01-02 00:00:00', 'Asia/Tokyo');
SELECT toUnixTimestamp(min(at)) FROM t SETTINGS coppice_function_rules = 'former';
-- expect:
-- error 407
-- error 407
-- 86400
-- 86400
-- error 321
-- error 321
-- 54000	54000
-- 4280784316

-- case checked_seconds_use_keys: the check costs no pruning
CREATE OR REPLACE TABLE t (at DateTime64(3)) ORDER BY at SETTINGS index_granularity = 4 AS SELECT toDate(number) FROM numbers(100);
SELECT count() FROM t WHERE toUnixTimestamp(at) = 864000 SETTINGS max_rows_to_read = 8;
CREATE OR REPLACE TABLE t (at DateTime64(3)) ORDER BY toUnixTimestamp(at) SETTINGS index_granularity = 4 AS SELECT toDate(number) FROM numbers(100);
SELECT count() FROM t WHERE toUnixTimestamp(at) = 864000 SETTINGS max_rows_to_read = 8;
CREATE OR REPLACE TABLE t (at Date) ORDER BY at SETTINGS index_granularity = 4 AS SELECT toDate(number) FROM numbers(100);
SELECT count() FROM t WHERE toUnixTimestamp(at) = 864000 SETTINGS max_rows_to_read = 8;
CREATE OR REPLACE TABLE t (at Date) ORDER BY toUnixTimestamp(at) SETTINGS index_granularity = 4 AS SELECT toDate(number) FROM numbers(100);
SELECT count() FROM t WHERE toUnixTimestamp(at) = 864000 SETTINGS max_rows_to_read = 8;
-- expect:
-- 1
-- 1
-- 1
-- 1

-- case container_times_null: a tuple or array cannot be NULL, so it is not computed of one
CREATE TABLE t (n Nullable(UInt8)) ORDER BY () AS SELECT arrayJoin([NULL, 2]);
SELECT (1, 2) * n FROM t;
SELECT [1, 2] / n FROM t;
SELECT n * (1, 2) FROM t WHERE n IS NOT NULL;
SELECT if(n IS NULL, (7, 7), (1, 2) * n) FROM t;
CREATE VIEW v AS SELECT (1, 2) * n FROM t;
SELECT * FROM v;
CREATE VIEW plain AS SELECT n * n, toUnixTimestamp(now()) FROM t;
SELECT name FROM system.tables WHERE create_table_query LIKE '%coppice_function_rules%';
-- expect:
-- error 349
-- error 349
-- (2,4)
-- (7,7)
-- (2,4)
-- error 349
-- v

-- case tuple_or_null: a choice fails just where a NULL would become a tuple
CREATE TABLE t (n UInt8) ORDER BY n AS SELECT * FROM numbers(3);
SELECT multiIf(n = 0, NULL, n = 1, (1, 'a'), (2, 'b')) FROM t;
SELECT uniqExact(if(n = 0, NULL, (1, 2))) FROM t;
SELECT count() FROM t WHERE if(n = 0, NULL, (1, 2)) = (0, 0);
SELECT if(1, NULL, (1, 2));
SELECT CASE WHEN n = 1 THEN (1, 2)::Point END FROM t;
SELECT CASE n WHEN 1 THEN (1, 2) END FROM t;
SELECT transform(n, [1], [(1, 2)], NULL) FROM t;
SELECT nullIf((n, 1), (1, 1)) FROM t;
SELECT [(1, 2), NULL];
SELECT map(1, (n, 2), 2, NULL) FROM t;
SELECT arrayPushBack([(n, 2)], NULL) FROM t;
SELECT arrayConcat([(n, 2)], [NULL]) FROM t;
SELECT arrayResize([(n, 2)], 2, NULL) FROM t;
SELECT arrayMap(x -> if(x = 0, NULL, (x, x)), [n]) FROM t;
SELECT tupleMultiplyByNumber((1, 2), nullIf(n, 0)) FROM t;
CREATE VIEW v AS SELECT n, if(n = 0, NULL, (1, 2)) AS x FROM t;
SELECT x FROM v;
SELECT nullIf([n], [1]) FROM t;
SELECT x, x.1 FROM v WHERE n = 1;
SELECT CASE n WHEN 1 THEN (1, NULL) END AS k, if(n = 0, [NULL], [(1, 2)]) AS l FROM t WHERE n = 1 GROUP BY k, l;
SELECT if(n = 0, NULL, (1, 2)) IS NULL, if(n = 0, NULL, [(1, 2)]), if(0, NULL, (1, 2)) FROM t WHERE n = 0;
SELECT count() FROM t WHERE (n, n) IN [(1, 1), NULL];
SELECT if(n = 0, NULL, (1, 2)) FROM t WHERE n = 0 SETTINGS coppice_function_rules = 'former';
-- expect:
-- error 349
-- 1
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 43
-- (1,2)	1
-- (1,NULL)	[(1,2)]
-- 1	\N	(1,2)
-- 1
-- (0,0)

-- case zone_of_inferred_types: VALUES and columns without a written type have the current rules
CREATE TABLE t (at DateTime64(3, 'Asia/Tokyo'), b DEFAULT at, h DEFAULT toHour(CAST(b AS DateTime)), u UInt32) ORDER BY ();
INSERT INTO t (at, u) VALUES ('2024-05-01 01:00:00', toHour(CAST(toDateTime64('2024-05-01 01:00:00', 3, 'Asia/Tokyo') AS DateTime)));
INSERT INTO t (u) VALUES (toUnixTimestamp(toDateTime64('1969-07-20 20:17:00', 3)));
CREATE TABLE c PARTITION BY toDate(CAST(at AS DateTime)) ORDER BY () AS SELECT * FROM t;
SELECT h, u, _partition_id FROM c;
SET coppice_function_rules = 'former';
INSERT INTO t (u) VALUES (toUnixTimestamp(toDateTime64('1969-07-20 20:17:00', 3)));
-- expect:
-- error 407
-- 1	1	20240501

-- case former_casts_in_keys: a key whose cast names no zone still prunes
SET coppice_function_rules = 'former';
CREATE TABLE u (at DateTime64(3, 'UTC')) ORDER BY toDate(CAST(at AS DateTime)) SETTINGS index_granularity = 4 AS SELECT number * 86400 FROM numbers(100);
CREATE TABLE t (at DateTime64(3, 'Asia/Tokyo')) ORDER BY CAST(at AS DateTime) SETTINGS index_granularity = 4 AS SELECT number * 3600 FROM numbers(100);
SET coppice_function_rules = 'current';
SELECT count() FROM u WHERE toDate(CAST(at AS DateTime)) = '1970-01-05' SETTINGS max_rows_to_read = 8;
SELECT count() FROM t WHERE CAST(at AS DateTime) = '1970-01-03 00:00:00' SETTINGS max_rows_to_read = 8;
SET session_timezone = 'America/Lima';
SELECT count() FROM u WHERE toDate(CAST(at AS DateTime)) = '1970-01-01';
SELECT count() FROM t WHERE CAST(at AS DateTime) < '1970-01-02 00:00:00';
-- expect:
-- 1
-- 1
-- 1
-- 15

-- case missing_tuples: a search fails just where a NULL would become a tuple
CREATE TABLE t (n UInt8, a Array(Tuple(p UInt8, q UInt8))) ORDER BY n AS SELECT number, [(1, 2), (1, 3)] FROM numbers(2);
SELECT arrayElementOrNull(a, n) FROM t;
SELECT arrayElementOrNull(map(1, (1, 2)), n) FROM t;
SELECT arrayFirstOrNull(x -> x.p = n, a) FROM t;
SELECT arrayLastOrNull(x -> x.p = n, a) FROM t;
SELECT a[nullIf(n, 0)] FROM t;
SELECT map('1', (1, 2))[toLowCardinality(toString(nullIf(n, 0)))] FROM t;
SELECT arrayMap(i -> a[i], [1, NULL]) FROM t;
SELECT arrayElementOrNull(a, -n), arrayFirstOrNull(x -> x.p = n, a) AS f, f.q, arrayLastOrNull(x -> x.p = n, a), a[toNullable(9)], arrayMap(i -> f, [1]) FROM t WHERE n = 1;
SELECT arrayElementOrNull(a, n) IS NULL, arrayFirstOrNull(x -> x.p = n, a) IS NULL, arrayElementOrNull(a, 9) IS NULL FROM t ORDER BY n;
SELECT arrayElementOrNull(a, n) FROM t WHERE n = 0 SETTINGS coppice_function_rules = 'former';
-- expect:
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- error 349
-- (1,3)	(1,2)	2	(1,3)	(0,0)	[(1,2)]
-- 1	1	1
-- 0	0	1
-- (0,0)

-- case seconds_of_nullable_text: the range is checked, and NULL stays
SELECT toUnixTimestamp(min('1960-01-01 00:00:00'));
SELECT toUnixTimestamp(arrayJoin([NULL, '1960-01-01 00:00:00']));
SELECT toUnixTimestamp(arrayJoin([NULL, '1970-01-02 00:00:00']), 'Asia/Tokyo');
-- expect:
-- error 321
-- error 321
-- \N
-- 54000

-- case seconds_in_projections: a projection serves only where no wrapped value can come of it
CREATE TABLE w (at DateTime64(3), PROJECTION p (SELECT max(toUnixTimestamp(at)))) ORDER BY () AS SELECT '1960-01-01' FROM numbers(9);
SELECT max(toUnixTimestamp(at)) FROM w;
CREATE TABLE t (at DateTime64(3), d Date, PROJECTION p (SELECT d, max(toUInt32(at)) GROUP BY d)) ORDER BY ();
INSERT INTO t VALUES ('1970-01-02 00:00:00', '1970-01-03');
SELECT toUnixTimestamp(d) AS s, max(toUnixTimestamp(at)) FROM t GROUP BY s SETTINGS force_optimize_projection = 1;
INSERT INTO t (d) VALUES ('2140-01-01');
SELECT toUnixTimestamp(d) AS s FROM t GROUP BY s SETTINGS force_optimize_projection = 1;
-- expect:
-- error 407
-- 172800	86400
-- error 321
