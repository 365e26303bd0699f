package io.coppice.replicated.replica;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.statement.Alter;
import io.coppice.language.text.ByteText;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.replicated.log.MutationEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The mutations that a replica has yet to finish, for the case that ZooKeeper loses them.
 * Thread-safe.
 *
 * <p>The file {@code unfinished_mutations.txt} exists while there are any. It has {@code format
 * version: 1} and the text of each {@link MutationEntry}, each followed by two line feeds.
 */
public final class UnfinishedMutations {
  private static final String FILE = "unfinished_mutations.txt";
  private static final String HEAD = "format version: 1";
  private static final String END = "\n\n";
  private static final int MAX_BYTES = 1 << 28;

  private final Replica replica;

  @GuardedBy("this")
  private Optional<Set<String>> stored = Optional.empty();

  UnfinishedMutations(Replica replica) {
    this.replica = replica;
  }

  /** Writes the file if it is out of date. A failure is logged: a full disk must stop nothing. */
  synchronized void store(Supplier<NavigableMap<String, MutationEntry>> unfinished) {
    NavigableMap<String, MutationEntry> now = unfinished.get();
    if (stored.filter(now.keySet()::equals).isPresent()) {
      return;
    }
    Disk directory = replica.local().directory();
    stored = Optional.empty();
    try {
      if (!now.isEmpty()) {
        AtomicFile.write(
            directory,
            FILE,
            ByteText.bytes(
                now.values().stream()
                    .map(MutationEntry::text)
                    .collect(Collectors.joining(END, HEAD + END, END))));
      } else {
        for (String file : List.of(FILE, FormerSchemasFile.NAME)) {
          if (directory.exists(file)) {
            directory.delete(file);
            directory.syncDirectory("");
          }
        }
      }
      stored = Optional.of(Set.copyOf(now.keySet()));
    } catch (IOException | EngineException e) {
      replica.log(System.Logger.Level.WARNING, "can't write %s: %s", FILE, e);
    }
  }

  /** Writes the definitions that some of them need, unless the last has finished meanwhile. */
  synchronized void storeSchemas(
      Map<FormerSchema, Collection<MutationEntry>> needed,
      Supplier<NavigableMap<String, MutationEntry>> unfinished)
      throws IOException {
    if (!unfinished.get().isEmpty()) {
      stored = stored.filter(names -> !names.isEmpty()); // there is a file to delete now
      FormerSchemasFile.write(replica.local().directory(), needed);
    }
  }

  /** The mutations of a replica's last epoch, in order. */
  public static List<MutationEntry> read(Disk directory) throws IOException {
    if (!directory.exists(FILE)) {
      return List.of();
    }
    String text = ByteText.of(directory.readAll(FILE, MAX_BYTES));
    if (!text.startsWith(HEAD + END) || !text.endsWith(END)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s is damaged, or a newer release wrote it. Use that release, or create this"
              + " replica again from another replica",
          directory.describe(FILE));
    }
    return Stream.of(text.split(END)).skip(1).map(MutationEntry::parse).toList();
  }

  /**
   * A pass for each of the first mutations, and a last one that leads to the present definition. In
   * a common pass a CLEAR would come before the earlier mutations.
   *
   * @param tenure empty while the replica is being restored
   * @param pending the mutations that a part awaits, in order
   * @param due how many of them are to run
   */
  public static List<LocalTable.Pass> passes(
      Replica replica, Optional<Tenure> tenure, List<MutationEntry> pending, int due) {
    List<LocalTable.Pass> passes = new ArrayList<>();
    for (int i = 0; i < due; i++) {
      List<MutationEntry> rest = pending.subList(i, pending.size());
      MutationEntry next = rest.get(0);
      List<Alter.Command> commands = commands(replica, tenure, List.of(next));
      if (!commands.isEmpty()
          || FormerSchemasFile.find(replica.local().directory(), next).isPresent()) {
        passes.add(
            new LocalTable.Pass(
                commands, schema(replica, () -> rest, 1), next.createTimeSeconds()));
      }
    }
    passes.add(new LocalTable.Pass(List.of(), schema(replica, List::of, 0), replica.nowSeconds()));
    return passes;
  }

  /**
   * Chooses the definition for a part's next mutation. A merge before it keeps to that too.
   *
   * @param pending tells the mutations that the part awaits, in order
   * @param due how many of them are to run
   */
  public static LocalTable.SchemaChoice schema(
      Replica replica, Supplier<Collection<MutationEntry>> pending, int due) {
    return (ofParts, ofTable) -> {
      Collection<MutationEntry> awaited = pending.get();
      Optional<FormerSchema> former =
          awaited.stream()
              .findFirst()
              .flatMap(next -> FormerSchemasFile.find(replica.local().directory(), next))
              .filter(one -> ofParts <= one.version() && one.version() < ofTable);
      int version = former.map(FormerSchema::version).orElse(ofTable);
      if (due > 0) {
        refuseOvertaken(
            replica,
            former,
            awaited.stream().takeWhile(one -> one.alterVersion() <= version).toList(),
            due);
      }
      return former;
    };
  }

  /**
   * Refuses to run mutations that a later ALTER has overtaken, where no {@link FormerSchema} is
   * known. They would use other columns or types. The replica that accepted the ALTER has their
   * results.
   *
   * @param former the definition under which they run, unless that is the present one
   * @param pending the mutations that a part awaits, in order
   * @param due how many of them are to run
   * @throws EngineException NO_REPLICA_HAS_PART
   */
  private static void refuseOvertaken(
      Replica replica, Optional<FormerSchema> former, List<MutationEntry> pending, int due) {
    List<Alter.Command> earlier = new ArrayList<>();
    int parsed = 0;
    for (int i = 1; i < pending.size(); i++) {
      if (pending.get(i).alterVersion() < 0) {
        continue;
      }
      while (parsed < Math.min(i, due)) {
        pending.get(parsed++).parsedCommands().ifPresent(earlier::addAll);
      }
      for (Alter.Command command : pending.get(i).parsedCommands().orElse(List.of())) {
        if (replica.local().overtakes(former, command, earlier)) {
          throw replica.error(
              ErrorCode.NO_REPLICA_HAS_PART,
              "this replica cannot run an unfinished mutation itself, because the later"
                  + " command %s has changed a column that the mutation uses. Start a replica that"
                  + " has finished the mutation, such as %s, so that this one can fetch the mutated"
                  + " parts. If none is left, see docs/sql/mutations.md#lagging-replicas",
              command.text(),
              pending.get(i).sourceReplica());
        }
      }
    }
  }

  /**
   * The commands that a part goes through for some mutations, besides those of its {@link
   * SchemaHistory}.
   *
   * @param tenure empty while the replica is being restored
   * @throws EngineException NOT_IMPLEMENTED
   */
  public static List<Alter.Command> commands(
      Replica replica, Optional<Tenure> tenure, Collection<MutationEntry> mutations) {
    List<Alter.Command> commands = new ArrayList<>();
    for (MutationEntry mutation : mutations) {
      List<Alter.Command> own =
          mutation
              .parsedCommands()
              .filter(all -> all.stream().allMatch(MutationTask::serves))
              .orElseThrow(
                  () ->
                      replica.error(
                          ErrorCode.NOT_IMPLEMENTED,
                          "%s is not supported by Coppice; keep a ClickHouse replica running, from which"
                              + " this replica fetches the result, or use KILL MUTATION",
                          StoredSets.commands(mutation.commands())))
              .stream()
              .filter(command -> mutation.alterVersion() < 0 || !SchemaHistory.keeps(command))
              .toList();
      commands.addAll(replica.local().withOwnLookups(tenure, mutation, own));
    }
    return commands;
  }
}
