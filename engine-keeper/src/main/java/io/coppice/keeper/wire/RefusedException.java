package io.coppice.keeper.wire;

/** Ends a request with an error status. It has no stack trace, because refusals are routine. */
public final class RefusedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final Status status;

  RefusedException(Status status) {
    super(status.name(), null, false, false);
    this.status = status;
  }

  public Status status() {
    return status;
  }
}
