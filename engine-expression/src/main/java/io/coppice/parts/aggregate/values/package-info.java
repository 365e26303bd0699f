/**
 * Reads, hashes and serializes the arguments of aggregate functions, and makes their results. It
 * uses no other package of aggregation. Start with {@link
 * io.coppice.parts.aggregate.values.NumberVectors} and {@link
 * io.coppice.parts.aggregate.values.Results}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.aggregate.values;
