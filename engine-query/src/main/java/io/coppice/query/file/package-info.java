/**
 * The table functions {@code file}, {@code s3} and {@code url}. {@link
 * io.coppice.query.file.FileCall} has their arguments. {@link io.coppice.query.file.FilesSource}
 * reads the files, and {@link io.coppice.query.file.FileWriters} writes them. {@code SourceAccess}
 * decides which of them a statement may reach.
 *
 * <ol>
 *   <li>A {@code FileLocation} lists the files of a pattern, on this machine, in a bucket or at web
 *       servers. {@code PathColumns} drops those whose path fails the filter.
 *   <li>{@code FileRows} opens the next files on the workers. {@code FilePieces} cuts them into row
 *       groups. {@code ExtremesFilter} prunes those by statistics and {@code GroupFilter} by Bloom
 *       filters, and {@code PageIndex} picks their pages.
 *   <li>A piece that fits in memory is one run, and a larger row group is divided. A large text
 *       file is read by the statement's thread, and so is any piece for which the heap is too
 *       short.
 *   <li>{@code FlatColumn} decodes Parquet's numbers and strings onto the heap. Other types and
 *       encodings go through parquet-java into Arrow, in {@code VectorColumn}.
 *   <li>An insert writes each file under a temporary name, as a {@code StagedFile}, and {@code
 *       FileWriters} publishes all after the last row.
 *   <li>Inference asks {@code FormatSettings.infersNewTypes} wherever earlier releases gave another
 *       type, as for {@code LogicalColumns}. {@code InsertQuery} plans with the former types, and
 *       again if the target needs the new ones. A SELECT tries the new ones first.
 * </ol>
 *
 * <p>Internal package.
 */
package io.coppice.query.file;
