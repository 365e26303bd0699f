package io.coppice.parts.set;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Deletes outdated parts that no snapshot holds and that are old enough, a bounded number each time
 * it is called. It neither sleeps nor starts threads: whoever has threads calls {@link #run}.
 *
 * <p>A part is first renamed to {@code delete_tmp_NAME}, and only when that is durable its files
 * are deleted, so that no crash leaves half a part under a part's name. One thread at a time.
 */
public final class PartCleaner {
  /** What one call reads at most of the parts that replace others. */
  private static final long CHECK_BYTES = 256 << 20;

  private final PartSet set;
  private final int mostParts;

  /**
   * What one call did.
   *
   * @param deleted parts deleted
   * @param failures why parts could not be deleted, one each; they are tried again
   * @param nextMillis when the next part is old enough, from now; empty when none waits. Parts that
   *     only a lease holds back do not count: it may never end
   */
  public record Cleaned(int deleted, List<IOException> failures, OptionalLong nextMillis) {
    public Cleaned {
      failures = List.copyOf(failures);
    }
  }

  /**
   * @param mostParts most parts deleted by one call
   */
  public PartCleaner(PartSet set, int mostParts) {
    Check.argument(mostParts > 0, "%d parts", mostParts);
    this.set = set;
    this.mostParts = mostParts;
  }

  /** Deletes what is due, at most so many parts as the constructor was told. */
  public Cleaned run() {
    return run(() -> true);
  }

  /** The same while {@code wanted} holds. What is left goes by a later call, or after a restart. */
  public Cleaned run(BooleanSupplier wanted) {
    return delete(
        any -> true, wanted, set.replacements().run(CHECK_BYTES, wanted), directory -> false);
  }

  /**
   * The same for a caller that waits. It leaves the parts whose replacements are not checked yet.
   */
  @Internal
  public Cleaned runWithoutReading(BooleanSupplier wanted) {
    return runWithoutReading(wanted, directory -> false);
  }

  /**
   * As the other method.
   *
   * @param deferred tells whether the caller will delete a durably renamed directory later
   */
  @Internal
  public Cleaned runWithoutReading(BooleanSupplier wanted, Predicate<String> deferred) {
    return delete(any -> true, wanted, new ArrayList<>(), deferred);
  }

  /** Deletes some of the parts that are due, and throws the first failure. */
  void deleteNow(Predicate<Part> among) throws IOException {
    Cleaned cleaned = delete(among, () -> true, new ArrayList<>(), directory -> false);
    if (!cleaned.failures().isEmpty()) {
      throw cleaned.failures().get(0);
    }
  }

  private Cleaned delete(
      Predicate<Part> among,
      BooleanSupplier wanted,
      List<IOException> failures,
      Predicate<String> deferred) {
    List<Part> due = set.takeForDeletion(mostParts, among);

    List<Part> renamed = new ArrayList<>();
    Set<Part> left = new LinkedHashSet<>(due);
    int deleted = 0;
    try {
      for (Part part : due) {
        if (!wanted.getAsBoolean()) {
          break;
        }
        try {
          rename(part);
          renamed.add(part);
        } catch (IOException e) {
          failures.add(e);
        }
      }
      try {
        if (!renamed.isEmpty()) {
          set.disk().syncDirectory("");
        }
      } catch (IOException e) {
        failures.add(e);
        renamed.clear();
      }
      for (Part part : renamed) {
        if (!wanted.getAsBoolean()) {
          break;
        }
        try {
          if (!deferred.test(deleting(part))) {
            set.disk().deleteRecursively(deleting(part));
          }
          left.remove(part);
          set.deleted(part);
          deleted++;
        } catch (IOException e) {
          failures.add(e);
        }
      }
    } finally {
      set.notDeleted(List.copyOf(left));
    }
    return new Cleaned(deleted, failures, set.nextDeletionMillis());
  }

  /** Gives a part the name under which a start deletes it. The caller syncs the directory. */
  @Internal
  public void rename(Part part) throws IOException {
    Disk disk = set.disk();
    // If not, then an attempt before this one came as far as the renaming.
    if (disk.exists(part.name().text())) {
      disk.deleteRecursively(deleting(part));
      disk.rename(part.name().text(), deleting(part));
    }
  }

  private static String deleting(Part part) {
    return PartSet.DELETING_PREFIX + part.name().text();
  }
}
