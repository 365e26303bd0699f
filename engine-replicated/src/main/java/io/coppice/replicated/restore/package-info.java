/**
 * SYSTEM RESTORE REPLICA: a replica whose znodes are lost gets new ones. Start at {@link
 * io.coppice.replicated.restore.Restoration}.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.restore;
