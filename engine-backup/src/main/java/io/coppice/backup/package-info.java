/**
 * Backups in ClickHouse's form: a directory of files, each content once, and the manifest {@code
 * .backup} that names them. Nothing here knows of tables.
 */
package io.coppice.backup;
