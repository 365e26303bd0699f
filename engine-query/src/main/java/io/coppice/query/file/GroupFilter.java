package io.coppice.query.file;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.FileKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.expression.Values;
import io.coppice.parts.predicate.Comparison;
import io.coppice.parts.predicate.FilterCompiler;
import io.coppice.parts.predicate.Predicate;
import io.coppice.parts.predicate.PredicateBinder;
import io.coppice.parts.scan.ExtremesFilter;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.context.Conjuncts;
import io.coppice.query.context.Context;
import io.coppice.rowformat.columnar.ColumnarFile.RowRange;
import io.coppice.rowformat.read.ColumnarInput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;

/**
 * Tells from the statistics, Bloom filters and page indexes of a row group which rows may pass a
 * filter. Immutable.
 */
final class GroupFilter {
  /** Among more values, a Bloom filter nearly always finds one by chance. */
  private static final int MAX_VALUES = 256;

  private static final Probe ALWAYS = (input, group) -> true;

  private final Context context;

  /** One for each operand of the filter's ANDs about which statistics tell something. */
  private final List<ExtremesFilter> extremes = new ArrayList<>();

  private final List<Probe> probes = new ArrayList<>();

  /** A condition in the terms of Bloom filters. */
  private interface Probe {
    boolean mayPass(ColumnarInput input, int group) throws IOException;
  }

  GroupFilter(
      Context context,
      Optional<Expression> filter,
      TableDefinition table,
      Map<String, DataType> types,
      PathColumns paths) {
    this.context = context;
    for (Expression condition : Conjuncts.of(context, filter)) {
      if (isOn(FileKeys.INPUT_FORMAT_PARQUET_FILTER_PUSH_DOWN)
          || isOn(FileKeys.INPUT_FORMAT_PARQUET_PAGE_FILTER_PUSH_DOWN)) {
        ExtremesFilter.of(condition, table, types, name -> !paths.has(name), context.surroundings())
            .ifPresent(extremes::add);
      }
      if (isOn(FileKeys.INPUT_FORMAT_PARQUET_BLOOM_FILTER_PUSH_DOWN)
          && Conjuncts.movable(condition)) {
        PredicateBinder binder = new PredicateBinder(context.compiler(types));
        FilterCompiler.attempt(
                () -> Optional.of(probe(binder.bind(condition), binder.compiler(), paths)))
            .ifPresent(probes::add);
      }
    }
  }

  private boolean isOn(SettingKey<Boolean> key) {
    return key.in(context.settings());
  }

  private Probe probe(Predicate condition, FilterCompiler compiler, PathColumns paths) {
    if (condition instanceof Predicate.And || condition instanceof Predicate.Or) {
      List<Probe> all =
          condition.operands().stream().map(one -> probe(one, compiler, paths)).toList();
      boolean or = condition instanceof Predicate.Or;
      return or && all.contains(ALWAYS) ? ALWAYS : junction(all, or);
    }
    if (!(condition instanceof Predicate.OnSubject test
            && test.subject() instanceof Expression.Identifier column)
        || paths.has(column.name())) {
      return ALWAYS;
    }
    List<Expression> constants = List.of();
    if (test instanceof Predicate.Compare compare && compare.comparison() == Comparison.EQUAL) {
      constants = List.of(compare.constant());
    } else if (test instanceof Predicate.In in && !in.negated()) {
      constants = in.members().orElse(List.of());
    }
    return values(column, constants, compiler)
        .<Probe>map(
            values ->
                (input, group) ->
                    input.mayContain(group, column.name(), values, context.allocator()))
        .orElse(ALWAYS);
  }

  /** The only values of a column's type that equal some constants; empty if that is not known. */
  private Optional<Values> values(
      Expression column, List<Expression> constants, FilterCompiler compiler) {
    DataType type = compiler.type(column).orElse(null);
    if (type == null
        || type.isContainer()
        || constants.isEmpty()
        || constants.size() > MAX_VALUES) {
      return Optional.empty();
    }
    try (BatchMemory memory = new BatchMemory(context.allocator());
        FieldVector all = ArrowMapping.field("values", type).createVector(context.allocator())) {
      Vectors.reserve(all, constants.size());
      for (int i = 0; i < constants.size(); i++) {
        Optional<Values> value =
            compiler
                .converted(constants.get(i).bare(), type)
                .value()
                .flatMap(compiler::compile)
                .flatMap(TypedExpression::constantValue);
        if (value.isEmpty()) {
          return Optional.empty();
        }
        BatchColumn.of(value.get().full(1), type, 1, memory).appendTo(all, i);
      }
      Vectors.finish(all, constants.size());
      return Optional.of(ScratchArrays.unlent(() -> Values.of(all, type)));
    }
  }

  private static Probe junction(List<Probe> all, boolean or) {
    return (input, group) -> {
      for (Probe one : all) {
        if (one.mayPass(input, group) == or) {
          return or;
        }
      }
      return !or;
    };
  }

  /** Whether a row may pass by the statistics in the footer. */
  boolean mayPass(ColumnarInput input, int group, boolean inferred) {
    return !isOn(FileKeys.INPUT_FORMAT_PARQUET_FILTER_PUSH_DOWN)
        || extremes.stream()
            .allMatch(one -> input.mayPass(group, one, inferred, context.allocator()));
  }

  /** The ranges of some rows that may pass. It reads the indexes from the file. */
  List<RowRange> passing(ColumnarInput input, int group, RowRange rows) throws IOException {
    if (!junction(probes, false).mayPass(input, group)) {
      return List.of();
    }
    return isOn(FileKeys.INPUT_FORMAT_PARQUET_PAGE_FILTER_PUSH_DOWN)
        ? input.passingPages(group, rows, extremes, context.allocator())
        : List.of(rows);
  }
}
