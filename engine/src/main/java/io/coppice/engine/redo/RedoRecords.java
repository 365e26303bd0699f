package io.coppice.engine.redo;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.zip.CRC32C;

/**
 * The bytes of the redo log, {@code coppice_redo/N.log}. Only the highest number counts. Numbers
 * are big-endian, and a string is an int32 length and that many bytes.
 *
 * <pre>
 * the line "coppice redo 1", and then records:
 *   int32 size of the changes
 *   int64 size of the log that was synced before this record was written
 *   int32 CRC-32C of the changes
 *   int32 CRC-32C of the record's offset as an int64, and of the 16 bytes before
 *   changes, each of them one of
 *     byte 1, string path, byte durable, byte may be torn, the {@link MemoryDirectory#bytes}
 *     byte 2, string path                          the log forgets that directory
 * </pre>
 *
 * <p>A log gets its name when its first record is synced. Stateless.
 */
public final class RedoRecords {
  static final String DIRECTORY = "coppice_redo";
  static final String SUFFIX = ".log";
  static final byte[] HEAD = "coppice redo 1\n".getBytes(StandardCharsets.US_ASCII);

  private static final int HEADER_BYTES = 20;
  private static final int ADD = 1;
  private static final int FORGET = 2;
  private static final int LIMIT_BYTES = 1 << 30;
  private static final int MAX_ATTEMPTS = 100;

  private RedoRecords() {}

  /**
   * A directory that the log has.
   *
   * @param durable whether it must survive a power cut
   * @param mayBeTorn whether it gets its name on the disk before its files are synced
   */
  public record Logged(MemoryDirectory files, boolean durable, boolean mayBeTorn) {}

  /**
   * What a log says.
   *
   * @param number of the log; 0 if there is none
   * @param directories by their paths in the data directory
   * @param tornBytes the size of what follows the last valid record
   */
  public record Contents(long number, SortedMap<String, Logged> directories, int tornBytes) {
    static Contents none() {
      return new Contents(0, new TreeMap<>(), 0);
    }

    public boolean has(String path) {
      return directories.containsKey(path);
    }
  }

  static String path(long number) {
    return DIRECTORY + "/" + number + SUFFIX;
  }

  static void add(Out out, String path, Logged logged) {
    out.write(ADD);
    out.text(path).flag(logged.durable()).flag(logged.mayBeTorn());
    out.writeBytes(logged.files().bytes());
  }

  static byte[] forget(List<String> paths) {
    Out out = new Out();
    for (String path : paths) {
      out.write(FORGET);
      out.text(path);
    }
    return out.toByteArray();
  }

  /** The record of some changes. */
  static ByteBuffer record(List<byte[]> changes, long offset, long syncedBytes) {
    int size = changes.stream().mapToInt(change -> change.length).sum();
    ByteBuffer record = ByteBuffer.allocate(HEADER_BYTES + size).position(HEADER_BYTES);
    changes.forEach(record::put);
    record.putInt(0, size).putLong(4, syncedBytes);
    record.putInt(12, checksum(record.array(), HEADER_BYTES, size));
    return record.putInt(16, headerChecksum(record.array(), 0, offset)).flip();
  }

  private static int checksum(byte[] bytes, int from, int size) {
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, from, size);
    return (int) checksum.getValue();
  }

  private static int headerChecksum(byte[] bytes, int from, long offset) {
    byte[] covered = ByteBuffer.allocate(24).putLong(offset).put(bytes, from, 16).array();
    return checksum(covered, 0, covered.length);
  }

  /**
   * Reads the log of a data directory, also beside its writer.
   *
   * @throws EngineException CORRUPTED_DATA if a synced record is damaged; UNKNOWN_FORMAT_VERSION
   */
  public static Contents read(Disk disk) throws IOException {
    return copy(disk).get();
  }

  /** The same in two steps, of which the first is short. */
  public static Supplier<Contents> copy(Disk disk) throws IOException {
    for (int attempt = 1; ; attempt++) {
      Optional<Long> last = lastNumber(disk);
      if (last.isEmpty()) {
        return Contents::none;
      }
      String path = path(last.get());
      try {
        byte[] bytes = disk.readAll(path, LIMIT_BYTES);
        return () -> parse(last.get(), bytes, disk.describe(path));
      } catch (NoSuchFileException replaced) {
        if (attempt == MAX_ATTEMPTS) {
          throw replaced;
        }
      }
    }
  }

  static Optional<Long> lastNumber(Disk disk) throws IOException {
    try {
      return (disk.exists(DIRECTORY) ? disk.list(DIRECTORY) : List.<Disk.Entry>of())
          .stream()
              .map(Disk.Entry::name)
              .filter(name -> name.matches("[0-9]{1,18}\\.log"))
              .map(name -> Long.parseLong(name.substring(0, name.length() - SUFFIX.length())))
              .max(Long::compare);
    } catch (NoSuchFileException stopped) {
      return Optional.empty();
    }
  }

  private static Contents parse(long number, byte[] bytes, String place) {
    if (!Arrays.equals(HEAD, Arrays.copyOf(bytes, HEAD.length))) {
      String head = new String(bytes, 0, Math.min(bytes.length, 32), StandardCharsets.US_ASCII);
      throw head.matches("(?s)coppice redo [0-9]+\n.*")
          ? EngineException.of(
              ErrorCode.UNKNOWN_FORMAT_VERSION,
              "the redo log %s was written by a later Coppice; open the data directory once"
                  + " with that release and close it cleanly, which empties the log",
              place)
          : damaged(place, 0);
    }
    ByteBuffer log = ByteBuffer.wrap(bytes);
    SortedMap<String, Logged> directories = new TreeMap<>();
    int at = HEAD.length;
    for (; isRecord(log, at); at += HEADER_BYTES + log.getInt(at)) {
      try {
        apply(log.slice(at + HEADER_BYTES, log.getInt(at)), directories);
      } catch (BufferUnderflowException | IllegalArgumentException e) {
        throw damaged(place, at);
      }
    }
    if (at == HEAD.length || isSynced(log, at)) {
      throw damaged(place, at);
    }
    return new Contents(number, directories, bytes.length - at);
  }

  private static boolean isHeader(ByteBuffer log, int at) {
    return log.limit() - at >= HEADER_BYTES
        && log.getInt(at) >= 0
        && log.getLong(at + 4) >= 0
        && log.getLong(at + 4) <= at
        && log.getInt(at + 16) == headerChecksum(log.array(), at, at);
  }

  private static boolean isRecord(ByteBuffer log, int at) {
    return isHeader(log, at)
        && log.getInt(at) <= log.limit() - at - HEADER_BYTES
        && log.getInt(at + 12) == checksum(log.array(), at + HEADER_BYTES, log.getInt(at));
  }

  /** Whether a later record says that the one at an offset was synced. */
  private static boolean isSynced(ByteBuffer log, int offset) {
    for (int at = offset + 1; at + HEADER_BYTES <= log.limit(); at++) {
      if (log.getLong(at + 4) > offset && isHeader(log, at)) {
        return true;
      }
    }
    return false;
  }

  private static void apply(ByteBuffer changes, SortedMap<String, Logged> directories) {
    while (changes.hasRemaining()) {
      int kind = changes.get();
      String path = DiskPath.checkBelow(text(changes));
      Check.argument(kind == ADD || kind == FORGET, "a change of kind %d", kind);
      if (kind == FORGET) {
        directories.remove(path);
      } else {
        boolean durable = changes.get() != 0;
        boolean mayBeTorn = changes.get() != 0;
        directories.put(path, new Logged(MemoryDirectory.of(changes), durable, mayBeTorn));
      }
    }
  }

  private static EngineException damaged(String place, int offset) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "the redo log %s is damaged at byte %d, and acknowledged commits follow that"
            + " point. Restore a backup. To give up the commits from there on, cut the file to"
            + " that size, or delete it if that is less than %d",
        place,
        offset,
        HEAD.length + HEADER_BYTES);
  }

  static byte[] bytes(ByteBuffer in) {
    int size = in.getInt();
    Check.argument(size >= 0 && size <= in.remaining(), "a size of %d", size);
    byte[] bytes = new byte[size];
    in.get(bytes);
    return bytes;
  }

  static String text(ByteBuffer in) {
    return new String(bytes(in), StandardCharsets.UTF_8);
  }

  /** Collects the bytes of changes. */
  static final class Out extends ByteArrayOutputStream {
    Out() {
      super(2048);
    }

    Out flag(boolean value) {
      write(value ? 1 : 0);
      return this;
    }

    Out int32(int value) {
      writeBytes(ByteBuffer.allocate(4).putInt(value).array());
      return this;
    }

    Out bytes(byte[] value, int size) {
      int32(size).write(value, 0, size);
      return this;
    }

    Out text(String value) {
      byte[] encoded = value.getBytes(StandardCharsets.UTF_8);
      return bytes(encoded, encoded.length);
    }
  }
}
