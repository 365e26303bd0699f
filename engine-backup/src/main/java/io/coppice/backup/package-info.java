/**
 * Backups in ClickHouse's form: a directory of files, each content once, and the manifest {@code
 * .backup} that names them. Nothing here knows of tables.
 *
 * <p>Public API.
 */
package io.coppice.backup;
