/**
 * Reads the data directory of a ZooKeeper with ZooKeeper's own classes: {@link
 * io.coppice.keeper.importer.ZooKeeperData}.
 *
 * <p>Internal package.
 */
package io.coppice.keeper.importer;
