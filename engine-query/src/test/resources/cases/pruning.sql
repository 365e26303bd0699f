-- case nullable_key_crash: a range on a Nullable(String) key that holds NULL
CREATE TABLE towns (name Nullable(String)) ENGINE = MergeTree ORDER BY name SETTINGS allow_nullable_key = 1;
INSERT INTO towns VALUES ('oslo'), ('bern'), (NULL);
SELECT count() FROM towns WHERE name > 'c';
-- expect:
-- 1

-- case minmax_index_nullable_string: a minmax index whose granule has NULL and a string
CREATE TABLE t (k UInt8, s Nullable(String), INDEX i s TYPE minmax GRANULARITY 1) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, NULL), (2, 'fir');
SELECT k FROM t WHERE s = 'fir';
-- expect:
-- 2

-- case tuple_null_count: count() by a Tuple key with NULL inside agrees with the filter
CREATE TABLE pairs (k Tuple(Nullable(Int32), Int32)) ENGINE = MergeTree ORDER BY k SETTINGS allow_nullable_key = 1, index_granularity = 2;
INSERT INTO pairs VALUES ((1, 0)), ((50, 0)), ((90, 0)), ((NULL, 4)), ((NULL, 6));
SELECT count() FROM pairs WHERE k > (20, 0);
-- expect:
-- 2

-- case nan_in: the primary key keeps the rows of IN (nan)
CREATE TABLE temps (c Float64) ENGINE = MergeTree ORDER BY c;
INSERT INTO temps VALUES (21.5), (nan);
SELECT count() FROM temps WHERE c IN (nan);
-- expect:
-- 1

-- case zone_partition: a partition expression is computed in the session's zone
CREATE TABLE bills (at DateTime) ENGINE = MergeTree PARTITION BY toYYYYMM(at) ORDER BY tuple();
INSERT INTO bills VALUES (1743460200);
SELECT toYYYYMM(at) FROM bills SETTINGS session_timezone = 'Asia/Dubai';
SELECT count() FROM bills WHERE toYYYYMM(at) = 202504 SETTINGS session_timezone = 'Asia/Dubai';
-- expect:
-- 202504
-- 1

-- case far_date_prunes_ordinary_rows: a far Date in the key hides no rows
CREATE TABLE t (d Date) ENGINE = MergeTree ORDER BY d;
INSERT INTO t VALUES ('2019-03-03'), ('2026-05-05'), ('2027-05-05'), ('2140-01-01');
SELECT d FROM t WHERE d >= toDateTime('2025-01-10 00:00:00') ORDER BY d;
-- expect:
-- 2026-05-05
-- 2027-05-05
-- 2140-01-01

-- case first_day_in_the_west: a time of 1969 under toDate() in the key is found, and other days are still pruned
CREATE TABLE t (at DateTime('America/New_York')) ENGINE = MergeTree ORDER BY toDate(at) SETTINGS index_granularity = 1;
INSERT INTO t SELECT if(number = 0, 0, 1700000000 + number * 86400) FROM numbers(100);
SELECT count(), sum(toUInt32(at) = 0) FROM t WHERE at < '2023-11-18 00:00:00';
EXPLAIN ESTIMATE SELECT at FROM t WHERE at < '2023-11-18 00:00:00';
-- expect:
-- 4	1
-- default	t	1	6	6

-- case clocks_set_back: toHour and toMinute of a key are not in order when clocks are set back
CREATE TABLE t (at DateTime('America/New_York')) ENGINE = MergeTree ORDER BY at;
INSERT INTO t VALUES (1730610600), (1730613000), (1730614800);
SELECT count(), sum(toUInt32(at)) FROM t WHERE toMinute(at) = 50;
-- expect:
-- 1	1730613000

-- case in_converts_its_members: a time in the list of a Date finds its day, with and without the key
CREATE TABLE t (d Date) ENGINE = MergeTree ORDER BY d SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('2024-01-01'), ('2024-01-02'), ('2024-01-03');
SELECT (SELECT sum(toDayOfMonth(d)) FROM t WHERE d IN (toDateTime('2024-01-01 12:00:00'))) = (SELECT sumIf(toDayOfMonth(d), d IN (toDateTime('2024-01-01 12:00:00'))) FROM t);
-- expect:
-- 1

-- case float_and_largest_integer: a UInt64 above the range of Int64 is not negative beside a float
CREATE TABLE t (x Float32) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES (2.5), (inf);
SELECT x FROM t WHERE x < 18446744073709551615;
SELECT x FROM t WHERE x > 9223372036854775808;
-- expect:
-- 2.5
-- inf

-- case division_changes_sign: intDiv takes a UInt8 as Int8 when the divisor is one
CREATE TABLE t (u UInt8) ENGINE = MergeTree ORDER BY u;
INSERT INTO t VALUES (1), (127), (255);
SELECT u FROM t WHERE intDiv(u, -3) = -42;
-- expect:
-- 127

-- case sum_wraps_before_null: a range that ends with NULL may hold the value that wraps round
CREATE TABLE t (n Nullable(UInt64)) ENGINE = MergeTree ORDER BY n SETTINGS allow_nullable_key = 1;
INSERT INTO t VALUES (5), (18446744073709551615), (NULL);
SELECT n FROM t WHERE n + 1 = 0;
-- expect:
-- 18446744073709551615

-- case zero_bytes: a FixedString equals strings that differ in zero bytes, a pattern does not
CREATE TABLE t (s String, f FixedString(2), INDEX b s TYPE bloom_filter GRANULARITY 1, INDEX n s TYPE ngrambf_v1(1, 256, 2, 0) GRANULARITY 1) ENGINE = MergeTree PARTITION BY f ORDER BY length(s) SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('a', ''), ('a\0', ''), ('a\0\0', 'b');
SELECT count() FROM t WHERE s = toFixedString('a', 2);
SELECT count() FROM t WHERE s = toFixedString('a', 2) AND length(s) = 3;
SELECT count() FROM t WHERE f NOT LIKE '';
-- expect:
-- 3
-- 1
-- 3

-- case deleted_row_is_not_evaluated: a filter does not fail on a row that was deleted
CREATE TABLE t (n Int32) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES (0), (5);
DELETE FROM t WHERE n = 0;
SELECT n, CAST(7, toTypeName(n)) FROM t WHERE intDiv(10, n) = 2;
-- expect:
-- 5	7

-- case long_list_on_set_index: an IN of eight or more integers asks a set index of every width
CREATE TABLE t (id UInt8, c0 Int8, c1 UInt8, c2 Int16, c3 UInt16, c4 Int32, c5 UInt32, c6 Int64, c7 UInt64, INDEX i0 c0 TYPE set(0) GRANULARITY 1, INDEX i1 c1 TYPE set(0) GRANULARITY 1, INDEX i2 c2 TYPE set(0) GRANULARITY 1, INDEX i3 c3 TYPE set(0) GRANULARITY 1, INDEX i4 c4 TYPE set(0) GRANULARITY 1, INDEX i5 c5 TYPE set(0) GRANULARITY 1, INDEX i6 c6 TYPE set(0) GRANULARITY 1, INDEX i7 c7 TYPE set(0) GRANULARITY 1) ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 1;
INSERT INTO t VALUES (1, -128, 255, -32768, 65535, -2147483648, 4294967295, -9223372036854775808, 18446744073709551615), (2, 3, 3, 3, 3, 3, 3, 3, 3), (3, 100, 100, 100, 100, 100, 100, 100, 100);
SELECT groupArray(id) FROM t WHERE c0 IN (1, 2, 3, 4, 5, 6, 7, -128) SETTINGS force_data_skipping_indices = 'i0';
SELECT groupArray(id) FROM t WHERE c1 IN (1, 2, 3, 4, 5, 6, 7, 255) SETTINGS force_data_skipping_indices = 'i1';
SELECT groupArray(id) FROM t WHERE c2 IN (1, 2, 3, 4, 5, 6, 7, -32768) SETTINGS force_data_skipping_indices = 'i2';
SELECT groupArray(id) FROM t WHERE c3 IN (1, 2, 3, 4, 5, 6, 7, 65535) SETTINGS force_data_skipping_indices = 'i3';
SELECT groupArray(id) FROM t WHERE c4 IN (1, 2, 3, 4, 5, 6, 7, -2147483648) SETTINGS force_data_skipping_indices = 'i4';
SELECT groupArray(id) FROM t WHERE c5 IN (1, 2, 3, 4, 5, 6, 7, 4294967295) SETTINGS force_data_skipping_indices = 'i5';
SELECT groupArray(id) FROM t WHERE c6 IN (1, 2, 3, 4, 5, 6, 7, -9223372036854775808) SETTINGS force_data_skipping_indices = 'i6';
SELECT groupArray(id) FROM t WHERE c7 IN (1, 2, 3, 4, 5, 6, 7, 18446744073709551615) SETTINGS force_data_skipping_indices = 'i7';
SELECT id FROM t WHERE c7 NOT IN (1, 2, 3, 4, 5, 6, 7, 18446744073709551615);
-- expect:
-- [1,2]
-- [1,2]
-- [1,2]
-- [1,2]
-- [1,2]
-- [1,2]
-- [1,2]
-- [1,2]
-- 3

-- case tuple_equality_uses_keys: an equality of tuples uses the primary key and the partition key, also with a day as text
CREATE TABLE orders (n UInt32, shop String, placed Date) ENGINE = MergeTree PARTITION BY placed ORDER BY n SETTINGS index_granularity = 3;
INSERT INTO orders SELECT number, concat('s', toString(number)), toDate('2029-02-10') + number % 3 FROM numbers(36);
SELECT n FROM orders WHERE (n, shop) = (13, 's13') SETTINGS force_primary_key = 1, max_rows_to_read = 12;
SELECT n FROM orders WHERE (placed, shop) = ('2029-02-11', 's13') SETTINGS force_index_by_date = 1, max_rows_to_read = 12;
SELECT n FROM orders WHERE (13, 's13') = (n, shop) OR (n, shop) = (14, 'none') SETTINGS force_primary_key = 1;
SELECT n FROM orders WHERE (n, shop) = (SELECT 13, 's13') SETTINGS force_primary_key = 1;
-- expect:
-- 13
-- 13
-- 13
-- 13

-- case count_of_null_results: count() takes no granule for granted in which a function of the key is NULL
CREATE TABLE t (k String) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('7'), ('x'), ('x'), ('x');
SELECT count() FROM t WHERE toUInt8OrNull(k) > 5;
-- expect:
-- 1

-- case like_with_plain_backslash: a backslash before an ordinary character is a part of the prefix
CREATE TABLE t (k String) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 1;
INSERT INTO t VALUES ('a\\b'), ('a\\bc'), ('a\\bd'), ('ab');
SELECT count(), sum(length(k)) FROM t WHERE k LIKE 'a\\b%';
-- expect:
-- 3	11

-- case alias_fails_on_excluded_row: an ALIAS column is not computed for a row that an earlier condition excludes
CREATE TABLE t (d Int32, share ALIAS intDiv(12, d), twice ALIAS share * 2) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES (0), (3), (0), (12);
SELECT d FROM t WHERE d != 0 AND twice > d;
SELECT twice FROM t WHERE d != 0;
-- expect:
-- 3
-- 8
-- 2

-- case bounds_of_folded_rows: min and max of a column of the partition key leave out the rows that the engine has folded away
CREATE TABLE t (k UInt8, ts DateTime('UTC')) ENGINE = ReplacingMergeTree PARTITION BY toDate(ts) ORDER BY k;
INSERT INTO t VALUES (1, '2024-01-01 23:30:00'), (1, '2024-01-01 01:00:00'), (1, '2024-01-01 12:00:00');
SELECT min(ts), max(ts) FROM t;
INSERT INTO t VALUES (1, '2024-01-01 11:00:00');
OPTIMIZE TABLE t FINAL;
SELECT min(ts), max(ts) FROM t;
-- expect:
-- 2024-01-01 12:00:00	2024-01-01 12:00:00
-- 2024-01-01 11:00:00	2024-01-01 11:00:00

-- case day_added_into_skipped_hour: a day later is an hour that clocks skip, which counts as the hour before
CREATE TABLE t (at DateTime('Europe/Berlin')) ENGINE = MergeTree ORDER BY at;
INSERT INTO t VALUES ('2020-03-28 01:30:00'), ('2020-03-28 02:10:00'), ('2020-03-29 04:00:00');
SELECT at FROM t WHERE at + INTERVAL 1 DAY < '2020-03-29 01:20:00';
-- expect:
-- 2020-03-28 02:10:00

-- case time_beyond_all_years: the year of such a time wraps round, so it bounds no other row
CREATE TABLE t (t DateTime64(3, 'UTC')) ENGINE = MergeTree ORDER BY t;
INSERT INTO t SELECT fromUnixTimestamp64Milli(toInt64(arrayJoin([-70000000000000, 1590000000000, 1690000000000])), 'UTC');
INSERT INTO t SELECT fromUnixTimestamp64Milli(toInt64(arrayJoin([1590000000000, 2010000000000000])), 'UTC');
SELECT count() FROM t WHERE toYear(t) = 2020;
SELECT count() FROM t WHERE toYYYYMM(t) = 202005;
SELECT count() FROM t WHERE toDate(t) = '2020-05-20';
SELECT count() FROM t WHERE toStartOfMonth(t) = '2020-05-01';
-- expect:
-- 2
-- 2
-- 2
-- 2

-- case small_table_and_decided_condition: rows that need not be read cause no error
CREATE TABLE t (k UInt32, v Int32, s String) ENGINE = MergeTree PARTITION BY k % 2 ORDER BY k;
INSERT INTO t SELECT number, number % 10, 'x' FROM numbers(100);
SELECT count() FROM t WHERE toInt32(s) IN (SELECT v FROM t WHERE k > 100);
SELECT count() FROM t WHERE toInt32(s) = NULL;
SELECT count() FROM t WHERE v IN () SETTINGS max_rows_to_read = 10;
SELECT count() FROM t WHERE v IN () SETTINGS max_bytes_to_read = 10;
SELECT count() FROM t WHERE v IN () SETTINGS max_partitions_to_read = 1;
ALTER TABLE t ADD COLUMN n Int32 DEFAULT toInt32(s);
SELECT count() FROM t WHERE n IN ();
-- expect:
-- 0
-- 0
-- 0
-- 0
-- 0
-- 0

-- case test_of_runs_goes_first: it keeps the rows, and a condition that can fail stays behind its guard
CREATE TABLE t (k UInt32, v UInt32, run Nullable(UInt16)) ENGINE = MergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0;
INSERT INTO t SELECT number, if(number < 5000, 0, number), nullIf(intDiv(number, 5000), 3) FROM numbers(20000);
SELECT count(), min(k), max(k) FROM t WHERE v > 7000 AND run IN (0, 1, 3);
SELECT count() FROM t WHERE v > 0 AND run < 3 AND intDiv(2, run) = 1;
-- expect:
-- 2999	7001	9999
-- 5000
