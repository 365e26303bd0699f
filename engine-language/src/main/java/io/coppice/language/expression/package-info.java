/**
 * Expressions as immutable trees, and their canonical text. Start with {@link
 * io.coppice.language.expression.Expression}. Any thread may use them.
 *
 * <p>Public API.
 */
package io.coppice.language.expression;
