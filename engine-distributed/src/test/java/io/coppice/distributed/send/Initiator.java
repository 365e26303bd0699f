package io.coppice.distributed.send;

import io.coppice.base.disk.Disk;
import io.coppice.base.time.SimTime;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.insert.DistributedInsert;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.distributed.insert.InsertTarget;
import io.coppice.distributed.link.ShardConnector;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableSettings.Profile;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** One life of a server with the Distributed table {@code d (k Int64)}, sharded by k. */
final class Initiator implements AutoCloseable {
  private static final TableDefinition TABLE =
      TableDefinition.parse(
          "CREATE TABLE d (k Int64) ENGINE = MergeTree ORDER BY k", Profile.MODERN);
  private static long uuids;

  final SimTime time = new SimTime(1_700_000_000_000L);
  final StepScheduler scheduler = new StepScheduler(time);
  final Map<SpoolServices.Event, Long> events = new EnumMap<>(SpoolServices.Event.class);
  final Spool spool;

  private final BufferAllocator allocator = new RootAllocator();
  private final Cluster cluster;

  /** Whether the rows come as from a query without a fixed order. */
  boolean unordered;

  Initiator(Disk disk, Cluster cluster, ShardConnector connector, String settings)
      throws IOException {
    this.cluster = cluster;
    SpoolSettings parsed = SpoolSettings.of(settings(settings), true);
    spool =
        Spool.open(
            disk,
            () -> cluster,
            () -> parsed,
            new SpoolServices(
                connector,
                scheduler,
                time,
                allocator,
                Initiator::uuid,
                (event, count) -> events.merge(event, count, Long::sum)),
            true);
    spool.start();
  }

  private static synchronized UUID uuid() {
    return new UUID(0, uuids += 1000);
  }

  private static Map<String, Literal> settings(String text) {
    return text.isEmpty()
        ? Map.of()
        : Parser.createTable("CREATE TABLE x (k Int8) ENGINE = X SETTINGS " + text).settings();
  }

  void insert(long... keys) throws IOException {
    insert("", keys);
  }

  /** Inserts each array as one block of the input. */
  void insert(String settings, long[]... blocks) throws IOException {
    InsertTarget target =
        new InsertTarget(
            TableName.of("default", "d"),
            TABLE,
            cluster,
            TableName.of("default", "t"),
            Optional.of(Expression.Identifier.of("k")),
            false);
    try (DistributedInsert insert =
        new DistributedInsert(
            spool,
            target,
            InsertOptions.of(settings(settings)),
            Surroundings.system(),
            allocator)) {
      if (unordered) {
        insert.inAnyOrder(Set.of());
      }
      for (long[] keys : blocks) {
        BigIntVector vector =
            (BigIntVector) ArrowMapping.field("k", PlainType.INT64).createVector(allocator);
        try (VectorSchemaRoot batch = new VectorSchemaRoot(List.of(vector))) {
          for (int row = 0; row < keys.length; row++) {
            vector.setSafe(row, keys[row]);
          }
          batch.setRowCount(keys.length);
          insert.add(batch, true);
        }
      }
      insert.finish();
    }
  }

  /** Lets the background work without letting time pass. */
  void runDue() {
    scheduler.run(Duration.ZERO);
  }

  void flush() throws IOException {
    spool.flush(Map.of());
  }

  QueueStatus queue() {
    return spool.status().get(0);
  }

  /** Fails if memory was leaked. */
  @Override
  public void close() {
    spool.close();
    allocator.close();
  }
}
