package io.coppice.query.upsert;

import io.coppice.language.expression.Expression;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.exec.OutputColumn;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A bound upsert.
 *
 * @param query gives a row for each joined pair. Its first column is the number of an action, from
 *     1, or 0 for none. The values of {@code identity} follow
 * @param columns the types that the query's columns must get
 * @param identity expressions over the table that tell its rows apart; none if no row changes
 * @param updated the values of all actions that update
 * @param setting makes the SET from an expression for each of these values
 * @param changesOnce whether a second action for one row is an error. Otherwise it is left out
 * @param batch present if the source is a batch of parameters
 */
public record UpsertPlan(
    TableName table,
    Select query,
    List<OutputColumn> columns,
    List<Expression> identity,
    List<Action> actions,
    Stored updated,
    Function<List<Expression>, List<CreateTable.Assignment>> setting,
    boolean changesOnce,
    Optional<Batch> batch) {

  /** What an action does with the transaction's statements. */
  public enum Kind {
    INSERT,
    UPDATE,
    DELETE,
    /** An UPDATE of a key. It deletes the row, and inserts one that feeds no view. */
    MOVE,
    /** An UPDATE that leaves all values as they are. The row is only counted. */
    KEEP
  }

  /** Values for some columns of the table, in the query's columns from {@code first} on. */
  public record Stored(List<ColumnDefinition> columns, int first) {
    public static final Stored NONE = new Stored(List.of(), 0);
  }

  /**
   * One action.
   *
   * @param named the columns for which its user needs a privilege
   * @param inserted the row of an INSERT or a MOVE
   */
  public record Action(Kind kind, List<String> named, Stored inserted) {}

  /**
   * The facts about a batch.
   *
   * @param numberColumn the column of the query that has the number of a set of parameters
   * @param keys gives that number and a key. Sets with different keys touch different rows
   */
  public record Batch(int numberColumn, Select keys) {}
}
