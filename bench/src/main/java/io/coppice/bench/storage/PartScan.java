package io.coppice.bench.storage;

import io.coppice.query.QueryResult;
import java.io.IOException;
import org.openjdk.jmh.annotations.Benchmark;

/** Reads all rows and columns into Arrow batches, without the cache of columns. */
public class PartScan extends TableBenchmark {
  @Override
  void prepare() throws IOException {
    renew(session);
    fill();
  }

  @Benchmark
  public void scan() throws IOException {
    long read = 0;
    try (QueryResult result = session.execute("SELECT * FROM t")) {
      while (result.next()) {
        read += result.batch().getRowCount();
      }
    }
    expect(rowCount, read, "rows");
  }
}
