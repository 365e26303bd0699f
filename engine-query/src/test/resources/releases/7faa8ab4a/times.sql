-- Coppice 1.0.0 ran this on 2027-01-04. It gave `at` and `taken` the same type.
SET session_timezone = 'America/Los_Angeles';
CREATE TABLE readings (id Int32, taken DateTime64(3, 'UTC')) ENGINE = MergeTree PARTITION BY toYYYYMM(taken) ORDER BY taken;
INSERT INTO readings VALUES (1, '2090-01-15 18:00:00');
SET standard_sql = 1;
CREATE TABLE events (id INTEGER, at TIMESTAMP NOT NULL, seen TIMESTAMP(3) DEFAULT CURRENT_TIMESTAMP) ENGINE = MergeTree ORDER BY at TTL at + INTERVAL 6 HOUR;
INSERT INTO events VALUES (1, TIMESTAMP '2090-01-15 10:00:00', TIMESTAMP '2090-01-15 10:00:00');
CREATE VIEW latest AS SELECT max(at) AS at FROM events;
BACKUP TABLE events TO File('backup');
