-- The queries of LargeTable, one a line after its name. Each ORDER BY is total, and no result is a float.
a filtered sum: SELECT count(), sum(revenue) FROM views WHERE load_ms > 15000 AND is_robot = 0
by day: SELECT toDate(seen) AS d, count(), sum(load_ms) FROM views GROUP BY d ORDER BY d
by country and campaign: SELECT country, campaign, count() AS c FROM views GROUP BY country, campaign ORDER BY c DESC, country, campaign LIMIT 10
uniq for 400 keys: SELECT campaign, uniq(visitor) FROM views GROUP BY campaign ORDER BY campaign
distinct visitors: SELECT count(DISTINCT visitor) FROM views
top 10 of visitors: SELECT visitor, count() AS c, sum(load_ms) FROM views GROUP BY visitor ORDER BY c DESC, visitor LIMIT 10
a join with all visitors: SELECT plan, count(), sum(load_ms * age) FROM views JOIN visitors ON visitor = id GROUP BY plan ORDER BY plan
IN a subquery: SELECT count() FROM views WHERE visitor IN (SELECT id FROM visitors WHERE age < 21)
the ten slowest: SELECT * FROM views ORDER BY load_ms DESC, seen, visitor LIMIT 10
one site: SELECT url, count() AS c FROM views WHERE site = 7 GROUP BY url ORDER BY c DESC, url LIMIT 10
LIKE: SELECT count() FROM views WHERE url LIKE '%garden/12%'
top 10 of URLs: SELECT url, count() AS c FROM views GROUP BY url ORDER BY c DESC, url LIMIT 10
