package io.coppice.parts.unique;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.KeyPrefixes;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.StoredColumns;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.value.TextBytes;
import io.coppice.parts.value.ValuePrinter;
import java.io.IOException;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import org.apache.arrow.memory.BufferAllocator;

/** The columns of a table's primary key. It reads and prints their values. Immutable. */
final class KeyColumns {
  private final TableDefinition table;
  private final List<String> names;
  private final List<DataType> types;

  /** Names the columns with their types in a cache, because an ALTER may change those. */
  final String signature;

  /**
   * @param names of the elements of the primary key, which are all stored columns
   */
  KeyColumns(TableDefinition table, List<String> names) {
    this.table = table;
    this.names = names;
    this.types = names.stream().map(name -> table.column(name).orElseThrow().type()).toList();
    this.signature = names + " " + types.stream().map(DataType::text).toList();
  }

  DataType type(int column) {
    return types.get(column);
  }

  boolean descends(int column) {
    return table.descending().get(column);
  }

  /** The keys of granules [from, to), also of deleted rows. They lie in a memory. */
  SortedKeys read(StoredColumns part, int from, int to, BatchMemory memory) throws IOException {
    List<Values> columns = new ArrayList<>(names.size());
    for (int i = 0; i < names.size(); i++) {
      columns.add(part.values(names.get(i), types.get(i), from, to, memory));
    }
    return new SortedKeys(this, columns);
  }

  /** The first key of each granule, and then the last key of the part if its index has that. */
  SortedKeys readIndex(LoadedPart part, MarkCache marks, BufferAllocator allocator)
      throws IOException {
    try (KeyPrefixes index = KeyPrefixes.of(part, table, names.size(), marks, allocator)) {
      int rows = index.rowCount();
      if (rows != 0 && rows != part.granuleCount() && rows != part.granuleCount() + 1) {
        throw EngineException.of(
            ErrorCode.CORRUPTED_DATA,
            "part %s: the primary index has %s keys, expected %s, one for each granule; the part is damaged, so restore it from a replica or a backup",
            part.name(),
            rows,
            part.granuleCount());
      }
      List<Values> columns = new ArrayList<>(names.size());
      for (int i = 0; i < names.size(); i++) {
        int column = i;
        columns.add(
            ScratchArrays.unlent(
                () -> ArrowValues.readNarrow(index.values().get(column), type(column), rows)));
      }
      return new SortedKeys(this, columns);
    }
  }

  /** One key as {@code a = 1, b = x}. */
  String text(SortedKeys keys, int row, BufferAllocator allocator) {
    SortedKeys one = keys.copy(new int[] {row}, 1);
    StringJoiner all = new StringJoiner(", ");
    try (BatchMemory memory = new BatchMemory(allocator)) {
      for (int i = 0; i < names.size(); i++) {
        TextBytes text = new TextBytes();
        ValuePrinter.plain(type(i), ZoneOffset.UTC)
            .append(BatchColumn.of(one.column(i), type(i), 1, memory).vector(), 0, text);
        all.add(names.get(i) + " = " + ByteText.of(text.array(), 0, text.size()));
      }
    }
    return all.toString();
  }
}
