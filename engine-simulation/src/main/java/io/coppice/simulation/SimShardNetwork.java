package io.coppice.simulation;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.distributed.link.ShardConnector;
import io.coppice.distributed.link.ShardTable;
import io.coppice.engine.Engine;
import io.coppice.language.statement.TableName;
import io.coppice.parts.nativeformat.NativeReader;
import io.coppice.parts.nativeformat.NativeWriter;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Carries the inserts of Distributed tables between simulated machines. The host of a replica is
 * the name of its machine.
 */
public final class SimShardNetwork {
  /** How long a sender waits for a reply. */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private final SimWorld world;
  private final RandomGenerator random;
  private final Deque<Fault> planned = new ArrayDeque<>();
  private final Map<Fault, Long> counts = new EnumMap<>(Fault.class);
  private double faultRate;

  /** What goes wrong with an insert. */
  public enum Fault {
    /** The connection breaks before the shard has all rows. */
    LOSE_REQUEST,
    /** The shard commits, and the connection breaks. */
    LOSE_REPLY,
    /** The sender gives up, and the shard commits some seconds later. */
    ARRIVE_LATE,
    /** The shard refuses with TOO_MANY_PARTS. */
    TOO_MANY_PARTS,
    /** The shard refuses with MEMORY_LIMIT_EXCEEDED. */
    OUT_OF_MEMORY
  }

  SimShardNetwork(SimWorld world, RandomGenerator random) {
    this.world = world;
    this.random = random;
  }

  /** Gives the next inserts these faults, one each. */
  public void failNext(Fault... faults) {
    planned.addAll(List.of(faults));
  }

  /** Sets the share of inserts that get a random fault. */
  public void setFaultRate(double rate) {
    faultRate = rate;
  }

  /** How many inserts have had a fault. */
  public long count(Fault fault) {
    return counts.getOrDefault(fault, 0L);
  }

  private Optional<Fault> nextFault() {
    Optional<Fault> fault = Optional.ofNullable(planned.poll());
    if (fault.isEmpty() && random.nextDouble() < faultRate) {
      fault = Optional.of(Fault.values()[random.nextInt(Fault.values().length)]);
    }
    fault.ifPresent(drawn -> counts.merge(drawn, 1L, Long::sum));
    return fault;
  }

  /** The end of the network in a process, which sends nothing once it has lost power. */
  ShardConnector connector(String name, BooleanSupplier powered) {
    return replica -> new Connection(name, powered, replica);
  }

  private static EngineException broken(String why) {
    return new EngineException(ErrorCode.NETWORK_ERROR, why);
  }

  /** Collects the blocks as bytes, and runs the insert on the shard when it is finished. */
  private final class Connection implements ShardConnection {
    private final String from;
    private final BooleanSupplier powered;
    private final Cluster.Replica to;
    private final ByteArrayOutputStream blocks = new ByteArrayOutputStream();
    private Request request;

    Connection(String from, BooleanSupplier powered, Cluster.Replica to) {
      this.from = from;
      this.powered = powered;
      this.to = to;
    }

    private void travel() {
      world.faults().travel();
      if (!powered.getAsBoolean()) {
        throw broken(from + " has no power");
      }
    }

    private <T> T onShard(SimReplica.Work<T> work) {
      return world.running().stream()
          .filter(machine -> machine.name().equals(to.host()))
          .findFirst()
          .orElseThrow(() -> broken("connection refused"))
          .call(TIMEOUT, work);
    }

    @Override
    public boolean coppice() {
      return true;
    }

    @Override
    public String definitions(TableName table) {
      return ask(local -> local.definitions(table));
    }

    @Override
    public Optional<ShardTable> describe(TableName table) {
      return ask(local -> local.describe(table));
    }

    private <T> T ask(Function<ShardConnection, T> question) {
      travel();
      return onShard(
          engine -> {
            try (ShardConnection local = engine.distribution().connect(to)) {
              return question.apply(local);
            }
          });
    }

    @Override
    public List<Column> begin(Request given) {
      request = given;
      travel();
      return onShard(
          engine -> {
            try (ShardConnection local = engine.distribution().connect(to)) {
              return local.begin(request);
            }
          });
    }

    @Override
    public void write(VectorSchemaRoot block) {
      try (BufferAllocator allocator = new RootAllocator();
          NativeWriter writer = new NativeWriter(Channels.newChannel(blocks), allocator)) {
        writer.write(block);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public void finish() {
      travel();
      Optional<Fault> fault = nextFault();
      world.trace(() -> from + " sends to " + to.host() + " " + request.settings() + " " + fault);
      if (fault.isPresent()) {
        throw fail(fault.get());
      }
      onShard(this::insert);
      travel();
    }

    private EngineException fail(Fault fault) {
      return switch (fault) {
        case LOSE_REQUEST -> broken("the request was lost");
        case LOSE_REPLY -> {
          onShard(this::insert);
          yield broken("the reply was lost");
        }
        case ARRIVE_LATE -> {
          Duration delay = Duration.ofMillis(random.nextLong(1L << random.nextInt(1, 14)));
          SimWorld.Task<Boolean> unused =
              world.begin(
                  () -> {
                    world.run(delay);
                    return onShard(this::insert);
                  });
          yield new EngineException(ErrorCode.SOCKET_TIMEOUT, "no reply");
        }
        case TOO_MANY_PARTS -> new EngineException(ErrorCode.TOO_MANY_PARTS, "too many parts");
        case OUT_OF_MEMORY -> new EngineException(ErrorCode.MEMORY_LIMIT_EXCEEDED, "no memory");
      };
    }

    private boolean insert(Engine engine) throws IOException {
      try (ShardConnection local = engine.distribution().connect(to);
          NativeReader reader =
              new NativeReader(
                  Channels.newChannel(new ByteArrayInputStream(blocks.toByteArray())),
                  "the blocks of " + from,
                  engine.allocator())) {
        local.begin(request);
        for (Optional<VectorSchemaRoot> next = reader.next();
            next.isPresent();
            next = reader.next()) {
          try (VectorSchemaRoot block = next.get()) {
            local.write(block);
          }
        }
        local.finish();
        return true;
      }
    }

    @Override
    public void close() {}
  }
}
