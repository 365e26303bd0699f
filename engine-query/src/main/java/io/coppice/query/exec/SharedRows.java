package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Rows that are computed once for several readers. The first reader takes them all. They stay in
 * memory, or in a temporary file if they are too many, until the last reader is closed. Confined to
 * one thread.
 */
public final class SharedRows implements AutoCloseable {
  private final List<OutputColumn> columns;
  private final GroupResources resources;
  private final List<Block> blocks = new ArrayList<>();

  /** Null once it is read. */
  private Rows from;

  private SpillFiles files;
  private SpillFile spilled;
  private int readersLeft;

  /**
   * @param from taken over
   * @param readers how often {@link #open} is called at most
   */
  public SharedRows(Rows from, int readers, GroupResources resources) {
    this.from = from;
    this.columns = from.columns();
    this.readersLeft = readers;
    this.resources = resources;
  }

  /** All rows with some of the columns, whose names are unique. The caller closes them. */
  public Rows open(List<OutputColumn> wanted) {
    return new Reader(wanted);
  }

  /** Computes the rows now, before any reader asks for them. */
  public void fill() throws IOException {
    long heldBytes = 0;
    try (Rows input = from) {
      from = null;
      while (input.next()) {
        Block batch = new Block(input.batch().getFieldVectors(), input.batch().getRowCount());
        heldBytes += batch.sizeBytes();
        // The readers need memory of their own.
        if (spilled == null && resources.threshold().exceeded(4 * heldBytes, 0)) {
          files = resources.files().get();
          spilled = files.create();
        }
        if (spilled != null) {
          spilled.write(batch.vectors(), batch.rows());
        } else {
          try (RowBuffer copy = new RowBuffer(columns, resources.allocator())) {
            copy.append(batch, 0, batch.rows());
            blocks.add(copy.take());
          }
        }
      }
    }
    if (spilled != null) {
      spilled.finish();
    }
  }

  /** Frees the rows, whether or not all readers have come. Closing twice is harmless. */
  @Override
  public void close() throws IOException {
    List<AutoCloseable> owned = new ArrayList<>(blocks);
    Stream.<AutoCloseable>of(from, files).filter(Objects::nonNull).forEach(owned::add);
    blocks.clear();
    from = null;
    files = null;
    Closing.all(owned);
  }

  private final class Reader implements Rows {
    private final List<OutputColumn> wanted;
    private final Schema schema;
    private int number;
    private SpillFile.Batch loaded;
    private VectorSchemaRoot batch;
    private boolean closed;

    Reader(List<OutputColumn> wanted) {
      this.wanted = wanted;
      this.schema = Batches.schema(wanted);
    }

    @Override
    public List<OutputColumn> columns() {
      return wanted;
    }

    @Override
    public boolean next() throws IOException {
      if (from != null) {
        fill();
      }
      release();
      Block block;
      if (number < blocks.size()) {
        block = blocks.get(number);
      } else if (spilled != null && number - blocks.size() < spilled.batchCount()) {
        loaded = spilled.read(number - blocks.size());
        block = new Block(loaded.vectors(), loaded.rows());
      } else {
        return false;
      }
      number++;
      batch =
          Batches.of(
              schema,
              wanted.stream().map(one -> block.vectors().get(columns.indexOf(one))).toList(),
              block.rows());
      return true;
    }

    private void release() {
      if (loaded != null) {
        loaded.close();
        loaded = null;
      }
    }

    @Override
    public VectorSchemaRoot batch() {
      return batch;
    }

    @Override
    public void close() throws IOException {
      release();
      if (!closed) {
        closed = true;
        if (--readersLeft == 0) {
          SharedRows.this.close();
        }
      }
    }
  }
}
