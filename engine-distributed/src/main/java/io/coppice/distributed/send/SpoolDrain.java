package io.coppice.distributed.send;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.spool.Destination;
import io.coppice.distributed.spool.SpoolDirectory;
import io.coppice.distributed.spool.SpoolFile;
import io.coppice.distributed.spool.SpoolReader;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;

/**
 * Empties a spool directory, one batch per call, in the order of the files. Confined to one thread
 * at a time.
 */
public final class SpoolDrain {
  /*
   * ClickHouse deduplicates an INSERT as a whole, so a batch whose outcome is unknown must be sent
   * again with exactly the same files. It stays in `repeated`, and in current_batch.txt for the
   * next start. A single file needs no such record: it is the first in the directory, and after a
   * start the first file goes alone.
   *
   * A backlog goes in large batches where the shard keeps no id for each file: ClickHouse, and a
   * table that does not deduplicate. Any other table refuses the first, which is only a little
   * larger, and gets no further one.
   */

  /** Every file leaves an id per partition in the shard's deduplication window. */
  static final int MAX_FILES = 256;

  private static final int MAX_FILES_OF_LARGE = 16_384;
  private static final long MAX_HEADER_BYTES_OF_LARGE = 8 << 20;
  private static final long MAX_ROWS = 1_048_449;
  private static final long MAX_BYTES = 256 << 20;
  private static final int SUCCESSES_TO_GROW = 8;

  /** About six minutes with the default waits. */
  private static final int MAX_FAILURES = 20;

  private static final System.Logger LOG = System.getLogger(SpoolDrain.class.getName());

  private final SpoolDirectory directory;
  private final Delivery delivery;
  private final Supplier<SpoolSettings> settings;
  private final BufferAllocator allocator;
  private final Consumer<EngineException> onBroken;

  private boolean recovered;

  /** Whether current_batch.txt may exist. */
  private boolean recorded;

  /** The files of the last attempt, if it failed. */
  private List<Long> repeated = List.of();

  /** Files that were acknowledged and are not unlinked yet. */
  private List<Long> acknowledged = List.of();

  /** So many of the next files go one by one. */
  private int singles;

  private int fileLimit = MAX_FILES;
  private int successes;

  /** The failures in a row that {@link SendErrors#maySpareOthers}. */
  private int failures;

  /** Whether a file has been set aside for such failures since the last delivery. */
  private boolean probed;

  private boolean emptying;

  /** So many files must be delivered before the next large batch. */
  private long filesBeforeLarge;

  /**
   * A drain of a directory that has been scanned.
   *
   * @param onBroken told why a file was moved to {@code broken/}
   */
  public SpoolDrain(
      SpoolDirectory directory,
      Delivery delivery,
      Supplier<SpoolSettings> settings,
      BufferAllocator allocator,
      Consumer<EngineException> onBroken) {
    this.directory = directory;
    this.delivery = delivery;
    this.settings = settings;
    this.allocator = allocator;
    this.onBroken = onBroken;
  }

  /**
   * Makes one step: sends a batch, splits one, or sets a file aside.
   *
   * @param highest files with a higher number are left for later
   * @param overrides settings that replace the stored ones
   * @return false if no such file waits
   * @throws EngineException when the send failed and is to be tried again later
   */
  public boolean step(long highest, Map<String, String> overrides) {
    try (SpoolReader reader = new SpoolReader(allocator).keepingSmallFiles()) {
      recover();
      unlinkAcknowledged();
      List<Long> numbers =
          repeated.isEmpty()
              ? directory.first(singles > 0 || !settings.get().batching() ? 1 : fileLimit, highest)
              : repeated;
      if (numbers.isEmpty()) {
        return false;
      }
      List<Long> taken = new ArrayList<>();
      Optional<Batch> batch =
          repeated.isEmpty() ? collect(reader, numbers, taken) : recollect(reader, taken);
      if (batch.isPresent()) {
        send(reader, batch.get(), taken, overrides);
      }
      return true;
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      throw SendErrors.typed(e);
    }
  }

  private void recover() throws IOException {
    if (!recovered) {
      directory.deleteUnrecordedBatch();
      repeated = directory.recordedBatch();
      recorded = true;
      if (repeated.isEmpty()) {
        dissolve(directory.last() < 0 ? 0 : 1);
      }
      recovered = true;
    }
  }

  /** Says whether a statement waits for the queue to become empty. */
  void emptying(boolean now) {
    emptying = now;
  }

  /** Tells the drain that the directory has been emptied. */
  void forgetProgress() {
    repeated = List.of();
    acknowledged = List.of();
    singles = 0;
  }

  /** The leading files that fit together. */
  private Optional<Batch> collect(SpoolReader reader, List<Long> numbers, List<Long> taken)
      throws IOException {
    Optional<Batch> batch = Optional.empty();
    for (long number : numbers) {
      Optional<SpoolFile> file = verified(reader, number);
      if (file.isEmpty()) {
        continue;
      }
      if (batch.isEmpty()) {
        batch = Optional.of(new Batch(file.get()));
      } else if (!batch.get().add(file.get())) {
        break;
      }
      taken.add(number);
      if (batch.get().rows() >= MAX_ROWS || batch.get().uncompressedBytes() >= MAX_BYTES) {
        break;
      }
      if (taken.size() >= MAX_FILES && batch.get().headerBytes() >= MAX_HEADER_BYTES_OF_LARGE) {
        break;
      }
    }
    return batch;
  }

  /**
   * The batch of the last attempt. Missing files at its start were unlinked after a success, or set
   * aside; the rest is sent again in any case. Any other gap dissolves the batch.
   */
  private Optional<Batch> recollect(SpoolReader reader, List<Long> taken) throws IOException {
    Optional<Batch> batch = Optional.empty();
    for (long number : repeated) {
      Optional<SpoolFile> file = verified(reader, number);
      if (batch.isEmpty()) {
        batch = file.map(Batch::new);
      } else if (file.isEmpty() || !batch.get().add(file.get())) {
        dissolve(repeated.size());
        return Optional.empty();
      }
      if (file.isPresent()) {
        taken.add(number);
      }
    }
    if (batch.isEmpty()) {
      dissolve(1);
    }
    return batch;
  }

  /** A file whose checksums hold; empty if it is gone, or was set aside now. */
  private Optional<SpoolFile> verified(SpoolReader reader, long number) throws IOException {
    try {
      return Optional.of(reader.open(directory.disk(), SpoolDirectory.fileName(number)));
    } catch (NoSuchFileException e) {
      directory.forget(number);
    } catch (EngineException e) {
      if (!SendErrors.isDamage(e)) {
        throw e;
      }
      setAside(number, e, Optional.empty());
    }
    return Optional.empty();
  }

  private void send(
      SpoolReader reader, Batch batch, List<Long> numbers, Map<String, String> overrides)
      throws IOException {
    try {
      if (!delivery.send(reader, batch, overrides, () -> remember(numbers))) {
        dissolve(numbers.size());
        return;
      }
    } catch (EngineException e) {
      if (!overrides.isEmpty() && SendErrors.refusesSettings(e)) {
        throw e; // the setting may be that of the flush, and not of the files
      }
      failed(reader, batch, numbers, e);
      return;
    }
    failures = 0;
    probed = false;
    acknowledged = numbers;
    repeated = List.of();
    singles = Math.max(0, singles - 1);
    grow(numbers.size());
    unlinkAcknowledged();
  }

  private void grow(int delivered) {
    filesBeforeLarge = Math.max(0, filesBeforeLarge - delivered);
    if (fileLimit < MAX_FILES) {
      if (delivered >= fileLimit && ++successes % SUCCESSES_TO_GROW == 0) {
        fileLimit = Math.min(MAX_FILES, fileLimit * 2);
      }
    } else if (delivered < MAX_FILES || filesBeforeLarge > 0) {
      fileLimit = MAX_FILES;
    } else {
      fileLimit = delivered > MAX_FILES ? MAX_FILES_OF_LARGE : 2 * MAX_FILES;
    }
  }

  /** False if the batch cannot be recorded. Single files need no record, so a full disk drains. */
  private boolean remember(List<Long> numbers) {
    if (numbers.size() > 1 && !numbers.equals(repeated)) {
      recorded = true;
      try {
        directory.recordBatch(numbers);
      } catch (IOException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            Destination.masked("can't record a batch: " + IoFailures.describe(e)));
        return false;
      }
    }
    repeated = numbers;
    return true;
  }

  private void failed(SpoolReader reader, Batch batch, List<Long> numbers, EngineException error)
      throws IOException {
    fileLimit = Math.min(fileLimit, MAX_FILES);
    failures = SendErrors.maySpareOthers(error) ? failures + 1 : 0;
    // A file that a setting or an ALTER may cure keeps its place while it holds up no other.
    boolean refused =
        SendErrors.exceedsPartitions(error)
            ? emptying || directory.last() > numbers.get(0)
            : SendErrors.refusesRows(error)
                || (SendErrors.refusesHeader(error)
                    && (emptying || holdsUpOthers(reader, batch, error)));
    // If the next file fails too, the cause is not in the files, and they keep their order.
    boolean stuck =
        failures >= MAX_FAILURES
            && !probed
            && !SendErrors.refusesHeader(error)
            && directory.last() > numbers.get(0);
    if (batch.large()) {
      boolean needsIds =
          error.code() == ErrorCode.TOO_MANY_ROWS_OR_BYTES
              || error.code() == ErrorCode.BAD_ARGUMENTS;
      if (!needsIds && !refused && !stuck && !SendErrors.splitsBatch(error)) {
        throw error;
      }
      filesBeforeLarge = needsIds ? Long.MAX_VALUE : numbers.size();
      dissolve(0);
      return;
    }
    if (numbers.size() > 1) {
      boolean tooManyFiles = error.code() == ErrorCode.TOO_MANY_ROWS_OR_BYTES;
      if (tooManyFiles || error.code() == ErrorCode.MEMORY_LIMIT_EXCEEDED) {
        fileLimit = Math.max(1, Math.min(fileLimit, numbers.size() / 2));
        successes = 0;
      }
      if (tooManyFiles) {
        dissolve(0); // for the shard's deduplication window: half as many will do
        return;
      }
      if (!stuck && !(settings.get().splitting() && (refused || SendErrors.splitsBatch(error)))) {
        throw error;
      }
      dissolve(numbers.size());
      return;
    }
    Optional<EngineException> verdict =
        refused || stuck ? Optional.of(error) : damage(reader, batch, error);
    if (verdict.isEmpty()) {
      singles = Math.min(singles, 1); // the shard is in trouble: spare it many small parts later
      throw error;
    }
    setAside(
        numbers.get(0),
        verdict.get(),
        refused && SendErrors.leavesNoRows(error)
            ? Optional.of(delivery.identityOfTable(batch.files().get(0)).orElseThrow(() -> error))
            : Optional.empty());
    probed |= stuck && !refused;
    failures = 0;
    repeated = List.of();
    singles = Math.max(0, singles - 1);
  }

  /**
   * Whether the newest file differs from a batch in what the shard refuses. If not, the whole queue
   * waits for the shard's ALTER, and keeps its order.
   */
  private boolean holdsUpOthers(SpoolReader reader, Batch batch, EngineException error)
      throws IOException {
    return verified(reader, directory.last())
        .filter(
            newest ->
                SendErrors.refusesSettings(error)
                    ? !batch.hasSettingsOf(newest)
                    : !batch.hasColumnsOf(newest))
        .isPresent();
  }

  /** Decodes a file that the shard could not read, to tell damage here from damage on the way. */
  private static Optional<EngineException> damage(
      SpoolReader reader, Batch batch, EngineException error) throws IOException {
    if (SendErrors.suggestsDamage(error) || error.code() == ErrorCode.SOCKET_TIMEOUT) {
      try {
        reader.blocks(batch.files().get(0), block -> {});
      } catch (EngineException e) {
        return Optional.of(e).filter(SendErrors::suggestsDamage);
      }
    }
    return Optional.empty();
  }

  /** Gives up the current batch; so many of the next files go one by one. */
  private void dissolve(int count) throws IOException {
    repeated = List.of();
    singles = count;
    forgetRecord();
  }

  private void unlinkAcknowledged() throws IOException {
    if (!acknowledged.isEmpty()) {
      directory.remove(acknowledged);
      acknowledged = List.of();
      forgetRecord();
    }
  }

  private void forgetRecord() throws IOException {
    if (recorded) {
      directory.forgetBatch();
      recorded = false;
    }
  }

  /**
   * @param refuser the identity of the shard's table, if the file may be sent again
   */
  private void setAside(long number, EngineException cause, Optional<String> refuser)
      throws IOException {
    EngineException error = SendErrors.typed(cause);
    directory.moveToBroken(
        number, SendErrors.reason(error), refuser.isPresent(), refuser.orElse(""));
    LOG.log(
        System.Logger.Level.ERROR,
        "{0} was moved to broken/: {1}",
        Destination.masked(directory.disk().describe(SpoolDirectory.fileName(number))),
        error.getMessage());
    onBroken.accept(error);
  }
}
