/**
 * A ZooKeeper-compatible coordinator on Raft whose log entries carry a digest of the whole tree.
 * {@link io.coppice.keeper.Keeper} runs one, {@link io.coppice.keeper.KeeperSettings} configures
 * it, and {@link io.coppice.keeper.KeeperTools} compares, imports and replaces.
 * docs/cluster/keeper.md is the manual.
 *
 * <p>Public API.
 */
package io.coppice.keeper;
