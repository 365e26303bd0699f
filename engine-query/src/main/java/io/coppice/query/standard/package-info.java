/**
 * The setting {@code standard_sql}: translates a statement into one of ClickHouse's dialect that
 * has the standard's meaning. The result runs, is stored and is sent like any other statement.
 * Start with {@link io.coppice.query.standard.StandardStatements}.
 *
 * <ol>
 *   <li>With {@code standard_sql}, the parser has another {@code Dialect}. It decides what is a
 *       matter of text, and leaves {@code StandardNodes} in the tree.
 *   <li>{@code Execution} has {@code StandardStatements} bind the tree. {@code SelectBinder} and
 *       {@code ExpressionBinder} resolve each name in a {@code Scope}, and give each table a new
 *       alias. Each {@code Value} has its standard type and the one that ClickHouse gives it.
 *   <li>{@code Conversions}, {@code Arithmetic}, {@code Comparisons}, {@code Texts}, {@code Times}
 *       and {@code Aggregates} build the expressions. The result runs like any other statement,
 *       under a few implied settings.
 *   <li>{@code FunctionTable} says what each function of DuckDB and PostgreSQL means here. Many are
 *       a {@code Formula} in {@code functions.txt}.
 *   <li>{@code UniqueKey} checks a unique primary key in {@code JointCommits}, for every session.
 * </ol>
 *
 * <p>The binders run nothing. They and the translators are confined to the thread of one statement.
 *
 * <p>It may use {@code analyze} and everything below it.
 *
 * <p>Internal package.
 */
package io.coppice.query.standard;
