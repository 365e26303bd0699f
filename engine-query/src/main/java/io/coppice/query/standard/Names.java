package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.TableName;
import io.coppice.query.system.SystemTables;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;

/** Finds what a name means. An equal name counts first, and then one that differs in case. */
final class Names {
  private Names() {}

  /** The elements that have a name. */
  static <T> List<T> matching(Collection<T> all, Function<T, String> nameOf, String name) {
    List<T> alike = all.stream().filter(one -> nameOf.apply(one).equalsIgnoreCase(name)).toList();
    List<T> equal = alike.stream().filter(one -> nameOf.apply(one).equals(name)).toList();
    return equal.isEmpty() ? alike : equal;
  }

  /** The only element that has a name, if there is any. */
  static <T> Optional<T> find(Collection<T> all, Function<T, String> nameOf, String name) {
    List<T> found = matching(all, nameOf, name);
    if (found.size() > 1) {
      throw ambiguous(name);
    }
    return found.stream().findFirst();
  }

  static EngineException ambiguous(String name) {
    return EngineException.of(
        ErrorCode.AMBIGUOUS_IDENTIFIER,
        "the name %s is ambiguous; qualify it with its table, or spell it in its exact case",
        name);
  }

  /** The spelling that a name has among some names, or else its own. */
  static String spelled(Collection<String> all, String name) {
    return find(all, one -> one, name).orElse(name);
  }

  /**
   * A table's name as the catalog spells it.
   *
   * @param ofSession the names of the session's temporary tables and inputs
   */
  static TableName table(
      CatalogVersion catalog, String current, Collection<String> ofSession, TableName name) {
    if (name.database().isEmpty() && !matching(ofSession, one -> one, name.table()).isEmpty()) {
      return TableName.of(spelled(ofSession, name.table()));
    }
    Optional<String> database = name.database().map(given -> database(catalog, given));
    String in = database.orElse(current);
    if (in.equals(SystemTables.DATABASE)) {
      return new TableName(database, name.table().toLowerCase(Locale.ROOT));
    }
    if (catalog.find(TableName.of(in, name.table())).isPresent()) {
      return new TableName(database, name.table());
    }
    List<String> tables =
        catalog
            .names()
            .filter(one -> one.database().equals(Optional.of(in)))
            .map(TableName::table)
            .toList();
    return new TableName(database, spelled(tables, name.table()));
  }

  static String database(CatalogVersion catalog, String name) {
    return name.equalsIgnoreCase(SystemTables.DATABASE)
        ? SystemTables.DATABASE
        : spelled(catalog.databases().stream().map(one -> one.name()).toList(), name);
  }

  /** The label of a column that has no alias and is not a column itself. */
  static String label(Expression written) {
    return new QueryRewriter() {
      @Override
      public Expression expression(Expression part, NameScope scope) {
        Expression inner = super.expression(part, scope);
        if (!(inner instanceof FunctionCall call)) {
          return inner;
        }
        List<Expression> arguments = call.arguments();
        return switch (call.name()) {
          case StandardNodes.DECIMAL ->
              new Literal.FloatLiteral(
                  Double.parseDouble(((Literal.StringLiteral) arguments.get(0)).value()));
          case StandardNodes.CAST -> FunctionCall.of("CAST", arguments.get(0), arguments.get(1));
          case StandardNodes.EXTRACT -> new FunctionCall("date_part", List.of(), arguments, false);
          case StandardNodes.CONCAT -> new FunctionCall("concat", List.of(), arguments, false);
          case StandardNodes.AT_ZONE -> new FunctionCall("toTimeZone", List.of(), arguments, false);
          case StandardNodes.TRUTH, StandardNodes.SORT_KEY -> arguments.get(0);
          default ->
              StandardNodes.isOne(call.name())
                  ? new FunctionCall(StandardNodes.sign(call.name()), List.of(), arguments, false)
                  : call;
        };
      }
    }.expression(written, NameScope.of(source -> Optional.empty()))
        .text()
        .replaceAll("\\s*\\n\\s*", " ");
  }
}
