/**
 * One replica as an engine and an operator see it: {@link
 * io.coppice.replicated.table.ReplicatedTable}. It wires the duties of each tenure, and begins a
 * new one when the last has ended. Any thread may call it.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.table;
