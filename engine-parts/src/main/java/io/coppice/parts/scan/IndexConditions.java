package io.coppice.parts.scan;

import io.coppice.base.error.EngineException;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.dynamic.Subcolumn;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.predicate.Comparison;
import io.coppice.parts.predicate.FilterCompiler;
import io.coppice.parts.predicate.FilterSimplifier;
import io.coppice.parts.predicate.Predicate;
import io.coppice.parts.predicate.PredicateBinder;
import io.coppice.parts.skip.SkipIndex;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A filter as the keys and the skip indexes of a table see it. Compiling it takes longer than a
 * search of the primary index, so the {@link MarkCache} keeps it for later scans. Immutable.
 */
final class IndexConditions {
  private static final System.Logger LOG = System.getLogger(IndexConditions.class.getName());

  /*
   * Each index is asked about the whole filter, and leaves out what it can by itself. That does nothing for
   * x = 1 OR y = 2 with an index on x and another on y. So an OR of which several indexes know something is
   * asked about once more, each of its sides by all indexes: a granule stays if one of the sides keeps it.
   */

  /** Sides of an OR beyond which it is not looked at side by side. */
  private static final int MAX_SIDES = 50;

  /** About the heap that one node of a filter takes when it is compiled. */
  private static final int NODE_BYTES = 1024;

  final TableDependencies dependencies;
  final Map<String, DataType> types;
  final TableKeySpaces spaces;
  final Asked filter;

  /** What every row of fails, where rows that surely pass are asked for. */
  final Optional<KeyCondition> opposite;

  private final TableDefinition table;
  private final Asking asking;

  /** Which of a table's indexes are asked. */
  enum Indexes {
    ALL,
    KEYS,
    PRIMARY_KEY;

    TableDefinition of(TableDefinition table) {
      return switch (this) {
        case ALL -> table;
        case KEYS -> table.with(table.columns(), List.of());
        case PRIMARY_KEY -> table.withPrimaryKeyOnly();
      };
    }
  }

  /**
   * All that the compiled conditions depend on. The definition counts by its identity.
   *
   * @param functions the {@link AddedFunctions#generation}
   */
  record Key(
      TableDefinition table, Indexes indexes, Expression filter, Asking asking, long functions) {
    @Override
    @SuppressWarnings("ReferenceEquality") // comparing definitions costs about as much as compiling
    public boolean equals(Object other) {
      return other instanceof Key key
          && table == key.table
          && indexes == key.indexes
          && functions == key.functions
          && asking.equals(key.asking)
          && filter.equals(key.filter);
    }

    @Override
    public int hashCode() {
      return Objects.hash(System.identityHashCode(table), indexes, filter, asking);
    }

    int weightBytes() {
      return (int) Math.min(Integer.MAX_VALUE, weightBytes(filter) * (1 + table.indexes().size()));
    }

    private static long weightBytes(Expression expression) {
      return NODE_BYTES
          + (expression instanceof Literal.StringLiteral text ? 8L * text.value().length() : 0)
          + expression.children().stream().mapToLong(Key::weightBytes).sum();
    }
  }

  /**
   * What is wanted besides the granules to read.
   *
   * @param texts the conditions as EXPLAIN prints them
   * @param certain the granules of which every row passes
   */
  record Asking(boolean texts, boolean certain) {}

  /** A skip index and what a condition says of its expressions. */
  record IndexUse(
      CreateTable.Index declared,
      SkipIndex index,
      KeySpace space,
      Optional<KeyCondition> values,
      Optional<IndexFilter> filter,
      String text) {}

  /** A condition as each of the indexes sees it. */
  final class Asked {
    final KeyCondition partition;
    final KeyCondition minMax;
    final KeyCondition primary;
    final Optional<ConditionText> partitionText;
    final Optional<ConditionText> minMaxText;
    final Optional<ConditionText> primaryText;
    final List<IndexUse> indexes = new ArrayList<>();

    /** The sides of each OR that the condition requires and several indexes know something of. */
    final List<List<Asked>> alternatives = new ArrayList<>();

    Asked(Predicate condition, Predicate written, PredicateBinder binder) {
      this.partition = new KeyCondition(condition, spaces.partition(), binder, true);
      this.minMax = new KeyCondition(condition, spaces.minMax(), binder);
      this.primary = new KeyCondition(condition, spaces.primary(), binder);
      this.partitionText = text(written, spaces.partition(), binder);
      this.minMaxText = text(written, spaces.minMax(), binder);
      this.primaryText = text(written, spaces.primary(), binder);
      for (CreateTable.Index declared : table.indexes()) {
        use(declared, condition, written, binder).ifPresent(indexes::add);
      }
      // minmax before others and the coarsest first, as in 26.7: the least to read, and what they
      // leave out the others needn't see.
      indexes.sort(
          Comparator.<IndexUse, Boolean>comparing(use -> !minMax(use))
              .thenComparingInt(use -> -use.declared().granularity()));
      for (Predicate required :
          condition instanceof Predicate.And ? condition.operands() : List.of(condition)) {
        List<Predicate> sides = required.operands();
        if (required instanceof Predicate.Or && sides.size() <= MAX_SIDES) {
          List<Asked> asked = sides.stream().map(side -> new Asked(side, side, binder)).toList();
          Set<String> knowing = new HashSet<>();
          asked.forEach(side -> knowing.addAll(side.knowing()));
          if (knowing.size() > 1 && asked.stream().allMatch(side -> !side.knowing().isEmpty())) {
            alternatives.add(asked);
          }
        }
      }
    }

    /** The indexes that know something of the condition. */
    private Set<String> knowing() {
      Set<String> names = new HashSet<>();
      for (KeyCondition key : List.of(partition, minMax, primary)) {
        if (!key.unknown()) {
          names.add(key == partition ? "1 partition" : key == minMax ? "2 minmax" : "3 primary");
        }
      }
      indexes.forEach(use -> names.add("index " + use.index().name()));
      for (List<Asked> sides : alternatives) {
        sides.forEach(side -> names.addAll(side.knowing()));
      }
      return names;
    }
  }

  private static boolean minMax(IndexUse use) {
    return SkipIndex.Kind.of(use.declared().type().name()) == SkipIndex.Kind.MINMAX;
  }

  /**
   * @param types of the table's columns, and of the virtual ones
   */
  IndexConditions(
      Expression filter, TableDefinition table, Map<String, DataType> types, Asking asking) {
    this.table = table;
    this.dependencies = TableDependencies.of(table);
    this.asking = asking;
    this.spaces = TableKeySpaces.of(table);
    List<Expression> keys = new ArrayList<>(table.primaryKey());
    keys.addAll(table.partitionKey());
    table.indexes().forEach(index -> keys.add(index.expression()));
    Expression ofKeys = CorrectedCalls.over(types).asInKeys(Aliases.expand(table, filter), keys);
    Expression expanded =
        TableKeySpaces.named(SubcolumnCalls.resolved(ofKeys, spaces.stored()), table);
    this.types = withSubcolumns(types, expanded);
    // For keys, because rand() is another in the filter.
    PredicateBinder binder = new PredicateBinder(ExpressionCompiler.of(this.types).forKeys());
    Predicate bound = binder.bind(expanded);
    Predicate written = asking.texts() ? binder.bind(TableKeySpaces.named(filter, table)) : bound;
    this.filter = new Asked(FilterSimplifier.simplify(bound, binder), written, binder);
    this.opposite =
        Optional.of(bound)
            .filter(any -> asking.certain() && !this.filter.primary.unknown())
            .filter(any -> askedOf(filter).noneMatch(IndexConditions::unordered))
            .filter(all -> all.nodes().allMatch(one -> countable(one, binder.compiler())))
            .map(all -> FilterSimplifier.simplify(new Predicate.Not(all), binder))
            .map(failing -> new KeyCondition(failing, spaces.primary(), binder))
            .filter(KeyCondition::byRanges);
  }

  /** False if a condition names only plain columns that are in no key and no index. */
  static boolean mayKnow(TableDefinition table, Expression condition) {
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> indexed = new HashSet<>();
    table.primaryKey().forEach(key -> indexed.addAll(dependencies.inputs(key)));
    table.partitionKey().forEach(key -> indexed.addAll(dependencies.inputs(key)));
    table.indexes().forEach(index -> indexed.addAll(dependencies.inputs(index.expression())));
    Set<String> names = new HashSet<>();
    condition.collectNames(names);
    return names.isEmpty()
        || hasHint(condition)
        || !TableKeySpaces.of(table).stored().keySet().containsAll(names)
        || names.stream().anyMatch(indexed::contains);
  }

  /** Only the analysis applies {@code indexHint}. */
  private static boolean hasHint(Expression condition) {
    return condition instanceof FunctionCall call && call.name().equalsIgnoreCase("indexHint")
        || condition.children().stream().anyMatch(IndexConditions::hasHint);
  }

  /** The columns, and the subcolumns that a condition names as if they were columns too. */
  private static Map<String, DataType> withSubcolumns(
      Map<String, DataType> columns, Expression condition) {
    Set<String> names = new HashSet<>();
    condition.collectNames(names);
    if (columns.keySet().containsAll(names)) {
      return columns;
    }
    Map<String, DataType> all = new LinkedHashMap<>(columns);
    for (String name : names) {
      String owner = TableDependencies.owner(name, columns::containsKey);
      if (!owner.equals(name)) {
        Subcolumn.of(columns.get(owner), name.substring(owner.length() + 1))
            .ifPresent(one -> all.put(name, one.type()));
      }
    }
    return all;
  }

  /** The types of those elements of the primary key that a condition may be about. */
  private Stream<DataType> askedOf(Expression condition) {
    Set<String> names = dependencies.inputs(condition);
    return table.primaryKey().stream()
        .map(spaces.compiler()::compile)
        .filter(key -> key.columns().stream().anyMatch(names::contains))
        .map(TypedExpression::type);
  }

  /**
   * Whether every row passes a predicate or its opposite, given that of its operands. As in 26.7,
   * rows are read to be counted for sets, hints, and equalities that no value fulfils.
   */
  private static boolean countable(Predicate predicate, FilterCompiler compiler) {
    if (predicate instanceof Predicate.In || predicate instanceof Predicate.Hint) {
      return false;
    }
    if (predicate instanceof Predicate.Compare compare) {
      // A scalar subquery gives a Nullable constant.
      return neverNull(compare.subject(), compiler)
          && compiler.holds(compare.constant(), Comparison.EQUAL, compare.constant())
          && (compare.comparison().isBound()
              || !compiler
                  .converted(compare.constant(), compiler.type(compare.subject()).orElseThrow())
                  .never());
    }
    return !predicate.operands().isEmpty() || neverNull(predicate.expression(), compiler);
  }

  private static boolean neverNull(Expression expression, FilterCompiler compiler) {
    return compiler.compile(expression).filter(one -> !one.type().holdsNull()).isPresent();
  }

  /** Whether a type has values that pass neither a condition nor its opposite. */
  private static boolean unordered(DataType type) {
    return type.storage().nullable()
        || KeyCondition.partlyOrdered(type)
        || type.storage().isFloat();
  }

  private Optional<ConditionText> text(Predicate written, KeySpace space, PredicateBinder binder) {
    return asking.texts()
        ? Optional.of(new ConditionText(written, space, binder))
        : Optional.empty();
  }

  private Optional<IndexUse> use(
      CreateTable.Index declared, Predicate condition, Predicate written, PredicateBinder binder) {
    SkipIndex.Kind kind = SkipIndex.Kind.of(declared.type().name());
    if (kind == SkipIndex.Kind.OTHER) {
      return Optional.empty();
    }
    KeySpace space;
    SkipIndex index;
    try {
      space =
          spaces.ofIndex(
              declared.expression().keyElements(),
              kind == SkipIndex.Kind.MINMAX ? KeySpace.Ends.EXTREMES : KeySpace.Ends.VALUE,
              table);
      index = SkipIndex.of(declared, space.types());
    } catch (EngineException e) {
      LOG.log(System.Logger.Level.DEBUG, "an index that no part can have is not asked", e);
      return Optional.empty();
    }
    if (kind == SkipIndex.Kind.MINMAX || kind == SkipIndex.Kind.SET) {
      KeyCondition values = new KeyCondition(condition, space, binder);
      Optional<ConditionText> text = text(written, space, binder);
      boolean told = text.filter(ConditionText::partlyKnown).isPresent();
      return values.unknown() && !told
          ? Optional.empty()
          : Optional.of(
              new IndexUse(
                  declared,
                  index,
                  space,
                  Optional.of(values),
                  Optional.empty(),
                  text.map(ConditionText::text).orElse("")));
    }
    IndexFilter found = new IndexFilter(condition, space, binder, table);
    return found.unknown()
        ? Optional.empty()
        : Optional.of(
            new IndexUse(declared, index, space, Optional.empty(), Optional.of(found), ""));
  }
}
