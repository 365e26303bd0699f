package io.coppice.query.system;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Lists the subcolumns that a type declares, in 26.7's order. Used once. */
public final class TypeSubcolumns {
  private final List<Map.Entry<String, DataType>> found = new ArrayList<>();

  private TypeSubcolumns() {}

  /** The name of each below its column, and its type. */
  public static List<Map.Entry<String, DataType>> of(DataType type) {
    TypeSubcolumns all = new TypeSubcolumns();
    all.walk("", type, 0);
    return all.found;
  }

  /** Adds what is inside a type that stands in so many arrays. */
  private void walk(String name, DataType declared, int arrays) {
    DataType type = declared.storage();
    if (type instanceof DataType.NullableType nullable) {
      add(name + ".null", PlainType.UINT8, arrays);
      inNullable(name, nullable.inner(), arrays);
    } else if (type == PlainType.STRING) {
      add(name + ".size", PlainType.UINT64, arrays);
    } else if (type instanceof DataType.ArrayType array) {
      add(name + ".size" + arrays, PlainType.UINT64, arrays);
      walk(name, array.element(), arrays + 1);
    } else if (type instanceof DataType.MapType map) {
      add(name + ".size" + arrays, PlainType.UINT64, arrays);
      member(name + ".keys", map.key(), arrays + 1);
      member(name + ".values", map.value(), arrays + 1);
    } else if (type instanceof DataType.TupleType tuple) {
      for (int i = 0; i < tuple.elements().size(); i++) {
        member(name + "." + tuple.elementName(i), tuple.elements().get(i).type(), arrays);
      }
    } else if (type instanceof DataType.JsonType json) {
      json.typedPaths().forEach(path -> member(name + "." + path.path(), path.type(), arrays));
    } else if (type instanceof DataType.VariantType variant) {
      variant(name, variant.members(), arrays);
    }
  }

  private void variant(String name, List<DataType> members, int arrays) {
    for (DataType member : members) {
      String path = name + "." + member.text();
      add(path, member.canBecomeNullable() ? new DataType.NullableType(member) : member, arrays);
      inNullable(path, member, arrays);
    }
    members.stream()
        .filter(DataType::canBecomeNullable)
        .forEach(member -> add(name + "." + member.text() + ".null", PlainType.UINT8, arrays));
  }

  private void inNullable(String name, DataType type, int arrays) {
    if (type == PlainType.STRING) {
      add(name + ".size", new DataType.NullableType(PlainType.UINT64), arrays);
    } else {
      walk(name, type, arrays);
    }
  }

  private void member(String name, DataType type, int arrays) {
    add(name, type, arrays);
    walk(name, type, arrays);
  }

  private void add(String name, DataType inner, int arrays) {
    DataType type = inner;
    for (int i = 0; i < arrays; i++) {
      type = new DataType.ArrayType(type);
    }
    found.add(Map.entry(name.substring(1), type));
  }
}
