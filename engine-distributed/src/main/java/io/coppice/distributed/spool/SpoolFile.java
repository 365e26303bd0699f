package io.coppice.distributed.spool;

import io.coppice.base.disk.Disk;

/**
 * A spool file whose checksums have been verified.
 *
 * @param dataOffset where its first frame begins, in bytes
 * @param uncompressedBytes of all its frames
 */
public record SpoolFile(
    Disk disk,
    String path,
    SpoolHeader header,
    long dataOffset,
    long rows,
    long uncompressedBytes) {}
