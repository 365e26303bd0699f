package io.coppice.query.insert;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.analyze.ObjectCalls;
import io.coppice.query.analyze.TableFilters;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.rowformat.read.FormerTypes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The fields of a file's groups that an INSERT at most copies, into columns that would store a NULL
 * as the same default. Thread-safe.
 */
final class CopiedFields {
  /** The names that the query computes with, each as by {@link #dotted}. */
  private final List<String> operands;

  /** The names that it sorts by, likewise. The order can decide which row a table keeps. */
  private final List<String> sortKeys;

  private final Map<List<String>, Boolean> known = new ConcurrentHashMap<>();

  private CopiedFields(Set<String> operands, Set<String> sortKeys) {
    this.operands = operands.stream().map(name -> dotted(List.of(name))).toList();
    this.sortKeys = sortKeys.stream().map(name -> dotted(List.of(name))).toList();
  }

  /** Empty if any field may matter. */
  static Optional<CopiedFields> of(
      Context context, Query.Body query, List<OutputColumn> given, List<ColumnDefinition> target) {
    if (!(query instanceof Select select)
        || !goesRowByRow(select)
        || dependsOnOrder(context, select)
        || !storesDefaults(given, target)) {
      return Optional.empty();
    }
    List<Expression> computed = new ArrayList<>(select.items());
    computed.removeIf(item -> item instanceof Expression.Asterisk);
    select.orderBy().forEach(order -> computed.add(order.expression()));
    computed.removeIf(item -> item instanceof Expression.Identifier);
    select.prewhere().ifPresent(computed::add);
    select.where().ifPresent(computed::add);
    Map<String, Literal> settings = new HashMap<>(context.settings());
    settings.putAll(select.settings());
    TableFilters.of(context.under(settings), select.from().orElseThrow()).ifPresent(computed::add);
    computed.removeIf(item -> onlyRenames(item, select, given, target));
    Set<String> operands = new HashSet<>();
    computed.forEach(one -> one.collectNames(operands));
    ObjectCalls calls = new ObjectCalls(context, false);
    return computed.stream().allMatch(one -> namesItsOperands(one, calls))
        ? Optional.of(new CopiedFields(operands, sortKeys(select, given)))
        : Optional.empty();
  }

  /** Whether a field is one of these. */
  boolean has(List<String> path) {
    return known.computeIfAbsent(
        path,
        field ->
            Stream.concat(operands.stream(), sortKeys.stream())
                .noneMatch(name -> mayHold(name, field)));
  }

  /** Whether all fields of a column of the query are. */
  boolean hasAllOf(OutputColumn column) {
    return operands.isEmpty()
        || (column.type().contains(DataType::isTuple) && has(List.of(column.name())));
  }

  private static Set<String> sortKeys(Select select, List<OutputColumn> given) {
    Set<String> keys = new HashSet<>();
    if (select.orderByAll()) {
      given.forEach(column -> keys.add(column.name()));
    }
    for (Select.OrderElement order : select.orderBy()) {
      order.expression().collectNames(keys);
      if (order.expression() instanceof Literal.IntegerLiteral position) {
        int place = position.value().intValue();
        keys.add(given.get(Math.floorMod(place > 0 ? place - 1 : place, given.size())).name());
      }
    }
    for (Expression item : select.items()) {
      if (item instanceof Expression.Aliased named && keys.contains(named.alias())) {
        item.collectNames(keys);
      }
    }
    return keys;
  }

  /** Only another column, or another field of the same group, surely does not hold a field. */
  private static boolean mayHold(String name, List<String> field) {
    String group = dotted(field.subList(0, field.size() - 1));
    boolean sibling =
        name.startsWith(group) && !name.endsWith(group) && !name.contains(dotted(field));
    return name.contains(dotted(field.subList(0, 1))) && !sibling;
  }

  private static String dotted(List<String> path) {
    return ("." + String.join(".", path) + ".").toLowerCase(Locale.ROOT);
  }

  private static boolean namesItsOperands(Expression expression, ObjectCalls calls) {
    if (expression instanceof Expression.FunctionCall call
        && calls
            .expanded(call)
            .filter(body -> !names(call).containsAll(names(body)) || !namesItsOperands(body, calls))
            .isPresent()) {
      return false;
    }
    return !(expression instanceof Expression.Asterisk
            || expression instanceof Expression.Columns
            || expression instanceof Expression.Subquery
            || expression instanceof Expression.Over)
        && expression.children().stream().allMatch(one -> namesItsOperands(one, calls));
  }

  private static Set<String> names(Expression expression) {
    Set<String> names = new HashSet<>();
    expression.collectNames(names);
    return names;
  }

  /** Whether an item copies under an alias that nothing else uses. */
  private static boolean onlyRenames(
      Expression item, Select select, List<OutputColumn> given, List<ColumnDefinition> target) {
    return item instanceof Expression.Aliased named
        && named.inner() instanceof Expression.Identifier
        && select.items().contains(item)
        && Stream.of(
                select.items().stream().filter(one -> !one.equals(item)),
                select.prewhere().stream(),
                select.where().stream(),
                select.orderBy().stream().map(Select.OrderElement::expression))
            .flatMap(all -> all)
            .flatMap(one -> names(one).stream())
            .noneMatch(name -> dotted(List.of(name)).contains(dotted(List.of(named.alias()))))
        && IntStream.range(0, given.size())
            .filter(i -> given.get(i).name().equals(named.alias()))
            .allMatch(
                i ->
                    target.get(i).expression().isEmpty()
                        && keepsDefaults(given.get(i).type(), target.get(i).type()));
  }

  private static boolean goesRowByRow(Select select) {
    return select.from().orElse(null) instanceof Select.Source.Function source
        && source.call().name().matches("(?i)file|s3|url|format")
        && select.with().isEmpty()
        && select.joins().isEmpty()
        && !select.distinct()
        && !select.groupByAll()
        && select.groupBy().isEmpty()
        && Stream.of(select.having(), select.qualify(), select.limitBy())
            .allMatch(Optional::isEmpty);
  }

  /** Whether ORDER BY decides which rows there are. */
  private static boolean dependsOnOrder(Context context, Select select) {
    return (select.orderByAll() || !select.orderBy().isEmpty())
        && (select.limit().isPresent()
            || select.offset().isPresent()
            || select.orderBy().stream().anyMatch(order -> order.fill().isPresent())
            || Stream.of(context.settings(), select.settings())
                .anyMatch(
                    stated -> QueryKeys.LIMIT.in(stated) > 0 || QueryKeys.OFFSET.in(stated) > 0));
  }

  private static boolean storesDefaults(List<OutputColumn> given, List<ColumnDefinition> target) {
    if (given.size() != target.size()) {
      return false;
    }
    for (int i = 0; i < given.size(); i++) {
      DataType type = given.get(i).type();
      boolean isField = given.get(i).name().contains(".") && !type.nullable();
      if ((isField && target.get(i).expression().isPresent())
          || ((isField || type.contains(DataType::isTuple))
              && !keepsDefaults(type, target.get(i).type()))) {
        return false;
      }
    }
    return true;
  }

  private static boolean keepsDefaults(DataType given, DataType target) {
    DataType to = target.withoutLowCardinality();
    return given.isContainer()
        ? given.kind() == to.kind()
            && given.children().size() == to.children().size()
            && (!(given instanceof DataType.TupleType a && to instanceof DataType.TupleType b)
                || IntStream.range(0, a.elements().size())
                    .allMatch(
                        i ->
                            b.elements().get(i).name().isEmpty()
                                || b.elements().get(i).name().equals(a.elements().get(i).name())))
            && IntStream.range(0, to.children().size())
                .allMatch(i -> keepsDefaults(given.children().get(i), to.children().get(i)))
        : given.nullable() || (!to.holdsNull() && FormerTypes.sameDefault(given, to));
  }
}
