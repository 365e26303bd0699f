-- Documents keep their values when they change their type, and an insert computes with its own settings.

-- case materialized_json_ignores_settings: a MATERIALIZED JSON is read with the insert's settings
CREATE TABLE inbox (line String, doc JSON MATERIALIZED line) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO inbox SETTINGS input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0 VALUES ('{"sent": "2024-01-01T10:00:00+02:00"}');
SELECT doc.sent FROM inbox;
-- expect:
-- 2024-01-01T10:00:00+02:00

-- case json_copy_moves_repeated_hour: a time in the repeated hour of autumn keeps its moment in another JSON type
CREATE TABLE raw (doc JSON) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE typed (doc JSON(kind String)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO raw VALUES ('{"at": "2024-10-27T01:30:00Z", "kind": "login"}');
INSERT INTO typed SELECT doc FROM raw SETTINGS session_timezone = 'Europe/Berlin';
SELECT doc.at FROM typed;
-- expect:
-- 2024-10-27 01:30:00

-- case json_hint_changes_other_paths: a new type hint leaves the other paths alone
CREATE TABLE probes (doc JSON) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO probes VALUES ('{"unit": "kg", "load": 2.0}'), ('{"unit": "kg", "load": 0.5}');
SELECT sum(doc.load.:Float64) FROM probes;
ALTER TABLE probes MODIFY COLUMN doc JSON(unit String);
SELECT sum(doc.load.:Float64) FROM probes;
-- expect:
-- 2.5
-- 2.5

-- case insert_settings_on_every_route: defaults and conversions have the insert's settings, wherever its rows go
CREATE TABLE inbox (id UInt8, line String, doc JSON MATERIALIZED line, other JSON DEFAULT line) ENGINE = MergeTree ORDER BY id;
CREATE TABLE front (id UInt8, line String) ENGINE = Buffer('', inbox, 1, 1, 1, 1, 1, 1, 1);
CREATE TABLE texts (id UInt8, line String, other String) ENGINE = Buffer('', inbox, 1, 1, 1, 1, 1, 1, 1);
CREATE TABLE feed (id UInt8, line String) ENGINE = Null;
CREATE MATERIALIZED VIEW pump TO inbox AS SELECT id, line FROM feed;
SET input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0;
INSERT INTO inbox (id, line) SELECT 1, '{"d": "2024-01-01"}';
INSERT INTO inbox (id, line) SETTINGS async_insert = 1, async_insert_busy_timeout_max_ms = 1 VALUES (2, '{"d": "2024-01-01"}');
INSERT INTO front VALUES (3, '{"d": "2024-01-01"}');
INSERT INTO texts VALUES (4, '{"d": "2024-01-01"}', '{"d": "2024-01-01"}');
INSERT INTO feed VALUES (5, '{"d": "2024-01-01"}');
INSERT INTO inbox (id, line) SETTINGS input_format_try_infer_dates = 1 VALUES (6, '{"d": "2024-01-01"}');
SELECT id, dynamicType(doc.d), dynamicType(other.d) FROM inbox ORDER BY id;
-- expect:
-- 1	String	String
-- 2	String	String
-- 3	String	String
-- 4	String	String
-- 5	String	String
-- 6	Date	Date

-- case insert_zone_in_defaults: as in 26.7, the insert's zone reads texts, and columns and keys stay in UTC
CREATE TABLE z (ts DateTime, s String, h UInt8 MATERIALIZED toHour(ts), q DateTime DEFAULT s, j JSON MATERIALIZED concat('{"t":"', s, '"}')) ENGINE = MergeTree PARTITION BY toYYYYMMDD(q) ORDER BY toHour(q);
INSERT INTO z (ts, s) SETTINGS session_timezone = 'Asia/Tokyo' VALUES (0, '1970-01-02 00:00:00');
SELECT h, q, j, _partition_id FROM z WHERE toHour(q) = 15;
-- expect:
-- 0	1970-01-01 15:00:00	{"t":"1970-01-01 15:00:00"}	19700101

-- case defaults_keep_their_types: cast_keep_nullable changes the casts in a default, and not the column's type
CREATE TABLE k (n Nullable(UInt8), plain UInt16 DEFAULT n, missing UInt8 MATERIALIZED isNull(CAST(nullIf(n, 1), 'UInt16'))) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO k (n) SETTINGS cast_keep_nullable = 1 VALUES (1);
SELECT plain, missing FROM k;
-- expect:
-- 1	1

-- case missing_column_ignores_reader: a column that a part lacks has the values that a merge will store
CREATE TABLE late (line String) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO late VALUES ('{"d": "2024-01-01"}');
ALTER TABLE late ADD COLUMN doc JSON DEFAULT line;
SELECT dynamicType(doc.d) FROM late SETTINGS input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0;
-- expect:
-- Date

-- case documents_keep_types_on_every_route: CAST, UNION, a part that is not converted yet, and one that is
CREATE TABLE p (doc JSON) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO p SETTINGS input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0 VALUES ('{"u": "kg", "f": 2.0, "big": 1e20, "s": "2024-01-01", "a": [1.0], "o": [{"f": 3.0}]}');
SELECT JSONAllPathsWithTypes(CAST(doc, 'JSON(u String, max_dynamic_paths = 8)') AS j), dynamicType(j.o[][1].f) FROM p;
SELECT DISTINCT dynamicType(j.f), dynamicType(j.s) FROM (SELECT doc AS j FROM p UNION ALL SELECT CAST(doc, 'JSON(u String)') FROM p);
SYSTEM STOP MERGES p;
ALTER TABLE p MODIFY COLUMN doc JSON(u String) SETTINGS alter_sync = 0, mutations_sync = 0;
SELECT doc.f.:Float64, doc.big.:Float64, doc.s.:String FROM p;
SYSTEM START MERGES p;
ALTER TABLE p MODIFY COLUMN doc JSON(big Float32, f Nullable(Float64));
SELECT doc.f, doc.big, doc.s.:String, doc.u.:String FROM p;
-- expect:
-- {'a':'Array(Nullable(Float64))','big':'Float64','f':'Float64','o':'Array(JSON(max_dynamic_types=16, max_dynamic_paths=2))','s':'String','u':'String'}	Float64
-- Float64	String
-- 2	100000000000000000000	2024-01-01
-- 2	100000000000000000000	2024-01-01	kg

-- case dropped_hints_keep_values: strings and floats stay so, and other values get the types of an insert
SELECT JSONAllPathsWithTypes(CAST(CAST('{"s": "2024-01-01", "f": 2, "i": 3, "m": {"k": 1}, "t": {"x": "2024-01-01"}, "a": [1]}', 'JSON(s String, f Float32, i UInt8, m Map(String, Float64), t Tuple(x String), a Array(Float64), n Nullable(Int8))'), 'JSON'));
-- expect:
-- {'a':'Array(Nullable(Float64))','f':'Float64','i':'Int64','m.k':'Float64','s':'String','t.x':'String'}

-- case hints_over_objects: a hint takes the paths below it, and SKIP drops them
WITH CAST('{"a": {"x": 2.0, "y": 1}, "b": {"c": 1}, "d": {"e": 1}, "z": {"w": 5}}', 'JSON') AS j
SELECT CAST(j, 'JSON(a JSON, b Map(String, UInt8), d String, SKIP z)') AS k, dynamicType(k.a.x), CAST(k, 'JSON(b.c String, SKIP REGEXP \'^a$\')');
-- expect:
-- {"a":{"x":2,"y":1},"b":{"c":1},"d":"{\\"e\\":1}"}	Float64	{"b":{"c":"1"},"d":"{\\"e\\":1}"}

-- case times_keep_their_moments: a hint that comes or goes, and a tuple or a map
SET session_timezone = 'Europe/Berlin';
WITH toDateTime(1729992600) AS t, CAST('{"at": "2024-10-27T01:30:00Z"}', 'JSON') AS j
SELECT toUnixTimestamp(CAST(j, 'JSON(at DateTime64(3))').at), toUnixTimestamp(CAST(CAST(j, 'JSON(at DateTime(\'Asia/Tokyo\'))'), 'JSON').at::DateTime), toUnixTimestamp(CAST(map('at', t), 'JSON').at::DateTime), toUnixTimestamp(CAST(CAST(tuple([t]), 'Tuple(at Array(DateTime))'), 'JSON(at Array(DateTime))').at[1]);
-- expect:
-- 1729992600	1729992600	1729992600	1729992600
