package io.coppice.query.system;

import io.coppice.engine.Transactions;
import io.coppice.language.statement.TableName;
import java.util.List;

/** system.transactions. */
final class TransactionsTable {
  private TransactionsTable() {}

  static List<SystemRow> rows(SystemTables.Asked asked) {
    return asked.engine().transactions().status().stream().map(TransactionsTable::row).toList();
  }

  private static SystemRow row(Transactions.Status one) {
    return new SystemRow()
        .set("tid", one.id())
        .set("user", one.user())
        .set("elapsed", one.age().toMillis() / 1e3)
        .set("idle", one.idle().toMillis() / 1e3)
        .set("tables", one.written().keySet().stream().map(TableName::text).sorted().toList())
        .set("bytes_on_disk", one.sizeBytes());
  }
}
