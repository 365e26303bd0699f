package io.coppice.query.plan;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.scan.BatchSink;
import io.coppice.parts.scan.Runs;
import io.coppice.parts.table.TableDefinition;
import io.coppice.query.cost.TableStatistics;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A relation whose rows can be read. This interface is all that a plan knows of tables.
 *
 * <p>Opened once at most. Closing it frees what was not opened.
 */
public interface Source extends Relation, AutoCloseable {
  /** How many rows there are, if that is known without reading. */
  default OptionalLong rowCount() {
    return OptionalLong.empty();
  }

  /** About how many rows there are, by which joins are ordered. */
  default OptionalLong estimatedRows() {
    return rowCount();
  }

  /** Figures from its rows, if they are cheap to get and the user may read all of them. */
  default Optional<TableStatistics> statistics() {
    return Optional.empty();
  }

  /** Whether its table's own settings refuse a read of many partitions. */
  default boolean limitsPartitions() {
    return false;
  }

  /** Whether another source of the statement is known to give the same rows and values. */
  default boolean hasRowsOf(Source other) {
    return false;
  }

  /** Whether the metadata of parts may answer an aggregation, so that no data is read. */
  default boolean summarizes(
      Optional<Expression> filter, List<Expression> keys, List<FunctionCall> calls) {
    return false;
  }

  /** The table whose parts are read as they are stored, if {@link #openOrdered} is supported. */
  default Optional<TableDefinition> storedTable() {
    return Optional.empty();
  }

  /** The table whose ALIAS columns a plan may replace by their expressions. */
  default Optional<TableDefinition> aliasTable() {
    return storedTable();
  }

  /** What a filter means here: text indexes decide how the searches in it find tokens. */
  default Expression meant(Expression condition) {
    return condition;
  }

  /** As {@link #withSubcolumns}, for sizes. */
  default Source withSizes(Set<String> names) {
    Map<String, DataType> sizes = new LinkedHashMap<>();
    names.forEach(name -> sizes.put(name, PlainType.UINT64));
    return withSubcolumns(sizes);
  }

  /**
   * This source with more columns: subcolumns, named as {@link io.coppice.parts.scan.ScanSubcolumn}
   * and {@link io.coppice.parts.scan.SizeColumns} do. Only a source with a {@link #storedTable} is
   * asked.
   */
  default Source withSubcolumns(Map<String, DataType> subcolumns) {
    throw new IllegalStateException("only the parts of a table have subcolumns apart");
  }

  /**
   * A node that gives what another gives, from a projection of this source that has fewer rows to
   * read; empty if there is none.
   *
   * @param node an aggregation or computed columns, whose input is {@code read}
   * @param used the columns that the node needs
   */
  default Optional<PlanNode> projected(PlanNode node, PlanNode.Read read, List<String> used) {
    return Optional.empty();
  }

  /** Whether the optimizer replaces a read of this source by its {@link #plan}. */
  default boolean isPlanned() {
    return false;
  }

  /**
   * The rows that {@link #open} would give, as nodes that are not optimized yet. They give just the
   * columns named. Only a source that {@link #isPlanned} is asked.
   */
  default PlanNode plan(List<String> columns, Optional<Expression> filter) {
    throw new IllegalStateException("only a source that reads other tables has a plan");
  }

  /** Refuses columns, and those of a condition, that the user may not read. */
  default void requireReadable(List<String> columns, Optional<Expression> filter) {}

  /** Refuses a finished plan that reads this source, if the settings insist on a projection. */
  default void requireProjection(PlanNode plan) {}

  /**
   * The rows for which a condition holds, with the columns named at least.
   *
   * @param filter over the columns, resolved
   */
  Rows open(List<String> columns, Optional<Expression> filter) throws IOException;

  /**
   * Is called before the source is opened. A query WITH TOTALS then hands its rows to an owner, who
   * can ask for the totals after their reader has closed them.
   */
  default void keepTotals(Consumer<Rows> owner) {}

  /** All rows, with all columns in their order, even those of equal names. */
  default Rows openAll() throws IOException {
    return open(List.copyOf(types().keySet()), Optional.empty());
  }

  /** As {@link #open}, in an order. Only a source with a {@link #storedTable} is asked. */
  default Rows openOrdered(List<String> columns, Optional<Expression> filter, ReadOrder order)
      throws IOException {
    throw new IllegalStateException("only the parts of a table are read in an order");
  }

  /**
   * As {@link #open}, for a reader that wants all rows and takes them in runs if it can. States of
   * aggregate functions may come as they are stored.
   *
   * @param counting whether only the number of rows matters. Rows that are known to pass may then
   *     be left {@linkplain Rows#unreadRowCount unread}.
   */
  default Rows openWhole(List<String> columns, Optional<Expression> filter, boolean counting)
      throws IOException {
    return open(columns, filter);
  }

  /**
   * Gives nothing, which tells the caller to use {@link #open}.
   *
   * @deprecated use {@link #openWhole} and {@link Rows#runs}
   */
  @Deprecated
  default <S extends BatchSink> Optional<Runs<S>> openRuns(
      List<String> columns, Optional<Expression> filter, boolean counting, Supplier<S> sinks)
      throws IOException {
    return Optional.empty();
  }

  @Override
  default void close() throws IOException {}
}
