package io.coppice.coordination;

import io.coppice.base.check.Internal;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Makes a statement take effect once, however often it is run. Each transaction that commits an
 * effect also creates a znode, its mark, and is skipped if that mark exists. The marks are bound to
 * the thread that runs the statement.
 */
@Internal
public final class CommitMarks {
  /** The key of a statement's last or only transaction. */
  public static final String LAST = "";

  private static final ThreadLocal<CommitMarks> BOUND = new ThreadLocal<>();

  private final Ensemble ensemble;
  private final String prefix;
  private Optional<String> pending = Optional.empty();

  private CommitMarks(Ensemble ensemble, String prefix) {
    this.ensemble = ensemble;
    this.prefix = prefix;
  }

  /**
   * Runs a statement whose transactions on an ensemble are marked.
   *
   * @param prefix the path of a mark is this and its key; the parent must exist
   */
  public static void during(Ensemble ensemble, String prefix, Runnable statement) {
    BOUND.set(new CommitMarks(ensemble, prefix));
    try {
      statement.run();
    } finally {
      BOUND.remove();
    }
  }

  /**
   * The marks of this thread's statement; empty if it has none, or has them on another ensemble.
   */
  public static Optional<CommitMarks> of(Ensemble ensemble) {
    return Optional.ofNullable(BOUND.get()).filter(marks -> marks.ensemble.equals(ensemble));
  }

  /** Whether a transaction with this key has been committed. */
  public boolean has(Coordinator session, String key) {
    return session.get(prefix + key).isPresent();
  }

  /** The operation that sets a mark, for a transaction that has several effects. */
  public Op creation(String key) {
    return Op.create(prefix + key, "");
  }

  /** Names the transaction that is being prepared; empty when none is. */
  public void prepare(Optional<String> key) {
    pending = key;
  }

  /** The operations followed by the creation of the prepared mark, if there is one. */
  public List<Op> appendTo(List<Op> ops) {
    return Stream.concat(ops.stream(), pending.map(this::creation).stream()).toList();
  }
}
