-- case long_decimals: several equal one float
CREATE TABLE t (x Decimal(38, 20)) ENGINE = MergeTree ORDER BY cityHash64(x) SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('1'), ('0.99999999999999999999'), ('0.99999999999999999999');
SELECT (SELECT count() FROM t WHERE x = 1.0),
  (SELECT count() FROM t WHERE x = 1.0 AND toString(x) != '1'),
  (SELECT count() FROM t WHERE x >= 1.0 AND x < 1);
-- expect:
-- 3	2	2

-- case nanoseconds: several equal one float
CREATE TABLE t (x DateTime64(9, 'UTC'), INDEX i x TYPE bloom_filter GRANULARITY 1) ENGINE = MergeTree ORDER BY toYYYYMM(x) SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('2019-12-31 23:59:59.999999999'), ('2019-12-31 23:59:59.999999999'), ('2020-01-01 00:00:00');
SELECT (SELECT count() FROM t WHERE x = 1577836800.0),
  (SELECT count() FROM t WHERE x >= 1577836800.0);
-- expect:
-- 3	3

-- case dynamic_column: values of several types equal one constant
CREATE TABLE t (x Dynamic) ENGINE = MergeTree ORDER BY tuple() SETTINGS index_granularity = 1;
INSERT INTO t VALUES (1::Int64), (1::Float64), (nan::Float64);
SELECT (SELECT count() FROM t WHERE x = 1 AND dynamicType(x) = 'Float64'),
  (SELECT count() FROM t WHERE NOT x < 5 AND NOT x > 0);
-- expect:
-- 1	1

-- case dynamic_constant: it compares as the value in it does
CREATE TABLE t (x String, INDEX i x TYPE bloom_filter GRANULARITY 1) ENGINE = MergeTree ORDER BY tuple() SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('a'), ('a\0'), ('b');
SELECT (SELECT count() FROM t WHERE x = CAST(toFixedString('a', 2), 'Dynamic'));
-- expect:
-- 2

-- case float_among_integers: the index finds what the search does
CREATE TABLE t (x Array(Int64), INDEX i x TYPE bloom_filter GRANULARITY 1) ENGINE = MergeTree ORDER BY tuple() SETTINGS index_granularity = 1;
INSERT INTO t VALUES ([1]), ([9007199254740993]), ([9007199254740992]);
SELECT (SELECT count() FROM t WHERE has(x, 9007199254740992.0));
-- expect:
-- 1

-- case low_cardinality_key: a cast to Dynamic keeps the type
CREATE TABLE t (x LowCardinality(String)) ENGINE = MergeTree ORDER BY x SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('a'), ('a'), ('b');
SELECT (SELECT count() FROM t WHERE dynamicType(CAST(x, 'Dynamic')) = 'LowCardinality(String)');
-- expect:
-- 3

-- case dynamic_set_index: NaN and NULL have no order
CREATE TABLE t (x Dynamic, INDEX i x TYPE set(9) GRANULARITY 1) ENGINE = MergeTree ORDER BY tuple() SETTINGS index_granularity = 1;
INSERT INTO t VALUES (1::Int64), (nan::Float64), (NULL);
SELECT (SELECT count() FROM t WHERE NOT x < 5 AND NOT x > 0),
  (SELECT count() FROM t WHERE x IS NULL),
  (SELECT count() FROM t WHERE x != 1);
-- expect:
-- 1	1	1

-- case between_marks: a key between two that equal a float equals it too
CREATE TABLE t (x Decimal(38, 20), y Int8) ENGINE = MergeTree ORDER BY (x, y) SETTINGS index_granularity = 2;
INSERT INTO t VALUES ('0.99999999999999999998', 9), ('0.99999999999999999999', 5), ('1', 1), ('1.00000000000000000001', 5), ('19.99', 1);
SELECT count() FROM t WHERE x = 1.0 AND y = 5;
-- expect:
-- 2

-- case alternatives: equalities find more than IN does
CREATE TABLE t (x String, d Decimal(38, 20), INDEX i x TYPE set(9) GRANULARITY 1) ENGINE = MergeTree ORDER BY d SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('a', '1'), ('a\0', '2'), ('a\0\0', '3'), ('b', '19.99');
SELECT (SELECT count() FROM t WHERE x = toFixedString('a', 2) OR x = 'b'),
  (SELECT count() FROM t WHERE if(d > 0, d, d) = 19.99 OR if(d > 0, d, d) = 1);
-- expect:
-- 4	2

-- case float_bound: it equals both the row and the other bound
CREATE TABLE t (x Decimal(9, 2)) ENGINE = MergeTree ORDER BY x;
INSERT INTO t VALUES ('19.99');
SELECT (SELECT count() FROM t WHERE x >= 19.99 AND x < toDecimal128('19.99000000000000000001', 20)),
  (SELECT count() FROM t WHERE x <= 19.99 AND x != toDecimal128('19.99000000000000000001', 20));
-- expect:
-- 1	1

-- case tuple_not_in: it keeps the other values that equal a member
CREATE TABLE t (x Decimal(38, 20), y Int8) ENGINE = MergeTree ORDER BY (x, y);
INSERT INTO t VALUES ('0.99999999999999999999', 5);
SELECT (SELECT count() FROM t WHERE (x, y) NOT IN ((1.0, 5), (2.0, 5)))
  = (SELECT countIf((x, y) NOT IN ((1.0, 5), (2.0, 5))) FROM t);
-- expect:
-- 1
