package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ColumnNames;
import io.coppice.language.type.DataType;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code untuple(t)}, which stands for the elements of a tuple as {@code *} does for columns. */
record TupleExpansion(Expression tuple, Optional<String> alias) {
  /** Empty if an expression is no such call. */
  static Optional<TupleExpansion> of(Expression written) {
    if (!(written.bare() instanceof FunctionCall call) || !call.name().equals("untuple")) {
      return Optional.empty();
    }
    if (call.arguments().size() != 1) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH, "function untuple takes one tuple");
    }
    return Optional.of(
        new TupleExpansion(
            call.arguments().get(0),
            written instanceof Aliased named ? Optional.of(named.alias()) : Optional.empty()));
  }

  /** The elements under ClickHouse's names, for the type that the tuple has. */
  List<Aliased> elements(DataType type) {
    if (!(type.bare() instanceof DataType.TupleType all)) {
      throw EngineException.of(
          ErrorCode.UNSUPPORTED_METHOD, "function untuple takes a tuple, not %s", type.text());
    }
    List<Aliased> elements = new ArrayList<>();
    for (DataType.Element element : all.elements()) {
      int place = elements.size() + 1;
      String name = element.name().orElse(Integer.toString(place));
      elements.add(
          new Aliased(
              FunctionCall.of("tupleElement", tuple, Literal.IntegerLiteral.of(place)),
              alias.isPresent()
                  ? alias.get() + "." + name
                  : ColumnNames.of(
                      FunctionCall.of("tupleElement", tuple, new Literal.StringLiteral(name)))));
    }
    return elements;
  }
}
