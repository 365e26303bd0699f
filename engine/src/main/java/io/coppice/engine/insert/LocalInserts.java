package io.coppice.engine.insert;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.engine.TableInsert;
import io.coppice.engine.alter.Recomputation;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.store.DeduplicationLog;
import io.coppice.engine.store.Patches;
import io.coppice.engine.table.AddedChecks;
import io.coppice.engine.table.PartCopier;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.UniqueKey;
import io.coppice.engine.version.JointPublications;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Alter;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.Removals;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.producer.PositionChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/** Numbers, deduplicates and commits the inserts of a table that is not replicated. Thread-safe. */
public final class LocalInserts {

  /** How many blocks of materialized views a table remembers that deduplicates nothing else. */
  public static final long VIEW_WINDOW = 10_000;

  private final TableState table;
  private final AddedChecks addedChecks;
  private final KeyReservations keys;
  private final PartSet parts;
  private final JointCommits jointCommits;
  private final JointPublications publications;
  private final Runnable afterCommit;

  /** Guards the log. It comes before the lock of the table's commits. */
  private final Lock idsLock = new ReentrantLock();

  private final DeduplicationLog deduplication;

  /** The {@link #lastDrop} whose ids are forgotten. */
  private volatile long followedDrop;

  /** How many cancelled parts were left when the needless ones were last removed. */
  private volatile int keptCancelled;

  /**
   * @param afterCommit runs after each attempt to commit
   */
  public LocalInserts(
      TableState table,
      JointCommits jointCommits,
      JointPublications publications,
      Runnable afterCommit)
      throws IOException {
    this.publications = publications;
    this.jointCommits = jointCommits;
    this.table = table;
    this.addedChecks = new AddedChecks(table);
    this.keys = new KeyReservations(table);
    this.parts = table.partSet();
    this.afterCommit = afterCommit;
    this.deduplication = new DeduplicationLog(table.disks().home(), remembered());
    deduplication.watch(this::noteForgotten);
    if (!table.readOnly()) {
      table.cancelled().load();
      for (Part part : parts.emptyParts()) {
        if (deduplication.names(part.name())
            && !table.cancelled().covers(part.name())
            && !table.cancelled().isDropped(part.name())) {
          table.cancelled().add(part.name(), 0); // a crash has ended its insert
        }
      }
      // Such a merge was not committed, or a later one has covered it.
      table
          .cancelled()
          .remove(
              name ->
                  parts.activeIn(name.partition()).stream()
                      .anyMatch(part -> hasRows(part) && !part.name().disjoint(name)));
      table.skipBlocksUpTo(table.cancelled().lastBlock());
    }
  }

  private static boolean hasRows(Part part) {
    return part.loaded().orElseThrow().rowCount() > 0;
  }

  public AddedChecks addedChecks() {
    return addedChecks;
  }

  private long remembered() {
    long window = deduplicationWindow();
    return window > 0 ? window : VIEW_WINDOW;
  }

  public long deduplicationWindow() {
    return TableKeys.NON_REPLICATED_DEDUPLICATION_WINDOW.in(table.entry().create().settings());
  }

  /**
   * The commit of parts that were written, not yet begun.
   *
   * @param begun the table when the rows' definition was taken: what has changed the definition
   *     since changes them too
   */
  public PlainCommit plan(String temporary, List<WrittenPart> written, TableState.Present begun) {
    return plan(temporary, written, begun, this::numbered, publications.current());
  }

  private PlainCommit plan(
      String temporary,
      List<WrittenPart> written,
      TableState.Present begun,
      UnaryOperator<PartName> naming,
      Optional<JointPublications.Publication> publication) {
    String prefix = PlainCommit.prefix(temporary);
    List<NewPart> added =
        written.stream()
            .map(
                part -> new NewPart(prefix + part.name(), part.name(), naming, NewPart.Effect.ADDS))
            .toList();
    IoAction following =
        () -> {
          for (NewPart part : added) {
            follow(part, begun, temporary + "_following");
            addedChecks.checkInserted(begun, part.directory(), part.written());
          }
        };
    return new PlainCommit(table, added, table.commits().readLock(), keys, following, publication);
  }

  /** Checks a unique key ahead of the commit, and reserves the keys until the result is run. */
  public Runnable reserveKeys(String temporary, List<WrittenPart> written) throws IOException {
    if (!UniqueKey.holds(table.create()) || written.isEmpty()) {
      return () -> {};
    }
    Map<PartName, String> added = new LinkedHashMap<>();
    written.forEach(
        part -> added.put(numbered(part.name()), PlainCommit.prefix(temporary) + part.name()));
    table.commits().readLock().lock();
    try {
      return keys.reserve(added, Map.of(), Set.of(), true)::close;
    } finally {
      table.commits().readLock().unlock();
    }
  }

  /** Lets a part follow the ALTERs that it has missed. */
  private void follow(NewPart part, TableState.Present begun, String place) throws IOException {
    List<Alter.Command> missed =
        new ArrayList<>(table.mutations().changesSince(begun.lastMutation(), part.written()));
    missed.addAll(Recomputation.ofInserted(begun.definition(), table.definition(), missed));
    if (missed.isEmpty()) {
      return;
    }
    Disk directory = table.directory();
    directory.beside(part.directory()).createDirectories(place);
    try {
      directory.rename(part.directory(), place + "/" + part.written());
      String followed =
          new PartCopier(table)
              .follow(directory.within(place), part.written(), missed, table.definition());
      directory.rename(place + "/" + followed, part.directory());
    } finally {
      Cleanup.run("delete " + place, () -> directory.deleteRecursively(place));
    }
  }

  /**
   * The commit of a transaction's parts, which takes the table exclusively.
   *
   * @param ids each with the {@link NewPart#written} name of its part
   * @param check runs when no other writer can change the table or, if there are ids, its ids
   */
  public PlainCommit planExclusive(
      List<NewPart> written, List<DeduplicationLog.Entry> ids, IoAction check) {
    PlainCommit commit =
        new PlainCommit(table, written, table.commits().writeLock(), keys, check, Optional.empty());
    return ids.isEmpty() ? commit : commit.with(new CommitIds(deduplication, idsLock, ids, true));
  }

  /**
   * Makes the commit of a transaction forget the ids of some parts. Its parts alone cannot do that,
   * because rows that are folded to nothing have none, and a merge may have covered an empty part.
   *
   * @param dropped asked when no other writer can change the table
   */
  public void forgetWith(PlainCommit commit, Predicate<PartName> dropped) throws IOException {
    if (table.cancelled().isNeeded()) {
      CommitIds ids =
          commit.ids().orElseGet(() -> new CommitIds(deduplication, idsLock, List.of(), true));
      ids.drop(dropped);
      commit.with(ids);
    }
  }

  /** Puts parts into the table, all or none. They may have been placed with those of others. */
  public TableInsert.Committed commit(PlainCommit commit) throws IOException {
    return committing(
        () -> {
          if (commit.placed()) {
            commit.activate();
          } else {
            jointCommits.commit(commit);
          }
          return new TableInsert.Committed(commit.number(), List.of(), 0);
        });
  }

  /** Puts parts into the table together with a producer's position. */
  public TableInsert.Committed commit(
      PlainCommit commit, LocalPositions positions, PositionChange change) throws IOException {
    if (commit.written().isEmpty()) {
      positions.change(change);
      return new TableInsert.Committed(List.of(), List.of(), 0);
    }
    return committing(
        () -> new TableInsert.Committed(positions.commit(commit, change), List.of(), 0));
  }

  /** As {@link #commitNew}, for parts that have one id each. */
  public TableInsert.Committed commit(
      String temporary, List<WrittenPart> written, List<String> blocks, TableState.Present begun)
      throws IOException {
    return commitNew(
        temporary,
        written,
        blocks.stream()
            .map(id -> PartIds.of(new PartIds.Id(id, Optional.empty(), List.of())))
            .toList(),
        List.of(),
        begun);
  }

  /** Puts the parts whose ids are new into the table, all at once. */
  public TableInsert.Committed commitNew(
      String temporary,
      List<WrittenPart> written,
      List<PartIds> ids,
      List<SplitClaim> claims,
      TableState.Present begun)
      throws IOException {
    idsLock.lock();
    try {
      if (written.stream().anyMatch(part -> part.rowCount() == 0)) {
        saveForgotten(); // no merge may come to remove the needless cancelled parts
      }
      KnownIds before = knownIds(any -> true);
      KnownIds.Sifted sifted =
          before.sift(written.stream().map(WrittenPart::name).toList(), ids, claims);
      reveal(before.parts(sifted.ids()));
      // As ClickHouse, which finds a duplicate with a number in its hand.
      table.nextBlocks(written.size() - sifted.fresh().size());
      List<PartIds> fresh = sifted.ofFresh(ids);
      boolean whole = fresh.stream().anyMatch(PartIds::isOfWholeBlock);
      if (whole || fresh.stream().anyMatch(part -> part.group().isPresent())) {
        jointCommits.records().requireNoneAbandoned();
      }
      PlainCommit commit = plan(temporary, sifted.ofFresh(written), begun);
      commit.with(
          new CommitIds(
              deduplication,
              idsLock,
              sifted.entries(commit.written(), claims),
              whole || !PartIds.groups(fresh).isEmpty()));
      return sifted.named(commit(commit).parts());
    } finally {
      idsLock.unlock();
    }
  }

  private KnownIds knownIds(Predicate<PartName> counting) {
    followDrops();
    deduplication.window(remembered());
    return new KnownIds(
        id -> deduplication.entry(id).filter(entry -> counting.test(entry.part())),
        claim -> deduplication.notes(claim, counting),
        this::isMutated);
  }

  /** Whether a mutation, a patch or a TTL may have changed the rows of an inserted part. */
  private boolean isMutated(PartName inserted) {
    PartName now = parts.covering(inserted).map(Part::name).orElse(inserted);
    return now.mutation() > inserted.maxBlock()
        || !table.mutations().pending(inserted).isEmpty()
        || !Patches.of(now, Patches.among(parts.active()), Long.MAX_VALUE).isEmpty()
        || !table.definition().ttl().isEmpty();
  }

  /**
   * Asks a question about the ids of the table, while no commit changes them.
   *
   * @param counting the parts whose ids count
   */
  public <T> T withIds(Predicate<PartName> counting, Function<KnownIds, T> question) {
    idsLock.lock();
    try {
      return question.apply(knownIds(counting));
    } finally {
      idsLock.unlock();
    }
  }

  /**
   * A retry that overtakes its first attempt must not be acknowledged while the rows are hidden.
   */
  public void reveal(List<PartName> holders) {
    if (!holders.isEmpty()) {
      try (JointPublications.Publication joint = publications.begin()) {
        joint.add(table.uuid(), () -> table.publisher().reveal(holders));
      }
    }
  }

  /** Puts the part of a group of inserts into the table, with a block number for each of them. */
  public TableInsert.Committed commitGroup(
      String temporary, List<WrittenPart> written, int inserts, TableState.Present begun)
      throws IOException {
    Check.invariant(written.size() == 1, "a group of inserts has %d parts", written.size());
    UnaryOperator<PartName> merged =
        name -> {
          long first = table.nextBlocks(inserts);
          return new PartName(name.partition(), first, first + inserts - 1, 1);
        };
    return commit(plan(temporary, written, begun, merged, Optional.empty()));
  }

  private <T> T committing(CatalogLock.Step<T> commit) throws IOException {
    try {
      return commit.run();
    } finally {
      publications.current().ifPresentOrElse(joint -> joint.last(afterCommit), afterCommit);
    }
  }

  /** The name with the table's next block number. */
  public PartName numbered(PartName name) {
    long block = table.nextBlock();
    return new PartName(name.partition(), block, block, name.level(), 0, name.days());
  }

  private long lastDrop() {
    return parts.lastDrop() + table.cancelled().drops();
  }

  /** A drop is visible before its statement forgets the ids. Others may come in between. */
  private void followDrops() {
    if (lastDrop() != followedDrop && table.isOpen()) {
      forgetDropped();
    }
  }

  /** Whether the rows of an inserted part were dropped or deleted. */
  public boolean isGone(PartName inserted) {
    return parts.covering(inserted).filter(LocalInserts::hasRows).isEmpty()
        && !table.cancelled().covers(inserted);
  }

  private void noteForgotten(List<DeduplicationLog.Entry> entries) {
    if (!entries.isEmpty()) {
      parts.note(
          entries.stream()
              .map(
                  one ->
                      new Removals.Removal(
                          Removals.Kind.IDS, Optional.of(one.part()), Optional.of(one.block())))
              .toList());
    }
  }

  /** Whether it has an id of one of some inserted parts. */
  public boolean hasIdOf(Predicate<PartName> inserted) {
    return withIds(any -> true, known -> !deduplication.blocksOf(inserted).isEmpty());
  }

  /** Rows of parts that are not there any more may come again. */
  public void forgetDropped() {
    idsLock.lock();
    try {
      long lastDrop = lastDrop();
      Cleanup.run(
          "write the deduplication log",
          () -> table.cancelled().finishDrops(() -> deduplication.forget(this::isGone)));
      table.skipBlocksUpTo(deduplication.lastUnsavedBlock());
      followedDrop = lastDrop;
    } finally {
      idsLock.unlock();
    }
  }

  /**
   * Before a DETACH: the texts of the ids that each part has. It gives none once rows have left the
   * table, because a merged part may then span their blocks.
   */
  public Function<PartName, List<String>> idsOfParts() {
    long lastDrop = lastDrop();
    Map<String, List<DeduplicationLog.Entry>> byPartition =
        withIds(any -> true, known -> deduplication.entries()).stream()
            .collect(Collectors.groupingBy(entry -> entry.part().partition()));
    return part ->
        byPartition.getOrDefault(part.partition(), List.of()).stream()
            .filter(entry -> lastDrop() == lastDrop && !entry.part().disjoint(part))
            .map(DeduplicationLog.Entry::fixingHolder)
            .map(entry -> entry.withNote(KnownIds.MUTATED_NOTE, 1))
            .map(DeduplicationLog.Entry::text)
            .toList();
  }

  /** Runs an ATTACH, and remembers the ids that it returns for the new parts. */
  public void attaching(CatalogLock.Step<Map<PartName, List<String>>> attach) throws IOException {
    long lastDrop = lastDrop();
    List<DeduplicationLog.Entry> entries = new ArrayList<>();
    attach
        .run()
        .forEach(
            (part, ids) -> ids.forEach(id -> entries.add(DeduplicationLog.Entry.parse(id, part))));
    holdingIds(
        () -> {
          if (lastDrop() == lastDrop) {
            followDrops();
            deduplication.window(remembered());
            Cleanup.run("write the deduplication log", () -> deduplication.addOldest(entries));
          }
        });
  }

  /** Durably forgets all blocks of some partitions. No block is added while they are chosen. */
  public void forgetIn(CatalogLock.Step<Predicate<String>> choice) throws IOException {
    holdingIds(
        () -> {
          Predicate<String> partitions = choice.run();
          deduplication.forget(name -> partitions.test(name.partition()));
        });
  }

  /** Runs work while no other thread changes the ids. It may take the table exclusively. */
  public void holdingIds(IoAction work) throws IOException {
    idsLock.lock();
    try {
      work.run();
    } finally {
      idsLock.unlock();
    }
  }

  /** Makes it durable that blocks were forgotten, before a merge can cover their numbers. */
  public void saveForgotten() throws IOException {
    followDrops();
    if (deduplication.hasUnsaved() || table.cancelled().all().size() > 2 * keptCancelled) {
      idsLock.lock();
      try {
        deduplication.save();
        table.cancelled().remove(name -> !deduplication.hasBlockOf(name));
        keptCancelled = table.cancelled().all().size();
      } finally {
        idsLock.unlock();
      }
    }
  }

  public void close() {
    idsLock.lock();
    try {
      try {
        deduplication.close();
      } catch (IOException e) {
        System.getLogger(LocalInserts.class.getName())
            .log(System.Logger.Level.WARNING, "deduplication log of " + table.name().text(), e);
      }
    } finally {
      idsLock.unlock();
    }
  }
}
