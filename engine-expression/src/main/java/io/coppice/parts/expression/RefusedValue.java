package io.coppice.parts.expression;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.function.IntUnaryOperator;

/**
 * A value of an input that its column does not hold. It carries the position up through nested
 * columns, until the reader of the input reports it with {@link #in}.
 */
@Internal
public final class RefusedValue extends RuntimeException {
  private static final long serialVersionUID = 1;

  private final ErrorCode code;
  private final int index;

  /**
   * @param index of the value in its vector
   */
  public RefusedValue(ErrorCode code, int index, String reason) {
    super(reason, null, false, false);
    this.code = code;
    this.index = index;
  }

  /** For NULL where the type has none. */
  public static RefusedValue ofNull(int index) {
    return new RefusedValue(
        ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
        index,
        "the value is NULL and its type is not Nullable");
  }

  /** The same for the list that holds the value, given the offset at which each list starts. */
  public RefusedValue inList(IntUnaryOperator offsets) {
    int row = 0;
    while (offsets.applyAsInt(row + 1) <= index) {
      row++;
    }
    return new RefusedValue(code, row, getMessage());
  }

  /** The error for the user, given how many rows of the input came before the batch. */
  public EngineException in(String column, long rowsBefore) {
    return EngineException.of(
        code, "column %s, row %d: %s", column, rowsBefore + index + 1, getMessage());
  }

  /** The error for a value that is no row of an input, without the advice for inserts. */
  public EngineException withoutPlace() {
    return new EngineException(code, getMessage().replaceFirst("; convert it first.*", ""));
  }
}
