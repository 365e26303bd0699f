package io.coppice.bench.storage;

import java.io.IOException;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.TearDown;

/** Sorts, compresses and commits the rows: a part for each block and partition. */
public class PartWrite extends TableBenchmark {
  @Setup(Level.Invocation)
  public void empty() throws IOException {
    renew(session);
  }

  @Benchmark
  public void write() throws IOException {
    fill();
  }

  @TearDown(Level.Invocation)
  public void check() throws IOException {
    expect(rowCount, count("t"), "rows");
  }
}
