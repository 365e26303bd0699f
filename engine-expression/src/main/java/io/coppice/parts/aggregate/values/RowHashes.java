package io.coppice.parts.aggregate.values;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.hash.CityHash;
import io.coppice.base.hash.Hash128Slot;
import io.coppice.base.hash.SipHash;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.IndexedValues;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Hashes of the arguments of one row, as functions that count distinct values keep them where they
 * do not keep the values: 64 bits of bytes that lie in one piece, 128 of any values. A tuple that
 * is the only argument counts as its elements. Confined to one thread.
 */
public final class RowHashes {
  private final List<DataType> types;
  private final DataType first;
  private final boolean tuple;
  private final boolean pieces;
  private final Hash128Slot hash = new Hash128Slot();
  private final ByteWriter bytes = new ByteWriter();

  public RowHashes(List<DataType> arguments) {
    arguments.forEach(TypePredicates::requireSerializable);
    this.tuple = arguments.size() == 1 && arguments.get(0).isTuple();
    this.first = arguments.get(0);
    this.types = tuple ? arguments.get(0).children() : List.copyOf(arguments);
    this.pieces = types.stream().allMatch(RowHashes::inOnePiece);
  }

  /** Whether the bytes of a value lie in one piece in ClickHouse's memory. */
  private static boolean inOnePiece(DataType type) {
    return switch (type.structure()) {
      case SCALAR, AGGREGATE, NULLABLE, LOW_CARDINALITY, OPAQUE, VARIANT, DYNAMIC, JSON ->
          type == PlainType.STRING || type.widthBytes() > 0;
      case ARRAY -> type.children().get(0).storage().widthBytes() > 0;
      case TUPLE, MAP -> false;
      case ALIAS -> inOnePiece(type.storage());
    };
  }

  private List<BatchColumn> columns(List<BatchColumn> arguments) {
    return tuple ? arguments.get(0).elements(first) : arguments;
  }

  /** Puts 64 bits for each of so many rows into an array. */
  public void of(List<BatchColumn> arguments, int rows, long[] to) {
    if (!pieces) {
      IntFunction<Hash128Slot> exact = exact(arguments);
      for (int row = 0; row < rows; row++) {
        to[row] = exact.apply(row).low();
      }
      return;
    }
    List<BatchColumn> columns = columns(arguments);
    Arrays.fill(to, 0, rows, 0);
    long[] next = columns.size() > 1 ? Heap.longs(rows) : null;
    for (int i = 0; i < columns.size(); i++) {
      pieces(columns.get(i), types.get(i), rows, i == 0 ? to : next);
      for (int row = 0; i > 0 && row < rows; row++) {
        to[row] = CityHash.hash128to64(next[row], to[row]);
      }
    }
  }

  private void pieces(BatchColumn column, DataType type, int rows, long[] to) {
    IndexedValues indexed = column.indexedValues(type);
    Values values = indexed.values();
    MemoryBytes piece = MemoryBytes.withoutSize(type, column.part(values, type, values.size()));
    indexed.map(
        rows,
        place -> {
          bytes.clear();
          piece.write(place, bytes);
          return CityHash.cityHash64(bytes.array(), 0, bytes.size());
        },
        to);
  }

  /** Gives 128 bits for a row, which are valid until the next call. */
  public IntFunction<Hash128Slot> exact(List<BatchColumn> arguments) {
    List<BatchColumn> columns = columns(arguments);
    MemoryBytes[] values = new MemoryBytes[columns.size()];
    Arrays.setAll(values, i -> MemoryBytes.of(types.get(i), columns.get(i)));
    return row -> {
      bytes.clear();
      for (MemoryBytes value : values) {
        value.write(row, bytes);
      }
      SipHash.hash128(bytes.array(), 0, bytes.size(), hash);
      return hash;
    };
  }
}
