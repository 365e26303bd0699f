/**
 * Mutating parts: what ALTER UPDATE, DELETE and MATERIALIZE make of a part, with ClickHouse's
 * bytes. Owns directories {@code tmp_mut_…} in a table's. Has no threads: whoever calls {@link
 * io.coppice.merge.mutate.MutationTask#advance} does the work. Start reading there.
 *
 * <p>Internal package.
 */
package io.coppice.merge.mutate;
