/**
 * The connection to ZooKeeper. No other package uses Curator or ZooKeeper's client. {@link
 * io.coppice.coordination.zookeeper.ZooKeeperEnsemble} owns the connection and its threads. Any
 * thread may call it.
 *
 * <p>Public API.
 */
package io.coppice.coordination.zookeeper;
