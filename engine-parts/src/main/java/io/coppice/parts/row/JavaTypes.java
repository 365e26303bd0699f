package io.coppice.parts.row;

import java.lang.invoke.MethodType;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.AbstractList;
import java.util.Collection;
import java.util.Optional;

/** Questions about Java's reflected types. Stateless. */
final class JavaTypes {
  private JavaTypes() {}

  static Class<?> raw(Type type) {
    if (type instanceof Class<?> plain) {
      return plain;
    } else if (type instanceof ParameterizedType generic) {
      return raw(generic.getRawType());
    } else if (type instanceof WildcardType wildcard) {
      return raw(wildcard.getUpperBounds()[0]);
    } else if (type instanceof GenericArrayType array) {
      return raw(array.getGenericComponentType()).arrayType();
    }
    return Object.class;
  }

  /** An argument of a generic type, or Object. */
  static Type argument(Type type, int index) {
    return type instanceof ParameterizedType generic
        ? generic.getActualTypeArguments()[index]
        : Object.class;
  }

  @SuppressWarnings("unchecked") // int.class and Integer.class are both a Class<Integer>
  static <T> Class<T> boxed(Class<T> type) {
    return type.isPrimitive() ? (Class<T>) MethodType.methodType(type).wrap().returnType() : type;
  }

  /** The elements of a collection or of an array of any kind. */
  static Optional<Collection<?>> elements(Object value) {
    if (value instanceof Collection<?> collection) {
      return Optional.of(collection);
    }
    if (!value.getClass().isArray()) {
      return Optional.empty();
    }
    return Optional.of(
        new AbstractList<Object>() {
          @Override
          public Object get(int index) {
            return java.lang.reflect.Array.get(value, index);
          }

          @Override
          public int size() {
            return java.lang.reflect.Array.getLength(value);
          }
        });
  }
}
