/**
 * Opens a location for reading or writing, as a directory or as an archive. Start with {@link
 * io.coppice.backup.io.Locations}.
 *
 * <p>Internal package.
 */
package io.coppice.backup.io;
