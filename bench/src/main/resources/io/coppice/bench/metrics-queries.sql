-- The queries of the workload "metrics", one a line after its name. Each ORDER BY before a LIMIT is total, so that the answers can be compared.
one series by hour: SELECT toStartOfHour(ts) AS t, avg(value), max(value) FROM samples WHERE metric = 'cpu' AND host = 'host-17' GROUP BY t ORDER BY t
regions by local day: SELECT region, toStartOfDay(ts) AS d, avg(value), min(value), max(value) FROM samples WHERE metric IN ('cpu', 'memory', 'load') GROUP BY region, d ORDER BY region, d
  DuckDB: SELECT region, date_trunc('day', ts AT TIME ZONE 'Europe/Berlin') AS d, avg(value), min(value), max(value) FROM samples WHERE metric IN ('cpu', 'memory', 'load') GROUP BY region, d ORDER BY region, d
latest value of each series: SELECT metric, host, argMax(value, ts), max(ts) FROM samples GROUP BY metric, host ORDER BY metric, host
busiest hosts: SELECT host, quantileExact(0.95)(value) AS p95, stddevPop(value) FROM samples WHERE metric = 'cpu' GROUP BY host ORDER BY p95 DESC, host LIMIT 10
  DuckDB: SELECT host, quantile_disc(value, 0.95) AS p95, stddev_pop(value) FROM samples WHERE metric = 'cpu' GROUP BY host ORDER BY p95 DESC, host LIMIT 10
above a threshold: SELECT metric, countIf(value > 90), avgIf(value, value > 90), count() FROM samples WHERE ts >= '2024-10-28 00:00:00' GROUP BY metric ORDER BY metric
  DuckDB: SELECT metric, count_if(value > 90), avg(value) FILTER (value > 90), count() FROM samples WHERE ts >= '2024-10-28 00:00:00' GROUP BY metric ORDER BY metric
change between hours: SELECT host, max(abs(step)) AS jump FROM (SELECT host, v - lagInFrame(v, 1, v) OVER (PARTITION BY host ORDER BY t) AS step FROM (SELECT host, toStartOfHour(ts) AS t, max(value) AS v FROM samples WHERE metric = 'requests' GROUP BY host, t)) GROUP BY host ORDER BY jump DESC, host LIMIT 10
  DuckDB: SELECT host, max(abs(step)) AS jump FROM (SELECT host, v - lag(v, 1, v) OVER (PARTITION BY host ORDER BY t) AS step FROM (SELECT host, date_trunc('hour', ts) AS t, max(value) AS v FROM samples WHERE metric = 'requests' GROUP BY host, t)) GROUP BY host ORDER BY jump DESC, host LIMIT 10
FINAL, merged: SELECT state, count(), avg(battery) FROM devices FINAL GROUP BY state ORDER BY state
  DuckDB: SELECT state, count(), avg(battery) FROM (SELECT arg_max(state, version) AS state, arg_max(battery, version) AS battery FROM devices GROUP BY id) GROUP BY state ORDER BY state
FINAL, not merged: SELECT state, count(), max(uptime) FROM device_updates FINAL WHERE battery < 20 GROUP BY state ORDER BY state
  DuckDB: SELECT state, count(), max(uptime) FROM (SELECT arg_max(state, version) AS state, arg_max(battery, version) AS battery, arg_max(uptime, version) AS uptime FROM device_updates GROUP BY id) WHERE battery < 20 GROUP BY state ORDER BY state
latest state by argMax: SELECT s, count() FROM (SELECT id, argMax(state, version) AS s FROM device_updates GROUP BY id) GROUP BY s ORDER BY s
