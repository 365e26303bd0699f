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
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * The patch parts that lightweight UPDATEs have left: which a part has yet to get. Merges and
 * mutations write them into the part, whose version is theirs then. Stateless.
 */
public final class Patches {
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
    Collection<Part> near =
        active instanceof Indexed indexed
            ? indexed.byPartition.getOrDefault(part.partition(), List.of())
            : active;
    for (Part other : near) {
      PartName name = other.name();
      if (name.dataVersion() < before && pending(name, part)) {
        patches.add(other);
      }
    }
    patches.sort(Comparator.comparing(patch -> patch.name().dataVersion()));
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

  /** Whether a part has yet to get a patch, and may have rows that it names. */
  public static boolean isNeeded(Part patch, Part part) {
    try {
      LoadedPart p = patch.loaded().orElseThrow();
      return pending(patch.name(), part.name())
          && io.coppice.parts.format.SourcePartsFile.read(
                  p.readAll("source_parts.dat", 1 << 26), "x")
              .sources()
              .stream()
              .anyMatch(s -> !PartName.parse(s.part()).disjoint(part.name()));
    } catch (java.io.IOException e) {
      return true;
    }
  }

  /** A part as it reads with patches. */
  public static LoadedPart patched(
      LoadedPart part, List<LoadedPart> patches, TableDefinition table) {
    if (patches.isEmpty()) {
      return part;
    }
    Set<String> updated = new TreeSet<>();
    patches.forEach(patch -> updated.addAll(patch.columns().keySet()));
    return part.patched(patches, TableDependencies.of(table).indexesOver(updated, part::holds));
  }
}
