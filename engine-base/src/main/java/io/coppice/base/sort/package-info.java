/**
 * Stable sorts of row numbers: {@link io.coppice.base.sort.RadixSort} by numbers, and {@link
 * io.coppice.base.sort.MergeSort} by a comparison. It may use {@code base.bytes} and {@code
 * base.duty}.
 *
 * <p>Internal package.
 */
package io.coppice.base.sort;
