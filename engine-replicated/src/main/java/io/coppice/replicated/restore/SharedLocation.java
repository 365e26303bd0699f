package io.coppice.replicated.restore;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectStore;
import io.coppice.base.object.ParallelRequests;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.parts.name.PartName;
import io.coppice.replicated.replica.SharedState;
import io.coppice.replicated.shared.BucketMarker;
import io.coppice.replicated.shared.ListCopies;
import io.coppice.replicated.shared.ListedPart;
import io.coppice.replicated.shared.Manifest;
import io.coppice.replicated.shared.ManifestKeys;
import io.coppice.replicated.shared.ObjectKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The parts of a shared table as its bucket alone tells them: those of the newest copy of the part
 * list, and those that were inserted later. Immutable.
 *
 * <p>A replica saves a copy before it deletes retired parts. So the copy's active parts are still
 * there, and so is each later insert, even if it has been merged. Later merges, mutations and drops
 * are left out. An upload does not tell whether its insert was committed.
 *
 * @param manifests the key of each part's manifest
 */
public record SharedLocation(SharedState state, NavigableMap<PartName, String> manifests) {
  private static final int MAX_NAMED_LOCATIONS = 100;

  /** Which parts are read. */
  public enum Parts {
    /** Exactly those of the copy. */
    LISTED,
    /** Later inserts too. It is refused if a later part may have replaced others. */
    ALL,
    /** As if each later REPLACE PARTITION and ATTACH was committed. */
    REPLACED,
    /** As if none was that replaces a part. */
    UNREPLACED
  }

  /**
   * Reads a location.
   *
   * @throws EngineException UNKNOWN_TABLE, which names the locations that begin with the text
   */
  public static SharedLocation read(ObjectStore store, String location, Parts parts)
      throws IOException {
    ObjectKeys keys =
        ObjectKeys.ofLocation(location.endsWith("/") ? location : location + "/").orElse(null);
    if (keys == null) {
      throw notALocation(store, location);
    }
    String copy =
        ListCopies.newest(store, keys)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.UNKNOWN_TABLE,
                        "%s/%s has no copy of a shared table's part list: either no table is there, or"
                            + " only earlier releases have written to it; check the location",
                        store.address(),
                        keys.location()));
    SharedState state =
        SharedState.parse(store.readAll(copy, SharedState.MAX_BYTES), "part list " + copy);
    if (!state.keys().equals(keys)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the shared table's objects were moved to %s, but they refer to each other by"
              + " their keys in %s; move them back",
          keys.location(),
          state.keys().location());
    }
    NavigableMap<PartName, String> manifests = state.manifests();
    if (parts != Parts.LISTED) {
      add(manifests, laterInserts(store, state), parts);
    }
    return new SharedLocation(state, manifests);
  }

  private static void add(
      Map<PartName, String> manifests, Map<Manifest.Note, String> later, Parts parts) {
    later.forEach((note, key) -> manifests.put(note.part(), key));
    Set<PartName> left = new HashSet<>();
    for (Manifest.Note note : later.keySet()) {
      List<PartName> former =
          note.replaced().stream()
              .flatMap(range -> manifests.keySet().stream().filter(part -> !part.disjoint(range)))
              .toList();
      if (!former.isEmpty() && parts == Parts.ALL) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "part %s was to replace part %s in a REPLACE PARTITION or ATTACH, but that came"
                + " after the table last saved its list of parts, so the bucket does not tell"
                + " whether it succeeded. Give 'replaced' as the third argument of sharedLocation"
                + " to read the new rows, or 'unreplaced' to read the old ones",
            note.part(),
            former.get(0));
      }
      left.addAll(parts == Parts.REPLACED || former.isEmpty() ? former : List.of(note.part()));
    }
    manifests.keySet().removeAll(left);
  }

  private static EngineException notALocation(ObjectStore store, String prefix) throws IOException {
    List<String> found = BucketMarker.describeAll(store, prefix, MAX_NAMED_LOCATIONS);
    return EngineException.of(
        ErrorCode.UNKNOWN_TABLE,
        "'%s' is not the location of a shared table in %s; %s",
        prefix,
        store.address(),
        found.isEmpty()
            ? "no location begins with that text; give '' as the location to get a list of"
                + " the locations"
            : "give one of the locations that begin with it: " + String.join(", ", found));
  }

  private static Map<Manifest.Note, String> laterInserts(ObjectStore store, SharedState state)
      throws IOException {
    ObjectKeys keys = state.keys();
    Map<String, Long> sizes = new TreeMap<>();
    store.list(
        keys.location(),
        object -> {
          if (keys.id(object.key()).stream()
              .anyMatch(id -> state.mayPublish(ObjectKeys.writer(id)))) {
            sizes.put(object.key(), object.sizeBytes());
          }
        });
    Set<String> listed = new HashSet<>();
    ManifestKeys.read(
        store,
        keys,
        state.parts().all(),
        (part, objects) -> {
          listed.add(keys.key(part.manifest()));
          objects.ifPresent(listed::addAll);
        });
    List<String> unknown = new ArrayList<>(sizes.keySet());
    unknown.removeIf(listed::contains);
    // After ZooKeeper was set back, a name can come twice. The earlier writer has the lost rows.
    unknown.sort(Comparator.comparingInt(key -> -ObjectKeys.writer(keys.id(key).orElseThrow())));
    List<Optional<Manifest.Note>> names =
        ParallelRequests.map(store, unknown, key -> inserted(store, state, key, sizes.get(key)));
    Map<Manifest.Note, String> later = new LinkedHashMap<>();
    for (int i = 0; i < unknown.size(); i++) {
      String key = unknown.get(i);
      names.get(i).ifPresent(name -> later.put(name, key));
    }
    return later;
  }

  /** The note, if an object is the manifest of an insert that the copy lacks. */
  private static Optional<Manifest.Note> inserted(
      ObjectStore store, SharedState state, String key, long sizeBytes) throws IOException {
    Optional<Manifest.Noted> manifest = Manifest.identify(store, key, sizeBytes);
    if (manifest.isEmpty()) {
      return Optional.empty();
    }
    Manifest.Note note =
        manifest.get().note().orElseThrow(() -> unusable(key, "an earlier release has written it"));
    if (!note.inserted()
        || state.parts().all().stream()
            .map(ListedPart::part)
            .anyMatch(part -> !part.disjoint(note.part()))) {
      return Optional.empty();
    }
    int version =
        Optional.ofNullable(manifest.get().manifest().files().get(MetadataVersionFile.NAME))
            .map(file -> MetadataVersionFile.read(file.inlineBytes(), key).version())
            .orElse(0);
    if (version > state.schemaVersion()) {
      throw unusable(key, "the table was altered in between");
    }
    return Optional.of(note);
  }

  private static EngineException unusable(String key, String why) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "the part with the manifest %s was written after the table last saved its list"
            + " of parts, and can't be read, because %s; give 'listed' as the third argument"
            + " of sharedLocation to read the table without the rows of all such parts",
        key,
        why);
  }
}
