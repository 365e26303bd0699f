package io.coppice.engine;

import io.coppice.distributed.insert.InsertOptions;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.expression.Literal;
import java.util.Map;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A table with {@code ENGINE = Null}: only its materialized views get its rows. Thread-safe. */
final class NullStorage extends PartlessStorage {
  NullStorage(TableEntry entry, StorageContext context) {
    super(entry, context);
  }

  @Override
  public FeedingInsert insertAlone(
      TableVersion version, InsertSettings settings, InsertOptions options) {
    requireWritable();
    return new GatheredInsert(version.definition(), settings, context.resources().allocator()) {
      @Override
      void take(VectorSchemaRoot block) {}

      @Override
      InsertResult commitOwn() {
        return result();
      }
    };
  }

  @Override
  public boolean sharesInserts() {
    return true;
  }

  @Override
  public void truncate(Map<String, Literal> settings) {}
}
