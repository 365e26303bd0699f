package io.coppice.simulation.model;

/** The model cannot follow a script any further. The run ends without a finding, and is counted. */
final class Abandoned extends RuntimeException {
  Abandoned(String reason) {
    super(reason, null, false, false);
  }
}
