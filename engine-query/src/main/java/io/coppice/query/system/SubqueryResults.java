package io.coppice.query.system;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.StatementRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Finds the results of subqueries in a mutation's command. {@code MutationResolver} stores them as
 * constant calls of {@code CAST} and {@code tuple}, or as {@link StoredSets}. Such a call counts
 * also if a user wrote it. Stateless.
 */
final class SubqueryResults {
  private static final String HIDDEN = "[HIDDEN]";

  private SubqueryResults() {}

  static boolean mayBeIn(String command) {
    return !masked(command).equals(command);
  }

  /** The command without them. It keeps its kind and columns, by which KILL checks privileges. */
  static String masked(String command) {
    if (!command.contains("CAST(") && !command.contains("tuple(") && !StoredSets.mayBeIn(command)) {
      return command;
    }
    try {
      Alter given = new Alter(TableName.of("t"), Parser.alterCommands(command), Map.of());
      Alter masked =
          (Alter) Parser.replacingCalls(new EmptySets().statement(given), SubqueryResults::masked);
      if (masked.equals(given)) {
        return command;
      }
      String text =
          masked.commands().stream().map(Alter.Command::text).collect(Collectors.joining(", "));
      return command.startsWith("(") ? "(" + text + ")" : text;
    } catch (EngineException notUnderstood) {
      Heap.rethrowIfFull(notUnderstood);
      return HIDDEN;
    }
  }

  private static Expression masked(Expression.FunctionCall call) {
    return (call.name().equals("CAST") && !isPlainCast(call)
                || call.name().equals("tuple") && !call.operator()
                || StoredSets.digest(call).isPresent())
            && !call.arguments().isEmpty()
            && ExpressionRewriter.freeNames(call).isEmpty()
        ? new Literal.StringLiteral(HIDDEN)
        : call;
  }

  /** Masks an empty tuple after IN. Elsewhere it is no result, as in PARTITION tuple(). */
  private static final class EmptySets extends StatementRewriter {
    @Override
    protected Expression expression(Expression given) {
      Expression whole = ExpressionRewriter.withChildren(given, this::expression);
      if (whole instanceof Expression.FunctionCall call
          && Functions.has(call.name(), FunctionDeclaration.Trait.TAKES_SET)
          && call.arguments().size() == 2
          && call.arguments().get(1) instanceof Expression.FunctionCall set
          && set.name().equals("tuple")
          && set.arguments().isEmpty()) {
        return new Expression.FunctionCall(
            call.name(),
            call.parameters(),
            List.of(call.arguments().get(0), new Literal.StringLiteral(HIDDEN)),
            call.operator());
      }
      return whole;
    }

    @Override
    protected Query.Body query(Query.Body body) {
      return body;
    }
  }

  /** A scalar subquery is Nullable if its type can be, so this is a parameter or a user's text. */
  private static boolean isPlainCast(Expression.FunctionCall cast) {
    if (cast.arguments().size() != 2
        || !(cast.arguments().get(1) instanceof Literal.StringLiteral name)) {
      return false;
    }
    DataType type = Parser.type(name.value());
    return !type.nullable() && !type.isContainer() && type.canBecomeNullable();
  }
}
