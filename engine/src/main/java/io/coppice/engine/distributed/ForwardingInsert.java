package io.coppice.engine.distributed;

import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.view.PartlessInsert;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** An insert into a Distributed table that feeds materialized views, or is fed by one. */
final class ForwardingInsert extends PartlessInsert {
  private final SpooledInsert spooled;
  private final List<ColumnDefinition> columns;

  /** The insert into the spool is taken over. */
  ForwardingInsert(
      SpooledInsert spooled,
      TableDefinition table,
      InsertSettings settings,
      Surroundings surroundings,
      BufferAllocator allocator) {
    super(table, settings, surroundings, allocator);
    this.spooled = spooled;
    this.columns = table.storedColumns();
  }

  @Override
  protected void take(VectorSchemaRoot block, SentValues sent) throws IOException {
    take(new SentBatch(block.getFieldVectors(), sent));
  }

  /** Defaults are sent as the views have seen them. */
  @Override
  public void take(VectorSchemaRoot block) throws IOException {
    List<FieldVector> sent =
        IntStream.range(0, columns.size())
            .filter(i -> columns.get(i).defaultKind() == DefaultKind.DEFAULT)
            .mapToObj(block::getVector)
            .toList();
    views().ifPresent(any -> spooled.keepDefaults());
    spooled.add(SentBatch.ofCopy(sent, block, 0, block.getRowCount()));
  }

  @Override
  public void vary(Set<String> names) {
    super.vary(names);
    spooled.vary(varying());
  }

  @Override
  public void inAnyOrder(Set<String> computed) {
    super.inAnyOrder(computed);
    spooled.inAnyOrder(computed);
  }

  @Override
  public void ofUnorderedView() {
    super.ofUnorderedView();
    spooled.inAnyOrder(Set.of());
  }

  @Override
  public void claim(List<SplitClaim> more) {
    super.claim(more);
    spooled.claim(more);
  }

  @Override
  public void withIdentity(String token) {
    super.withIdentity(token);
    spooled.withIdentity(token);
  }

  @Override
  public StorageInsert ofColumns(List<String> given) {
    spooled.ofColumns(given);
    return this;
  }

  @Override
  public StorageInsert withToken(String text) {
    spooled.withToken(text);
    return super.withToken(text);
  }

  @Override
  public StorageInsert withoutDeduplication() {
    spooled.withoutDeduplication();
    return super.withoutDeduplication();
  }

  @Override
  public InsertResult commitOwn() throws IOException {
    return spooled.finish();
  }

  @Override
  public void closeOwn() throws IOException {
    try {
      super.closeOwn();
    } finally {
      spooled.close();
    }
  }
}
