package io.coppice.distributed.send;

import io.coppice.base.error.EngineException;
import io.coppice.base.time.Backoff;
import io.coppice.distributed.link.ShardTable;
import io.coppice.distributed.spool.Destination;
import io.coppice.distributed.spool.SpoolDirectory;
import io.coppice.distributed.spool.SpoolFile;
import io.coppice.distributed.spool.SpoolReader;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Sends the files in {@code broken/} again that the shard has refused: when its table has changed,
 * and otherwise after waits that grow. A file is sent from where it lies, so it never holds up the
 * queue. It waits for a person if its table was replaced or may have been reloaded, or if its rows
 * could undo newer ones. Confined to one thread at a time.
 */
final class RefusedFiles {
  private static final String NOT_SENT = "; it is not sent again, because ";
  private static final Backoff WAITS = new Backoff(Duration.ofMinutes(10), Duration.ofHours(24));
  private static final System.Logger LOG = System.getLogger(RefusedFiles.class.getName());

  private final SpoolDirectory directory;
  private final Delivery delivery;
  private final Supplier<SpoolSettings> settings;
  private final SpoolServices services;

  /**
   * A file without one is due, because its table may have changed before it was first looked at.
   */
  private final Map<Long, Attempt> attempts = new HashMap<>();

  private final Deque<Long> due = new ArrayDeque<>();
  private long interrupted = -1;

  /** The shard's table, and its definitions when the due files were chosen. */
  private Optional<TableName> table = Optional.empty();

  private Optional<String> definitions = Optional.empty();

  private Delivery.Described described = new Delivery.Described(List.of(), false, false);

  private record Attempt(
      Optional<String> definitions, Map<String, String> overrides, int count, long nextNanos) {}

  RefusedFiles(
      SpoolDirectory directory,
      Delivery delivery,
      Supplier<SpoolSettings> settings,
      SpoolServices services) {
    this.settings = settings;
    this.directory = directory;
    this.delivery = delivery;
    this.services = services;
  }

  /** Asks the shard for its definitions, and chooses the files that are due. */
  void choose(Map<String, String> overrides) {
    List<Long> numbers = new ArrayList<>(directory.refusedFiles());
    attempts.keySet().retainAll(new HashSet<>(numbers));
    due.clear();
    if (table.isEmpty()) {
      table = numbers.stream().flatMap(number -> tableOf(number).stream()).findFirst();
    }
    definitions =
        table.flatMap(delivery::definitions).map(text -> text + settings.get().forcingRetries());
    long nowNanos = services.time().monotonicNanos();
    // The file that ended the last round comes last, so that it holds up no other.
    Collections.rotate(numbers, -1 - numbers.indexOf(interrupted));
    for (long number : numbers) {
      Attempt last = attempts.get(number);
      if (last == null
          || !(overrides.isEmpty() || overrides.equals(last.overrides()))
          || nowNanos - last.nextNanos() >= 0
          || (definitions.isPresent() && !definitions.equals(last.definitions()))) {
        due.add(number);
      }
    }
    if (!due.isEmpty()) {
      described =
          table
              .map(delivery::describe)
              .orElse(new Delivery.Described(List.of(ShardTable.UNKNOWN), true, true));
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
      if (file.isPresent() && isSafe(number) && delivered(reader, file.get(), number, overrides)) {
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
      interrupted = number;
      throw SendErrors.typed(e);
    }
  }

  /**
   * Whether a file may be sent. If not, its reason says why. While that is not known, it stays due.
   */
  private boolean isSafe(long number) throws IOException {
    String refuser = directory.refuser(number);
    boolean forced = settings.get().forcingRetries();
    Optional<String> obstacle = Optional.empty();
    if (refuser.isEmpty()) {
      obstacle = Optional.of("the table that refused it is not known").filter(any -> !forced);
    } else if (described.tables().stream()
        .noneMatch(one -> refuser.startsWith(one.identity() + "_"))) {
      if (!described.complete()) {
        return false;
      }
      obstacle = Optional.of("the table that refused it has been replaced");
    } else if (!forced && described.tables().stream().anyMatch(ShardTable::orderMatters)) {
      obstacle = Optional.of("its rows could undo newer ones; retry_broken_files = 1 allows that");
    } else if (!forced && !described.complete()) {
      return false; // a statement is known only to the replica that has run it
    } else if (!forced
        && (described.removals().isEmpty() || !refuser.endsWith("_" + described.removals()))) {
      obstacle =
          Optional.of(
              "the table may have been emptied and loaded again; retry_broken_files = 1 allows that");
    }
    if (obstacle.isPresent()) {
      String reason = directory.reason(number).orElse("");
      if (!reason.endsWith(obstacle.get())) {
        directory.explain(number, reason.split(NOT_SENT, -1)[0] + NOT_SENT + obstacle.get());
      }
      postpone(number, Map.of());
    }
    return obstacle.isEmpty();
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
      if (!SendErrors.leavesNoRows(e)) {
        if (!SendErrors.refusesRows(e) && !SendErrors.refusesHeader(e)) {
          throw e;
        }
        directory.giveUp(number, SendErrors.reason(SendErrors.typed(e)));
        return false;
      }
      postpone(number, overrides);
      return false;
    }
  }

  private void postpone(long number, Map<String, String> overrides) {
    int count = attempts.containsKey(number) ? attempts.get(number).count() + 1 : 1;
    attempts.put(
        number,
        new Attempt(
            definitions,
            overrides,
            count,
            services.time().monotonicNanos() + WAITS.after(Math.min(count, 31)).toNanos()));
  }
}
