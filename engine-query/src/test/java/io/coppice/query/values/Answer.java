package io.coppice.query.values;

import java.util.List;

/**
 * What an engine says to some statements.
 *
 * @param lines the TSV output of the last one
 * @param code of the first error; 0 if there is none
 */
record Answer(List<String> lines, int code, String message) {
  boolean refused() {
    return code != 0;
  }

  boolean sameAs(Answer other) {
    return refused() == other.refused() && lines.equals(other.lines);
  }

  @Override
  public String toString() {
    return refused() ? "error " + code + " " + message : lines.toString();
  }
}
