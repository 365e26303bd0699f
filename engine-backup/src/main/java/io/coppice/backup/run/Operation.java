package io.coppice.backup.run;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.BackupOperation;
import io.coppice.backup.BackupState;
import io.coppice.backup.cluster.StageSync;
import io.coppice.backup.io.BackupOutput;
import io.coppice.backup.io.DataFileNames;
import io.coppice.backup.io.Locations;
import io.coppice.backup.manifest.FileInfo;
import io.coppice.base.bytes.Heap;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.duty.StatementUsage;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.time.TimeSource;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;

/** The state of one BACKUP or RESTORE in one role. Thread-safe. */
final class Operation implements BackupOperation {
  /** A stage that only a host with warnings completes. */
  private static final String WARNING = "warning";

  private static final int MAX_PUBLISHED_WARNINGS = 20;

  private final Request request;
  private final BackupSettings settings;
  private final BackupConfig config;
  private final UUID uuid;
  private final TimeSource time;
  private final Locations locations;
  private final Transfer transfer;
  private final Signal ended;
  private final Instant started;

  private volatile BackupState.Totals totals = BackupState.Totals.NONE;
  private volatile long plannedBytes;
  private volatile boolean givenUp;
  private final List<String> warnings = new CopyOnWriteArrayList<>();
  private volatile Optional<End> end = Optional.empty();

  // Used by the thread that runs it.
  private Optional<EngineException> failure = Optional.empty();
  private boolean left;

  private record End(Instant at, Optional<EngineException> error) {}

  Operation(Request request, UUID uuid, BackupConfig config, BackupHost host) {
    this.request = request;
    this.settings = new BackupSettings(request.statement());
    this.config = config;
    this.uuid = uuid;
    this.time = host.time();
    this.locations =
        new Locations(
            config.destinations(), request.restricted(), host.newScratch(), settings.s3Retries());
    this.transfer =
        new Transfer(host.scheduler(), time, request.cancellation(), settings.bytesPerSecond());
    this.ended = host.scheduler().signal();
    this.started = Instant.ofEpochMilli(time.wallMillis());
  }

  Request request() {
    return request;
  }

  Backup statement() {
    return request.statement();
  }

  Cancellation cancellation() {
    return request.cancellation();
  }

  BackupSettings settings() {
    return settings;
  }

  BackupConfig config() {
    return config;
  }

  UUID uuid() {
    return uuid;
  }

  TimeSource time() {
    return time;
  }

  Locations locations() {
    return locations;
  }

  Transfer transfer() {
    return transfer;
  }

  /** The name of its znode. */
  String name() {
    return (statement().restore() ? "restore-" : "backup-") + uuid;
  }

  /** Whether the configuration lets it run beside others of its kind. */
  boolean concurrent() {
    return statement().restore() ? config.concurrentRestores() : config.concurrentBackups();
  }

  void totals(List<FileInfo> entries) {
    long bytes = 0;
    long storedFiles = 0;
    long storedBytes = 0;
    Set<String> byChecksum = new HashSet<>();
    for (FileInfo file : entries) {
      bytes += file.content().sizeBytes();
      if (file.storedBytes() > 0
          && (file.dataFile().isEmpty()
              || DataFileNames.isByChecksum(file.dataFile()) && byChecksum.add(file.dataFile()))) {
        storedFiles++;
        storedBytes += file.storedBytes();
      }
    }
    totals = new BackupState.Totals(entries.size(), bytes, storedFiles, storedBytes, storedBytes);
  }

  void stored(long storedBytes, long compressedBytes) {
    BackupState.Totals old = totals;
    totals =
        new BackupState.Totals(
            old.files(), old.bytes(), old.storedFiles(), storedBytes, compressedBytes);
  }

  /** Notes and logs something that the operation leaves out. */
  void warn(String warning) {
    warnings.add(warning);
    System.getLogger("io.coppice.backup")
        .log(System.Logger.Level.WARNING, "{0}: {1}", name(), warning);
  }

  /** For a host, before its last stage. */
  void publishWarnings(StageSync sync) {
    if (!warnings.isEmpty()) {
      sync.reach(
          WARNING,
          warnings.stream().limit(MAX_PUBLISHED_WARNINGS).collect(Collectors.joining("; ")));
    }
  }

  /** For the initiator, after the last stage. */
  void collectWarnings(StageSync sync) {
    sync.votesSoFar(WARNING).forEach((host, text) -> warn(sync.describe(host) + ": " + text));
  }

  void planned(long bytes) {
    plannedBytes = bytes;
  }

  /** Leaves a cluster's operation, once. The initiator also waits a short time for the hosts. */
  void leave(StageSync sync, Optional<Throwable> cause) {
    if (!left) {
      left = true;
      failure = cause.map(e -> sync.failure().orElseGet(() -> typed(e)));
      sync.leave(failure);
      if (request.cluster().isPresent()) {
        sync.awaitOthers();
      }
    }
  }

  private EngineException typed(Throwable cause) {
    if (cancellation().ended()) {
      try {
        cancellation().check();
      } catch (EngineException e) {
        return e; // without the words of whichever wait noticed it
      }
    }
    if (cause instanceof EngineException known) {
      return known;
    }
    if (cause instanceof OutOfMemoryError full) {
      return Heap.exhausted(full);
    }
    return new EngineException(
        cause instanceof IOException
            ? ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR
            : ErrorCode.UNKNOWN_EXCEPTION,
        "can't %s %s: %s"
            .formatted(
                statement().restore() ? "restore from" : "back up to",
                statement().location(),
                IoFailures.describe(cause)),
        cause);
  }

  /** Records the outcome. */
  void end(Optional<Throwable> cause) {
    transfer.end();
    end =
        Optional.of(
            new End(
                Instant.ofEpochMilli(time.wallMillis()),
                failure
                    .or(() -> cause.map(this::typed))
                    .map(
                        error ->
                            cause
                                .map(thrown -> BackupOutput.withLeftovers(error, thrown))
                                .orElse(error))));
    ended.raise();
  }

  /** Whether its owner has called {@link #cancel}. */
  boolean isGivenUp() {
    return givenUp;
  }

  boolean hasEnded() {
    return end.isPresent();
  }

  private BackupState.Status status(Optional<End> now) {
    boolean restore = statement().restore();
    if (now.isEmpty()) {
      return restore ? BackupState.Status.RESTORING : BackupState.Status.CREATING_BACKUP;
    }
    if (now.get().error().isEmpty()) {
      return restore ? BackupState.Status.RESTORED : BackupState.Status.BACKUP_CREATED;
    }
    if (now.get().error().get().code() == ErrorCode.QUERY_WAS_CANCELLED) {
      return restore ? BackupState.Status.RESTORE_CANCELLED : BackupState.Status.BACKUP_CANCELLED;
    }
    return restore ? BackupState.Status.RESTORE_FAILED : BackupState.Status.BACKUP_FAILED;
  }

  @Override
  public BackupState state() {
    Optional<End> now = end;
    return new BackupState(
        settings.id().orElse(uuid.toString()),
        statement().location().toString(),
        statement().base().map(BackupLocation::toString).orElse(""),
        request.queryId(),
        status(now),
        now.flatMap(End::error),
        started,
        now.map(End::at),
        totals,
        transfer.doneFiles(),
        transfer.doneBytes(),
        plannedBytes,
        warnings,
        statement().settings().entrySet().stream()
            .collect(
                Collectors.toUnmodifiableMap(
                    Map.Entry::getKey,
                    one ->
                        one.getValue() instanceof Literal.StringLiteral text
                            ? text.value()
                            : one.getValue().text())),
        cancellation().usage().map(StatementUsage::events).orElse(Map.of()));
  }

  @Override
  public void cancel() {
    if (!hasEnded()) {
      givenUp = true;
      cancellation().cancel("the operation was cancelled");
    }
  }

  @Override
  public BackupState await(Duration limit) {
    ended.await(limit, this::hasEnded);
    return state();
  }
}
