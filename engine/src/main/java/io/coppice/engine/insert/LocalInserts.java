package io.coppice.engine.insert;

import io.coppice.base.check.Check;
import io.coppice.engine.TableInsert;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.DeduplicationLog;
import io.coppice.engine.table.TableState;
import io.coppice.engine.version.JointPublications;
import io.coppice.language.setting.TableKeys;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.producer.PositionChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Numbers, deduplicates and commits the inserts of a table that is not replicated. Thread-safe. */
public final class LocalInserts {

  /** How many blocks of materialized views a table remembers that deduplicates nothing else. */
  public static final long VIEW_WINDOW = 10_000;

  private final TableState table;
  private final PartSet parts;
  private final JointCommits jointCommits;
  private final JointPublications publications;
  private final Runnable afterCommit;

  /** Guards itself. */
  private final DeduplicationLog deduplication;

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
    this.parts = table.partSet();
    this.afterCommit = afterCommit;
    this.deduplication = new DeduplicationLog(table.disks().home(), remembered());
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
   * @param known the last mutation when the rows' definition was taken: what has changed the
   *     definition since changes them too
   */
  public PlainCommit plan(String temporary, List<WrittenPart> written, long known) {
    return new PlainCommit(
        table, temporary, names(written), known, this::numbered, publications.current());
  }

  private static List<PartName> names(List<WrittenPart> written) {
    return written.stream().map(WrittenPart::name).toList();
  }

  /** Puts parts into the table, all or none. They may have been placed with those of others. */
  public TableInsert.Committed commit(PlainCommit commit) throws IOException {
    return committing(
        () -> {
          try (JointCommits.Intent intent =
              jointCommits.begin(commit.placed() ? List.of() : List.of(commit))) {
            commit.activate();
            intent.fulfilled();
            return new TableInsert.Committed(commit.number(), List.of(), 0);
          }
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
      String temporary, List<WrittenPart> written, List<String> blocks, long known)
      throws IOException {
    return commitNew(
        temporary,
        written,
        blocks.stream()
            .map(id -> PartIds.of(new PartIds.Id(id, Optional.empty(), List.of())))
            .toList(),
        List.of(),
        known);
  }

  /** Puts the parts whose ids are new into the table, all at once. */
  public TableInsert.Committed commitNew(
      String temporary,
      List<WrittenPart> written,
      List<PartIds> ids,
      List<SplitClaim> claims,
      long known)
      throws IOException {
    synchronized (deduplication) {
      deduplication.window(remembered());
      for (int i = 0; i < written.size(); i++) {
        for (SplitClaim claim : claimsOf(ids.get(i), claims)) {
          check(claim, written.get(i).name().partition());
        }
      }
      List<Optional<PartName>> earlier = findAll(ids);
      revealWithRetry(ids.stream().flatMap(this::holders).toList());
      List<List<String>> holders = new ArrayList<>();
      List<Integer> fresh = new ArrayList<>();
      for (int i = 0; i < written.size(); i++) {
        holders.add(
            ids.get(i)
                .holders(
                    id -> find(id).map(PartName::text),
                    earlier.get(i).map(PartName::text).orElse("")));
        if (earlier.get(i).isPresent()) {
          table.nextBlock(); // as ClickHouse, which finds out with a number in its hand
        } else {
          fresh.add(i);
        }
      }
      List<PartName> names =
          committing(
              () ->
                  commitRecorded(
                      plan(temporary, fresh.stream().map(written::get).toList(), known),
                      fresh.stream().map(ids::get).toList(),
                      claims));
      List<PartName> all = new ArrayList<>(Collections.nCopies(written.size(), null));
      for (int i = 0; i < names.size(); i++) {
        int place = fresh.get(i);
        all.set(place, names.get(i));
        holders.set(
            place, Collections.nCopies(ids.get(place).current().size(), names.get(i).text()));
      }
      return new TableInsert.Committed(
          all, holders.stream().map(own -> own.get(0)).toList(), 0, holders);
    }
  }

  /** The claims of an insert, and the note of a part that has a token. */
  private static List<SplitClaim> claimsOf(PartIds part, List<SplitClaim> ofInsert) {
    Optional<SplitClaim> own =
        part.note()
            .filter(any -> part.former().separate().isPresent())
            .map(
                note ->
                    SplitClaim.of(
                        SplitClaim.Kind.PARTITIONS,
                        0,
                        part.former().unified(),
                        note.block(),
                        note.whole()));
    return Stream.concat(ofInsert.stream(), own.stream()).toList();
  }

  private void check(SplitClaim claim, String partition) {
    deduplication.notes(claim.id()).forEach(claim::check);
    if (claim.rival().flatMap(token -> find(PartIds.Id.ofToken(partition, token, 0))).isPresent()) {
      throw claim.refusal();
    }
  }

  /** For each part, one that has its rows or those of its group. */
  private List<Optional<PartName>> findAll(List<PartIds> ids) {
    List<Optional<PartName>> found = new ArrayList<>();
    ids.forEach(part -> found.add(holders(part).findFirst()));
    for (List<Integer> group : PartIds.groups(ids)) {
      Optional<PartName> any =
          group.stream()
              .flatMap(i -> ids.get(i).written().stream())
              .flatMap(id -> find(id).stream())
              .findFirst();
      group.forEach(i -> found.set(i, found.get(i).or(() -> any)));
    }
    return found;
  }

  private Stream<PartName> holders(PartIds part) {
    return part.all().stream().flatMap(id -> find(id).stream());
  }

  private Optional<PartName> find(PartIds.Id id) {
    return deduplication.find(id.unified());
  }

  /** Looks for the ids of some parts. */
  public EarlierAttempts earlier(List<PartIds> ids) {
    synchronized (deduplication) {
      return new EarlierAttempts(
          ids.stream().flatMap(this::holders).findAny().isPresent(),
          ids.stream().anyMatch(part -> find(part.former()).isPresent()),
          true,
          false);
    }
  }

  /**
   * A retry that overtakes its first attempt must not be acknowledged while the rows are hidden.
   */
  private void revealWithRetry(List<PartName> holders) {
    if (!holders.isEmpty()) {
      try (JointPublications.Publication joint = publications.begin()) {
        joint.add(table.uuid(), () -> table.publisher().reveal(holders));
      }
    }
  }

  /** Puts the part of a group of inserts into the table, with a block number for each of them. */
  public TableInsert.Committed commitGroup(
      String temporary, List<WrittenPart> written, int inserts, long known) throws IOException {
    Check.invariant(written.size() == 1, "a group of inserts has %d parts", written.size());
    UnaryOperator<PartName> merged =
        name -> {
          long first = table.nextBlocks(inserts);
          return new PartName(name.partition(), first, first + inserts - 1, 1);
        };
    return commit(
        new PlainCommit(table, temporary, names(written), known, merged, Optional.empty()));
  }

  /**
   * A crash can leave some of the parts, but not some of a group. The retry then knows their
   * blocks, and adds the rest.
   */
  private List<PartName> commitRecorded(
      PlainCommit commit, List<PartIds> ids, List<SplitClaim> claims) throws IOException {
    if (ids.stream().anyMatch(part -> part.group().isPresent())) {
      jointCommits.requireNoneAbandoned();
    }
    try (commit) {
      commit.lock();
      List<PartName> names = commit.number();
      List<DeduplicationLog.Entry> entries = new ArrayList<>();
      for (int i = 0; i < names.size(); i++) {
        Map<String, Long> notes =
            claimsOf(ids.get(i), claims).stream()
                .filter(SplitClaim::isRemembered)
                .collect(
                    Collectors.toUnmodifiableMap(
                        SplitClaim::id, SplitClaim::note, (first, second) -> first));
        List<PartIds.Id> own = ids.get(i).written();
        for (int k = 0; k < own.size(); k++) {
          // The last id of a part stays longest in the window.
          entries.add(
              new DeduplicationLog.Entry(
                  own.get(k).unified(),
                  names.get(i),
                  ids.get(i).former().unified(),
                  k == own.size() - 1 ? notes : Map.of()));
        }
      }
      deduplication.record(entries);
      try {
        if (PartIds.groups(ids).isEmpty()) {
          commit.place();
          commit.activate();
        } else {
          try (JointCommits.Intent intent = jointCommits.beginNumbered(commit)) {
            commit.activate();
            intent.fulfilled();
          }
        }
      } catch (IOException | RuntimeException | Error e) {
        deduplication.abandon(entries);
        commit.closeAfter(e);
        throw e;
      }
      deduplication.remember(entries);
      return names;
    }
  }

  private <T> T committing(CatalogLock.Step<T> commit) throws IOException {
    try {
      return commit.run();
    } catch (IOException | RuntimeException e) {
      table.linkedFiles().forget();

      throw e;
    } finally {
      publications.current().ifPresentOrElse(joint -> joint.last(afterCommit), afterCommit);
    }
  }

  private PartName numbered(PartName name) {
    long block = table.nextBlock();
    return new PartName(name.partition(), block, block, name.level(), 0, name.days());
  }

  /** Rows of parts that are not there any more may come again. */
  public void forgetDropped() {
    synchronized (deduplication) {
      List<Part> active = parts.active();
      Cleanup.run(
          "write the deduplication log",
          () ->
              deduplication.forget(
                  name ->
                      active.stream()
                          .noneMatch(
                              part ->
                                  part.loaded().orElseThrow().rowCount() > 0
                                      && (part.name().equals(name) || part.name().covers(name)))));
      table.skipBlocksUpTo(deduplication.lastUnsavedBlock());
    }
  }

  /** Makes it durable that blocks were forgotten, before a merge can cover their numbers. */
  public void saveForgotten() throws IOException {
    if (deduplication.hasUnsaved()) {
      synchronized (deduplication) {
        deduplication.save();
      }
    }
  }

  public void close() {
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
