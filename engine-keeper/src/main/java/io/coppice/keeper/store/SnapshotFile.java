package io.coppice.keeper.store;

import com.github.luben.zstd.EndDirective;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import io.coppice.base.codec.DecodedInput;
import io.coppice.base.codec.EncodedOutput;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.ReadableFile;
import io.coppice.base.disk.WritableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.keeper.state.Tree;
import io.coppice.keeper.state.TreeChanges;
import io.coppice.keeper.state.TreeFormat;
import io.coppice.keeper.wire.MalformedPacketException;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.PacketWriter;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PushbackInputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import net.jpountz.lz4.LZ4Exception;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameInputStream;
import net.jpountz.lz4.LZ4FrameOutputStream;
import net.jpountz.xxhash.XXHashFactory;

/**
 * The bytes of a snapshot: a zstd or an LZ4 frame, told apart by its magic number, around blocks of
 * {@code int32 size, int32 CRC-32C, bytes}. The first block is {@code string "coppice keeper
 * snapshot", int32 version, int64 index, int32 term, membership}. The others are those of {@link
 * TreeFormat}. Equal snapshots give equal bytes.
 *
 * <p>An incremental snapshot begins with {@code "coppice keeper changes"} instead, and its other
 * blocks are those of {@link TreeChanges}.
 */
public final class SnapshotFile {
  private static final String MAGIC = "coppice keeper snapshot";
  private static final String CHANGES_MAGIC = "coppice keeper changes";
  private static final int VERSION = 1;
  private static final int ZSTD_MAGIC = 0x28B52FFD;
  private static final int LZ4_MAGIC = 0x04224D18;
  private static final int MAX_BLOCK_BYTES = 64 << 20;
  private static final int BUFFER_BYTES = 256 << 10;

  /** Syncing in steps keeps one long sync from stalling the changelog on the same disk. */
  private static final int SYNC_EVERY_BYTES = 4 << 20;

  /** What is done about the digest when a snapshot is read. */
  public enum Digest {
    NONE,
    COMPUTE,
    VERIFY
  }

  private SnapshotFile() {}

  /** Writes and syncs a new file. */
  public static void write(Disk disk, String path, Snapshot snapshot, boolean zstd)
      throws IOException {
    write(disk, path, MAGIC, snapshot, zstd, blocks -> TreeFormat.write(snapshot.tree(), blocks));
  }

  /** Writes and syncs a new file with what a snapshot has at some paths. */
  static void writeChanges(
      Disk disk, String path, Snapshot snapshot, List<String> changed, boolean zstd)
      throws IOException {
    write(
        disk,
        path,
        CHANGES_MAGIC,
        snapshot,
        zstd,
        blocks -> TreeChanges.write(snapshot.tree(), changed, blocks));
  }

  private static void write(
      Disk disk,
      String path,
      String magic,
      Snapshot snapshot,
      boolean zstd,
      Consumer<Consumer<PacketWriter>> body)
      throws IOException {
    try (WritableFile file = disk.create(path)) {
      try (DataOutputStream out = new DataOutputStream(compressing(stream(file), zstd))) {
        PacketWriter header = new PacketWriter().string(magic).int32(VERSION);
        snapshot.membership().write(header.int64(snapshot.index()).int32(snapshot.term()));
        writeBlock(out, header);
        body.accept(block -> writeBlock(out, block));
      }
      file.sync();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  private static OutputStream compressing(OutputStream out, boolean zstd) throws IOException {
    return zstd
        ? zstd(out)
        : new LZ4FrameOutputStream(
            out,
            LZ4FrameOutputStream.BLOCKSIZE.SIZE_64KB,
            -1,
            LZ4Factory.safeInstance().fastCompressor(),
            XXHashFactory.safeInstance().hash32(),
            LZ4FrameOutputStream.FLG.Bits.BLOCK_INDEPENDENCE);
  }

  private static OutputStream zstd(OutputStream out) {
    ZstdCompressCtx context = new ZstdCompressCtx().setLevel(1);
    return new EncodedOutput(
        out,
        (source, target, next) ->
            context.compressDirectByteBufferStream(
                target,
                source,
                switch (next) {
                  case MORE -> EndDirective.CONTINUE;
                  case FLUSH -> EndDirective.FLUSH;
                  case END -> EndDirective.END;
                }),
        context::close);
  }

  private static InputStream zstd(InputStream in) {
    ZstdDecompressCtx context = new ZstdDecompressCtx();
    return new DecodedInput(
        in,
        (source, target) -> {
          try {
            return context.decompressDirectByteBufferStream(target, source);
          } catch (ZstdException e) {
            throw new IOException(e.getMessage(), e);
          }
        },
        context::close);
  }

  private static void writeBlock(DataOutputStream out, PacketWriter block) {
    try {
      out.writeLong(
          (long) block.sizeBytes() << 32
              | Integer.toUnsignedLong(Frames.crc(block.array(), 0, block.sizeBytes())));
      out.write(block.array(), 0, block.sizeBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Reads a file.
   *
   * @throws EngineException CORRUPTED_DATA if it is incomplete or damaged; UNKNOWN_FORMAT_VERSION
   */
  public static Snapshot read(Disk disk, String path, Digest digest) throws IOException {
    return read(
        disk,
        path,
        MAGIC,
        blocks -> TreeFormat.read(blocks, digest != Digest.NONE, digest == Digest.VERIFY));
  }

  /** Reads an incremental snapshot of a base. It throws as {@link #read} does. */
  static Snapshot readChanges(Disk disk, String path, Tree base, Digest digest) throws IOException {
    return read(
        disk,
        path,
        CHANGES_MAGIC,
        blocks ->
            TreeChanges.read(blocks).applyTo(base, digest != Digest.NONE, digest == Digest.VERIFY));
  }

  private static Snapshot read(
      Disk disk, String path, String magic, Function<Supplier<PacketReader>, Tree> body)
      throws IOException {
    try (ReadableFile file = disk.open(path)) {
      try (DataInputStream in = new DataInputStream(decompressing(file))) {
        PacketReader header = readBlock(in);
        if (!header.string().equals(magic)) {
          throw new MalformedPacketException("it is not a " + magic + " file");
        }
        int version = header.int32();
        if (version != VERSION) {
          throw EngineException.of(
              ErrorCode.UNKNOWN_FORMAT_VERSION,
              "%s has format version %d, expected %d; use the release that wrote it",
              disk.describe(path),
              version,
              VERSION);
        }
        return new Snapshot(
            header.int64(),
            header.int32(),
            Membership.read(header),
            body.apply(() -> readBlock(in)));
      } catch (UncheckedIOException e) {
        throw e.getCause(); // from the disk; the decompressor's own exceptions are checked
      } catch (MalformedPacketException | LZ4Exception | IOException e) {
        throw damaged(disk, path, e);
      }
    }
  }

  /**
   * Checks the checksums of all blocks of a file, and that its compressed frame is complete.
   *
   * @throws EngineException CORRUPTED_DATA
   */
  static void verify(Disk disk, String path) throws IOException {
    try (ReadableFile file = disk.open(path)) {
      try (PushbackInputStream rest = new PushbackInputStream(decompressing(file))) {
        DataInputStream in = new DataInputStream(rest);
        readBlock(in);
        for (int next; (next = rest.read()) >= 0; ) {
          rest.unread(next);
          readBlock(in);
        }
      } catch (UncheckedIOException e) {
        throw e.getCause();
      } catch (MalformedPacketException | LZ4Exception | IOException e) {
        throw damaged(disk, path, e);
      }
    }
  }

  private static EngineException damaged(Disk disk, String path, Exception cause) {
    return new EngineException(
        ErrorCode.CORRUPTED_DATA,
        "the snapshot " + disk.describe(path) + " is damaged: " + cause.getMessage(),
        cause);
  }

  private static InputStream decompressing(ReadableFile file) throws IOException {
    DataInputStream in = new DataInputStream(new BufferedInputStream(stream(file), BUFFER_BYTES));
    in.mark(4);
    int magic = in.readInt();
    in.reset();
    return switch (magic) {
      case ZSTD_MAGIC -> zstd(in);
      case LZ4_MAGIC ->
          new LZ4FrameInputStream(
              in,
              LZ4Factory.safeInstance().safeDecompressor(),
              XXHashFactory.safeInstance().hash32());
      default -> throw new MalformedPacketException("it is neither zstd nor LZ4");
    };
  }

  private static PacketReader readBlock(DataInputStream in) {
    try {
      int size = in.readInt();
      int crc = in.readInt();
      byte[] block = in.readNBytes(size < 0 || size > MAX_BLOCK_BYTES ? 0 : size);
      if (block.length != size || Frames.crc(block, 0, size) != crc) {
        throw new MalformedPacketException("a block is incomplete or its checksum does not match");
      }
      return new PacketReader(block);
    } catch (IOException e) {
      throw new MalformedPacketException(
          e instanceof EOFException ? "it ends early" : e.toString());
    }
  }

  private static OutputStream stream(WritableFile file) {
    OutputStream direct =
        new OutputStream() {
          private long syncedBytes;

          @Override
          public void write(int value) throws IOException {
            write(new byte[] {(byte) value}, 0, 1);
          }

          @Override
          public void write(byte[] bytes, int from, int length) throws IOException {
            file.write(ByteBuffer.wrap(bytes, from, length));
            if (file.sizeBytes() - syncedBytes >= SYNC_EVERY_BYTES) {
              file.sync();
              syncedBytes = file.sizeBytes();
            }
          }
        };
    return new BufferedOutputStream(direct, BUFFER_BYTES);
  }

  private static InputStream stream(ReadableFile file) {
    return new InputStream() {
      private long offset;

      @Override
      public int read() {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] bytes, int from, int length) {
        try {
          int count = file.read(offset, ByteBuffer.wrap(bytes, from, length));
          offset += count;
          return count == 0 && length > 0 ? -1 : count;
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    };
  }
}
