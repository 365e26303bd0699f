package io.coppice.simulation.model;

/** A difference between the engine and the model. A script shrinks only within one kind. */
final class Finding extends AssertionError {
  enum Kind {
    /** A machine without pending work shows rows that the model does not allow. */
    WRONG_ROWS,
    /** A machine with pending work shows rows that the table has never had together. */
    WRONG_ROWS_MEANWHILE,
    /** An index, a projection, FINAL or another reader disagrees with a full read. */
    ROUTES_DIFFER,
    /** A statement has succeeded that cannot have had its effect. */
    IMPOSSIBLE_SUCCESS,
    /** A refusal that is not on the list has lasted when all work had finished. */
    LASTING_REFUSAL,
    FAILED_READ,
    /** An assertion of the engine or of the simulation has failed, or work does not finish. */
    BROKEN_INVARIANT
  }

  final Kind kind;

  Finding(Kind kind, String message) {
    this(kind, message, null);
  }

  Finding(Kind kind, String message, Throwable cause) {
    super(kind + ": " + message, cause);
    this.kind = kind;
  }
}
