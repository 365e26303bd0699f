package io.coppice.engine.table;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.alter.PendingExpiry;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.Patches;
import io.coppice.language.statement.Alter;
import io.coppice.merge.mutate.MutationChain;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.inspect.PartInspector;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSetSettings;
import io.coppice.parts.table.TableDefinition;
import io.coppice.replicated.replica.SchemaHistory;
import java.io.IOException;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;

/** Copies parts and applies the changes that they have missed. Thread-safe. */
public final class PartCopier {
  private final TableState table;
  private final Supplier<StoredObjects> objects;

  public PartCopier(TableState table) {
    this(table, table::objects);
  }

  /** Takes the rows of lookups from other objects than the present ones. */
  public PartCopier(TableState table, Supplier<StoredObjects> objects) {
    this.table = table;
    this.objects = objects;
  }

  /** The commands that a copy of a part needs: mutations do not follow it out of the table. */
  List<Alter.Command> pending(Part part) {
    TableState.Present present = table.present();
    if (present.history().isPresent()) {
      return present.changes(part);
    }
    present.mutations().requireSupported(List.of(part.name()));
    return present.mutations().pending(part.name()).stream()
        .flatMap(mutation -> mutation.commands().orElseThrow().stream())
        .filter(command -> table.concerns(command, part.name(), present.definition()))
        .toList();
  }

  /**
   * Refuses to let a part leave the table without a lightweight UPDATE that it has yet to get. A
   * plain table writes its patches first; a replica cannot.
   */
  public void requireNoPatches(Part part) {
    if (hasPatches(part)) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "part %s of table %s has lightweight updates that are not yet written into it;"
              + " run ALTER TABLE … APPLY PATCHES first",
          part.name(),
          table.name().text());
    }
  }

  /** The same for a DETACH, which is how an operator gets rid of a damaged part. */
  void requireNoPatchesUnlessDamaged(Part part) {
    if (hasPatches(part) && isDamaged(part)) {
      System.getLogger(PartCopier.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "damaged part {0} is detached without its lightweight updates",
              part.name());
    } else {
      requireNoPatches(part);
    }
  }

  private boolean hasPatches(Part part) {
    return !Patches.of(
            part.name(), table.partSet().patchesOf(part.name().partition()), Long.MAX_VALUE)
        .isEmpty();
  }

  private boolean isDamaged(Part part) {
    String name = part.name().text();
    return PartInspector.of(table.directory().within(name), name)
        .granularityOf(table.definition())
        .inspect(table.allocator(), Cancellation.current()::check)
        .faults()
        .stream()
        .anyMatch(fault -> fault.code().kind() == ErrorCode.Kind.CORRUPTION);
  }

  /**
   * Copies a part that the caller holds to a directory of a table, with its pending mutations
   * applied. Unchanged files are hard-linked where the disks allow it.
   */
  public void copy(Part part, TableState to, String directory) throws IOException {
    copy(part, pending(part), table.definition(), to, directory);
  }

  /** As {@link #copy(Part, TableState, String)}, with the changes that lead to a definition. */
  public void copy(
      Part part,
      List<Alter.Command> changes,
      TableDefinition definition,
      TableState to,
      String directory)
      throws IOException {
    String name = part.name().text();
    if (changes.isEmpty()) {
      to.disks().copy(to.definition(), table.disks(), name, directory);
      return;
    }
    String place = table.temporary();
    try {
      SecondNames.ofDirectory(table.directory(), name, place + "/" + name);
      String followed =
          follow(
              table.directory().within(place),
              part.name(),
              changes,
              table.hooks().forWriting(definition));
      to.disks().copy(to.definition(), table.disks(), place + "/" + followed, directory);
    } finally {
      Cleanup.run("delete " + place, () -> table.directory().deleteRecursively(place));
    }
  }

  /** Rewrites a part below {@code place} by some changes; returns the new directory's name. */
  public String follow(Disk place, PartName name, List<Alter.Command> changes, TableDefinition now)
      throws IOException {
    return follow(place, name, changes, now, MutationOptions.of(table.create().settings()));
  }

  /** As {@link #follow(Disk, PartName, List, TableDefinition)}, with other options. */
  public String follow(
      Disk place,
      PartName name,
      List<Alter.Command> changes,
      TableDefinition now,
      MutationOptions options)
      throws IOException {
    LoadedPart loaded =
        LoadedPart.open(
            place.within(name.text()),
            name.text(),
            PartSetSettings.of(now).hints(),
            table.allocator());
    Surroundings surroundings =
        new Surroundings(table.resources().config().time(), new SplittableRandom(), ZoneOffset.UTC)
            .among(objects.get());
    List<MutationChain.Step> steps = steps(name, changes, now);
    Deque<MutationChain.Step> later = new ArrayDeque<>(steps);
    try (MutationChain task =
        new MutationChain(
            new MutationTask.Source(loaded, name.text()),
            steps,
            (source, step, result) -> {
              later.removeFirst();
              boolean early =
                  later.stream().anyMatch(one -> PendingExpiry.isChangedBy(one.commands(), now));
              return MutationTask.of(
                  source,
                  result,
                  step.commands(),
                  now,
                  early ? options.leavingTtl() : options,
                  place,
                  surroundings,
                  table.allocator());
            },
            now,
            place,
            table.allocator())) {
      while (task.advance()) {
        Cancellation.current().check();
      }
      return task.take();
    }
  }

  /**
   * A task clears columns first, so a CLEAR of what an earlier command uses begins another.
   * Adjacent CLEARs stay together: a TTL must not see the rows halfway through a statement. The
   * first task has all commands that lead to the present columns.
   */
  private static List<MutationChain.Step> steps(
      PartName name, List<Alter.Command> changes, TableDefinition now) {
    List<MutationChain.Step> steps = new ArrayList<>();
    int end = changes.size();
    for (int i = end - 1; i > 0 && !SchemaHistory.keeps(changes.get(i)); i--) {
      List<Alter.Command> earlier = changes.subList(0, i);
      if (changes.get(i) instanceof Alter.ClearElement
          && !(changes.get(i - 1) instanceof Alter.ClearElement)
          && (earlier.stream().anyMatch(Alter.MaterializeTtl.class::isInstance)
              || RowRules.affecting(now, changes.subList(i, end), earlier).isPresent())) {
        steps.add(0, new MutationChain.Step(name.text(), List.of(), changes.subList(i, end)));
        end = i;
      }
    }
    steps.add(0, new MutationChain.Step(name.text(), List.of(), changes.subList(0, end)));
    return steps;
  }
}
