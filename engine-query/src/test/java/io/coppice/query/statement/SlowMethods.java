package io.coppice.query.statement;

import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.lang.reflect.Method;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * Faults that {@link StepCounter} can plant. Each gives the right rows at a cost that grows too
 * fast.
 */
public final class SlowMethods {
  private static final Set<String> REPLACED =
      Set.of(
          "TableDefinition.column",
          "AlterPreflight.fitsEveryPart",
          "Mutations.kills",
          "TableMutations.mayLeaveOut");
  private static final AtomicLong KILLS = new AtomicLong();

  private SlowMethods() {}

  static Optional<Method> replacing(String method) {
    return REPLACED.contains(method)
        ? Stream.of(SlowMethods.class.getMethods())
            .filter(one -> method.endsWith("." + one.getName()))
            .findAny()
        : Optional.empty();
  }

  /** A column is searched in a list. */
  public static Optional<ColumnDefinition> column(TableDefinition table, String name) {
    for (ColumnDefinition column : table.columns()) {
      if (column.name().equals(name)) {
        return Optional.of(column);
      }
    }
    return Optional.empty();
  }

  /** Every ALTER looks at all parts. */
  public static boolean fitsEveryPart() {
    return false;
  }

  /**
   * Every choice of a merge or of a part to mutate begins with all parts, as after a KILL MUTATION.
   */
  public static long kills() {
    return KILLS.incrementAndGet();
  }

  /** A mutation clones the parts of all partitions. */
  public static boolean mayLeaveOut() {
    return false;
  }
}
