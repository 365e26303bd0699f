CREATE TABLE summed (k UInt32, v Int64, n Nullable(String)) ENGINE = SummingMergeTree ORDER BY k SETTINGS min_bytes_for_wide_part = 0, auto_statistics_types = '';
INSERT INTO summed SELECT number, 1, toString(number) FROM numbers(100);
ALTER TABLE summed UPDATE n = NULL WHERE k % 3 = 0;
INSERT INTO summed SELECT number * 2, 1, 'x' FROM numbers(100);
OPTIMIZE TABLE summed FINAL;
CREATE TABLE fixed (k UInt32, s String, a Array(UInt8)) ENGINE = MergeTree ORDER BY k SETTINGS index_granularity = 16, index_granularity_bytes = 0, min_bytes_for_wide_part = 0, auto_statistics_types = '', vertical_merge_algorithm_min_rows_to_activate = 1, vertical_merge_algorithm_min_columns_to_activate = 1;
INSERT INTO fixed SELECT number * 2, toString(number), [1] FROM numbers(100);
INSERT INTO fixed SELECT number * 3, toString(number), [2, 3] FROM numbers(115);
OPTIMIZE TABLE fixed FINAL;
