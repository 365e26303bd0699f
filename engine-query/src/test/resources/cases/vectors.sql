-- case hours_set_back: clocks go from 03:45 to 02:45, into the interval before
CREATE TABLE t (at DateTime('Pacific/Chatham')) ENGINE = MergeTree ORDER BY at;
INSERT INTO t SELECT 1586008200 + number FROM numbers(2000);
SELECT toStartOfInterval(at, INTERVAL 3 HOUR) AS start, count() FROM t GROUP BY start ORDER BY start;
-- expect:
-- 2020-04-05 00:00:00	900
-- 2020-04-05 03:00:00	1100

-- case huge_result_of_excluded_value: a value of runs or of a dictionary whose rows are filtered or deleted asks for no memory
SET allow_suspicious_low_cardinality_types = 1;
CREATE TABLE t (id UInt32, runs UInt64, coded LowCardinality(UInt64)) ENGINE = MergeTree ORDER BY id;
INSERT INTO t SELECT number, if(number < 4000, 3, 400000000), if(number = 500, 400000000, number % 4) FROM numbers(8000);
SELECT sum(length(range(runs))), sum(length(arrayWithConstant(runs, 1))) FROM t WHERE runs < 10;
SELECT sum(length(arrayResize([1], coded))), sum(arraySum(x -> length(range(coded)), [1])) FROM t WHERE coded < 10;
SELECT count() FROM t WHERE id != 500 AND length(range(coded)) > 1;
SELECT sum(if(coded < 10, length(range(coded)), 0)) FROM t;
DELETE FROM t WHERE id = 500;
SELECT sum(length(range(coded))) FROM t;
-- expect:
-- 12000	12000
-- 12000	12000
-- 4000
-- 12000
-- 12000

-- case extremes_with_a_common_start: later batches are compared with the kept strings beyond their first word
CREATE TABLE pages (n UInt32, url String) ENGINE = MergeTree ORDER BY n SETTINGS index_granularity = 64;
INSERT INTO pages SELECT number, concat('https://', ['example.', 'example.org/', 'example.org/é', ''][intHash32(number) % 4 + 1], substring(hex(intHash64(number)), 1, 1 + number % 11), repeat('\0', number % 2)) FROM numbers(40000);
SELECT n % 3 AS k, min(url), max(url), argMin(n, url), argMax(n, url) FROM pages WHERE url LIKE '%example%' GROUP BY k ORDER BY k SETTINGS max_block_size = 1000, max_threads = 1;
SELECT sum(cityHash64(least, greatest)) FROM (SELECT min(url) AS least, max(url) AS greatest FROM pages GROUP BY n % 997) SETTINGS max_block_size = 1000;
-- expect:
-- 0	https://example.0	https://example.org/éFFFC\0	4488	33135
-- 1	https://example.0	https://example.org/éFFF28159\0	286	3109
-- 2	https://example.0	https://example.org/éFFE	6776	37160
-- 5714437139241293116

-- case huge_default_of_excluded_row: a column that the part lacks is computed for the rows that pass
CREATE TABLE t (id UInt32, n UInt64) ENGINE = MergeTree ORDER BY id;
INSERT INTO t SELECT number, if(number = 7, 400000000, 2) FROM numbers(100);
ALTER TABLE t ADD COLUMN steps Array(UInt64) DEFAULT range(n);
SELECT sum(arraySum(steps)) FROM t WHERE n < 10;
SELECT count() FROM t WHERE n < 10 AND has(steps, 1);
-- expect:
-- 99
-- 99

-- case large_value_of_rare_branch: the rows that do not take a branch get no copies of its value
SELECT sum(length(if(number = 1, range(intDiv(1000000, number)), []))) FROM numbers(8000);
SELECT sum(length(if(number = 1, repeat('x', intDiv(900000, number)), ''))) FROM numbers(8000);
SELECT groupArray(if(number = 0, NULL, (intDiv(6, number), [toDecimal128(number, 1)]).1)), groupArray(if(number = 0, (0, []), (intDiv(6, number), [toDecimal128(number, 1)]))) FROM numbers(3);
-- expect:
-- 1000000
-- 900000
-- [6,3]	[(0,[]),(6,[1]),(3,[2])]

-- case random_number_in_branch: a branch that is computed for its own rows sees the random numbers of the other expressions
SELECT countIf(steps != n), countIf(quotient != n) FROM (SELECT rand() % 5 AS n, if(n > 0, length(range(n)), 0) AS steps, if(n > 0, intDiv(n * n, n), 0) AS quotient FROM numbers(5000));
SELECT groupArray(if(number > 0, rowNumberInBlock() + intDiv(0, number), 9)) FROM numbers(3);
-- expect:
-- 0	0
-- [9,1,2]

-- case huge_result_within_bounds: a number between those of the rows asks for no memory
SELECT sum(length(range(if(n = 1, 400000000, n)))) FROM (SELECT number % 2 * 2 AS n FROM numbers(8000) LIMIT 8000);
-- expect:
-- 8000

-- case positions_of_strings_and_maps: release ba281d02 takes them, although ClickHouse does not
SELECT arrayEnumerate(materialize('abc')), arrayEnumerate(map('a', 1, 'b', 2)), arrayEnumerate([7]);
-- expect:
-- [1,2,3]	[1,2]	[1]

-- case one_element_for_an_empty_map: release ba281d02 takes a map, although ClickHouse does not
SELECT emptyArrayToSingle(mapFilter((k, v) -> v > 0, map('a', number))) FROM numbers(2);
-- expect:
-- [0]
-- {'a':1}

-- case elements_lose_their_dictionary: the types were Nullable(LowCardinality(String)) and Array(LowCardinality(String))
CREATE TABLE t (a Array(LowCardinality(String)), m Map(LowCardinality(String), UInt8)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES (['x'], {'k': 1});
SELECT toTypeName(arrayElementOrNull(a, 2)), toTypeName(a[toNullable(1)]), toTypeName(mapKeys(m)) FROM t;
-- expect:
-- Nullable(String)	Nullable(String)	Array(String)

-- case xor_of_an_element_of_no_array: its type is Nothing and not Nullable, so the result has no NULL
SELECT xor([][1], number, true) FROM numbers(2);
-- expect:
-- true
-- false
