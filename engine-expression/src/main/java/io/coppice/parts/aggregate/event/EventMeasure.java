package io.coppice.parts.aggregate.event;

/** Gives the result for sorted events. Confined to one thread. */
public interface EventMeasure {
  long of(long[] times, long[] kinds, int count);
}
