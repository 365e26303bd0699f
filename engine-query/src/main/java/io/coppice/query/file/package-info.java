/**
 * The table functions {@code file}, {@code s3} and {@code url}. {@link
 * io.coppice.query.file.FileCall} has their arguments. {@link io.coppice.query.file.FilesSource}
 * reads the files, and {@link io.coppice.query.file.FileWriters} writes them. {@code SourceAccess}
 * decides which of them a statement may reach.
 *
 * <p>Internal package.
 */
package io.coppice.query.file;
