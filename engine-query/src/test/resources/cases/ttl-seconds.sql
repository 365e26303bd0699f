-- case narrow_integer: a time after 2106 does not expire
CREATE TABLE t (d DateTime) ENGINE = MergeTree ORDER BY d TTL toDateTime(toUInt32(d + INTERVAL 100 YEAR));
INSERT INTO t VALUES ('2020-01-01 00:00:00');
OPTIMIZE TABLE t FINAL;
SELECT count() FROM t;
-- expect:
-- 1

-- case wide_integer: a time after 2106 does not expire
CREATE TABLE t (d DateTime) ENGINE = MergeTree ORDER BY d TTL toDateTime(toInt64(d + INTERVAL 100 YEAR));
INSERT INTO t VALUES ('2020-01-01 00:00:00');
OPTIMIZE TABLE t FINAL;
SELECT count() FROM t;
-- expect:
-- 1

-- case cast: a time after 2106 does not expire
CREATE TABLE t (d DateTime) ENGINE = MergeTree ORDER BY d TTL toDateTime(CAST(d + INTERVAL 100 YEAR AS UInt32));
INSERT INTO t VALUES ('2020-01-01 00:00:00');
OPTIMIZE TABLE t FINAL;
SELECT count() FROM t;
-- expect:
-- 1

-- case zone: a time after 2106 does not expire
CREATE TABLE t (d DateTime) ENGINE = MergeTree ORDER BY d TTL toDateTime(toUnixTimestamp(d + INTERVAL 100 YEAR, 'UTC'));
INSERT INTO t VALUES ('2020-01-01 00:00:00');
OPTIMIZE TABLE t FINAL;
SELECT count() FROM t;
-- expect:
-- 1

-- case greatest: a time after 2106 does not expire
CREATE TABLE t (d DateTime) ENGINE = MergeTree ORDER BY d TTL toDateTime(greatest(toUnixTimestamp(d + INTERVAL 100 YEAR), 1));
INSERT INTO t VALUES ('2020-01-01 00:00:00');
OPTIMIZE TABLE t FINAL;
SELECT count() FROM t;
-- expect:
-- 1

-- case choice: a time after 2106 does not expire
CREATE TABLE t (d DateTime) ENGINE = MergeTree ORDER BY d TTL toDateTime(if(d > 0, toUnixTimestamp(d + INTERVAL 100 YEAR), 1));
INSERT INTO t VALUES ('2020-01-01 00:00:00');
OPTIMIZE TABLE t FINAL;
SELECT count() FROM t;
-- expect:
-- 1

-- case any_function: the seconds stay wide through every function of numbers
CREATE TABLE t (d DateTime) ENGINE = MergeTree ORDER BY d TTL toDateTime(toUInt32(ifNull(round(abs(toUnixTimestamp(d + INTERVAL 100 YEAR)), -2), 0)));
INSERT INTO t VALUES ('2020-01-01 00:00:00');
OPTIMIZE TABLE t FINAL;
SELECT count() FROM t;
-- expect:
-- 1
