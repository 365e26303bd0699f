package io.coppice.query.resolve;

import io.coppice.expression.setting.CorrectedCalls;
import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityName;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.rewrite.StatementRewriter;
import io.coppice.language.setting.TypeKeys;
import io.coppice.language.statement.AccessStatement;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.query.context.Context;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Writes the {@link CorrectedCalls} into a new definition or row policy. Keys and indexes get only
 * the zones of their casts: they must equal those of other tables, and a query that computes such a
 * key makes its own checks. The same holds for all of a replicated table. Used for one statement.
 */
public final class NewExpressions extends StatementRewriter {
  private final Map<String, DataType> types = new HashMap<>();

  /** The expressions that get every correction. */
  private final Set<Expression> defaults = Collections.newSetFromMap(new IdentityHashMap<>());

  private NewExpressions() {}

  /** The statement with its new expressions corrected. */
  public static Statement of(Context context, Statement statement) {
    if (TypeKeys.COPPICE_FUNCTION_RULES.in(context.settings()).equals(CorrectedCalls.FORMER)) {
      return statement;
    }
    NewExpressions rewriter = new NewExpressions();
    if (statement instanceof CreateTemporaryTable temporary) {
      return new CreateTemporaryTable((CreateTable) of(context, temporary.table()));
    }
    if (statement instanceof CreateTable create && !create.attach()) {
      create.columns().forEach(rewriter::add);
      if (isReplicated(create)) {
        rewriter.defaults.clear();
      }
      return rewriter.statement(create);
    }
    if (statement instanceof Alter alter) {
      rewriter.add(context, alter.table());
      for (Alter.Command command : alter.commands()) {
        if (command instanceof Alter.AddColumn add) {
          rewriter.add(add.column());
        } else if (command instanceof Alter.ModifyColumn modify) {
          rewriter.add(modify.column());
        } else if (command instanceof Alter.ModifyOrderBy) {
          return alter; // it repeats the stored key
        }
      }
      if (context.find(alter.table()).filter(table -> isReplicated(table.create())).isPresent()) {
        rewriter.defaults.clear();
      }
      return rewriter.statement(alter);
    }
    return statement instanceof AccessStatement.Define define
        ? rewriter.policy(context, define)
        : statement;
  }

  private static boolean isReplicated(CreateTable table) {
    return table.engine().filter(engine -> engine.name().startsWith("Replicated")).isPresent();
  }

  private Statement policy(Context context, AccessStatement.Define define) {
    List<List<String>> tables = define.names().stream().map(EntityName::on).distinct().toList();
    if (tables.size() != 1 || tables.get(0).size() != 2) {
      return define;
    }
    List<String> on = tables.get(0);
    add(context, TableName.of(on.get(0).isEmpty() ? context.database() : on.get(0), on.get(1)));
    return new AccessStatement.Define(
        define.mode(),
        define.kind(),
        define.names(),
        define.clauses().stream()
            .map(
                one ->
                    one instanceof Clause.Using using
                        ? new Clause.Using(
                            using
                                .condition()
                                .map(
                                    condition ->
                                        CorrectedCalls.over(types)
                                            .all(condition, CorrectedCalls::mayChange)))
                        : one)
            .toList());
  }

  private void add(Context context, TableName table) {
    context.find(table).ifPresent(found -> found.create().columns().forEach(this::add));
  }

  private void add(Column column) {
    Optional<Expression> value = column.defaults().flatMap(Column.Default::expression);
    CorrectedCalls calls = CorrectedCalls.over(types);
    column
        .type()
        .or(() -> Optional.ofNullable(types.get(column.name())))
        .or(() -> value.flatMap(one -> calls.typeOf(calls.all(one, CorrectedCalls::castsToTime))))
        .ifPresent(type -> types.put(column.name(), type));
    value.ifPresent(defaults::add);
  }

  @Override
  protected Expression expression(Expression expression) {
    Predicate<FunctionCall> wanted =
        defaults.contains(expression) ? CorrectedCalls::mayChange : CorrectedCalls::castsToTime;
    return CorrectedCalls.over(types).all(expression, wanted);
  }
}
