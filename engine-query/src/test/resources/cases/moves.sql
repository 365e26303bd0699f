-- What may be moved, repeated or skipped.

-- case final_with_random_sample: a random condition runs after the merge
CREATE TABLE tickets (id UInt32, state String) ENGINE = ReplacingMergeTree ORDER BY id;
SYSTEM STOP MERGES tickets;
INSERT INTO tickets SELECT number, 'open' FROM numbers(1000);
INSERT INTO tickets SELECT number, 'closed' FROM numbers(1000);
SELECT DISTINCT state FROM tickets FINAL WHERE id < 5 OR rand() % 10 = 0 ORDER BY state;
-- expect:
-- closed

-- case numbered_rows_under_join: a join's keys skip no rows that a subquery numbers
CREATE TABLE queue (id UInt32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE wanted (id UInt32) ENGINE = MergeTree ORDER BY id;
INSERT INTO queue SELECT number FROM numbers(50000);
INSERT INTO wanted VALUES (16400);
SELECT count() FROM (SELECT id FROM queue WHERE rowNumberInAllBlocks() < 100) AS head JOIN wanted USING (id) SETTINGS max_threads = 1;
-- expect:
-- 0

-- case numbered_rows_under_top: an outer order does not change the rows that a subquery numbers
CREATE TABLE queue (id UInt32, size UInt32) ENGINE = MergeTree ORDER BY id;
INSERT INTO queue SELECT number, number FROM numbers(200000);
SELECT size FROM (SELECT size FROM queue WHERE rowNumberInAllBlocks() < 100) ORDER BY size DESC LIMIT 1 SETTINGS max_threads = 1;
-- expect:
-- 99

-- case guard_on_other_table: a condition sees only rows that pass those before it
CREATE TABLE fields (id UInt8, kind String) ENGINE = MergeTree ORDER BY id;
CREATE TABLE entries (field UInt8, text String) ENGINE = MergeTree ORDER BY field;
INSERT INTO fields VALUES (1, 'number'), (2, 'word');
INSERT INTO entries VALUES (1, '42'), (2, 'blue');
SELECT text FROM entries JOIN fields ON field = id WHERE kind = 'number' AND toInt32(text) > 5;
-- expect:
-- 42

-- case shared_count_of_elements: a function reads no states that have skipped other rows
CREATE TABLE series (x Array(Nullable(Int32)), y Array(Nullable(Int32))) ENGINE = MergeTree ORDER BY ();
INSERT INTO series VALUES ([1, NULL, 3], [2, 4, 6]);
SELECT countArray(y) FROM series;
SELECT corrArray(x, y), countArray(y) FROM series;
-- expect:
-- 3
-- 1	3

-- case exists_with_grand_total: the empty grouping set has a row for any input
CREATE TABLE shops (id UInt8) ENGINE = MergeTree ORDER BY id;
CREATE TABLE sales (shop UInt8, day UInt8) ENGINE = MergeTree ORDER BY shop;
INSERT INTO shops VALUES (1), (2);
INSERT INTO sales VALUES (1, 1);
SELECT EXISTS (SELECT count() FROM sales WHERE shop = 2 GROUP BY GROUPING SETS ((day), ()));
SELECT id FROM shops WHERE EXISTS (SELECT count() FROM sales WHERE shop = shops.id GROUP BY GROUPING SETS ((day), ())) ORDER BY id;
-- expect:
-- 1
-- 1
-- 2

-- case null_subcolumn_in_outer_join: a row without a partner has a NULL
CREATE TABLE keys (id UInt8) ENGINE = MergeTree ORDER BY id;
CREATE TABLE options (id UInt8, value Variant(String, UInt8)) ENGINE = MergeTree ORDER BY id;
INSERT INTO keys VALUES (1), (2);
INSERT INTO options VALUES (1, 'on');
SELECT k.id, o.value.String IS NULL, o.value.String.null FROM keys AS k LEFT JOIN options AS o ON k.id = o.id ORDER BY k.id;
-- expect:
-- 1	0	0
-- 2	1	1

-- case guards_in_every_join: no kind of join, subquery or merge loses a guard
CREATE TABLE f (id UInt8, kind Nullable(String), n Int32) ENGINE = MergeTree ORDER BY id;
CREATE TABLE e (field UInt8, text String, a Array(UInt8)) ENGINE = MergeTree ORDER BY field;
INSERT INTO f VALUES (1, 'number', 42), (2, 'word', 0), (3, NULL, 0);
INSERT INTO e VALUES (1, '42', [1]), (1, '3', [1]), (2, 'blue', []), (3, 'red', []);
CREATE FUNCTION large AS x -> toInt32(x) > 5;
SELECT text FROM e, f WHERE field = id AND kind = 'number' AND large(text);
SELECT text FROM e JOIN f ON field = id AND kind = 'number' AND large(text);
SELECT text FROM e JOIN (SELECT 1 AS id) AS o ON field = id WHERE large(text);
SELECT text FROM e LEFT JOIN f ON field = id WHERE kind = 'number' AND large(text);
SELECT text FROM f RIGHT JOIN e ON field = id WHERE kind = 'number' AND large(text);
SELECT max(text) FROM f LEFT JOIN e ON field = id AND kind = 'number' AND large(text);
SELECT count() FROM f FULL JOIN e ON field = id AND kind = 'number' AND large(text);
SELECT text FROM e SEMI LEFT JOIN f ON field = id AND kind = 'number' WHERE large(text);
SELECT text FROM e ANTI LEFT JOIN f ON field = id AND n = 0 WHERE large(text);
SELECT text FROM e ARRAY JOIN a WHERE large(text);
SELECT text FROM e JOIN f ON field = id WHERE kind = 'number' AND toInt32(text) = n;
SELECT max(text) FROM f LEFT JOIN e ON field = id AND kind = 'number' AND toInt32(text) = n;
SELECT text FROM e, numbers(50) AS m, f WHERE field = id AND kind = 'number' AND toUInt64(text) = number AND number > 5;
SELECT text FROM e JOIN f ON field = id WHERE n = 42 AND large(text) OR n = 7 AND large(text);
SELECT text FROM e JOIN f ON field = id WHERE n = 42 AND large(text) OR n = 7 AND text = '';
SELECT text FROM e JOIN f ON field = id WHERE n + rand() % 2 > 5 AND large(text);
SELECT text FROM e WHERE EXISTS (SELECT 1 FROM f WHERE id = field AND n = 42) AND large(text);
SELECT id FROM f WHERE EXISTS (SELECT 1 FROM e WHERE field = id AND n = 42 AND large(text));
SELECT (SELECT count() FROM e WHERE field = id AND large(text)) FROM f WHERE id = 1;
SELECT (SELECT sum(gcd(length(a), 2)) FROM e WHERE field = id) FROM f WHERE id = 1;
SELECT text FROM e JOIN f ON field = id WHERE large(text);
CREATE TABLE r (text String, ok UInt8) ENGINE = ReplacingMergeTree ORDER BY text;
INSERT INTO r VALUES ('42', 1), ('blue', 0);
SELECT text FROM r FINAL WHERE ok AND large(text);
-- expect:
-- 42
-- 42
-- 42
-- 42
-- 42
-- 42
-- 6
-- 42
-- 42
-- 42
-- 42
-- 42
-- 42
-- 42
-- 42
-- 42
-- 42
-- 1
-- 1
-- 2
-- error 6
-- 42

-- case prefilter: a condition that can fail still keeps the rows that it drops out of a join
CREATE TABLE t (id UInt64, text String) ENGINE = MergeTree ORDER BY id;
INSERT INTO t SELECT number, toString(number) FROM numbers(1000);
SET max_rows_in_join = 10;
SELECT count() FROM numbers(1000) AS n JOIN t ON number = id WHERE toInt32(text) < 5;
SELECT sum(id) FROM numbers(1000) AS n LEFT JOIN t ON number = id AND toInt32(text) < 5;
SELECT count() FROM t JOIN (SELECT number FROM numbers(1000)) AS n ON number = id WHERE intDiv(5, number + 1) > 0;
-- expect:
-- 5
-- 10
-- 5

-- case numbered_rows_in_every_step: no rule drops or reorders rows before they are numbered
CREATE TABLE t (id UInt32) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 8;
INSERT INTO t SELECT number FROM numbers(100000);
SET max_threads = 1;
CREATE FUNCTION place AS () -> rowNumberInAllBlocks();
SELECT id FROM (SELECT id FROM t WHERE place() < 3) ORDER BY id DESC LIMIT 1;
SELECT place() FROM numbers(10) LIMIT 1 OFFSET 5;
SELECT n FROM t ARRAY JOIN [place()] AS n WHERE id = 50;
SELECT count(throwIf(id = 7)) FROM t;
SELECT count() FROM t WHERE (rand() + id) % 2 = 0 AND (rand() + id + 1) % 2 = 0;
-- expect:
-- 2
-- 5
-- 50
-- error 395
-- 0

-- case exists_with_rows_of_its_own: clauses that make or drop rows are not left out
SELECT count() FROM numbers(2) AS o WHERE EXISTS (SELECT 1 FROM numbers(1) AS i WHERE i.number = o.number GROUP BY ROLLUP(i.number));
SELECT count() FROM numbers(2) AS o WHERE EXISTS (SELECT 1 FROM numbers(1) AS i WHERE i.number = o.number ORDER BY count());
SELECT count() FROM numbers(2) AS o WHERE EXISTS (SELECT 1 FROM numbers(1) AS i WHERE i.number = o.number GROUP BY arrayJoin(range(i.number)));
SELECT count() FROM numbers(2) AS o WHERE EXISTS (SELECT i.number FROM numbers(1) AS i WHERE i.number = o.number ORDER BY 1 WITH FILL FROM 0 TO 3);
-- expect:
-- 1
-- 2
-- 0
-- error 48

-- case any_and_all: over no rows ANY is false and ALL is true, and a NULL leaves the answer open
CREATE TABLE t (n Int32) ENGINE = MergeTree ORDER BY n;
CREATE TABLE caps (n Int32) ENGINE = MergeTree ORDER BY n;
INSERT INTO t VALUES (1), (2);
DELETE FROM t WHERE n > ANY (SELECT n FROM caps);
CREATE VIEW v AS SELECT n FROM t WHERE n < ALL (SELECT n FROM caps);
SELECT count() FROM v;
SELECT -1 > ALL (SELECT n FROM caps), 1 = ALL (SELECT n FROM caps), 1 != ANY (SELECT n FROM caps), NULL > ALL (SELECT n FROM caps);
SELECT 1 = ALL (SELECT n FROM t), 1 != ANY (SELECT n FROM t), 'a' = ALL (SELECT 'a'), (1, 2) < ALL (SELECT (n, 3) FROM t);
SELECT number > ALL (SELECT arrayJoin([0, NULL])), number > ANY (SELECT arrayJoin([0, NULL])) FROM numbers(2);
SELECT n FROM t WHERE n >= ALL (SELECT n FROM t WHERE n > 0) SETTINGS force_primary_key = 1;
-- expect:
-- 2
-- 1	1	0	1
-- 0	1	1	1
-- 0	\N
-- \N	1
-- 2

-- case float_keys: a join finds the pairs for which the equality holds
CREATE TABLE t (x Float64, y Nullable(Float32), i Int64, d Decimal32(1)) ENGINE = Memory;
INSERT INTO t VALUES (0, 0, 0, 0), (-0.0, -0.0, 1, 1), (nan, nan, 2, 2), (-nan, NULL, 3, 3), (9007199254740992, 1.5, 9007199254740993, 1.5);
SELECT count() FROM t AS a JOIN t AS b USING (x);
SELECT (SELECT count() FROM t AS b WHERE b.x = a.x) FROM t AS a WHERE i = 1;
WITH (SELECT countIf(a.x = b.y) FROM t AS a, t AS b) AS n SELECT n = (SELECT count() FROM t AS a JOIN t AS b ON a.x = b.y), n = (SELECT count() FROM t AS a, t AS b WHERE a.x = b.y);
WITH (SELECT countIf(a.y <=> b.y) FROM t AS a, t AS b) AS n SELECT n = (SELECT count() FROM t AS a JOIN t AS b ON a.y <=> b.y), n = (SELECT count() FROM t AS a, t AS b WHERE a.y <=> b.y);
WITH (SELECT countIf(a.x = b.i) FROM t AS a, t AS b) AS n SELECT n = (SELECT count() FROM t AS a JOIN t AS b ON a.x = b.i), n = (SELECT count() FROM t AS a, t AS b WHERE a.x = b.i);
WITH (SELECT countIf(a.d = b.y) FROM t AS a, t AS b) AS n SELECT n = (SELECT count() FROM t AS a JOIN t AS b ON a.d = b.y), n = (SELECT count() FROM t AS a, t AS b WHERE a.d = b.y);
WITH (SELECT countIf((a.x, 1) = (b.x, 1)) FROM t AS a, t AS b) AS n SELECT n = (SELECT count() FROM t AS a JOIN t AS b ON (a.x, 1) = (b.x, 1)), n = (SELECT count() FROM t AS a, t AS b WHERE (a.x, 1) = (b.x, 1));
WITH (SELECT countIf([a.x] = [b.x]) FROM t AS a, t AS b) AS n SELECT n = (SELECT count() FROM t AS a JOIN t AS b ON [a.x] = [b.x]), n = (SELECT count() FROM t AS a, t AS b WHERE [a.x] = [b.x]);
WITH (SELECT countIf([a.y] = [b.y]) FROM t AS a, t AS b) AS n SELECT n = (SELECT count() FROM t AS a JOIN t AS b ON [a.y] = [b.y]), n = (SELECT count() FROM t AS a, t AS b WHERE [a.y] = [b.y]);
WITH (SELECT countIf([[a.x]] = [[b.x]]) FROM t AS a, t AS b) AS n SELECT n = (SELECT count() FROM t AS a JOIN t AS b ON [[a.x]] = [[b.x]]), n = (SELECT count() FROM t AS a, t AS b WHERE [[a.x]] = [[b.x]]);
-- expect:
-- 5
-- 2
-- 1	1
-- 1	1
-- 1	1
-- 1	1
-- 1	1
-- 1	1
-- 1	1
-- 1	1

-- case totals_under_other_settings: a subquery or view with SETTINGS keeps its totals
SELECT * FROM (SELECT number % 2 AS k, count() AS c FROM numbers(5) GROUP BY k WITH TOTALS ORDER BY k SETTINGS max_threads = 1);
SELECT c + 1 FROM (SELECT * FROM (SELECT number % 2 AS k, count() AS c FROM numbers(5) GROUP BY k WITH TOTALS ORDER BY k SETTINGS max_threads = 1) SETTINGS max_threads = 2) WHERE k = 0 LIMIT 1;
SELECT c FROM numbers(1) AS n JOIN (SELECT number % 2 AS k, count() AS c FROM numbers(5) GROUP BY k WITH TOTALS ORDER BY k SETTINGS max_threads = 1) AS g ON number = k;
SELECT sum(c) FROM (SELECT number % 2 AS k, count() AS c FROM numbers(5) GROUP BY k WITH TOTALS ORDER BY k SETTINGS max_threads = 1);
CREATE VIEW v AS SELECT number % 2 AS k, count() AS c FROM numbers(5) GROUP BY k WITH TOTALS ORDER BY k SETTINGS max_threads = 1, join_use_nulls = 1;
SELECT c FROM v;
-- expect:
-- 0	3
-- 1	2
--
-- 0	5
-- 4
--
-- 6
-- 3
--
-- 5
-- 5
-- 3
-- 2
--
-- 5

-- case numbered_many_groups: a scan that begins again for many groups numbers no row twice
CREATE TABLE t (k UInt32) ORDER BY tuple();
INSERT INTO t SELECT number FROM numbers(100000);
SET max_bytes_before_external_group_by = 200000;
SELECT count(), max(r) FROM (SELECT rowNumberInAllBlocks() AS r FROM t GROUP BY r);
SELECT countIf(k = r) FROM (SELECT k, max(rowNumberInAllBlocks()) AS r FROM t GROUP BY k);
SELECT count(), max(k) FROM (SELECT k FROM t WHERE rowNumberInAllBlocks() < 90000 GROUP BY k);
SELECT count(), max(k) FROM (SELECT k FROM t PREWHERE rowNumberInAllBlocks() < 90000 GROUP BY k);
SELECT count(), max(k) FROM (SELECT k FROM t WHERE rowNumberInAllBlocks() < 90000 GROUP BY ROLLUP(k));
SELECT count(), max(r) FROM (SELECT r FROM (SELECT rowNumberInAllBlocks() AS r FROM t) GROUP BY r);
SELECT count(), max(r) FROM (SELECT DISTINCT rowNumberInAllBlocks() AS r FROM t);
SELECT max(r) FROM (SELECT k, max(rowNumberInAllBlocks()) AS r FROM t GROUP BY ROLLUP(k));
-- expect:
-- 100000	99999
-- 100000
-- 90000	89999
-- 90000	89999
-- 90001	89999
-- 100000	99999
-- 100000	99999
-- 99999

-- case random_subtotals: a total is that of its groups
SELECT sumIf(s, total) = sumIf(s, NOT total) FROM (SELECT grouping(number % 3) = 1 AS total, sum(rand()) AS s, groupArray(number) AS a FROM numbers(100) GROUP BY ROLLUP(number % 3)) WHERE notEmpty(a);
-- expect:
-- 1
