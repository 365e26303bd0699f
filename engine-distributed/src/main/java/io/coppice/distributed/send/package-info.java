/**
 * The queues of a Distributed table and their senders. Start with {@link
 * io.coppice.distributed.send.Spool}. {@link io.coppice.distributed.send.SpoolDrain} decides what
 * is sent next and what becomes of it; {@code Sender} runs it in the background.
 *
 * <p>A file is unlinked only after its destination has acknowledged it. No lock of the JVM is held
 * while the network is waited for, so that all of this runs in the simulation.
 *
 * <p>Internal package.
 */
package io.coppice.distributed.send;
