/**
 * Makes changes visible to readers, alone or together. It knows no table. Start with {@link
 * io.coppice.engine.version.VersionStore}.
 *
 * <p>Internal package.
 */
package io.coppice.engine.version;
