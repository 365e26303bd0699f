package io.coppice.parts.table;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.AggregateType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.Element;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.DataType.FixedStringType;
import io.coppice.language.type.DataType.IntervalType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.DataType.Time64Type;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.state.StateLayout;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.arrow.vector.types.DateUnit;
import org.apache.arrow.vector.types.FloatingPointPrecision;
import org.apache.arrow.vector.types.TimeUnit;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.FieldType;

/**
 * Which Arrow field holds a ClickHouse type. Fixed-width types whose bytes Arrow shares keep their
 * bytes; what Arrow has no type for travels as fixed-size binary or as its plain integer. Every
 * field carries its ClickHouse type as text in metadata {@value #TYPE_KEY}, so that nothing is lost
 * on a way through Arrow (zones, names of enums, signs of 128-bit integers, LowCardinality).
 *
 * <p>A String is Utf8 holding the bytes as they are, valid UTF-8 or not; on input Binary is taken
 * as well. A state of an aggregate function is Binary, in ClickHouse's own bytes. A type without
 * NULL maps to a field that is not nullable, with all validity bits set.
 *
 * <p>A UUID is 16 bytes in ClickHouse's order: the high and the low 64 bits, each little-endian. So
 * each half is reversed against the text. A field marked as the extension {@value #UUID_EXTENSION}
 * has the bytes in the order of the text; it is taken on input, and a scan gives it on request.
 *
 * <p>A Variant, Dynamic or JSON is Binary in a form of the engine's own, which keeps the type of
 * every value. A field marked as the extension {@value #JSON_EXTENSION} has their JSON text; it is
 * taken on input, and scans and queries give it on request.
 *
 * <p>Stateless; any thread may call it.
 */
public final class ArrowMapping {
  /** Metadata key of the ClickHouse type's text. */
  public static final String TYPE_KEY = "clickhouse.type";

  /** Name of Arrow's canonical extension type for UUIDs. */
  public static final String UUID_EXTENSION = "arrow.uuid";

  /** Name of Arrow's canonical extension type for JSON text. */
  public static final String JSON_EXTENSION = "arrow.json";

  /** Name of the child of a list, as Arrow's other implementations call it. */
  static final String LIST_CHILD = "item";

  private ArrowMapping() {}

  /**
   * The field for a column.
   *
   * @throws EngineException NOT_IMPLEMENTED naming the column, for types carried in metadata only
   */
  public static Field field(String name, DataType type) {
    DataType bare = type.bare();
    boolean nullable = type.storage().nullable() || bare == PlainType.NOTHING;
    List<Field> children = children(bare);
    return new Field(
        name,
        new FieldType(nullable, arrowType(name, bare), null, Map.of(TYPE_KEY, type.text())),
        children);
  }

  private static List<Field> children(DataType type) {
    return switch (type.structure()) {
      case SCALAR, AGGREGATE, OPAQUE, VARIANT, DYNAMIC, JSON -> List.of();
      case NULLABLE, LOW_CARDINALITY, ALIAS -> children(type.bare());
      case ARRAY -> List.of(field(LIST_CHILD, ((ArrayType) type).element()));
      case TUPLE -> {
        TupleType tuple = (TupleType) type;
        yield IntStream.range(0, tuple.elements().size())
            .mapToObj(i -> field(tuple.elementName(i), tuple.elements().get(i).type()))
            .toList();
      }
      case MAP -> {
        MapType map = (MapType) type;
        List<Field> entry = List.of(required(field("key", map.key())), field("value", map.value()));
        yield List.of(
            new Field("entries", new FieldType(false, ArrowType.Struct.INSTANCE, null), entry));
      }
    };
  }

  /** The type of the data vector of a list: the elements of an array, or the entries of a map. */
  public static DataType listElement(DataType list) {
    return switch (list.structure()) {
      case ARRAY -> ((ArrayType) list).element();
      case MAP -> ((MapType) list).entry();
      case SCALAR,
          AGGREGATE,
          NULLABLE,
          LOW_CARDINALITY,
          TUPLE,
          ALIAS,
          OPAQUE,
          VARIANT,
          DYNAMIC,
          JSON ->
          throw new IllegalArgumentException(list.text() + " is not a list");
    };
  }

  /** Arrow's maps have no keys that may be null, not even those of a map of nothing. */
  private static Field required(Field field) {
    FieldType type = new FieldType(false, field.getType(), null, field.getMetadata());
    return field.isNullable() ? new Field(field.getName(), type, field.getChildren()) : field;
  }

  private static ArrowType arrowType(String column, DataType type) {
    int bits = type.widthBytes() * 8;
    return switch (type.kind()) {
      case INT8, INT16, INT32, INT64, TIME, TIME64, INTERVAL, ENUM -> new ArrowType.Int(bits, true);
      case UINT8, UINT16, UINT32, UINT64, DATE_TIME, IPV4 -> new ArrowType.Int(bits, false);
      case INT128, INT256, UINT128, UINT256, BFLOAT16, UUID, IPV6, FIXED_STRING ->
          new ArrowType.FixedSizeBinary(type.widthBytes());
      case FLOAT32 -> new ArrowType.FloatingPoint(FloatingPointPrecision.SINGLE);
      case FLOAT64 -> new ArrowType.FloatingPoint(FloatingPointPrecision.DOUBLE);
      case DECIMAL ->
          new ArrowType.Decimal(
              ((DecimalType) type).precision(), type.scale(), Math.max(128, bits));
      case BOOL -> ArrowType.Bool.INSTANCE;
      case STRING -> ArrowType.Utf8.INSTANCE;
      case DATE, DATE32 -> new ArrowType.Date(DateUnit.DAY);
      case DATE_TIME64 -> timestamp(type.scale(), zone(type));
      case NOTHING -> ArrowType.Null.INSTANCE;
      case ARRAY -> ArrowType.List.INSTANCE;
      case TUPLE -> ArrowType.Struct.INSTANCE;
      case MAP -> new ArrowType.Map(false);
      case NULLABLE, LOW_CARDINALITY, ALIAS -> arrowType(column, type.bare());
      case AGGREGATE, OPAQUE, VARIANT, DYNAMIC, JSON -> {
        if (!readable(type)) {
          throw unreadable(column, type);
        }
        yield ArrowType.Binary.INSTANCE;
      }
    };
  }

  /** Arrow's zone for a time, which is null for a time without one. */
  @Internal
  public static String zone(DataType time) {
    return time.isWithoutZone() ? null : time.zone().orElse("UTC");
  }

  private static ArrowType timestamp(int scale, String zone) {
    return switch (scale) {
      case 0 -> new ArrowType.Timestamp(TimeUnit.SECOND, zone);
      case 3 -> new ArrowType.Timestamp(TimeUnit.MILLISECOND, zone);
      case 6 -> new ArrowType.Timestamp(TimeUnit.MICROSECOND, zone);
      case 9 -> new ArrowType.Timestamp(TimeUnit.NANOSECOND, zone);
      default -> new ArrowType.Int(64, true);
    };
  }

  /** The error for data of a type that is carried in metadata only. */
  public static EngineException unreadable(String column, DataType type) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "column %s has type %s, which Coppice cannot read; select only the other columns",
        column,
        type.text());
  }

  /** The error for building a part with a column whose type is carried in metadata only. */
  public static EngineException unwritable(String column, DataType type) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "column %s has type %s, which Coppice cannot write. Insert such rows through"
            + " ClickHouse, or use a table without that column",
        column,
        type.text());
  }

  /** Whether data of this type can be read and written. */
  public static boolean readable(DataType type) {
    return switch (type.structure()) {
      case SCALAR -> true;
      case OPAQUE -> false;
      case VARIANT, DYNAMIC, JSON -> type.declaredTypes().stream().allMatch(ArrowMapping::readable);
      case AGGREGATE -> StateLayout.of((AggregateType) type).isPresent();
      case NULLABLE, LOW_CARDINALITY, ARRAY, TUPLE, MAP, ALIAS ->
          type.children().stream().allMatch(ArrowMapping::readable);
    };
  }

  /**
   * Whether data stored as one type is, value by value, data of another without conversion: names
   * were added to an Enum, a zone was changed, LowCardinality was put on or taken off.
   */
  public static boolean readsAs(DataType stored, DataType wanted) {
    DataType from = stored.withoutLowCardinality();
    DataType to = wanted.withoutLowCardinality();
    if (from.kind() != to.kind()) {
      return false;
    }
    return switch (from.structure()) {
      case SCALAR ->
          from.isEnum() || from.isInstant()
              ? from.widthBytes() == to.widthBytes()
                  && from.scale() == to.scale()
                  && (from.isWithoutZone() == to.isWithoutZone() || (isInUtc(from) && isInUtc(to)))
              : from.equals(to);
      case AGGREGATE, OPAQUE, VARIANT, DYNAMIC, JSON -> from.equals(to);
      case TUPLE ->
          names((TupleType) from).equals(names((TupleType) to)) && childrenReadAs(from, to);
      case NULLABLE, LOW_CARDINALITY, ARRAY, MAP, ALIAS -> childrenReadAs(from, to);
    };
  }

  /**
   * Whether two types differ at most in the name by which a DateTime64 is in UTC. Keys, indexes and
   * merges compute the same from both.
   */
  @Internal
  public static boolean equalInUtc(DataType one, DataType other) {
    UnaryOperator<DataType> unnamed =
        part ->
            part.isDateTime64() && isInUtc(part)
                ? new DateTime64Type(part.scale(), Optional.empty())
                : part;
    return one.equals(other) || one.rewrite(unnamed).equals(other.rewrite(unnamed));
  }

  private static boolean isInUtc(DataType time) {
    return time.zone()
        .map(name -> ZoneId.of(name).normalized().equals(ZoneOffset.UTC))
        .orElse(true);
  }

  private static List<String> names(TupleType tuple) {
    return IntStream.range(0, tuple.elements().size()).mapToObj(tuple::elementName).toList();
  }

  private static boolean childrenReadAs(DataType stored, DataType wanted) {
    List<DataType> from = stored.children();
    List<DataType> to = wanted.children();
    return IntStream.range(0, from.size()).allMatch(i -> readsAs(from.get(i), to.get(i)));
  }

  /**
   * Whether the values of one type are, byte for byte, those of another, so that ClickHouse changes
   * a column from one to the other and leaves parts as they are. Reading them converts.
   */
  public static boolean sameBytes(DataType from, DataType to) {
    if (equalInUtc(from, to)) {
      return true;
    }
    return switch (from.kind()) {
      case ARRAY, NULLABLE ->
          from.kind() == to.kind() && sameBytes(from.children().get(0), to.children().get(0));
      case ENUM ->
          to instanceof EnumType longer
              ? from.widthBytes() == to.widthBytes()
                  && new java.util.HashSet<>(longer.entries())
                      .containsAll(((EnumType) from).entries())
              : to == (from.widthBytes() == 1 ? PlainType.INT8 : PlainType.INT16);
      case DATE_TIME, UINT32 -> to == PlainType.UINT32 || to.isDateTime();
      case DATE, UINT16 -> to == PlainType.UINT16 || to == PlainType.DATE;
      default -> false; // any other change rewrites the column, which is always safe
    };
  }

  /** The ClickHouse type of a field: what its metadata says, else the type Arrow's own means. */
  public static DataType typeOf(Field field) {
    String text = field.getMetadata().get(TYPE_KEY);
    return text != null ? Parser.type(text) : guess(field);
  }

  /** Whether a field holds UUIDs in the order of their text. */
  public static boolean isCanonicalUuid(Field field) {
    return UUID_EXTENSION.equals(
            field.getMetadata().get(ArrowType.ExtensionType.EXTENSION_METADATA_KEY_NAME))
        && storage(field).equals(new ArrowType.FixedSizeBinary(16));
  }

  /** Whether a field, or one inside it, is marked as JSON text. */
  public static boolean isJsonText(Field field) {
    return JSON_EXTENSION.equals(
            field.getMetadata().get(ArrowType.ExtensionType.EXTENSION_METADATA_KEY_NAME))
        || field.getChildren().stream().anyMatch(ArrowMapping::isJsonText);
  }

  /**
   * The type of the column that a field of a file stands for: that of {@link #typeOfInput}, or the
   * one that its JSON text was written from.
   */
  public static DataType typeOfColumn(Field field) {
    DataType given = typeOfInput(field);
    if (!isJsonText(field) || !field.getMetadata().containsKey(TYPE_KEY)) {
      return given;
    }
    DataType named = typeOf(field);
    return readable(named) && named.contains(DataType::isSemiStructured) ? named : given;
  }

  /**
   * The type of a field with the times of standard SQL. A Timestamp of another program without a
   * zone has none, and one in UTC names none.
   *
   * @param type which the field has otherwise
   */
  @Internal
  public static DataType withStandardTimes(Field field, DataType type) {
    return field.getMetadata().containsKey(TYPE_KEY)
        ? type
        : type.rewrite(
            part ->
                !part.isDateTime64()
                    ? part
                    : part.zone().isEmpty()
                        ? DateTime64Type.withoutZone(part.scale())
                        : new DateTime64Type(
                            part.scale(), part.zone().filter(zone -> !zone.equals("UTC"))));
  }

  private static ArrowType storage(Field field) {
    return field.getType() instanceof ArrowType.ExtensionType extension
        ? extension.storageType()
        : field.getType();
  }

  /**
   * As {@link #typeOf}, for a field of another program. That may have changed the column and kept
   * the metadata, which therefore counts only if it agrees with the field.
   *
   * @throws EngineException UNKNOWN_TYPE naming an Arrow type that is not supported
   */
  public static DataType typeOfInput(Field field) {
    String text = field.getMetadata().get(TYPE_KEY);
    if (text != null) {
      DataType type = Parser.type(text);
      if (readable(type) && agrees(field, field(field.getName(), type))) {
        boolean widened =
            field.isNullable()
                && field.getChildren().isEmpty()
                && !field(field.getName(), type).isNullable();
        return widened && !type.storage().isAggregate() && !type.isVariantOrDynamic()
            ? new NullableType(type.bare())
            : type;
      }
    }
    return guess(field);
  }

  private static boolean agrees(Field given, Field own) {
    boolean same =
        given.getChildren().size() == own.getChildren().size()
            && switch (given.getType().getTypeID()) {
              case LargeUtf8, Utf8View -> own.getType() instanceof ArrowType.Utf8;
              case LargeBinary, BinaryView -> own.getType() instanceof ArrowType.Binary;
              case LargeList -> own.getType() instanceof ArrowType.List;
              default -> given.getType().equals(own.getType());
            };
    for (int i = 0; same && i < own.getChildren().size(); i++) {
      same = agrees(given.getChildren().get(i), own.getChildren().get(i));
    }
    return same;
  }

  /** The type that an Arrow field without our metadata means, as ClickHouse takes it on import. */
  private static DataType guess(Field field) {
    DataType type;
    ArrowType arrow = storage(field);
    boolean container = false;
    switch (arrow.getTypeID()) {
      case Int -> {
        ArrowType.Int t = (ArrowType.Int) arrow;
        type =
            PlainType.named((t.getIsSigned() ? "Int" : "UInt") + t.getBitWidth())
                .orElseThrow(() -> unsupported(field));
      }
      case FloatingPoint ->
          type =
              ((ArrowType.FloatingPoint) arrow).getPrecision() == FloatingPointPrecision.DOUBLE
                  ? PlainType.FLOAT64
                  : PlainType.FLOAT32;
      case Bool -> type = PlainType.BOOL;
      case Utf8, Binary, LargeUtf8, LargeBinary, Utf8View, BinaryView -> type = PlainType.STRING;
      case FixedSizeBinary ->
          type =
              isCanonicalUuid(field)
                  ? PlainType.UUID
                  : new FixedStringType(((ArrowType.FixedSizeBinary) arrow).getByteWidth());
      case Decimal -> {
        ArrowType.Decimal t = (ArrowType.Decimal) arrow;
        if (t.getScale() < 0 || t.getScale() > t.getPrecision()) {
          throw unsupported(field);
        }
        type = new DecimalType(t.getPrecision(), t.getScale());
      }
      case Date -> type = PlainType.DATE32;
      case Time -> {
        TimeUnit unit = ((ArrowType.Time) arrow).getUnit();
        type = unit == TimeUnit.SECOND ? PlainType.TIME : new Time64Type(scale(unit));
      }
      case Timestamp -> {
        ArrowType.Timestamp t = (ArrowType.Timestamp) arrow;
        // A zone that is an offset has no name in ClickHouse; the instants are the same in UTC.
        Optional<String> zone =
            Optional.ofNullable(t.getTimezone())
                .filter(name -> !name.isEmpty())
                .map(name -> name.startsWith("+") || name.startsWith("-") ? "UTC" : name);
        type = new DateTime64Type(scale(t.getUnit()), zone);
      }
      case Duration ->
          type =
              new IntervalType(
                  IntervalType.Unit.valueOf(((ArrowType.Duration) arrow).getUnit().name()));
      case RunEndEncoded -> {
        return typeOfInput(field.getChildren().get(1));
      }
      case List, LargeList, FixedSizeList, ListView, LargeListView -> {
        type = new ArrayType(typeOfInput(field.getChildren().get(0)));
        container = true;
      }
      case Struct -> {
        List<Element> elements = new ArrayList<>();
        List<String> names = field.getChildren().stream().map(Field::getName).toList();
        boolean named = !names.contains("") && names.stream().distinct().count() == names.size();
        for (Field child : field.getChildren()) {
          elements.add(
              new Element(Optional.of(child.getName()).filter(name -> named), typeOfInput(child)));
        }
        type = new TupleType(elements);
        container = true;
      }
      case Map -> {
        List<Field> entry = field.getChildren().get(0).getChildren();
        type = new MapType(typeOfInput(required(entry.get(0))), typeOfInput(entry.get(1)));
        container = true;
      }
      case Null -> type = PlainType.NOTHING;
      default -> throw unsupported(field);
    }
    boolean nullable = field.isNullable() && !container;
    return nullable ? new NullableType(type) : type;
  }

  private static EngineException unsupported(Field field) {
    return EngineException.of(
        ErrorCode.UNKNOWN_TYPE,
        "column %s has the Arrow type %s, which is not supported; leave the column out",
        field.getName(),
        storage(field));
  }

  private static int scale(TimeUnit unit) {
    return switch (unit) {
      case SECOND -> 0;
      case MILLISECOND -> 3;
      case MICROSECOND -> 6;
      case NANOSECOND -> 9;
    };
  }
}
