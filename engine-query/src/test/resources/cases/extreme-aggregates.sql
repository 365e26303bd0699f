-- case nan_loses: NaN is neither the least nor the greatest value, wherever it stands
SELECT sumArgMax(n, x), sumArgMin(n, x), minMap([1], [x]), maxMap([1], [x]) FROM values('n UInt8, x Float64', (1, nan), (2, 1), (4, nan), (8, 2));
-- expect:
-- 8	2	([1],[1])	([1],[2])

-- case two_zeros: a state tells the same values apart as its function
SELECT uniqExact(x), finalizeAggregation(uniqExactState(x)), length(groupUniqArray(x)) FROM (SELECT arrayJoin([0., -0., 1.]) AS x);
-- expect:
-- 3	3	3

-- case infinite_neighbour: a quantile that is one of the values does not depend on the next
SELECT median(x), quantilesExactInclusive(0.1, 0.5, 0.9)(x), quantileExactExclusive(0.5)(x) FROM values('x Float64', -inf, 2, inf);
-- expect:
-- 2	[-inf,2,inf]	2

-- case billions_of_values: hashes of 64 bits need no correction for collisions
SELECT round(finalizeAggregation(CAST(unhex('03' || repeat(ranks, 1024) || repeat('00', 218)), 'AggregateFunction(uniqCombined64(12), UInt64)')) / 1e9, 1) FROM values('ranks String', '144551', '555555');
-- expect:
-- 3.1
-- 6.2
