package io.coppice.query.values;

import java.util.Optional;

enum Difference {
  A;

  static Optional<Difference> of(Check check, Answer ours, Answer theirs) {
    return Optional.empty();
  }
}
