package io.coppice.replicated.shared;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectStore;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An object by which a replica knows that it has the table's bucket, whatever URL leads there. It
 * belongs to writer 0, and the znode of the writers has its key. Stateless.
 */
public final class BucketMarker {
  private static final Pattern KEY = Pattern.compile("(.+/)0/[0-9a-z]+");
  private static final int MAX_BYTES = 1 << 16;
  private static final int MAX_MANIFESTS_ASKED = 8;

  private BucketMarker() {}

  /** The key; empty before the table's first replica has become active. */
  public static Optional<String> key(Coordinator session, SharedPaths paths) {
    return session.get(paths.writers()).map(Znode::text).filter(key -> !key.isEmpty());
  }

  /** Uploads a marker, and returns the operation that makes it the table's unless it has one. */
  public static Op upload(ObjectStore store, SharedPaths paths, ObjectKeys keys, long seed)
      throws IOException {
    String key = keys.key(ObjectKeys.firstId(0, seed));
    write(store, key, paths);
    return Op.set(paths.writers(), key, 0);
  }

  private static void write(ObjectStore store, String key, SharedPaths paths) throws IOException {
    store.write(key, (paths.table() + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Refuses a store that lacks the table's marker. Without a table it only has to answer. A store
   * that has one of the table's manifests has only lost the marker, and gets it again.
   *
   * @throws EngineException BAD_ARGUMENTS; S3_ERROR
   */
  public static void requireIn(
      ObjectStore store, String keyPrefix, Coordinator session, SharedPaths paths)
      throws IOException {
    Optional<String> key = key(session, paths);
    if (store.exists(key.orElse(keyPrefix + "shared/none")) || key.isEmpty()) {
      return;
    }
    if (!hasManifest(store, session, paths)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the shared table %s is not in %s, which lacks the table's marker object %s;"
              + " configure the same bucket on all replicas. If this is the right bucket, the"
              + " marker is lost: upload any file under that key",
          paths.table(),
          store.address(),
          key.get());
    }
    write(store, key.get(), paths);
  }

  private static boolean hasManifest(ObjectStore store, Coordinator session, SharedPaths paths)
      throws IOException {
    Optional<ObjectKeys> keys = session.get(paths.root()).map(Znode::text).map(ObjectKeys::parse);
    for (ListedPart part :
        PartList.of(session.children(paths.parts())).all().stream()
            .limit(MAX_MANIFESTS_ASKED)
            .toList()) {
      if (keys.isPresent() && store.exists(keys.get().key(part.manifest()))) {
        return true;
      }
    }
    return false;
  }

  /** For a message: the locations that begin with a prefix, each with its table and its age. */
  public static List<String> describeAll(ObjectStore store, String prefix, int maxCount)
      throws IOException {
    Map<String, ObjectStore.Listed> markers = new TreeMap<>();
    store.list(
        prefix,
        object -> {
          Matcher key = KEY.matcher(object.key());
          if (key.matches() && ObjectKeys.ofLocation(key.group(1)).isPresent()) {
            markers.put(key.group(1), object);
          }
        });
    List<String> texts = new ArrayList<>();
    for (String location : markers.keySet().stream().limit(maxCount).toList()) {
      ObjectStore.Listed marker = markers.get(location);
      texts.add(
          "'%s' (%s, created %s)"
              .formatted(
                  location,
                  new String(store.readAll(marker.key(), MAX_BYTES), StandardCharsets.UTF_8)
                      .strip(),
                  Instant.ofEpochSecond(marker.modifiedMillis() / 1000)));
    }
    if (markers.size() > maxCount) {
      texts.add("and " + (markers.size() - maxCount) + " more");
    }
    return texts;
  }
}
