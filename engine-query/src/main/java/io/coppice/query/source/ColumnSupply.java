package io.coppice.query.source;

import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.ProjectRows;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Makes the declared columns of a table from rows that may lack some, or have other types. A
 * missing column is computed from its expression, or else has its type's default. Immutable.
 */
public final class ColumnSupply {
  /** A default contains those that it names, so a chain of them could double with each column. */
  private static final int MAX_NESTED_DEFAULTS = 32;

  private final DeclaredColumns declared;
  private final Map<String, DataType> given;
  private final Map<String, Expression> constants;

  /** The given columns whose NULLs stand for their DEFAULT. */
  private final Set<String> defaulted;

  /** Whether the rows are those of a file, where a missing Date32 is 1970-01-01. */
  private final boolean ofFile;

  /**
   * @param given the columns of the rows
   * @param constants the values of hidden columns
   */
  public ColumnSupply(
      DeclaredColumns declared, Map<String, DataType> given, Map<String, Expression> constants) {
    this(declared, given, constants, Set.of(), false);
  }

  /**
   * The supply for the rows of a file.
   *
   * @param defaulted the given columns whose NULLs stand for their DEFAULT
   */
  public static ColumnSupply ofFile(
      DeclaredColumns declared, Map<String, DataType> given, Set<String> defaulted) {
    return new ColumnSupply(declared, given, Map.of(), defaulted, true);
  }

  private ColumnSupply(
      DeclaredColumns declared,
      Map<String, DataType> given,
      Map<String, Expression> constants,
      Set<String> defaulted,
      boolean ofFile) {
    this.defaulted = defaulted;
    this.ofFile = ofFile;
    this.declared = declared;
    this.given = given;
    this.constants = constants;
  }

  /** The given column of a name, with the declared type. */
  public static Expression converted(ColumnDefinition column, Map<String, DataType> given) {
    Expression value = Expression.Identifier.of(column.name());
    return column.type().equals(given.get(column.name()))
        ? value
        : ExpressionCompiler.stored(value, column.type());
  }

  /** A declared column, over the given ones. */
  public Expression value(String name) {
    Optional<ColumnDefinition> found = declared.column(name);
    if (found.isEmpty()) {
      return constants.get(name);
    }
    ColumnDefinition column = found.get();
    if (isComplete(name)) {
      return converted(column, given);
    }
    Expression value =
        ExpressionCompiler.stored(
            column.expression().map(this::over).orElseGet(() -> defaultOfType(column)),
            column.type());
    if (!defaulted.contains(name)) {
      return value;
    }
    Expression own = Expression.Identifier.of(name);
    return ExpressionCompiler.stored(
        FunctionCall.of(
            "if", FunctionCall.of("isNull", own), value, FunctionCall.of("assumeNotNull", own)),
        column.type());
  }

  /** Whether a column is given, and needs no default. */
  public boolean isComplete(String name) {
    return given.containsKey(name) && !defaulted.contains(name);
  }

  private Expression defaultOfType(ColumnDefinition column) {
    return ofFile
            && column.stored()
            && column.type().bare() == PlainType.DATE32
            && !column.type().holdsNull()
        ? new Literal.StringLiteral("1970-01-01")
        : FunctionCall.of(
            "defaultValueOfTypeName", new Literal.StringLiteral(column.type().text()));
  }

  /** An expression of declared columns, over the given ones. */
  public Expression over(Expression expression) {
    return ExpressionRewriter.replaceNames(
        expression,
        name ->
            declared.column(name.name()).isPresent() || constants.containsKey(name.name())
                ? value(name.name())
                : name);
  }

  /**
   * The columns that must be computed and be {@linkplain #with given} before some others, each
   * after those that it names. A default like {@code rand()} is one, so that all defaults that name
   * it see one value. So is a column whose subcolumn a default names, and one whose expression
   * would be too large to repeat.
   */
  public List<OutputColumn> computedFirst(List<String> names) {
    Map<String, Integer> ordered = new LinkedHashMap<>();
    Set<String> first = new HashSet<>();
    Set<String> seen = new HashSet<>();
    names.forEach(name -> collect(name, seen, ordered, first));
    return ordered.keySet().stream()
        .filter(first::contains)
        .map(name -> new OutputColumn(name, declared.column(name).orElseThrow().type()))
        .toList();
  }

  /**
   * Returns how many defaults the value of a name contains.
   *
   * @param ordered gets that count for each column, after those that it names
   */
  private int collect(
      String used, Set<String> seen, Map<String, Integer> ordered, Set<String> first) {
    String name = TableDependencies.owner(used, one -> declared.column(one).isPresent());
    ColumnDefinition column = isComplete(name) ? null : declared.column(name).orElse(null);
    if (column == null) {
      return 0;
    }
    if (!name.equals(used) || isRandom(name)) {
      first.add(name);
    }
    if (seen.add(name)) {
      int count = 1;
      for (Expression.Identifier one :
          column.expression().map(ExpressionRewriter::freeNames).orElse(List.of())) {
        count += collect(one.name(), seen, ordered, first);
      }
      ordered.put(name, count);
      if (count > MAX_NESTED_DEFAULTS) {
        first.add(name);
      }
    }
    return first.contains(name) ? 0 : ordered.getOrDefault(name, 0);
  }

  /** Whether a column has a default like {@code rand()}. */
  public boolean isRandom(String name) {
    return declared
        .column(name)
        .filter(column -> column.defaultKind() != DefaultKind.ALIAS)
        .flatMap(ColumnDefinition::expression)
        .filter(value -> !Effects.isRepeatable(value))
        .isPresent();
  }

  /** The supply for rows that have all values of one more column. */
  public ColumnSupply with(OutputColumn column) {
    Map<String, DataType> more = new HashMap<>(given);
    more.put(column.name(), column.type());
    Set<String> left = new HashSet<>(defaulted);
    left.remove(column.name());
    return new ColumnSupply(declared, more, constants, left, ofFile);
  }

  /** A declared column, compiled over the given ones. A default that no row takes cannot fail. */
  public TypedExpression compile(Context context, String name) {
    return context.compiler(given).compileGuarded(value(name));
  }

  /** The named columns of those rows for which a condition holds. The rows are taken over. */
  public Rows rows(Context context, Rows from, List<String> names, Optional<Expression> filter)
      throws IOException {
    try {
      Rows input = from;
      ColumnSupply supply = this;
      for (OutputColumn first : computedFirst(names)) {
        ExpressionCompiler kept = context.compiler(input.types());
        List<OutputColumn> columns = new ArrayList<>(input.columns());
        List<TypedExpression> values = new ArrayList<>();
        columns.forEach(one -> values.add(kept.compile(Expression.Identifier.of(one.name()))));
        columns.add(first);
        values.add(supply.compile(context, first.name()));
        input = new ProjectRows(input, columns, values, context.allocator());
        supply = supply.with(first);
      }
      ExpressionCompiler compiler = context.compiler(input.types());
      Rows named =
          new ProjectRows(
              input,
              names.stream()
                  .map(name -> new OutputColumn(name, declared.types().get(name)))
                  .toList(),
              names.stream().map(supply::value).map(compiler::compile).toList(),
              context.allocator());
      return filter.isEmpty()
          ? named
          : new FilterRows(
              named, Conditions.compile(context, filter.get(), named.types()), context.allocator());
    } catch (RuntimeException | Error e) {
      from.close();
      throw e;
    }
  }
}
