package io.coppice.distributed.send;

import io.coppice.base.error.EngineException;
import io.coppice.base.time.Backoff;
import io.coppice.distributed.spool.Destination;
import io.coppice.distributed.spool.SpoolDirectory;
import io.coppice.distributed.spool.SpoolFile;
import io.coppice.distributed.spool.SpoolReader;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Sends the files in {@code broken/} again that the shard has refused: when its table has changed,
 * and otherwise after waits that grow. A file is sent from where it lies, so it never holds up the
 * queue. Confined to one thread at a time.
 */
final class RefusedFiles {
  private static final Backoff WAITS = new Backoff(Duration.ofMinutes(10), Duration.ofHours(24));
  private static final System.Logger LOG = System.getLogger(RefusedFiles.class.getName());

  private final SpoolDirectory directory;
  private final Delivery delivery;
  private final SpoolServices services;

  /**
   * A file without one is due, because its table may have changed before it was first looked at.
   */
  private final Map<Long, Attempt> attempts = new HashMap<>();

  private final Deque<Long> due = new ArrayDeque<>();

  /** The shard's table, and its definitions when the due files were chosen. */
  private Optional<TableName> table = Optional.empty();

  private Optional<String> definitions = Optional.empty();

  private record Attempt(Optional<String> definitions, int count, long nextNanos) {}

  RefusedFiles(SpoolDirectory directory, Delivery delivery, SpoolServices services) {
    this.directory = directory;
    this.delivery = delivery;
    this.services = services;
  }

  /** Asks the shard for its definitions, and chooses the files that are due. */
  void choose() {
    List<Long> numbers = directory.refusedFiles();
    attempts.keySet().retainAll(new HashSet<>(numbers));
    due.clear();
    if (table.isEmpty()) {
      table = numbers.stream().flatMap(number -> tableOf(number).stream()).findFirst();
    }
    definitions = table.flatMap(delivery::definitions);
    long nowNanos = services.time().monotonicNanos();
    for (long number : numbers) {
      Attempt last = attempts.get(number);
      if (last == null
          || nowNanos - last.nextNanos() >= 0
          || (definitions.isPresent() && !definitions.equals(last.definitions()))) {
        due.add(number);
      }
    }
  }

  private Optional<TableName> tableOf(long number) {
    try (SpoolReader reader = new SpoolReader(services.allocator())) {
      return Delivery.tableOf(open(reader, number));
    } catch (IOException | EngineException e) {
      return Optional.empty(); // sending it reports that
    }
  }

  private SpoolFile open(SpoolReader reader, long number) throws IOException {
    return reader.open(directory.disk(), SpoolDirectory.brokenPath(number));
  }

  boolean anyDue() {
    return !due.isEmpty();
  }

  /**
   * Sends the next file that is due.
   *
   * @throws EngineException if the send has failed for another reason than the rows. No file is due
   *     then, until the next choice
   */
  void sendNext(Map<String, String> overrides) {
    long number = due.remove();
    try (SpoolReader reader = new SpoolReader(services.allocator())) {
      Optional<SpoolFile> file = verified(reader, number);
      if (file.isPresent() && delivered(reader, file.get(), number, overrides)) {
        directory.removeBroken(number);
        LOG.log(
            System.Logger.Level.INFO,
            "{0} was delivered",
            Destination.masked(directory.disk().describe(file.get().path())));
      }
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      // The shard may have the rows, so they are sent again while it still knows their id.
      attempts.remove(number);
      due.clear();
      throw SendErrors.typed(e);
    }
  }

  private Optional<SpoolFile> verified(SpoolReader reader, long number) throws IOException {
    try {
      return Optional.of(open(reader, number));
    } catch (NoSuchFileException e) {
      directory.removeBroken(number);
    } catch (EngineException e) {
      if (!SendErrors.isDamage(e)) {
        throw e;
      }
      directory.giveUp(number, SendErrors.reason(SendErrors.typed(e)));
    }
    return Optional.empty();
  }

  private boolean delivered(
      SpoolReader reader, SpoolFile file, long number, Map<String, String> overrides)
      throws IOException {
    try {
      delivery.send(reader, file, overrides);
      return true;
    } catch (EngineException e) {
      if (SendErrors.refusesRows(e) && !SendErrors.leavesNoRows(e)) {
        directory.giveUp(number, SendErrors.reason(SendErrors.typed(e)));
        return false;
      } else if (!SendErrors.refusesRows(e) && !SendErrors.lacksColumn(e)) {
        throw e;
      }
      int count = attempts.containsKey(number) ? attempts.get(number).count() + 1 : 1;
      attempts.put(
          number,
          new Attempt(
              definitions,
              count,
              services.time().monotonicNanos() + WAITS.after(Math.min(count, 31)).toNanos()));
      return false;
    }
  }
}
