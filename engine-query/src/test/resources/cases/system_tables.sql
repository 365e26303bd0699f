-- case parts_columns_ttl: parts_columns shows the TTL times of a column
CREATE TABLE t (at DateTime, v UInt8 TTL at + INTERVAL 2 DAY) ENGINE = MergeTree ORDER BY at;
INSERT INTO t VALUES ('2077-07-07 00:00:00', 5);
SELECT column_ttl_min, column_ttl_max FROM system.parts_columns WHERE database = currentDatabase() AND table = 't' AND column = 'v';
-- expect:
-- 2077-07-09 00:00:00	2077-07-09 00:00:00

-- case index_sizes: data_skipping_indices shows the sizes of an index
CREATE TABLE t (k UInt8, v UInt8, INDEX i v TYPE minmax) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 2);
SELECT data_compressed_bytes > 0, data_uncompressed_bytes, marks_bytes > 0 FROM system.data_skipping_indices WHERE database = currentDatabase();
-- expect:
-- 1	2	1

-- case parts_times_of_datetime64: min_time and max_time also come from a DateTime64
CREATE TABLE t (at DateTime64(6)) ENGINE = MergeTree PARTITION BY toYear(at) ORDER BY at;
INSERT INTO t VALUES ('2033-03-04 05:06:07.5');
SELECT min_time, max_time FROM system.parts WHERE database = currentDatabase() AND table = 't';
-- expect:
-- 2033-03-04 05:06:07	2033-03-04 05:06:07

-- case substreams_not_hashed: substreams shows the names of streams, not of their files
CREATE TABLE t (a_rather_long_name UInt8) ENGINE = MergeTree ORDER BY tuple() SETTINGS min_bytes_for_wide_part = 0, max_file_name_length = 9;
INSERT INTO t VALUES (2);
SELECT substreams FROM system.parts_columns WHERE database = currentDatabase() AND table = 't';
-- expect:
-- ['a_rather_long_name']

-- case merge_event: system.events counts merges
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (2);
OPTIMIZE TABLE t FINAL;
SELECT count() FROM system.events WHERE event = 'Merge';
-- expect:
-- 1

-- case show_full_columns_order: SHOW FULL COLUMNS has extra before collation
CREATE TABLE t (k UInt8 COMMENT 'key') ENGINE = MergeTree ORDER BY k;
SHOW FULL COLUMNS FROM t FORMAT TSVWithNames;
-- expect:
-- field	type	null	key	default	extra	collation	comment	privileges
-- k	UInt8	NO	PRI SOR	\N		\N	key	

-- case packed_index_sizes: the sizes of an index in the packed file, and the streams of a Compact part
CREATE TABLE t (k UInt8, s String, INDEX i s TYPE set(3)) ENGINE = MergeTree ORDER BY k SETTINGS packed_skip_index_max_bytes = 10000;
INSERT INTO t VALUES (1, 'a'), (2, 'a');
SELECT data_compressed_bytes, data_uncompressed_bytes, marks_bytes FROM system.data_skipping_indices WHERE database = currentDatabase();
SELECT secondary_indices_compressed_bytes, secondary_indices_marks_bytes FROM system.parts WHERE database = currentDatabase();
SELECT substreams, filenames FROM system.parts_columns WHERE database = currentDatabase() AND column = 'k';
-- expect:
-- 36	10	50
-- 36	50
-- ['k']	['']

-- case show_and_exists: SHOW FULL TABLES has the engine, a LowCardinality column can be NULL, and system tables exist
CREATE TABLE t (s LowCardinality(Nullable(String))) ENGINE = MergeTree ORDER BY tuple();
SHOW FULL TABLES LIKE 't';
SHOW COLUMNS FROM t;
EXISTS TABLE system.parts;
EXISTS TABLE system.nothing;
EXISTS DATABASE system;
-- expect:
-- t	MergeTree
-- s	LowCardinality(Nullable(String))	YES		\N	
-- 1
-- 0
-- 1

-- case large_scalar_subquery: an array of many strings from a subquery is read in linear time
SELECT length((SELECT groupArray(toString(number)) FROM numbers(500000)));
-- expect:
-- 500000

-- case columns_with_values: these columns had the defaults of their types
CREATE TABLE src (id UInt64, pair Tuple(rare UInt64, n Nullable(UInt8))) ENGINE = MergeTree ORDER BY id SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO src SELECT number, (0, 1) FROM numbers(100);
SELECT subcolumns.names, subcolumns.types, subcolumns.serializations, subcolumns.data_uncompressed_bytes[3] FROM system.parts_columns WHERE table = 'src' AND column = 'pair';
SELECT id FROM src WHERE id = 5;
ALTER TABLE src FREEZE;
SELECT is_frozen, primary_key_bytes_in_memory > 0, remove_time > 0 FROM system.parts WHERE table = 'src';
OPTIMIZE TABLE src FINAL;
SELECT active, is_frozen, remove_time > 0 FROM system.parts WHERE table = 'src' ORDER BY name;
CREATE DICTIONARY ids (id UInt64) PRIMARY KEY id SOURCE(CLICKHOUSE(TABLE 'src')) LAYOUT(HASHED()) LIFETIME(0);
CREATE TABLE uses (n UInt64, known UInt8 DEFAULT dictHas('ids', n)) ENGINE = MergeTree ORDER BY n;
SELECT name, loading_dependencies_table, loading_dependent_table FROM system.tables WHERE database = currentDatabase() ORDER BY name;
SELECT name, supports_append, supports_random_access FROM system.formats WHERE name IN ('CSV', 'Parquet') ORDER BY name;
SELECT DISTINCT hostname = hostName() FROM system.part_log;
CREATE USER ann;
CREATE VIEW own DEFINER = ann AS SELECT 1;
SET standard_sql = 1;
CREATE TABLE keyed (a INTEGER PRIMARY KEY);
SELECT definer || unique_key FROM system.tables WHERE name IN ('own', 'keyed') ORDER BY name;
-- expect:
-- ['rare','n','n.null']	['UInt64','Nullable(UInt8)','UInt8']	['Sparse','Default','Default']	100
-- 5
-- 1	1	0
-- 0	1	1
-- 1	0	0
-- ids	['src']	['uses']
-- src	[]	['ids']
-- uses	['ids']	[]
-- CSV	1	0
-- Parquet	0	1
-- 1
-- a
-- ann
