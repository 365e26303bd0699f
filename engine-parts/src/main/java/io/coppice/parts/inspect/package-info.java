/**
 * Checks a whole part for damage and inconsistencies. Start with {@link
 * io.coppice.parts.inspect.PartInspector}. Reads only; belongs to one thread.
 *
 * <p>Public API.
 */
package io.coppice.parts.inspect;
