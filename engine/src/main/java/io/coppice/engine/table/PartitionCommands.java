package io.coppice.engine.table;

import io.coppice.base.check.Threshold;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.AmbiguousTimes;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.store.PartFreezer;
import io.coppice.engine.store.PartitionIds;
import io.coppice.engine.store.Patches;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.type.DataType;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.ActiveParts;
import io.coppice.parts.set.DroppedParts;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.EmptyPart;
import io.coppice.parts.write.FrozenFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Drops, detaches, attaches, moves, replaces and freezes whole parts. New parts are prepared under
 * temporary names. Then all directories get their names at once. Dropped parts are covered by parts
 * without rows, as in ClickHouse.
 */
public final class PartitionCommands {
  private static final String COVERING = "tmp_empty_";
  private static final String CLONING = "tmp_replace_from_";

  /** More than an empty part takes, and more than a statement needs besides. */
  private static final long COVERING_BYTES = 256 << 10;

  private static final long SPARE_BYTES = 4 << 20;

  private final CatalogLock catalog;
  private final PartFreezer freezing;

  public PartitionCommands(EngineResources resources, CatalogLock catalog) {
    this.catalog = catalog;
    this.freezing = new PartFreezer(resources.disk(), resources.disks().otherRoots().values());
  }

  public static boolean serves(Command command) {
    return command instanceof Alter.DropPartition
        || command instanceof Alter.DetachPartition
        || command instanceof Alter.AttachPartition
        || command instanceof Alter.ReplacePartition
        || command instanceof Alter.MovePartitionToTable
        || command instanceof Alter.MovePartitionToDisk
        || command instanceof Alter.MovePartitionToShard
        || command instanceof Alter.FetchPartition
        || command instanceof Alter.ForgetPartition
        || command instanceof Alter.FreezePartition
        || command instanceof Alter.UnfreezePartition;
  }

  /** A directory in a table's. */
  private record Directory(TableState table, String name) {
    void delete() throws IOException {
      table.directory().deleteRecursively(name);
    }
  }

  /** Parts that are about to get their names. */
  private final class Change {
    /** Tells the tables of what the commit has changed besides the staged parts. */
    private final List<Runnable> notes = new ArrayList<>();

    private final Map<String, String> renames = new LinkedHashMap<>();
    private final Map<String, String> files = new LinkedHashMap<>();
    private final Map<TableState, List<Part>> staged = new LinkedHashMap<>();
    private final List<Directory> temporary = new ArrayList<>();
    private final List<Directory> replaced = new ArrayList<>();

    /** The directories of the parts that bring rows from elsewhere, by their new names. */
    private final Map<TableState, Map<PartName, String>> arriving = new LinkedHashMap<>();

    private final Map<TableState, Set<PartName>> leaving = new LinkedHashMap<>();

    /** Whether the arriving rows are known to have no key that would be there twice. */
    private boolean unique;

    private String path(TableState table, String directory) {
      return Layout.store(table.uuid()) + "/" + directory;
    }

    /** A part that lies in {@code directory} of the table's gets a name. */
    Part place(TableState table, String directory, PartName name) throws IOException {
      Part part = table.partSet().stage(directory, name);
      staged.computeIfAbsent(table, t -> new ArrayList<>()).add(part);
      renames.put(path(table, directory), path(table, name.text()));
      return part;
    }

    /** A part from elsewhere gets a name. Every route into a plain table ends here. */
    private void admit(TableState table, String directory, PartName name) throws IOException {
      place(table, directory, name);
      arriving.computeIfAbsent(table, any -> new LinkedHashMap<>()).put(name, directory);
    }

    private void checkKeys() throws IOException {
      for (Map.Entry<TableState, Map<PartName, String>> parts : arriving.entrySet()) {
        TableState table = parts.getKey();
        if (!unique && UniqueKey.holds(table.create())) {
          UniqueKey.checkNow(
              table, parts.getValue(), Map.of(), leaving.getOrDefault(table, Set.of()));
        }
      }
    }

    /** Attaches a directory with the table's next block number. */
    PartName attach(TableState table, String directory, PartName old) throws IOException {
      long block = table.nextBlock();
      PartName name =
          new PartName(old.partition(), block, block, attachedLevel(table, old), 0, old.days());
      admit(table, directory, name);
      return name;
    }

    /** A part of {@code detached/} comes back, as the table's definition is now. */
    PartName attachDetached(TableState table, PartIntake intake, String detached)
        throws IOException {
      PartName old = intake.detachedName(detached);
      String adapted = table.temporary();
      temporary.add(new Directory(table, adapted));
      if (!intake.detached(detached, old, adapted)) {
        return attach(table, "detached/" + detached, old);
      }
      PartName name = attach(table, adapted, old);
      Directory original = new Directory(table, "detached/deleting_" + detached);
      original.delete();
      renames.put(path(table, "detached/" + detached), path(table, original.name()));
      replaced.add(original);
      return name;
    }

    /** The active part goes: a part without rows takes its place. */
    void drop(TableState table, Part part) throws IOException {
      PartName name = covering(part.name());
      String directory = COVERING + name.text();
      temporary.add(new Directory(table, directory));
      writeEmpty(table, part, directory);
      place(table, directory, name).noteDrop();
      leaving.computeIfAbsent(table, any -> new HashSet<>()).add(part.name());
    }

    /** A copy of another table's part comes, under the next number. */
    PartName copy(TableState from, Part part, TableState to, Map<String, Literal> settings)
        throws IOException {
      long block = to.nextBlock();
      PartName old = copiedName(from, part.name(), to);

      PartName name = new PartName(old.partition(), block, block, old.level(), 0, old.days());
      String directory = CLONING + name.text();
      temporary.add(new Directory(to, directory));
      to.directory().deleteRecursively(directory);
      new PartIntake(to, settings).copy(from, part, directory, name);
      admit(to, directory, name);
      return name;
    }

    /** A copy goes to {@code detached/}. Returns its files. */
    Disk detach(TableState table, Part part) throws IOException {
      new PartCopier(table).requireNoPatchesUnlessDamaged(part);
      PartSet.Clone clone = table.partSet().cloneToDetached(part);
      temporary.add(new Directory(table, clone.path()));
      if (!new PartCopier(table)
          .pending(part)
          .isEmpty()) { // nothing would tell of them when it is attached
        String followed = table.temporary();
        temporary.add(new Directory(table, followed));
        try {
          new PartCopier(table).copy(part, table, followed);
          table.directory().deleteRecursively(clone.path());
          renames.put(path(table, followed), path(table, clone.wanted()));
          return table.directory().within(followed);
        } catch (EngineException e) {
          if (e.code().kind() != ErrorCode.Kind.CORRUPTION) {
            throw e.within(
                "can't detach part " + part.name() + " before its mutations are done or killed");
          }
          // Detaching is how an operator gets rid of a damaged part.
          System.getLogger(PartitionCommands.class.getName())
              .log(
                  System.Logger.Level.WARNING,
                  "damaged part {0} is detached without its pending mutations: {1}",
                  part.name(),
                  e.getMessage());
        }
      }
      renames.put(path(table, clone.path()), path(table, clone.wanted()));
      return table.directory().within(clone.path());
    }

    /** Drops parts with a few bytes for each, instead of a covering part. */
    void dropByList(TableState table, List<PartName> names) {
      DroppedParts list = DroppedParts.of(names);
      files.put(path(table, list.file()), list.text());
      notes.add(
          () -> {
            PartSet parts = table.partSet();
            parts.replace(List.of(), names);
            parts.parts().stream().map(Part::name).filter(list::has).forEach(parts::expire);
            table.dropLists().add(list);
          });
    }

    /** The ids of rows that have cancelled each other go with the parts, also after a crash. */
    void dropCancelled(TableState table, Predicate<PartName> which) throws IOException {
      table
          .cancelled()
          .dropping(which)
          .ifPresent(
              drop -> {
                files.put(path(table, drop.file()), drop.text());
                notes.add(() -> table.cancelled().noteDropped(drop));
              });
    }

    void carryOut(List<TableState> of) throws IOException {
      boolean done = false;
      try {
        if (!renames.isEmpty() || !notes.isEmpty()) {
          commit(
              of,
              renames,
              files,
              () -> {
                notes.forEach(Runnable::run);
                TablePublisher.together(staged.keySet(), this::activate);
              });
        }
        done = true;
      } finally {
        if (!done && of.stream().allMatch(TableState::isOpen)) {
          giveUp();
        }
      }
    }

    private void activate() {
      staged.forEach(
          (table, parts) -> {
            parts.forEach(table.partSet()::placed);
            table.partSet().replace(parts, List.of());
          });
    }

    void giveUp() {
      staged.forEach(
          (table, parts) ->
              parts.stream()
                  .filter(p -> p.state() == io.coppice.parts.set.PartState.TEMPORARY)
                  .forEach(table.partSet()::unstage));
      for (Directory directory : temporary) {
        Cleanup.run("delete " + directory.name() + " before the next start", directory::delete);
      }
    }
  }

  /** The name of the part without rows that takes the place of a dropped one. */
  public static PartName covering(PartName old) {
    return new PartName(
        old.partition(),
        old.minBlock(),
        old.maxBlock(),
        old.level() + 1,
        old.mutation(),
        old.days());
  }

  /** Writes the part without rows that takes the place of a dropped one. */
  public static void writeEmpty(TableState table, Part dropped, String directory)
      throws IOException {
    EmptyPart.write(
        table.disks().forEmptyParts(),
        directory,
        table.definition(),
        dropped.loaded().orElseThrow(),
        table.allocator());
  }

  /** Renames directories of parts at once, and says so to their sets. */
  private void commit(
      List<TableState> of, Map<String, String> renames, Map<String, String> files, IoAction then) {
    catalog.change(
        "change parts of table " + of.get(0).name().text(),
        () -> changeParts(catalog.get(), of, renames, files, then));
  }

  /**
   * Runs {@link Catalog#changeParts} for some open tables, under the catalog's lock.
   *
   * @param then tells the tables of their new parts
   */
  public static void changeParts(
      Catalog catalog,
      List<TableState> of,
      Map<String, String> renames,
      Map<String, String> files,
      IoAction then)
      throws IOException {
    for (TableState table : of) {
      if (!table.isOpen()) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_TABLE,
            "table %s was dropped or detached while the statement ran; if it was detached,"
                + " attach it and run the statement again",
            table.name().text());
      }
    }
    boolean renamed = false;
    try {
      catalog.changeParts(renames, files);
      renamed = true;
      then.run();
    } catch (EngineException e) {
      // The directories are renamed when the disk works again, and opening them sees that.
      markStale(of);
      retire(of, "the disk failed");
      throw e;
    } catch (OutOfMemoryError | IllegalArgumentException e) {
      // try-with-resources throws the second if the JVM throws one OutOfMemoryError twice.
      if (renamed || catalog.hasUnfinishedChange()) {
        markStale(of); // first, because even a literal needs memory at its first use
        retire(of, "memory ran out");
      }
      throw e;
    }
  }

  /**
   * Closes tables whose parts on the disk are not those in memory. Work that has begun on them
   * cannot commit any more.
   */
  public static void retire(List<TableState> tables, String cause) {
    markStale(tables);
    String why = "is closed, because " + cause + " in a change of its parts; DETACH and ATTACH it";
    tables.stream()
        .filter(table -> !table.isRetired())
        .forEach(table -> table.retire(why, () -> {}));
  }

  private static void markStale(List<TableState> tables) {
    for (int i = 0; i < tables.size(); i++) { // an iterator would need memory
      tables.get(i).partSet().markStale();
    }
  }

  private interface Filling {
    void fill(Change change) throws IOException;
  }

  private void change(List<TableState> of, Filling filling) throws IOException {
    of.forEach(table -> table.refills().trim(table.partSet()));
    Change change = new Change();
    boolean filled = false;
    try {
      filling.fill(change);
      change.checkKeys();
      Cancellation.current().check();
      filled = true;
    } finally {
      if (!filled) {
        change.giveUp();
      }
    }
    change.carryOut(of);
    for (Directory directory : change.replaced) {
      Cleanup.run("delete a replaced part", directory::delete);
    }
  }

  /** Works on two tables alone, always in the same order, so that nobody waits for ever. */
  private static void exclusively(TableState one, TableState other, IoAction work)
      throws IOException {
    if (one == other) {
      one.exclusively(work);
      return;
    }
    boolean inOrder = one.uuid().compareTo(other.uuid()) < 0;
    TableState first = inOrder ? one : other;
    TableState second = inOrder ? other : one;
    first.exclusively(() -> second.exclusively(work));
  }

  /** Takes all rows out of a table. */
  public void truncate(TableState table) throws IOException {
    table.exclusively(
        () -> drop(table, withRows(table, name -> true), name -> true, Optional.empty()));
  }

  private void drop(
      TableState table,
      List<Part> parts,
      Predicate<PartName> cancelled,
      Optional<Function<PartName, List<String>>> detachedIds)
      throws IOException {
    boolean detach = detachedIds.isPresent();
    boolean listed =
        !detach
            && !parts.isEmpty()
            && (Threshold.COVERED_PARTS.isExceededBy(parts.size())
                || !hasRoomToCover(table, parts.size()));
    change(
        List.of(table),
        change -> {
          change.dropCancelled(table, cancelled);
          if (listed) {
            change.dropByList(table, parts.stream().map(Part::name).toList());
            return;
          }
          Map<PartName, Disk> detached = new LinkedHashMap<>();
          for (Part part : parts) {
            if (detach) {
              detached.put(part.name(), change.detach(table, part));
            }
            change.drop(table, part);
          }
          if (detach) {
            DetachedHistory.detaching(table, detached, detachedIds.get())
                .forEach((file, text) -> change.files.put(change.path(table, file), text));
          }
        });
  }

  /**
   * Covers the listed parts that could not be deleted, as far as the disk has room. ClickHouse and
   * earlier releases ignore the lists.
   *
   * @return false if room was lacking
   */
  public boolean coverListed(TableState table, TableCleaner cleaner) {
    boolean complete = true;
    for (DroppedParts list : table.dropLists()) {
      Map<PartName, PartSnapshot> held = cleaner.holdListed(list);
      List<PartName> left = List.copyOf(held.keySet());
      int step = Threshold.COVERED_PARTS.size();
      // The drop is committed, so it is too late to cancel it.
      try (Cancellation.Binding bound = new Cancellation().bind()) {
        for (int from = 0; from < left.size(); from += step) {
          List<PartName> some = left.subList(from, Math.min(left.size(), from + step));
          if (hasRoomToCover(table, some.size())) {
            table.exclusively(() -> cover(table, list, some));
          } else {
            complete = false;
          }
        }
      } catch (IOException | EngineException e) {
        throw new EngineException(
            ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
            ("the parts of table %s are dropped, but some are still on disk, and ClickHouse"
                    + " and earlier releases would still read those that %s lists. Do not open the"
                    + " data directory with ClickHouse or an earlier release until that file is gone:"
                    + " %s")
                .formatted(table.name().text(), list.file(), e.getMessage()),
            e);
      } finally {
        held.values().forEach(PartSnapshot::close);
      }
    }
    return complete;
  }

  private void cover(TableState table, DroppedParts list, List<PartName> held) throws IOException {
    PartSet parts = table.partSet();
    table.directory().syncDirectory(""); // a failed deletion may have renamed some
    change(
        List.of(table),
        change -> {
          Set<PartName> covered = new LinkedHashSet<>();
          for (PartName name : held) {
            PartName listed = list.holding(name).orElseThrow();
            if (parts.covering(name).isEmpty()
                && table.directory().exists(name.text())
                && covered.add(listed)) {
              // The listed part may be deleted already, while one of its sources is still read.
              LoadedPart files = parts.open(table.directory().within(name.text()), name);
              change.drop(table, Part.outsideSet(listed, files));
            }
          }
        });
  }

  private static boolean hasRoomToCover(TableState table, int partCount) throws IOException {
    return table.disks().hasRoomToCover(SPARE_BYTES + COVERING_BYTES * partCount);
  }

  /**
   * Runs a command that leaves the active parts as they are, and so is the same on a replica.
   *
   * @return false if the command is of another kind
   */
  public boolean runOnFiles(TableState table, Command command, Map<String, Literal> settings)
      throws IOException {
    if (command instanceof Alter.DropPartition drop && drop.detached()) {
      dropDetached(table, drop.partition(), settings);
    } else if (command instanceof Alter.FreezePartition freeze) {
      table.completeSnapshot().close(); // refused during a restore
      table.publisher().awaitAnnounced();
      freeze(table, freeze, settings);
    } else if (command instanceof Alter.UnfreezePartition unfreeze) {
      Predicate<PartName> meant =
          unfreeze.partition().map(p -> meant(table, p)).orElse(name -> true);
      freezing.unfreeze(table.uuid(), meant, unfreeze.name(), this::rename);
    } else {
      return false;
    }
    return true;
  }

  private void freeze(TableState table, Alter.FreezePartition freeze, Map<String, Literal> settings)
      throws IOException {
    Predicate<PartName> meant = freeze.partition().map(p -> meant(table, p)).orElse(any -> true);
    if (table.present().history().isEmpty()) {
      table.exclusively(() -> freeze(table, withRows(table, meant), freeze, Moment.of(table)));
      return;
    }
    // A replica freezes the parts that its readers see, which have whole transactions.
    AtomicReference<Moment> moment = new AtomicReference<>();
    AtomicBoolean done = new AtomicBoolean();
    while (!done.get()) {
      table.hooks().betweenAlters(() -> moment.set(Moment.of(table)));
      table.exclusively(
          () -> {
            try (HeldTable held = table.publisher().hold(true)) {
              if (!ChangeKeys.COPPICE_ALLOW_PARTIAL_TRANSACTIONS.in(settings)) {
                held.requireComplete();
              }
              done.set(table.present().history().equals(moment.get().schema().history()));
              if (done.get()) {
                freeze(table, withRows(held.storedParts(), meant), freeze, moment.get());
              }
            }
          });
    }
  }

  private static boolean isNeeded(PartName patch, List<PartName> parts) {
    return parts.stream().anyMatch(part -> !part.patch() && Patches.pending(patch, part));
  }

  /** A table's definition, and the position of its history at that definition. */
  private record Moment(TableState.Present schema, String position) {
    static Moment of(TableState table) throws IOException {
      return new Moment(
          table.present(), DetachedHistory.freezing(table) + " " + table.hooks().schemaMark());
    }
  }

  private void freeze(
      TableState table, List<Part> chosen, Alter.FreezePartition freeze, Moment moment)
      throws IOException {
    // A plain table has written its patches into their parts, and deletes them later.
    List<PartName> names = chosen.stream().map(Part::name).toList();
    List<Part> parts =
        chosen.stream()
            .filter(part -> !part.name().patch() || isNeeded(part.name(), names))
            .toList();
    TableState.Present schema = moment.schema();
    PartFreezer.Finishing recording =
        (part, copy) -> {
          // A FREEZE writes nothing to a bucket.
          if (!part.name().patch() && table.disks().of(part).disk().objects().isEmpty()) {
            FrozenPart record =
                FrozenPart.of(
                    table,
                    part.name(),
                    moment.position(),
                    schema.changes(part),
                    schema.entry().create());
            FrozenFile.add(copy, record.text(), table.allocator());
          }
        };
    freezing.freeze(
        table.uuid(), parts, part -> origin(table, part), freeze.name(), recording, this::rename);
    parts.forEach(Part::noteFrozen);
  }

  /** Deletes a local backup of all tables. */
  public void unfreeze(String name) throws IOException {
    freezing.unfreeze(name, this::rename);
  }

  private static PartFreezer.Origin origin(TableState table, Part part) {
    TableDisks.Member member = table.disks().of(part);
    return new PartFreezer.Origin(
        member.disk().root(), member.plain() ? Optional.empty() : Optional.of(member.directory()));
  }

  /** Renames directories that are no active parts, all or none. */
  private void rename(Map<String, String> renames) {
    if (!renames.isEmpty()) {
      catalog.change("rename directories of parts", () -> catalog.get().renameParts(renames));
    }
  }

  /** Adds parts that lie in temporary directories of the table, all or none also after a crash. */
  void add(TableState table, Map<PartName, String> parts) throws IOException {
    table.directory().syncDirectory("");
    change(
        List.of(table),
        change -> {
          for (Map.Entry<PartName, String> part : parts.entrySet()) {
            change.place(table, part.getValue(), part.getKey());
          }
        });
  }

  private static Predicate<PartName> meant(TableState table, PartitionId partition) {
    return PartitionIds.meant(table.definition(), partition, table.allocator());
  }

  private static List<Part> withRows(TableState table, Predicate<PartName> meant) {
    return withRows(table.partSet().active(), meant);
  }

  private static List<Part> withRows(List<Part> parts, Predicate<PartName> meant) {
    return parts.stream()
        .filter(p -> p.loaded().orElseThrow().rowCount() > 0 && meant.test(p.name()))
        .toList();
  }

  /** The parts that a DROP or DETACH takes. DETACH also takes parts whose rows are all deleted. */
  private static List<Part> there(TableState table, Predicate<PartName> meant, boolean detach) {
    return table.partSet().active().stream()
        .filter(p -> p.loaded().orElseThrow().rowCount() > 0 || detach && !p.ofDrop())
        .filter(p -> !p.name().patch() && meant.test(p.name()))
        .toList();
  }

  private static List<Part> chosen(TableState table, Optional<PartitionId> partition) {
    return withRows(table, partition.map(p -> meant(table, p)).orElse(name -> true));
  }

  /** The parts whose rows go to another table. A patch part would change other rows there. */
  private static List<Part> leaving(TableState table, PartitionId partition) {
    return withRows(table, meant(table, partition).and(name -> !name.patch()));
  }

  public static PartName partName(TableState table, String text) {
    Optional<PartName> name =
        table.definition().oldSyntax() ? PartName.tryParseWithDays(text) : PartName.tryParse(text);
    return name.orElseThrow(
        () ->
            EngineException.of(
                ErrorCode.BAD_DATA_PART_NAME,
                "'%s' is not a valid part name, expected one like 202601_1_5_1; system.parts"
                    + " lists the names",
                text));
  }

  /**
   * Drops or detaches partitions and parts, all at once.
   *
   * @param detachedIds present for a DETACH: the deduplication ids that each part takes along
   */
  public void dropAll(
      TableState table,
      List<PartitionId> partitions,
      Optional<Function<PartName, List<String>>> detachedIds)
      throws IOException {
    table.exclusively(
        () -> {
          Set<Part> chosen = new LinkedHashSet<>();
          for (PartitionId partition : partitions) {
            chosen.addAll(named(table, partition, detachedIds.isPresent()));
          }
          List<Predicate<PartName>> taken = new ArrayList<>();
          for (PartitionId partition : partitions) {
            taken.add(
                partition instanceof PartitionId.Part named
                    ? Predicate.not(partName(table, named.name())::disjoint)
                    : meant(table, partition));
          }
          drop(
              table,
              List.copyOf(chosen),
              name -> taken.stream().anyMatch(one -> one.test(name)),
              detachedIds);
        });
  }

  private static List<Part> named(TableState table, PartitionId partition, boolean detach) {
    if (!(partition instanceof PartitionId.Part named)) {
      return there(table, meant(table, partition), detach);
    }
    PartName name = partName(table, named.name());
    List<Part> part = there(table, name::equals, detach);
    if (part.isEmpty()) {
      throw EngineException.of(
          ErrorCode.NO_SUCH_DATA_PART,
          "table %s has no active part %s; system.parts lists the active parts",
          table.name().text(),
          name);
    }
    return part;
  }

  private static Optional<DetachedName> detachedName(TableState table, String directory) {
    return table.definition().oldSyntax()
        ? DetachedName.tryParseWithDays(directory)
        : DetachedName.tryParse(directory);
  }

  private static List<String> detached(TableState table, PartitionId partition, boolean anyReason)
      throws IOException {
    List<String> there = table.partSet().detached();
    if (partition instanceof PartitionId.Part named) {
      if (!there.contains(named.name())) {
        throw EngineException.of(
            ErrorCode.BAD_DATA_PART_NAME,
            "there is no %s in detached/ of table %s; system.detached_parts lists what is there",
            named.name(),
            table.name().text());
      }
      return List.of(named.name());
    }
    Predicate<PartName> meant = meant(table, partition);
    return there.stream()
        .filter(
            directory ->
                detachedName(table, directory)
                    .filter(n -> anyReason || n.reason().isEmpty())
                    .filter(n -> meant.test(n.part()))
                    .isPresent())
        .toList();
  }

  /** Tells where the directories of {@code detached/} come from. */
  public interface Origins {
    /** A text that is equal for parts whose names can be compared; empty if nothing is known. */
    String of(String directory) throws IOException;
  }

  /** The directories that an ATTACH takes. A part hides only those of its own origin. */
  public static List<String> attachable(TableState table, PartitionId partition, Origins origins)
      throws IOException {
    boolean named = partition instanceof PartitionId.Part;
    Map<String, Map<String, String>> byOrigin = new LinkedHashMap<>();
    for (String directory : detached(table, partition, false)) {
      String origin = origins.of(directory);
      if (origin.isEmpty()) {
        origin =
            FrozenPart.read(table.directory().within("detached/" + directory))
                .map(FrozenPart::origin)
                .orElse("");
      }
      String name = detachedPart(table, directory).text();
      if (named || !origin.isEmpty() || directory.equals(name)) {
        byOrigin.computeIfAbsent(origin, any -> new LinkedHashMap<>()).putIfAbsent(name, directory);
      }
    }
    List<String> found = new ArrayList<>();
    byOrigin
        .values()
        .forEach(parts -> uncovered(parts.keySet()).forEach(name -> found.add(parts.get(name))));
    found.sort(Comparator.comparing(directory -> detachedPart(table, directory)));
    // A part can have passed the version of a detached patch without its values.
    Set<String> partitions =
        found.stream().map(one -> detachedPart(table, one).partition()).collect(Collectors.toSet());
    for (String directory : detached(table, new PartitionId.All(), false)) {
      PartName part = detachedPart(table, directory);
      if (part.patch()
          && directory.equals(part.text())
          && (found.contains(directory)
              || part.patchedPartition().filter(partitions::contains).isPresent())) {
        throw EngineException.of(
            ErrorCode.SUPPORT_IS_DISABLED,
            "nothing was attached: the patch part detached/%s holds a lightweight UPDATE that"
                + " cannot be applied here, because it refers to parts by their former names."
                + " Attach in ClickHouse, or give the update up with DROP DETACHED PART",
            directory);
      }
    }

    return found;
  }

  /** A merge passes over the blocks of a detached part, so detached parts may intersect. */
  private static List<String> uncovered(Set<String> detached) {
    return ActiveParts.of(
            detached,
            Optional.empty(),
            (one, other) ->
                EngineException.of(
                    ErrorCode.BAD_DATA_PART_NAME,
                    "the detached parts %s and %s have blocks in common, so they may have the same rows; use ATTACH PART or DROP DETACHED PART for one of them, then repeat the statement",
                    one,
                    other))
        .active();
  }

  /** The part that a directory of detached/ is named after. */
  public static PartName detachedPart(TableState table, String directory) {
    return detachedName(table, directory)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.BAD_DATA_PART_NAME,
                    "'%s' is not a valid part name; system.detached_parts lists the names",
                    directory))
        .part();
  }

  /** Rows that were folded stay known as such, so that FINAL and merges need not. */
  public static long attachedLevel(TableState table, PartName old) {
    return table.definition().kind() != MergingKind.PLAIN ? Math.min(old.level(), 1) : 0;
  }

  /**
   * The name that the copy of a part is numbered from. A level above 0 says that the rows are
   * folded, which does not hold for an engine that folds by other rules.
   */
  public static PartName copiedName(TableState from, PartName old, TableState to) {
    return copiedName(from.definition(), old, to.definition());
  }

  static PartName copiedName(TableDefinition a, PartName old, TableDefinition b) {
    return b.kind() == MergingKind.PLAIN
            || (a.kind() == b.kind()
                && a.sortingKey().size() <= b.sortingKey().size()
                && texts(a.engineArguments()).equals(texts(b.engineArguments())))
        ? old
        : new PartName(
            old.partition(), old.minBlock(), old.maxBlock(), 0, old.mutation(), old.days());
  }

  /** Returns the new parts, each with the deduplication ids that it had at its DETACH. */
  public Map<PartName, List<String>> attach(
      TableState table, PartitionId partition, Map<String, Literal> settings) throws IOException {
    Map<PartName, List<String>> ids = new LinkedHashMap<>();
    table.exclusively(
        () -> {
          DetachedHistory history = DetachedHistory.read(table.directory());
          List<String> chosen = attachable(table, partition, history::origin);
          // A user may have made detached/ itself, and a start needs it to finish the journal.
          table.directory().syncDirectory("");
          change(
              List.of(table),
              change -> {
                PartIntake intake = new PartIntake(table, settings);
                for (String directory : chosen) {
                  ids.put(change.attachDetached(table, intake, directory), history.ids(directory));
                }
              });
        });
    return ids;
  }

  /** Files that are written together with adopted parts. */
  interface Receipt {
    /**
     * Gets the new name of each part, and returns their contents by the paths below the engine's
     * root.
     */
    Map<String, String> prepare(Map<PartName, PartName> names);
  }

  /**
   * Gives a table parts that lie durably in directories of its own, all or none. The caller has the
   * table exclusively.
   *
   * @param unique whether the parts are known to give the table no key twice
   */
  void adopt(TableState table, Map<PartName, String> parts, boolean unique, Receipt receipt)
      throws IOException {
    change(
        List.of(table),
        change -> {
          change.unique = unique;
          Map<PartName, PartName> names = new LinkedHashMap<>();
          for (Map.Entry<PartName, String> part : parts.entrySet()) {
            names.put(part.getKey(), change.attach(table, part.getValue(), part.getKey()));
          }
          change.files.putAll(receipt.prepare(names));
        });
  }

  /** As {@link #adopt}, in the place of some partitions; gives the new names. */
  public List<PartName> adoptInPlaceOf(
      TableState table, Map<PartName, String> parts, Predicate<String> replaced)
      throws IOException {
    List<PartName> names = new ArrayList<>();
    change(
        List.of(table),
        change -> {
          change.dropCancelled(table, name -> replaced.test(name.partition()));
          for (Part part : withRows(table, name -> replaced.test(name.partition()))) {
            change.drop(table, part);
          }
          for (Map.Entry<PartName, String> part : parts.entrySet()) {
            names.add(change.attach(table, part.getValue(), part.getKey()));
          }
          names.stream()
              .filter(name -> replaced.test(name.partition()))
              .forEach(table.refills()::note);
        });
    return names;
  }

  private void dropDetached(TableState table, PartitionId partition, Map<String, Literal> settings)
      throws IOException {
    if (!LimitKeys.ALLOW_DROP_DETACHED.in(settings)) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "DROP DETACHED deletes permanently; add SETTINGS allow_drop_detached = 1 to do so");
    }
    if (table.hooks().dropDetached(() -> detached(table, partition, true))) {
      return;
    }
    table.exclusively(
        () -> {
          String detached = Layout.store(table.uuid()) + "/detached/";
          Map<String, String> renames = new LinkedHashMap<>();
          List<String> dropped = detached(table, partition, true);
          for (String directory : dropped) {
            table.directory().deleteRecursively("detached/deleting_" + directory);
            renames.put(detached + directory, detached + "deleting_" + directory);
          }
          rename(renames);
          for (String directory : dropped) {
            Cleanup.run(
                "delete a detached part",
                new Directory(table, "detached/deleting_" + directory)::delete);
          }
          table.hooks().droppedDetached();
        });
  }

  // Between tables

  public static void refuseAll(PartitionId partition, String what) {
    if (partition instanceof PartitionId.All) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "%s does not accept PARTITION ALL; name one partition",
          what);
    }
  }

  /** The parts that are to be copied, if they may be. */
  public static List<Part> source(
      TableState from, TableState table, Alter.ReplacePartition replace) {
    if (replace.replace()) {
      refuseAll(replace.partition(), "REPLACE");
    }
    checkAlike(from, table);
    List<Part> source = leaving(from, replace.partition());
    if (replace.replace() && source.isEmpty()) {
      throw emptySource(from, table, replace.partition());
    }
    return source;
  }

  public static EngineException emptySource(
      TableState from, TableState table, PartitionId partition) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "table %s has no %s: replacing would only drop the rows that %s has in that"
            + " partition; use DROP PARTITION if you mean that, or set %s = 1 to let REPLACE"
            + " PARTITION drop them",
        from.name().text(),
        partition.text(),
        table.name().text(),
        ChangeKeys.ALLOW_REPLACE_PARTITION_FROM_EMPTY_SOURCE);
  }

  /** Whether a command is a REPLACE PARTITION whose source fits, and has no rows of it. */
  public static boolean replacesByNothing(
      TableState from, TableState table, Alter.ReplacePartition copy) {
    if (!copy.replace()) {
      return false;
    }
    refuseAll(copy.partition(), "REPLACE");
    checkAlike(from, table);
    from.completeSnapshot().close(); // refused during a restore
    return leaving(from, copy.partition()).isEmpty();
  }

  public void replace(
      TableState table,
      TableState from,
      Alter.ReplacePartition replace,
      Map<String, Literal> settings)
      throws IOException {
    exclusively(
        table,
        from,
        () -> {
          List<Part> source = source(from, table, replace);
          change(
              from == table ? List.of(table) : List.of(table, from),
              change -> {
                if (replace.replace()) {
                  table.nextBlock(); // which ClickHouse gives to the range that it drops
                  change.dropCancelled(table, meant(table, replace.partition()));
                  for (Part part : chosen(table, Optional.of(replace.partition()))) {
                    change.drop(table, part);
                  }
                }
                for (Part part : source) {
                  PartName name = change.copy(from, part, table, settings);
                  if (replace.replace()) {
                    table.refills().note(name);
                  }
                }
              });
        });
  }

  /** Gives the parts of some partitions new block numbers in their order, and no stored row ids. */
  public void renumber(TableState table, Set<String> partitions) throws IOException {
    table.exclusively(
        () ->
            change(
                List.of(table),
                change -> {
                  change.unique = true;
                  for (Part part : withRows(table, name -> partitions.contains(name.partition()))) {
                    change.drop(table, part);
                    table.refills().note(change.copy(table, part, table, Map.of()));
                  }
                }));
  }

  public void move(
      TableState table,
      TableState to,
      Alter.MovePartitionToTable move,
      Map<String, Literal> settings)
      throws IOException {
    if (to == table) {
      return;
    }
    exclusively(
        table,
        to,
        () -> {
          checkAlike(table, to);

          // An insert whose parts are hidden comes after the move.
          List<Part> source = table.publisher().visible(leaving(table, move.partition()));
          change(
              List.of(table, to),
              change -> {
                for (Part part : source) {
                  change.copy(table, part, to, settings);
                }
                change.dropCancelled(table, meant(table, move.partition()));
                for (Part part : source) {
                  change.drop(table, part);
                }
              });
        });
  }

  /** Parts of one table are parts of another when both have the same columns and keys. */
  public static void checkAlike(TableState from, TableState to) {
    TableDefinition a = from.definition();
    TableDefinition b = to.definition();
    if (!structure(a, Set.of()).equals(structure(b, Set.of()))
        && !structure(a, from.ambiguousColumns()).equals(structure(b, to.ambiguousColumns()))) {
      throw EngineException.of(
          ErrorCode.INCOMPATIBLE_COLUMNS,
          "tables %s and %s have different columns: %s, expected %s; use INSERT SELECT instead",
          from.name().text(),
          to.name().text(),
          structure(a, Set.of()),
          structure(b, Set.of()));
    }
    boolean ordered =
        texts(a.sortingKey()).equals(texts(b.sortingKey()))
            && a.descending().equals(b.descending());
    String different =
        !ordered
            ? "ordering"
            : !texts(a.partitionKey()).equals(texts(b.partitionKey()))
                ? "partition key"
                : a.primaryKeySize() != b.primaryKeySize()
                    ? "primary key"
                    : a.oldSyntax() != b.oldSyntax()
                        ? "form of part names"
                        : !fit(indexes(a), indexes(b), strict(to))
                            ? "secondary indices"
                            : !fit(projections(from), projections(to), strict(to))
                                ? "projections"
                                : "";
    if (!different.isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "tables %s and %s have different %s; use INSERT SELECT instead",
          from.name().text(),
          to.name().text(),
          different);
    }
  }

  /** Parts may lack what their new table has, but bring nothing that it has not. */
  private static boolean fit(Set<String> from, Set<String> to, boolean strict) {
    return to.containsAll(from) && (!strict || from.size() == to.size());
  }

  private static boolean strict(TableState to) {
    return TableKeys.ENFORCE_INDEX_STRUCTURE_MATCH_ON_PARTITION_MANIPULATION.in(
        to.create().settings());
  }

  private static Set<String> indexes(TableDefinition table) {
    return table.indexes().stream()
        .map(i -> i.name() + " " + i.expression().text() + " " + i.type().text() + i.granularity())
        .collect(Collectors.toSet());
  }

  private static Set<String> projections(TableState table) {
    return table.create().projections().stream()
        .map(p -> p.name() + " " + p.select())
        .collect(Collectors.toSet());
  }

  /** The types of the stored columns, of which the ambiguous ones count as times without a zone. */
  private static Map<String, String> structure(TableDefinition table, Set<String> ambiguous) {
    Map<String, String> types = new java.util.TreeMap<>();
    for (ColumnDefinition column : table.storedColumns()) {
      DataType type = column.type();
      types.put(
          column.name(),
          (ambiguous.contains(column.name()) ? AmbiguousTimes.withoutZone(type) : type).text());
    }
    return types;
  }

  static List<String> texts(List<Expression> expressions) {
    return expressions.stream().map(Expression::text).toList();
  }
}
