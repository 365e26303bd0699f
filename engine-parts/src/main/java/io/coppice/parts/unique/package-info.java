/**
 * Looking for the primary keys of a new part in other parts, without a scan. Start at {@link
 * io.coppice.parts.unique.DuplicateSearch}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.unique;
