package io.coppice.query.shard;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SortKey;
import io.coppice.query.exec.SortRows;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * The rows of one shard that has sorted them. If its keys have other types than are expected, their
 * conversion may change the order, so the rows are sorted again. Confined to one thread.
 */
final class SortedAnswer implements Rows {
  private final ShardRows shards;
  private final ShardStream shard;
  private final List<SortKey> order;
  private final Supplier<SortRows.Resources> sorts;
  private final Received received = new Received();

  /** Null until the first batch has shown the types. */
  private Rows sorted;

  /**
   * @param shards owns the shard
   */
  SortedAnswer(
      ShardRows shards,
      ShardStream shard,
      List<SortKey> order,
      Supplier<SortRows.Resources> sorts) {
    this.shards = shards;
    this.shard = shard;
    this.order = order;
    this.sorts = sorts;
  }

  @Override
  public List<OutputColumn> columns() {
    return shards.columns();
  }

  @Override
  public boolean next() throws IOException {
    if (sorted == null) {
      received.peeked = shards.next(shard);
      sorted =
          received.peeked.filter(this::hasOtherKeyTypes).isPresent()
              ? new SortRows(received, order, Long.MAX_VALUE, sorts.get())
              : received;
    }
    return sorted.next();
  }

  private boolean hasOtherKeyTypes(VectorSchemaRoot batch) {
    List<Field> fields = batch.getSchema().getFields();
    return order.stream()
        .map(SortKey::column)
        .anyMatch(
            column ->
                column >= fields.size()
                    || !ArrowMapping.typeOf(fields.get(column))
                        .bare()
                        .equals(columns().get(column).type().bare()));
  }

  /** The batches as they come, with the expected types. */
  private final class Received implements Rows {
    private Optional<VectorSchemaRoot> peeked = Optional.empty();
    private Optional<Rows> current = Optional.empty();

    @Override
    public List<OutputColumn> columns() {
      return shards.columns();
    }

    @Override
    public boolean next() throws IOException {
      while (true) {
        close();
        Optional<VectorSchemaRoot> batch = peeked.isPresent() ? peeked : shards.next(shard);
        peeked = Optional.empty();
        if (batch.isEmpty()) {
          return false;
        }
        try {
          current = Optional.of(shards.expected(batch.get()));
          if (current.get().next()) {
            return true;
          }
        } catch (EngineException e) {
          throw shard.failure(e);
        }
      }
    }

    @Override
    public VectorSchemaRoot batch() {
      return current.orElseThrow().batch();
    }

    @Override
    public void close() throws IOException {
      List<Rows> owned = current.stream().toList();
      current = Optional.empty();
      Closing.all(owned);
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return sorted.batch();
  }

  @Override
  public void close() throws IOException {
    Closing.all(sorted == null ? received : sorted);
  }
}
