package io.coppice.coordination;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;

/** The coordinator did not answer. The session is over; a new one may do better. */
public final class SessionLostException extends EngineException {
  private static final long serialVersionUID = 1L;

  public SessionLostException(String message) {
    super(ErrorCode.KEEPER_EXCEPTION, message);
  }

  public SessionLostException(String message, Throwable cause) {
    super(ErrorCode.KEEPER_EXCEPTION, message, cause);
  }
}
