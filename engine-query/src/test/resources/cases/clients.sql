-- case table_without_key: a table without ORDER BY gets an empty key
CREATE TABLE t (id BIGINT, name VARCHAR(20));
SHOW CREATE t;
INSERT INTO t VALUES (2, 'b'), (1, 'a');
SELECT * FROM t;
CREATE TABLE named (id BIGINT, d Date) PARTITION BY d;
SHOW CREATE named;
CREATE TABLE filled AS SELECT 1 AS a;
SELECT * FROM filled;
CREATE MATERIALIZED VIEW v AS SELECT id FROM t;
INSERT INTO t VALUES (3, 'c');
SELECT * FROM v;
-- expect:
-- CREATE TABLE default.t\n(\n    `id` Int64,\n    `name` String\n)\nENGINE = MergeTree\nORDER BY tuple()\nSETTINGS index_granularity = 8192
-- 2	b
-- 1	a
-- CREATE TABLE default.named\n(\n    `id` Int64,\n    `d` Date\n)\nENGINE = MergeTree\nPARTITION BY d\nORDER BY tuple()\nSETTINGS index_granularity = 8192
-- 1
-- 3
