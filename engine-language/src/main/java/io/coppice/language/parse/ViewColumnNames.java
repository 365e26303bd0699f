package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.text.Identifiers;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Keeps the names of a view's columns when a table in their text is renamed. Stateless. */
final class ViewColumnNames {
  private static final Pattern IN = Pattern.compile("(?i)(global)?(not)?(null)?in");

  private ViewColumnNames() {}

  /**
   * Gives each changed item its former name as an alias, if the view uses that name. Any other item
   * gets aliases within.
   *
   * @param renamed the query of the view, with other names of tables
   */
  static Query.Body kept(CreateTable view, Query.Body renamed) {
    Query.Body former = view.view().orElseThrow().body();
    if (renamed.equals(former)) {
      return renamed;
    }
    Deque<Expression> items = new ArrayDeque<>();
    withItems(
        former,
        item -> {
          items.add(item);
          return item;
        });
    return withItems(
        renamed,
        item -> {
          Expression before = items.remove();
          String name = ColumnNames.of(before);
          return item.bare() instanceof Expression.Identifier || name.equals(ColumnNames.of(item))
              ? item
              : usedName(view, name)
                  .<Expression>map(used -> new Expression.Aliased(item, used))
                  .orElseGet(() -> withFormerNames(before, item, false));
        });
  }

  /**
   * Gives each changed argument its former name as an alias. A column is named after the aliases of
   * its arguments, so every name stays, however the item expands and whoever uses it.
   *
   * @param verbatim whether an identifier here keeps its qualifiers in the name of the column
   */
  private static Expression withFormerNames(Expression before, Expression now, boolean verbatim) {
    String name = ColumnNames.of(before);
    if (name.equals(ColumnNames.of(now)) || now instanceof Expression.Identifier && !verbatim) {
      return now;
    }
    if (before instanceof Expression.Columns former && now instanceof Expression.Columns columns) {
      Iterator<Expression> applied = former.applied().iterator();
      return new Expression.Columns(
          columns.qualifier(),
          columns.matching(),
          columns.except(),
          columns.replaced(),
          columns.exceptMatching(),
          columns.applied().stream()
              .map(
                  one -> {
                    Expression function = applied.next();
                    return one instanceof Expression.Lambda
                        ? ExpressionRewriter.withChildren(
                            one,
                            body -> withFormerNames(function.children().get(0), body, verbatim))
                        : one;
                  })
              .toList());
    }
    String function = now instanceof Expression.FunctionCall call ? call.name() : "";
    // ClickHouse parses no alias inside EXISTS.
    if (now.children().isEmpty()
        || function.equals("exists")
        || now.children().size() != before.children().size()) {
      return new Expression.Aliased(now, name);
    }
    boolean inside = verbatim || now instanceof Expression.Lambda || function.equals("untuple");
    Iterator<Expression> children = before.children().iterator();
    return ExpressionRewriter.withChildren(
        now,
        child -> {
          Expression former = children.next();
          return withFormerNames(
              former, child, inside || !children.hasNext() && IN.matcher(function).matches());
        });
  }

  /** Whether a view has a column such as {@code u.x}, which a join names after its table. */
  static boolean qualifiesColumn(CreateTable view, String table) {
    Pattern qualifier = Pattern.compile("(?<![\\w.'])" + Pattern.quote(table + "."));
    return view.text().contains("`" + table + ".")
        || view.columns().stream().anyMatch(column -> qualifier.matcher(column.name()).find());
  }

  /** The name of a stored column lacks the qualifiers that its query does not need. */
  private static Optional<String> usedName(CreateTable view, String name) {
    if (view.text().contains(Identifiers.backQuote(name))) {
      return Optional.of(name);
    }
    Pattern withOptionalQualifiers =
        Pattern.compile(
            Pattern.quote(name)
                .replaceAll("(?<=[( \\[.])[a-zA-Z_]\\w*\\.", "\\\\E(\\\\Q$0\\\\E)?\\\\Q"));
    return view.columns().stream()
        .map(column -> column.name())
        .filter(withOptionalQualifiers.asMatchPredicate())
        .findFirst();
  }

  private static Query.Body withItems(Query.Body query, UnaryOperator<Expression> change) {
    return new QueryRewriter() {
      @Override
      protected Expression item(Expression item, NameScope scope) {
        return change.apply(super.item(item, scope));
      }
    }.query(query, NameScope.of(source -> Optional.empty()));
  }
}
