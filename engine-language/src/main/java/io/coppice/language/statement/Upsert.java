package io.coppice.language.statement;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * A statement that joins a table with other rows, and inserts, updates or deletes by the result.
 * Only standard SQL runs it.
 *
 * @param source the rows of an {@link Form#INSERT}. For the other forms it is {@code SELECT *} with
 *     the statement's further tables as its FROM
 * @param keys the columns of ON CONFLICT, or of MERGE's USING
 * @param on the condition of the join: MERGE's ON, or the WHERE of an UPDATE or DELETE
 * @param cases a joined row takes the first one that applies to it
 */
@Internal
public record Upsert(
    Form form,
    TableName table,
    Optional<String> alias,
    Query.Body source,
    List<String> keys,
    Optional<Expression> on,
    List<When> cases,
    Map<String, Literal> settings)
    implements Statement {
  public Upsert {
    keys = List.copyOf(keys);
    cases = List.copyOf(cases);
    settings = StatementText.ordered(settings);
  }

  /** The way in which it was written. */
  public enum Form {
    /** With ON CONFLICT, OR REPLACE or OR IGNORE. Its cases are the conflict and the insert. */
    INSERT("INSERT … ON CONFLICT"),
    MERGE("MERGE INTO"),
    UPDATE("UPDATE … FROM"),
    DELETE("DELETE … USING");

    private final String words;

    Form(String words) {
      this.words = words;
    }

    /** Its name in messages. */
    public String words() {
      return words;
    }
  }

  /** Which of the two sides a joined row has. */
  public enum Match {
    MATCHED,
    /** Only the source. */
    NOT_MATCHED,
    /** Only the table. */
    NOT_MATCHED_BY_SOURCE
  }

  /** What is done with a joined row. */
  public enum Action {
    INSERT,
    UPDATE,
    DELETE,
    DO_NOTHING
  }

  /** Where the values of an INSERT or UPDATE come from. */
  public enum Filling {
    /** They are written out. An INSERT without any stores the defaults. */
    LISTED,
    /** The source's columns, in their order. */
    BY_POSITION,
    /** The source's columns, by their names. */
    BY_NAME
  }

  /**
   * One case.
   *
   * @param columns those that get values; none for all
   */
  public record When(
      Match match,
      Optional<Expression> condition,
      Action action,
      List<String> columns,
      Filling filling,
      List<Expression> values) {
    public When {
      columns = List.copyOf(columns);
      values = List.copyOf(values);
    }

    /** A case that stores no values. */
    public static When of(Match match, Optional<Expression> condition, Action action) {
      return new When(match, condition, action, List.of(), Filling.LISTED, List.of());
    }

    /** An UPDATE with a SET. */
    public static When setting(
        Match match, Optional<Expression> condition, List<CreateTable.Assignment> assignments) {
      return new When(
          match,
          condition,
          Action.UPDATE,
          assignments.stream().map(CreateTable.Assignment::column).toList(),
          Filling.LISTED,
          assignments.stream().map(CreateTable.Assignment::expression).toList());
    }

    /** A case that stores the source's row in some columns. */
    public static When copying(Match match, Action action, List<String> columns) {
      return new When(match, Optional.empty(), action, columns, Filling.BY_POSITION, List.of());
    }

    /** The same case with each of its expressions replaced. */
    public When withExpressions(UnaryOperator<Expression> change) {
      return new When(
          match,
          condition.map(change),
          action,
          columns,
          filling,
          values.stream().map(change).toList());
    }

    /** Whether it changes a row that the table has. */
    public boolean changesRow() {
      return action == Action.UPDATE || action == Action.DELETE;
    }
  }

  /** INSERT OR REPLACE of some rows into some columns. */
  public static Upsert replacing(TableName table, List<String> columns, Query.Body rows) {
    return new Upsert(
        Form.INSERT,
        table,
        Optional.empty(),
        rows,
        List.of(),
        Optional.empty(),
        List.of(
            When.copying(Match.MATCHED, Action.UPDATE, columns),
            When.copying(Match.NOT_MATCHED, Action.INSERT, columns)),
        Map.of());
  }

  /** The same statement for another table and source, with each of its expressions replaced. */
  public Upsert with(TableName name, Query.Body rows, UnaryOperator<Expression> change) {
    return new Upsert(
        form,
        name,
        alias,
        rows,
        keys,
        on.map(change),
        cases.stream().map(one -> one.withExpressions(change)).toList(),
        settings);
  }

  @Override
  public String text() {
    return UpsertText.of(this);
  }
}
