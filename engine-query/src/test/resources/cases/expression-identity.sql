-- case sets_in_delete: a DELETE keeps the uploads of paying and of invited members
CREATE TABLE members (id UInt32) ENGINE = MergeTree ORDER BY ();
CREATE TABLE payments (member UInt32) ENGINE = MergeTree ORDER BY member;
CREATE TABLE invitations (member UInt32) ENGINE = MergeTree ORDER BY member;
CREATE TABLE uploads (member UInt32) ENGINE = MergeTree ORDER BY member;
INSERT INTO members SELECT number FROM numbers(10000);
INSERT INTO uploads SELECT number FROM numbers(10000);
INSERT INTO payments SELECT number FROM numbers(1000);
INSERT INTO invitations SELECT number FROM numbers(3000, 5000);
CREATE VIEW accounts AS SELECT id, id IN (SELECT member FROM payments) AS paying FROM members;
DELETE FROM uploads WHERE member NOT IN (SELECT id FROM accounts WHERE paying OR id IN (SELECT member FROM invitations));
SELECT count() FROM uploads;
-- expect:
-- 6000

-- case sets_in_two_layers: each step of WITH adds a flag
CREATE TABLE visits (member UInt32, month UInt8) ENGINE = MergeTree ORDER BY month;
INSERT INTO visits SELECT number, 1 FROM numbers(10000);
INSERT INTO visits SELECT number, 2 FROM numbers(6000);
INSERT INTO visits SELECT number, 3 FROM numbers(4000, 5000);
WITH one AS (SELECT member, member IN (SELECT member FROM visits WHERE month = 2) AS february FROM visits WHERE month = 1),
  two AS (SELECT february, member IN (SELECT member FROM visits WHERE month = 3) AS march FROM one)
SELECT february, march, count() FROM two GROUP BY february, march ORDER BY february, march;
-- expect:
-- 0	0	1000
-- 0	1	3000
-- 1	0	4000
-- 1	1	2000

-- case sets_in_lambdas: two layers have sets of one member
CREATE TABLE posts (id UInt8, tags Array(String)) ENGINE = MergeTree ORDER BY id;
CREATE TABLE lists (kind String, tag String) ENGINE = MergeTree ORDER BY kind;
INSERT INTO posts VALUES (1, ['cat']), (2, ['spam']);
INSERT INTO lists VALUES ('liked', 'cat'), ('banned', 'spam');
SELECT id, liked, arrayExists(t -> t IN (SELECT tag FROM lists WHERE kind = 'banned'), tags) AS banned
FROM (SELECT id, tags, arrayExists(t -> t IN (SELECT tag FROM lists WHERE kind = 'liked'), tags) AS liked FROM posts) ORDER BY id;
-- expect:
-- 1	1	0
-- 2	0	1
