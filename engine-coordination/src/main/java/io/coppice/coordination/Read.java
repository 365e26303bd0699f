package io.coppice.coordination;

import java.util.Optional;

/**
 * A question about a node.
 *
 * @param ofChildren whether the names below it are asked for, instead of its data
 * @param watch run once, on any thread, when what was asked for changes, the node goes or the
 *     session ends; not left on a node that is not there. It must not wait. The same object left
 *     twice on the same thing counts once
 */
public record Read(String path, boolean ofChildren, Optional<Runnable> watch) {
  /** Asks for a node's data. */
  public static Read data(String path) {
    return new Read(path, false, Optional.empty());
  }

  /** Asks for the names below a node. */
  public static Read children(String path) {
    return new Read(path, true, Optional.empty());
  }

  /** The same question, which leaves a watch. */
  public Read watched(Runnable then) {
    return new Read(path, ofChildren, Optional.of(then));
  }
}
