-- case text_index_meaning: in a filter, the index's tokenizer and preprocessor decide what a search finds
CREATE TABLE t (k Int8, s String, INDEX i s TYPE text(tokenizer = ngrams(3), preprocessor = lower(s))) ENGINE = ReplacingMergeTree ORDER BY k;
INSERT INTO t VALUES (1, 'a Needle'), (2, 'needles'), (3, 'hay');
SELECT k FROM t WHERE hasAllTokens(s, 'EEDL') ORDER BY k;
SELECT k FROM t JOIN (SELECT 2 AS k) AS u USING k WHERE hasAllTokens(s, 'EEDL');
SELECT k FROM t PREWHERE NOT hasAnyToken(s, ['nee', 'HAY']);
SELECT k FROM t WHERE hasToken(s, 'Needle');
SELECT count() FROM t WHERE hasAllTokens(s, 'EEDL', 'ngrams(3)');
SELECT count() FROM t WHERE hasAllTokens(s, 'EEDL') SETTINGS use_skip_indexes = 0;
SELECT countIf(hasAllTokens(s, 'EEDL')) FROM t;
INSERT INTO t VALUES (2, 'gone');
SELECT k FROM t FINAL WHERE hasAllTokens(s, 'EEDL');
-- expect:
-- 1
-- 2
-- 2
-- 3
-- 1
-- 0
-- 2
-- 0
-- 1

-- case text_index_in_views: a filter on a view or a subquery reaches the index of the table
CREATE TABLE t (k Int8, s String, INDEX i s TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(s))) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 'a Needle'), (2, 'needle'), (3, 'hay');
CREATE VIEW v AS SELECT k + 1 AS n, s AS body FROM t WHERE k != 2;
SELECT n FROM v WHERE hasToken(body, 'NEEDLE') AND n > 0;
SELECT k FROM (SELECT * FROM (SELECT * FROM t) WHERE k > 0) WHERE hasToken(s, 'HAY');
CREATE TABLE m AS t ENGINE = Merge(currentDatabase(), '^t$');
SELECT k FROM m WHERE hasToken(s, 'HAY');
SELECT count() FROM (SELECT * FROM t LIMIT 5) WHERE hasToken(s, 'HAY');
-- expect:
-- 2
-- 3
-- 3
-- 1

-- case text_index_in_mutations: a mutation and a lightweight UPDATE search as a SELECT does
CREATE TABLE t (k Int8, v Int8, s String, INDEX i s TYPE text(tokenizer = array)) ENGINE = MergeTree ORDER BY k SETTINGS enable_block_number_column = 1, enable_block_offset_column = 1;
INSERT INTO t VALUES (1, 0, 'a b'), (2, 0, 'a'), (3, 0, 'c d');
UPDATE t SET v = 1 WHERE hasAnyTokens(s, 'a');
SELECT k FROM t WHERE v = 1;
ALTER TABLE t DELETE WHERE hasAnyTokens(s, 'c') OR hasAnyTokens(s, 'a b') SETTINGS mutations_sync = 2;
SELECT k FROM t ORDER BY k;
-- expect:
-- 2
-- 2
-- 3

-- case text_index_null: an index finds no token in NULL
CREATE TABLE t (k Int8, s Nullable(String), INDEX i s TYPE text(tokenizer = splitByNonAlpha)) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 'a'), (2, NULL), (3, 'b');
SELECT k FROM t WHERE NOT hasToken(s, 'a') ORDER BY k;
SELECT k FROM t WHERE NOT hasPhrase(s, 'a');
SELECT k FROM t WHERE NOT hasAnyTokens(s, 'a', 'splitByNonAlpha');
-- expect:
-- 2
-- 3
-- 3
-- 3

-- case text_index_added: old parts are searched in the same way until the index is built
CREATE TABLE t (k Int8, s String) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 'The Fox'), (2, 'the end');
ALTER TABLE t ADD INDEX i s TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(s), postprocessor = if(s = 'the', '', s)) GRANULARITY 4;
SELECT k FROM t WHERE hasAllTokens(s, 'the FOX');
SELECT type_full, granularity, data_uncompressed_bytes FROM system.data_skipping_indices WHERE table = 't';
ALTER TABLE t MATERIALIZE INDEX i SETTINGS mutations_sync = 2;
SELECT k FROM t WHERE hasAllTokens(s, 'the FOX') SETTINGS force_data_skipping_indices = 'i';
SELECT data_uncompressed_bytes FROM system.data_skipping_indices WHERE table = 't';
ALTER TABLE t DROP INDEX i SETTINGS mutations_sync = 2;
SELECT count() FROM t WHERE hasAllTokens(s, 'the FOX');
-- expect:
-- 1
-- text(tokenizer = splitByNonAlpha, preprocessor = lower(s), postprocessor = if(s = \'the\', \'\', s))	100000000	0
-- 1
-- 32
-- 0

-- case text_index_renamed_column: the preprocessor follows its column, and a tokenizer of the same name does not
CREATE TABLE t (k Int8, array String, INDEX i array TYPE text(tokenizer = array, preprocessor = lower(array))) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 'A b');
ALTER TABLE t RENAME COLUMN array TO body;
INSERT INTO t VALUES (2, 'a B');
SELECT k FROM t WHERE hasAnyTokens(body, 'A B') ORDER BY k;
-- expect:
-- 1
-- 2

-- case text_index_refused: wrong declarations
CREATE TABLE t (s String, INDEX i s TYPE text) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = words)) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = ngrams(0))) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = splitByString(['']))) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = sparseGrams(4, 3))) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = array, size = 1)) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = array, dictionary_block_size = 0)) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = array, posting_list_codec = 'zip')) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s Int8, INDEX i s TYPE text(tokenizer = array)) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = array), INDEX j s TYPE text(tokenizer = ngrams)) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, o String, INDEX i (s, o) TYPE text(tokenizer = array)) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, o String, INDEX i s TYPE text(tokenizer = array, preprocessor = lower(o))) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = array, preprocessor = length(s))) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = array, preprocessor = concat(s, toString(rand())))) ENGINE = MergeTree ORDER BY tuple();
CREATE TABLE t (s String, INDEX i s TYPE text(tokenizer = array, postprocessor = nullIf(s, 'a'))) ENGINE = MergeTree ORDER BY tuple();
-- expect:
-- error 36
-- error 36
-- error 36
-- error 36
-- error 36
-- error 36
-- error 36
-- error 36
-- error 36
-- error 36
-- error 7
-- error 47
-- error 80
-- error 80
-- error 80

-- case token_functions: tokens and searches without an index
SELECT tokens('a_b, 日本'), tokens('a_b 3.5 日本', 'asciiCJK'), tokens('a--b', 'splitByString', ['-']), tokens('', 'array'), tokens('abcdef', 'sparseGrams');
SELECT hasAllTokens('a b', ''), hasAnyTokens('a b', []), hasAllTokens(['a b', NULL, 'c'], 'a c'), hasAnyTokens('a b', ['a b']), hasAllTokens('a b c d e', 'e d c b a');
SELECT hasPhrase('a a a b', 'a a b'), hasPhrase('a c b', 'a b'), hasPhrase('a', '');
SELECT hasAnyTokens('a', toString(number)) FROM numbers(1);
SELECT hasAnyTokens('a', ['a', NULL]);
SELECT hasPhrase('a', 'a', 'array');
SELECT tokens('a', 'words');
-- expect:
-- ['a','b','日本']	['a_b','3.5','日','本']	['a','b']	[]	['abc','bcd','cde','def','cdef']
-- 0	0	1	0	1
-- 1	0	0
-- error 44
-- error 43
-- error 36
-- error 36

-- case text_index_json: indexes on typed paths, casts of paths, and the names of all paths
CREATE TABLE t (k Int8, j JSON(msg String, tags Array(String)), INDEX m j.msg TYPE text(tokenizer = splitByNonAlpha, preprocessor = lower(j.msg)), INDEX g j.tags TYPE text(tokenizer = array), INDEX a j.a::String TYPE text(tokenizer = ngrams(2)), INDEX b j.b.:String TYPE text(tokenizer = array), INDEX p JSONAllPaths(j) TYPE text(tokenizer = array)) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 1;
INSERT INTO t VALUES (1, '{"msg": "Disk Full", "tags": ["x y"], "a": "needle"}'), (2, '{"msg": "ok", "a": 1234, "b": "one two"}'), (3, '{"c": {"d": "deep value"}}');
SELECT k FROM t WHERE hasAllTokens(j.msg, 'FULL disk') SETTINGS force_data_skipping_indices = 'm';
SELECT k FROM t WHERE has(j.tags, 'x y') SETTINGS force_data_skipping_indices = 'g';
SELECT k FROM t WHERE hasAllTokens(j.a::String, 'eed') SETTINGS force_data_skipping_indices = 'a';
SELECT k FROM t WHERE hasAllTokens(CAST(j.a AS String), '23') SETTINGS force_data_skipping_indices = 'a';
SELECT k FROM t WHERE hasAnyTokens(j.b.:String, 'one two') SETTINGS force_data_skipping_indices = 'b';
SELECT k FROM t WHERE has(JSONAllPaths(j), 'c.d') SETTINGS force_data_skipping_indices = 'p';
SELECT k FROM t WHERE j.c.d = 'deep value' SETTINGS force_data_skipping_indices = 'p';
SELECT k FROM t WHERE j.c.d::String = 'deep value' SETTINGS force_data_skipping_indices = 'p';
SELECT k FROM t WHERE j.c.d IS NOT NULL SETTINGS force_data_skipping_indices = 'p';
SELECT k FROM t WHERE j.c.d::String = '' ORDER BY k;
INSERT INTO t VALUES (4, '{"msg": "disk"}');
OPTIMIZE TABLE t FINAL;
ALTER TABLE t UPDATE j = '{"msg": "DISK"}' WHERE k = 2 SETTINGS mutations_sync = 2;
SELECT k FROM t WHERE hasToken(j.msg, 'Disk') ORDER BY k;
SELECT name, data_uncompressed_bytes FROM system.data_skipping_indices WHERE table = 't' ORDER BY name;
-- expect:
-- 1
-- 1
-- 1
-- 2
-- 2
-- 3
-- 3
-- 3
-- 3
-- 1
-- 2
-- 1
-- 2
-- 4
-- a	49
-- b	3
-- g	24
-- m	37
-- p	51

-- case text_index_json_values: an index on all values serves conditions on any path
CREATE TABLE t (k Int8, j JSON(msg String), INDEX v JSONAllValues(j) TYPE text(tokenizer = splitByNonAlpha)) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 1;
INSERT INTO t VALUES (1, '{"msg": "Disk Full", "tags": ["x y"], "a": "needle"}'), (2, '{"msg": "ok", "a": 1234, "b": "one two"}'), (3, '{"c": {"d": "deep value"}}');
SELECT k FROM t WHERE hasAllTokens(JSONAllValues(j), 'deep') SETTINGS force_data_skipping_indices = 'v';
SELECT k FROM t WHERE j.c.d::String = 'deep value' SETTINGS force_data_skipping_indices = 'v';
SELECT k FROM t WHERE hasToken(j.c.d::String, 'deep') SETTINGS force_data_skipping_indices = 'v';
SELECT k FROM t WHERE j.msg = 'ok' SETTINGS force_data_skipping_indices = 'v';
SELECT k FROM t WHERE j.a::String = '1234';
-- expect:
-- 3
-- 3
-- 3
-- 2
-- 2

-- case text_index_alias: an index on an ALIAS with a lambda, under a name of its own
CREATE TABLE t (k Int8, m Map(LowCardinality(String), String), pairs Array(String) ALIAS arrayMap(e -> concat(e.1, '=', e.2), m::Array(Tuple(String, String))), INDEX i pairs TYPE text(tokenizer = 'array')) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, {'a': 'b c'}), (2, {'a': 'b'});
SELECT k FROM t WHERE has(pairs, 'a=b') SETTINGS force_data_skipping_indices = 'i';
SELECT k FROM t WHERE hasAnyTokens(pairs, 'a=b c') SETTINGS force_data_skipping_indices = 'i';
-- expect:
-- 2
-- 1

-- case long_index_names: files with hashed names pass the check, and are replaced by a mutation
CREATE TABLE t (k Int8, s String, INDEX aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa s TYPE text(tokenizer = array), INDEX aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab k TYPE minmax) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t VALUES (1, 'a b');
CHECK TABLE t SETTINGS check_query_single_value_result = 1;
ALTER TABLE t UPDATE s = 'c d' WHERE 1 SETTINGS mutations_sync = 2;
SELECT count() FROM t WHERE s = 'c d';
-- expect:
-- 1
-- 1

-- case text_index_phrase: a phrase is made of the tokens that the postprocessor leaves
CREATE TABLE t (k Int8, s String, INDEX i s TYPE text(tokenizer = splitByNonAlpha, postprocessor = if(s = 'the', '', lower(s)))) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, 'Feed the Cat'), (2, 'cat feed'), (3, 'the');
SELECT k FROM t WHERE hasPhrase(s, 'feed cat');
SELECT count() FROM t WHERE hasPhrase(s, 'the');
-- expect:
-- 1
-- 0
