package io.coppice.parquet;

import io.coppice.base.error.EngineException;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.InputNames;
import io.coppice.rowformat.read.FormerTypes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.parquet.format.ConvertedType;
import org.apache.parquet.format.LogicalType;
import org.apache.parquet.format.SchemaElement;
import org.apache.parquet.format.TimeUnit;
import org.apache.parquet.format.Type;

/** Which ClickHouse type a column of a file has, as 26.7 takes it. Stateless. */
final class LeafTypes {
  private static final int MAX_FIXED_BYTES = 1 << 24;

  private LeafTypes() {}

  /** The type of values, without NULL. */
  static DataType of(SchemaElement element) throws IOException {
    return switch (element.getType()) {
      case BOOLEAN -> PlainType.BOOL;
      case INT32, INT64 -> integer(element);
      case INT96 -> new DateTime64Type(9, Optional.empty());
      case FLOAT -> PlainType.FLOAT32;
      case DOUBLE -> PlainType.FLOAT64;
      case BYTE_ARRAY -> decimal(element).<DataType>map(type -> type).orElse(PlainType.STRING);
      case FIXED_LEN_BYTE_ARRAY -> fixed(element);
    };
  }

  private static DataType fixed(SchemaElement element) throws IOException {
    int size = element.getType_length();
    if (size <= 0 || size > MAX_FIXED_BYTES) {
      throw Damage.broken("column %s has values of the invalid size %s", element.getName(), size);
    }
    Optional<DecimalType> decimal = decimal(element);
    if (decimal.isPresent()) {
      return decimal.get();
    }
    Optional<LogicalType> logical = Optional.ofNullable(element.getLogicalType());
    if (logical.isPresent() && logical.get().isSetUUID() && size == 16) {
      return PlainType.UUID;
    }
    if (logical.isPresent() && logical.get().isSetFLOAT16() && size == 2) {
      return PlainType.FLOAT32;
    }
    return new FixedStringType(size);
  }

  private static Optional<DecimalType> decimal(SchemaElement element) throws IOException {
    boolean logical = element.isSetLogicalType() && element.getLogicalType().isSetDECIMAL();
    if (!logical && element.getConverted_type() != ConvertedType.DECIMAL) {
      return Optional.empty();
    }
    int precision =
        logical ? element.getLogicalType().getDECIMAL().getPrecision() : element.getPrecision();
    int scale = logical ? element.getLogicalType().getDECIMAL().getScale() : element.getScale();
    if (precision > 76) {
      throw Damage.unsupported(
          "the decimal column %s of %d digits, more than 76,", element.getName(), precision);
    }
    if (precision < 1 || scale < 0 || scale > precision) {
      throw Damage.broken(
          "column %s has the invalid type Decimal(%s, %s)", element.getName(), precision, scale);
    }
    return Optional.of(new DecimalType(precision, scale));
  }

  /** The digits after the second of a time of day, which is otherwise read as its integer. */
  static Optional<Integer> timeScale(SchemaElement element) {
    if (element.isSetLogicalType() && element.getLogicalType().isSetTIME()) {
      return Optional.of(scale(element.getLogicalType().getTIME().getUnit()));
    }
    ConvertedType type = element.getConverted_type();
    return type == ConvertedType.TIME_MILLIS
        ? Optional.of(3)
        : type == ConvertedType.TIME_MICROS ? Optional.of(6) : Optional.empty();
  }

  private static int scale(TimeUnit unit) {
    return unit.isSetMILLIS() ? 3 : unit.isSetMICROS() ? 6 : 9;
  }

  private static DataType integer(SchemaElement element) throws IOException {
    Optional<DecimalType> decimal = decimal(element);
    if (decimal.isPresent()) {
      return decimal.get();
    }
    boolean wide = element.getType() == Type.INT64;
    PlainType plain = wide ? PlainType.INT64 : PlainType.INT32;
    if (element.isSetLogicalType()) {
      LogicalType logical = element.getLogicalType();
      if (logical.isSetINTEGER()) {
        int bits = logical.getINTEGER().getBitWidth();
        if (bits != 8 && bits != 16 && bits != 32 && bits != 64 || bits == 64 != wide) {
          throw Damage.broken(
              "column %s has integers of the invalid width %s", element.getName(), bits);
        }
        String name = (logical.getINTEGER().isIsSigned() ? "Int" : "UInt") + bits;
        return PlainType.named(name).orElseThrow();
      }
      if (logical.isSetDATE() && !wide) {
        return PlainType.DATE32;
      }
      if (logical.isSetTIMESTAMP() && wide) {
        // Local times too: 26.7 has no type without a zone.
        return new DateTime64Type(scale(logical.getTIMESTAMP().getUnit()), Optional.of("UTC"));
      }
      return plain;
    }
    if (!element.isSetConverted_type()) {
      return plain;
    }
    return switch (element.getConverted_type()) {
      case INT_8 -> PlainType.INT8;
      case INT_16 -> PlainType.INT16;
      case UINT_8 -> PlainType.UINT8;
      case UINT_16 -> PlainType.UINT16;
      case UINT_32 -> wide ? plain : PlainType.UINT32;
      case UINT_64 -> wide ? PlainType.UINT64 : plain;
      case DATE -> wide ? plain : PlainType.DATE32;
      case TIMESTAMP_MILLIS -> wide ? new DateTime64Type(3, Optional.of("UTC")) : plain;
      case TIMESTAMP_MICROS -> wide ? new DateTime64Type(6, Optional.of("UTC")) : plain;
      default -> plain;
    };
  }

  /**
   * The type in which a column is given: that which is wanted where the file's bytes are its own,
   * or only NULL is not wanted; else that of the file.
   *
   * @param nullAsDefault whether NULL becomes the default of a type without NULL
   */
  static DataType given(Node node, DataType wanted, boolean nullAsDefault) {
    return given(node, node.type(), wanted, nullAsDefault, false);
  }

  /**
   * @param inOptionalGroup whether even a required value lacks where a group around it is NULL
   */
  private static DataType given(
      Node node, DataType file, DataType wanted, boolean nullAsDefault, boolean inOptionalGroup) {
    DataType want = wanted.withoutLowCardinality();
    if (file.nullable() || (inOptionalGroup && node.leaf().isPresent())) {
      DataType inner =
          given(node, file.withoutNullable(), want.withoutNullable(), nullAsDefault, false);
      // One type's default need not convert to that of another, so a conversion gets the NULLs.
      boolean keeps =
          want.holdsNull()
              || (nullAsDefault
                  ? !inner.equals(want)
                  : file.nullable() || !FormerTypes.sameDefault(inner, want));
      return keeps ? new NullableType(inner) : inner;
    }
    DataType bare = want.bare();
    boolean mayLack = inOptionalGroup || node.optional();
    if (file instanceof TupleType
        && mayLack
        && (want.holdsNull() || !(bare instanceof TupleType))) {
      return new NullableType(
          bare instanceof TupleType
              ? given(node, file, bare, nullAsDefault, inOptionalGroup)
              : file.withChildren(
                  node.children().stream()
                      .map(field -> LogicalColumns.withNullableFields(field, false).type())
                      .toList()));
    }
    List<Optional<DataType>> inside = wantedInside(file, bare);
    if (!inside.isEmpty()) {
      List<DataType> children = new ArrayList<>(file.children());
      for (int i = 0; i < children.size(); i++) {
        if (inside.get(i).isPresent()) {
          children.set(
              i,
              given(
                  node.children().get(i),
                  children.get(i),
                  inside.get(i).get(),
                  nullAsDefault,
                  file.isTuple() && mayLack));
        }
      }
      return file.withChildren(children);
    }
    if (file.isContainer()) { // it is converted to another kind of type
      return bare instanceof DataType.VariantType variant && variant.members().contains(file)
          ? file
          : LogicalColumns.withNullableFields(node, inOptionalGroup).type();
    }
    Optional<Integer> time = node.leaf().flatMap(leaf -> timeScale(leaf.element()));
    if (time.isPresent() && bare.isTimeOrTime64()) {
      return new DataType.Time64Type(time.get());
    }
    Type physical = node.leaf().map(leaf -> leaf.element().getType()).orElse(null);
    if (physical == Type.INT96 && bare.isDateTime64() && bare.scale() <= 6) {
      return new DateTime64Type(6, Optional.empty());
    }
    boolean sixteen = bare == PlainType.IPV6 || bare == PlainType.UUID;
    boolean raw = bare.isWideInteger() || sixteen;
    if (raw && file.isFixedString() && file.widthBytes() == bare.widthBytes()) {
      return bare;
    }
    return file == PlainType.UINT32 && bare == PlainType.IPV4 ? bare : file;
  }

  /**
   * For each child of a container, the type that the conversion gives it, unless it is left out.
   * The list is empty if the container is converted as a whole. A map counts as an array of its
   * entries.
   */
  static List<Optional<DataType>> wantedInside(DataType file, DataType wanted) {
    if (file instanceof TupleType from && wanted instanceof TupleType to) {
      List<String> wantedNames = names(to);
      List<String> matched;
      try {
        matched = InputNames.matched(names(from), wantedNames);
      } catch (EngineException e) {
        return List.of(); // the conversion refuses the ambiguous names, if the column is read
      }
      boolean byName = !Collections.disjoint(matched, wantedNames);
      return IntStream.range(0, from.elements().size())
          .map(i -> byName ? wantedNames.indexOf(matched.get(i)) : i)
          .mapToObj(
              at ->
                  at >= 0 && at < to.elements().size()
                      ? Optional.of(to.elements().get(at).type())
                      : Optional.<DataType>empty())
          .toList();
    }
    if (file.isTuple()
        && file.children().size() == 2
        && wanted.isMap()) { // the keys and the values
      return wanted.children().stream()
          .map(one -> Optional.<DataType>of(new DataType.ArrayType(one)))
          .toList();
    }
    if (!(file.isArray() || file.isMap()) || !(wanted.isArray() || wanted.isMap())) {
      return List.of();
    }
    DataType element = wanted instanceof MapType map ? map.entry() : wanted.children().get(0);
    return file instanceof MapType map
        ? element.bare().isTuple() ? wantedInside(map.entry(), element.bare()) : List.of()
        : List.of(Optional.of(element));
  }

  private static List<String> names(TupleType type) {
    return type.elements().stream().flatMap(element -> element.name().stream()).toList();
  }
}
