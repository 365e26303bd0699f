-- case in_tuple_wraps: IN over a tuple or an array does not wrap a number that the left type cannot hold
CREATE TABLE bins (aisle UInt8, item String) ENGINE = MergeTree ORDER BY (aisle, item);
INSERT INTO bins VALUES (7, 'nut'), (44, 'bolt');
SELECT count() FROM bins WHERE (aisle, item) IN ((7.5, 'nut'), (1, 'pin'));
SELECT count() FROM bins WHERE [aisle] IN ([300], [1]);
DELETE FROM bins WHERE (aisle, item) IN ((300, 'bolt'), (1, 'pin'));
SELECT aisle FROM bins ORDER BY aisle;
-- expect:
-- 0
-- 0
-- 7
-- 44

-- case in_cuts_time: IN does not cut the times and decimals of a subquery to the left type
SELECT toDate('2025-05-06') IN (SELECT toDateTime('2025-05-06 10:00:00', 'UTC'));
SELECT (toDecimal32('1.5', 1), 'a') IN (SELECT toDecimal32('1.55', 2), 'a');
-- expect:
-- 0
-- 0

-- case float_to_datetime64: a Float64 becomes the DateTime64 that it prints as
SELECT countIf(toUnixTimestamp64Milli(toDateTime64((1741000000000 + number) / 1000, 3)) != 1741000000000 + number) FROM numbers(1000);
CREATE TABLE pings (at DateTime64(3, 'UTC'), seen Float64) ENGINE = MergeTree ORDER BY at;
INSERT INTO pings VALUES (1741000000.123, 1741000000.123);
ALTER TABLE pings MODIFY COLUMN seen DateTime64(3, 'UTC') SETTINGS mutations_sync = 1;
SELECT at, seen FROM pings;
-- expect:
-- 0
-- 2025-03-03 11:06:40.123	2025-03-03 11:06:40.123

-- case number_to_time64: a number, a Time or a Time64 of another scale keeps its seconds as a Time64
CREATE TABLE laps (took Time64(3)) ENGINE = MergeTree ORDER BY took;
INSERT INTO laps SELECT 90;
INSERT INTO laps SELECT 91.5;
INSERT INTO laps SELECT CAST('00:02:00' AS Time);
INSERT INTO laps SELECT toTime64('00:03:00.250', 6);
SELECT took FROM laps ORDER BY took;
-- expect:
-- 00:01:30.000
-- 00:01:31.500
-- 00:02:00.000
-- 00:03:00.250

-- case nanoseconds_wrap: a time beyond DateTime64(9) is clamped or refused
SELECT toDateTime64(99999999999, 9, 'UTC');
SELECT CAST(toDateTime64('2290-01-01 00:00:00', 3, 'UTC') AS DateTime64(9, 'UTC'));
-- expect:
-- 2262-04-11 23:47:16.000000000
-- error 407

-- case text_to_nullable_wraps: a text with a number beyond a Nullable integer is NULL
CREATE TABLE scores (n Nullable(UInt8)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO scores SELECT '300';
SELECT n, CAST('3000000000' AS Nullable(Int32)) FROM scores;
-- expect:
-- \N	\N

-- case concat_of_arrays: concat and || join arrays, maps and tuples
SELECT [1, 2] || [3], length([1] || [2]), concat(map('a', 1), map('b', 2)), (1, 'a') || (2, 'b');
CREATE TABLE notes (id UInt8, tags Array(String)) ENGINE = MergeTree ORDER BY id;
INSERT INTO notes VALUES (1, ['old']);
ALTER TABLE notes UPDATE tags = tags || ['new'] WHERE id = 1 SETTINGS mutations_sync = 1;
SELECT tags FROM notes;
-- expect:
-- [1,2,3]	2	{'a':1,'b':2}	(1,'a',2,'b')
-- ['old','new']

-- case date_trunc_below_second: dateTrunc cuts to milliseconds and microseconds
SELECT dateTrunc('millisecond', t), dateTrunc('microsecond', t) FROM (SELECT toDateTime64('2025-03-01 12:00:07.123456789', 9, 'UTC') AS t);
-- expect:
-- 2025-03-01 12:00:07.123	2025-03-01 12:00:07.123456

-- case sample_factor_qualified: _sample_factor may have a table's name or alias before it
CREATE TABLE visits (id UInt32, kind UInt8) ENGINE = MergeTree ORDER BY intHash32(id) SAMPLE BY intHash32(id);
CREATE TABLE kinds (kind UInt8) ENGINE = MergeTree ORDER BY kind;
INSERT INTO visits SELECT number, number % 2 FROM numbers(400);
INSERT INTO kinds VALUES (0), (1);
SELECT any(visits._sample_factor) FROM visits SAMPLE 0.25;
SELECT any(v._sample_factor) FROM kinds AS k JOIN visits AS v SAMPLE 0.25 ON v.kind = k.kind;
-- expect:
-- 4
-- 4

-- case map_index_unused: indexes on mapKeys and mapValues serve m[k] = v and mapContains
CREATE TABLE spans (id UInt8, attrs Map(String, String), INDEX by_key mapKeys(attrs) TYPE bloom_filter GRANULARITY 1, INDEX by_value mapValues(attrs) TYPE bloom_filter GRANULARITY 1) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 2;
INSERT INTO spans SELECT number, map(concat('k', toString(number)), concat('v', toString(number))) FROM numbers(20);
SELECT id FROM spans WHERE attrs['k3'] = 'v3' SETTINGS force_data_skipping_indices = 'by_key,by_value';
SELECT id FROM spans WHERE mapContains(attrs, 'k4') SETTINGS force_data_skipping_indices = 'by_key';
SELECT count() FROM spans WHERE attrs['k3'] = '';
-- expect:
-- 3
-- 4
-- 19

-- case array_index_unused: a bloom_filter on an array serves hasAny and hasAll
CREATE TABLE photos (id UInt8, tags Array(String), INDEX by_tag tags TYPE bloom_filter GRANULARITY 1) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 1;
INSERT INTO photos VALUES (1, ['sea', 'sun']), (2, ['fog']);
SELECT id FROM photos WHERE hasAny(tags, ['fog', 'ice']) SETTINGS force_data_skipping_indices = 'by_tag';
SELECT id FROM photos WHERE hasAll(tags, ['sun', 'sea']) SETTINGS force_data_skipping_indices = 'by_tag';
-- expect:
-- 2
-- 1

-- case interval_start_in_gap: an interval whose start the clocks skip begins when they change
SELECT toStartOfInterval(toDateTime('2025-03-30 03:30:00', 'Europe/Berlin'), INTERVAL 2 HOUR);
-- expect:
-- 2025-03-30 03:00:00

-- case hour_start_at_epoch: an hour that began before 1970 starts with the first DateTime
SELECT toStartOfHour(toDateTime(0, 'Asia/Kolkata')), toStartOfInterval(toDateTime(0, 'Asia/Tokyo'), INTERVAL 6 HOUR);
-- expect:
-- 1970-01-01 05:30:00	1970-01-01 09:00:00

-- case start_of_second_zone: toStartOfSecond takes a time zone
SELECT toStartOfSecond(toDateTime64('2025-03-01 12:00:07.250', 3, 'UTC'), 'Asia/Tokyo');
-- expect:
-- 2025-03-01 21:00:07.000

-- case slice_null_length: arraySlice with a NULL length goes to the end
SELECT arraySlice([1, 2, 3], 2, n) FROM values('n Nullable(UInt8)', 1, NULL);
-- expect:
-- [2]
-- [2,3]

-- case range_above_int64: range may end above the largest Int64
SELECT range(9223372036854775806, 9223372036854775809);
-- expect:
-- [9223372036854775806,9223372036854775807,9223372036854775808]

-- case unsupported_state_exception: a state that is not supported is refused with code 48
SELECT maxDistinctState(('a', 1)) FORMAT Null;
SELECT groupUniqArrayMerge(s) FROM (SELECT groupUniqArrayStateArray([]) AS s) FORMAT Null;
SELECT CAST(unhex('00'), 'AggregateFunction(groupArraySorted(2), UInt8)') FORMAT Null;
SELECT 1;
-- expect:
-- error 48
-- error 48
-- error 48
-- 1

-- case delta_width_of_tuple: CODEC(Delta) on a tuple of several widths gets no width
CREATE TABLE pairs (p Tuple(UInt8, UInt64) CODEC(Delta, LZ4)) ENGINE = MergeTree ORDER BY tuple();
SELECT compression_codec FROM system.columns WHERE database = currentDatabase() AND table = 'pairs';
-- expect:
-- CODEC(Delta, LZ4)

-- case rows_before_limit_absent: the JSON formats have rows_before_limit_at_least
SELECT number % 4 AS k FROM numbers(9) GROUP BY k ORDER BY k LIMIT 1 FORMAT JSONCompact SETTINGS output_format_write_statistics = 0;
-- expect:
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
-- 	"rows_before_limit_at_least": 4
-- }

-- case tuple_order_missing: a NULL or NaN inside a tuple follows NULLS FIRST and NULLS LAST
CREATE TABLE scores (id UInt8, n Tuple(Nullable(Int32), Int32), f Tuple(Float64, Int32)) ENGINE = MergeTree ORDER BY id;
INSERT INTO scores VALUES (1, (NULL, 1), (nan, 1)), (2, (5, 1), (5, 1)), (3, (-5, 1), (-5, 1));
SELECT id FROM scores ORDER BY n DESC LIMIT 1;
SELECT id FROM scores ORDER BY f DESC LIMIT 1;
SELECT id FROM scores ORDER BY n NULLS FIRST LIMIT 1;
-- expect:
-- 2
-- 2
-- 1

-- case tuple_max_missing: a NULL or NaN inside a tuple loses in max and argMax
CREATE TABLE edits (id UInt8, version Nullable(UInt32), weight Float64) ENGINE = MergeTree ORDER BY id;
INSERT INTO edits VALUES (1, NULL, nan), (2, 9, 2.5), (3, 4, 0.5);
SELECT argMax(id, (version, id)), max((weight, id)) FROM edits;
-- expect:
-- 2	(2.5,2)

-- case where_becomes_join_key: an equality in WHERE over a join agrees with countIf
CREATE TABLE probes (id UInt8, f Float64, t Tuple(Nullable(Int8), Int8)) ENGINE = MergeTree ORDER BY id;
INSERT INTO probes VALUES (1, nan, (NULL, 1)), (2, 2, (1, 1));
SELECT countIf(a.f = b.f), countIf(a.t = b.t) FROM probes AS a JOIN probes AS b ON a.id = b.id;
SELECT count() FROM probes AS a JOIN probes AS b ON a.id = b.id WHERE a.f = b.f;
SELECT count() FROM probes AS a JOIN probes AS b ON a.id = b.id WHERE a.t = b.t;
-- expect:
-- 1	1
-- 1
-- 1

-- case flag_in_capitals: 'TRUE' switches a setting on
CREATE TABLE plain (id UInt32) ENGINE = MergeTree ORDER BY id;
INSERT INTO plain SETTINGS async_insert = 'TRUE' VALUES (1);
CREATE TABLE aging (id UInt32) ENGINE = MergeTree ORDER BY id SETTINGS ttl_only_drop_parts = 'TRUE';
SELECT (SELECT count() FROM plain), (SELECT count() FROM aging);
-- expect:
-- 1	0

-- case subquery_array_repeated_hour: a time inside an array from a scalar subquery keeps its instant when the clocks go back
CREATE TABLE alarms (id UInt8, at DateTime('Europe/Paris')) ENGINE = MergeTree ORDER BY id;
CREATE TABLE cancelled (at DateTime('Europe/Paris')) ENGINE = MergeTree ORDER BY at;
INSERT INTO alarms VALUES (1, 1761438600), (2, 1761442200);
INSERT INTO cancelled VALUES (1761442200);
SELECT id FROM alarms WHERE has((SELECT groupArray(at) FROM cancelled), at);
ALTER TABLE alarms DELETE WHERE has((SELECT groupArray(at) FROM cancelled), at) SETTINGS mutations_sync = 1;
SELECT id FROM alarms;
-- expect:
-- 2
-- 1

-- case random_alias_twice: an alias of rand() has one value in WHERE and in the result
SELECT countIf(side = 0) FROM (SELECT rand() % 2 AS side FROM numbers(1000) WHERE side = 1);
-- expect:
-- 0

-- case in_nested_members: a member that the left type does not hold equals nothing, at any depth and in a large set
SELECT map(toUInt8(44), 1) IN (map(300, 1), map(1, 1)), [(toUInt8(44), 'a')] IN ([(300, 'a')], [(1, 'a')]), [toUInt8(44)] IN ('[300]', '[1]');
SELECT (toUInt8(44), 0) IN (SELECT 300, number FROM numbers(5000)), (toUInt8(44), 0) NOT IN (SELECT 300, number FROM numbers(5000));
SELECT toFloat32(0.1) IN (0.1), toFloat32(16777216) IN (16777217), toFloat32(0.5) IN (0.5);
SELECT toDateTime(0) IN (-1), toDate('2149-06-06') IN (99999999999), toDate('2025-05-06') IN (20214), toIPv4('0.0.0.1') IN (4294967297);
SELECT ((1, NULL), 1) IN (((1, NULL), 1), ((2, 2), 2));
-- expect:
-- 0	0	0
-- 0	1
-- 0	0	1
-- 0	0	1	0
-- 0

-- case delete_dates_in_times: a time of day from a subquery is no date, also in the stored text of a mutation
CREATE TABLE days (d Date) ENGINE = MergeTree ORDER BY d;
INSERT INTO days VALUES ('2025-05-06'), ('2025-05-07');
SELECT d FROM days GROUP BY d HAVING max(d) IN (SELECT arrayJoin([toDateTime('2025-05-06 10:00:00'), toDateTime('2025-05-07 00:00:00')]));
ALTER TABLE days DELETE WHERE d IN (SELECT arrayJoin([toDateTime('2025-05-06 10:00:00'), toDateTime('2025-05-07 00:00:00')])) SETTINGS mutations_sync = 1;
SELECT d FROM days;
-- expect:
-- 2025-05-07
-- 2025-05-06

-- case text_beyond_the_column: a text that is compared with a date, a time or a decimal is neither clamped nor cut
CREATE TABLE edges (d Date, t DateTime, n Decimal(9, 1)) ENGINE = MergeTree ORDER BY (t, d);
INSERT INTO edges VALUES ('1970-01-01', 0, 1.5), ('2149-06-06', 4294967295, 2);
SELECT countIf(d = '1960-01-01'), countIf(d > '1960-01-01'), countIf(d < '9999-12-31'), countIf(d IN ('2200-01-01')), countIf(has([d], '1960-01-01')) FROM edges;
SELECT count() FROM edges WHERE t > '1960-01-01 00:00:00' AND t < '9999-12-31 00:00:00';
SELECT count() FROM edges WHERE t > '1969-12-31T23:59:59.5' AND t < '1970-01-01 00:00:00.5';
SELECT countIf(n = '1.55'), countIf(n < '1.55'), countIf(n IN ('1.55')), countIf(n = '1.50') FROM edges;
-- expect:
-- 0	2	2	0	0
-- 2
-- 1
-- 0	1	0	1

-- case key_of_a_map_wraps: a key that the map's type does not hold finds nothing
SELECT map(toUInt8(44), 'a')[300], map(toUInt8(255), 'a')[-1], map(toUInt8(44), 'a')[44], has([true], 2), [true] = [2];
SELECT map(toDate('2025-05-06'), 1)['2025-05-06'], map(CAST('a' AS Enum8('a' = 1)), 5)['a'], map(CAST('a' AS Enum8('a' = 1)), 5)[1], map(toFixedString('a', 2), 3)['a'];
-- expect:
-- 		a	0	0
-- 1	5	5	3

-- case stores_refuse_what_does_not_fit: INSERT, UPDATE and MODIFY COLUMN refuse a value outside the column, and change nothing
CREATE TABLE kept (id UInt8, d Date, t DateTime, n UInt8, wide Date32, e Enum8('a' = 1, 'b' = 2)) ENGINE = MergeTree ORDER BY id;
INSERT INTO kept VALUES (1, '2020-01-01', 5, 5, '1960-01-01', 'a');
INSERT INTO kept (d) SELECT toDate32('1960-01-01');
INSERT INTO kept (t) SELECT toDateTime64('2200-01-01 00:00:00', 3);
INSERT INTO kept (t) SELECT -1;
INSERT INTO kept (n) SELECT 300.5;
INSERT INTO kept (n) VALUES ('300');
INSERT INTO kept (e) SELECT 257;
INSERT INTO kept (e) SELECT 3;
ALTER TABLE kept MODIFY COLUMN wide Date;
ALTER TABLE kept UPDATE d = toDate32('1960-01-01') WHERE 1;
INSERT INTO kept (id, wide, e) SELECT 2, toDate32('2021-01-01'), CAST('b' AS Enum8('b' = 1, 'a' = 2));
ALTER TABLE kept UPDATE d = wide WHERE id = 2 SETTINGS mutations_sync = 1;
SELECT id, d, wide, e FROM kept ORDER BY id;
-- expect:
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 70
-- error 691
-- error 321
-- error 321
-- 1	2020-01-01	1960-01-01	a
-- 2	2021-01-01	2021-01-01	b

-- case float_into_decimal: a stored float is the decimal that it prints as
CREATE TABLE prices (p Decimal(9, 2), f Float64) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO prices SELECT 19.99, 0.29;
ALTER TABLE prices MODIFY COLUMN f Decimal(9, 2) SETTINGS mutations_sync = 1;
SELECT p, f, toDateTime64(1.005, 3), toDateTime64(1741000000.123, 9) FROM prices;
-- expect:
-- 19.99	0.29	1970-01-01 00:00:01.005	2025-03-03 11:06:40.123000000

-- case constants_read_back: a scalar subquery gives its value, also one whose text the parser would clamp or refuse
SELECT (SELECT [toDate32('1900-01-01') - 400])[1] = toDate32('1900-01-01') - 400, (SELECT toDate32('2299-12-31') + 400) = toDate32('2299-12-31') + 400;
SELECT (SELECT map('k', CAST(12345 AS Decimal(3, 1)))), (SELECT (CAST('999:00:00' AS Time) + 7200, 1)).1 = CAST('999:00:00' AS Time) + 7200;
SELECT toUInt32((SELECT map('k', (1, toDateTime(1761442200, 'Europe/Paris'))))['k'].2), (SELECT [NULL]), (SELECT []), (SELECT (1, NULL));
SET session_timezone = 'Europe/Paris';
SELECT toUInt32((SELECT [toDateTime(1761442200)])[1]);
-- expect:
-- 1	1
-- {'k':12345}	1
-- 1761442200	[NULL]	[]	(1,NULL)
-- 1761442200

-- case times_do_not_wrap: arithmetic beyond a DateTime64 is refused; spans and intervals keep their length
SELECT toDateTime64('2262-01-01', 9) + INTERVAL 10 YEAR;
SELECT addNanoseconds(toDateTime64('2290-01-01', 3), 1);
SELECT toDateTime64(toDate32('2299-01-01'), 9), toDateTime64(-1e11, 9), toDateTime64('1677-09-21 00:12:43.145224192', 9);
SELECT CAST(toTime64('-00:00:01.55', 3) AS Time64(1)), CAST(1e10 AS Time64(3)), toTime64('00:00:01', 3) = CAST('00:00:01' AS Time), toIntervalHour(toIntervalDay(1));
-- expect:
-- error 407
-- error 407
-- 2262-04-11 23:47:16.000000000	1677-09-21 00:12:44.000000000	1677-09-21 00:12:43.145224192
-- -00:00:01.5	999:59:59.000	1	24

-- case starts_and_zones: starts of intervals below a second and at 1970, and the zone argument of a sum
SELECT toStartOfInterval(toDateTime64('2020-01-01 00:00:01.234', 3), INTERVAL 100 MILLISECOND), dateTrunc('nanosecond', toDateTime64('2020-01-01 00:00:01.234', 3), 'Asia/Tokyo');
SELECT dateTrunc('millisecond', toDateTime(0));
SELECT toStartOfInterval(toDateTime(0, 'Asia/Kolkata'), INTERVAL 7 MINUTE), dateTrunc('hour', toDateTime(0, 'Asia/Kathmandu')), toUInt32(toStartOfInterval(toDateTime(0, 'America/New_York'), INTERVAL 3 DAY));
SELECT addDays(toDateTime('2025-03-29 12:00:00', 'UTC'), 1, 'Europe/Berlin');
-- expect:
-- 2020-01-01 00:00:01.200	2020-01-01 09:00:01.234000000
-- error 43
-- 1970-01-01 05:30:00	1970-01-01 05:30:00	0
-- 2025-03-30 13:00:00

-- case array_functions_at_their_edges: NULL as an offset, steps of 64 bits, and containers in columns
SELECT arraySlice([1, 2, 3], NULL, 2), range(0, 18446744073709551615, 9223372036854775807), range(9223372036854775805, 9223372036854775807), range(5, 0, -2);
SELECT [number] || [-1.5 > 0] || [], (number, 'a') || (1, NULL), concat([1], 'a') FROM numbers(2);
-- expect:
-- [1,2]	[0,9223372036854775807,18446744073709551614]	[9223372036854775805,9223372036854775806]	[5,3,1]
-- [0,0]	(0,'a',1,NULL)	[1]a
-- [1,0]	(1,'a',1,NULL)	[1]a

-- case missing_inside_arrays: NULL and NaN inside arrays and keys of a table follow NULLS FIRST and LAST, and lose in min and max
CREATE TABLE lists (x Array(Nullable(Float64))) ENGINE = MergeTree ORDER BY x SETTINGS allow_nullable_key = 1;
INSERT INTO lists VALUES ([NULL]), ([1]), ([2, NULL]), ([2]), ([2, 1]), ([nan]);
SELECT groupArray(x) FROM (SELECT x FROM lists ORDER BY x DESC);
SELECT groupArray(x) FROM (SELECT x FROM lists ORDER BY x NULLS FIRST);
SELECT x FROM lists ORDER BY x DESC LIMIT 1;
SELECT min(x), max(x) FROM lists;
SELECT arrayMax([(NULL, 1), (1, 2)]), greatest((nan, 1), (1, 2)), arrayReverseSort([[NULL], [1]]);
CREATE TABLE pairs (p Tuple(Float64, UInt8)) ENGINE = MergeTree PARTITION BY p.2 ORDER BY p;
INSERT INTO pairs VALUES ((nan, 1)), ((2, 1)), ((1, 1));
SELECT max(p), min(p) FROM pairs;
-- expect:
-- [[2,1],[2,NULL],[2],[1],[nan],[NULL]]
-- [[NULL],[nan],[1],[2],[2,NULL],[2,1]]
-- [2,1]
-- [1]	[2,1]
-- (1,2)	(1,2)	[[1],[NULL]]
-- (2,1)	(1,1)

-- case where_of_a_comma_join: an equality in WHERE holds for 0 and -0, and not for NaN; NULL in a tuple is no key
CREATE TABLE l (f Float64, t Tuple(Nullable(Int8), Int8)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO l VALUES (0, (NULL, 1)), (-0., (1, 1)), (nan, (2, 1));
SELECT count() FROM l AS a, l AS b WHERE a.f = b.f;
SELECT count() FROM l AS a, l AS b WHERE (a.f, 1) = (b.f, 1);
SELECT count() FROM l AS a, l AS b WHERE [a.f] = [b.f];
SELECT count() FROM l AS a JOIN l AS b ON a.t = b.t;
-- expect:
-- 4
-- 4
-- 5
-- 2

-- case random_alias_in_every_clause: equal calls of a random function have one value for a row
CREATE TABLE dice (n UInt32) ENGINE = MergeTree ORDER BY n;
INSERT INTO dice SELECT number FROM numbers(1000);
SELECT countIf(side = 0) FROM (SELECT rand() % 2 AS side FROM dice PREWHERE side = 1);
SELECT rand() % 2 AS side, count() > 0 FROM dice WHERE side = 1 GROUP BY side;
SELECT min(rand() % 2), rand() >= 0 FROM dice WHERE rand() % 2 = 1;
SELECT rand() % 2 AS side, min(side) = max(side) FROM dice GROUP BY side ORDER BY side;
SELECT countIf(side = 0) FROM (SELECT n, rand() % 2 AS side FROM dice GROUP BY n HAVING side = 1);
SELECT countIf(side = 0) FROM (SELECT rand64() % 2 AS side, row_number() OVER (ORDER BY n) AS r FROM dice QUALIFY side = 1);
SELECT countIf(side != least) FROM (SELECT rand() % 2 AS side, min(side) OVER (PARTITION BY side) AS least FROM dice);
SELECT countIf(side = 0) FROM (SELECT rand() % 2 AS side FROM dice AS a JOIN dice AS b ON a.n = b.n WHERE side = 1);
SELECT countIf(NOT startsWith(u, 'a')) FROM (SELECT toString(generateUUIDv4()) AS u FROM dice WHERE u LIKE 'a%' ORDER BY n LIMIT 20);
SELECT countIf(side != other) FROM (SELECT rand() % 2 AS side, if(n % 2 = 0, side, toUInt8(intDiv(side, 1))) AS other FROM dice);
CREATE VIEW thrown AS SELECT rand() % 2 AS side FROM dice;
SELECT countIf(side = 0) FROM thrown WHERE side = 1;
SELECT count() FROM (SELECT rand() % 2 AS side FROM dice WHERE n = 5 AND side < 2 SETTINGS force_primary_key = 1);
-- expect:
-- 0
-- 1	1
-- 1	1
-- 0	1
-- 1	1
-- 0
-- 0
-- 0
-- 0
-- 0
-- 0
-- 0
-- 1

-- case sample_factor_of_each_table: each table of a join has its own _sample_factor
CREATE TABLE hits (id UInt32) ENGINE = MergeTree ORDER BY intHash32(id) SAMPLE BY intHash32(id);
INSERT INTO hits SELECT number FROM numbers(400);
SELECT DISTINCT a._sample_factor, b._sample_factor FROM hits AS a SAMPLE 0.5 JOIN hits AS b SAMPLE 0.25 ON a.id = b.id;
SELECT DISTINCT _sample_factor, h._sample_factor FROM hits AS h SAMPLE 0.5 WHERE h._sample_factor = 2;
-- expect:
-- 2	4
-- 2	2

-- case element_indexes: indexes on elements serve IN, tokens and constant arrays, and lose no row under NOT or for a default value
CREATE TABLE logs (id UInt8, m Map(String, UInt8), tags Array(String), INDEX k mapKeys(m) TYPE tokenbf_v1(256, 2, 0) GRANULARITY 1, INDEX v mapValues(m) TYPE bloom_filter GRANULARITY 1, INDEX t tags TYPE bloom_filter GRANULARITY 1) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 1;
INSERT INTO logs VALUES (1, {'a': 1}, ['x']), (2, {'b': 2}, ['y', 'z']), (3, {}, []);
SELECT id FROM logs WHERE m['b'] IN (2, 300) SETTINGS force_data_skipping_indices = 'k,v';
SELECT id FROM logs WHERE mapContainsValue(m, 1) SETTINGS force_data_skipping_indices = 'v';
SELECT id FROM logs WHERE hasAny(splitByChar(',', 'z,w'), tags) SETTINGS force_data_skipping_indices = 't';
SELECT countIf(1) FROM logs WHERE m['b'] IN (0, 7);
SELECT countIf(1) FROM logs WHERE NOT hasAny(tags, ['x']) AND NOT mapContains(m, 'a') AND m['a'] != 1;
SELECT countIf(1) FROM logs WHERE hasAll(tags, []);
SELECT countIf(1) FROM logs WHERE tags[2] = '';
-- expect:
-- 2
-- 1
-- 2
-- 2
-- 2
-- 3
-- 2

-- case codecs_of_elements: a codec gets its width only if all elements have the same
CREATE TABLE coded (a Tuple(UInt32, Int32) CODEC(Delta, LZ4), b Map(UInt8, UInt64) CODEC(Delta, ZSTD)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO coded VALUES ((1, 2), {3: 4});
SELECT compression_codec FROM system.columns WHERE database = currentDatabase() AND table = 'coded';
SELECT * FROM coded;
-- expect:
-- CODEC(Delta(4), LZ4)
-- CODEC(Delta, ZSTD)
-- (1,2)	{3:4}

-- case quoted_flag: a quoted '0' is off and a quoted '1' is on
CREATE TABLE lean (id UInt32, v UInt32) ENGINE = MergeTree ORDER BY id SETTINGS add_minmax_index_for_numeric_columns = '0';
SELECT count() FROM system.data_skipping_indices WHERE database = currentDatabase();
CREATE TABLE odd (id LowCardinality(UInt8)) ENGINE = MergeTree ORDER BY id SETTINGS allow_suspicious_low_cardinality_types = '0';
INSERT INTO lean VALUES (1, 1);
ALTER TABLE lean DETACH PARTITION tuple();
ALTER TABLE lean DROP DETACHED PARTITION tuple() SETTINGS allow_drop_detached = '1';
SELECT count() FROM system.detached_parts WHERE database = currentDatabase();
-- expect:
-- 0
-- error 455
-- 0

-- case whole_decimal_to_integer: a Decimal without a fraction that does not fit once wrapped round
SELECT toInt8(toDecimal64(-128, 0)), toUInt8(toDecimal32(255, 0));
SELECT toUInt8(materialize(toDecimal64(-1, 0)));
SELECT toInt8(toDecimal64(999, 0));
-- expect:
-- -128	255
-- error 407
-- error 407

-- case enum_from_its_number_as_text: a text that is no name may be the number of an element
SELECT CAST('1' AS Enum8('a' = 1)), CAST(materialize('1') AS Enum8('a' = 1, '1' = 2)), CAST('-1' AS Enum16('a' = -1)), CAST('+01' AS Enum8('a' = 1));
SELECT CAST(toFixedString('1', 1) AS Enum8('a' = 1)), CAST('1' AS Nullable(Enum8('a' = 1))), CAST(['1'] AS Array(Enum8('a' = 1))), CAST('[''1'']' AS Array(Enum8('a' = 1)));
SELECT CAST('2' AS Enum8('a' = 1));
SELECT CAST(' 1' AS Enum8('a' = 1));
SELECT CAST('257' AS Enum8('a' = 1));
SELECT CAST('' AS Enum8('a' = 0));
CREATE TABLE t (e Enum8('b' = 1, 'a' = 2)) ENGINE = MergeTree ORDER BY e SETTINGS index_granularity = 1;
INSERT INTO t SELECT toString(number % 2 + 1) FROM numbers(5);
SELECT countIf(e = '1'), countIf(e > '1'), countIf(e IN ('2')), countIf(e = '3') FROM t;
SELECT count() FROM t WHERE e = '1';
SELECT count() FROM t WHERE e NOT IN ('1');
-- expect:
-- a	1	a	a
-- a	a	['a']	['a']
-- error 691
-- error 691
-- error 691
-- error 691
-- 3	2	2	0
-- 3
-- 2

-- case count_of_a_nullable_simple_aggregate: NULL is not counted behind the type's alias
CREATE TABLE t (id UInt8, v SimpleAggregateFunction(anyLast, Nullable(Int32)), s SimpleAggregateFunction(anyLast, Nullable(String)), INDEX i v TYPE minmax GRANULARITY 1, PROJECTION p (SELECT id, count() GROUP BY id)) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 2;
INSERT INTO t VALUES (1, NULL, NULL), (2, 0, ''), (3, 5, 'a');
SELECT count(v), count(s) FROM t;
SELECT id, count(v) FROM t GROUP BY id ORDER BY id;
SELECT count(v) FROM (SELECT v FROM t UNION ALL SELECT v FROM t);
SELECT id, count(v) OVER (ORDER BY id) FROM t ORDER BY id;
SELECT countIf(v IS NULL), countIf(NOT (v > 1)) FROM t WHERE NOT (v > 1) OR v IS NULL;
SELECT v, count() FROM t GROUP BY v WITH ROLLUP ORDER BY ALL SETTINGS group_by_use_nulls = 1;
-- expect:
-- 2	2
-- 1	0
-- 2	1
-- 3	1
-- 4
-- 1	0
-- 2	1
-- 3	2
-- 1	1
-- 0	1
-- 5	1
-- \N	1
-- \N	3

-- case enum_in_a_query_of_texts: the rows of a query give names only, unlike a list
CREATE TABLE t (e Enum8('b' = 1, 'a' = 2)) ENGINE = MergeTree ORDER BY e;
INSERT INTO t VALUES ('a'), ('b'), ('b');
SELECT countIf(e IN (SELECT '1')), countIf(e NOT IN (SELECT '1')), countIf(e IN (SELECT arrayJoin(['1', 'a']))), countIf(e IN (SELECT 1)), countIf(toString(toInt8(e)) IN (SELECT '1')) FROM t;
SELECT countIf((e, 1) IN (SELECT '1', 1)), countIf((e, 1) IN (SELECT ('b', 1))), countIf([e] IN (SELECT ['1'])), countIf([e] IN (SELECT ['a'])), countIf(e IN (SELECT toNullable('1'))) FROM t;
SELECT countIf(e IN (SELECT toString(number) FROM numbers(9000))) FROM t;
SELECT min(e) IN (SELECT '1'), min(e) IN (SELECT 'b') FROM t;
ALTER TABLE t DELETE WHERE e IN (SELECT arrayJoin(['1', 'a'])) SETTINGS mutations_sync = 1;
SELECT groupArray(e) FROM t;
-- expect:
-- 0	3	1	2	2
-- 0	2	0	1	0
-- 0
-- 0	1
-- ['b','b']

-- case subcolumn_as_key_of_subtotals: an aggregate function sees the rows' values of the key
CREATE TABLE t (id UInt32, c Tuple(a Int64, b String), o JSON(a UInt32), n Nullable(Int8)) ENGINE = MergeTree ORDER BY id;
INSERT INTO t VALUES (1, (5, 'x'), '{"a":3}', NULL), (2, (7, 'x'), '{"a":4}', 1);
SELECT c.a AS k, sum(c.a + 1) FROM t GROUP BY k WITH ROLLUP ORDER BY ALL;
SELECT o.a, c.b, sum(o.a), max(c.b), grouping(c.b) FROM t GROUP BY o.a, c.b WITH CUBE ORDER BY ALL;
SELECT n.null, sum(n.null) FROM t GROUP BY GROUPING SETS ((n.null), ()) ORDER BY ALL;
-- expect:
-- 0	14
-- 5	6
-- 7	8
-- 0		7	x	1
-- 0	x	7	x	0
-- 3		3	x	1
-- 3	x	3	x	0
-- 4		4	x	1
-- 4	x	4	x	0
-- 0	0
-- 0	1
-- 1	1

-- case enum_with_digits_as_names: a number of JSON is an element's value, and a string is its name
SELECT toInt8(e), a FROM format(JSONEachRow, $$e Enum8('5' = 6, '6' = 5), a Array(Enum8('5' = 6, '6' = 5))$$, '{"e": 5, "a": [5]} {"e": "5", "a": ["5"]}');
SELECT * FROM format(JSONEachRow, $$e Enum8('200' = 1, '404' = 2)$$, '{"e": 404}');
SELECT * FROM format(JSONEachRow, $$e Enum8('1' = 0, '2' = 1)$$, '{"e": 2}');
-- expect:
-- 5	['6']
-- 6	['5']
-- 404
-- error 691

-- case reverse_and_repeat: reverse takes an array, and a count above 2^63 is not negative
SELECT reverse([1, 2]);
SELECT repeat('a', 18000000000000000000);
-- expect:
-- [2,1]
-- error 131
