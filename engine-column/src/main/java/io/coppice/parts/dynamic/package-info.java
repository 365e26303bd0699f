/**
 * The values of Variant, Dynamic and JSON in memory. Each is a string of bytes in a Binary vector
 * that is not nullable, so code that moves, hashes or groups rows needs to know nothing of them.
 * Equal values have equal bytes. Empty bytes are the default.
 *
 * <pre>
 *   Variant, Dynamic   the type as {@link io.coppice.parts.dynamic.BinaryTypes} has it, then the value as in RowBinary;
 *                      no bytes for NULL
 *   JSON               for each path, in the order of their bytes: varint size, path, varint size, value
 * </pre>
 *
 * <p>The value of a typed path is its bare RowBinary value, and is left out if it is the default.
 * The value of another path is a Dynamic value, and is left out if it is NULL. Inside a RowBinary
 * value these three types have their RowBinary forms, a JSON with its paths in order and with all
 * typed paths.
 *
 * <p>Start with {@link io.coppice.parts.dynamic.ValueType} and {@link
 * io.coppice.parts.dynamic.DocumentCursor}.
 *
 * <ol>
 *   <li>In memory a Variant, Dynamic or JSON value is a string of canonical bytes, so sorting,
 *       grouping, joins and spills move it as a string.
 *   <li>A writer's {@code Encoding} adopts the {@code DynamicStatistics} of the part's {@code
 *       Ancestry}, and observes the first rows. That fixes which paths and types have streams.
 *   <li>{@code Documents} divides each granule among {@code Dynamics}, {@code Variants} and {@code
 *       SharedData}, and joins them again for a reader.
 *   <li>{@code ReadSubcolumns} and the scan turn {@code getSubcolumn} into a column of the scan,
 *       which a {@code SubcolumnEncoding} reads from its own streams.
 *   <li>Text comes in through {@code DocumentParser}, whose {@code PathTree} predicts keys and
 *       orders paths, and goes out through {@code BinaryPrinter}. {@code ValueCheck} guards inserts
 *       of Arrow batches.
 * </ol>
 *
 * <p>Internal package.
 */
package io.coppice.parts.dynamic;
