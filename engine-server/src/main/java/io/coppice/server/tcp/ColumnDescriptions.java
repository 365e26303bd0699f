package io.coppice.server.tcp;

import io.coppice.language.text.Identifiers;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.InsertingUser;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.ColumnDefinition;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The text of a TableColumns packet. Fields are separated by tabs and escaped as in TabSeparated.
 *
 * <pre>
 * columns format version: 1
 * 1 columns:
 * `v` Int32  DEFAULT  5
 * </pre>
 */
final class ColumnDescriptions {
  private ColumnDescriptions() {}

  /** A client computes these defaults itself, and does not know {@code currentUser()}. */
  static String text(List<ColumnDefinition> columns, String user) {
    ExpressionCompiler ofUser =
        ExpressionCompiler.of(Map.of())
            .in(InsertingUser.in(Surroundings.system(), Optional.of(user)));
    StringBuilder out = new StringBuilder("columns format version: 1\n");
    out.append(columns.size()).append(" columns:\n");
    for (ColumnDefinition column : columns) {
      out.append(Identifiers.backQuote(column.name())).append(' ');
      out.append(escaped(column.type().text()));
      column
          .expression()
          .ifPresent(
              value ->
                  out.append(
                      "\t"
                          + column.defaultKind()
                          + "\t"
                          + escaped(InsertingUser.bound(value, ofUser).text())));
      out.append('\n');
    }
    return out.toString();
  }

  private static String escaped(String text) {
    String quoted = Identifiers.quoteString(text);
    return quoted.substring(1, quoted.length() - 1);
  }
}
