package io.coppice.parts.sent;

import io.coppice.base.bytes.Memory;
import io.coppice.base.hash.Hash128;
import io.coppice.base.hash.SipHash;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Encoding;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * The hash by which ClickHouse 26.7 knows the rows of an INSERT again: SipHash over the columns of
 * a block, before it is split by partition. Numbers are hashed as they lie in memory; strings as
 * all bytes and then the ends of each, as 8 bytes; arrays as their elements and then the ends;
 * Nullable as values and then a byte each. So the order of rows matters, names of columns do not.
 * Witnessed with 26.7. Variant, Dynamic and JSON count as the strings that they are in memory,
 * which is not ClickHouse's way.
 *
 * <p>Confined to one thread.
 */
public final class BlockHash {
  private final SipHash hash = new SipHash();
  private final BufferAllocator allocator;

  private BlockHash(BufferAllocator allocator) {
    this.allocator = allocator;
  }

  /** The hash of a block, whose vectors are borrowed. */
  static Hash128 of(
      List<FieldVector> columns, List<DataType> types, int rows, BufferAllocator allocator)
      throws IOException {
    BlockHash block = new BlockHash(allocator);
    for (int i = 0; i < columns.size(); i++) {
      block.add(columns.get(i), types.get(i), 0, rows);
    }
    return block.hash.hash128();
  }

  /**
   * Adds the names of an insert's columns to its hash, if earlier columns of the table could hold
   * the same bytes. All other inserts keep the hash that ClickHouse and earlier releases know.
   */
  public static Hash128 withNames(Hash128 values, TableDefinition table, List<String> names) {
    List<ColumnDefinition> free = new ArrayList<>(table.columns());
    free.removeIf(
        column -> column.defaultKind() != DefaultKind.DEFAULT && !names.contains(column.name()));
    for (String name : names) {
      Optional<String> layout = table.column(name).map(column -> layout(column.type()));
      Optional<ColumnDefinition> first =
          free.stream().filter(one -> layout.equals(Optional.of(layout(one.type())))).findFirst();
      if (first.filter(column -> !column.name().equals(name)).isPresent()) {
        return new SipHash()
            .updateU64(values.low())
            .updateU64(values.high())
            .update(String.join("\0", names).getBytes(StandardCharsets.UTF_8))
            .hash128();
      }
      first.ifPresent(free::remove);
    }
    return values;
  }

  /** Equal for types whose values are hashed alike. */
  private static String layout(DataType type) {
    return type.children().isEmpty()
        ? type == PlainType.STRING ? "string" : Integer.toString(type.widthBytes())
        : type.children().stream()
            .map(BlockHash::layout)
            .collect(Collectors.joining(",", type.structure() + "(", ")"));
  }

  private interface Step {
    void run() throws IOException;
  }

  private void add(FieldVector vector, DataType type, int from, int to) throws IOException {
    Step step =
        switch (type.structure()) {
          case ALIAS -> () -> add(vector, type.storage(), from, to);
          case NULLABLE -> () -> addNullable(vector, type.withoutNullable(), from, to);
          case LOW_CARDINALITY -> () -> addLowCardinality(vector, type, from, to);
          case ARRAY -> () -> addLists((ListVector) vector, ((ArrayType) type).element(), from, to);
          case MAP -> () -> addLists((ListVector) vector, ((MapType) type).entry(), from, to);
          case TUPLE -> () -> addTuples(vector, type.children(), from, to);
          case VARIANT, DYNAMIC, JSON -> () -> addStrings(vector, from, to);
          case SCALAR, AGGREGATE, OPAQUE ->
              type == PlainType.STRING
                  ? () -> addStrings(vector, from, to)
                  : () -> addPlain(vector, type, from, to);
        };
    step.run();
  }

  private void addNullable(FieldVector vector, DataType inner, int from, int to)
      throws IOException {
    add(vector, inner, from, to);
    for (int row = from; row < to; row++) {
      hash.updateU8(vector.isNull(row) ? 1 : 0);
    }
  }

  private void addLists(ListVector list, DataType element, int from, int to) throws IOException {
    int start = from == to ? 0 : list.getElementStartIndex(from);
    int end = from == to ? 0 : list.getElementEndIndex(to - 1);
    add(list.getDataVector(), element, start, end);
    addEnds(list, from, to);
  }

  private void addTuples(FieldVector struct, List<DataType> elements, int from, int to)
      throws IOException {
    for (int i = 0; i < elements.size(); i++) {
      add(struct.getChildrenFromFields().get(i), elements.get(i), from, to);
    }
  }

  private void addEnds(ListVector list, int from, int to) {
    long end = 0;
    for (int row = from; row < to; row++) {
      end += list.getElementEndIndex(row) - list.getElementStartIndex(row);
      hash.updateU64(end);
    }
  }

  private void addStrings(FieldVector vector, int from, int to) {
    long offsets = Vectors.offsets(vector);
    int start = Memory.getInt(offsets + from * 4L);
    int end = Memory.getInt(offsets + to * 4L);
    if (end > start) {
      hash.update(Vectors.data(vector) + start, end - start);
    }
    for (int row = from; row < to; row++) {
      hash.updateU64(Memory.getInt(offsets + (row + 1) * 4L) - start);
    }
  }

  private void addLowCardinality(FieldVector vector, DataType type, int from, int to)
      throws IOException {
    DataType plain = type.bare();
    boolean nullable = type.nullable();
    for (int row = from; row < to; row++) {
      if (nullable) {
        hash.updateU8(vector.isNull(row) ? 1 : 0);
        if (vector.isNull(row)) {
          continue;
        }
      }
      if (plain == PlainType.STRING) {
        byte[] bytes = ((VarCharVector) vector).get(row);
        hash.updateU64(bytes.length + 1L).update(bytes).updateU8(0);
      } else {
        addPlain(vector, plain, row, row + 1);
      }
    }
  }

  private void addPlain(FieldVector vector, DataType type, int from, int to) throws IOException {
    try (Encoding encoding =
            Encodings.of("c", type, Encodings.Options.of(Encoding.Mode.WIDE, false), allocator);
        Hashing sink = new Hashing()) {
      encoding.write(vector, from, to, stream -> sink);
      sink.flush();
    }
  }

  /** Puts what is written into the hash. */
  private final class Hashing extends Sink {
    Hashing() {
      super(1 << 16);
    }

    @Override
    protected void drain(ByteBuffer bytes, long address, int size) {
      hash.update(address, size);
    }
  }
}
