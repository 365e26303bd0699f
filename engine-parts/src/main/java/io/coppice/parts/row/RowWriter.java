package io.coppice.parts.row;

/**
 * Takes the values of one row in the order of its columns. A value that its column cannot hold is
 * an {@code EngineException}.
 */
public interface RowWriter {
  /** Adds a value of any type, or null for NULL. */
  RowWriter add(Object value);

  /** Adds an integer without boxing it. */
  RowWriter add(long value);

  /** Adds a float without boxing it. */
  RowWriter add(double value);

  /** Adds a character as a string, which Java would otherwise widen to a number. */
  default RowWriter add(char value) {
    return add(String.valueOf(value));
  }
}
