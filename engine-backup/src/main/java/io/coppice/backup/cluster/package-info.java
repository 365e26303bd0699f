/**
 * The ZooKeeper protocol of BACKUP and RESTORE ON CLUSTER. Start with {@link
 * io.coppice.backup.cluster.StageSync}.
 *
 * <p>Internal package.
 */
package io.coppice.backup.cluster;
