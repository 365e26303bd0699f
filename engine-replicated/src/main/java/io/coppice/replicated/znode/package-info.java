/**
 * What the znodes of a replicated table hold, but for log and mutations. Immutable values and their
 * texts; nothing here talks to a coordinator. Start with {@link
 * io.coppice.replicated.znode.TableSchema}.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.znode;
