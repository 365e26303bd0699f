package io.coppice.parts.table;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.NestedType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.TableSettings.Profile;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A MergeTree table as parts need to know it: columns, keys, skip indexes, settings. Made from a
 * CREATE TABLE with {@link #parse} or {@link #of}; Nested columns are taken apart as ClickHouse
 * does.
 *
 * <p>Immutable; any thread may use it.
 *
 * @param name of the table, for messages
 * @param columns all, in the order written, ALIAS and EPHEMERAL ones among them
 * @param sortingKey elements of ORDER BY; of a VersionedCollapsingMergeTree the version as well
 * @param descending per element of the sorting key
 * @param primaryKeySize how many elements of the sorting key the primary index holds
 * @param partitionKey elements of PARTITION BY, with moduloLegacy for modulo as ClickHouse has it
 * @param indexes skip indexes, implicit ones at the end; ALIAS columns in them are replaced by
 *     their expressions
 * @param projections names of projections
 * @param oldSyntax whether it was created as {@code MergeTree(date, key, granularity)}: parts have
 *     old names and fewer files
 * @param ttl rules by which rows, columns or parts expire, columns' first
 * @param constraints that rows must fulfil, or are assumed to
 * @param created the CREATE TABLE that it was made of, by which it may be judged; empty for a table
 *     that exists already
 * @param declaredProjections the texts of the projections; internal
 */
public record TableDefinition(
    String name,
    List<ColumnDefinition> columns,
    MergingKind kind,
    List<Expression> engineArguments,
    List<Expression> sortingKey,
    List<Boolean> descending,
    int primaryKeySize,
    List<Expression> partitionKey,
    List<CreateTable.Index> indexes,
    List<String> projections,
    boolean oldSyntax,
    List<TtlRule> ttl,
    List<CreateTable.Constraint> constraints,
    TableSettings settings,
    Optional<CreateTable> created,
    DeclaredProjections declaredProjections) {
  /** A table whose projections are known by their names only. */
  public TableDefinition(
      String name,
      List<ColumnDefinition> columns,
      MergingKind kind,
      List<Expression> engineArguments,
      List<Expression> sortingKey,
      List<Boolean> descending,
      int primaryKeySize,
      List<Expression> partitionKey,
      List<CreateTable.Index> indexes,
      List<String> projections,
      boolean oldSyntax,
      List<TtlRule> ttl,
      List<CreateTable.Constraint> constraints,
      TableSettings settings,
      Optional<CreateTable> created) {
    this(
        name,
        columns,
        kind,
        engineArguments,
        sortingKey,
        descending,
        primaryKeySize,
        partitionKey,
        indexes,
        projections,
        oldSyntax,
        ttl,
        constraints,
        settings,
        created,
        DeclaredProjections.NONE);
  }

  public TableDefinition {
    columns = ColumnList.of(name, columns);
    engineArguments = List.copyOf(engineArguments);
    sortingKey = List.copyOf(sortingKey);
    descending = List.copyOf(descending);
    partitionKey = List.copyOf(partitionKey);
    indexes = List.copyOf(indexes);
    projections = List.copyOf(projections);
    ttl = List.copyOf(ttl);
    constraints = List.copyOf(constraints);
    DefaultCircles.refuse(name, columns);
    if (columns.stream().noneMatch(ColumnDefinition::stored)) {
      throw EngineException.of(
          ErrorCode.EMPTY_LIST_OF_COLUMNS_PASSED,
          "table %s has no stored column; add a column that is not ALIAS or EPHEMERAL",
          name);
    }
  }

  /** The definition that a CREATE TABLE or ATTACH TABLE text gives, with a profile's defaults. */
  public static TableDefinition parse(String createTable, Profile profile) {
    return of(Parser.createTable(createTable), profile);
  }

  /** As {@link #of}, for a table that exists: a refused setting does not keep it from opening. */
  public static TableDefinition ofStored(CreateTable create, Profile profile) {
    return of(create.with(TableSettings.usable(create.settings(), profile)), profile);
  }

  /**
   * The definition that a CREATE TABLE gives, with a profile's defaults under its own settings.
   *
   * <p>Whether ClickHouse would create such a table is judged when parts are to be built of it.
   *
   * @throws EngineException for what no table can be, or NOT_IMPLEMENTED for what would change
   *     parts and is not supported
   */
  public static TableDefinition of(CreateTable create, Profile profile) {
    String table = create.table();
    Definition engine =
        create
            .engine()
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.UNKNOWN_STORAGE,
                        "table %s names no engine; add ENGINE = MergeTree",
                        table));
    MergingKind kind =
        MergingKind.ofEngine(engine.name())
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.UNKNOWN_STORAGE,
                        "table %s has engine %s, but only the MergeTree engines have parts; give the CREATE TABLE of a MergeTree table",
                        table,
                        engine.name()));
    List<Expression> arguments = new ArrayList<>(engine.arguments());
    if (engine.name().contains("Replicated") && arguments.size() >= 2) {
      arguments = new ArrayList<>(arguments.subList(2, arguments.size()));
    }
    Map<String, Literal> settingTexts = new LinkedHashMap<>(create.settings());
    boolean keyless = create.orderBy().isEmpty() && create.primaryKey().isEmpty();
    boolean oldSyntax = keyless && (profile == Profile.CLASSIC || OldSyntax.is(arguments));
    List<Expression> sorting;
    List<Boolean> descending;
    List<Expression> partition;
    int primarySize;
    if (oldSyntax) {
      OldSyntax old = OldSyntax.of(table, arguments);
      sorting = old.key();
      descending = Collections.nCopies(sorting.size(), false);
      partition = List.of(old.partition());
      primarySize = sorting.size();
      settingTexts.putIfAbsent(PartKeys.INDEX_GRANULARITY.name(), old.granularity());
      arguments = old.rest();
    } else {
      // 26.7 takes a table without a key for one whose rows have no order.
      CreateTable.SortingKey none =
          new CreateTable.SortingKey(Expression.FunctionCall.operator("tuple"), List.of());
      CreateTable.SortingKey key =
          keyless
              ? none
              : create
                  .orderBy()
                  .orElseGet(
                      () ->
                          new CreateTable.SortingKey(
                              create.primaryKey().orElseThrow(),
                              Collections.nCopies(
                                  create.primaryKey().orElseThrow().keyElements().size(), false)));
      sorting = key.elements();
      descending = key.descending();
      partition =
          create.partitionBy().map(Expression::keyElements).orElse(List.of()).stream()
              .map(TableDefinition::withLegacyModulo)
              .toList();
      primarySize = sorting.size();
      if (create.primaryKey().isPresent()) {
        primarySize = checkPrimary(table, create.primaryKey().get().keyElements(), sorting);
      }
    }
    if (kind == MergingKind.VERSIONED_COLLAPSING && arguments.size() == 2) {
      Expression version = arguments.get(1).bare();
      if (sorting.stream().noneMatch(element -> element.bare().equals(version))) {
        sorting = with(sorting, version);
        descending = with(descending, false);
      }
    }
    TableSettings settings = TableSettings.of(settingTexts, profile);
    List<ColumnDefinition> columns = new ArrayList<>();
    for (Column column : create.columns()) {
      addColumn(table, column, create, columns);
    }
    List<CreateTable.Index> indexes = storedIndexes(table, create.indexes(), columns);
    indexes.addAll(implicitIndexes(columns, indexes, settingTexts));
    return new TableDefinition(
        table,
        columns,
        kind,
        arguments,
        profile == Profile.CLASSIC
            ? sorting.stream().map(TableDefinition::withLegacyModulo).toList()
            : sorting,
        descending,
        primarySize,
        partition,
        indexes,
        create.projections().stream().map(CreateTable.Projection::name).toList(),
        oldSyntax,
        ttl(create),
        create.constraints(),
        settings,
        create.attach() ? Optional.empty() : Optional.of(create),
        DeclaredProjections.of(create.projections(), settingTexts));
  }

  private static List<CreateTable.Index> storedIndexes(
      String table, List<CreateTable.Index> declared, List<ColumnDefinition> columns) {
    List<CreateTable.Index> indexes = new ArrayList<>();
    if (!declared.isEmpty()) {
      DefaultCircles.refuse(table, columns);
      Map<String, ColumnDefinition> byName = new LinkedHashMap<>();
      columns.forEach(column -> byName.put(column.name(), column));
      declared.forEach(index -> indexes.add(AliasExpansion.stored(index, byName)));
    }
    return indexes;
  }

  private static <T> List<T> with(List<T> list, T last) {
    List<T> longer = new ArrayList<>(list);
    longer.add(last);
    return longer;
  }

  /**
   * Partition keys keep the remainder that the first versions computed, of the width and sign of
   * the divisor: ids of partitions that exist must not change. 18.16.1 knows no other remainder.
   */
  private static Expression withLegacyModulo(Expression expression) {
    if (expression instanceof Expression.Parenthesized p) {
      return withLegacyModulo(p.inner());
    }
    if (expression instanceof Expression.FunctionCall call) {
      List<Expression> arguments =
          call.arguments().stream().map(TableDefinition::withLegacyModulo).toList();
      boolean modulo = call.name().equals("modulo");
      return new Expression.FunctionCall(
          modulo ? "moduloLegacy" : call.name(),
          call.parameters(),
          arguments,
          call.operator() && !modulo);
    }
    return expression;
  }

  /** What a TTL rule does when its time has come. */
  public enum TtlKind {
    /** Values of a column become the default. */
    COLUMN,
    /** Rows are deleted. */
    ROWS,
    /** Rows that fulfil a condition are deleted. */
    ROWS_WHERE,
    /** Rows are folded by a prefix of the key. */
    GROUP_BY,
    /** The part is compressed anew. */
    RECOMPRESSION,
    /** The part moves to another disk. */
    MOVE
  }

  /**
   * A TTL rule.
   *
   * @param column of a rule of kind COLUMN; empty text for others
   * @param expression of a date or time
   * @param where which rows a rule of kind ROWS_WHERE is for
   * @param action what the table's TTL says; empty for a rule of kind COLUMN
   */
  public record TtlRule(
      TtlKind kind,
      String column,
      Expression expression,
      Optional<Expression> where,
      Optional<CreateTable.TtlAction> action,
      long waitSeconds) {
    /** A rule that applies as soon as its time has come. */
    public TtlRule(
        TtlKind kind,
        String column,
        Expression expression,
        Optional<Expression> where,
        Optional<CreateTable.TtlAction> action) {
      this(kind, column, expression, where, action, 0);
    }

    /** The same rule, which changes rows only some seconds after their time. */
    @Internal
    public TtlRule waiting(long seconds) {
      return new TtlRule(kind, column, expression, where, action, seconds);
    }
  }

  private static List<TtlRule> ttl(CreateTable create) {
    List<TtlRule> rules = new ArrayList<>();
    for (Column column : create.columns()) {
      column
          .ttl()
          .ifPresent(
              e ->
                  rules.add(
                      new TtlRule(
                          TtlKind.COLUMN, column.name(), e, Optional.empty(), Optional.empty())));
    }
    for (CreateTable.TtlElement element : create.ttl()) {
      CreateTable.TtlAction action = element.action();
      TtlKind kind;
      if (action instanceof CreateTable.TtlAction.Delete delete) {
        kind = delete.where().isPresent() ? TtlKind.ROWS_WHERE : TtlKind.ROWS;
      } else if (action instanceof CreateTable.TtlAction.GroupBy) {
        kind = TtlKind.GROUP_BY;
      } else if (action instanceof CreateTable.TtlAction.Recompress) {
        kind = TtlKind.RECOMPRESSION;
      } else {
        kind = TtlKind.MOVE;
      }
      Optional<Expression> where =
          action instanceof CreateTable.TtlAction.Delete delete ? delete.where() : Optional.empty();
      rules.add(new TtlRule(kind, "", element.expression(), where, Optional.of(action)));
    }
    return rules;
  }

  private static int checkPrimary(
      String table, List<Expression> primary, List<Expression> sorting) {
    boolean prefix = primary.size() <= sorting.size();
    for (int i = 0; prefix && i < primary.size(); i++) {
      prefix = primary.get(i).text().equals(sorting.get(i).text());
    }
    if (!prefix) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s: PRIMARY KEY (%s) must be a prefix of ORDER BY (%s)",
          table,
          texts(primary),
          texts(sorting));
    }
    return primary.size();
  }

  private static String texts(List<Expression> expressions) {
    return expressions.stream().map(Expression::text).collect(Collectors.joining(", "));
  }

  private static void addColumn(
      String table, Column column, CreateTable create, List<ColumnDefinition> to) {
    Optional<Expression> expression =
        column
            .defaults()
            .flatMap(Column.Default::expression)
            .map(value -> InnerAliases.expanded(value, create.columns()));
    DataType type =
        column
            .type()
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "table %s: column %s has no type; give it one",
                        table,
                        column.name()));
    Optional<String> codec =
        column.codecs().isEmpty()
            ? Optional.empty()
            : Optional.of(
                column.codecs().stream()
                    .map(Definition::text)
                    .collect(Collectors.joining(", ", "CODEC(", ")")));
    if (type instanceof NestedType nested) {
      for (Element element : nested.elements()) {
        to.add(
            new ColumnDefinition(
                column.name() + "." + element.name().orElseThrow(),
                new ArrayType(element.type()),
                codec,
                column.kind(),
                expression));
      }
      return;
    }
    to.add(new ColumnDefinition(column.name(), type, codec, column.kind(), expression));
  }

  private static List<CreateTable.Index> implicitIndexes(
      List<ColumnDefinition> columns,
      List<CreateTable.Index> explicit,
      Map<String, Literal> settings) {
    Set<String> wanted = new TreeSet<>();
    Map.of(
            "numeric",
            TableKeys.ADD_MINMAX_INDEX_FOR_NUMERIC_COLUMNS,
            "string",
            TableKeys.ADD_MINMAX_INDEX_FOR_STRING_COLUMNS,
            "temporal",
            TableKeys.ADD_MINMAX_INDEX_FOR_TEMPORAL_COLUMNS)
        .forEach(
            (group, key) -> {
              if (key.in(settings)) {
                wanted.add(group);
              }
            });
    List<CreateTable.Index> implicit = new ArrayList<>();
    for (ColumnDefinition column : columns) {
      boolean has =
          explicit.stream()
              .anyMatch(
                  i ->
                      i.type().name().equals("minmax")
                          && i.expression().keyElements().stream()
                              .limit(1)
                              .anyMatch(
                                  first ->
                                      first.bare() instanceof Expression.Identifier id
                                          && id.name().equals(column.name())));
      if (column.stored() && !has && wanted.contains(group(column.type()))) {
        implicit.add(
            new CreateTable.Index(
                implicitIndex(column.name()),
                Expression.Identifier.of(column.name()),
                new Definition("minmax", List.of()),
                1));
      }
    }
    return implicit;
  }

  /** The name of the minmax index that a setting of the table gives a column. */
  @Internal
  public static String implicitIndex(String column) {
    return "auto_minmax_index_" + column;
  }

  private static String group(DataType given) {
    DataType type = given.storage();
    if (type.isNumber()) {
      return "numeric";
    }
    if (type == PlainType.STRING) {
      return "string";
    }
    if (type.isDateOrInstant() || type.isTimeOrTime64()) {
      return "temporal";
    }
    return "";
  }

  /** The same table as one that exists already, whose CREATE TABLE is not judged any more. */
  public TableDefinition existing() {
    return with(settings, Optional.empty());
  }

  /** The column of that name. */
  public Optional<ColumnDefinition> column(String columnName) {
    return ColumnList.of(name, columns).named(columnName);
  }

  /** The columns that parts hold, in the order of the table. */
  public List<ColumnDefinition> storedColumns() {
    for (ColumnDefinition column : columns) {
      if (!column.stored()) {
        return columns.stream().filter(ColumnDefinition::stored).toList();
      }
    }
    return columns;
  }

  /** Elements of the primary key, a prefix of the sorting key. */
  public List<Expression> primaryKey() {
    return sortingKey.subList(0, primaryKeySize);
  }

  /** The same table with other settings. */
  public TableDefinition with(TableSettings other) {
    return with(other, created);
  }

  /** The same table with other rules of expiry. */
  @Internal
  public TableDefinition withTtl(List<TtlRule> rules) {
    return new TableDefinition(
        name,
        columns,
        kind,
        engineArguments,
        sortingKey,
        descending,
        primaryKeySize,
        partitionKey,
        indexes,
        projections,
        oldSyntax,
        rules,
        constraints,
        settings,
        created,
        declaredProjections);
  }

  /** The same table as if it had no partitions and no skip indexes. */
  public TableDefinition withPrimaryKeyOnly() {
    return new TableDefinition(
        name,
        columns,
        kind,
        engineArguments,
        sortingKey,
        descending,
        primaryKeySize,
        List.of(),
        List.of(),
        projections,
        oldSyntax,
        ttl,
        constraints,
        settings,
        created,
        declaredProjections);
  }

  /** The same table with more columns behind its own. */
  public TableDefinition with(List<ColumnDefinition> more) {
    List<ColumnDefinition> all = new ArrayList<>(columns);
    all.addAll(more);
    return with(all, settings, created);
  }

  /** The same table without some of its columns. */
  public TableDefinition without(Set<String> names) {
    return with(
        columns.stream().filter(c -> !names.contains(c.name())).toList(), settings, created);
  }

  /** The same table with other columns and skip indexes, as some of its parts have them. */
  public TableDefinition with(List<ColumnDefinition> others, List<CreateTable.Index> other) {
    return new TableDefinition(
        name,
        others,
        kind,
        engineArguments,
        sortingKey,
        descending,
        primaryKeySize,
        partitionKey,
        other,
        projections,
        oldSyntax,
        ttl,
        constraints,
        settings,
        Optional.empty(),
        declaredProjections);
  }

  private TableDefinition with(TableSettings other, Optional<CreateTable> from) {
    return with(columns, other, from);
  }

  private TableDefinition with(
      List<ColumnDefinition> those, TableSettings other, Optional<CreateTable> from) {
    return new TableDefinition(
        name,
        those,
        kind,
        engineArguments,
        sortingKey,
        descending,
        primaryKeySize,
        partitionKey,
        indexes,
        projections,
        oldSyntax,
        ttl,
        constraints,
        other,
        from,
        declaredProjections);
  }

  /** {@code MergeTree(date, [sample,] (key), granularity[, more])}. */
  private record OldSyntax(
      Expression partition, List<Expression> key, Literal granularity, List<Expression> rest) {

    /** Whether there is a granularity where that form has it. */
    static boolean is(List<Expression> arguments) {
      return granularityAt(arguments) >= 0;
    }

    private static int granularityAt(List<Expression> arguments) {
      for (int i = 2; i < Math.min(arguments.size(), 4); i++) {
        if (arguments.get(i) instanceof Literal.IntegerLiteral) {
          return i;
        }
      }
      return -1;
    }

    static OldSyntax of(String table, List<Expression> arguments) {
      int at = granularityAt(arguments);
      if (at < 0) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "table %s has neither ORDER BY nor the old form MergeTree(date, key,"
                + " granularity); add ORDER BY",
            table);
      }
      Expression month = Expression.FunctionCall.of("toYYYYMM", arguments.get(0));
      return new OldSyntax(
          month,
          arguments.get(at - 1).keyElements(),
          (Literal) arguments.get(at),
          arguments.subList(at + 1, arguments.size()));
    }
  }
}
