package io.coppice.bench;

import io.coppice.base.disk.LocalDisk;
import io.coppice.calcite.CoppiceSchema;
import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.apache.calcite.jdbc.CalciteConnection;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/** One row of a million by its key, through the two Calcite drivers. */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.SampleTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Warmup(iterations = 2, time = 5)
@Measurement(iterations = 2, time = 2)
@Fork(1)
public class CalcitePointQuery {
  private static final int ROWS = 1_000_000;
  private static final String SELECT = "SELECT name, amount FROM db.t WHERE id = ";

  @Param({"calcite-coppice", "calcite"})
  public String driver;

  private final SplittableRandom random = new SplittableRandom(1);
  private Path directory;
  private Engine engine;
  private Connection connection;
  private PreparedStatement byId;

  @Setup
  public void open() throws IOException, SQLException {
    directory = Files.createTempDirectory("calcite-point");
    engine = Engine.open(directory);
    String create =
        "CREATE TABLE t (id Int64, name String, amount Int64) ENGINE = MergeTree ORDER BY id";
    try (Appender appender = engine.createTable(create).appender()) {
      for (long id = 0; id < ROWS; id++) {
        appender.append(id, "name " + id, id * 7);
      }
    }
    connection = DriverManager.getConnection("jdbc:" + driver + ":lex=JAVA");
    connection
        .unwrap(CalciteConnection.class)
        .getRootSchema()
        .add("db", CoppiceSchema.of(engine, "default"));
    byId = connection.prepareStatement(SELECT + "?");
  }

  /** Parses and plans each query. */
  @Benchmark
  public long text() throws SQLException {
    int id = random.nextInt(ROWS);
    try (Statement statement = connection.createStatement()) {
      return amount(statement.executeQuery(SELECT + id), id);
    }
  }

  @Benchmark
  public long prepared() throws SQLException {
    int id = random.nextInt(ROWS);
    byId.setLong(1, id);
    return amount(byId.executeQuery(), id);
  }

  private static long amount(ResultSet rows, int id) throws SQLException {
    try (rows) {
      if (!rows.next() || rows.getLong(2) != id * 7L) {
        throw new IllegalStateException("the wrong answer for id " + id);
      }
      return rows.getLong(2);
    }
  }

  @TearDown
  public void close() throws IOException, SQLException {
    connection.close();
    engine.close();
    new LocalDisk(directory.getParent()).deleteRecursively(directory.getFileName().toString());
  }
}
