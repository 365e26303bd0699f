package io.coppice.spark;

import io.coppice.backup.store.S3Credentials;
import io.coppice.backup.store.S3Endpoint;
import io.coppice.engine.scan.Split;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReader;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.vectorized.ColumnVector;
import org.apache.spark.sql.vectorized.ColumnarBatch;

/** Reads a split in a task, as columnar batches. Confined to the task's thread. */
final class SplitReader implements PartitionReader<ColumnarBatch> {
  private final BufferAllocator allocator = new RootAllocator();
  private final List<Function<FieldVector, ColumnVector>> views;
  private final BatchStream batches;
  private ColumnarBatch batch;
  private boolean closed;

  /** A split on its way to an executor. */
  static final class Partition implements InputPartition {
    private static final long serialVersionUID = 1;

    private final Split split;

    @SuppressWarnings("unused") // an RDD may outlive its scan, and needs the lease too
    private final transient HeldPlan lease;

    Partition(Split split, HeldPlan lease) {
      this.split = split;
      this.lease = lease;
    }
  }

  /** A bucket on its way to an executor. */
  record Keys(
      String url, String accessKey, String secretKey, String sessionToken, boolean ofEnvironment)
      implements Serializable {
    static Keys of(S3Endpoint bucket) {
      return new Keys(
          bucket.url(),
          bucket.accessKey(),
          bucket.secretKey(),
          bucket.sessionToken(),
          bucket.credentials().isPresent());
    }

    S3Endpoint endpoint() {
      return ofEnvironment
          ? S3Endpoint.of(url, new S3Credentials.Environment())
          : new S3Endpoint(url, accessKey, secretKey, "").withSessionToken(sessionToken);
    }

    /** Without the keys. */
    @Override
    public String toString() {
      return url;
    }
  }

  /** Opens the splits on the executors. */
  record Factory(List<Keys> buckets) implements PartitionReaderFactory {
    @Override
    public boolean supportColumnarReads(InputPartition partition) {
      return true;
    }

    @Override
    public PartitionReader<ColumnarBatch> createColumnarReader(InputPartition partition) {
      try {
        return new SplitReader(
            ((Partition) partition)
                .split.withBuckets(
                    buckets.stream().map(Keys::endpoint).toArray(S3Endpoint[]::new)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public PartitionReader<InternalRow> createReader(InputPartition partition) {
      throw new UnsupportedOperationException(
          "Coppice's scans return only columnar batches, not single rows");
    }
  }

  private SplitReader(Split split) throws IOException {
    views =
        split.schema().getFields().stream()
            .map(field -> ColumnViews.of(ArrowMapping.typeOf(field)))
            .toList();
    batches = split.open(allocator);
  }

  @Override
  public boolean next() throws IOException {
    while (batches.next()) {
      VectorSchemaRoot root = batches.batch();
      if (root.getRowCount() > 0) {
        ColumnVector[] columns = new ColumnVector[views.size()];
        Arrays.setAll(columns, i -> views.get(i).apply(root.getVector(i)));
        batch = new ColumnarBatch(columns, root.getRowCount());
        return true;
      }
    }
    return false;
  }

  @Override
  public ColumnarBatch get() {
    return batch;
  }

  @Override
  public void close() throws IOException {
    if (!closed) {
      closed = true;
      try (allocator) {
        batches.close();
      }
    }
  }
}
