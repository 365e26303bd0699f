-- The queries of the workload "rollup", one a line after its name. Each ORDER BY before a LIMIT is total, so that the answers can be compared.
totals by day: SELECT toDate(hour) AS d, sum(actions), sum(revenue), uniqMerge(users) FROM hourly GROUP BY d ORDER BY d
countries: SELECT country, sum(actions) AS c, uniqMerge(users), avgMerge(mean_millis), max(slowest) FROM hourly GROUP BY country ORDER BY c DESC, country
one event by hour: SELECT hour, sum(actions), uniqMerge(users) FROM hourly WHERE event = 'purchase' GROUP BY hour ORDER BY hour
latency by event: SELECT event, quantilesTimingMerge(0.5, 0.99)(latency), avgMerge(mean_millis) FROM hourly GROUP BY event ORDER BY event
every group: SELECT event, country, hour, sum(actions) AS c, uniqMerge(users) AS u FROM hourly GROUP BY event, country, hour ORDER BY u DESC, event, country, hour LIMIT 10
FINAL of the hours: SELECT event, count(), max(actions), max(finalizeAggregation(users)) FROM hourly FINAL GROUP BY event ORDER BY event
the best users: SELECT user_id, sum(revenue) AS r, sum(actions), argMaxMerge(last_time) FROM by_user GROUP BY user_id ORDER BY r DESC, user_id LIMIT 10
FINAL of the users: SELECT intDiv(actions, 10) AS tens, count(), sum(revenue) FROM by_user FINAL GROUP BY tens ORDER BY tens
