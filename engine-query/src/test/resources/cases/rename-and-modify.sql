-- case without_parts: a table that is no MergeTree renames and modifies a column in one ALTER
CREATE TABLE n (k Int32, x Int32) ENGINE = Null;
ALTER TABLE n RENAME COLUMN x TO y, MODIFY COLUMN y String;
SELECT name, type FROM system.columns WHERE database = currentDatabase() AND table = 'n' ORDER BY position;
-- expect:
-- k	Int32
-- y	String

-- case under_a_view: two names are swapped, and a view reads the column that has the name now
CREATE TABLE t (k Int32, x Int32, z Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 2, 3);
CREATE VIEW v AS SELECT x FROM t;
ALTER TABLE t RENAME COLUMN x TO w, RENAME COLUMN z TO x, RENAME COLUMN w TO z;
SELECT x, z FROM t;
SELECT * FROM v;
-- expect:
-- 3	2
-- 3

-- case wrong_later_command: a command that does not fit the definition of its turn changes nothing
CREATE TABLE t (k Int32, x Int32) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 2);
ALTER TABLE t RENAME COLUMN x TO y, MODIFY COLUMN y Int64, ADD COLUMN k Int8;
SELECT x FROM t;
-- expect:
-- error 15
-- 2
