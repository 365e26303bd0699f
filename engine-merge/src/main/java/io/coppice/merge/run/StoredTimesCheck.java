package io.coppice.merge.run;

import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.parts.table.TableDefinition.TtlRule;
import io.coppice.parts.write.TtlExpression;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * Finds out whether the expiry times that parts have stored are later than the present TTL says. A
 * part does not name the rule that gave its times, so this reads the columns of each rule. Confined
 * to one thread; the owner closes it.
 */
final class StoredTimesCheck implements AutoCloseable {
  private static final int GRANULES_PER_STEP = 16;

  private final TableDefinition table;
  private final Surroundings surroundings;
  private final BufferAllocator allocator;
  private final Deque<Item> left = new ArrayDeque<>();
  private Optional<MergeSource> source = Optional.empty();
  private int granule;
  private long latestSeconds;

  /** Whether a row of the current item has the first of the stored times. */
  private boolean hasFirst;

  private boolean stale;

  /** One rule in one part. */
  private record Item(
      LoadedPart part, TtlRule rule, TtlExpression expression, PartExpiry.Times stored) {}

  /**
   * Reads nothing yet. The parts of a rule that is due need no check, because each row is judged.
   */
  StoredTimesCheck(
      List<LoadedPart> parts,
      MergeScope scope,
      MergeOptions options,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.table = scope.whole();
    this.surroundings = surroundings;
    this.allocator = allocator;
    if (scope.unknown() || options.ttl() == MergeOptions.Ttl.LEFT || table.ttl().isEmpty()) {
      return;
    }
    Map<String, DataType> schema = new LinkedHashMap<>();
    table.storedColumns().forEach(column -> schema.put(column.name(), column.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(schema).in(surroundings).forKeys();
    long now = Math.floorDiv(surroundings.time().wallMillis(), 1000);
    for (TtlRule rule : table.ttl()) {
      long first = scope.expiry().known(rule).map(PartExpiry.Times::first).orElse(0L);
      if (rule.kind() == TtlKind.MOVE
          || rule.kind() == TtlKind.RECOMPRESSION
          || rule.kind() == TtlKind.GROUP_BY // its times are stored under its expression
          || (first != 0 && first <= now - rule.waitSeconds())) {
        continue;
      }
      TtlExpression expression = TtlExpression.of(table, rule, compiler);
      for (LoadedPart part : parts) {
        if (part.rowCount() > 0 && !expression.columns().isEmpty()) {
          PartExpiry.of(List.of(part))
              .known(rule)
              .ifPresent(stored -> left.add(new Item(part, rule, expression, stored)));
        }
      }
    }
  }

  /** Reads some granules. Returns whether there are more. */
  boolean advance() throws IOException {
    for (int i = 0; i < GRANULES_PER_STEP && !stale && !left.isEmpty(); i++) {
      Item item = left.element();
      if (source.isEmpty()) {
        source =
            Optional.of(new MergeSource(item.part(), table, surroundings, allocator, () -> {}));
      }
      if (granule < source.get().granuleCount()) {
        read(item);
      } else {
        // The rows whose values have expired are earlier than the stored times of a column.
        stale =
            item.rule().kind() == TtlKind.COLUMN
                && item.stored().last() != 0
                && (latestSeconds != item.stored().last() || !hasFirst);
        left.remove();
        close();
      }
    }
    return !stale && !left.isEmpty();
  }

  private void read(Item item) throws IOException {
    List<ColumnDefinition> columns =
        item.expression().columns().stream().map(name -> table.column(name).orElseThrow()).toList();
    List<FieldVector> vectors = source.orElseThrow().read(columns, granule++);
    try (MergedBlock block = new MergedBlock(vectors, vectors.get(0).getValueCount())) {
      long[] seconds = item.expression().seconds(ExpiryRule.view(block), allocator);
      Optional<BitSet> concerned = item.expression().concerned(ExpiryRule.view(block));
      long first = item.stored().first();
      boolean ofRows = item.rule().kind() != TtlKind.COLUMN;
      for (int row = 0; row < seconds.length; row++) {
        if (seconds[row] != 0 && (concerned.isEmpty() || concerned.get().get(row))) {
          latestSeconds = Math.max(latestSeconds, seconds[row]);
          hasFirst |= seconds[row] == first;
          stale |= ofRows && (first == 0 || seconds[row] < first);
        }
      }
    }
  }

  /** Whether a row expires before its part says so. */
  boolean isStale() {
    return stale;
  }

  @Override
  public void close() throws IOException {
    granule = 0;
    latestSeconds = 0;
    hasFirst = false;
    Optional<MergeSource> open = source;
    source = Optional.empty();
    if (open.isPresent()) {
      open.get().close();
    }
  }
}
