-- The schema of TestClusterTest.
CREATE TABLE events ON CLUSTER '{cluster}' (id UInt64, time DateTime DEFAULT now())
ENGINE = ReplicatedMergeTree('/tables/{shard}/events', '{replica}')
ORDER BY id TTL time + INTERVAL 1 YEAR;
