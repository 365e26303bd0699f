package io.coppice.parts.arrow;

import com.google.errorprone.annotations.FormatMethod;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.vector.ExtensionTypeVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.dictionary.Dictionary;
import org.apache.arrow.vector.dictionary.DictionaryProvider;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.DictionaryEncoding;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;

/**
 * A column as Arrow's format lays it out, from a vector or from a message of a stream. Arrow's Java
 * library has no vector for some valid columns, such as decimals of 32 bits. Borrows its buffers,
 * whose contents are not trusted.
 *
 * @param field with the type of the values, also if they are in a dictionary
 * @param buffers in the order of the format; an empty validity buffer means that no row is NULL
 * @param dictionary the values, if the buffers hold indexes
 */
public record ArrowArray(
    Field field,
    int length,
    List<ArrowBuf> buffers,
    List<ArrowArray> children,
    Optional<ArrowArray> dictionary) {
  public ArrowArray {
    buffers = List.copyOf(buffers);
    children = List.copyOf(children);
  }

  /**
   * The buffers of a vector.
   *
   * @throws EngineException BAD_ARGUMENTS if a dictionary is missing
   */
  public static ArrowArray of(FieldVector vector, DictionaryProvider dictionaries) {
    Field field = vector.getField();
    FieldVector storage =
        vector instanceof ExtensionTypeVector<?> extension
            ? extension.getUnderlyingVector()
            : vector;
    int length = storage.getValueCount();
    List<ArrowBuf> buffers = length == 0 ? List.of() : storage.getFieldBuffers();
    DictionaryEncoding encoding = field.getDictionary();
    if (encoding != null) {
      Dictionary dictionary = dictionaries.lookup(encoding.getId());
      if (dictionary == null) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "Arrow column %s is encoded by dictionary %d, which was not given; pass the dictionary with the data, or decode the column first",
            vector.getName(),
            encoding.getId());
      }
      ArrowArray values = of(dictionary.getVector(), dictionaries);
      Field own = values.field();
      // The vector's own type counts: an encoding that names none says 32 bits.
      DictionaryEncoding actual =
          field.getType() instanceof ArrowType.Int index
              ? new DictionaryEncoding(encoding.getId(), false, index)
              : encoding;
      boolean nullable = field.isNullable() || own.isNullable();
      FieldType type = new FieldType(nullable, own.getType(), actual, own.getMetadata());
      return new ArrowArray(
          new Field(field.getName(), type, own.getChildren()),
          length,
          buffers,
          List.of(),
          Optional.of(values));
    }
    List<ArrowArray> children = new ArrayList<>();
    for (FieldVector child : storage.getChildrenFromFields()) {
      children.add(of(child, dictionaries));
    }
    ArrowType type =
        field.getType() instanceof ArrowType.ExtensionType extension
            ? extension.storageType()
            : field.getType();
    return new ArrowArray(
        new Field(
            field.getName(),
            new FieldType(field.isNullable(), type, null, field.getMetadata()),
            children.stream().map(ArrowArray::field).toList()),
        length,
        buffers,
        children,
        Optional.empty());
  }

  /** The address of a buffer, which must have {@code sizeBytes} bytes. */
  long address(int buffer, long sizeBytes) {
    if (sizeBytes == 0) {
      return 0;
    }
    long found = buffer >= 0 && buffer < buffers.size() ? buffers.get(buffer).capacity() : 0;
    if (sizeBytes < 0 || found < sizeBytes) {
      throw invalid("a buffer has %s bytes, expected %s", found, sizeBytes);
    }
    return buffers.get(buffer).memoryAddress();
  }

  /** The address of the validity bits; 0 if all rows are valid. */
  long validity() {
    return buffers.isEmpty() || buffers.get(0).capacity() == 0 ? 0 : address(0, (length + 7L) / 8);
  }

  /** The error for buffers that contradict each other. */
  @FormatMethod
  EngineException invalid(String format, Object... arguments) {
    return EngineException.of(
        ErrorCode.INCORRECT_DATA,
        "Arrow column %s is damaged: %s; check the program that wrote the Arrow data",
        field.getName(),
        String.format(Locale.ROOT, format, arguments));
  }
}
