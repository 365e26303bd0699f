package io.coppice.replicated.replica;

import io.coppice.base.duty.Scheduler;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import java.util.List;

/**
 * Says in a replica's {@link ReplicaMark} whether its table feeds materialized views. A loader
 * cannot see these otherwise. Thread-safe.
 */
public final class ViewsMark {
  private static final String LINE = "views: fed\n";

  private volatile boolean feeds;
  private volatile boolean everFed;
  private volatile Runnable changed = () -> {};

  /** Whether the text of a mark says so. */
  public static boolean isIn(String mark) {
    return mark.contains("\n" + LINE);
  }

  /** Takes the state of the catalog, and never waits. */
  public void set(boolean feedsViews) {
    if (feeds != feedsViews) {
      everFed = true;
      feeds = feedsViews;
      changed.run();
    }
  }

  /** The text of a mark with the present state. */
  public String in(String mark) {
    return mark.replace(LINE, "") + (feeds ? LINE : "");
  }

  /** Keeps the mark up to date during a tenure. */
  void follow(Tenure tenure) {
    changed =
        tenure.duty("tell loaders of views", Scheduler.Lane.COORDINATION, () -> write(tenure))
            ::wake;
    if (everFed) {
      changed.run();
    }
  }

  private void write(Tenure tenure) {
    String path = tenure.replica().own().mark();
    tenure
        .session()
        .get(path)
        .map(Znode::text)
        .filter(mark -> !mark.equals(in(mark)))
        .ifPresent(
            mark -> {
              List<Op> ops = List.of(Op.set(path, in(mark)));
              Znodes.committed(ops, tenure.multi(ops));
            });
  }
}
