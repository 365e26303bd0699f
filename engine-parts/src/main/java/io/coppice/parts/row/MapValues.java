package io.coppice.parts.row;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import java.lang.reflect.Type;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Maps as a Map in their stored order. One that repeats a key can be read as a List of pairs. */
final class MapValues extends ArrayValues {
  MapValues(DataType.MapType type, ZoneId zone) {
    super(
        of(
            new DataType.TupleType(
                List.of(
                    new DataType.Element(Optional.of("key"), type.key()),
                    new DataType.Element(Optional.of("value"), type.value()))),
            zone));
  }

  @Override
  public Class<?> javaClass() {
    return Map.class;
  }

  @Override
  Object value(int row) {
    return converted(row, Map.class, Map.class);
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    if (!boxed.isAssignableFrom(LinkedHashMap.class)) {
      return super.converted(row, boxed, wanted);
    }
    TupleValues pairs = (TupleValues) elements;
    Map<Object, Object> map = new LinkedHashMap<>();
    for (int i = ends[row]; i < ends[row + 1]; i++) {
      announce(i);
      Object key = pairs.element(0).getAs(i, JavaTypes.argument(wanted, 0));
      if (map.containsKey(key)) {
        throw EngineException.of(
            ErrorCode.CANNOT_CONVERT_TYPE,
            "a map has the key %s twice, which a Java Map cannot hold; read the column as a List of pairs",
            shown(key));
      }
      map.put(key, pairs.element(1).getAs(i, JavaTypes.argument(wanted, 1)));
    }
    return map;
  }

  @Override
  void put(int row, Object value) {
    super.put(row, value instanceof Map<?, ?> map ? map.entrySet() : value);
  }
}
