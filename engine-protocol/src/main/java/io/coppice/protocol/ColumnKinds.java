package io.coppice.protocol;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.DynamicForm;
import io.coppice.parts.column.Encoding;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.arrow.vector.FieldVector;

/**
 * How ClickHouse has encoded a column of a block, where it is not simply written in full.
 *
 * <pre>
 *   u8   0 full, 1 sparse, 2 detached, 3 sparse and detached, 4 replicated,
 *        5 varint count and a u8 a layer, from the inside: 0 full, 1 sparse, 2 detached, 3 replicated
 *   then the same for each element of a tuple
 *
 *   replicated values  varint rows, u8 width, an index a row, varint count, the distinct values
 *   detached values    varint size, compressed frames that hold the values
 * </pre>
 */
record ColumnKinds(Encodings.Kind inner, boolean replicated, boolean detached) {
  static final ColumnKinds FULL = new ColumnKinds(Encodings.Kind.DEFAULT, false, false);

  /** Sparse and replicated columns need memory for rows that take no bytes. */
  private static final int MAX_ENCODED_ROWS = 1 << 24;

  private static final int SPARSE = 1;
  private static final int DETACHED = 2;
  private static final int REPLICATED = 3;

  static ColumnKinds read(WireReader in, DataType type) throws IOException {
    List<Integer> layers = layers(in);
    List<Encodings.Kind> elements = new ArrayList<>();
    if (type.storage() instanceof DataType.TupleType tuple) {
      for (DataType.Element element : tuple.elements()) {
        ColumnKinds kinds = read(in, element.type());
        if (kinds.replicated || kinds.detached) {
          throw new EngineException(
              ErrorCode.NOT_IMPLEMENTED,
              "a received block has an element of a tuple in ClickHouse's replicated column encoding, which is not supported; on the sender, set enable_lazy_columns_replication = 0");
        }
        elements.add(kinds.inner);
      }
    }
    return new ColumnKinds(
        new Encodings.Kind(layers.contains(SPARSE), elements),
        layers.contains(REPLICATED),
        layers.contains(DETACHED));
  }

  private static List<Integer> layers(WireReader in) throws IOException {
    int kind = (int) in.fixed(1);
    return switch (kind) {
      case 0 -> List.of();
      case 1 -> List.of(SPARSE);
      case 2 -> List.of(DETACHED);
      case 3 -> List.of(SPARSE, DETACHED);
      case 4 -> List.of(REPLICATED);
      case 5 -> {
        List<Integer> layers = new ArrayList<>();
        for (int left = in.count("layers of a column", 4); left > 0; left--) {
          layers.add((int) in.fixed(1));
        }
        if (!Stream.of(0, SPARSE, REPLICATED, DETACHED)
            .filter(layers::contains)
            .toList()
            .equals(layers)) {
          throw unknown(layers);
        }
        yield layers;
      }
      default -> throw unknown(kind);
    };
  }

  private static EngineException unknown(Object kind) {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA,
        "the block gives the column the unknown serialization kind %s; if the sender is a newer release, send from an older release. Otherwise the data is damaged, so send it again",
        kind);
  }

  /** Fills an empty vector with the column's values. */
  void readValues(Source source, DataType type, int rows, DynamicForm form, FieldVector to)
      throws IOException {
    if (rows == 0) {
      Vectors.finish(to, 0);
    } else if (detached) {
      long sizeBytes = source.readVarUInt();
      try (FrameSource frames = new FrameSource(source, to.getAllocator())) {
        decode(frames, type, rows, form, to);
        frames.requireFrameEnd();
        if (frames.frameBytes() != sizeBytes) {
          throw EngineException.of(
              ErrorCode.INCORRECT_DATA,
              "the column's compressed values take %s bytes, but the block announced %s; the data is damaged, so send it again",
              frames.frameBytes(),
              sizeBytes);
        }
      }
    } else {
      decode(source, type, rows, form, to);
    }
  }

  private void decode(Source source, DataType type, int rows, DynamicForm form, FieldVector to)
      throws IOException {
    if (replicated || hasSparse(inner)) {
      source.checkedCount(rows, MAX_ENCODED_ROWS, "rows of a sparse or replicated column");
      Heap.takingIfLarge(2L * Integer.BYTES * rows);
    }
    Encodings.Options options =
        new Encodings.Options(Encoding.Mode.NATIVE, false, false, true, false, inner, form);
    try (Encoding encoding = Encodings.of(to.getName(), type, options, to.getAllocator())) {
      encoding.readPrefix(stream -> source);
      if (replicated) {
        readReplicated(source, encoding, rows, to);
      } else {
        encoding.read(stream -> source, rows, to, 0);
      }
    }
    Vectors.finish(to, rows);
  }

  private static boolean hasSparse(Encodings.Kind kind) {
    return kind.sparse() || kind.elements().stream().anyMatch(ColumnKinds::hasSparse);
  }

  private static void readReplicated(Source source, Encoding encoding, int rows, FieldVector to)
      throws IOException {
    long stated = source.readVarUInt();
    int width = source.readByte();
    if (stated != rows || width > Long.BYTES || Integer.bitCount(width) != 1) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a column that is sent as indexes into its values has %s indexes of %s bytes each, which does not fit its %s rows; the data is damaged, so send it again",
          stated,
          width,
          rows);
    }
    int[] indexes = new int[rows];
    byte[] index = new byte[Long.BYTES];
    int highest = 0;
    for (int row = 0; row < rows; row++) {
      source.read(index, 0, width);
      indexes[row] = source.checkedCount(Memory.getLong(index, 0), MAX_ENCODED_ROWS, "as an index");
      highest = Math.max(highest, indexes[row]);
    }
    int count = source.readCount(MAX_ENCODED_ROWS, "values of a replicated column");
    if (highest >= count) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a column that is sent as indexes into its values has the index %s, but only %s values; the data is damaged, so send it again",
          highest,
          count);
    }
    try (FieldVector values = Vectors.emptyLike(to, to.getAllocator())) {
      encoding.read(stream -> source, count, values, 0);
      Vectors.finish(values, count);
      Gather.append(values, indexes, 0, rows, to, 0);
    }
  }
}
