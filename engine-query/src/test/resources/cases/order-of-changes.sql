-- case default_after_a_pending_update: a merge stores no default before the update of its input
CREATE TABLE t (k Int32, x Int32) ENGINE = MergeTree ORDER BY k;
SYSTEM STOP MERGES t;
INSERT INTO t VALUES (1, 1);
INSERT INTO t VALUES (2, 1);
ALTER TABLE t UPDATE x = 50 WHERE 1 SETTINGS mutations_sync = 0;
ALTER TABLE t ADD COLUMN y Int32 DEFAULT x * 2;
SYSTEM START MERGES t;
OPTIMIZE TABLE t FINAL;
SELECT DISTINCT x, y FROM t;
-- expect:
-- 50	100

-- case subquery_after_a_pending_update: a mutation's subquery sees earlier mutations, or is refused
CREATE TABLE t (k Int32, paid UInt8, note String) ENGINE = MergeTree ORDER BY k;
CREATE TABLE u (k Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 0, ''), (2, 0, '');
INSERT INTO u VALUES (1), (3);
SYSTEM STOP MERGES t;
ALTER TABLE t UPDATE paid = 1 WHERE k = 1 SETTINGS mutations_sync = 0;
ALTER TABLE t DELETE WHERE k IN (SELECT k FROM t WHERE paid = 0) SETTINGS mutations_sync = 0;
DELETE FROM u WHERE k IN (SELECT k FROM t WHERE note = '');
SYSTEM START MERGES t;
ALTER TABLE t DELETE WHERE k IN (SELECT k FROM t WHERE paid = 0) SETTINGS mutations_sync = 1;
SELECT k FROM t;
SELECT k FROM u;
-- expect:
-- error 36
-- 1
-- 3

-- case subquery_after_a_command: a subquery sees the commands ahead of it in its ALTER
CREATE TABLE t (k Int32, paid UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 0), (2, 0);
ALTER TABLE t UPDATE paid = 1 WHERE k = 1, DELETE WHERE k IN (SELECT k FROM t WHERE paid = 0) SETTINGS mutations_sync = 1;
SELECT * FROM t;
-- expect:
-- 1	1

-- case commands_in_order: a column can be updated and then modified, dropped or renamed
CREATE TABLE t (k Int32, x Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 7);
ALTER TABLE t UPDATE x = x + 1 WHERE 1, MODIFY COLUMN x COMMENT 'kept' SETTINGS mutations_sync = 1;
ALTER TABLE t UPDATE x = x + 1 WHERE 1, MODIFY COLUMN x String;
ALTER TABLE t ADD COLUMN y String, UPDATE y = concat(x, '!') WHERE 1, DROP COLUMN x;
ALTER TABLE t UPDATE y = concat(y, '?') WHERE 1, RENAME COLUMN y TO z;
ALTER TABLE t UPDATE z = 'lost' WHERE 1, RENAME COLUMN z TO w, UPDATE z = '' WHERE 1;
SELECT k, z FROM t;
-- expect:
-- error 16
-- 1	9!?

-- case optimize_beside_a_mutation: OPTIMIZE FINAL first carries out the mutations that keep parts apart
CREATE TABLE t (k Int32, v Int32) ENGINE = ReplacingMergeTree ORDER BY k;
SYSTEM STOP MERGES t;
INSERT INTO t VALUES (1, 1);
ALTER TABLE t UPDATE v = v + sleep(0.05) WHERE 1 SETTINGS mutations_sync = 0, allow_nondeterministic_mutations = 1;
INSERT INTO t VALUES (1, 2);
SYSTEM START MERGES t;
OPTIMIZE TABLE t FINAL;
SELECT * FROM t;
-- expect:
-- 1	2

-- case shorter_ttl: a merge applies a TTL that was not materialized
CREATE TABLE t (k Int32, d Date, a String TTL d + INTERVAL 90 YEAR) ENGINE = MergeTree ORDER BY k TTL d + INTERVAL 90 YEAR;
INSERT INTO t VALUES (1, '2000-01-01', 'old'), (2, '2040-01-01', 'new');
ALTER TABLE t MODIFY COLUMN a TTL d + INTERVAL 1 YEAR SETTINGS materialize_ttl_after_modify = 0;
OPTIMIZE TABLE t FINAL;
SELECT k, a FROM t ORDER BY k;
ALTER TABLE t MODIFY TTL d + INTERVAL 1 YEAR SETTINGS materialize_ttl_after_modify = 0;
OPTIMIZE TABLE t FINAL;
SELECT k FROM t;
-- expect:
-- 1	
-- 2	new
-- 2

-- case roll_up_that_cannot_repeat: a new rule must give the same values however often it runs
CREATE TABLE t (k Int32, d Date, n UInt64 DEFAULT 1, x Int32) ENGINE = MergeTree ORDER BY k;
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = count();
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = avg(n);
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = sum(n) + 1;
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = max(x);
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = sum(n), x = argMax(x, d), d = toStartOfMonth(max(d));
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = max(x), x = max(x);
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = count(), d = max(d) + INTERVAL 99 YEAR;
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = count() SETTINGS allow_suspicious_ttl_expressions = 1;
-- expect:
-- error 450
-- error 450
-- error 450
-- error 450

-- case alias_in_a_default: a default may name an alias of its own
CREATE TABLE t (k Int32, x Int32 DEFAULT if((k * 2 AS twice) > 5, twice, 0), y ALIAS (k + 1 AS next) * next) ENGINE = MergeTree ORDER BY k;
INSERT INTO t (k) VALUES (1), (3);
SELECT k, x, y FROM t;
-- expect:
-- 1	0	4
-- 3	6	16

-- case subquery_of_unnamed_columns: a subquery also waits for the columns that its text does not name
CREATE TABLE t (k Int32, paid UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE u (k Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 0), (2, 0);
INSERT INTO u VALUES (1), (2);
SYSTEM STOP MERGES t;
ALTER TABLE t UPDATE paid = 1 WHERE k = 1 SETTINGS mutations_sync = 0;
DELETE FROM u WHERE (k, 0) IN (t);
DELETE FROM u WHERE in((k, 0), t);
SET additional_table_filters = {'t': 'paid = 0'};
DELETE FROM u WHERE k IN (SELECT k FROM t);
SYSTEM START MERGES t;
DELETE FROM u WHERE k IN (SELECT k FROM t);
SELECT k FROM u;
-- expect:
-- error 36
-- error 36
-- error 36
-- 1

-- case subquery_after_a_pending_ttl: a subquery does not see the rows that an earlier MODIFY TTL removes
CREATE TABLE t (k Int32, d Date) ENGINE = MergeTree ORDER BY k;
CREATE TABLE u (k Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, '2000-01-01'), (2, '2100-01-01');
INSERT INTO u VALUES (1), (2);
SYSTEM STOP MERGES t;
ALTER TABLE t MODIFY TTL d SETTINGS alter_sync = 0, mutations_sync = 0;
DELETE FROM u WHERE k IN (SELECT k FROM t);
SYSTEM START MERGES t;
DELETE FROM u WHERE k IN (SELECT k FROM t);
SELECT k FROM u;
-- expect:
-- error 36
-- 1

-- case wrong_command_with_a_subquery: the commands ahead of it do not run
CREATE TABLE t (k Int32, x Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1), (2, 2);
ALTER TABLE t DELETE WHERE k = 1, DELETE WHERE k IN (SELECT nothing FROM t);
ALTER TABLE t DELETE WHERE k = 1, DELETE WHERE nothing IN (SELECT k FROM t);
ALTER TABLE t DELETE WHERE k = 1, UPDATE k = 3 WHERE k IN (SELECT k FROM t);
ALTER TABLE t DELETE WHERE k = 1, DELETE WHERE k IN (SELECT k FROM t), ADD COLUMN x Int8;
SELECT count() FROM t;
ALTER TABLE t DELETE WHERE k = 1, UPDATE x = (SELECT k + 5 FROM t) WHERE 1;
SELECT * FROM t;
-- expect:
-- error 47
-- error 47
-- error 420
-- error 15
-- 2
-- 2	7

-- case independent_commands: they need not wait for each other, so merges may be stopped
CREATE TABLE t (k Int32, x Int32 COMMENT 'c', y Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1, 1);
SYSTEM STOP MERGES t;
SET mutations_sync = 0;
ALTER TABLE t UPDATE x = 5 WHERE 1, UPDATE y = 3 WHERE k IN (SELECT k FROM t);
ALTER TABLE t UPDATE x = x + 1 WHERE 1, MODIFY COLUMN x REMOVE COMMENT;
SYSTEM START MERGES t;
ALTER TABLE t DELETE WHERE 0 SETTINGS mutations_sync = 1;
SELECT * FROM t;
-- expect:
-- 1	6	3

-- case ttl_of_another_column: a merge applies a column's new TTL, though its last time is later
CREATE TABLE t (k Int32, d Date, e Date, n Int32 TTL d) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, '2090-01-01', '2000-01-01', 1), (2, '2090-01-01', '2100-01-01', 2);
ALTER TABLE t MODIFY COLUMN n TTL e SETTINGS materialize_ttl_after_modify = 0;
OPTIMIZE TABLE t FINAL;
SELECT n FROM t ORDER BY k;
-- expect:
-- 0
-- 2

-- case roll_up_that_can_repeat: a weighted mean, a converted sum and joined arrays are accepted
CREATE TABLE t (k Int32, d Date, n UInt64, x Float64, a Array(Int8)) ENGINE = MergeTree ORDER BY k;
ALTER TABLE t MODIFY TTL d GROUP BY k SET x = avgWeighted(x, n);
ALTER TABLE t MODIFY TTL d GROUP BY k SET x = sum(least(x, 9));
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = sum(toUInt8(n));
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = sum(CAST(n AS UInt8));
ALTER TABLE t MODIFY TTL d GROUP BY k SET n = sum(CAST(n AS UInt64)), x = sum(toFloat64(x));
ALTER TABLE t MODIFY TTL d GROUP BY k SET x = sum(ifNull(x, 0));
ALTER TABLE t MODIFY TTL d GROUP BY k SET x = avgWeighted(x, n), n = sum(n);
ALTER TABLE t MODIFY TTL d GROUP BY k SET x = sum(x * n) / sum(n), n = sum(n), a = arrayFlatten(groupArray(a));
INSERT INTO t VALUES (1, '2000-01-01', 1, 1, [1]), (1, '2000-01-01', 1, 2, [2]);
OPTIMIZE TABLE t FINAL;
INSERT INTO t VALUES (1, '2000-01-01', 1, 6, [3]);
OPTIMIZE TABLE t FINAL;
SELECT n, x, arraySort(a) FROM t;
-- expect:
-- error 450
-- error 450
-- error 450
-- error 450
-- 3	3	[1,2,3]
