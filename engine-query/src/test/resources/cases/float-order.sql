-- case ties_of_zeros: rows tie if the order takes them for equal
SELECT count() FROM (SELECT arrayJoin([0., -0., 0., 1.]) AS f ORDER BY f LIMIT 1 WITH TIES);
SELECT count() FROM (SELECT arrayJoin([0., -0., 0., 1.]) AS f ORDER BY (1, [f]) LIMIT 1 WITH TIES);
-- expect:
-- 3
-- 3

-- case filled_floats: WITH FILL repeats no key, and keeps the order
SELECT groupArray(x) FROM (SELECT x FROM values('x Float32', 0.1, 0.4) ORDER BY x WITH FILL TO 0.6 STEP 0.1);
SELECT groupArray(x) FROM (SELECT arrayJoin([-2., -0., 2.]) AS x ORDER BY x WITH FILL);
SELECT groupArray(x) FROM (SELECT arrayJoin([-inf, 1, 3, inf, nan]) AS x ORDER BY x WITH FILL TO 5);
SELECT groupArray(x) FROM (SELECT arrayJoin([1, 3, nan]) AS x ORDER BY x NULLS FIRST WITH FILL);
-- expect:
-- [0.1,0.2,0.3,0.4,0.5]
-- [-2,-1,-0,1,2]
-- [-inf,1,2,3,4,inf,nan]
-- [nan,1,2,3]

-- case filled_floats_keep_their_steps: the rounding of one key does not move the next
SELECT groupArray(x) FROM (SELECT toFloat32(arrayJoin([0.5, 0.6, 0.7, 0.8])) AS x ORDER BY x WITH FILL STEP 0.1);
SELECT max(x) FROM (SELECT arrayJoin([1, 2]) AS a, toFloat32(0) AS x ORDER BY a WITH FILL, x WITH FILL FROM 0 TO 0.3 STEP 0.1);
SELECT groupArray(y) FROM (SELECT * FROM values('x Float64, y Int32', (-inf, 5), (1, 8)) ORDER BY x WITH FILL, y WITH FILL);
-- expect:
-- [0.5,0.6,0.7,0.8]
-- 0.2
-- [5,8]
