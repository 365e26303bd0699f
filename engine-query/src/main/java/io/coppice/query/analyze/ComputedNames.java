package io.coppice.query.analyze;

import io.coppice.engine.access.Permissions;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.query.context.Context;
import io.coppice.query.shard.ShardFunctions;
import java.util.List;

/**
 * Refuses a restricted user's view that computes the name of a table. Other servers read a view
 * with all rights, and could compute another name than the initiator has checked.
 */
final class ComputedNames extends QueryRewriter {
  private final Permissions access;

  private ComputedNames(Permissions access) {
    this.access = access;
  }

  static void refuse(Context context, Query.Body query) {
    new ComputedNames(context.access()).query(query, KnownColumns.scope(context));
  }

  /** Whether a text is the same wherever and whenever it is computed. */
  static boolean isFixed(Expression text) {
    return text.bare() instanceof Literal
        || text.bare() instanceof FunctionCall call
            && (call.name().equals("concat") || QualifiedNames.isOfDatabase(call))
            && call.arguments().stream().allMatch(ComputedNames::isFixed);
  }

  @Override
  protected Select.Source source(Select.Source source, NameScope scope) {
    if (source instanceof Select.Source.Function function) {
      List<Expression> arguments =
          function.call().arguments().stream()
              .map(argument -> QualifiedNames.withValues(argument, scope).bare())
              .toList();
      String name = function.call().name();
      if (!arguments.stream().limit(namingCount(name, arguments)).allMatch(ComputedNames::isName)) {
        throw access.deniedAll(name + "() of a computed name in a view");
      }
    }
    return super.source(source, scope);
  }

  /** How many of the first arguments choose servers or tables. */
  private static int namingCount(String function, List<Expression> arguments) {
    if (ShardFunctions.NAMES.contains(function)) {
      return arguments.size() > 1 && hasDatabase(arguments.get(1)) ? 2 : 3;
    }
    return function.equalsIgnoreCase(MergeFunction.NAME) || function.equalsIgnoreCase("dictionary")
        ? arguments.size()
        : 0;
  }

  private static boolean hasDatabase(Expression table) {
    return table instanceof Expression.Identifier name
        ? name.parts().size() > 1
        : table.text().contains(".");
  }

  static boolean isName(Expression argument) {
    return argument instanceof Expression.Identifier
        || isFixed(argument)
        || argument instanceof FunctionCall call
            && call.name().equalsIgnoreCase("REGEXP")
            && call.arguments().stream().allMatch(ComputedNames::isFixed);
  }
}
