-- The queries of the workload "groups", one a line after its name. Each ORDER BY is total, and the floats add up exactly.
40 keys: SELECT warehouse, count(), sum(price), avg(weight) FROM order_lines GROUP BY warehouse ORDER BY warehouse
800 pairs: SELECT warehouse, quantity, count(), max(price) FROM order_lines GROUP BY warehouse, quantity ORDER BY warehouse, quantity
a sum for 50,000 keys: SELECT product_id, sum(quantity) AS sold FROM order_lines GROUP BY product_id ORDER BY sold DESC, product_id LIMIT 10
several aggregates for 50,000 keys: SELECT product_id, count(), sum(price) AS total, min(quantity), max(quantity), avg(weight) FROM order_lines GROUP BY product_id ORDER BY total DESC, product_id LIMIT 10
a million pairs: SELECT product_id, quantity, count() AS c, sum(price) FROM order_lines GROUP BY product_id, quantity ORDER BY c DESC, product_id, quantity LIMIT 10
millions of keys: SELECT lot, count() AS c, sum(quantity), max(price) FROM order_lines GROUP BY lot ORDER BY c DESC, lot LIMIT 10
the sorting key: SELECT order_id, sum(price) AS total FROM order_lines GROUP BY order_id ORDER BY total DESC, order_id LIMIT 10
strings: SELECT label, count() AS c, sum(quantity) FROM order_lines GROUP BY label ORDER BY c DESC, label LIMIT 10
distinct values: SELECT count(DISTINCT lot) FROM order_lines
distinct values for 40 keys: SELECT warehouse, count(DISTINCT product_id) FROM order_lines GROUP BY warehouse ORDER BY warehouse
