-- case fill_bounds_are_exact: a bound or step is not cut to the type of its column
SELECT groupArray(d) FROM (SELECT toDecimal32('2.3', 1) d ORDER BY d WITH FILL TO 2.55 STEP 0.1);
SELECT groupArray(d) FROM (SELECT toDecimal32('2.3', 1) d ORDER BY d WITH FILL TO 2.9 STEP 0.15);
SELECT groupArray(d) FROM (SELECT toDateTime(0,'UTC') d ORDER BY d WITH FILL TO toDateTime64(2.5,1,'UTC'));
SELECT groupArray(d) FROM (SELECT toDate(2) d ORDER BY d DESC WITH FILL TO toDate32('1969-12-30'));
SELECT groupArray(d) FROM (SELECT toDecimal32('2.3', 2) d ORDER BY d WITH FILL TO 3 STEP 0.29);
-- expect:
-- [2.3,2.4,2.5]
-- error 475
-- ['1970-01-01 00:00:00','1970-01-01 00:00:01','1970-01-01 00:00:02']
-- error 475
-- [2.3,2.59,2.88]
