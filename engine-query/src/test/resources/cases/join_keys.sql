-- case any_inner_key_types: ANY INNER gives one row for each key, even if no type holds both sides
CREATE VIEW a AS SELECT toInt64(number % 10) AS x FROM numbers(100);
CREATE VIEW b AS SELECT number % 5 AS y FROM numbers(20);
SELECT count(), sum(x) FROM a ANY JOIN b ON x = toFloat64(y);
SELECT count(), sum(x) FROM a ANY JOIN b ON x = toUInt256(y) SETTINGS max_block_size = 3;
SELECT count(), sum(x) FROM a ANY JOIN b ON x % 2 = y % 2 AND x = toUInt256(y) AND y > 1;
-- expect:
-- 5	10
-- 5	10
-- 3	9

-- case null_variant_keys: a NULL in a Variant or a Dynamic equals nothing
CREATE TABLE t (v Variant(Int8, String), d Dynamic) ENGINE = MergeTree ORDER BY ();
INSERT INTO t VALUES (NULL, NULL), ('a', 'a');
SELECT count() FROM t AS a, t AS b WHERE a.v = b.v;
SELECT count() FROM t AS a FULL JOIN t AS b USING v;
SELECT count() FROM t AS a JOIN t AS b ON a.v <=> b.v;
SELECT count() FROM t AS a JOIN t AS b ON a.d = b.d SETTINGS allow_dynamic_type_in_join_keys = 1;
SELECT count() FROM t AS a ASOF JOIN t AS b ON isNull(a.d) = isNull(b.d) AND a.v >= b.v;
-- expect:
-- 1
-- 3
-- 2
-- 1
-- error 44

-- case tuple_keys: tuples match in a join as they do in an expression
SELECT count() FROM (SELECT ('a\0', 1) AS x) AS a JOIN (SELECT (toFixedString('a', 2), 1) AS y) AS b ON x = y;
SET allow_experimental_nullable_tuple_type = 1;
CREATE VIEW t AS SELECT * FROM values('i UInt8, v Nullable(Tuple(Nullable(Float64), Nullable(Int8)))', (1, NULL), (2, (NULL, NULL)), (3, (0, 0)));
SELECT count() FROM t AS a JOIN t AS b ON a.v <=> b.v;
-- expect:
-- 1
-- 3

-- case asof_tuples: ASOF refuses just the tuples that have no place in the order
CREATE TABLE t (k UInt8, i UInt8, v Tuple(Float64, Nullable(Int8))) ENGINE = MergeTree ORDER BY i;
INSERT INTO t VALUES (0, 1, (1, 1)), (0, 2, (1, 2)), (0, 3, (nan, 1)), (0, 4, (1, NULL));
SELECT a.i, b.i FROM t AS a ASOF JOIN t AS b ON a.k = b.k AND a.v < b.v AND a.i < 3 AND b.i < 3;
SELECT a.i, b.i FROM t AS a ASOF JOIN t AS b ON a.k = b.k AND a.v < b.v AND a.i = 1 AND b.i = 3;
SELECT a.i, b.i FROM t AS a ASOF JOIN t AS b ON a.k = b.k AND a.v > b.v AND a.i = 4 AND b.i = 1;
-- expect:
-- 1	2
-- error 395
-- error 395

-- case null_safe_tuple_keys: a join follows <=>, which compares tuples that can hold NULL as a sort does
CREATE VIEW a AS SELECT (nan, toNullable(1)) AS f, ('a\0', toNullable(1)) AS s;
CREATE VIEW b AS SELECT (nan, 1) AS g, (toFixedString('a', 2), 1) AS t;
SELECT f <=> g, s <=> t FROM a, b;
SELECT (SELECT count() FROM a JOIN b ON f <=> g), (SELECT count() FROM a JOIN b ON s <=> t);
-- expect:
-- 1	0
-- 1	0
