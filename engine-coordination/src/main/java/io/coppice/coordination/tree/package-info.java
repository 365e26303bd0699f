/**
 * What a ZooKeeper holds, without network, threads or clock: {@link
 * io.coppice.coordination.tree.ZnodeTree}. One thread at a time may call it.
 *
 * <p>Internal package.
 */
package io.coppice.coordination.tree;
