package io.coppice.language.type;

import io.coppice.base.check.Check;
import io.coppice.language.text.ByteText;
import io.coppice.language.text.Identifiers;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A ClickHouse data type. Immutable; equal when the canonical texts are equal.
 *
 * <p>Text and tree go both ways: {@link #text()} prints ClickHouse's canonical form, {@code
 * io.coppice.language.parse.Parser#type} reads any form ClickHouse accepts.
 *
 * <p>To decide something for each type, switch on {@link #kind()} or {@link #structure()}. To
 * descend, use {@link #children()}, {@link #contains} or {@link #rewrite}. The methods {@code is…}
 * test this type itself: they do not look through Nullable, LowCardinality or an alias.
 */
public sealed interface DataType
    permits PlainType,
        DataType.DecimalType,
        DataType.FixedStringType,
        DataType.DateTimeType,
        DataType.DateTime64Type,
        DataType.Time64Type,
        DataType.EnumType,
        DataType.IntervalType,
        DataType.NullableType,
        DataType.LowCardinalityType,
        DataType.ArrayType,
        DataType.TupleType,
        DataType.NestedType,
        DataType.MapType,
        DataType.GeometryType,
        DataType.SimpleAggregateType,
        DataType.AggregateType,
        DataType.VariantType,
        DataType.DynamicType,
        DataType.JsonType,
        DataType.OpaqueType {

  /** ClickHouse's canonical text of this type, as in columns.txt. */
  String text();

  /** This type without its parameters. */
  TypeKind kind();

  /** How this type is built from other types. */
  default TypeStructure structure() {
    return kind().structure();
  }

  /** Bytes of one value when all values have the same width, else 0. */
  default int widthBytes() {
    return 0;
  }

  /** The type whose data this one's data is: itself but for aliases, Nested and SimpleAggregate. */
  default DataType storage() {
    return this;
  }

  /** The type of the values that are there: without aliases, LowCardinality and Nullable. */
  default DataType bare() {
    return withoutLowCardinality().withoutNullable();
  }

  /** Whether this is {@code Nullable(T)} or {@code LowCardinality(Nullable(T))}. */
  default boolean nullable() {
    return kind() == TypeKind.NULLABLE
        || (this instanceof LowCardinalityType low && low.inner().nullable());
  }

  /**
   * T for {@code Nullable(T)}, {@code LowCardinality(T)} for {@code LowCardinality(Nullable(T))},
   * else this type.
   */
  default DataType withoutNullable() {
    if (this instanceof NullableType nullable) {
      return nullable.inner();
    }
    return nullable() ? mapChildren(DataType::withoutNullable) : this;
  }

  /**
   * This type without the aliases and LowCardinality around it. Nullable stays, and so do the types
   * inside an Array, Tuple or Map.
   */
  default DataType withoutLowCardinality() {
    DataType storage = storage();
    if (storage instanceof LowCardinalityType low) {
      return low.inner().withoutLowCardinality();
    }
    if (storage instanceof NullableType nullable) {
      DataType inner = nullable.inner().withoutLowCardinality();
      return inner.equals(nullable.inner()) ? storage : new NullableType(inner);
    }
    return storage;
  }

  /**
   * The types of the values inside a value, in the order of the text. A geometry has none, though
   * its {@link #storage()} has. The arguments of an AggregateFunction are not children, nor are the
   * {@link #declaredTypes()} of a Variant or a JSON: to change those changes the values' bytes.
   */
  default List<DataType> children() {
    return List.of();
  }

  /** The members of a Variant, or the types of the typed paths of a JSON; else none. */
  default List<DataType> declaredTypes() {
    return List.of();
  }

  /** This type with as many other children. Elements keep their names. */
  default DataType withChildren(List<DataType> children) {
    checkCount(this, children);
    return this;
  }

  private static void checkCount(DataType type, List<DataType> children) {
    Check.argument(
        children.size() == type.children().size(), "%d children for %s", children.size(), type);
  }

  /** This type with {@code change} applied to each child, but not to their children. */
  default DataType mapChildren(UnaryOperator<DataType> change) {
    return withChildren(children().stream().map(change).toList());
  }

  /** Applies {@code change} at every depth: to the children first, then to the rebuilt type. */
  default DataType rewrite(UnaryOperator<DataType> change) {
    return change.apply(mapChildren(child -> child.rewrite(change)));
  }

  /**
   * Whether this type or one at any depth inside it passes the test. An alias is tested, and so is
   * its {@link #storage()}.
   */
  default boolean contains(Predicate<DataType> test) {
    if (test.test(this)) {
      return true;
    }
    for (DataType inner : kind() == TypeKind.ALIAS ? List.of(storage()) : children()) {
      if (inner.contains(test)) {
        return true;
      }
    }
    return false;
  }

  /** Digits after the point of a Decimal, DateTime64 or Time64; 0 for other types. */
  default int scale() {
    return 0;
  }

  /** The time zone that a DateTime or DateTime64 names; empty for other types. */
  default Optional<String> zone() {
    return Optional.empty();
  }

  /** Whether this is an integer of 8 to 256 bits. Bool is not. */
  default boolean isInteger() {
    return this instanceof PlainType plain && plain.integer();
  }

  default boolean isIntegerOrBool() {
    return isInteger() || this == PlainType.BOOL;
  }

  /** Whether this is an integer of 8 to 64 bits. Bool is not. */
  default boolean isNativeInteger() {
    return isInteger() && widthBytes() <= 8;
  }

  /** Whether this is one of Int8 to Int256. */
  default boolean isSignedInteger() {
    return this instanceof PlainType plain && plain.signed();
  }

  /** Whether this is an integer of 128 or 256 bits. */
  default boolean isWideInteger() {
    return isInteger() && widthBytes() > 8;
  }

  /** Whether this is Float32, Float64 or BFloat16. */
  default boolean isFloat() {
    return this instanceof PlainType plain && plain.floating();
  }

  default boolean isDecimal() {
    return this instanceof DecimalType;
  }

  /** Whether this is an integer, Bool, a floating-point number or a Decimal. */
  default boolean isNumber() {
    return isIntegerOrBool() || isFloat() || isDecimal();
  }

  default boolean isFixedString() {
    return this instanceof FixedStringType;
  }

  default boolean isStringOrFixedString() {
    return this == PlainType.STRING || isFixedString();
  }

  default boolean isDateOrDate32() {
    return this == PlainType.DATE || this == PlainType.DATE32;
  }

  /** Whether this is DateTime. DateTime64 is not. */
  default boolean isDateTime() {
    return this instanceof DateTimeType;
  }

  default boolean isDateTime64() {
    return this instanceof DateTime64Type;
  }

  /** Whether this is DateTime or DateTime64. */
  default boolean isInstant() {
    return isDateTime() || isDateTime64();
  }

  /**
   * Whether this is a day and a time of day in no zone, as the TIMESTAMP of standard SQL is. Such a
   * type {@link #isInstant() is a DateTime or DateTime64} in {@link DateTime64Type#NO_ZONE}.
   */
  default boolean isWithoutZone() {
    return zone().filter(DateTime64Type.NO_ZONE::equals).isPresent();
  }

  /** Whether this is Date, Date32, DateTime or DateTime64. */
  default boolean isDateOrInstant() {
    return isDateOrDate32() || isInstant();
  }

  default boolean isTimeOrTime64() {
    return kind() == TypeKind.TIME || kind() == TypeKind.TIME64;
  }

  default boolean isEnum() {
    return kind() == TypeKind.ENUM;
  }

  default boolean isInterval() {
    return kind() == TypeKind.INTERVAL;
  }

  /** Whether this is AggregateFunction. SimpleAggregateFunction is an alias. */
  default boolean isAggregate() {
    return kind() == TypeKind.AGGREGATE;
  }

  default boolean isLowCardinality() {
    return kind() == TypeKind.LOW_CARDINALITY;
  }

  default boolean isArray() {
    return kind() == TypeKind.ARRAY;
  }

  default boolean isTuple() {
    return kind() == TypeKind.TUPLE;
  }

  default boolean isMap() {
    return kind() == TypeKind.MAP;
  }

  /** Whether each value has a type of its own, or is NULL. */
  default boolean isVariantOrDynamic() {
    return kind() == TypeKind.VARIANT || kind() == TypeKind.DYNAMIC;
  }

  /** Whether a value can be NULL: of a Nullable type, a Variant or a Dynamic. */
  default boolean holdsNull() {
    return storage().nullable() || storage().isVariantOrDynamic();
  }

  default boolean isJson() {
    return kind() == TypeKind.JSON;
  }

  /** Whether this is Variant, Dynamic or JSON. */
  default boolean isSemiStructured() {
    return isVariantOrDynamic() || isJson();
  }

  /** Whether Dynamic or JSON is at any depth, so that a part's streams depend on its values. */
  default boolean hasDynamicStructure() {
    return contains(
        type ->
            type.kind() == TypeKind.DYNAMIC
                || type.isJson()
                || type.declaredTypes().stream().anyMatch(DataType::hasDynamicStructure));
  }

  /**
   * Whether ClickHouse makes this type Nullable where a value may be missing, as in an outer join.
   * Other types take their default instead, or have NULL already.
   */
  default boolean canBecomeNullable() {
    return switch (structure()) {
      case SCALAR, JSON -> true;
      case LOW_CARDINALITY -> !nullable();
      case ALIAS -> storage().canBecomeNullable();
      case NULLABLE, AGGREGATE, ARRAY, TUPLE, MAP, OPAQUE, VARIANT, DYNAMIC -> false;
    };
  }

  /** Whether ClickHouse orders the values, so that they can be in a key or in ORDER BY. */
  default boolean comparable() {
    return switch (structure()) {
      case SCALAR, NULLABLE, LOW_CARDINALITY, ARRAY, TUPLE, MAP, ALIAS ->
          children().stream().allMatch(DataType::comparable);
      case VARIANT, DYNAMIC, JSON -> declaredTypes().stream().allMatch(DataType::comparable);
      case AGGREGATE, OPAQUE -> false;
    };
  }

  /** Whether a value is made of other values: this is an Array, a Tuple or a Map. */
  default boolean isContainer() {
    return switch (structure()) {
      case ARRAY, TUPLE, MAP -> true;
      case SCALAR, AGGREGATE, NULLABLE, LOW_CARDINALITY, ALIAS, OPAQUE, VARIANT, DYNAMIC, JSON ->
          false;
    };
  }

  /** {@code Decimal(P, S)}: an integer of 4, 8, 16 or 32 bytes, times 10^-scale. */
  record DecimalType(int precision, int scale) implements DataType {
    public DecimalType {
      Check.argument(
          1 <= precision && precision <= 76,
          "the precision of a Decimal is %s, expected 1 to 76",
          precision);
      Check.argument(
          0 <= scale && scale <= precision,
          "the scale of a Decimal is %s, expected 0 to its precision %s",
          scale,
          precision);
    }

    @Override
    public TypeKind kind() {
      return TypeKind.DECIMAL;
    }

    @Override
    public String text() {
      return "Decimal(" + precision + ", " + scale + ")";
    }

    @Override
    public int widthBytes() {
      return precision <= 9 ? 4 : precision <= 18 ? 8 : precision <= 38 ? 16 : 32;
    }
  }

  /** {@code FixedString(N)}: N bytes, padded with zero bytes. */
  record FixedStringType(int sizeBytes) implements DataType {
    public FixedStringType {
      Check.argument(
          sizeBytes > 0, "the size of a FixedString is %s, expected 1 or more", sizeBytes);
    }

    @Override
    public TypeKind kind() {
      return TypeKind.FIXED_STRING;
    }

    @Override
    public String text() {
      return "FixedString(" + sizeBytes + ")";
    }

    @Override
    public int widthBytes() {
      return sizeBytes;
    }
  }

  /** {@code DateTime} or {@code DateTime('zone')}: UInt32 seconds since 1970-01-01 UTC. */
  record DateTimeType(Optional<String> zone) implements DataType {
    @Override
    public TypeKind kind() {
      return TypeKind.DATE_TIME;
    }

    @Override
    public String text() {
      return zone.map(z -> "DateTime(" + Identifiers.quoteString(z) + ")").orElse("DateTime");
    }

    @Override
    public int widthBytes() {
      return 4;
    }
  }

  /** {@code DateTime64(scale[, 'zone'])}: Int64 ticks of 10^-scale seconds since 1970-01-01 UTC. */
  record DateTime64Type(int scale, Optional<String> zone) implements DataType {
    /**
     * Marks a time without a zone. ClickHouse knows this name as one of UTC, which has every time
     * of every day.
     */
    public static final String NO_ZONE = "Etc/GMT-0";

    public DateTime64Type {
      Check.argument(
          0 <= scale && scale <= 9, "the scale of a DateTime64 is %s, expected 0 to 9", scale);
    }

    /** The type of {@code TIMESTAMP(scale) WITHOUT TIME ZONE}. */
    public static DateTime64Type withoutZone(int scale) {
      return new DateTime64Type(scale, Optional.of(NO_ZONE));
    }

    @Override
    public TypeKind kind() {
      return TypeKind.DATE_TIME64;
    }

    @Override
    public String text() {
      return "DateTime64("
          + scale
          + zone.map(z -> ", " + Identifiers.quoteString(z)).orElse("")
          + ")";
    }

    @Override
    public int widthBytes() {
      return 8;
    }
  }

  /** {@code Time64(scale)}: Int64 ticks of 10^-scale seconds. */
  record Time64Type(int scale) implements DataType {
    public Time64Type {
      Check.argument(
          0 <= scale && scale <= 9, "the scale of a Time64 is %s, expected 0 to 9", scale);
    }

    @Override
    public TypeKind kind() {
      return TypeKind.TIME64;
    }

    @Override
    public String text() {
      return "Time64(" + scale + ")";
    }

    @Override
    public int widthBytes() {
      return 8;
    }
  }

  /** {@code Enum8} or {@code Enum16}: a signed number of 1 or 2 bytes; entries sorted by number. */
  record EnumType(int widthBytes, List<Entry> entries) implements DataType {
    /** One name and its number. */
    public record Entry(String name, int value) {}

    public EnumType {
      Check.argument(
          widthBytes == 1 || widthBytes == 2,
          "the width of an Enum is %s bytes, expected 1 or 2",
          widthBytes);
      entries =
          entries.stream()
              .sorted(Comparator.comparingInt(Entry::value))
              .collect(Collectors.toUnmodifiableList());
    }

    @Override
    public TypeKind kind() {
      return TypeKind.ENUM;
    }

    @Override
    public String text() {
      return entries.stream()
          .map(e -> Identifiers.quoteString(e.name()) + " = " + e.value())
          .collect(Collectors.joining(", ", "Enum" + widthBytes * 8 + "(", ")"));
    }
  }

  /** {@code IntervalDay} and its like: Int64 counts of a unit. */
  record IntervalType(Unit unit) implements DataType {
    /** Units in the order of their length. */
    public enum Unit {
      NANOSECOND("Nanosecond"),
      MICROSECOND("Microsecond"),
      MILLISECOND("Millisecond"),
      SECOND("Second"),
      MINUTE("Minute"),
      HOUR("Hour"),
      DAY("Day"),
      WEEK("Week"),
      MONTH("Month"),
      QUARTER("Quarter"),
      YEAR("Year");

      private final String text;

      Unit(String text) {
        this.text = text;
      }

      public String text() {
        return text;
      }
    }

    @Override
    public TypeKind kind() {
      return TypeKind.INTERVAL;
    }

    @Override
    public String text() {
      return "Interval" + unit.text();
    }

    @Override
    public int widthBytes() {
      return 8;
    }
  }

  /** {@code Nullable(T)}; T is neither Nullable nor a container. */
  record NullableType(DataType inner) implements DataType {
    @Override
    public TypeKind kind() {
      return TypeKind.NULLABLE;
    }

    @Override
    public List<DataType> children() {
      return List.of(inner);
    }

    @Override
    public DataType withChildren(List<DataType> children) {
      checkCount(this, children);
      return new NullableType(children.get(0));
    }

    @Override
    public String text() {
      return "Nullable(" + inner.text() + ")";
    }
  }

  /** {@code LowCardinality(T)}: T or Nullable(T), stored by dictionary. */
  record LowCardinalityType(DataType inner) implements DataType {
    @Override
    public TypeKind kind() {
      return TypeKind.LOW_CARDINALITY;
    }

    @Override
    public List<DataType> children() {
      return List.of(inner);
    }

    @Override
    public DataType withChildren(List<DataType> children) {
      checkCount(this, children);
      return new LowCardinalityType(children.get(0));
    }

    @Override
    public String text() {
      return "LowCardinality(" + inner.text() + ")";
    }
  }

  record ArrayType(DataType element) implements DataType {
    @Override
    public TypeKind kind() {
      return TypeKind.ARRAY;
    }

    @Override
    public List<DataType> children() {
      return List.of(element);
    }

    @Override
    public DataType withChildren(List<DataType> children) {
      checkCount(this, children);
      return new ArrayType(children.get(0));
    }

    @Override
    public String text() {
      return "Array(" + element.text() + ")";
    }
  }

  /** One element of a Tuple or Nested; a Tuple's may be without name, then all are. */
  record Element(Optional<String> name, DataType type) {
    String text() {
      return name.map(n -> Identifiers.backQuoteIfNeeded(n) + " ").orElse("") + type.text();
    }

    private static List<DataType> types(List<Element> elements) {
      return elements.stream().map(Element::type).toList();
    }

    private static List<Element> withTypes(List<Element> elements, List<DataType> types) {
      return IntStream.range(0, types.size())
          .mapToObj(i -> new Element(elements.get(i).name(), types.get(i)))
          .toList();
    }
  }

  record TupleType(List<Element> elements) implements DataType {
    public TupleType {
      elements = List.copyOf(elements);
    }

    /** Name of element {@code index}, from 0: its own or its number from 1. */
    public String elementName(int index) {
      return elements.get(index).name().orElseGet(() -> Integer.toString(index + 1));
    }

    @Override
    public TypeKind kind() {
      return TypeKind.TUPLE;
    }

    @Override
    public List<DataType> children() {
      return Element.types(elements);
    }

    @Override
    public DataType withChildren(List<DataType> children) {
      checkCount(this, children);
      return new TupleType(Element.withTypes(elements, children));
    }

    @Override
    public String text() {
      return elements.stream().map(Element::text).collect(Collectors.joining(", ", "Tuple(", ")"));
    }
  }

  /** {@code Nested(a T, …)}: in a table a group of arrays of equal length, else Array(Tuple(…)). */
  record NestedType(List<Element> elements) implements DataType {
    public NestedType {
      elements = List.copyOf(elements);
    }

    @Override
    public TypeKind kind() {
      return TypeKind.ALIAS;
    }

    @Override
    public List<DataType> children() {
      return Element.types(elements);
    }

    @Override
    public DataType withChildren(List<DataType> children) {
      checkCount(this, children);
      return new NestedType(Element.withTypes(elements, children));
    }

    @Override
    public String text() {
      return elements.stream().map(Element::text).collect(Collectors.joining(", ", "Nested(", ")"));
    }

    @Override
    public DataType storage() {
      return new ArrayType(new TupleType(elements));
    }
  }

  record MapType(DataType key, DataType value) implements DataType {
    /** The type of an entry: {@code Tuple(keys K, values V)}. */
    public TupleType entry() {
      return new TupleType(
          List.of(
              new Element(Optional.of("keys"), key), new Element(Optional.of("values"), value)));
    }

    @Override
    public TypeKind kind() {
      return TypeKind.MAP;
    }

    @Override
    public List<DataType> children() {
      return List.of(key, value);
    }

    @Override
    public DataType withChildren(List<DataType> children) {
      checkCount(this, children);
      return new MapType(children.get(0), children.get(1));
    }

    @Override
    public String text() {
      return "Map(" + key.text() + ", " + value.text() + ")";
    }
  }

  /** The aliases for points and shapes made of them. */
  record GeometryType(Shape shape) implements DataType {
    /** Each shape and what it is made of. */
    public enum Shape {
      POINT("Point", 0),
      RING("Ring", 1),
      LINE_STRING("LineString", 1),
      POLYGON("Polygon", 2),
      MULTI_LINE_STRING("MultiLineString", 2),
      MULTI_POLYGON("MultiPolygon", 3);

      private final String text;
      private final int depth;

      Shape(String text, int depth) {
        this.text = text;
        this.depth = depth;
      }

      public String text() {
        return text;
      }
    }

    @Override
    public TypeKind kind() {
      return TypeKind.ALIAS;
    }

    @Override
    public String text() {
      return shape.text();
    }

    @Override
    public DataType storage() {
      DataType type =
          new TupleType(
              List.of(
                  new Element(Optional.empty(), PlainType.FLOAT64),
                  new Element(Optional.empty(), PlainType.FLOAT64)));
      for (int i = 0; i < shape.depth; i++) {
        type = new ArrayType(type);
      }
      return type;
    }
  }

  /** {@code SimpleAggregateFunction(f, T)}: stored as T, folded by f when rows are merged. */
  record SimpleAggregateType(String function, DataType inner) implements DataType {
    @Override
    public TypeKind kind() {
      return TypeKind.ALIAS;
    }

    @Override
    public List<DataType> children() {
      return List.of(inner);
    }

    @Override
    public DataType withChildren(List<DataType> children) {
      checkCount(this, children);
      return new SimpleAggregateType(function, children.get(0));
    }

    @Override
    public String text() {
      return "SimpleAggregateFunction(" + function + ", " + inner.text() + ")";
    }

    @Override
    public DataType storage() {
      return inner.storage();
    }
  }

  /**
   * {@code AggregateFunction([version, ]f[(parameters)], T…)}: states of f, each of as many bytes
   * as it needs.
   *
   * @param version of the bytes of states, where f has several
   * @param function with its combinators, without State
   * @param parameters their canonical texts; without any there are no brackets
   * @param arguments types of what f was given
   */
  record AggregateType(
      int version, String function, List<String> parameters, List<DataType> arguments)
      implements DataType {
    /** Functions whose states have the version 1 since their sums are as wide as those of sum. */
    private static final Set<String> VERSIONED =
        Set.of("sumMap", "minMap", "maxMap", "sumMapWithOverflow", "sumMapFiltered");

    public AggregateType {
      parameters = List.copyOf(parameters);
      arguments = List.copyOf(arguments);
    }

    /** The type of states that are made now: with the newest version of their bytes. */
    public static AggregateType created(
        String function, List<String> parameters, List<DataType> arguments) {
      boolean versioned =
          VERSIONED.contains(function.replaceAll("(If)+$", ""))
              && !arguments.isEmpty()
              && !arguments.get(0).storage().isMap();
      return new AggregateType(versioned ? 1 : 0, function, parameters, arguments);
    }

    @Override
    public TypeKind kind() {
      return TypeKind.AGGREGATE;
    }

    @Override
    public String text() {
      return arguments.stream()
          .map(type -> ", " + type.text())
          .collect(
              Collectors.joining(
                  "",
                  "AggregateFunction("
                      + (version == 0 ? "" : version + ", ")
                      + function
                      + (parameters.isEmpty() ? "" : "(" + String.join(", ", parameters) + ")"),
                  ")"));
    }
  }

  /**
   * {@code Variant(T, …)}: each value is of one of the members, or NULL.
   *
   * @param members sorted by their text; a member's place is its discriminator
   */
  record VariantType(List<DataType> members) implements DataType {
    public static final int MOST_MEMBERS = 255;

    public VariantType {
      members =
          members.stream()
              .distinct()
              .sorted(Comparator.comparing(DataType::text, ByteText::compare))
              .toList();
      Check.argument(
          !members.isEmpty() && members.size() <= MOST_MEMBERS,
          "a Variant cannot have %s types",
          members.size());
    }

    /** Whether values of a type can be inside a Variant or a Dynamic. */
    public static boolean canHold(DataType type) {
      return !type.storage().nullable() && !type.isVariantOrDynamic() && type != PlainType.NOTHING;
    }

    @Override
    public TypeKind kind() {
      return TypeKind.VARIANT;
    }

    @Override
    public List<DataType> declaredTypes() {
      return members;
    }

    @Override
    public String text() {
      return members.stream()
          .map(DataType::text)
          .collect(Collectors.joining(", ", "Variant(", ")"));
    }
  }

  /**
   * {@code Dynamic}: each value is of any type, or NULL.
   *
   * @param maxTypes how many types get streams of their own in a part
   */
  record DynamicType(int maxTypes) implements DataType {
    public static final int DEFAULT_TYPES = 32;
    public static final int MOST_TYPES = 254;

    public DynamicType {
      Check.argument(
          0 <= maxTypes && maxTypes <= MOST_TYPES, "max_types = %s is out of range", maxTypes);
    }

    /** {@code Dynamic} without parameters. */
    public DynamicType() {
      this(DEFAULT_TYPES);
    }

    @Override
    public TypeKind kind() {
      return TypeKind.DYNAMIC;
    }

    @Override
    public String text() {
      return maxTypes == DEFAULT_TYPES ? "Dynamic" : "Dynamic(max_types=" + maxTypes + ")";
    }
  }

  /** A path of a JSON that has one type in all rows. */
  record TypedPath(String path, DataType type) {}

  /**
   * {@code JSON}: each value is a set of paths with their values. A path is the keys from the root
   * to a value, joined by dots. The lists are sorted.
   *
   * @param maxPaths how many paths get streams of their own in a part, besides the typed ones
   * @param maxTypes of the Dynamic of each other path
   * @param skippedPaths that are dropped on input, with all paths below them
   * @param skippedPatterns regular expressions of paths that are dropped on input
   */
  record JsonType(
      int maxPaths,
      int maxTypes,
      List<TypedPath> typedPaths,
      List<String> skippedPaths,
      List<String> skippedPatterns)
      implements DataType {
    public static final int DEFAULT_PATHS = 1024;
    public static final int MOST_PATHS = 10_000;

    public JsonType {
      Check.argument(
          0 <= maxPaths && maxPaths <= MOST_PATHS,
          "max_dynamic_paths = %s is out of range",
          maxPaths);
      Check.argument(
          0 <= maxTypes && maxTypes <= DynamicType.MOST_TYPES,
          "max_dynamic_types = %s is out of range",
          maxTypes);
      typedPaths =
          typedPaths.stream()
              .sorted(Comparator.comparing(TypedPath::path, ByteText::compare))
              .toList();
      skippedPaths = skippedPaths.stream().distinct().sorted(ByteText::compare).toList();
      skippedPatterns = skippedPatterns.stream().sorted(ByteText::compare).toList();
    }

    /** A JSON with limits only. */
    public JsonType(int maxPaths, int maxTypes) {
      this(maxPaths, maxTypes, List.of(), List.of(), List.of());
    }

    /** {@code JSON} without parameters. */
    public JsonType() {
      this(DEFAULT_PATHS, DynamicType.DEFAULT_TYPES);
    }

    /** The type of a path that is not typed. */
    public DynamicType dynamicType() {
      return new DynamicType(maxTypes);
    }

    /** The type of the objects inside arrays. */
    public JsonType nestedType() {
      return new JsonType(maxPaths / 4, maxTypes / 2);
    }

    /** The type of a path, if it is typed. */
    public Optional<DataType> typeOf(String path) {
      return typedPaths.stream().filter(p -> p.path().equals(path)).map(TypedPath::type).findAny();
    }

    @Override
    public TypeKind kind() {
      return TypeKind.JSON;
    }

    @Override
    public List<DataType> declaredTypes() {
      return typedPaths.stream().map(TypedPath::type).toList();
    }

    @Override
    public String text() {
      return TypeText.json(this, "=", "", DataType::text);
    }
  }

  /**
   * A type that is known by name only: its columns are carried in metadata, not read or written.
   */
  record OpaqueType(String family, String text) implements DataType {
    @Override
    public TypeKind kind() {
      return TypeKind.OPAQUE;
    }
  }
}
