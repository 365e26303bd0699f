package io.coppice.replicated.log;

import io.coppice.parts.name.PartName;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The detached part that an ATTACH has taken. It stands in the field {@code log_entry_id}, so that
 * other replicas recognize their own copies of it. The entry's own checksum is not enough: the part
 * may have been rewritten, and two inserts may have equal bytes.
 *
 * <pre>
 * coppice_v1_detached:PART:CHECKSUM
 * </pre>
 */
public record DetachedOriginal(PartName part, String checksum) {
  private static final String PREFIX = "coppice_v1_detached:";
  private static final Pattern TEXT = Pattern.compile(PREFIX + "(.+):(\\p{XDigit}+)");

  /** Empty for the text of any other entry. */
  public static Optional<DetachedOriginal> in(String entry) {
    Matcher fields = TEXT.matcher(LogEntry.entryIdIn(entry));
    return fields.matches()
        ? PartName.tryParse(fields.group(1))
            .map(part -> new DetachedOriginal(part, fields.group(2)))
        : Optional.empty();
  }

  public String entryId() {
    return PREFIX + part.text() + ":" + checksum;
  }
}
