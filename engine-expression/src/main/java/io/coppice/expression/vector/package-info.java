/**
 * The columns that operators pass and functions compute on, and the loops over them. It moves them
 * from and to Arrow, and knows no function. It may use {@code expression.scalar}. Start with {@link
 * io.coppice.expression.vector.BatchColumn}, {@link io.coppice.expression.vector.Kernel}, {@link
 * io.coppice.expression.vector.Loops} and {@link io.coppice.expression.vector.TextLoops}.
 *
 * <p>Internal package.
 */
package io.coppice.expression.vector;
