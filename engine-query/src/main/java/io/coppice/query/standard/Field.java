package io.coppice.query.standard;

/**
 * A column of a table or of a result.
 *
 * @param hidden whether {@code *} leaves it out
 */
record Field(String name, Value value, boolean hidden) {
  Field(String name, Value value) {
    this(name, value, false);
  }

  Field with(Value other) {
    return new Field(name, other, hidden);
  }
}
