package io.coppice.engine.view;

import io.coppice.distributed.insert.InsertOptions;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.expression.Literal;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.write.Workers;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A table with {@code ENGINE = Null}: only its materialized views get its rows. Thread-safe. */
public final class NullStorage extends PartlessStorage {
  public NullStorage(TableEntry entry, StorageContext context) {
    super(entry, context);
  }

  @Override
  public FeedingInsert insertAlone(
      TableVersion version, InsertSettings settings, InsertOptions options) {
    return insert(version, settings, usual -> usual);
  }

  /** Begins an insert whose defaults and constraints have other surroundings. */
  public FeedingInsert insert(
      TableVersion version, InsertSettings settings, UnaryOperator<Surroundings> surroundings) {
    requireWritable();
    return new PartlessInsert(
        version.definition(),
        settings,
        surroundings.apply(Surroundings.on(context.resources().config().time()).atThisMoment()),
        context.resources().allocator()) {
      @Override
      public void take(VectorSchemaRoot block) {}

      @Override
      public InsertResult commitOwn() {
        return result();
      }
    }.on(new Workers(context.resources().workers(), context.resources().config().threads()));
  }

  @Override
  public boolean sharesInserts() {
    return true;
  }

  @Override
  public void truncate(Map<String, Literal> settings) {}
}
