package io.coppice.query.exec;

import io.coppice.parts.scan.Runs;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The states of groups over the runs of a scan.
 *
 * @deprecated use {@link GroupRows#ofRows}, to which this class forwards
 */
@Deprecated
public final class RunStates implements GroupRows.States {
  /** Opens the runs of a scan, whose sinks it is given. */
  public interface Source {
    /** Empty when the source has no runs. */
    Optional<Runs<GroupStates>> open(Supplier<GroupStates> sinks) throws IOException;
  }

  private final Rows rows;
  private final ChainStates states;

  private RunStates(Runs<?> runs, Grouping grouping, GroupResources resources) {
    this.rows = WholeScanRows.of(List.of(), runs, resources);
    this.states = new ChainStates(rows, grouping, true, resources);
  }

  /** The states over a source that has runs; empty when it has none. */
  public static Optional<RunStates> of(
      Source source, Supplier<GroupStates> make, GroupResources resources) throws IOException {
    try (GroupStates sample = make.get()) {
      return source.open(make).map(runs -> new RunStates(runs, sample.grouping(), resources));
    }
  }

  /** As the other method, on one thread and in memory. */
  public static Optional<RunStates> of(
      Source source, Supplier<GroupStates> make, ReadProgress counter) throws IOException {
    try (GroupStates sample = make.get()) {
      return of(source, make, GroupResources.inMemory(counter, sample.allocator()));
    }
  }

  /** Rows that pass and are in no run, as only their number is wanted. */
  public long countedUnread() {
    return rows.unreadRowCount();
  }

  @Override
  public GroupStates take() throws IOException {
    return states.take();
  }

  @Override
  public Optional<GroupStates> more(GroupStates used) throws IOException {
    return states.more(used);
  }

  @Override
  public void close() throws IOException {
    states.close();
  }
}
