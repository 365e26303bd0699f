package io.coppice.engine.alter;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Definition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The commands about the statistics of columns. They change the definition, which ClickHouse's
 * replicas follow; no part written here has statistics, so none is rewritten. Stateless.
 */
final class StatisticsCommands {
  private StatisticsCommands() {}

  /** Carries a command out if it is about statistics; says whether it is. */
  static boolean apply(Alter.Command command, Draft draft) {
    if (command instanceof Alter.SetStatistics set) {
      set.columns().forEach(name -> set(set, name, draft));
    } else if (command instanceof Alter.DropElement drop
        && drop.element() == Alter.Element.STATISTICS) {
      having(drop.name(), drop.ifExists(), draft)
          .ifPresent(column -> replace(column, List.of(), draft));
    } else if (command instanceof Alter.ClearElement clear
        && clear.element() == Alter.Element.STATISTICS) {
      having(clear.name(), clear.ifExists(), draft);
    } else if (command instanceof Alter.MaterializeElement build
        && build.element() == Alter.Element.STATISTICS) {
      if (!build.name().equalsIgnoreCase("ALL") && !build.ifExists()) {
        column(build.name(), draft);
      }
    } else {
      return false;
    }
    return true;
  }

  private static void set(Alter.SetStatistics set, String name, Draft draft) {
    Column column = column(name, draft);
    Map<String, Definition> all = new LinkedHashMap<>();
    for (Definition type :
        Stream.concat(
                set.modify() ? Stream.<Definition>empty() : column.statistics().stream(),
                set.types().stream())
            .toList()) {
      String kind = type.name().toLowerCase(Locale.ROOT);
      boolean number =
          column
              .type()
              .orElseThrow()
              .bare()
              .text()
              .matches("(?s)(U?Int|B?Float|Decimal|Date|Enum|Bool|IPv4).*");
      if (!kind.matches("tdigest|minmax|uniq|uniq_v2|countmin|basic|nullcount")) {
        throw EngineException.of(
            ErrorCode.INCORRECT_QUERY,
            "unknown type of statistics %s; check its name",
            type.name());
      }
      if (!number && kind.matches("tdigest|minmax")) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_STATISTICS,
            "statistics of type %s need a column of numbers or times, and column %s has"
                + " another type; choose another type of statistics",
            type.name(),
            name);
      }
      all.putIfAbsent(kind, type);
    }
    replace(column, List.copyOf(all.values()), draft);
  }

  private static Column column(String name, Draft draft) {
    return draft
        .column(name)
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.ILLEGAL_STATISTICS, "there is no column %s for statistics", name));
  }

  private static Optional<Column> having(String name, boolean ifExists, Draft draft) {
    Optional<Column> column = draft.column(name).filter(one -> !one.statistics().isEmpty());
    if (column.isEmpty() && !ifExists) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_STATISTICS,
          "column %s has no statistics; add them with ADD STATISTICS first",
          name);
    }
    return column;
  }

  private static void replace(Column c, List<Definition> statistics, Draft draft) {
    draft.columns.set(
        draft.columns.indexOf(c),
        new Column(
            c.name(),
            c.type(),
            c.defaults(),
            c.comment(),
            c.codecs(),
            statistics,
            c.ttl(),
            c.settings()));
  }
}
