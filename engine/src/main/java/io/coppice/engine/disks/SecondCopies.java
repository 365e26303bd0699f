package io.coppice.engine.disks;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.error.EngineException;
import io.coppice.base.object.MissingObject;
import io.coppice.parts.format.ChecksumsFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Leaves one copy of each part that an interrupted move has left on two disks. Stateless. */
final class SecondCopies {
  private static final System.Logger LOG = System.getLogger(SecondCopies.class.getName());

  /** The most complete copy counts. Between equal ones the marks of {@link PartMove} decide. */
  private static final Comparator<Copy> WORSE_FIRST =
      Comparator.comparingLong(Copy::sizeBytes)
          .thenComparingInt(Copy::fileCount)
          .thenComparingInt(Copy::progress);

  private SecondCopies() {}

  private record Copy(Disk member, long sizeBytes, int fileCount, int progress) {
    static Copy of(Disk member, String part) throws IOException {
      List<Disk.Entry> files = member.list(part).stream().filter(one -> !one.directory()).toList();
      String mark = TableDisks.MOVING + "/" + part;
      return new Copy(
          member,
          files.stream().mapToLong(Disk.Entry::sizeBytes).sum(),
          files.size(),
          member.exists(mark + PartMove.ARRIVED)
              ? 1
              : member.exists(mark + PartMove.ARRIVING) ? -1 : 0);
    }
  }

  /** A read-only table only chooses the copy that it reads. */
  static void resolve(JoinedDirectory joined, List<Disk> members, boolean readOnly)
      throws IOException {
    Map<String, List<Disk>> holders = new TreeMap<>();
    for (Disk member : members) {
      for (String part : DiskCheck.parts(member)) {
        holders.computeIfAbsent(part, any -> new ArrayList<>()).add(member);
      }
    }
    holders.values().removeIf(found -> found.size() == 1);
    for (Map.Entry<String, List<Disk>> found : holders.entrySet()) {
      String part = found.getKey();
      List<Copy> copies = new ArrayList<>();
      for (Disk member : found.getValue()) {
        copies.add(Copy.of(member, part));
      }
      copies.sort(WORSE_FIRST);
      Disk kept = copies.remove(copies.size() - 1).member();
      joined.pin(part, kept);
      if (!readOnly) {
        kept.syncDirectory(""); // the process may have ended before its rename was durable
        for (Copy other : copies) {
          detachIfDifferent(other.member(), kept, part);
        }
        joined.unpin(part); // loading the parts deletes the files
      }
    }
  }

  private static void detachIfDifferent(Disk member, Disk kept, String part) throws IOException {
    boolean same = Arrays.equals(checksums(member, part), checksums(kept, part));
    if (same && contains(kept, member, part)) {
      LOG.log(
          System.Logger.Level.INFO,
          "{0} is deleted: it is a copy of {1}",
          member.describe(part),
          kept.describe(part));
      return;
    }
    member.createDirectories("detached");
    member.syncDirectory("");
    // Under equal checksums one copy is damaged, and the status reports that prefix.
    String name = "detached/" + (same ? "unexpected_" : "ignored_") + part;
    String free = name;
    for (int attempt = 1; member.exists(free); attempt++) {
      free = name + "_try" + attempt;
    }
    member.rename(part, free);
    member.syncDirectory("detached");
    LOG.log(
        System.Logger.Level.WARNING,
        "{0} differs from {1}, and is moved to {2}",
        member.describe(part),
        kept.describe(part),
        free);
  }

  private static boolean contains(Disk kept, Disk other, String part) throws IOException {
    try {
      return SecondNames.contains(kept.within(part), other.within(part));
    } catch (EngineException e) {
      if (!MissingObject.caused(e)) {
        throw e;
      }
      return false;
    }
  }

  private static byte[] checksums(Disk member, String part) throws IOException {
    String file = part + "/" + ChecksumsFile.NAME;
    return member.exists(file) ? member.readAll(file, ChecksumsFile.LIMIT_BYTES) : new byte[0];
  }
}
