-- The queries of the workload "ticks", one a line after its name. Each ORDER BY before a LIMIT is total, so that the answers can be compared.
bars of a minute: SELECT symbol, toStartOfMinute(ts) AS m, argMin(price, ts) AS o, max(price), min(price), argMax(price, ts) AS c, sum(size) AS volume FROM trades GROUP BY symbol, m ORDER BY volume DESC, symbol, m LIMIT 20
weighted price by day: SELECT symbol, toDate(ts) AS d, sum(price * size) / sum(size), sumIf(size, side = 'buy'), count() FROM trades GROUP BY symbol, d ORDER BY symbol, d
spread at each trade: SELECT t.symbol, count(), avg(q.ask - q.bid), countIf(t.price > q.ask) FROM trades AS t ASOF JOIN quotes AS q ON t.symbol = q.symbol AND t.ts >= q.ts GROUP BY t.symbol ORDER BY t.symbol
moving averages: SELECT symbol, countIf(fast > slow + 0.0001) FROM (SELECT symbol, avg(price) OVER (PARTITION BY symbol ORDER BY ts ROWS BETWEEN 9 PRECEDING AND CURRENT ROW) AS fast, avg(price) OVER (PARTITION BY symbol ORDER BY ts ROWS BETWEEN 49 PRECEDING AND CURRENT ROW) AS slow FROM trades) GROUP BY symbol ORDER BY symbol
volatility: SELECT symbol, stddevPop(r) * 10000 AS v FROM (SELECT symbol, log(price / lagInFrame(price, 1, price) OVER (PARTITION BY symbol ORDER BY ts)) AS r FROM trades) GROUP BY symbol ORDER BY symbol
drawdown: SELECT symbol, max(peak - price) FROM (SELECT symbol, price, max(price) OVER (PARTITION BY symbol ORDER BY ts ROWS UNBOUNDED PRECEDING) AS peak FROM trades) GROUP BY symbol ORDER BY symbol
last quote: SELECT symbol, ts, bid, ask FROM quotes ORDER BY symbol, ts DESC LIMIT 1 BY symbol
largest trades of each venue: SELECT venue, symbol, ts, size FROM (SELECT *, row_number() OVER (PARTITION BY venue, toDate(ts) ORDER BY size DESC, ts) AS n FROM trades) WHERE n <= 3 ORDER BY venue, ts
running volume of the market: SELECT toStartOfHour(ts) AS h, max(total) FROM (SELECT ts, sum(size) OVER (ORDER BY ts ROWS UNBOUNDED PRECEDING) AS total FROM trades) GROUP BY h ORDER BY h
the tape of a day: SELECT ts, symbol, venue, side, size FROM trades WHERE toDate(ts) = '2024-03-05' ORDER BY ts
filled bars: SELECT toStartOfInterval(ts, INTERVAL 10 SECOND) AS s, argMax(price, ts) AS last, sum(size) FROM trades WHERE symbol = 'S17' GROUP BY s ORDER BY s WITH FILL STEP INTERVAL 10 SECOND INTERPOLATE (last)
