package io.coppice.parts.scan;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.scan.IndexConditions.Asking;
import io.coppice.parts.scan.IndexConditions.Indexes;
import io.coppice.parts.search.TextIndexes;
import io.coppice.parts.search.TokenQueries;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;

/** Finds out how each column of a scan is come by. Confined to one thread. */
final class ScanPlanner {
  private final Map<String, DataType> types;
  private final Optional<TableDefinition> table;
  private final Optional<VirtualColumns> virtual;
  private final Surroundings surroundings;
  private final Surroundings ofDefaults;
  private final Map<String, ColumnPlan> plans = new LinkedHashMap<>();

  ScanPlanner(
      Map<String, DataType> types,
      Optional<TableDefinition> table,
      Optional<VirtualColumns> virtual,
      Surroundings surroundings,
      Surroundings ofDefaults) {
    this.ofDefaults = ofDefaults;
    this.virtual = virtual;
    this.surroundings = surroundings;
    this.types = types;
    this.table = table;
  }

  Map<String, ColumnPlan> plans() {
    return plans;
  }

  /** Plans a column and what it is computed from. */
  ColumnPlan need(String column) {
    ColumnPlan known = plans.get(column);
    if (known != null) {
      return known;
    }
    if (virtual.isPresent() && virtual.get().types().containsKey(column)) {
      ColumnPlan plan = ColumnPlan.virtual(column, virtual.get());
      plans.put(column, plan);
      return plan;
    }
    DataType type = types.get(column);
    Optional<ScanSubcolumn> subcolumn =
        ScanSubcolumn.named(column, types).or(() -> ScanSubcolumn.ofElement(column, types));
    if (subcolumn.isPresent()) {
      plans.put(column, subcolumn(subcolumn.get()));
      return plans.get(column);
    }
    Optional<String> sized = type == null ? SizeColumns.of(column, types) : Optional.empty();
    if (sized.isPresent()) {
      need(sized.get());
      Expression length =
          Expression.FunctionCall.of("length", Expression.Identifier.of(sized.get()));
      ColumnPlan.Computed sizes = computed(column, DefaultKind.ALIAS, PlainType.UINT64, length);
      plans.put(
          column,
          new ColumnPlan(
              column,
              PlainType.UINT64,
              Optional.of(sizes),
              Optional.empty(),
              sized,
              Optional.empty()));
      return plans.get(column);
    }
    if (type == null) {
      throw EngineException.of(
          ErrorCode.THERE_IS_NO_COLUMN,
          "there is no column %s; there are %s",
          column,
          String.join(", ", types.keySet()));
    }
    if (!ArrowMapping.readable(type)) {
      throw ArrowMapping.unreadable(column, type);
    }
    Optional<ColumnPlan.Computed> computed =
        table
            .flatMap(t -> t.column(column))
            .filter(c -> c.expression().isPresent())
            .map(c -> computed(column, c.defaultKind(), type, c.expression().orElseThrow()));
    ColumnPlan plan = new ColumnPlan(column, type, computed, Optional.empty());
    plans.put(column, plan);
    computed.ifPresent(c -> c.columns().forEach(this::need));
    return plan;
  }

  private ColumnPlan subcolumn(ScanSubcolumn one) {
    boolean alias = need(one.column()).computed().filter(ColumnPlan.Computed::always).isPresent();
    return new ColumnPlan(
        one.name(),
        one.type(),
        Optional.of(computed(one.name(), DefaultKind.ALIAS, one.type(), one.call())),
        Optional.empty(),
        Optional.empty(),
        Optional.of(one).filter(any -> !alias));
  }

  private ColumnPlan.Computed computed(
      String name, DefaultKind kind, DataType type, Expression expression) {
    boolean alias = kind == DefaultKind.ALIAS;
    boolean stored =
        table.flatMap(t -> t.column(name)).filter(ColumnDefinition::stored).isPresent();
    ColumnExpression compiled =
        ColumnExpression.of(
                name,
                kind.name(),
                type,
                expression,
                ExpressionCompiler.of(types).in(stored ? ofDefaults : surroundings))
            .withoutValues();
    return new ColumnPlan.Computed() {
      @Override
      public List<String> columns() {
        return List.copyOf(compiled.columns());
      }

      @Override
      public BatchColumn evaluate(ColumnBatch batch, BatchMemory memory) {
        BatchColumn result = compiled.column(batch, memory);
        if (result.coded() != null) {
          return BatchColumn.of(result.coded(), type, memory);
        }
        Values values = result.values(type);
        return values.constant() && batch.rows() > 0
            ? BatchColumn.repeating(values, type, batch.rows(), memory)
            : BatchColumn.of(values.full(batch.rows()), type, batch.rows(), memory);
      }

      @Override
      public boolean always() {
        return alias;
      }

      @Override
      public boolean boundedCost() {
        return compiled.boundedCost();
      }
    };
  }

  /** The condition, compiled; plans the columns it looks at. */
  RowFilter filter(Expression condition, Optional<ConditionCache> cache) {
    Map<String, DataType> all = withVirtual();
    Expression overColumns =
        ScanSubcolumn.asColumns(
            condition,
            types,
            one -> {
              all.put(one.name(), one.type());
              return true;
            });
    TypedExpression compiled =
        ExpressionCompiler.of(all).in(surroundings).compileCondition(overColumns);
    if (!compiled.filterable()) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "the condition %s has type %s, expected a truth value",
          condition.text(),
          compiled.type().text());
    }
    compiled.columns().forEach(this::need);
    List<ColumnPlan> columns = compiled.columns().stream().map(plans::get).toList();
    return new RowFilter(
        condition,
        compiled,
        hinted(overColumns, all),
        cache
            .filter(any -> !TypeKeys.changeValues(surroundings.settings()))
            .flatMap(one -> one.of(condition, columns, surroundings.zone())));
  }

  /** The condition as its {@code indexHint} calls narrow it; empty if they do not. */
  private Optional<TypedExpression> hinted(Expression condition, Map<String, DataType> columns) {
    Expression hinted = RowFilter.withHintsApplied(condition);
    if (hinted.equals(condition)) {
      return Optional.empty();
    }
    try {
      return Optional.of(ExpressionCompiler.of(columns).in(surroundings).compile(hinted))
          .filter(TypedExpression::filterable);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return Optional.empty(); // indexHint takes arguments that are no conditions, too
    }
  }

  /**
   * What text indexes can answer of a condition that {@link #filter} has planned.
   *
   * @param utc whether the scan has the zone and the settings in which indexes are built
   */
  Optional<TextFilter> textFilter(
      Expression condition, boolean utc, MarkCache cache, BufferAllocator allocator) {
    if (table.filter(TextIndexes::any).isEmpty()) {
      return Optional.empty();
    }
    TokenQueries queries = TokenQueries.of(table.get(), condition, surroundings);
    TableDependencies dependencies = TableDependencies.of(table.get());
    return queries.all().isEmpty()
        ? Optional.empty()
        : Optional.of(
            new TextFilter(
                queries,
                (index, part) ->
                    (utc || index.ignoresZone())
                        && PartPruning.describes(index.declared(), part, dependencies, types),
                rest -> filter(rest, Optional.empty()),
                types,
                cache,
                allocator));
  }

  private Map<String, DataType> withVirtual() {
    Map<String, DataType> all = new LinkedHashMap<>(types);
    virtual.ifPresent(columns -> all.putAll(columns.types()));
    return all;
  }

  /** A condition for {@link #pruning} in place of one that has another time zone. */
  Optional<Expression> inUtc(Expression condition) {
    return new UtcConditions(table.orElseThrow(), withVirtual(), surroundings).implied(condition);
  }

  Pruning pruning(
      Expression condition,
      boolean skipIndexes,
      MarkCache cache,
      Asking asking,
      BufferAllocator allocator) {
    return pruning(condition, skipIndexes ? Indexes.ALL : Indexes.KEYS, cache, asking, allocator);
  }

  private Pruning pruning(
      Expression condition,
      Indexes indexes,
      MarkCache cache,
      Asking asking,
      BufferAllocator allocator) {
    TableDefinition all = table.orElseThrow();
    IndexConditions compiled =
        cache.conditions(
            new IndexConditions.Key(all, indexes, condition, asking, AddedFunctions.generation()),
            () -> new IndexConditions(condition, indexes.of(all), withVirtual(), asking));
    return new PartPruning(compiled, cache, allocator);
  }

  /**
   * @param condition in UTC; empty if it is not worth analysing
   * @param more a planned column whose bounds are noted too
   */
  BoundsPruning bounds(
      Optional<Expression> condition,
      Optional<RowFilter> filter,
      Optional<String> more,
      MarkCache cache,
      BufferAllocator allocator) {
    return new BoundsPruning(
        withVirtual(),
        condition,
        condition.stream()
            .flatMap(any -> filter.orElseThrow().columns().stream())
            .map(plans::get)
            .toList(),
        more.stream().map(plans::get).toList(),
        cache,
        allocator);
  }

  /** As {@link #pruning}, by the primary key alone. */
  Pruning keyPruning(Expression condition, MarkCache cache, BufferAllocator allocator) {
    return pruning(condition, Indexes.PRIMARY_KEY, cache, new Asking(false, false), allocator);
  }
}
