/**
 * The files of the spool, in ClickHouse's formats. {@link io.coppice.distributed.spool.SpoolHeader}
 * specifies a file, {@link io.coppice.distributed.spool.SpoolDirectory} a directory and {@link
 * io.coppice.distributed.spool.Destination} its name. Nothing here waits or uses the network.
 *
 * <p>Internal package.
 */
package io.coppice.distributed.spool;
