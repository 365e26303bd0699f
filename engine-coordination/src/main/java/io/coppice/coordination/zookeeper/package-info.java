/**
 * The only door to Curator and ZooKeeper: {@link
 * io.coppice.coordination.zookeeper.ZooKeeperEnsemble} owns the connection and its threads. Any
 * thread may call it.
 *
 * <p>Public API.
 */
package io.coppice.coordination.zookeeper;
