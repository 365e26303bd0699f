package io.coppice.parquet;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.table.ArrowMapping;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;
import org.apache.parquet.VersionParser;
import org.apache.parquet.VersionParser.ParsedVersion;
import org.apache.parquet.VersionParser.VersionParseException;
import org.apache.parquet.column.ColumnDescriptor;
import org.apache.parquet.column.impl.ColumnReaderImpl;
import org.apache.parquet.format.Type;
import org.apache.parquet.io.api.PrimitiveConverter;
import org.apache.parquet.schema.PrimitiveType;
import org.apache.parquet.schema.PrimitiveType.PrimitiveTypeName;
import org.apache.parquet.schema.Type.Repetition;

/**
 * Decodes any column into Arrow vectors, through parquet-java's reader of single values. It serves
 * the types and encodings that {@link FlatColumn} lacks. Confined to one thread.
 */
final class VectorColumn implements ColumnDecoder {
  private final Node column;
  private final DataType type;
  private final LostNulls lostNulls;
  private final Map<Node, LeafColumn> leaves = new IdentityHashMap<>();

  /** The rows of the present batch, and the elements of each of its lists. */
  private int rows;

  private final Map<ListVector, Integer> elements = new IdentityHashMap<>();

  /** The Nullable groups around the node that is being filled. */
  private final List<LeafColumn.NullableGroup> groups = new ArrayList<>();

  /** Opens the pages of a leaf. */
  interface Pages {
    PageStream of(Node leaf) throws IOException;
  }

  /**
   * @param writer the footer's {@code created_by}, or null
   */
  VectorColumn(Node column, DataType type, Pages pages, String writer, LostNulls lostNulls)
      throws IOException {
    this.lostNulls = lostNulls;
    this.column = column;
    this.type = type;
    begin(column, List.of(), pages, version(writer));
  }

  private void begin(Node node, List<Node> lists, Pages pages, ParsedVersion version)
      throws IOException {
    if (node.leaf().isEmpty()) {
      List<Node> around = new ArrayList<>(lists);
      if (node.kind() == Node.Kind.LIST || node.kind() == Node.Kind.MAP) {
        around.add(node);
      }
      for (Node child : node.children()) {
        begin(child, around, pages, version);
      }
      return;
    }
    Node.Leaf leaf = node.leaf().get();
    PrimitiveType primitive =
        new PrimitiveType(
            node.definition() > 0 ? Repetition.OPTIONAL : Repetition.REQUIRED,
            physical(leaf.element().getType()),
            leaf.element().getType_length(),
            node.name());
    ColumnDescriptor descriptor =
        new ColumnDescriptor(
            leaf.path().toArray(String[]::new), primitive, lists.size(), node.definition());
    ChunkPages chunk = new ChunkPages(pages.of(node), primitive);
    leaves.put(
        node,
        new LeafColumn(
            node,
            lists,
            new ColumnReaderImpl(descriptor, chunk, new PrimitiveConverter() {}, version),
            chunk.getTotalValueCount(),
            lostNulls));
  }

  private static PrimitiveTypeName physical(Type type) {
    return type == Type.BYTE_ARRAY
        ? PrimitiveTypeName.BINARY
        : PrimitiveTypeName.valueOf(type.name());
  }

  /** Who wrote the file, if that can be understood: some writers had faults to be mended. */
  private static ParsedVersion version(String writer) {
    try {
      return writer != null ? VersionParser.parse(writer) : null;
    } catch (VersionParseException | RuntimeException e) {
      return null;
    }
  }

  @Override
  public int available() {
    return Integer.MAX_VALUE;
  }

  @Override
  public BatchColumn read(int count, BatchMemory memory) throws IOException {
    rows = count;
    elements.clear();
    FieldVector vector =
        memory.own(ArrowMapping.field(column.name(), type).createVector(memory.allocator()));
    Vectors.reserve(vector, rows);
    fill(column, type, vector, List.of());
    Vectors.finish(vector, rows);
    return BatchColumn.of(vector, rows, memory);
  }

  private void fill(Node node, DataType given, FieldVector vector, List<ListVector> lists)
      throws IOException {
    DataType type = given.withoutNullable();
    switch (node.kind()) {
      case VALUE -> {
        ValueSetter setter = ValueSetter.of(node.leaf().orElseThrow().element(), type, vector);
        int[] counts =
            leaves.get(node).read(rows, new LeafColumn.Target(vector, lists, groups, setter));
        for (int i = 0; i < lists.size(); i++) {
          Integer before = elements.put(lists.get(i), counts[i + 1]);
          if (before != null && before != counts[i + 1]) {
            throw Damage.broken(
                "the fields of column %s disagree on the size of its lists: %s and %s elements",
                column.name(), before, counts[i + 1]);
          }
        }
      }
      case VARIANT -> new VariantColumn(node, leaves).read(rows, (VarCharVector) vector);
      case GROUP, STORED_VARIANT -> {
        if (given.nullable()) {
          fillNullable(node, type, (StructVector) vector, lists);
          return;
        }
        for (int i = 0; i < node.children().size(); i++) {
          fill(
              node.children().get(i),
              ((TupleType) type).elements().get(i).type(),
              vector.getChildrenFromFields().get(i),
              lists);
        }
      }
      case LIST -> {
        ListVector list = (ListVector) vector;
        fill(
            node.children().get(0),
            ((ArrayType) type).element(),
            list.getDataVector(),
            with(lists, list));
      }
      case MAP -> {
        ListVector list = (ListVector) vector;
        List<FieldVector> entry = list.getDataVector().getChildrenFromFields();
        List<ListVector> around = with(lists, list);
        fill(node.children().get(0), ((MapType) type).key(), entry.get(0), around);
        fill(node.children().get(1), ((MapType) type).value(), entry.get(1), around);
      }
    }
  }

  private void fillNullable(Node group, DataType type, StructVector vector, List<ListVector> lists)
      throws IOException {
    BitSet nulls = new BitSet();
    groups.add(new LeafColumn.NullableGroup(group, lists.size(), nulls));
    fill(group, type, vector, lists);
    groups.remove(groups.size() - 1);
    int count = lists.isEmpty() ? rows : elements.get(lists.get(lists.size() - 1));
    Vectors.reserve(vector, count);
    for (int row = 0; row < count; row++) {
      if (nulls.get(row)) {
        vector.setNull(row);
      } else {
        vector.setIndexDefined(row);
      }
    }
  }

  private static List<ListVector> with(List<ListVector> lists, ListVector list) {
    List<ListVector> all = new ArrayList<>(lists);
    all.add(list);
    return all;
  }
}
