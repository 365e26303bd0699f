package io.coppice.replicated.znode;

import io.coppice.parts.name.PartName;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The value of {@code quorum/status} and {@code quorum/parallel/PART}: who has a part so far.
 * Immutable.
 *
 * <pre>
 * version: 1
 * part_name: 201712_0_0_0
 * required_number_of_replicas: 2
 * actual_number_of_replicas: 1
 * replicas:
 * r1
 * </pre>
 */
public record QuorumEntry(PartName part, int required, SortedSet<String> replicas) {
  public QuorumEntry {
    replicas = Collections.unmodifiableSortedSet(new TreeSet<>(replicas));
  }

  /** Reads the text; an EngineException says what is wrong with it. */
  public static QuorumEntry parse(String text) {
    ZnodeText in = new ZnodeText(text, "quorum status in ZooKeeper");
    PartName part = in.expect("version: 1\npart_name: ").part();
    int required = in.expect("required_number_of_replicas: ").count();
    int actual = in.expect("actual_number_of_replicas: ").count();
    in.expect("replicas:\n");
    SortedSet<String> replicas = new TreeSet<>();
    for (int i = 0; i < actual; i++) {
      replicas.add(ZnodeText.unescape(in.until('\n')));
    }
    return new QuorumEntry(part, required, replicas);
  }

  /** The text of the znode. */
  public String text() {
    StringBuilder out = new StringBuilder("version: 1\npart_name: ").append(part);
    out.append("\nrequired_number_of_replicas: ").append(required);
    out.append("\nactual_number_of_replicas: ").append(replicas.size()).append("\nreplicas:\n");
    replicas.forEach(replica -> out.append(ZnodeText.escape(replica)).append('\n'));
    return out.toString();
  }
}
