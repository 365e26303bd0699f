package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.query.plan.Expressions;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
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
    String map = QueryKeys.ADDITIONAL_TABLE_FILTERS.in(context.settings());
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
    List<Expression> conditions = new ArrayList<>();
    int end = 0;
    for (Matcher entry = ENTRY.matcher(map); entry.find(); end = entry.end()) {
      String condition = text(entry.group(2));
      if (names.contains(text(entry.group(1))) && !condition.isBlank()) {
        conditions.add(Parser.expression(condition));
      }
    }
    if (end == 0 || !map.substring(end).strip().equals("}")) {
      throw new EngineException(
          ErrorCode.CANNOT_PARSE_INPUT_ASSERTION_FAILED,
          "additional_table_filters: expected a map such as {'table': 'condition'}");
    }
    return Expressions.chain("and", conditions);
  }

  private static String text(String quoted) {
    return ((Literal.StringLiteral) Parser.expression(quoted)).value();
  }
}
