package io.coppice.replicated.znode;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The value of {@code replicas/R/coppice}, by which Coppice replicas recognize each other.
 * ClickHouse does not read it, and deletes it with the replica. Later versions may add lines.
 * Immutable.
 *
 * <pre>
 * format version: 1
 * host version: 3
 * role: replica                        or loader
 * deduplication: by partition          missing in release ba281d02
 * producers: by source                 missing in release ba281d02
 * inserts: by identity                 missing up to release c3a5bef4
 * transactions: whole                  missing up to release c3a5bef4
 * dropped ids: noted                   missing up to commit 55c963616
 * mutation sets: stored                missing up to release 1.0.0
 * views: fed                           only if the table feeds materialized views
 * instants: taken sent%20at            the columns of DateTime64(p, 'UTC') that are not ambiguous
 * </pre>
 *
 * @param hostVersion of the replica's znode {@code host} when the mark was written. If that has
 *     changed since, a program that writes no marks has taken the replica over
 * @param loader whether it only brings parts
 * @param partitionIds whether it looks for the deduplication ids of a partition's sorted rows
 * @param knowsSources whether it keeps the marks of producers by their source tables
 * @param identities whether it knows an insert by what the client has sent
 * @param transactions whether it shows all of a transaction or none
 * @param droppedIds whether it looks for the note of deduplication ids that a large drop leaves
 * @param storedSets whether it reads the sets of a mutation from their own znodes
 */
public record ReplicaMark(
    int hostVersion,
    boolean loader,
    boolean partitionIds,
    boolean knowsSources,
    boolean identities,
    boolean transactions,
    boolean droppedIds,
    boolean storedSets) {
  private static final String STORED_SETS = "mutation sets: stored\n";
  private static final String DROPPED_IDS = "dropped ids: noted\n";
  private static final String TRANSACTIONS = "transactions: whole\n";
  private static final String IDENTITIES = "inserts: by identity\n";
  private static final String KNOWS_SOURCES = "producers: by source\n";
  private static final String PARTITION_IDS = "deduplication: by partition\n";
  private static final Pattern TEXT =
      Pattern.compile(
          "format version: \\d+\nhost version: (\\d{1,9})\nrole: (\\w+)\n.*", Pattern.DOTALL);

  /** The mark of a replica of this release. */
  public ReplicaMark(int hostVersion, boolean loader) {
    this(hostVersion, loader, true, true, true, true, true, true);
  }

  /** The mark of a release that has all sets of a mutation in its commands. */
  public ReplicaMark(
      int hostVersion,
      boolean loader,
      boolean partitionIds,
      boolean knowsSources,
      boolean identities,
      boolean transactions,
      boolean droppedIds) {
    this(
        hostVersion,
        loader,
        partitionIds,
        knowsSources,
        identities,
        transactions,
        droppedIds,
        false);
  }

  /** The mark of a release that trusts the ids which a large drop leaves. */
  public ReplicaMark(
      int hostVersion,
      boolean loader,
      boolean partitionIds,
      boolean knowsSources,
      boolean identities,
      boolean transactions) {
    this(hostVersion, loader, partitionIds, knowsSources, identities, transactions, false);
  }

  /** The mark of a release without replicated transactions. */
  public ReplicaMark(
      int hostVersion,
      boolean loader,
      boolean partitionIds,
      boolean knowsSources,
      boolean identities) {
    this(hostVersion, loader, partitionIds, knowsSources, identities, false);
  }

  /** The mark of a release up to c3a5bef4. */
  public ReplicaMark(int hostVersion, boolean loader, boolean partitionIds, boolean knowsSources) {
    this(hostVersion, loader, partitionIds, knowsSources, false);
  }

  /** Reads the text; empty if it is no mark. */
  public static Optional<ReplicaMark> parse(String text) {
    return Optional.of(TEXT.matcher(text))
        .filter(Matcher::matches)
        .map(
            mark ->
                new ReplicaMark(
                    Integer.parseInt(mark.group(1)),
                    mark.group(2).equals("loader"),
                    text.contains("\n" + PARTITION_IDS),
                    text.contains("\n" + KNOWS_SOURCES),
                    text.contains("\n" + IDENTITIES),
                    text.contains("\n" + TRANSACTIONS),
                    text.contains("\n" + DROPPED_IDS),
                    text.contains("\n" + STORED_SETS)));
  }

  /** The text of a mark for another version of the host. It keeps the lines of later releases. */
  public static String renewed(String text, int hostVersion) {
    return text.replaceFirst("\nhost version: \\d+\n", "\nhost version: " + hostVersion + "\n");
  }

  /** The text of the znode. */
  public String text() {
    return "format version: 1\nhost version: "
        + hostVersion
        + "\nrole: "
        + (loader ? "loader" : "replica")
        + "\n"
        + (partitionIds ? PARTITION_IDS : "")
        + (knowsSources ? KNOWS_SOURCES : "")
        + (identities ? IDENTITIES : "")
        + (transactions ? TRANSACTIONS : "")
        + (droppedIds ? DROPPED_IDS : "")
        + (storedSets ? STORED_SETS : "");
  }
}
