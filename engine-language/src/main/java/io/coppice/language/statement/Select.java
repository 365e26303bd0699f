package io.coppice.language.statement;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Window;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * One SELECT.
 *
 * @param distinct whether equal rows come once; {@code DISTINCT ON} is a limit by
 * @param items what is selected, aliased where written so
 * @param from the first table; {@code finalRead} and {@code sample} belong to it
 * @param groupBy none also where there is no GROUP BY at all
 * @param orderBy for ORDER BY ALL none, or one element that gives the direction of all
 * @param offset rows left out before the limit
 * @param joins what follows the first table, from left to right
 * @param subtotals ROLLUP, CUBE or GROUPING SETS over {@code groupBy}
 * @param windows those that WINDOW names
 */
public record Select(
    List<With> with,
    boolean distinct,
    List<Expression> items,
    Optional<Source> from,
    boolean finalRead,
    Optional<Sample> sample,
    Optional<Expression> prewhere,
    Optional<Expression> where,
    List<Expression> groupBy,
    boolean groupByAll,
    boolean withTotals,
    Optional<Expression> having,
    List<OrderElement> orderBy,
    boolean orderByAll,
    Optional<LimitBy> limitBy,
    Optional<Expression> limit,
    Optional<Expression> offset,
    boolean withTies,
    Map<String, Literal> settings,
    List<Join> joins,
    Optional<Subtotals> subtotals,
    List<NamedWindow> windows,
    Optional<Expression> qualify)
    implements Query.Body {
  public Select {
    with = List.copyOf(with);
    items = List.copyOf(items);
    groupBy = List.copyOf(groupBy);
    orderBy = List.copyOf(orderBy);
    settings = StatementText.ordered(settings);
    joins = List.copyOf(joins);
    windows = List.copyOf(windows);
  }

  /** A SELECT without joins, subtotals, WINDOW and QUALIFY. */
  public Select(
      List<With> with,
      boolean distinct,
      List<Expression> items,
      Optional<Source> from,
      boolean finalRead,
      Optional<Sample> sample,
      Optional<Expression> prewhere,
      Optional<Expression> where,
      List<Expression> groupBy,
      boolean groupByAll,
      boolean withTotals,
      Optional<Expression> having,
      List<OrderElement> orderBy,
      boolean orderByAll,
      Optional<LimitBy> limitBy,
      Optional<Expression> limit,
      Optional<Expression> offset,
      boolean withTies,
      Map<String, Literal> settings) {
    this(
        with,
        distinct,
        items,
        from,
        finalRead,
        sample,
        prewhere,
        where,
        groupBy,
        groupByAll,
        withTotals,
        having,
        orderBy,
        orderByAll,
        limitBy,
        limit,
        offset,
        withTies,
        settings,
        List.of(),
        Optional.empty(),
        List.of(),
        Optional.empty());
  }

  /** A SELECT with no other clause. */
  public static Select of(List<Expression> items, Source from) {
    return new Select(
        List.of(),
        false,
        items,
        Optional.of(from),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        List.of(),
        false,
        false,
        Optional.empty(),
        List.of(),
        false,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        false,
        Map.of());
  }

  /** Everything that FROM and its joins read, from left to right. */
  public List<Source> sources() {
    List<Source> all = new ArrayList<>(from.stream().toList());
    for (Join join : joins) {
      if (join instanceof Join.Table table) {
        all.add(table.source());
      }
    }
    return all;
  }

  /** This SELECT with another WITH and other columns. */
  public Select withItems(List<With> otherWith, List<Expression> otherItems) {
    return copy(otherWith, otherItems, settings);
  }

  /** This SELECT with one more setting, or another value of it. */
  public Select withSetting(String name, Literal value) {
    Map<String, Literal> all = new LinkedHashMap<>(settings);
    all.put(name, value);
    return copy(with, items, all);
  }

  /** This SELECT with another SETTINGS clause. */
  public Select withSettings(Map<String, Literal> all) {
    return copy(with, items, all);
  }

  private Select copy(List<With> otherWith, List<Expression> otherItems, Map<String, Literal> all) {
    return new Select(
        otherWith,
        distinct,
        otherItems,
        from,
        finalRead,
        sample,
        prewhere,
        where,
        groupBy,
        groupByAll,
        withTotals,
        having,
        orderBy,
        orderByAll,
        limitBy,
        limit,
        offset,
        withTies,
        all,
        joins,
        subtotals,
        windows,
        qualify);
  }

  /** The same SELECT with each of its {@link #sources} replaced. */
  public Select withSources(UnaryOperator<Source> change) {
    Optional<Source> first = from.map(change);
    List<Join> others =
        joins.stream()
            .map(
                join ->
                    join instanceof Join.Table table
                        ? table.withSource(change.apply(table.source()))
                        : join)
            .toList();
    return new Select(
        with,
        distinct,
        items,
        first,
        finalRead,
        sample,
        prewhere,
        where,
        groupBy,
        groupByAll,
        withTotals,
        having,
        orderBy,
        orderByAll,
        limitBy,
        limit,
        offset,
        withTies,
        settings,
        others,
        subtotals,
        windows,
        qualify);
  }

  /** {@code WINDOW name AS (…)}. */
  public record NamedWindow(String name, Window window) {}

  /**
   * Several groupings of the same rows.
   *
   * @param sets for GROUPING SETS, the places in GROUP BY of each set's keys; otherwise none
   */
  public record Subtotals(Kind kind, List<List<Integer>> sets) {
    public Subtotals {
      sets = sets.stream().map(List::copyOf).toList();
    }

    /** How the groupings are given. */
    public enum Kind {
      ROLLUP,
      CUBE,
      GROUPING_SETS
    }
  }

  /** An element of WITH. */
  public sealed interface With {
    /** {@code expression AS name}. */
    record Value(Expression expression, String name) implements With {}

    /**
     * {@code name (columns) AS (query)}.
     *
     * @param columns other names for those of the query; mostly none
     * @param recursive whether its WITH is RECURSIVE, so that the query may read itself
     * @param materialized whether it runs once, however often it is read
     */
    record Table(
        String name, Query.Body body, List<String> columns, boolean recursive, boolean materialized)
        implements With {
      public Table {
        columns = List.copyOf(columns);
      }

      public Table(String name, Query.Body body, List<String> columns, boolean recursive) {
        this(name, body, columns, recursive, false);
      }

      public Table(String name, Query.Body body) {
        this(name, body, List.of(), false);
      }

      /** The same element with another query. */
      public Table withBody(Query.Body other) {
        return new Table(name, other, columns, recursive, materialized);
      }
    }
  }

  /** What FROM reads. */
  public sealed interface Source {
    /** The name that columns may be qualified by, if one was given. */
    Optional<String> alias();

    /** Whether it is a subquery that may use the tables before it. */
    default boolean lateral() {
      return false;
    }

    /** The same source under an alias. */
    default Source as(String name) {
      Optional<String> alias = Optional.of(name);
      if (this instanceof Table table) {
        return new Table(table.name(), alias);
      }
      return this instanceof Function function
          ? new Function(function.call(), alias)
          : new Subquery(((Subquery) this).body(), alias, ((Subquery) this).columns(), lateral());
    }

    /** A table. */
    record Table(TableName name, Optional<String> alias) implements Source {}

    /** A table function. */
    record Function(FunctionCall call, Optional<String> alias) implements Source {}

    /**
     * A query's result.
     *
     * @param columns other names for those of the query; mostly none
     */
    record Subquery(Query.Body body, Optional<String> alias, List<String> columns, boolean lateral)
        implements Source {
      public Subquery {
        columns = List.copyOf(columns);
      }

      public Subquery(Query.Body body, Optional<String> alias, List<String> columns) {
        this(body, alias, columns, false);
      }

      public Subquery(Query.Body body, Optional<String> alias) {
        this(body, alias, List.of());
      }

      /** The same source with another query. */
      public Subquery withBody(Query.Body other) {
        return new Subquery(other, alias, columns, lateral);
      }
    }
  }

  /**
   * {@code SAMPLE ratio OFFSET offset}.
   *
   * @param offset absent for 0
   */
  public record Sample(Ratio ratio, Optional<Ratio> offset) {}

  /** A fraction, or a number of rows where it is above 1. */
  public record Ratio(BigInteger numerator, BigInteger denominator) {
    /** As ClickHouse prints it: {@code 0.5} is {@code 5 / 10}. */
    public String text() {
      return denominator.equals(BigInteger.ONE)
          ? numerator.toString()
          : numerator + " / " + denominator;
    }
  }

  /**
   * An element of ORDER BY.
   *
   * @param nullsFirst absent where not said: NULL and NaN come last
   */
  public record OrderElement(
      Expression expression,
      boolean descending,
      Optional<Boolean> nullsFirst,
      Optional<String> collation,
      Optional<Fill> fill) {
    /** An element without WITH FILL. */
    public OrderElement(
        Expression expression,
        boolean descending,
        Optional<Boolean> nullsFirst,
        Optional<String> collation) {
      this(expression, descending, nullsFirst, collation, Optional.empty());
    }

    /** The same element with another WITH FILL. */
    public OrderElement withFill(Optional<Fill> other) {
      return new OrderElement(expression, descending, nullsFirst, collation, other);
    }
  }

  /**
   * {@code WITH FILL}.
   *
   * @param interpolate the INTERPOLATE of the SELECT, in the last element that is filled: each
   *     column's expression, aliased by the column's name. An empty list stands for all columns
   */
  public record Fill(
      Optional<Expression> from,
      Optional<Expression> to,
      Optional<Expression> step,
      Optional<Expression> staleness,
      Optional<List<Expression.Aliased>> interpolate) {
    /** The same with other expressions for its bounds and steps. */
    public Fill withBounds(UnaryOperator<Expression> change) {
      return new Fill(
          from.map(change), to.map(change), step.map(change), staleness.map(change), interpolate);
    }
  }

  /** The element of ORDER BY that gives a sort key its direction, if one was written. */
  public Optional<OrderElement> orderElement(int key) {
    return orderByAll ? orderBy.stream().findFirst() : Optional.of(orderBy.get(key));
  }

  /** {@code LIMIT n OFFSET m BY expressions}. */
  public record LimitBy(Expression limit, Optional<Expression> offset, List<Expression> by) {
    public LimitBy {
      by = List.copyOf(by);
    }
  }

  @Override
  public String text(int indent) {
    return SelectText.select(this, indent);
  }
}
