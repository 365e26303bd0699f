package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.base.hash.SipHash;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.LowCardinalityType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.format.SourcePartsFile;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VarCharVector;

/**
 * The patch parts of a lightweight UPDATE: new values of some columns, for rows that are named by
 * part and place, and by the block that they came in and their place there. They are written as the
 * parts of a table of their own, whose partitions are {@code patch-HASH-PARTITION}: the hash is
 * that of the names of all columns.
 *
 * <p>Golden files: {@code k_lw_update*} of 26.7. Immutable.
 *
 * @param table the definition that the parts are written by
 * @param version of the data that the update makes
 */
public record PatchParts(TableDefinition table, long version) {
  /** The column with the name of a row's part. */
  @Internal public static final String PART = "_part";

  private static final String PART_OFFSET = "_part_offset";
  private static final String DATA_VERSION = "_part_data_version";

  /** The columns by which a row is found; rows that update others come with them. */
  public static final List<String> PLACE =
      List.of(PART, PART_OFFSET, VirtualColumns.BLOCK_NUMBER, VirtualColumns.BLOCK_OFFSET);

  /** Whether patches have a column of their own with this name. */
  @Internal
  public static boolean reserves(String column) {
    return PLACE.contains(column) || column.equals(DATA_VERSION);
  }

  /**
   * Those of an update.
   *
   * @param updated columns of the table, in its order, or {@link VirtualColumns#ROW_EXISTS}
   */
  public static PatchParts of(TableDefinition table, List<ColumnDefinition> updated, long version) {
    return new PatchParts(definition(table, updated, version, MergingKind.PLAIN), version);
  }

  /**
   * The definition by which patch parts of one partition are merged with each other: of each row
   * the newest update remains.
   *
   * @param held names of the columns that they hold
   */
  public static TableDefinition merged(TableDefinition table, Set<String> held) {
    List<ColumnDefinition> updated = new ArrayList<>();
    table.storedColumns().stream().filter(c -> held.contains(c.name())).forEach(updated::add);
    if (held.contains(VirtualColumns.ROW_EXISTS)) {
      updated.add(VirtualColumns.stored(VirtualColumns.ROW_EXISTS));
    }
    return definition(table, updated, 0, MergingKind.REPLACING);
  }

  private static TableDefinition definition(
      TableDefinition table, List<ColumnDefinition> updated, long version, MergingKind kind) {
    List<ColumnDefinition> columns = new ArrayList<>();
    for (ColumnDefinition column : updated) {
      if (!column.name().equals(VirtualColumns.ROW_EXISTS)) {
        columns.add(ColumnDefinition.of(column.name(), column.type())); // whatever its codec is
      }
    }
    columns.add(ColumnDefinition.of(PART, new LowCardinalityType(PlainType.STRING)));
    columns.add(
        plain(
            PART_OFFSET,
            PlainType.UINT64,
            VirtualColumns.stored(VirtualColumns.BLOCK_OFFSET).codec(),
            Optional.empty()));
    columns.add(
        plain(
            DATA_VERSION,
            PlainType.UINT64,
            Optional.empty(),
            Optional.of(Literal.IntegerLiteral.of(version))));
    updated.stream().filter(c -> c.name().equals(VirtualColumns.ROW_EXISTS)).forEach(columns::add);
    columns.add(VirtualColumns.stored(VirtualColumns.BLOCK_NUMBER));
    columns.add(VirtualColumns.stored(VirtualColumns.BLOCK_OFFSET));
    return new TableDefinition(
        table.name(),
        columns,
        kind,
        kind == MergingKind.PLAIN ? List.of() : List.of(Identifier.of(DATA_VERSION)),
        List.of(Identifier.of(PART), Identifier.of(PART_OFFSET)),
        List.of(false, false),
        2,
        List.of(partition(columns)),
        List.of(index(VirtualColumns.BLOCK_NUMBER), index(VirtualColumns.BLOCK_OFFSET)),
        List.of(),
        false,
        List.of(),
        List.of(),
        table.settings(),
        Optional.empty());
  }

  private static ColumnDefinition plain(
      String name, DataType type, Optional<String> codec, Optional<Expression> expression) {
    return new ColumnDefinition(name, type, codec, DefaultKind.DEFAULT, expression);
  }

  private static CreateTable.Index index(String column) {
    return new CreateTable.Index(
        "auto_minmax_index_" + column,
        Identifier.of(column),
        new Definition("minmax", List.of()),
        1);
  }

  /** Ids of partitions have no underscore: what comes before the first is that of a part. */
  private static Expression partition(List<ColumnDefinition> columns) {
    Set<String> names = new TreeSet<>();
    columns.forEach(column -> names.add(column.name()));
    String hash =
        SipHash.hash128(String.join("", names).getBytes(StandardCharsets.UTF_8)).memoryHex();
    Expression part =
        FunctionCall.of("CAST", Identifier.of(PART), new Literal.StringLiteral("String"));
    return FunctionCall.of(
        "concat",
        new Literal.StringLiteral("patch-" + hash + "-"),
        FunctionCall.of(
            "substringIndex", part, new Literal.StringLiteral("_"), Literal.IntegerLiteral.of(1)));
  }

  /**
   * Which parts the rows of a block update, those of other partitions too: the content of {@link
   * SourcePartsFile}.
   */
  byte[] sources(List<FieldVector> block, int rows) {
    VarCharVector parts =
        (VarCharVector)
            block.stream().filter(v -> v.getName().equals(PART)).findFirst().orElseThrow();
    Set<String> names = new TreeSet<>();
    byte[] last = {};
    for (int row = 0; row < rows; row++) {
      byte[] name = parts.get(row);
      if (!Arrays.equals(name, last)) {
        names.add(new String(name, StandardCharsets.UTF_8));
        last = name;
      }
    }
    return new SourcePartsFile(
            names.stream().map(n -> new SourcePartsFile.Source(n, version, version)).toList())
        .write();
  }
}
