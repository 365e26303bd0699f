-- case tuples_with_nan: tuples are compared element by element, and NaN is neither less, equal nor greater
CREATE TABLE t (id Int8, k Tuple(Float64, Int8)) ENGINE = MergeTree ORDER BY id;
INSERT INTO t VALUES (1, (2, 0)), (2, (9, 0)), (3, (nan, 0));
SELECT countIf(k > (5, 0)), countIf(k < (nan, 0)), countIf(k = k), countIf(k != k) FROM t;
SELECT (1, nan) < (2, nan), (1, nan) >= (1, 0), ((nan, 1), 2) > ((1, 1), 2), (nan, 1) <=> (nan, 1);
-- expect:
-- 1	0	2	1
-- 1	0	0	0

-- case tuples_of_mixed_types: each pair of elements is compared as it would be alone
SELECT (-1, 1) < (toUInt64(1), 1), (toInt64(1), 1) = (1.0, 1), (toDateTime(5), 1) > (3, 1), (toDate(1), 1) = ('1970-01-02', 1);
SELECT (1, toNullable(2)) < (2, CAST(NULL, 'Nullable(Int8)')), (1, toNullable(2)) < (1, CAST(NULL, 'Nullable(Int8)'));
-- expect:
-- 1	1	1	1
-- 1	\N

-- case times_and_numbers: a time is compared with a number of seconds, and a date is not
CREATE TABLE t (at DateTime, fine DateTime64(3)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES (1750000000, '2020-01-01 00:00:00.5'), (0, '1960-01-01 00:00:00');
SELECT count() FROM t WHERE at BETWEEN 1 AND 1760000000;
SELECT at > -5, at < 5000000000, 7.5 < at, fine > 1577836800, fine = 1577836800.5, fine < toDecimal32(0, 1) FROM t ORDER BY at;
SELECT toDate('2024-01-01') > 7;
-- expect:
-- 1
-- 1	1	0	0	0	1
-- 1	1	1	1	1	0
-- error 43

-- case stored_numbers: enums, times of day, addresses and intervals are compared with numbers
SELECT CAST('a', 'Enum8(\'a\' = 1)') = 1, toTime('01:00:00') > 7, toIPv4('1.2.3.4') > 7, toIntervalDay(1) = 1;
-- expect:
-- 1	1	1	1

-- case far_dates: dates and times of different types are compared without wrapping round (26.7 wraps some of them)
CREATE TABLE t (at DateTime) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES (0), (1750000000), (4294967295);
SELECT count() FROM t WHERE at < toDate('2140-01-01');
SELECT toDate32('2299-01-01') > toDateTime64('2024-01-01', 9), toDateTime64('2299-01-01', 0) > toDateTime64('2024-01-01', 9);
SELECT toDate(0) < toDateTime(0, 'Asia/Tokyo'), has([toDate('2140-01-01')], toDateTime('2003-11-24 17:31:44'));
-- expect:
-- 3
-- 1	1
-- 1	0

-- case in_agrees_with_equals: a member is neither wrapped nor cut to fit, and a float finds the decimal that it equals
CREATE TABLE t (id UInt8, m Decimal(9, 2), d Date, at DateTime('UTC')) ENGINE = MergeTree ORDER BY m;
INSERT INTO t VALUES (0, 19.99, '2149-06-06', '2020-01-01 00:00:00');
SELECT m IN (19.99), m IN (0.1, 19.99), m IN (19.991), m IN (SELECT 19.99), m NOT IN (19.99) FROM t;
SELECT count() FROM t WHERE m IN (19.99, 0.1);
SELECT id IN ('256'), id IN ('0', '256'), d IN (toDate32('1969-12-31')), d IN (toDate32('2149-06-06')), d IN ('2149-06-06') FROM t;
SELECT at IN (toDateTime64('2020-01-01 00:00:00.5', 1, 'UTC')), at IN (toDateTime64('2020-01-01 00:00:00', 1, 'UTC')), at IN ('2020-01-01 00:00:00') FROM t;
SELECT toDate('2020-01-01') IN (toDateTime('2020-01-01 10:00:00'));
-- expect:
-- 1	1	0	1	0
-- 1
-- 0	1	0	1	1
-- 0	1	1
-- 1

-- case floats_find_decimals_through_indexes: CAST cuts 19.99 to 19.98, which must not rule out the decimal 19.99
CREATE TABLE t (k Decimal(9, 2), b Decimal(9, 2), s Decimal(9, 2), INDEX ib b TYPE minmax, INDEX is s TYPE set(0)) ENGINE = MergeTree ORDER BY (k, -k) SETTINGS index_granularity = 1;
INSERT INTO t VALUES (19.98, 19.98, 19.98), (19.99, 19.99, 19.99), (20, 20, 20);
SELECT k FROM t WHERE k = 19.99 AND b = 19.99 AND s = 19.99;
SELECT k FROM t WHERE k IN (19.99, 0.1) AND b IN (19.99, 0.1) AND s IN (19.99, 0.1);
SELECT count() FROM t WHERE k NOT IN (19.99, 0.1);
SELECT count() FROM t WHERE b != 19.99 AND s NOT IN (19.99, 20.0);
SELECT k FROM t WHERE k >= 19.99 AND k <= 19.99;
-- expect:
-- 19.99
-- 19.99
-- 2
-- 1
-- 19.99
-- case in_other_enum: IN does not take one name for another
SELECT CAST('a' AS Enum('a' = 1, 'b' = 2)) IN (SELECT CAST('b' AS Enum('b' = 1, 'a' = 2)));
SELECT CAST('a' AS Enum('a' = 1, 'b' = 2)) IN (SELECT CAST('a' AS Enum('a' = 1)));
-- expect:
-- error 70
-- 1

-- case in_nested_constant: the depth tells one member from a list of them
CREATE TABLE t (a Array(UInt8), p Tuple(UInt8, UInt8), k UInt8) ORDER BY (a, p, k) SETTINGS index_granularity = 1;
INSERT INTO t VALUES ([1], (1, 2), 3), ([2], (3, 4), 5);
SELECT k FROM t WHERE (p, k) IN ((1, 2), 3);
SELECT k FROM t WHERE (p, p) IN ((3, 4), (3, 4));
SELECT k FROM t WHERE a IN [[2], [7]];
SELECT k FROM t WHERE a NOT IN [[2], [7]];
-- expect:
-- 3
-- 5
-- 5
-- 3

-- case inner_tuples_as_text: a list is not one member just because it is as deep as the value
SELECT (1, (2, 3)) IN ((1, '(2,3)'), (2, '(3,4)'));
-- expect:
-- 1
