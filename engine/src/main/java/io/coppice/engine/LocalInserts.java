package io.coppice.engine;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.engine.store.DeduplicationLog;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.SyncedFiles;
import io.coppice.parts.write.WrittenPart;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;

/** Numbers, deduplicates and commits the inserts of a table that is not replicated. Thread-safe. */
final class LocalInserts {
  /** One insert of so many writes all its files, so that a damaged file breaks few parts. */
  private static final int MOST_SHARERS = 64;

  /** How many blocks of materialized views a table remembers that deduplicates nothing else. */
  static final long VIEW_WINDOW = 10_000;

  private final TableState table;
  private final PartSet parts;
  private final Runnable afterCommit;
  private final AtomicInteger sharers = new AtomicInteger();
  private volatile Optional<SyncedFiles> synced = Optional.empty();

  /** Guards itself. */
  private final DeduplicationLog deduplication;

  /**
   * @param afterCommit runs after each attempt to commit
   */
  LocalInserts(TableState table, Runnable afterCommit) throws IOException {
    this.table = table;
    this.parts = table.partSet();
    this.afterCommit = afterCommit;
    this.deduplication = new DeduplicationLog(table.directory(), remembered());
  }

  private long remembered() {
    long window = deduplicationWindow();
    return window > 0 ? window : VIEW_WINDOW;
  }

  long deduplicationWindow() {
    Literal window = table.entry().create().settings().get("non_replicated_deduplication_window");
    return window instanceof Literal.IntegerLiteral number ? number.value().longValue() : 0;
  }

  /**
   * Puts parts that were written into the table, all at once.
   *
   * @param known the last mutation when the rows' definition was taken: what has changed the
   *     definition since changes them too
   */
  TableInsert.Committed commit(
      String temporary, List<WrittenPart> written, List<String> blocks, long known)
      throws IOException {
    if (blocks.isEmpty()) {
      return new TableInsert.Committed(
          commit(temporary, written, List.of(), known, false, this::numbered), List.of(), 0);
    }
    synchronized (deduplication) {
      deduplication.window(remembered());
      List<Optional<PartName>> earlier = blocks.stream().map(deduplication::find).toList();
      List<WrittenPart> fresh = new ArrayList<>();
      List<String> freshBlocks = new ArrayList<>();
      for (int i = 0; i < written.size(); i++) {
        if (earlier.get(i).isPresent() || freshBlocks.contains(blocks.get(i))) {
          table.nextBlock(); // as ClickHouse, which finds out with a number in its hand
        } else {
          fresh.add(written.get(i));
          freshBlocks.add(blocks.get(i));
        }
      }
      List<PartName> names = commit(temporary, fresh, freshBlocks, known, true, this::numbered);
      List<PartName> all = new ArrayList<>();
      List<String> holders = new ArrayList<>();
      int next = 0;
      for (WrittenPart part : written) {
        boolean taken = next < fresh.size() && fresh.get(next).equals(part);
        holders.add(
            taken
                ? names.get(next).text()
                : earlier.get(all.size()).map(PartName::text).orElse(""));
        all.add(taken ? names.get(next++) : null);
      }
      return new TableInsert.Committed(all, holders, 0);
    }
  }

  /** Puts the part of a group of inserts into the table, with a block number for each of them. */
  TableInsert.Committed commitGroup(
      String temporary, List<WrittenPart> written, int inserts, long known) throws IOException {
    Check.invariant(written.size() == 1, "a group of inserts has %d parts", written.size());
    UnaryOperator<PartName> merged =
        name -> {
          long first = table.nextBlocks(inserts);
          return new PartName(name.partition(), first, first + inserts - 1, 1);
        };
    return new TableInsert.Committed(
        commit(temporary, written, List.of(), known, false, merged), List.of(), 0);
  }

  private List<PartName> commit(
      String temporary,
      List<WrittenPart> written,
      List<String> blocks,
      long known,
      boolean recorded,
      UnaryOperator<PartName> numbering)
      throws IOException {
    List<Part> prepared = new ArrayList<>();
    List<PartName> names = new ArrayList<>();
    table.commits().readLock().lock();
    try {
      List<DeduplicationLog.Entry> entries = new ArrayList<>();
      for (WrittenPart part : written) {
        names.add(table.arriving().add(() -> numbering.apply(part.name())));
        if (recorded) {
          entries.add(new DeduplicationLog.Entry(blocks.get(entries.size()), last(names)));
        }
      }
      boolean committed = false;
      try {
        if (recorded) {
          deduplication.add(entries);
        }
        committed = commitAs(temporary, written, names, known, prepared);
        return names;
      } finally {
        if (recorded && !committed) {
          deduplication.forget(names::contains);
        }
      }
    } finally {
      prepared.forEach(parts::rollback);
      table.arriving().remove(names);
      table.commits().readLock().unlock();
      afterCommit.run();
    }
  }

  private static PartName last(List<PartName> names) {
    return names.get(names.size() - 1);
  }

  private boolean commitAs(
      String temporary,
      List<WrittenPart> written,
      List<PartName> names,
      long known,
      List<Part> prepared)
      throws IOException {
    int next = 0;
    TableDefinition now = table.definition();
    for (WrittenPart part : written) {
      List<Alter.Command> missed = table.mutations().changesSince(known, part.name());
      String place = prefix(temporary) + part.name();
      if (!missed.isEmpty()) {
        Disk directory = table.directory();
        directory.createDirectories(temporary);
        directory.rename(place, temporary + "/" + part.name());
        place =
            temporary
                + "/"
                + new PartCopier(table)
                    .follow(directory.within(temporary), part.name(), missed, now);
      }
      prepared.add(prepare(place, names.get(next++)));
    }
    List<Part> all = List.copyOf(prepared);
    prepared.clear();
    parts.replace(all, List.of());
    return true;
  }

  private Part prepare(String place, PartName name) throws IOException {
    try {
      return parts.prepare(place, name);
    } catch (IOException | RuntimeException e) {
      synced = Optional.empty(); // a file that it shares may be damaged
      throw e;
    }
  }

  /** What the names of an insert's parts begin with until they are committed. */
  static String prefix(String temporary) {
    return temporary + "_";
  }

  /** Durable files that an insert may hard-link, which spares it their syncs. */
  Optional<SyncedFiles> syncedFiles() {
    return sharers.incrementAndGet() % MOST_SHARERS == 0 ? Optional.empty() : synced;
  }

  /**
   * Lets later inserts share the files of one that has written and synced all its own.
   *
   * @param names of its parts, null for a duplicate
   * @param known as for {@link #commit}; a part that followed an ALTER was written by other rules
   */
  void offer(List<PartName> names, long known) {
    if (!names.isEmpty() && names.get(0) != null && table.mutations().last() == known) {
      synced = SyncedFiles.read(table.directory(), names.get(0).text());
    }
  }

  private PartName numbered(PartName name) {
    long block = table.nextBlock();
    return new PartName(name.partition(), block, block, name.level(), 0, name.days());
  }

  /** Rows of parts that are not there any more may come again. */
  void forgetDropped() throws IOException {
    synchronized (deduplication) {
      List<Part> active = parts.active();
      deduplication.forget(
          name ->
              active.stream()
                  .noneMatch(
                      part ->
                          part.loaded().orElseThrow().rowCount() > 0
                              && (part.name().equals(name) || part.name().covers(name))));
    }
  }

  void close() {
    synchronized (deduplication) {
      try {
        deduplication.close();
      } catch (IOException e) {
        System.getLogger(LocalInserts.class.getName())
            .log(System.Logger.Level.WARNING, "deduplication log of " + table.name().text(), e);
      }
    }
  }
}
