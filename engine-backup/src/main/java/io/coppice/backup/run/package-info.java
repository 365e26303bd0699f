/**
 * The steps of BACKUP and RESTORE. Start with {@link io.coppice.backup.run.Operations}; the engine
 * implements {@link io.coppice.backup.run.BackupSource} and {@link
 * io.coppice.backup.run.RestoreTarget}.
 *
 * <p>Internal package.
 */
package io.coppice.backup.run;
