/**
 * What a replica has yet to do, in memory: {@link io.coppice.replicated.queue.ReplicationQueue}. It
 * touches neither disk nor coordinator, and is made anew from znodes for each session. Any thread
 * may call it.
 *
 * <p>Internal package.
 */
package io.coppice.replicated.queue;
