package io.coppice.keeper.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The directory {@code diverged}, which a member writes when it stops at a digest mismatch. It
 * holds {@code report.txt}, the member's tree after the entry as {@code tree.snapshot}, and {@code
 * entry}: {@code int32 version} and the {@link Entry}. While it exists, the member starts only to
 * recover. A recovery adds {@code recovered}: {@code int32 version, int64 time}.
 *
 * @param snapshot the tree that this member computed
 */
public record Evidence(Snapshot snapshot, Entry entry, byte[] command) {
  public static final String DIRECTORY = "diverged";

  private static final String REPORT = "report.txt";
  private static final String TREE = "tree.snapshot";
  private static final String ENTRY = "entry";
  private static final String RECOVERED = "recovered";
  private static final String ARCHIVED = "evidence-";
  private static final int VERSION = 1;
  private static final int MAX_FILE_BYTES = 64 << 20;

  /** Writes it durably. */
  public void write(Disk disk, String report) throws IOException {
    disk.createDirectories(DIRECTORY);
    disk.syncDirectory("");
    Disk own = disk.within(DIRECTORY);
    AtomicFile.write(own, REPORT, (report + "\n").getBytes(UTF_8));
    SnapshotFile.write(own, TREE, snapshot, false);
    PacketWriter out = new PacketWriter().int32(VERSION);
    entry.write(out, command);
    AtomicFile.write(own, ENTRY, out.toByteArray());
  }

  /**
   * The evidence, if it was written completely.
   *
   * @param directory a keeper's, or one of its directories of evidence
   */
  public static Optional<Evidence> read(Disk directory) throws IOException {
    Disk disk = directory.exists(DIRECTORY) ? directory.within(DIRECTORY) : directory;
    if (!disk.exists(ENTRY)) {
      return Optional.empty();
    }
    try {
      PacketReader in = new PacketReader(disk.readAll(ENTRY, MAX_FILE_BYTES));
      if (in.int32() != VERSION) {
        throw new MalformedPacketException("its format version is not " + VERSION);
      }
      Entry entry = Entry.read(in);
      return Optional.of(
          new Evidence(
              SnapshotFile.read(disk, TREE, SnapshotFile.Digest.COMPUTE), entry, entry.command));
    } catch (MalformedPacketException e) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "cannot read %s, the keeper's record of a digest mismatch: %s; compare a"
              + " snapshot file instead",
          disk.describe(ENTRY),
          e.getMessage());
    }
  }

  /** Renames the directory to the first free {@code evidence-N}, which the keeper never touches. */
  public static void archive(Disk disk) throws IOException {
    int number = 1;
    while (disk.exists(ARCHIVED + number)) {
      number++;
    }
    disk.rename(DIRECTORY, ARCHIVED + number);
    disk.syncDirectory("");
  }

  /** The number of directories {@code evidence-N}. */
  public static int archivedCount(Disk disk) throws IOException {
    return disk.list("", name -> name.matches(ARCHIVED + "[0-9]+")).size();
  }

  /** Notes the time of a recovery in the directory, before it is archived. */
  public static void noteRecovery(Disk disk, long wallMillis) throws IOException {
    AtomicFile.write(
        disk,
        DIRECTORY + "/" + RECOVERED,
        new PacketWriter().int32(VERSION).int64(wallMillis).toByteArray());
  }

  /** Whether archived evidence tells of a recovery less than an interval from now. */
  public static boolean recoveredWithin(Disk disk, long intervalMillis, long wallMillis)
      throws IOException {
    for (Disk.Entry archived : disk.list("", name -> name.matches(ARCHIVED + "[0-9]+"))) {
      String path = archived.name() + "/" + RECOVERED;
      ByteBuffer note =
          ByteBuffer.wrap(disk.exists(path) ? disk.readAll(path, MAX_FILE_BYTES) : new byte[0]);
      if (note.remaining() == Integer.BYTES + Long.BYTES
          && note.getInt() == VERSION
          && Math.abs(wallMillis - note.getLong()) < intervalMillis) {
        return true;
      }
    }
    return false;
  }
}
