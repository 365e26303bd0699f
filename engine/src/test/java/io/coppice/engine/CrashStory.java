package io.coppice.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.hash.FileHash;
import io.coppice.base.seed.Seeds;
import io.coppice.base.time.SimTime;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.UpdateRows;
import io.coppice.parts.name.PartName;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.BatchStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * A story of statements in which the power is cut at every operation of the disk. What there was
 * after each step is written down in a run without cuts; after a cut there must be what there was
 * after the last step that was acknowledged, or what the step that was cut would have made.
 */
public final class CrashStory {
  /** One step; it has been carried out when it returns. */
  public interface Step {
    void run(Engine engine) throws IOException;
  }

  /** With so many seeds every operation is cut; 0 leaves it to the test. */
  private static final int FULL_SWEEPS = Integer.getInteger("coppice.crash.seeds", 0);

  /** Further seeds of a short sweep cut one operation of so many. */
  private static final int STRIDE = 25;

  /** When every story begins, in seconds since 1970. */
  static final long START_SECONDS = 1_800_000_000L;

  private final String name;
  private final List<Step> steps = new ArrayList<>();
  private boolean repeating;

  /** Which writes survive a cut depends on it. */
  private long firstSeed = Seeds.seed();

  private UnaryOperator<Disk> flaw = disk -> disk;

  /** Stands still unless a step moves it; the start after a cut goes on from there. */
  private final SimTime time = new SimTime(0);

  public CrashStory(String name) {
    this.name = name;
  }

  public CrashStory then(Step step) {
    steps.add(step);
    return this;
  }

  public CrashStory create(String sql) {
    return then(engine -> engine.createTable(sql));
  }

  CrashStory database(String sql) {
    Statement statement = Parser.statement(sql);
    return then(engine -> engine.createDatabase((CreateDatabase) statement));
  }

  CrashStory insert(String table, long... values) {
    return then(engine -> EngineTest.insert(engine.table(table), engine.allocator(), values));
  }

  /** Rows with these values in column a, and {@code partition} in column p. */
  CrashStory insertParted(String table, long partition, long... values) {
    return then(
        engine -> {
          try (BigIntVector a = new BigIntVector("a", engine.allocator());
              BigIntVector p = new BigIntVector("p", engine.allocator())) {
            for (int i = 0; i < values.length; i++) {
              a.setSafe(i, values[i]);
              p.setSafe(i, partition);
            }
            a.setValueCount(values.length);
            p.setValueCount(values.length);
            engine.table(table).insert(VectorSchemaRoot.of(a, p));
          }
        });
  }

  public CrashStory alter(String sql) {
    return then(engine -> engine.alterTable(sql));
  }

  public CrashStory optimize(String table, OptimizeOptions options) {
    return then(engine -> engine.table(table).optimize(options));
  }

  /** Time passes, and what is due then is done. */
  CrashStory later(Duration passed) {
    return then(
        engine -> {
          time.advance(passed);
          engine.runBackgroundWork();
        });
  }

  CrashStory update(String sql) {
    UpdateRows update = (UpdateRows) Parser.statement(sql);
    return then(engine -> engine.updateRows(update));
  }

  /**
   * Whoever was not answered does it again, and then it must be as if it had been done once: for
   * steps that say the same twice.
   */
  CrashStory repeatingTheStepThatWasCut() {
    repeating = true;
    return this;
  }

  /** Puts a flaw between the engine and its disk, which the checks must then catch. */
  CrashStory flawed(UnaryOperator<Disk> planted) {
    flaw = planted;
    firstSeed = Seeds.FIXED;
    return this;
  }

  private Engine open(Disk disk, AtomicLong uuids) {
    return Engine.open(
        EngineConfig.on(flaw.apply(disk))
            .withThreads(1)
            .withTime(time)
            .withBackgroundThreads(0)
            .withUuids(() -> new UUID(uuids.incrementAndGet() << 32, 1)));
  }

  /** All that can be seen: definitions, rows, what is detached. */
  private static String state(Engine engine) throws IOException {
    StringBuilder state = new StringBuilder();
    for (Table table : engine.tables()) {
      state.append(table.create().text()).append('\n');
      List<String> rows = new ArrayList<>();
      try (BatchStream batches = table.scan().open(engine.allocator())) {
        while (batches.next()) {
          for (int row = 0; row < batches.batch().getRowCount(); row++) {
            StringBuilder values = new StringBuilder();
            for (FieldVector vector : batches.batch().getFieldVectors()) {
              values.append(vector.getName()).append('=').append(vector.getObject(row)).append(' ');
            }
            rows.add(values.toString());
          }
        }
      }
      for (Disk.Entry entry : detached(table.directory())) {
        rows.add("detached " + entry.name());
      }
      rows.addAll(projections(engine, table));
      Collections.sort(rows);
      rows.forEach(row -> state.append(row).append('\n'));
    }
    assertThat(engine.unserved()).isEmpty();
    return state.toString();
  }

  /** The projections that all parts have, and what is damaged. Some parts may have more. */
  private static List<String> projections(Engine engine, Table table) throws IOException {
    List<String> lines = new ArrayList<>();
    for (Projection projection : Projection.all(table.definition())) {
      boolean everywhere =
          table.activeParts().stream()
              .map(part -> part.loaded().orElseThrow())
              .filter(part -> part.rowCount() > 0)
              .allMatch(
                  part -> projection.in(part, table.definition(), engine.allocator()).isPresent());
      lines.add("projection " + projection.name() + (everywhere ? " is whole" : " is missing"));
    }
    if (!lines.isEmpty()) {
      TableCheck.of(table, Optional.empty()).stream()
          .filter(result -> !result.passed())
          .forEach(result -> lines.add(result.message()));
    }
    return lines;
  }

  private static List<Disk.Entry> detached(Disk table) throws IOException {
    return table.exists("detached") ? table.list("detached") : List.of();
  }

  /**
   * The parts that are frozen, each with what is in it. They come and go one by one, each whole;
   * what was being made or deleted is not looked at.
   */
  private static Set<String> frozen(Disk disk) throws IOException {
    Set<String> parts = new TreeSet<>();
    if (disk.exists("shadow")) {
      frozen(disk, "shadow", parts);
    }
    return parts;
  }

  private static void frozen(Disk disk, String directory, Set<String> parts) throws IOException {
    String last = directory.substring(directory.lastIndexOf('/') + 1);
    if (last.startsWith("tmp_")) {
      return;
    }
    if (PartName.tryParse(last).isPresent()) {
      StringBuilder part = new StringBuilder(directory);
      for (Disk.Entry file : disk.list(directory)) {
        byte[] content = disk.readAll(directory + "/" + file.name(), 1 << 20);
        part.append(' ').append(file.name()).append('=').append(FileHash.of(content));
      }
      parts.add(part.toString());
      return;
    }
    for (Disk.Entry entry : disk.list(directory)) {
      if (entry.directory()) {
        frozen(disk, directory + "/" + entry.name(), parts);
      }
    }
  }

  /** Runs until the end or the cut; says how many steps were acknowledged. */
  private int run(SimDisk disk, List<Seen> states) throws IOException {
    time.setWallMillis(START_SECONDS * 1000);
    int done = 0;
    Engine engine;
    try {
      engine = open(disk, new AtomicLong());
    } catch (EngineException e) {
      return done;
    }
    try {
      for (Step step : steps) {
        step.run(engine);
        if (disk.crashed()) {
          return done;
        }
        done++;
        if (states != null) {
          states.add(new Seen(state(engine), frozen(disk)));
        }
      }
      return done;
    } catch (EngineException | IOException e) {
      assertThat(disk.crashed()).as("step %d: %s", done, e).isTrue();
      return done;
    } finally {
      try {
        engine.close();
      } catch (RuntimeException e) {
        // The disk is gone; what is left of the engine's memory is not what is looked at here.
        assertThat(disk.crashed()).isTrue();
      }
    }
  }

  /** What there was after a step. */
  private record Seen(String state, Set<String> frozen) {}

  /**
   * Where the power is cut.
   *
   * @param stride the first seed cuts one operation of so many
   * @param furtherSeeds each of them cuts one operation of {@link #STRIDE}
   */
  public record Cuts(int stride, int furtherSeeds) {}

  /**
   * Cuts as asked, with parts that commit as large ones do and with logged ones. {@code
   * -Dcoppice.crash.seeds=n} cuts at every operation with n seeds.
   */
  public void cut(Cuts asked) throws IOException {
    for (boolean logged : new boolean[] {false, true}) {
      try (SmallThresholds parts = SmallThresholds.logging(logged)) {
        cut(asked, logged ? "logged parts" : "synced parts");
      }
    }
  }

  private void cut(Cuts asked, String kind) throws IOException {
    List<Seen> states = new ArrayList<>();
    states.add(new Seen("", Set.of()));
    run(new SimDisk(0), states);
    assertThat(states).hasSize(steps.size() + 1);
    SimDisk rehearsal = new SimDisk(0);
    assertThat(run(rehearsal, null)).isEqualTo(steps.size());
    long operations = rehearsal.operations();
    int seeds = FULL_SWEEPS > 0 ? FULL_SWEEPS : 1 + asked.furtherSeeds();
    System.out.printf(
        "crash sweep %s: seeds %s to %s (-Dcoppice.seed=%s -Dcoppice.crash.seeds=%s)%n",
        name, firstSeed, firstSeed + seeds - 1, firstSeed, seeds);
    int cuts = 0;
    int tried = 0;
    for (long seed = firstSeed; seed < firstSeed + seeds; seed++) {
      long step = FULL_SWEEPS > 0 ? 1 : seed == firstSeed ? asked.stride() : STRIDE;
      for (long at = 1 + Math.floorMod(seed, step); at <= operations; at += step) {
        tried++;
        SimDisk disk = new SimDisk(seed * 1_000_003 + at).crashAt(at);
        int done = run(disk, null);
        if (disk.crashed()) { // after the last step, the cut has hit the stop
          cuts++;
          String cut = "%s, seed %s, cut at operation %s".formatted(kind, seed, at);
          reopen(disk.reboot(), done, states, cut);
        }
      }
    }
    System.out.printf("crash sweep %s, %s: %s operations, %s cuts%n", name, kind, operations, cuts);
    assertThat(cuts).isPositive().isGreaterThanOrEqualTo(tried * 9 / 10);
  }

  /** Whether some parts have gone through a mutation of rows and others have yet to. */
  private static boolean mutatesRows(Engine engine) {
    return engine.tables().stream()
        .flatMap(table -> table.mutations().stream())
        .filter(mutation -> !mutation.toDo().isEmpty())
        .flatMap(mutation -> mutation.commands().stream())
        .anyMatch(command -> command.matches("\\((UPDATE|DELETE|MATERIALIZE (TTL|PROJECTION)).*"));
  }

  private void reopen(SimDisk disk, int done, List<Seen> states, String cut) throws IOException {
    Seen before = states.get(done);
    Seen after = states.get(Math.min(done + 1, steps.size()));
    try (Engine engine = open(disk, new AtomicLong(1_000_000))) {
      if (!mutatesRows(engine)) {
        assertThat(state(engine))
            .as("%s, %s, in step %d", name, cut, done + 1)
            .isIn(before.state(), after.state());
      }
      engine.runBackgroundWork();
      assertThat(state(engine))
          .as("%s, %s, in step %d, in the end", name, cut, done + 1)
          .isIn(before.state(), after.state());
      Set<String> either = new TreeSet<>(before.frozen());
      either.addAll(after.frozen());
      Set<String> both = new TreeSet<>(before.frozen());
      both.retainAll(after.frozen());
      assertThat(frozen(disk))
          .as("%s, %s, frozen in step %d", name, cut, done + 1)
          .containsAll(both)
          .isSubsetOf(either);
      for (Table table : engine.tables()) {
        assertThat(table.directory().list(""))
            .as("%s, %s, leftovers in step %d", name, cut, done + 1)
            .noneMatch(entry -> entry.name().startsWith("tmp"));
        table.storage().state().partSet().checkInvariants();
      }
      if (repeating && done > 0 && done < steps.size()) {
        steps.get(done).run(engine);
        assertThat(state(engine)).as("%s, %s, repeated", name, cut).isEqualTo(after.state());
      }
    }
  }
}
