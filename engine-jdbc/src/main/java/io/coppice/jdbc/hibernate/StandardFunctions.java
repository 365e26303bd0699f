package io.coppice.jdbc.hibernate;

import java.util.List;
import java.util.Map;
import org.hibernate.boot.model.FunctionContributions;
import org.hibernate.query.sqm.function.AbstractSqmFunctionDescriptor;
import org.hibernate.query.sqm.function.SqmFunctionRegistry;
import org.hibernate.query.sqm.produce.function.FunctionParameterType;
import org.hibernate.type.BasicTypeRegistry;
import org.hibernate.type.StandardBasicTypes;

/** The functions of HQL whose namesakes in Coppice mean something else. Stateless. */
final class StandardFunctions {
  private StandardFunctions() {}

  static void register(FunctionContributions functions) {
    SqmFunctionRegistry registry = functions.getFunctionRegistry();
    // Without the combinator they give 0 or NaN for no rows.
    for (String name : List.of("sum", "avg", "min", "max")) {
      AbstractSqmFunctionDescriptor standard =
          (AbstractSqmFunctionDescriptor) registry.findFunctionDescriptor(name);
      registry
          .namedAggregateDescriptorBuilder(name, name + "OrNull")
          .setArgumentsValidator(standard.getArgumentsValidator())
          .setReturnTypeResolver(standard.getReturnTypeResolver())
          .register();
    }
    // The plain ones count bytes, and know only ASCII.
    BasicTypeRegistry types = functions.getTypeConfiguration().getBasicTypeRegistry();
    for (String name : List.of("lower", "upper", "substring", "left", "right", "reverse")) {
      registry
          .namedDescriptorBuilder(name, name + "UTF8")
          .setInvariantType(types.resolve(StandardBasicTypes.STRING))
          .register();
    }
    registry
        .namedDescriptorBuilder("character_length", "lengthUTF8")
        .setInvariantType(types.resolve(StandardBasicTypes.INTEGER))
        .setExactArgumentCount(1)
        .register();
    registry.registerAlternateKey("length", "character_length");
    Map.of("lpad", "leftPadUTF8", "rpad", "rightPadUTF8")
        .forEach(
            (name, own) ->
                registry
                    .namedDescriptorBuilder(name, own)
                    .setInvariantType(types.resolve(StandardBasicTypes.STRING))
                    .setArgumentCountBetween(2, 3)
                    .register());
    registry.registerBinaryTernaryPattern(
        "locate",
        types.resolve(StandardBasicTypes.INTEGER),
        "positionUTF8(?2, ?1)",
        "positionUTF8(?2, ?1, ?3)",
        FunctionParameterType.STRING,
        FunctionParameterType.STRING,
        FunctionParameterType.INTEGER,
        functions.getTypeConfiguration());
  }
}
