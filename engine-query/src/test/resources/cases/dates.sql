-- case one_date_parser: functions read the forms that formats read
SELECT toDateTime('2024-01-02T03:04:05+01:00', 'UTC'), CAST('Mon, 04 Mar 2024 10:15:00 GMT', 'DateTime'), toDateTime64('1709547300123', 3);
SELECT toDateTime('2024-01-02 02:04:05') = '2024-01-02 03:04:05+01', toDateTimeOrNull('12'), toDate('2024-01-02 03:04:05');
SELECT parseDateTimeBestEffort('03/04/2024'), parseDateTimeBestEffortUS('03/04/2024'), parseDateTime64BestEffort('03/04/2024 1:02:03.5', 1);
SELECT toDate('2000-02-29') = '2000-02-29 12:34:56';
-- expect:
-- 2024-01-02 02:04:05	2024-03-04 10:15:00	2024-03-04 10:15:00.123
-- 1	\N	2024-01-02
-- 2024-04-03 00:00:00	2024-03-04 00:00:00	2024-04-03 01:02:03.5
-- error 53

-- case one_printer: toString prints what formats print
SELECT toString(x) AS s, x FROM (SELECT (['a\'b', NULL], map('k', toDate(1)), toDecimal32(1.50, 2), toIPv6('::ffff:1.2.3.4'), toDateTime64(-1.5, 3), true) AS x) FORMAT TSVRaw;
-- expect:
-- (['a\'b',NULL],{'k':'1970-01-02'},1.5,'::ffff:1.2.3.4','1969-12-31 23:59:58.500',true)	(['a\'b',NULL],{'k':'1970-01-02'},1.5,'::ffff:1.2.3.4','1969-12-31 23:59:58.500',true)

-- case stored_dates_keep_their_value: a text that its column cannot hold is refused (26.7 stores another date)
CREATE TABLE t (d Date, n Nullable(DateTime)) ENGINE = MergeTree ORDER BY tuple();
INSERT INTO t VALUES ('1965-03-04', NULL);
INSERT INTO t VALUES ('2024-02-30', NULL);
INSERT INTO t SELECT '2200-01-01', NULL;
INSERT INTO t SELECT '2024-01-01', toNullable('1965-03-04 00:00:00');
INSERT INTO t SELECT * FROM values('d Date, n Nullable(DateTime)', ('1965-03-04', NULL));
SELECT count() FROM t;
INSERT INTO t VALUES (toDate('1965-03-04'), '0000-00-00 00:00:00');
SELECT * FROM t;
-- expect:
-- error 321
-- error 38
-- error 321
-- error 321
-- error 321
-- 0
-- 1970-01-01	1970-01-01 00:00:00

-- case ambiguous_dates: the order of day and month is not guessed (26.7 reads the day first)
CREATE TABLE t (at DateTime) ENGINE = MergeTree ORDER BY at;
INSERT INTO t VALUES ('03/04/2024');
INSERT INTO t SETTINGS date_time_input_format = 'best_effort' VALUES ('03/04/2024');
INSERT INTO t SETTINGS date_time_input_format = 'best_effort_us' VALUES ('03/04/2024');
SELECT at FROM t ORDER BY at;
-- expect:
-- error 41
-- 2024-03-04 00:00:00
-- 2024-04-03 00:00:00

-- case update_with_a_constant_that_does_not_fit: the mutation is refused before it is queued
CREATE TABLE t (k UInt8, d Date, n Int64) ENGINE = MergeTree ORDER BY k;
INSERT INTO t VALUES (1, '2024-01-01', 1);
ALTER TABLE t UPDATE d = '1965-03-04' WHERE 1;
ALTER TABLE t UPDATE n = 'abc' WHERE 1;
SELECT count() FROM system.mutations WHERE database = currentDatabase();
-- expect:
-- error 321
-- error 6
-- 0
