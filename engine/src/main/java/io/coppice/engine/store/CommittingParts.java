package io.coppice.engine.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The parts of inserts that have their block numbers and are not active yet. Inserts overtake each
 * other, and a merge across such a number would cover a part whose rows it has not read.
 * Thread-safe.
 */
public final class CommittingParts {
  @GuardedBy("this")
  private final Set<PartName> names = new HashSet<>();

  /** Numbers a part and notes it, at once. */
  public synchronized PartName add(Supplier<PartName> numbering) {
    PartName name = numbering.get();
    names.add(name);
    return name;
  }

  /** These are active now, or never will be. */
  public synchronized void remove(Collection<PartName> done) {
    done.forEach(names::remove);
  }

  /** The active parts of a partition, without those before which another may still arrive. */
  public List<Part> settled(PartSet parts, String partition) {
    List<Part> active;
    long first;
    synchronized (this) {
      active = parts.activeIn(partition);
      first =
          names.stream()
              .filter(name -> name.partition().equals(partition))
              .mapToLong(PartName::minBlock)
              .min()
              .orElse(Long.MAX_VALUE);
    }
    return active.stream().filter(part -> part.name().minBlock() < first).toList();
  }

  /**
   * The same for each partition in turn.
   *
   * @deprecated merges are chosen by partition
   */
  @Deprecated
  public List<Part> settled(PartSet parts) {
    return parts.active().stream()
        .map(part -> part.name().partition())
        .distinct()
        .flatMap(partition -> settled(parts, partition).stream())
        .toList();
  }
}
