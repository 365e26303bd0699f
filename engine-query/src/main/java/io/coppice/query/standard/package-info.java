/**
 * The setting {@code standard_sql}: translates a statement into one of ClickHouse's dialect that
 * has the standard's meaning. The result runs, is stored and is sent like any other statement.
 * Start with {@link io.coppice.query.standard.StandardStatements}.
 *
 * <p>The binders resolve names and find types without running anything. {@code Conversions}, {@code
 * Arithmetic} and the other translators build the expressions. All are confined to the thread of
 * one statement.
 *
 * <p>It may use {@code analyze} and everything below it.
 *
 * <p>Internal package.
 */
package io.coppice.query.standard;
