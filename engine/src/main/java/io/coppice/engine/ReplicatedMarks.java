package io.coppice.engine;

import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.producer.Mark;
import io.coppice.replicated.producer.MarkChange;
import io.coppice.replicated.producer.ProducerZnodes;
import io.coppice.replicated.table.ReplicatedTable;
import java.util.Optional;
import java.util.SortedMap;

/** The marks of a replicated table, which are in the coordinator. Thread-safe. */
record ReplicatedMarks(ReplicatedTable protocol, ProducerZnodes znodes) implements MarkStore {
  @Override
  public Optional<Mark> remembered(String key) {
    return znodes.remembered(key);
  }

  @Override
  public Optional<Mark> read(String key) {
    return ReplicaWaits.during(protocol, tenure -> znodes.read(tenure, key));
  }

  @Override
  public SortedMap<String, Mark> all() {
    return ReplicaWaits.during(protocol, znodes::all);
  }

  /** If its reply is lost, the repeated change is overtaken by itself. */
  @Override
  public void change(MarkChange change) {
    ReplicaWaits.during(
        protocol,
        tenure -> {
          znodes.change(tenure, change);
          return change;
        });
  }

  @Override
  public boolean drop(String key) {
    boolean there = read(key).isPresent();
    return ReplicaWaits.during(protocol, tenure -> znodes.drop(tenure, key)) || there;
  }

  @Override
  public void awaitQuorum(String key, InsertSettings settings) {
    new InsertCommit(protocol.tenures(), settings.replicated())
        .awaitEarlier(() -> ReplicaWaits.during(protocol, tenure -> znodes.lastParts(tenure, key)));
  }

  ProducerZnodes.Pause pause() {
    return ReplicaWaits.during(protocol, znodes::pause);
  }
}
