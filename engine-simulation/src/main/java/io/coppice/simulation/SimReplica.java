package io.coppice.simulation;

import io.coppice.base.check.Check;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.sim.SimEnsemble;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertResult;
import io.coppice.engine.Table;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * A machine of a {@link SimWorld}: a disk, and an engine that is started, stopped and loses power.
 * Its macro {@code replica} is its name, {@code shard} is 1. While a call waits, the world goes on.
 */
public final class SimReplica {
  private final SimWorld world;
  private final String name;
  private final UnaryOperator<EngineConfig> configure;
  private final UnaryOperator<Coordinator> decorator;
  private SimDisk disk;
  private SimProcess process;

  /** What a client does with an engine. */
  public interface Work<T> {
    /** Does it. */
    T run(Engine engine) throws IOException;
  }

  SimReplica(
      SimWorld world,
      String name,
      UnaryOperator<EngineConfig> configure,
      UnaryOperator<Coordinator> decorator) {
    this.world = world;
    this.name = name;
    this.configure = configure;
    this.decorator = decorator;
    disk = new SimDisk(world.random().nextLong());
    open();
  }

  private void open() {
    world.trace(() -> name + " starts");
    process = world.newProcess(name, disk);
    process.open(configure, decorator);
  }

  /** Its name, which is also that of its host. */
  public String name() {
    return name;
  }

  /** Whether its engine runs. */
  public boolean up() {
    return process.up();
  }

  /** The engine of now; NETWORK_ERROR if it is down. */
  public Engine engine() {
    return process.engine();
  }

  /** A table of the running engine, as {@code table} or {@code database.table}. */
  public Table table(String table) {
    String[] names = table.split("\\.", -1);
    return engine()
        .table(
            names.length == 2 ? TableName.of(names[0], names[1]) : TableName.of("default", table));
  }

  /** Its way to the coordinator, until the next start. */
  public SimEnsemble ensemble() {
    return process.ensemble();
  }

  /** Its disk, until it starts after a loss of power. {@link SimDisk#crashAt} fells the machine. */
  public SimDisk disk() {
    return disk;
  }

  /**
   * Works with the engine as a client.
   *
   * @throws EngineException what the work throws; NETWORK_ERROR if the machine is down or loses
   *     power; QUERY_WAS_CANCELLED if it is stopped, or the work still waits after {@code patience}
   */
  public <T> T call(Duration patience, Work<T> work) {
    Engine engine = engine();
    return process.asClient(patience, () -> work.run(engine));
  }

  /**
   * Carries a statement out and gives its rows, with tabs between the values; errors as {@link
   * #call}.
   */
  public List<String> sql(String statement) {
    return sql(SimWorld.PATIENCE, statement);
  }

  /** Like {@link #sql(String)}, for a client that gives up after a time. */
  public List<String> sql(Duration patience, String statement) {
    return traced(patience, statement, engine -> Statements.rows(engine, statement));
  }

  /** Carries an INSERT out and says what it did. */
  public InsertResult insert(String statement) {
    return traced(SimWorld.PATIENCE, statement, engine -> Statements.insert(engine, statement));
  }

  /** Opens a session for several statements. */
  public SimClient connect() {
    return new SimClient(this);
  }

  <T> T traced(Duration patience, String statement, Work<T> work) {
    world.trace(() -> name + "> " + statement);
    try {
      T answer = call(patience, work);
      world.trace(() -> name + "< " + statement + ": " + answer);
      return answer;
    } catch (EngineException e) {
      world.trace(() -> name + "< " + statement + ": " + e.code() + " " + e.getMessage());
      throw e;
    }
  }

  /** The names of a table's active parts. */
  public List<String> parts(String table) {
    return table(table).parts().stream().map(part -> part.name().text()).toList();
  }

  /** Flips a bit in the rows of a part, durably. Other parts that share the file keep it whole. */
  public void damage(String table, String part) {
    world.trace(() -> name + " has " + part + " of " + table + " damaged");
    call(
        SimWorld.PATIENCE,
        engine -> {
          Disk files = table(table).directory().within(part);
          String file =
              files.list("").stream()
                  .filter(entry -> entry.sizeBytes() > 0)
                  .map(Disk.Entry::name)
                  .filter(each -> each.endsWith(".bin"))
                  .findFirst()
                  .orElseThrow();
          byte[] bytes = files.readAll(file, Integer.MAX_VALUE);
          bytes[0] ^= 1;
          AtomicFile.write(files, file, bytes);
          return file;
        });
  }

  /** Cuts the power: what was not synced may be lost, and its session lingers. */
  public void crash() {
    disk.crash();
    process.noticePower();
  }

  /** Cancels its statements and closes its engine. */
  public void stop() {
    world.trace(() -> name + " stops");
    process.end();
    Check.invariant(
        world.changed().await(SimWorld.PATIENCE, process::ended), "%s does not stop", name);
  }

  /** Starts its engine with what the disk holds; one that runs is stopped first. */
  public void start() {
    start(SimDisk::reboot);
  }

  /** Like {@link #start}, if the crash has ended only the process. Its disk has lost nothing. */
  public void startAfterKill() {
    start(SimDisk::reopen);
  }

  private void start(UnaryOperator<SimDisk> afterCrash) {
    if (!disk.crashed() && !process.ended()) {
      stop();
    }
    if (disk.crashed()) {
      process.noticePower();
      disk = afterCrash.apply(disk);
    }
    open();
  }

  @Override
  public String toString() {
    return name;
  }
}
