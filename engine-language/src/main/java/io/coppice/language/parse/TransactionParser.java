package io.coppice.language.parse;

import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TransactionControl;
import java.util.Optional;
import org.antlr.v4.runtime.CommonTokenStream;

/**
 * Reads BEGIN, COMMIT and ROLLBACK. They stay out of the grammar, so that their words stay names.
 * Stateless.
 */
final class TransactionParser {
  private TransactionParser() {}

  /** Reads such a statement up to its semicolon, if one begins here. */
  static Optional<Statement> read(CommonTokenStream tokens) {
    AccessWords words = new AccessWords(tokens);
    String first = words.word(1);
    TransactionControl.Kind kind;
    if (first.equals("START") && words.take("START TRANSACTION")) {
      kind = TransactionControl.Kind.BEGIN;
    } else if (first.equals("BEGIN") || first.equals("COMMIT") || first.equals("ROLLBACK")) {
      kind = TransactionControl.Kind.valueOf(first);
      words.expect(first);
      words.take("TRANSACTION", "WORK");
    } else {
      return Optional.empty();
    }
    if (!words.ended()) {
      throw words.error("the end of the statement: a transaction has no options and no savepoints");
    }
    return Optional.of(new TransactionControl(kind));
  }
}
