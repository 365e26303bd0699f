/**
 * The encoding of ZooKeeper's protocol, which the keeper's own files and messages share: {@link
 * io.coppice.keeper.wire.PacketReader}, {@link io.coppice.keeper.wire.PacketWriter} and the
 * protocol's numbers.
 *
 * <p>Internal package.
 */
package io.coppice.keeper.wire;
