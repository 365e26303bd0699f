package io.coppice.simulation.distributed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.distributed.link.BlockIds;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.distributed.link.ShardConnection.Request;
import io.coppice.distributed.link.ShardConnector;
import io.coppice.distributed.link.ShardTable;
import io.coppice.fixtures.Sweep;
import io.coppice.language.statement.TableName;
import io.coppice.simulation.SimShardNetwork.Fault;
import io.coppice.simulation.SimWorld;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("simulation")
@Tag("sweep")
@Tag("extended")
class SpoolSimulationTest {
  private static final long FIRST = Seeds.seed();
  private static final int SEEDS = Seeds.count(Sweep.size(3, 80));

  private final Map<Fault, Long> faults = new EnumMap<>(Fault.class);
  private long acknowledged;
  private long refusedFiles;

  private void run(LongStream seeds, UnaryOperator<ShardConnector> flaw) {
    for (var next = seeds.iterator(); next.hasNext(); ) {
      long seed = next.nextLong();
      try (SimWorld world = new SimWorld(seed)) {
        SpoolRun run = new SpoolRun(world, flaw);
        run.play();
        acknowledged += run.acknowledgedRows();
        for (Fault fault : Fault.values()) {
          faults.merge(fault, world.shards().count(fault), Long::sum);
        }
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("-Dcoppice.seed=" + seed + ": " + e.getMessage(), e);
      }
    }
  }

  @Test
  void noAcknowledgedRowIsLostAndNoneIsDoubled() {
    run(
        Seeds.until(SEEDS, () -> SEEDS < 20 || !faults.containsValue(0L)),
        UnaryOperator.identity());
    System.out.println(acknowledged + " rows acknowledged; faults " + faults);
    assertThat(acknowledged).isGreaterThan(20L * SEEDS);
    assertThat(faults.values()).allMatch(count -> count > 0 || SEEDS < 20);
  }

  @Test
  void theSameSeedGivesTheSameRun() {
    List<List<String>> traces = List.of(new ArrayList<>(), new ArrayList<>());
    for (List<String> trace : traces) {
      try (SimWorld world = new SimWorld(FIRST)) {
        world.traceTo(trace::add);
        new SpoolRun(world, UnaryOperator.identity()).play();
      }
    }
    assertThat(traces.get(0)).hasSizeGreaterThan(100).isEqualTo(traces.get(1));
  }

  @Test
  void unlinkingBeforeTheReplyIsCaught() {
    assertThatThrownBy(
            () ->
                run(
                    LongStream.range(0, 20),
                    sound ->
                        replica ->
                            new Flawed(sound.connect(replica)) {
                              @Override
                              public void finish() {
                                try {
                                  super.finish();
                                } catch (EngineException e) {
                                  return; // the sender unlinks, whatever the reply would have been
                                }
                              }
                            }))
        .hasMessageContaining("lost rows");
  }

  @Test
  void refusedFilesArriveOnceWhenTheShardsTakeThem() {
    Seeds.until(SEEDS, () -> refusedFiles > 0)
        .forEach(seed -> refusals(seed, UnaryOperator.identity()));
    assertThat(refusedFiles).isPositive();
  }

  /** In these seeds the disk is full, or the power fails, while a file moves to broken/. */
  @Test
  @Tag("kept")
  void aFileIsSentAgainWhateverFailsWhileItIsSetAside() {
    refusals(150_005, UnaryOperator.identity());
    refusals(150_033, UnaryOperator.identity());
    assertThat(refusedFiles).isPositive();
  }

  @Test
  void aSenderThatMissesTheChangeOfATableIsCaught() {
    UnaryOperator<ShardConnector> blind =
        sound ->
            replica ->
                new Flawed(sound.connect(replica)) {
                  @Override
                  public String definitions(TableName table) {
                    return "";
                  }
                };
    assertThatThrownBy(() -> LongStream.range(0, 20).forEach(seed -> refusals(seed, blind)))
        .hasMessageContaining("refused files are delivered");
  }

  @Test
  void aShardOfBa281d02GetsOnlyTheFilesAgainOfWhichItHasStoredNothing() {
    LongStream.range(FIRST, FIRST + Math.min(SEEDS, 10))
        .forEach(seed -> besideBa281d02(seed, false));
  }

  @Test
  void aLackOfMemoryAfterARefusalDoublesNoRows() {
    List<String> refused = new ArrayList<>();
    Heap.refuseWhen(
        () ->
            refused.isEmpty()
                && StackWalker.getInstance()
                    .walk(
                        frames ->
                            frames
                                .limit(60)
                                .map(StackWalker.StackFrame::getMethodName)
                                .filter("tellsOfStoredRows"::equals)
                                .anyMatch(refused::add)));
    try {
      besideBa281d02(Seeds.FIXED, false);
    } finally {
      Heap.refuseWhen(null);
    }
    assertThat(refused).hasSize(1);
  }

  @Test
  void trustingTheRefusalsOfBa281d02IsCaught() {
    assertThatThrownBy(() -> besideBa281d02(Seeds.FIXED, true))
        .hasMessageContaining("doubled rows");
  }

  /** A shard of that release does not say that other tables have stored the rows. */
  private static void besideBa281d02(long seed, boolean trusted) {
    UnaryOperator<ShardConnector> released =
        sound ->
            replica ->
                new Flawed(sound.connect(replica)) {
                  @Override
                  public boolean tellsOfStoredRows(TableName table) {
                    return trusted;
                  }

                  @Override
                  public void finish() {
                    try {
                      super.finish();
                    } catch (EngineException e) {
                      throw new EngineException(
                          e.code(), e.getMessage().replaceAll("; other tables.*", ""), e);
                    }
                  }
                };
    try (SimWorld world = new SimWorld(seed)) {
      new SpoolRun(world, released).playPartlyStored();
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("-Dcoppice.seed=" + seed + ": " + e.getMessage(), e);
    }
  }

  private void refusals(long seed, UnaryOperator<ShardConnector> flaw) {
    try (SimWorld world = new SimWorld(seed)) {
      refusedFiles += new SpoolRun(world, flaw).playRefusals();
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("-Dcoppice.seed=" + seed + ": " + e.getMessage(), e);
    }
  }

  @Test
  void sendingWithoutTheIdsOfFilesIsCaught() {
    assertThatThrownBy(
            () ->
                run(
                    LongStream.range(0, 20),
                    sound ->
                        replica ->
                            new Flawed(sound.connect(replica)) {
                              @Override
                              public List<Column> begin(Request request) {
                                Map<String, String> settings = new HashMap<>(request.settings());
                                settings.remove(BlockIds.SETTING);
                                return super.begin(
                                    new Request(
                                        request.query(),
                                        settings,
                                        request.user(),
                                        request.depth()));
                              }
                            }))
        .hasMessageContaining("doubled rows");
  }

  @Test
  void aTableThatDeduplicatesRefusesALargeBatchAndGetsEachRowOnce() {
    List<Request> large = new ArrayList<>();
    Seeds.until(Seeds.count(Sweep.size(1, 3)), () -> !large.isEmpty())
        .forEach(
            seed ->
                backlog(
                    seed,
                    request -> {
                      large.add(request);
                      return request;
                    }));
    assertThat(large).as("large batches").isNotEmpty();
  }

  @Test
  void takingALargeBatchWithoutIdsIsCaught() {
    UnaryOperator<Request> withoutIds =
        request -> {
          Map<String, String> settings = new HashMap<>(request.settings());
          settings.remove(BlockIds.SETTING);
          settings.put("insert_deduplicate", "0");
          return new Request(request.query(), settings, request.user(), request.depth());
        };
    assertThatThrownBy(() -> LongStream.range(0, 20).forEach(seed -> backlog(seed, withoutIds)))
        .hasMessageContaining("doubled rows");
  }

  /** Drains a backlog; the request of each large batch passes through a function. */
  private static void backlog(long seed, UnaryOperator<Request> ofLarge) {
    try (SimWorld world = new SimWorld(seed)) {
      UnaryOperator<ShardConnector> watched =
          sound ->
              replica ->
                  new Flawed(sound.connect(replica)) {
                    @Override
                    public List<Column> begin(Request request) {
                      boolean large =
                          BlockIds.NONE.equals(request.settings().get(BlockIds.SETTING));
                      return super.begin(large ? ofLarge.apply(request) : request);
                    }
                  };
      new SpoolRun(world, watched).playBacklog();
    } catch (AssertionError | RuntimeException e) {
      throw new AssertionError("-Dcoppice.seed=" + seed + ": " + e.getMessage(), e);
    }
  }

  /** A connection of which a test overrides one step. */
  private static class Flawed implements ShardConnection {
    private final ShardConnection sound;

    Flawed(ShardConnection sound) {
      this.sound = sound;
    }

    @Override
    public boolean coppice() {
      return sound.coppice();
    }

    @Override
    public String definitions(TableName table) {
      return sound.definitions(table);
    }

    @Override
    public Optional<ShardTable> describe(TableName table) {
      return sound.describe(table);
    }

    @Override
    public List<Column> begin(Request request) {
      return sound.begin(request);
    }

    @Override
    public void write(VectorSchemaRoot block) {
      sound.write(block);
    }

    @Override
    public void finish() {
      sound.finish();
    }

    @Override
    public void close() {
      sound.close();
    }
  }
}
