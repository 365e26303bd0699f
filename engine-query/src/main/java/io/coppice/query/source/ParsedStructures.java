package io.coppice.query.source;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.coppice.base.bytes.Heap;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.exec.OutputColumn;
import java.util.List;

/**
 * The columns of recent structures, such as {@code a Int8, b String}. Each run of an upsert with
 * VALUES names one. The columns depend only on the text, so one cache serves the process and is
 * never invalidated. Thread-safe.
 */
public final class ParsedStructures {
  private static final long MAX_BYTES = Math.min(1L << 20, Heap.budgetBytes() / 512);
  private static final int MAX_TEXT_CHARS = 4 << 10;

  private static final Cache<String, List<OutputColumn>> COLUMNS =
      Caffeine.newBuilder()
          .maximumWeight(MAX_BYTES)
          .weigher((String text, List<OutputColumn> columns) -> 256 + 40 * text.length())
          .executor(Runnable::run)
          .build();

  private ParsedStructures() {}

  /** The stored columns of a structure. */
  public static List<OutputColumn> columns(String structure) {
    boolean small = structure.length() <= MAX_TEXT_CHARS;
    List<OutputColumn> columns = small ? COLUMNS.getIfPresent(structure) : null;
    if (columns == null) {
      columns =
          ReaderRows.table(structure).columns().stream()
              .filter(ColumnDefinition::stored)
              .map(column -> new OutputColumn(column.name(), column.type()))
              .toList();
      if (small) {
        COLUMNS.put(structure, columns);
      }
    }
    return columns;
  }
}
