-- The queries of the workload "application", one a line after its name. $WEEK(x) selects one week of x.
a customer by id: SELECT email, country FROM accounts WHERE id = 4711
a customer by address: SELECT id, country FROM accounts WHERE email = 'user4711@example.org'
a customer's orders: SELECT id, status, total FROM orders WHERE customer_id = 4711 ORDER BY placed DESC, id LIMIT 20
a customer's sums: SELECT count(), sum(total), max(id) FROM orders WHERE customer_id = 4711 AND status != 'cancelled'
a customer's lines: SELECT o.id, l.line, l.product_id, l.quantity FROM orders AS o JOIN order_lines AS l ON l.order_id = o.id WHERE o.customer_id = 4711 ORDER BY o.id, l.line
a customer's categories: SELECT a.category, sum(l.price * l.quantity) AS spent FROM orders AS o JOIN order_lines AS l ON l.order_id = o.id JOIN articles AS a ON a.id = l.product_id WHERE o.customer_id = 4711 GROUP BY a.category ORDER BY a.category
a customer's payments: SELECT p.id, p.method, p.amount FROM orders AS o JOIN payments AS p ON p.order_id = o.id WHERE o.customer_id = 4711 ORDER BY p.id
a customer's unpaid orders: SELECT id FROM orders WHERE customer_id = 4711 AND id NOT IN (SELECT order_id FROM payments WHERE refunded = 0) ORDER BY id
an order's lines: SELECT l.line, a.name, l.quantity, l.price FROM order_lines AS l JOIN articles AS a ON a.id = l.product_id WHERE l.order_id = 31415 ORDER BY l.line
a week's orders: SELECT count(), sum(total) FROM orders WHERE $WEEK(placed)
a week by status: SELECT status, count(), sum(total) FROM orders WHERE $WEEK(placed) GROUP BY status ORDER BY status
a week's largest orders: SELECT id, customer_id, total FROM orders WHERE $WEEK(placed) ORDER BY total DESC, id LIMIT 10
a week by warehouse: SELECT warehouse, sum(quantity), sum(price * quantity) FROM order_lines WHERE $WEEK(shipped) GROUP BY warehouse ORDER BY warehouse
a week's best products: SELECT product_id, sum(quantity) AS sold FROM order_lines WHERE $WEEK(shipped) GROUP BY product_id ORDER BY sold DESC, product_id LIMIT 10
a week by country: SELECT c.country, count(), sum(o.total) FROM orders AS o JOIN accounts AS c ON c.id = o.customer_id WHERE $WEEK(o.placed) GROUP BY c.country ORDER BY c.country
a week by category: SELECT a.category, sum(l.price) FROM orders AS o JOIN order_lines AS l ON l.order_id = o.id JOIN articles AS a ON a.id = l.product_id WHERE $WEEK(o.placed) GROUP BY a.category ORDER BY a.category
a week's unpaid orders: SELECT count(), sum(total) FROM orders AS o WHERE $WEEK(placed) AND NOT EXISTS (SELECT 1 FROM payments AS p WHERE p.order_id = o.id)
a week's payments: SELECT method, count(), sum(amount) FROM payments WHERE $WEEK(paid) GROUP BY method ORDER BY method
a week's customers: SELECT count(DISTINCT customer_id) FROM orders WHERE $WEEK(placed)
a product by id: SELECT name, category FROM articles WHERE id = 2718
a product's sales: SELECT count(), sum(quantity), sum(price * quantity) FROM order_lines WHERE product_id = 2718
a product's latest lines: SELECT order_id, line, quantity FROM order_lines WHERE product_id = 2718 ORDER BY shipped DESC, order_id, line LIMIT 10
a product in a week: SELECT count(), max(order_id) FROM order_lines WHERE product_id < 100 AND $WEEK(shipped)
a product's countries: SELECT c.country, count() FROM order_lines AS l JOIN orders AS o ON o.id = l.order_id JOIN accounts AS c ON c.id = o.customer_id WHERE l.product_id = 2718 GROUP BY c.country ORDER BY c.country
bought with a product: SELECT product_id, count() AS times FROM order_lines WHERE order_id IN (SELECT order_id FROM order_lines WHERE product_id = 2718) GROUP BY product_id ORDER BY times DESC, product_id LIMIT 10
