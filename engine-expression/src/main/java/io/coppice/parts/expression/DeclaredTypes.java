package io.coppice.parts.expression;

import static io.coppice.parts.function.FunctionDeclaration.Trait.DROPS_LOW_CARDINALITY;

import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.DataType.LowCardinalityType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Where ClickHouse keeps LowCardinality in the type of a function's result. The values are the same
 * with and without it, so it matters only to result headers and to {@code toTypeName}.
 */
final class DeclaredTypes {

  private static final Set<String> AS_ARGUMENT =
      Set.of("identity", "materialize", "defaultValueOfArgumentType");

  private DeclaredTypes() {}

  /** The declared type of a call whose values have type {@code type}. */
  static DataType of(String function, List<TypedExpression> arguments, DataType type) {
    if (function.equals("CAST") || function.equals("_CAST")) {
      Values.Strings name = (Values.Strings) arguments.get(1).constantValue().orElseThrow();
      String text = new String(name.get(0), StandardCharsets.UTF_8);
      return text.contains("LowCardinality") ? io.coppice.language.parse.Parser.type(text) : type;
    }
    if (function.equals("toLowCardinality")) {
      return wrapped(type);
    }
    if (Functions.has(function, DROPS_LOW_CARDINALITY) || arguments.isEmpty()) {
      return stripped(type);
    }
    if (function.equals("tupleElement")) {
      return type;
    }
    if (AS_ARGUMENT.contains(function)) {
      return low(arguments.get(0)) ? arguments.get(0).declaredType() : type;
    }
    if (function.equals("tuple")) {
      return new TupleType(
          arguments.stream()
              .map(
                  a ->
                      new DataType.Element(
                          Optional.empty(),
                          low(a) ? a.declaredType() : Types.bare(a.declaredType())))
              .toList());
    }
    if (function.equals("array") && type instanceof ArrayType array) {
      return arguments.stream().allMatch(DeclaredTypes::low)
          ? new ArrayType(wrapped(array.element()))
          : type;
    }
    // One LowCardinality column beside constants: the function is one of its dictionary.
    List<TypedExpression> columns =
        arguments.stream().filter(a -> a.constantValue().isEmpty()).toList();
    boolean kept =
        columns.isEmpty()
            ? arguments.stream().anyMatch(DeclaredTypes::low)
            : columns.size() == 1 && low(columns.get(0));
    return kept ? wrapped(stripped(type)) : stripped(type);
  }

  /** The type without LowCardinality, also in the elements of arrays and maps. */
  private static DataType stripped(DataType type) {
    if (type instanceof ArrayType array) {
      return new ArrayType(stripped(array.element()));
    }
    if (type instanceof MapType map) {
      return new MapType(stripped(map.key()), stripped(map.value()));
    }
    return type instanceof LowCardinalityType low ? low.inner() : type;
  }

  private static boolean low(TypedExpression argument) {
    return argument.declaredType() instanceof LowCardinalityType;
  }

  /** The type in LowCardinality, if that can hold it. */
  private static DataType wrapped(DataType type) {
    DataType value = Types.notNull(type);
    boolean fits =
        (value instanceof PlainType && value != PlainType.NOTHING && value != PlainType.TIME)
            || value instanceof FixedStringType
            || value instanceof DateTimeType;
    return fits ? new LowCardinalityType(type) : type;
  }
}
