package io.coppice.replicated.replica;

import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.set.Removals;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The znode {@code coppice_unfinished_restores} of a table, whose text the engine defines. It is
 * deleted only with the table, so its version orders the answers of concurrent reads. Thread-safe.
 */
public final class RestoresZnode {
  private static final String NAME = TablePaths.RESTORES;

  private volatile Optional<Seen> seen = Optional.empty();

  /**
   * @param change was made when a read first found this version; empty without the znode
   */
  private record Seen(Tenure tenure, int version, String text, Optional<Checkpoint> change) {}

  /** The text as it was read last. It makes no request. */
  public String text() {
    return seen.map(Seen::text).orElse("");
  }

  /** The version as it was read last; -1 without the znode. It makes no request. */
  public int version() {
    return seen.map(Seen::version).orElse(-1);
  }

  /** False until the replica has first been active. */
  public boolean wasRead() {
    return seen.isPresent();
  }

  static Read read(TablePaths paths) {
    return Read.data(paths.of(NAME));
  }

  synchronized void update(Tenure tenure, Optional<Znode> node) {
    int version = node.map(Znode::version).orElse(-1);
    if (seen.filter(last -> last.tenure().equals(tenure) && last.version() > version).isEmpty()) {
      tenure.replica().local().copyRestores(Znodes.text(node));
      Optional<Checkpoint> change =
          seen.filter(last -> last.version() == version)
              .flatMap(
                  last ->
                      last.change().filter(one -> one.isReached() || last.tenure().equals(tenure)))
              .or(() -> node.map(any -> tenure.log().checkpoint(Removals.Kind.RESTORE)));
      seen = Optional.of(new Seen(tenure, version, Znodes.text(node), change));
    }
  }

  /** Whether a RESTORE may have run that the replica's {@link Removals} lack so far. 1 RTT. */
  public boolean isBehind(Tenure tenure) {
    update(tenure, tenure.session().get(tenure.paths().of(NAME)));
    Seen now = seen.orElseThrow();
    return !now.text().isEmpty() || now.change().filter(one -> !one.isReached()).isPresent();
  }

  /** The operations that write it from a replica's copy, when the table's znodes are restored. */
  public static List<Op> restoring(Replica replica, Coordinator session) {
    String text = replica.local().copiedRestores();
    if (text.isEmpty()) {
      return List.of();
    }
    String path = replica.paths().of(NAME);
    Optional<Znode> node = session.get(path);
    return Znodes.text(node).isEmpty() ? List.of(writing(path, node, text)) : List.of();
  }

  private static Op writing(String path, Optional<Znode> node, String text) {
    return node.map(old -> Op.set(path, text, old.version()))
        .orElseGet(() -> Op.create(path, text));
  }

  /** Applies an idempotent edit to the current text, and returns the result. */
  public String edit(Tenure tenure, UnaryOperator<String> edit) {
    String path = tenure.paths().of(NAME);
    tenure.session().sync();
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Optional<Znode> node = tenure.session().get(path);
      update(tenure, node);
      String text = edit.apply(Znodes.text(node));
      if (text.equals(Znodes.text(node))) {
        return text;
      }
      if (tenure.multi(List.of(writing(path, node, text))) instanceof MultiResult.Committed) {
        update(tenure, tenure.session().get(path));
        return text;
      }
    }
    throw Znodes.overtaken("change " + path);
  }
}
