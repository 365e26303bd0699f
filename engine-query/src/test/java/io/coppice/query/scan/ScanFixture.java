package io.coppice.query.scan;

import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.Split;
import io.coppice.engine.scan.TableScan;
import io.coppice.parts.scan.BatchStream;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.StringJoiner;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** An engine with a session, and rows as text so that scans can be compared with SELECTs. */
final class ScanFixture implements AutoCloseable {
  final Engine engine;
  final BufferAllocator allocator = new RootAllocator();

  ScanFixture(Path directory, int backgroundThreads) {
    this(EngineConfig.at(directory).withBackgroundThreads(backgroundThreads));
  }

  ScanFixture(EngineConfig config) {
    engine = Engine.open(config.withDurability(Durability.FAST));
  }

  /** Runs statements, and gives the rows of the last one. */
  List<String> run(String... statements) throws IOException {
    List<String> rows = new ArrayList<>();
    Session session = new Session(engine);
    for (String sql : statements) {
      rows.clear();
      try (QueryResult result = session.execute(sql)) {
        while (result.next()) {
          print(result.batch(), rows);
        }
      }
    }
    return rows;
  }

  static void print(VectorSchemaRoot batch, List<String> to) {
    for (int row = 0; row < batch.getRowCount(); row++) {
      StringJoiner text = new StringJoiner("|");
      for (FieldVector vector : batch.getFieldVectors()) {
        Object value = vector.getObject(row);
        text.add(
            value instanceof byte[] bytes
                ? HexFormat.of().formatHex(bytes)
                : String.valueOf(value));
      }
      to.add(text.toString());
    }
  }

  static List<String> rows(BatchStream stream) throws IOException {
    List<String> rows = new ArrayList<>();
    try (stream) {
      while (stream.next()) {
        print(stream.batch(), rows);
      }
    }
    return rows;
  }

  List<String> rows(TableScan scan) throws IOException {
    try (ScanPlan plan = scan.plan()) {
      return rows(plan.open(allocator));
    }
  }

  /** The rows of all splits, each read from its bytes. */
  List<String> rowsOfCopies(ScanPlan plan) throws IOException {
    List<String> rows = new ArrayList<>();
    for (Split split : plan.splits()) {
      rows.addAll(rows(Split.fromBytes(split.toBytes()).open(allocator)));
    }
    return rows;
  }

  static List<String> sorted(List<String> rows) {
    return rows.stream().sorted().toList();
  }

  @Override
  public void close() {
    try (allocator) {
      engine.close();
    }
  }
}
