CREATE TABLE t (k UInt32, s String) ENGINE = ReplicatedMergeTree('/t', 'first') PARTITION BY k % 3 ORDER BY k SETTINGS disk = 's3', shared_storage = 1;
INSERT INTO t SELECT number, 'old' FROM numbers(6);
INSERT INTO t VALUES (6, 'old');
OPTIMIZE TABLE t PARTITION 0 FINAL;
ALTER TABLE t UPDATE s = 'new' WHERE k = 1 SETTINGS mutations_sync = 1;
ALTER TABLE t DETACH PARTITION 2;
SYSTEM STOP MERGES t;
INSERT INTO t VALUES (7, 'old');
ALTER TABLE t DELETE WHERE k = 3 SETTINGS mutations_sync = 0;
