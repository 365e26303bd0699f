package io.coppice.calcite;

import com.google.common.collect.ImmutableList;
import java.math.BigDecimal;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.calcite.avatica.util.TimeUnitRange;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexDynamicParam;
import org.apache.calcite.rex.RexFieldCollation;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexLiteral;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexShuttle;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.rex.RexWindow;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlOperator;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.type.SqlTypeUtil;

/**
 * Rewrites expressions for inputs whose timestamps may be {@link WideTime wide}. Each expression
 * keeps its type: a wide field is read through {@link WideTime#NARROW}, which fails for finer
 * digits. An operator whose result is known for all digits takes that call away again.
 */
final class WideExpressions extends RexShuttle {
  private static final Set<TimeUnitRange> FINE_UNITS =
      Set.of(TimeUnitRange.MICROSECOND, TimeUnitRange.NANOSECOND);

  private final RexBuilder rex;
  private final List<RelDataType> fields;

  /**
   * @param inputs after their own rewriting
   */
  WideExpressions(RexBuilder rex, List<RelNode> inputs) {
    this.rex = rex;
    this.fields =
        inputs.stream()
            .flatMap(input -> RelOptUtil.getFieldTypeList(input.getRowType()).stream())
            .toList();
  }

  /** Whether a rewritten expression may have finer digits. */
  static boolean isFine(RexNode node) {
    return WideTime.inside(WideTime.NARROW, node).isPresent();
  }

  /** The wide form of a rewritten timestamp. */
  RexNode wide(RexNode node) {
    RelDataType type = wideType(node);
    if (node instanceof RexDynamicParam parameter) {
      return rex.makeDynamicParam(type, FineParameters.wideIndex(parameter.getIndex()));
    }
    return WideTime.inside(WideTime.NARROW, node)
        .orElseGet(
            () ->
                RexUtil.isNullLiteral(node, true)
                    ? rex.makeNullLiteral(type)
                    : call(type, WideTime.WIDEN, node));
  }

  /** The wide form where there may be finer digits, else the expression itself. */
  RexNode wideIfFine(RexNode node) {
    return isFine(node) ? wide(node) : node;
  }

  /** A rewritten expression without its finer digits. */
  RexNode cut(RexNode node) {
    return isFine(node) ? call(node.getType(), WideTime.CUT, wide(node)) : node;
  }

  private RelDataType wideType(RexNode node) {
    return WideTime.typeFor(node.getType(), rex.getTypeFactory());
  }

  private RexNode call(RelDataType type, SqlOperator operator, RexNode... operands) {
    return rex.makeCall(type, operator, List.of(operands));
  }

  private RexNode narrow(RexNode like, RexNode wide) {
    return call(like.getType(), WideTime.NARROW, rex.ensureType(wideType(like), wide, false));
  }

  @Override
  public RexNode visitInputRef(RexInputRef field) {
    return WideTime.isTimestamp(field.getType())
            && SqlTypeUtil.isDecimal(fields.get(field.getIndex()))
        ? narrow(field, rex.makeInputRef(wideType(field), field.getIndex()))
        : field;
  }

  @Override
  public RexNode visitCall(RexCall written) {
    RexNode visited = super.visitCall(written);
    if (!(visited instanceof RexCall call)) {
      return visited;
    }
    if (call.getKind() == SqlKind.CAST && call.operands.size() == 1) {
      return cast(call);
    }
    if (call.operands.stream().noneMatch(WideExpressions::isFine)) {
      return call;
    }
    return switch (call.getKind()) {
      case SEARCH -> RexUtil.expandSearch(rex, null, written).accept(this);
      case EQUALS,
          NOT_EQUALS,
          LESS_THAN,
          LESS_THAN_OR_EQUAL,
          GREATER_THAN,
          GREATER_THAN_OR_EQUAL,
          IS_DISTINCT_FROM,
          IS_NOT_DISTINCT_FROM,
          IS_NULL,
          IS_NOT_NULL ->
          call.operands.stream().allMatch(operand -> WideTime.isTimestamp(operand.getType()))
              ? with(call, this::wide)
              : call;
      case CASE, COALESCE ->
          narrow(
              call,
              call.clone(
                  wideType(call),
                  call.operands.stream()
                      .map(one -> SqlTypeUtil.isBoolean(one.getType()) ? one : wide(one))
                      .toList()));
      case EXTRACT, FLOOR ->
          call.operands.stream().anyMatch(WideExpressions::isFineUnit)
              ? call
              : with(call, this::cut);
      case PLUS, MINUS -> WideTime.isTimestamp(call.getType()) ? narrow(call, moved(call)) : call;

      default -> call;
    };
  }

  private static boolean isFineUnit(RexNode node) {
    return node instanceof RexLiteral literal
        && literal.getValue() instanceof TimeUnitRange unit
        && FINE_UNITS.contains(unit);
  }

  private static RexNode with(RexCall call, UnaryOperator<RexNode> change) {
    return call.clone(call.getType(), call.operands.stream().map(change).toList());
  }

  /**
   * The wide result of a call that moves a time. Calcite's casts to another zone keep only seconds.
   */
  private RexNode moved(RexCall call) {
    RexNode time =
        call.operands.stream()
            .filter(one -> WideTime.isTimestamp(one.getType()))
            .findAny()
            .orElseThrow();
    RexNode whole =
        call(wideType(time), WideTime.TRUNCATE, wide(time), rex.makeExactLiteral(BigDecimal.ZERO));
    RexNode seconds = call(time.getType(), WideTime.CUT, whole);
    return call(
        wideType(call),
        WideTime.REFINE,
        with(call, one -> one.equals(time) ? seconds : one),
        wide(time));
  }

  private RexNode parsed(RexCall cast) {
    RexNode text = cast.operands.get(0);
    RexNode millis = with(cast, any -> call(text.getType(), WideTime.SHORTEN, text));
    RexNode rest = call(wideType(text), WideTime.REST, text, digits(cast.getType()));
    return narrow(cast, call(wideType(cast), WideTime.REFINE, millis, rest));
  }

  private RexNode cast(RexCall call) {
    RexNode time = call.operands.get(0);
    RelDataType from = time.getType();
    RelDataType to = call.getType();
    if (SqlTypeUtil.isCharacter(from) && WideTime.isFine(to)) {
      return parsed(call);
    }
    boolean converts =
        WideTime.isTimestamp(from)
            && WideTime.isTimestamp(to)
            && from.getSqlTypeName() != to.getSqlTypeName();
    if (!isFine(time) && !(converts && from.getPrecision() > 0)) {
      return call;
    }
    if (WideTime.isTimestamp(to)) {
      RexNode wide = converts ? moved(call) : wide(time);
      if (to.getPrecision() < from.getPrecision()) {
        wide = call(wideType(call), WideTime.TRUNCATE, wide, digits(to));
      }
      return to.getPrecision() > WideTime.MILLIS_DIGITS
          ? narrow(call, wide)
          : call(to, WideTime.CUT, wide);
    }
    if (SqlTypeUtil.isCharacter(to) && from.getSqlTypeName() == SqlTypeName.TIMESTAMP) {
      RelDataTypeFactory types = rex.getTypeFactory();
      RelDataType text =
          types.createTypeWithNullability(
              types.createSqlType(SqlTypeName.VARCHAR), from.isNullable());
      return rex.makeCast(to, call(text, WideTime.PRINT, wide(time), digits(from)));
    }
    return SqlTypeUtil.isDatetime(to) && to.getPrecision() <= WideTime.MILLIS_DIGITS
        ? with(call, this::cut)
        : call;
  }

  private RexNode digits(RelDataType type) {
    return rex.makeExactLiteral(BigDecimal.valueOf(type.getPrecision()));
  }

  /** A RANGE with an offset computes with its key, which therefore stays a timestamp. */
  @Override
  public RexWindow visitWindow(RexWindow written) {
    RexWindow window = super.visitWindow(written);
    boolean computes =
        !window.isRows()
            && (window.getLowerBound().getOffset() != null
                || window.getUpperBound().getOffset() != null);
    return rex.makeWindow(
        window.partitionKeys.stream().map(this::wideIfFine).toList(),
        window.orderKeys.stream()
            .map(key -> computes ? key : new RexFieldCollation(wideIfFine(key.left), key.right))
            .collect(ImmutableList.toImmutableList()),
        window.getLowerBound(),
        window.getUpperBound(),
        window.isRows(),
        window.getExclude());
  }
}
