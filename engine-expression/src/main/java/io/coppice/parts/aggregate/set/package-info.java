/**
 * The sets, hash tables and sketches that count distinct values. It may use {@code
 * aggregate.values}. Start with {@link io.coppice.parts.aggregate.set.NumberSets}, whose order is
 * that of stored states.
 *
 * <p>Internal package.
 */
package io.coppice.parts.aggregate.set;
