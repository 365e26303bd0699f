package io.coppice.query.source;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.query.context.Context;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Finds out whether the sum in a projection's states of {@code avg} may have wrapped. A state does
 * not tell. So the parts are searched for a value that is too large, and the cache of conditions
 * keeps the answer. Stateless.
 */
final class WrappedAverages {
  /** A longer array counts as too large. */
  private static final int ELEMENT_BITS = 12;

  private WrappedAverages() {}

  static boolean mayOccur(
      Context context, ProjectionRead.Wish wish, Scan scan, List<LoadedPart> parts)
      throws IOException {
    long rows = parts.stream().mapToLong(LoadedPart::rowCount).sum();
    // The bounds change only when the rows double, so the cache keeps serving.
    int rowBits = Long.SIZE - Long.numberOfLeadingZeros(rows | 1);
    for (Projection.State state : wish.projection().states()) {
      if (wish.columns().contains(state.column())
          && state.call().name().matches("(?i)avg(?!Weighted).*")) {
        TypedExpression value = state.arguments().get(0);
        Optional<Expression> large =
            tooLarge(state.call().arguments().get(0), value.type().bare(), rowBits);
        // A scan takes only conditions on columns.
        if (large.isPresent()
            && (value.columns().isEmpty()
                || hasRow(scan.over(parts).where(large.get()), context))) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Holds for a value whose sum over {@code 2^rowBits} rows can wrap; empty if its type has none.
   */
  private static Optional<Expression> tooLarge(Expression value, DataType type, int rowBits) {
    if (type.isArray() || type.isMap()) {
      Expression elements = type.isMap() ? FunctionCall.of("mapValues", value) : value;
      DataType element = type.children().get(type.isMap() ? 1 : 0).bare();
      return tooLarge(Expression.Identifier.of("x"), element, rowBits + ELEMENT_BITS)
          .map(
              test ->
                  FunctionCall.of(
                      "or",
                      FunctionCall.of(
                          "greater",
                          FunctionCall.of("length", value),
                          Literal.IntegerLiteral.of(1 << ELEMENT_BITS)),
                      FunctionCall.of(
                          "arrayExists", new Expression.Lambda(List.of("x"), test), elements)));
    }
    int bits = Byte.SIZE * type.widthBytes();
    int sumBits = Math.max(bits, type.isDecimal() || type.isDateTime64() ? 128 : 64);
    int safeBits = sumBits - 1 - rowBits;
    if (type.isFloat() || bits <= safeBits) {
      return Optional.empty();
    }
    int scale = type instanceof DataType.DecimalType decimal ? decimal.scale() : 0;
    return Optional.of(
        FunctionCall.of(
            "greater",
            FunctionCall.of("abs", FunctionCall.of("toFloat64", value)),
            new Literal.FloatLiteral(Math.scalb(1.0, safeBits) / Math.pow(10, scale))));
  }

  private static boolean hasRow(Scan scan, Context context) throws IOException {
    try (BatchStream found = scan.usingColumnCache(false).open(context.allocator())) {
      while (found.next()) {
        if (found.batch().getRowCount() > 0) {
          return true;
        }
      }
      return false;
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return true; // the query reports the error if it needs that row
    }
  }
}
