/**
 * Calls of native codecs that do not hold off the garbage collector.
 *
 * <p>Internal package.
 */
package io.coppice.base.codec;
