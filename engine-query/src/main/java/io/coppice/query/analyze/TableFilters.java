package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.catalog.Catalog;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.TableFilterText;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.TableRewriter;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Relation;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** The conditions of {@code additional_table_filters}. Stateless. */
public final class TableFilters {
  private TableFilters() {}

  public static boolean isEmpty(Context context) {
    return TableFilterText.isEmpty(QueryKeys.ADDITIONAL_TABLE_FILTERS.in(context.settings()));
  }

  /** The condition for what a FROM names, which the setting knows by its name or its alias. */
  public static Optional<Expression> of(Context context, Select.Source source) {
    if (isEmpty(context)) {
      return Optional.empty();
    }
    Set<String> names = new HashSet<>(source.alias().stream().toList());
    if (source instanceof Select.Source.Table table) {
      names.addAll(keys(context, table.name()));
    } else if (source instanceof Select.Source.Function function) {
      names.addAll(keysOfCall(context, function.call().name()));
    } else {
      return Optional.empty(); // the tables inside a subquery have their own filters
    }
    return condition(context, names);
  }

  /** As {@link #of(Context, Select.Source)}, where a query of WITH may have the name of a table. */
  static Optional<Expression> of(
      Context context, Select.Source source, Relation rows, QueryPlanner planner) {
    if (isEmpty(context)) {
      return Optional.empty();
    }
    Optional<Expression> found =
        source instanceof Select.Source.Table table && planner.hidesTable(table.name())
            ? condition(context, Set.copyOf(source.alias().stream().toList()))
            : of(context, source);
    TableRewriter unhiding =
        new TableRewriter() {
          @Override
          protected Select.Source table(Select.Source.Table table, NameScope scope) {
            return new Select.Source.Table(
                unhidden(table.name()).orElse(table.name()), table.alias());
          }

          @Override
          protected Optional<Expression> set(TableName name, NameScope scope) {
            return unhidden(name).map(one -> identifier(one));
          }

          private Optional<TableName> unhidden(TableName name) {
            return Optional.of(name)
                .filter(planner::hidesTable)
                .map(one -> one.in(context.database()));
          }
        };
    NameScope scope =
        KnownColumns.scope(context.under(without(context)))
            .withVariables(List.copyOf(rows.types().keySet()));
    return found.map(condition -> unhiding.expression(condition, scope));
  }

  private static List<String> keys(Context context, TableName name) {
    String database = name.database().orElse(context.database());
    String full = database + "." + name.table();
    return database.equals(context.database()) ? List.of(full, name.table()) : List.of(full);
  }

  /** The keys for a table function in any letter case, or for a view with parameters. */
  private static List<String> keysOfCall(Context context, String name) {
    return TableFunctionRules.hasRule(name)
        ? entries(context).stream()
            .map(Map.Entry::getKey)
            .filter(("_table_function." + name)::equalsIgnoreCase)
            .toList()
        : keys(context, EngineObjects.name(name, context.database()));
  }

  private static Optional<Expression> condition(Context context, Set<String> names) {
    return Expressions.chain(
        "and",
        entries(context).stream()
            .filter(entry -> names.contains(entry.getKey()))
            .map(entry -> Parser.expression(entry.getValue()))
            .toList());
  }

  /** The settings without this one. */
  static Map<String, Literal> without(Context context) {
    Map<String, Literal> rest = new LinkedHashMap<>(context.settings());
    rest.remove(QueryKeys.ADDITIONAL_TABLE_FILTERS.name());
    return rest;
  }

  /** The settings, with filters that mean in another database what they mean in the current one. */
  static Map<String, Literal> qualified(Context context, String database) {
    if (isEmpty(context) || database.equals(context.database())) {
      return context.settings();
    }
    Map<String, Literal> all = without(context);
    all.put(
        QueryKeys.ADDITIONAL_TABLE_FILTERS.name(),
        qualified(context, key -> context.find(TableName.of(database, key)).isEmpty()));
    return all;
  }

  /** The filters of a SETTINGS clause, as they mean the same in any database. */
  static Literal qualified(Context context, Literal filters, Predicate<String> isAlias) {
    Map<String, Literal> all = without(context);
    all.put(QueryKeys.ADDITIONAL_TABLE_FILTERS.name(), filters);
    Context own = context.under(all);
    return isEmpty(own)
        ? filters
        : qualified(own, isAlias.or(key -> own.find(TableName.of(key)).isEmpty()));
  }

  /**
   * @param mayBeAlias whether a name without a database is also kept as it is
   */
  private static Literal qualified(Context context, Predicate<String> mayBeAlias) {
    List<Map.Entry<String, String>> entries = new ArrayList<>();
    for (Map.Entry<String, String> entry : entries(context)) {
      String key = entry.getKey();
      String condition = qualified(context, entry).text();
      if (!key.contains(".")) {
        entries.add(Map.entry(context.database() + "." + key, condition));
      }
      if (key.contains(".") || mayBeAlias.test(key)) {
        entries.add(Map.entry(key, condition));
      }
    }
    return new Literal.StringLiteral(TableFilterText.of(entries));
  }

  /** Refuses filters that name a file or a URL without its grant. Rewriting them checks that. */
  static void requireSources(Context context) {
    for (Map.Entry<String, String> entry : entries(context)) {
      Context plain = context.under(without(context));
      new QualifiedNames(plain, QualifiedNames.Place.VIEW)
          .expression(Parser.expression(entry.getValue()), KnownColumns.scope(plain));
    }
  }

  private static Expression qualified(Context context, Map.Entry<String, String> entry) {
    Expression condition = Parser.expression(entry.getValue());
    Context plain = context.under(without(context));
    Select.Source table =
        new Select.Source.Table(
            EngineObjects.name(entry.getKey(), context.database()), Optional.empty());
    QualifiedNames names = new QualifiedNames(plain, QualifiedNames.Place.VIEW_ELSEWHERE);
    Expression qualified =
        names.expression(
            condition, KnownColumns.scope(plain).over(List.of(table), List.of(condition)));
    names.refuseTableOfSession("the filters in a view or on a shard");
    return qualified;
  }

  /** Refuses filters that the hosts of a DDL statement would read in another database. */
  public static void requireQualified(Context context) {
    if (!isEmpty(context)
        && !context.database().equals(Catalog.DEFAULT_DATABASE)
        && entries(context).stream()
            .anyMatch(
                entry ->
                    !entry.getKey().contains(".")
                        || !qualified(context, entry)
                            .equals(Parser.expression(entry.getValue())))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the setting %s names a table without its database, and other servers that run this statement could take another table; name the database of each table in that setting",
          QueryKeys.ADDITIONAL_TABLE_FILTERS);
    }
  }

  private static List<Map.Entry<String, String>> entries(Context context) {
    return TableFilterText.entries(QueryKeys.ADDITIONAL_TABLE_FILTERS.in(context.settings()));
  }
}
