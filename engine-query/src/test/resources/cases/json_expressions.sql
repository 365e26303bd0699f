-- The expected lines are those of ClickHouse 26.7.

-- case json_subcolumns: paths, types of paths, sub-objects and arrays of objects, wherever a name can stand
CREATE TABLE t (id UInt8, j JSON(x UInt32, y.z Nullable(String)), d Dynamic, v Variant(String, UInt64), aj Array(JSON), tj Tuple(k JSON)) ENGINE = MergeTree ORDER BY id;
INSERT INTO t SELECT 1, '{"a":{"b":1,"c":"s"},"n":5,"l":[{"b":1},{"b":2}],"ll":[[{"b":3}]],"k y":3,"x":7}', 'x', 'y', ['{"a":1}'], tuple('{"a":2}');
SELECT j.a.b, j.a.b.:Int64, j.a.b.:String, j.^a, j.@a, j.@n, j.`k y`, j.x, j.y.z.null, j.missing FROM t FORMAT TSVWithNamesAndTypes;
SELECT j.l[].b, j.l.:`Array(JSON)`.b.:Int64, j.ll[][].b, j.l[][2].b, j.l[].size0, d.String, v.String.null, aj.a, tj.k.a FROM t FORMAT TSVWithNames;
SELECT t.j.n, `j.n`, j AS k, k.a.c, arrayMap(e -> e.b, j.l[]), tupleElement(j, 'a'), dynamicElement(j.n, 'Int64') FROM t;
SELECT x.a.b, x.^a FROM (SELECT j AS x FROM t);
SELECT any(j) AS k, k.a.b FROM t;
SELECT e.b FROM t ARRAY JOIN j.l[] AS e;
SELECT t.j.n, u.j.a.c FROM t JOIN t AS u ON t.j.x = u.j.x;
CREATE VIEW w AS SELECT j.^a AS o, j.l[].b.:Int64 AS l FROM t;
SELECT o.b, l FROM w;
ALTER TABLE t ADD COLUMN e String ALIAS toString((j.a.:Int64, j.`k y`[][].^`a b`.c, j.@a, j.`:a`, j.a.null));
SELECT default_expression FROM system.columns WHERE table = 't' AND name = 'e';
SELECT j.x.:Int64 FROM t;
SELECT v.Int8 FROM t;
SELECT j['a'] FROM t;
-- expect:
-- j.a.b	j.a.b.:`Int64`	j.a.b.:`String`	j.^`a`	j.@`a`	j.@`n`	j.k y	j.x	j.y.z.null	j.missing
-- Dynamic	Nullable(Int64)	Nullable(String)	JSON	Dynamic	Dynamic	Dynamic	UInt32	UInt8	Dynamic
-- 1	1	\N	{"b":1,"c":"s"}	{"b":1,"c":"s"}	5	3	7	1	\N
-- j.l.:`Array(JSON)`.b	j.l.:`Array(JSON)`.b.:`Int64`	j.ll.:`Array(Array(JSON))`.b	tupleElement(arrayElement(j.l.:`Array(JSON)`, 2), \'b\')	j.l.:`Array(JSON)`.size0	d.String	v.String.null	aj.a	tj.k.a
-- [1,2]	[1,2]	[[3]]	2	2	x	0	[1]	2
-- 5	5	{"a":{"b":1,"c":"s"},"k y":3,"l":[{"b":1},{"b":2}],"ll":[[{"b":3}]],"n":5,"x":7,"y":{"z":null}}	s	[1,2]	{"b":1,"c":"s"}	5
-- 1	{"b":1,"c":"s"}
-- {"a":{"b":1,"c":"s"},"k y":3,"l":[{"b":1},{"b":2}],"ll":[[{"b":3}]],"n":5,"x":7,"y":{"z":null}}	1
-- 1
-- 2
-- 5	s
-- 1	[1,2]
-- toString((j.a.:Int64, j.`k y`.:`Array(Array(JSON))`.^`a b`.c, j.@a, j.`:a`, j.a.`null`))
-- error 47
-- error 47
-- error 43

-- case json_paths_in_definitions: keys, indexes, projections and the expressions of columns and mutations
CREATE TABLE t (id UInt32, j JSON(n Int32, k String, ts DateTime), m String MATERIALIZED j.s, o ALIAS j.^o, INDEX a j.s::String TYPE bloom_filter GRANULARITY 1, INDEX b JSONAllPaths(j) TYPE bloom_filter GRANULARITY 1, INDEX c j.q.:Int64 TYPE minmax GRANULARITY 1, INDEX d j.w TYPE set(10) GRANULARITY 1, CONSTRAINT c CHECK j.n >= 0, PROJECTION p (SELECT j.s::String, count() GROUP BY j.s::String)) ENGINE = MergeTree PARTITION BY toYYYYMM(j.ts) ORDER BY (j.k, j.n) SETTINGS index_granularity = 4, lightweight_mutation_projection_mode = 'rebuild';
INSERT INTO t (id, j) SELECT number, concat('{"n":', number, ',"k":"k', intDiv(number, 20), '","ts":"2020-0', 1 + intDiv(number, 32), '-01 00:00:00","s":"s', intDiv(number, 4), '","q":', number * 2, ',"w":', intDiv(number, 8), ',"o":{"z":"z', intDiv(number, 32), '"},"p', intDiv(number, 16), '":1}') FROM numbers(64);
INSERT INTO t (id, j) VALUES (100, '{"n":-1}');
SELECT partition_key, sorting_key FROM system.tables WHERE name = 't';
SELECT m, o, o.z FROM t WHERE id = 50;
EXPLAIN ESTIMATE SELECT id FROM t WHERE j.k = 'k1' AND j.n > 30;
EXPLAIN ESTIMATE SELECT id FROM t WHERE j.ts >= '2020-02-01';
EXPLAIN ESTIMATE SELECT id FROM t WHERE j.s::String = 's3';
EXPLAIN ESTIMATE SELECT id FROM t WHERE has(JSONAllPaths(j), 'p2');
EXPLAIN ESTIMATE SELECT id FROM t WHERE j.p2 = 1;
EXPLAIN ESTIMATE SELECT id FROM t WHERE j.p2 IS NULL;
EXPLAIN ESTIMATE SELECT id FROM t WHERE j.p2::String = '';
EXPLAIN ESTIMATE SELECT id FROM t WHERE j.q.:Int64 > 120;
EXPLAIN ESTIMATE SELECT id FROM t WHERE j.w = 1;
SELECT j.s::String AS z, count() FROM t GROUP BY z ORDER BY z LIMIT 2 SETTINGS force_optimize_projection = 1;
DELETE FROM t WHERE j.q < 10;
ALTER TABLE t DELETE WHERE j.^o = '{"z":"z1"}'::JSON SETTINGS mutations_sync = 1;
OPTIMIZE TABLE t FINAL;
SELECT count(), sum(j.q.:Int64) FROM t;
CHECK TABLE t SETTINGS check_query_single_value_result = 1;
ALTER TABLE t UPDATE j = '{}' WHERE 1;
ALTER TABLE t MODIFY COLUMN j JSON(n Int64, k String, ts DateTime);
-- expect:
-- error 469
-- toYYYYMM(j.ts)	j.k, j.n
-- s12	{"z":"z1"}	z1
-- default	t	2	12	3
-- default	t	1	32	8
-- default	t	1	4	1
-- default	t	1	16	4
-- default	t	1	16	4
-- default	t	2	64	16
-- default	t	2	64	16
-- default	t	1	4	1
-- default	t	1	8	2
-- s0	4
-- s1	4
-- 27	972
-- 1
-- error 420
-- error 524

-- case json_refused: where values of several types have no meaning
CREATE TABLE k (d Dynamic) ENGINE = MergeTree ORDER BY d;
CREATE TABLE k (j JSON) ENGINE = MergeTree ORDER BY j;
CREATE TABLE k (j JSON) ENGINE = MergeTree ORDER BY j.a;
CREATE TABLE k (j JSON) ENGINE = MergeTree PARTITION BY j.a::String ORDER BY ();
CREATE TABLE k (j JSON, INDEX i j.a TYPE minmax) ENGINE = MergeTree ORDER BY ();
CREATE TABLE k (j JSON, INDEX i j.a TYPE bloom_filter) ENGINE = MergeTree ORDER BY ();
CREATE TABLE k (j JSON, PROJECTION p (SELECT * ORDER BY j.a)) ENGINE = MergeTree ORDER BY ();
CREATE TABLE k (v Variant(Int8, Int16)) ENGINE = MergeTree ORDER BY ();
CREATE TABLE t (j JSON, v Variant(Int8, Int16)) ENGINE = MergeTree ORDER BY () SETTINGS allow_suspicious_variant_types = 1;
INSERT INTO t (j) VALUES ('{"a":2}'), ('{"a":"x"}'), ('{}');
SELECT j.a FROM t GROUP BY j.a;
SELECT j.a FROM t ORDER BY j.a;
SELECT row_number() OVER (PARTITION BY j.a) FROM t;
SELECT j.a, count() FROM t GROUP BY j.a ORDER BY j.a SETTINGS allow_suspicious_types_in_group_by = 1, allow_suspicious_types_in_order_by = 1;
SELECT count() FROM t JOIN t AS u ON t.j.a = u.j.a;
SELECT j.a IN (1, 2) FROM t;
SELECT x FROM (SELECT 1 AS x) AS a JOIN (SELECT '1' AS x) AS b USING x;
SELECT count() FROM t WHERE j.a;
SELECT max(j.a) FROM t;
SELECT sum(j.a) FROM t;
-- expect:
-- error 549
-- error 549
-- error 549
-- error 43
-- error 36
-- error 44
-- error 549
-- error 44
-- error 44
-- error 44
-- error 44
-- 2	1
-- x	1
-- \N	1
-- error 44
-- error 43
-- error 386
-- error 59
-- error 43
-- error 43

-- case functions_for_each_type: an ordinary function runs for each type of a Variant or Dynamic
CREATE TABLE t ENGINE = Memory AS SELECT number AS id, multiIf(id = 0, toInt64(1), id = 1, 2.5, NULL) AS v, CAST(v, 'Dynamic') AS d, multiIf(id = 0, CAST('a', 'Dynamic'), id = 1, [1, 2], 7) AS m FROM numbers(3);
SELECT v + 1 AS a, v / 2 AS b, d + 1 AS c, d > 1 AS e, sqrt(d) AS f, d + v AS g, ifNull(v, 'x') AS h, d IS NULL AS i, v IN (2.5) AS k FROM t FORMAT TSVWithNamesAndTypes;
SELECT length(m) FROM t;
SELECT length(v) FROM t;
SELECT length(m), m = 7 FROM t SETTINGS dynamic_throw_on_type_mismatch = 0;
SELECT if(dynamicType(m) = 'UInt8', m + 1, 0), variantType(v), arraySort([m, d]), cityHash64(v), cityHash64(tuple(d)) FROM t;
SELECT count(d), uniqExact(m), groupArray(d), argMax(m, id), distinctDynamicTypes(m) FROM t SETTINGS coppice_function_rules = 'former';
SELECT (SELECT m FROM t WHERE id = 1) AS x, dynamicType(x);
-- expect:
-- a	b	c	e	f	g	h	i	k
-- Variant(Float64, Int64)	Nullable(Float64)	Dynamic	Nullable(UInt8)	Nullable(Float64)	Dynamic	Variant(Float64, Int64, String)	UInt8	Nullable(UInt8)
-- 2	0.5	2	0	1	2	1	0	0
-- 3.5	1.25	3.5	1	1.5811388300841898	5	2.5	0	1
-- \N	\N	\N	\N	\N	\N	x	1	\N
-- error 43
-- error 43
-- 1	\N
-- 2	\N
-- \N	1
-- 0	Int64	[1,'a']	4009449561542019805	621405406050070505
-- 0	Float64	[[1,2],2.5]	8764480409929845680	10175241463558503292
-- 8	None	[7,NULL]	162700501631844390	605790597163206601
-- 3	3	[1,2.5,NULL]	7	['Array(UInt8)','String','UInt8']
-- [1,2]	Array(UInt8)

-- case conversions_of_variant_dynamic_and_json: casts and common types
SELECT CAST('1', 'Variant(String, Int64)') AS v, variantType(v), variantType(if(materialize(1), '1', 1)), dynamicType('1'::Dynamic);
SELECT variantType(CAST('1', 'Variant(String, Int64)')), dynamicType('[1]'::Dynamic) SETTINGS cast_string_to_variant_use_inference = 0, cast_string_to_dynamic_use_inference = 1;
SELECT CAST(1, 'Variant(String, Int64)');
SELECT arrayMap(x -> variantType(CAST(x, 'Variant(Date, String)')), ['2020-01-01', '2020-01-01 10:00:00', 'NULL']);
SELECT d::String, d::Nullable(Int8), accurateCastOrNull(d, 'Int8'), toInt8OrDefault(d, 9::Int8) FROM (SELECT arrayJoin([CAST(300, 'Dynamic'), '12', 'x', NULL]) AS d);
SELECT NULL::Dynamic::Int8, toTypeName(toNullable(1)::String) SETTINGS cast_keep_nullable = 1;
SELECT toTypeName(if(materialize(1), 1, 'a')), toTypeName([materialize([1]), NULL]), toTypeName(['{}'::JSON(a Int8), '{}'::JSON(a Int16, b Int8)]);
SELECT if(materialize(1), 1, 'a') SETTINGS use_variant_as_common_type = 0;
SELECT map('a.b', 1)::JSON AS j, j::JSON(a.b String), CAST((1, 'x'), 'Tuple(p Int8, q String)')::JSON;
SELECT '{}'::JSON::Map(String, String);
SELECT materialize('{"z":1}')::JSON(t DateTime)::JSON(t DateTime('Asia/Dubai'), z String);
SELECT materialize('{"a":300}')::JSON(a Int32)::JSON(a Int8);
SELECT JSONExtract('{"a":[1,"x"]}', 'a', 'Dynamic'), JSONExtract('{"a":{"b":1}}', 'a', 'JSON'), JSONExtract('{"a":"x"}', 'a', 'Variant(String, Int8)');
SELECT JSONAllPathsWithTypes(j), JSONAllValues(j), JSONSharedDataPaths(j), has(j, 'a'), JSONHas(j, 'a', 'b'), JSONExtractInt(j, 'a', 'b'), JSONExtractRaw(j, 'a'), empty(j) FROM (SELECT materialize('{"a":{"b":1},"c":"d"}')::JSON(max_dynamic_paths = 1) AS j);
-- expect:
-- 1	Int64	String	String
-- String	Array(Int64)
-- error 70
-- ['Date','String','None']
-- 300	44	\N	9
-- 12	12	12	12
-- x	\N	\N	9
-- 	\N	\N	9
-- \N	Nullable(String)
-- Variant(String, UInt8)	Array(Variant(Array(UInt8)))	Array(JSON(a Int16))
-- error 386
-- {"a":{"b":1}}	{"a":{"b":"1"}}	{"p":1,"q":"x"}
-- error 53
-- {"t":"1970-01-01 04:00:00","z":"1"}
-- error 117
-- [1,'x']	{"b":1}	x
-- {'a.b':'Int64','c':'String'}	['1','d']	['c']	1	1	1	{"b":1}	0

-- case partition_by_an_element: the range of a subcolumn in the partition key leaves parts out
CREATE TABLE t (p Tuple(x Int8, y Int8)) ENGINE = MergeTree PARTITION BY intDiv(p.x, 10) ORDER BY ();
INSERT INTO t VALUES ((1, 2)), ((12, 3));
INSERT INTO t VALUES ((3, 5));
OPTIMIZE TABLE t FINAL;
EXPLAIN ESTIMATE SELECT * FROM t WHERE p.x > 3;
CHECK TABLE t SETTINGS check_query_single_value_result = 1;
-- expect:
-- default	t	1	1	1
-- 1

-- case json_of_a_scalar_subquery: its times stay the same moments in the session's zone
CREATE TABLE t (j JSON(u DateTime('Asia/Dubai'))) ENGINE = Memory;
INSERT INTO t VALUES ('{"t":"2020-01-01 10:00:00","f":"2020-01-01 10:00:00.5","u":"2020-01-01 10:00:00","d":"2020-01-01"}');
SET session_timezone = 'Asia/Tokyo';
SELECT toUnixTimestamp(assumeNotNull((SELECT j FROM t)).t), (SELECT j FROM t) = j, (SELECT [j] FROM t) = [j] FROM t;
-- expect:
-- 1577872800	1	1

-- case json_extract_of_equal_keys: an element of a tuple is the first value that its type can hold
SELECT JSONExtract('{"a":"x","a":2}', 'Tuple(a Int32)'), JSONExtract('{"a":null,"a":2}', 'Tuple(a Nullable(Int32))'), JSONExtract('{"a":null,"a":2}', 'Tuple(a Int32)'), JSONExtract('{"a":"x","a":"y","a":3,"a":4}', 'Tuple(a Nullable(Int32), b String)'), JSONExtract('{"a":1,"a":[2]}', 'Tuple(a Array(Int8))'), JSONExtract('{"a":1,"a":2}', 'Tuple(a String)');
-- expect:
-- (2)	(NULL)	(2)	(3,'')	([2])	('1')

-- case json_arrays_after_a_mixed_one: once a path has had Array(Dynamic), its arrays of objects get that type too
SELECT left(dynamicType(j.b), 10) FROM format(JSONAsObject, 'j JSON', '{"b":[{"k":1}]} {"b":[1,{"k":1}]} {"b":[]} {"b":[{"k":2}]}');
-- expect:
-- Array(JSON
-- Array(Dyna
-- Array(Dyna
-- Array(Dyna
