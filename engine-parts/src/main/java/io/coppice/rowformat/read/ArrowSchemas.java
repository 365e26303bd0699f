package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.arrow.flatbuf.Decimal;
import org.apache.arrow.flatbuf.Endianness;
import org.apache.arrow.flatbuf.Message;
import org.apache.arrow.flatbuf.MessageHeader;
import org.apache.arrow.flatbuf.Schema;
import org.apache.arrow.flatbuf.Type;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.DictionaryEncoding;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;

/**
 * The fields of a schema message. Arrow's own conversion refuses decimals of 32 and 64 bits, and
 * depends on which extension types a program has registered. Confined to one thread.
 */
final class ArrowSchemas {
  private static final int MAX_DEPTH = 64;
  private static final int MAX_FIELDS = 1 << 20;

  private int count;

  private ArrowSchemas() {}

  /**
   * The columns. One that is encoded by a dictionary has the type of its values.
   *
   * @throws EngineException NOT_IMPLEMENTED for big-endian data
   */
  static List<Field> fields(Message message) {
    if (message.headerType() != MessageHeader.Schema) {
      throw new IllegalArgumentException("it does not start with a schema");
    }
    Schema schema = (Schema) message.header(new Schema());
    if (schema.endianness() != Endianness.Little) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "big-endian Arrow data is not supported; write it as little-endian");
    }
    ArrowSchemas reader = new ArrowSchemas();
    List<Field> fields = new ArrayList<>();
    for (int i = 0; i < schema.fieldsLength(); i++) {
      fields.add(reader.field(schema.fields(i), 0));
    }
    return fields;
  }

  private Field field(org.apache.arrow.flatbuf.Field field, int depth) {
    if (depth > MAX_DEPTH || ++count > MAX_FIELDS) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "an Arrow schema of more than %d levels or %d fields is not supported",
          MAX_DEPTH,
          MAX_FIELDS);
    }
    List<Field> children = new ArrayList<>();
    for (int i = 0; i < field.childrenLength(); i++) {
      children.add(field(field.children(i), depth + 1));
    }
    Map<String, String> metadata = new HashMap<>();
    for (int i = 0; i < field.customMetadataLength(); i++) {
      metadata.put(
          field.customMetadata(i).key(),
          Objects.requireNonNullElse(field.customMetadata(i).value(), ""));
    }
    DictionaryEncoding encoding = null;
    if (field.dictionary() != null) {
      org.apache.arrow.flatbuf.Int index = field.dictionary().indexType();
      encoding =
          new DictionaryEncoding(
              field.dictionary().id(),
              false,
              index == null ? null : new ArrowType.Int(index.bitWidth(), index.isSigned()));
    }
    ArrowType type = type(field);
    if (!hasRequiredChildren(type, children)) {
      throw new IllegalArgumentException("a field of type " + type + " lacks its elements");
    }
    return new Field(
        Objects.requireNonNullElse(field.name(), ""),
        new FieldType(field.nullable(), type, encoding, metadata),
        children);
  }

  private static boolean hasRequiredChildren(ArrowType type, List<Field> children) {
    return switch (type.getTypeID()) {
      case List, LargeList, FixedSizeList, ListView, LargeListView -> !children.isEmpty();
      case Map -> !children.isEmpty() && children.get(0).getChildren().size() >= 2;
      case RunEndEncoded -> children.size() >= 2;
      default -> true;
    };
  }

  private static ArrowType type(org.apache.arrow.flatbuf.Field field) {
    if (field.typeType() != Type.Decimal) {
      return ArrowType.getTypeForField(field);
    }
    Decimal decimal = (Decimal) field.type(new Decimal());
    if (!List.of(32, 64, 128, 256).contains(decimal.bitWidth())) {
      throw new IllegalArgumentException(
          "it has decimals of the invalid width " + decimal.bitWidth());
    }
    return new ArrowType.Decimal(decimal.precision(), decimal.scale(), decimal.bitWidth());
  }
}
