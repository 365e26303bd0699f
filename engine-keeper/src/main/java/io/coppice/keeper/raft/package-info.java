/**
 * One member of an ensemble: {@link io.coppice.keeper.raft.Replica} joins the state machine and the
 * files to MicroRaft, which no other package uses. It runs on one thread and gets the network, the
 * clock and background work from a {@link io.coppice.keeper.raft.Host}, so it can be simulated.
 *
 * <p>Internal package.
 */
package io.coppice.keeper.raft;
