package io.coppice.parts.scan;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.dynamic.Subcolumn;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.SubcolumnCalls;
import io.coppice.parts.table.TableDependencies;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A subcolumn of a column that has Variant, Dynamic or JSON values, as a column of a {@link Scan}.
 * Its name is the column's, a dot, and the subcolumn's. Where a part has the column as the table
 * does, only the subcolumn's streams are read. The functions that tell how a column is stored are
 * columns of this kind too, and so are the elements of any map or tuple.
 *
 * @param call that takes it out of the column's values
 */
@Internal
public record ScanSubcolumn(
    String name, String column, DataType columnType, Subcolumn steps, Expression call) {
  /** Stands in a name between the column and the function. No query has it in a path. */
  private static final String OF_LAYOUT = ".\uD800";

  private static final Map<String, Subcolumn.Layout> LAYOUTS =
      Map.of(
          "JSONDynamicPaths", Subcolumn.Layout.DYNAMIC_PATHS,
          "JSONDynamicPathsWithTypes", Subcolumn.Layout.DYNAMIC_PATHS,
          "JSONSharedDataPaths", Subcolumn.Layout.SHARED_PATHS,
          "JSONSharedDataPathsWithTypes", Subcolumn.Layout.SHARED_PATHS,
          "isDynamicElementInSharedData", Subcolumn.Layout.SHARED_VALUES);

  public DataType type() {
    return afterSteps()
        .map(after -> ExpressionCompiler.of(Map.of(column, steps.type())).typeOf(after))
        .orElse(steps.type());
  }

  /** What is computed from the result of the steps, which has the column's name there. */
  Optional<Expression> afterSteps() {
    if (steps != Subcolumn.Layout.DYNAMIC_PATHS && steps != Subcolumn.Layout.SHARED_PATHS) {
      return Optional.empty();
    }
    String function = name.endsWith("WithTypes") ? "JSONAllPathsWithTypes" : "JSONAllPaths";
    return Optional.of(FunctionCall.of(function, Identifier.of(column)));
  }

  private static Optional<ScanSubcolumn> ofLayout(
      String column, String function, Map<String, DataType> types) {
    DataType type = types.get(column);
    Subcolumn.Layout layout = LAYOUTS.get(function);
    String name = column + OF_LAYOUT + function;
    TypeKind needed = layout == Subcolumn.Layout.SHARED_VALUES ? TypeKind.DYNAMIC : TypeKind.JSON;
    return layout == null || type == null || type.kind() != needed || types.containsKey(name)
        ? Optional.empty()
        : Optional.of(
            new ScanSubcolumn(
                name, column, type, layout, FunctionCall.of(function, Identifier.of(column))));
  }

  /** The subcolumn of this name, unless a column has it. */
  public static Optional<ScanSubcolumn> named(String name, Map<String, DataType> types) {
    int mark = name.indexOf(OF_LAYOUT);
    if (mark >= 0) {
      return ofLayout(name.substring(0, mark), name.substring(mark + OF_LAYOUT.length()), types);
    }
    String column = TableDependencies.owner(name, types::containsKey);
    DataType type = types.get(column);
    if (column.equals(name) || !SubcolumnCalls.applyTo(type)) {
      return Optional.empty();
    }
    String rest = name.substring(column.length() + 1);
    Expression call = SubcolumnCalls.of(Identifier.of(column), rest);
    return Subcolumn.of(type, rest)
        .map(steps -> new ScanSubcolumn(name, column, type, steps, call));
  }

  /**
   * The keys or values of a map, or an element of a tuple, by its name. Empty if a column has that
   * name, or if the column has subcolumns that are {@link #named}.
   */
  public static Optional<ScanSubcolumn> ofElement(String name, Map<String, DataType> types) {
    String column = TableDependencies.owner(name, types::containsKey);
    DataType type = types.get(column);
    if (column.equals(name) || SubcolumnCalls.applyTo(type)) {
      return Optional.empty();
    }
    DataType entry = type instanceof MapType map ? map.entry() : type;
    for (int i = 0; entry instanceof TupleType tuple && i < tuple.elements().size(); i++) {
      if (name.equals(column + "." + tuple.elementName(i))) {
        Subcolumn element =
            new Subcolumn.OfElement(i, new Subcolumn.Whole(tuple.children().get(i)));
        Expression whole = Identifier.of(column);
        return Optional.of(
            type.isMap()
                ? new ScanSubcolumn(
                    name,
                    column,
                    type,
                    new Subcolumn.OfEach(element),
                    FunctionCall.of(i == 0 ? "mapKeys" : "mapValues", whole))
                : new ScanSubcolumn(
                    name,
                    column,
                    type,
                    element,
                    FunctionCall.of("tupleElement", whole, Literal.IntegerLiteral.of(i + 1L))));
      }
    }
    return Optional.empty();
  }

  /** The subcolumn that an expression is, if a scan can give it. */
  private static Optional<ScanSubcolumn> of(Expression expression, Map<String, DataType> types) {
    if (expression.bare() instanceof Identifier name) {
      return named(name.name(), types);
    }
    if (expression.bare() instanceof FunctionCall call
        && call.arguments().size() == 1
        && call.arguments().get(0).bare() instanceof Identifier column) {
      return ofLayout(column.name(), call.name(), types);
    }
    return expression.bare() instanceof FunctionCall call
            && call.name().equals("getSubcolumn")
            && call.arguments().size() == 2
            && call.arguments().get(0).bare() instanceof Identifier column
            && call.arguments().get(1).bare() instanceof Literal.StringLiteral rest
        ? named(column.name() + "." + rest.value(), types)
            .filter(found -> found.column().equals(column.name()))
        : Optional.empty();
  }

  /**
   * An expression in which subcolumns are columns. What does not change stays the same object.
   *
   * @param taken is asked for each subcolumn whether it is to be replaced
   */
  public static Expression asColumns(
      Expression expression, Map<String, DataType> types, Predicate<ScanSubcolumn> taken) {
    Optional<ScanSubcolumn> found = of(expression, types);
    if (found.isPresent()) {
      return taken.test(found.get()) ? Identifier.of(found.get().name()) : expression;
    }
    if (expression.bare() instanceof Expression.Lambda lambda) {
      Expression changed =
          ExpressionRewriter.withScopedChildren(lambda, body -> asColumns(body, types, taken));
      return changed.equals(lambda) ? expression : changed;
    }
    if (expression instanceof Expression.Over over) {
      return over.withChildren(child -> asColumns(child, types, taken));
    }
    if (!(expression.bare() instanceof FunctionCall call)) {
      return expression;
    }
    List<Expression> arguments =
        call.arguments().stream().map(one -> asColumns(one, types, taken)).toList();
    return arguments.equals(call.arguments())
        ? expression
        : new FunctionCall(call.name(), call.parameters(), arguments, call.operator());
  }

  /** Whether its values are those of its own streams in a part. */
  boolean isStoredIn(LoadedPart part) {
    // A plain map or tuple has one mark in a Compact part, and a remote one is fetched as a whole.
    boolean findsStreams =
        SubcolumnCalls.applyTo(columnType)
            ? part.listsStreams(column)
            : !part.compact() && !part.remote();
    if (!findsStreams || !part.readable(column) || part.patched(column)) {
      return false;
    }
    LoadedPart.Seen stored = part.stored(column);
    return stored.conversion().isEmpty() && stored.storedType().equals(columnType);
  }
}
