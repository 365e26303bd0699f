-- case low_cardinality_in_results: a function of one LowCardinality column and constants keeps it
CREATE TABLE t (s LowCardinality(String), n LowCardinality(Nullable(String)), p String, a Array(LowCardinality(String))) ENGINE = MergeTree ORDER BY s;
INSERT INTO t VALUES ('oak', NULL, 'elm', ['ash']);
SELECT toTypeName(s) AS a1, upper(s) AS a2, s || p AS a3, length(n) AS a4, isNull(n) AS a5, a[1] AS a6, (s, 1) AS a7, CAST(p, 'LowCardinality(String)') AS a8 FROM t FORMAT TSVWithNamesAndTypes;
SELECT upper(s) AS u, max(s) AS m FROM t GROUP BY u FORMAT TSVWithNamesAndTypes;
SELECT hex(x) FROM (SELECT length(s) AS x FROM t) WHERE x = 3;
-- expect:
-- a1	a2	a3	a4	a5	a6	a7	a8
-- String	LowCardinality(String)	String	LowCardinality(Nullable(UInt64))	UInt8	String	Tuple(LowCardinality(String), UInt8)	LowCardinality(String)
-- LowCardinality(String)	OAK	oakelm	\N	1	ash	('oak',1)	elm
-- u	m
-- LowCardinality(String)	String
-- OAK	oak
-- 03

-- case empty_collections_as_branches: several empty arrays or maps may stand beside a full one
SELECT [[], [], [(1, 'k')]], [map(), map(), map(1, 2)];
SELECT multiIf(number = 0, [], number = 1, [], [number]) FROM numbers(3);
-- expect:
-- [[],[],[(1,'k')]]	[{},{},{1:2}]
-- []
-- []
-- [2]

-- case order_by_nothing: NULL, alone or inside other values, can be sorted by
SELECT NULL AS nothing, number FROM numbers(2) ORDER BY nothing, number DESC;
SELECT number FROM numbers(2) ORDER BY [], [NULL], (NULL, number) DESC;
-- expect:
-- \N	1
-- \N	0
-- 1
-- 0

-- case limit_before_expressions: expressions are not evaluated for rows outside LIMIT and OFFSET
SELECT intDiv(60, 6 - number) FROM system.numbers LIMIT 3;
SELECT intDiv(60, number) FROM numbers(10) LIMIT 2 OFFSET 1;
SELECT range(number) FROM system.numbers LIMIT 2;
-- expect:
-- 10
-- 12
-- 15
-- 60
-- 30
-- []
-- [0]

-- case arguments_of_numbers: numbers() takes any constant that is exactly a UInt64
SELECT count() FROM numbers(2e1);
SELECT * FROM numbers(18446744073709551614, 1);
SELECT * FROM numbers() LIMIT 2e0;
SELECT count() FROM numbers(2.5);
SELECT count() FROM numbers(-1);
-- expect:
-- 20
-- 18446744073709551614
-- 0
-- 1
-- error 43
-- error 43

-- case text_in_a_zone: toString prints a time in the zone that is given
SELECT toString(toDateTime('2031-02-03 04:05:06'), 'Asia/Tokyo'), toString(toDateTime64(1, 3), 'Asia/Tokyo');
SELECT toString(toDateTime(number), ['UTC', 'Asia/Tokyo'][number + 1]) FROM numbers(2);
-- expect:
-- 2031-02-03 13:05:06	1970-01-01 09:00:01.000
-- 1970-01-01 00:00:00
-- 1970-01-01 09:00:01

-- case conditions_guard: and, or, if and multiIf do not fail on rows that an earlier argument decides
CREATE TABLE t (s LowCardinality(String), p String, l Array(UInt8), r Array(UInt8)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES ('', '', [5], [5]), ('2', '2', [5, 6], [7]), ('3', '3', [], []), ('4', '4', [], []);
SELECT count() FROM t WHERE length(l) = length(r) AND arrayExists((x, y) -> x = y, l, r);
SELECT count() FROM t WHERE s != '' AND toInt32(s) > 2;
SELECT count() FROM t WHERE p = '' OR toInt32(p) > 2;
SELECT if(number = 0, 0, intDiv(6, number)), multiIf(number = 0, 0, intDiv(6, number) = 6, 1, intDiv(6, number - 1)) FROM numbers(3);
WITH 0 AS n SELECT if(n = 0, 0, intDiv(1, n));
SELECT if(number < 5, intDiv(6, number), 0) FROM numbers(9);
-- expect:
-- 1
-- 2
-- 3
-- 0	0
-- 6	1
-- 3	6
-- 0
-- error 153

-- case regular_expressions: patterns have RE2's syntax, and a dot matches a line feed
SELECT match('abc', '^[[:alpha:]]+$'), extract('ab12', '[[:digit:]]+'), match('a\n', 'a$'), extract('k=7', '(?P<v>[0-9])'), match('a\nb', 'a.b'), match('a\nb', '(?-s)a.b');
SELECT match('ac', 'ab*c'), match('c', 'ab|c'), match('A', '(?i)a'), match('A', '\\x41'), match('A', '\\101'), match('a{', 'a{'), match('-', '[^]a]');
SELECT extractAll('aaa', '^a'), extractAll('a1b2', '([a-z])|[0-9]'), extractAll('abc', '');
SELECT COLUMNS('^[[:alpha:]]$') FROM (SELECT 1 AS a, 2 AS b2);
SELECT match(repeat('a', 5000), '^(a+)+b?c$');
SELECT match('a', '(?=a)');
SELECT match('aa', '(a)\\1');
SELECT match('a', '((a{1000}){1000}){1000}');
-- expect:
-- 1	12	0	7	1	0
-- 1	1	1	1	1	1	1
-- ['a']	['a','','b','']	[]
-- 1
-- 0
-- error 427
-- error 427
-- error 427

-- case regular_expressions_on_bytes: a byte that is not UTF-8 matches only in a pattern that is not UTF-8
SELECT match('\xff', '.'), match('a\xffb', 'a.*b'), match('a\xffb', 'a[^x]b'), match('a\xffb', 'a\\Wb'), match('a\xffb', 'b$'), match('é', '^.$'), match('a\xffb', 'a\xff+b'), hex(extract('a\xffb', '(\xff.)'));
-- expect:
-- 0	0	0	0	1	1	1	FF62
