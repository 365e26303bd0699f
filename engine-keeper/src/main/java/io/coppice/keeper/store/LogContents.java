package io.coppice.keeper.store;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.PacketReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/** What the segments of a {@link Changelog} hold. Reading changes no file. */
public final class LogContents {
  private static final Pattern SEGMENT = Pattern.compile("\\d{12}\\.log");
  private static final int MAX_SEGMENT_BYTES = 256 << 20;

  final NavigableMap<Long, Long> segments = new TreeMap<>();
  private final Disk disk;
  private final CommandReader reader;
  private final List<Entry> entries = new ArrayList<>();
  private long baseIndex;
  private int baseTerm;
  private int term;
  private int vote;
  private long committedIndex;
  private long lastSegment;
  private int validBytes;

  private LogContents(Disk disk) {
    this.disk = disk;
    reader = new CommandReader(disk);
  }

  /**
   * Reads and checks all segments. Only the last frame of the last segment may be incomplete.
   *
   * @throws EngineException CORRUPTED_DATA for any other damage; UNKNOWN_FORMAT_VERSION
   */
  public static LogContents read(Disk disk) throws IOException {
    LogContents log = new LogContents(disk);
    if (disk.exists(Changelog.DIRECTORY)) {
      List<Disk.Entry> files = disk.list(Changelog.DIRECTORY, SEGMENT.asMatchPredicate());
      for (int i = 0; i < files.size(); i++) {
        long number = Long.parseLong(files.get(i).name().substring(0, 12));
        if (i > 0 && number != log.lastSegment + 1) {
          throw damaged(disk, Changelog.path(log.lastSegment + 1), 0, "the file is missing");
        }
        log.readSegment(number, i == files.size() - 1);
      }
    }
    return log;
  }

  static EngineException damaged(Disk disk, String path, long offset, String what) {
    return EngineException.of(
        ErrorCode.CORRUPTED_DATA,
        "the keeper's changelog %s is damaged at offset %d: %s. Nothing was changed. Either replace this member by a new one"
            + " with an empty directory (coppice keeper replace), or restore the whole directory from a copy if it runs alone",
        disk.describe(path),
        offset,
        what);
  }

  private void readSegment(long number, boolean last) throws IOException {
    String path = Changelog.path(number);
    byte[] bytes = disk.readAll(path, MAX_SEGMENT_BYTES);
    lastSegment = number;
    int at = 0;
    Optional<PacketReader> frame = Frames.decode(bytes, 0, number, 0);
    while (frame.isPresent()) {
      try {
        readRecords(frame.get(), at);
      } catch (MalformedPacketException e) {
        throw damaged(disk, path, at, e.getMessage());
      }
      at += Frames.sizeBytes(bytes, at, number, at);
      frame = Frames.decode(bytes, at, number, at);
    }
    validBytes = at;
    for (int i = at; i < bytes.length; i++) {
      if (last ? i > at && Frames.sizeBytes(bytes, i, number, i) > 0 : bytes[i] != 0) {
        throw damaged(disk, path, at, "a checksum does not match, and more data follows");
      }
    }
    if (at == 0 && (!last || segments.isEmpty() && number > 1)) {
      throw damaged(disk, path, 0, "the file holds no frame");
    }
  }

  private void readRecords(PacketReader in, int offset) {
    while (in.hasMore()) {
      int type = in.int8();
      switch (type) {
        case Changelog.START -> start(in);
        case Changelog.ENTRY -> add(Entry.read(in), offset);
        case Changelog.END -> endAt(in.int64(), in.int32());
        case Changelog.VOTE -> {
          term = in.int32();
          vote = in.int32();
        }
        case Changelog.COMMITTED -> committedIndex = in.int64();
        default -> throw new MalformedPacketException("unknown record type " + type);
      }
    }
  }

  /** Visits the entries among the records of one frame that was checked before. */
  static void forEachEntry(PacketReader in, Consumer<Entry> action) {
    while (in.hasMore()) {
      switch (in.int8()) {
        case Changelog.ENTRY -> action.accept(Entry.read(in));
        case Changelog.END -> in.skip(12);
        case Changelog.START -> in.skip(16);
        default -> in.skip(8);
      }
    }
  }

  private void start(PacketReader in) {
    int version = in.int32();
    if (version != Changelog.VERSION) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s has format version %d, expected %d; use the release that wrote it",
          disk.describe(Changelog.path(lastSegment)),
          version,
          Changelog.VERSION);
    }
    long index = in.int64();
    int termAtIndex = in.int32();
    if (segments.isEmpty()) {
      endAt(index, termAtIndex);
    } else if (index != lastIndex() || termAtIndex != termAt(index)) {
      throw new MalformedPacketException(
          "it follows entry " + index + ", but the file before it ends with entry " + lastIndex());
    }
    segments.put(lastSegment, index);
  }

  private void add(Entry entry, int offset) {
    if (entry.index() != lastIndex() + 1) {
      throw new MalformedPacketException(
          "entry " + entry.index() + " follows entry " + lastIndex());
    }
    entry.segment = lastSegment;
    entry.frameOffset = offset;
    entry.command = null;
    entries.add(entry);
  }

  private void endAt(long index, int termAtIndex) {
    if (termAt(index) == termAtIndex) {
      entries.subList((int) (index - baseIndex), entries.size()).clear();
    } else {
      entries.clear();
      baseIndex = index;
      baseTerm = termAtIndex;
    }
  }

  /**
   * Rewrites the last segment without its torn tail. This also makes frames durable that a killed
   * process had written but not yet synced.
   */
  void repair() throws IOException {
    if (lastSegment == 0) {
      return;
    }
    String path = Changelog.path(lastSegment);
    if (validBytes == 0) {
      disk.delete(path);
      disk.syncDirectory(Changelog.DIRECTORY);
    } else {
      AtomicFile.write(
          disk, path, Arrays.copyOf(disk.readAll(path, MAX_SEGMENT_BYTES), validBytes));
    }
  }

  /** Throws CORRUPTED_DATA if the log of a stopped keeper is known to have been longer. */
  public void requireWhole() throws IOException {
    LogEnd end = LogEnd.read(disk);
    if (lastSegment < end.segment()
        || (lastSegment == end.segment() && validBytes < end.sizeBytes())) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "the keeper's changelog has lost its end, and with it acknowledged writes: %s is missing or shorter than %d bytes. Put that file back, or replace this member (coppice keeper replace). To give those writes up on a keeper that runs alone, delete %s",
          disk.describe(Changelog.path(end.segment())),
          end.sizeBytes(),
          disk.describe(LogEnd.PATH));
    }
  }

  /** Whether no segment was ever completely begun. */
  public boolean isAbsent() {
    return segments.isEmpty();
  }

  /** The index before the first entry. */
  public long baseIndex() {
    return baseIndex;
  }

  public long lastIndex() {
    return baseIndex + entries.size();
  }

  /** The term of an entry, or of the base; -1 outside the log. */
  public int termAt(long index) {
    if (index < baseIndex || index > lastIndex()) {
      return -1;
    }
    return index == baseIndex ? baseTerm : entries.get((int) (index - baseIndex - 1)).term();
  }

  /** The entries that continue a snapshot; none if the log does not contain its last entry. */
  public List<Entry> after(Snapshot snapshot) {
    return termAt(snapshot.index()) == snapshot.term()
        ? entries.subList((int) (snapshot.index() - baseIndex), entries.size())
        : List.of();
  }

  public byte[] command(Entry entry) {
    return reader.command(entry);
  }

  public int term() {
    return term;
  }

  /** The member voted for in {@link #term}, or 0. */
  public int vote() {
    return vote;
  }

  /** An index that is known to be committed; later ones may be too. */
  public long committedIndex() {
    return committedIndex;
  }
}
