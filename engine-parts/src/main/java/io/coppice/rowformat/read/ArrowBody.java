package io.coppice.rowformat.read;

import io.coppice.parts.arrow.ArrowArray;
import io.coppice.parts.compress.ArrowCompression;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.arrow.flatbuf.Buffer;
import org.apache.arrow.flatbuf.FieldNode;
import org.apache.arrow.flatbuf.MetadataVersion;
import org.apache.arrow.flatbuf.RecordBatch;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.compression.CompressionUtil;
import org.apache.arrow.vector.types.UnionMode;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * The buffers of one record batch, handed out column by column in the order of the schema. They are
 * valid until this is closed. Borrows the body; confined to one thread.
 */
final class ArrowBody implements AutoCloseable {
  private final RecordBatch batch;
  private final ArrowBuf body;
  private final short version;
  private final BufferAllocator allocator;
  private final Function<Field, ArrowArray> dictionaries;
  private final List<ArrowBuf> decompressed = new ArrayList<>();
  private int nextNode;
  private int nextBuffer;
  private int nextView;

  /**
   * @param dictionaries gives the values of a field that is encoded by a dictionary
   */
  ArrowBody(
      RecordBatch batch,
      ArrowBuf body,
      short version,
      Function<Field, ArrowArray> dictionaries,
      BufferAllocator allocator) {
    this.batch = batch;
    this.body = body;
    this.version = version;
    this.dictionaries = dictionaries;
    this.allocator = allocator;
  }

  /** Passes over the next column. */
  void skip(Field field) {
    nextNode++;
    nextBuffer += bufferCount(field);
    if (field.getDictionary() == null) {
      field.getChildren().forEach(this::skip);
    }
  }

  /** The next column. */
  ArrowArray next(Field field) {
    FieldNode node = batch.nodes(index(nextNode++, batch.nodesLength(), "columns"));
    List<ArrowBuf> buffers = new ArrayList<>();
    for (int i = 0, count = bufferCount(field); i < count; i++) {
      Buffer buffer = batch.buffers(index(nextBuffer++, batch.buffersLength(), "buffers"));
      buffers.add(i == 0 && node.nullCount() == 0 ? allocator.getEmpty() : bytes(buffer));
    }
    int length = Math.toIntExact(node.length());
    if (field.getDictionary() != null) {
      return new ArrowArray(
          field, length, buffers, List.of(), Optional.of(dictionaries.apply(field)));
    }
    List<ArrowArray> children = new ArrayList<>();
    field.getChildren().forEach(child -> children.add(next(child)));
    return new ArrowArray(field, length, buffers, children, Optional.empty());
  }

  private static int index(int index, int count, String what) {
    if (index < 0 || index >= count) {
      throw new IllegalArgumentException(
          "a batch has " + count + " " + what + ", fewer than its schema needs");
    }
    return index;
  }

  private int bufferCount(Field field) {
    if (field.getDictionary() != null) {
      return 2;
    }
    return switch (field.getType().getTypeID()) {
      case Null, RunEndEncoded -> 0;
      case Struct, FixedSizeList -> 1;
      case Utf8, Binary, LargeUtf8, LargeBinary, ListView, LargeListView -> 3;
      case Utf8View, BinaryView ->
          2
              + Math.toIntExact(
                  batch.variadicBufferCounts(
                      index(nextView++, batch.variadicBufferCountsLength(), "view columns")));
      case Union ->
          (((ArrowType.Union) field.getType()).getMode() == UnionMode.Dense ? 2 : 1)
              + (version < MetadataVersion.V5 ? 1 : 0);
      default -> 2;
    };
  }

  private ArrowBuf bytes(Buffer buffer) {
    long size = buffer.length();
    if (size == 0) {
      return allocator.getEmpty();
    }
    long least = batch.compression() == null ? 0 : CompressionUtil.SIZE_OF_UNCOMPRESSED_LENGTH;
    if (size < least || buffer.offset() < 0 || size > body.capacity() - buffer.offset()) {
      throw new IllegalArgumentException(
          "a buffer of "
              + size
              + " bytes at "
              + buffer.offset()
              + " lies outside the message's body of "
              + body.capacity());
    }
    ArrowBuf bytes = body.slice(buffer.offset(), size);
    if (batch.compression() == null) {
      return bytes;
    }
    long plainSize = bytes.getLong(0);
    if (plainSize == CompressionUtil.NO_COMPRESSION_LENGTH || plainSize == 0) {
      return bytes.slice(least, plainSize == 0 ? 0 : size - least);
    }
    CompressionUtil.CodecType codec =
        CompressionUtil.CodecType.fromCompressionType(batch.compression().codec());
    if (codec == CompressionUtil.CodecType.NO_COMPRESSION) {
      throw new IllegalArgumentException(
          "compression " + batch.compression().codec() + " is unknown");
    }
    ArrowBuf plain = ArrowCompression.decompress(codec, bytes, allocator);
    decompressed.add(plain);
    return plain.slice(0, plainSize);
  }

  @Override
  public void close() {
    decompressed.forEach(ArrowBuf::close);
  }
}
