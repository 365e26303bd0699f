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
