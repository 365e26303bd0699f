/**
 * The keeper's state machine. {@link io.coppice.keeper.state.Tree} is an immutable version of all
 * znodes and sessions with its digest, and {@link io.coppice.keeper.state.Transaction} computes the
 * next version from a {@link io.coppice.keeper.state.Command}. Versions share what did not change,
 * so a rollback or a snapshot only holds on to one of them. No clock, thread or disk is used here.
 *
 * <p>Internal package.
 */
package io.coppice.keeper.state;
