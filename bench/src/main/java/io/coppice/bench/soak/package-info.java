/**
 * Hours of mixed work on real processes, with a check of every row. Start with {@code Soak}.
 *
 * <p>Internal package.
 */
package io.coppice.bench.soak;
