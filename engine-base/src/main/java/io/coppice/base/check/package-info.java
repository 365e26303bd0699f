/**
 * Guards of public entries and of invariants, always on. Any thread may call them. {@link
 * io.coppice.base.check.Threshold} lists the sizes at which the engine takes another path.
 *
 * <p>Internal package.
 */
package io.coppice.base.check;
