-- case update_then_delete: a mutation sees the values that an earlier one wrote
CREATE TABLE t (k UInt8, v UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 1), (2, 2);
SYSTEM STOP MERGES t;
ALTER TABLE t UPDATE v = 9 WHERE k = 1 SETTINGS mutations_sync = 0;
SYSTEM START MERGES t;
ALTER TABLE t DELETE WHERE v = 9 SETTINGS mutations_sync = 1;
SELECT * FROM t;
-- expect:
-- 2	2
