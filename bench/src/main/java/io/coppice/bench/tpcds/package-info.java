/**
 * TPC-DS beside chDB and DuckDB.
 *
 * <p>Internal package.
 */
package io.coppice.bench.tpcds;
