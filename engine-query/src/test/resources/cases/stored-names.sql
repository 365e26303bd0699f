-- case filters_of_a_view_follow_renames: by the table's name, by an alias and inside the condition
CREATE TABLE orders (k UInt8) ENGINE = MergeTree ORDER BY k;
CREATE TABLE allowed (k UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO orders VALUES (1), (2);
INSERT INTO allowed VALUES (2);
CREATE VIEW by_name AS SELECT k FROM orders SETTINGS additional_table_filters = {'orders': 'k IN allowed'};
CREATE VIEW by_alias AS SELECT * FROM (SELECT k FROM orders AS o SETTINGS additional_table_filters = {'o': 'k IN (SELECT k FROM allowed)'});
RENAME TABLE orders TO orders_old, allowed TO permitted;
SELECT * FROM by_name;
SELECT * FROM by_alias;
RENAME TABLE orders_old TO orders;
SELECT * FROM by_name;
-- expect:
-- 2
-- 2
-- 2

-- case filters_of_a_view_in_another_database: they name the tables of the view's author
CREATE DATABASE filtered_source;
CREATE DATABASE filtered_views;
USE filtered_source;
CREATE TABLE orders (k UInt8) ENGINE = MergeTree ORDER BY k;
INSERT INTO orders VALUES (1), (2);
CREATE VIEW filtered_views.v AS SELECT k FROM orders SETTINGS additional_table_filters = {'orders': 'k = 2'};
SELECT * FROM filtered_views.v;
RENAME DATABASE filtered_source TO filtered_moved;
USE filtered_views;
SELECT * FROM v;
-- expect:
-- 2
-- 2

-- case dictionary_of_the_current_database_in_a_view: the name is fixed, and follows a rename
CREATE DATABASE looked_up;
USE looked_up;
CREATE DICTIONARY d (k UInt64, s String) PRIMARY KEY k SOURCE(CLICKHOUSE(QUERY 'SELECT 1 AS k, \'one\' AS s')) LAYOUT(HASHED()) LIFETIME(0);
CREATE VIEW v AS SELECT dictGet(currentDatabase() || '.d', 's', 1) AS s;
SELECT * FROM v;
RENAME DICTIONARY d TO e;
SELECT * FROM v;
-- expect:
-- one
-- one
