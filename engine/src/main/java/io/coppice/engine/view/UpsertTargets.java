package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.UniqueKey;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;

/** Tells which tables take upserts. Stateless. */
public final class UpsertTargets {
  private UpsertTargets() {}

  /**
   * Throws unless a table is a plain MergeTree table.
   *
   * @param what names the statement
   * @param byKey whether the table needs a unique key too
   */
  public static void require(TableName name, CreateTable table, String what, boolean byKey) {
    String engine = table.engineName();
    if (engine.startsWith("Replicated")) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "the replicated table %s does not support %s; insert the new rows into a ReplicatedReplacingMergeTree table, and read it with FINAL",
          name.text(),
          what);
    } else if (!engine.endsWith("MergeTree") || table.view().isPresent()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s needs a non-replicated table of the MergeTree family, and %s is not one;"
              + " copy its rows into such a table first",
          what,
          name.text());
    } else if (byKey && !UniqueKey.holds(table)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s needs a unique key, which table %s lacks; create it with standard_sql, a PRIMARY KEY and no ENGINE clause, or use MERGE INTO",
          what,
          name.text());
    }
  }
}
