-- case keys_of_timestamps_and_maps: a table whose key converts a time or hashes a Map takes rows
CREATE TABLE samples (t DateTime64(9, 'UTC'), labels Map(LowCardinality(String), String), v Int8) ENGINE = MergeTree ORDER BY (cityHash64(labels), toUnixTimestamp64Nano(t));
INSERT INTO samples VALUES ('2025-01-01 00:00:00.000000007', {'zone': 'a'}, 3), ('1969-12-31 23:59:59.5', {}, 4);
SELECT toUnixTimestamp64Nano(t), CAST(labels, 'Array(Tuple(String, String))') FROM samples ORDER BY v;
SELECT v FROM samples WHERE toUnixTimestamp64Nano(t) < 0;
-- expect:
-- 1735689600000000007	[('zone','a')]
-- -500000000	[]
-- 4

-- case columns_from_json: MATERIALIZED columns read a document, and a broken one gives defaults
CREATE TABLE events (body String, user String MATERIALIZED JSONExtractString(body, 'user', 'name'), props Map(String, String) MATERIALIZED CAST(JSONExtractKeysAndValues(body, 'props', 'String'), 'Map(String, String)'), site String MATERIALIZED domainWithoutWWW(JSONExtractString(body, 'url'))) ENGINE = MergeTree ORDER BY user;
INSERT INTO events VALUES ('{"user":{"name":"Zoë"},"props":{"n":1,"s":"x"},"url":"https://www.example.org/a"}'), ('{"user":');
SELECT user, props, site FROM events ORDER BY user;
-- expect:
-- 	{}	
-- Zoë	{'n':'1','s':'x'}	example.org

-- case strings_of_dictionaries: a function of a LowCardinality column gives the strings of the plain column
CREATE TABLE t (i UInt32, a LowCardinality(String), b LowCardinality(Nullable(String)), c String, d Nullable(String)) ENGINE = MergeTree ORDER BY i;
INSERT INTO t SELECT number, repeat('é-x', number % 30) AS s, if(number % 7 = 0, NULL, s) AS n, s, n FROM numbers(20000);
SELECT countIf(a1 = c1), countIf(b1 = d1), countIf(b1 IS NULL) FROM (SELECT hex(a) AS a1, hex(c) AS c1, left(b, 4) AS b1, left(d, 4) AS d1 FROM t ORDER BY cityHash64(i) LIMIT 30000);
-- expect:
-- 20000	17142	2858

-- case random_values_of_batches: the generator of a large batch repeats nothing and keeps the bits of the version
SELECT uniqExact(u), min(substring(toString(u), 15, 1) = '4'), uniqExact(substring(toString(u), 20, 1)), uniqExact(r) FROM (SELECT generateUUIDv4() AS u, rand64() AS r FROM numbers(5000)) SETTINGS max_block_size = 777;
-- expect:
-- 5000	1	4	5000

-- case parts_of_strings: these were wrong: a start before the string, a huge length, zeros at the end, an invalid escape, the integer -0 and half of a surrogate pair
SELECT substring('hello', -7), substring('hello', 2, 9223372036854775807), hex(reinterpretAsString('a\0')), decodeURLComponent('%%41%41'), JSONExtractFloat('-0'), isValidJSON('"\\ud83d"');
-- expect:
-- hello	ello	6100	%%41A	0	0

-- case aggregates_of_maps: the combinator Map aggregates key by key, also through stored states
SELECT number % 2 AS g, sumMap(map('n', number, toString(number % 3), 1)), maxMap(map(number % 2, toString(number))), avgMap(map('n', number)) FROM numbers(5) GROUP BY g ORDER BY g;
SELECT sumMap(map('n', number)) FROM numbers(0);
SELECT sumMap(map(number % 2, 1)) FROM numbers(300000);
CREATE TABLE totals (k Int8, low AggregateFunction(minMap, Map(String, Int32)), hits SimpleAggregateFunction(sumMap, Map(String, UInt64))) ENGINE = AggregatingMergeTree ORDER BY k;
INSERT INTO totals SELECT 1, minMapState(map('a', toInt32(number + 5))), map('x', 2) FROM numbers(3);
INSERT INTO totals SELECT 1, minMapState(map('a', toInt32(number + 4), 'b', toInt32(9))), map('x', 1, 'y', 1) FROM numbers(3);
OPTIMIZE TABLE totals FINAL;
SELECT finalizeAggregation(low), hits FROM totals;
-- expect:
-- 0	{'0':1,'1':1,'2':1,'n':6}	{0:'4'}	{'n':2}
-- 1	{'0':1,'1':1,'n':4}	{1:'3'}	{'n':2}
-- {}
-- {0:150000,1:150000}
-- {'a':4,'b':9}	{'x':3,'y':1}

-- case stored_sketches: states of the approximate quantiles and of uniqUpTo survive a merge
CREATE TABLE latency (k Int8, dd AggregateFunction(quantilesDD(0.01, 0.5, 0.9), UInt64), bf AggregateFunction(quantilesBFloat16(0.5, 0.9), Float32), td AggregateFunction(quantilesTDigestWeighted(0.5), Float32, UInt32), few AggregateFunction(uniqUpTo(3), String)) ENGINE = AggregatingMergeTree ORDER BY k;
INSERT INTO latency SELECT 1, quantilesDDState(0.01, 0.5, 0.9)(number), quantilesBFloat16State(0.5, 0.9)(toFloat32(number)), quantilesTDigestWeightedState(0.5)(toFloat32(7), toUInt32(2)), uniqUpToState(3)(toString(number % 2)) FROM numbers(50);
INSERT INTO latency SELECT 1, quantilesDDState(0.01, 0.5, 0.9)(number), quantilesBFloat16State(0.5, 0.9)(toFloat32(number)), quantilesTDigestWeightedState(0.5)(toFloat32(7), toUInt32(2)), uniqUpToState(3)(toString(number % 3)) FROM numbers(50, 50);
INSERT INTO latency (k) VALUES (1);
OPTIMIZE TABLE latency FINAL;
SELECT arrayMap(x -> round(x), finalizeAggregation(dd)), finalizeAggregation(bf), finalizeAggregation(td), finalizeAggregation(few) FROM latency;
-- expect:
-- [49,89]	[49,89]	[7]	3

-- case fractional_limit: uniqUpTo drops the fraction of its limit, also in a state
SELECT finalizeAggregation(uniqUpToState(0.5)(number)), finalizeAggregation(uniqUpToState(2.5)(number)) FROM numbers(9);
-- expect:
-- 1	3

-- case random_rows: generateRandom fills every kind of column, and a seed repeats its rows
CREATE TABLE noise (i Int16, w UInt256, f Float32, d Decimal(9, 3), s String, fs FixedString(5), lc LowCardinality(Nullable(String)), e Enum8('a' = -1, 'b' = 7), day Date, t DateTime, t3 DateTime64(3), u UUID, ip IPv4, ip6 IPv6, b Bool, a Array(Array(Int8)), m Map(String, Float64), p Tuple(x Int8, y String)) ENGINE = MergeTree ORDER BY i;
INSERT INTO noise SELECT * FROM generateRandom('i Int16, w UInt256, f Float32, d Decimal(9, 3), s String, fs FixedString(5), lc LowCardinality(Nullable(String)), e Enum8(''a'' = -1, ''b'' = 7), day Date, t DateTime, t3 DateTime64(3), u UUID, ip IPv4, ip6 IPv6, b Bool, a Array(Array(Int8)), m Map(String, Float64), p Tuple(x Int8, y String)', 1, 30, 2) LIMIT 1000;
SELECT count(), uniqExact(u), uniqExact(d), uniqExact(e), max(length(s)), max(length(a)), countIf(lc IS NULL) > 0, min(i) < 0 FROM noise;
SELECT (SELECT sum(x) FROM (SELECT x FROM generateRandom('x UInt32', 5) LIMIT 9)) = (SELECT sum(x) FROM (SELECT x FROM generateRandom('x UInt32', 5) LIMIT 9));
SELECT * FROM generateRandom('x UInt8', 1, 2, 3, 4) LIMIT 1;
-- expect:
-- 1000	1000	1000	2	30	2	1	1
-- 1
-- error 42

-- case standard_catalog: information_schema shows tables and columns in both spellings
CREATE TABLE shelf (id UInt32, note Nullable(String) COMMENT 'free text') ENGINE = MergeTree ORDER BY id;
SELECT table_name, table_type FROM information_schema.tables WHERE table_schema = currentDatabase();
SELECT COLUMN_NAME, IS_NULLABLE, DATA_TYPE, column_comment FROM INFORMATION_SCHEMA.COLUMNS AS c WHERE c.TABLE_NAME = 'shelf' ORDER BY ordinal_position;
SELECT column_name FROM information_schema.key_column_usage WHERE table_name = 'shelf';
SELECT count() FROM (SELECT * FROM information_schema.schemata WHERE schema_name = currentDatabase());
SELECT * FROM information_schema.views WHERE table_schema = currentDatabase();
SELECT * FROM information_schema.referential_constraints;
SELECT * FROM information_schema.nothing;
-- expect:
-- shelf	BASE TABLE
-- id	0	UInt32	
-- note	1	Nullable(String)	free text
-- id
-- 1
-- error 60

-- case host_and_macros: the host has a name, and a macro that is not configured is an error
SELECT hostName() != '', ignore(1, NULL), sleep(0);
SELECT getMacro('shard');
-- expect:
-- 1	0	0
-- error 139

-- case listed_functions: system.functions has the functions of the planner and of windows, each once
SELECT name, is_aggregate FROM system.functions WHERE name IN ('arrayJoin', 'rank', 'version') ORDER BY name;
SELECT count() - uniqExact(name) FROM system.functions;
-- expect:
-- arrayJoin	0
-- rank	1
-- version	0
-- 0

-- case described_functions: system.functions has aliases, and what a function declares
SELECT name, alias_to, case_insensitive, deterministic, higher_order, syntax, categories FROM system.functions WHERE name IN ('arrayMap', 'lcase', 'UTCTimestamp') ORDER BY name;
-- expect:
-- UTCTimestamp		1	0	0	UTCTimestamp()	Clock, random values and host
-- arrayMap		0	1	1	arrayMap(x -> x * 2, Array(Int32))	Higher-order functions
-- lcase	lower	1	1	0		

-- case null_as_key: a NULL key gave a map's default value instead of NULL
SELECT map('a', 1)[k] AS v, toTypeName(v), map('a', [1])[k] FROM (SELECT arrayJoin(['a', NULL, 'b']) AS k);
SELECT map('a', 1)[NULL], arraySort(NULL), mapKeys(NULL);
-- expect:
-- 1	Nullable(UInt8)	[1]
-- \N	Nullable(UInt8)	[]
-- 0	Nullable(UInt8)	[]
-- \N	\N	\N

-- case zone_of_mutations: a mutation read timestamps, and found the start of a date, in UTC
CREATE TABLE t (n UInt32, d Date, text String, day Date, seconds UInt32) ENGINE = MergeTree ORDER BY n;
INSERT INTO t (n, d) VALUES (1704067190, '2024-01-01');
SET session_timezone = 'Asia/Tokyo';
ALTER TABLE t UPDATE text = fromUnixTimestamp(n, '%F'), day = CAST(n AS Date), seconds = toRelativeSecondNum(d) WHERE mapExists((k, v) -> v > 0, map('n', n)) SETTINGS mutations_sync = 1;
SELECT text, day, seconds FROM t;
-- expect:
-- 2024-01-01	2024-01-01	1704034800

-- case runs_of_groups: groups that come in long runs have the sums of their own rows
CREATE TABLE t (g UInt8, v Int64, f Float64, n Nullable(Int32)) ENGINE = MergeTree ORDER BY g;
INSERT INTO t SELECT intDiv(number, 5000), number, number / 2, if(number % 5000 < 2500, NULL, -number) FROM numbers(15000);
SELECT g, count(), sum(v), sum(f), min(v), max(v), count(n), min(n), sumIf(v, v % 2 = 1) FROM t GROUP BY g ORDER BY g;
-- expect:
-- 0	5000	12497500	6248750	0	4999	2500	-4999	6250000
-- 1	5000	37497500	18748750	5000	9999	2500	-9999	18750000
-- 2	5000	62497500	31248750	10000	14999	2500	-14999	31250000

-- case containers_from_text: these were wrong: CAST lost escapes, and refused doubled quotes, tabs and null in lower case
SELECT hex(CAST('[''\\x41\\a\\v\\e\\q\\/\\N\\%'']' AS Array(String))[1]), CAST('[''a''''b'']' AS Array(String)), CAST('[\t1,\n2\n]' AS Array(UInt8)), CAST('[null, 300]' AS Array(UInt8)), CAST('(1, )' AS Tuple(UInt8));
-- expect:
-- 41070B1B5C712F5C25	['a\'b']	[1,2]	[0,44]	(1)

-- case container_with_an_open_quote: CAST has its own error code for it
SELECT CAST('[''a]' AS Array(String));
-- expect:
-- error 26

-- case scalars_from_text: these were wrong: a UUID with misplaced dashes, a long exponent, many leading zeros, and a NaN with a sign in a typed path
SELECT toUUIDOrNull('0000-00000000-0000-0000-00000000002A'), toDecimal32('1e0002', 2), toDecimal32('1e-1000', 2), toInt8(repeat('0', 200));
SELECT j.a FROM format(JSONEachRow, 'j JSON(a Float64)', '{"j":{"a":"-nan"}} {"j":{"a":"+infinity"}}');
-- expect:
-- \N	100	0	0
-- nan
-- inf

-- case elements_beside_null: these were wrong: an element of a text became NULL or 0 if its type was Nullable, or if another was NULL
SELECT CAST('[300, NULL]' AS Array(Nullable(UInt8)));
SELECT CAST('[x, NULL]' AS Array(UInt8));
-- expect:
-- [44,NULL]
-- error 6

-- case accurate_cast_of_named_tuples: this was wrong: elements were converted by name, and checked by position
SELECT accurateCast(CAST((300, 1), 'Tuple(a UInt16, b UInt16)'), 'Tuple(b UInt8, a UInt16)');
SELECT accurateCast(CAST((300, 1), 'Tuple(a UInt16, b UInt16)'), 'Tuple(b UInt16, a UInt8)');
-- expect:
-- (1,300)
-- error 70

-- case accurate_cast_to_a_map: this was wrong: the keys of a pair of arrays wrapped round
SELECT accurateCast('[300]', 'Array(UInt8)'), accurateCast('300'::Dynamic, 'Nullable(UInt8)');
SELECT accurateCast(([300], [1]), 'Map(UInt8, UInt8)');
-- expect:
-- [44]	\N
-- error 70

-- case accurate_cast_to_floats: a number must keep all of its bits
SELECT accurateCastOrNull(9007199254740993, 'Float64'), accurateCastOrNull(9007199254740992, 'Float32'), accurateCastOrNull(16777217, 'Float32'), accurateCastOrNull(0.1, 'Float32'), accurateCastOrNull(nan, 'Float32'), accurateCastOrNull(inf, 'Float32'), accurateCastOrNull(1e300, 'Float32'), accurateCastOrNull(18446744073709551615, 'Float64');
-- expect:
-- \N	9007199000000000	\N	\N	nan	inf	\N	\N

-- case json_strings_inside_row_binary: the setting also applies to the elements of a container
SELECT * FROM format(RowBinary, 'a Array(JSON), b Nullable(UInt8)', unhex('01077B2261223A317D0007')) SETTINGS input_format_binary_read_json_as_string = 1;
-- expect:
-- ['{"a":1}']	7
