package io.coppice.replicated.table;

import java.util.Optional;
import java.util.SortedMap;

/**
 * A replica as system.replicas tells of it. While it is read-only, what only the coordinator knows
 * is 0 or empty.
 *
 * @param readOnlyReason why it takes no inserts; empty while it does
 * @param logMaxIndex the number of the log's last entry
 * @param pulledMillis when the log was last looked at, since 1970
 * @param replicas all of the table's, and whether each is active
 */
public record ReplicaStatus(
    String path,
    String name,
    Optional<String> readOnlyReason,
    boolean sessionExpired,
    boolean leader,
    boolean canLead,
    int metadataVersion,
    int partsToCheck,
    long logPointer,
    long logMaxIndex,
    long pulledMillis,
    long lostPartCount,
    SortedMap<String, Boolean> replicas) {
  /** Whether it takes no inserts. */
  public boolean readOnly() {
    return readOnlyReason.isPresent();
  }
}
