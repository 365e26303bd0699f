package io.coppice.replicated.znode;

import io.coppice.parts.name.PartName;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The value of {@code quorum/last_part}: by partition, the last part that reached its quorum.
 * Immutable. The znode is empty at first; version 1 is the bare name of one part.
 *
 * <pre>
 * version: 2
 * parts count: 1
 * 201712 TAB 201712_0_0_0
 * </pre>
 */
public record QuorumLastParts(SortedMap<String, PartName> parts) {
  public QuorumLastParts {
    parts = Collections.unmodifiableSortedMap(new TreeMap<>(parts));
  }

  /** Reads the text; an EngineException says what is wrong with it. */
  public static QuorumLastParts parse(String text) {
    ZnodeText in = new ZnodeText(text, "the table's znode quorum/last_part");
    SortedMap<String, PartName> parts = new TreeMap<>();
    if (in.skip("version: ")) {
      for (int left = in.expect("2\nparts count: ").count(); left > 0; left--) {
        parts.put(in.until('\t'), in.part());
      }
    } else if (!in.atEnd()) {
      PartName part = in.part();
      parts.put(part.partition(), part);
    }
    return new QuorumLastParts(parts);
  }

  /** The text of the znode, in version 2. */
  public String text() {
    StringBuilder out = new StringBuilder("version: 2\nparts count: " + parts.size() + "\n");
    parts.forEach((partition, part) -> out.append(partition + "\t" + part + "\n"));
    return out.toString();
  }
}
