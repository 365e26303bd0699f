-- case table_without_key: a table without ORDER BY gets an empty key
CREATE TABLE t (id BIGINT, name VARCHAR(20));
SHOW CREATE t;
INSERT INTO t VALUES (2, 'b'), (1, 'a');
SELECT * FROM t;
CREATE TABLE named (id BIGINT, d Date) PARTITION BY d;
SHOW CREATE named;
CREATE TABLE filled AS SELECT 1 AS a;
SELECT * FROM filled;
CREATE MATERIALIZED VIEW v AS SELECT id FROM t;
INSERT INTO t VALUES (3, 'c');
SELECT * FROM v;
-- expect:
-- CREATE TABLE default.t\n(\n    `id` Int64,\n    `name` String\n)\nENGINE = MergeTree\nORDER BY tuple()\nSETTINGS index_granularity = 8192
-- 2	b
-- 1	a
-- CREATE TABLE default.named\n(\n    `id` Int64,\n    `d` Date\n)\nENGINE = MergeTree\nPARTITION BY d\nORDER BY tuple()\nSETTINGS index_granularity = 8192
-- 1
-- 3

-- case result_limit_of_subquery: the limit on the result is for the final result alone
SELECT count() FROM (SELECT number FROM numbers(10) SETTINGS max_result_rows = 5, result_overflow_mode = 'break');
SELECT count() FROM (SELECT number FROM numbers(10) SETTINGS max_result_rows = 5);
SELECT count() FROM (SELECT number FROM numbers(10) SETTINGS max_result_bytes = 5);
CREATE VIEW v AS SELECT number FROM numbers(10) SETTINGS max_result_rows = 5, result_overflow_mode = 'break';
SELECT count() FROM v;
SELECT 9 IN (SELECT number FROM numbers(10) SETTINGS max_result_rows = 5);
SELECT number FROM numbers(10) SETTINGS max_result_rows = 5;
SELECT count() FROM (SELECT number FROM numbers(10)) SETTINGS max_result_rows = 5;
CREATE TABLE t (n UInt64) ENGINE = Memory;
INSERT INTO t SELECT number FROM numbers(10) SETTINGS max_result_rows = 5;
SELECT count() FROM t;
-- expect:
-- 10
-- 10
-- 10
-- 10
-- 1
-- error 396
-- 10
-- 10

-- case tagged_dollar_strings: a string between dollar signs, with or without a tag, goes wherever a string does
SELECT $t$a b$t$, $t$a $$ ' $u$ ; b$t$, $$$$, $_1$x$_1$, $1$x$1$;
SELECT 1 AS $a, $a + 1 AS b$c$;
SELECT $t$a$T$b$t$;
CREATE TABLE t (a String DEFAULT $d$it's$d$ COMMENT $c$x\ny$c$) ENGINE = MergeTree ORDER BY a COMMENT $$z$$;
ALTER TABLE t MODIFY COMMENT $dbt_comment_literal_block$it's; fine$dbt_comment_literal_block$;
ALTER TABLE t COMMENT COLUMN a $$w$$;
SHOW CREATE t;
-- expect:
-- a b	a $$ \' $u$ ; b		x	x
-- 1	2
-- a$T$b
-- CREATE TABLE default.t\n(\n    `a` String DEFAULT \'it\\\'s\' COMMENT \'w\'\n)\nENGINE = MergeTree\nORDER BY a\nSETTINGS index_granularity = 8192\nCOMMENT \'it\\\'s; fine\'

-- case temporary_tables_are_listed: a session sees its temporary tables in the system tables
CREATE TEMPORARY TABLE tmp (a UInt8, b String DEFAULT 'x');
SELECT database, name, type, position, default_expression FROM system.columns WHERE table = 'tmp';
SELECT database, name, engine, is_temporary, create_table_query FROM system.tables WHERE name = 'tmp';
SELECT table_schema, table_type FROM information_schema.tables WHERE table_name = 'tmp';
SELECT column_name FROM information_schema.columns WHERE table_name = 'tmp';
SHOW TABLES;
INSERT INTO tmp (a) VALUES (1);
CREATE VIEW v AS SELECT a FROM tmp;
DESCRIBE v;
SHOW CREATE v;
SELECT * FROM v;
DROP TABLE tmp;
SELECT * FROM v;
-- expect:
-- 	a	UInt8	1	
-- 	b	String	2	\'x\'
-- 	tmp	Memory	1	CREATE TEMPORARY TABLE tmp (`a` UInt8, `b` String DEFAULT \'x\') ENGINE = Memory
-- 	LOCAL TEMPORARY
-- a
-- b
-- a	UInt8					
-- CREATE VIEW default.v\n(\n    `a` UInt8\n)\nAS SELECT a\nFROM tmp
-- 1
-- error 60

-- case like_with_escape: ESCAPE names the character that takes the meaning from a wildcard
SELECT like('a%', 'a!%', '!'), 'a' LIKE 'a' ESCAPE '!' AND 1;
SELECT 'a%b' LIKE 'a!%b' ESCAPE '!', 'axb' LIKE 'a!%b' ESCAPE '!', 'a!b' LIKE 'a!!b' ESCAPE '!', 'A_' ILIKE 'a#_' ESCAPE '#', 'a%' NOT LIKE 'a!%' ESCAPE '!', 'a%' NOT ILIKE 'A!%' ESCAPE '!';
SELECT 'a\\b' LIKE 'a\\b' ESCAPE '!', 'a\\xb' LIKE 'a\\%b' ESCAPE '!', 'a%' LIKE 'a\\%' ESCAPE '\\', 'a%' LIKE 'a%%' ESCAPE '%', 'ab' LIKE 'a%%' ESCAPE '%';
SELECT s LIKE p ESCAPE '!' FROM VALUES('s String, p Nullable(String)', ('1%', '_!%'), ('12', '_!%'), ('x', NULL));
SELECT 'ab' LIKE 'a!b' ESCAPE '!';
SELECT 'a' LIKE 'a!' ESCAPE '!';
SELECT 'a' LIKE 'a' ESCAPE '';
SELECT 'a' LIKE 'a' ESCAPE 'ab';
SELECT 'a' LIKE 'a' ESCAPE 'é';
SELECT 'a' LIKE 'a' escape;
CREATE TABLE t (s String, INDEX i s TYPE ngrambf_v1(2, 256, 2, 0), INDEX j s TYPE tokenbf_v1(256, 2, 0)) ORDER BY s;
INSERT INTO t VALUES ('50% off'), ('50 off');
SELECT s FROM t WHERE s LIKE '50!% o%' ESCAPE '!';
SELECT s FROM t WHERE s NOT LIKE '50!%%' ESCAPE '!';
CREATE VIEW v AS SELECT s LIKE '50!%%' ESCAPE '!' AS m, s LIKE s || '%' ESCAPE '!' AS n FROM t;
SELECT * FROM v;
-- expect:
-- 1	1
-- 1	0	1	1	0	0
-- 1	1	1	1	0
-- 1
-- 0
-- \N
-- error 25
-- error 25
-- error 36
-- error 36
-- error 36
-- 1
-- 50% off
-- 50 off
-- 0	1
-- 1	1

-- case full_names_of_system_columns: a column of a system table can be named with its database
SELECT system.one.dummy FROM system.one;
SELECT system.numbers.number, numbers.number FROM system.numbers LIMIT 1;
SELECT system.one.* FROM system.one;
SELECT information_schema.schemata.schema_name FROM information_schema.schemata WHERE information_schema.schemata.schema_name ILIKE 'information%' ORDER BY 1;
SELECT INFORMATION_SCHEMA.TABLES.TABLE_NAME FROM INFORMATION_SCHEMA.TABLES WHERE table_schema = 'system' AND table_name = 'one';
SELECT system.databases.name, engine FROM system.databases WHERE name ILIKE 'information%' OR name = 'system' ORDER BY 1;
SELECT name, engine FROM system.tables WHERE database = 'system' AND name IN ('numbers', 'numbers_mt', 'one', 'zeros', 'zeros_mt') ORDER BY 1;
SELECT table, name, type FROM system.columns WHERE database = 'system' AND table IN ('numbers', 'one', 'zeros') ORDER BY 1;
SELECT system.tables.name FROM system.tables JOIN system.one ON system.tables.is_temporary = system.one.dummy WHERE system.tables.name = 'one';
EXISTS system.one;
EXISTS information_schema.tables;
EXISTS DATABASE information_schema;
-- expect:
-- 0
-- 0	0
-- 0
-- INFORMATION_SCHEMA
-- information_schema
-- one
-- INFORMATION_SCHEMA	Memory
-- information_schema	Memory
-- system	Memory
-- numbers	SystemNumbers
-- numbers_mt	SystemNumbers
-- one	SystemOne
-- zeros	SystemZeros
-- zeros_mt	SystemZeros
-- numbers	number	UInt64
-- one	dummy	UInt8
-- zeros	zero	UInt8
-- one
-- 1
-- 1
-- 1

-- case nested_without_flattening: with flatten_nested = 0 a Nested is one column
CREATE TABLE t (n Nested(a UInt8, b String)) ENGINE = Memory SETTINGS flatten_nested = 0;
INSERT INTO t VALUES ([(1, 'x'), (2, 'y')]);
SELECT n, n.a FROM t;
SET flatten_nested = 0;
CREATE TABLE m (k UInt8, n Nested(a UInt8, i Nested(c String))) ORDER BY k;
ALTER TABLE m ADD COLUMN o Nested(z UInt8);
INSERT INTO m VALUES (1, [(1, [tuple('x')])], [tuple(7)]);
DETACH TABLE m;
SET flatten_nested = 1;
ATTACH TABLE m;
SELECT *, n.i, o.z FROM m;
SELECT n.a FROM m ARRAY JOIN n;
CREATE TABLE c AS m;
SELECT name FROM system.columns WHERE database = currentDatabase() AND table IN ('t', 'c') ORDER BY table, position;
CREATE TABLE d (n Array(Tuple(a UInt8, b String))) ENGINE = Memory;
DESCRIBE d;
-- expect:
-- [(1,'x'),(2,'y')]	[1,2]
-- 1	[(1,[('x')])]	[(7)]	[[('x')]]	[7]
-- 1
-- k
-- n
-- o
-- n
-- n	Array(Tuple(\n    a UInt8,\n    b String))					

-- case harmless_settings: settings that clients send
SET http_max_field_name_size = 99999;
SELECT count(DISTINCT number % 3) FROM numbers(9) SETTINGS count_distinct_implementation = 'uniq' FORMAT TSVWithNames;
SELECT countDistinct(number) = uniqHLL12(number), countDistinctIf(number, 1) = uniqHLL12(number) FROM numbers(100000) SETTINGS count_distinct_implementation = 'uniqHLL12';
SELECT count(DISTINCT 1) SETTINGS count_distinct_implementation = 'nothing_of_the_kind';
-- expect:
-- countDistinct(modulo(number, 3))
-- 3
-- 1	0
-- error 63

-- case extremes: the least and greatest value of each column follow the rows
SELECT number, toString(5 - number) AS s, if(number = 1, NULL, number / 2), [number], (number, -number), if(number = 0, nan, toFloat64(number)), toLowCardinality(s), NULL FROM numbers(3) SETTINGS extremes = 1;
SELECT (number + 3) % 7 AS n, toString(n) FROM numbers(7) SETTINGS extremes = 1, max_block_size = 2;
SET extremes = 1;
SELECT number FROM numbers(0);
SELECT number % 2 AS k, count() FROM numbers(5) GROUP BY k WITH TOTALS ORDER BY k FORMAT CSV;
SELECT number FROM numbers(10) ORDER BY number DESC LIMIT 2, 3;
SET output_format_write_statistics = 0;
SELECT number FROM numbers(2) FORMAT JSON;
SELECT number FROM numbers(2) FORMAT JSONCompact;
SELECT number FROM numbers(2) FORMAT JSONEachRow;
SELECT number FROM numbers(2) FORMAT Vertical;
SELECT number FROM numbers(2) FORMAT PrettyCompactNoEscapes;
SELECT number FROM numbers(2) FORMAT JSONColumnsWithMetadata;
SELECT map(1, number), toUUID('00000000-0000-0000-0000-000000000001'), toDecimal32(number, 1), CAST(number + 1 AS Enum('a' = 1, 'b' = 2)), toFixedString('ab', 2), CAST(NULL AS Nullable(UInt8)), number = 1 ? true : false FROM numbers(2);
-- expect:
-- 0	5	0	[0]	(0,0)	nan	5	\N
-- 1	4	\N	[1]	(1,-1)	1	4	\N
-- 2	3	1	[2]	(2,-2)	2	3	\N
--
-- 0	3	0	[0]	(0,-2)	1	3	\N
-- 2	5	1	[2]	(2,0)	2	5	\N
-- 3	3
-- 4	4
-- 5	5
-- 6	6
-- 0	0
-- 1	1
-- 2	2
--
-- 0	0
-- 6	6
-- 0,3
-- 1,2
--
-- 0,5
--
-- 0,2
-- 1,3
-- 7
-- 6
-- 5
--
-- 5
-- 7
-- {
-- 	"meta":
-- 	[
-- 		{
-- 			"name": "number",
-- 			"type": "UInt64"
-- 		}
-- 	],
--
-- 	"data":
-- 	[
-- 		{
-- 			"number": 0
-- 		},
-- 		{
-- 			"number": 1
-- 		}
-- 	],
--
-- 	"extremes":
-- 	{
-- 		"min":
-- 		{
-- 			"number": 0
-- 		},
-- 		"max":
-- 		{
-- 			"number": 1
-- 		}
-- 	},
--
-- 	"rows": 2
-- }
-- {
-- 	"meta":
-- 	[
-- 		{
-- 			"name": "number",
-- 			"type": "UInt64"
-- 		}
-- 	],
--
-- 	"data":
-- 	[
-- 		[0],
-- 		[1]
-- 	],
--
-- 	"extremes":
-- 	{
-- 		"min": [0],
-- 		"max": [1]
-- 	},
--
-- 	"rows": 2
-- }
-- {"number":0}
-- {"number":1}
-- Row 1:
-- ──────
-- number: 0
--
-- Row 2:
-- ──────
-- number: 1
--
--
-- Min:
-- ────
-- number: 0
--
-- Max:
-- ────
-- number: 1
--    ┌─number─┐
-- 1. │      0 │
-- 2. │      1 │
--    └────────┘
--
-- Extremes:
--    ┌─number─┐
-- 1. │      0 │
-- 2. │      1 │
--    └────────┘
-- {
-- 	"meta":
-- 	[
-- 		{
-- 			"name": "number",
-- 			"type": "UInt64"
-- 		}
-- 	],
--
-- 	"data":
-- 	{
-- 		"number": [0, 1]
-- 	},
--
-- 	"extremes":
-- 	{
-- 		"min":
-- 		{
-- 			"number": 0
-- 		},
-- 		"max":
-- 		{
-- 			"number": 1
-- 		}
-- 	},
--
-- 	"rows": 2
-- }
-- {1:0}	00000000-0000-0000-0000-000000000001	0	a	ab	\N	false
-- {1:1}	00000000-0000-0000-0000-000000000001	1	b	ab	\N	true
--
-- {1:0}	00000000-0000-0000-0000-000000000001	0	a	ab	\N	false
-- {1:1}	00000000-0000-0000-0000-000000000001	1	b	ab	\N	true

-- case table_like_system_table: a system table lends its columns
CREATE TABLE copy AS system.parts ENGINE = Memory;
SELECT count(), sum(rows) FROM copy;
CREATE TABLE o AS system.one ENGINE = MergeTree ORDER BY dummy;
DESCRIBE o;
CREATE TEMPORARY TABLE n AS system.numbers;
DESCRIBE n;
CREATE TABLE s AS information_schema.schemata ENGINE = Memory;
SELECT count(schema_name) FROM s;
-- expect:
-- 0	0
-- dummy	UInt8					
-- number	UInt64					
-- 0

-- case nullable_map_keys: only a key that is NULL is an error
SELECT mapFromArrays([toNullable('a')], [1]) AS m, toTypeName(m);
SELECT CAST(([toNullable('a')], [1]) AS Map(String, UInt8));
SELECT CAST([(toNullable('a'), 1)] AS Map(String, UInt8));
SELECT mapFromArrays(['a', NULL], [1, 2]);
SELECT map(toNullable('a'), 1) AS m, toTypeName(m);
SELECT mapFromArrays([toLowCardinality(toNullable('a'))], [1]);
-- expect:
-- {'a':1}	Map(String, UInt8)
-- {'a':1}
-- {'a':1}
-- error 36
-- error 36
-- {'a':1}

-- case units_of_differences: a unit may be a word or a string, whatever the case of the function
SELECT TIMESTAMPDIFF('day', toDate(0), toDate(3)), timestampdiff(DAY, toDate(0), toDate(3)), TIMESTAMP_DIFF('day', toDate(0), toDate(3)), DATEDIFF('day', toDate(0), toDate(3)), DATE_DIFF('day', toDate(0), toDate(3)), TimestampDiff('hour', toDate(0), toDate(1), 'UTC') FORMAT TSVWithNames;
-- expect:
-- dateDiff(\'day\', toDate(0), toDate(3))	dateDiff(\'day\', toDate(0), toDate(3))	dateDiff(\'day\', toDate(0), toDate(3))	dateDiff(\'day\', toDate(0), toDate(3))	dateDiff(\'day\', toDate(0), toDate(3))	dateDiff(\'hour\', toDate(0), toDate(1), \'UTC\')
-- 3	3	3	3	3	24

-- case sums_of_intervals: intervals of different units add up to a tuple
SELECT toDate('2024-01-31') + (INTERVAL 1 MONTH + INTERVAL 1 DAY), (INTERVAL 1 MONTH, INTERVAL 1 DAY) + toDate('2024-01-31');
SELECT toDateTime('2024-01-01 00:00:00') + (INTERVAL 1 DAY + INTERVAL 2 HOUR), toDateTime('2024-01-01 00:00:00') - (INTERVAL 1 DAY - INTERVAL 2 HOUR + INTERVAL 1 MONTH);
SELECT INTERVAL 1 DAY + INTERVAL 2 HOUR AS i, toTypeName(i), INTERVAL 1 DAY + INTERVAL 2 DAY AS j, toTypeName(j), INTERVAL 3 DAY - INTERVAL 1 DAY AS k, toTypeName(k), -i, toTypeName(i + INTERVAL 1 HOUR), i + INTERVAL 1 HOUR, i - INTERVAL 1 MINUTE;
-- expect:
-- 2024-03-01	2024-03-01
-- 2024-01-02 02:00:00	2023-11-30 02:00:00
-- (1,2)	Tuple(IntervalDay, IntervalHour)	3	IntervalDay	2	IntervalDay	(-1,-2)	Tuple(IntervalDay, IntervalHour)	(1,3)	(1,2,-1)

-- case exclusive_and_inclusive_quantiles: the two rules of spreadsheets
SELECT quantileExactExclusive(0.5)(number), quantileExactInclusive(0.5)(number), quantileExactExclusive(number), quantilesExactExclusive(0.1, 0.25, 0.9)(number), quantilesExactInclusive(0, 0.3, 1)(number) FROM numbers(4);
SELECT quantileExactExclusive(0.5)(number) AS q, toTypeName(q), quantileExactInclusive(0.5)(toFloat32(number)) AS r, toTypeName(r) FROM numbers(0);
SELECT quantileExactExclusive(0)(number) FROM numbers(4);
SELECT quantileExactInclusive(0.5)(toDecimal32(number, 1)) FROM numbers(4);
SELECT hex(quantileExactInclusiveState(0.5)(toUInt8(number))) FROM numbers(2);
-- expect:
-- 1.5	1.5	1.5	[0,0.25,3]	[0,0.8999999999999999,3]
-- nan	Float64	nan	Float64
-- error 36
-- error 43
-- 020001

-- case moments_of_decimals: variances take decimals
SELECT varSamp(toDecimal32(number / 4, 2)), varPop(toDecimal128(number / 4, 10)), varPop(toDecimal256(number, 1)) FROM numbers(5);
SELECT stddevSamp(d) AS s, toTypeName(s), stddevPop(d), varSamp(d), varPop(d) FROM (SELECT toDecimal64(number, 2) AS d FROM numbers(3));
SELECT hex(varPopState(toDecimal64(1.5, 2)));
SELECT corr(toDecimal64(number, 2), number) FROM numbers(3);
-- expect:
-- 0.15625	0.125	2
-- 1	Float64	0.816496580927726	1	0.6666666666666666
-- 000000000000F03F000000000000F83F0000000000000240
-- error 43

-- case json_merge_patch: later objects change earlier ones
SELECT jsonMergePatch('{"a":1}', '{"b":2}'), JSONMergePatch('{"a":{"x":1,"y":[1, 2]},"b":1}', '{"a":{"x":null,"z":"é\\n"},"b":{"c":null}}', '{"d":1.50, "e":null}'), jsonMergePatch('{ "a" : null }');
SELECT jsonMergePatch('{"a":1}', '[1]');
SELECT jsonMergePatch('{"a":1}', '{');
SELECT jsonMergePatch('{"a":1}', toNullable(NULL::Nullable(String)));
-- expect:
-- {"a":1,"b":2}	{"a":{"x":null,"y":[1,2],"z":"é\\n"},"b":{"c":null},"d":1.5,"e":null}	{"a":null}
-- error 36
-- error 36
-- \N

-- case well_known_text: geometries from and to text
SELECT readWKTPolygon('POLYGON((0 0, 2 0, 2 2, 0 0))') AS p, toTypeName(p);
SELECT readWKTPoint('point (1.5 -2e1)'), readWKTRing('POLYGON((0 0,1 1,1 0))'), readWKTLineString(concat('LINESTRING(1 1, 2 ', toString(number), ')')) FROM numbers(2);
SELECT readWKTMultiPolygon('MULTIPOLYGON(((0 0,1 1,1 0,0 0),(1 1,2 2)),((5 5,6 6)))'), readWKTMultiLineString('MULTILINESTRING((1 1,2 2),(3 3,4 4))');
SELECT readWKTPolygon('POINT(1 2)');
SELECT readWKTPoint('POINT(1 2) x');
-- expect:
-- [[(0,0),(2,0),(2,2),(0,0)]]	Polygon
-- (1.5,-20)	[(0,0),(1,1),(1,0)]	[(1,1),(2,0)]
-- (1.5,-20)	[(0,0),(1,1),(1,0)]	[(1,1),(2,1)]
-- [[[(0,0),(1,1),(1,0),(0,0)],[(1,1),(2,2)]],[[(5,5),(6,6)]]]	[[(1,1),(2,2)],[(3,3),(4,4)]]
-- error 6
-- error 6

-- case custom_separated: a format with delimiters of the user's choice
SELECT 1, 'a\tb' FORMAT CustomSeparated;
SELECT 1 AS n, 'a' AS s FORMAT CustomSeparatedWithNamesAndTypes;
SELECT * FROM format(CustomSeparatedWithNames, 'b String, a UInt8', 'a\tb\n1\tx\n');
SET format_custom_escaping_rule = 'CSV', format_custom_field_delimiter = ';', format_custom_row_before_delimiter = '<', format_custom_row_after_delimiter = '>', format_custom_row_between_delimiter = ',', format_custom_result_before_delimiter = '[', format_custom_result_after_delimiter = ']\n';
SELECT number AS n, 'a"' AS s, NULL AS z FROM numbers(2) FORMAT CustomSeparatedWithNames;
SELECT * FROM format(CustomSeparated, 'a UInt8, b String', '[<1;"x;">,<2;"y">]\n');
SELECT 1, 'a''' SETTINGS format_custom_escaping_rule = 'Quoted' FORMAT CustomSeparated;
SELECT 1, 'a"' SETTINGS format_custom_escaping_rule = 'JSON' FORMAT CustomSeparated;
SELECT 1, 'a\\' SETTINGS format_custom_escaping_rule = 'Raw' FORMAT CustomSeparated;
-- expect:
-- 1	a\tb
-- n	s
-- UInt8	String
-- 1	a
-- x	1
-- [<"n";"s";"z">,<0;"a""";\N>,<1;"a""";\N>]
-- 1	x;
-- 2	y
-- [<1;'a\''>]
-- [<1;"a\"">]
-- [<1;a\>]

-- case csv_array_without_brackets: an array in CSV needs no brackets
SELECT * FROM format(CSV, 'a Array(UInt8)', '"7,8"');
SELECT * FROM format(CSV, 'a Array(String), b Array(UInt8)', '"''x'', ''y''",5');
-- expect:
-- [7,8]
-- ['x','y']	[5]

-- case extract_more_units: the units of PostgreSQL
SELECT EXTRACT(DOW FROM d), EXTRACT(ISODOW FROM d), EXTRACT(ISOYEAR FROM d), EXTRACT(CENTURY FROM d), EXTRACT(DECADE FROM d), EXTRACT(MILLENNIUM FROM d) FROM (SELECT toDate('2023-01-01') AS d);
SELECT EXTRACT(MILLISECOND FROM d), EXTRACT(MICROSECOND FROM d), EXTRACT(NANOSECOND FROM d) FROM (SELECT toDateTime64('2023-01-01 00:00:01.234567', 6) AS d);
SELECT EXTRACT(TIMEZONE_HOUR FROM d), EXTRACT(TIMEZONE_MINUTE FROM d) FROM (SELECT toDateTime(0, 'Asia/Kolkata') AS d);
-- expect:
-- 0	7	2022	21	202	3
-- 234	234567	234567000
-- 5	30

-- case with_without_name: an expression of WITH needs no name
WITH 1 + 1 SELECT 5;
WITH 1 + 1, 2 AS b SELECT b;
WITH (3 AS c) + 1 SELECT c;
CREATE VIEW v AS WITH 1 + 1 SELECT 5;
SELECT * FROM v;
-- expect:
-- 5
-- 2
-- 3
-- 5

-- case common_type_of_literals: a literal that fits Int64 counts as one
SELECT toTypeName([-1, 5000000000]), toTypeName([[-1], [5000000000]]), toTypeName(map(1, -1, 2, 5000000000)), toTypeName([-1, 5000000000, NULL]), toTypeName([(1, -1), (1, 5000000000)]), [-1, 5000000000];
-- expect:
-- Array(Int64)	Array(Array(Int64))	Map(UInt8, Int64)	Array(Nullable(Int64))	Array(Tuple(UInt8, Int64))	[-1,5000000000]

-- case rows_before_limit_under_aggregation: the count of rows before a limit
SET output_format_write_statistics = 0;
SELECT count() FROM (SELECT number FROM numbers(10) ORDER BY -number LIMIT 3) FORMAT JSONCompact;
SELECT number % 5 AS k FROM numbers(10) GROUP BY k ORDER BY k LIMIT 1 FORMAT JSONCompact;
SELECT count() FROM numbers(10) LIMIT 1 FORMAT JSONCompact;
-- expect:
-- {
-- 	"meta":
-- 	[
-- 		{
-- 			"name": "count()",
-- 			"type": "UInt64"
-- 		}
-- 	],
--
-- 	"data":
-- 	[
-- 		[3]
-- 	],
--
-- 	"rows": 1,
--
-- 	"rows_before_limit_at_least": 10
-- }
-- {
-- 	"meta":
-- 	[
-- 		{
-- 			"name": "k",
-- 			"type": "UInt8"
-- 		}
-- 	],
--
-- 	"data":
-- 	[
-- 		[0]
-- 	],
--
-- 	"rows": 1,
--
-- 	"rows_before_limit_at_least": 5
-- }
-- {
-- 	"meta":
-- 	[
-- 		{
-- 			"name": "count()",
-- 			"type": "UInt64"
-- 		}
-- 	],
--
-- 	"data":
-- 	[
-- 		[10]
-- 	],
--
-- 	"rows": 1,
--
-- 	"rows_before_limit_at_least": 1
-- }

-- case float_to_wide_decimal: the product of two floats is taken exactly; 26.7 has other digits from the 22nd on
SELECT toDecimal128(1.1, 30);
-- expect:
-- 1.100000000000000134463078006784

-- case whole_nested_is_an_array_of_tuples: 26.7 keeps the name Nested
CREATE TABLE t (n Nested(a UInt8)) ENGINE = Memory SETTINGS flatten_nested = 0;
SELECT type FROM system.columns WHERE table = 't';
-- expect:
-- Array(Tuple(a UInt8))

-- case plain_update: UPDATE is a mutation in a table that has no patch parts; 26.7 refuses it
CREATE TABLE t (k UInt8, v UInt8) ORDER BY k;
INSERT INTO t VALUES (1, 1), (2, 2);
UPDATE t SET v = v + 10 WHERE k = 2;
UPDATE t SET k = 3 WHERE 1;
SELECT * FROM t;
-- expect:
-- error 420
-- 1	1
-- 2	12

-- case temporary_table_in_other_views: only a plain view with its reader's rights reads one
CREATE TEMPORARY TABLE tmp (a UInt8);
CREATE MATERIALIZED VIEW m AS SELECT a FROM tmp;
CREATE VIEW v SQL SECURITY NONE AS SELECT a FROM tmp;
CREATE TABLE t AS SELECT 1 AS a;
CREATE VIEW w AS SELECT a FROM t;
CREATE TEMPORARY TABLE t (a UInt8);
SELECT * FROM w;
-- expect:
-- error 36
-- error 36
-- 1

-- case escape_and_dollars_as_names: the new words leave names alone
CREATE TABLE t (escape String, $a$ UInt8);
ALTER TABLE t COMMENT COLUMN escape 'c';
SELECT comment, 1 escape FROM system.columns WHERE table = 't' AND name = 'escape';
SELECT $b$ a $c$;
-- expect:
-- c	1
-- error 62

-- case custom_separated_input: each escaping rule is read back, and damage is an error
SET format_custom_field_delimiter = '||', format_custom_row_after_delimiter = ';;';
SELECT * FROM format(CustomSeparated, 'a String, b Array(UInt8)', 'x|y||[1,2];;\\t||[]');
SELECT * FROM format(CustomSeparatedWithNames, 'n||s;;1||x;;');
SELECT * FROM format(CustomSeparated, 'a String, b Array(String)', $$"x||"||[";;"];;$$) SETTINGS format_custom_escaping_rule = 'JSON';
SELECT * FROM format(CustomSeparated, 'a String, b UInt8', $$'x\'||'||2;;$$) SETTINGS format_custom_escaping_rule = 'Quoted';
SELECT * FROM format(CustomSeparated, 'a String, b UInt8', 'x||1\ny||2');
SELECT 1 SETTINGS format_custom_escaping_rule = 'XML' FORMAT CustomSeparated;
-- expect:
-- x|y	[1,2]
-- \t	[]
-- 1	x
-- x||	[';;']
-- x\'||	2
-- error 27
-- error 36

-- case custom_separated_cut: an input that lacks the text behind all rows is an error
SET format_custom_result_after_delimiter = 'END';
SELECT * FROM format(CustomSeparated, 's String', 'a\nb\nEND');
SELECT count() FROM format(CustomSeparated, 's String', '');
SELECT count() FROM format(CustomSeparated, 's String', 'a\nb\n');
SELECT count() FROM format(CustomSeparated, 's String', 'a\nb');
SELECT count() FROM format(CustomSeparated, 's String', 'a\nEN');
SELECT count() FROM format(CustomSeparated, 's String', 'BEGIN') SETTINGS format_custom_result_before_delimiter = 'BEGIN';
-- expect:
-- a
-- b
-- 0
-- error 27
-- error 27
-- error 27
-- error 27

-- case custom_separated_fields: only the delimiter of fields divides fields, and a comma divides a tuple
SET format_custom_field_delimiter = ';', format_custom_escaping_rule = 'CSV';
SELECT 1, (2, 'a;b') FORMAT CustomSeparated;
SELECT * FROM format(CustomSeparated, 'n UInt8, t Tuple(UInt8, String)', '1;2,"a;b"\n');
SELECT * FROM format(CustomSeparated, 's String, t Tuple(UInt8, UInt8)', '5" disk;1,2\n');
SELECT * FROM format(CustomSeparated, 's String, n UInt8', 'a,b;1\n');
SELECT * FROM format(CustomSeparated, 'a UInt8, b UInt8, c UInt8', '1,2;3\n') SETTINGS format_custom_escaping_rule = 'JSON';
SELECT * FROM format(CustomSeparated, 'a UInt8, b UInt8', '1;2),(3;4\n') SETTINGS format_custom_escaping_rule = 'Quoted';
-- expect:
-- 1;2,"a;b"
-- 1	(2,'a;b')
-- 5" disk	(1,2)
-- a,b	1
-- error 27
-- error 27

-- case vertical_totals_and_extremes: one empty line stands between them
SELECT count() AS c WITH TOTALS SETTINGS extremes = 1 FORMAT Vertical;
-- expect:
-- Row 1:
-- ──────
-- c: 1
--
--
-- Totals:
-- ───────
-- c: 1
--
-- Min:
-- ────
-- c: 1
--
-- Max:
-- ────
-- c: 1

-- case custom_separated_commas: under the rule CSV, a comma is text beside a longer delimiter
SET format_custom_field_delimiter = '||', format_custom_escaping_rule = 'CSV';
SELECT * FROM format(CustomSeparated, 's String, t String', 'a,b"||"c,d"\n');
SELECT * FROM format(CustomSeparated, 'a,b||1\n');
SELECT length(t) FROM format(CustomSeparated, 's String, t String', 'x||a,b\r\n');
SELECT * FROM format(CustomSeparated, 't Tuple(UInt8, UInt8), s String', '1,2||x\n');
-- expect:
-- a,b"	c,d
-- a,b	1
-- 3
-- (1,2)	x

-- case empty_shapes: an empty polygon has an empty outer ring, and no coordinate is infinite
SELECT readWKTPolygon('POLYGON EMPTY'), readWKTPolygon('POLYGON()'), readWKTMultiPolygon('MULTIPOLYGON(((1 2)), ())'), readWKTMultiLineString('MULTILINESTRING EMPTY');
SELECT readWKTPoint('POINT(1e400 2)');
-- expect:
-- [[]]	[[]]	[[[(1,2)]],[[]]]	[]
-- error 6

-- case constants_beside_int128: an Int128 that is written makes no other constant signed
SELECT toTypeName([(toInt128(1), 5000000000), (1, 5000000000)]);
-- expect:
-- Array(Tuple(Int128, UInt64))
