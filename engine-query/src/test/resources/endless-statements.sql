-- Statements that would run for many seconds or for years, mostly within one batch or one row.
SELECT editDistance(repeat('a', 60000), repeat('b', 60000 - number % 2)) FROM numbers(100)
SELECT position(concat(repeat('a', 1000000), repeat('a', 1000000), repeat('a', 1000000), repeat('a', 1000000)), concat(repeat('a', 1000000), 'b', repeat('a', 1000000)))
SELECT sum(position(repeat('abcdefgh', 1000000), toString(number))) FROM numbers(60000)
SELECT sum(length(substringUTF8(repeat('abcdéfgh', 100000), 700000 + number, 1))) FROM numbers(60000)
SELECT sum(JSONHas(concat('[', repeat('1,', 100000), '1]'), 90000 + number)) FROM numbers(60000)
SELECT sum(length(JSONExtractString(concat('{', repeat('"a":1,', 50000), '"b":1}'), toString(number)))) FROM numbers(60000)
SELECT sum(hasSubsequence(repeat('abcdefgh', 100000), toString(number))) FROM numbers(60000)
SELECT repeat('a', 1000000) LIKE concat('%', repeat('a_', 100000), 'b%')
SELECT repeat('a', 1000000) LIKE concat('%a', repeat('_', 100000), 'b%')
SELECT match(repeat('aaaaaaaaaa', 1000000), '(a|aa){1,400}[^a]')
SELECT length(extractAll(repeat('a', 1000000), 'a*[^a]|a'))
SELECT countMatches(repeat('a', 1000000), '(?:a+)+[^a]|a')
SELECT sum(match('x', concat('(a|b){1,400}', toString(number)))) FROM numbers(60000)
SELECT sum(multiSearchAny(materialize(repeat('abcdefgh', 1000000)), arrayMap(x -> toString(x), range(100000))))
SELECT sum(multiSearchAny(toString(number), arrayMap(x -> concat('x', toString(x)), range(300000)))) FROM numbers(60000)
SELECT sum(multiMatchAny(toString(number), arrayMap(x -> concat('[xy]', toString(x)), range(20000)))) FROM numbers(60000)
SELECT sum(hasAnyTokens(repeat('ab ', 1000) || toString(number), arrayMap(x -> concat('x', toString(x)), range(100000)))) FROM numbers(6000)
SELECT hasAny(range(100000), range(100000, 200000))
SELECT hasAll(materialize(range(100000)), materialize(range(100000)))
SELECT sum(has(range(1000000), number + 1000000)) FROM numbers(60000)
SELECT hasSubstr(arrayWithConstant(2000000, 1), arrayPushBack(arrayWithConstant(1000000, 1), 2))
SELECT length(arrayExcept(range(1000000), range(1000000, 2000000)))
SELECT length(mapUpdate(mapFromArrays(range(1000000), range(1000000)), materialize(mapFromArrays(range(1000000, 2000000), range(1000000)))))
SELECT sum(mapFromArrays(range(1000000), range(1000000))[number + 900000]) FROM numbers(60000)
SELECT arrayFold((a, x) -> arrayPushBack(a, x), range(500000), emptyArrayUInt32())[1]
SELECT sum(roundDown(number, range(1000000))) FROM numbers(60000)
SELECT sum(pointInPolygon((number / 1e5, 0.), arrayMap(x -> (sin(x / 1e5), cos(x / 1e5)), range(600000)))) FROM numbers(60000)
SELECT sum(length(base58Encode(repeat('x', 1000) || toString(number)))) FROM numbers(20000)
SELECT sum(c) FROM (SELECT sequenceMatch('(?1)(?t>1000000)(?2)')(toUInt32(number), 1, number % 1000 = 0) AS c FROM numbers(2000000) GROUP BY intDiv(number, 1000))
SELECT sum(x) FROM (SELECT uniqExact(number) OVER (ORDER BY number ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING) AS x FROM numbers(1000000))
SELECT sum(x) FROM (SELECT quantileExact(number) OVER (ORDER BY number) AS x FROM numbers(1000000))
SELECT count() FROM numbers(1000000) AS a JOIN numbers(1000000) AS b ON a.number + b.number = 5000000
SELECT count() FROM numbers(1000000) AS a, numbers(1000000) AS b, numbers(1000000) AS c
SELECT count() FROM (SELECT number AS x, number + 1 AS y FROM numbers(1) ORDER BY x WITH FILL TO 1000000000000 INTERPOLATE (y AS y + length(SHA512(repeat(toString(y), 100000)))))
SELECT count() FROM (SELECT number * 1000000000000 AS x, number AS y FROM numbers(2) ORDER BY x WITH FILL, y WITH FILL FROM 5 TO 5)
SELECT count() FROM (SELECT number % 2 AS a, number % 3 AS b, number % 5 AS c, number % 7 AS d, number % 11 AS e, number % 13 AS f, number % 17 AS g, number % 19 AS h, number % 23 AS i, number % 29 AS j, number % 31 AS k, number % 37 AS l FROM numbers(300000) GROUP BY CUBE(a, b, c, d, e, f, g, h, i, j, k, l))
SELECT count() FROM generate_series(0, 1000000000000000) WHERE generate_series % 7 = 9
SELECT count() FROM (SELECT 1 FROM system.numbers LIMIT 1 OFFSET 1000000000000000)
SELECT k FROM big WHERE editDistance(repeat('a', 60000), repeat('b', 60000 - k % 2)) = 5
SELECT count() FROM big WHERE (SELECT count() FROM big AS b WHERE b.k > big.k) > 5
WITH RECURSIVE r AS (SELECT 1 AS n UNION ALL SELECT n + 1 FROM r) SELECT count() FROM r SETTINGS max_recursive_cte_evaluation_depth = 1000000000
