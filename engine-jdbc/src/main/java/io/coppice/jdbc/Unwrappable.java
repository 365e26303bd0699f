package io.coppice.jdbc;

import java.sql.SQLException;
import java.sql.Wrapper;

/** A JDBC object that unwraps to itself, and perhaps to objects of the engine. */
abstract class Unwrappable implements Wrapper {
  @Override
  public <T> T unwrap(Class<T> type) throws SQLException {
    if (!type.isInstance(this)) {
      throw Errors.usage(
          getClass().getSimpleName()
              + " cannot be unwrapped as "
              + type.getName()
              + "; check with isWrapperFor first");
    }
    return type.cast(this);
  }

  @Override
  public boolean isWrapperFor(Class<?> type) {
    return type.isInstance(this);
  }
}
