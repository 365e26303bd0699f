package io.coppice.parts.write;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.parts.format.CountFile;
import io.coppice.parts.format.DefaultCodecFile;
import io.coppice.parts.format.MetadataVersionFile;
import io.coppice.parts.format.PackedFile;
import io.coppice.parts.format.PartitionFile;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.scan.LoadedPart;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Hard-links the files that a mutation does not change into the new part. Confined to one thread.
 */
final class UnchangedFiles {
  private final Disk disk;
  private final LoadedPart part;
  private final String from;
  private final String to;
  private final NewPartFiles files;

  /**
   * @param disk of the table's directory
   * @param from the directory of the part, in the table's
   * @param to that of the part to be
   * @param files of the part to be
   */
  UnchangedFiles(Disk disk, LoadedPart part, String from, String to, NewPartFiles files) {
    this.disk = disk;
    this.part = part;
    this.from = from;
    this.to = to;
    this.files = files;
  }

  /** Gives a file a hard link in the part to be. */
  void link(String file, String as) throws IOException {
    SecondNames.ofFile(disk, from + "/" + file, to + "/" + as);
    part.checksums()
        .map(c -> c.files().get(file))
        .ifPresent(entry -> files.entries().put(as, entry));
  }

  /** What a stream's files are called before their dot. */
  String stem(String stream) {
    return part.files().containsKey(stream + ".bin") ? stream : FileNames.hashed(stream);
  }

  /**
   * All files that are of no column, without those of some skip indexes. Projections are left out:
   * they would tell of the rows as they were.
   */
  void linkOthers(Collection<String> withoutIndexes) throws IOException {
    linkUnpacked(withoutIndexes);
    if (!part.files().containsKey(PackedFile.SKIP_INDEXES)) {
      return;
    }
    PackedFile all = readPacked(part);
    List<PackedFile.Entry> kept = packedWithout(withoutIndexes);
    if (kept.size() == all.entries().size()) {
      link(PackedFile.SKIP_INDEXES, PackedFile.SKIP_INDEXES);
    } else if (!kept.isEmpty()) {
      files.write(PackedFile.SKIP_INDEXES, new PackedFile(all.version(), kept).write());
    }
  }

  /** As {@link #linkOthers}, but for the skip indexes that are packed in one file. */
  void linkUnpacked(Collection<String> withoutIndexes) throws IOException {
    Set<String> dropped = stemsOfIndexes(withoutIndexes);
    for (String file : part.files().keySet()) {
      if (!file.equals(PackedFile.SKIP_INDEXES) && stays(file, dropped)) {
        link(file, file);
      }
    }
  }

  /** The skip indexes that are packed in one file, without some. */
  List<PackedFile.Entry> packedWithout(Collection<String> withoutIndexes) throws IOException {
    if (!part.files().containsKey(PackedFile.SKIP_INDEXES)) {
      return List.of();
    }
    Set<String> dropped = stemsOfIndexes(withoutIndexes);
    return readPacked(part).entries().stream()
        .filter(e -> !dropped.contains(withoutExtension(e.name())))
        .toList();
  }

  /** An index that the table lacks may be known only by the hash in the names of its files. */
  private static Set<String> stemsOfIndexes(Collection<String> indexes) {
    Set<String> stems = new TreeSet<>();
    indexes.forEach(index -> stems.addAll(FileNames.stemsOfIndex(index)));
    indexes.stream().filter(FileNames::isHashed).forEach(stems::add);
    return stems;
  }

  private static String withoutExtension(String file) {
    return file.substring(0, Math.max(0, file.lastIndexOf('.')));
  }

  /** Whether a part has a skip index of that name. */
  static boolean hasIndex(LoadedPart part, String index) throws IOException {
    Optional<PackedFile> packed =
        part.files().containsKey(PackedFile.SKIP_INDEXES)
            ? Optional.of(readPacked(part))
            : Optional.empty();
    for (String stem : FileNames.stemsOfIndex(index, "")) {
      for (String data : List.of(stem + ".idx", stem + ".idx2")) {
        if (part.hasIndexFile(data)
            || packed.isPresent()
                && packed.get().entries().stream().anyMatch(e -> e.name().equals(data))) {
          return true;
        }
      }
    }
    return false;
  }

  private static PackedFile readPacked(LoadedPart part) throws IOException {
    return PackedFile.read(
        part.readAll(PackedFile.SKIP_INDEXES, PackedFile.LIMIT_BYTES), PackedFile.SKIP_INDEXES);
  }

  private boolean stays(String file, Set<String> droppedStems) {
    if (FileNames.isOfIndex(file, part.files().keySet())) {
      return part.hasIndexFile(file) && !droppedStems.contains(withoutExtension(file));
    }
    return file.equals(CountFile.NAME)
        || file.equals(PartitionFile.NAME)
        || file.equals(DefaultCodecFile.NAME)
        || file.equals(MetadataVersionFile.NAME)
        || file.equals("source_parts.dat")
        || file.startsWith("minmax_") && file.endsWith(".idx")
        || file.startsWith("primary.");
  }
}
