package io.coppice.engine.disks;

import io.coppice.engine.storage.StoragePolicy;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Chooses the next background move of a table. Parts whose TTL has expired come first. Then a disk
 * with less than the move factor free gives its largest part to a later volume.
 */
public record MoveChooser(TableDisks disks, TableDefinition table) {
  /** A part, and the space for it, which the caller releases. */
  public record Choice(Part part, TableDisks.Reservation space) {}

  public static long sizeBytes(Part part) {
    return part.loaded().orElseThrow().sizeBytes();
  }

  /**
   * The next move; empty if none is due, or no target has room.
   *
   * @param free tells the parts that may be moved now
   */
  public Optional<Choice> next(List<Part> parts, Predicate<Part> free) throws IOException {
    Predicate<Part> ready = free.and(part -> !PartMove.hasFormerCopy(disks, part));
    Optional<Choice> expired = expired(parts, ready);
    return expired.isPresent() ? expired : fromFullDisk(parts, ready);
  }

  /** Whether a TTL wants one of some parts elsewhere now. */
  public boolean anyExpired(List<Part> parts) {
    return parts.stream()
        .anyMatch(part -> due(part).filter(target -> !arrived(part, target)).isPresent());
  }

  /** Whether a disk should give parts to a later volume. */
  public boolean anyFull() throws IOException {
    for (TableDisks.Member member : disks.members()) {
      if (disks.rank(member) + 1 < disks.policy().volumes().size() && lackingBytes(member) > 0) {
        return true;
      }
    }
    return false;
  }

  private Optional<MoveRules.Target> due(Part part) {
    return disks.due(table, part.loaded().orElseThrow().ttl().stream().toList());
  }

  private boolean arrived(Part part, MoveRules.Target target) {
    return target.has(disks.of(part).disk().name());
  }

  private Optional<Choice> expired(List<Part> parts, Predicate<Part> ready) throws IOException {
    if (table.ttl().isEmpty()) {
      return Optional.empty();
    }
    for (Part part : parts) {
      Optional<TableDisks.Reservation> space =
          due(part)
              .filter(target -> !arrived(part, target) && ready.test(part))
              .flatMap(target -> disks.tryReserve(target, sizeBytes(part)));
      if (space.isPresent()) {
        return Optional.of(new Choice(part, space.get()));
      }
    }
    return Optional.empty();
  }

  private Optional<Choice> fromFullDisk(List<Part> parts, Predicate<Part> ready)
      throws IOException {
    StoragePolicy policy = disks.policy();
    for (TableDisks.Member member : disks.members()) {
      int next = disks.rank(member) + 1;
      long lacking = next == policy.volumes().size() ? 0 : lackingBytes(member);
      if (lacking <= 0 || lacking <= leavingBytes(parts)) {
        continue;
      }
      List<Part> largestFirst =
          parts.stream()
              .filter(part -> disks.of(part).equals(member) && ready.test(part))
              .filter(part -> due(part).filter(target -> arrived(part, target)).isEmpty())
              .sorted(Comparator.comparingLong(MoveChooser::sizeBytes).reversed())
              .toList();
      for (Part part : largestFirst) {
        Optional<TableDisks.Reservation> space = disks.tryReserve(next, sizeBytes(part));
        if (space.isPresent()) {
          return Optional.of(new Choice(part, space.get()));
        }
      }
    }
    return Optional.empty();
  }

  private long lackingBytes(TableDisks.Member member) throws IOException {
    StorageDisk disk = member.disk();
    return (long) (disk.totalBytes().orElse(0) * disks.policy().moveFactor())
        - disk.unreservedBytes();
  }

  /** Moved parts free their space only when their readers end, which must not empty the disk. */
  private long leavingBytes(List<Part> parts) {
    return parts.stream()
        .filter(part -> PartMove.hasFormerCopy(disks, part))
        .mapToLong(MoveChooser::sizeBytes)
        .sum();
  }
}
