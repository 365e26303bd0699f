package io.coppice.server;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.thread.Periodic;
import io.coppice.engine.Reconfiguration;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads a running server's configuration again, when asked or when it has changed. Thread-safe. */
final class Reloads implements Reconfiguration.Source, AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Reloads.class.getName());
  private static final int MAX_NAMED_KEYS = 20;

  private final Periodic watcher = new Periodic("coppice-config");

  /** Empty while the server starts, and once it stops. */
  @GuardedBy("this")
  private Optional<Server> server = Optional.empty();

  @GuardedBy("this")
  private ConfigSource source;

  @GuardedBy("this")
  private ServerConfig inForce;

  /** The last state of the files for which a reload has run. */
  @GuardedBy("this")
  private Reading handled;

  @GuardedBy("this")
  private Reading previous;

  private volatile Optional<String> failure = Optional.empty();
  private volatile List<String> awaitingRestart = List.of();

  /**
   * The parts of a server. Each method changes all that it names, or throws and changes nothing.
   */
  interface Server {
    /** Refuses a configuration with which the server could not start. */
    void check(ServerConfig config);

    void apply(ServerConfig config);

    void applyUsers(ServerConfig config);
  }

  /** The configuration, or why there is none, and the time and size of its key store. */
  private record Reading(Optional<ServerConfig> config, String rest) {
    static Reading of(ConfigSource source) {
      try {
        ServerConfig config = source.read();
        return new Reading(
            Optional.of(config), config.text("tls/key_store").map(Reading::stamp).orElse(""));
      } catch (IOException | RuntimeException e) {
        return new Reading(Optional.empty(), e.toString());
      }
    }

    private static String stamp(String file) {
      try {
        return Files.getLastModifiedTime(Path.of(file)) + " " + Files.size(Path.of(file));
      } catch (IOException | InvalidPathException e) {
        return e.toString();
      }
    }
  }

  Reloads(ServerConfig config) {
    inForce = config;
    source = () -> config;
    handled = Reading.of(source);
    previous = handled;
  }

  /** Before this, a reload has nothing to do: the configuration has just been read. */
  synchronized void start(Server started) {
    server = Optional.of(started);
  }

  /** Reads from a source from now on, and looks at it at an interval unless that is 0. */
  synchronized void follow(ConfigSource other, Duration interval) {
    source = other;
    if (!interval.isZero()) {
      watcher.start(interval, this::look);
    }
  }

  /** A file that is being written may be valid by chance, so it must be the same twice. */
  synchronized void look() {
    Reading now = Reading.of(source);
    boolean settled = now.equals(previous);
    previous = now;
    if (settled && !now.equals(handled)) {
      handled = now;
      try {
        reload(now.config().<ConfigSource>map(config -> () -> config).orElse(source));
      } catch (RuntimeException e) {
        LOG.log(e instanceof EngineException ? Level.DEBUG : Level.ERROR, "a reload failed", e);
      }
    }
  }

  @Override
  public synchronized List<String> reloadConfig() {
    handled = Reading.of(source);
    return reload(source);
  }

  @GuardedBy("this")
  private List<String> reload(ConfigSource from) {
    if (server.isEmpty()) {
      return List.of();
    }
    ConfigChange change;
    try {
      ServerConfig wanted = read(from);
      server.get().check(wanted);
      change = ConfigChange.of(inForce, wanted);
      server.get().apply(change.inForce());
    } catch (EngineException | IllegalArgumentException e) {
      failure = Optional.of(e.getMessage());
      throw refused(e);
    }
    inForce = change.inForce();
    failure = Optional.empty();
    awaitingRestart = change.awaitingRestart();
    LOG.log(Level.INFO, "the configuration is reloaded; changed: " + named(change.applied()));
    if (!awaitingRestart.isEmpty()) {
      LOG.log(Level.WARNING, "these changed keys need a restart: " + named(awaitingRestart));
    }
    return awaitingRestart;
  }

  @Override
  public synchronized void reloadUsers() {
    if (server.isPresent()) {
      try {
        ConfigChange change = ConfigChange.ofUsers(inForce, read(source));
        server.get().applyUsers(change.inForce());
        inForce = change.inForce();
        LOG.log(Level.INFO, "the users are reloaded; changed: " + named(change.applied()));
      } catch (EngineException | IllegalArgumentException e) {
        throw refused(e);
      }
    }
  }

  private static ServerConfig read(ConfigSource from) {
    try {
      return from.read();
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_OPEN_FILE,
          "can't read the configuration file: "
              + IoFailures.describe(e)
              + ". Check the file's path and permissions, and reload again",
          e);
    }
  }

  private static EngineException refused(RuntimeException why) {
    EngineException typed =
        why instanceof EngineException known
            ? known
            : new EngineException(ErrorCode.INVALID_CONFIG_PARAMETER, why.getMessage(), why);
    EngineException refusal = typed.within("the old configuration stays in force");
    LOG.log(Level.ERROR, refusal.getMessage());
    return refusal;
  }

  private static String named(List<String> keys) {
    return keys.isEmpty()
        ? "nothing"
        : String.join(", ", keys.subList(0, Math.min(keys.size(), MAX_NAMED_KEYS)))
            + (keys.size() > MAX_NAMED_KEYS
                ? " and " + (keys.size() - MAX_NAMED_KEYS) + " more"
                : "");
  }

  @Override
  public List<Reconfiguration.Problem> problems() {
    List<Reconfiguration.Problem> problems = new ArrayList<>();
    failure.ifPresent(
        why ->
            problems.add(
                new Reconfiguration.Problem(
                    "The changed configuration is not in force: " + why + ".",
                    "Correct the file before the next start, and run SYSTEM RELOAD CONFIG.")));
    List<String> keys = awaitingRestart;
    if (!keys.isEmpty()) {
      problems.add(
          new Reconfiguration.Problem(
              "These changed keys of the configuration need a restart: " + named(keys) + ".",
              "Restart the server, or undo the change."));
    }
    return problems;
  }

  /** Waits for a reload that runs; no other begins. */
  @Override
  public synchronized void close() {
    server = Optional.empty();
    watcher.stop();
  }
}
