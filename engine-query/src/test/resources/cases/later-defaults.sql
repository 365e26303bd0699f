-- case through_an_unstored_default: each change of its input renews the MATERIALIZED columns that read it
CREATE TABLE t (k Int32, a Int32, e Int32 ALIAS a, c Int64 MATERIALIZED 0) ENGINE = MergeTree PARTITION BY k ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO t VALUES (1, 1), (2, 1), (3, 1), (4, 1);
ALTER TABLE t ADD COLUMN n Int32 DEFAULT e + 1, MODIFY COLUMN c MATERIALIZED n * 10;
INSERT INTO t (k, a, n) VALUES (5, 1, 7);
ALTER TABLE t UPDATE a = 4 WHERE k IN (1, 5);
UPDATE t SET a = 5 WHERE k = 2;
ALTER TABLE t CLEAR COLUMN a IN PARTITION 3;
ALTER TABLE t MODIFY COLUMN e ALIAS a + 100;
SELECT k, n, c FROM t ORDER BY k;
-- expect:
-- 1	5	50
-- 2	6	60
-- 3	1	10
-- 4	102	1020
-- 5	7	70

-- case stored_by_a_later_delete: a DELETE stores a new default as the update ahead of it leaves its input
CREATE TABLE t (k Int32, x Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1), (2, 1);
SYSTEM STOP MERGES t;
ALTER TABLE t UPDATE x = 50 WHERE 1 SETTINGS mutations_sync = 0;
ALTER TABLE t ADD COLUMN y Int32 DEFAULT x * 2;
ALTER TABLE t DELETE WHERE k = 2 SETTINGS mutations_sync = 0;
SYSTEM START MERGES t;
OPTIMIZE TABLE t FINAL;
SELECT x, y FROM t;
-- expect:
-- 50	100

-- case behind_a_pending_update: an earlier UPDATE does not compute a column by a later expression
CREATE TABLE t (k Int32, x Int32, y Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1, 7);
SYSTEM STOP MERGES t;
ALTER TABLE t UPDATE x = 50 WHERE 1 SETTINGS mutations_sync = 0;
ALTER TABLE t MODIFY COLUMN y MATERIALIZED x * 2;
SYSTEM START MERGES t;
ALTER TABLE t MODIFY COLUMN y MATERIALIZED x * 2;
OPTIMIZE TABLE t FINAL;
SELECT x, y FROM t;
-- expect:
-- error 36
-- 50	7

-- case later_in_the_statement: the same within one ALTER
CREATE TABLE t (k Int32, x Int32, y Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1, 7);
ALTER TABLE t UPDATE x = 50 WHERE 1, MODIFY COLUMN y MATERIALIZED x * 2;
SELECT x, y FROM t;
-- expect:
-- 50	7
