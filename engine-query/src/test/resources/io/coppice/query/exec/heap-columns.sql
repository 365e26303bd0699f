-- The queries of HeapColumnsTest, one a line. Each kind of operator has one.
SELECT sum(cityHash64(k, n, f, d, t, s, ns, lc, u, rare, a, m, p, big)) FROM t
SELECT sum(cityHash64(k, n, f, d, t, s, ns, lc, u, rare, a, m, p, big)) FROM r
SELECT n + 1, s, a, m FROM t WHERE s LIKE '%77%' AND has(a, 1)
SELECT n + 1, s FROM t WHERE k = 5
SELECT sum(length(s)), sum(length(a)), sum(p.x), sum(length(m.keys)) FROM t WHERE has(a, 1)
SELECT sum(twice), sum(added), sum(length(derived)) FROM t WHERE n > 5
SELECT sum(_part_offset), sum(length(_part)) FROM t
SELECT n + rowNumberInAllBlocks(), s FROM t LIMIT 10 OFFSET 100000
SELECT count() FROM t WHERE n IN (1, 2, 3) AND s IN ('s1', 's2')
SELECT count() FROM t WHERE n IN (SELECT k FROM r WHERE n < 10)
SELECT count() FROM t WHERE s IN (SELECT s FROM r WHERE n < 10)
SELECT count() FROM t WHERE (n, s) IN (SELECT n, s FROM r WHERE n < 10)
SELECT count() FROM t WHERE k IN (SELECT n FROM r)
SELECT count() FROM t WHERE n < (SELECT avg(n) FROM r)
SELECT count() FROM t WHERE EXISTS (SELECT 1 FROM r WHERE n = 5)
SELECT sum(number + n) FROM numbers(100000) AS x, (SELECT n FROM t WHERE k = 1) AS y
SELECT sum(e) FROM t ARRAY JOIN a AS e
SELECT sum(length(s) + e) FROM t LEFT ARRAY JOIN a AS e
SELECT sum(n) FROM (SELECT n FROM t UNION ALL SELECT n FROM r)
SELECT n, count(), sum(d), avg(f), min(t) FROM t GROUP BY n HAVING count() > 1
SELECT s, lc, count() FROM t GROUP BY s, lc
SELECT lc, uniq(s), uniqExact(u), max(s), argMax(s, k), quantile(f) FROM t GROUP BY lc
SELECT lc, groupArray(n), sumIf(n, k > 5), any(a) FROM t GROUP BY lc
SELECT k, count() FROM t GROUP BY k
SELECT lc, n, count() FROM t GROUP BY ROLLUP(lc, n)
SELECT lc, count() FROM t GROUP BY lc WITH TOTALS
SELECT DISTINCT s, n FROM t
SELECT s, n FROM t LIMIT 1 BY s
SELECT n FROM t INTERSECT SELECT k FROM r
SELECT s, a FROM t ORDER BY s, f
SELECT s, a FROM t ORDER BY f DESC LIMIT 10
SELECT n, s FROM t ORDER BY n LIMIT 5 WITH TIES
SELECT k, s FROM t ORDER BY k
SELECT k, s FROM t ORDER BY k DESC LIMIT 10
SELECT k, s FROM t ORDER BY k, s
SELECT n * 2 AS e FROM t WHERE k < 100 ORDER BY e WITH FILL
SELECT s, sum(n) OVER (PARTITION BY lc ORDER BY f), row_number() OVER () FROM t
SELECT t.s, r.ns FROM t JOIN r ON t.k = r.k
SELECT t.s, r.ns FROM t FULL JOIN r ON t.s = r.ns
SELECT t.s, r.s FROM t ASOF JOIN r ON t.n = r.n AND t.t >= r.t
SELECT sum(n), max(length(s)) FROM r FINAL
WITH RECURSIVE c AS (SELECT k + 0 AS i FROM t WHERE k = 1 UNION ALL SELECT i + 1 FROM c WHERE i < 5) SELECT sum(i) FROM c
SELECT count() FROM t WHERE k < 50000
SELECT max(s), sum(n) FROM w
SELECT sumMerge(total), uniqMerge(names) FROM states WHERE n % 3 = 1
SELECT sum(k) FROM pro WHERE s = 's77'
SELECT n, lc, count() FROM t GROUP BY GROUPING SETS ((n), (lc))
SELECT s FROM t QUALIFY row_number() OVER (PARTITION BY n ORDER BY f) <= 2
SELECT n + 1, s, a FROM t SETTINGS max_result_bytes = 1000000000
-- Operators that spill.
SELECT s, a FROM t ORDER BY s, f SETTINGS max_bytes_before_external_sort = 1000000
SELECT ns, count(), max(s) FROM t GROUP BY ns SETTINGS max_bytes_before_external_group_by = 1000000
SELECT DISTINCT ns FROM t SETTINGS max_bytes_before_external_group_by = 1000000
SELECT max(r.ns) FROM t JOIN r ON t.k = r.k SETTINGS max_bytes_before_external_join = 1000000
SELECT count() FROM t WHERE ns IN (SELECT ns FROM r) SETTINGS max_bytes_before_external_join = 1000000
