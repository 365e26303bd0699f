-- Operators without brackets. OperatorsTest compares every pair with ClickHouse.

-- case nested_between_is_bounded: each BETWEEN doubles its operand, so many nested ones are refused at once
SELECT ((((((((((((((((((((((((((((((((((((((((1 BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1) BETWEEN 0 AND 1);
-- expect:
-- error 168

-- case in_binds_loosely: `k IN (5) = 1` compares the result of IN, in a query and in a DELETE
CREATE TABLE seats (k UInt32) ENGINE = MergeTree ORDER BY k;
INSERT INTO seats SELECT number FROM numbers(8);
SELECT k FROM seats WHERE k IN (5) = 1;
DELETE FROM seats WHERE k NOT IN (2) = 0;
SELECT count() FROM seats;
-- expect:
-- 5
-- 7

-- case other_operators: LIKE before =, IS NULL behind BETWEEN, NOT as an operand, a sign before casts, and AT TIME ZONE
SELECT 'a' LIKE 'a' = 1, 1 BETWEEN 0 AND NULL IS NULL, 1 IS DISTINCT FROM 2 IS NULL, 1 = NOT 0, 1 = ANY (SELECT 1) + 1;
SELECT -128::Int8::Int16, toDateTime('2020-01-01 00:00:00', 'UTC') AT TIME ZONE 'Asia/Tokyo';
-- expect:
-- 1	1	0	1	2
-- -128	2020-01-01 09:00:00
