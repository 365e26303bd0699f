package io.coppice.parts.row;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

/** What a program's own code has thrown inside a statement. Stateless. */
@Internal
public final class ProgramFailures {
  private ProgramFailures() {}

  /**
   * The error of the statement. It has one code, because others could make the engine take its own
   * data for damaged.
   *
   * @param what has failed, for the message
   */
  public static EngineException of(String what, Throwable failure) {
    if (failure instanceof OutOfMemoryError full) {
      throw full;
    }
    if (failure instanceof InterruptedException) {
      Thread.currentThread().interrupt();
      return new EngineException(ErrorCode.QUERY_WAS_CANCELLED, what + " was interrupted", failure);
    }
    String why = failure instanceof EngineException ? failure.getMessage() : failure.toString();
    return new EngineException(ErrorCode.UDF_EXECUTION_FAILED, what + " failed: " + why, failure);
  }
}
