package io.coppice.parts.scan;

import io.coppice.base.check.Threshold;
import io.coppice.expression.compile.Hints;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.type.DataType;
import io.coppice.parts.cache.DerivedCache;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Selector;
import io.coppice.parts.expression.Values;
import io.coppice.parts.patch.PatchReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Leaves out the granules whose {@link GranuleBounds} exclude a scan's condition. The scan's
 * readers note the bounds of the columns that it watches, so later scans gain.
 *
 * <p>No result depends on which bounds are known. So a condition is not asked behind one that can
 * fail, and {@code indexHint} is not asked at all. One thread chooses, and any may note.
 */
final class BoundsPruning {
  static final BoundsPruning NONE = new BoundsPruning();

  /** A pending RENAME gives a name to other values, so the stored name counts. */
  private record Subject(String storedName, DataType type) {}

  private final Map<String, ColumnPlan> watched = new LinkedHashMap<>();
  private final Map<String, DataType> types;
  private final Optional<Expression> condition;
  private final List<ColumnPlan> tested;
  private final MarkCache marks;
  private final BufferAllocator allocator;

  /** Null until the bounds of a part are worth asking. */
  private Optional<ExtremesFilter> filter;

  private BoundsPruning() {
    this(Map.of(), Optional.empty(), List.of(), List.of(), null, null);
  }

  /**
   * @param condition in UTC
   * @param tested the columns of the condition
   * @param others further columns whose bounds are noted
   */
  BoundsPruning(
      Map<String, DataType> types,
      Optional<Expression> condition,
      List<ColumnPlan> tested,
      Collection<ColumnPlan> others,
      MarkCache marks,
      BufferAllocator allocator) {
    this.types = types;
    this.condition = condition;
    this.tested = tested;
    this.marks = marks;
    this.allocator = allocator;
    Stream.concat(tested.stream(), others.stream())
        .filter(plan -> plan.subcolumn().isEmpty() && GranuleBounds.supports(plan.type()))
        .forEach(plan -> watched.put(plan.name(), plan));
  }

  private static boolean isConverted(ColumnPlan plan, LoadedPart part) {
    if (!part.holds(plan.name())) {
      return false;
    }
    LoadedPart.Seen stored = part.stored(plan.name());
    return stored.conversion().isPresent() || !stored.storedType().equals(plan.type());
  }

  /** A conversion or a default can fail for a row of any granule. */
  private static boolean mayFail(ColumnPlan plan, LoadedPart part) {
    return plan.computed().isPresent() && !plan.isStoredBeforePatches(part)
        ? plan.sizesOf().isEmpty()
        : plan.subcolumn().isEmpty() && isConverted(plan, part);
  }

  private DerivedCache.Key key(LoadedPart part, String column) {
    ColumnPlan plan = watched.get(column);
    return plan == null || !plan.isStoredBeforePatches(part) || isConverted(plan, part)
        ? null
        : new DerivedCache.Key(
            part.cached(), new Subject(part.stored(column).storedName(), plan.type()));
  }

  /** The bounds that a reader of a column fills in; null if it has none to fill. */
  GranuleBounds find(LoadedPart part, String column) {
    DerivedCache.Key key = key(part, column);
    return key == null ? null : marks.derived().get(key, GranuleBounds.class);
  }

  private void begin(LoadedPart part, ColumnPlan plan) {
    DerivedCache.Key key = key(part, plan.name());
    long sizeBytes = GranuleBounds.sizeBytes(part.granuleCount());
    DerivedCache cache = marks.derived();
    if (key != null && cache.get(key, GranuleBounds.class) == null && cache.admits(sizeBytes)) {
      cache.put(
          key, GranuleBounds.class, new GranuleBounds(plan.type(), part.granuleCount()), sizeBytes);
    }
  }

  /** The ranges without the granules in which no row can pass. */
  List<GranuleRange> worthReading(LoadedPart part, List<GranuleRange> ranges) throws IOException {
    if (watched.isEmpty()
        || !Threshold.SCAN_BOUNDED_GRANULES.isReachedBy(GranuleRange.count(ranges))) {
      return ranges;
    }
    for (ColumnPlan plan : watched.values()) {
      begin(part, plan);
    }
    if (condition.isEmpty() || tested.stream().anyMatch(plan -> mayFail(plan, part))) {
      return ranges;
    }
    Map<String, BlockExtremes> known = new LinkedHashMap<>();
    for (ColumnPlan plan : tested) {
      extremes(part, plan.name(), ranges).ifPresent(found -> known.put(plan.name(), found));
    }
    if (known.values().stream().noneMatch(BlockExtremes::areNarrow)
        && (known.isEmpty() || !asksForNulls(condition.get()))) {
      return ranges;
    }
    if (filter == null) {
      filter = askedPart().flatMap(one -> ExtremesFilter.inUtc(one, types, watched::containsKey));
    }
    return filter.isEmpty()
        ? ranges
        : kept(ranges, filter.get().mayPass(known, GranuleRange.count(ranges), allocator));
  }

  private static boolean asksForNulls(Expression condition) {
    return (condition instanceof FunctionCall call && call.name().equalsIgnoreCase("isNull"))
        || condition.children().stream().anyMatch(BoundsPruning::asksForNulls);
  }

  private static List<GranuleRange> kept(List<GranuleRange> ranges, BitSet blocks) {
    List<GranuleRange> kept = new ArrayList<>();
    int block = 0;
    for (GranuleRange range : ranges) {
      for (int granule = range.from(); granule < range.to(); granule++) {
        if (blocks.get(block++)) {
          GranuleRange.append(kept, granule, granule + 1);
        }
      }
    }
    return kept;
  }

  /** The operands of AND that a reader tests before any that can fail. */
  private Optional<Expression> askedPart() {
    SafeCalls safe = new SafeCalls(types);
    List<Expression> asked = new ArrayList<>();
    boolean behindRisk = false;
    for (Expression one : conjuncts(condition.orElseThrow()).toList()) {
      if (hasHint(one)) {
        continue;
      }
      behindRisk |= !safe.cannotFail(one);
      if (!behindRisk || (isPlainTest(one) && safe.cannotFail(one))) {
        asked.add(one);
      }
    }
    return asked.stream().reduce(Where::and);
  }

  private static Stream<Expression> conjuncts(Expression condition) {
    return condition.bare() instanceof FunctionCall call && call.name().equals("and")
        ? call.arguments().stream().flatMap(BoundsPruning::conjuncts)
        : Stream.of(condition.bare());
  }

  private static boolean hasHint(Expression condition) {
    return Hints.isHint(condition)
        || condition.children().stream().anyMatch(BoundsPruning::hasHint);
  }

  /** A reader begins with the comparisons of a column with constants. */
  private boolean isPlainTest(Expression condition) {
    return Selector.sharingValues(ExpressionCompiler.of(types).compileCondition(condition)).stream()
        .allMatch(selector -> selector.testCost() > 0);
  }

  /** What is known of a column's values as a scan gives them. */
  private Optional<BlockExtremes> extremes(
      LoadedPart part, String column, List<GranuleRange> ranges) throws IOException {
    GranuleBounds bounds = find(part, column);
    if (bounds == null) {
      return Optional.empty();
    }
    BlockExtremes extremes = bounds.of(ranges);
    if (part.patched(column)) {
      BitSet patched = new BitSet();
      new PatchReader(part, marks, allocator).addGranules(column, ranges, patched);
      int block = 0;
      for (GranuleRange range : ranges) {
        for (int granule = range.from(); granule < range.to(); granule++, block++) {
          extremes.contents()[block] = patched.get(granule) ? 0 : extremes.contents()[block];
        }
      }
    }
    return Optional.of(extremes);
  }

  /** See {@link ScanTasks#extremes}. */
  Optional<Values> extremes(GranuleReader.Task task, String column) throws IOException {
    BlockExtremes known = extremes(task.part(), column, task.ranges()).orElse(null);
    if (known == null) {
      return Optional.empty();
    }
    int[] rows = new int[2 * known.contents().length + 1];
    int count = 0;
    boolean hasNull = false;
    for (int block = 0; block < known.contents().length; block++) {
      if (known.contents()[block] == 0 || known.has(block, BlockExtremes.NANS)) {
        return Optional.empty();
      }
      hasNull |= known.has(block, BlockExtremes.NULLS);
      if (known.has(block, BlockExtremes.VALUES)) {
        rows[count++] = 2 * block;
        rows[count++] = 2 * block + 1;
      }
    }
    if (!hasNull) {
      return Optional.of(known.ends().pick(rows, count));
    }
    boolean[] nulls = new boolean[count + 1];
    nulls[count] = true;
    return Optional.of(known.ends().pick(rows, count + 1).withNulls(nulls));
  }
}
