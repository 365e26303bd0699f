package io.coppice.parts.column;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType.DynamicType;
import io.coppice.language.type.DataType.VariantType;
import io.coppice.parts.column.DynamicForm.Version;
import io.coppice.parts.dynamic.BinaryTypes;
import io.coppice.parts.dynamic.ValueInput;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.stream.Sink;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The stream {@code X.dynamic_structure}: the types of a Dynamic that have streams.
 *
 * <pre>
 *   UInt64 version   1, 2, 4 for V1, V2, V3; 3 for the flattened form of Native
 *   V1 only          varint, not used
 *   varint n         and n types: their codes in V3, else their names as strings
 *   in parts         V3 only: a byte that says whether statistics follow
 *                    a varint count of values for each member of the Variant
 *                    varint n and n types of SharedVariant, each its name and a varint count
 * </pre>
 *
 * @param types in the order of their discriminators, without SharedVariant
 */
record DynamicStructure(Version version, List<ValueType> types) {
  /** How many types of SharedVariant the statistics name. */
  static final int MAX_SHARED_NAMES = 256;

  private static final int MAX_FLATTENED_TYPES = 1 << 16;

  /** The discriminator of SharedVariant, or -1. */
  int shared() {
    return version == Version.FLATTENED ? -1 : Variants.placeOfShared(types);
  }

  /** The discriminator of a type, or -1. */
  int indexOf(ValueType type) {
    int index = types.indexOf(type);
    return index + (shared() >= 0 && index >= shared() ? 1 : 0);
  }

  int memberCount() {
    return types.size() + (version == Version.FLATTENED ? 0 : 1);
  }

  /** Reads all but the statistics. */
  static DynamicStructure read(Source source) throws IOException {
    long code = source.readLong();
    if (code < 1 || code > 4) {
      throw Encodings.incorrect(
          source, "a Dynamic column has the unknown serialization version %d", code);
    }
    Version version =
        List.of(Version.V1, Version.V2, Version.FLATTENED, Version.V3).get((int) code - 1);
    if (version == Version.V1) {
      source.readVarUInt();
    }
    int most = version == Version.FLATTENED ? MAX_FLATTENED_TYPES : DynamicType.MOST_TYPES;
    List<ValueType> types = new ArrayList<>();
    for (int left = source.readCount(most, "types of a Dynamic"); left > 0; left--) {
      ValueType type =
          version == Version.V3
              ? BinaryTypes.read(ValueInput.of(source))
              : ValueType.named(ByteText.of(Encodings.readName(source)));
      if (!VariantType.canHold(type.type())) {
        throw Encodings.incorrect(source, "%s cannot be inside Dynamic", type);
      }
      types.add(type);
    }
    if (version != Version.FLATTENED) {
      Collections.sort(types);
    }
    return new DynamicStructure(version, types);
  }

  /** Reads the statistics, and gives each type's name with its count. */
  Map<String, Long> readStatistics(Source source) throws IOException {
    Map<String, Long> counts = new HashMap<>();
    if (version == Version.V3 && source.readByte() == 0) {
      return counts;
    }
    for (int i = 0, next = 0, shared = shared(); i < memberCount(); i++) {
      long count = source.readVarUInt();
      if (i != shared) {
        counts.put(types.get(next++).name(), count);
      }
    }
    for (int left = source.readCount(1 << 20, "types of statistics"); left > 0; left--) {
      counts.merge(ByteText.of(Encodings.readName(source)), source.readVarUInt(), Long::sum);
    }
    return counts;
  }

  void write(Sink sink) throws IOException {
    sink.putLong(
        switch (version) {
          case V1 -> 1;
          case V2, TEXT -> 2;
          case FLATTENED -> 3;
          case V3 -> 4;
        });
    if (version == Version.V1) {
      sink.putVarUInt(types.size());
    }
    sink.putVarUInt(types.size());
    for (ValueType type : types) {
      if (version == Version.V3) {
        sink.write(type.code(), 0, type.code().length);
      } else {
        Encodings.putName(sink, type.nameBytes());
      }
    }
  }

  /** Writes the counts of all types, shared ones too. Without any, V3 says that it has none. */
  void writeStatistics(Optional<Map<ValueType, Long>> given, Sink sink) throws IOException {
    if (version == Version.V3) {
      sink.putByte(given.isPresent() ? 1 : 0);
      if (given.isEmpty()) {
        return;
      }
    }
    SortedMap<ValueType, Long> others = new TreeMap<>(given.orElse(Map.of()));
    List<Long> counts = new ArrayList<>();
    types.forEach(type -> counts.add(Objects.requireNonNullElse(others.remove(type), 0L)));
    counts.add(shared(), others.values().stream().mapToLong(Long::longValue).sum());
    for (long count : counts) {
      sink.putVarUInt(count);
    }
    sink.putVarUInt(others.size());
    for (Map.Entry<ValueType, Long> other : others.entrySet()) {
      Encodings.putName(sink, other.getKey().nameBytes());
      sink.putVarUInt(other.getValue());
    }
  }
}
