/**
 * Single values as text, for formats and for functions alike: {@link
 * io.coppice.parts.value.ValuePrinter} prints values of all types, and {@link
 * io.coppice.parts.value.TimeParser} reads dates and times.
 *
 * <p>Internal package.
 */
package io.coppice.parts.value;
