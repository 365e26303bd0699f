-- Correlated subqueries, LATERAL and WITH. The format is that of select.sql.

-- case subquery_asks_only_what_is_needed: a subquery fails only for the outer rows that ask for it
CREATE TABLE shops (id UInt8, open UInt8) ENGINE = MergeTree ORDER BY id;
CREATE TABLE sales (shop UInt8, amount UInt8) ENGINE = MergeTree ORDER BY shop;
INSERT INTO shops VALUES (1, 1), (2, 0), (3, 1);
INSERT INTO sales VALUES (1, 5), (2, 0), (2, 4), (9, 0);
SELECT id, if(open, (SELECT amount FROM sales WHERE shop = id), 77) FROM shops ORDER BY id;
SELECT id, if(open, (SELECT max(intDiv(10, amount)) FROM sales WHERE shop = id), 77) FROM shops ORDER BY id;
SELECT id FROM shops WHERE open AND EXISTS (SELECT 1 FROM sales WHERE shop = id AND intDiv(10, amount) = 2);
SELECT id FROM shops WHERE NOT open OR 2 IN (SELECT intDiv(10, amount) FROM sales WHERE shop = id) ORDER BY id;
SELECT id, (SELECT amount FROM sales WHERE shop = id) FROM shops GROUP BY id HAVING min(open) = 1 ORDER BY id;
SELECT id, l.part FROM shops, LATERAL (SELECT intDiv(10, amount) AS part FROM sales WHERE shop = id) AS l WHERE open = 1;
SELECT (SELECT max(intDiv(10, amount)) FROM sales WHERE shop = id) FROM shops;
SELECT (SELECT amount FROM sales WHERE shop = id ORDER BY amount LIMIT 2) FROM shops;
-- expect:
-- 1	5
-- 2	77
-- 3	\N
-- 1	2
-- 2	77
-- 3	\N
-- 1
-- 1
-- 2
-- 1	5
-- 3	\N
-- 1	2
-- error 153
-- error 395

-- case subquery_with_odd_outer_values: NULL, NaN, -0 and arrays each get their own result
CREATE TABLE o (id UInt8, x Nullable(Float64), a Array(Nullable(UInt8))) ENGINE = MergeTree ORDER BY id;
INSERT INTO o VALUES (1, nan, [NULL]), (2, 0, []), (3, -0.0, [1, 2]), (4, NULL, [NULL]);
SELECT (SELECT toString(x) FROM numbers(3) ORDER BY number LIMIT 1), (SELECT countIf(has(a, number) OR x IS NULL) FROM numbers(3)) FROM o ORDER BY id;
SELECT arrayMap(e -> e + (SELECT count() FROM numbers(5) WHERE number < id), [10]) FROM o WHERE id < 3 ORDER BY id;
SELECT (SELECT sum(arrayCount(e -> e < id, [number, 2])) FROM numbers(2)) FROM o ORDER BY id;
-- expect:
-- nan	0
-- 0	0
-- -0	2
-- \N	3
-- [11]
-- [12]
-- 1
-- 2
-- 4
-- 4

-- case subquery_over_no_rows: below the top of a subquery, an aggregate of no rows has its usual value
SELECT number, l.* FROM numbers(2) AS o, LATERAL (SELECT count(), sum(i.number), avg(i.number), groupArray(i.number) FROM numbers(1) AS i WHERE i.number < o.number) AS l ORDER BY number;
SELECT (SELECT count(), avg(i.number) FROM numbers(1) AS i WHERE i.number = o.number) FROM numbers(2) AS o ORDER BY number;
SELECT (SELECT i.number, 7 FROM numbers(1) AS i WHERE i.number = o.number) FROM numbers(1) AS o;
SELECT (SELECT i.number, 7 FROM numbers(1) AS i WHERE i.number = o.number) FROM numbers(2) AS o;
-- expect:
-- 0	0	0	nan	[]
-- 1	1	0	0	[0]
-- (1,0)
-- (0,nan)
-- (0,7)
-- error 395

-- case subquery_beside_clickhouse_clauses: ties, LIMIT BY, totals, PREWHERE, aliases of aggregates and random values
CREATE TABLE n (id UInt8, k UInt8) ENGINE = MergeTree ORDER BY id;
INSERT INTO n VALUES (1, 1), (2, 1), (3, 2), (4, 2);
SELECT (SELECT count() FROM (SELECT k FROM n AS i WHERE i.id >= o.id ORDER BY k LIMIT 1 WITH TIES)) FROM n AS o ORDER BY id;
SELECT (SELECT sum(id) FROM (SELECT id FROM n AS i WHERE i.id >= o.id ORDER BY id LIMIT 1 BY k)) FROM n AS o ORDER BY id;
SELECT k, sum(id) AS total FROM n GROUP BY k HAVING EXISTS (SELECT 1 FROM n AS i WHERE i.id > total);
SELECT id FROM n AS o PREWHERE EXISTS (SELECT 1 FROM n AS i WHERE i.id = o.id + 3);
SELECT countIf(r = same) FROM (SELECT rand() AS r, (SELECT max(number * 0 + r) FROM numbers(2)) AS same FROM n);
SELECT k FROM n AS o GROUP BY k WITH TOTALS HAVING (SELECT max(id) FROM n AS i WHERE i.k = o.k) = 4;
-- expect:
-- 2
-- 1
-- 2
-- 1
-- 4
-- 5
-- 3
-- 4
-- 1	3
-- 1
-- 4
-- 2
--
-- 0

-- case lateral_joins: a LATERAL subquery and UNNEST use the tables before them, also in a view
CREATE TABLE posts (id UInt8, tags Array(String)) ENGINE = MergeTree ORDER BY id;
INSERT INTO posts VALUES (1, ['a', 'b']), (2, []);
CREATE VIEW later AS SELECT p.id, l.next FROM posts AS p LEFT JOIN LATERAL (SELECT id AS next FROM posts WHERE id > p.id ORDER BY id LIMIT 1) AS l ON true;
SELECT * FROM later ORDER BY id;
SELECT id, tag FROM posts, UNNEST(tags) AS t (tag) ORDER BY tag;
SELECT count() FROM posts AS p RIGHT JOIN LATERAL (SELECT p.id) AS l ON true;
SELECT count() FROM posts AS p, (SELECT p.id) AS l;
SELECT lateral.id FROM posts lateral WHERE id = 2;
-- expect:
-- 1	2
-- 2	0
-- 1	a
-- 1	b
-- error 403
-- error 47
-- 2

-- case subquery_limits: the places that cannot use an outer column refuse it
SELECT (SELECT max(number) FROM numbers(3) WHERE number < o.number SETTINGS max_threads = 1) FROM numbers(2) AS o;
SELECT (WITH RECURSIVE r AS (SELECT 1 AS n UNION ALL SELECT n + 1 FROM r WHERE n < o.number) SELECT count() FROM r) FROM numbers(2) AS o;
SELECT arrayMap(x -> (SELECT count() FROM numbers(3) WHERE number < x), [1]);
SELECT (SELECT number FROM numbers(3) LIMIT o.number) FROM numbers(2) AS o;
-- expect:
-- error 48
-- error 48
-- error 48
-- error 48

-- case with_materialized: all uses of a MATERIALIZED query see the same rows
WITH w AS MATERIALIZED (SELECT number AS n, rand64() AS r FROM numbers(50)) SELECT count() FROM w AS a JOIN w AS b USING (n, r);
WITH w AS NOT MATERIALIZED (SELECT 1 AS n) SELECT n FROM w;
WITH w AS MATERIALIZED (SELECT rand64() AS r) SELECT r = (SELECT r FROM w), r IN (SELECT r FROM w) FROM w;
WITH w AS MATERIALIZED (SELECT rand64() AS r), v AS (SELECT r FROM w) SELECT uniqExact(r) FROM (SELECT r FROM v UNION ALL SELECT r FROM v);
WITH w AS MATERIALIZED (SELECT number FROM system.numbers) SELECT number FROM w LIMIT 1;
CREATE VIEW twice AS WITH w AS MATERIALIZED (SELECT rand64() AS r) SELECT r FROM w UNION ALL SELECT r FROM w;
SELECT uniqExact(r) FROM twice;
-- expect:
-- 50
-- 1
-- 1	1
-- 1
-- 0
-- 1

-- case with_runs_once: with standard_sql, a query of WITH that draws random values runs once
SET standard_sql = 1;
CREATE TABLE people (id BIGINT);
INSERT INTO people SELECT number FROM numbers(300);
CREATE VIEW drawn AS SELECT id, rand() % 2 AS side FROM people;
WITH w AS (SELECT id, rand() % 2 AS side FROM people) SELECT count(*), count(DISTINCT id) FROM (SELECT id FROM w WHERE side = 0 UNION ALL SELECT id FROM w WHERE side = 1) AS sides;
WITH w AS (SELECT * FROM drawn) SELECT count(*) FROM w AS a WHERE EXISTS (SELECT 1 FROM w AS b WHERE b.id = a.id AND b.side = a.side);
WITH RECURSIVE w AS (SELECT rand64() AS x), r (n, x) AS (SELECT 1, x FROM w UNION ALL SELECT n + 1, w.x FROM r, w WHERE n < 4) SELECT count(*), count(DISTINCT x) FROM r;
-- expect:
-- 300	300
-- 300
-- 4	1

-- case recursive_union: UNION DISTINCT ends a recursion in a cycle
CREATE TABLE links (a UInt8, b UInt8) ENGINE = MergeTree ORDER BY a;
INSERT INTO links VALUES (1, 2), (1, 3), (2, 3), (3, 1), (7, 8);
WITH RECURSIVE r AS (SELECT 1 AS n UNION DISTINCT SELECT b FROM links JOIN r ON a = n) SELECT n FROM r ORDER BY n;
WITH RECURSIVE r AS (SELECT 1 AS n UNION DISTINCT SELECT 1 UNION ALL SELECT 2 FROM r WHERE n = 1) SELECT n FROM r ORDER BY n;
WITH RECURSIVE r AS (SELECT 1 AS n EXCEPT SELECT n FROM r) SELECT n FROM r;
SET standard_sql = 1;
WITH RECURSIVE r (n) AS (SELECT CAST(NULL AS INTEGER) UNION SELECT n FROM r) SELECT n FROM r;
-- expect:
-- 1
-- 2
-- 3
-- 1
-- 2
-- error 1
-- \N

-- case rows_in_query: IN of rows is unknown if a member could be equal
SET standard_sql = 1;
CREATE TABLE pairs (a INTEGER, b INTEGER);
INSERT INTO pairs VALUES (1, NULL), (2, 2);
SELECT (1, 5) IN (SELECT a, b FROM pairs), (3, 5) NOT IN (SELECT a, b FROM pairs), (2, 2) NOT IN (SELECT a, b FROM pairs), (NULL, 1) IN (SELECT a, b FROM pairs WHERE a = 2);
SELECT a, (max(a), count(*) + 1) IN (SELECT a, b FROM pairs) FROM pairs GROUP BY a ORDER BY a;
-- expect:
-- \N	true	false	false
-- 1	\N
-- 2	true

-- case aggregate_of_outer_query: an aggregate function belongs to the nearest query whose columns it uses
SET standard_sql = 1;
CREATE TABLE parts (kind INTEGER NOT NULL, size INTEGER);
INSERT INTO parts VALUES (1, 1), (1, 2), (2, 9);
SELECT (SELECT sum(p.size)) FROM parts AS p;
SELECT kind FROM parts AS p GROUP BY kind HAVING EXISTS (SELECT 1 FROM parts AS q WHERE q.size > max(p.size));
SELECT (SELECT (SELECT max(p.size) + min(q.size)) FROM parts AS q) FROM parts AS p;
SELECT (SELECT count(*) FROM parts AS q WHERE q.kind = p.kind), count(*) FROM parts AS p GROUP BY 1 ORDER BY 1;
SELECT (SELECT count(*) FROM parts AS q WHERE p.kind IS NULL) FROM parts AS p GROUP BY ROLLUP (kind) ORDER BY 1;
SELECT kind FROM parts AS p WHERE size = (SELECT max(p.size));
-- expect:
-- 12
-- 1
-- 10
-- 1	1
-- 2	2
-- 0
-- 0
-- 3
-- error 184

-- case one_group_without_aggregate: HAVING and GROUP BY () make one group of all rows
SET standard_sql = 1;
CREATE TABLE nothing (n INTEGER);
SELECT 5 FROM nothing HAVING 1 < 2;
SELECT 6 FROM nothing HAVING 1 > 2;
SELECT 7 FROM nothing GROUP BY ();
SELECT n FROM nothing HAVING n > 1;
-- expect:
-- 5
-- 7
-- error 215

-- case joins_behind_a_comma: a comma binds less tightly than JOIN
SET standard_sql = 1;
CREATE TABLE a (x INTEGER NOT NULL);
CREATE TABLE b (x INTEGER NOT NULL);
INSERT INTO a VALUES (1), (2);
INSERT INTO b VALUES (2), (3);
SELECT * FROM a AS first, a RIGHT JOIN b ON a.x = b.x ORDER BY 1, 3;
SELECT * FROM a AS first, a NATURAL JOIN b ORDER BY 1;
SELECT count(*) FROM a AS p FULL JOIN b AS q ON false, a RIGHT JOIN b ON false;
-- expect:
-- 1	2	2
-- 1	\N	3
-- 2	2	2
-- 2	\N	3
-- 1	2
-- 2	2
-- error 48

-- case rows_with_any_and_all: rows are compared element by element, with three-valued logic
SET standard_sql = 1;
CREATE TABLE pairs (a INTEGER, b INTEGER);
INSERT INTO pairs VALUES (1, NULL), (2, 2);
SELECT (2, 1) > ANY (SELECT a, b FROM pairs), (1, 9) < ALL (SELECT a, b FROM pairs), ROW(0, 9) < ALL (SELECT a, b FROM pairs), (2, 2) = ALL (SELECT * FROM pairs);
SELECT a, (a, b) <> ANY (SELECT a, b FROM pairs AS q WHERE q.a = pairs.a) FROM pairs ORDER BY a;
SELECT (1, 2) < ALL (SELECT a FROM pairs);
-- expect:
-- true	\N	true	false
-- 1	\N
-- 2	false
-- error 7

-- case queries_of_rows: names for a table's columns, VALUES in a union or behind IN, and ARRAY of a query
CREATE TABLE sizes (n UInt8) ENGINE = MergeTree ORDER BY n;
INSERT INTO sizes VALUES (1), (2);
SELECT max(size), max(i) FROM sizes AS s (size), numbers(3) AS t (i);
SET standard_sql = 1;
WITH RECURSIVE r (n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM r WHERE n < 3) SELECT sum(n) FROM r;
(VALUES (2), (7)) EXCEPT (TABLE sizes);
SELECT n FROM sizes WHERE n IN (VALUES (2), (3));
SELECT ARRAY(SELECT n FROM sizes AS i WHERE i.n >= o.n ORDER BY n DESC) FROM sizes AS o ORDER BY n;
SELECT e FROM (SELECT ARRAY[4, 5]) AS t (a), LATERAL (SELECT unnest(t.a)) AS u (e) ORDER BY e;
-- expect:
-- 2	2
-- 6
-- 7
-- 2
-- [2,1]
-- [2]
-- 4
-- 5

-- case standard_series: generate_series takes negative numbers, times, and the columns of earlier tables
SET standard_sql = 1;
SELECT * FROM generate_series(1, -2, -2);
SELECT i, j FROM generate_series(1, 2) AS a (i), generate_series(i, 2) AS b (j) ORDER BY i, j;
SELECT count(*) FROM generate_series(-1, NULL);
SELECT i FROM (VALUES (1), (NULL)) AS t (n), generate_series(1, n) AS g (i);
SELECT CAST(d AS DATE) FROM generate_series(DATE '2024-01-15', DATE '2024-03-15', INTERVAL '1' MONTH) AS days (d);
SELECT count(*), min(t) FROM generate_series(TIMESTAMP '2024-01-02 00:00:00', TIMESTAMP '2024-01-01 00:30:00', INTERVAL '-1' HOUR) AS hours (t);
SELECT count(*) FROM generate_series(DATE '2024-01-02', DATE '2024-01-01', INTERVAL '1 day');
SELECT count(*) FROM generate_series(DATE '2024-01-30', DATE '2024-06-01', INTERVAL '1 month 1 day');
SELECT count(*) FROM generate_series(DATE '2024-01-01', DATE '2024-06-01', INTERVAL '0' DAY);
SELECT * FROM generate_series('a', 'b');
-- expect:
-- 1
-- -1
-- 1	1
-- 1	2
-- 2	2
-- 0
-- 1
-- 2024-01-15
-- 2024-02-15
-- 2024-03-15
-- 24	2024-01-01 01:00:00.000000
-- 0
-- error 395
-- error 153
-- error 43

-- case odd_frames: a frame between two offsets may be empty, and the distance of lag may be a Nullable column
SET standard_sql = 1;
CREATE TABLE steps (id INTEGER, back INTEGER);
INSERT INTO steps VALUES (1, 0), (2, NULL), (3, 2);
SELECT count(*) OVER (ORDER BY id ROWS BETWEEN 2 FOLLOWING AND 1 FOLLOWING), lag(id, back) OVER (ORDER BY id) FROM steps ORDER BY id;
SELECT sum(id) OVER (ORDER BY id GROUPS 1 PRECEDING EXCLUDE CURRENT ROW) FROM steps ORDER BY id;
CREATE TABLE moments (at TIMESTAMP);
INSERT INTO moments VALUES ('2023-02-28 12:00:00'), ('2023-03-30 23:00:00'), ('2023-03-31 01:00:00');
SELECT count(*) OVER (ORDER BY at RANGE INTERVAL '1' MONTH PRECEDING) FROM moments ORDER BY at;
SELECT count(*) OVER (ORDER BY at RANGE INTERVAL '-1' DAY PRECEDING) FROM moments;
SELECT count(*) OVER (GROUPS 1 PRECEDING) FROM moments;
-- expect:
-- 0	1
-- 0	\N
-- 0	1
-- \N
-- 1
-- 2
-- 1
-- 1
-- 3
-- error 36
-- error 36

-- case outer_value_as_key: an outer value may be a key of groups and of grouping sets
SET standard_sql = 1;
SELECT (SELECT count(*) FROM (SELECT o.n FROM numbers(3) GROUP BY ROLLUP (o.n, number)) AS g) FROM (VALUES (1), (NULL)) AS o (n);
SELECT (SELECT o.n + count(*) FROM numbers(3) GROUP BY o.n) FROM (VALUES (1)) AS o (n);
-- expect:
-- 5
-- 5
-- 4

-- case ignore_nulls: first_value and last_value skip NULL on request, and lag ignores a frame
SET standard_sql = 1;
CREATE TABLE readings (id INTEGER PRIMARY KEY, n INTEGER);
INSERT INTO readings VALUES (1, NULL), (2, 5), (3, NULL);
SELECT first_value(n) IGNORE NULLS OVER w, last_value(n) IGNORE NULLS OVER w, last_value(id) IGNORE NULLS OVER (ORDER BY id ROWS BETWEEN 1 FOLLOWING AND 1 FOLLOWING), lead(id) OVER w FROM readings WINDOW w AS (ORDER BY id ROWS 1 PRECEDING) ORDER BY id;
SELECT lag(n, id) IGNORE NULLS OVER (ORDER BY id) FROM readings;
-- expect:
-- \N	\N	2	2
-- 5	5	3	3
-- 5	5	\N	\N
-- error 48

-- case subquery_with_idle_fill: WITH FILL without bounds cannot change one value
SELECT (SELECT number FROM numbers(3) WHERE number = o.number ORDER BY number WITH FILL) FROM numbers(2, 2) AS o ORDER BY number;
-- expect:
-- 2
-- \N

-- case delete_by_rows_not_in: NOT IN of rows uses the changed row, which needs a unique key
SET standard_sql = 1;
CREATE TABLE keyed (id INTEGER PRIMARY KEY, n INTEGER);
CREATE TABLE plain (id INTEGER, n INTEGER);
INSERT INTO keyed VALUES (1, 1), (2, NULL), (3, 3);
INSERT INTO plain VALUES (1, 1), (2, 2);
DELETE FROM keyed WHERE (id, n) NOT IN (SELECT id, n FROM plain);
SELECT id FROM keyed ORDER BY id;
DELETE FROM plain WHERE (id, n) NOT IN (SELECT id, n FROM keyed);
-- expect:
-- 1
-- 2
-- error 48

-- case random_values_of_each_outer_row: outer rows with equal values draw their own random values
SELECT uniqExact((SELECT rand64() + k)), uniqExact((SELECT number FROM numbers(20000) WHERE number % 2 = k ORDER BY rand() LIMIT 1)) > 1 FROM (SELECT intDiv(number, 100) AS k FROM numbers(8));
SELECT uniqExact(l.r) FROM (SELECT intDiv(number, 100) AS k FROM numbers(8)) AS o, LATERAL (SELECT rand64() + k AS r) AS l;
-- expect:
-- 8	1
-- 8

-- case series_of_computed_bounds: generate_series takes expressions, subqueries and the ends of BIGINT
SET standard_sql = 1;
SELECT sum(n), count(*) FROM generate_series(1 - 3, 1) AS g (n);
SELECT sum(n) FROM generate_series(1, (SELECT 3)) AS g (n);
SELECT * FROM generate_series(9223372036854775806, 9223372036854775807);
SELECT * FROM generate_series(-1, 9223372036854775807, 9223372036854775807);
SELECT * FROM generate_series(1, 1000000 * 1000) LIMIT 1;
SELECT toUInt64(9223372036854775805);
SELECT * FROM generate_series(-1, 1, 0);
-- expect:
-- -2	4
-- 6
-- 9223372036854775806
-- 9223372036854775807
-- -1
-- 9223372036854775806
-- 1
-- 9223372036854775805
-- error 153

-- case series_of_months: a short month moves the day of all later values
SET standard_sql = 1;
SELECT string_agg(CAST(CAST(d AS DATE) AS VARCHAR), ' ' ORDER BY d) FROM generate_series(DATE '2024-01-31', DATE '2024-04-29', INTERVAL '1' MONTH) AS g (d);
SELECT string_agg(CAST(CAST(d AS DATE) AS VARCHAR), ' ' ORDER BY d) FROM generate_series(DATE '2024-08-31', DATE '2023-11-29', INTERVAL '-3' MONTH) AS g (d);
SELECT CAST(max(d) AS DATE) FROM generate_series(DATE '2024-02-29', DATE '2028-12-31', INTERVAL '1' YEAR) AS g (d);
-- expect:
-- 2024-01-31 2024-02-29 2024-03-29 2024-04-29
-- 2023-11-29 2024-02-29 2024-05-31 2024-08-31
-- 2028-02-28

-- case offsets_that_ignore_nulls: lag, lead and nth_value count only the values that are not NULL
SET standard_sql = 1;
CREATE TABLE readings (id INTEGER PRIMARY KEY, n INTEGER);
INSERT INTO readings VALUES (1, 4), (2, NULL), (3, 6), (4, NULL), (5, 8);
SELECT lag(n) IGNORE NULLS OVER w, lag(n, 2, -1) IGNORE NULLS OVER w, lead(n, 2) IGNORE NULLS OVER w, nth_value(n, 2) IGNORE NULLS OVER w FROM readings WINDOW w AS (ORDER BY id) ORDER BY id;
-- expect:
-- \N	-1	8	\N
-- 4	-1	8	\N
-- 4	-1	\N	6
-- 6	4	\N	6
-- 6	4	\N	6

-- case columns_of_an_outer_table: t.* may name a table of an outer query
SET standard_sql = 1;
SELECT l.* FROM (VALUES (1, 'a')) AS t (n, s), LATERAL (SELECT t.*, 7) AS l;
SELECT n FROM (VALUES (1), (2)) AS t (n) WHERE 2 IN (SELECT t.*);
-- expect:
-- 1	a	7
-- 2

-- case joins_in_brackets: the right side of a join may be joins, whose USING merges columns
SET standard_sql = 1;
CREATE TABLE a (id INTEGER PRIMARY KEY);
CREATE TABLE b (id INTEGER PRIMARY KEY, x INTEGER);
INSERT INTO a VALUES (1), (2);
INSERT INTO b VALUES (1, 5), (3, 6);
SELECT *, c.id FROM a LEFT JOIN (b JOIN a AS c USING (id)) USING (id) ORDER BY 1;
SELECT count(*) FROM a, (b RIGHT JOIN a AS c ON b.id = c.id) WHERE b.x IS NULL;
-- expect:
-- 1	5	1
-- 2	\N	\N
-- 2

-- case recursion_over_nan: a NaN is one value of a set, whatever its sign
SET standard_sql = 1;
WITH RECURSIVE r (f) AS (SELECT CAST('NaN' AS DOUBLE) UNION SELECT -f FROM r) SELECT count(*) FROM r;
-- expect:
-- 1

-- case view_stores_materialized_if_needed: release 1.0.0 cannot parse the word
SET standard_sql = 1;
CREATE TABLE t (id INTEGER PRIMARY KEY);
INSERT INTO t VALUES (1), (2);
CREATE VIEW plain AS SELECT id FROM t;
CREATE VIEW drawn AS SELECT id, random() AS r FROM t;
CREATE VIEW used_once AS WITH w AS (SELECT id FROM t LIMIT 1), x AS (SELECT * FROM w) SELECT * FROM x;
CREATE VIEW of_plain AS WITH w AS (SELECT * FROM plain) SELECT count(*) AS n FROM w AS a, w AS b;
CREATE VIEW of_drawn AS WITH w AS (SELECT * FROM drawn) SELECT count(*) AS n FROM w AS a JOIN w AS b USING (r);
CREATE VIEW indirect AS WITH w AS (SELECT * FROM drawn), x AS (SELECT * FROM w) SELECT count(*) AS n FROM x AS a JOIN x AS b USING (r);
CREATE VIEW in_steps AS WITH RECURSIVE w AS (SELECT random() AS r), s (n, r) AS (SELECT 0, CAST(NULL AS DOUBLE) UNION ALL SELECT n + 1, w.r FROM s, w WHERE n < 3) SELECT count(DISTINCT r) AS n FROM s;
SELECT name FROM system.tables WHERE database = currentDatabase() AND create_table_query LIKE '%AS MATERIALIZED%' ORDER BY name;
SELECT * FROM of_drawn, indirect, in_steps;
-- expect:
-- in_steps
-- indirect
-- of_drawn
-- 2	2	1

-- case outer_number_as_condition: a condition on the outer row may be any number
CREATE TABLE t (id UInt8, n Int16, f Nullable(Float64)) ENGINE = Memory;
INSERT INTO t VALUES (1, 0, NULL), (2, 256, 0.5), (3, -1, 0);
SELECT id, EXISTS (SELECT 1 FROM numbers(3) WHERE number = id AND n), EXISTS (SELECT 1 FROM numbers(3) WHERE f) FROM t ORDER BY id;
SELECT id FROM t WHERE NOT n OR EXISTS (SELECT 1 FROM numbers(3) WHERE number = intDiv(256, n)) ORDER BY id;
SELECT id, n AND (SELECT count() FROM numbers(3) WHERE number < intDiv(256, n)) FROM t ORDER BY id;
-- expect:
-- 1	0	0
-- 2	1	1
-- 3	0	0
-- 1
-- 2
-- 1	0
-- 2	1
-- 3	0

-- case outer_values_are_no_distinct: the limits of DISTINCT do not apply to the outer values
SELECT sum((SELECT count() FROM numbers(9) AS i WHERE i.number < o.number)) FROM numbers(4) AS o SETTINGS max_rows_in_distinct = 1;
-- expect:
-- 6
