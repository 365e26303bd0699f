-- An expression that is written once has one value for a row.

-- case random_update: all columns change in the same rows
CREATE TABLE t (k UInt32, x UInt8, y UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE w (k UInt32, x UInt8, y UInt8) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t (k) SELECT number FROM numbers(200);
INSERT INTO w SELECT * FROM t;
ALTER TABLE t UPDATE x = 1, y = 1 WHERE rand() % 2 = 0 SETTINGS mutations_sync = 2;
ALTER TABLE w UPDATE x = 1, y = 1 WHERE nullIf(rand(k) % 2, 1) = 0 AND k > 9 SETTINGS mutations_sync = 2;
SELECT countIf(x != y), uniqExact(x) FROM t;
SELECT countIf(x != y), uniqExact(x), sumIf(x, k <= 9) FROM w;
-- expect:
-- 0	2
-- 0	2	0

-- case random_share: a row passes a mutation's condition once, so half of the rows do
CREATE TABLE t (k UInt32, x UInt8) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 1;
INSERT INTO t (k) SELECT number FROM numbers(1000);
ALTER TABLE t UPDATE x = 1 WHERE rand() % 2 = 0 SETTINGS mutations_sync = 2;
SELECT sum(x) BETWEEN 370 AND 630 FROM t;
ALTER TABLE t DELETE WHERE (k > 0 OR rand() % 2 = 2) AND intDiv(1000, k) > 0 SETTINGS mutations_sync = 2;
SELECT count() FROM t;
-- expect:
-- 1
-- 1

-- case random_in_guarded_branch: a branch that fails for other rows sees the same draws
SELECT countIf(if((rand(number) % 10 AS z) < 5 AND (number % 3 AS g) > 0, intDiv(z * g, g), 0) >= 5) FROM numbers(300);
SELECT countIf(x != y AND g > 0) FROM (SELECT number % 3 AS g, if(g > 0, intDiv(0, g) + x, 0) AS y, rand(number) AS x FROM numbers(300));
SELECT countIf(x != y AND g > 0) FROM (SELECT number % 3 AS g, arrayShuffle([g, 7, 8])[1] AS x, if(g > 0, intDiv(x * g, g), 0) AS y FROM numbers(300));
SELECT countIf(if(number > 0, rand(intDiv(1, number)) + 1, 0) > 0) FROM numbers(3);
-- expect:
-- 0
-- 0
-- 0
-- 2

-- case random_in_array_join: a value is the same inside and outside arrayJoin
SELECT countIf(x != y) FROM (SELECT rand() AS x, arrayJoin([x]) AS y FROM numbers(50));
SELECT countIf((rand() AS x) != arrayJoin([x])) FROM numbers(50);
SELECT count() FROM numbers(50) WHERE (rand() AS x) != arrayJoin([x]);
-- expect:
-- 0
-- 0
-- 0

-- case random_alias_in_lambda: a lambda sees the row's value of an alias
SELECT countIf(a != [x, x]), uniqExact(x) FROM (SELECT generateUUIDv4() AS x, arrayMap(i -> x, [1, 2]) AS a FROM numbers(50));
WITH rand() AS x SELECT countIf(arrayMap(i -> arrayMap(j -> x - i, [1]), [x]) != [[0]]) FROM numbers(50);
WITH rand() AS x SELECT countIf(arrayFold((s, i) -> s + x, [1, 2], 0::UInt64) != 2 * x OR mapApply((k, v) -> (k, x), map(1, 2))[1] != x) FROM numbers(50);
SELECT max(x) FROM (SELECT rand() % 2 AS x FROM numbers(99) WHERE arrayExists(i -> i = x, [0]));
SELECT rand() % 2 AS x, arrayMap(i -> x + max(x), [1]) FROM numbers(99) GROUP BY x ORDER BY x;
WITH rand() % 2 AS x SELECT arrayMap(i -> max(x), [1]) FROM numbers(99) WHERE x = 0;
WITH rand() AS x SELECT countIf(arrayFirstOrNull(p -> p.1 = x, [(x, 1)]).2 != 1) FROM numbers(50);
CREATE TABLE t (k UInt8, d Int64) ORDER BY k AS SELECT number, 1 FROM numbers(50);
ALTER TABLE t UPDATE d = (rand() AS x) - arrayMap(i -> x, [k])[1] WHERE 1 SETTINGS mutations_sync = 2;
SELECT countIf(d != 0) FROM t;
-- expect:
-- 0	50
-- 0
-- 0
-- 0
-- 0	[0]
-- 1	[2]
-- [0]
-- 0
-- 0

-- case random_call_in_lambda: a call that is written in a lambda draws once for each element
SELECT uniqExactArray(arrayMap(i -> rand64(), [1, 2])), uniqExact(arrayFold((s, i) -> rand64(), [1], 0::UInt64)) FROM numbers(50);
SELECT uniqExactArray(a.1), uniqExactArray(a.2) FROM (SELECT rand64() AS x, arrayMap(i -> (rand64(), x), [1, 2]) AS a FROM numbers(50) WHERE x > 0);
SELECT max(a) FROM (SELECT arrayMap(i -> rand() % 2, [number]) AS a FROM numbers(99) WHERE a = [0]);
-- expect:
-- 100	50
-- 100	50
-- [0]

-- case random_in_array_join_clause: the other clauses see the values that ARRAY JOIN saw
SELECT countIf(x != y), uniqExact(x) FROM (SELECT rand64() AS x, y FROM numbers(50) ARRAY JOIN [x, x] AS y);
WITH rand() AS x SELECT count() FROM numbers(50) ARRAY JOIN [x] AS y LEFT ARRAY JOIN arrayMap(i -> x, [1]) AS z WHERE x != y OR x != z;
WITH arrayShuffle([1, 2, 3]) AS a SELECT countIf(a[i] != e) FROM numbers(50) ARRAY JOIN a AS e, arrayEnumerate(a) AS i;
WITH rand() AS x SELECT x - y + (SELECT count() FROM numbers(3) b WHERE b.number < a.number) FROM numbers(1) a ARRAY JOIN [x] AS y;
-- expect:
-- 0	50
-- 0
-- 0
-- 0

-- case shared_random_branch: a shared random call is made only for the rows of its branch
CREATE TABLE t (n UInt8) ORDER BY n AS SELECT * FROM numbers(50);
SELECT count(), countIf(x >= n) FROM t ARRAY JOIN if(n > 0, arrayMap(i -> rand() % n, [1, 2]), []) AS x;
SELECT max(length(x)) FROM t ARRAY JOIN CASE WHEN n > 0 THEN [randomString(intDiv(4, n))] ELSE [] END AS x;
SELECT max(a) FROM (SELECT if(n > 0, arrayMap(i -> rand() % n, [1]), []) AS a FROM t WHERE a = [0]);
WITH arrayMap(i -> rand() + intDiv(1, n + 1), [1]) AS a SELECT countIf(a != [x]) FROM t ARRAY JOIN if(n % 2, a, []) AS x;
WITH arrayMap(i -> rand() + intDiv(1, n + 1), [1]) AS a SELECT countIf(x != y) FROM t ARRAY JOIN if(n % 2, a, []) AS x ARRAY JOIN if(n > 9, a, []) AS y;
-- expect:
-- 98	0
-- 4
-- [0]
-- 0
-- 0

-- case different_guards: a shared random call is made only for the rows that reach it
SELECT count() FROM (SELECT if(number > 0, rand(intDiv(1, number)), 0) AS r FROM numbers(3) WHERE if(number > 0, rand(intDiv(1, number)), 1) >= 0) WHERE r >= 0;
SELECT max(r % 2) FROM (SELECT rand(intDiv(1, number)) AS r FROM numbers(200) WHERE number > 0 AND r % 2 = 0);
SELECT max(r % 2) FROM (SELECT if(number > 0, rand(intDiv(1, number)), 0) AS r FROM numbers(200) WHERE number IN (SELECT 0) OR rand(intDiv(1, number)) % 2 = 0);
SELECT uniqExact(r) > 190 FROM (SELECT rand(number + 1) AS r FROM numbers(200) WHERE number > 0 OR r > 0);
SELECT max(r % 2) FROM (SELECT rand(intDiv(1, number)) AS r FROM numbers(200) WHERE CASE WHEN number = 0 THEN 0 ELSE r % 2 = 0 END);
-- expect:
-- 3
-- 0
-- 0
-- 1
-- 0

-- case argument_of_an_sql_function: its lambda sees one value
CREATE FUNCTION repeated AS x -> arrayMap(i -> x - i, [x, x]);
SELECT DISTINCT repeated(rand()) FROM numbers(10);
-- expect:
-- [0,0]

-- case array_join_before_an_outer_join: matched rows keep their values
WITH rand64() AS r SELECT countIf(e = r), uniqExact(r) FROM numbers(5) AS a ARRAY JOIN [r] AS e RIGHT JOIN numbers(9) AS b ON a.number = b.number;
WITH rand64() AS r SELECT countIf(e = r), uniqExact(r), any(toTypeName(r)) FROM numbers(5) AS a ARRAY JOIN [r] AS e FULL JOIN numbers(9) AS b ON a.number = b.number SETTINGS join_use_nulls = 1;
-- expect:
-- 5	9
-- 5	9	UInt64

-- case random_argument_beside_a_lambda: an aggregate or arrayJoin may use it too
CREATE FUNCTION gathered AS x -> arrayMap(i -> x, groupArray(x));
CREATE FUNCTION joined AS x -> arrayMap(i -> x - i, [arrayJoin([x, x])]);
SELECT length(gathered(rand()) AS a), arrayUniq(a) FROM numbers(3);
SELECT DISTINCT joined(rand()) FROM numbers(3);
-- expect:
-- 3	1
-- [0]
