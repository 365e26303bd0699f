package io.coppice.simulation.model;

import java.util.List;
import java.util.stream.Stream;

/**
 * The table engines, by what a merge makes of rows with equal keys. The model does not know the
 * order of such rows, so either of two may count as the earlier one.
 */
enum Fold {
  NONE("MergeTree", ""),
  REPLACING("ReplacingMergeTree", "v"),
  SUMMING("SummingMergeTree", "s"),
  COLLAPSING("CollapsingMergeTree", "s");

  final String engine;
  final String argument;

  Fold(String engine, String argument) {
    this.engine = engine;
    this.argument = argument;
  }

  static Fold ofEngine(String name) {
    String plain = name.replace("Replicated", "");
    return Stream.of(values()).filter(fold -> fold.engine.equals(plain)).findFirst().orElseThrow();
  }

  /** The rows of which one may remain of two; none if both must stay. */
  List<Row> combine(Row one, Row other) {
    return switch (this) {
      case NONE -> List.of();
      case REPLACING ->
          one.serial() == other.serial()
              ? List.of(one, other)
              : List.of(one.serial() > other.serial() ? one : other);
      case SUMMING -> summed(one, other);
      case COLLAPSING -> one.summand() == other.summand() ? List.of(one, other) : List.of(Row.GONE);
    };
  }

  private static List<Row> summed(Row one, Row other) {
    long sum = one.summand() + other.summand();
    return List.of(one.with("s", sum), other.with("s", sum));
  }

  /** Whether rows can cancel each other. */
  boolean cancels() {
    return this == SUMMING || this == COLLAPSING;
  }

  /** Whether a merge removes a row that has no partner. */
  boolean removes(Row row) {
    return this == SUMMING && row.summand() == 0;
  }

  /** Whether a merge can leave these rows of one key. Signs collapse only if they take turns. */
  boolean isMerged(List<Row> rows) {
    return this == NONE || this == COLLAPSING || rows.size() < 2;
  }

  /** Whether FINAL shows a row that a merge has left. */
  boolean isFinal(Row row) {
    return !removes(row) && (this != COLLAPSING || row.summand() > 0);
  }
}
