package io.coppice.replicated.shared;

import io.coppice.base.object.ObjectStore;
import io.coppice.base.object.StoreChecks;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.shared.ListedPart.State;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The objects of a shared table that one replica has found absent, and its damaged manifests. An
 * object is forgotten when it is back, or its part is retired. Thread-safe.
 */
public final class SharedLosses {
  private static final int MAX_LOSSES = 1000;

  /**
   * One object.
   *
   * @param entry the part that needs it; empty for the {@link BucketMarker}
   */
  public record Loss(String key, Optional<ListedPart> entry, boolean manifest) {}

  private final Map<String, Loss> byKey = new ConcurrentSkipListMap<>();

  public void add(Loss loss) {
    if (byKey.size() < MAX_LOSSES) {
      byKey.put(loss.key(), loss);
    }
  }

  /** An object has been found. */
  public void remove(String key) {
    byKey.remove(key);
  }

  /** Forgets all, because the table has a new location. */
  public void clear() {
    byKey.clear();
  }

  /** The parts that need the objects. */
  public Stream<PartName> parts() {
    return byKey.values().stream().flatMap(loss -> loss.entry().stream()).map(ListedPart::part);
  }

  public boolean isEmpty() {
    return byKey.isEmpty();
  }

  /** Forgets the objects of parts that are neither active nor detached in a list. */
  public void retain(PartList list) {
    if (byKey.isEmpty()) {
      return;
    }
    Set<Long> needed =
        list.all().stream()
            .filter(part -> part.state() != State.RETIRED)
            .map(ListedPart::manifest)
            .collect(Collectors.toSet());
    byKey
        .values()
        .removeIf(loss -> loss.entry().filter(one -> !needed.contains(one.manifest())).isPresent());
  }

  /** The losses, after a look for the first of them. It makes no ZooKeeper request. */
  public List<Loss> recheck(ObjectStore store) {
    if (!byKey.isEmpty() && store.trouble().isEmpty()) {
      StoreChecks.failure(store, () -> forgetPresent(store));
    }
    return List.copyOf(byKey.values());
  }

  private void forgetPresent(ObjectStore store) throws IOException {
    int absent = 0;
    for (Loss loss : byKey.values()) {
      if (loss.manifest()
          ? Manifest.find(store, loss.key()).isPresent()
          : store.exists(loss.key())) {
        remove(loss.key());
      } else if (++absent == StoreChecks.MAX_RECHECKS) {
        return;
      }
    }
  }
}
