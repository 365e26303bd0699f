package io.coppice.engine.transaction;

import io.coppice.base.error.EngineException;
import io.coppice.coordination.Coordinator;
import io.coppice.engine.Event;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.TableInsert;
import io.coppice.engine.catalog.CatalogLock;
import io.coppice.engine.insert.EarlierAttempts;
import io.coppice.engine.insert.InsertIds;
import io.coppice.engine.insert.PartIds;
import io.coppice.engine.insert.PlainCommit;
import io.coppice.engine.insert.ReplicaIds;
import io.coppice.engine.replicated.ReplicaWaits;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.view.TableVersion;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.sent.BlockSizes;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.insert.ClaimZnodes;
import io.coppice.replicated.insert.CompanionIds;
import io.coppice.replicated.insert.DedupIds;
import io.coppice.replicated.insert.InsertCommit;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The last step of a transaction's insert into one replicated table. It drops the parts that the
 * table has, and gives the others to the transaction. ZooKeeper is asked without the transaction's
 * lock, except before a refusal. Confined to one thread.
 */
public final class ReplicaStaging implements TableInsert.Commit {
  private final InsertScope scope;
  private final TableVersion table;
  private final ReplicatedStorage storage;
  private final Replica replica;
  private final InsertSettings settings;
  private final ReplicatedInsert asked;
  private final String temporary;

  /** The commit that the insert would have outside a transaction, for its questions. */
  private final TableInsert.Commit alone;

  /** Whether the queue would give the insert the ids of an asynchronous one. */
  private boolean async;

  public ReplicaStaging(
      InsertScope scope, TableVersion table, InsertSettings settings, String temporary) {
    this.scope = scope;
    this.table = table;
    this.storage = (ReplicatedStorage) table.storage();
    this.replica = storage.protocol().tenures().replica();
    this.settings = settings;
    this.asked = settings.replicated();
    this.temporary = temporary;
    this.alone = storage.commit(temporary, table.present().orElseThrow(), settings);
  }

  @Override
  public Surroundings surroundings(Surroundings usual) {
    return usual.among(scope.transaction().objects());
  }

  @Override
  public InsertIds ids() {
    return alone.ids();
  }

  @Override
  public boolean hasForgottenSome(List<WrittenPart> written, List<PartIds> parts)
      throws IOException {
    return alone.hasForgottenSome(written, parts);
  }

  @Override
  public boolean hasFilesOfOther(List<WrittenPart> written, List<PartIds> parts)
      throws IOException {
    return alone.hasFilesOfOther(written, parts);
  }

  @Override
  public boolean besideFormerIds() {
    return alone.besideFormerIds();
  }

  @Override
  public EarlierAttempts earlier(List<PartIds> parts) {
    if (!scope.isNamed()) {
      return alone.earlier(parts);
    }
    ReplicaIds znodes = new ReplicaIds(replica, asked.version(), false);
    Map<String, String> staged = staged(znodes, parts);
    return storage.protocol().tenures().during(tenure -> znodes.earlier(tenure, parts, staged));
  }

  @Override
  public void requireWholeToken(List<PartIds> parts) {
    ReplicaIds znodes = new ReplicaIds(replica, asked.version(), false);
    if (znodes.mayBeHalfStored(parts)) {
      Map<String, String> staged = staged(znodes, parts);
      ReplicaWaits.during(
          storage.protocol(), tenure -> znodes.requireWholeTokens(tenure, List.of(parts), staged));
    }
  }

  /** The texts of those ids of some parts that the transaction has staged. */
  private Map<String, String> staged(ReplicaIds znodes, List<PartIds> parts) {
    List<DedupIds.Ids> sought =
        parts.stream().map(part -> znodes.of(part, Optional.empty())).toList();
    return scope
        .transaction()
        .write(
            all -> {
              Map<String, String> found = new HashMap<>();
              for (DedupIds.Ids ids : sought) {
                found.putAll(all.replica(table).ids.find(ids));
              }
              return found;
            });
  }

  @Override
  public void noteOnlyBlock(String token, long rows) {
    scope
        .transaction()
        .write(
            all -> {
              all.replica(table).noteSplit(BlockSizes.ofOne(token, rows));
              return null;
            });
  }

  /** For each part, the texts of the ids that the table has. */
  static List<Map<String, String>> find(
      ReplicatedStorage storage, ReplicatedInsert asked, List<DedupIds.Ids> ids) {
    return find(storage, asked, new ArrayList<>(ids), List.of());
  }

  /** Also replaces the stale ones among the given ids. */
  private static List<Map<String, String>> find(
      ReplicatedStorage storage,
      ReplicatedInsert asked,
      List<DedupIds.Ids> ids,
      List<List<Integer>> groups) {
    return ids.stream().allMatch(DedupIds.Ids.NONE::equals)
        ? Collections.nCopies(ids.size(), Map.of())
        : ReplicaWaits.repeating(
            storage.protocol(),
            () ->
                new InsertCommit(storage.protocol().tenures(), asked).find(ids, groups, ids::set));
  }

  /**
   * An earlier attempt of the transaction may have committed since its first inserts looked for
   * their ids, or they have read from a ZooKeeper server that lagged. Another run then drops all.
   */
  private void noteRepeats(
      WriteSet all, Coordinator session, boolean dropsRows, List<DedupIds.Ids> stored) {
    if (stored.stream().anyMatch(ids -> !ids.written().isEmpty())) {
      scope.noteRecorded();
    }
    try {
      all.repeats.note(scope, dropsRows, !stored.isEmpty());
    } catch (EngineException torn) {
      all.replicas.all().forEach(writes -> writes.requireUnknownIds(session));
      throw torn;
    }
  }

  private Coordinator session() {
    return ReplicaWaits.ask(storage.protocol(), session -> session);
  }

  @Override
  public TableInsert.Committed run(List<WrittenPart> written, TableInsert.Blocks blocks)
      throws IOException {
    List<PartIds> ids = blocks.of(written);
    ReplicaIds znodes = new ReplicaIds(replica, asked.version(), async);
    List<DedupIds.Ids> own =
        new ArrayList<>(Collections.nCopies(written.size(), DedupIds.Ids.NONE));
    for (int i = 0; i < ids.size(); i++) {
      PartName name = written.get(i).name();
      PartHeader header =
          PartHeader.of(storage.state().directory().within(PlainCommit.prefix(temporary) + name));
      own.set(
          i,
          async
              ? znodes.of(ids.get(i), Optional.empty())
              : znodes.ofWritten(ids.get(i), written.get(i), header));
    }
    List<String> partitions = written.stream().map(part -> part.name().partition()).toList();
    ClaimZnodes claims = znodes.claims(blocks, partitions);
    ClaimZnodes.take(
        storage.protocol().tenures(),
        asked,
        List.of(znodes.claims(blocks, partitions).onlyChecking()));
    List<List<Integer>> groups = znodes.groups(ids);
    List<Map<String, String>> known = new ArrayList<>(find(storage, asked, own, groups));
    for (int i = 0; async && i < ids.size(); i++) {
      Found found = withoutOtherBlocks(znodes, ids.get(i), new Found(own.get(i), known.get(i)));
      own.set(i, found.ids());
      known.set(i, found.texts());
    }
    boolean repeated = known.stream().anyMatch(found -> !found.isEmpty());
    Coordinator session = session();
    return scope
        .transaction()
        .write(
            all -> {
              ReplicaWrites writes = all.replica(table);
              writes.claim(blocks.allClaims(), claims);
              for (int i = 0; i < known.size(); i++) {
                if (!known.get(i).isEmpty()) {
                  writes.noteDuplicate(own.get(i), known.get(i).values(), asked);
                }
                known.set(i, orStaged(known.get(i), writes, own.get(i)));
              }
              if (znodes.mayBeHalfStored(ids)) {
                Map<String, String> texts = new HashMap<>();
                known.forEach(texts::putAll);
                ReplicaIds.requireWholeToken(ids, texts, false);
              }
              groups.forEach(group -> share(group, own, known));
              List<Integer> fresh = new ArrayList<>();
              for (int i = 0; i < known.size(); i++) {
                if (known.get(i).isEmpty()) {
                  fresh.add(i);
                }
              }
              noteRepeats(all, session, repeated, fresh.stream().map(own::get).toList());
              blocks.position().ifPresent(writes.positions::change);
              writes.ask(asked);
              List<PartName> names =
                  writes.added.add(
                      temporary,
                      fresh.stream().map(written::get).toList(),
                      blocks.position().map(PositionChange::key));
              List<PartName> parts = new ArrayList<>(Collections.nCopies(written.size(), null));
              for (int k = 0; k < names.size(); k++) {
                int i = fresh.get(k);
                parts.set(i, names.get(k));
                String partition = names.get(k).partition();
                blocks.position().ifPresent(move -> writes.reinserts.note(partition, move));
                if (!ids.isEmpty()) {
                  writes.reinserts.note(partition, ids.get(i));
                  String suffix = writes.nextSuffix(znodes.note(ids.get(i)), session.sessionId());
                  writes.ids.add(partition, names.get(k).minBlock(), own.get(i), suffix);
                  known.set(i, Map.of("", suffix));
                }
              }
              all.replicas.requireRoom(session.requestLimitBytes());
              return committed(ids, known, parts);
            });
  }

  /** The ids of a part, and the texts of those that the table has. */
  private record Found(DedupIds.Ids ids, Map<String, String> texts) {}

  /** An asynchronous insert is no retry of another one that has only some of its rows. */
  private static Found withoutOtherBlocks(ReplicaIds znodes, PartIds part, Found found) {
    Set<String> ofOthers = new HashSet<>(found.texts().keySet());
    znodes.ofWholeBlock(part).forEach(ofOthers::remove);
    DedupIds.Ids own = DedupIds.withoutOtherBlocks(found.ids(), ofOthers);
    Map<String, String> texts = new LinkedHashMap<>(found.texts());
    texts.keySet().retainAll(own.all());
    return new Found(own, texts);
  }

  /** A token that comes twice is a repeated statement. Equal rows are two inserts. */
  private Map<String, String> orStaged(
      Map<String, String> known, ReplicaWrites writes, DedupIds.Ids ids) {
    return known.isEmpty() && scope.isNamed() ? writes.ids.find(ids) : known;
  }

  /** A group is dropped whole if the table has a written id of one of its parts. */
  private static void share(
      List<Integer> group, List<DedupIds.Ids> ids, List<Map<String, String>> known) {
    group.stream()
        .filter(
            i ->
                CompanionIds.ofGroup(ids.get(i).written()).stream()
                    .anyMatch(known.get(i)::containsKey))
        .findFirst()
        .map(known::get)
        .ifPresent(
            found ->
                group.stream()
                    .filter(i -> known.get(i).isEmpty())
                    .forEach(i -> known.set(i, found)));
  }

  /** Views know the rows of all parts by the texts of their ids, and never by a private name. */
  private static TableInsert.Committed committed(
      List<PartIds> ids, List<Map<String, String>> texts, List<PartName> parts) {
    TableInsert.Committed holders =
        ReplicatedStorage.committed(
            ids,
            new InsertCommit.Result(
                texts.stream().map(own -> InsertCommit.Outcome.of(Optional.empty(), own)).toList(),
                0),
            any -> Optional.empty());
    return new TableInsert.Committed(parts, holders.holders(), 0, holders.holdersById());
  }

  private Found findGathered(PartIds part) {
    ReplicaIds znodes = new ReplicaIds(replica, asked.version(), async);
    List<DedupIds.Ids> own = new ArrayList<>(List.of(znodes.of(part, Optional.empty())));
    Map<String, String> texts = find(storage, asked, own, List.of()).get(0);
    Found found = new Found(own.get(0), texts);
    return async ? withoutOtherBlocks(znodes, part, found) : found;
  }

  /** Gathers a small insert with others, if it needs no id that comes from its own files. */
  @Override
  public InsertResult finishWithIds(
      PartBuilder builder, Optional<CatalogLock.Step<PartIds>> ids, TableInsert.Finish apart)
      throws IOException {
    async = scope.isAsync() && !InsertIds.needsOwnCommit(builder.pendingIdentities());
    Optional<String> partition =
        scope
            .transaction()
            .write(all -> all.replica(table).added.gatherable(builder, settings.folding()));
    // Gathered inserts that are folded to nothing would leave no part for their ids.
    if (partition.isEmpty()
        || (ids.isPresent()
            && (storage.state().cancelsRows()
                || !DedupIds.unifiedSuffices(replica, asked.version())))) {
      return apart.run();
    }
    Optional<PartIds> part = ids.isEmpty() ? Optional.empty() : Optional.of(ids.get().run());
    Found found = part.map(this::findGathered).orElse(new Found(DedupIds.Ids.NONE, Map.of()));
    DedupIds.Ids own = found.ids();
    Map<String, String> known = found.texts();
    Coordinator session = session();
    long rows = builder.rowCount();
    return scope
        .transaction()
        .write(
            all -> {
              ReplicaWrites writes = all.replica(table);
              boolean fresh = orStaged(known, writes, own).isEmpty();
              noteRepeats(all, session, !known.isEmpty(), fresh ? List.of(own) : List.of());
              if (!known.isEmpty()) {
                writes.noteDuplicate(own, known.values(), asked);
              }
              writes.ask(asked);
              if (!fresh) {
                return new InsertResult(0, List.of(), 0, rows, 0);
              }
              part.ifPresent(one -> writes.reinserts.note(partition.get(), one));
              writes.ids.add(
                  partition.get(),
                  writes.files.peekBlock(),
                  own,
                  writes.nextSuffix(
                      own.notes().values().stream().findFirst(), session.sessionId()));
              all.replicas.requireRoom(session.requestLimitBytes());
              writes.added.gather(builder);
              storage.state().resources().statistics().count(Event.INSERTED_ROWS, rows);
              return new InsertResult(rows, List.of(), 0, 0, 0);
            });
  }
}
