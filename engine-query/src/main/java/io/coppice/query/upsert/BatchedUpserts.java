package io.coppice.query.upsert;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.statement.Upsert;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.shard.Trees;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Writes a statement whose parameters are the columns of {@link ParameterRows} as one upsert.
 * Stateless.
 */
public final class BatchedUpserts {
  /** The calls whose results do not show how many digits an argument has. */
  private static final Pattern OF_NUMBERS =
      Pattern.compile(
          "(?i)and|or|not|(not)?equals|(less|greater)(OrEquals)?|is(Not)?Null|plus|minus|multiply"
              + "|negate|coalesce|greatest|least|if|multiIf");

  /** From this scale on, a text that is compared with a time is converted to the time's type. */
  private static final int MIN_TIME_SCALE = 6;

  private BatchedUpserts() {}

  /** The statement as an upsert, if it changes rows and no set of parameters reads other rows. */
  public static Optional<Upsert> of(Statement statement) {
    Optional<Upsert> upsert = Optional.empty();
    if (statement instanceof Upsert own && cells(own).isPresent()) {
      upsert = Optional.of(own);
    } else if (statement instanceof UpdateRows update && update.update().partition().isEmpty()) {
      Upsert.When set =
          Upsert.When.setting(
              Upsert.Match.MATCHED, Optional.empty(), update.update().assignments());
      upsert = joined(Upsert.Form.UPDATE, update, update.table(), update.update().where(), set);
    } else if (statement instanceof DeleteRows delete && delete.partition().isEmpty()) {
      Upsert.When all =
          Upsert.When.of(Upsert.Match.MATCHED, Optional.empty(), Upsert.Action.DELETE);
      upsert = joined(Upsert.Form.DELETE, delete, delete.table(), delete.where(), all);
    }
    return upsert.filter(
        one ->
            expressions(one).noneMatch(all -> ExpressionRewriter.any(all, BatchedUpserts::reads)));
  }

  private static Optional<Upsert> joined(
      Upsert.Form form, Statement written, TableName table, Expression where, Upsert.When only) {
    Select.Source sets =
        new Select.Source.Table(TableName.of(ParameterRows.TABLE), Optional.empty());
    return Optional.of(
        new Upsert(
            form,
            table,
            Optional.empty(),
            Select.of(List.of(new Expression.Asterisk()), sets),
            List.of(),
            Optional.of(where),
            List.of(only),
            written.settings()));
  }

  private static boolean reads(Expression part) {
    return part instanceof Expression.Subquery
        || part instanceof Expression.Over
        || (part instanceof FunctionCall call
            && (Functions.has(call.name(), Trait.LOOKUP)
                || call.name().matches("(?i)arrayJoin|unnest")
                || (Functions.has(call.name(), Trait.TAKES_SET)
                    && call.arguments().stream()
                        .skip(1)
                        .anyMatch(set -> set.bare() instanceof Identifier))));
  }

  private static Stream<Expression> expressions(Upsert upsert) {
    return Stream.of(
            cells(upsert).orElse(List.of()).stream(),
            upsert.on().stream(),
            upsert.cases().stream().flatMap(one -> one.condition().stream()),
            upsert.cases().stream().flatMap(one -> one.values().stream()))
        .flatMap(Function.identity());
  }

  /**
   * The statement with a conversion for each text that its WHERE compares with a time. A constant
   * would get it by itself.
   *
   * @param texts the parameters that are texts
   */
  public static Upsert withComparedTimes(
      Upsert upsert, Set<String> texts, List<ColumnDefinition> table) {
    if (upsert.form() != Upsert.Form.UPDATE && upsert.form() != Upsert.Form.DELETE) {
      return upsert;
    }
    return upsert.with(
        upsert.table(),
        upsert.source(),
        all -> ExpressionRewriter.replace(all, part -> withTime(part, texts, table)));
  }

  private static Optional<Expression> withTime(
      Expression part, Set<String> texts, List<ColumnDefinition> table) {
    if (!(part instanceof FunctionCall call
        && call.name().matches("equals|notEquals|(less|greater)(OrEquals)?")
        && call.arguments().size() == 2
        && call.arguments().get(0) instanceof Identifier column
        && call.arguments().get(1) instanceof Identifier text
        && texts.contains(text.name()))) {
      return Optional.empty();
    }
    List<DataType> types = typesOf(lastPart(column), table);
    return types.stream()
        .filter(type -> types.size() == 1 && type.isDateTime64() && type.scale() >= MIN_TIME_SCALE)
        .findFirst()
        .map(
            type ->
                FunctionCall.of(StandardNodes.CAST, text, new Literal.StringLiteral(type.text())))
        .map(time -> FunctionCall.operator(call.name(), column, time));
  }

  private static String lastPart(Identifier name) {
    return name.parts().get(name.parts().size() - 1);
  }

  private static List<DataType> typesOf(String column, List<ColumnDefinition> table) {
    return table.stream()
        .filter(one -> one.name().equalsIgnoreCase(column))
        .map(one -> one.type().bare())
        .toList();
  }

  /**
   * Whether no result shows that some parameters have got zeros at their end, as a text would.
   *
   * @param widened those parameters
   */
  public static boolean hidesDigits(
      Upsert upsert, Set<String> widened, List<ColumnDefinition> table) {
    Set<String> names = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    names.addAll(widened);
    List<Expression> cells = cells(upsert).orElse(List.of());
    if (upsert.form() == Upsert.Form.MERGE) { // its source passes them on as they are
      List<String> renamed =
          ((Select.Source.Subquery) ((Select) upsert.source()).from().orElseThrow()).columns();
      for (int i = 0; i < cells.size(); i++) {
        if (uses(cells.get(i), names)) {
          renamed.stream().skip(i).limit(1).forEach(names::add);
          if (cells.get(i) instanceof Expression.Aliased cell) {
            names.add(cell.alias());
          }
        }
      }
    }
    List<String> all =
        table.stream()
            .filter(one -> one.defaultKind() == DefaultKind.DEFAULT)
            .map(ColumnDefinition::name)
            .toList();
    for (Upsert.When one : upsert.cases()) {
      List<Expression> values = one.filling() == Upsert.Filling.LISTED ? one.values() : cells;
      List<String> columns = one.columns().isEmpty() ? all : one.columns();
      for (int i = 0; i < Math.min(values.size(), columns.size()); i++) {
        if (uses(values.get(i), names)
            && (one.filling() == Upsert.Filling.BY_NAME
                || !typesOf(columns.get(i), table).stream()
                    .allMatch(BatchedUpserts::hidesDigits))) {
          return false;
        }
      }
    }
    return expressions(upsert)
        .noneMatch(
            whole ->
                ExpressionRewriter.any(
                    whole,
                    part ->
                        part instanceof FunctionCall call
                            && uses(call, names)
                            && !hidesDigits(call)));
  }

  private static boolean hidesDigits(DataType type) {
    return type.isNumber() || type.isDateOrInstant() || type.isTimeOrTime64();
  }

  private static boolean hidesDigits(FunctionCall call) {
    return call.name().equals(StandardNodes.CAST)
        ? call.arguments().get(1) instanceof Literal.StringLiteral type
            && hidesDigits(Parser.type(type.value()).bare())
        : OF_NUMBERS.matcher(call.name()).matches();
  }

  private static boolean uses(Expression expression, Set<String> names) {
    return ExpressionRewriter.any(
        expression, part -> part instanceof Identifier name && names.contains(lastPart(name)));
  }

  /** The values of the one row that an INSERT or a MERGE has as its source. */
  private static Optional<List<Expression>> cells(Upsert upsert) {
    return switch (upsert.form()) {
      case INSERT -> cells(upsert.source());
      case MERGE ->
          ((Select) upsert.source()).from().orElseThrow() instanceof Select.Source.Subquery row
              ? cells(row.body())
              : Optional.empty();
      case UPDATE, DELETE -> Optional.empty();
    };
  }

  /** The values of a query that is one row of VALUES, or a SELECT without any clause. */
  public static Optional<List<Expression>> cells(Query.Body query) {
    if (!(query instanceof Select select)) {
      return Optional.empty();
    } else if (select.from().isEmpty()) {
      Select plain =
          Trees.withoutSource(Trees.of(select.items(), TableName.of(ParameterRows.TABLE)));
      return Optional.of(select.items())
          .filter(
              items ->
                  select.equals(plain)
                      && items.stream().noneMatch(Expression.Asterisk.class::isInstance));
    }
    if (select.from().get() instanceof Select.Source.Function source
        && source.call().name().equals("values")
        && source.call().arguments().size() == 1
        && source.call().arguments().get(0) instanceof FunctionCall row
        && row.name().equals("tuple")
        && select.equals(Select.of(List.of(new Expression.Asterisk()), source))) {
      return Optional.of(
          IntStream.range(0, row.arguments().size())
              .<Expression>mapToObj(
                  i -> new Expression.Aliased(row.arguments().get(i), "c" + (i + 1)))
              .toList());
    }
    return Optional.empty();
  }
}
