package io.coppice.calcite;

import com.google.common.collect.ImmutableList;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.apache.calcite.avatica.util.TimeUnitRange;
import org.apache.calcite.plan.RelOptUtil;
import org.apache.calcite.rel.RelNode;
import org.apache.calcite.rel.core.CorrelationId;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexCorrelVariable;
import org.apache.calcite.rex.RexDynamicParam;
import org.apache.calcite.rex.RexFieldAccess;
import org.apache.calcite.rex.RexFieldCollation;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexLiteral;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.rex.RexOver;
import org.apache.calcite.rex.RexShuttle;
import org.apache.calcite.rex.RexUtil;
import org.apache.calcite.rex.RexWindow;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlOperator;
import org.apache.calcite.sql.fun.SqlStdOperatorTable;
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

  /** The window functions that only compare or pass on their arguments. */
  private static final Set<SqlKind> PASSING =
      Set.of(
          SqlKind.COUNT,
          SqlKind.MIN,
          SqlKind.MAX,
          SqlKind.LAG,
          SqlKind.LEAD,
          SqlKind.FIRST_VALUE,
          SqlKind.LAST_VALUE,
          SqlKind.NTH_VALUE);

  private final RexBuilder rex;
  private final List<RelDataType> fields;
  private final Map<CorrelationId, RelDataType> outerRows;
  private final boolean fineParameters;

  /**
   * @param inputs after their own rewriting
   * @param outerRows the rewritten rows of the correlated subqueries around the expressions
   * @param fineParameters whether parameters keep their digits also where they meet no fine time
   */
  WideExpressions(
      RexBuilder rex,
      List<RelNode> inputs,
      Map<CorrelationId, RelDataType> outerRows,
      boolean fineParameters) {
    this.rex = rex;
    this.fields =
        inputs.stream()
            .flatMap(input -> RelOptUtil.getFieldTypeList(input.getRowType()).stream())
            .toList();
    this.outerRows = outerRows;
    this.fineParameters = fineParameters;
  }

  private static Optional<RexNode> narrowed(RexNode node) {
    return WideTime.inside(WideTime.NARROW, node)
        .or(() -> WideTime.inside(WideTime.NARROW_ALL, node));
  }

  /** Whether a rewritten expression may have finer digits. */
  static boolean isFine(RexNode node) {
    return narrowed(node).isPresent();
  }

  /** The wide form of a rewritten expression. One without times stays as it is. */
  RexNode wide(RexNode node) {
    if (!WideTime.hasTimes(node.getType())) {
      return node;
    }
    RelDataType type = wideType(node);
    if (node instanceof RexDynamicParam parameter && WideTime.isTimestamp(node.getType())) {
      return rex.makeDynamicParam(type, FineParameters.wideIndex(parameter.getIndex()));
    }
    return narrowed(node)
        .orElseGet(
            () ->
                RexUtil.isNullLiteral(node, true)
                    ? rex.makeNullLiteral(type)
                    : convert(node, type, WideTime.WIDEN, WideTime.WIDEN_ALL, node));
  }

  private RexNode convert(
      RexNode like, RelDataType type, SqlOperator ofOne, SqlOperator ofAll, RexNode value) {
    return WideTime.isTimestamp(like.getType())
        ? call(type, ofOne, value)
        : call(type, ofAll, value, rex.makeLiteral(WideTime.shape(like.getType())));
  }

  /** The wide form where there may be finer digits, else the expression itself. */
  RexNode wideIfFine(RexNode node) {
    return isFine(node) ? wide(node) : node;
  }

  /** A rewritten expression without its finer digits. */
  RexNode cut(RexNode node) {
    return isFine(node)
        ? convert(node, node.getType(), WideTime.CUT, WideTime.CUT_ALL, wide(node))
        : node;
  }

  private RelDataType wideType(RexNode node) {
    return WideTime.typeFor(node.getType(), rex.getTypeFactory());
  }

  /** The same call over the wide forms of its operands. */
  private RexNode passing(RexCall call) {
    return narrow(
        call, call.clone(wideType(call), call.operands.stream().map(this::wide).toList()));
  }

  private RexNode call(RelDataType type, SqlOperator operator, RexNode... operands) {
    return rex.makeCall(type, operator, List.of(operands));
  }

  private RexNode narrow(RexNode like, RexNode wide) {
    if (!WideTime.hasTimes(like.getType())) {
      return wide;
    }
    RexNode typed =
        WideTime.isTimestamp(like.getType()) ? rex.ensureType(wideType(like), wide, false) : wide;
    return convert(like, like.getType(), WideTime.NARROW, WideTime.NARROW_ALL, typed);
  }

  @Override
  public RexNode visitInputRef(RexInputRef field) {
    RelDataType type = fields.get(field.getIndex());
    return WideTime.isWide(field.getType(), type)
        ? narrow(field, rex.makeInputRef(wideType(field), field.getIndex()))
        : field;
  }

  @Override
  public RexNode visitFieldAccess(RexFieldAccess access) {
    if (!(access.getReferenceExpr() instanceof RexCorrelVariable outer)
        || !outerRows.containsKey(outer.id)) {
      return super.visitFieldAccess(access);
    }
    RexNode field =
        rex.makeFieldAccess(
            rex.makeCorrel(outerRows.get(outer.id), outer.id), access.getField().getIndex());
    return WideTime.isWide(access.getType(), field.getType()) ? narrow(access, field) : access;
  }

  @Override
  public RexNode visitDynamicParam(RexDynamicParam parameter) {
    return fineParameters && WideTime.isFine(parameter.getType())
        ? narrow(parameter, wide(parameter))
        : parameter;
  }

  @Override
  public RexNode visitOver(RexOver written) {
    RexOver over = (RexOver) super.visitOver(written);
    if (!PASSING.contains(over.getKind())
        || over.operands.stream().noneMatch(WideExpressions::isFine)) {
      return over;
    }
    RexWindow window = over.getWindow();
    return narrow(
        over,
        rex.makeOver(
            wideType(over),
            over.getAggOperator(),
            over.operands.stream().map(this::wide).toList(),
            window.partitionKeys,
            window.orderKeys,
            window.getLowerBound(),
            window.getUpperBound(),
            window.getExclude(),
            window.isRows(),
            true,
            false,
            over.isDistinct(),
            over.ignoreNulls()));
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
    boolean comparesParameter =
        fineParameters
            && call.isA(SqlKind.BINARY_COMPARISON)
            && call.operands.stream().anyMatch(RexDynamicParam.class::isInstance);
    if (!comparesParameter && call.operands.stream().noneMatch(WideExpressions::isFine)) {
      return call;
    }
    if (call.getOperator().equals(WideTime.TO_INSTANT)
        || call.getOperator().equals(WideTime.TO_WALL)) {
      return narrow(call, moved(call));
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
          call.operands.stream().allMatch(operand -> WideTime.hasTimes(operand.getType()))
              ? with(call, this::wide)
              : call;
      case CASE, COALESCE, ITEM, ARRAY_VALUE_CONSTRUCTOR, MAP_VALUE_CONSTRUCTOR -> passing(call);
      case EXTRACT, FLOOR ->
          call.operands.stream().anyMatch(WideExpressions::isFineUnit)
              ? call
              : with(call, this::cut);
      case CEIL ->
          call.operands.stream().anyMatch(WideExpressions::isFineUnit)
              ? call
              : with(
                  call, one -> isFine(one) ? call(one.getType(), WideTime.RAISE, wide(one)) : one);
      case PLUS, MINUS ->
          WideTime.isTimestamp(call.getType()) ? narrow(call, moved(call)) : difference(call);
      default -> call.getOperator().equals(SqlStdOperatorTable.CARDINALITY) ? passing(call) : call;
    };
  }

  /** The interval between two times ends at milliseconds, as each interval does. */
  private RexNode difference(RexCall call) {
    RexNode end = call.operands.get(0);
    RexNode start = call.operands.get(1);
    if (!WideTime.isTimestamp(end.getType()) || !WideTime.isTimestamp(start.getType())) {
      return call;
    }
    RelDataType type =
        rex.getTypeFactory().createTypeWithNullability(end.getType(), call.getType().isNullable());
    return call.clone(
        call.getType(),
        List.of(
            call(type, WideTime.APART, wide(end), wide(start)),
            call(start.getType(), WideTime.CUT, wide(start))));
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
    if (!WideTime.isTimestamp(from)) {
      // The name of a type leaves out whether it and its elements may be NULL.
      return to.toString().equals(from.toString()) ? narrow(call, wide(time)) : call;
    }
    if (WideTime.isTimestamp(to)) {
      RexNode wide = converts ? moved(call) : wide(time);
      if (to.getPrecision() < from.getPrecision() || wide instanceof RexDynamicParam) {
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
