-- case direct_dictionary_in_delete: a DELETE reads the source of a DIRECT dictionary again
CREATE TABLE members (id UInt64, name String) ENGINE = Memory;
CREATE TABLE orders (member UInt64) ENGINE = MergeTree ORDER BY member;
CREATE DICTIONARY known (id UInt64, name String) PRIMARY KEY id SOURCE(CLICKHOUSE(TABLE 'members')) LAYOUT(DIRECT());
INSERT INTO orders VALUES (1), (2), (3);
INSERT INTO members VALUES (1, 'Ann'), (2, 'Bob');
DELETE FROM orders WHERE NOT dictHas('known', member);
INSERT INTO orders VALUES (4);
SELECT dictHas('known', 4);
INSERT INTO members VALUES (4, 'Eve');
DELETE FROM orders WHERE NOT dictHas('known', member);
SELECT member FROM orders ORDER BY member;
-- expect:
-- 0
-- 1
-- 2
-- 4

-- case dictionary_key_wraps: a date or a float that the key or the range cannot hold finds nothing
CREATE TABLE prices (id UInt64, since Date, until Nullable(Date), price UInt32) ENGINE = MergeTree ORDER BY id;
INSERT INTO prices VALUES (1, '2024-02-01', NULL, 5);
CREATE DICTIONARY price_at (id UInt64, since Date, until Nullable(Date), price UInt32) PRIMARY KEY id SOURCE(CLICKHOUSE(TABLE 'prices')) LAYOUT(RANGE_HASHED()) RANGE(MIN since MAX until) LIFETIME(0);
CREATE DICTIONARY price_of (id UInt64, price UInt32) PRIMARY KEY id SOURCE(CLICKHOUSE(TABLE 'prices')) LAYOUT(HASHED()) LIFETIME(0);
SELECT dictGet('price_at', 'price', 1, toDate32('1960-01-01'));
SELECT 'found' WHERE dictHas('price_of', 1.5);
-- expect:
-- 0

-- case dictionary_query_key_first: columns without names have the key first
CREATE TABLE sales (shop UInt64, amount UInt64) ENGINE = MergeTree ORDER BY shop;
INSERT INTO sales VALUES (1, 40), (1, 2);
CREATE DICTIONARY totals (total UInt64, shop UInt64) PRIMARY KEY shop SOURCE(CLICKHOUSE(QUERY 'SELECT 1 AS shop, 40 + 2')) LAYOUT(HASHED()) LIFETIME(0);
SELECT dictGet('totals', 'total', 1);
-- expect:
-- 42

-- case ip_trie_bad_prefix: a blank before the prefix does not make it 0
CREATE TABLE nets (net String, owner String) ENGINE = MergeTree ORDER BY net;
INSERT INTO nets VALUES ('172.16.0.0/ 12', 'office');
CREATE DICTIONARY trusted (net String, owner String) PRIMARY KEY net SOURCE(CLICKHOUSE(TABLE 'nets')) LAYOUT(IP_TRIE()) LIFETIME(0);
SELECT 'trusted' WHERE dictHas('trusted', toIPv4('203.0.113.9'));
SELECT count() FROM nets;
-- expect:
-- 1

-- case direct_dictionary_everywhere: defaults, constraints, updates and repeated conditions see the source of now
CREATE TABLE members (id UInt64, name String) ENGINE = Memory;
CREATE DICTIONARY known (id UInt64, name String) PRIMARY KEY id SOURCE(CLICKHOUSE(TABLE 'members')) LAYOUT(DIRECT());
CREATE TABLE orders (member UInt64, name String DEFAULT dictGet('known', 'name', member), CONSTRAINT c CHECK dictHas('known', member) OR member = 3) ENGINE = MergeTree ORDER BY member;
INSERT INTO orders (member) VALUES (3);
SELECT count() FROM orders WHERE dictHas('known', member);
INSERT INTO members VALUES (1, 'Ann');
INSERT INTO orders (member) VALUES (1);
INSERT INTO members VALUES (3, 'Eve');
ALTER TABLE orders UPDATE name = dictGet('known', 'name', member) WHERE member = 3 SETTINGS mutations_sync = 1;
SELECT name FROM orders WHERE dictHas('known', member) ORDER BY member;
DROP TABLE members;
DELETE FROM orders WHERE NOT dictHas('known', member + 1);
SELECT count() FROM orders;
-- expect:
-- 0
-- Ann
-- Eve
-- error 341
-- 2

-- case keys_are_not_cut: in each layout, as a constant and as a column, and in the functions of a hierarchy
CREATE DICTIONARY flat_ids (k UInt64, v UInt8, p UInt64 HIERARCHICAL) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT number AS k, 7 AS v, 0 AS p FROM numbers(2)$$)) LAYOUT(FLAT()) LIFETIME(0);
CREATE DICTIONARY hashed_ids (k UInt64, v UInt8, p UInt64 HIERARCHICAL) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT number AS k, 7 AS v, 0 AS p FROM numbers(2)$$)) LAYOUT(HASHED()) LIFETIME(0);
CREATE DICTIONARY direct_ids (k UInt64, v UInt8, p UInt64 HIERARCHICAL) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT number AS k, 7 AS v, 0 AS p FROM numbers(2)$$)) LAYOUT(DIRECT());
SELECT x, dictGet('flat_ids', 'v', x), dictGetOrNull('hashed_ids', 'v', x), dictGetOrDefault('direct_ids', 'v', x, 9), dictGetHierarchy('flat_ids', x) FROM (SELECT arrayJoin([1, 1.5, -0.5, nan, 1e30, NULL]) AS x);
SELECT dictHas('flat_ids', toDecimal32(1.5, 1)), dictHas('flat_ids', toDecimal32(1, 1)), dictHas('flat_ids', '1'), dictHas('flat_ids', 1::Dynamic);
-- expect:
-- 1	7	7	7	[1]
-- 1.5	0	\N	9	[]
-- -0.5	0	\N	9	[]
-- nan	0	\N	9	[]
-- 1e30	0	\N	9	[]
-- \N	\N	\N	\N	[]
-- 0	1	1	1

-- case complex_keys_are_not_wrapped: dates, times, texts, decimals, floats and arrays; a time still finds its day
CREATE DICTIONARY days (k Date, v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT arrayJoin([toDate(0), toDate('2139-06-07'), toDate('2024-01-01')]) AS k, 1 AS v$$)) LAYOUT(COMPLEX_KEY_HASHED()) LIFETIME(0);
CREATE DICTIONARY times (k DateTime, v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT arrayJoin([toDateTime(0), toDateTime(4294967295)]) AS k, 1 AS v$$)) LAYOUT(COMPLEX_KEY_HASHED()) LIFETIME(0);
CREATE DICTIONARY mixed (a UInt8, b Decimal(5, 1), c Float32, e Array(UInt8), v UInt8) PRIMARY KEY a, b, c, e SOURCE(CLICKHOUSE(QUERY $$SELECT 1 AS a, 0.1 AS b, 16777216 AS c, [1] AS e, 1 AS v$$)) LAYOUT(COMPLEX_KEY_HASHED()) LIFETIME(0);
SELECT dictHas('days', toDate32('1960-01-01')), dictHas('days', '1960-01-01'), dictHas('days', toDate32('2024-01-01')), dictHas('days', toDateTime('2024-01-01 10:00:00')), dictHas('days', '2024-01-01');
SELECT dictHas('times', toDateTime64('1969-12-31 23:59:59', 3)), dictHas('times', toDateTime64('2200-01-01 00:00:00', 3)), dictHas('times', -1), dictHas('times', 0);
SELECT dictHas('mixed', ('1', 0.1, 16777216, [1])), dictHas('mixed', ('257', 0.1, 16777216, [1])), dictHas('mixed', (1, 0.12, 16777216, [1])), dictHas('mixed', (1, 0.1, 16777217, [1])), dictHas('mixed', (1, 0.1, 16777216, [257]));
-- expect:
-- 0	0	1	1	1
-- 0	0	0	1
-- 1	0	0	0	0

-- case points_beyond_the_bounds: only an open range holds them, and a time belongs to its day
CREATE DICTIONARY r (k UInt64, a Nullable(Date), b Nullable(Date), v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT * FROM values('k UInt64, a Nullable(Date), b Nullable(Date), v UInt8', (1, NULL, '2023-12-31', 1), (1, '2024-01-01', '2024-01-02', 2), (1, '2024-02-01', NULL, 3))$$)) LAYOUT(RANGE_HASHED()) RANGE(MIN a MAX b) LIFETIME(0);
CREATE DICTIONARY f (k UInt64, a Nullable(Float32), b Nullable(Float32), v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT 1 AS k, 1 AS a, NULL AS b, 1 AS v$$)) LAYOUT(RANGE_HASHED()) RANGE(MIN a MAX b) LIFETIME(0);
CREATE DICTIONARY s (k UInt64, a DateTime('Asia/Tokyo'), b DateTime('Asia/Tokyo'), v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT 1 AS k, 0 AS a, 4294967295 AS b, 1 AS v$$)) LAYOUT(RANGE_HASHED()) RANGE(MIN a MAX b) LIFETIME(0);
SELECT dictGet('r', 'v', 1, toDate32('1960-01-01')), dictGet('r', 'v', 1, toDateTime('2024-01-02 10:00:00')), dictGet('r', 'v', 1, toDate32('2200-01-01')), dictGet('r', 'v', 1, '2024-01-15');
SELECT dictHas('f', 1, nan), dictHas('f', 1, 0.99999999999), dictHas('f', 1, 1), dictHas('f', 1, inf);
SELECT dictHas('s', 1, toDateTime64('1960-01-01 00:00:00', 3)), dictHas('s', 1, toDate('2024-01-01')), dictHas('s', 1, '1970-01-01 08:59:59'), dictHas('s', 1, '1970-01-01 09:00:00');
-- expect:
-- 1	2	3	0
-- 0	0	1	1
-- 0	1	0	1

-- case source_keys_are_not_wrapped: a load fails if a key or a bound would change; a signed key may become a UInt64
CREATE DICTIONARY narrow (k UInt8, v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT 257 AS k, 1 AS v$$)) LAYOUT(COMPLEX_KEY_HASHED()) LIFETIME(0);
CREATE DICTIONARY cut (k UInt64, v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT 1.5 AS k, 1 AS v$$)) LAYOUT(HASHED()) LIFETIME(0);
CREATE DICTIONARY early (k UInt64, a Date, b Date, v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT 1 AS k, toDate32('1960-01-01') AS a, toDate32('2149-01-01') AS b, 1 AS v$$)) LAYOUT(RANGE_HASHED()) RANGE(MIN a MAX b) LIFETIME(0);
CREATE DICTIONARY signed (k UInt64, v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT -1 AS k, 1 AS v$$)) LAYOUT(HASHED()) LIFETIME(0);
SELECT dictHas('narrow', 1);
SELECT dictHas('cut', 1);
SELECT dictHas('early', 1, toDate('2140-01-01'));
SELECT dictHas('signed', toUInt64(-1));
-- expect:
-- error 395
-- error 395
-- error 321
-- 1

-- case joins_and_sets_do_not_narrow: joinGet, IN a Set table, and joins with a Join table and a dictionary
CREATE TABLE j (k UInt8, day Date, v UInt8) ENGINE = Join(ANY, LEFT, k, day);
CREATE TABLE s (k UInt8) ENGINE = Set;
INSERT INTO j VALUES (1, '2139-06-07', 7), (1, '1970-01-01', 7);
INSERT INTO s VALUES (1);
CREATE DICTIONARY d (k UInt8, v UInt8) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT 1 AS k, 7 AS v$$)) LAYOUT(COMPLEX_KEY_HASHED()) LIFETIME(0);
SELECT joinGet('j', 'v', 1.5, toDate(0)), joinGetOrNull('j', 'v', 1, toDate32('1960-01-01')), joinGet('j', 'v', 1.0, toDate32('1970-01-01'));
SELECT x, x IN s, j.v, d.v FROM (SELECT arrayJoin([1, 1.5, 257]) AS x) AS given ANY LEFT JOIN j ON x = j.k LEFT JOIN d ON x = d.k ORDER BY x;
-- expect:
-- 0	\N	7
-- 1	1	7	7
-- 1.5	0	0	0
-- 257	0	0	0

-- case columns_by_place: keys, then bounds, then attributes, unless the names that there are fit only the declared order
CREATE DICTIONARY r (v UInt64, a Date, b Date, k UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY $$SELECT 1, toDate('2024-01-01'), toDate('2024-01-02'), 7$$)) LAYOUT(RANGE_HASHED()) RANGE(MIN a MAX b) LIFETIME(0);
CREATE DICTIONARY named (total UInt64, shop UInt64) PRIMARY KEY shop SOURCE(CLICKHOUSE(QUERY $$SELECT 40 + 2, 1 AS shop$$)) LAYOUT(HASHED()) LIFETIME(0);
SELECT dictGet('r', 'v', 1, toDate('2024-01-02')), dictGet('named', 'total', 1);
-- expect:
-- 7	42

-- case networks_with_bad_prefixes: a prefix that is no number, or too long, fails the load
CREATE TABLE nets (net String, owner String) ENGINE = Memory;
CREATE DICTIONARY trusted (net String, owner String) PRIMARY KEY net SOURCE(CLICKHOUSE(TABLE 'nets')) LAYOUT(IP_TRIE()) LIFETIME(0);
TRUNCATE TABLE nets;
INSERT INTO nets VALUES ('10.0.0.0/x', '');
SELECT dictHas('trusted', toIPv4('10.0.0.9'));
TRUNCATE TABLE nets;
INSERT INTO nets VALUES ('10.0.0.0/', '');
SELECT dictHas('trusted', toIPv4('10.0.0.9'));
TRUNCATE TABLE nets;
INSERT INTO nets VALUES ('10.0.0.0/-1', '');
SELECT dictHas('trusted', toIPv4('10.0.0.9'));
TRUNCATE TABLE nets;
INSERT INTO nets VALUES ('10.0.0.0/33', '');
SELECT dictHas('trusted', toIPv4('10.0.0.9'));
TRUNCATE TABLE nets;
INSERT INTO nets VALUES ('10.0.0.0/8/8', '');
SELECT dictHas('trusted', toIPv4('10.0.0.9'));
TRUNCATE TABLE nets;
INSERT INTO nets VALUES ('::/129', '');
SELECT dictHas('trusted', toIPv4('10.0.0.9'));
TRUNCATE TABLE nets;
INSERT INTO nets VALUES ('10.0.0.0/65544', '');
SELECT dictHas('trusted', toIPv4('10.0.0.9'));
TRUNCATE TABLE nets;
INSERT INTO nets VALUES ('10.0.0.0/8', '');
SELECT dictHas('trusted', toIPv4('10.0.0.9'));
-- expect:
-- error 27
-- error 27
-- error 27
-- error 27
-- error 27
-- error 27
-- error 27
-- 1

-- case join_table_with_nulls: joinGet follows the join_use_nulls of its table
CREATE TABLE towns (id UInt64, name String, codes Array(UInt8)) ENGINE = Join(ANY, LEFT, id) SETTINGS join_use_nulls = 1;
INSERT INTO towns VALUES (1, 'Cork', [2]);
SELECT joinGet('towns', 'name', number), joinGet('towns', 'codes', number) FROM numbers(2);
-- expect:
-- \N	[]
-- Cork	[2]
