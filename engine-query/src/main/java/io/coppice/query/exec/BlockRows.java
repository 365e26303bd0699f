package io.coppice.query.exec;

import io.coppice.expression.vector.ColumnBatch;
import io.coppice.expression.vector.DictionaryResults;
import java.io.IOException;
import java.util.List;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/** An operator that gives whole blocks. Each is closed when the next one is asked for. */
abstract class BlockRows extends ColumnRows {
  final Schema schema;
  private final List<OutputColumn> columns;
  private final DictionaryResults results = new DictionaryResults();
  private Block given;

  BlockRows(List<OutputColumn> columns, BufferAllocator allocator) {
    super(allocator);
    this.columns = List.copyOf(columns);
    this.schema = Batches.schema(columns);
  }

  /** The blocks of a source, which is taken over. */
  static Rows of(List<OutputColumn> columns, Block.Source source, BufferAllocator allocator) {
    return new BlockRows(columns, allocator) {
      @Override
      Block nextBlock() throws IOException {
        return source.next();
      }

      @Override
      public void close() throws IOException {
        release();
        source.close();
      }
    };
  }

  /** The next rows, which are taken over; null at the end. */
  abstract Block nextBlock() throws IOException;

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  protected final ColumnBatch nextBatch() throws IOException {
    release();
    given = nextBlock();
    return given == null
        ? null
        : new ColumnBatch(schema, given.open(0, given.rows(), memory), given.rows(), results);
  }

  /** Frees the present batch. */
  final void release() {
    memory.release();
    if (given != null) {
      given.close();
      given = null;
    }
  }
}
