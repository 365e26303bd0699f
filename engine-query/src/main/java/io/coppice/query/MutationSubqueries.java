package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Table;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.shard.Trees;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.vector.FieldVector;

/**
 * Runs the subqueries of a mutation once, and puts their results into its commands as constants.
 * The stored mutation then means the same for every part, on every replica and after a restart.
 * Used for one statement.
 */
final class MutationSubqueries {

  /** A mutation's text is parsed again at every start, and compiled for every part. */
  private static final int MOST_BYTES = 4 << 20;

  /** A znode holds less than 1 MiB. */
  private static final int MOST_REPLICATED_BYTES = 512 << 10;

  private final Context context;
  private final TableName table;
  private final QueryPlanner planner;
  private long bytes;

  MutationSubqueries(Context context, TableName table) {
    this.context = context;
    this.table = table;
    this.planner = QueryPlanner.ofSubqueries(context);
  }

  /** The statement with constants in its UPDATE and DELETE commands. */
  static Alter of(Context context, Alter alter) {
    MutationSubqueries subqueries = new MutationSubqueries(context, alter.table());
    return new Alter(
        alter.table(), alter.commands().stream().map(subqueries::in).toList(), alter.settings());
  }

  private Alter.Command in(Alter.Command command) {
    if (command instanceof Alter.Delete delete) {
      return new Alter.Delete(delete.partition(), in(delete.where()));
    }
    return command instanceof Alter.Update update ? in(update) : command;
  }

  Alter.Update in(Alter.Update update) {
    return new Alter.Update(
        update.assignments().stream()
            .map(set -> new CreateTable.Assignment(set.column(), in(set.expression())))
            .toList(),
        update.partition(),
        in(update.where()));
  }

  Expression in(Expression expression) {
    Expression constant = in(expression, Set.of());
    if (context.read().mayBePartial() && !constant.equals(expression)) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "a subquery with read_overflow_mode = 'break' can be partial, and the mutation would change the wrong rows; use 'throw'");
    }
    return constant;
  }

  /** Parameters of the lambdas around an expression name no table. */
  private Expression in(Expression expression, Set<String> parameters) {
    return Trees.replace(expression, part -> replacement(part, parameters));
  }

  private Optional<Expression> replacement(Expression part, Set<String> parameters) {
    if (part instanceof Expression.Lambda lambda) {
      Set<String> inner = new HashSet<>(parameters);
      inner.addAll(lambda.parameters());
      return Optional.of(new Expression.Lambda(lambda.parameters(), in(lambda.body(), inner)));
    }
    if (part instanceof Subquery subquery) {
      return Optional.of(counted(subquery.exists() ? exists(subquery) : scalar(subquery)));
    }
    if (part instanceof FunctionCall call
        && Functions.has(call.name(), Trait.TAKES_SET)
        && call.arguments().size() == 2) {
      return query(call.arguments().get(1).bare(), parameters)
          .map(
              body -> {
                Expression left = in(call.arguments().get(0), parameters);
                return new FunctionCall(
                    call.name(),
                    List.of(),
                    List.of(left, set(body, mayHoldDates(left, parameters))),
                    call.operator());
              });
    }
    return Optional.empty();
  }

  private boolean mayHoldDates(Expression side, Set<String> parameters) {
    Map<String, DataType> columns = new HashMap<>();
    context
        .engine()
        .storage(table)
        .columns()
        .forEach(column -> columns.put(column.name(), column.type()));
    columns.keySet().removeAll(parameters);
    return Constants.mayHoldDates(context, side, columns);
  }

  /** The query on the right of IN, which may be the name of a table. */
  private Optional<Query.Body> query(Expression right, Set<String> parameters) {
    if (right instanceof Subquery subquery && !subquery.exists()) {
      return Optional.of((Query.Body) subquery.body());
    }
    if (!(right instanceof Identifier name) || name.parts().size() > 2) {
      return Optional.empty();
    }
    List<String> parts = name.parts();
    boolean column =
        parameters.contains(parts.get(0))
            || context.engine().storage(table).columns().stream()
                .anyMatch(one -> one.name().equals(name.name()) || one.name().equals(parts.get(0)));
    TableName other =
        parts.size() == 1 ? TableName.of(parts.get(0)) : TableName.of(parts.get(0), parts.get(1));
    return column || !planner.knows(other) ? Optional.empty() : Optional.of(Trees.all(other));
  }

  private Expression exists(Subquery subquery) {
    try (Subqueries subqueries = new Subqueries(context, planner)) {
      return subqueries.exists(subquery);
    }
  }

  private Expression scalar(Subquery subquery) {
    try (Subqueries subqueries = new Subqueries(context, planner)) {
      return subqueries.scalar(subquery);
    }
  }

  /** The distinct rows without NULL, which is a member of no set. */
  private Expression set(Query.Body body, boolean besideDates) {
    List<Expression> members = new ArrayList<>();
    try (Rows rows = planner.plan(body)) {
      // The limit on the mutation's text bounds its memory.
      ValueSet distinct =
          new ValueSet(
              "set", rows.columns().stream().map(OutputColumn::type).toList(), moreBytes -> {});
      while (rows.next()) {
        List<FieldVector> vectors = rows.batch().getFieldVectors();
        Arrays.stream(distinct.add(vectors, rows.batch().getRowCount()))
            .mapToObj(Constants.members(rows.columns(), vectors, besideDates))
            .map(this::counted)
            .forEach(members::add);
        SizeLimit.SET.check(context.settings(), members.size(), bytes);
      }
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR, "a subquery can't be read: " + e, e);
    }
    return new FunctionCall("tuple", List.of(), List.copyOf(members), false);
  }

  private Expression counted(Expression constant) {
    bytes += constant.text().getBytes(StandardCharsets.UTF_8).length + ", ".length();
    if (bytes > MOST_REPLICATED_BYTES && (bytes > MOST_BYTES || replicated())) {
      throw EngineException.of(
          ErrorCode.SET_SIZE_LIMIT_EXCEEDED,
          "table %s: the results of subqueries are stored in the mutation, and take more than %d bytes; change fewer rows at a time",
          table.text(),
          replicated() ? MOST_REPLICATED_BYTES : MOST_BYTES);
    }
    return constant;
  }

  private boolean replicated() {
    return context.engine().storage(table).table().flatMap(Table::replica).isPresent();
  }
}
