package io.coppice.merge.mutate;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.Closing;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.merge.run.MergeTask;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PartChange;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Takes a part through several {@link MutationTask}s, each of which reads the result of the one
 * before. Only the last result is kept.
 *
 * <p>A task reads rows by the table's present definition. So where patches lie before an ALTER that
 * the part has yet to follow, the part's columns are changed first, and the patches and mutations
 * come afterwards in their order. No part in between may become active: it has the new columns
 * under an old version, and would be changed a second time.
 *
 * <p>Confined to one thread but for {@link #cancel} and {@link #progress}. The owner closes it.
 */
public final class MutationChain implements AutoCloseable {
  private final List<Step> steps;
  private final Tasks tasks;
  private final TableDefinition table;
  private final Disk disk;
  private final BufferAllocator allocator;
  private int place;

  /** The directory that the running task reads, if an earlier one has written it. */
  private Optional<String> between = Optional.empty();

  private volatile MutationTask task;
  private volatile boolean cancelled;

  /**
   * One task.
   *
   * @param result the name that the part has for the patches of later steps
   * @param patches as they read under the present definition; they come before the commands
   */
  public record Step(String result, List<LoadedPart> patches, List<Command> commands) {
    public Step {
      patches = List.copyOf(patches);
      commands = List.copyOf(commands);
    }
  }

  /** Makes the task of a step. */
  public interface Tasks {
    /** Prepares a task, whose directory is called after {@code name}. */
    MutationTask of(MutationTask.Source source, Step step, String name);
  }

  /** Prepares the first step; nothing is read or written yet. */
  public MutationChain(
      MutationTask.Source source,
      List<Step> steps,
      Tasks tasks,
      TableDefinition table,
      Disk disk,
      BufferAllocator allocator) {
    this.steps = List.copyOf(steps);
    this.tasks = tasks;
    this.table = table;
    this.disk = disk;
    this.allocator = allocator;
    this.task = begin(source);
  }

  /** The commands among some that change a part's columns and files, and compute no value. */
  public static List<Command> ofColumns(List<Command> commands) {
    return commands.stream()
        .filter(MutationChain::changesColumns)
        .map(
            command ->
                command instanceof Alter.ClearElement clear
                    ? new Alter.DropElement(clear.element(), clear.name(), true)
                    : command)
        .toList();
  }

  /** The work that {@link #ofColumns} leaves of some commands. */
  public static List<Command> ofRows(List<Command> commands, TableDefinition table) {
    return ofRows(commands, 0, commands.size(), table);
  }

  /** The same for the commands [from, to). Later ones may rename their columns. */
  @Internal
  public static List<Command> ofRows(
      List<Command> commands, int from, int to, TableDefinition table) {
    return IntStream.range(from, to)
        .boxed()
        .flatMap(
            i ->
                changesColumns(commands.get(i))
                    ? MutationTask.afterClearing(commands, i, table).stream()
                    : Stream.of(commands.get(i)))
        .toList();
  }

  private static boolean changesColumns(Command command) {
    return PartChange.serves(command) && !(command instanceof Alter.MaterializeTtl);
  }

  private MutationTask begin(MutationTask.Source source) {
    String last = steps.get(steps.size() - 1).result();
    return tasks.of(
        source, steps.get(place), place == steps.size() - 1 ? last : last + "." + place);
  }

  /** As {@link MutationTask#advance}. */
  public boolean advance() throws IOException {
    if (cancelled) {
      task.cancel();
    }
    if (task.advance()) {
      return true;
    }
    if (place == steps.size() - 1) {
      return false;
    }
    String written = task.take();
    try {
      close();
    } finally {
      between = Optional.of(written);
    }
    LoadedPart part =
        LoadedPart.open(
            disk.within(written),
            steps.get(place++).result(),
            new LoadedPart.Hints(OptionalLong.of(table.settings().indexGranularity())),
            allocator);
    task = begin(new MutationTask.Source(part, written));
    return true;
  }

  /** How far the running step is. Any thread may ask. */
  public MutationTask.Progress progress() {
    return task.progress();
  }

  /** As {@link MutationTask#usage}. */
  public MergeTask.Usage usage() {
    return task.usage();
  }

  /** As {@link MutationTask#isUntouched}. */
  @Internal
  public boolean isUntouched() {
    return steps.size() == 1 && task.isUntouched();
  }

  /** As {@link MutationTask#cancel}. */
  public void cancel() {
    cancelled = true;
    task.cancel();
  }

  /** As {@link MutationTask#take}. */
  public String take() {
    return task.take();
  }

  @Override
  public void close() throws IOException {
    Closing.all(
        task,
        () -> {
          if (between.isPresent()) {
            disk.deleteRecursively(between.get());
          }
        });
  }
}
