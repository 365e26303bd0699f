package io.coppice.replicated.queue;

import io.coppice.parts.set.Part;
import java.util.List;

/** Searches lists of parts that are in the order of their names. Stateless. */
public final class SortedParts {
  private SortedParts() {}

  /** The parts of one partition. */
  public static List<Part> in(List<Part> parts, String partition) {
    return parts.subList(first(parts, partition), first(parts, partition + '\0'));
  }

  /** The patch parts. */
  public static List<Part> patches(List<Part> parts) {
    return parts.subList(first(parts, "patch-"), first(parts, "patch-" + Character.MAX_VALUE));
  }

  private static int first(List<Part> parts, String minPartition) {
    int from = 0;
    int to = parts.size();
    while (from < to) {
      int middle = (from + to) >>> 1;
      if (parts.get(middle).name().partition().compareTo(minPartition) < 0) {
        from = middle + 1;
      } else {
        to = middle;
      }
    }
    return from;
  }
}
