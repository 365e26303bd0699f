package io.coppice.replicated.insert;

import io.coppice.coordination.MultiResult.Committed;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.queue.VirtualParts;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The ids by which rows are deduplicated. Each is a znode, named here by its path below the
 * table's, that holds the name of the part that the rows went into. Only the coordinator says
 * whether one is there: there is no cache to be wrong. Stateless.
 */
public final class DedupIds {
  /** The values of {@code insert_deduplication_version}. */
  public enum Version {
    /** By the files of each partition's part, in {@code blocks}: ClickHouse until 2025. */
    OLD_SEPARATE_HASHES,
    /** Both are looked for and written. */
    COMPATIBLE_DOUBLE_HASHES,
    /** By the rows of the whole block, in {@code deduplication_hashes}. */
    NEW_UNIFIED_HASH,
    /**
     * The unified id alone if all replicas read it, else both. A gathered insert has both, because
     * {@code async_blocks} has a longer window.
     */
    AUTO
  }

  private DedupIds() {}

  /**
   * The ids of the rows that one insert has for one partition.
   *
   * @param gathered whether it is an asynchronous insert
   * @param separate its id in the old scheme
   * @param unified that in the new one
   */
  public static List<String> of(
      ReplicaSettings settings,
      Version version,
      boolean gathered,
      String separate,
      String unified) {
    if (settings.classic()) {
      return List.of("blocks/" + separate);
    }
    String old = (gathered ? "async_blocks/" : "blocks/") + separate;
    return switch (version) {
      case OLD_SEPARATE_HASHES -> List.of(old);
      case COMPATIBLE_DOUBLE_HASHES, AUTO -> List.of(old, unified(unified));
      case NEW_UNIFIED_HASH -> List.of(unified(unified));
    };
  }

  /** The ids of a part: those that its commit writes, and those that it only looks for. */
  public record Ids(List<String> written, List<String> former) {
    /** Those of rows that are not deduplicated. */
    public static final Ids NONE = new Ids(List.of(), List.of());

    /** The written ones, then the former ones. */
    public List<String> all() {
      return Stream.concat(written.stream(), former.stream()).toList();
    }

    /** The ids of two inserts that share a part. */
    public Ids and(Ids other) {
      return new Ids(
          Stream.concat(written.stream(), other.written.stream()).toList(),
          Stream.concat(former.stream(), other.former.stream()).toList());
    }
  }

  /**
   * The same for a replica as its shard is now. Where {@link Version#AUTO} no longer writes the old
   * id, it still looks for it, so a retry is known after an upgrade.
   */
  public static Ids of(
      Replica replica, Version version, boolean gathered, String separate, String unified) {
    List<String> ids = of(replica.settings(), version, gathered, separate, unified);
    if (version != Version.AUTO || gathered || !replica.allCurrent()) {
      return new Ids(ids, List.of());
    }
    return new Ids(ids.subList(1, 2), ids.subList(0, 1));
  }

  /** Whether an insert needs no id that comes from the files of a part of its own. */
  public static boolean unifiedSuffices(Replica replica, Version version) {
    return !replica.settings().classic()
        && (version == Version.NEW_UNIFIED_HASH
            || (version == Version.AUTO && replica.allCurrent() && !replica.shard().hasOldIds()));
  }

  /** The path of an id in the new scheme. */
  public static String unified(String id) {
    return "deduplication_hashes/" + id;
  }

  /**
   * What forgets the ids of the rows in a range, for the transaction that takes these away. Where
   * they are too many for one request, the oldest are forgotten here and now.
   */
  public static List<Op> forgetting(Tenure tenure, PartName range) {
    TablePaths paths = tenure.paths();
    int version = tenure.require(Read.data(paths.blocks())).version();
    Iterator<Optional<Znode>> listed =
        tenure
            .session()
            .read(TablePaths.ID_DIRECTORIES.stream().map(paths::of).map(Read::children).toList())
            .iterator();
    List<String> ids = new ArrayList<>();
    for (String directory : TablePaths.ID_DIRECTORIES) {
      Znodes.names(listed.next()).stream()
          .filter(id -> id.startsWith(range.partition() + "_"))
          .forEach(id -> ids.add(directory + "/" + id));
    }
    List<List<Op>> pieces =
        tenure.pieces(
            Znodes.data(tenure.session(), paths.root(), ids).entrySet().stream()
                .filter(
                    id ->
                        PartName.tryParse(id.getValue().text())
                            .filter(part -> VirtualParts.holds(range, part))
                            .isPresent())
                .sorted(Comparator.comparingLong(id -> -id.getValue().createdZxid()))
                .map(id -> Op.delete(paths.of(id.getKey())))
                .toList());
    for (int i = pieces.size() - 1;
        i > 0 && tenure.multi(guarded(paths, pieces.get(i), version)) instanceof Committed;
        i--) {
      version++;
      pieces.remove(i);
    }
    // If some are left over, another has come between: the last piece that was tried says so again.
    return guarded(paths, pieces.isEmpty() ? List.of() : pieces.get(pieces.size() - 1), version);
  }

  /** Deletions of ids that were read after {@code blocks} had a version. */
  public static List<Op> guarded(TablePaths paths, List<Op> deletions, int version) {
    return Stream.concat(Stream.of(Op.set(paths.blocks(), "", version)), deletions.stream())
        .toList();
  }
}
