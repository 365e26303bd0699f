package io.coppice.replicated.replica;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.merge.select.MergeChooser;
import io.coppice.merge.select.MergeDecision;
import io.coppice.merge.select.MergePredicate;
import io.coppice.merge.select.MergeSituation;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.parts.write.Placement;
import io.coppice.parts.write.SyncedFiles;
import io.coppice.replicated.exchange.PartStream;
import io.coppice.replicated.log.Action;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.shared.SharedUploads;
import io.coppice.replicated.transaction.PendingTransactions;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * What the protocol needs of the table on this machine: its definition, its parts, and work on
 * rows. No method asks the coordinator. Directories that are returned lie in the table's, have
 * temporary names and are the caller's. Thread-safe.
 */
public interface LocalTable {
  /** The definition of now, with the table's name. */
  CreateTable create();

  /** Which ClickHouse's parts it writes. */
  Profile profile();

  /** Those of the definition of now. */
  ReplicaSettings settings();

  /** That of the definition of now. */
  SchemaHistory history();

  /** Changes definition and history, durably and at once. */
  void adopt(UnaryOperator<CreateTable> change, SchemaHistory history);

  /** The same for a replica that skips some {@link RecomputingAlters} between the definitions. */
  default void adopt(
      UnaryOperator<CreateTable> change, SchemaHistory history, List<FormerSchema> skipped) {
    adopt(change, history);
  }

  /** Whether an ALTER with this result and mutation is one of the {@link RecomputingAlters}. */
  default boolean recomputes(CreateTable after, List<Command> mutation) {
    return false;
  }

  /**
   * Changes the definition and begins the history anew. If that changes anything, inserts that have
   * begun are refused, because no history tells any more what became of their columns.
   */
  default void adoptRestored(UnaryOperator<CreateTable> change) {
    adopt(change, SchemaHistory.NONE);
  }

  /** Keeps a copy of the {@link RestoresZnode}, before the replica goes by that text. */
  default void copyRestores(String text) {}

  /** The text of the {@link RestoresZnode} for a table that has lost all other znodes. */
  default String copiedRestores() {
    return "";
  }

  /** Where the parts are. */
  Disk directory();

  /** Chooses the disk for a part that is about to be fetched, and keeps space there. */
  default Placement.Place reserve(PartStream part) throws IOException {
    return Placement.Place.in(directory());
  }

  /** The files that a part may hard-link which is about to be fetched. */
  default Optional<SyncedFiles> linkableFiles() {
    return Optional.empty();
  }

  /** Hears of a part that was fetched with all its files, and is committed. */
  default void fetchedWhole(PartName part) {}

  /** Hears that a fetched part could not be committed, perhaps for a file that it has linked. */
  default void fetchFailed() {}

  /** Those of some parts that are merged only by OPTIMIZE and for a TTL. */
  default Set<PartName> resting(List<Part> among) {
    return Set.of();
  }

  /** The owner of the directory's objects, if the table's replicas share their parts. */
  default Optional<SharedUploads> uploads() {
    return Optional.empty();
  }

  /**
   * Makes new reads wait for parts that are about to become active, until the result is run.
   *
   * @param partners the tables whose hidden rows may be shown with these parts
   */
  default Runnable announceParts(Set<UUID> partners, Signal signal) {
    return () -> {};
  }

  /** The parts. */
  PartSet parts();

  /** Whether files are synced before anybody is told of them. */
  boolean durable();

  /**
   * Deletes the files of parts that nothing keeps any more; ABORTED if the table is closed, as some
   * may be left then.
   */
  void deleteUnused() throws IOException;

  /** Chooses a merge among parts, in the way that the caller says. */
  MergeDecision choose(
      List<Part> among,
      MergePredicate predicate,
      BiFunction<MergeChooser, MergeSituation, MergeDecision> how)
      throws IOException;

  /** A merge that was chosen is in the log. */
  void planned(MergeDecision.Merge merge);

  /**
   * Merges active parts.
   *
   * @param atSeconds the time that TTLs and expressions see, the same on all replicas
   * @param between run between steps; what it throws ends the work
   */
  String merge(Action.MergeParts merge, long atSeconds, Runnable between) throws IOException;

  /** The same, with the type of the result given: Compact if true, Wide if false. */
  default String merge(
      Action.MergeParts merge, Optional<Boolean> compact, long atSeconds, Runnable between)
      throws IOException {
    return merge(merge, atSeconds, between);
  }

  /** Chooses the definition of a merge or mutation. What it throws refuses the work. */
  interface SchemaChoice {
    SchemaChoice PRESENT = (ofParts, ofTable) -> Optional.empty();

    /** Empty for the present definition. The arguments are versions. */
    Optional<FormerSchema> between(int ofParts, int ofTable);

    /**
     * Whether a merge must not carry out the TTL. It is asked after the definition is chosen.
     *
     * @param changesExpiry tells the mutations that change what the TTL of that definition reads
     */
    default boolean leavesTtl(Predicate<MutationEntry> changesExpiry) {
      return false;
    }

    /**
     * The time after which a mutation leaves what expires, in seconds since 1970.
     *
     * @param changesExpiry as for {@link #leavesTtl}
     */
    default long dueBySeconds(Predicate<MutationEntry> changesExpiry) {
      return Long.MAX_VALUE;
    }
  }

  /** A merge under a chosen definition. */
  default String merge(
      Action.MergeParts merge,
      Optional<Boolean> compact,
      SchemaChoice schema,
      long atSeconds,
      Runnable between)
      throws IOException {
    return merge(merge, compact, atSeconds, between);
  }

  /** Whether a mutation would find other rows after a merge, also because a TTL acts in it. */
  default boolean precedesMerges(MutationEntry mutation) {
    return false;
  }

  /** Whether the table's settings make the merge of these parts Compact. */
  default boolean mergesToCompact(List<LoadedPart> sources) {
    return false;
  }

  /** The forms of the release that the engine's {@code compatibility} names. */
  default Optional<PartForms> compatibility() {
    return Optional.empty();
  }

  /** The name of the table's ZooKeeper in the configuration. */
  default String ensembleName() {
    return "default";
  }

  /** Writes an active part as the definition is now and as commands say; else as {@link #merge}. */
  String mutate(
      PartName source, PartName result, List<Command> commands, long atSeconds, Runnable between)
      throws IOException;

  /**
   * The files that a part is to have in {@code detached/}.
   *
   * @param directory in the table's: the part's own, or a temporary one
   * @param missed the mutations that the files have not gone through, in order
   */
  record Leaving(PartName part, String directory, List<MutationEntry> missed) {
    /**
     * The version of the schema before the first ALTER among those mutations, or else {@code now}.
     */
    public int version(int now) {
      return missed.stream()
          .mapToInt(one -> one.alterVersion() - 1)
          .filter(before -> before >= 0)
          .reduce(now, Math::min);
    }
  }

  /**
   * Records for ATTACH the ALTERs that parts have missed, and then has them put into {@code
   * detached/}. It may be repeated. No ALTER is followed meanwhile.
   *
   * @param version of the schema, before the parts were prepared
   * @param missed the {@link RecomputingAlters} that some of the parts have missed
   * @return false, and nothing is done, if the schema has another version now
   */
  default boolean detach(
      List<Leaving> parts, int version, List<FormerSchema> missed, Tenure.Work placing)
      throws IOException {
    placing.run();
    return true;
  }

  /** Whether a part has nothing to follow of the ALTERs before some version of the schema. */
  default boolean inShapeBefore(Part part, int version) throws IOException {
    return !outOfShape(part);
  }

  /** Commands that run under one definition, and the time by which its TTL goes. */
  record Pass(List<Command> commands, SchemaChoice schema, long atSeconds) {}

  /** As {@link #mutate}, where each pass takes the result of the one before. */
  default String mutateInTurn(PartName source, PartName result, List<Pass> passes, Runnable between)
      throws IOException {
    return mutate(
        source,
        result,
        passes.stream().flatMap(pass -> pass.commands().stream()).toList(),
        passes.get(passes.size() - 1).atSeconds(),
        between);
  }

  /** Throws if the table's settings forbid new parts. */
  default void requireWritable() {}

  /**
   * Names the last statement for all shards that changes a table; an empty text if this machine
   * takes part in none. Empty while this machine has yet to finish one. This does ask the
   * coordinator.
   */
  default Optional<String> lastClusterStatement(TableName table) {
    return Optional.of("");
  }

  /** Whether a part has columns that the table has not, or has with other types. */
  boolean outOfShape(Part part);

  /** Writes a part without rows; empty if no part tells the value of its partition. */
  Optional<String> emptyPart(PartName name) throws IOException;

  /**
   * Detaches all parts as they read now, runs something, and attaches them again. The replica must
   * not fetch meanwhile: it would get the detached parts back, and have their rows twice.
   *
   * @deprecated it cannot be resumed after a crash; SYSTEM RESTORE REPLICA no longer calls it
   */
  @Deprecated
  default void attachAnew(Runnable between) throws IOException {
    throw EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "attachAnew is no longer supported; call ReplicatedTable.restore instead");
  }

  /**
   * Looks through all files of the part in a directory, and says what is wrong with them.
   *
   * @param progress run again and again; what it throws is thrown here
   */
  Optional<String> damage(String directory, PartName part, Runnable progress);

  /** Whether a command renames, drops or converts a column that earlier ones need. */
  default boolean overtakes(Optional<FormerSchema> former, Command command, List<Command> earlier) {
    return false;
  }

  /** Keeps just these active parts from readers; see {@link Replacement}. */
  default void conceal(Set<PartName> parts) {}

  /** Commands of a mutation whose dictionaries give all its parts the same rows. */
  default List<Command> withOwnLookups(
      Optional<Tenure> tenure, MutationEntry mutation, List<Command> commands) {
    return commands;
  }

  /** Begins to write the asynchronous inserts that lead to the table. It does not wait. */
  default CompletableFuture<?> flushQueuedRows() {
    return CompletableFuture.allOf();
  }

  /** What keeps the parts of transactions from readers; empty for a loader. */
  default Optional<PendingTransactions.Member> transactions() {
    return Optional.empty();
  }
}
