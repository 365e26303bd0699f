package io.coppice.query.exec;

import io.coppice.base.error.Closing;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The rows of a recursive query. Each step reads the rows of the step before, which are held in
 * memory, until a step gives none. A step begins only when its rows are asked for.
 */
public final class RecursiveRows extends BlockRows {
  private final Steps steps;
  private final Rows all;
  private final BufferAllocator allocator;
  private List<Block> before = new ArrayList<>();
  private List<Block> given = new ArrayList<>();
  private Rows current;
  private long depth;

  /** Opens the steps. Their rows have the types of the result. */
  public interface Steps {
    /**
     * Opens a step.
     *
     * @param depth 0 for the rows that need no others
     * @param before opens the rows of the step before, any number of times
     */
    Rows open(long depth, Supplier<Rows> before) throws IOException;
  }

  /**
   * @param distinct whether a row is dropped if an equal one has been given. All of them are then
   *     held in memory
   */
  public RecursiveRows(
      List<OutputColumn> columns, Steps steps, boolean distinct, BufferAllocator allocator) {
    super(columns, allocator);
    this.steps = steps;
    this.allocator = allocator;
    Rows each = BlockRows.of(columns, this::nextOfSteps, allocator);
    // It reads no batch ahead, so a step has all its rows before the next begins.
    this.all =
        distinct
            ? new LimitByRows(each, IntStream.range(0, columns.size()).toArray(), 1, 0, allocator)
            : each;
  }

  @Override
  Block nextBlock() throws IOException {
    if (!all.next()) {
      return null;
    }
    given.add(Block.copyOf(all, allocator));
    return given.get(given.size() - 1).hold();
  }

  private Block nextOfSteps() throws IOException {
    while (current != null || depth == 0 || !before.isEmpty()) {
      if (current == null) {
        current = steps.open(depth++, this::openBefore);
      }
      if (!current.next()) {
        endStep();
      } else if (current.batchRows() > 0) {
        return Block.copyOf(current, allocator);
      }
    }
    return null;
  }

  private Rows openBefore() {
    Iterator<Block> blocks = before.iterator();
    return BlockRows.of(columns(), () -> blocks.hasNext() ? blocks.next().hold() : null, allocator);
  }

  private void endStep() throws IOException {
    Rows ended = current;
    current = null;
    List<AutoCloseable> owned = new ArrayList<>(Stream.ofNullable(ended).toList());
    owned.addAll(before);
    before = given;
    given = new ArrayList<>();
    Closing.all(owned);
  }

  @Override
  public void close() throws IOException {
    Closing.all(this::release, all, this::endStep, this::endStep);
  }
}
