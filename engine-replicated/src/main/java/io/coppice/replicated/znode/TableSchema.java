package io.coppice.replicated.znode;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.ReplicaKeys;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings;
import io.coppice.replicated.znode.MetadataText.Line;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What the replicas of a table must agree on: the texts of the znodes {@code metadata} ({@link
 * MetadataText}) and {@code columns} ({@link ColumnsText}). Immutable. A text that cannot be read
 * is an EngineException of the method that needs it.
 */
public record TableSchema(String metadata, String columns) {
  /**
   * The texts of a table.
   *
   * @param create as the catalog keeps it: every column has its type, and the engine's first two
   *     arguments are path and replica
   * @param pinned at 4, spelled as 18.16.1 does. What the table has and that server has not, such
   *     as a TTL, is said all the same
   */
  public static TableSchema of(CreateTable create, TableSettings.Profile profile, int pinned) {
    boolean classic = pinned <= ZnodeText.CLASSIC_VERSION;
    return new TableSchema(
        new MetadataText(create, TableDefinition.ofStored(create, profile), classic).text(),
        ColumnsText.write(create.columns(), classic));
  }

  /**
   * The same, with the keys that have not changed spelled as they are stored: 18.16.1 compares them
   * as texts.
   */
  public TableSchema withKeysSpelledAs(TableSchema stored) {
    return new TableSchema(
        new MetadataText(metadata).textSpelledAs(new MetadataText(stored.metadata)), columns);
  }

  /** Whether granules are limited in bytes too; if not, every replica must write classic marks. */
  public boolean adaptive() {
    return new MetadataText(metadata).has(Line.GRANULARITY_BYTES);
  }

  /** Whether both mean the same, as far as both speak of it. */
  public boolean same(TableSchema other) {
    return equals(other)
        || (metadataDifferences(other, adaptive() && other.adaptive()).isEmpty()
            && columnDifferences(other).isEmpty());
  }

  /**
   * Compares by meaning, with this one as the local table.
   *
   * @throws EngineException METADATA_MISMATCH or INCOMPATIBLE_COLUMNS, with all differences of that
   *     kind
   */
  public void requireSame(TableSchema inZooKeeper) {
    refuse(ErrorCode.METADATA_MISMATCH, metadataDifferences(inZooKeeper, inZooKeeper.adaptive()));
    refuse(ErrorCode.INCOMPATIBLE_COLUMNS, columnDifferences(inZooKeeper));
  }

  /** The property by which this table would misread the parts of another, if any. */
  public Optional<String> layoutDifference(TableSchema source) {
    MetadataText local = new MetadataText(metadata);
    MetadataText stored = new MetadataText(source.metadata);
    List<Line> compared = new ArrayList<>();
    if (local.has(Line.PRIMARY_KEY)) {
      compared.add(Line.PRIMARY_KEY);
    }
    if (!local.has(Line.DATE_COLUMN) && !stored.has(Line.DATE_COLUMN)) {
      compared.add(Line.PARTITION_KEY);
    }
    if (!source.adaptive()) {
      compared.add(Line.INDEX_GRANULARITY);
    }
    if (local.collapses()) { // FINAL takes the rows of a merged part for collapsed
      compared.addAll(List.of(Line.SIGN_COLUMN, Line.MODE));
    }
    if (local.sortsByVersion()) {
      compared.add(Line.SORTING_KEY); // a longer key comes before the version
      compared.add(Line.MODE);
      if (local.has(Line.VERSION_COLUMN) && stored.has(Line.VERSION_COLUMN)) {
        compared.add(Line.VERSION_COLUMN);
      }
    }
    return compared.stream()
        .filter(line -> !local.same(line, stored))
        .findFirst()
        .or(() -> Optional.of(Line.SORTING_KEY).filter(line -> !source.isSortedBy(local.key(line))))
        .map(Line::label);
  }

  /** The type of a column; empty if there is no such column. */
  public Optional<DataType> type(String column) {
    return ColumnsText.read(columns).stream()
        .filter(one -> one.name().equals(column))
        .findFirst()
        .flatMap(Column::type);
  }

  /** A key may be shorter than this table's, or go on with columns that this table lacks. */
  private boolean isSortedBy(CreateTable.SortingKey key) {
    CreateTable.SortingKey own = new MetadataText(metadata).key(Line.SORTING_KEY);
    int common = Math.min(own.elements().size(), key.elements().size());
    return start(own, common).equals(start(key, common))
        && key.elements().stream()
            .skip(common)
            .allMatch(
                more ->
                    more.bare() instanceof Expression.Identifier column
                        && ColumnsText.read(columns).stream()
                            .map(Column::name)
                            .noneMatch(column.name()::equals));
  }

  private static String start(CreateTable.SortingKey key, int size) {
    return Spelling.COMPARED.key(
        key.elements().subList(0, size), key.descending().subList(0, size));
  }

  private static void refuse(ErrorCode code, List<String> differences) {
    if (!differences.isEmpty()) {
      throw EngineException.of(
          code,
          "the table in ZooKeeper differs in %s; define it as its other replicas do",
          String.join(", and in ", differences));
    }
  }

  private static String difference(String what, String stored, String local) {
    return "%s (stored in ZooKeeper: %s, local: %s)"
        .formatted(what, stored.isEmpty() ? "none" : stored, local.isEmpty() ? "none" : local);
  }

  /**
   * Whether a newer server's way was followed: with all parameters, comments and columns in order.
   */
  private boolean modern() {
    return new MetadataText(metadata).has(Line.MERGE_PARAMETERS_FORMAT_VERSION);
  }

  private List<String> metadataDifferences(TableSchema other, boolean withGranularityBytes) {
    MetadataText local = new MetadataText(metadata);
    MetadataText stored = new MetadataText(other.metadata);
    List<String> differences = new ArrayList<>();
    if (local.shared() != stored.shared()) {
      differences.add(
          difference(
              ReplicaKeys.SHARED_STORAGE.name(),
              stored.shared() ? "1" : "0",
              local.shared() ? "1" : "0"));
    }
    for (Line line : Line.values()) {
      boolean compared =
          switch (line) {
            case GRANULARITY_BYTES -> withGranularityBytes;
            case MERGE_PARAMETERS_FORMAT_VERSION -> false;
            case VERSION_COLUMN, IS_DELETED_COLUMN, COLUMNS_TO_SUM -> modern() && other.modern();
            default -> true;
          };
      if (compared && !local.same(line, stored)) {
        differences.add(difference(line.label(), stored.value(line), local.value(line)));
      }
    }
    return differences;
  }

  private List<String> columnDifferences(TableSchema other) {
    if (columns.equals(other.columns)) {
      return List.of();
    }
    boolean inOrder = modern() && other.modern();
    List<String> local = meanings(ColumnsText.read(columns), inOrder);
    List<String> stored = meanings(ColumnsText.read(other.columns), inOrder);
    if (local.equals(stored)) {
      return List.of();
    }
    return List.of(
        Set.copyOf(local).equals(Set.copyOf(stored))
            ? difference(
                "the order of columns", String.join(", ", stored), String.join(", ", local))
            : difference("columns", without(stored, local), without(local, stored)));
  }

  private static String without(List<String> all, List<String> others) {
    return all.stream().filter(one -> !others.contains(one)).collect(Collectors.joining(", "));
  }

  /** A text that is equal for columns that mean the same. Comments do not count. */
  public static String meaning(Column column) {
    return ColumnsText.meaning(column);
  }

  private static List<String> meanings(List<Column> list, boolean inOrder) {
    return (inOrder ? list : ColumnsText.byKind(list)).stream().map(ColumnsText::meaning).toList();
  }

  /**
   * The local table with all that a replicated ALTER can change taken from here: columns, sorting
   * key, sampling, TTL, indices, projections and constraints.
   */
  public CreateTable appliedTo(CreateTable local) {
    MetadataText stored = new MetadataText(metadata);
    CreateTable elements = stored.elements();
    Optional<Expression> primaryKey = local.primaryKey();
    Optional<CreateTable.SortingKey> orderBy = local.orderBy();
    if (stored.has(Line.SORTING_KEY) || primaryKey.isPresent()) {
      CreateTable.SortingKey sorting = stored.key(Line.SORTING_KEY);
      // Both keys must be spelled alike.
      List<String> spelled = sorting.elements().stream().map(Expression::text).toList();
      primaryKey =
          primaryKey
              .filter(
                  own ->
                      own.keyElements().stream().map(Expression::text).allMatch(spelled::contains))
              .or(() -> Optional.of(stored.key(Line.PRIMARY_KEY).expression()));
      orderBy = Optional.of(sorting);
    }
    // The old syntax has its sampling among the arguments of the engine.
    Optional<Expression> sampleBy =
        stored.has(Line.SAMPLING_EXPRESSION) && !stored.has(Line.DATE_COLUMN)
            ? Optional.of(Parser.expression(stored.value(Line.SAMPLING_EXPRESSION)))
            : Optional.empty();
    return new CreateTable(
        local.attach(),
        local.orReplace(),
        local.ifNotExists(),
        local.database(),
        local.table(),
        local.uuid(),
        columnsFor(local),
        elements.indexes(),
        elements.projections(),
        elements.constraints(),
        local.engine(),
        local.partitionBy(),
        primaryKey,
        orderBy,
        sampleBy,
        elements.ttl(),
        local.settings(),
        local.comment(),
        local.source());
  }

  /**
   * A table that is not replicated and writes such parts. 18.16 does not tell by which columns rows
   * are folded.
   *
   * @throws EngineException BAD_ARGUMENTS for kinds that cannot do without what is not told
   */
  public CreateTable definition() {
    return appliedTo(new MetadataText(metadata).skeleton());
  }

  /** A table of these columns with their comments, unless this text is of a form that has none. */
  public CreateTable commenting(CreateTable local) {
    if (!modern()) {
      return local;
    }
    Map<String, Column> stored = new HashMap<>();
    ColumnsText.read(columns).forEach(column -> stored.put(column.name(), column));
    return local.with(
        local.columns().stream()
            .map(
                own ->
                    new Column(
                        own.name(),
                        own.type(),
                        own.defaults(),
                        stored.getOrDefault(own.name(), own).comment(),
                        own.codecs(),
                        own.statistics(),
                        own.ttl(),
                        own.settings()))
            .toList());
  }

  /** A column that has not changed keeps its spelling, and its comment if the text has none. */
  private List<Column> columnsFor(CreateTable local) {
    Map<String, Column> known = new HashMap<>();
    local.columns().forEach(column -> known.put(ColumnsText.meaning(column), column));
    List<Column> result = new ArrayList<>();
    for (Column stored : ColumnsText.read(columns)) {
      Column own = known.getOrDefault(ColumnsText.meaning(stored), stored);
      result.add(
          stored.comment().isEmpty() || stored.comment().equals(own.comment()) ? own : stored);
    }
    return result;
  }
}
