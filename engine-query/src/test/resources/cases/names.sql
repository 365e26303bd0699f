-- case unusual_names: unquoted names may hold $ and begin with a digit
CREATE TABLE 2031_sales (1a Int8, $page String, a$b Tuple($c Int8)) ENGINE = MergeTree ORDER BY 1a;
INSERT INTO 2031_sales VALUES (1, 'home', (3));
SELECT 2031_sales.1a, $page, a$b.$c, 1e3, 0x1F, 1_000, $$a$$ FROM 2031_sales;
-- expect:
-- 1	home	3	1000	31	1000	a

-- case hidden_column_is_qualified: a column that an alias hides is named with its table
CREATE TABLE t (p UInt8, q UInt8) ENGINE = MergeTree ORDER BY p;
INSERT INTO t VALUES (3, 4);
SELECT *, p AS q FROM t FORMAT JSONEachRow;
SELECT z.q, z.p, 9 AS q FROM t AS z FORMAT JSONEachRow;
SELECT q FROM (SELECT *, p AS q FROM t);
WITH p AS r SELECT r FROM t FORMAT JSONEachRow;
-- expect:
-- {"p":3,"t.q":4,"q":3}
-- {"z.q":4,"p":3,"q":9}
-- 3
-- {"r":3}

-- case scope_of_with: a column hides what an outer WITH names; WITH reaches unions and table functions
CREATE TABLE t (w UInt8) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES (3);
WITH 50 AS w SELECT * FROM (SELECT w + 1 FROM t);
WITH 50 AS w SELECT w, (SELECT w FROM t) FROM t;
WITH 50 AS z SELECT z FROM t UNION ALL SELECT z FROM t;
WITH t AS (SELECT w + 2 AS w FROM t) SELECT w FROM t;
WITH 3 AS n SELECT count() FROM numbers(n * 2);
-- expect:
-- 4
-- 50	3
-- 50
-- 50
-- 5
-- 6

-- case sorting_key_takes_no_alias: an alias for a whole sorting key is a syntax error
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY (k AS other);
CREATE TABLE t (k UInt8) ENGINE = MergeTree ORDER BY k;
ALTER TABLE t MODIFY ORDER BY (k AS other);
-- expect:
-- error 62
-- error 62

-- case time_of_day_takes_no_zone: Time and Time64 refuse a time zone
CREATE TABLE t (clock Time('Asia/Tokyo')) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (clock Time64(3, 'UTC')) ENGINE = MergeTree ORDER BY tuple();
-- expect:
-- error 43
-- error 43

-- case words_of_joins_as_aliases: such a word is an alias without AS where it begins no clause, as in bb22a77
SELECT number left, number + 1 window, abs(number) over, 7 full FROM numbers(1) right WHERE right.number = 0;
SELECT any.number FROM numbers(1) any;
SELECT count() FROM (SELECT 1 AS k) LEFT JOIN (SELECT 2 AS k) USING (k);
SELECT count() OVER w FROM numbers(1) WINDOW w AS ();
-- expect:
-- 0	1	0	7
-- 0
-- 1
-- 1

-- case access_statements_name_what_is_missing: statements about users and grants were syntax errors
GRANT SELECT ON t TO somebody;
REVOKE SELECT ON t FROM somebody;
ALTER USER somebody IDENTIFIED BY 'x';
DROP ROLE r;
SHOW GRANTS;
SHOW USERS;
-- expect:
-- error 511
-- error 511
-- error 192
-- error 511
-- GRANT ALL ON *.* TO default WITH GRANT OPTION
