/**
 * The file {@code .backup}, and chains of incremental backups. Start with {@link
 * io.coppice.backup.manifest.BackupChain}.
 *
 * <p>Internal package.
 */
package io.coppice.backup.manifest;
