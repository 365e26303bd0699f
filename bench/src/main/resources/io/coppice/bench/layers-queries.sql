-- The queries of the workload "layers", one a line after its name. Each ORDER BY before a LIMIT is total, so that the answers can be compared.
staging, one day: WITH $STAGED SELECT sum(gross), count(*) FROM staged WHERE ordered_on = '2024-03-05'
  flat: SELECT sum(price * quantity), count(*) FROM sales WHERE day = '2024-03-05'
staging, one column: WITH $STAGED SELECT sum(quantity) FROM staged
  flat: SELECT sum(quantity) FROM sales
staging, count: WITH $STAGED SELECT count(*) FROM staged
  flat: SELECT count(*) FROM sales
staging, by channel: WITH $STAGED SELECT channel_name, sum(net) FROM staged WHERE NOT is_returned AND ordered_on >= '2024-01-01' GROUP BY channel_name ORDER BY channel_name
  flat: SELECT upper(channel) AS c, sum(price * quantity * (1 - discount)) FROM sales WHERE returned != 1 AND day >= '2024-01-01' GROUP BY c ORDER BY c
preview of a model: WITH $STAGED SELECT * FROM staged ORDER BY ordered_on DESC, store_id DESC, order_id DESC, product_id, price, quantity, discount, is_returned LIMIT 100
  flat: SELECT order_id, day, store_id, customer_id, product_id, upper(channel), quantity, price, discount, price * quantity, price * quantity * (1 - discount), returned = 1 FROM sales ORDER BY day DESC, store_id DESC, order_id DESC, product_id, price, quantity, discount, returned = 1 LIMIT 100
largest of a model: WITH $STAGED SELECT order_id, product_id, gross FROM staged ORDER BY gross DESC, order_id, product_id LIMIT 10
  flat: SELECT order_id, product_id, price * quantity AS gross FROM sales ORDER BY gross DESC, order_id, product_id LIMIT 10
values of a filter: SELECT DISTINCT channel FROM (SELECT * FROM (SELECT * FROM sales) AS t0 WHERE day >= '2024-10-01') AS t1 ORDER BY channel
  flat: SELECT DISTINCT channel FROM sales WHERE day >= '2024-10-01' ORDER BY channel
a week of a daily mart: WITH $STAGED, daily AS (SELECT ordered_on, store_id, sum(gross) AS revenue, sum(net) AS net_revenue, count(DISTINCT customer_id) AS buyers FROM staged GROUP BY ordered_on, store_id) SELECT ordered_on, sum(revenue) FROM daily WHERE ordered_on BETWEEN '2024-05-01' AND '2024-05-07' GROUP BY ordered_on ORDER BY ordered_on
  flat: SELECT day, sum(price * quantity) FROM sales WHERE day BETWEEN '2024-05-01' AND '2024-05-07' GROUP BY day ORDER BY day
one customer of a mart: WITH totals AS (SELECT customer_id, min(day) AS first_day, max(day) AS last_day, sum(price) AS spent, count(DISTINCT order_id) AS orders FROM sales GROUP BY customer_id) SELECT first_day, last_day, spent FROM totals WHERE customer_id = 77
  flat: SELECT min(day), max(day), sum(price) FROM sales WHERE customer_id = 77 GROUP BY customer_id
one measure of a mart: WITH totals AS (SELECT store_id, sum(quantity) AS items, count(DISTINCT customer_id) AS buyers, count(DISTINCT order_id) AS orders, max(price) AS dearest FROM sales GROUP BY store_id) SELECT store_id, items FROM totals ORDER BY items DESC, store_id LIMIT 5
  flat: SELECT store_id, sum(quantity) AS items FROM sales GROUP BY store_id ORDER BY items DESC, store_id LIMIT 5
a mart joined to its dimension: WITH totals AS (SELECT customer_id, sum(price) AS spent FROM sales GROUP BY customer_id), mart AS (SELECT c.id AS id, c.name AS name, t.spent AS spent FROM customers AS c LEFT JOIN totals AS t ON c.id = t.customer_id) SELECT name, spent FROM mart WHERE id IN (5, 6, 7) ORDER BY name
  flat: SELECT c.name, sum(s.price) FROM sales AS s RIGHT JOIN customers AS c ON s.customer_id = c.id AND s.customer_id IN (5, 6, 7) WHERE c.id IN (5, 6, 7) GROUP BY c.name ORDER BY c.name
a wide model, one month: WITH $STAGED, wide AS (SELECT s.ordered_on AS ordered_on, s.gross AS gross, s.net AS net, p.category AS category, p.brand AS brand, t.region AS region, t.city AS city FROM staged AS s JOIN products AS p ON s.product_id = p.id JOIN stores AS t ON s.store_id = t.id) SELECT category, sum(gross) FROM wide WHERE region = 'south' AND ordered_on >= '2024-12-01' GROUP BY category ORDER BY category
  flat: SELECT p.category, sum(s.price * s.quantity) FROM sales AS s JOIN products AS p ON s.product_id = p.id JOIN stores AS t ON s.store_id = t.id WHERE t.region = 'south' AND s.day >= '2024-12-01' GROUP BY p.category ORDER BY p.category
a wide model, all rows: WITH wide AS (SELECT s.*, c.name AS customer, c.segment AS segment, c.country AS country FROM sales AS s LEFT JOIN customers AS c ON s.customer_id = c.id) SELECT segment, sum(quantity) FROM wide GROUP BY segment ORDER BY segment
  flat: SELECT c.segment, sum(s.quantity) FROM sales AS s LEFT JOIN customers AS c ON s.customer_id = c.id GROUP BY c.segment ORDER BY c.segment
days chosen by a calendar: WITH calendar AS (SELECT DISTINCT day AS holiday FROM sales WHERE day BETWEEN '2023-12-24' AND '2023-12-26'), facts AS (SELECT * FROM sales) SELECT holiday, sum(price), sum(quantity) FROM facts JOIN calendar ON day = holiday GROUP BY holiday ORDER BY holiday
  flat: SELECT day, sum(price), sum(quantity) FROM sales WHERE day BETWEEN '2023-12-24' AND '2023-12-26' GROUP BY day ORDER BY day
one brand: WITH chosen AS (SELECT * FROM products WHERE brand = 'Brand 7'), facts AS (SELECT * FROM sales) SELECT channel, sum(price * quantity), max(order_id), max(customer_id) FROM facts JOIN chosen ON product_id = id GROUP BY channel ORDER BY channel
  flat: SELECT channel, sum(price * quantity), max(order_id), max(customer_id) FROM sales WHERE product_id IN (SELECT id FROM products WHERE brand = 'Brand 7') GROUP BY channel ORDER BY channel
latest row of each customer: WITH numbered AS (SELECT *, row_number() OVER (PARTITION BY customer_id ORDER BY order_id DESC, price DESC) AS n FROM sales) SELECT count(*), sum(price) FROM numbered WHERE n = 1
top three of each store: SELECT store_id, price FROM (SELECT store_id, order_id, price, row_number() OVER (PARTITION BY store_id ORDER BY price DESC) AS place FROM sales) AS ranked WHERE place <= 3 ORDER BY store_id, price
top two of each order: SELECT count(*), sum(price) FROM (SELECT price, row_number() OVER (PARTITION BY order_id ORDER BY price DESC) AS place FROM sales) AS ranked WHERE place <= 2
top two of each customer: SELECT count(*), sum(price) FROM (SELECT price, row_number() OVER (PARTITION BY customer_id ORDER BY price DESC) AS place FROM sales) AS ranked WHERE place <= 2
running total of one store: WITH daily AS (SELECT store_id, day, sum(price) AS revenue FROM sales GROUP BY store_id, day), running AS (SELECT store_id, day, sum(revenue) OVER (PARTITION BY store_id ORDER BY day) AS total FROM daily) SELECT day, total FROM running WHERE store_id = 12 ORDER BY day
  flat: SELECT day, sum(sum(price)) OVER (ORDER BY day) FROM sales WHERE store_id = 12 GROUP BY day ORDER BY day
an unused window: WITH numbered AS (SELECT *, rank() OVER (PARTITION BY customer_id ORDER BY day) AS visit FROM sales) SELECT channel, count(*) FROM numbered GROUP BY channel ORDER BY channel
  flat: SELECT channel, count(*) FROM sales GROUP BY channel ORDER BY channel
a union of sources: WITH movements AS (SELECT day, store_id, price AS amount, 'sale' AS kind, product_id FROM sales WHERE returned = 0 UNION ALL SELECT day, store_id, -price AS amount, 'refund' AS kind, product_id FROM sales WHERE returned = 1) SELECT store_id, sum(amount) FROM movements WHERE day >= '2024-11-01' GROUP BY store_id ORDER BY store_id
  flat: SELECT store_id, sum(if(returned = 0, price, -price)) FROM sales WHERE day >= '2024-11-01' GROUP BY store_id ORDER BY store_id
one branch of a union: WITH movements AS (SELECT store_id, price AS amount, 'sale' AS kind FROM sales WHERE returned = 0 UNION ALL SELECT store_id, -price AS amount, 'refund' AS kind FROM sales WHERE returned = 1) SELECT store_id, sum(amount) FROM movements WHERE kind = 'refund' GROUP BY store_id ORDER BY store_id
  flat: SELECT store_id, sum(-price) FROM sales WHERE returned = 1 GROUP BY store_id ORDER BY store_id
a model used twice: WITH totals AS (SELECT customer_id, sum(price * quantity) AS spent FROM sales GROUP BY customer_id) SELECT count(*), sum(spent) FROM totals CROSS JOIN (SELECT max(spent) AS most FROM totals) AS best WHERE spent * 2 > most
this year beside the last: WITH yearly AS (SELECT store_id, day >= '2024-01-01' AS is_new, sum(price) AS revenue FROM sales GROUP BY store_id, is_new) SELECT a.store_id, a.revenue - b.revenue FROM yearly AS a JOIN yearly AS b ON a.store_id = b.store_id WHERE a.is_new AND NOT b.is_new ORDER BY a.store_id
a count of a sorted page: SELECT count(*) FROM (SELECT * FROM (SELECT * FROM sales WHERE channel = 'app') AS t0 ORDER BY price DESC) AS t1
  flat: SELECT count(*) FROM sales WHERE channel = 'app'
a filter on distinct rows: SELECT count(*) FROM (SELECT DISTINCT day, store_id, customer_id FROM sales) AS visits WHERE day >= '2024-12-01'
  flat: SELECT count(*) FROM (SELECT DISTINCT day, store_id, customer_id FROM sales WHERE day >= '2024-12-01') AS visits
