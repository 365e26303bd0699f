package io.coppice.function;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.io.Serializable;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.SerializedLambda;
import java.lang.reflect.InaccessibleObjectException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.util.List;
import java.util.stream.Stream;

/** The code of a Java function, with the types of its parameters and of its result. */
record Body(MethodHandle handle, List<Type> parameters, Type result) {
  /**
   * @param receiver null for a static method
   */
  static Body ofMethod(Method method, Object receiver) {
    boolean isStatic = Modifier.isStatic(method.getModifiers());
    if (isStatic ? receiver != null : !method.getDeclaringClass().isInstance(receiver)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the method %s %s",
          method,
          isStatic
              ? "is static, so pass no object to call it on"
              : "is not static, so pass an object of its class to call it on");
    }
    try {
      method.trySetAccessible();
      MethodHandle handle = MethodHandles.publicLookup().unreflect(method).asFixedArity();
      return new Body(
          isStatic ? handle : handle.bindTo(receiver),
          List.of(method.getGenericParameterTypes()),
          method.getGenericReturnType());
    } catch (IllegalAccessException e) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          method + " is not accessible; make it public, or open its package to Coppice",
          e);
    }
  }

  /**
   * @param face the interface of the lambda
   */
  static Body ofLambda(Serializable lambda, Class<?> face) {
    Method called = face.getDeclaredMethods()[0];
    Class<?> type = lambda.getClass();
    if (!type.isSynthetic()) {
      return ofMethod(implementation(type, called), lambda);
    }
    try {
      Method describe = type.getDeclaredMethod("writeReplace");
      describe.setAccessible(true);
      String descriptor = ((SerializedLambda) describe.invoke(lambda)).getInstantiatedMethodType();
      MethodType declared =
          MethodType.fromMethodDescriptorString(descriptor, type.getClassLoader());
      MethodHandle handle =
          MethodHandles.publicLookup().unreflect(called).bindTo(lambda).asType(declared);
      return new Body(handle, List.copyOf(declared.parameterList()), declared.returnType());
    } catch (ReflectiveOperationException | InaccessibleObjectException e) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "the parameter and result types of the lambda "
              + type.getName()
              + " cannot be read; open its package to Coppice, or use JavaFunction.ofMethod",
          e);
    }
  }

  /** The method of an ordinary class, rather than its bridge, which takes objects. */
  private static Method implementation(Class<?> type, Method called) {
    List<Method> found =
        Stream.of(type.getMethods())
            .filter(
                one ->
                    one.getName().equals(called.getName())
                        && one.getParameterCount() == called.getParameterCount())
            .filter(one -> !one.isBridge() && !Modifier.isAbstract(one.getModifiers()))
            .toList();
    if (found.size() != 1) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "class %s has %d methods %s, expected one; choose the method with JavaFunction.ofMethod",
          type.getName(),
          found.size(),
          called.getName());
    }
    return found.get(0);
  }
}
