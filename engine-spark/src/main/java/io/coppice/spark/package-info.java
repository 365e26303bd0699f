/**
 * Coppice's tables in Apache Spark, through DataSource V2; see docs/java/spark.md.
 *
 * <p>Public API. Spark finds {@link io.coppice.spark.CoppiceSource} as the format {@code coppice},
 * and {@link io.coppice.spark.CoppiceCatalog} by its name in the configuration. Reads start at
 * {@code Pushdown} and writes at {@code PartsWrite}.
 */
package io.coppice.spark;
