package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.EngineStatistics;
import io.coppice.engine.Event;
import io.coppice.engine.access.Permissions;
import io.coppice.query.access.UserErrors;
import io.coppice.query.exec.ReadProgress;
import java.io.InterruptedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;

/** Gives the I/O errors of a statement ClickHouse's codes. Stateless. */
final class Failures {
  private Failures() {}

  /** Wraps an exception, unless it is an {@link EngineException} already. */
  static EngineException wrapped(Exception e) {
    if (e instanceof EngineException engine) {
      return engine;
    }
    ErrorCode code =
        e instanceof InterruptedIOException
            ? ErrorCode.QUERY_WAS_CANCELLED
            : e instanceof NoSuchFileException
                ? ErrorCode.FILE_DOESNT_EXIST
                : e instanceof AccessDeniedException
                    ? ErrorCode.CANNOT_OPEN_FILE
                    : ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR;
    return new EngineException(code, message(e), e);
  }

  private static String message(Exception e) {
    if (e instanceof InterruptedIOException) {
      return "the thread that waits for the query was interrupted";
    }
    return IoFailures.describe(e);
  }

  /** Counts a failed statement, and returns its error as the user may see it. */
  static EngineException counted(
      EngineStatistics statistics, Exception e, Permissions reader, ReadProgress read) {
    EngineException shown =
        UserErrors.of(UserErrors.withoutHidden(wrapped(e), reader, read), reader);
    statistics.count(Event.FAILED_QUERY, 1);
    statistics.failed(shown);
    return shown;
  }
}
