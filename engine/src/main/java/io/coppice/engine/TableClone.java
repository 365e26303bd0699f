package io.coppice.engine;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.MergingKind;
import java.util.List;
import java.util.Map;

/** CREATE TABLE … CLONE AS: a new table gets hard links of another's parts. Stateless. */
final class TableClone {
  private TableClone() {}

  /** Makes the table and fills it. If it cannot take the parts, it is dropped again. */
  @SuppressWarnings("try") // the binding only has to be there
  static ManagedStorage create(
      Engine engine,
      TableRegistry registry,
      CreateTable create,
      TableName from,
      Map<String, Literal> allowing) {
    if (create.orReplace() || create.attach() || create.mustExist()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "CLONE AS makes a new table only; clone under another name, then EXCHANGE TABLES");
    }
    if (engine.findStorage(create.name()).isPresent()) {
      return registry.create(create, allowing); // refuses, unless it says IF NOT EXISTS
    }
    if (engine.storage(from).table().isEmpty()
        || create.engine().filter(own -> MergingKind.ofEngine(own.name()).isEmpty()).isPresent()) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "CLONE AS %s: both tables must be of the MergeTree family",
          from.text());
    }
    // Without IF NOT EXISTS: a table that another statement has just made must not be filled.
    ManagedStorage made = registry.create(exclusive(create), allowing);
    try {
      Alter.Command attach = new Alter.ReplacePartition(new PartitionId.All(), from, false);
      engine.alterTable(new Alter(made.name(), List.of(attach), Map.of()));
      return made;
    } catch (EngineException e) {
      try (Cancellation.Binding shielded = new Cancellation().bind()) {
        engine.dropTable(made.name(), true);
      } catch (EngineException left) {
        e.addSuppressed(left);
      }
      throw e;
    }
  }

  private static CreateTable exclusive(CreateTable c) {
    return new CreateTable(
        false,
        false,
        false,
        c.database(),
        c.table(),
        c.uuid(),
        c.columns(),
        c.indexes(),
        c.projections(),
        c.constraints(),
        c.engine(),
        c.partitionBy(),
        c.primaryKey(),
        c.orderBy(),
        c.sampleBy(),
        c.ttl(),
        c.settings(),
        c.comment(),
        c.source());
  }
}
