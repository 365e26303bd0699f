package io.coppice.query.system;

import io.coppice.language.type.DataType;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.inspect.PartSizes;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.scan.LoadedPart;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;

/** The columns {@code subcolumns.*} of {@code system.parts_columns}. Stateless. */
final class PartSubcolumns {
  private PartSubcolumns() {}

  static boolean areWanted(SystemTables.Asked asked) {
    return asked.wants(
        "subcolumns.names",
        "subcolumns.types",
        "subcolumns.serializations",
        "subcolumns.bytes_on_disk",
        "subcolumns.data_compressed_bytes",
        "subcolumns.data_uncompressed_bytes",
        "subcolumns.marks_bytes");
  }

  /** As in ClickHouse, a subcolumn has a size only if it has a file of its own. */
  static void addTo(SystemRow row, LoadedPart part, String column) {
    DataType type = part.columns().get(column);
    List<Map.Entry<String, DataType>> all = TypeSubcolumns.of(type);
    List<String> names = all.stream().map(Map.Entry::getKey).toList();
    Set<String> sparse = new HashSet<>();
    part.serialization()
        .flatMap(file -> file.info(column))
        .ifPresent(info -> addSparse("", type, info, sparse));
    row.set("subcolumns.names", names);
    row.set("subcolumns.types", all.stream().map(one -> one.getValue().text()).toList());
    row.set(
        "subcolumns.serializations",
        names.stream().map(name -> sparse.contains("." + name) ? "Sparse" : "Default").toList());
    List<PartSizes.OfColumn> sizes =
        names.stream()
            .map(
                name ->
                    PartSizes.wide(
                        part,
                        column,
                        stream ->
                            !part.compact()
                                && stream
                                    .replace(".", "%2E")
                                    .equals(FileNames.escape(column + "." + name))))
            .toList();
    Map.<String, ToLongFunction<PartSizes.OfColumn>>of(
            "subcolumns.bytes_on_disk",
            PartSizes.OfColumn::onDisk,
            "subcolumns.data_compressed_bytes",
            size -> size.data().compressed(),
            "subcolumns.data_uncompressed_bytes",
            size -> size.data().uncompressed(),
            "subcolumns.marks_bytes",
            PartSizes.OfColumn::marks)
        .forEach((name, size) -> row.numbers(name, sizes.stream().map(size::applyAsLong).toList()));
  }

  private static void addSparse(
      String name, DataType type, SerializationFile.Info info, Set<String> to) {
    if (info.kind() == SerializationFile.Kind.SPARSE) {
      to.add(name);
    }
    List<SerializationFile.Info> inner = info.subcolumns().orElse(List.of());
    if (type.storage() instanceof DataType.TupleType tuple
        && tuple.elements().size() == inner.size()) {
      for (int i = 0; i < inner.size(); i++) {
        addSparse(
            name + "." + tuple.elementName(i), tuple.elements().get(i).type(), inner.get(i), to);
      }
    }
  }
}
