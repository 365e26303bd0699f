package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.catalog.Catalog;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import io.coppice.query.plan.Expressions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The conditions of {@code additional_table_filters}. Stateless. */
final class TableFilters {
  private static final String TEXT = "'(?:[^'\\\\]|\\\\.|'')*+'";
  private static final Pattern ENTRY =
      Pattern.compile("\\G\\s*[{,]\\s*(" + TEXT + ")\\s*:\\s*(" + TEXT + ")", Pattern.DOTALL);

  private TableFilters() {}

  static boolean isEmpty(Context context) {
    return QueryKeys.ADDITIONAL_TABLE_FILTERS.in(context.settings()).matches("\\s*(\\{\\s*})?\\s*");
  }

  /** The condition for what a FROM names, which the setting knows by its name or its alias. */
  static Optional<Expression> of(Context context, Select.Source source) {
    if (isEmpty(context) || !(source instanceof Select.Source.Table table)) {
      return Optional.empty();
    }
    TableName name = table.name().in(context.database());
    String database = name.database().orElseThrow();
    Set<String> names = new HashSet<>(source.alias().stream().toList());
    names.add(database + "." + name.table());
    if (database.equals(context.database())) {
      names.add(name.table());
    }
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
    StringJoiner map = new StringJoiner(", ", "{", "}");
    for (Map.Entry<String, String> entry : entries(context)) {
      String key = entry.getKey();
      String condition = ": " + Identifiers.quoteString(qualified(context, entry).text());
      if (!key.contains(".")) {
        map.add(Identifiers.quoteString(context.database() + "." + key) + condition);
      }
      // A name without a database may still be an alias.
      if (new ViewStatements(context).find(TableName.of(database, key)).isEmpty()) {
        map.add(Identifiers.quoteString(key) + condition);
      }
    }
    Map<String, Literal> all = without(context);
    all.put(QueryKeys.ADDITIONAL_TABLE_FILTERS.name(), new Literal.StringLiteral(map.toString()));
    return all;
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
  static void requireQualified(Context context) {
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
          "other servers run this statement, so name the database of each table in %s",
          QueryKeys.ADDITIONAL_TABLE_FILTERS);
    }
  }

  /** The name and the condition of each entry that has one. */
  private static List<Map.Entry<String, String>> entries(Context context) {
    String map = QueryKeys.ADDITIONAL_TABLE_FILTERS.in(context.settings());
    List<Map.Entry<String, String>> entries = new ArrayList<>();
    int end = 0;
    for (Matcher entry = ENTRY.matcher(map); entry.find(); end = entry.end()) {
      String condition = text(entry.group(2));
      if (!condition.isBlank()) {
        entries.add(Map.entry(text(entry.group(1)), condition));
      }
    }
    if (end == 0 || !map.substring(end).strip().equals("}")) {
      throw new EngineException(
          ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED,
          "additional_table_filters: expected a map such as {'table': 'condition'}");
    }
    return entries;
  }

  private static String text(String quoted) {
    return ((Literal.StringLiteral) Parser.expression(quoted)).value();
  }
}
