package io.coppice.engine.distributed;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.disks.StorageDisk;
import io.coppice.engine.disks.TableDisks;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.TableKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The disks of a Distributed table's spool: the local ones of its policy, and the data directory.
 * Immutable.
 *
 * @param all those on which files may lie
 * @param preferred the indexes of those that take new files, in the policy's order
 */
record SpoolDisks(List<TableDisks.Member> all, List<Integer> preferred) {
  /** New files stay on one disk while it has so much room, because each disk has its own order. */
  private static final long ROOM_BYTES = 256 << 20;

  /**
   * @throws EngineException UNKNOWN_POLICY; BAD_ARGUMENTS if the policy has no local disk
   */
  static void check(Disks disks, String policy) {
    if (disks.checkedPolicy(settings(policy)).disks().stream()
        .map(disks::disk)
        .allMatch(StorageDisk::remote)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the storage policy %s has no local disk for a spool; add a local disk to it, or"
              + " choose another policy",
          policy);
    }
  }

  private static Map<String, Literal> settings(String policy) {
    return Map.of(TableKeys.STORAGE_POLICY.name(), new Literal.StringLiteral(policy));
  }

  /**
   * @throws EngineException UNKNOWN_DISK if a disk is missing that the table has used
   */
  static SpoolDisks open(
      Disks disks, TableEntry entry, Optional<String> policy, Disk directory, boolean readOnly)
      throws IOException {
    List<TableDisks.Member> all =
        new ArrayList<>(
            List.of(new TableDisks.Member(disks.home(), disks.home().root(), directory)));
    List<Integer> preferred = new ArrayList<>();
    if (policy.isPresent()) {
      TableEntry placed =
          new TableEntry(
              entry.name(), entry.uuid(), entry.create().with(settings(policy.get())), false);
      for (TableDisks.Member member :
          new TableDisks(disks, placed, directory, readOnly, StorageDisk::root).members()) {
        if (member.disk().isDefault()) {
          preferred.add(0);
        } else if (!member.disk().remote()) {
          preferred.add(all.size());
          all.add(member);
        }
      }
    }
    return new SpoolDisks(
        List.copyOf(all), preferred.isEmpty() ? List.of(0) : List.copyOf(preferred));
  }

  /** The index of the disk for a new insert: the first with room, or else the one with the most. */
  int choose() {
    int best = preferred.get(0);
    long bestBytes = -1;
    for (int i = 0; preferred.size() > 1 && i < preferred.size() && bestBytes < ROOM_BYTES; i++) {
      long freeBytes = freeBytes(all.get(preferred.get(i)).disk());
      if (freeBytes > bestBytes) {
        best = preferred.get(i);
        bestBytes = freeBytes;
      }
    }
    return best;
  }

  private static long freeBytes(StorageDisk disk) {
    try {
      return disk.unreservedBytes();
    } catch (IOException e) {
      return -1; // the insert takes another disk, or reports the error
    }
  }
}
