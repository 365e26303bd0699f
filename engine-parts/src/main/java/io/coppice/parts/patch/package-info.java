/**
 * Reading a part with the updates of its patch parts. Start at {@link
 * io.coppice.parts.patch.PatchReader}.
 *
 * <p>Internal package.
 */
package io.coppice.parts.patch;
