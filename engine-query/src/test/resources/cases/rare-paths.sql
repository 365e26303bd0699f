-- Paths of the optimizer and the operators that common queries do not take.

-- case rare_fill_of_types: WITH FILL counts in wide integers, the upper half of UInt64 and floats
SELECT toInt128(number * 3) AS x FROM numbers(2) ORDER BY x WITH FILL;
SELECT toUInt64(18446744073709551610 + number * 2) AS x FROM numbers(2) ORDER BY x WITH FILL;
SELECT number * 3.25 AS x FROM numbers(2) ORDER BY x WITH FILL STEP 0.5 STALENESS 1;
SELECT toDate('2024-01-01') + number * 130 AS x FROM numbers(2) ORDER BY x WITH FILL STEP INTERVAL 1 MONTH STALENESS INTERVAL 2 MONTH;
-- expect:
-- 0
-- 1
-- 2
-- 3
-- 18446744073709551610
-- 18446744073709551611
-- 18446744073709551612
-- 0
-- 0.5
-- 3.25
-- 3.5
-- 4
-- 2024-01-01
-- 2024-02-01
-- 2024-05-10
-- 2024-06-01
-- 2024-07-01

-- case rare_fill_of_two_columns: the later column runs through its range for each value of the earlier one
SELECT number * 2 AS x, 1 AS y FROM numbers(2) ORDER BY x WITH FILL, y WITH FILL FROM 0 TO 3;
SELECT number * 2 AS x, number + 4 AS y FROM numbers(2) ORDER BY x WITH FILL, y WITH FILL;
-- expect:
-- 0	0
-- 0	1
-- 0	2
-- 1	0
-- 1	1
-- 1	2
-- 2	0
-- 2	1
-- 2	2
-- 0	4
-- 1	0
-- 2	5

-- case rare_totals_of_a_union: a union keeps the totals of an operand, in its own types
SELECT * FROM (SELECT toInt16(-1) AS k, toUInt64(7) AS n UNION ALL SELECT number % 2 AS k, count() FROM numbers(5) GROUP BY k WITH TOTALS) ORDER BY k;
-- expect:
-- -1	7
-- 0	3
-- 1	2
--
-- 0	5

-- case rare_common_condition_of_branches: a key that each branch of an OR has joins the tables
SELECT a.number, b.number FROM numbers(6) AS a, numbers(6) AS b WHERE (a.number = b.number + 1 AND a.number < 2) OR (a.number = b.number + 1 AND b.number > 3) ORDER BY 1;
SELECT count() FROM numbers(6) AS a, numbers(6) AS b WHERE a.number = b.number OR (a.number = b.number AND b.number > 3);
-- expect:
-- 1	0
-- 5	4
-- 6

-- case rare_implied_join_key: two small tables are joined by the equality that a large one implies
CREATE TABLE large (k UInt32, s String) ORDER BY k AS SELECT number % 500, toString(number) FROM numbers(20000);
CREATE TABLE one (k UInt32, s String) ORDER BY k AS SELECT number * 2, toString(number) FROM numbers(10);
CREATE TABLE other (k UInt32, s String) ORDER BY k AS SELECT number * 3, toString(number) FROM numbers(10);
SELECT count(), sum(large.k) FROM one, large, other WHERE one.k = large.k AND large.k = other.k;
SELECT count() FROM one, large WHERE one.k = large.k AND large.s NOT LIKE '%1%' AND one.s LIKE '%2%' AND NOT isNaN(large.k);
SELECT count() FROM (SELECT one.k AS k FROM one, other) AS pairs JOIN large USING (k);
SELECT count() FROM (SELECT other.k AS k FROM one RIGHT JOIN other ON one.k = other.k) AS pairs JOIN large USING (k);
SELECT count() FROM (SELECT other.k AS k FROM one FULL JOIN other ON one.k = other.k) AS pairs JOIN large USING (k);
-- expect:
-- 160	1440
-- 18
-- 4000
-- 400
-- 640

-- case rare_join_keys: Bool joins a number by value, and ASOF needs an equality
SELECT n, b FROM (SELECT toUInt8(number) AS n FROM numbers(3)) AS l JOIN (SELECT true AS b) AS r ON n = b;
SELECT * FROM numbers(2) AS a ASOF JOIN numbers(2) AS b ON a.number >= b.number;
-- expect:
-- 1	true
-- error 48

-- case rare_asof_filter: the keys of an ASOF join bound the read of its left side
CREATE TABLE l (k UInt32, at UInt32) ORDER BY k SETTINGS index_granularity = 8 AS SELECT number, 500 FROM numbers(1000);
SELECT count(), min(l.k), max(l.k), sum(r.at) FROM l ASOF JOIN (SELECT toUInt32(100 + number % 50) AS k, toUInt32(number) AS at FROM numbers(70000)) AS r ON l.k = r.k AND l.at >= r.at;
-- expect:
-- 50	100	149	23775

-- case rare_subcolumns: sizes and paths are read alone below windows and filters
CREATE TABLE t (k UInt8, a Array(UInt8), doc JSON(n UInt8)) ORDER BY k;
INSERT INTO t VALUES (1, [], '{"n": 5}'), (2, [7], '{"n": 6}');
SELECT empty(a), notEmpty(a) FROM t ORDER BY k;
SELECT doc.n, sum(doc.n) OVER (ORDER BY doc.n DESC) FROM (SELECT * FROM t) ORDER BY k;
-- expect:
-- 1	0
-- 0	1
-- 5	11
-- 6	6

-- case rare_key_order: a constant on the left of an equality fixes a column of the key
CREATE TABLE t (a UInt8, b UInt8) ORDER BY (a, b) AS SELECT number % 2, 9 - number FROM numbers(6);
SELECT b FROM t WHERE 1 = a ORDER BY b LIMIT 2;
-- expect:
-- 4
-- 6

-- case rare_sort_keys: arrays of tuples and of NULLs are ordered by their elements
SELECT [(number % 2, toString(3 - number))] AS x FROM numbers(3) ORDER BY x DESC;
SELECT arrayMap(x -> NULL, range(2 - number)) AS x FROM numbers(3) ORDER BY x;
-- expect:
-- [(1,'2')]
-- [(0,'3')]
-- [(0,'1')]
-- []
-- [NULL]
-- [NULL,NULL]

-- case rare_frame_bounds: an offset that leaves the type's range reaches the end of the partition
SELECT count() OVER (ORDER BY x RANGE BETWEEN 5 PRECEDING AND 5 FOLLOWING) FROM values('x Int64', -9223372036854775808, -9223372036854775806, 0, 9223372036854775806, 9223372036854775807) ORDER BY x;
-- expect:
-- 2
-- 2
-- 1
-- 2
-- 2
