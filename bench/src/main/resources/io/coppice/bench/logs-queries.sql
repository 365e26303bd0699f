-- The queries of the workload "logs", one a line after its name. Each ORDER BY before a LIMIT is total, so that the answers can be compared.
errors by five minutes: SELECT toStartOfFiveMinutes(ts) AS t, count() AS c, countIf(level = 'ERROR') AS errors FROM logs WHERE ts >= '2024-10-28 00:00:00' GROUP BY t ORDER BY t
  DuckDB: SELECT time_bucket(INTERVAL 5 MINUTE, ts) AS t, count() AS c, count_if(level = 'ERROR') AS errors FROM logs WHERE ts >= '2024-10-28 00:00:00' GROUP BY t ORDER BY t
one trace: SELECT ts, service, message FROM logs WHERE trace_id = 'b82acbac31addde8' ORDER BY ts
a rare token: SELECT service, count() FROM logs WHERE hasToken(message, 'OutOfMemoryError') GROUP BY service ORDER BY service
  DuckDB: SELECT service, count() FROM logs WHERE message LIKE '%OutOfMemoryError%' GROUP BY service ORDER BY service
latest errors: SELECT ts, host, status, message FROM logs WHERE level = 'ERROR' AND service IN ('service-2', 'service-3', 'service-7') ORDER BY ts DESC LIMIT 100
latency by path: SELECT path(url) AS p, count() AS c, avg(duration_ms), quantileExact(0.99)(duration_ms) FROM logs WHERE service = 'service-1' GROUP BY p ORDER BY c DESC, p LIMIT 20
  DuckDB: SELECT split_part(substr(url, 20), '?', 1) AS p, count() AS c, avg(duration_ms), quantile_disc(duration_ms, 0.99) FROM logs WHERE service = 'service-1' GROUP BY p ORDER BY c DESC, p LIMIT 20
by attributes: SELECT attributes['region'] AS region, attributes['version'] AS version, count(), uniqExact(user_id) FROM logs WHERE status >= 500 GROUP BY region, version ORDER BY region, version
fields of JSON: SELECT JSONExtractString(payload, 'plan') AS plan, sum(JSONExtractUInt(payload, 'bytes')) FROM logs WHERE ts >= '2024-10-29 00:00:00' GROUP BY plan ORDER BY plan
  DuckDB: SELECT payload ->> 'plan' AS plan, sum((payload ->> 'bytes')::UBIGINT) FROM logs WHERE ts >= '2024-10-29 00:00:00' GROUP BY plan ORDER BY plan
patterns of messages: SELECT replaceRegexpAll(message, '[0-9]+', 'N') AS pattern, count() AS c FROM logs WHERE level IN ('ERROR', 'WARN') GROUP BY pattern ORDER BY c DESC, pattern LIMIT 10
  DuckDB: SELECT regexp_replace(message, '[0-9]+', 'N', 'g') AS pattern, count() AS c FROM logs WHERE level IN ('ERROR', 'WARN') GROUP BY pattern ORDER BY c DESC, pattern LIMIT 10
status by local hour: SELECT toHour(ts, 'Europe/Berlin') AS h, multiIf(status >= 500, 'failed', status >= 400, 'refused', 'served') AS outcome, count(), max(duration_ms) FROM logs GROUP BY h, outcome ORDER BY h, outcome
  DuckDB: SELECT hour(ts AT TIME ZONE 'Europe/Berlin') AS h, CASE WHEN status >= 500 THEN 'failed' WHEN status >= 400 THEN 'refused' ELSE 'served' END AS outcome, count(), max(duration_ms) FROM logs GROUP BY h, outcome ORDER BY h, outcome
