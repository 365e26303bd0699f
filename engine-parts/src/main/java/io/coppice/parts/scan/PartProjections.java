package io.coppice.parts.scan;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.format.ChecksumsFile;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.arrow.memory.BufferAllocator;

/** The projections that a part lists and has. Each is opened when first asked for. Thread-safe. */
final class PartProjections {
  static final String SUFFIX = ".proj";

  private static final PartProjections NONE = new PartProjections(null, Map.of());

  private final Disk disk;
  private final Map<String, ChecksumsFile.Entry> listed;
  private final Map<String, Optional<LoadedPart>> opened = new ConcurrentHashMap<>(0);

  private PartProjections(Disk disk, Map<String, ChecksumsFile.Entry> listed) {
    this.disk = disk;
    this.listed = listed;
  }

  static PartProjections of(Disk part, List<Disk.Entry> entries, Optional<ChecksumsFile> sums) {
    Map<String, ChecksumsFile.Entry> listed = new HashMap<>();
    for (Disk.Entry entry : entries) {
      String name = entry.name();
      if (entry.directory() && name.endsWith(SUFFIX)) {
        sums.map(all -> all.files().get(name))
            .ifPresent(one -> listed.put(name.substring(0, name.length() - SUFFIX.length()), one));
      }
    }
    return listed.isEmpty() ? NONE : new PartProjections(part, listed);
  }

  /** The same, after the part's directory may have been renamed. */
  PartProjections at(Disk part) {
    return listed.isEmpty() || part.equals(disk) ? this : new PartProjections(part, listed);
  }

  List<String> names() {
    return listed.keySet().stream().sorted().toList();
  }

  /** Empty for one that cannot be opened: the part's own columns answer all the same. */
  Optional<LoadedPart> open(String name, String part, long granularity, BufferAllocator allocator) {
    Optional<LoadedPart> known = opened.get(name);
    if (known != null) {
      return known;
    }
    try {
      LoadedPart loaded =
          LoadedPart.open(
              disk.within(name + SUFFIX),
              part,
              new LoadedPart.Hints(OptionalLong.of(granularity)),
              allocator);
      if (!loaded
          .checksums()
          .map(ChecksumsFile::hashOfAllFiles)
          .equals(Optional.of(listed.get(name).hash()))) {
        throw new EngineException(
            ErrorCode.CHECKSUM_DOESNT_MATCH,
            "the projection's files do not match the checksum that its part has for them");
      }
      return opened.computeIfAbsent(name, key -> Optional.of(loaded));
    } catch (EngineException | IOException e) {
      if (e instanceof EngineException refusal && refusal.code().kind() == ErrorCode.Kind.WEATHER) {
        throw refusal;
      }
      System.getLogger(PartProjections.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "{0} is not used; MATERIALIZE PROJECTION builds it again: {1}",
              disk.describe(name + SUFFIX),
              e.getMessage());
      if (e instanceof EngineException) {
        opened.put(name, Optional.empty());
      }
      return Optional.empty();
    }
  }
}
