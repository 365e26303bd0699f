-- The queries of WebAnalytics, one a line after its name. The first 43 are of ClickBench's kinds, in its order.
-- Each ORDER BY is total, so that the answers can be compared.
count: SELECT count() FROM visits
count, filter on a byte: SELECT count() FROM visits WHERE ad_network != 0
sum, count, avg: SELECT sum(ad_network), count(), avg(screen_width) FROM visits
avg of UInt64: SELECT avg(visitor % 1000000007) FROM visits
distinct visitors: SELECT count(DISTINCT visitor) FROM visits
distinct phrases: SELECT count(DISTINCT phrase) FROM visits
min and max date: SELECT min(day), max(day) FROM visits
by a byte: SELECT ad_network, count() AS c FROM visits WHERE ad_network != 0 GROUP BY ad_network ORDER BY c DESC, ad_network
distinct by region: SELECT region, count(DISTINCT visitor) AS u FROM visits GROUP BY region ORDER BY u DESC, region LIMIT 10
four aggregates by region: SELECT region, sum(ad_network), count() AS c, avg(screen_width), count(DISTINCT visitor) FROM visits GROUP BY region ORDER BY c DESC, region LIMIT 10
distinct by a rare string: SELECT phone, count(DISTINCT visitor) AS u FROM visits WHERE phone != '' GROUP BY phone ORDER BY u DESC, phone LIMIT 10
distinct by number and string: SELECT phone_maker, phone, count(DISTINCT visitor) AS u FROM visits WHERE phone != '' GROUP BY phone_maker, phone ORDER BY u DESC, phone_maker, phone LIMIT 10
by phrase: SELECT phrase, count() AS c FROM visits WHERE phrase != '' GROUP BY phrase ORDER BY c DESC, phrase LIMIT 10
distinct by phrase: SELECT phrase, count(DISTINCT visitor) AS u FROM visits WHERE phrase != '' GROUP BY phrase ORDER BY u DESC, phrase LIMIT 10
by engine and phrase: SELECT search_engine, phrase, count() AS c FROM visits WHERE phrase != '' GROUP BY search_engine, phrase ORDER BY c DESC, search_engine, phrase LIMIT 10
by visitor: SELECT visitor, count() AS c FROM visits GROUP BY visitor ORDER BY c DESC, visitor LIMIT 10
by visitor and phrase: SELECT visitor, phrase, count() AS c FROM visits GROUP BY visitor, phrase ORDER BY c DESC, visitor, phrase LIMIT 10
the same, unordered: SELECT count() FROM (SELECT visitor, phrase, count() AS c FROM visits GROUP BY visitor, phrase LIMIT 10) WHERE c > 0
by visitor, minute, phrase: SELECT visitor, toMinute(seen) AS m, phrase, count() AS c FROM visits GROUP BY visitor, m, phrase ORDER BY c DESC, visitor, m, phrase LIMIT 10
one visitor: SELECT visitor FROM visits WHERE visitor = 5749994364838983297
LIKE: SELECT count() FROM visits WHERE url LIKE '%garden%'
LIKE, by phrase: SELECT phrase, min(url), count() AS c FROM visits WHERE url LIKE '%garden%' AND phrase != '' GROUP BY phrase ORDER BY c DESC, phrase LIMIT 10
two LIKEs, by phrase: SELECT phrase, min(url), min(title), count() AS c, count(DISTINCT visitor) FROM visits WHERE title LIKE '%Garden%' AND url NOT LIKE '%.garden.%' AND phrase != '' GROUP BY phrase ORDER BY c DESC, phrase LIMIT 10
all columns, LIKE, top 10: SELECT * FROM visits WHERE url LIKE '%garden%' ORDER BY seen, id LIMIT 10
top 10 by time: SELECT phrase FROM visits WHERE phrase != '' ORDER BY seen, id LIMIT 10
top 10 by phrase: SELECT phrase FROM visits WHERE phrase != '' ORDER BY phrase LIMIT 10
top 10 by time and phrase: SELECT phrase FROM visits WHERE phrase != '' ORDER BY seen, phrase LIMIT 10
URL length by site: SELECT site, avg(length(url)) AS l, count() AS c FROM visits WHERE url != '' GROUP BY site HAVING c > 5000 ORDER BY l DESC, site LIMIT 25
regular expression: SELECT replaceRegexpOne(referrer, '^https?://(?:www\\.)?([^/]+)/.*$', '\\1') AS host, avg(length(referrer)) AS l, count() AS c, min(referrer) FROM visits WHERE referrer != '' GROUP BY host HAVING c > 5000 ORDER BY l DESC, host LIMIT 25
90 sums: SELECT {90 sums} FROM visits
by engine and address: SELECT search_engine, address, count() AS c, sum(is_reload), avg(screen_width) FROM visits WHERE phrase != '' GROUP BY search_engine, address ORDER BY c DESC, search_engine, address LIMIT 10
by id and address, filtered: SELECT id, address, count() AS c, sum(is_reload), avg(screen_width) FROM visits WHERE phrase != '' GROUP BY id, address ORDER BY c DESC, id LIMIT 10
by id and address: SELECT id, address, count() AS c, sum(is_reload), avg(screen_width) FROM visits GROUP BY id, address ORDER BY c DESC, id LIMIT 10
by URL: SELECT url, count() AS c FROM visits GROUP BY url ORDER BY c DESC, url LIMIT 10
by a constant and URL: SELECT 1 AS one, url, count() AS c FROM visits GROUP BY one, url ORDER BY c DESC, url LIMIT 10
by dependent keys: SELECT address, address - 1, address - 2, address - 3, count() AS c FROM visits GROUP BY address, address - 1, address - 2, address - 3 ORDER BY c DESC, address LIMIT 10
one site: URLs: SELECT url, count() AS c FROM visits WHERE site = 2 AND day BETWEEN '2024-07-01' AND '2024-07-31' AND is_robot = 0 AND is_reload = 0 AND url != '' GROUP BY url ORDER BY c DESC, url LIMIT 10
one site: titles: SELECT title, count() AS c FROM visits WHERE site = 2 AND day BETWEEN '2024-07-01' AND '2024-07-31' AND is_robot = 0 AND is_reload = 0 AND title != '' GROUP BY title ORDER BY c DESC, title LIMIT 10
one site: links, offset: SELECT url, count() AS c FROM visits WHERE site = 2 AND day BETWEEN '2024-07-01' AND '2024-07-31' AND is_reload = 0 AND is_link != 0 AND is_download = 0 GROUP BY url ORDER BY c DESC, url LIMIT 10 OFFSET 1000
one site: five keys: SELECT source, search_engine, ad_network, CASE WHEN search_engine = 0 AND ad_network = 0 THEN referrer ELSE '' END AS origin, url, count() AS c FROM visits WHERE site = 2 AND day BETWEEN '2024-07-01' AND '2024-07-31' AND is_reload = 0 GROUP BY source, search_engine, ad_network, origin, url ORDER BY c DESC, source, search_engine, ad_network, origin, url LIMIT 10 OFFSET 1000
one site: by hash and day: SELECT url_hash, day, count() AS c FROM visits WHERE site = 2 AND day BETWEEN '2024-07-01' AND '2024-07-31' AND is_reload = 0 AND source IN (-1, 6) AND referrer_hash = 0 GROUP BY url_hash, day ORDER BY c DESC, url_hash, day LIMIT 10 OFFSET 100
one site: by window size: SELECT window_width, window_height, count() AS c FROM visits WHERE site = 2 AND day BETWEEN '2024-07-01' AND '2024-07-31' AND is_reload = 0 AND is_robot = 0 AND url_hash = 1 GROUP BY window_width, window_height ORDER BY c DESC, window_width, window_height LIMIT 10 OFFSET 100
one site: by minute: SELECT toStartOfMinute(seen) AS m, count() FROM visits WHERE site = 2 AND day BETWEEN '2024-07-14' AND '2024-07-15' AND is_reload = 0 AND is_robot = 0 GROUP BY m ORDER BY m LIMIT 10 OFFSET 1000
all columns, latest 10: SELECT * FROM visits ORDER BY seen DESC, id LIMIT 10
IN a subquery: SELECT count() FROM visits WHERE visitor IN (SELECT visitor FROM visits WHERE site = 40)
quantile of a Nullable: SELECT search_engine, quantileExact(0.9)(load_ms) FROM visits GROUP BY search_engine ORDER BY search_engine
by hour: SELECT toStartOfHour(seen) AS h, count() FROM visits GROUP BY h ORDER BY h
Decimal by LowCardinality: SELECT country, count(), sum(revenue) FROM visits GROUP BY country ORDER BY country
filter on LowCardinality: SELECT count(), avg(load_ms) FROM visits WHERE country IN ('C3', 'C7') AND browser != 'B1'
arrays: SELECT count(), sum(length(goals)) FROM visits WHERE has(goals, 7)
maps: SELECT labels['k1'] AS v, count() AS c FROM visits GROUP BY v ORDER BY c DESC, v LIMIT 10
string functions: SELECT sum(length(lower(title))), max(substring(url, 9, 12)) FROM visits
match: SELECT count() FROM visits WHERE match(url, 'garden/[a-z]+/[0-9]+')
