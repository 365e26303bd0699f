/**
 * SQL functions that are written in Java. Start with {@link io.coppice.function.JavaFunction}.
 *
 * <p>Public API.
 */
package io.coppice.function;
