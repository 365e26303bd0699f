package io.coppice.query.exec;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.LeafTypes;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.TableDefinition;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * How far the order that a query asks for is that in which parts hold their rows.
 *
 * @param elements how many of ORDER BY, from the first, are in the order of the parts
 * @param reversed whether they are in it when parts are read from their ends
 */
public record KeyOrder(int elements, boolean reversed) {

  /**
   * The order of a table's parts, if it is one that ORDER BY begins with. Elements of the sorting
   * key that the condition fixes to one value may be left out.
   *
   * @param order columns, resolved
   * @param written the same elements with their directions
   * @param where the condition on rows
   */
  public static Optional<KeyOrder> of(
      TableDefinition table,
      ExpressionCompiler compiler,
      List<Expression> order,
      List<SortKey> written,
      Optional<Expression> where) {
    Set<String> fixed = new HashSet<>();
    where.ifPresent(condition -> fixed(condition, compiler, fixed));
    List<Expression> key = table.sortingKey();
    int elements = 0;
    Boolean reversed = null;
    for (int place = 0; place < key.size() && elements < order.size(); place++) {
      // What a function makes of columns is not compared while parts are merged.
      if (!(key.get(place).bare() instanceof Identifier column)) {
        break;
      }
      SortKey element = written.get(elements);
      boolean same =
          order.get(elements).bare() instanceof Identifier wanted
              && wanted.name().equals(column.name());
      boolean down = element.descending() != table.descending().get(place);
      boolean fits =
          same
              && (reversed == null || reversed == down)
              && ordered(compiler.typeOf(key.get(place)), element, down);
      if (fits) {
        reversed = down;
        elements++;
      } else if (!fixed.contains(column.name())) {
        break;
      }
    }
    return elements == 0 ? Optional.empty() : Optional.of(new KeyOrder(elements, reversed));
  }

  /** Whether the values that have no order of their own are where the query wants them. */
  private static boolean ordered(DataType type, SortKey element, boolean down) {
    boolean special = LeafTypes.holdsNullOrNaN(type);
    return !special || !down && !element.descending() && !element.nullsFirst();
  }

  /** Adds the columns that a condition fixes to one value. */
  private static void fixed(Expression condition, ExpressionCompiler compiler, Set<String> to) {
    if (!(condition.bare() instanceof FunctionCall call)) {
      return;
    }
    if (call.name().equals("and")) {
      call.arguments().forEach(argument -> fixed(argument, compiler, to));
    } else if (call.name().equals("equals") && call.arguments().size() == 2) {
      Expression left = call.arguments().get(0).bare();
      Expression right = call.arguments().get(1).bare();
      if (left instanceof Identifier column && fixes(right, left, compiler)) {
        to.add(column.name());
      } else if (right instanceof Identifier column && fixes(left, right, compiler)) {
        to.add(column.name());
      }
    }
  }

  /**
   * Whether one value of a column at most equals an expression. Several strings equal a
   * FixedString, and several decimals equal a float.
   */
  private static boolean fixes(Expression value, Expression column, ExpressionCompiler compiler) {
    TypedExpression constant = compiler.compile(value);
    DataType type = compiler.typeOf(column).bare();
    return constant.constantValue().isPresent()
        && (!constant.type().contains(DataType::isFixedString) || type.isFixedString())
        && (!constant.type().contains(DataType::isFloat)
            || type.isFloat()
            || type.isNativeInteger());
  }
}
