package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.AddedChecks;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.view.NewDefinitions;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Binds CREATE TABLE and CREATE VIEW. Used once. */
final class CreateBinder {
  private final Binding binding;
  private final CreateTable create;
  private final boolean temporary;

  /** In small letters. */
  private final Set<String> keyColumns = new HashSet<>();

  CreateBinder(Binding binding, CreateTable create, boolean temporary) {
    this.binding = binding;
    this.create = create;
    this.temporary = temporary;
    Set<String> names = new HashSet<>();
    Stream.of(
            create.primaryKey().stream(),
            create.partitionBy().stream(),
            create.sampleBy().stream(),
            create.orderBy().stream().map(CreateTable.SortingKey::expression),
            create.ttl().stream().map(CreateTable.TtlElement::expression),
            create.columns().stream().flatMap(column -> column.ttl().stream()),
            create.engine().stream().flatMap(engine -> engine.arguments().stream()))
        .flatMap(expressions -> expressions)
        .forEach(key -> key.collectNames(names));
    names.forEach(name -> keyColumns.add(name.toLowerCase(Locale.ROOT)));
  }

  private boolean isKey(String column) {
    return keyColumns.contains(column.toLowerCase(Locale.ROOT));
  }

  CreateTable bind() {
    CreateTable bound = translated();
    MergedChecks.checkCreate(
        bound.source().orElse(null) instanceof CreateTable.Source.Like like
                && binding.context().find(like.table()).isPresent()
                && (bound.engineName().endsWith("MergeTree") || !bound.ttl().isEmpty())
            ? NewDefinitions.like(bound, TargetTable.of(binding.context(), like.table()).create())
            : bound);
    if (bound.source().orElse(null) instanceof CreateTable.Source.Like like
        && like.withRows()
        && !bound.constraints().isEmpty()) {
      List<Expression> passed = TargetTable.of(binding.context(), like.table()).checks();
      if (!AddedChecks.havePassed(bound, passed)) {
        Refusals.unlessForced(
            binding.context(), Refusals.unsupported("CLONE AS of rows that may violate a CHECK"));
      }
    }
    return bound;
  }

  private CreateTable translated() {
    if (create.attach()) {
      throw Refusals.unsupported("ATTACH with a definition");
    }
    requireDistinct(create.columns().stream().map(Column::name).toList());
    Map<String, DataType> types = new LinkedHashMap<>();
    create
        .columns()
        .forEach(
            column ->
                ColumnBinder.type(column, isKey(column.name()))
                    .ifPresent(type -> types.put(column.name(), type)));
    Supplier<Optional<CreateTable.Source>> bound =
        () -> create.source().map(given -> source(given, types));
    // The reader of a view chooses the zone. A materialized view keeps its creator's.
    Optional<CreateTable.Source> source =
        create.view().filter(view -> !view.materialized()).isPresent()
            ? binding.calls.inAnyZone(bound)
            : bound.get();
    ColumnBinder binder = new ColumnBinder(binding, create.name(), types);
    List<Column> columns =
        create.columns().stream()
            .map(column -> binder.column(column, Optional.ofNullable(types.get(column.name()))))
            .toList();
    List<CreateTable.Constraint> constraints =
        new ArrayList<>(create.constraints().stream().map(binder::constraint).toList());
    List<CreateTable.Constraint> lengths =
        create.columns().stream().flatMap(column -> ColumnBinder.length(column).stream()).toList();
    if (!lengths.isEmpty() && create.view().filter(view -> !view.hasInnerTable()).isPresent()) {
      throw Refusals.unsupported("VARCHAR(n) in the columns of a view without a table of its own");
    }
    constraints.addAll(lengths);
    if (create.view().isEmpty()) {
      create.columns().forEach(one -> ColumnBinder.ofArray(one).ifPresent(constraints::add));
    }
    if (temporary
        && columns.isEmpty()
        && source.orElse(null) instanceof CreateTable.Source.Like like
        && (binding.context().isOfSession(like.table())
            || binding.context().find(like.table()).isPresent())) {
      TargetTable.of(binding.context(), like.table()).create().constraints().stream()
          .filter(one -> !one.assume())
          .forEach(constraints::add);
    }
    boolean unique = create.primaryKey().isPresent() && create.engine().isEmpty();
    if (unique) {
      requireUniqueKey(types);
      constraints.add(UniqueKey.MARK);
    }
    return (CreateTable)
        binder.rest(
            new CreateTable(
                false,
                create.orReplace(),
                create.ifNotExists(),
                create.database(),
                create.table(),
                create.uuid(),
                columns,
                create.indexes(),
                create.projections(),
                constraints,
                unique ? Optional.of(new Definition(UniqueKey.ENGINE, List.of())) : create.engine(),
                create.partitionBy(),
                create.primaryKey(),
                create.orderBy(),
                create.sampleBy(),
                create.ttl(),
                create.settings().containsKey(StandardNodes.SOURCE) ? Map.of() : create.settings(),
                create.comment(),
                source,
                create.mustExist()));
  }

  private static void requireDistinct(List<String> columns) {
    Set<String> seen = new HashSet<>();
    for (String column : columns) {
      if (!seen.add(column.toLowerCase(Locale.ROOT))) {
        throw EngineException.of(ErrorCode.DUPLICATE_COLUMN, "column %s appears twice", column);
      }
    }
  }

  private void requireUniqueKey(Map<String, DataType> types) {
    if (temporary
        || create.view().isPresent()
        || create.source().orElse(null) instanceof CreateTable.Source.Like) {
      throw Refusals.unsupported("a unique PRIMARY KEY of a temporary table, a view or a copy");
    }
    List<Expression> key = create.primaryKey().orElseThrow().keyElements();
    for (Expression element : key) {
      if (!(element.bare() instanceof Identifier name)
          || Optional.ofNullable(types.get(Names.spelled(types.keySet(), name.name())))
              .filter(UniqueKey::takes)
              .isEmpty()) {
        throw Refusals.unsupported(
            "a unique PRIMARY KEY with "
                + element.text()
                + ", which is not a NOT NULL column of an exact type,");
      }
    }
    if (key.isEmpty()) {
      throw Refusals.unsupported("a unique PRIMARY KEY without columns");
    }
  }

  /**
   * @param types gets the columns of the query if the statement declares none
   */
  private CreateTable.Source source(CreateTable.Source source, Map<String, DataType> types) {
    if (source instanceof CreateTable.Source.View view) {
      BoundQuery query = new QueryBinder(binding).bind(view.body(), new Scope());
      RowChanges changes = new RowChanges(binding);
      for (Column column : create.columns()) {
        if (view.hasInnerTable()
            && column.defaults().isEmpty()
            && types.containsKey(column.name())
            && types.get(column.name()).canBecomeNullable()) {
          changes.requireField(query, column.name());
        }
      }
      if (!types.isEmpty()) {
        query =
            changes.feeding(
                query,
                types.entrySet().stream()
                    .map(one -> ColumnDefinition.of(one.getKey(), one.getValue()))
                    .toList());
      }
      if (view.to().isPresent()) {
        query = changes.feeding(query, view.to().get().in(binding.context().database()));
      }
      return view.with(
          ViewSources.kept(
              SingleUses.notMaterialized(result(query, types)), create, binding.calls.zone()),
          view.to());
    }
    if (!(source instanceof CreateTable.Source.Rows rows)) {
      return source;
    }
    if (!create.columns().isEmpty()) {
      List<ColumnDefinition> columns =
          create.columns().stream()
              .filter(column -> column.kind() == DefaultKind.DEFAULT)
              .map(
                  column ->
                      ColumnDefinition.of(
                          column.name(),
                          Optional.ofNullable(types.get(column.name()))
                              .orElseThrow(
                                  () -> Refusals.unsupported("a column without a type before AS"))))
              .toList();
      return new CreateTable.Source.Rows(
          new RowChanges(binding).stored(rows.body(), columns).result(binding), rows.empty());
    }
    BoundQuery query = new QueryBinder(binding).bind(rows.body(), new Scope());
    return new CreateTable.Source.Rows(
        result(
            query.converted(binding, (i, value) -> column(query.fields().get(i).name(), value)),
            types),
        rows.empty());
  }

  private Value column(String name, Value given) {
    Value value = given.isNull() ? binding.conversions.to(given, PlainType.INT32) : given;
    return isKey(name)
        ? binding.conversions.stored(value, name, value.type())
        : binding.conversions.nullable(value);
  }

  private Select result(BoundQuery query, Map<String, DataType> types) {
    requireDistinct(query.fields().stream().map(Field::name).toList());
    if (create.columns().isEmpty()) {
      query
          .fields()
          .forEach(
              field ->
                  types.put(
                      field.name(),
                      Types.nullable(field.value().type(), field.value().nullable())));
    }
    return query.result(binding);
  }
}
