package io.coppice.engine.replicated;

import io.coppice.engine.store.RestoreList;
import io.coppice.engine.store.UnfinishedRestore;
import io.coppice.replicated.replica.RestoresZnode;
import io.coppice.replicated.table.ReplicatedTable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/** The unfinished restores of a replicated table, which all its replicas see. Thread-safe. */
record SharedRestoreList(ReplicatedTable protocol) implements RestoreList {
  private RestoresZnode znode() {
    return protocol.tenures().replica().shard().restores();
  }

  @Override
  public List<UnfinishedRestore> known() {
    return UnfinishedRestore.parse(znode().text());
  }

  @Override
  public List<UnfinishedRestore> current() {
    return UnfinishedRestore.parse(
        ReplicaWaits.during(protocol, tenure -> znode().edit(tenure, text -> text)));
  }

  @Override
  public String replica() {
    return protocol.name();
  }

  @Override
  public void edit(Consumer<List<UnfinishedRestore>> edit) {
    UnaryOperator<String> ofText =
        text -> {
          List<UnfinishedRestore> entries = new ArrayList<>(UnfinishedRestore.parse(text));
          edit.accept(entries);
          return UnfinishedRestore.text(entries);
        };
    ReplicaWaits.during(protocol, tenure -> znode().edit(tenure, ofText));
  }
}
