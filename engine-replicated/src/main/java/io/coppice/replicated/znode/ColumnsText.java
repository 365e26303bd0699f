package io.coppice.replicated.znode;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Definition;
import io.coppice.language.text.Identifiers;
import io.coppice.language.text.Quoted;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The znode {@code columns}: as columns.txt, but the type is escaped and fields may follow it, each
 * after a tab and escaped too.
 *
 * <pre>
 * columns format version: 1
 * 1 columns:
 * `v` Int32  DEFAULT  5  COMMENT \'c\'  CODEC(LZ4)  STATISTICS(uniq)  TTL d  SETTINGS (a = 1)
 * </pre>
 *
 * <p>Server 18.16.1 lists materialized columns and then aliases last, and casts a default to its
 * column's type. It writes a comment without the word, and cannot read it back: for it we write
 * none.
 */
final class ColumnsText {
  private static final String HEAD = "columns format version: 1\n";

  private ColumnsText() {}

  /** The text for columns that all have their types, as the catalog keeps them. */
  static String write(List<Column> columns, boolean classic) {
    Map<String, DataType> types = new LinkedHashMap<>();
    columns.forEach(column -> types.put(column.name(), column.type().orElseThrow()));
    StringBuilder out = new StringBuilder(HEAD + columns.size() + " columns:\n");
    for (Column column : classic ? byKind(columns) : columns) {
      Optional<Expression> value =
          value(column)
              .map(
                  e ->
                      classic
                          ? cast(Spelling.CLASSIC.of(e), types.get(column.name()), types)
                          : Spelling.WRITTEN.of(e));
      out.append(Identifiers.backQuote(column.name())).append(' ');
      out.append(
          fields(column, value, !classic, Spelling.WRITTEN).stream()
              .map(ZnodeText::escape)
              .collect(Collectors.joining("\t", "", "\n")));
    }
    return out.toString();
  }

  static List<Column> byKind(List<Column> columns) {
    return columns.stream().sorted(Comparator.comparing(Column::kind)).toList();
  }

  private static Optional<Expression> value(Column column) {
    return column
        .defaults()
        .map(
            given ->
                given
                    .expression()
                    .orElseGet(
                        () ->
                            Expression.FunctionCall.of(
                                "defaultValueOfTypeName", name(column.type().orElseThrow()))));
  }

  private static Literal name(DataType type) {
    return new Literal.StringLiteral(type.text());
  }

  private static Expression cast(Expression value, DataType type, Map<String, DataType> types) {
    try {
      return ExpressionCompiler.of(types).typeOf(value).equals(type)
          ? value
          : Expression.FunctionCall.of("CAST", value, name(type));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return value; // of a function that is not supported here; it means the same without the cast
    }
  }

  private static List<String> fields(
      Column column, Optional<Expression> value, boolean commented, Spelling spelling) {
    List<String> fields = new ArrayList<>(List.of(column.type().orElseThrow().text()));
    value.ifPresent(e -> fields.addAll(List.of(column.kind().name(), e.text())));
    if (commented) {
      column
          .comment()
          .filter(text -> !text.isEmpty())
          .ifPresent(text -> fields.add("COMMENT " + Identifiers.quoteString(text)));
    }
    if (!column.codecs().isEmpty()) {
      fields.add("CODEC(" + Spelling.list(column.codecs(), Definition::text) + ")");
    }
    if (!column.statistics().isEmpty()) {
      fields.add("STATISTICS(" + Spelling.list(column.statistics(), Definition::text) + ")");
    }
    column.ttl().ifPresent(ttl -> fields.add("TTL " + spelling.text(ttl)));
    if (!column.settings().isEmpty()) {
      fields.add(
          "SETTINGS ("
              + Spelling.list(
                  List.copyOf(column.settings().entrySet()),
                  e -> e.getKey() + " = " + e.getValue().text())
              + ")");
    }
    return fields;
  }

  /** A text that is equal for columns that mean the same. Comments do not count. */
  static String meaning(Column column) {
    Optional<Expression> value = value(column).map(Spelling.COMPARED::of);
    while (value.orElse(null) instanceof Expression.FunctionCall call
        && call.name().equals("CAST")
        && call.arguments().size() == 2
        && call.arguments().get(1).equals(name(column.type().orElseThrow()))) {
      value = Optional.of(call.arguments().get(0));
    }
    return Identifiers.backQuote(column.name())
        + " "
        + String.join(" ", fields(column, value, false, Spelling.COMPARED));
  }

  static List<Column> read(String text) {
    ZnodeText in = new ZnodeText(text, "columns in ZooKeeper").expect(HEAD);
    String count = in.until(' ');
    in.expect("columns:\n");
    List<Column> columns = new ArrayList<>();
    while (!in.atEnd()) {
      columns.addAll(
          Parser.createTable("CREATE TABLE t (" + declaration(in.until('\n')) + ")").columns());
    }
    if (!count.equals(Integer.toString(columns.size()))
        || columns.stream().anyMatch(column -> column.type().isEmpty())) {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_TEXT,
          "the table's list of columns in ZooKeeper is malformed: expected %s columns"
              + " with their types, found %s. It is damaged, or a newer release wrote it; if"
              + " other replicas run a newer release, upgrade this server",
          count,
          columns.stream().map(Column::name).toList());
    }
    return columns;
  }

  private static String declaration(String line) {
    int end = line.startsWith("`") ? Math.max(0, Quoted.end(line, 0)) : 0;
    StringBuilder out = new StringBuilder(line.substring(0, end));
    String before = "";
    for (String field : line.substring(end).split("\t", -1)) {
      boolean bareComment = field.startsWith("\\'") && !before.matches("[A-Z]+");
      out.append(bareComment ? " COMMENT " : " ").append(ZnodeText.unescape(field));
      before = field;
    }
    return out.toString();
  }
}
