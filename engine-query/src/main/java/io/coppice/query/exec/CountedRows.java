package io.coppice.query.exec;

import java.io.IOException;
import java.util.Optional;

/** Rows that a statement reads from what is no table, counted. */
public final class CountedRows extends ForwardedRows {
  private final ReadProgress counter;
  private boolean begun;

  /** Rows, which are taken over. */
  public CountedRows(Rows from, ReadProgress counter) {
    super(from);
    this.counter = counter;
  }

  /** The source, if it generates numbers without an end. */
  public Optional<NumbersRows> numbers() {
    return from instanceof NumbersRows numbers && numbers.left() < 0
        ? Optional.of(numbers)
        : Optional.empty();
  }

  @Override
  public boolean next() throws IOException {
    if (!begun && from instanceof NumbersRows numbers) {
      counter.expect(numbers.left());
    }
    begun = true;
    boolean more = !counter.exhausted() && from.next();
    if (more) {
      counter.add(batchRows(), batchBytes());
    }
    return more;
  }
}
