-- Query settings. The expected lines are those of ClickHouse 26.7, except below a comment that says what it does instead.

-- case null_in_constants: under transform_null_in, NULL is a value for IN
CREATE TABLE t (k UInt8, x Nullable(UInt8), s LowCardinality(Nullable(String))) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1, 'a'), (2, NULL, NULL), (3, 0, '');
SET transform_null_in = 1;
SELECT x IN (1), x NOT IN (1), x IN (1, NULL), x NOT IN (1, NULL), x IN NULL, x IN [NULL], k IN (NULL), k NOT IN (NULL), s IN ('', NULL), s NOT IN ('') FROM t ORDER BY k;
SELECT NULL IN (1), NULL IN (NULL), NULL NOT IN (1), toTypeName(x IN (1, NULL)), toTypeName(x NOT IN (1)) FROM t LIMIT 1;
SELECT x IN CAST([0, NULL], 'Array(Nullable(UInt8))'), x IN (nullIf(1, 1), 0), [x] IN ([NULL], [1]), (k, x) IN ((2, 0), (1, 1)), (k, x) NOT IN ((2, 0)) FROM t ORDER BY k;
SELECT x IN (k, NULL), x IN (k, x), x NOT IN (k, 7), arrayMap(v -> v NOT IN (1), [x]) FROM t ORDER BY k;
SELECT max(x) IN (NULL), max(x) NOT IN (1) FROM t GROUP BY k ORDER BY k;
SELECT x IN (1, NULL) AS found, count() FROM t GROUP BY found ORDER BY found;
SELECT k, k NOT IN (1), k IN (NULL), k IN (k + 1, NULL) FROM t GROUP BY ROLLUP(k) ORDER BY k SETTINGS group_by_use_nulls = 1;
-- 26.7: 1
SELECT count() FROM t WHERE (k, x) IN ((2, NULL));
SELECT arrayMap(v -> (v IN (NULL), v NOT IN (2, NULL)), [1, NULL]);
-- 26.7: [1]
SELECT arrayMap(v -> v IN ((1, NULL)), [(1, NULL)]);
-- expect:
-- 1	0	1	0	0	0	0	1	0	1
-- 0	1	1	0	1	1	0	1	1	1
-- 0	1	0	1	0	0	0	1	1	0
-- 0	1	1	UInt8	UInt8
-- 0	0	1	1	1
-- 1	1	1	0	1
-- 1	1	0	0	1
-- 1	1	0	[0]
-- 1	1	1	[1]
-- 0	1	1	[1]
-- 0	0
-- 1	1
-- 0	1
-- 0	1
-- 1	2
-- 1	0	0	0
-- 2	1	0	0
-- 3	1	0	0
-- \N	1	1	1
-- error 48
-- [(0,1),(1,0)]
-- error 395

-- case null_in_queries: the NULL of a subquery is a member, of a small set and of a large one
CREATE TABLE t (k UInt8, x Nullable(UInt16)) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1), (2, NULL), (3, 0);
SET transform_null_in = 1;
SELECT x IN (SELECT x FROM t WHERE k < 3), x NOT IN (SELECT x FROM t WHERE k = 2), x NOT IN (SELECT x FROM t WHERE k = 1), x IN (SELECT x FROM t WHERE 0) FROM t ORDER BY k;
-- 26.7: error 70
SELECT k FROM t WHERE x IN (SELECT NULL);
SELECT k FROM t WHERE x IN (SELECT nullIf(toUInt16(number), 0) FROM numbers(20000)) ORDER BY k;
SELECT k FROM t WHERE x NOT IN (SELECT toUInt16(number + 1) FROM numbers(20000)) ORDER BY k;
-- 26.7: 3
SELECT count() FROM t WHERE (k, x) IN (SELECT k, x FROM t);
SELECT count() FROM t AS o WHERE x IN (SELECT x FROM t WHERE k = o.k);
-- expect:
-- 1	1	0	0
-- 1	0	1	0
-- 0	1	1	0
-- 2
-- 1
-- 2
-- 2
-- 3
-- error 48
-- error 48

-- case null_in_travels: views and mutations keep transform_null_in, indexes serve it, and defaults and projections do not have it
CREATE TABLE t (k UInt8, x Nullable(UInt8), d Nullable(UInt8) DEFAULT x NOT IN (1), PROJECTION p (SELECT x NOT IN (1), count() GROUP BY x NOT IN (1))) ENGINE = MergeTree ORDER BY x SETTINGS allow_nullable_key = 1, index_granularity = 1;
CREATE VIEW plain AS SELECT k FROM t WHERE x NOT IN (1);
SET transform_null_in = 1, mutations_sync = 1;
CREATE VIEW matching AS SELECT k FROM t WHERE x NOT IN (1);
INSERT INTO t (k, x) SELECT number, nullIf(number, 9) FROM numbers(10);
-- 26.7: 1
SELECT d FROM t WHERE k = 9;
SELECT k FROM t WHERE x IN (2, NULL) ORDER BY k SETTINGS max_rows_to_read = 5;
SELECT x NOT IN (1) AS other, count() FROM t GROUP BY other ORDER BY other;
-- 26.7: 9
SELECT count() FROM plain;
-- 26.7: 8
SELECT count() FROM matching SETTINGS transform_null_in = 0;
ALTER TABLE t UPDATE k = 20 WHERE x IN (0, NULL);
ALTER TABLE t UPDATE k = k + 100 WHERE x IN (SELECT nullIf(number, 0) FROM numbers(2));
ALTER TABLE t DELETE WHERE x NOT IN (SELECT nullIf(number, 2) FROM numbers(3));
-- 26.7: 9, 20, 101
SELECT k FROM t ORDER BY k;
-- expect:
-- \N
-- 2
-- 9
-- 0	1
-- 1	9
-- 8
-- 9
-- 20
-- 101
-- 120

-- case null_for_empty: aggregates of no rows are NULL, but for counts and containers
CREATE TABLE t (k UInt8, s LowCardinality(String)) ENGINE = MergeTree ORDER BY k;
SET aggregate_functions_null_for_empty = 1;
SELECT SUM(k), min(k), max(s), AVG(k), count(), uniq(k), count(DISTINCT k), countIf(k > 9), groupArray(k), sumOrDefault(k), sumOrNull(k), sum(DISTINCT k), quantile(0.3)(k), median(k), uniqCombined(k), sumArray([k]), argMax(s, k), sum(k + 1), first_value(k), STDDEV_POP(k) FROM t;
CREATE VIEW v AS SELECT sum(k) AS total FROM t;
-- 26.7: 0
SELECT total FROM v SETTINGS aggregate_functions_null_for_empty = 0;
INSERT INTO t VALUES (1, 'a'), (2, 'b');
SELECT sum(k), sumIf(k, k > 9), min(k), toTypeName(max(k)) FROM t;
SELECT sum(k) OVER w, first_value(k) OVER w, row_number() OVER (ORDER BY k) FROM t WINDOW w AS (ORDER BY k ROWS BETWEEN 1 PRECEDING AND 1 PRECEDING) ORDER BY k;
SELECT k, (SELECT sum(k) FROM t WHERE t.k = o.k + 1) FROM t AS o ORDER BY k;
-- 26.7: AggregateFunction(sumOrNull, UInt8)
SELECT toTypeName(sumState(k)) FROM t;
-- expect:
-- \N	\N	\N	\N	0	0	0	0	[]	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N	\N
-- \N
-- 3	\N	1	Nullable(UInt8)
-- \N	\N	1
-- 1	1	2
-- 1	2
-- 2	\N
-- AggregateFunction(sum, UInt8)

-- case named_tuples: a tuple of distinct plain names has them
CREATE TABLE t (k UInt8, s LowCardinality(String)) ENGINE = MergeTree ORDER BY (k, s);
INSERT INTO t VALUES (1, 'a');
SET enable_named_columns_in_function_tuple = 1, print_pretty_type_names = 0;
SELECT toJSONString((k, s)), toJSONString((k, k)), toJSONString((k, NULL)), toJSONString(tuple(t.k, 2 AS b)), toJSONString(tuple(*)), toJSONString(tuple(1 AS `a b`)), toTypeName((k, s)) FROM t;
SELECT toJSONString(tuple(sum(k) AS total, any((k, s)) AS one)) FROM t WHERE (k, s) IN ((1, 'a')) SETTINGS force_primary_key = 1;
SELECT (k, s) AS pair, pair.s FROM t GROUP BY pair;
SELECT k, s FROM t ORDER BY (k, s);
-- 26.7: [(1)]
SELECT arrayMap(v -> tuple(v), [1]);
-- expect:
-- {"k":1,"s":"a"}	[1,1]	[1,null]	{"k":1,"b":2}	{"k":1,"s":"a"}	[1]	Tuple(k UInt8, s LowCardinality(String))
-- {"total":1,"one":{"k":1,"s":"a"}}
-- (1,'a')	a
-- 1	a
-- error 48

-- case former_any_join: ANY INNER keeps each left row that has a match
SET any_join_distinct_right_table_keys = 1;
SELECT k, v FROM (SELECT arrayJoin([1, 1, 2]) AS k) AS a ANY INNER JOIN (SELECT arrayJoin([1, 1, 3]) AS k, 7 AS v) AS b USING k ORDER BY k;
SELECT a.k, b.k FROM (SELECT arrayJoin([1, 1, 2]) AS k) AS a ANY LEFT JOIN (SELECT arrayJoin([1, 1]) AS k) AS b ON a.k = b.k ORDER BY a.k;
-- 26.7: 1
SELECT k FROM (SELECT 1 AS k) AS a ANY RIGHT JOIN (SELECT 1 AS k) AS b USING k;
-- expect:
-- 1	7
-- 1	7
-- 1	1
-- 1	1
-- 2	0
-- error 48

-- case deleted_rows_read: apply_deleted_mask = 0 shows marked rows, also beside caches, projections and FINAL
CREATE TABLE t (k UInt8, v UInt8, PROJECTION p (SELECT sum(v))) ENGINE = ReplacingMergeTree ORDER BY k SETTINGS index_granularity = 1, lightweight_mutation_projection_mode = 'rebuild', deduplicate_merge_projection_mode = 'rebuild', min_bytes_for_wide_part = 0;
INSERT INTO t VALUES (1, 10), (2, 20), (3, 30);
DELETE FROM t WHERE k = 3;
SELECT count() FROM t WHERE v = 30;
SET apply_deleted_mask = 0;
SELECT count() FROM t WHERE v = 30;
SELECT k, _row_exists FROM t ORDER BY k DESC LIMIT 2;
SELECT count(), max(k) FROM t;
-- 26.7: 30
SELECT sum(v) FROM t;
SELECT count() FROM t FINAL;
SELECT count() FROM t SETTINGS apply_deleted_mask = 1;
DELETE FROM t WHERE 1 SETTINGS enable_lightweight_delete = 0;
-- expect:
-- 0
-- 1
-- 3	0
-- 2	1
-- 3	3
-- 60
-- 3
-- 2
-- error 344

-- case exact_rows_before_limit: all rows before the LIMIT are counted
CREATE TABLE t ENGINE = MergeTree ORDER BY k AS SELECT number AS k FROM numbers(30000);
SET exact_rows_before_limit = 1, output_format_write_statistics = 0, max_block_size = 1000;
WITH 1 AS one SELECT k FROM t WHERE k % 3 = 0 ORDER BY k LIMIT one OFFSET 2 FORMAT JSONCompact;
SELECT k % 2 AS r, count() FROM t GROUP BY r WITH TOTALS ORDER BY r LIMIT 1;
-- 26.7: 0
SELECT k FROM t ORDER BY k LIMIT 1 WITH TIES;
-- expect:
-- {
-- 	"meta":
-- 	[
-- 		{
-- 			"name": "k",
-- 			"type": "UInt64"
-- 		}
-- 	],
-- 
-- 	"data":
-- 	[
-- 		[6]
-- 	],
-- 
-- 	"rows": 1,
-- 
-- 	"rows_before_limit_at_least": 10000
-- }
-- 0	15000
-- 
-- 0	30000
-- error 48

-- case default_nullable: columns of a CREATE are Nullable unless they say NOT NULL
SET data_type_default_nullable = 1;
CREATE TABLE t (a Int8 NOT NULL, b Int8, c DEFAULT a + 1, d Nullable(Int8), e Array(Int8) NOT NULL, f Decimal(7, 2) NULL, PRIMARY KEY (a));
ALTER TABLE t ADD COLUMN g Int8;
CREATE TABLE u ENGINE = Memory AS SELECT 1 AS a;
CREATE TABLE w (a Array(Int8)) ENGINE = Memory;
CREATE TABLE w (a LowCardinality(String)) ENGINE = Memory;
DETACH TABLE t;
ATTACH TABLE t;
SELECT type FROM system.columns WHERE database = currentDatabase() ORDER BY table, position;
-- expect:
-- error 43
-- error 43
-- Int8
-- Nullable(Int8)
-- Nullable(Int16)
-- Nullable(Int8)
-- Array(Int8)
-- Nullable(Decimal(7, 2))
-- Int8
-- UInt8

-- case default_engine: a table without ENGINE gets that of the setting
CREATE TABLE a (k Int8) ORDER BY k;
SET default_table_engine = 'ReplacingMergeTree';
CREATE TABLE b (k Int8) ORDER BY k;
SET default_table_engine = 'Memory';
CREATE TABLE c AS SELECT 1 AS k;
CREATE TABLE d AS a;
CREATE VIEW e AS SELECT 1 AS k;
SET default_table_engine = 'None', default_temporary_table_engine = 'None';
CREATE TABLE f (k Int8) ORDER BY k;
CREATE TEMPORARY TABLE g (k Int8);
SELECT name, engine FROM system.tables WHERE database = currentDatabase() ORDER BY name;
-- expect:
-- error 119
-- error 119
-- a	MergeTree
-- b	ReplacingMergeTree
-- c	Memory
-- d	MergeTree
-- e	View

-- case default_engine_without_key: an implied engine must not make all rows replace each other
SET default_temporary_table_engine = 'ReplacingMergeTree';
-- 26.7: accepted
CREATE TEMPORARY TABLE t (k Int8);
-- expect:
-- error 119

-- case listed_materialized_column: a format with names passes over it, as in earlier releases
CREATE TABLE t (k Int8, m Int8 MATERIALIZED k + 1) ORDER BY k;
-- 26.7: error 44
INSERT INTO t (k, m) FORMAT JSONEachRow {"k": 1} {"k": 2, "m": 9};
INSERT INTO t (k, m) VALUES (3, 9);
INSERT INTO t (k, m) SELECT 3, 9;
-- 26.7: []
SELECT arraySort(groupArray(m)) FROM t;
-- expect:
-- error 44
-- error 44
-- [2,3]

-- case implied_clauses: settings stand for IF NOT EXISTS, and drop UNIQUE
CREATE TABLE t (k Int8, v Int8) ORDER BY k;
CREATE UNIQUE INDEX i ON t (v) TYPE minmax;
SET create_if_not_exists = 1, create_index_ignore_unique = 1, allow_create_index_without_type = 1;
CREATE TABLE t (other Int8) ORDER BY other;
CREATE DATABASE twice;
CREATE DATABASE twice;
CREATE UNIQUE INDEX i ON t (v) TYPE minmax;
SELECT name FROM system.data_skipping_indices WHERE database = currentDatabase();
-- expect:
-- error 48
-- i

-- case compact_describe: DESCRIBE has two fields, and types on one line
CREATE TABLE t (p Tuple(a Int8, b Tuple(c Int8)) COMMENT 'x') ENGINE = Memory;
SET describe_compact_output = 1, print_pretty_type_names = 0;
DESCRIBE t;
DESCRIBE t SETTINGS describe_include_subcolumns = 1;
-- expect:
-- p	Tuple(a Int8, b Tuple(c Int8))
-- p	Tuple(a Int8, b Tuple(c Int8))	0
-- p.a	Int8	1
-- p.b	Tuple(c Int8)	1
-- p.b.c	Int8	1

-- case json_value_in_mutation: a mutation lost the settings of JSON_VALUE, and changed other rows than a SELECT finds
CREATE TABLE t (k UInt8, j String, INDEX i JSON_VALUE(j, '$.a') TYPE set(9)) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, '{"a":[1]}'), (2, '{}'), (3, '{"a":""}');
SET function_json_value_return_type_allow_nullable = 1, function_json_value_return_type_allow_complex = 1, mutations_sync = 1;
-- 26.7: error 49
SELECT k FROM t WHERE JSON_VALUE(j, '$.a') = '[1]';
ALTER TABLE t DELETE WHERE JSON_VALUE(j, '$.a') = '';
-- 26.7: accepted
SELECT k FROM t ORDER BY k SETTINGS use_skip_indexes = 0;
-- expect:
-- 1
-- 1
-- 2

-- case limits_raised: a fixed limit may be raised but not lowered, and that of sleep holds
SELECT 1 SETTINGS max_parser_depth = 5000, max_ast_depth = '10K', format_binary_max_string_size = 0, enable_analyzer = 0;
-- 26.7: 1
SELECT 1 SETTINGS max_parser_depth = 999;
-- 26.7: 1
SELECT 1 SETTINGS function_range_max_elements_in_block = 0;
SELECT sleep(1) SETTINGS function_sleep_max_microseconds_per_block = 10;
-- expect:
-- 1
-- error 48
-- error 48
-- error 160

-- case odd_input_still_fails: an ignored setting for odd input leaves that input an error
SET enable_unaligned_array_join = 1, cast_ipv4_ipv6_default_on_conversion_error = 1, input_format_ipv4_default_on_conversion_error = 1, decimal_check_overflow = 0, check_conversion_from_numbers_to_enum = 0, input_format_csv_use_default_on_bad_values = 1, insert_allow_materialized_columns = 1;
-- 26.7: 1 1, 0 2
SELECT a, b FROM system.one ARRAY JOIN [1] AS a, [1, 2] AS b;
-- 26.7: 0.0.0.0
SELECT toIPv4('x');
SELECT * FROM format(TSV, 'a IPv4', 'x');
-- 26.7: 0
SELECT * FROM format(CSV, 'a Int8', 'x');
-- 26.7: -17.74967296
SELECT toDecimal32(4.2, 8) * 6;
-- 26.7: 5
SELECT toInt8(CAST(5, 'Enum(\'a\' = 1)'));
CREATE TABLE t (k Int8, m Int8 MATERIALIZED k + 1) ORDER BY k;
INSERT INTO t FORMAT JSONEachRow {"k": 1, "m": 9};
SELECT m FROM t;
-- 26.7: accepted
INSERT INTO t (k, m) FORMAT JSONEachRow {"k": 1, "m": 9};
-- 26.7: accepted
INSERT INTO t (k, m) VALUES (1, 9);
-- 26.7: accepted
INSERT INTO t (k, m) FORMAT CSV 1,9;
-- 26.7: accepted
INSERT INTO t (k, m) SELECT 1, 9;
-- expect:
-- error 190
-- error 675
-- error 675
-- error 72
-- error 407
-- error 691
-- 2
-- error 44
-- error 44
-- error 44
-- error 44

-- case csv_quotes: settings choose the quotes and blanks of CSV input
SELECT * FROM format(CSV, 'a String, b String', '"x,y"') SETTINGS format_csv_allow_double_quotes = 0 FORMAT CSV;
SELECT * FROM format(CSV, 'a String, b Int8', $$'x,''y','5'$$) SETTINGS format_csv_allow_single_quotes = 1;
SELECT * FROM format(CSV, $$'x,y',5$$) SETTINGS format_csv_allow_single_quotes = 1;
SELECT * FROM format(CSV, 'a String, b Int8, c Nullable(String), d String', ' x , 5 , "z" ,"w"') SETTINGS input_format_csv_trim_whitespaces = 0 FORMAT CSV;
-- 26.7: "x"
SELECT * FROM format(CustomSeparated, 'a String', '"x"\n') SETTINGS format_custom_escaping_rule = 'CSV', format_csv_allow_double_quotes = 0;
-- expect:
-- """x","y"""
-- x,\'y	5
-- x,y	5
-- " x ",5," ""z"" ","w"
-- error 48

-- case unused_headers: names and types above the rows can be skipped
SET input_format_with_names_use_header = 0, input_format_with_types_use_header = 0, input_format_json_validate_types_from_metadata = 0;
SELECT * FROM format(CSVWithNamesAndTypes, 'a Int8, b Int8', 'b,a\ntext,text\n1,2');
SELECT * FROM format(TSVWithNames, 'a Int8, b Int8', 'x\ty\n1\t2');
SELECT b FROM format(CSVWithNames, 'a Int8, b Int8', 'b,a\n1,2');
SELECT * FROM format(CSVWithNames, 'a String, b String', 'x,y\np,q\na,b\nr,s');
SELECT * FROM format(JSONCompactEachRowWithNamesAndTypes, 'a Int8, b Int8', '["b","a"]\n["Date","Date"]\n[1,2]');
SELECT * FROM format(RowBinaryWithNamesAndTypes, 'a Int8, b Int8', '\x02\x01b\x01a\x04Date\x04Date\x01\x02');
SELECT * FROM format(JSON, 'a Int8', '{"meta":[{"name":"a","type":"Int64"}],"data":[{"a":1}]}');
SELECT * FROM format(JSONColumnsWithMetadata, 'a Int8', '{"meta":[{"name":"a","type":"Int64"}],"data":{"a":[1]}}');
-- expect:
-- 1	2
-- 1	2
-- 2
-- p	q
-- a	b
-- r	s
-- 1	2
-- 1	2
-- 1
-- 1

-- case strict_json: each conversion of JSON can be turned off
-- 26.7: error 26
SELECT * FROM format(JSONEachRow, 'a String', '{"a":1}') SETTINGS input_format_json_read_numbers_as_strings = 0;
SELECT * FROM format(JSONEachRow, 'a Array(String)', '{"a":[true,"1",[2],{}]}') SETTINGS input_format_json_read_numbers_as_strings = 0;
SELECT * FROM format(JSONEachRow, 'a String', '{"a":true}') SETTINGS input_format_json_read_bools_as_strings = 0;
SELECT * FROM format(JSONEachRow, 'a String', '{"a":[]}') SETTINGS input_format_json_read_arrays_as_strings = 0;
SELECT * FROM format(JSONEachRow, 'a String', '{"a":{}}') SETTINGS input_format_json_read_objects_as_strings = 0;
-- 26.7: error 27
SELECT * FROM format(JSONEachRow, 'a Int32', '{"a":true}') SETTINGS input_format_json_read_bools_as_numbers = 0;
SELECT * FROM format(JSONEachRow, 'a UInt8', '{"a":true}') SETTINGS input_format_json_read_bools_as_numbers = 0;
SELECT * FROM format(JSONEachRow, 'a Tuple(x Int8)', '{"a":{"x":1,"y":2}}') SETTINGS input_format_json_ignore_unknown_keys_in_named_tuple = 0;
SELECT * FROM format(JSONEachRow, 'a Tuple(x Int8, y Int8)', '{"a":{"x":1}}') SETTINGS input_format_json_defaults_for_missing_elements_in_named_tuple = 0;
-- expect:
-- error 117
-- ['true','1','[2]','{}']
-- error 117
-- error 117
-- error 117
-- error 117
-- 1
-- error 117
-- error 117

-- case lenient_json: tuples as arrays, empty strings as defaults, and rows of any length
SELECT * FROM format(JSONEachRow, 'a Tuple(x Int8, y Int8)', '{"a":[1,2]}') SETTINGS input_format_json_named_tuples_as_objects = 0;
SET input_format_json_empty_as_default = 1, input_format_json_compact_allow_variable_number_of_columns = 1;
CREATE TABLE t (k Int8, a Int8 DEFAULT 7, s String DEFAULT 'd', n Nullable(Int8), l Array(Nullable(Date)), p Tuple(x Array(Int8)), m Map(String, Nullable(Int8))) ORDER BY k;
INSERT INTO t FORMAT JSONEachRow {"k": 1, "a": "", "s": "", "n": "", "l": [""], "p": {"x": ""}, "m": {"": ""}};
INSERT INTO t (k, a, s) FORMAT JSONCompactEachRow [2, ""] [3, 1, "x", {"more": 1}, 2] [];
SELECT * FROM t ORDER BY k;
-- expect:
-- (1,2)
-- 0	7	d	\N	[]	([])	{}
-- 1	7	d	\N	[NULL]	([])	{'':NULL}
-- 2	7	d	\N	[]	([])	{}
-- 3	1	x	\N	[]	([])	{}

-- case output_options: trailing zeros, valid UTF-8, and the footer and the fallback of Pretty
SELECT toDecimal32(1.5, 3) AS d, toString(d), [d], toDecimal128(-2, 2), toDecimal64(3, 0) SETTINGS output_format_decimal_trailing_zeros = 1;
SELECT toDecimal32(1.5, 3) AS d, 'a\xFF\xFEb' AS s SETTINGS output_format_decimal_trailing_zeros = 1, output_format_json_validate_utf8 = 1 FORMAT JSONEachRow;
SET output_format_pretty_display_footer_column_names_min_rows = 1, output_format_pretty_color = 0;
SELECT 1 AS a FORMAT PrettyCompact;
SET output_format_pretty_display_footer_column_names = 0, output_format_pretty_fallback_to_vertical_min_columns = 2, output_format_pretty_fallback_to_vertical_min_table_width = 2;
SELECT 1 AS a, 2 AS b FORMAT PrettyCompact;
SELECT 1 AS a, 2 AS b SETTINGS output_format_pretty_fallback_to_vertical_max_rows_per_chunk = 0 FORMAT PrettyCompact;
-- expect:
-- 1.500	1.5	[1.500]	-2.00	3
-- {"d":1.500,"s":"a�b"}
--    ┌─a─┐
-- 1. │ 1 │
--    └─a─┘
-- Row 1:
-- ──────
-- a: 1
-- b: 2
--    ┌─a─┬─b─┐
-- 1. │ 1 │ 2 │
--    └───┴───┘

-- case mutations_on_fly: a read fails only while a mutation is unfinished
CREATE TABLE t (k UInt8, v UInt8) ENGINE = MergeTree PARTITION BY k ORDER BY k;
INSERT INTO t VALUES (1, 1), (2, 1);
SET apply_mutations_on_fly = 1;
ALTER TABLE t UPDATE v = 2 IN PARTITION 1 WHERE 1 SETTINGS mutations_sync = 1;
SELECT sum(v) FROM t;
SELECT sum(v) FROM t;
SYSTEM STOP MERGES t;
ALTER TABLE t DELETE WHERE k = 1 SETTINGS mutations_sync = 0;
-- 26.7: 1
SELECT sum(v) FROM t;
SELECT sum(v) FROM t SETTINGS apply_mutations_on_fly = 0;
-- expect:
-- 3
-- 3
-- error 48
-- 3
