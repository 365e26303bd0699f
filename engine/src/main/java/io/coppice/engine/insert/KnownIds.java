package io.coppice.engine.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.TableInsert;
import io.coppice.engine.store.DeduplicationLog;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.replicated.insert.BlockNote;
import io.coppice.replicated.insert.DedupIds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Compares the ids of an insert with those of a plain table, or of a transaction.
 *
 * @param entries gives what is remembered of an id
 * @param notes gives those that are remembered for a claim
 * @param mutated whether rows of an inserted part may have been deleted or changed
 */
public record KnownIds(
    Function<String, Optional<DeduplicationLog.Entry>> entries,
    Function<String, Set<Long>> notes,
    Predicate<PartName> mutated) {
  private static final String INSERT_NOTE = "insert1";
  static final String MUTATED_NOTE = "mutated1";

  /** The hash of a block that a view has got whole. */
  private static final String WHOLE_NOTE = "whole1";

  private static final String ALIAS_NOTE = "alias1";
  private static final int PLACE_BITS = 24;

  /**
   * The parts of an insert, told from those whose rows are known.
   *
   * @param fresh the places of the new ones
   * @param holders for each current id of each part, the part that has its rows
   */
  public record Sifted(List<PartIds> ids, List<Integer> fresh, List<List<String>> holders) {
    /** The elements for the new parts, of a list that has one for each part. */
    public <T> List<T> ofFresh(List<T> all) {
      return fresh.stream().map(all::get).toList();
    }

    /** The outcome of the insert, given the names that its new parts have got. */
    public TableInsert.Committed named(List<PartName> names) {
      List<PartName> all = new ArrayList<>(Collections.nCopies(ids.size(), null));
      List<List<String>> now = new ArrayList<>(holders);
      for (int i = 0; i < names.size(); i++) {
        int place = fresh.get(i);
        all.set(place, names.get(i));
        long alias = ids.get(place).alias().orElse(-1);
        PartName holder =
            alias < 0 ? names.get(i) : new PartName(names.get(i).partition(), alias, alias, 0);
        now.set(place, Collections.nCopies(ids.get(place).current().size(), holder.text()));
      }
      return new TableInsert.Committed(all, now.stream().map(own -> own.get(0)).toList(), 0, now);
    }

    /** What the log is to remember of the new parts, if these have some names. */
    public List<DeduplicationLog.Entry> entries(List<PartName> names, List<SplitClaim> claims) {
      return entriesByPart(names, claims).stream().flatMap(List::stream).toList();
    }

    /** The same, with a list for each new part. */
    public List<List<DeduplicationLog.Entry>> entriesByPart(
        List<PartName> names, List<SplitClaim> claims) {
      Map<Integer, List<SplitClaim>> ofGroups = new HashMap<>();
      Set<Integer> stored = Set.copyOf(fresh);
      for (List<Integer> group : PartIds.groups(ids)) {
        List<Integer> members = group.stream().filter(stored::contains).toList();
        for (int place = 0; place < members.size(); place++) {
          List<SplitClaim> all = new ArrayList<>(claims);
          for (PartIds.Id first : ids.get(group.get(0)).moving()) {
            all.add(groupOf(first, members.size(), place));
          }
          ofGroups.put(members.get(place), all);
        }
      }
      // A group that has partly left the window would look partly dropped.
      Optional<String> together =
          fresh.stream()
              .filter(ofGroups::containsKey)
              .flatMap(i -> ids.get(i).moving().stream())
              .map(PartIds.Id::unified)
              .findFirst();
      return IntStream.range(0, fresh.size())
          .mapToObj(
              i ->
                  entriesOf(
                          ids.get(fresh.get(i)),
                          names.get(i),
                          ofGroups.getOrDefault(fresh.get(i), claims))
                      .map(entry -> together.map(entry::stayingWith).orElse(entry))
                      .toList())
          .toList();
    }
  }

  /** Finds the new parts of an insert. Throws if an earlier attempt was split in another way. */
  public Sifted sift(List<PartName> written, List<PartIds> given, List<SplitClaim> claims) {
    List<PartIds> ids = passStaleIds(given);
    List<Optional<PartName>> earlier = findAll(ids);
    for (int i = 0; i < written.size(); i++) {
      for (SplitClaim claim : claimsOf(ids.get(i), written.get(i), claims)) {
        if (!claim.countsSingleBlock() || earlier.get(i).isEmpty()) {
          check(claim, written.get(i).partition(), earlier.get(i).isPresent());
        }
      }
    }
    List<List<String>> holders = new ArrayList<>();
    List<Integer> fresh = new ArrayList<>();
    for (int i = 0; i < written.size(); i++) {
      holders.add(
          ids.get(i)
              .holders(
                  id -> find(id).map(PartName::text),
                  earlier.get(i).map(PartName::text).orElse("")));
      ids.get(i).all().forEach(this::requireWholeGroup);
      if (earlier.get(i).isEmpty()) {
        fresh.add(i);
      }
    }
    if (!fresh.isEmpty()
        && PartIds.spanPartitions(ids)
        && ids.stream()
            .anyMatch(part -> part.hasToken() && noted(part, false).findAny().isPresent())) {
      throw SplitClaim.Kind.ROWS.refusal();
    }
    return new Sifted(ids, fresh, holders);
  }

  /**
   * The id of mutated rows does not drop those of a different insert. That insert then writes an id
   * that includes its note, and always looks for it.
   */
  private List<PartIds> passStaleIds(List<PartIds> given) {
    if (given.stream().anyMatch(part -> part.hasToken() || part.insert().isEmpty())) {
      return given;
    }
    List<PartIds> ids =
        given.stream().map(part -> part.orKnownAs(PartIds.of(ownId(part)))).toList();
    // A retry passes no further id: its first attempt was rightly dropped by it.
    if (ids.stream().anyMatch(part -> noted(part, true).findAny().isPresent())) {
      return ids;
    }
    return ids.stream()
        .map(
            part ->
                noted(part, false)
                        .anyMatch(
                            entry ->
                                entry.notes().containsKey(MUTATED_NOTE)
                                    || mutated.test(entry.part()))
                    ? part.knownOnlyAs(ownId(part))
                    : part)
        .toList();
  }

  private static PartIds.Id ownId(PartIds part) {
    long note = part.insert().orElseThrow().stored().block();
    return new PartIds.Id(
        part.written().get(0).unified() + "_of1-" + note, Optional.empty(), List.of());
  }

  /** The entries of a part's ids that have the note of its own insert, or else of another. */
  private Stream<DeduplicationLog.Entry> noted(PartIds part, boolean own) {
    return part.all().stream()
        .flatMap(id -> entries.apply(id.unified()).stream())
        .filter(entry -> part.insert().isPresent() && entry.notes().containsKey(INSERT_NOTE))
        .filter(
            entry ->
                own
                    == part.insert()
                        .get()
                        .matches(new BlockNote(entry.notes().get(INSERT_NOTE), false)));
  }

  /** The claim by which each part of a group names the first id, the size, and its own place. */
  private static SplitClaim groupOf(PartIds.Id first, long size, int place) {
    return SplitClaim.of(
        SplitClaim.Kind.BLOCKS,
        0,
        "group-1:" + first.unified(),
        (size << PLACE_BITS) | place,
        true);
  }

  /** A retry cannot tell which of its rows a drop has taken from a group. */
  private void requireWholeGroup(PartIds.Id first) {
    Set<Long> members = notes.apply(groupOf(first, 0, 0).id());
    if (members.stream().anyMatch(note -> note >> (PLACE_BITS + 1) > members.size())) {
      throw EngineException.of(
          ErrorCode.DUPLICATE_DATA_PART,
          "the retry could lose or double rows: the table recognizes only some parts of an"
              + " earlier attempt. Look for the missing rows and insert only those. With"
              + " deduplicate_insert = 'disable' all rows are stored again, which doubles some");
    }
  }

  /** Looks for the ids of some parts. */
  public EarlierAttempts earlier(List<PartIds> ids) {
    Map<Integer, Optional<BlockNote>> found = new HashMap<>();
    for (int i = 0; i < ids.size(); i++) {
      Optional<DeduplicationLog.Entry> entry =
          ids.get(i).all().stream().flatMap(id -> entries.apply(id.unified()).stream()).findFirst();
      if (entry.isPresent()) {
        found.put(i, noteIn(entry.get().notes()));
      }
    }
    return new EarlierAttempts(
        ids.stream().flatMap(this::holders).findAny().isPresent(),
        ids.stream().anyMatch(part -> find(part.former()).isPresent()),
        true,
        true,
        false,
        Set.of(),
        found);
  }

  private static Optional<BlockNote> noteIn(Map<String, Long> claims) {
    if (!claims.containsKey(WHOLE_NOTE)) {
      return Optional.ofNullable(claims.get(INSERT_NOTE)).map(hash -> new BlockNote(hash, false));
    }
    BlockNote note = new BlockNote(claims.get(WHOLE_NOTE), true);
    return Optional.of(
        claims.containsKey(ALIAS_NOTE) ? note.withAlias(claims.get(ALIAS_NOTE)) : note);
  }

  /** What the log is to remember of a part. */
  private static Stream<DeduplicationLog.Entry> entriesOf(
      PartIds ids, PartName part, List<SplitClaim> claims) {
    Map<String, Long> notes = new HashMap<>();
    claimsOf(ids, part, claims).stream()
        .filter(SplitClaim::isRemembered)
        .forEach(claim -> notes.putIfAbsent(claim.id(), claim.storedNote()));
    ids.insert().ifPresent(insert -> notes.put(INSERT_NOTE, insert.stored().block()));
    ids.note().filter(BlockNote::whole).ifPresent(note -> notes.put(WHOLE_NOTE, note.block()));
    ids.alias()
        .ifPresent(
            alias -> notes.putAll(Map.of(ALIAS_NOTE, alias, DeduplicationLog.HOLDER, alias)));
    List<String> own =
        Stream.concat(ids.extra().stream(), ids.written().stream())
            .map(PartIds.Id::unified)
            .distinct()
            .toList();
    // The last id of a part stays longest in the window.
    return IntStream.range(0, own.size())
        .mapToObj(
            k ->
                new DeduplicationLog.Entry(
                    own.get(k),
                    part,
                    ids.former().unified(),
                    k == own.size() - 1 ? Map.copyOf(notes) : Map.of()));
  }

  /** The claims of an insert, and the note of a part that has a token. */
  private static List<SplitClaim> claimsOf(PartIds part, PartName name, List<SplitClaim> ofInsert) {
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
    String partition = part.moving().isEmpty() ? name.partition() : DedupIds.ANY_PARTITION;
    List<SplitClaim> all = new ArrayList<>(ofInsert);
    own.ifPresent(all::add);
    ofInsert.forEach(claim -> claim.inPartition(partition).ifPresent(all::add));
    return all;
  }

  private void check(SplitClaim claim, String partition, boolean dropped) {
    Set<Long> earlier = notes.apply(claim.id());
    // Beside its own note, there are only those of inserts that continue it, or that it continues.
    if (claim.kind() != SplitClaim.Kind.ROWS
        || !claim.binds()
        || earlier.stream().noneMatch(claim::repeats)) {
      earlier.forEach(note -> claim.check(note, dropped));
    }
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

  /** The parts that the log names for the ids of some parts. */
  public List<PartName> parts(List<PartIds> ids) {
    return ids.stream()
        .flatMap(part -> part.all().stream())
        .flatMap(id -> entries.apply(id.unified()).stream())
        .map(DeduplicationLog.Entry::part)
        .toList();
  }

  private Stream<PartName> holders(PartIds part) {
    return part.all().stream().flatMap(id -> find(id).stream());
  }

  private Optional<PartName> find(PartIds.Id id) {
    return entries.apply(id.unified()).map(DeduplicationLog.Entry::holder);
  }
}
