package io.coppice.rowformat.write;

import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.FormatSetting;
import java.util.List;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;
import org.apache.arrow.vector.types.pojo.Schema;

/** Calls the strings of a schema Binary, which has the same buffers as Utf8. Stateless. */
public final class BinaryStrings {
  private BinaryStrings() {}

  /** The schema that {@code output_format_arrow_string_as_string} asks for. */
  public static Schema of(Schema schema, BatchWriter.Options options) {
    return options.settings().is(FormatSetting.ARROW_STRING_AS_STRING)
        ? schema
        : new Schema(binary(schema.getFields()), schema.getCustomMetadata());
  }

  private static List<Field> binary(List<Field> fields) {
    return fields.stream().map(BinaryStrings::binary).toList();
  }

  /** The text of a document stays Utf8, as its extension type demands. */
  private static Field binary(Field field) {
    boolean string =
        field.getType() instanceof ArrowType.Utf8
            && !field
                .getMetadata()
                .containsKey(ArrowType.ExtensionType.EXTENSION_METADATA_KEY_NAME);
    return new Field(
        field.getName(),
        new FieldType(
            field.isNullable(),
            string ? ArrowType.Binary.INSTANCE : field.getType(),
            field.getDictionary(),
            field.getMetadata()),
        binary(field.getChildren()));
  }
}
