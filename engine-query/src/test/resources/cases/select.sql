-- case set_operations: INTERSECT and EXCEPT count equal rows, and INTERSECT binds first
CREATE TABLE a (n Nullable(UInt8), s String) ENGINE = MergeTree ORDER BY s;
CREATE TABLE b (n Int16, s LowCardinality(String)) ENGINE = MergeTree ORDER BY s;
INSERT INTO a VALUES (1, 'p'), (1, 'p'), (1, 'p'), (2, 'q'), (NULL, 'r');
INSERT INTO b VALUES (1, 'p'), (1, 'p'), (2, 'x');
SELECT * FROM (SELECT * FROM a INTERSECT SELECT * FROM b) FORMAT TSVWithNamesAndTypes;
SELECT * FROM (SELECT * FROM a EXCEPT ALL SELECT * FROM b) ORDER BY s;
SELECT * FROM (SELECT * FROM a EXCEPT DISTINCT SELECT * FROM b) ORDER BY s;
SELECT * FROM a INTERSECT DISTINCT SELECT * FROM b;
SELECT n, n FROM a INTERSECT SELECT NULL, NULL;
SELECT 1 UNION ALL SELECT 2 EXCEPT SELECT 1;
SELECT 3 EXCEPT SELECT 3 UNION ALL SELECT 3;
SELECT arrayJoin([4, 5]) EXCEPT SELECT arrayJoin([4, 5]) INTERSECT SELECT 5;
SELECT count(), sum(n) FROM (SELECT number % 2 AS n FROM numbers(3000) EXCEPT SELECT 1 FROM numbers(7));
SELECT count() FROM a WHERE s IN (SELECT s FROM a EXCEPT DISTINCT SELECT s FROM b);
SELECT count() FROM (SELECT s FROM a INTERSECT SELECT s FROM b) SETTINGS intersect_default_mode = 'DISTINCT';
SELECT 6 UNION SELECT 6 SETTINGS union_default_mode = 'DISTINCT';
SELECT 6 UNION SELECT 6;
SELECT 1 INTERSECT SELECT 1, 2;
-- expect:
-- n	s
-- Nullable(Int16)	String
-- 1	p
-- 1	p
-- 1	p
-- 2	q
-- \N	r
-- 2	q
-- \N	r
-- 1	p
-- \N	\N
-- 2
-- 3
-- 4
-- 2993	1493
-- 2
-- 1
-- 6
-- error 558
-- error 596

-- case with_fill: rows are added between, before and behind those of the query
CREATE TABLE stock (shop String, day Date, sold UInt8, level UInt8) ENGINE = MergeTree ORDER BY day;
INSERT INTO stock VALUES ('a', '2025-03-01', 2, 40), ('a', '2025-03-04', 5, 35), ('b', '2025-03-03', 1, 9);
SELECT day, sold FROM stock ORDER BY day WITH FILL;
SELECT shop, day, level FROM stock ORDER BY shop, day WITH FILL FROM toDate('2025-03-02') TO toDate('2025-03-06') INTERPOLATE (level AS level - 1);
SELECT day, sold, level FROM stock ORDER BY day DESC WITH FILL STEP INTERVAL -1 DAY INTERPOLATE LIMIT 3;
SELECT toStartOfMonth(day) AS m, sum(sold) FROM stock GROUP BY m ORDER BY m WITH FILL TO toDate('2025-06-01') STEP INTERVAL 1 MONTH;
WITH 90 AS seconds SELECT toDateTime(number * 200, 'UTC') AS t FROM numbers(2) ORDER BY t WITH FILL STEP seconds;
SELECT toDateTime64(number, 3, 'UTC') AS t FROM numbers(2) ORDER BY t WITH FILL STEP 0.4;
SELECT toDateTime64(number, 3, 'UTC') AS t FROM numbers(2) ORDER BY t WITH FILL STEP INTERVAL 500 MILLISECOND;
SELECT number / 2 AS f FROM numbers(0) ORDER BY f WITH FILL FROM 1 TO 2 STEP 0.5;
SELECT count(), max(n) FROM (SELECT toUInt8(250) AS n ORDER BY n WITH FILL TO 256);
SELECT count() FROM (SELECT number FROM numbers(1) ORDER BY number WITH FILL TO 200000);
SELECT number * 10 AS n FROM numbers(2) ORDER BY n WITH FILL STALENESS 3;
SELECT shop FROM stock ORDER BY shop WITH FILL;
SELECT sold FROM stock ORDER BY sold WITH FILL STEP 0;
SELECT sold FROM stock ORDER BY sold DESC WITH FILL STEP 1;
SELECT sold FROM stock ORDER BY sold WITH FILL FROM 5 TO 1;
SELECT sold FROM stock ORDER BY sold WITH FILL INTERPOLATE (sold AS 1);
-- expect:
-- 2025-03-01	2
-- 2025-03-02	0
-- 2025-03-03	1
-- 2025-03-04	5
-- a	2025-03-01	40
-- a	2025-03-02	39
-- a	2025-03-03	38
-- a	2025-03-04	35
-- a	2025-03-05	34
-- b	2025-03-02	255
-- b	2025-03-03	9
-- b	2025-03-04	8
-- b	2025-03-05	7
-- 2025-03-04	5	35
-- 2025-03-03	1	9
-- 2025-03-02	1	9
-- 2025-03-01	8
-- 2025-04-01	0
-- 2025-05-01	0
-- 1970-01-01 00:00:00
-- 1970-01-01 00:01:30
-- 1970-01-01 00:03:00
-- 1970-01-01 00:03:20
-- 1970-01-01 00:00:00.000
-- 1970-01-01 00:00:00.400
-- 1970-01-01 00:00:00.800
-- 1970-01-01 00:00:01.000
-- 1970-01-01 00:00:00.000
-- 1970-01-01 00:00:00.500
-- 1970-01-01 00:00:01.000
-- 1
-- 1.5
-- 6	255
-- 200000
-- 0
-- 1
-- 2
-- 10
-- 11
-- 12
-- error 475
-- error 475
-- error 475
-- error 475
-- error 475

-- case recursive: each step reads the rows of the step before
CREATE TABLE folders (id UInt8, parent UInt8) ENGINE = MergeTree ORDER BY id;
INSERT INTO folders VALUES (1, 0), (2, 1), (3, 2), (4, 0);
WITH RECURSIVE below AS (SELECT id, [id] AS path FROM folders WHERE id = 1 UNION ALL SELECT f.id, arrayConcat(path, [f.id]) FROM folders AS f JOIN below AS b ON f.parent = b.id) SELECT * FROM below ORDER BY id;
WITH RECURSIVE t AS (SELECT 1 AS n UNION ALL SELECT n + 1 FROM t WHERE n < 300) SELECT max(n), toTypeName(max(n)) FROM t;
WITH RECURSIVE t AS (SELECT toUInt64(1) AS n UNION ALL SELECT n + 1 FROM t) SELECT n FROM t LIMIT 2;
WITH RECURSIVE t AS (SELECT 1 AS n UNION ALL SELECT n + 1 FROM t) SELECT count() FROM t SETTINGS max_recursive_cte_evaluation_depth = 20;
WITH RECURSIVE t AS (SELECT 1 AS n EXCEPT SELECT n + 1 FROM t) SELECT count() FROM t;
WITH RECURSIVE t AS (SELECT 7 AS n UNION ALL SELECT 8) SELECT sum(n) FROM t;
CREATE VIEW v AS WITH RECURSIVE t AS (SELECT id FROM folders WHERE id = 2 UNION ALL SELECT id FROM folders WHERE parent IN (SELECT id FROM t)) SELECT * FROM t;
SELECT sum(id) FROM v;
-- expect:
-- 1	[1]
-- 2	[1,2]
-- 3	[1,2,3]
-- 300	UInt64
-- 1
-- 2
-- error 306
-- error 1
-- 15
-- 5

-- case correlated: a subquery may use the columns of the query around it
CREATE TABLE shelves (id UInt8, width UInt16) ENGINE = MergeTree ORDER BY id;
CREATE TABLE books (shelf UInt8, pages UInt16) ENGINE = MergeTree ORDER BY shelf;
INSERT INTO shelves VALUES (1, 200), (2, 90), (3, 50), (3, 90);
INSERT INTO books VALUES (1, 100), (1, 250), (3, 80);
SELECT id FROM shelves AS s WHERE NOT EXISTS (SELECT 1 FROM books AS b WHERE b.shelf = s.id);
SELECT id, width FROM shelves WHERE EXISTS (SELECT * FROM books WHERE shelf = id AND pages > width) OR id = 2 ORDER BY id;
SELECT id, (SELECT max(pages) FROM books AS b WHERE b.shelf = s.id) AS m, toTypeName(m) FROM shelves AS s ORDER BY id;
SELECT b.pages FROM shelves AS s, books AS b WHERE s.id = b.shelf AND b.pages = (SELECT min(pages) FROM books AS c, shelves AS t WHERE c.shelf = t.id AND t.id = s.id) ORDER BY 1;
SELECT (SELECT pages FROM books WHERE shelf = id AND pages < 200) AS p, (SELECT id + 1) FROM shelves ORDER BY id;
SELECT id FROM shelves WHERE id IN (SELECT shelf FROM books WHERE pages > width) ORDER BY id;
SELECT (SELECT pages FROM books WHERE shelf = id ORDER BY pages LIMIT 1) FROM shelves ORDER BY id;
SELECT (SELECT max(pages) FROM books WHERE shelf = nothing) FROM shelves;
-- expect:
-- 2
-- 1	200
-- 2	90
-- 3	50
-- 1	250	Nullable(UInt16)
-- 2	\N	Nullable(UInt16)
-- 3	80	Nullable(UInt16)
-- 3	80	Nullable(UInt16)
-- 80
-- 80
-- 100
-- 100	2
-- \N	3
-- 80	4
-- 80	4
-- 1
-- 3
-- 100
-- \N
-- 80
-- 80
-- error 47

-- case correlated_with_equal_outer_rows: 26.7 counts an inner row once for each equal outer row
SELECT o.a, (SELECT sum(i.a) FROM (SELECT arrayJoin([1, 9]) AS a) AS i WHERE i.a < o.a) FROM (SELECT arrayJoin([2, 2, 4]) AS a) AS o ORDER BY o.a;
-- expect:
-- 2	1
-- 2	1
-- 4	1

-- case correlated_as_in_standard_sql: 26.7 counts NULL for no rows, takes any of several rows, and refuses some of these
CREATE TABLE books (shelf UInt8, pages UInt16) ENGINE = MergeTree ORDER BY shelf;
INSERT INTO books VALUES (1, 100), (1, 250);
SELECT (SELECT count() FROM books WHERE shelf = number), (SELECT count() FROM books WHERE shelf > number) FROM numbers(2) ORDER BY number;
SELECT number % 2 AS n, count(), (SELECT max(pages) FROM books WHERE shelf = n) FROM numbers(3) GROUP BY n ORDER BY n;
SELECT (SELECT sum(pages) + number FROM books WHERE pages < number * 120) FROM numbers(3) ORDER BY number;
SELECT sum((SELECT 0.5 * avg(pages) FROM books WHERE shelf = number)) FROM numbers(3);
SELECT (SELECT pages FROM books WHERE shelf = number) FROM numbers(2);
SELECT (SELECT max(pages) FROM (SELECT pages FROM books WHERE shelf = number)) FROM numbers(2) ORDER BY number;
SELECT (SELECT max(pages) FROM books WHERE EXISTS (SELECT 1 WHERE number = 1)) FROM numbers(2) ORDER BY number;
-- expect:
-- 0	2
-- 2	0
-- 0	2	\N
-- 1	1	250
-- \N
-- 101
-- 102
-- 87.5
-- error 395
-- \N
-- 250
-- \N
-- 250

-- case standard_forms: FILTER, FETCH, TOP, ALL, ANY, IS TRUE and names for columns
SELECT count() FILTER (WHERE number > 2), count(*) FILTER (WHERE number > 3), count(DISTINCT number % 2) FILTER (WHERE number > 3) FROM numbers(5);
SELECT sum(number) FILTER (WHERE number != 1) OVER (ORDER BY number) FROM numbers(3);
SELECT number FROM numbers(5) ORDER BY number OFFSET 1 ROWS FETCH FIRST 1 ROWS ONLY;
SELECT number % 2 AS n FROM numbers(4) ORDER BY n FETCH NEXT 1 ROW WITH TIES;
SELECT TOP 1 number FROM numbers(5) ORDER BY number DESC;
SELECT number FROM numbers(5) WHERE number > ALL (SELECT number FROM numbers(4));
SELECT number FROM numbers(5) WHERE number = ANY (SELECT 3) OR number < SOME (SELECT 1) ORDER BY number;
SELECT number FROM numbers(3) WHERE number != ALL (SELECT number FROM numbers(2));
SELECT 1 IS TRUE, NULL IS NOT TRUE, 0 IS FALSE, NULL IS NOT FALSE, NULL IS UNKNOWN, .5;
SELECT nullIf(number, 1), 1 FROM numbers(3) ORDER BY ALL DESC NULLS FIRST;
SELECT b, a FROM (SELECT 1 AS b, 2 AS a) AS t (a, b);
WITH t (x, y) AS (SELECT 1, 1) SELECT x + y FROM t;
SELECT * FROM (SELECT 1) AS t (a, b);
CREATE VIEW v (x, y) AS SELECT 3, 4;
SELECT y, x FROM v;
SELECT (SELECT 1 AS a, 'b') AS t, t.a;
-- expect:
-- 2	1	1
-- 0
-- 0
-- 2
-- 1
-- 0
-- 0
-- 4
-- 4
-- 0
-- 3
-- 2
-- 1	1	1	1	1	0.5
-- \N	1
-- 2	1
-- 0	1
-- 2	1
-- 2
-- error 36
-- 4	3
-- (1,'b')	1

-- case filter_of_asterisk: only count drops the asterisk beside FILTER
SELECT uniqExact(*) FILTER (WHERE a > 0), COUNT(*) FILTER (WHERE a > 0) FROM (SELECT number % 3 AS a, number % 2 AS b FROM numbers(12));
SELECT uniqExact(*, 1) FILTER (WHERE number > 6) FROM numbers(10);
-- expect:
-- 4	8
-- 3

-- case small_syntax: nested comments, a comma before FROM, bare lambdas and words as names
SELECT 1 /* outer /* inner */ still a comment */ + 1;
CREATE TABLE words (interval UInt8, codec String, statistics UInt8, `from` UInt8) ENGINE = MergeTree ORDER BY interval;
INSERT INTO words VALUES (20, 'opus', 1, 5);
SELECT count(), FROM words WHERE interval > 0;
SELECT codec, from, from + 1, from FROM words;
SELECT arrayMap(a, b -> a * b, [2], [4]);
SELECT codec, sum(interval), max(statistics), max(words.interval * 2) FROM words GROUP BY codec;
SELECT 1 SETTINGS join_use_nulls;
-- expect:
-- 2
-- 1
-- opus	5	6	5
-- [8]
-- opus	20	1	40
-- 1

-- case columns_apply: APPLY puts a function around each column
CREATE TABLE rooms (id UInt8, t_in Int8, t_out Int8) ENGINE = MergeTree ORDER BY id;
INSERT INTO rooms VALUES (1, 20, -3), (2, 22, 4);
SELECT * EXCEPT id APPLY max FROM rooms FORMAT TSVWithNames;
SELECT COLUMNS('^t_') APPLY(x -> sum(x) * 2) FROM rooms FORMAT TSVWithNames;
SELECT rooms.* EXCEPT '^t_' APPLY quantile(0.5) APPLY(toString) FROM rooms FORMAT TSVWithNames;
SELECT * REPLACE (id + 1 AS id) APPLY sum FROM rooms;
-- expect:
-- max(t_in)	max(t_out)
-- 22	4
-- multiply(sum(t_in), 2)	multiply(sum(t_out), 2)
-- 84	2
-- toString(quantile(0.5)(id))
-- 1.5
-- 5	42	1

-- case null_treatment: RESPECT NULLS lets the first or last value be NULL
CREATE TABLE probes (n UInt8, v Nullable(UInt8)) ENGINE = MergeTree ORDER BY n;
INSERT INTO probes VALUES (1, NULL), (2, 7), (3, NULL);
SELECT last_value(v) IGNORE NULLS OVER (ORDER BY n), last_value(v) RESPECT NULLS OVER (ORDER BY n) FROM probes ORDER BY n;
SELECT any(v) RESPECT NULLS, any(v) IGNORE NULLS, anyLast_respect_nulls(v) FROM probes;
SELECT sum(v) RESPECT NULLS FROM probes;
-- expect:
-- \N	\N
-- 7	7
-- 7	\N
-- \N	7	\N
-- error 48

-- case explain_in_from: the lines of EXPLAIN are a table
CREATE TABLE t (n UInt8) ENGINE = MergeTree ORDER BY n;
INSERT INTO t VALUES (1), (2);
SELECT count() > 0 FROM (EXPLAIN indexes = 1 SELECT n FROM t WHERE n = 1) WHERE explain LIKE '%PrimaryKey%';
SELECT parts, rows FROM (EXPLAIN ESTIMATE SELECT n FROM t);
-- expect:
-- 1
-- 1	2

-- case settings_of_a_select: limits, filters and names
CREATE TABLE logs (n UInt8, service String, twice ALIAS n * 2, next MATERIALIZED n + 1) ENGINE = MergeTree ORDER BY n;
INSERT INTO logs VALUES (1, 'api'), (2, 'db'), (3, 'api');
SELECT n FROM logs ORDER BY n LIMIT 2 SETTINGS limit = 5, offset = 1;
SELECT count() FROM (SELECT n FROM logs) SETTINGS limit = 1;
SELECT sum(n), (SELECT count() FROM logs) FROM logs SETTINGS additional_table_filters = {'logs' : ' service = \'api\' ', 'other': 'x'};
SELECT count() FROM numbers(4) AS l LEFT JOIN logs ON number = n WHERE n = 0 SETTINGS additional_table_filters = {'logs': 'n = 2'};
SELECT n + 10 AS n FROM logs WHERE n = 1 SETTINGS prefer_column_name_to_alias = 1;
SELECT * FROM logs WHERE n = 3 SETTINGS asterisk_include_alias_columns = 1, asterisk_include_materialized_columns = 1;
SELECT count() FROM logs GROUP BY 7 SETTINGS enable_positional_arguments = 0;
-- expect:
-- 2
-- 3
-- 4	2
-- 3
-- 11
-- 3	api	4	6
-- 3

-- case fill_behind_nulls: NULLs that are sorted first stay first; 26.7 gives unsorted rows here
SELECT groupArray(ifNull(v, 99)) FROM (SELECT arrayJoin([NULL, 0, NULL, 2]) AS v ORDER BY v NULLS FIRST WITH FILL FROM 0 TO 4);
SELECT groupArray(ifNull(v, 99)) FROM (SELECT arrayJoin([NULL, 1, 3]) AS v ORDER BY v NULLS FIRST WITH FILL);
SELECT groupArray(ifNull(v, 99)) FROM (SELECT arrayJoin([NULL, 1]) AS v ORDER BY v WITH FILL FROM 0 TO 3);
SELECT groupArray((s, ifNull(v, 99))) FROM (SELECT * FROM values('s String, v Nullable(UInt8)', ('a', NULL), ('b', NULL), ('b', 1)) ORDER BY s, v NULLS FIRST WITH FILL FROM 0 TO 2);
-- expect:
-- [99,99,0,1,2,3]
-- [99,1,2,3]
-- [0,1,2,99]
-- [('a',99),('a',0),('a',1),('b',99),('b',0),('b',1)]

-- case alias_behind_cast: a word behind a type is an alias, unless it belongs to the type's name
SELECT 1::String x, x || 'a', toTypeName(1::DOUBLE PRECISION), toTypeName(1::INT UNSIGNED), 2::Nullable(Int8) y;
SELECT ('{"s":"x"}'::JSON).s INTERSECT DISTINCT SELECT 'x';
SELECT 'x'::Dynamic EXCEPT ALL SELECT 'y'::Dynamic;
-- expect:
-- 1	1a	Float64	UInt32	2
-- x
-- x

-- case constant_operands: true constants in an AND leave its other operands to decide
CREATE TABLE t (k UInt64, f Nullable(Float64)) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (0, 0.5), (256, NULL), (512, 0);
SELECT (SELECT sum(k) FROM t WHERE 1 = 1 AND k), (SELECT max(k) FROM t WHERE f AND 'a' = 'a'), (SELECT count() FROM t WHERE k AND NULL), (SELECT count() FROM t WHERE k AND 1 = 2);
-- expect:
-- 768	0	0	0

-- case constant_hint: a false hint skips all granules, although it is true for each row
CREATE TABLE t (k UInt64) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1), (2);
SELECT groupArray(k) FROM t WHERE indexHint(0) AND k < 9 AND 1 = 1;
-- expect:
-- []

-- case random_constant_is_one_value: equal calls of randConstant have one value in a statement
SELECT (randConstant() AS r) = r, r = (SELECT r), arrayMap(x -> r, [1]) = [r], toTypeName(r), length(arrayDistinct([r, randConstant(1), randConstant(2)])) > 1;
-- expect:
-- 1	1	1	UInt32	1

-- case interpolate_within_a_series: a series takes no value from the one before it
SELECT groupArray(v) FROM (SELECT * FROM values('s String, n UInt8, v UInt8', ('a', 1, 7), ('b', 1, 9)) ORDER BY s, n WITH FILL FROM 0 TO 3 INTERPOLATE (v));
-- expect:
-- [0,7,7,0,9,9]

-- case negative_positions: a negative position counts from the last column
SELECT count(), number % 2 FROM numbers(3) GROUP BY -1 ORDER BY -2;
SELECT 1 ORDER BY -2;
-- expect:
-- 1	1
-- 2	0
-- error 36

-- case projection_with_keys_in_brackets: a tuple stays one key where no element is needed
CREATE TABLE sums (a UInt8, b UInt8, PROJECTION p (SELECT sum(a) GROUP BY (a, b))) ENGINE = MergeTree ORDER BY ();
INSERT INTO sums VALUES (1, 1), (1, 1), (5, 2);
SELECT sum(a) FROM sums GROUP BY (a, b) ORDER BY 1 SETTINGS force_optimize_projection = 1;
SELECT sum(a) FROM sums GROUP BY (a, b) HAVING b = 2;
-- expect:
-- 2
-- 5
-- 5

-- case keys_in_brackets: the elements of a tuple in GROUP BY are keys
SELECT a, b, count() FROM (SELECT number % 2 AS a, number > 2 AS b FROM numbers(4)) GROUP BY (a, b) ORDER BY (a, b);
-- expect:
-- 0	0	2
-- 1	0	1
-- 1	1	1
