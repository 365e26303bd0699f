package io.coppice.replicated.znode;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.ReplicaKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.text.Quoted;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The znode {@code metadata}: lines {@code name: value} in the order of {@link Line}. Those up to
 * the partition key stand there even if empty; tables of the old syntax have no partition key and
 * no data format version.
 */
final class MetadataText {
  private static final String HEAD = "metadata format version: 1\n";

  /** Neither ClickHouse nor an earlier release can read this, so neither joins a shared table. */
  private static final String SHARED_HEAD = "metadata format version: coppice shared storage 1\n";

  /** The lines; those behind the sorting key are not known to 18.16.1. */
  enum Line {
    DATE_COLUMN,
    SAMPLING_EXPRESSION,
    INDEX_GRANULARITY,
    MODE,
    SIGN_COLUMN,
    PRIMARY_KEY,
    DATA_FORMAT_VERSION,
    PARTITION_KEY,
    SORTING_KEY,
    TTL,
    INDICES,
    PROJECTIONS,
    GRANULARITY_BYTES,
    CONSTRAINTS,
    MERGE_PARAMETERS_FORMAT_VERSION,
    VERSION_COLUMN,
    IS_DELETED_COLUMN,
    COLUMNS_TO_SUM;

    private final String label = name().toLowerCase(Locale.ROOT).replace('_', ' ');

    String label() {
      return this == IS_DELETED_COLUMN ? "is_deleted column" : label;
    }
  }

  private final Map<Line, String> lines = new EnumMap<>(Line.class);
  private final boolean shared;

  /** Reads a text, without the lines that are not known. */
  MetadataText(String text) {
    shared = text.startsWith(SHARED_HEAD);
    ZnodeText in = new ZnodeText(text, "metadata in ZooKeeper").expect(shared ? SHARED_HEAD : HEAD);
    while (!in.atEnd()) {
      String found = in.line();
      for (Line line : Line.values()) {
        if (found.startsWith(line.label() + ": ")) {
          lines.put(line, found.substring(line.label().length() + 2));
        }
      }
    }
  }

  MetadataText(CreateTable create, TableDefinition table, boolean classic) {
    shared = ReplicaKeys.SHARED_STORAGE.in(create.settings());
    Spelling spelling = classic ? Spelling.CLASSIC : Spelling.WRITTEN;
    if (table.oldSyntax()) {
      // path, replica, date, [sampling,] key, granularity, those of the kind
      List<Expression> arguments = create.engine().orElseThrow().arguments();
      int key = arguments.size() - table.engineArguments().size() - 2;
      lines.put(Line.DATE_COLUMN, name(arguments.get(2)));
      lines.put(Line.SAMPLING_EXPRESSION, key == 4 ? spelling.text(arguments.get(3)) : "");
      lines.put(Line.PRIMARY_KEY, spelling.key(arguments.get(key).keyElements(), List.of()));
    } else {
      Optional<String> primary =
          create.primaryKey().map(key -> spelling.key(key.keyElements(), List.of()));
      String sorting =
          create
              .orderBy()
              .map(key -> spelling.key(key.elements(), key.descending()))
              .orElse(primary.orElse(""));
      lines.put(Line.DATE_COLUMN, "");
      lines.put(Line.SAMPLING_EXPRESSION, create.sampleBy().map(spelling::text).orElse(""));
      lines.put(Line.PRIMARY_KEY, primary.orElse(sorting));
      lines.put(Line.DATA_FORMAT_VERSION, "1");
      lines.put(
          Line.PARTITION_KEY,
          create.partitionBy().map(key -> spelling.key(key.keyElements(), List.of())).orElse(""));
      putIfAny(Line.SORTING_KEY, primary.isPresent() ? sorting : "");
    }
    lines.put(Line.INDEX_GRANULARITY, Long.toString(table.settings().indexGranularity()));
    if (table.settings().adaptive()) {
      lines.put(Line.GRANULARITY_BYTES, Long.toString(table.settings().indexGranularityBytes()));
    }
    putIfAny(Line.TTL, spelling.ttl(create));
    putIfAny(Line.INDICES, spelling.indices(create));
    putIfAny(Line.PROJECTIONS, Spelling.projections(create));
    putIfAny(Line.CONSTRAINTS, spelling.constraints(create));
    putKind(table, classic);
  }

  private static String mode(MergingKind kind) {
    return switch (kind) {
      case PLAIN -> "0";
      case COLLAPSING -> "1";
      case SUMMING -> "2";
      case AGGREGATING -> "3";
      case REPLACING -> "5";
      case GRAPHITE -> "6";
      case VERSIONED_COLLAPSING -> "7";
      case COALESCING -> "8";
    };
  }

  private static List<Line> parameters(MergingKind kind) {
    return switch (kind) {
      case PLAIN, AGGREGATING, GRAPHITE -> List.of();
      case COLLAPSING, VERSIONED_COLLAPSING -> List.of(Line.SIGN_COLUMN, Line.VERSION_COLUMN);
      case REPLACING -> List.of(Line.VERSION_COLUMN, Line.IS_DELETED_COLUMN);
      case SUMMING, COALESCING -> List.of(Line.COLUMNS_TO_SUM);
    };
  }

  /** A plain table with all of this text that no ALTER changes. */
  CreateTable skeleton() {
    MergingKind kind =
        Stream.of(MergingKind.values())
            .filter(known -> mode(known).equals(value(Line.MODE)))
            .filter(
                known ->
                    known != MergingKind.GRAPHITE
                        && (known != MergingKind.VERSIONED_COLLAPSING || has(Line.VERSION_COLUMN)))
            .findFirst()
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "the table's definition cannot be rebuilt from its metadata in ZooKeeper, which"
                            + " lacks the engine's parameters for the merging mode %s; for a bulk load, give"
                            + " the table's CREATE TABLE statement",
                        value(Line.MODE)));
    String arguments =
        parameters(kind).stream()
            .filter(this::has)
            .map(
                line ->
                    Stream.of(value(line).split(","))
                        .map(name -> Expression.Identifier.of(name).text())
                        .collect(Collectors.joining(", ", "(", ")")))
            .collect(Collectors.joining(", "));
    return Parser.createTable(
        "CREATE TABLE t (c Int8) ENGINE = %s(%s)%s ORDER BY %s SETTINGS index_granularity = %s, index_granularity_bytes = %s"
            .formatted(
                kind.engine(),
                arguments,
                has(Line.PARTITION_KEY) ? " PARTITION BY " + keyText(Line.PARTITION_KEY) : "",
                keyText(Line.PRIMARY_KEY),
                value(Line.INDEX_GRANULARITY),
                has(Line.GRANULARITY_BYTES) ? value(Line.GRANULARITY_BYTES) : "0"));
  }

  private String keyText(Line line) {
    String list = value(line);
    return list.isEmpty() ? "tuple()" : items(list).size() == 1 ? list : "(" + list + ")";
  }

  private void putKind(TableDefinition table, boolean classic) {
    lines.put(Line.MODE, mode(table.kind()));
    List<Line> parameters = parameters(table.kind());
    lines.put(Line.SIGN_COLUMN, "");
    // Of Graphite, version 2 has a hash of a server's configuration; without it none is compared.
    boolean all = !classic && table.kind() != MergingKind.GRAPHITE;
    putIfAny(Line.MERGE_PARAMETERS_FORMAT_VERSION, all ? "2" : "");
    for (int i = 0; i < Math.min(parameters.size(), table.engineArguments().size()); i++) {
      if (all || parameters.get(i) == Line.SIGN_COLUMN) {
        putIfAny(
            parameters.get(i),
            table.engineArguments().get(i).keyElements().stream()
                .map(MetadataText::name)
                .collect(Collectors.joining(",")));
      }
    }
  }

  private static String name(Expression column) {
    return column.bare() instanceof Expression.Identifier named ? named.name() : column.text();
  }

  private void putIfAny(Line line, String value) {
    if (!value.isEmpty()) {
      lines.put(line, value);
    }
  }

  String text() {
    StringBuilder out = new StringBuilder(shared ? SHARED_HEAD : HEAD);
    lines.forEach((line, value) -> out.append(line.label() + ": " + value + "\n"));
    return out.toString();
  }

  /** The text, with the other's spelling of each line in which both say the same. */
  String textSpelledAs(MetadataText other) {
    MetadataText spelled = new MetadataText(text());
    spelled.lines.replaceAll(
        (line, value) -> other.has(line) && same(line, other) ? other.value(line) : value);
    return spelled.text();
  }

  /** Whether the table's replicas share their parts. */
  boolean shared() {
    return shared;
  }

  boolean has(Line line) {
    return !lines.getOrDefault(line, "").isEmpty();
  }

  /** The value of a line, or empty. Without its own line, the sorting key is the primary key. */
  String value(Line line) {
    return lines.getOrDefault(line == Line.SORTING_KEY && !has(line) ? Line.PRIMARY_KEY : line, "");
  }

  /** Whether both say the same in a line, however they spell it. */
  boolean same(Line line, MetadataText other) {
    return value(line).equals(other.value(line)) || meaning(line).equals(other.meaning(line));
  }

  /** Whether the engine is CollapsingMergeTree. */
  boolean collapses() {
    return value(Line.MODE).equals(mode(MergingKind.COLLAPSING));
  }

  /** Whether VersionedCollapsingMergeTree may sort by a version that the key does not name. */
  boolean sortsByVersion() {
    return value(Line.MODE).equals(mode(MergingKind.VERSIONED_COLLAPSING))
        && key(Line.SORTING_KEY).elements().stream()
            .map(MetadataText::name)
            .noneMatch(value(Line.VERSION_COLUMN)::equals);
  }

  private String meaning(Line line) {
    return switch (line) {
      case SAMPLING_EXPRESSION, PRIMARY_KEY, PARTITION_KEY ->
          Spelling.COMPARED.key(key(line).elements(), List.of());
      case SORTING_KEY -> Spelling.COMPARED.key(key(line).elements(), key(line).descending());
      case TTL -> Spelling.COMPARED.ttl(elements());
      case INDICES -> Spelling.COMPARED.indices(elements());
      case PROJECTIONS -> Spelling.projections(elements());
      case CONSTRAINTS -> Spelling.COMPARED.constraints(elements());
      default -> value(line);
    };
  }

  /** A line that is a list of expressions. */
  CreateTable.SortingKey key(Line line) {
    String key = keyText(line);
    return Parser.createTable("CREATE TABLE t (c Int8) ENGINE = MergeTree ORDER BY " + key)
        .orderBy()
        .orElseThrow();
  }

  /** A table that has the indices, projections, constraints and TTL of this text. */
  CreateTable elements() {
    StringBuilder sql = new StringBuilder("CREATE TABLE t (c Int8");
    items(value(Line.INDICES)).forEach(item -> sql.append(", INDEX ").append(item));
    boolean inKey = false; // the key of a projection index has commas of its own
    for (String item : items(value(Line.PROJECTIONS))) {
      sql.append(inKey ? "," : ", PROJECTION ").append(item);
      inKey = (inKey || item.matches("(?s) *(`[^`]*`|\\w+) INDEX .*")) && !item.contains(" TYPE ");
    }
    items(value(Line.CONSTRAINTS)).forEach(item -> sql.append(", CONSTRAINT ").append(item));
    return Parser.createTable(
        sql + ") ENGINE = MergeTree ORDER BY c" + (has(Line.TTL) ? " TTL " + value(Line.TTL) : ""));
  }

  /** Cuts at the commas outside of brackets and quotes. */
  private static List<String> items(String list) {
    List<String> items = new ArrayList<>();
    int depth = 0;
    int from = 0;
    int at = 0;
    while (at < list.length()) {
      char c = list.charAt(at);
      depth += c == '(' || c == '[' ? 1 : c == ')' || c == ']' ? -1 : 0;
      if (c == ',' && depth == 0) {
        items.add(list.substring(from, at));
        from = at + 1;
      }
      at = c == '\'' || c == '`' ? Math.max(at + 1, Quoted.end(list, at)) : at + 1;
    }
    if (!list.isEmpty()) {
      items.add(list.substring(from));
    }
    return items;
  }
}
