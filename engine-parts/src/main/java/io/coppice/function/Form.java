package io.coppice.function;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.time.LocalDate;
import java.util.Set;

/** Where a loop finds a column, or puts it. Only {@link #OBJECTS} keeps an object for each row. */
enum Form {
  /** A {@code long[]}. */
  LONGS,
  /** A {@code double[]}. */
  DOUBLES,
  /** A {@code long[]} of days since 1970, for arguments. */
  DAYS,
  /** {@link Texts}, or its builder. */
  TEXTS,
  /** An {@code Object[]}, or {@link Result.Copies}. */
  OBJECTS;

  private static final Set<Class<?>> INTEGERS =
      Set.of(long.class, int.class, short.class, byte.class, boolean.class);

  /** The form for values of a class that are never null. */
  static Form of(Class<?> type) {
    Class<?> primitive = primitive(type);
    if (INTEGERS.contains(primitive)) {
      return LONGS;
    } else if (primitive == double.class || primitive == float.class) {
      return DOUBLES;
    }
    return type == String.class ? TEXTS : type == LocalDate.class ? DAYS : OBJECTS;
  }

  /** The primitive type of a wrapper; any other class itself. */
  static Class<?> primitive(Class<?> type) {
    return MethodType.methodType(type).unwrap().returnType();
  }

  /** {@code (Object[] columns, int row)}, which gives a value of a column as a class. */
  MethodHandle getter(int column, Class<?> type) {
    MethodHandle get =
        switch (this) {
          case LONGS, DAYS -> MethodHandles.arrayElementGetter(long[].class);
          case DOUBLES -> MethodHandles.arrayElementGetter(double[].class);
          case TEXTS -> method(Texts.class, "get", int.class);
          case OBJECTS -> MethodHandles.arrayElementGetter(Object[].class);
        };
    if (this == DAYS) {
      get = MethodHandles.filterReturnValue(get, method(LocalDate.class, "ofEpochDay", long.class));
    } else if (this != OBJECTS) {
      get = MethodHandles.explicitCastArguments(get, get.type().changeReturnType(primitive(type)));
    }
    return ofColumn(get.asType(get.type().changeReturnType(type)), column);
  }

  /** {@code (Object[] columns, int row, value)}, which sets a value of a column. */
  MethodHandle setter(int column, Class<?> type) {
    MethodHandle set =
        switch (this) {
          case LONGS -> MethodHandles.arrayElementSetter(long[].class);
          case DOUBLES -> MethodHandles.arrayElementSetter(double[].class);
          case TEXTS -> method(Texts.Builder.class, "set", int.class, String.class);
          case DAYS, OBJECTS -> throw new AssertionError("Result copies days and other objects");
        };
    set =
        MethodHandles.explicitCastArguments(
            set, set.type().changeParameterType(2, primitive(type)));
    return ofColumn(set.asType(set.type().changeParameterType(2, type)), column);
  }

  /** A handle that takes all columns, in place of one of them as its first argument. */
  static MethodHandle ofColumn(MethodHandle handle, int index) {
    MethodHandle column =
        MethodHandles.insertArguments(MethodHandles.arrayElementGetter(Object[].class), 1, index);
    return MethodHandles.filterArguments(
        handle, 0, column.asType(column.type().changeReturnType(handle.type().parameterType(0))));
  }

  /** A method of this package, or a public one of the JDK. */
  static MethodHandle method(Class<?> owner, String name, Class<?>... parameters) {
    try {
      return MethodHandles.lookup().unreflect(owner.getDeclaredMethod(name, parameters));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot find " + owner.getName() + "." + name, e);
    }
  }
}
