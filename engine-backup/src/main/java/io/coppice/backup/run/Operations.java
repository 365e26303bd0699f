package io.coppice.backup.run;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.backup.BackupConfig;
import io.coppice.backup.BackupOperation;
import io.coppice.backup.BackupState;
import io.coppice.backup.cluster.Coordination;
import io.coppice.backup.cluster.Participant;
import io.coppice.backup.cluster.StageSync;
import io.coppice.backup.io.BackupOutput;
import io.coppice.backup.io.Locations;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.BackupLocation;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Starts the operations of one engine, and keeps their states. Thread-safe. */
public final class Operations {
  /** How many can run at a time. */
  public static final int MOST_RUNNING = 64;

  private static final int MAX_KEPT = 1000;
  private static final Duration STOP_LIMIT = Duration.ofMinutes(10);
  private static final System.Logger LOG = System.getLogger("io.coppice.backup");

  private final BackupHost host;

  /** Those that were started here, by id, oldest first. */
  @GuardedBy("this")
  private final Map<String, Operation> listed = new LinkedHashMap<>();

  /** Those that run, also for another initiator. */
  @GuardedBy("this")
  private final List<Operation> running = new ArrayList<>();

  /** Those whose work is done, and that are telling the other hosts. */
  @GuardedBy("this")
  private final List<Operation> leaving = new ArrayList<>();

  @GuardedBy("this")
  private boolean stopped;

  private interface Work {
    void run() throws IOException;
  }

  public Operations(BackupHost host) {
    this.host = host;
  }

  /** The states of the operations that were started here, oldest first. */
  public synchronized List<BackupState> list() {
    return listed.values().stream().map(Operation::state).toList();
  }

  /** Runs a statement in this thread, and throws its error. */
  public BackupState run(Request request, BackupConfig config) {
    Operation operation = new Operation(request, host.newUuid(), config, host);
    accept(operation).run();
    BackupState state = operation.state();
    if (state.error().isPresent()) {
      throw state.error().get();
    }
    return state;
  }

  /** Checks a statement, and runs it in the background. */
  public BackupOperation start(Request request, BackupConfig config, Consumer<BackupState> atEnd) {
    Operation operation = new Operation(request, host.newUuid(), config, host);
    Runnable work = accept(operation);
    host.scheduler()
        .execute(
            Scheduler.Lane.MERGE,
            Duration.ZERO,
            () -> {
              work.run();
              atEnd.accept(operation.state());
            });
    return operation;
  }

  private Job job(Operation operation) {
    Backup statement = operation.statement();
    try {
      operation.locations().check(statement.location());
      if (statement.base().isPresent()) {
        operation.locations().check(statement.base().get());
      }
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_OPEN_FILE,
          "can't open " + statement.location() + ": " + IoFailures.describe(e),
          e);
    }
    return statement.restore()
        ? new RestoreJob(operation, host.target())
        : new BackupJob(operation, host.source(), () -> claimant(operation));
  }

  private BackupOutput.Claimant claimant(Operation operation) {
    return new BackupOutput.Claimant(
        host.serverId(),
        operation.statement().base().map(Locations::lastName).orElse(""),
        Instant.ofEpochMilli(host.time().wallMillis()),
        this::isRunning,
        operation.settings().takeOver(),
        operation::isGivenUp);
  }

  private synchronized boolean isRunning(UUID uuid) {
    return running.stream().anyMatch(operation -> operation.uuid().equals(uuid));
  }

  private Runnable accept(Operation operation) {
    Job job = job(operation);
    Optional<String> cluster = operation.request().cluster();
    if (cluster.isEmpty()) {
      register(operation, true);
      return () -> execute(operation, Optional.empty(), job::runAlone);
    }
    host.hostId();
    HostChoice choice = new HostChoice(operation, host, cluster.get());
    Backup forHosts = forHosts(operation);
    StageSync sync = sync(operation, "");
    Runnable launch =
        () -> {
          List<Participant> hosts = choice.choose(forHosts);
          sync.claim(hosts, operation.uuid().toString(), operation.concurrent());
          if (operation.statement().restore()) {
            sync.reach(Job.CHECKING_RIGHTS, operation.settings().withheld());
          }
          sync.launch(() -> host.launch(operation.request(), forHosts, hosts));
        };
    register(operation, true);
    return () -> execute(operation, Optional.of(sync), () -> job.runAsInitiator(sync, launch));
  }

  /** The statement for the DDL queue, which every user can read. */
  private static Backup forHosts(Operation operation) {
    Backup statement = operation.statement();
    if (!statement.restore() && Locations.isArchive(statement.location())) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "several hosts cannot write one archive; back up ON CLUSTER to a directory or an"
              + " S3 prefix");
    }
    if (!Stream.concat(Stream.of(statement.location()), statement.base().stream())
        .allMatch(operation.locations()::hasConfiguredKeys)) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "ON CLUSTER does not send S3 keys through ZooKeeper; put the keys into each host's"
              + " configuration, and leave them out of the statement");
    }
    return new Backup(
            statement.restore(),
            statement.elements(),
            statement.location().withoutKeys(),
            statement.base().map(BackupLocation::withoutKeys),
            operation.settings().ofHosts(statement.restore()),
            false,
            Optional.empty())
        .withSetting(
            BackupSettings.OPERATION, new Literal.StringLiteral(operation.uuid().toString()));
  }

  private StageSync sync(Operation operation, String self) {
    Coordination context =
        new Coordination(
            host.ensemble(),
            host.scheduler(),
            host.time(),
            operation.config().zookeeperPath(),
            operation.settings().hostTimeout());
    return new StageSync(context, operation.name(), self, operation.cancellation());
  }

  /**
   * Enters the operation that a DDL entry announces, and does this host's part in the background.
   */
  public void join(Backup announced, boolean restricted, BackupConfig config) {
    Map<String, Literal> settings = new LinkedHashMap<>(announced.settings());
    if (!(settings.remove(BackupSettings.OPERATION) instanceof Literal.StringLiteral uuid)) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "Coppice takes part in BACKUP and RESTORE ON CLUSTER only if the initiator is"
              + " Coppice too; send the statement to a Coppice server");
    }
    if (settings.remove(BackupSettings.SPOOLS_ONLY) != null) {
      sendSpools(announced.withSettings(settings));
      return;
    }
    Request request =
        new Request(
            announced.withSettings(settings),
            Optional.empty(),
            restricted,
            "",
            "",
            new Cancellation());
    Operation operation = new Operation(request, UUID.fromString(uuid.value()), config, host);
    Job job = job(operation);
    StageSync sync = sync(operation, host.hostId());
    register(operation, false);
    try {
      sync.claim(List.of(), host.newUuid().toString(), operation.concurrent());
    } catch (RuntimeException e) {
      finish(operation, Optional.of(sync), Optional.of(e));
      throw e;
    }
    host.scheduler()
        .execute(
            Scheduler.Lane.MERGE,
            Duration.ZERO,
            () -> execute(operation, Optional.of(sync), () -> job.runAsHost(sync)));
  }

  /** For a backup that this host may take no part in. */
  private void sendSpools(Backup statement) {
    try {
      if (new BackupSettings(statement).waitForRows()) {
        host.source().sendSpools(statement.elements());
      }
    } catch (IOException e) {
      throw IoFailures.ofWrite("send the queued rows of Distributed tables", e);
    }
  }

  private synchronized void register(Operation operation, boolean own) {
    String id = operation.state().id();
    if (stopped) {
      throw new EngineException(
          ErrorCode.ABORTED, "the engine is closing; run the statement again after the restart");
    }
    if (own && listed.containsKey(id)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the id '%s' is already in use by another backup or restore; choose another id,"
              + " or leave the setting out",
          id);
    }
    if (running.size() >= MOST_RUNNING) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_SIMULTANEOUS_QUERIES,
          "%d backups and restores are running, which is the limit; try again when one has finished",
          running.size());
    }
    for (Operation other : running) {
      if (!operation.concurrent()
          && other.statement().restore() == operation.statement().restore()
          && !other.uuid().equals(operation.uuid())) {
        throw EngineException.of(
            ErrorCode.CONCURRENT_ACCESS_NOT_SUPPORTED,
            "%s is running, and the configuration allows one at a time; try again when it"
                + " has finished",
            other.name());
      }
    }
    running.add(operation);
    if (own) {
      listed.put(id, operation);
    }
    if (listed.size() > MAX_KEPT) {
      listed.values().stream()
          .filter(Operation::hasEnded)
          .findFirst()
          .ifPresent(listed.values()::remove);
    }
  }

  private void execute(Operation operation, Optional<StageSync> sync, Work work) {
    Optional<Throwable> failure = Optional.empty();
    try (Cancellation.Binding bound = operation.cancellation().bind()) {
      operation.cancellation().check();
      work.run();
    } catch (IOException | RuntimeException | OutOfMemoryError | StackOverflowError e) {
      failure = Optional.of(e);
    } catch (Error e) {
      failure = Optional.of(e);
      throw e;
    } finally {
      finish(operation, sync, failure);
    }
  }

  private void finish(Operation operation, Optional<StageSync> sync, Optional<Throwable> failure) {
    try {
      operation.locations().scratch().close();
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "temporary files stay until the next start: {0}",
          IoFailures.describe(e));
    }
    // A host is free for the next operation before the initiator learns that this one is over.
    synchronized (this) {
      running.remove(operation);
      leaving.add(operation);
    }
    try {
      sync.ifPresent(cluster -> operation.leave(cluster, failure));
    } finally {
      operation.end(failure);
      synchronized (this) {
        leaving.remove(operation);
      }
    }
    BackupState state = operation.state();
    // An embedding program gets the error itself.
    boolean warn = state.error().isPresent() && operation.request().restricted();
    LOG.log(
        warn ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
        "{0} of {1}: {2} {3}",
        operation.name(),
        state.name(),
        state.status(),
        state.error().map(Throwable::getMessage).orElse(""));
  }

  /** Cancels all operations and waits for them. Later ones are refused. */
  public void stop() {
    List<Operation> all = new ArrayList<>();
    synchronized (this) {
      stopped = true;
      all.addAll(running);
      all.addAll(leaving);
    }
    all.forEach(operation -> operation.cancellation().cancel("the engine is closing"));
    all.forEach(operation -> operation.await(STOP_LIMIT));
  }
}
