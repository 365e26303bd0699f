package io.coppice.base.thread;

import java.lang.ref.WeakReference;
import java.util.function.Supplier;

/**
 * A scratch value for each thread, which a garbage collection drops while nobody uses it. A plain
 * {@link ThreadLocal} would let a pooled thread of the host hold the class loader of an undeployed
 * application. Thread-safe.
 */
public final class WeakThreadLocal<T> {
  @SuppressWarnings("ThreadLocalUsage") // the instances of this class are static
  private final ThreadLocal<WeakReference<T>> values = new ThreadLocal<>();

  private final Supplier<T> initial;

  public WeakThreadLocal(Supplier<T> initial) {
    this.initial = initial;
  }

  public T get() {
    WeakReference<T> known = values.get();
    T value = known == null ? null : known.get();
    if (value == null) {
      value = initial.get();
      values.set(new WeakReference<>(value));
    }
    return value;
  }
}
