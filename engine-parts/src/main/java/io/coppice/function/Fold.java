package io.coppice.function;

import java.lang.invoke.MethodHandle;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * How an aggregate function makes, merges and finishes its states.
 *
 * @param merge takes two states
 */
record Fold(Supplier<?> create, MethodHandle merge, Body result, long stateBytes) {
  private static final long DEFAULT_STATE_BYTES = 128;

  static <S> Fold of(Supplier<S> create, BiConsumer<S, S> merge, JavaFunction.Of1<S, ?> result) {
    MethodHandle accept = Form.method(BiConsumer.class, "accept", Object.class, Object.class);
    return new Fold(
        Objects.requireNonNull(create, "create"),
        accept.bindTo(Objects.requireNonNull(merge, "merge")),
        Body.ofLambda(result, JavaFunction.Of1.class),
        DEFAULT_STATE_BYTES);
  }

  Fold withStateBytes(long sizeBytes) {
    return new Fold(create, merge, result, sizeBytes);
  }
}
