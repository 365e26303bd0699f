package io.coppice.bench.size;

import io.coppice.base.check.Check;
import java.io.IOException;

/** An engine that answers statements with text. */
public interface Sql {
  String text(String statement) throws IOException;

  /** Fails unless a statement gives this answer. */
  default void expect(String statement, Object answer) throws IOException {
    String found = text(statement).strip();
    Check.invariant(
        found.equals(answer.toString()), "%s gives %s, expected %s", statement, found, answer);
  }
}
