package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.query.plan.Expressions;
import io.coppice.query.plan.Relation;
import io.coppice.query.source.TableSource;
import java.io.IOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * SAMPLE: rows whose sampling key lies in a part of all the values that its type has.
 *
 * @param key the table's SAMPLE BY
 */
record Sampling(Select.Ratio ratio, Optional<Select.Ratio> offset, Expression key) {
  /** The virtual column that has the {@link #factor}. */
  static final String FACTOR = "_sample_factor";

  private static final Select.Ratio WHOLE = new Select.Ratio(BigInteger.ONE, BigInteger.ONE);

  /**
   * A sample of a source.
   *
   * @param rowCount is asked if the sample is a number of rows, not a fraction
   * @throws EngineException SAMPLING_NOT_SUPPORTED without a sampling key
   */
  static Sampling of(Select.Sample sample, Optional<Expression> key, LongSupplier rowCount) {
    if (key.isEmpty()) {
      throw EngineException.of(
          ErrorCode.SAMPLING_NOT_SUPPORTED,
          "SAMPLE needs a table with a sampling key, and this source has none; add SAMPLE"
              + " BY to the table, or leave SAMPLE out");
    }
    long rows =
        countsRows(sample.ratio()) || sample.offset().filter(Sampling::countsRows).isPresent()
            ? rowCount.getAsLong()
            : 0;
    // Behind an offset, 0 is an empty slice.
    boolean isOff =
        sample.ratio().numerator().signum() == 0
            && sample.offset().stream().allMatch(offset -> offset.numerator().signum() == 0);
    return new Sampling(
        isOff ? WHOLE : fraction(sample.ratio(), rows),
        sample.offset().map(offset -> fraction(offset, rows)),
        key.get());
  }

  private static boolean countsRows(Select.Ratio ratio) {
    return ratio.numerator().compareTo(ratio.denominator()) > 0;
  }

  private static Select.Ratio fraction(Select.Ratio ratio, long rows) {
    return countsRows(ratio)
        ? new Select.Ratio(
            ratio.numerator(),
            ratio.denominator().multiply(BigInteger.valueOf(rows)).max(ratio.numerator()))
        : ratio;
  }

  /**
   * How many rows of a table its keys and indexes leave for the conditions, which are as written.
   */
  static long rowCount(
      Relation source, List<Expression> conditions, NameResolver names, Subqueries subqueries) {
    if (!(source instanceof TableSource table)) {
      // The factor of the sample would tell how many rows a policy hides.
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "SAMPLE with a number of rows needs the right to read the whole table, without a row policy; give a fraction, such as 0.1");
    }
    subqueries.dependOnStatement();
    List<Expression> own =
        conditions.stream()
            .flatMap(condition -> Expressions.operands("and", condition.bare()).stream())
            .flatMap(one -> resolved(names, one).stream())
            .flatMap(one -> Expressions.operands("and", one.bare()).stream())
            .filter(one -> subqueries.typeOf(one, table.types()).isPresent())
            .toList();
    try {
      return table.explain(List.of(), Expressions.chain("and", own), false).rowsChosen();
    } catch (IOException e) {
      throw Subqueries.failed(e);
    }
  }

  /** Empty for a condition that needs more than the table, such as a correlated subquery. */
  private static Optional<Expression> resolved(NameResolver names, Expression condition) {
    try {
      return Optional.of(names.resolve(condition));
    } catch (EngineException e) {
      if (e.code() != ErrorCode.NOT_IMPLEMENTED && e.code() != ErrorCode.UNKNOWN_IDENTIFIER) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** How many rows of all each row of the sample stands for. */
  Expression factor() {
    return new Literal.FloatLiteral(
        ratio.denominator().doubleValue() / ratio.numerator().doubleValue());
  }

  /** The condition for the rows of the sample; empty if the sample is the whole table. */
  Optional<Expression> condition(NameResolver names, ExpressionCompiler compiler) {
    Expression resolved = names.resolve(key);
    DataType type = compiler.typeOf(resolved);
    boolean unsigned =
        type == PlainType.UINT64
            || type == PlainType.UINT32
            || type == PlainType.UINT16
            || type == PlainType.UINT8;
    if (!unsigned) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_COLUMN_FOR_FILTER,
          "SAMPLE: the sampling key %s has type %s, expected an unsigned integer",
          resolved.text(),
          type.text());
    }
    BigInteger all = BigInteger.ONE.shiftLeft(8 * type.widthBytes());
    BigInteger from = offset.map(o -> part(all, o)).orElse(BigInteger.ZERO);
    BigInteger to =
        offset
            .map(
                o ->
                    all.multiply(
                            o.numerator()
                                .multiply(ratio.denominator())
                                .add(ratio.numerator().multiply(o.denominator())))
                        .divide(o.denominator().multiply(ratio.denominator())))
            .orElseGet(() -> part(all, ratio));
    List<Expression> conditions = new ArrayList<>();
    if (from.signum() > 0) {
      conditions.add(
          FunctionCall.of("greaterOrEquals", resolved, new Literal.IntegerLiteral(from)));
    }
    if (to.compareTo(all) < 0) {
      conditions.add(FunctionCall.of("less", resolved, new Literal.IntegerLiteral(to)));
    }
    return switch (conditions.size()) {
      case 0 -> Optional.empty();
      case 1 -> Optional.of(conditions.get(0));
      default -> Optional.of(FunctionCall.of("and", conditions.get(0), conditions.get(1)));
    };
  }

  private static BigInteger part(BigInteger all, Select.Ratio ratio) {
    return all.multiply(ratio.numerator()).divide(ratio.denominator());
  }
}
