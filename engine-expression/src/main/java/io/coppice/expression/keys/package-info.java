/**
 * The hash tables of groups, of IN sets and of dictionaries. It may use {@code expression.vector}
 * and {@code expression.scalar}. Start with {@link io.coppice.expression.keys.KeyLookup}.
 *
 * <p>Internal package.
 */
package io.coppice.expression.keys;
