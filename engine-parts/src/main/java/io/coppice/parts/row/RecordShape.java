package io.coppice.parts.row;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The components of a record class, and the columns that they stand for. Thread-safe. */
public final class RecordShape {
  private static final ClassValue<RecordShape> SHAPES =
      new ClassValue<>() {
        @Override
        protected RecordShape computeValue(Class<?> type) {
          return new RecordShape(type);
        }
      };

  private final Class<?> record;
  private final RecordComponent[] components;
  private final java.lang.reflect.Method[] accessors;
  private final java.lang.reflect.Constructor<?> constructor;

  private RecordShape(Class<?> record) {
    this.record = record;
    Check.argument(record.isRecord(), "%s is not a record class", record.getName());
    components = record.getRecordComponents();
    accessors = new java.lang.reflect.Method[components.length];
    Arrays.setAll(accessors, i -> components[i].getAccessor());
    try {
      constructor =
          record.getDeclaredConstructor(
              Stream.of(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
      constructor.setAccessible(true);
      java.lang.reflect.AccessibleObject.setAccessible(accessors, true);
    } catch (NoSuchMethodException | java.lang.reflect.InaccessibleObjectException e) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "the record " + record.getName() + " is not accessible; open its package to Coppice",
          e);
    }
  }

  /** The shape of a record class. */
  public static RecordShape of(Class<?> record) {
    return SHAPES.get(record);
  }

  /** The number of components. */
  public int size() {
    return components.length;
  }

  String name(int index) {
    return components[index].getName();
  }

  Type type(int index) {
    return components[index].getGenericType();
  }

  /**
   * For each component, the index of its column. Case and underscores are ignored if no name is
   * equal and only one column matches, so {@code flightDate} finds {@code flight_date}.
   *
   * @throws EngineException THERE_IS_NO_COLUMN; DUPLICATE_COLUMN if two components find one column
   */
  public int[] positionsIn(List<String> columns) {
    int[] positions = Stream.of(components).mapToInt(c -> position(c.getName(), columns)).toArray();
    if (IntStream.of(positions).distinct().count() < positions.length) {
      throw EngineException.of(
          ErrorCode.DUPLICATE_COLUMN,
          "two components of the record %s match the same one of the columns %s, because case and underscores are ignored; rename one of the two components",
          record.getSimpleName(),
          columns);
    }
    return positions;
  }

  private int position(String name, List<String> columns) {
    if (columns.contains(name)) {
      return columns.indexOf(name);
    }
    List<String> similar = columns.stream().filter(c -> loose(c).equals(loose(name))).toList();
    if (similar.size() != 1) {
      throw EngineException.of(
          ErrorCode.THERE_IS_NO_COLUMN,
          "the component %s of the record %s matches %d of the columns %s, expected one;"
              + " name the column like the component, with AS",
          name,
          record.getSimpleName(),
          similar.size(),
          columns);
    }
    return columns.indexOf(similar.get(0));
  }

  private static String loose(String name) {
    return name.replace("_", "").replace(".", "").toLowerCase(Locale.ROOT);
  }

  /** A component of a record of this shape. */
  public Object component(Record of, int index) {
    try {
      return accessors[index].invoke(of);
    } catch (ReflectiveOperationException e) {
      throw failed(e);
    }
  }

  Object create(Object[] values) {
    try {
      return constructor.newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw failed(e);
    }
  }

  /** What the record's own code has thrown. */
  private static RuntimeException failed(ReflectiveOperationException e) {
    if (e.getCause() instanceof Error error) {
      throw error;
    }
    return e.getCause() instanceof RuntimeException own ? own : new IllegalStateException(e);
  }
}
