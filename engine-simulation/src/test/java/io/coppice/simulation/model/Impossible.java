package io.coppice.simulation.model;

/** A statement cannot have succeeded in some state, so the tables were not in that state. */
final class Impossible extends RuntimeException {
  private Impossible(String reason) {
    super(reason, null, false, false);
  }

  static void unless(boolean possible, String reason) {
    if (!possible) {
      throw new Impossible(reason);
    }
  }
}
