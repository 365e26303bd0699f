-- case null_key: the key of the constant is NULL
CREATE TABLE t (x Int32) ENGINE = MergeTree ORDER BY nullIf(x, 5) SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES (1), (5), (5), (5), (9);
SELECT (SELECT count() FROM t WHERE x = 5),
  (SELECT count() FROM t WHERE x IN (1, 5));
-- expect:
-- 3	4

-- case null_partition: the partition of the constant is NULL
CREATE TABLE t (x String) ENGINE = MergeTree PARTITION BY nullIf(x, '') ORDER BY tuple() SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES (''), ('a');
SELECT (SELECT count() FROM t WHERE x = '');
-- expect:
-- 1

-- case null_in_an_index: the indexed value of the constant is NULL
CREATE TABLE t (x String, INDEX i toInt32OrNull(x) TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY tuple() SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES ('a'), ('1');
SELECT (SELECT count() FROM t WHERE x = 'a');
-- expect:
-- 1

-- case nan_key: the key of the constant is NaN
CREATE TABLE t (x Int32) ENGINE = MergeTree ORDER BY sqrt(x) SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES (1), (-1), (-1), (9);
SELECT (SELECT count() FROM t WHERE x = -1);
-- expect:
-- 2

-- case enum_beside_another_text: the names are compared
CREATE TABLE t (x Enum8('z' = 1, 'b' = 2, 'a' = 3)) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 8, allow_nullable_key = 1;
INSERT INTO t VALUES ('z'), ('b'), ('a');
SELECT (SELECT count() FROM t WHERE x > 'c'),
  (SELECT count() FROM t WHERE x < 'c');
-- expect:
-- 1	2

-- case enums_in_an_array: the names are compared
CREATE TABLE t (x Array(Enum8('z' = 1, 'b' = 2, 'a' = 3))) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 8, allow_nullable_key = 1;
INSERT INTO t VALUES (['z']), (['b']), (['a']);
SELECT (SELECT count() FROM t WHERE x = ['b']);
-- expect:
-- 1

-- case text_beside_an_enum: a column is compared by name
CREATE TABLE t (x Nullable(String)) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1, allow_nullable_key = 1;
INSERT INTO t VALUES ('a'), ('z'), (NULL), (NULL);
SELECT (SELECT count() FROM t WHERE x = 'z' AND x > CAST('b' AS Enum8('z' = 1, 'b' = 2, 'a' = 3))),
  (SELECT count() FROM t WHERE ifNull(x, 'z') > CAST('b' AS Enum8('z' = 1, 'b' = 2, 'a' = 3)));
-- expect:
-- 1	3

-- case rounded_element: the next element decides
CREATE TABLE t (x Tuple(Decimal(38, 20), Int8)) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 8, allow_nullable_key = 1;
INSERT INTO t VALUES (('1', 9)), (('1.00000000000000000001', 1));
SELECT (SELECT count() FROM t WHERE x < (1.0, 5));
-- expect:
-- 1

-- case text_beyond_the_type: a bound and its opposite both fail
CREATE TABLE t (x Int8) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1;
INSERT INTO t VALUES (1), (2), (2), (3);
SELECT (SELECT count() FROM t WHERE NOT (x >= '300')),
  (SELECT count() FROM t WHERE x NOT BETWEEN '2' AND '300' OR NOT (x < '300')),
  (SELECT count() FROM t WHERE NOT ((x, x) < ('300', 1)));
-- expect:
-- 4	4	4

-- case text_in_a_variable_tuple: the names are compared
CREATE TABLE t (x Enum8('z' = 1, 'b' = 2, 'a' = 3)) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('z'), ('b'), ('a');
SELECT (SELECT count() FROM t WHERE (x, 1) < ('z', toInt8(x))),
  (SELECT count() FROM t WHERE (x, x) != ('3', x));
-- expect:
-- 2	3

-- case skipped_day: two days start at one time
CREATE TABLE t (x Date) ENGINE = MergeTree ORDER BY toYYYYMMDD(x) SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('2011-12-29'), ('2011-12-30'), ('2011-12-30'), ('2011-12-31');
SELECT (SELECT count() FROM t WHERE x = toDateTime('2011-12-31 00:00:00', 'Pacific/Apia')),
  (SELECT count() FROM t WHERE x >= toDateTime('2011-12-31 00:00:00', 'Pacific/Apia'));
-- expect:
-- 3	3

-- case integers_in_a_tuple: they prune beside a time and an enum, and do not wrap
CREATE TABLE t (x Tuple(DateTime, Enum8('z' = -1, 'a' = 1))) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1;
INSERT INTO t SELECT (intDiv(number, 2), if(number % 2, 'a', 'z')) FROM numbers(20);
SELECT (SELECT count() < 5 FROM t WHERE indexHint(x = (3, 1))), (SELECT count() FROM t WHERE x = (3, 1)),
  (SELECT count() FROM t WHERE x < (3, 255)), (SELECT count() FROM t WHERE NOT (x < (3, 0))),
  (SELECT count() FROM t WHERE x > (-1, 1)), (SELECT count() FROM t WHERE x < (4294967297, 1));
-- expect:
-- 1	1	8	13	20	20
