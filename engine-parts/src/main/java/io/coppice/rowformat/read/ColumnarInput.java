package io.coppice.rowformat.read;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.expression.convert.ZonelessTimes;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExactConversion;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.ExtremesFilter;
import io.coppice.parts.stream.DirectMemory;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import io.coppice.rowformat.columnar.ColumnarFile;
import io.coppice.rowformat.columnar.ColumnarFile.RowRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.OutOfMemoryException;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.util.OversizedAllocationException;

/**
 * A {@link ColumnarFile} read as the columns of a table. Names are matched and values are converted
 * as by {@link WholeFileInput}. Thread-safe; it borrows the file.
 */
public final class ColumnarInput {
  /** The end of the message for a file that contradicts the columns of others. */
  public static final String WAY_OUT =
      "; the columns were inferred from other files, so give a structure or set schema_inference_mode = 'union'";

  private final ColumnarFile file;

  private final String name;
  private final BatchReader.Options options;
  private final boolean nullAsDefault;
  private final Map<String, DataType> fileTypes;

  /** By the table's name of each column that the file has: its name there, and the table's type. */
  private final Map<String, String> names = new HashMap<>();

  private final Map<String, DataType> types = new LinkedHashMap<>();

  /** The columns whose NULLs stand for a DEFAULT expression, with the types that keep them. */
  private final Map<String, DataType> defaulted = new HashMap<>();

  public ColumnarInput(
      ColumnarFile file, String name, TableDefinition table, BatchReader.Options options) {

    this.name = name;
    this.options = options;
    this.nullAsDefault = WholeFileInput.nullAsDefault(options);
    List<String> own = List.copyOf(file.columns().keySet());
    List<Optional<ColumnDefinition>> found = WholeFileInput.columns(table, own, options, name);
    Map<String, DataType> declared = new HashMap<>();
    for (int i = 0; i < own.size(); i++) {
      if (found.get(i).isPresent()) {
        declared.put(own.get(i), found.get(i).get().type());
      }
    }
    this.file =
        keepsWallTimes(options.settings())
            ? file.inZonesOf(declared, options.surroundings().zone())
            : file;
    this.fileTypes = this.file.columns();
    for (int i = 0; i < own.size(); i++) {
      if (found.get(i).isPresent() && !isPlaceholder(own.get(i), found.get(i).get().type())) {
        names.put(found.get(i).get().name(), own.get(i));
        types.put(found.get(i).get().name(), found.get(i).get().type());
        DataType kept = WholeFileInput.readAs(found.get(i).get(), options);
        if (!kept.equals(found.get(i).get().type())
            && options.settings().is(FormatSetting.DEFAULTS_FOR_OMITTED_FIELDS)
            && this.file.givenType(own.get(i), kept, nullAsDefault).nullable()) {
          defaulted.put(found.get(i).get().name(), kept);
        }
      }
    }
  }

  /** Stored mutations and older views take a local time as UTC. Inferred columns have its zone. */
  private static boolean keepsWallTimes(FormatSettings settings) {
    return !settings.inferred()
        && !settings.is(FormatSetting.FORMER_INFERENCE)
        && (settings.stated(FormatSetting.FORMER_INFERENCE) || settings.formerTypes().isPresent());
  }

  /** The error for a value that does not fit the type that other files have. */
  public static EngineException withWayOut(EngineException refusal) {
    return new EngineException(refusal.code(), refusal.getMessage() + WAY_OUT, refusal);
  }

  /** A column of NULLs alone may have any type. It is read as if the file lacked it. */
  private boolean isPlaceholder(String column, DataType wanted) {
    return options.settings().inferred()
        && !fileTypes.get(column).bare().equals(wanted.bare())
        && !file.mayHaveValues(column);
  }

  /** The columns of the table that the file has, in the types in which they are read. */
  public Map<String, DataType> types() {
    Map<String, DataType> read = new LinkedHashMap<>(types);
    read.putAll(defaulted);
    return read;
  }

  /** The columns that keep their NULLs, so that the caller puts their DEFAULT there. */
  public Set<String> defaulted() {
    return Set.copyOf(defaulted.keySet());
  }

  /** About how much memory some columns take for a row of a row group that has rows. */
  public double rowBytes(int group, List<String> columns) {
    return columns.stream().mapToDouble(column -> file.sizeBytes(group, names.get(column))).sum()
        / file.rowCount(group);
  }

  /** Whether a reader of some columns can begin in the middle of a row group at little cost. */
  public boolean canSkip(int group, List<String> columns) throws IOException {
    for (String column : columns) {
      if (!file.canSkip(group, names.get(column))) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether a row of a row group may pass a filter. A group whose values may not fit the table's
   * types must be read, because only the reader refuses such a value.
   *
   * @param inferred whether the types are only those of another file, and so promise nothing about
   *     the digits of the values between two bounds
   */
  public boolean mayPass(
      int group, ExtremesFilter filter, boolean inferred, BufferAllocator allocator) {
    return mayPass(column -> file.statistics(group, column), filter, inferred, allocator);
  }

  /** The statistics of some rows, by the file's name of a column. */
  private interface Stated {
    Optional<ColumnarFile.Statistics> of(String column);
  }

  /** The ranges of some rows that may pass all filters, by the statistics of their pages. */
  public List<RowRange> passingPages(
      int group, RowRange rows, List<ExtremesFilter> filters, BufferAllocator allocator)
      throws IOException {
    Map<String, NavigableMap<Long, Optional<ColumnarFile.Statistics>>> pages = new HashMap<>();
    NavigableSet<Long> ends = new TreeSet<>(Set.of(rows.to()));
    for (String column :
        filters.stream()
            .flatMap(one -> one.columns().stream())
            .filter(names::containsKey)
            .map(names::get)
            .distinct()
            .toList()) {
      var own = file.pageStatistics(group, column);
      if (!own.isEmpty()) {
        pages.put(column, own);
        ends.addAll(own.subMap(rows.from(), false, rows.to(), false).keySet());
      }
    }
    if (pages.isEmpty()) {
      return List.of(rows);
    }
    List<RowRange> passing = new ArrayList<>();
    long from = rows.from();
    for (long end : ends) {
      Cancellation.current().check();
      Stated stated =
          column ->
              pages.containsKey(column)
                  ? pages.get(column).lowerEntry(end).getValue()
                  : file.statistics(group, column);
      if (filters.stream()
          .allMatch(one -> mayPass(stated, one, options.settings().inferred(), allocator))) {
        new RowRange(from, end).addTo(passing);
      }
      from = end;
    }
    return passing;
  }

  /** False if a Bloom filter shows that a column has none of some values of the table's type. */
  public boolean mayContain(int group, String column, Values values, BufferAllocator allocator)
      throws IOException {
    if (!names.containsKey(column) || defaulted.containsKey(column)) {
      return true;
    }
    DataType own = fileTypes.get(names.get(column));
    DataType type = types.get(column).bare();
    Optional<ColumnarFile.Statistics> known =
        statistics(any -> file.statistics(group, any), column, allocator);
    boolean mayNotFit =
        !own.bare().equals(type) && (known.isEmpty() || own.bare().scale() > type.scale());
    boolean mayHaveDefaults =
        own.nullable()
            && !types.get(column).holdsNull()
            && known.map(ColumnarFile.Statistics::mayHaveNull).orElse(true);
    if (mayNotFit || mayHaveDefaults) {
      return true;
    }
    try (FieldVector given = ArrowMapping.field(column, type).createVector(allocator)) {
      ResultVectors.write(values, type, given, values.size());
      try (FieldVector converted = convert(given, type, column, own.bare(), allocator)) {
        return file.mayContain(group, names.get(column), converted);
      }
    } catch (RefusedValue e) {
      return true; // the file's type may hold the other values
    }
  }

  private boolean mayPass(
      Stated rows, ExtremesFilter filter, boolean inferred, BufferAllocator allocator) {
    Map<String, Optional<ColumnarFile.Statistics>> statistics = new HashMap<>();
    for (String column : filter.named()) {
      statistics.put(column, statistics(rows, column, allocator));
      if (names.containsKey(column)) {
        DataType from = fileTypes.get(names.get(column)).bare();
        DataType to = types.get(column).bare();
        if (!from.equals(to)
            && (statistics.get(column).isEmpty() || (inferred && from.scale() > to.scale()))) {
          return true;
        }
      }
    }
    return filter.mayPass(filter.columns().stream().map(statistics::get).toList(), allocator);
  }

  private Optional<ColumnarFile.Statistics> statistics(
      Stated rows, String column, BufferAllocator allocator) {
    if (!names.containsKey(column) || defaulted.containsKey(column)) {
      return Optional.empty();
    }
    DataType from = fileTypes.get(names.get(column)).bare();
    DataType to = types.get(column).bare();
    Optional<ColumnarFile.Statistics> stated =
        keepsOrder(from, to) ? rows.of(names.get(column)) : Optional.empty();
    if (from.equals(to) || stated.flatMap(ColumnarFile.Statistics::extremes).isEmpty()) {
      return stated;
    }
    try (FieldVector bounds = ArrowMapping.field(column, from).createVector(allocator)) {
      ResultVectors.write(stated.get().extremes().get(), from, bounds, 2);
      try (FieldVector converted = convert(bounds, from, column, to, allocator)) {
        return Optional.of(
            new ColumnarFile.Statistics(
                Optional.of(Values.of(converted, to)), stated.get().mayHaveNull()));
      }
    } catch (RefusedValue e) {
      return Optional.empty(); // a bound need not be the value of a row
    }
  }

  /** Whether the conversion, which refuses a value that would change, keeps values in order. */
  private static boolean keepsOrder(DataType from, DataType to) {
    return from.equals(to)
        || ((from.isInteger() || from.isDecimal()) && (to.isInteger() || to.isDecimal()))
        || (from == PlainType.FLOAT32 && to == PlainType.FLOAT64)
        || (from.isDateOrDate32() && to.isDateOrDate32())
        || (from.isDateTime64() && to.isInstant() && !ZonelessTimes.differ(from, to));
  }

  private FieldVector convert(
      FieldVector vector, DataType from, String column, DataType to, BufferAllocator allocator) {
    boolean jsonText = file.isJsonText(names.get(column));
    return ExactConversion.convert(
        vector, from, column, to, jsonText, nullAsDefault, options.surroundings(), allocator);
  }

  /**
   * Reads some of the {@link #types} of a row group. The caller closes the result.
   *
   * @param rowsBefore how many rows the earlier row groups have, for messages
   */
  public ColumnarFile.GroupReader read(int group, List<String> columns, long rowsBefore)
      throws IOException {
    return read(group, columns, rowsBefore, List.of());
  }

  /** The same for a reader that skips all rows outside some ranges. None stands for all rows. */
  public ColumnarFile.GroupReader read(
      int group, List<String> columns, long rowsBefore, List<RowRange> ranges) throws IOException {
    Map<String, DataType> wanted = new LinkedHashMap<>();
    columns.forEach(column -> wanted.put(names.get(column), readAs(column)));
    return new Converting(
        ranges.isEmpty()
            ? file.read(group, wanted, nullAsDefault)
            : file.read(group, wanted, nullAsDefault, ranges),
        columns,
        rowsBefore);
  }

  private DataType readAs(String column) {
    return defaulted.getOrDefault(column, types.get(column));
  }

  /** Gives the columns of a row group in their {@link #types}. */
  private final class Converting implements ColumnarFile.GroupReader {
    private final ColumnarFile.GroupReader from;
    private final List<String> wanted;
    private final List<DataType> given;

    private List<BatchColumn> columns = List.of();
    private long rowsBefore;

    Converting(ColumnarFile.GroupReader from, List<String> wanted, long rowsBefore) {
      this.from = from;
      this.wanted = wanted;
      this.rowsBefore = rowsBefore;
      this.given =
          wanted.stream()
              .map(column -> file.givenType(names.get(column), readAs(column), nullAsDefault))
              .toList();
    }

    @Override
    public int next(int maxRows, BatchMemory memory) throws IOException {
      int rows = from.next(maxRows, memory);
      columns = new ArrayList<>(wanted.size());
      for (int i = 0; rows > 0 && i < wanted.size(); i++) {
        try {
          columns.add(converted(from.columns().get(i), given.get(i), wanted.get(i), memory));
        } catch (RefusedValue e) {
          EngineException refusal = e.in(wanted.get(i), rowsBefore).within(name);
          throw options.settings().inferred() ? withWayOut(refusal) : refusal;
        } catch (OutOfMemoryException | OversizedAllocationException e) {
          throw DirectMemory.lacking(e, "reading " + name);
        }
      }
      rowsBefore += rows;
      return rows;
    }

    private BatchColumn converted(
        BatchColumn column, DataType own, String columnName, BatchMemory memory) {
      DataType type = readAs(columnName);
      if (column.isVector()
          || !own.bare().equals(type.bare())
          || (own.nullable() && !type.holdsNull())) {
        FieldVector vector = convert(column.vector(), own, columnName, type, memory.allocator());
        return BatchColumn.of(memory.own(vector), column.rows(), memory);
      }
      return column.coded() != null
          ? BatchColumn.of(column.coded(), type, memory)
          : BatchColumn.of(column.values(own), type, column.rows(), memory);
    }

    @Override
    public List<BatchColumn> columns() {
      return columns;
    }

    @Override
    public void skip(long rows, BatchMemory memory) throws IOException {
      from.skip(rows, memory);
      rowsBefore += rows;
    }

    @Override
    public void close() {
      from.close();
    }
  }
}
