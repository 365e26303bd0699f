package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.NumberBuffer;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.LowCardinalityType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Values;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.format.UuidFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt1Vector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The columns that a table has besides its own: what is known of the part that a row lies in, and
 * of its place there. A column of the table hides one of the same name. Immutable.
 */
public final class VirtualColumns {
  /** Marks rows by 0 that a lightweight DELETE has taken out. */
  public static final String ROW_EXISTS = "_row_exists";

  /** The block that a row came in, in parts that were written anew since. */
  public static final String BLOCK_NUMBER = "_block_number";

  /** The place of a row in its block, in parts that were written anew since. */
  public static final String BLOCK_OFFSET = "_block_offset";

  /** Those that parts may hold, in the order in which they do. */
  private static final List<String> STORED = List.of(ROW_EXISTS, BLOCK_NUMBER, BLOCK_OFFSET);

  @Internal public static final String PART = "_part";
  static final String PARTITION_ID = "_partition_id";
  static final String PARTITION_VALUE = "_partition_value";
  @Internal public static final String PART_OFFSET = "_part_offset";
  @Internal public static final String DATA_VERSION = "_part_data_version";
  static final String GRANULE_OFFSET = "_part_granule_offset";

  /** Those by which patch parts name rows: they update no column of that name. */
  static final Set<String> OF_PATCHES =
      Set.of(PART, PART_OFFSET, DATA_VERSION, BLOCK_NUMBER, BLOCK_OFFSET);

  /** The type of those that are names. */
  @Internal public static final DataType NAME = new LowCardinalityType(PlainType.STRING);

  private static final Set<String> OF_ROWS = Set.of(PART_OFFSET, GRANULE_OFFSET, BLOCK_OFFSET);

  static final Function<LoadedPart, String> ON_DEFAULT_DISK = part -> "default";

  private final Function<LoadedPart, String> disks;
  private final TableDefinition table;
  private final String database;
  private final Map<String, DataType> types = new LinkedHashMap<>();

  /**
   * @param database that the table is in, for {@code _database}
   */
  VirtualColumns(TableDefinition table, String database) {
    this(table, database, ON_DEFAULT_DISK);
  }

  VirtualColumns(TableDefinition table, String database, Function<LoadedPart, String> disks) {
    this.disks = disks;
    this.table = table;
    this.database = database;
    types.put(PART, NAME);
    types.put("_part_index", PlainType.UINT64);
    types.put("_part_starting_offset", PlainType.UINT64);
    types.put("_part_uuid", PlainType.UUID);
    types.put(PARTITION_ID, NAME);
    types.put("_sample_factor", PlainType.FLOAT64);
    types.put(PART_OFFSET, PlainType.UINT64);
    types.put(GRANULE_OFFSET, PlainType.UINT64);
    types.put(DATA_VERSION, PlainType.UINT64);
    types.put(ROW_EXISTS, PlainType.UINT8);
    types.put("_disk_name", NAME);
    types.put("_table", NAME);
    types.put("_database", NAME);
    if (!table.partitionKey().isEmpty()) {
      types.put(PARTITION_VALUE, partitionType());
    }
    types.put(BLOCK_NUMBER, PlainType.UINT64);
    types.put(BLOCK_OFFSET, PlainType.UINT64);
    for (ColumnDefinition column : table.columns()) {
      types.remove(column.name());
    }
  }

  /** The definition of one that parts may hold. */
  public static ColumnDefinition stored(String name) {
    boolean exists = name.equals(ROW_EXISTS);
    return new ColumnDefinition(
        name,
        exists ? PlainType.UINT8 : PlainType.UINT64,
        exists ? Optional.empty() : Optional.of("CODEC(Delta(8), LZ4)"),
        DefaultKind.DEFAULT,
        Optional.empty());
  }

  /** Names of columns of a part in the order in which it is to have them. */
  public static List<String> ordered(TableDefinition table, Collection<String> names) {
    Set<String> ordered = new LinkedHashSet<>();
    table.columns().stream()
        .map(ColumnDefinition::name)
        .filter(names::contains)
        .forEach(ordered::add);
    names.stream().filter(name -> !STORED.contains(name)).forEach(ordered::add);
    STORED.stream().filter(names::contains).forEach(ordered::add);
    return List.copyOf(ordered);
  }

  /** One row of {@link #ROW_EXISTS} that is there. */
  static Values existing() {
    return ScratchArrays.unlent(
        () ->
            new Values.Longs(
                NumberBuffer.of(new long[] {1}, false)
                    .first(1, NumberBuffer.layoutOf(PlainType.UINT8)),
                null));
  }

  /** Says of all rows that they are there. */
  static void fillWithOnes(FieldVector exists) {
    UInt1Vector ones = (UInt1Vector) exists;
    for (int row = 0; row < ones.getValueCount(); row++) {
      ones.set(row, 1);
    }
  }

  /** The type that ClickHouse says: with {@code modulo} for the older function of partitions. */
  private DataType partitionType() {
    List<DataType.Element> elements = new ArrayList<>();
    for (Expression key : table.partitionKey()) {
      try {
        elements.add(new DataType.Element(Optional.empty(), compiler().typeOf(withModulo(key))));
      } catch (EngineException e) {
        throw e.within("the keys of table " + table.name());
      }
    }
    return new TupleType(elements);
  }

  private ExpressionCompiler compiler() {
    Map<String, DataType> columns = new LinkedHashMap<>();
    table.columns().forEach(column -> columns.put(column.name(), column.type()));
    return ExpressionCompiler.of(columns);
  }

  private static Expression withModulo(Expression key) {
    if (!(key instanceof FunctionCall call)) {
      return key;
    }
    return new FunctionCall(
        call.name().equals("moduloLegacy") ? "modulo" : call.name(),
        call.parameters(),
        call.arguments().stream().map(VirtualColumns::withModulo).toList(),
        call.operator());
  }

  /** Names and types. */
  Map<String, DataType> types() {
    return types;
  }

  /** Whether a column has one value in all of a part. */
  boolean ofPart(String name) {
    return types.containsKey(name) && !OF_ROWS.contains(name);
  }

  /**
   * A part among those of its table.
   *
   * @param index how many come before it
   * @param startingRow how many rows those have
   */
  record Place(LoadedPart part, int index, long startingRow) {}

  /** The values in some granules of a column that is not {@link #ofPart}. */
  static Values offsets(String name, GranuleReader.Task task) {
    NumberBuffer numbers = NumberBuffer.forResults(NumberBuffer.INT64, task.rows());
    boolean ofGranule = name.equals(GRANULE_OFFSET);
    int at = 0;
    for (GranuleRange range : task.ranges()) {
      for (int granule = range.from(); granule < range.to(); granule++) {
        long first = task.part().granuleStart(granule);
        for (int row = 0, rows = task.part().rowsIn(granule); row < rows; row++) {
          numbers.longs[at++] = ofGranule ? granule : first + row;
        }
      }
    }
    return new Values.Longs(numbers, null);
  }

  /** The one value of a part, in a vector that the caller closes. */
  FieldVector value(String name, Place place, BufferAllocator allocator) throws IOException {
    if (name.equals(PARTITION_VALUE)) {
      return partitionValue(place.part(), allocator);
    }
    if (name.equals("_part_uuid")) {
      return uuid(place.part(), allocator);
    }
    Values one = values(name, place, allocator);
    FieldVector vector = ArrowMapping.field(name, types.get(name)).createVector(allocator);
    try {
      ResultVectors.write(one, types.get(name), vector, 1);
      return vector;
    } catch (RuntimeException | Error e) {
      vector.close();
      throw e;
    }
  }

  /** The one value of a part, in arrays of its own. */
  Values values(String name, Place place, BufferAllocator allocator) throws IOException {
    LoadedPart part = place.part();
    return switch (name) {
      case PART -> text(part.name());
      case PARTITION_ID -> text(PartName.parseAny(part.name()).partition());
      case "_part_index" -> number(place.index());
      case "_part_starting_offset" -> number(place.startingRow());
      case "_sample_factor" -> new Values.Doubles(new double[] {1}, false, null);
      case ROW_EXISTS -> existing();
      case "_disk_name" -> text(disks.apply(part));
      case "_table" -> text(table.name());
      case "_database" -> text(database);
      case BLOCK_NUMBER -> number(PartName.parseAny(part.name()).minBlock());
      case DATA_VERSION -> number(PartName.parseAny(part.name()).dataVersion());
      case PARTITION_VALUE, "_part_uuid" -> {
        try (FieldVector one = value(name, place, allocator)) {
          yield ScratchArrays.unlent(() -> ArrowValues.readNarrow(one, types.get(name), 1));
        }
      }
      default -> throw new AssertionError("virtual column " + name);
    };
  }

  private static Values number(long value) {
    return new Values.Longs(new long[] {value});
  }

  private static Values text(String value) {
    return ScratchArrays.unlent(() -> Values.Strings.constant(ByteText.bytes(value)).full(1));
  }

  private static FieldVector uuid(LoadedPart part, BufferAllocator allocator) throws IOException {
    Expression value =
        FunctionCall.of(
            "CAST",
            new Literal.StringLiteral(uuid(part).toString()),
            new Literal.StringLiteral(PlainType.UUID.text()));
    try (VectorSchemaRoot one = new VectorSchemaRoot(List.of(), List.of(), 1)) {
      return ExpressionCompiler.of(Map.of())
          .compile(value)
          .evaluate(one, ArrowMapping.field("_part_uuid", PlainType.UUID), allocator);
    }
  }

  private static UUID uuid(LoadedPart part) throws IOException {
    return part.files().containsKey(UuidFile.NAME)
        ? UuidFile.read(part.readAll(UuidFile.NAME, UuidFile.LIMIT_BYTES), UuidFile.NAME).uuid()
        : new UUID(0, 0);
  }

  private FieldVector partitionValue(LoadedPart part, BufferAllocator allocator)
      throws IOException {
    TupleType type = (TupleType) types.get(PARTITION_VALUE);
    FieldVector tuple = ArrowMapping.field(PARTITION_VALUE, type).createVector(allocator);
    List<DataType> elements = table.partitionKey().stream().map(compiler()::typeOf).toList();
    List<FieldVector> read = new ArrayList<>();
    boolean done = false;
    try {
      for (DataType element : elements) {
        read.add(ArrowMapping.field("value", element).createVector(allocator));
      }
      PartitionFile.read(
          part.readKept(PartitionFile.NAME, PartitionFile.LIMIT_BYTES),
          PartitionFile.NAME,
          elements,
          read);
      Vectors.reserve(tuple, 1);
      List<FieldVector> children = tuple.getChildrenFromFields();
      for (int i = 0; i < read.size(); i++) {
        DataType element = type.elements().get(i).type();
        try (VectorSchemaRoot one =
                new VectorSchemaRoot(List.of(read.get(i).getField()), List.of(read.get(i)), 1);
            FieldVector converted =
                ColumnExpression.conversion("value", elements.get(i), element)
                    .evaluate(one, ArrowMapping.field("value", element), allocator)) {
          Gather.append(converted, new int[1], 0, 1, children.get(i), 0);
        }
      }
      Vectors.finish(tuple, 1);
      done = true;
      return tuple;
    } finally {
      Vectors.close(read);
      if (!done) {
        tuple.close();
      }
    }
  }
}
