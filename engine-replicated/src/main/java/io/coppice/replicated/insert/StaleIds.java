package io.coppice.replicated.insert;

import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.SequentialName;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Lets an insert pass the ids of a different insert whose rows a mutation may have deleted or
 * changed. Such a stale id stays, and still drops a retry of its own insert. The new insert takes
 * the id's successor, whose name ends in {@code _next1-} and a count. It also writes the id of its
 * whole block, by which every release knows its retry. Confined to one thread.
 */
public final class StaleIds {
  private static final String NEXT = "_next1-";
  private static final Pattern SUCCESSOR = Pattern.compile("(.*)" + NEXT + "([0-9]+)");
  private static final Pattern CHANGES_ROWS =
      Pattern.compile("\\b(DELETE|UPDATE|(CLEAR|DROP|MATERIALIZE) COLUMN|MATERIALIZE TTL)\\b");

  private final Tenure tenure;
  private final Map<Long, Optional<Znode>> mutations = new HashMap<>();
  private Optional<Znode> mutationList = Optional.empty();

  /**
   * What a part without a token needs to pass stale ids.
   *
   * @param alwaysNoted the ids in which each release stores a note for this block
   * @param ofBlock the id of the part's whole block
   */
  public record Claimant(InsertNote insert, Set<String> alwaysNoted, String ofBlock) {
    boolean isOfOtherInsert(String id, String text) {
      return BlockNote.in(text).isEmpty() ? alwaysNoted.contains(id) : insert.differsFrom(text);
    }
  }

  public StaleIds(Tenure tenure) {
    this.tenure = tenure;
  }

  /** Whether one of the ids that a part has found may be stale. */
  static boolean mayBeAmong(DedupIds.Ids ids, Map<String, Znode> found) {
    return ids.claimant().isPresent()
        && ids.all().stream()
            .filter(found::containsKey)
            .anyMatch(id -> ids.claimant().get().isOfOtherInsert(id, found.get(id).text()));
  }

  /**
   * Replaces the stale ids of all parts of an insert by their successors. 1 RTT if it finds none.
   */
  public List<DedupIds.Ids> pass(List<DedupIds.Ids> parts) {
    List<DedupIds.Ids> now = parts;
    while (true) {
      Map<String, Znode> found =
          DroppedIds.readLive(
              tenure,
              now.stream()
                  .filter(ids -> ids.claimant().isPresent())
                  .flatMap(ids -> ids.all().stream())
                  .distinct()
                  .toList());
      long firstAttempt = firstAttempt(now, found);
      List<DedupIds.Ids> next = now.stream().map(ids -> pass(ids, found, firstAttempt)).toList();
      if (next.equals(now)) {
        return now;
      }
      now = next;
    }
  }

  /**
   * The zxid of the insert's oldest own id. A later mutation does not count: the first attempt was
   * rightly dropped by an id that is stale by now.
   */
  public static long firstAttempt(List<DedupIds.Ids> parts, Map<String, Znode> found) {
    long zxid = Long.MAX_VALUE;
    for (DedupIds.Ids ids : parts) {
      for (Znode id : ids.all().stream().filter(found::containsKey).map(found::get).toList()) {
        if (ids.claimant()
            .flatMap(own -> BlockNote.in(id.text()).filter(own.insert()::matches))
            .isPresent()) {
          zxid = Math.min(zxid, id.createdZxid());
        }
      }
    }
    return zxid;
  }

  private DedupIds.Ids pass(DedupIds.Ids ids, Map<String, Znode> found, long firstAttempt) {
    if (ids.claimant().isEmpty()) {
      return ids;
    }
    Claimant claimant = ids.claimant().get();
    List<String> stale =
        ids.all().stream()
            .filter(found::containsKey)
            .filter(id -> claimant.isOfOtherInsert(id, found.get(id).text()))
            .filter(id -> isMutated(found.get(id), firstAttempt))
            .toList();
    if (stale.isEmpty()) {
      return ids;
    }
    Stream<String> ofBlock = ids.former().stream().filter(claimant.ofBlock()::equals);
    return new DedupIds.Ids(
            Stream.concat(ids.written().stream(), ofBlock)
                .map(id -> stale.contains(id) ? successor(id) : id)
                .toList(),
            ids.former().stream().map(id -> stale.contains(id) ? successor(id) : id).toList(),
            Map.of(),
            ids.claimant())
        .noting(ids.notes().values().stream().findFirst());
  }

  /**
   * Returns whether the id of a copied part is absent, after deleting a stale one. A copy has no
   * identity besides its files, so a stale id cannot tell a retry from a new statement.
   */
  public static boolean freeForCopy(Tenure tenure, String id) {
    TablePaths table = tenure.paths();
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Znode found = DroppedIds.readLive(tenure, List.of(id)).get(id);
      if (found == null || !new StaleIds(tenure).isMutated(found, Long.MAX_VALUE)) {
        return found == null;
      }
      // The guard fails if another copy replaces the id after this look.
      int version = tenure.require(Read.data(table.blocks())).version();
      if (tenure
          .session()
          .get(table.of(id))
          .filter(now -> now.createdZxid() == found.createdZxid())
          .isPresent()) {
        tenure.multi(DedupIds.guarded(table, List.of(Op.delete(table.of(id))), version));
      }
    }
    throw Znodes.overtaken("forget the deduplication id " + table.of(id));
  }

  /** The id of which this one is a successor, or else this one. */
  public static String first(String id) {
    return SUCCESSOR.matcher(id).replaceFirst("$1");
  }

  private static String successor(String id) {
    Matcher count = SUCCESSOR.matcher(id);
    return count.matches()
        ? count.group(1) + NEXT + (Long.parseLong(count.group(2)) + 1)
        : id + NEXT + 1;
  }

  /** Whether a mutation may have changed the rows of an id. A removed entry may have done so. */
  private boolean isMutated(Znode id, long beforeZxid) {
    Optional<PartName> part = PartName.tryParse(BlockNote.partIn(id.text()));
    if (part.isEmpty()) {
      return false;
    }
    if (mutationList.isEmpty()) {
      mutationList = Optional.of(tenure.require(Read.data(tenure.paths().mutations())));
    }
    Znode list = mutationList.get();
    long createdCount = ((long) list.childrenVersion() + list.childCount()) / 2;
    for (long number = createdCount - 1; number >= 0; number--) {
      Optional<Znode> node = mutations.computeIfAbsent(number, this::readMutation);
      if (node.isEmpty()) {
        return id.createdZxid() < Math.min(beforeZxid, list.childrenZxid());
      }
      MutationEntry entry = MutationEntry.parse(node.get().text());
      if (node.get().createdZxid() < beforeZxid
          && entry.blockNumbers().getOrDefault(part.get().partition(), -1L) > part.get().minBlock()
          && CHANGES_ROWS.matcher(entry.commands()).find()) {
        return true;
      }
      if (node.get().createdZxid() < id.createdZxid()) {
        return false;
      }
    }
    return false;
  }

  private Optional<Znode> readMutation(long number) {
    return tenure.session().get(tenure.paths().mutations() + "/" + SequentialName.text(number));
  }
}
