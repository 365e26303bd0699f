package io.coppice.parts.sent;

import java.util.List;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** A batch that knows which of its values are defaults. In any other batch, all count as sent. */
public final class SentBatch extends VectorSchemaRoot {
  private final SentValues sent;

  public SentBatch(List<FieldVector> vectors, SentValues sent) {
    super(vectors.stream().map(FieldVector::getField).toList(), vectors, sent.rows());
    this.sent = sent;
  }

  /** Empty if all values of the batch count as sent. */
  public static Optional<SentValues> sentOf(VectorSchemaRoot batch) {
    return batch instanceof SentBatch own && own.sent.rows() == batch.getRowCount()
        ? Optional.of(own.sent)
        : Optional.empty();
  }

  /** The batch of vectors into which so many rows of another were copied, from one row on. */
  public static VectorSchemaRoot ofCopy(
      List<FieldVector> vectors, VectorSchemaRoot original, int from, int rows) {
    return sentOf(original)
        .<VectorSchemaRoot>map(sent -> new SentBatch(vectors, sent.range(from, from + rows)))
        .orElseGet(
            () ->
                new VectorSchemaRoot(
                    vectors.stream().map(FieldVector::getField).toList(), vectors, rows));
  }
}
