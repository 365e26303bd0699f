package io.coppice.function;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.ScratchArrays;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.row.ClassTypes;
import io.coppice.parts.row.ColumnValues;
import io.coppice.parts.table.ArrowMapping;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.reflect.Type;
import java.time.ZoneId;
import java.util.Optional;
import org.apache.arrow.vector.FieldVector;

/**
 * The result of a Java function, which turns the array of its {@link Form} into a column.
 * Immutable.
 */
final class Result {
  private final String function;
  private final DataType type;
  private final Form form;

  Result(String function, Type returned, DataType type) {
    this.function = function;
    this.type = type;
    if (returned == void.class
        || !ArrowMapping.readable(type)
        || type.bare() == PlainType.NOTHING) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_TYPE,
          "the Java function %s cannot return %s as %s",
          function,
          returned.getTypeName(),
          type.text());
    }
    Form own = Form.of(ClassTypes.raw(returned));
    this.form =
        own != Form.DAYS && ClassTypes.of(returned).equals(Optional.of(type)) ? own : Form.OBJECTS;
  }

  DataType type() {
    return type;
  }

  /** {@code (Object[] columns, int row, value)}, which sets a result. */
  MethodHandle setter(int column, Class<?> returned) {
    if (form == Form.OBJECTS) {
      MethodHandle copy = Form.method(Copies.class, "set", int.class, Object.class);
      return Form.ofColumn(copy.asType(copy.type().changeParameterType(2, returned)), column);
    }
    MethodHandle set = form.setter(column, returned);
    if (returned.isPrimitive()) {
      return set;
    }
    MethodHandle check = Form.method(Result.class, "required", Object.class).bindTo(this);
    return MethodHandles.filterArguments(
        set, 2, check.asType(MethodType.methodType(returned, returned)));
  }

  Object required(Object value) {
    if (value == null) {
      throw EngineException.of(
          ErrorCode.UDF_EXECUTION_FAILED,
          "the Java function returned null, but its result type %s holds no NULL; name a Nullable type with returning()",
          type.text());
    }
    return value;
  }

  Object newArray(int rows, ZoneId zone) {
    return switch (form) {
      case LONGS -> ScratchArrays.longs(rows);
      case DOUBLES -> ScratchArrays.doubles(rows);
      case TEXTS -> new Texts.Builder(rows);
      case DAYS, OBJECTS -> copies(zone);
    };
  }

  /**
   * The column of an array.
   *
   * @param skipped the rows that have no result, and get the type's default; null if there are none
   */
  Values column(Object array, int rows, boolean[] skipped) {
    if (array instanceof Texts.Builder texts) {
      return texts.build(rows);
    } else if (array instanceof long[] numbers) {
      for (int row = 0; skipped != null && row < rows; row++) {
        numbers[row] = skipped[row] ? 0 : numbers[row];
      }
      return new Values.Longs(numbers);
    } else if (array instanceof double[] numbers) {
      for (int row = 0; skipped != null && row < rows; row++) {
        numbers[row] = skipped[row] ? 0 : numbers[row];
      }
      return new Values.Doubles(numbers, false, null);
    }
    return ((Copies) array).column(rows);
  }

  Copies copies(ZoneId zone) {
    return new Copies(ColumnValues.of(type, zone));
  }

  /**
   * Results that are objects. Each is copied at once, because the function may use its array or
   * list again for the next row. Confined to one thread.
   */
  final class Copies {
    private final ColumnValues column;
    private int count;

    /**
     * Why a result could not be copied; or null. It is kept apart from the function's own errors.
     */
    private EngineException refusal;

    private Copies(ColumnValues column) {
      this.column = column;
    }

    /** Rows come in ascending order. Those left out get the type's default. */
    void set(int row, Object value) {
      if (refusal == null) {
        fillTo(row);
        try {
          column.set(count++, type.holdsNull() ? value : required(value));
        } catch (EngineException e) {
          refusal = e;
        }
      }
    }

    private void fillTo(int rows) {
      while (count < rows) {
        column.setMissing(count++);
      }
    }

    Values column(int rows) {
      if (refusal != null) {
        throw refusal.within("the result of function " + function);
      }
      fillTo(rows);
      try (FieldVector vector = column.toVector("result", rows, Parameter.VECTORS)) {
        return Values.of(vector, type);
      }
    }
  }
}
