/**
 * Backups in ClickHouse's format: the configuration, the state of an operation, and a reader.
 * {@code Engine.backups()} runs BACKUP and RESTORE.
 *
 * <p>Public API.
 */
package io.coppice.backup;
