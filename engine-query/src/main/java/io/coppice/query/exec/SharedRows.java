package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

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
        try (Block batch = Block.copyOf(input, resources.allocator())) {
          heldBytes += batch.heapBytes();
          // The readers need memory of their own.
          if (spilled == null && resources.threshold().exceeded(4 * heldBytes)) {
            files = resources.files().get();
            spilled = files.create();
          }
          if (spilled != null) {
            spilled.write(batch);
          } else {
            blocks.add(batch.hold());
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

  private final class Reader extends BlockRows {
    private final List<Integer> places;
    private int number;
    private boolean closed;

    Reader(List<OutputColumn> wanted) {
      super(wanted, resources.allocator());
      this.places = wanted.stream().map(columns::indexOf).toList();
    }

    @Override
    Block nextBlock() throws IOException {
      if (from != null) {
        fill();
      }
      if (number < blocks.size()) {
        return blocks.get(number++).only(places);
      }
      if (spilled == null || number - blocks.size() == spilled.batchCount()) {
        return null;
      }
      try (Block read = spilled.readBlock(number++ - blocks.size())) {
        return read.only(places).countedBy(resources.allocator());
      }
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
