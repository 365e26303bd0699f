package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.text.Identifiers;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Keeps the names of a view's columns when a table in their text is renamed. Stateless. */
final class ViewColumnNames {
  private ViewColumnNames() {}

  /**
   * Gives each changed item its former name as an alias, if the view uses that name.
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
          String name = ColumnNames.of(items.remove());
          return item.bare() instanceof Expression.Identifier || name.equals(ColumnNames.of(item))
              ? item
              : usedName(view, name)
                  .<Expression>map(used -> new Expression.Aliased(item, used))
                  .orElse(item);
        });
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
