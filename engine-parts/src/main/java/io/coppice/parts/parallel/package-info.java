/**
 * Work that threads do at the same time, and whose results are taken in order. Start at {@link
 * io.coppice.parts.parallel.RunSource}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.parallel;
