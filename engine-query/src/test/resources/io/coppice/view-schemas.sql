-- Schemas in the manner of products that keep their data in MergeTree tables. One statement a line.

-- Traces: spans, a table of time ranges by trace, and call counts between services.
CREATE TABLE spans (started DateTime64(9, 'UTC') CODEC(Delta, ZSTD(1)), trace String, span String, parent String, service LowCardinality(String), operation LowCardinality(String), nanos UInt64, labels Map(LowCardinality(String), String), notes Nested(at DateTime64(9, 'UTC'), text String), INDEX by_trace trace TYPE bloom_filter(0.01) GRANULARITY 1, INDEX by_label mapKeys(labels) TYPE bloom_filter(0.01) GRANULARITY 1) ENGINE = MergeTree PARTITION BY toDate(started) ORDER BY (service, operation, toUnixTimestamp64Nano(started)) TTL toDateTime(started) + toIntervalYear(60) SETTINGS ttl_only_drop_parts = 1
CREATE TABLE trace_ranges (trace String, first DateTime('UTC'), last DateTime('UTC')) ENGINE = MergeTree PARTITION BY toDate(first) ORDER BY (trace, first)
CREATE MATERIALIZED VIEW IF NOT EXISTS trace_ranges_feed TO trace_ranges AS SELECT trace, min(started) AS first, max(started) AS last FROM spans WHERE trace != '' GROUP BY trace
CREATE TABLE calls (caller LowCardinality(String), callee LowCardinality(String), minute DateTime('UTC'), n SimpleAggregateFunction(sum, UInt64), slowest SimpleAggregateFunction(max, UInt64)) ENGINE = AggregatingMergeTree ORDER BY (minute, caller, callee)
CREATE MATERIALIZED VIEW calls_feed TO calls AS SELECT up.service AS caller, down.service AS callee, toStartOfMinute(down.started) AS minute, count() AS n, max(down.nanos) AS slowest FROM spans AS up INNER JOIN spans AS down ON up.span = down.parent WHERE up.service != down.service GROUP BY minute, caller, callee
CREATE MATERIALIZED VIEW label_names ENGINE = ReplacingMergeTree ORDER BY (service, label) AS SELECT DISTINCT service, label FROM spans ARRAY JOIN mapKeys(labels) AS label
INSERT INTO spans SELECT fromUnixTimestamp64Milli(toInt64(1735689600000 + number * 700), 'UTC'), toString(intDiv(number, 4)), toString(number), if(number % 4 = 0, '', toString(number - 1)), ['edge', 'cart', 'store'][number % 3 + 1], concat('op', toString(number % 5)), number * 37 % 1000, map(concat('l', toString(number % 4)), 'x'), [], [] FROM numbers(400)
INSERT INTO spans (started, trace, span, service, labels) VALUES ('2025-01-02 00:00:00.5', '7', 'late', 'edge', {'retry': '1'})
OPTIMIZE TABLE calls FINAL
OPTIMIZE TABLE label_names FINAL
SELECT min(first), max(last) FROM trace_ranges WHERE trace = '7'
SELECT * FROM calls ORDER BY ALL
SELECT * FROM label_names ORDER BY ALL

-- Metrics: samples rolled up in two steps.
CREATE TABLE samples (metric LowCardinality(String), series UInt64, millis Int64 CODEC(DoubleDelta, ZSTD), value Float64 CODEC(Gorilla, ZSTD)) ENGINE = MergeTree PARTITION BY toDate(intDiv(millis, 1000)) ORDER BY (metric, series, millis)
CREATE TABLE samples_minute (metric LowCardinality(String), series UInt64, millis Int64, low SimpleAggregateFunction(min, Float64), total SimpleAggregateFunction(sum, Float64), newest AggregateFunction(argMax, Float64, Int64)) ENGINE = AggregatingMergeTree ORDER BY (metric, series, millis)
CREATE TABLE samples_hour AS samples_minute
CREATE MATERIALIZED VIEW to_minutes TO samples_minute AS SELECT metric, series, intDiv(s.millis, 60000) * 60000 AS millis, min(value) AS low, sum(value) AS total, argMaxState(value, s.millis) AS newest FROM samples AS s GROUP BY metric, series, millis
CREATE MATERIALIZED VIEW to_hours TO samples_hour AS SELECT metric, series, intDiv(millis, 3600000) * 3600000 AS millis, min(low) AS low, sum(total) AS total, argMaxMergeState(newest) AS newest FROM samples_minute GROUP BY metric, series, millis
INSERT INTO samples SELECT 'load', number % 3, 1735689600000 + number * 15000, number % 17 / 4 FROM numbers(500)
INSERT INTO samples SELECT 'load', number % 3, 1735689600001 + number * 15000, number % 5 FROM numbers(300)
OPTIMIZE TABLE samples_hour FINAL
SELECT series, millis, low, total, finalizeAggregation(newest) FROM samples_hour ORDER BY series, millis

-- Model calls: updates of a record arrive through a Null table and are folded.
CREATE TABLE run_updates (project String, run String, seen DateTime64(3, 'UTC'), title Nullable(String), tags Array(String), tokens Map(String, UInt64), cost Decimal(18, 6)) ENGINE = Null
CREATE TABLE runs (project String, run String, first_seen SimpleAggregateFunction(min, DateTime64(3, 'UTC')), title SimpleAggregateFunction(anyLast, Nullable(String)), tags SimpleAggregateFunction(groupUniqArrayArray, Array(String)), tokens SimpleAggregateFunction(sumMap, Map(String, UInt64)), cost SimpleAggregateFunction(sum, Decimal(38, 6))) ENGINE = AggregatingMergeTree ORDER BY (project, run)
CREATE MATERIALIZED VIEW runs_feed TO runs AS SELECT project, run, min(seen) AS first_seen, anyLast(title) AS title, groupUniqArrayArray(tags) AS tags, sumMap(tokens) AS tokens, sum(cost) AS cost FROM run_updates GROUP BY project, run
CREATE VIEW project_costs AS SELECT project, sum(cost) AS cost, uniqExact(run) AS run_count FROM runs GROUP BY project
INSERT INTO run_updates VALUES ('p', 'a', '2025-01-01 10:00:00.100', 'draft', ['x'], {'in': 5}, 0.25), ('p', 'b', '2025-01-01 10:00:01', NULL, [], {}, 0), ('q', 'a', '2025-01-01 10:00:02', 'other', ['y'], {'out': 1}, 1)
ALTER TABLE run_updates ADD COLUMN release String DEFAULT 'unknown'
INSERT INTO run_updates (project, run, seen, tags, tokens, cost) VALUES ('p', 'a', '2025-01-01 09:00:00', ['z', 'x'], {'in': 1, 'out': 9}, 0.5)
SELECT project, run, first_seen, title, arraySort(tags), tokens, cost FROM runs FINAL ORDER BY project, run
SELECT * FROM project_costs WHERE project = 'p'

-- Product analytics: raw JSON is parsed into events, which feed visits.
CREATE TABLE intake (body String) ENGINE = Null
CREATE TABLE events (team Int64, name String, person String, at DateTime('UTC'), details String, browser String MATERIALIZED JSONExtractString(details, 'browser')) ENGINE = ReplacingMergeTree PARTITION BY toYYYYMM(at) ORDER BY (team, toDate(at), name, cityHash64(person), at) SAMPLE BY cityHash64(person)
CREATE MATERIALIZED VIEW intake_feed TO events AS SELECT JSONExtractInt(body, 'team') AS team, JSONExtractString(body, 'name') AS name, JSONExtractString(body, 'person') AS person, toDateTime(JSONExtractUInt(body, 'at'), 'UTC') AS at, JSONExtractRaw(body, 'details') AS details FROM intake
CREATE MATERIALIZED VIEW visits ENGINE = AggregatingMergeTree ORDER BY (team, person) AS SELECT team, person, argMinState(browser, at) AS first_browser, countIfState(name = 'view') AS pages FROM events GROUP BY team, person
INSERT INTO intake SELECT concat('{"team":', toString(number % 2), ',"name":"', if(number % 3 = 0, 'click', 'view'), '","person":"p', toString(number % 5), '","at":', toString(1735689600 + number * 60), ',"details":{"browser":"b', toString(number % 4), '"}}') FROM numbers(60)
OPTIMIZE TABLE events FINAL
SELECT team, person, argMinMerge(first_browser), countIfMerge(pages) FROM visits GROUP BY team, person ORDER BY team, person

-- Error tracking: two kinds of records under one name, and hourly counts.
CREATE TABLE log_errors (project UInt64, at DateTime('UTC'), level LowCardinality(String), tags Nested(key String, value String)) ENGINE = MergeTree ORDER BY (project, at)
CREATE TABLE log_timings (project UInt64, at DateTime('UTC'), millis UInt32) ENGINE = MergeTree ORDER BY (project, at)
CREATE TABLE everything (project UInt64, at DateTime('UTC'), level LowCardinality(String), millis UInt32) ENGINE = Merge(currentDatabase(), '^log_')
INSERT INTO log_errors SELECT number % 3, toDateTime(1735689600 + number * 500, 'UTC'), ['warn', 'fatal'][number % 2 + 1], ['host'], [toString(number % 4)] FROM numbers(30)
CREATE MATERIALIZED VIEW errors_hourly ENGINE = SummingMergeTree ORDER BY (project, hour, host) POPULATE AS SELECT project, toStartOfHour(at) AS hour, tags.value[indexOf(tags.key, 'host')] AS host, count() AS n FROM log_errors GROUP BY project, hour, host
INSERT INTO log_errors VALUES (1, '2025-01-01 00:10:00', 'warn', ['host'], ['1'])
INSERT INTO log_timings SELECT number % 3, toDateTime(1735689600 + number, 'UTC'), number FROM numbers(20)
OPTIMIZE TABLE errors_hourly FINAL
SELECT * FROM errors_hourly WHERE project = 1 ORDER BY ALL
SELECT _table, level, count(), sum(millis) FROM everything WHERE project < 2 GROUP BY ALL ORDER BY ALL
