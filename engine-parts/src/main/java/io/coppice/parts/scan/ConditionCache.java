package io.coppice.parts.scan;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.coppice.base.check.Internal;
import io.coppice.base.check.Threshold;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.cache.CachedPart;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/**
 * Remembers the granules in which no row has passed a condition, so that later scans skip them:
 * ClickHouse's query condition cache. A part never changes, so an entry is never outdated.
 *
 * <p>Thread-safe.
 */
@Internal
public final class ConditionCache {

  private static final int MAX_CHARS = 1 << 16;

  /** About the heap that a syntax tree takes for each character of its text. */
  private static final int BYTES_PER_CHAR = 12;

  /**
   * Everything besides the part that the answer depends on. A compiled expression would keep its
   * statement in memory.
   *
   * @param functions the generation of the added functions
   * @param hash of the expression, which is too large to hash for each part
   */
  private record Condition(
      Expression expression,
      List<DataType> types,
      ZoneId zone,
      long functions,
      int sizeBytes,
      int hash) {
    @Override
    public int hashCode() {
      return hash;
    }
  }

  private record Key(CachedPart.View part, Condition condition) {}

  private final Cache<Key, EmptyGranules> entries;

  /** A cache of at most so many bytes of heap. */
  public ConditionCache(long limitBytes) {
    this.entries =
        Caffeine.newBuilder()
            .maximumWeight(limitBytes)
            .weigher(
                (Key key, EmptyGranules granules) ->
                    256 + key.condition().sizeBytes() + granules.count / 4)
            .executor(Runnable::run)
            .build();
  }

  /** The heap that the entries take. */
  @Internal
  public long weightBytes() {
    return MarkCache.weight(entries);
  }

  /** Forgets everything. */
  public void clear() {
    entries.invalidateAll();
  }

  /** Forgets the parts that no new query will read. */
  @Internal
  public void dropRetired() {
    entries.asMap().keySet().removeIf(key -> key.part().isRetired());
  }

  /** The entries of a condition; empty if its answer may change. */
  Optional<Entries> of(Expression condition, List<ColumnPlan> columns, ZoneId zone) {
    if (!keepsItsMeaning(condition)) {
      return Optional.empty();
    }
    int chars = condition.text().length();
    if (chars > MAX_CHARS) {
      return Optional.empty();
    }
    List<DataType> types = columns.stream().map(ColumnPlan::type).toList();
    Condition key =
        new Condition(
            condition,
            types,
            zone,
            AddedFunctions.generation(),
            BYTES_PER_CHAR * chars,
            condition.hashCode());
    return Optional.of(new Entries(key, columns));
  }

  /** Whether a condition means the same in later statements, given the same functions. */
  static boolean keepsItsMeaning(Expression condition) {
    return Effects.isDeterministic(condition) && isSelfContained(condition);
  }

  /** Whether an expression is bound to no subquery, set or dictionary. */
  private static boolean isSelfContained(Expression expression) {
    Expression bare = expression.bare();
    if (bare instanceof Literal.StringLiteral string) {
      return string.scope().isEmpty();
    }
    boolean known =
        bare instanceof Expression.FunctionCall
            || bare instanceof Literal
            || bare instanceof Expression.Identifier
            || bare instanceof Expression.Lambda;
    return known && bare.children().stream().allMatch(ConditionCache::isSelfContained);
  }

  /** One condition's entries. */
  final class Entries {
    private final Condition condition;
    private final List<ColumnPlan> columns;

    private Entries(Condition condition, List<ColumnPlan> columns) {
      this.condition = condition;
      this.columns = columns;
    }

    /** What is known of a part; empty if the condition sees more than the part's own files. */
    Optional<Granules> of(LoadedPart part) {
      boolean stored =
          Threshold.CACHE_CONDITION_GRANULES.isReachedBy(part.granuleCount())
              && !part.masked()
              && columns.stream().allMatch(column -> column.isStoredIn(part));
      return stored
          ? Optional.of(new Granules(new Key(part.identity(), condition), part.granuleCount()))
          : Optional.empty();
    }
  }

  /** The entry of one part. It is made when a granule is found in which no row passes. */
  final class Granules {
    private final Key key;
    private final int count;

    private Granules(Key key, int count) {
      this.key = key;
      this.count = count;
    }

    /** The ranges without the granules in which no row passes. */
    List<GranuleRange> worthReading(List<GranuleRange> ranges) {
      EmptyGranules known = ranges.isEmpty() ? null : entries.getIfPresent(key);
      return known == null ? ranges : known.without(ranges);
    }

    /** Notes that of the granules read, only those that survive have a row that passes. */
    void note(List<GranuleRange> read, List<GranuleRange> surviving) {
      if (GranuleRange.count(surviving) < GranuleRange.count(read)) {
        entries.get(key, any -> new EmptyGranules(count)).note(read, surviving);
      }
    }
  }

  /** The granules of one part in which no row passes. */
  private static final class EmptyGranules {
    private final BitSet empty = new BitSet();
    private final int count;

    private EmptyGranules(int count) {
      this.count = count;
    }

    synchronized List<GranuleRange> without(List<GranuleRange> ranges) {
      List<GranuleRange> left = new ArrayList<>();
      for (GranuleRange range : ranges) {
        for (int from = empty.nextClearBit(range.from()); from < range.to(); ) {
          int next = empty.nextSetBit(from);
          int to = next < 0 ? range.to() : Math.min(next, range.to());
          left.add(new GranuleRange(from, to));
          from = empty.nextClearBit(to);
        }
      }
      return left;
    }

    synchronized void note(List<GranuleRange> read, List<GranuleRange> surviving) {
      read.forEach(range -> empty.set(range.from(), range.to()));
      surviving.forEach(range -> empty.clear(range.from(), range.to()));
    }
  }
}
