package io.coppice.parts.scan;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.check.Internal;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.TypeOperators;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.format.PrimaryIndexFile;
import io.coppice.parts.format.SingleValue;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Values of the leading elements of a primary key, one to a row. They are the entries of a part's
 * primary index, or bounds taken from it. Confined to one thread. The owner closes it.
 */
@Internal
public final class KeyPrefixes implements AutoCloseable {
  private final List<DataType> types;
  private final List<TypeOperators> operators;
  private final List<Boolean> descending;
  private final List<FieldVector> values = new ArrayList<>();
  private final List<byte[]> encoded = new ArrayList<>();

  private KeyPrefixes(TableDefinition table, List<DataType> types) {
    this.types = types;
    this.operators = types.stream().map(TypeOperators::of).toList();
    this.descending = table.descending();
  }

  /** The elements of a table's primary key, compiled over its stored columns. */
  public static List<TypedExpression> expressions(TableDefinition table) {
    Map<String, DataType> stored = new LinkedHashMap<>();
    table.storedColumns().forEach(column -> stored.put(column.name(), column.type()));
    return table.primaryKey().stream()
        .map(ExpressionCompiler.of(stored).forKeys()::compile)
        .toList();
  }

  /** The types of the {@link #expressions}. */
  @Internal
  public static List<DataType> types(TableDefinition table) {
    return expressions(table).stream().map(TypedExpression::type).toList();
  }

  /**
   * The first key of each granule of a part, and then its last key if the index has that. No rows
   * if the part has no primary index.
   *
   * @param length how many leading elements are wanted
   */
  public static KeyPrefixes of(
      LoadedPart part,
      TableDefinition table,
      int length,
      MarkCache cache,
      BufferAllocator allocator)
      throws IOException {
    return of(part, table, types(table), length, cache, allocator);
  }

  /** The same with the table's {@link #types}, which serve for all its parts. */
  @Internal
  public static KeyPrefixes of(
      LoadedPart part,
      TableDefinition table,
      List<DataType> types,
      int length,
      MarkCache cache,
      BufferAllocator allocator)
      throws IOException {
    String file =
        part.files().containsKey(PrimaryIndexFile.COMPRESSED_NAME)
            ? PrimaryIndexFile.COMPRESSED_NAME
            : PrimaryIndexFile.NAME;
    byte[] content = new byte[0];
    if (part.files().containsKey(file)) {
      try (Decompressor decompressor = new Decompressor(allocator)) {
        content = cache.primaryIndex(part, file, decompressor);
      }
    }
    return new KeyPrefixes(table, types).read(content, length, part.name() + "/" + file, allocator);
  }

  /** The one row that {@link #encoded} gave for prefixes of {@code length} elements. */
  public static KeyPrefixes decode(
      byte[] key, TableDefinition table, int length, BufferAllocator allocator) {
    return new KeyPrefixes(table, types(table).stream().limit(length).toList())
        .read(key, length, "a key bound", allocator);
  }

  private KeyPrefixes read(byte[] content, int length, String name, BufferAllocator allocator) {
    try {
      List<SingleValue> readers = new ArrayList<>();
      for (DataType type : types) {
        values.add(ArrowMapping.field("key", type).createVector(allocator));
        readers.add(SingleValue.of(type, values.get(values.size() - 1)));
      }
      ByteReader in = new ByteReader(content, name);
      for (int row = 0; !in.atEnd(); row++) {
        int start = (int) in.offset();
        for (int i = 0; i < readers.size(); i++) {
          readers.get(i).read(in, row);
          if (i == length - 1) {
            encoded.add(Arrays.copyOfRange(content, start, (int) in.offset()));
          }
        }
      }
      values.forEach(vector -> Vectors.finish(vector, encoded.size()));
      List<FieldVector> unwanted = values.subList(length, values.size());
      Vectors.close(unwanted);
      unwanted.clear();
      return this;
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  public int rowCount() {
    return encoded.size();
  }

  /** A row in the encoding of the primary index. Not to be changed. */
  public byte[] encoded(int row) {
    return encoded.get(row);
  }

  /** One vector for each element, borrowed. */
  public List<FieldVector> values() {
    return values;
  }

  /** Compares a row with a row of other vectors of the same elements, in the table's order. */
  public int compare(int row, List<FieldVector> others, int otherRow) {
    for (int i = 0; i < values.size(); i++) {
      int order = operators.get(i).compare(values.get(i), row, others.get(i), otherRow);
      if (order != 0) {
        return descending.get(i) ? -Integer.signum(order) : order;
      }
    }
    return 0;
  }

  @Override
  public void close() {
    Vectors.close(values);
  }
}
