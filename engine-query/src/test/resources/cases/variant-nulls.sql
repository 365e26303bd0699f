-- case aggregates: they skip the NULL of a Variant, a Dynamic and a missing path
CREATE TABLE t (k UInt8, d Dynamic, v Variant(String, UInt8), j JSON) ORDER BY k;
INSERT INTO t VALUES (1, NULL, NULL, '{}'), (2, 5, 5, '{"a":1}'), (3, 'a', 'a', '{}'), (4, NULL, NULL, '{}');
SELECT count(d), COUNT(v), count(j.a), count(DISTINCT d), uniq(v), any(d), anyLast(v), groupArray(d), argMax(d, k), countIf(d, k > 2) FROM t;
SELECT groupArray(c) FROM (SELECT count(d) OVER (ORDER BY k) AS c FROM t);
SELECT toTypeName(countState(d)), finalizeAggregation(countState(d)), any(d) RESPECT NULLS, count(arrayJoin([d])) FROM t;
SELECT count(d) FROM t FORMAT TSVWithNames;
SELECT count(d) FROM t SETTINGS coppice_function_rules = 'former';
-- expect:
-- 2	2	1	2	2	5	a	[5,'a']	a	1
-- [0,1,2,2]
-- AggregateFunction(count, Dynamic)	2	\N	2
-- count(d)
-- 2
-- 4

-- case stored: a view keeps its rules, and a projection does not change the answer
CREATE TABLE t (k UInt8, d Dynamic, PROJECTION p (SELECT k, count(d) GROUP BY k)) ORDER BY ();
INSERT INTO t VALUES (1, NULL), (1, 5);
CREATE VIEW current AS SELECT count(d) FROM t;
SET coppice_function_rules = 'former';
CREATE VIEW former AS SELECT count(d) FROM t;
SELECT * FROM current;
SET coppice_function_rules = 'current';
SELECT * FROM former;
SELECT count(d) FROM t GROUP BY k;
-- expect:
-- 1
-- 2
-- 1

-- case elements: combinators and arrayReduce skip them in arrays and maps
CREATE TABLE t (k UInt8, d Dynamic) ORDER BY k;
INSERT INTO t VALUES (1, NULL), (2, 5), (3, 'a'), (4, NULL);
SELECT countArray([d]), groupArrayArray([d]), uniqExactArray([k], [d]), countArrayArray([[d], [d]]), countArrayIf([d], k > 2), countIfArray([d], [k > 2]), groupArray([d]) FROM t;
SELECT countForEach([d]), countForEachIf([d], k > 2), countIfForEach([d], [k > 2]), countMap(map(1, d)) FROM t;
SELECT sum(arrayReduce('count', [d, d])), sumArray(arrayMap(x -> arrayReduce('count', [x]), [d])) FROM t;
SELECT countArray([d]), sum(arrayReduce('count', [d])) FROM t SETTINGS coppice_function_rules = 'former';
-- expect:
-- 2	[5,'a']	2	4	1	1	[[NULL],[5],['a'],[NULL]]
-- [2]	[1]	[1]	{1:2}
-- 4	2
-- 4	4

-- case parameters: a new view with parameters has the current rules
CREATE TABLE t (k UInt8, d Dynamic, PROJECTION p (SELECT k, count(d) GROUP BY k)) ORDER BY ();
INSERT INTO t VALUES (1, NULL), (2, 5);
CREATE VIEW of_zone AS SELECT count(d) FROM t WHERE toStartOfInterval(toDateTime(k, {z:String}), INTERVAL {n:UInt8} DAY) >= 0;
CREATE VIEW of_text AS SELECT count(d) FROM t WHERE k < toUInt8({s:String});
SELECT * FROM of_zone(z = 'UTC', n = 1);
SELECT * FROM of_text(s = '9');
-- expect:
-- 1
-- 1

-- case one_row: a state that is made of a NULL is empty
SELECT countMerge(s), any(toTypeName(s)) FROM (SELECT initializeAggregation('countState', arrayJoin(CAST([1, NULL], 'Array(Dynamic)'))) AS s);
-- expect:
-- 1	AggregateFunction(count, Dynamic)

-- case one_row_computed: the same for a computed name, and beside a test for NULL
SELECT countMerge(initializeAggregation(concat('count', 'State'), d)), sum(initializeAggregation('uniqExact', d, isNotNull(d))) FROM (SELECT arrayJoin(CAST([1, NULL], 'Array(Dynamic)')) AS d);
-- expect:
-- 1	1
