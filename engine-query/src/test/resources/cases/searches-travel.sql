-- A search has the tokenizer and the processors of its text index wherever it stands, and no aid changes an answer.

-- case search_needle_from_subquery: a Nullable needle has the index's tokenizer and preprocessor
CREATE TABLE logs (id UInt8, body String, zones Array(String), INDEX words body TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(body)), INDEX names zones TYPE text(tokenizer = array)) ENGINE = MergeTree ORDER BY id;
INSERT INTO logs VALUES (1, 'Disk ERROR', ['eu-west']), (2, 'all fine', ['eu']), (3, 'error again', ['us-east']);
SELECT arraySort(groupArray(id)) FROM logs WHERE hasToken(body, (SELECT 'error'));
SELECT arraySort(groupArray(id)) FROM logs WHERE hasAnyTokens(zones, (SELECT 'eu-west'));
-- expect:
-- [1,3]
-- [1]

-- case search_behind_outer_join: a search keeps its preprocessor on the filled side of an outer join
CREATE TABLE logs (host UInt8, body String, INDEX words body TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(body))) ENGINE = MergeTree ORDER BY host;
CREATE TABLE hosts (id UInt8) ENGINE = MergeTree ORDER BY id;
INSERT INTO logs VALUES (1, 'Disk ERROR'), (2, 'all fine'), (3, 'error again');
INSERT INTO hosts VALUES (1), (2), (3), (4);
SELECT id FROM hosts LEFT JOIN logs ON logs.host = hosts.id WHERE hasToken(body, 'error') ORDER BY id;
-- expect:
-- 1
-- 3

-- case condition_cache_ignores_json_settings: the cache of conditions serves no query with other settings for JSON
CREATE TABLE lines (id UInt32, line String) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 8;
INSERT INTO lines SELECT number, '{"sent": "2024-01-01T10:00:00+02:00"}' FROM numbers(1000);
SELECT count() FROM lines WHERE toString(CAST(line, 'JSON').sent) LIKE '%+02:00';
SELECT count() FROM lines WHERE toString(CAST(line, 'JSON').sent) LIKE '%+02:00' SETTINGS input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0, use_query_condition_cache = 0;
SELECT count() FROM lines WHERE toString(CAST(line, 'JSON').sent) LIKE '%+02:00' SETTINGS input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0;
-- expect:
-- 0
-- 1000
-- 1000

-- case search_in_filled_rows: the rows that an outer join fills have no token
CREATE TABLE logs (id UInt8, body String, mark UInt8 DEFAULT 0, INDEX words body TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(body))) ENGINE = MergeTree ORDER BY id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO logs (id, body) VALUES (1, 'Disk ERROR'), (2, 'all fine'), (3, 'error again');
SELECT number FROM numbers(5) AS n LEFT JOIN logs ON id = number WHERE NOT hasToken(body, 'Error') ORDER BY number;
SELECT number FROM numbers(5) AS n LEFT JOIN logs ON id = number WHERE hasToken(body, 'Error') ORDER BY number SETTINGS join_use_nulls = 1;
-- expect:
-- 0
-- 2
-- 4
-- 1
-- 3

-- case search_behind_groups_and_renames: a search follows its column through aliases, groups and windows
CREATE TABLE logs (id UInt8, body String, mark UInt8 DEFAULT 0, INDEX words body TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(body))) ENGINE = MergeTree ORDER BY id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO logs (id, body) VALUES (1, 'Disk ERROR'), (2, 'all fine'), (3, 'error again');
SELECT count() FROM (SELECT body AS text FROM logs GROUP BY text HAVING hasToken(text, 'Error'));
SELECT count() FROM (SELECT body FROM logs GROUP BY body WITH ROLLUP HAVING hasToken(body, 'Error'));
SELECT count() FROM (SELECT body, count() OVER () AS c FROM logs QUALIFY hasToken(body, 'Error'));
WITH few AS (SELECT body AS text FROM logs ORDER BY id LIMIT 2) SELECT count() FROM few WHERE hasToken(text, 'Error');
SELECT count() FROM logs AS o WHERE EXISTS (SELECT 1 FROM numbers(9) WHERE number = o.id AND hasToken(o.body, 'Error'));
SELECT count() FROM (SELECT body FROM logs INTERSECT SELECT body FROM logs) WHERE hasToken(body, 'Error');
-- expect:
-- 2
-- 2
-- 2
-- 1
-- 2
-- 2

-- case search_in_select_list_stays: a filter on the result of a search in a view does not give it the index's meaning
CREATE TABLE logs (id UInt8, body String, mark UInt8 DEFAULT 0, INDEX words body TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(body))) ENGINE = MergeTree ORDER BY id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO logs (id, body) VALUES (1, 'Disk ERROR'), (2, 'all fine'), (3, 'error again');
CREATE VIEW flags AS SELECT id, NOT hasToken(body, 'error') AS clean FROM logs;
SELECT arraySort(groupArrayIf(id, clean)) FROM flags;
SELECT arraySort(groupArray(id)) FROM flags WHERE clean;
-- expect:
-- [1,2]
-- [1,2]

-- case search_in_mutation_outlives_index: a waiting mutation keeps the meaning that its statement had
CREATE TABLE logs (id UInt8, body String, mark UInt8 DEFAULT 0, INDEX words body TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(body))) ENGINE = MergeTree ORDER BY id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO logs (id, body) VALUES (1, 'Disk ERROR'), (2, 'all fine'), (3, 'error again');
SYSTEM STOP MERGES logs;
ALTER TABLE logs UPDATE mark = 1 WHERE hasToken(body, 'Error') SETTINGS mutations_sync = 0;
ALTER TABLE logs DROP INDEX words SETTINGS alter_sync = 0, mutations_sync = 0;
DETACH TABLE logs;
ATTACH TABLE logs;
SYSTEM START MERGES logs;
ALTER TABLE logs DELETE WHERE mark = 1 SETTINGS mutations_sync = 1;
SELECT id FROM logs;
-- expect:
-- 2

-- case search_in_materialized_view: new rows are searched as the table's rows are
CREATE TABLE logs (id UInt8, body String, mark UInt8 DEFAULT 0, INDEX words body TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(body))) ENGINE = MergeTree ORDER BY id SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
CREATE MATERIALIZED VIEW errors ENGINE = MergeTree ORDER BY id AS SELECT id FROM logs WHERE hasToken(body, 'error');
INSERT INTO logs (id, body) VALUES (1, 'Disk ERROR'), (2, 'all fine'), (3, 'error again');
SELECT arraySort(groupArray(id)) FROM errors;
-- expect:
-- [1,3]

-- case token_index_on_map_keys: a token index on mapKeys chooses granules for a condition on one entry
CREATE TABLE spans (id UInt32, m Map(String, String), l Map(LowCardinality(String), String), p Map(String, String), INDEX k mapKeys(m) TYPE tokenbf_v1(256, 2, 0), INDEX lk mapKeys(l) TYPE ngrambf_v1(3, 256, 2, 0), INDEX pk mapKeys(p) TYPE text(tokenizer = splitByNonAlpha)) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 10;
INSERT INTO spans SELECT number, map(if(number = 55, 'rare.key', 'usual'), 'v') AS e, e, e FROM numbers(1000);
SET max_rows_to_read = 50;
SELECT id FROM spans WHERE m['rare.key'] = 'v';
SELECT id FROM spans WHERE l['rare.key'] = 'v';
SELECT id FROM spans WHERE p['rare.key'] = 'v';
SELECT id FROM spans WHERE m['rare.key'] = (SELECT 'v');
SELECT id FROM spans WHERE hasToken(m['rare.key'], 'v');
SELECT id FROM spans WHERE m['rare.key'] != '';
SELECT count() FROM spans WHERE m['rare.key'] = '' SETTINGS max_rows_to_read = 0;
-- expect:
-- 55
-- 55
-- 55
-- 55
-- 55
-- 55
-- 999

-- case final_keeps_key_under_settings: FINAL merges and prunes by the key that the parts have, whatever the reader's settings
CREATE TABLE mail (id UInt8, line String) ENGINE = ReplacingMergeTree ORDER BY toString(CAST(line, 'JSON').sent) SETTINGS index_granularity = 1;
SYSTEM STOP MERGES mail;
INSERT INTO mail VALUES (1, '{"sent": "2024-01-01T10:00:00+02:00"}'), (2, '{"sent": "2024-01-02T10:00:00+02:00"}'), (3, '{"sent": "2024-01-03T10:00:00+02:00"}');
INSERT INTO mail VALUES (4, '{"sent": "2024-01-01T09:00:00+01:00"}');
SET input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0;
SELECT arraySort(groupArray(id)) FROM mail FINAL;
SELECT id FROM mail FINAL WHERE toString(CAST(line, 'JSON').sent) = '2024-01-02T10:00:00+02:00';
-- expect:
-- [2,3,4]
-- 2

-- case search_behind_a_guard: the early copy of a search has the meaning of the index too
CREATE TABLE t (id UInt32, s String, INDEX i s TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(s))) ENGINE = ReplacingMergeTree ORDER BY (id, s);
INSERT INTO t VALUES (1, 'Errors'), (2, 'errors'), (4, 'x');
SELECT sum(id) FROM t AS o WHERE EXISTS (SELECT 1 FROM numbers(5) WHERE number = o.id) AND hasAnyTokens(s, 'ERRORS');
SELECT sum(id) FROM t AS o WHERE EXISTS (SELECT 1 FROM numbers(5) WHERE number = o.id) AND NOT hasToken(s, 'ERRORS');
SELECT sum(id) FROM t JOIN numbers(5) AS n ON number = id WHERE number + id > 0 AND hasToken(s, 'ERRORS');
SELECT sum(id) FROM t, numbers(9) AS n WHERE hasToken(s, 'ERRORS') AND number = intDiv(6, id);
SELECT sum(id) FROM t LEFT JOIN numbers(9) AS n ON hasToken(s, 'ERRORS') AND number = intDiv(6, id) WHERE number > 0;
SELECT sum(id) FROM t FINAL WHERE _part != '' AND hasToken(s, 'ERRORS');
-- expect:
-- 3
-- 4
-- 3
-- 3
-- 3
-- 3
