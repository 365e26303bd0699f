-- case if_null_of_a_time: the constant is read in the zone of the result
CREATE TABLE t (x Nullable(DateTime('Asia/Tokyo'))) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES (NULL), (NULL), (3600), (18000), (20000);
SELECT (SELECT count() FROM t WHERE ifNull(x, toDateTime(0, 'UTC')) = '1970-01-01 09:00:00'),
  (SELECT count() FROM t WHERE ifNull(x, toDateTime64(0, 3, 'UTC')) = '1970-01-01 05:00:00');
-- expect:
-- 2	1

-- case if_null_of_an_enum: the result is ordered by name
CREATE TABLE t (x Nullable(Enum8('z' = 1, 'b' = 2, 'a' = 3))) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES (NULL), ('z'), ('z'), ('b'), ('a');
SELECT (SELECT count() FROM t WHERE ifNull(x, '') > 'b'),
  (SELECT count() FROM t WHERE coalesce(x, 'q') < 'b');
-- expect:
-- 2	1

-- case nullable_number: a value that stands for the column has its type
CREATE TABLE t (x Nullable(Int32)) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES (NULL), (NULL), (1), (2);
SELECT (SELECT count() FROM t WHERE ifNull(x, 7) < '300'),
  (SELECT count() FROM t WHERE x = 1 AND map(1, x)[2] IS NULL),
  (SELECT count() FROM t WHERE x = 1 AND isNullable(x));
-- expect:
-- 4	1	1

-- case key_of_a_nullable_column: the key of a constant is computed in the column's type
CREATE TABLE t (x Nullable(Int32)) ENGINE = MergeTree ORDER BY x + byteSize(x) SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES (1), (5), (9);
SELECT (SELECT count() FROM t WHERE x = 1);
-- expect:
-- 1

-- case low_cardinality_key: it keeps the name of its type
CREATE TABLE t (x LowCardinality(String)) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES ('a'), ('a'), ('a'), ('b');
SELECT (SELECT count() FROM t WHERE x = 'a' AND toTypeName(x) != 'String'),
  (SELECT count() FROM t WHERE concat(x, toTypeName(x)) = 'aLowCardinality(String)');
-- expect:
-- 3	3

-- case other_name_of_utc: pruning sees the session's name
CREATE TABLE t (x UInt8) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES (3), (5), (13), (13);
SET session_timezone = 'Etc/Universal';
SELECT (SELECT count() FROM t WHERE x = length(timezoneOf(toDateTime(0)))),
  (SELECT count() FROM t WHERE x = length(timeZoneOf(toDateTime(x)))),
  (SELECT count() FROM t WHERE x = length(formatDateTimeInJodaSyntax(toDateTime(0), 'zzzz'))),
  (SELECT count() FROM t WHERE x = 5 SETTINGS force_primary_key = 1);
-- expect:
-- 2	2	2	1

-- case other_name_of_utc_in_a_mutation: it sees the session's name
CREATE TABLE t (x UInt8) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES (3), (13);
SET session_timezone = 'Etc/Universal';
ALTER TABLE t DELETE WHERE x = length(timezoneOf(toDateTime(x))) SETTINGS mutations_sync = 1;
SELECT (SELECT count() FROM t WHERE x = 3),
  (SELECT count() FROM t WHERE x = 13);
-- expect:
-- 1	0

-- case repeated_repetition: its character is no part of the prefix
CREATE TABLE t (x String) ENGINE = MergeTree PARTITION BY x ORDER BY x;
INSERT INTO t VALUES ('5'), ('6');
SELECT x FROM t WHERE match(x, '^5a+(?i)*');
-- expect:
-- 5
