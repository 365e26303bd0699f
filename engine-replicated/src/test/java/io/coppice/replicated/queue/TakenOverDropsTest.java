package io.coppice.replicated.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.time.TimeSource;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.LogEntry;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A replacement that carries out a DETACH PART waits for what that entry would wait for. */
class TakenOverDropsTest {
  private static final Action DETACH = new Action.DropRange(new PartName("0", 1, 3, 1), true);
  private static final PartName MERGED = new PartName("0", 0, 4, 1);

  /** Barriers never ask for the set of parts. */
  private final ReplicationQueue queue = new ReplicationQueue(null, TimeSource.system(), () -> {});

  private static Action attachFrom(int first) {
    List<PartName> parts =
        List.of(new PartName("0", first, first, 0), new PartName("0", first + 1, first + 1, 0));
    PartName range = new PartName("0", first - 1, first - 1, PartName.MAX_LEVEL);
    return new Action.ReplaceRange(range, "default", "s", parts, parts, List.of("", ""), 0);
  }

  private void add(Action... actions) {
    for (int i = 0; i < actions.length; i++) {
      queue.add(List.of(new QueueEntry("queue-" + i, "", LogEntry.of(0, "a", actions[i]))));
    }
  }

  private QueueEntry next(Lane lane) {
    return queue.next(lane, Set.of()).orElseThrow();
  }

  @Test
  void onlyOneReplacementDetachesAPart() {
    add(attachFrom(3), attachFrom(6), DETACH);
    assertThat(queue.widen(next(Lane.FETCH), MERGED)).isTrue();
    assertThat(queue.widen(next(Lane.FETCH), new PartName("0", 0, 7, 2))).isFalse();
  }

  @Test
  void aReplacementDoesNotWaitForStatementsThatOvertookIt() {
    List<PartName> parts = List.of(new PartName("0", 2, 2, 0));
    PartName range = new PartName("0", 0, 1, PartName.MAX_LEVEL);
    add(
        attachFrom(4),
        new Action.DropRange(new PartName("0", 4, 4, 0), false),
        new Action.ReplaceRange(range, "default", "s", parts, parts, List.of(""), 0));
    PartName merged = new PartName("0", 2, 5, 1);
    QueueEntry attach = next(Lane.FETCH);
    assertThat(queue.widen(attach, merged)).isFalse();
    queue.ended(List.of(attach), any -> false);
    assertThat(queue.widen(next(Lane.FETCH), merged)).isTrue();
  }

  @Test
  void anEarlierAlterComesFirst() {
    add(attachFrom(3), new Action.AlterMetadata(1, true, "", ""), DETACH);
    QueueEntry replacement = next(Lane.FETCH);
    assertThat(queue.widen(replacement, MERGED)).isFalse();
    queue.finished(next(Lane.COORDINATION));
    assertThat(queue.widen(replacement, MERGED)).isTrue();
  }
}
