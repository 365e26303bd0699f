-- The statements of WarmUp. They cover kinds of columns, filters, keys, aggregates and operators, the most common first.
-- A column is named after its type. Queries run in every round, and other statements once.
-- The JIT leaves out branches that it has not seen, so the values vary: in sign, in length, and in how many rows a filter keeps.

CREATE TABLE facts (
  sorted UInt32, runs UInt16, u8 UInt8, i8 Int8, u16 UInt16 CODEC(T64, LZ4), i16 Int16, u32 UInt32, i32 Int32 CODEC(T64, LZ4), u64 UInt64, i64 Int64 CODEC(Delta, ZSTD),
  f32 Float32, f64 Float64 CODEC(Gorilla), dec Decimal(18, 2), small_dec Decimal(9, 2), day Date, time DateTime CODEC(DoubleDelta), ms DateTime64(3, 'UTC') CODEC(DoubleDelta),
  low LowCardinality(String), few_low LowCardinality(String), wide_low LowCardinality(String), word String, text String, rare String, rare_u8 UInt8, maybe Nullable(Int32),
  list Array(UInt32), dict Map(String, String), INDEX bloom u32 TYPE bloom_filter GRANULARITY 1,
  INDEX tokens rare TYPE tokenbf_v1(8192, 3, 0) GRANULARITY 1)
ENGINE = MergeTree ORDER BY (low, sorted) SETTINGS min_bytes_for_wide_part = 0;

INSERT INTO facts SELECT
  intDiv(number, 40), intDiv(number, 2500), h % 7, h % 9 - 4, h % 1500, h % 2001 - 1000, h % 25000, h % 100003 - 3000, intHash64(number), number * 3 - h % 500,
  h % 1000 / 8, intDiv(number, 3) % 977 / 10, toDecimal64(h % 90000, 2) / 100, toDecimal32(h % 100, 2) / 100, toDate(19700 + intDiv(number, 240)),
  toDateTime(1702000000 + number * 300 + if(number % 5000 < 2500, 0, h % 3)),
  fromUnixTimestamp64Milli(toInt64(1702000000000 + number * 299993 + if(number % 5000 < 2500, h % 700 + intDiv(number, 500) * 9000, 0)), 'UTC'),
  ['north', 'east', 'south', 'west', 'other'][h % 5 + 1], toString(h % 13), concat('number ', toString(h % 400)), toString(h % 40009 * (h % 40009)),
  concat(['http://a.example/', 'https://www.b.example/Some/longer/Path/', 'a line of Text, ', ''][h % 4 + 1], toString(h % 50021), if(h % 3 = 0, '?q=1', '')),
  if(h % 23 = 0, toString(h % 3000), ''), h % 31 = 0, if(h % 11 = 0, NULL, h % 5000),
  range(h % 4), map('a', toString(h % 7), 'b', 'c')
FROM (SELECT number, intHash32(number) AS h FROM numbers(70100))
SETTINGS max_block_size = 8192;
-- A second part that links the same files doubles the rows at no cost.
ALTER TABLE facts ATTACH PARTITION tuple() FROM facts;

-- Whole columns, and filters of numbers.
SELECT count(), sum(u8), sum(u16), sum(u32), sum(i32), sum(u64), sum(i64), sum(f64), avg(i16), avg(u64), avg(f32), sum(dec), avg(maybe) FROM facts;
SELECT min(u16), max(u32), min(u64), min(i64), max(f64), min(day), max(time), max(dec), min(word), max(text) FROM facts;
SELECT count(), sum(u32), max(ms) FROM facts WHERE u8 != 0 AND u16 >= 100 AND i32 < 90000 AND f64 > 1.5 AND day BETWEEN '2023-12-20' AND '2024-09-01';
SELECT count(), avg(f64), max(text), sum(dec) FROM facts WHERE u8 = 3 AND (i16 <= 0 OR time >= '2024-03-01 00:00:00' OR NOT rare_u8);
SELECT count(), sum(maybe) FROM facts WHERE rare_u8 != 0 AND ms >= '2024-01-01 00:00:00' AND small_dec BETWEEN 0.1 AND 0.9 AND maybe IS NOT NULL;
SELECT count(), max(toFloat32(u32)), sum(toDecimal128(dec, 2) * toDecimal128(u64, 0)), max(L2Norm(list)), max(sipHash64(u64)), max(base64Encode(word))
FROM facts WHERE f32 > 1 AND f64 < f32 * 99 AND NOT endsWith(word, '77');
SELECT * FROM facts WHERE u32 = 77;
SELECT low, count() FROM facts WHERE hasToken(rare, '1234') GROUP BY low;
SELECT count() FROM facts WHERE u64 = 5 OR i64 = 5;

-- Filters of strings and sets.
SELECT count(), sum(u8) FROM facts WHERE low IN ('east', 'west') AND wide_low != 'number 1' AND u8 IN (1, 2, 5) AND text != '';
SELECT count(), min(word) FROM facts WHERE wide_low = 'number 7' OR word = '144' OR rare != '';
SELECT maybe, count() FROM facts WHERE u16 > 9 AND few_low != '1' GROUP BY maybe ORDER BY maybe LIMIT 10;
SELECT count() FROM facts WHERE text LIKE '%longer%' AND text NOT LIKE '%77%';
SELECT count(), max(u16) FROM facts WHERE few_low != '3' AND wide_low != 'number 3' AND few_low NOT IN ('4', '5') AND match(text, 'Path/[0-9]+');
SELECT count(), sum(i32) FROM facts WHERE u32 IN (SELECT u32 FROM facts WHERE low = 'east' AND sorted < 900);
SELECT count() FROM facts WHERE i8 NOT IN (1, 3) AND i16 NOT IN (1, 5, 700) AND maybe NOT IN (2, 4000);
SELECT maybe, max(length(splitByString('11', word))) FROM facts GROUP BY maybe;
SELECT u16 FROM facts ORDER BY u8 = 3, u16 LIMIT 5 OFFSET 100000;

-- Few groups, by each kind of key.
SELECT u8, count(), sum(u32), avg(u16), sum(f64), avg(f64), min(f64), max(f64), min(i32), max(u32), max(time) FROM facts GROUP BY u8 ORDER BY u8;
SELECT low, count(), sum(dec), avg(small_dec), max(dec), countIf(u8 > 2), sumIf(dec, u8 = 1), avgIf(f64, f64 > 50), sum(maybe) FROM facts GROUP BY low ORDER BY low;
SELECT wide_low, low, count() AS c, sum(u8), avg(i32), avg(u64) FROM facts WHERE u8 < 6 GROUP BY wide_low, low ORDER BY c DESC, wide_low LIMIT 20;
SELECT day, u8, low, count(), sum(dec), max(day) FROM facts GROUP BY day, u8, low ORDER BY day, u8, low LIMIT 50;
SELECT runs, rare_u8, count(), sum(runs), sum(dec * (1 - small_dec)), avg(small_dec) FROM facts WHERE runs != 3 AND u16 < 1400 GROUP BY runs, rare_u8;
SELECT toStartOfHour(time) AS hour, count(), avg(f64) FROM facts GROUP BY hour ORDER BY hour LIMIT 50;
SELECT toDate(time) AS d, toYYYYMM(ms) AS m, count(), max(u16) FROM facts WHERE u8 != 5 GROUP BY d, m ORDER BY d LIMIT 50;
SELECT rare, count() AS c, min(text) FROM facts WHERE rare != '' GROUP BY rare HAVING c > 1 ORDER BY c DESC, rare LIMIT 10;
SELECT sorted, argMax(f64, time), argMin(word, u32), any(u16), sum(u8) FROM facts GROUP BY sorted ORDER BY sorted LIMIT 100;

-- Many groups.
CREATE TABLE keys (u64 UInt64, u32 UInt32, u8 UInt8, word String, time DateTime CODEC(DoubleDelta), ms DateTime64(3) CODEC(DoubleDelta, ZSTD))
ENGINE = MergeTree ORDER BY tuple() SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO keys SELECT intHash64(number) AS h, h % 99991, h % 7, toString(h % 999983), number * 10 + intDiv(number, 900) % 7 * 99999, number % 5000 * 15 FROM numbers(200000);
SELECT toStartOfDay(time) AS d, max(ms), argMax(u32, ms) FROM keys GROUP BY d;
SELECT l, avg(s), sum(t), max(d), min(f), max(a) FROM (SELECT u32, sum(dec) AS s, sum(dec * u8) AS t, max(day) AS d, min(f64) AS f, argMax(low, time) AS l, any(u16) AS a FROM facts GROUP BY u32) GROUP BY l;
SELECT intDiv(sorted * 40 + u8, 4) AS k, count() AS c, sum(u16), sum(dec), max(u32), minIf(time, u8 = 1), max(f64), uniq(u16) FROM facts GROUP BY k ORDER BY c DESC LIMIT 10;
SELECT text, count() AS c FROM facts GROUP BY text ORDER BY c DESC, text LIMIT 10;
SELECT max(c) FROM (SELECT f32, maybe, toFixedString(substring(word, 1, 2), 2) AS code, f64 > 40 AS high, count() AS c FROM facts GROUP BY f32, maybe, code, high);
SELECT c, count() FROM (SELECT u64, count() AS c, sum(u8) FROM keys GROUP BY u64) GROUP BY c;
SELECT u64, u32, u8, word, count() AS c, avg(u8), max(dec) * 2 AS d, argMax(text, u32) FROM facts GROUP BY u64, u32, u8, word ORDER BY d DESC, c LIMIT 10;

-- Distinct values and quantiles.
SELECT count(DISTINCT u64), count(DISTINCT text), count(DISTINCT i64), count(DISTINCT ms), uniq(u32), uniq(u64) FROM facts;
SELECT u16, uniqExact(u64) AS u, uniqExact(ms), uniq(u32), quantileExact(maybe) AS q FROM facts GROUP BY u16 ORDER BY u + q DESC LIMIT 10;
SELECT low, uniq(u64), uniqExact(maybe), uniqExact(u32), quantileExact(0.9)(u32), quantileExact(0.5)(f64), quantile(0.5)(f32), stddevPop(f64) FROM facts GROUP BY low;
SELECT count() FROM (SELECT DISTINCT u16, low FROM facts);

-- Events and arrays of each user.
SELECT sum(level), sum(r[2]), countIf(found), sum(length(arraySort(steps))) FROM (
  SELECT u32, windowFunnel(8640000)(time, u8 < 3, u8 = 4, i8 > 0) AS level, retention(u8 = 1, i8 > 0, rare_u8) AS r,
    sequenceMatch('(?1).*(?2)')(time, u8 < 3, i8 > 0) AS found, groupArray((time, u8)) AS steps
  FROM facts GROUP BY u32);

-- Rollups.
CREATE TABLE totals (low LowCardinality(String), id UInt32, rows SimpleAggregateFunction(sum, UInt64), users AggregateFunction(uniq, UInt64),
  mean AggregateFunction(avg, UInt16), last AggregateFunction(argMax, Float64, DateTime))
ENGINE = AggregatingMergeTree ORDER BY (low, id) SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO totals SELECT low, intDiv(u32, 4) AS id, count(), uniqState(u64), avgState(u16), argMaxState(f64, time) FROM facts GROUP BY low, id;
ALTER TABLE totals ATTACH PARTITION tuple() FROM totals;
SELECT id % 1000 AS k, sum(rows), uniqMerge(users) AS u, avgMerge(mean), argMaxMerge(last) FROM totals GROUP BY k ORDER BY u DESC LIMIT 10;
SELECT low, sum(rows), uniqMerge(users) FROM totals FINAL GROUP BY low;

-- Sorts.
SELECT * FROM facts WHERE u8 != 2 ORDER BY time DESC, u64 LIMIT 10;
SELECT word FROM facts WHERE word != '' ORDER BY word LIMIT 10;
SELECT ms, text FROM facts WHERE low = 'west' ORDER BY f64, word LIMIT 100 OFFSET 5000;
SELECT max(u32), max(low), max(dec) FROM (SELECT u32, low, dec FROM facts WHERE sorted < 500 ORDER BY i32 LIMIT 2 BY wide_low);

-- Joins.
CREATE TABLE names (id UInt32, name String, kind LowCardinality(String), weight Float64) ENGINE = MergeTree ORDER BY id;
INSERT INTO names SELECT number, concat('name ', toString(number)), toString(number % 12), number / 7 FROM numbers(20000);
SELECT n.kind, count(), sum(f.dec) FROM facts AS f JOIN names AS n ON f.u32 = n.id GROUP BY n.kind;
SELECT a.kind, b.kind, max(b.name), sum(b.weight) FROM facts AS f JOIN names AS a ON f.u16 = a.id LEFT JOIN names AS b ON f.u32 = b.id WHERE a.kind IN ('1', '2', '3') GROUP BY a.kind, b.kind;
SELECT count(), sum(k.u8) FROM facts AS f JOIN (SELECT u64, u8 FROM keys WHERE u8 < 3) AS k ON f.u64 = k.u64;
SELECT count(), sum(k.u32) FROM facts AS f ASOF JOIN (SELECT toString(u8) AS kind, toDateTime(1702000000 + u32 * 200) AS at, u32 FROM keys WHERE u8 < 2) AS k ON f.few_low = k.kind AND f.time >= k.at;

-- Dictionaries, whose keys lie close together or far apart.
CREATE DICTIONARY near (k UInt64, v UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY 'SELECT number + 70000 AS k, number AS v FROM numbers(15000)')) LAYOUT(HASHED()) LIFETIME(0);
CREATE DICTIONARY far (k UInt64, v UInt64) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY 'SELECT toUInt64(intHash32(number)) AS k, number AS v FROM numbers(30000)')) LAYOUT(HASHED()) LIFETIME(0);
SELECT sum(dictGet('near', 'v', toUInt64(u32 + 70000))), sum(dictGet('far', 'v', toUInt64(intHash32(u32 * 2)))) FROM facts;

-- Functions.
SELECT sum(u32 + u16), sum(i32 - 1), sum(u16 + 1), sum(u32 * u8), sum(f64 * f64), sum(u32 / 3), sum(u64 % 1000), sum(intDiv(u32, 10)), sum(round(f64, 1)), sum(abs(i32)), sum(dec * u8), sum(dec * (1 - small_dec)) FROM facts;
SELECT max(toDate(time)), max(toYear(day)), max(toYYYYMM(day)), max(toStartOfMonth(day)), max(toStartOfDay(time, 'America/New_York')), max(toStartOfMinute(time)), max(toStartOfInterval(ms, INTERVAL 10 MINUTE)), max(toMinute(time)), max(toHour(time, 'America/New_York')) FROM facts;
SELECT multiIf(u8 < 2, 'few', u8 < 5, 'some', 'many') AS size, sum(if(i8 > 0, u32, 0)), sum(coalesce(maybe, 0)), max(if(u8 = 1, word, '')) FROM facts GROUP BY size;
SELECT sum(length(text)), max(lower(text)), max(substring(text, 3, 9)), sum(position(text, 'Path')), countIf(startsWith(text, 'http')), max(concat(word, '-', toString(u16))) FROM facts WHERE u8 < 3;
SELECT dict['a'] AS a, sum(length(list)), countIf(has(list, 2)) FROM facts GROUP BY a;
SELECT countIf(match(text, '[a-z]+/[0-9]+')), max(replaceRegexpOne(text, '^https?://([^/]+)/.*$', '\\1')), max(replaceRegexpAll(text, '[0-9]+', 'N')), max(domain(text)), max(path(text)), countIf(hasToken(text, 'line')), max(splitByChar('/', text)[2]) FROM facts WHERE low IN ('east', 'west');
SELECT max(JSONExtractString(json, 'w')), sum(JSONExtractInt(json, 'n')) FROM (SELECT concat(if(u8 = 0, '{"list": [1.5, null], "in": {"a": "\\n"}, "n":', '{"n":'), toString(i32), ',"ok":true,"w":"', word, '"}') AS json FROM facts WHERE low IN ('north', 'other'));

-- Subtotals, windows and FINAL.
SELECT low, u8, count(), sum(dec) FROM facts GROUP BY ROLLUP(low, u8) ORDER BY low, u8;
SELECT max(r), max(s), max(l), max(mean), max(peak) FROM (
  SELECT row_number() OVER w AS r, sum(u8) OVER w AS s, f64 - lagInFrame(f64) OVER w AS l, avg(f64) OVER (w ROWS 9 PRECEDING) AS mean, max(f64) OVER (w ROWS UNBOUNDED PRECEDING) AS peak
  FROM facts WHERE u8 < 4 WINDOW w AS (PARTITION BY wide_low ORDER BY time));
SELECT sorted, u32 FROM facts ORDER BY wide_low, time DESC LIMIT 1 BY wide_low;
CREATE TABLE versions (id UInt64, version UInt32, kind LowCardinality(String), value Float64) ENGINE = ReplacingMergeTree(version) ORDER BY id SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO versions SELECT number, 1, toString(number % 5), number FROM numbers(100000);
INSERT INTO versions SELECT number * 3, 2, 'new', 0 FROM numbers(12000);
SELECT kind, count(), avg(value) FROM versions FINAL GROUP BY kind;

-- Many small granules and frames, for the code that runs once for each.
CREATE TABLE granules (id UInt32, u8 UInt8, f64 Float64 CODEC(ZSTD), word String, low LowCardinality(String), maybe Nullable(UInt16) CODEC(Delta, LZ4))
ENGINE = MergeTree ORDER BY (low, id) SETTINGS min_bytes_for_wide_part = 0, index_granularity = 16, min_compress_block_size = 0;
INSERT INTO granules SELECT u32, u8, f64, word, low, maybe FROM facts LIMIT 40000;
SELECT max(word), sum(f64), sum(maybe), max(low) FROM granules WHERE u8 != 1 AND id > 10;
SELECT low, max(word), sum(maybe) FROM granules WHERE f64 > 30 AND id % 9 != 0 GROUP BY low;

-- Formats.
CREATE TABLE typed (id UInt64, time DateTime, name String, value Float64) ENGINE = MergeTree PARTITION BY toYYYYMM(time) ORDER BY id;
INSERT INTO typed VALUES (1, '2024-01-01 00:00:00', 'a', 0.5), (2, '2024-02-01 00:00:00', 'b', -1);
SELECT * FROM typed WHERE time >= '2024-02-01 00:00:00' AND id = 2 FORMAT PrettyCompact;
SELECT * FROM facts LIMIT 100;
SELECT low, day, u16, dec, word FROM facts WHERE low = 'north';
SELECT * FROM facts LIMIT 50 FORMAT JSONEachRow;
SELECT id, f64, word, low, maybe, toDate(id), toDateTime(id) FROM granules LIMIT 50 FORMAT CSV;
SELECT id, f64, word, low, maybe, toDate(id), toDateTime(id) FROM granules LIMIT 50 FORMAT Native;
SELECT id, f64, word, low, maybe, toDate(id), toDateTime(id) FROM granules LIMIT 50 FORMAT RowBinary;

-- A load of text. It runs in the last round, so that it delays no query. The rows fill more than a batch, from which on several threads parse them.
CREATE TABLE loaded (id UInt64, i32 Int32, f64 Float64, dec Decimal(18, 2), day Date, time DateTime, low LowCardinality(String), word String, maybe Nullable(Int32))
ENGINE = MergeTree ORDER BY (low, id) SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO loaded SELECT * FROM format(CSV,
  'id UInt64, i32 Int32, f64 Float64, dec Decimal(18, 2), day Date, time DateTime, low LowCardinality(String), word String, maybe Nullable(Int32)',
  (SELECT arrayStringConcat(groupArray(concatWithSeparator(',',
    number, intHash32(number) % 100003 - 3000 AS h, h / 8, toDecimal64(h, 2) / 100, toDate(19700 + h % 900), concat('"', toDateTime(1702000000 + number * 300), '"'),
    h % 13, concat('"', h * h, '"'), if(h % 11 = 0, '\\N', toString(h % 5000)))), '\n') FROM numbers(100000)));
