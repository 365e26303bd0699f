package io.coppice.replicated.replica;

import io.coppice.coordination.SequentialName;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.shared.SharedPaths;
import java.util.List;
import java.util.stream.Stream;

/**
 * The znodes of a table, which are ClickHouse's. All go with the table's last replica.
 *
 * @param root the table's path, without a slash at its end
 */
public record TablePaths(String root) {
  /** Where loaders keep their ids; ClickHouse has no such node. */
  public static final String LOADS = "coppice_loads";

  /** The parts that unfinished RESTORE statements have added. */
  public static final String RESTORED_PARTS = "coppice_restores_v1";

  /** The list of those statements. */
  public static final String RESTORES = "coppice_unfinished_restores";

  /** The child of {@link #leaderElection} by which newer versions keep older ones from leading. */
  public static final String EVERYBODY_LEADS = "leader_election-0";

  /** Where the ids of blocks are kept: those by files, of gathered inserts, and by rows. */
  public static final List<String> ID_DIRECTORIES =
      List.of("blocks", "async_blocks", "deduplication_hashes");

  /** The directory of the claims of tokens. The first claim creates it. */
  public static final String CLAIMS = "temp/coppice_claims";

  /** Stands between the partition and the checksum in the id of a part from another table. */
  public static final String ID_OF_COPY = "_replace_from_";

  /** The directories whose znodes leave with the window, or with their rows. */
  public static final List<String> WINDOW_DIRECTORIES =
      Stream.concat(ID_DIRECTORIES.stream(), Stream.of(CLAIMS)).toList();

  /** The last name of a path. */
  public static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  /** A node below the root. */
  public String of(String below) {
    return root + "/" + below;
  }

  /** Keys and engine. Set by ALTER; its version is that of the table's schema. */
  public String metadata() {
    return of("metadata");
  }

  /** Set by ALTER. */
  public String columns() {
    return of("columns");
  }

  /**
   * Its version grows with each entry that takes parts; who plans one requires what it has seen.
   */
  public String log() {
    return of("log");
  }

  /** Appended by anybody; deleted by the cleanup when all replicas that count have copied it. */
  public String logEntry(long number) {
    return log() + "/log-" + SequentialName.text(number);
  }

  /** Its version grows whenever ids are deleted, so that nobody deletes one that came again. */
  public String blocks() {
    return of("blocks");
  }

  /** Its version grows with each new partition, so that a mutation misses none. */
  public String blockNumbers() {
    return of("block_numbers");
  }

  /**
   * The counter of a partition, with a child for each number in use. Deleted by FORGET PARTITION.
   */
  public String blockNumbers(String partition) {
    return blockNumbers() + "/" + partition;
  }

  /** What the block numbers of inserts, or those of anything else, name as their holder. */
  public String lockHolder(boolean insert) {
    return of("temp/abandonable_lock-" + (insert ? "insert" : "other"));
  }

  /** Its version grows with each mutation. Children go by KILL, or when all are long through. */
  public String mutations() {
    return of("mutations");
  }

  /** The one insert that waits for a sequential quorum; deleted by who completes or fails it. */
  public String quorumStatus() {
    return of("quorum/status");
  }

  /** The same for parallel quorums, a child for each part. */
  public String quorumParallel() {
    return of("quorum/parallel");
  }

  /** The last part of each partition that had its sequential quorum. */
  public String quorumLast() {
    return of("quorum/last_part");
  }

  /** A child for each part that will never have its quorum, and does not count. */
  public String quorumFailed() {
    return of("quorum/failed_parts");
  }

  /**
   * Where other shards offer partitions; it is created with the first move, or query across shards.
   */
  public String moves() {
    return of("coppice_moves");
  }

  /** Changes with each move from or to this shard. */
  public String moveCount() {
    return moves() + "/count";
  }

  /** Which shards may have got rows of this one; created by the first such move. */
  public String moveTargets() {
    return moves() + "/targets_v1";
  }

  /** Where the parts that came from other shards were inserted; created by the first such move. */
  public String movedParts() {
    return of("coppice_moved_parts");
  }

  /** A child for each active replica that keeps to 18.16's way: only the first plans merges. */
  public String leaderElection() {
    return of("leader_election");
  }

  /** Its version grows with each replica that joins. */
  public String replicas() {
    return of("replicas");
  }

  /** The znodes that the table has if its replicas share their parts. */
  public SharedPaths shared() {
    return new SharedPaths(root);
  }

  /** The znodes of one replica. */
  public OfReplica replica(String name) {
    return new OfReplica(replicas() + "/" + name);
  }

  /** The znodes of a replica, which it alone writes unless said otherwise. */
  public record OfReplica(String root) {
    /** A node below the replica's. */
    public String of(String below) {
      return root + "/" + below;
    }

    /** Its address. Set each time it becomes active: the version fences all that it commits. */
    public String host() {
      return of("host");
    }

    /** Says that it is a Coppice replica; ClickHouse has no such node. */
    public String mark() {
      return of("coppice");
    }

    /** Says that its table was dropped, and that it only serves parts which the others lack. */
    public String leaving() {
      return of("coppice_v1_leaving");
    }

    /** Goes with its session. */
    public String active() {
      return of("is_active");
    }

    /**
     * 1 when it is new, or set so by who trims the log beyond its pointer; 0 once it has cloned.
     */
    public String lost() {
      return of("is_lost");
    }

    /** The number of the first entry of the log that it has not copied. */
    public String logPointer() {
      return of("log_pointer");
    }

    /** The last of the mutations that it is through with. */
    public String mutationPointer() {
      return of("mutation_pointer");
    }

    /**
     * The version of the schema that it has. Replicas that keep to 18.16's way have no such node.
     */
    public String metadataVersion() {
      return of("metadata_version");
    }

    /** Copies of entries that it has yet to carry out. */
    public String queue() {
      return of("queue");
    }

    /** A child for each part that it has: made after the files, deleted before them. */
    public String parts() {
      return of("parts");
    }

    /** In a shared table, a child for each part whose objects it may read. */
    public String holds() {
      return of(SharedPaths.HOLDS);
    }

    /** The checksums of one. */
    public String part(PartName part) {
      return parts() + "/" + part.text();
    }
  }
}
