/**
 * How parts that were written become the table's, exactly once: {@link
 * io.coppice.replicated.insert.InsertCommit}. It runs on the thread of who inserts.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.insert;
