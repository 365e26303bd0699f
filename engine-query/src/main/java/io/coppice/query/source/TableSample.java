package io.coppice.query.source;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.coppice.base.check.Threshold;
import io.coppice.base.error.EngineException;
import io.coppice.base.hash.IntHash;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.values.TypePredicates;
import io.coppice.parts.cache.CachedPart;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.context.Context;
import io.coppice.query.cost.SampledValues;
import io.coppice.query.cost.TableStatistics;
import io.coppice.query.cost.ValueSpread;
import io.coppice.query.plan.Needed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.arrow.memory.OutOfMemoryException;

/**
 * Takes the statistics of a table from a few of the granules that its indexes choose. Only the
 * figures are kept, until the table's largest part goes or its size has changed by about a tenth.
 * The rows read count for no limit or quota, so a statement does not fail for lack of kept figures.
 * Confined to one thread.
 */
final class TableSample implements TableStatistics {
  private static final int MAX_PARTS = 256;
  private static final int MAX_ROWS = 1 << 17;
  private static final int MAX_TABLES = 256;
  private static final int MAX_FIGURES_OF_TABLE = 256;

  private static final Cache<CachedPart, Map<Question, Figures>> KEPT =
      Caffeine.newBuilder().weakKeys().maximumSize(MAX_TABLES).executor(Runnable::run).build();

  private final Context context;
  private final TableSource source;
  private final Scan scan;
  private final List<LoadedPart> parts;
  private final Map<Question, Figures> kept;
  private final int sizeClass;

  /** A condition is known by its hash, because its constants and sets may be large. */
  private record Question(int sizeClass, List<String> columns, long condition) {}

  private record Figures(double share, Optional<ValueSpread> spread) {}

  private record Granule(LoadedPart part, int number) {}

  private TableSample(
      Context context,
      TableSource source,
      StoredTable table,
      List<LoadedPart> all,
      LoadedPart largest) {
    this.context = context;
    this.source = source;
    this.parts = new ArrayList<>();
    int step = 1 + all.size() / MAX_PARTS;
    for (int i = 0; i < all.size(); i += step) {
      parts.add(all.get(i));
    }
    this.scan =
        table
            .scan()
            .over(parts)
            .in(context.surroundings())
            .skipIndexes(false)
            .usingGranuleBounds(source.usesGranuleBounds())
            .usingColumnCache(false);
    this.kept = KEPT.get(largest.cached(), any -> new ConcurrentHashMap<>());
    this.sizeClass = (int) (10 * Math.log1p((double) table.estimatedRows()));
  }

  /** Empty for a table without rows, and for one whose reads are round trips to an object store. */
  static Optional<TableStatistics> of(Context context, TableSource source, StoredTable table) {
    List<LoadedPart> parts = new ArrayList<>();
    LoadedPart largest = null;
    for (LoadedPart part : table.parts()) {
      if (part.disk().requestThreads().isPresent()) {
        return Optional.empty();
      }
      if (part.rowCount() > 0 && !part.name().startsWith("patch-")) {
        parts.add(part);
        largest = largest == null || part.rowCount() > largest.rowCount() ? part : largest;
      }
    }
    return largest == null
        ? Optional.empty()
        : Optional.of(new TableSample(context, source, table, parts, largest));
  }

  @Override
  public Optional<Double> share(Expression condition) {
    return figures(List.of(), Optional.of(condition)).map(Figures::share);
  }

  @Override
  public Optional<ValueSpread> spread(String column, Optional<Expression> condition) {
    DataType type = source.types().get(column);
    return type != null
            && (TypePredicates.heldAsLongs(type.bare())
                || type.bare().isStringOrFixedString()
                || type.bare() == PlainType.UUID)
        ? figures(List.of(column), condition).flatMap(Figures::spread)
        : Optional.empty();
  }

  private Optional<Figures> figures(List<String> columns, Optional<Expression> condition) {
    Question question =
        new Question(sizeClass, columns, condition.map(TableSample::hash).orElse(0L));
    Figures figures = kept.get(question);
    if (figures == null
        && areStored(columns)
        && areStored(Needed.columns(condition.stream().toList(), source))) {
      try {
        figures = read(columns, condition);
      } catch (EngineException | OutOfMemoryException | IOException | UncheckedIOException e) {
        return unknown();
      }
      if (kept.size() >= MAX_FIGURES_OF_TABLE) {
        kept.clear();
      }
      kept.put(question, figures);
    }
    return Optional.ofNullable(figures);
  }

  /** The query reports the error itself, if it needs those rows or that much memory. */
  private Optional<Figures> unknown() {
    context.read().cancellation().check();
    return Optional.empty();
  }

  /** An ALIAS may take any time for a row that the query would not read. */
  private boolean areStored(Collection<String> columns) {
    return columns.stream()
        .allMatch(
            name -> source.definition().column(name).filter(ColumnDefinition::stored).isPresent());
  }

  private static long hash(Expression expression) {
    long hash =
        expression instanceof FunctionCall call
            ? call.name().hashCode()
            : ValueSet.of(expression)
                .map(ValueSet::maxSize)
                .orElseGet(() -> (long) expression.text().hashCode());
    for (Expression child : expression.children()) {
      hash = IntHash.murmurFinalizer(hash) + hash(child);
    }
    return hash;
  }

  private Figures read(List<String> columns, Optional<Expression> condition) throws IOException {
    Scan filtered = condition.map(scan::where).orElse(scan).columns(columns);
    Map<String, List<GranuleRange>> chosen = filtered.chooseGranules(context.allocator());
    double allRows = 0;
    double chosenRows = 0;
    long granules = 0;
    for (LoadedPart part : parts) {
      allRows += (double) part.rowCount();
      for (GranuleRange range : chosen.getOrDefault(part.name(), List.of())) {
        chosenRows += (double) (part.granuleStart(range.to()) - part.granuleStart(range.from()));
        granules += range.size();
      }
    }
    Map<String, List<GranuleRange>> sample = new HashMap<>();
    double sampledRows = 0;
    long count =
        Threshold.PLAN_SAMPLED_GRANULES.cap(
            Math.min(granules, 1 + (long) (MAX_ROWS * granules / Math.max(1, chosenRows))));
    for (Granule one : spaced(chosen, granules, count)) {
      sample
          .computeIfAbsent(one.part().name(), any -> new ArrayList<>())
          .add(new GranuleRange(one.number(), one.number() + 1));
      sampledRows += one.part().rowsIn(one.number());
    }
    SampledValues values = new SampledValues();
    // A row that passes may lie outside the sample.
    double passed = Math.max(0.5, (double) count(filtered.granules(sample), columns, values));
    double sampled = Math.max(1, sampledRows) / Math.max(1, chosenRows);
    double ofTable = allRows / Math.max(allRows, (double) source.estimatedRows().orElse(0));
    return new Figures(
        passed / sampled / allRows,
        columns.isEmpty() ? Optional.empty() : Optional.of(values.spread(sampled * ofTable)));
  }

  /** So many of the chosen granules at equal distances, with the first and the last. */
  private List<Granule> spaced(Map<String, List<GranuleRange>> chosen, long granules, long count) {
    List<Granule> some = new ArrayList<>();
    long before = 0;
    long next = 0;
    for (LoadedPart part : parts) {
      for (GranuleRange range : chosen.getOrDefault(part.name(), List.of())) {
        while (some.size() < count && next < before + range.size()) {
          some.add(new Granule(part, range.from() + (int) (next - before)));
          next = some.size() * (granules - 1) / Math.max(1, count - 1);
        }
        before += range.size();
      }
    }
    return some;
  }

  private long count(Scan sample, List<String> columns, SampledValues values) throws IOException {
    long rows = 0;
    try (BatchStream granules = sample.batchRows(1).open(context.allocator());
        BatchMemory memory = new BatchMemory(context.allocator())) {
      for (ColumnBatch batch; (batch = granules.nextColumns(memory)) != null; memory.release()) {
        context.read().cancellation().check();
        rows += batch.rows();
        for (String column : columns) {
          values.add(
              batch.column(column).values(source.types().get(column)).full(batch.rows()),
              batch.rows());
        }
      }
    }
    return rows;
  }
}
