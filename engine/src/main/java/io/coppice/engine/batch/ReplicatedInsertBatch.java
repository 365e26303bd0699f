package io.coppice.engine.batch;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Op;
import io.coppice.engine.Event;
import io.coppice.engine.InsertResult;
import io.coppice.engine.insert.InsertIds;
import io.coppice.engine.insert.PartIds;
import io.coppice.engine.insert.ReplicaIds;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.store.ReplicaSchema;
import io.coppice.engine.table.TableState;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.SplitClaim;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.PartIdentity;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.insert.ClaimZnodes;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.NewPart;
import io.coppice.replicated.insert.StaleIds;
import io.coppice.replicated.replica.TablePaths;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Asynchronous inserts into a replicated table that share parts and keep their own ids. A part has
 * the ids of all inserts with rows in it; if some are there already, it is written again without
 * the rows of these. Confined to one thread, used once.
 */
final class ReplicatedInsertBatch {
  /** Of the ids of one part. ZooKeeper takes requests of 1 MB by default. */
  private static final long MAX_ID_BYTES = 768 << 10;

  private final AsyncInsertBatch.Key key;
  private final TableState table;
  private final ReplicatedStorage replica;
  private final ReplicaSchema shape;
  private final TableState.Present begun;
  private final Set<String> varying;
  private final boolean spooled;

  /** One moment for all attempts, so that rows with {@code now()} stay in their partitions. */
  private final Surroundings surroundings;

  private final List<Member> members = new ArrayList<>();

  /** For each partition that is not committed, the inserts whose rows it has already. */
  private final Map<String, Set<Member>> open = new LinkedHashMap<>();

  private final Set<String> ids = new HashSet<>();
  private final List<PartName> parts = new ArrayList<>();
  private final List<ClaimZnodes> claims = new ArrayList<>();

  /** The parts of each insert that has a token and several partitions. */
  private final List<List<PartIds>> tokens = new ArrayList<>();

  /** The texts of the ids that the commits have found. Only a batch with such tokens needs them. */
  private final Map<String, String> found = new HashMap<>();

  private final Map<String, Long> idBytes = new HashMap<>();
  private long sizeBytes;
  private int roundTrips;
  private boolean folding;

  /** One insert: its ids and how many rows it has, by partition. */
  private static final class Member {
    final AsyncInsertBatch.Entry entry;
    final Map<String, DedupIds.Ids> ids = new LinkedHashMap<>();

    /** The znodes that stand for its whole block, in any release. */
    final Set<String> ofBlock = new HashSet<>();

    final Map<String, Integer> rows = new HashMap<>();
    long duplicateRows;

    Member(AsyncInsertBatch.Entry entry) {
      this.entry = entry;
    }
  }

  /** A part that waits for its commit, and the inserts whose rows it may have. */
  private record Built(WrittenPart written, NewPart part, List<Member> members) {}

  ReplicatedInsertBatch(
      AsyncInsertBatch.Key key,
      ReplicatedStorage replica,
      TableState.Present begun,
      Set<String> varying,
      boolean spooled) {
    this.spooled = spooled;
    this.begun = begun;
    this.varying = varying;
    this.key = key;
    this.folding = key.settings().folding();
    this.table = replica.state();
    this.surroundings = Surroundings.on(table.resources().config().time()).atThisMoment();
    this.replica = replica;
    this.shape = begun.shape();
  }

  private PartBuilder builder(String temporary) {
    return replica
        .inserts()
        .builder(
            shape.definition(),
            temporary,
            0,
            key.settings().withBlocks(AsyncInsertBatch.ONE_BLOCK).withFolding(folding),
            surroundings);
  }

  /**
   * Takes an insert, or throws what is wrong with its rows.
   *
   * @return false if the batch is full, or if it needs a commit of its own, because a retry may
   *     divide its rows otherwise
   */
  boolean add(AsyncInsertBatch.Entry entry) throws IOException {
    if (idBytes.values().stream().anyMatch(bytes -> bytes > MAX_ID_BYTES)) {
      return false;
    }
    List<PartIdentity> identities;
    try (PartBuilder survey =
        builder(table.temporary())
            .hashingBlocks(entry.token().isEmpty() ? key.columns() : List.of())
            .hashingPartitions(entry.token().isEmpty())
            .varying(varying)) {
      for (VectorSchemaRoot batch : entry.batches()) {
        survey.add(batch, false);
      }
      identities = survey.pendingIdentities();
    }
    if (InsertIds.needsOwnCommit(identities)) {
      return false;
    }
    Member member = new Member(entry);
    InsertIds insertIds = new InsertIds(table, begun);
    Optional<InsertIds> aliasIds = entry.alias().map(any -> new InsertIds(table, begun));
    ReplicaIds znodes = znodes();
    List<PartIds> all = new ArrayList<>();
    for (PartIdentity part : identities) {
      member.rows.put(part.partition(), part.rows());
      PartIds own = insertIds.next(part, entry.token());
      // The claims of a spool's block have its sizes.
      if (entry.token().isPresent() && !spooled) {
        own = InsertIds.ofOnlyBlock(part, own, entry.token().get(), entry.rows());
      }
      if (aliasIds.isPresent()) {
        own = own.orKnownAs(aliasIds.get().next(part, entry.alias()));
      }
      boolean noted = part.ofRows().isPresent() && identities.size() > 1;
      all.add(noted ? own.withNote(InsertIds.noteOf(part.block(), false)) : own);
    }
    if (entry.token().isEmpty()) {
      all = InsertIds.withNoteOfRows(identities, all);
    } else if (!spooled
        || entry.claims().stream().anyMatch(one -> one.kind() == SplitClaim.Kind.SIZES)) {
      all = InsertIds.withNoteOfToken(identities, all);
    }
    for (int i = 0; i < all.size(); i++) {
      member.ids.put(identities.get(i).partition(), znodes.of(all.get(i), Optional.empty()));
      member.ofBlock.addAll(znodes.ofWholeBlock(all.get(i)));
    }
    if (identities.isEmpty() && entry.rows() > 0) {
      return false; // its rows are more than a block
    }
    if (znodes.mayBeHalfStored(all)) {
      if (member.ids.values().stream()
              .map(own -> own.written().stream().anyMatch(ids::contains))
              .distinct()
              .count()
          > 1) {
        return false; // another insert of the batch has its token in some partitions
      }
      tokens.add(all);
    }
    members.add(member);
    if (!entry.claims().isEmpty()) {
      ClaimZnodes own = znodes.claims(entry.claims(), member.ids.keySet());
      member.ids.forEach(own::addIds);
      identities.stream()
          .filter(part -> part.block().moves())
          .forEach(part -> znodes.addMoving(own, entry.claims(), part.partition()));
      claims.add(own);
    }
    member.ids.forEach(
        (partition, own) -> {
          open.computeIfAbsent(partition, any -> new HashSet<>());
          idBytes.merge(partition, requestBytes(own), Long::sum);
          if ((entry.alias().isPresent() && own.former().stream().anyMatch(ids::contains))
              || !ids.addAll(own.written())) {
            leaveOut(member, partition);
          }
        });
    return true;
  }

  private ReplicaIds znodes() {
    return new ReplicaIds(
        replica.protocol().tenures().replica(), key.settings().replicated().version(), true);
  }

  private long requestBytes(DedupIds.Ids own) {
    TablePaths paths = replica.protocol().tenures().replica().paths();
    return own.all().stream().map(paths::of).map(Op::checkAbsent).mapToLong(Op::sizeBytes).sum();
  }

  private void leaveOut(Member member, String partition) {
    if (open.get(partition).add(member)) {
      member.duplicateRows += member.rows.get(partition);
    }
  }

  /** Writes and commits all that were taken; tells what became of each, in their order. */
  List<InsertResult> write() throws IOException {
    if (!tokens.isEmpty()) {
      ReplicaWaits.during(
          replica.protocol(), tenure -> znodes().requireWholeTokens(tenure, tokens, Map.of()));
    }
    ClaimZnodes.take(replica.protocol().tenures(), key.settings().replicated(), claims);
    Set<String> expected = Set.copyOf(open.keySet());
    while (!open.isEmpty()) {
      List<String> temporaries = new ArrayList<>();
      try {
        writeOpen(expected, temporaries);
      } finally {
        for (String temporary : temporaries) {
          Cleanup.run("delete " + temporary, () -> table.directory().deleteRecursively(temporary));
        }
      }
    }
    return members.stream()
        .map(
            member ->
                new InsertResult(
                    member.entry.rows() - member.duplicateRows,
                    parts,
                    sizeBytes,
                    member.duplicateRows,
                    roundTrips))
        .toList();
  }

  private void passStaleIds(Member member) {
    List<DedupIds.Ids> before = List.copyOf(member.ids.values());
    Iterator<DedupIds.Ids> after =
        ReplicaWaits.during(replica.protocol(), tenure -> new StaleIds(tenure).pass(before))
            .iterator();
    member.ids.replaceAll((partition, own) -> after.next());
  }

  private static boolean isShared(String partition, List<Member> among) {
    return among.stream().filter(member -> member.rows.containsKey(partition)).count() > 1;
  }

  /**
   * Writes and commits the open partitions. One stays open if the table has some of its ids.
   *
   * @param temporaries gets the directories that the caller must delete
   */
  private void writeOpen(Set<String> expected, List<String> temporaries) throws IOException {
    List<Built> built = new ArrayList<>();
    for (Set<Member> without : new LinkedHashSet<>(open.values())) {
      String temporary = table.temporary();
      temporaries.add(temporary);
      if (!build(without, expected, temporary, built)) {
        return;
      }
    }
    InsertCommit commit = replica.commitOf(begun, key.settings().replicated());
    if (!tokens.isEmpty()) {
      commit.together(this::checkTokens);
    }
    InsertCommit.Result result = commit.run(built.stream().map(Built::part).toList());
    roundTrips += result.roundTrips();
    Set<String> left = new HashSet<>();
    for (int i = 0; i < built.size(); i++) {
      InsertCommit.Outcome outcome = result.outcomes().get(i);
      WrittenPart written = built.get(i).written();
      String partition = written.name().partition();
      if (outcome.part().isPresent()) {
        parts.add(outcome.part().get());
        sizeBytes += written.sizeBytes();
        table.resources().statistics().count(Event.INSERTED_ROWS, written.rowCount());
        table.resources().statistics().count(Event.INSERTED_BYTES, written.sizeBytes());
      } else {
        left.add(partition);
        built.get(i).members().forEach(one -> leaveOutIfKnown(one, partition, outcome.known()));
      }
    }
    open.keySet().retainAll(left);
  }

  /** Stops the commit, because a part must be written again, and a token's parts go together. */
  private boolean checkTokens(Map<String, String> texts, boolean stored) {
    found.putAll(texts);
    tokens.forEach(own -> ReplicaIds.requireWholeToken(own, found, stored || !parts.isEmpty()));
    return false;
  }

  /**
   * Adds the parts of the partitions that are to be without the same inserts.
   *
   * @return false if all parts must be written again
   */
  private boolean build(
      Set<Member> without, Set<String> expected, String temporary, List<Built> built)
      throws IOException {
    List<Member> with = members.stream().filter(member -> !without.contains(member)).toList();
    Set<String> wanted =
        open.keySet().stream()
            .filter(partition -> open.get(partition).equals(without))
            .collect(Collectors.toSet());
    List<WrittenPart> written;
    try (PartBuilder builder = builder(temporary)) {
      for (Member member : with) {
        for (VectorSchemaRoot batch : member.entry.batches()) {
          builder.add(batch, false);
        }
      }
      written = List.copyOf(builder.finish());
    }
    Set<String> partitions =
        written.stream().map(part -> part.name().partition()).collect(Collectors.toSet());
    if (!expected.containsAll(partitions) || partitions.size() < written.size()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s: the asynchronous inserts cannot be written together, because they are"
              + " too large for one block or the partition key is not deterministic; insert them"
              + " with async_insert = 0",
          table.name().text());
    }
    if (folding
        && wanted.stream().anyMatch(one -> !partitions.contains(one) && isShared(one, with))) {
      // Inserts that cancel each other need a part for their ids, and one of them may be a retry.
      folding = false;
      return false;
    }
    for (WrittenPart part : written) {
      String partition = part.name().partition();
      if (wanted.contains(partition)) {
        DedupIds.Ids own =
            with.stream()
                .map(member -> member.ids.getOrDefault(partition, DedupIds.Ids.NONE))
                .reduce(DedupIds.Ids.NONE, DedupIds.Ids::and);
        built.add(
            new Built(
                part,
                replica.written(temporary + "/", part, shape.history(), header -> own),
                with));
      }
    }
    return true;
  }

  private void leaveOutIfKnown(Member member, String partition, Map<String, String> known) {
    DedupIds.Ids sought = member.ids.getOrDefault(partition, DedupIds.Ids.NONE);
    if (sought.claimant().isPresent() && sought.all().stream().anyMatch(known::containsKey)) {
      passStaleIds(member);
    }
    Set<String> ofOthers = new HashSet<>(known.keySet());
    ofOthers.removeAll(member.ofBlock);
    member.ids.computeIfPresent(
        partition, (any, own) -> DedupIds.withoutOtherBlocks(own, ofOthers));
    if (member.ids.getOrDefault(partition, DedupIds.Ids.NONE).all().stream()
        .anyMatch(known::containsKey)) {
      leaveOut(member, partition);
    }
  }
}
