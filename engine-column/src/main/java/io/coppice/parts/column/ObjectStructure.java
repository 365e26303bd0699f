package io.coppice.parts.column;

import io.coppice.language.text.ByteText;
import io.coppice.parts.column.DynamicForm.Shared;
import io.coppice.parts.column.DynamicForm.Version;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import io.coppice.parts.table.SemiStructuredSettings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The stream {@code X.object_structure}: the paths of a JSON that have streams, besides the typed
 * ones, and the form of the others.
 *
 * <pre>
 *   UInt64 version   0, 2, 4 for V1, V2, V3; in Native also 3 flattened, and 1 text with no more
 *   V1 only          varint, not used
 *   varint n         and n paths as strings, sorted
 *   V3 only          varint form of shared data; unless that is a map, varint buckets
 *   in parts         V3 only: a byte that says whether statistics follow
 *                    a varint count of values for each of the n paths
 *                    varint m and m shared paths, each a string and a varint count
 * </pre>
 */
record ObjectStructure(Version version, List<String> paths, Shared shared, int buckets) {
  /** How many shared paths the statistics name. */
  static final int MAX_SHARED_NAMES = 10_000;

  private static final int MAX_PATHS = 1 << 20;
  private static final List<Version> BY_CODE =
      List.of(Version.V1, Version.TEXT, Version.V2, Version.FLATTENED, Version.V3);

  /** Whether streams of shared data follow those of the paths. */
  boolean hasSharedData() {
    return version != Version.FLATTENED && version != Version.TEXT;
  }

  /** Reads all but the statistics. */
  static ObjectStructure read(Source source) throws IOException {
    long code = source.readLong();
    if (code < 0 || code >= BY_CODE.size()) {
      throw Encodings.incorrect(
          source, "a JSON column has the unknown serialization version %d", code);
    }
    Version version = BY_CODE.get((int) code);
    if (version == Version.V1) {
      source.readVarUInt();
    }
    List<String> paths = new ArrayList<>();
    int count = version == Version.TEXT ? 0 : source.readCount(MAX_PATHS, "paths of a JSON");
    for (int i = 0; i < count; i++) {
      paths.add(ByteText.of(Encodings.readName(source)));
    }
    long form = version == Version.V3 ? source.readVarUInt() : 0;
    long buckets = form == 0 ? 1 : source.readVarUInt();
    if (form < 0
        || form >= Shared.values().length
        || buckets < 1
        || buckets > SemiStructuredSettings.MOST_BUCKETS) {
      throw Encodings.incorrect(
          source,
          "a JSON column has shared data of the unsupported form %d in %d buckets",
          form,
          buckets);
    }
    return new ObjectStructure(version, paths, Shared.values()[(int) form], (int) buckets);
  }

  /** Reads the statistics, and gives each path with its count. */
  Map<String, Long> readStatistics(Source source) throws IOException {
    Map<String, Long> counts = new HashMap<>();
    if (version == Version.V3 && source.readByte() == 0) {
      return counts;
    }
    for (String path : paths) {
      counts.put(path, source.readVarUInt());
    }
    for (int left = source.readCount(MAX_PATHS, "paths of statistics"); left > 0; left--) {
      counts.merge(ByteText.of(Encodings.readName(source)), source.readVarUInt(), Long::sum);
    }
    return counts;
  }

  void write(Sink sink) throws IOException {
    sink.putLong(BY_CODE.indexOf(version));
    if (version == Version.TEXT) {
      return;
    }
    if (version == Version.V1) {
      sink.putVarUInt(paths.size());
    }
    sink.putVarUInt(paths.size());
    for (String path : paths) {
      Encodings.putName(sink, ByteText.bytes(path));
    }
    if (version == Version.V3) {
      sink.putVarUInt(shared.ordinal());
      if (shared != Shared.MAP) {
        sink.putVarUInt(buckets);
      }
    }
  }

  /** Writes the counts of all paths, shared ones too. Without any, V3 says that it has none. */
  void writeStatistics(Optional<Map<String, Long>> given, Sink sink) throws IOException {
    if (version == Version.V3) {
      sink.putByte(given.isPresent() ? 1 : 0);
      if (given.isEmpty()) {
        return;
      }
    }
    Map<String, Long> others = new LinkedHashMap<>(given.orElse(Map.of()));
    for (String path : paths) {
      sink.putVarUInt(Objects.requireNonNullElse(others.remove(path), 0L));
    }
    sink.putVarUInt(others.size());
    for (Map.Entry<String, Long> other : others.entrySet()) {
      Encodings.putName(sink, ByteText.bytes(other.getKey()));
      sink.putVarUInt(other.getValue());
    }
  }
}
