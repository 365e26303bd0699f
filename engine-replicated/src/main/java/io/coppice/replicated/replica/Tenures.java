package io.coppice.replicated.replica;

import io.coppice.base.duty.Signal;
import io.coppice.coordination.CommitMarks;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;

/** The tenures of a replica, one after the other, as statements meet them. Thread-safe. */
public interface Tenures {
  /** Work of a statement. */
  interface Work<T> {
    T run(Tenure tenure) throws IOException;
  }

  /** Whose they are. */
  Replica replica();

  /** Brings the local definition up to date. The caller is in a tenure. */
  default void followSchema() {}

  /**
   * Works in the tenure of now; if there is none, after one attempt to begin one.
   *
   * @throws EngineException TABLE_IS_READ_ONLY saying why there is none
   */
  <T> T during(Work<T> work);

  /**
   * As {@link #during}, again while the work comes to nothing because another replica was faster.
   */
  default <T> T insisting(String what, Work<Optional<T>> work) {
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Optional<T> result = during(work);
      if (result.isPresent()) {
        return result.get();
      }
    }
    throw Znodes.overtaken(what + " of " + replica());
  }

  /**
   * Waits until a condition holds in this tenure or a later one.
   *
   * @param signal one of the replica's two, after which the condition is asked again
   * @return false if it did not within the limit, or the table was closed
   * @throws io.coppice.base.error.EngineException when the thread's statement is cancelled
   */
  boolean await(Signal signal, Duration limit, Predicate<Tenure> condition);

  /**
   * As {@link #insisting}, for work that ends with {@link Tenure#multiMarked}.
   *
   * @param key names the transaction among those of the statement
   * @return empty if the statement has {@link CommitMarks}, and an earlier run committed this work
   */
  @SuppressWarnings("OptionalMapToOptional") // the outer Optional says whether to try again
  default <T> Optional<T> once(String what, String key, Work<Optional<T>> work) {
    Optional<CommitMarks> bound = CommitMarks.of(replica().ensemble());
    if (bound.isEmpty()) {
      return Optional.of(insisting(what, work));
    }
    CommitMarks marks = bound.get();
    marks.prepare(Optional.of(key));
    try {
      return insisting(
          what,
          tenure ->
              marks.has(tenure.session(), key)
                  ? Optional.of(Optional.<T>empty())
                  : work.run(tenure).map(Optional::of));
    } finally {
      marks.prepare(Optional.empty());
    }
  }
}
