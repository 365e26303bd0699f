package io.coppice.query.exec;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.parts.aggregate.Threads;
import io.coppice.parts.write.Workers;
import io.coppice.query.settings.Settings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.apache.arrow.memory.BufferAllocator;

/**
 * What an operator that can spill may use of a statement.
 *
 * @param files gives temporary files, which the operator closes
 */
public record GroupResources(
    Workers workers,
    SpillThreshold threshold,
    Supplier<SpillFiles> files,
    ReadProgress read,
    BufferAllocator allocator) {

  /** One thread, and no disk. */
  static GroupResources inMemory(ReadProgress read, BufferAllocator allocator) {
    Map<String, Literal> never = Map.of(Settings.GROUP_BY_RATIO, new Literal.FloatLiteral(0));
    return new GroupResources(
        Workers.NONE,
        SpillThreshold.ofGroupBy(never, allocator),
        () -> {
          throw new EngineException(
              ErrorCode.MEMORY_LIMIT_EXCEEDED,
              "the groups of an aggregation do not fit in memory, and this aggregation"
                  + " cannot use temporary files; group fewer rows, or give the query more memory");
        },
        read,
        allocator);
  }

  /** The workers, for aggregate functions. */
  Threads threads() {
    return new Threads() {
      @Override
      public int count() {
        return workers.threads();
      }

      @Override
      public void forEach(int pieces, IntConsumer piece) {
        try {
          workers.each(
              pieces,
              number -> {
                read.cancellation().check();
                piece.accept(number);
              });
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    };
  }
}
