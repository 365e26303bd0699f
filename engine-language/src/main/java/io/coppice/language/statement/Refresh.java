package io.coppice.language.statement;

import io.coppice.language.expression.Literal;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The clause {@code REFRESH} of a materialized view.
 *
 * @param every whether it is EVERY, by the calendar; else AFTER the end of the last refresh
 * @param spread the span after RANDOMIZE FOR
 * @param empty whether CREATE leaves the first refresh out
 */
public record Refresh(
    boolean every,
    Span period,
    Span offset,
    Span spread,
    List<TableName> dependencies,
    Map<String, Literal> settings,
    boolean append,
    boolean empty) {
  public Refresh {
    dependencies = List.copyOf(dependencies);
    settings = StatementText.ordered(settings);
  }

  /** A length of time. */
  public record Span(long months, long seconds) {
    /** No time. */
    public static final Span NONE = new Span(0, 0);

    /** The units that are counted in seconds, the largest first. */
    public static final List<Map.Entry<String, Long>> UNITS =
        List.of(
            Map.entry("WEEK", 604_800L),
            Map.entry("DAY", 86_400L),
            Map.entry("HOUR", 3600L),
            Map.entry("MINUTE", 60L),
            Map.entry("SECOND", 1L));

    String text() {
      List<String> parts = new ArrayList<>(List.of(months / 12 + " YEAR", months % 12 + " MONTH"));
      long left = seconds;
      for (Map.Entry<String, Long> unit : UNITS) {
        parts.add(left / unit.getValue() + " " + unit.getKey());
        left %= unit.getValue();
      }
      parts.removeIf(part -> part.startsWith("0"));
      return String.join(" ", parts);
    }
  }

  /** As a view of a database stores it. */
  public Refresh storedIn(String database) {
    return with(name -> name.in(database), false);
  }

  /** The clause with other names for the views that it depends on. */
  public Refresh renamed(UnaryOperator<TableName> to) {
    return with(to, empty);
  }

  private Refresh with(UnaryOperator<TableName> to, boolean leftEmpty) {
    return new Refresh(
        every,
        period,
        offset,
        spread,
        dependencies.stream().map(to).toList(),
        settings,
        append,
        leftEmpty);
  }

  String text() {
    return (every ? "REFRESH EVERY " : "REFRESH AFTER ")
        + period.text()
        + (offset.equals(Span.NONE) ? "" : " OFFSET " + offset.text())
        + (spread.equals(Span.NONE) ? "" : " RANDOMIZE FOR " + spread.text())
        + (dependencies.isEmpty()
            ? ""
            : dependencies.stream()
                .map(TableName::text)
                .collect(Collectors.joining(", ", " DEPENDS ON ", "")))
        + StatementText.settings(" SETTINGS ", settings)
        + (append ? " APPEND" : "");
  }
}
