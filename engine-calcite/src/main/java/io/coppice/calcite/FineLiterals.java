package io.coppice.calcite;

import java.math.BigDecimal;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeFactory;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexLiteral;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlBasicTypeNameSpec;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlDataTypeSpec;
import org.apache.calcite.sql.SqlLiteral;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNodeList;
import org.apache.calcite.sql.SqlTimestampLiteral;
import org.apache.calcite.sql.SqlUnknownLiteral;
import org.apache.calcite.sql.fun.SqlStdOperatorTable;
import org.apache.calcite.sql.parser.SqlParserPos;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.type.SqlTypeUtil;

/**
 * Keeps the digits behind the milliseconds in the times that a statement spells out. Calcite would
 * drop them when it folds constants, so such a time becomes a call over its {@link WideTime wide
 * form}.
 */
final class FineLiterals extends RexBuilder {
  FineLiterals(RelDataTypeFactory types) {
    super(types);
  }

  /** Changes the fine TIMESTAMP literals of a statement into casts of their texts. */
  static void asCasts(SqlNode node) {
    if (node instanceof SqlNodeList list) {
      for (int i = 0; i < list.size(); i++) {
        int index = i;
        visit(list.get(i), cast -> list.set(index, cast));
      }
    } else if (node instanceof SqlCall call) {
      List<SqlNode> operands = call.getOperandList();
      for (int i = 0; i < operands.size(); i++) {
        int index = i;
        visit(operands.get(i), cast -> call.setOperand(index, cast));
      }
    }
  }

  private static void visit(SqlNode node, Consumer<SqlNode> replace) {
    SqlTypeName type;
    String written;
    if (node instanceof SqlUnknownLiteral literal) {
      type = SqlTypeName.get(literal.tag.replace(' ', '_'));
      written = literal.getValue();
    } else if (node instanceof SqlTimestampLiteral escape) {
      type = escape.getTypeName();
      written = escape.toFormattedString();
    } else {
      asCasts(node);
      return;
    }
    Matcher parts = WideTime.FINE_TEXT.matcher(written);
    if ((type == SqlTypeName.TIMESTAMP || type == SqlTypeName.TIMESTAMP_WITH_LOCAL_TIME_ZONE)
        && parts.matches()) {
      SqlParserPos at = node.getParserPosition();
      int digits = WideTime.MILLIS_DIGITS + parts.group(2).length();
      // A literal with a local time zone is in UTC, which a cast has to be told.
      String text = written + (type == SqlTypeName.TIMESTAMP ? "" : " UTC");
      replace.accept(
          SqlStdOperatorTable.CAST.createCall(
              at,
              SqlLiteral.createCharString(text, at),
              new SqlDataTypeSpec(new SqlBasicTypeNameSpec(type, digits, at), at)));
    }
  }

  @Override
  public RexNode makeCast(
      SqlParserPos at,
      RelDataType type,
      RexNode value,
      boolean matchNullability,
      boolean safe,
      RexLiteral format) {
    String text =
        value instanceof RexLiteral literal
                && !literal.isNull()
                && SqlTypeUtil.isCharacter(value.getType())
            ? RexLiteral.stringValue(value)
            : "";
    if (!WideTime.isFine(type) || !format.isNull() || !WideTime.FINE_TEXT.matcher(text).matches()) {
      return super.makeCast(at, type, value, matchNullability, safe, format);
    }
    RexNode millis =
        super.makeCast(
            at, type, makeLiteral(WideTime.Code.shorten(text)), matchNullability, safe, format);
    BigDecimal finer = WideTime.Code.rest(text, type.getPrecision());
    RexNode wide =
        makeCall(
            WideTime.typeFor(millis.getType(), typeFactory),
            WideTime.REFINE,
            List.of(millis, makeExactLiteral(finer)));
    return makeCall(millis.getType(), WideTime.NARROW, List.of(wide));
  }

  /** The milliseconds of a time that was built here. */
  static Optional<RexNode> millis(RexNode node) {
    return WideTime.inside(WideTime.NARROW, node)
        .flatMap(wide -> WideTime.inside(WideTime.REFINE, wide));
  }
}
