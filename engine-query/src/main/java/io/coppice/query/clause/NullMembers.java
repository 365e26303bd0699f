package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compare.SetMembers;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.Values;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.query.context.Context;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Writes out what IN means under {@code transform_null_in}. The function itself never changes,
 * because stored expressions depend on it. Each form keeps its values if a shard resolves it under
 * the setting again. Stateless.
 */
public final class NullMembers {
  private static final String IN_TUPLE = "a member with NULL beside a tuple";

  private NullMembers() {}

  public static boolean isOn(Map<String, Literal> settings) {
    return QueryKeys.TRANSFORM_NULL_IN.in(settings);
  }

  /** The type of a left side. It is unknown where subtotals may yet make it Nullable. */
  public static Optional<DataType> side(
      Optional<DataType> resolved, Map<String, Literal> settings) {
    return resolved.filter(any -> !QueryKeys.GROUP_BY_USE_NULLS.in(settings));
  }

  /** Whether the setting can matter for a left side, whose type may be unknown. */
  public static boolean matters(Optional<DataType> side) {
    return side.map(
            type ->
                type.holdsNull() || (type.bare().isTuple() && type.contains(DataType::holdsNull)))
        .orElse(true);
  }

  /** An IN or NOT IN for which NULL is a value, given whether a member has one. */
  public static Expression matching(FunctionCall in, Optional<DataType> side, boolean hasNull) {
    if (!matters(side)) {
      return in;
    }
    boolean negated = in.name().matches(".*[nN]otIn");
    Expression known =
        FunctionCall.of("ifNull", in, Literal.IntegerLiteral.of(negated && !hasNull ? 1 : 0));
    if (!hasNull) {
      return known;
    }
    if (side.filter(type -> type.bare().isTuple()).isPresent()) {
      throw refused(IN_TUPLE);
    }
    Expression value = in.arguments().get(0);
    Expression isNull = FunctionCall.of("isNull", value);
    if (side.isEmpty()) { // such as the parameter of a lambda
      Expression isTuple =
          FunctionCall.of(
              "startsWith",
              FunctionCall.of("toTypeName", value),
              new Literal.StringLiteral("Tuple("));
      isNull =
          FunctionCall.of(
              "or",
              isNull,
              FunctionCall.of(
                  "throwIf", isTuple, new Literal.StringLiteral(refused(IN_TUPLE).getMessage())));
    }
    return negated
        ? FunctionCall.of("and", FunctionCall.of("not", isNull), known)
        : FunctionCall.of("or", isNull, known);
  }

  /** Whether the first rows of a set's column have NULL, also within a tuple. */
  public static boolean occurIn(Values members, int rows) {
    return IntStream.range(0, rows).anyMatch(row -> SetMembers.holdsNull(members, row));
  }

  /** Whether a constant behind IN has NULL. */
  public static boolean occurIn(Expression set, ExpressionCompiler compiler) {
    if (set instanceof Literal) {
      return set instanceof Literal.NullLiteral;
    }
    if (set instanceof FunctionCall list && list.name().matches("tuple|array")) {
      return list.arguments().stream().anyMatch(member -> occurIn(member, compiler));
    }
    Values value =
        compiler
            .compile(set)
            .constantValue()
            .orElseThrow(() -> refused("members that are not constant"));
    return value instanceof Values.Lists list
        ? IntStream.range(list.offsets[0], list.offsets[1])
            .anyMatch(i -> SetMembers.holdsNull(list.elements, i))
        : SetMembers.holdsNull(value, 0);
  }

  /** The expression of a column, which does not follow the setting on a shard either. */
  public static Expression ofColumn(
      Expression value, Context context, Map<String, DataType> types) {
    return isOn(context.settings()) ? unaffected(value, context.compiler(types)) : value;
  }

  /** An expression that was resolved without the setting, and may reach a shard that has it. */
  public static Expression unaffected(Expression resolved, ExpressionCompiler compiler) {
    Expression whole =
        ExpressionRewriter.withChildren(resolved, part -> unaffected(part, compiler));
    return whole instanceof FunctionCall in
            && Functions.has(in.name(), FunctionDeclaration.Trait.TAKES_SET)
            && ResultTypes.of(in.arguments().get(0), compiler).map(DataType::holdsNull).orElse(true)
        ? FunctionCall.of(
            "if", FunctionCall.of("isNull", in.arguments().get(0)), new Literal.NullLiteral(), in)
        : whole;
  }

  public static EngineException refused(String what) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "%s = 1 is not supported for %s; compare with IS NOT DISTINCT FROM",
        QueryKeys.TRANSFORM_NULL_IN,
        what);
  }
}
