import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;

/**
 * A Spark job that writes a million sales into a data directory and queries them. It is compiled
 * against Spark alone; docs/java/spark.md has the commands.
 */
public final class DailySales {
  private DailySales() {}

  /** The argument is the data directory, which is created if need be. */
  public static void main(String[] args) {
    String directory = args[0];
    SparkSession spark = SparkSession.builder().appName("daily sales").getOrCreate();

    Dataset<Row> sales =
        spark.sql(
            """
            SELECT date_add(DATE '2026-01-01', int(id % 100)) AS day,
                   concat('shop ', id % 3) AS shop,
                   id % 50 AS amount
            FROM range(1000000)""");
    sales
        .write()
        .format("coppice")
        .option("table", "sales")
        .option(
            "create",
            """
            CREATE TABLE sales (day Date, shop LowCardinality(String), amount Decimal(9, 2))
            ENGINE = MergeTree PARTITION BY toYYYYMM(day) ORDER BY (shop, day)""")
        .mode("overwrite")
        .save(directory);

    spark.conf().set("spark.sql.catalog.shop", "io.coppice.spark.CoppiceCatalog");
    spark.conf().set("spark.sql.catalog.shop.path", directory);
    Dataset<Row> daily =
        spark.sql(
            """
            SELECT string(day), sum(amount) FROM shop.default.sales
            WHERE shop = 'shop 1' AND day BETWEEN '2026-03-01' AND '2026-03-02'
            GROUP BY day ORDER BY day""");
    for (Row row : daily.collectAsList()) {
      System.out.println(row.mkString("\t"));
    }
  }
}
