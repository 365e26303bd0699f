package io.coppice.replicated.log;

import java.util.Optional;

/**
 * The detached part that an ATTACH has rewritten for the table's present definition. It stands in
 * the field {@code log_entry_id}, so that other replicas recognize their own copies of it.
 *
 * <pre>
 * coppice_v1_rewritten:CHECKSUM
 * </pre>
 */
public record RewrittenPart(String checksum) {
  private static final String PREFIX = "coppice_v1_rewritten:";

  /** Empty for the text of any other entry. */
  public static Optional<RewrittenPart> in(String entry) {
    return Optional.of(LogEntry.entryIdIn(entry))
        .filter(id -> id.startsWith(PREFIX))
        .map(id -> new RewrittenPart(id.substring(PREFIX.length())));
  }

  public String entryId() {
    return PREFIX + checksum;
  }
}
