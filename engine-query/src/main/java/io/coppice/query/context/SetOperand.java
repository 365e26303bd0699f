package io.coppice.query.context;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.expression.Values;
import io.coppice.query.exec.OutputColumn;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Makes the right side of IN from rows. Few members become a list of constants, which every index
 * can test one by one. More stay a hash set, and indexes get ranges that cover it. Confined to one
 * thread.
 */
public final class SetOperand {

  private static final int MAX_CONSTANT_BYTES = 1 << 20;

  private final ValueSet members;
  private final List<OutputColumn> columns;
  private final long maxConstants;
  private final SetSubject subject;
  private final List<Expression> constants = new ArrayList<>();
  private boolean small;

  /**
   * @param members empty, with the types of the columns
   * @param subject the left side of IN
   */
  public SetOperand(
      ValueSet members, List<OutputColumn> columns, long maxConstants, SetSubject subject) {
    this.members = members;
    this.columns = columns;
    this.maxConstants = maxConstants;
    this.subject = subject;
    this.small = subject.takesListOf(columns);
  }

  /** Adds the rows of a batch's columns, which are borrowed. Returns those that are new members. */
  public int[] add(List<BatchColumn> batch, int rows) {
    List<Values> values = valuesOf(columns, batch, rows);
    int[] fresh = members.addValues(values, rows);
    small &=
        !members.hasSpilled()
            && members.size() <= maxConstants
            && members.heapBytes() <= MAX_CONSTANT_BYTES;
    if (small && fresh.length > 0) {
      QueryConstants.members(columns, values, fresh, subject).forEach(constants::add);
    }
    return fresh;
  }

  /** Ends adding, and gives the list or the set. */
  public Expression finish() {
    members.finish();
    return small ? new FunctionCall("tuple", List.of(), constants, false) : members.expression();
  }

  /** The values of a batch's columns, none of them a constant. */
  public static List<Values> valuesOf(
      List<OutputColumn> columns, List<BatchColumn> batch, int rows) {
    return IntStream.range(0, columns.size())
        .mapToObj(i -> batch.get(i).values(columns.get(i).type()).full(rows))
        .toList();
  }
}
