package io.coppice.parts.compress;

import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.hash.CityHash;
import io.coppice.base.hash.Hash128Slot;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Makes frames. Keeps native contexts and scratch memory from one to the next; confined to one
 * thread; the owner closes it. The same input and chain give the same bytes, those of ClickHouse
 * where the native libraries are there.
 */
public final class Compressor implements AutoCloseable {
  private final BufferAllocator allocator;
  private final Lz4 lz4 = new Lz4();
  private final ZstdContexts zstd = new ZstdContexts();
  private final FpcBody fpc = new FpcBody();
  private final Hash128Slot slot = new Hash128Slot();
  private final DirectBytes[] scratch;
  private final DirectBytes copy;

  /** Scratch memory is taken from {@code allocator}, which must outlive this. */
  public Compressor(BufferAllocator allocator) {
    this.allocator = allocator;
    this.scratch = new DirectBytes[] {new DirectBytes(allocator), new DirectBytes(allocator)};
    this.copy = new DirectBytes(allocator);
  }

  /**
   * Appends one frame holding {@code sizeBytes} bytes at {@code address} to {@code target}.
   *
   * @return the size of the frame in bytes, its checksum included
   */
  public long compress(CodecChain chain, long address, int sizeBytes, DirectBytes target) {
    Check.argument(0 <= sizeBytes && sizeBytes <= FrameHeader.LIMIT_BYTES, "%d bytes", sizeBytes);
    copy.clear();
    copy.append(address, sizeBytes);
    return compress(chain, copy.view(), sizeBytes, target);
  }

  /** The same for the first bytes of a direct buffer, which need no copy. */
  @Internal
  public long compress(CodecChain chain, ByteBuffer bytes, int sizeBytes, DirectBytes target) {
    Check.argument(0 <= sizeBytes && sizeBytes <= FrameHeader.LIMIT_BYTES, "%d bytes", sizeBytes);
    ByteBuffer source = bytes.duplicate().clear().slice(0, sizeBytes);
    List<Codec> codecs = chain.codecs();
    int layerSize;
    if (codecs.size() == 1) {
      Codec codec = codecs.get(0);
      long bound = FrameHeader.LAYER_HEADER_BYTES + bound(codec, sizeBytes);
      ByteBuffer room = target.room(FrameHeader.CHECKSUM_BYTES + bound);
      layerSize = layer(codec, source, from(room, FrameHeader.CHECKSUM_BYTES));
    } else {
      layerSize = multiple(codecs, source, target);
    }
    long frame = target.address() + target.sizeBytes();
    CityHash.cityHash128(frame + FrameHeader.CHECKSUM_BYTES, layerSize, slot);
    Memory.putLong(frame, slot.low());
    Memory.putLong(frame + 8, slot.high());
    long frameSize = (long) FrameHeader.CHECKSUM_BYTES + layerSize;
    target.advance(frameSize);
    return frameSize;
  }

  /**
   * A whole small file in frames, cut every {@code blockSizeBytes}; empty for no content. For
   * marks, primary keys and checksums.txt; the data of columns is cut by its writer.
   */
  public byte[] compressAll(CodecChain chain, byte[] content, int blockSizeBytes) {
    return compressAll(chain, content, blockSizeBytes, blockSizeBytes);
  }

  /** The same with frames that double in size, from {@code firstBytes} up to {@code mostBytes}. */
  public byte[] compressAll(CodecChain chain, byte[] content, int firstBytes, int mostBytes) {
    int size = Math.min(firstBytes, mostBytes);
    Check.argument(size > 0, "blocks of %d bytes", size);
    try (DirectBytes out = new DirectBytes(allocator)) {
      for (int at = 0; at < content.length; ) {
        int count = Math.min(size, content.length - at);
        copy.clear();
        copy.append(content, at, count);
        compress(chain, copy.view(), count, out);
        at += count;
        size = (int) Math.min(2L * size, mostBytes);
      }
      return out.toByteArray();
    }
  }

  private int multiple(List<Codec> codecs, ByteBuffer source, DirectBytes target) {
    int sizeBytes = source.capacity();
    ByteBuffer from = source;
    for (int i = 0; i < codecs.size(); i++) {
      Codec codec = codecs.get(i);
      long bound = FrameHeader.LAYER_HEADER_BYTES + bound(codec, from.capacity());
      if (i + 1 < codecs.size()) {
        ByteBuffer to = scratch[i % 2].room(bound);
        from = to.slice(0, layer(codec, from, to));
      } else {
        int head = FrameHeader.LAYER_HEADER_BYTES + 1 + codecs.size();
        ByteBuffer room = target.room(FrameHeader.CHECKSUM_BYTES + head + bound);
        long layer = Memory.address(room) + FrameHeader.CHECKSUM_BYTES;
        int last = layer(codec, from, from(room, FrameHeader.CHECKSUM_BYTES + head));
        putLayerHeader(layer, CompressionMethod.MULTIPLE, head + last, sizeBytes);
        Memory.putByte(layer + FrameHeader.LAYER_HEADER_BYTES, (byte) codecs.size());
        for (int k = 0; k < codecs.size(); k++) {
          Memory.putByte(
              layer + FrameHeader.LAYER_HEADER_BYTES + 1 + k,
              (byte) codecs.get(k).method().methodByte());
        }
        return head + last;
      }
    }
    throw new AssertionError("a chain without codecs");
  }

  /** Writes method, sizes and body of one codec; returns their size. */
  private int layer(Codec codec, ByteBuffer source, ByteBuffer target) {
    int bodySize = body(codec, source, from(target, FrameHeader.LAYER_HEADER_BYTES));
    int layerSize = FrameHeader.LAYER_HEADER_BYTES + bodySize;
    putLayerHeader(Memory.address(target), codec.method(), layerSize, source.capacity());
    return layerSize;
  }

  private static void putLayerHeader(
      long target, CompressionMethod method, int layerSize, int uncompressedSize) {
    Memory.putByte(target, (byte) method.methodByte());
    Memory.putInt(target + 1, layerSize);
    Memory.putInt(target + 5, uncompressedSize);
  }

  private int body(Codec codec, ByteBuffer in, ByteBuffer out) {
    long source = Memory.address(in);
    int size = in.capacity();
    long target = Memory.address(out);
    if (codec instanceof Codec.Lz4) {
      return lz4.compress(in, out);
    } else if (codec instanceof Codec.Zstd settings) {
      return zstd.compress(settings, in, out);
    } else if (codec instanceof Codec.None) {
      Memory.copy(source, target, size);
      return size;
    } else if (codec instanceof Codec.Lz4Hc high) {
      return lz4.compressHigh(high.level(), in, out);
    } else if (codec instanceof Codec.Delta delta) {
      return DeltaBody.encode(delta.widthBytes(), source, size, target);
    } else if (codec instanceof Codec.DoubleDelta delta) {
      return DoubleDeltaBody.encode(delta.widthBytes(), source, size, target);
    } else if (codec instanceof Codec.Gorilla gorilla) {
      return GorillaBody.encode(gorilla.widthBytes(), source, size, target);
    } else if (codec instanceof Codec.T64 t64) {
      return T64Body.encode(t64.type(), t64.byBits(), source, size, target);
    } else if (codec instanceof Codec.Fpc floats) {
      return fpc.encode(floats.level(), floats.widthBytes(), source, size, target);
    } else if (codec instanceof Codec.Gcd gcd) {
      return GcdBody.encode(gcd.widthBytes(), source, size, target);
    }
    throw new AssertionError("codec " + codec);
  }

  private static long bound(Codec codec, long size) {
    if (codec instanceof Codec.Lz4 || codec instanceof Codec.Lz4Hc) {
      return Lz4.bound(size);
    } else if (codec instanceof Codec.Zstd) {
      return ZstdContexts.bound(size);
    } else if (codec instanceof Codec.DoubleDelta delta) {
      return DoubleDeltaBody.bound(delta.widthBytes(), size);
    } else if (codec instanceof Codec.Gorilla gorilla) {
      return GorillaBody.bound(gorilla.widthBytes(), size);
    } else if (codec instanceof Codec.T64 t64) {
      return T64Body.bound(t64.type().widthBytes(), size);
    } else if (codec instanceof Codec.Fpc floats) {
      return FpcBody.bound(floats.widthBytes(), size);
    } else if (codec instanceof Codec.Gcd gcd) {
      return size + 2 + gcd.widthBytes();
    }
    return size + 2; // NONE, Delta
  }

  /** A view of a buffer from an offset to its end. */
  static ByteBuffer from(ByteBuffer bytes, int offset) {
    return bytes.slice(offset, bytes.capacity() - offset);
  }

  /** Gives back scratch memory and contexts. Closing twice is harmless. */
  @Override
  public void close() {
    zstd.close();
    copy.close();
    for (DirectBytes bytes : scratch) {
      bytes.close();
    }
  }
}
