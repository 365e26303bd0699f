package io.coppice.parts.row;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The column types that Java's types stand for, where no type is given. Stateless. */
@Internal
public final class ClassTypes {
  private static final int MAX_DEPTH = 32;
  private static final Map<Class<?>, DataType> BY_CLASS =
      Map.of(
          LocalDate.class,
          PlainType.DATE32,
          BigInteger.class,
          PlainType.INT256,
          BigDecimal.class,
          new DataType.DecimalType(38, 9));

  private ClassTypes() {}

  /** The class of a type that may be generic. */
  public static Class<?> raw(Type type) {
    return JavaTypes.raw(type);
  }

  /** The type that holds the values of a Java type, without NULL; empty if there is none. */
  public static Optional<DataType> of(Type type) {
    return of(type, 0);
  }

  /**
   * The columns for the components of a record. Those that can hold null are Nullable where their
   * type allows it.
   */
  public static Map<String, DataType> columns(Class<? extends Record> record) {
    Map<String, DataType> columns = new LinkedHashMap<>();
    for (RecordComponent component : record.getRecordComponents()) {
      DataType type =
          of(component.getGenericType())
              .orElseThrow(
                  () ->
                      EngineException.of(
                          ErrorCode.UNKNOWN_TYPE,
                          "no column type corresponds to %s, the type of the component %s of %s; give the"
                              + " columns as a structure, such as 'id Int64, name String'",
                          component.getGenericType().getTypeName(),
                          component.getName(),
                          record.getName()));
      boolean nullable = !component.getType().isPrimitive() && !type.isContainer();
      columns.put(component.getName(), nullable ? new DataType.NullableType(type) : type);
    }
    return columns;
  }

  private static Optional<DataType> of(Type type, int depth) {
    Class<?> raw = JavaTypes.boxed(JavaTypes.raw(type));
    DataType known = BY_CLASS.getOrDefault(raw, NaturalTypes.BY_CLASS.get(raw));
    if (known != null || depth > MAX_DEPTH) {
      return Optional.ofNullable(known);
    } else if (raw.isEnum() || CharSequence.class.isAssignableFrom(raw)) {
      return Optional.of(PlainType.STRING);
    } else if (raw.isArray()) {
      Type element =
          type instanceof GenericArrayType array
              ? array.getGenericComponentType()
              : raw.getComponentType();
      return of(element, depth + 1).map(DataType.ArrayType::new);
    } else if (Collection.class.isAssignableFrom(raw)) {
      return of(JavaTypes.argument(type, 0), depth + 1).map(DataType.ArrayType::new);
    } else if (Map.class.isAssignableFrom(raw) && raw.getTypeParameters().length == 2) {
      return of(JavaTypes.argument(type, 0), depth + 1)
          .flatMap(
              key ->
                  of(JavaTypes.argument(type, 1), depth + 1)
                      .map(value -> new DataType.MapType(key, value)));
    }
    return raw.isRecord() && raw.getRecordComponents().length > 0
        ? tuple(raw, depth)
        : Optional.empty();
  }

  private static Optional<DataType> tuple(Class<?> record, int depth) {
    List<DataType.Element> elements = new ArrayList<>();
    for (RecordComponent component : record.getRecordComponents()) {
      Optional<DataType> type = of(component.getGenericType(), depth + 1);
      if (type.isEmpty()) {
        return type;
      }
      elements.add(new DataType.Element(Optional.of(component.getName()), type.get()));
    }
    return Optional.of(new DataType.TupleType(elements));
  }
}
