package io.coppice.query.plan;

import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.Map;
import java.util.function.Function;

/**
 * What the rules share while they optimize one plan.
 *
 * @param usedValues is run when the plan has become right only for the present constants of its
 *     conditions
 */
record Planning(
    Function<Map<String, DataType>, ExpressionCompiler> compilers,
    Estimates estimates,
    Runnable usedValues) {}
