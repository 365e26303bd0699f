package io.coppice.language.statement;

import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Query.Body;
import io.coppice.language.statement.Query.Union;
import io.coppice.language.statement.Select.OrderElement;
import io.coppice.language.statement.Select.Source;
import io.coppice.language.statement.Select.With;
import io.coppice.language.text.Identifiers;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * The canonical text of queries: a line for each clause, a line for each element where a list has
 * several.
 */
final class SelectText {
  private static final int STEP = 4;

  private final int indent;
  private final String line;
  private final StringBuilder out = new StringBuilder();

  private SelectText(int indent) {
    this.indent = indent;
    this.line = "\n" + " ".repeat(indent);
  }

  static String query(Query query) {
    StringBuilder out = new StringBuilder(body(query.body(), 0));
    query
        .outfile()
        .ifPresent(
            file -> {
              out.append("\nINTO OUTFILE ").append(StatementText.quoted(file.path()));
              out.append(file.append() ? " APPEND" : file.truncate() ? " TRUNCATE" : "");
              file.compression()
                  .ifPresent(c -> out.append(" COMPRESSION ").append(StatementText.quoted(c)));
              out.append(file.level() < 0 ? "" : " LEVEL " + file.level());
            });
    out.append(StatementText.format(query.format()));
    out.append(StatementText.settings("\nSETTINGS ", query.settings()));
    return out.toString();
  }

  static String body(Body body, int indent) {
    return body.text(indent);
  }

  static String union(Union union, int indent) {
    String line = "\n" + " ".repeat(indent);
    StringBuilder out = new StringBuilder();
    for (int i = 0; i < union.operands().size(); i++) {
      if (i > 0) {
        out.append(line).append(union.operators().get(i - 1).text()).append(line);
      }
      Body operand = union.operands().get(i);
      // Around the operands of EXCEPT ClickHouse always has brackets.
      boolean brackets =
          operand instanceof Union
              || union.operators().stream().anyMatch(o -> o.text().startsWith("EXCEPT"));
      out.append(brackets ? nested(operand, indent) : operand.text(indent));
    }
    return out.toString();
  }

  private static String nested(Body body, int indent) {
    String line = "\n" + " ".repeat(indent);
    return "(" + line + " ".repeat(STEP) + body.text(indent + STEP) + line + ")";
  }

  private static String columns(List<String> names) {
    return names.isEmpty()
        ? ""
        : names.stream().map(StatementText::name).collect(Collectors.joining(", ", "(", ")"));
  }

  static String source(Source source, int indent) {
    String text;
    if (source instanceof Source.Table table) {
      text = table.name().text();
    } else if (source instanceof Source.Function function) {
      text = function.call().text(indent);
    } else {
      text =
          (source.lateral() ? "LATERAL " : "") + nested(((Source.Subquery) source).body(), indent);
    }
    return text
        + source.alias().map(alias -> " AS " + StatementText.name(alias)).orElse("")
        + (source instanceof Source.Subquery subquery ? columns(subquery.columns()) : "");
  }

  static String select(Select select, int indent) {
    SelectText text = new SelectText(indent);
    text.print(select);
    return text.out.toString();
  }

  private void print(Select select) {
    if (!select.with().isEmpty()) {
      boolean recursive =
          select.with().stream().anyMatch(one -> one instanceof With.Table of && of.recursive());
      out.append(recursive ? "WITH RECURSIVE" : "WITH");
      lines(select.with(), this::with);
      out.append(line);
    }
    out.append("SELECT");
    if (select.distinct()) {
      out.append(" DISTINCT");
    }
    list(select.items(), Expression::text);
    select.from().ifPresent(this::from);
    modifiers(select.finalRead(), select.sample());
    select.joins().forEach(this::join);
    clause("PREWHERE", select.prewhere());
    clause("WHERE", select.where());
    groupBy(select);
    if (select.withTotals()) {
      out.append(line).append(select.groupBy().isEmpty() ? "" : " ".repeat(STEP));
      out.append("WITH TOTALS");
    }
    clause("HAVING", select.having());
    if (!select.windows().isEmpty()) {
      out.append(line).append("WINDOW");
      list(
          select.windows(),
          (named, at) ->
              StatementText.name(named.name())
                  + " AS ("
                  + named.window().definition(part -> part.text(at))
                  + ")");
    }
    clause("QUALIFY", select.qualify());
    if (select.orderByAll()) {
      out.append(line).append("ORDER BY ALL");
      out.append(select.orderElement(0).map(SelectText::direction).orElse(" ASC"));
    } else if (!select.orderBy().isEmpty()) {
      out.append(line).append("ORDER BY");
      list(select.orderBy(), SelectText::order);
      select.orderBy().stream()
          .flatMap(element -> element.fill().flatMap(Select.Fill::interpolate).stream())
          .forEach(this::interpolate);
    }
    select
        .limitBy()
        .ifPresent(
            limit -> {
              out.append(line).append("LIMIT ");
              limit.offset().ifPresent(o -> out.append(o.text(indent)).append(", "));
              out.append(limit.limit().text(indent)).append(" BY");
              list(limit.by(), Expression::text);
            });
    if (select.limit().isPresent()) {
      out.append(line).append("LIMIT ");
      select.offset().ifPresent(o -> out.append(o.text(indent)).append(", "));
      out.append(select.limit().get().text(indent));
      out.append(select.withTies() ? line + " WITH TIES" : "");
    } else {
      select.offset().ifPresent(o -> out.append(line).append("OFFSET ").append(o.text(indent)));
    }
    out.append(StatementText.settings(line + "SETTINGS ", select.settings()));
  }

  private void groupBy(Select select) {
    Select.Subtotals.Kind kind = select.subtotals().map(Select.Subtotals::kind).orElse(null);
    String step = " ".repeat(STEP);
    if (kind == Select.Subtotals.Kind.GROUPING_SETS) {
      out.append(line).append("GROUP BY").append(line).append(step).append("GROUPING SETS (");
      String comma = "";
      for (List<Integer> set : select.subtotals().get().sets()) {
        List<String> keys = set.stream().map(i -> select.groupBy().get(i).text(indent)).toList();
        out.append(comma).append(line).append(step).append(step);
        out.append('(').append(String.join(", ", keys)).append(')');
        comma = ",";
      }
      out.append(')');
      return;
    }
    if (select.groupByAll()) {
      out.append(line).append("GROUP BY ALL");
    } else if (!select.groupBy().isEmpty()) {
      out.append(line).append("GROUP BY");
      list(select.groupBy(), Expression::text);
    }
    if (kind != null) {
      out.append(line).append(step).append("WITH ").append(kind);
    }
  }

  private void modifiers(boolean finalRead, Optional<Select.Sample> sampled) {
    if (finalRead) {
      out.append(line).append("FINAL");
    }
    sampled.ifPresent(
        sample -> {
          out.append(line).append("SAMPLE ").append(sample.ratio().text());
          sample.offset().ifPresent(o -> out.append(" OFFSET ").append(o.text()));
        });
  }

  private void join(Join join) {
    if (join instanceof Join.Arrays arrays) {
      out.append(line).append(arrays.left() ? "LEFT ARRAY JOIN" : "ARRAY JOIN");
      list(arrays.arrays(), Expression::text);
      return;
    }
    Join.Table table = (Join.Table) join;
    out.append(table.kind() == Join.Kind.COMMA ? "," : line + table.words());
    reads(table.source());
    modifiers(table.finalRead(), table.sample());
    table.on().ifPresent(on -> out.append(" ON ").append(on.text(indent)));
    if (!table.using().isEmpty()) {
      List<String> names = table.using().stream().map(StatementText::name).toList();
      out.append(" USING (").append(String.join(", ", names)).append(')');
    }
  }

  private void from(Source source) {
    out.append(line).append("FROM");
    reads(source);
  }

  private void reads(Source source) {
    // A subquery begins a line of its own, a name stays on this one.
    out.append(source instanceof Source.Subquery ? line : " ");
    out.append(source(source, indent));
  }

  private void clause(String word, Optional<Expression> expression) {
    expression.ifPresent(e -> out.append(line).append(word).append(' ').append(e.text(indent)));
  }

  private String with(With with, int at) {
    if (with instanceof With.Value value) {
      return new Expression.Aliased(value.expression(), value.name()).text(at);
    }
    With.Table table = (With.Table) with;
    String inner = "\n" + " ".repeat(at);
    return StatementText.name(table.name())
        + columns(table.columns())
        + (table.materialized() ? " AS MATERIALIZED" : " AS")
        + inner
        + "("
        + inner
        + " ".repeat(STEP)
        + table.body().text(at + STEP)
        + inner
        + ")";
  }

  private static String order(OrderElement element, int at) {
    return element.expression().text(at)
        + direction(element)
        + element.fill().map(fill -> fill(fill, at)).orElse("");
  }

  private static String direction(OrderElement element) {
    return (element.descending() ? " DESC" : " ASC")
        + element.nullsFirst().map(first -> first ? " NULLS FIRST" : " NULLS LAST").orElse("")
        + element.collation().map(c -> " COLLATE " + StatementText.quoted(c)).orElse("");
  }

  private static String fill(Select.Fill fill, int at) {
    return " WITH FILL"
        + fill.from().map(one -> " FROM " + one.text(at)).orElse("")
        + fill.to().map(one -> " TO " + one.text(at)).orElse("")
        + fill.step().map(one -> " STEP " + one.text(at)).orElse("")
        + fill.staleness().map(one -> " STALENESS " + one.text(at)).orElse("");
  }

  private void interpolate(List<Expression.Aliased> columns) {
    out.append(line).append("INTERPOLATE");
    if (!columns.isEmpty()) {
      out.append(
          columns.stream()
              .map(one -> Identifiers.backQuote(one.alias()) + " AS " + one.inner().text(indent))
              .collect(Collectors.joining(", ", " (", ")")));
    }
  }

  private <T> void list(List<T> elements, BiFunction<T, Integer, String> print) {
    if (elements.size() == 1) {
      out.append(' ').append(print.apply(elements.get(0), indent + STEP));
      return;
    }
    lines(elements, print);
  }

  private <T> void lines(List<T> elements, BiFunction<T, Integer, String> print) {
    String comma = "";
    for (T element : elements) {
      out.append(comma).append(line).append(" ".repeat(STEP));
      out.append(print.apply(element, indent + STEP));
      comma = ",";
    }
  }
}
