-- case lossy_types_are_refused: MODIFY COLUMN changes no stored value
CREATE OR REPLACE TABLE t (v Int64) ORDER BY () AS SELECT 3000000000;
ALTER TABLE t MODIFY COLUMN v Int32;
CREATE OR REPLACE TABLE t (v Int8) ORDER BY () AS SELECT -1;
ALTER TABLE t MODIFY COLUMN v UInt8;
CREATE OR REPLACE TABLE t (v UInt8) ORDER BY () AS SELECT 2;
ALTER TABLE t MODIFY COLUMN v Bool;
CREATE OR REPLACE TABLE t (v String) ORDER BY () AS SELECT '12.5';
ALTER TABLE t MODIFY COLUMN v Nullable(Int32);
CREATE OR REPLACE TABLE t (v Nullable(String)) ORDER BY () AS SELECT 'x';
ALTER TABLE t MODIFY COLUMN v Nullable(Float64);
CREATE OR REPLACE TABLE t (v Nullable(String)) ORDER BY () AS SELECT 'x';
ALTER TABLE t MODIFY COLUMN v Nullable(UUID);
CREATE OR REPLACE TABLE t (v String) ORDER BY () AS SELECT '[300]';
ALTER TABLE t MODIFY COLUMN v Array(UInt8);
CREATE OR REPLACE TABLE t (v String) ORDER BY () AS SELECT '1.239';
ALTER TABLE t MODIFY COLUMN v Decimal(9, 2);
CREATE OR REPLACE TABLE t (v String) ORDER BY () AS SELECT '2024-01-01 10:00:00';
ALTER TABLE t MODIFY COLUMN v Date;
CREATE OR REPLACE TABLE t (v String) ORDER BY () AS SELECT '1960-01-01';
ALTER TABLE t MODIFY COLUMN v Date;
CREATE OR REPLACE TABLE t (v String) ORDER BY () AS SELECT '9007199254740993';
ALTER TABLE t MODIFY COLUMN v Float64;
CREATE OR REPLACE TABLE t (v Float64) ORDER BY () AS SELECT 19.5;
ALTER TABLE t MODIFY COLUMN v Int32;
CREATE OR REPLACE TABLE t (v Float64) ORDER BY () AS SELECT 1234567.89;
ALTER TABLE t MODIFY COLUMN v Float32;
CREATE OR REPLACE TABLE t (v Int64) ORDER BY () AS SELECT 9007199254740993;
ALTER TABLE t MODIFY COLUMN v Float64;
CREATE OR REPLACE TABLE t (v Decimal(9, 3)) ORDER BY () AS SELECT 1.239;
ALTER TABLE t MODIFY COLUMN v Decimal(9, 2);
CREATE OR REPLACE TABLE t (v DateTime64(3)) ORDER BY () AS SELECT 1.5;
ALTER TABLE t MODIFY COLUMN v DateTime;
CREATE OR REPLACE TABLE t (v DateTime) ORDER BY () AS SELECT 100000;
ALTER TABLE t MODIFY COLUMN v Date;
CREATE OR REPLACE TABLE t (v Enum16('a' = 300)) ORDER BY () AS SELECT 'a';
ALTER TABLE t MODIFY COLUMN v Int8;
CREATE OR REPLACE TABLE t (v Array(Array(Nullable(Int64)))) ORDER BY () AS SELECT [[NULL, 300]];
ALTER TABLE t MODIFY COLUMN v Array(Array(Nullable(Int8)));
CREATE OR REPLACE TABLE t (v Map(Int16, String)) ORDER BY () AS SELECT map(300, 'a');
ALTER TABLE t MODIFY COLUMN v Map(Int8, String);
CREATE OR REPLACE TABLE t (v Tuple(a Int16, b Int8)) ORDER BY () AS SELECT (300, 1);
ALTER TABLE t MODIFY COLUMN v Tuple(b Int16, a Int8);
CREATE OR REPLACE TABLE t (v Tuple(a Int8, b Int8)) ORDER BY () AS SELECT (1, 2);
ALTER TABLE t MODIFY COLUMN v Tuple(a Int8, c Int8);
CREATE OR REPLACE TABLE t (v Dynamic) ORDER BY () AS SELECT 300;
ALTER TABLE t MODIFY COLUMN v Int8;
CREATE OR REPLACE TABLE t (v Variant(String, Float64)) ORDER BY () AS SELECT 1.5;
ALTER TABLE t MODIFY COLUMN v Int8;
CREATE OR REPLACE TABLE t (v JSON(a Int64)) ORDER BY () AS SELECT '{"a": 300}';
ALTER TABLE t MODIFY COLUMN v JSON(a Int8);
CREATE OR REPLACE TABLE t (v JSON) ORDER BY () AS SELECT '{"a": 1234567.89}';
ALTER TABLE t MODIFY COLUMN v JSON(a Float32);
-- expect:
-- error 321
-- error 321
-- error 321
-- error 321
-- error 72
-- error 376
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 321
-- error 53
-- error 321
-- error 321
-- error 117
-- error 321

-- case exact_types_are_taken: a narrower type is fine where the values fit
CREATE OR REPLACE TABLE t (v Int64) ORDER BY () AS SELECT -5;
ALTER TABLE t MODIFY COLUMN v Int8;
SELECT v FROM t;
CREATE OR REPLACE TABLE t (v Float64) ORDER BY () AS SELECT 0.1;
ALTER TABLE t MODIFY COLUMN v Float32;
SELECT v FROM t;
CREATE OR REPLACE TABLE t (v Float32) ORDER BY () AS SELECT 0.5;
ALTER TABLE t MODIFY COLUMN v Float64;
SELECT v FROM t;
CREATE OR REPLACE TABLE t (v Float64) ORDER BY () AS SELECT nan;
ALTER TABLE t MODIFY COLUMN v Float32;
SELECT v FROM t;
CREATE OR REPLACE TABLE t (v Float64) ORDER BY () AS SELECT 19.99;
ALTER TABLE t MODIFY COLUMN v Decimal(9, 2);
SELECT v FROM t;
CREATE OR REPLACE TABLE t (v Decimal(9, 2)) ORDER BY () AS SELECT 19.99;
ALTER TABLE t MODIFY COLUMN v Float64;
SELECT v FROM t;
CREATE OR REPLACE TABLE t (v String) ORDER BY () AS SELECT '012';
ALTER TABLE t MODIFY COLUMN v Nullable(Int32);
SELECT v FROM t;
CREATE OR REPLACE TABLE t (v String) ORDER BY () AS SELECT '[1, 2]';
ALTER TABLE t MODIFY COLUMN v Array(UInt8);
SELECT v FROM t;
CREATE OR REPLACE TABLE t (v DateTime) ORDER BY () AS SELECT 86400;
ALTER TABLE t MODIFY COLUMN v Date;
SELECT v FROM t;
CREATE OR REPLACE TABLE t (v Nullable(Int64)) ORDER BY () AS SELECT NULL;
ALTER TABLE t MODIFY COLUMN v Int8 DEFAULT 7;
SELECT v FROM t;
CREATE OR REPLACE TABLE t (v Dynamic) ORDER BY () AS SELECT 3;
ALTER TABLE t MODIFY COLUMN v Int8;
SELECT v FROM t;
-- expect:
-- -5
-- 0.1
-- 0.5
-- nan
-- 19.99
-- 19.99
-- 12
-- [1,2]
-- 1970-01-02
-- 7
-- 3

-- case loss_by_other_routes: hidden rows do not count, but defaults and detached parts do
CREATE TABLE t (p UInt8, v Int64) PARTITION BY p ORDER BY ();
INSERT INTO t VALUES (1, 300), (2, 400), (2, 4);
ALTER TABLE t DETACH PARTITION 1;
DELETE FROM t WHERE v = 400;
ALTER TABLE t MODIFY COLUMN v Int8;
ALTER TABLE t ATTACH PARTITION 1;
ALTER TABLE t ATTACH PARTITION 1 SETTINGS coppice_allow_value_loss = 1;
ALTER TABLE t ADD COLUMN w Int64 DEFAULT 257;
ALTER TABLE t MODIFY COLUMN w Int8;
ALTER TABLE t MODIFY COLUMN w Int8 SETTINGS coppice_allow_value_loss = 1;
SELECT v, w FROM t ORDER BY p;
-- expect:
-- error 321
-- error 321
-- 44	1
-- 4	1

-- case view_parameter_is_exact: a parameter is neither cut nor wrapped
CREATE VIEW v AS SELECT {n:UInt32} AS n, {a:Array(UInt8)} AS a;
SELECT * FROM v(n = 1.5, a = []);
SELECT * FROM v(n = -1, a = []);
SELECT * FROM v(n = 1, a = [257]);
SELECT * FROM v(n = '2', a = [1.0]);
-- expect:
-- error 457
-- error 457
-- error 457
-- 2	[1]

-- case null_of_query_is_default: INSERT SELECT gives a NULL the default of its column
CREATE TABLE t (k UInt8, b UInt64 DEFAULT a, a UInt64 DEFAULT rand64(), r UInt8 DEFAULT 19, l Array(UInt8) DEFAULT [k]) ORDER BY k;
INSERT INTO t SELECT 1, NULL, NULL, NULL, NULL;
INSERT INTO t (k, a, r) SELECT number, 0, if(number = 2, NULL, '5') FROM numbers(2, 2);
INSERT INTO t (k, a, r) SELECT 4, 0, CAST(NULL, 'Dynamic');
INSERT INTO t (r) SELECT toNullable('x');
INSERT INTO t (r) SETTINGS insert_null_as_default = 0 SELECT nullIf(number, 0) FROM numbers(1);
SELECT k, a = b, r, l FROM t ORDER BY k;
-- expect:
-- error 6
-- error 349
-- 1	1	19	[1]
-- 2	1	19	[2]
-- 3	1	5	[3]
-- 4	1	19	[4]

-- case partition_in_session_zone: a time names the partition that an INSERT of it goes to
SET session_timezone = 'Europe/Berlin';
CREATE TABLE t (at DateTime, v UInt8) PARTITION BY toStartOfHour(at) ORDER BY ();
CREATE TABLE u AS t;
INSERT INTO t SELECT toDateTime('2024-01-01 00:30:00') + 3600 * number, 1 FROM numbers(8);
SELECT min(partition) FROM system.parts WHERE table = 't';
CHECK TABLE t PARTITION '2024-01-01 00:00:00' SETTINGS check_query_single_value_result = 0 FORMAT Values;
ALTER TABLE t DROP PARTITION tuple(toDate('2024-01-01'));
ALTER TABLE t DROP PARTITION '2024-01-01 01:00:00';
ALTER TABLE t MOVE PARTITION '2024-01-01 02:00:00' TO TABLE u;
ALTER TABLE u REPLACE PARTITION '2024-01-01 03:00:00' FROM t;
ALTER TABLE t UPDATE v = 9 IN PARTITION '2024-01-01 04:00:00' WHERE 1;
ALTER TABLE t CLEAR COLUMN v IN PARTITION '2024-01-01 05:00:00';
DELETE FROM t IN PARTITION '2024-01-01 06:00:00' WHERE 1;
SELECT arraySort(groupArray((toHour(at), v))) FROM t;
SELECT arraySort(groupArray(toHour(at))) FROM u;
CREATE TABLE pair (s String, at DateTime('Asia/Tokyo')) PARTITION BY (s, at) ORDER BY ();
INSERT INTO pair VALUES ('2024-01-01', '2024-01-01 10:00:00');
ALTER TABLE pair DETACH PARTITION ('2024-01-01', '2024-01-01 10:00:00');
SELECT count() FROM pair;
-- expect:
-- 2024-01-01 00:00:00
-- ('1704063600_1_1_0',1,'')
-- [(3,1),(4,9),(5,0),(7,1)]
-- [2,3]
-- 0

-- case ttl_sets_key_in_blocks_of_1: a group whose row would be out of order keeps its rows
CREATE TABLE t (a UInt32, b UInt64, d Date) ORDER BY (a, b) TTL d + INTERVAL 1 DAY GROUP BY a SET b = sum(b) SETTINGS index_granularity = 1, merge_max_block_size = 1;
SET allow_suspicious_ttl_expressions = 1;
CREATE TABLE t (a UInt32, b UInt64, d Date) ORDER BY (a, b) TTL d + INTERVAL 1 DAY GROUP BY a SET b = sum(b) SETTINGS index_granularity = 1, merge_max_block_size = 1;
INSERT INTO t VALUES (1, 5, 1), (1, 6, 1), (1, 7, 49000), (2, 1, 1), (2, 2, 1), (2, 9, 49000), (3, 1, 1), (3, 4, 1);
OPTIMIZE TABLE t FINAL;
SELECT groupArray((a, b)) FROM t;
CHECK TABLE t SETTINGS check_query_single_value_result = 1;
-- expect:
-- error 450
-- [(1,5),(1,6),(1,7),(2,3),(2,9),(3,5)]
-- 1

-- case ttl_sets_key_in_blocks_of_3: a group whose row would be out of order keeps its rows
CREATE TABLE t (a UInt32, b UInt64, d Date) ORDER BY (a, b) TTL d + INTERVAL 1 DAY GROUP BY a SET b = sum(b) SETTINGS index_granularity = 1, merge_max_block_size = 3;
SET allow_suspicious_ttl_expressions = 1;
CREATE TABLE t (a UInt32, b UInt64, d Date) ORDER BY (a, b) TTL d + INTERVAL 1 DAY GROUP BY a SET b = sum(b) SETTINGS index_granularity = 1, merge_max_block_size = 3;
INSERT INTO t VALUES (1, 5, 1), (1, 6, 1), (1, 7, 49000), (2, 1, 1), (2, 2, 1), (2, 9, 49000), (3, 1, 1), (3, 4, 1);
OPTIMIZE TABLE t FINAL;
SELECT groupArray((a, b)) FROM t;
CHECK TABLE t SETTINGS check_query_single_value_result = 1;
-- expect:
-- error 450
-- [(1,5),(1,6),(1,7),(2,3),(2,9),(3,5)]
-- 1

-- case ttl_sets_key_in_blocks_of_100: a group whose row would be out of order keeps its rows
CREATE TABLE t (a UInt32, b UInt64, d Date) ORDER BY (a, b) TTL d + INTERVAL 1 DAY GROUP BY a SET b = sum(b) SETTINGS index_granularity = 1, merge_max_block_size = 100;
SET allow_suspicious_ttl_expressions = 1;
CREATE TABLE t (a UInt32, b UInt64, d Date) ORDER BY (a, b) TTL d + INTERVAL 1 DAY GROUP BY a SET b = sum(b) SETTINGS index_granularity = 1, merge_max_block_size = 100;
INSERT INTO t VALUES (1, 5, 1), (1, 6, 1), (1, 7, 49000), (2, 1, 1), (2, 2, 1), (2, 9, 49000), (3, 1, 1), (3, 4, 1);
OPTIMIZE TABLE t FINAL;
SELECT groupArray((a, b)) FROM t;
CHECK TABLE t SETTINGS check_query_single_value_result = 1;
-- expect:
-- error 450
-- [(1,5),(1,6),(1,7),(2,3),(2,9),(3,5)]
-- 1

-- case ttl_rounds_partition_column: a row stays in its partition, and is found there
CREATE TABLE t (a UInt8, at DateTime, v UInt8) PARTITION BY toDate(at) ORDER BY a;
INSERT INTO t VALUES (1, '2001-01-01 05:00:00', 1), (1, '2001-01-01 06:00:00', 2), (1, '2001-01-09 05:00:00', 4), (1, '2001-01-09 06:00:00', 5);
ALTER TABLE t MODIFY TTL at + INTERVAL 1 DAY GROUP BY a SET at = max(at) + 1;
ALTER TABLE t MODIFY TTL at + INTERVAL 1 DAY GROUP BY a SET at = min(toStartOfMonth(at)), v = sum(v);
SELECT v FROM t WHERE at = '2001-01-01 00:00:00';
INSERT INTO t VALUES (1, '2001-02-01 05:00:00', 7);
OPTIMIZE TABLE t FINAL;
SELECT v FROM t WHERE at = '2001-02-01 00:00:00';
SELECT arraySort(groupArray(v)) FROM t;
CHECK TABLE t SETTINGS check_query_single_value_result = 1;
-- expect:
-- error 450
-- 3
-- 7
-- [3,4,5,7]
-- 1

-- case hierarchy_with_cycle: a path has each key once, and may be long
CREATE TABLE s (id UInt64, boss UInt64) ORDER BY id;
INSERT INTO s VALUES (1, 1), (2, 1), (3, 4), (4, 3);
INSERT INTO s SELECT number, number + 1 FROM numbers(10, 1500);
CREATE DICTIONARY d (id UInt64, boss UInt64 HIERARCHICAL) PRIMARY KEY id SOURCE(CLICKHOUSE(TABLE 's')) LAYOUT(HASHED()) LIFETIME(0);
SELECT dictGetHierarchy('d', 2), dictGetHierarchy('d', 3), dictGetDescendants('d', 1), dictIsIn('d', 10, 1500);
-- expect:
-- [2,1]	[3,4]	[2]	1

-- case default_of_random_column: a default sees the random value that its row stores
CREATE TABLE t (a UInt64 DEFAULT rand64(), b UInt64 DEFAULT a) ORDER BY ();
INSERT INTO t VALUES (NULL, NULL), (NULL, 1);
INSERT INTO t SELECT NULL, NULL;
INSERT INTO t (b) SELECT NULL;
SELECT countIf(a = b), count() FROM t;
SELECT countIf(a = b), min(b) FROM format(JSONEachRow, 'a UInt64 DEFAULT rand64(), b UInt64 DEFAULT a', '{} {"b": 1}');
-- expect:
-- error 349
-- 2	3
-- 1	1
