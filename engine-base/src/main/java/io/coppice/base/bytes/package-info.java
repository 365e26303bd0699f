/**
 * Bytes: raw memory, variable-length integers, little-endian views. Start with {@link
 * io.coppice.base.bytes.Memory}. Any thread may use it.
 *
 * <p>Internal package.
 */
package io.coppice.base.bytes;
