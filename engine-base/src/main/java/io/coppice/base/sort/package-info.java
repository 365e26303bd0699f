/**
 * Stable sorts of row numbers: {@link io.coppice.base.sort.RadixSort} by numbers, {@link
 * io.coppice.base.sort.MergeSort} by a comparison, and {@link io.coppice.base.sort.MultiKeySort} by
 * several keys, with both. It may use {@code base.bytes} and {@code base.duty}.
 *
 * <p>Internal package.
 */
package io.coppice.base.sort;
