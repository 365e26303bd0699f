package io.coppice.parts.scan;

import io.coppice.base.bytes.Memory;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.compress.FrameHeader;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import org.apache.arrow.memory.ArrowBuf;

/**
 * The uncompressed bytes of a file of frames, from any mark on. The checksum of every frame is
 * verified. A read that takes a whole frame has it decompressed straight into the target.
 *
 * <p>Confined to one thread; owns the file it is given.
 */
final class FrameSource extends Source {
  /** The first read after a seek; each one that follows it is twice as long as the one before. */
  private static final int FIRST_READ_BYTES = 32 << 10;

  /** A cached frame comes into the window in pieces, because a reader may want only a few rows. */
  private static final int PIECE_BYTES = 8 << 10;

  private static final ByteBuffer NONE = ByteBuffer.allocateDirect(0);

  private final ReadableFile file;
  private final String name;
  private final Decompressor decompressor;
  private final long fileBytes;
  private final Counters counters;
  private final LoadedPart part;
  private final Optional<FrameCache> cache;
  private final boolean hashing;

  /** Of the frames from the first on; null until that is read. */
  private FileHash hash;

  private long hashedBytes;

  private ByteBuffer raw;
  private long rawAddress;
  private long rawOffset;
  private int rawBytes;
  private int readBytes = FIRST_READ_BYTES;
  private boolean closed;
  private boolean checkedReads;

  private ByteBuffer decoded = NONE;
  private long decodedStart;

  /** The address after the current frame. The window ends before it only for a cached frame. */
  private long decodedEnd;

  /** The content of the current frame if the cache has it, and null otherwise. */
  private byte[] cached;

  private long frameOffset = -1;
  private long nextFrame;
  private long skipInNext;
  private long verifiedFrame = -1;

  /** What a scan read, added up by the sources of one thread. */
  static final class Counters {
    long compressedBytes;
    long uncompressedBytes;

    /** Reads of a segment that the cache of columns has served, and the others. */
    long cacheHits;

    long cacheMisses;
  }

  /**
   * @param part whose file it is; a file read from its first frame to its last is compared with the
   *     hash in the part's checksums.txt, once
   */
  FrameSource(
      LoadedPart part,
      ReadableFile file,
      String name,
      Decompressor decompressor,
      FrameCache cache,
      Counters counters)
      throws IOException {
    this.part = part;
    this.hashing = part.hashIsToBeChecked(name);
    this.file = file;
    this.name = name;
    this.decompressor = decompressor;
    this.counters = counters;
    this.fileBytes = file.sizeBytes();
    this.cache = Optional.of(cache).filter(one -> one.serves(fileBytes));
    this.raw = allocate(Math.max(1, Math.min(RawBuffers.SIZE_BYTES, fileBytes)));
    this.rawAddress = Memory.address(raw);
  }

  /**
   * A buffer of at least so many bytes: a kept one if the file is not small. Of small files there
   * may be thousands open at once, one for each column; they get what they need.
   */
  private ByteBuffer allocate(long bytes) {
    return bytes <= RawBuffers.MAX_BYTES && fileBytes >= RawBuffers.SIZE_BYTES
        ? RawBuffers.take(bytes, name)
        : DirectMemory.allocate(Math.toIntExact(bytes), name);
  }

  /**
   * {@inheritDoc}
   *
   * @throws EngineException CORRUPTED_DATA when the file is not that long
   */
  @Override
  public void seek(long offset, long inFrame) {
    if (offset < 0 || offset > fileBytes || inFrame < 0) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%s: a mark points to the frame at %s, byte %s, but the file has %s bytes; the part is damaged, so restore it from a replica or a backup",
          name,
          offset,
          inFrame,
          fileBytes);
    }
    if (offset == frameOffset) {
      if (inFrame <= decodedEnd - decodedStart) {
        moveTo(decodedStart + inFrame);
        skipInNext = 0;
        return;
      }
    }
    boolean onward = offset == nextFrame;
    frameOffset = -1;
    verifiedFrame = -1;
    moveTo(decodedEnd);
    nextFrame = offset;
    skipInNext = inFrame;
    if (!onward) {
      readBytes = FIRST_READ_BYTES;
    }
  }

  /** Moves within the current frame. */
  private void moveTo(long address) {
    position = address;
    limit = cached == null ? decodedEnd : address;
  }

  @Override
  public void skip(long sizeBytes) throws IOException {
    long left = sizeBytes;
    while (left > 0 && (position < decodedEnd || advance())) {
      long n = Math.min(left, decodedEnd - position);
      if (position + n <= limit) {
        position += n;
      } else {
        moveTo(position + n);
      }
      left -= n;
    }
    super.skip(left); // fails if the file has ended
  }

  @Override
  protected boolean refill() throws IOException {
    if (limit == decodedEnd && !advance()) {
      return false;
    }
    if (cached != null) {
      int n = (int) Math.min(PIECE_BYTES, decodedEnd - limit);
      Memory.copy(cached, (int) (limit - decodedStart), limit, n);
      limit += n;
    }
    return true;
  }

  /** Moves to the next frame that has bytes left; false at the end of the file. */
  private boolean advance() throws IOException {
    while (nextFrame < fileBytes) {
      Optional<FrameCache.Frame> kept = cache.flatMap(one -> one.get(part, name, nextFrame));
      int frameBytes = kept.isPresent() ? enter(kept.get()) : decompress();
      long size = decodedEnd - decodedStart;
      counters.uncompressedBytes += size;
      frameOffset = nextFrame;
      nextFrame += frameBytes;
      if (skipInNext > 0) {
        if (skipInNext > size) {
          throw EngineException.of(
              ErrorCode.CORRUPTED_DATA,
              "%s: a mark points to byte %s of the frame at %s, which has only %s bytes; the part is damaged, so restore it from a replica or a backup",
              name,
              skipInNext,
              frameOffset,
              size);
        }
        moveTo(position + skipInNext);
        skipInNext = 0;
      }
      if (position < decodedEnd) {
        return true;
      }
    }
    if (skipInNext > 0) {
      throw EngineException.of(
          ErrorCode.CORRUPTED_DATA,
          "%s: a mark points to byte %s past the end of the file at %s; the part is damaged, so restore it from a replica or a backup",
          name,
          skipInNext,
          fileBytes);
    }
    return false;
  }

  /** Makes the next frame the window, and returns its size in the file. */
  private int decompress() throws IOException {
    FrameHeader header = loadFrame();
    int size = header.uncompressedSizeBytes();
    emptyWindow(size);
    decompressor.decompress(header, raw, (int) (nextFrame - rawOffset), decoded, name, nextFrame);
    decodedEnd = decodedStart + size;
    limit = decodedEnd;
    if (cache.isPresent() && cache.get().takes(size)) {
      byte[] content = new byte[size];
      Memory.copy(decodedStart, content, 0, size);
      cache
          .get()
          .put(part, name, nextFrame, new FrameCache.Frame(header.frameSizeBytes(), content));
    }
    return header.frameSizeBytes();
  }

  /** Makes a cached frame the current one, with an empty window. Returns its size in the file. */
  private int enter(FrameCache.Frame frame) {
    emptyWindow(frame.content().length);
    cached = frame.content();
    decodedEnd = decodedStart + cached.length;
    return frame.sizeBytes();
  }

  private void emptyWindow(int capacityBytes) {
    if (decoded.capacity() < capacityBytes) {
      int atLeast = Math.max(capacityBytes, Math.min(1 << 20, decoded.capacity() * 2));
      RawBuffers.give(decoded);
      decoded = NONE;
      decoded = allocate(atLeast);
    }
    decodedStart = Memory.address(decoded);
    position = decodedStart;
    limit = decodedStart;
    decodedEnd = decodedStart;
    cached = null;
  }

  private long frameAddress() {
    return rawAddress + (nextFrame - rawOffset);
  }

  /** Brings the next frame whole into memory and verifies it. */
  private FrameHeader loadFrame() throws IOException {
    FrameHeader header = loadSoundFrame();
    if (hashing && hashedBytes == nextFrame) {
      addToHash(header.frameSizeBytes());
    }
    return header;
  }

  private FrameHeader loadSoundFrame() throws IOException {
    try {
      return loadFrameOnce();
    } catch (EngineException e) {
      boolean wrong =
          e.code().kind() == ErrorCode.Kind.CORRUPTION
              || e.code() == ErrorCode.MEMORY_LIMIT_EXCEEDED;
      if (!wrong || checkedReads || !part.remote()) {
        throw e;
      }
      checkedReads = true; // the damage may be a cache's
      rawBytes = 0;
      verifiedFrame = -1;
      return loadFrameOnce();
    }
  }

  private FrameHeader loadFrameOnce() throws IOException {
    require(Math.min(FrameHeader.SIZE_BYTES, fileBytes - nextFrame));
    FrameHeader header = FrameHeader.read(frameAddress(), fileBytes - nextFrame, name, nextFrame);
    require(header.frameSizeBytes());
    if (verifiedFrame != nextFrame) {
      decompressor.verify(header, frameAddress(), name, nextFrame);
      counters.compressedBytes += header.frameSizeBytes();
      verifiedFrame = nextFrame;
    }
    return header;
  }

  private void addToHash(int frameSizeBytes) {
    hash = hash == null ? new FileHash() : hash;
    hash.update(frameAddress(), frameSizeBytes);
    hashedBytes += frameSizeBytes;
    if (hashedBytes == fileBytes) {
      part.checkHash(name, hash.value());
    }
  }

  /**
   * Compares the hash of the whole file, when it is small enough for that to cost next to nothing.
   * What was read of larger ones is compared when it came to the end.
   */
  void checkSmall(long limitBytes) throws IOException {
    if (!hashing || fileBytes > limitBytes) {
      return;
    }
    FileHash whole = new FileHash();
    for (long at = 0; at < fileBytes; ) {
      raw.clear();
      int n = file.read(at, raw);
      if (n <= 0) {
        throw EngineException.of(
            ErrorCode.CANNOT_READ_ALL_DATA,
            "%s ends at byte %s, but should have %s bytes; the part is damaged, so restore it from a replica or a backup",
            name,
            at,
            fileBytes);
      }
      whole.update(rawAddress, n);
      at += n;
    }
    rawBytes = 0;
    part.checkHash(name, whole.value());
    hashedBytes = -1; // done
  }

  /** Makes {@code bytes} bytes from the next frame's start lie in the raw buffer. */
  private void require(long bytes) throws IOException {
    long have = rawOffset + rawBytes - nextFrame;
    if (nextFrame >= rawOffset && have >= bytes) {
      return;
    }
    int keep = nextFrame >= rawOffset && have > 0 ? (int) have : 0;
    if (raw.capacity() < bytes) {
      ByteBuffer larger =
          allocate(Math.max(bytes, Math.min(fileBytes - nextFrame, raw.capacity() * 2L)));
      Memory.copy(frameAddress(), Memory.address(larger), keep);
      RawBuffers.give(raw);
      raw = larger;
      rawAddress = Memory.address(raw);
    } else if (keep > 0) {
      Memory.copy(frameAddress(), rawAddress, keep);
    }
    rawOffset = nextFrame;
    int most = (int) Math.min(raw.capacity(), Math.max(bytes, keep + (long) readBytes));
    readBytes = Math.min(RawBuffers.SIZE_BYTES, readBytes * 2);
    raw.clear().limit(most).position(keep);
    long at = nextFrame + keep;
    rawBytes =
        keep
            + Math.max(
                0,
                checkedReads
                    ? file.read(at, raw)
                    : file.readUnchecked(at, raw, (int) bytes - keep));
    if (rawBytes < bytes) {
      throw EngineException.of(
          ErrorCode.CANNOT_READ_ALL_DATA,
          "%s: only %s bytes could be read at offset %s, expected %s; the part is damaged, so restore it from a replica or a backup",
          name,
          rawBytes,
          nextFrame,
          bytes);
    }
  }

  @Override
  public void read(ArrowBuf to, long offset, long sizeBytes) throws IOException {
    to.checkBytes(offset, offset + sizeBytes);
    long at = to.memoryAddress() + offset;
    long left = sizeBytes;
    while (left > 0) {
      long n = Math.min(left, limit - position);
      if (n > 0) {
        Memory.copy(position, at, n);
        position += n;
      } else if (position < decodedEnd) {
        n = Math.min(left, decodedEnd - position);
        Memory.copy(cached, (int) (position - decodedStart), at, (int) n);
        moveTo(position + n);
      } else if (cache.isPresent() && advance()) {
        continue;
      } else {
        super.read(at, left);
        return;
      }
      at += n;
      left -= n;
    }
  }

  @Override
  public String place() {
    return frameOffset >= 0
        ? name + " at " + frameOffset + "+" + (position - decodedStart)
        : name + " at " + nextFrame;
  }

  @Override
  public void close() throws IOException {
    if (closed) {
      return;
    }
    closed = true;
    moveTo(decodedEnd);
    RawBuffers.give(raw);
    RawBuffers.give(decoded);
    raw = NONE;
    decoded = NONE;
    file.close();
  }
}
