package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Replication;
import io.coppice.engine.alter.CodecTexts;
import io.coppice.engine.table.UniqueKey;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.PartKeys;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.NestedType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.table.InnerAliases;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableSettings.Profile;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Completes a CREATE TABLE with the defaults that ClickHouse writes into the table's file.
 * Stateless.
 */
public final class NewDefinitions {

  private NewDefinitions() {}

  /**
   * The complete statement.
   *
   * @param like finds the definition of the table that AS names
   */
  public static CreateTable complete(
      CreateTable create, Function<TableName, CreateTable> like, Profile profile) {
    CreateTable whole = create;
    if (create.source().orElse(null) instanceof CreateTable.Source.Like source) {
      whole = like(create, like.apply(source.table()));
    } else if (create.source().isPresent()) {
      throw EngineException.of(
          ErrorCode.LOGICAL_ERROR,
          "table %s: CREATE TABLE … AS SELECT cannot run through this Java method, which"
              + " does not execute queries; run it with Session.execute",
          create.table());
    }
    if (whole.engine().isEmpty()) {
      if (whole.orderBy().isEmpty() && whole.primaryKey().isEmpty()) {
        whole =
            whole.with(new CreateTable.SortingKey(Expression.FunctionCall.of("tuple"), List.of()));
      }
      whole = whole.with(new Definition("MergeTree", List.of()));
    }
    whole = whole.with(columns(whole));
    Map<String, Literal> settings = new LinkedHashMap<>(whole.settings());
    boolean oldSyntax = whole.orderBy().isEmpty() && whole.primaryKey().isEmpty();
    if (!oldSyntax && profile == Profile.MODERN) {
      settings.putIfAbsent(
          PartKeys.INDEX_GRANULARITY.name(),
          Literal.IntegerLiteral.of(PartKeys.INDEX_GRANULARITY.defaultValue()));
    }
    if (!create.attach()
        && Replication.of(whole)
        && PartKeys.INDEX_GRANULARITY_BYTES.in(settings) == 0) {
      // Only this spelling gives a stored table the classic profile.
      settings.put(PartKeys.INDEX_GRANULARITY_BYTES.name(), Literal.IntegerLiteral.of(0));
    }
    return whole.with(settings);
  }

  /** A temporary copy that has its columns, with the keys that its engine needs. */
  public static CreateTable withKeysOf(Supplier<CreateTable> other, CreateTable create) {
    return create.engine().isPresent() && needsKeys(create)
        ? like(create, other.get())
        : create.from(Optional.empty());
  }

  /** A copy with what it takes from the table behind its AS. */
  public static CreateTable like(CreateTable create, CreateTable other) {
    boolean ownEngine = create.engine().isPresent();
    boolean ownKey = create.orderBy().isPresent() || create.primaryKey().isPresent();
    boolean takesKeys = !ownEngine || (!ownKey && needsKeys(create));
    CreateTable keys = takesKeys ? other : create;
    if (ownEngine && takesKeys && other.engine().filter(NewDefinitions::hasOldSyntax).isPresent()) {
      throw lacksOrder(create, "the other table has its keys in the arguments of its engine");
    }
    if (ownEngine
        && takesKeys
        && !clones(create)
        && other.orderBy().isEmpty()
        && other.primaryKey().isEmpty()) {
      throw lacksOrder(create, "the other table has no key, and all rows would be combined");
    }
    // With its own engine or primary key the copy has a key that nobody has called unique.
    boolean unique =
        !ownEngine
            && UniqueKey.holds(other)
            && (create.primaryKey().isEmpty()
                || create
                    .primaryKey()
                    .map(Expression::keyElements)
                    .equals(other.primaryKey().map(Expression::keyElements)));
    if (unique) {
      UniqueKey.checkTtl(other, create.ttl());
    }
    CreateTable sorted = ownKey && !unique ? create : keys;
    Map<String, Literal> settings = new LinkedHashMap<>(ownEngine ? Map.of() : other.settings());
    if (ownEngine || other.orderBy().isPresent() || other.primaryKey().isPresent()) {
      settings.putAll(create.settings());
    }
    List<CreateTable.Constraint> copied =
        other.constraints().stream().filter(one -> unique || !UniqueKey.isMark(one)).toList();
    return new CreateTable(
        create.attach(),
        create.orReplace(),
        create.ifNotExists(),
        create.database(),
        create.table(),
        create.uuid(),
        create.columns().isEmpty() ? other.columns() : create.columns(),
        create.columns().isEmpty() ? other.indexes() : create.indexes(),
        create.columns().isEmpty() ? other.projections() : create.projections(),
        create.columns().isEmpty() ? copied : create.constraints(),
        ownEngine ? create.engine() : other.engine(),
        create.partitionBy().or(keys::partitionBy),
        sorted.primaryKey(),
        create
            .orderBy()
            .or(() -> create.primaryKey().map(key -> sortingKey(key, create, other)))
            .or(keys::orderBy),
        create.sampleBy().or(keys::sampleBy),
        ownEngine || !create.ttl().isEmpty() ? create.ttl() : other.ttl(),
        settings,
        create.comment().or(other::comment),
        Optional.empty());
  }

  /** A PRIMARY KEY without ORDER BY keeps the other table's sorting key if it is a prefix of it. */
  private static CreateTable.SortingKey sortingKey(
      Expression primary, CreateTable create, CreateTable other) {
    List<Expression> prefix = primary.keyElements().stream().map(Expression::bare).toList();
    CreateTable.SortingKey sorting =
        other
            .orderBy()
            .filter(any -> create.engine().isEmpty() || needsKeys(create))
            .filter(
                key ->
                    Collections.indexOfSubList(
                            key.elements().stream().map(Expression::bare).toList(), prefix)
                        == 0)
            .orElseGet(
                () ->
                    new CreateTable.SortingKey(primary, Collections.nCopies(prefix.size(), false)));
    if (create.engine().isPresent()
        && !clones(create)
        && sorting.elements().size() > prefix.size()) {
      throw lacksOrder(
          create,
          "without one, earlier releases would combine rows by its PRIMARY KEY, and"
              + " ClickHouse by the longer sorting key of the other table");
    }
    return sorting;
  }

  /** Whether a new table has an engine that drops rows by their key, and names no key. */
  public static boolean dropsRowsWithoutKey(CreateTable create) {
    return create
            .engine()
            .flatMap(engine -> MergingKind.ofEngine(engine.name()))
            .filter(
                List.of(
                        MergingKind.REPLACING,
                        MergingKind.COLLAPSING,
                        MergingKind.VERSIONED_COLLAPSING)
                    ::contains)
            .isPresent()
        && create.orderBy().isEmpty()
        && create.primaryKey().isEmpty()
        && create.source().filter(CreateTable.Source.Like.class::isInstance).isEmpty()
        && needsKeys(create);
  }

  private static EngineException lacksOrder(CreateTable create, String why) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS, "table %s needs an ORDER BY, because %s", create.table(), why);
  }

  private static boolean clones(CreateTable create) {
    return create.source().orElse(null) instanceof CreateTable.Source.Like like && like.withRows();
  }

  private static boolean hasOldSyntax(Definition engine) {
    return MergingKind.ofEngine(engine.name()).isPresent()
        && engine.arguments().stream().anyMatch(Literal.IntegerLiteral.class::isInstance);
  }

  /**
   * Whether a copy that names an engine and no key needs the keys of the other table. Without them,
   * an engine that combines rows would keep only one, and the parts of a clone would not fit. Any
   * other copy has no key, as in all releases.
   */
  private static boolean needsKeys(CreateTable create) {
    Definition engine = create.engine().orElseThrow();
    return !hasOldSyntax(engine)
        && MergingKind.ofEngine(engine.name())
            .filter(kind -> clones(create) || kind != MergingKind.PLAIN)
            .isPresent();
  }

  /** The columns with their types, a Nested as the arrays that it is stored as. */
  static List<Column> columns(CreateTable create) {
    Map<String, DataType> schema = types(create);
    List<Column> columns = new ArrayList<>();
    for (Column column : create.columns()) {
      if (column.type().orElse(null) instanceof NestedType nested) {
        for (Element element : nested.elements()) {
          columns.add(
              new Column(
                  column.name() + "." + element.name().orElseThrow(),
                  Optional.of(new ArrayType(element.type())),
                  column.defaults(),
                  column.comment(),
                  column.codecs(),
                  column.statistics(),
                  column.ttl(),
                  column.settings()));
        }
      } else if (column.type().isEmpty()) {
        columns.add(column.with(schema.get(column.name())));
      } else {
        columns.add(column);
      }
    }
    return create.attach() ? columns : columns.stream().map(CodecTexts::complete).toList();
  }

  /** The types of all columns; those that name none have that of their expression. */
  private static Map<String, DataType> types(CreateTable create) {
    Map<String, DataType> types = new LinkedHashMap<>();
    Map<String, Expression> open = new LinkedHashMap<>();
    for (Column column : create.columns()) {
      if (column.type().isPresent()) {
        types.put(column.name(), column.type().get());
      } else {
        open.put(
            column.name(),
            InnerAliases.expanded(expression(column, create.table()), create.columns()));
      }
    }
    while (!open.isEmpty()) {
      // One that needs no other of these; where they go round in a circle, the first is refused.
      String next =
          open.keySet().stream()
              .filter(name -> Collections.disjoint(names(open.get(name)), open.keySet()))
              .findFirst()
              .orElseGet(() -> open.keySet().iterator().next());
      types.put(next, ExpressionCompiler.of(types).typeOf(open.remove(next)));
    }
    return types;
  }

  private static Set<String> names(Expression expression) {
    Set<String> names = new HashSet<>();
    expression.collectNames(names);
    return names;
  }

  private static Expression expression(Column column, String table) {
    return column
        .defaults()
        .flatMap(Column.Default::expression)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.SYNTAX_ERROR,
                    "column %s of table %s has neither a type nor an expression that determines it;"
                        + " give it a type",
                    column.name(),
                    table));
  }
}
