package io.coppice.parquet;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.arrow.vector.VarCharVector;
import org.apache.parquet.column.ColumnReader;
import org.apache.parquet.format.SchemaElement;

/**
 * Reads a VARIANT outside of lists as JSON text. At each place a value is in the binary column
 * {@code value}, or is shredded into {@code typed_value}; an object may have fields in both.
 * Confined to one thread.
 */
final class VariantColumn {
  private final Node root;
  private final Map<Node, LeafColumn> leaves;

  /** Of the present row. */
  private VariantJson json;

  VariantColumn(Node root, Map<Node, LeafColumn> leaves) {
    this.root = root;
    this.leaves = leaves;
  }

  void read(int rows, VarCharVector vector) throws IOException {
    for (int row = 0; row < rows; row++) {
      json = new VariantJson(binary(root, "metadata"));
      String text = value(root);
      boolean isNull = text == null || text.equals("null");
      vector.setSafe(row, ByteText.bytes(isNull ? "" : text));
      if (isNull && vector.getField().isNullable()) {
        vector.setNull(row);
      }
    }
  }

  private LeafColumn firstLeaf(Node node) {
    return node.leaf().isPresent() ? leaves.get(node) : firstLeaf(node.children().get(0));
  }

  /** Whether a node is defined up to a level. If not, its columns move on. */
  private boolean reaches(Node node, int definition) throws IOException {
    if (firstLeaf(node).peek().getCurrentDefinitionLevel() >= definition) {
      return true;
    }
    consume(node);
    return false;
  }

  private void consume(Node node) throws IOException {
    if (node.leaf().isPresent()) {
      leaves.get(node).consume();
    }
    for (Node child : node.children()) {
      consume(child);
    }
  }

  /** A child that has a value here; or null. */
  private Node present(Node group, String name) throws IOException {
    for (Node child : group.children()) {
      if (child.name().equals(name) && reaches(child, child.definition())) {
        return child;
      }
    }
    return null;
  }

  private ByteBuffer binary(Node group, String name) throws IOException {
    Node child = present(group, name);
    if (child == null) {
      return null;
    }
    ByteBuffer bytes = ByteBuffer.wrap(leaves.get(child).peek().getBinary().getBytes());
    consume(child);
    return bytes.order(ByteOrder.LITTLE_ENDIAN);
  }

  /** The text of a group's value; null if it is missing. */
  private String value(Node group) throws IOException {
    if (group.children().stream()
        .noneMatch(child -> child.name().equals("value") || child.name().equals("typed_value"))) {
      throw Damage.broken("%s of the VARIANT %s has no value", group.name(), root.name());
    }
    ByteBuffer binary = binary(group, "value");
    Node typed = present(group, "typed_value");
    if (typed == null) {
      return binary == null ? null : json.text(binary);
    }
    if (typed.leaf().isPresent()) {
      String text =
          scalar(typed.leaf().get().element(), typed.type().bare(), leaves.get(typed).peek());
      consume(typed);
      return text;
    }
    if (typed.kind() == Node.Kind.LIST) {
      List<String> elements = new ArrayList<>();
      for (boolean more = reaches(typed, typed.definition() + 1);
          more;
          more = firstLeaf(typed).continues(typed)) {
        elements.add(VariantJson.counted(String.valueOf(value(typed.children().get(0)))));
      }
      return VariantJson.array(elements);
    }
    Map<String, String> fields = binary == null ? new TreeMap<>() : json.fields(binary);
    for (Node field : typed.children()) {
      String text = value(field);
      if (text != null) {
        fields.put(field.name(), text);
      }
    }
    return VariantJson.object(fields);
  }

  private static String scalar(SchemaElement element, DataType type, ColumnReader from) {
    return switch (element.getType()) {
      case BOOLEAN -> String.valueOf(from.getBoolean());
      case FLOAT -> VariantJson.floating(from.getFloat());
      case DOUBLE -> VariantJson.floating(from.getDouble());
      case INT32 ->
          number(
              element,
              type,
              type == PlainType.UINT32
                  ? Integer.toUnsignedLong(from.getInteger())
                  : from.getInteger());
      case INT64 -> number(element, type, from.getLong());
      case BYTE_ARRAY, FIXED_LEN_BYTE_ARRAY -> bytes(element, type, from.getBinary().getBytes());
      case INT96 -> throw Damage.unsupported("INT96 in a VARIANT");
    };
  }

  private static String number(SchemaElement element, DataType type, long number) {
    if (type.isDateTime64()) {
      return VariantJson.timestamp(number, type.scale(), !LocalTimes.isLocal(element));
    }
    if (LeafTypes.timeScale(element).isPresent()) {
      return VariantJson.time(number, LeafTypes.timeScale(element).get());
    }
    if (type.isDecimal()) {
      return BigDecimal.valueOf(number, type.scale()).toPlainString();
    }
    if (type == PlainType.DATE32) {
      return VariantJson.date(number);
    }
    return type == PlainType.UINT64 ? Long.toUnsignedString(number) : Long.toString(number);
  }

  private static String bytes(SchemaElement element, DataType type, byte[] bytes) {
    if (type.isDecimal()) {
      return new BigDecimal(new BigInteger(bytes), type.scale()).toPlainString();
    }
    if (type == PlainType.UUID) {
      return VariantJson.uuid(bytes);
    }
    return element.isSetLogicalType() || element.isSetConverted_type()
        ? VariantJson.quoted(ByteText.of(bytes))
        : VariantJson.binary(bytes);
  }
}
