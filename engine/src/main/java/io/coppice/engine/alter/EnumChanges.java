package io.coppice.engine.alter;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.DataType.TupleType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What a change of type may do to the Enums in it, at any depth. Stateless. */
public final class EnumChanges {
  private EnumChanges() {}

  /**
   * Refuses to give a name another number. Parts store the numbers, so the rows would get other
   * names.
   *
   * @throws EngineException CANNOT_CONVERT_TYPE
   */
  public static void check(String column, DataType given, DataType wanted) {
    DataType from = given.bare();
    DataType to = wanted.bare();
    if (from instanceof EnumType a && to instanceof EnumType b) {
      Map<String, Integer> numbers = new HashMap<>();
      b.entries().forEach(entry -> numbers.put(entry.name(), entry.value()));
      for (EnumType.Entry entry : a.entries()) {
        int number = numbers.getOrDefault(entry.name(), entry.value());
        if (number != entry.value()) {
          throw EngineException.of(
              ErrorCode.CANNOT_CONVERT_TYPE,
              "column %s: the Enum value '%s' is stored as the number %d, which can't be"
                  + " changed to %d; keep the number, or convert the column to String first",
              column,
              entry.name(),
              entry.value(),
              number);
        }
      }
    }
    List<DataType> before = from.children();
    List<DataType> after = to.children();
    for (int i = 0; i < Math.min(before.size(), after.size()); i++) {
      check(column, before.get(i), after.get(counterpart(from, to, i)));
    }
  }

  /** Whether there is an Enum in a type. */
  public static boolean holdsEnum(DataType type) {
    return type.contains(DataType::isEnum);
  }

  /** Named tuples are converted by name, all else by position. */
  private static int counterpart(DataType from, DataType to, int position) {
    if (from instanceof TupleType a && to instanceof TupleType b) {
      Optional<String> name = a.elements().get(position).name();
      for (int i = 0; name.isPresent() && i < b.elements().size(); i++) {
        if (b.elements().get(i).name().equals(name)) {
          return i;
        }
      }
    }
    return position;
  }
}
