package io.coppice.keeper.store;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.WritableFile;
import io.coppice.keeper.wire.PacketWriter;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The Raft log, term and vote of one member, in numbered segments {@code changelog/NUMBER.log}.
 * Nothing is ever overwritten: a truncation is a record too, so it is as atomic as an append. A
 * segment is a sequence of {@link Frames}, perhaps followed by zeros, and a frame holds records:
 *
 * <pre>
 * 1 start:     int32 version, int64 last index, int32 last term; first in every segment
 * 2 entry:     an {@link Entry}
 * 3 end:       int64 index, int32 term; the log now ends with this entry, or this snapshot
 * 4 vote:      int32 term, int32 member voted for or 0
 * 5 committed: int64 index; the entries up to it are committed
 * </pre>
 *
 * <p>Each segment repeats the vote and the committed index. Confined to the replica's thread.
 */
public final class Changelog implements Closeable {
  static final String DIRECTORY = "changelog";
  static final int VERSION = 1;
  static final int START = 1;
  static final int ENTRY = 2;
  static final int END = 3;
  static final int VOTE = 4;
  static final int COMMITTED = 5;

  private static final int FRAME_BYTES = 1 << 20;

  /** Creates the file of a new segment. */
  public interface SegmentFiles {
    WritableFile create(String path) throws IOException;
  }

  /**
   * Sizes.
   *
   * @param segmentBytes a segment of this size is followed by a new one
   * @param cacheBytes how much of the newest commands stays in memory
   * @param segmentEntries a segment with so many entries is followed by a new one
   * @param cacheEntries how many of the newest commands stay in memory
   * @param aheadBytes how many zeros a {@link PreallocatedFile} writes at a time
   */
  public record Limits(
      long segmentBytes, long cacheBytes, long segmentEntries, long cacheEntries, int aheadBytes) {
    /** Without limits on the number of entries. */
    public Limits(long segmentBytes, long cacheBytes) {
      this(segmentBytes, cacheBytes, Long.MAX_VALUE, Long.MAX_VALUE, PreallocatedFile.AHEAD_BYTES);
    }
  }

  private final Disk disk;
  private final SegmentFiles files;
  private final Limits limits;
  private final CommandReader reader;

  /** The last index of the log when each segment began. */
  private final NavigableMap<Long, Long> segments;

  private final List<Entry> unwritten = new ArrayList<>();
  private final Deque<Entry> cached = new ArrayDeque<>();
  private final PacketWriter records = new PacketWriter();
  private long cachedBytes;
  private WritableFile file;
  private long lastIndex;
  private int lastTerm;
  private int term;
  private int vote;
  private long committedIndex;
  private long syncCount;

  /** Cuts a torn tail off what {@code log} found, and begins a new segment. */
  public Changelog(Disk disk, SegmentFiles files, Limits limits, LogContents log)
      throws IOException {
    this.disk = disk;
    this.files = files;
    this.limits = limits;
    reader = new CommandReader(disk);
    segments = new TreeMap<>(log.segments);
    lastIndex = log.lastIndex();
    lastTerm = log.termAt(lastIndex);
    term = log.term();
    vote = log.vote();
    committedIndex = log.committedIndex();
    disk.createDirectories(DIRECTORY);
    disk.syncDirectory("");
    log.repair();
    beginSegment();
  }

  static String path(long segment) {
    return String.format(Locale.ROOT, "%s/%012d.log", DIRECTORY, segment);
  }

  private void beginSegment() throws IOException {
    long number = segments.isEmpty() ? 1 : segments.lastKey() + 1;
    file = files.create(path(number));
    segments.put(number, lastIndex);
    records.int8(START).int32(VERSION).int64(lastIndex).int32(lastTerm);
    records.int8(VOTE).int32(term).int32(vote).int8(COMMITTED).int64(committedIndex);
    writeFrame();
    disk.syncDirectory(DIRECTORY);
    new LogEnd(number, file.sizeBytes()).write(disk);
  }

  /** Appends an entry, which is durable after {@link #flush}. */
  public void append(Entry entry) throws IOException {
    entry.write(records.int8(ENTRY), entry.command);
    unwritten.add(entry);
    lastIndex = entry.index();
    lastTerm = entry.term();
    if (records.sizeBytes() >= FRAME_BYTES) {
      flush();
    }
  }

  /** Makes the log end with this entry, or with the snapshot of this index and term. */
  public void endAt(long index, int termAtIndex) {
    records.int8(END).int64(index).int32(termAtIndex);
    lastIndex = index;
    lastTerm = termAtIndex;
  }

  /** Records the current term and the member voted for in it, or 0. */
  public void vote(int newTerm, int member) {
    term = newTerm;
    vote = member;
    records.int8(VOTE).int32(term).int32(vote);
  }

  /** Records that the entries up to this one are committed. */
  public void markCommitted(long index) {
    committedIndex = Math.max(committedIndex, index);
    records.int8(COMMITTED).int64(committedIndex);
  }

  /** Makes all records durable with one write and one sync. */
  public void flush() throws IOException {
    if (records.sizeBytes() == 0) {
      return;
    }
    writeFrame();
    if (file.sizeBytes() >= limits.segmentBytes()
        || lastIndex - segments.lastEntry().getValue() >= limits.segmentEntries()) {
      file.close();
      beginSegment();
    }
  }

  private void writeFrame() throws IOException {
    long segment = segments.lastKey();
    long offset = file.sizeBytes();
    file.write(Frames.encode(records, segment, offset));
    file.sync();
    syncCount++;
    records.truncate(0);
    for (Entry entry : unwritten) {
      entry.segment = segment;
      entry.frameOffset = offset;
      cached.add(entry);
      cachedBytes += entry.sizeBytes();
    }
    unwritten.clear();
    while (cachedBytes > limits.cacheBytes() || cached.size() > limits.cacheEntries()) {
      Entry oldest = cached.remove();
      oldest.command = null;
      cachedBytes -= oldest.sizeBytes();
    }
  }

  /** The command of an entry, from memory or from its segment. */
  public byte[] command(Entry entry) {
    return reader.command(entry);
  }

  /** Deletes the segments that hold no entry after {@code index}, oldest first. */
  public void compact(long index) throws IOException {
    while (segments.size() > 1 && segments.higherEntry(segments.firstKey()).getValue() <= index) {
      String path = path(segments.firstKey());
      if (disk.exists(path)) {
        disk.delete(path);
      }
      disk.syncDirectory(DIRECTORY);
      segments.pollFirstEntry();
    }
  }

  public long syncCount() {
    return syncCount;
  }

  /**
   * Flushes, and adds one more frame so that damage to the last entries cannot pass as a torn tail.
   */
  public void seal() throws IOException {
    flush();
    LogEnd end = new LogEnd(segments.lastKey(), file.sizeBytes());
    markCommitted(committedIndex);
    writeFrame();
    end.write(disk);
  }

  /** Closes without flushing. */
  @Override
  public void close() throws IOException {
    file.close();
  }
}
