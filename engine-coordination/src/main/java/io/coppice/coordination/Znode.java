package io.coppice.coordination;

import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * A node as it was read. Times are milliseconds since 1970 by the coordinator's clock.
 *
 * @param data not to be changed; empty when children were asked for
 * @param children names, sorted; none when data was asked for
 * @param version how often its data was set
 * @param childrenVersion how often a child came or went
 * @param ephemeralOwner the session that it goes with; 0 if it stays
 */
public record Znode(
    byte[] data,
    List<String> children,
    int version,
    int childrenVersion,
    int childCount,
    long createdZxid,
    long modifiedZxid,
    long childrenZxid,
    long createdMillis,
    long modifiedMillis,
    long ephemeralOwner) {
  /** The data as UTF-8. */
  public String text() {
    return new String(data, StandardCharsets.UTF_8);
  }
}
