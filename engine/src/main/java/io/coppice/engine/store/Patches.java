package io.coppice.engine.store;

import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.LongStream;

/**
 * The patch parts that lightweight UPDATEs have left: which a part has yet to get. Merges and
 * mutations write them into the part, whose version is theirs then. Stateless.
 */
public final class Patches {
  private static final Comparator<Part> OLDEST_FIRST =
      Comparator.comparingLong(patch -> patch.name().dataVersion());

  private Patches() {}

  /** The patch parts among some parts, so that {@link #of} need not look at all for each. */
  public static List<Part> among(List<Part> parts) {
    return new Indexed(parts.stream().filter(part -> part.name().patch()).toList());
  }

  /** Patch parts that are also found by the partition that they update. */
  private static final class Indexed extends AbstractList<Part> {
    private final List<Part> all;
    private final Map<String, List<Part>> byPartition = new HashMap<>();

    Indexed(List<Part> all) {
      this.all = all;
      for (Part patch : all) {
        byPartition
            .computeIfAbsent(
                patch.name().patchedPartition().orElseThrow(), any -> new ArrayList<>())
            .add(patch);
      }
      byPartition.values().forEach(patches -> patches.sort(OLDEST_FIRST));
    }

    @Override
    public Part get(int index) {
      return all.get(index);
    }

    @Override
    public int size() {
      return all.size();
    }
  }

  /**
   * Those that are newer than a part's data, the oldest first.
   *
   * @param before only those that are older than this mutation, which the part waits for
   */
  public static List<Part> of(PartName part, Collection<Part> active, long before) {
    List<Part> patches = new ArrayList<>();
    if (active instanceof Indexed indexed) {
      for (Part patch : indexed.byPartition.getOrDefault(part.partition(), List.of())) {
        long version = patch.name().dataVersion();
        if (version > part.dataVersion() && version < before) {
          patches.add(patch);
        }
      }
      return patches;
    }
    for (Part other : active) {
      PartName name = other.name();
      if (name.dataVersion() < before && pending(name, part)) {
        patches.add(other);
      }
    }
    patches.sort(OLDEST_FIRST);
    return patches;
  }

  /** Whether {@code patch} names a patch part that {@code part} has yet to get. */
  public static boolean pending(PartName patch, PartName part) {
    return patch.dataVersion() > part.dataVersion()
        && patch.patchedPartition().filter(part.partition()::equals).isPresent();
  }

  /** The name by which IN PARTITION finds a part. A patch belongs to the partition it updates. */
  public static PartName inItsPartition(PartName part) {
    return part.patchedPartition()
        .map(
            id -> new PartName(id, part.minBlock(), part.maxBlock(), part.level(), part.mutation()))
        .orElse(part);
  }

  /**
   * The versions that a merge of patches may begin with but not reach across: ClickHouse wants a
   * part to have got all of a patch or nothing.
   *
   * @param patch any of their partition
   * @param coming the versions of the parts that are being written anew. An unknown one may be that
   *     of any patch
   */
  public static List<Long> borders(
      List<PartName> active, PartName patch, List<OptionalLong> coming) {
    String patched = patch.patchedPartition().orElseThrow();
    boolean any = coming.stream().anyMatch(OptionalLong::isEmpty);
    return LongStream.concat(
            coming.stream().flatMapToLong(OptionalLong::stream),
            active.stream()
                .filter(part -> part.partition().equals(any ? patch.partition() : patched))
                .mapToLong(PartName::dataVersion))
        .mapToObj(version -> version + 1)
        .toList();
  }

  /**
   * The same where the coming versions are unknown.
   *
   * @param busy parts that are being written anew
   * @deprecated use {@link #borders(List, PartName, List)}
   */
  @Deprecated
  public static List<Long> borders(PartName patch, List<PartName> active, Set<PartName> busy) {
    String patched = patch.patchedPartition().orElseThrow();
    boolean any = busy.stream().anyMatch(part -> part.partition().equals(patched));
    return borders(active, patch, any ? List.of(OptionalLong.empty()) : List.of());
  }

  /** Whether a part has yet to get a patch, and may have rows that it names. */
  public static boolean isNeeded(Part patch, Part part) {
    return pending(patch.name(), part.name())
        && patch.loaded().orElseThrow().mayUpdate(part.name());
  }

  /** A part as it reads with patches. Those that name none of its rows are left out. */
  public static LoadedPart patched(
      LoadedPart part, List<LoadedPart> patches, TableDefinition table) {
    return patched(part, patches, patch -> patch, patch -> patch, table);
  }

  /**
   * The same for patch parts that are still as they are stored.
   *
   * @param seen gives a patch as it reads under the definition
   */
  public static LoadedPart patched(
      LoadedPart part, List<Part> patches, Function<Part, LoadedPart> seen, TableDefinition table) {
    return patched(part, patches, patch -> patch.loaded().orElseThrow(), seen, table);
  }

  private static <T> LoadedPart patched(
      LoadedPart part,
      List<T> patches,
      Function<T, LoadedPart> stored,
      Function<T, LoadedPart> seen,
      TableDefinition table) {
    if (patches.isEmpty()) {
      return part;
    }
    PartName name = PartName.parseAny(part.name());
    List<LoadedPart> own = new ArrayList<>();
    for (T patch : patches) {
      if (stored.apply(patch).mayUpdate(name)) {
        own.add(seen.apply(patch));
      }
    }
    if (own.isEmpty()) {
      return part;
    }
    LoadedPart patched = part.patched(own, Set.of());
    return table.indexes().isEmpty()
        ? patched
        : part.patched(
            own, TableDependencies.of(table).indexesOver(patched.patchedColumns(), part::holds));
  }
}
