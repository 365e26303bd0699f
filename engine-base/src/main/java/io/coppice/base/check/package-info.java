/**
 * Guards of public entries and of invariants, always on. Any thread may call them.
 *
 * <p>Internal package.
 */
package io.coppice.base.check;
