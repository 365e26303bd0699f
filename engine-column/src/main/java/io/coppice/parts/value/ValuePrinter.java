package io.coppice.parts.value;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/**
 * Values as ClickHouse 26.7 prints them with its default settings.
 *
 * <p>Made once per type and style, then used for every row of vectors of that type. Immutable; any
 * thread may use it.
 */
public abstract class ValuePrinter {
  private static final boolean[] MAY_BE_ESCAPED_IN_JSON = mayBeEscapedInJson();

  /** How a value is quoted and escaped. */
  public enum Style {
    /** As {@code toString} gives it: nothing escaped. */
    PLAIN,
    /** A field of TSV: control characters, backslash and quote escaped. */
    TSV,
    /** Inside an array, tuple or map: strings, dates and the like in single quotes. */
    QUOTED,
    /** A field of CSV: strings, dates and the like in double quotes. */
    CSV,
    /** A value of JSON. */
    JSON,
    /** A field of TSVRaw: as TSV, with nothing escaped. */
    RAW,
    /** For a person to read: nothing escaped, NULL as small letters. */
    SHOWN
  }

  /** Appends row {@code row} of {@code vector}. */
  public abstract void append(FieldVector vector, int row, TextBytes to);

  /** Appends the value that lies at an address as in a vector; for the types of a fixed width. */
  void appendAt(long address, TextBytes to) {
    throw new AssertionError(getClass() + " prints no value of a fixed width");
  }

  /**
   * What the settings of formats say about values.
   *
   * @param zone of DateTime and DateTime64 that name none
   * @param dateTime {@code simple}, {@code iso} or {@code unix_timestamp}
   * @param namedTuples gives a printer to use for a tuple whose elements have names
   */
  public record Look(
      ZoneId zone,
      String tsvNull,
      String csvNull,
      byte csvDelimiter,
      String boolTrue,
      String boolFalse,
      String dateTime,
      Set<Json> json,
      Function<TupleType, Optional<ValuePrinter>> namedTuples) {
    boolean is(Json option) {
      return json.contains(option);
    }
  }

  /** Options of the style JSON. */
  public enum Json {
    NAMED_TUPLES,
    QUOTE_64BIT_FLOATS,
    QUOTE_64BIT_INTEGERS,
    QUOTE_DECIMALS,
    QUOTE_DENORMALS,
    /** Slashes get no backslash. */
    KEEP_SLASHES,
    /** {@code %2E} in the key of a document is a dot. */
    UNESCAPE_DOTS,
    /** A Decimal has all digits of its scale, in the other styles too. */
    TRAILING_ZEROS
  }

  /** Prints as {@code toString} does. */
  public static ValuePrinter plain(DataType type, ZoneId zone) {
    return usual(type, Style.PLAIN, zone, "simple");
  }

  /** The printer of JSON under the default settings, but for some options. */
  public static ValuePrinter json(DataType type, ZoneId zone, Json... options) {
    return usual(type, Style.JSON, zone, "simple", options);
  }

  /** The printer of JSON whose times mean the same in every zone. */
  public static ValuePrinter jsonInAnyZone(DataType type) {
    return usual(type, Style.JSON, ZoneOffset.UTC, "iso");
  }

  private static ValuePrinter usual(
      DataType type, Style style, ZoneId zone, String dateTime, Json... options) {
    return of(
        type,
        style,
        new Look(
            zone,
            "NULL",
            "NULL",
            (byte) ',',
            "true",
            "false",
            dateTime,
            EnumSet.of(Json.NAMED_TUPLES, options),
            tuple -> Optional.empty()));
  }

  /** Prints JSON for other programs: times are in UTC and say so, and NaN is a string. */
  public static ValuePrinter jsonText(DataType type) {
    Set<Json> options = Set.of(Json.NAMED_TUPLES, Json.QUOTE_DENORMALS, Json.KEEP_SLASHES);
    return of(
        type,
        Style.JSON,
        new Look(
            ZoneOffset.UTC,
            "NULL",
            "NULL",
            (byte) ',',
            "true",
            "false",
            "iso",
            options,
            tuple -> Optional.empty()));
  }

  /** The printer for values of a type. */
  public static ValuePrinter of(DataType type, Style style, Look look) {
    return switch (type.kind()) {
      case INT8, INT16, INT32, UINT8, UINT16, UINT32 ->
          new IntegerText(type.isSignedInteger(), type.widthBytes());
      case INT64, UINT64, INTERVAL ->
          quotedIf(
              new IntegerText(type != PlainType.UINT64, Long.BYTES),
              style,
              look,
              Json.QUOTE_64BIT_INTEGERS);
      case INT128, INT256, UINT128, UINT256 ->
          quotedIf(new WideIntegerText((PlainType) type), style, look, Json.QUOTE_64BIT_INTEGERS);
      case FLOAT32, FLOAT64, BFLOAT16 -> {
        boolean json = style == Style.JSON;
        boolean quoted = json && type == PlainType.FLOAT64 && look.is(Json.QUOTE_64BIT_FLOATS);
        yield new FloatPrinter(
            (PlainType) type, json, quoted, json && look.is(Json.QUOTE_DENORMALS));
      }
      case DECIMAL ->
          quotedIf(
              new DecimalText((DecimalType) type, look.is(Json.TRAILING_ZEROS)),
              style,
              look,
              Json.QUOTE_DECIMALS);
      case BOOL -> {
        boolean fixed = style == Style.JSON || style == Style.PLAIN || style == Style.QUOTED;
        yield new BoolText(fixed ? "true" : look.boolTrue(), fixed ? "false" : look.boolFalse());
      }
      case STRING, FIXED_STRING, AGGREGATE -> new StringText(style, look);
      case ENUM -> enumeration((EnumType) type, style);
      case DATE, DATE32 -> dressed(new DateText(), style);
      case DATE_TIME, DATE_TIME64 -> {
        ZoneId zone = type.zone().map(ZoneId::of).orElse(look.zone());
        yield dressed(dateTime(type, zone, look), style);
      }
      case TIME, TIME64 -> dressed(new TimeText(type.scale(), type.widthBytes()), style);
      case UUID -> dressed(new UuidText(), style);
      case IPV4 -> dressed(new Ipv4Text(), style);
      case IPV6 -> dressed(new Ipv6Text(), style);
      case NOTHING -> new NothingText();
      case NULLABLE -> new NullText(of(type.withoutNullable(), style, look), nullText(style, look));
      case LOW_CARDINALITY, ALIAS -> of(type.withoutLowCardinality(), style, look);
      case ARRAY -> new ListText(of(((ArrayType) type).element(), inner(style), look), style);
      case MAP -> map((MapType) type, style, look);
      case TUPLE -> tuple((TupleType) type, style, look);
      case VARIANT, DYNAMIC, JSON ->
          new BinaryPrinter(type, style, look, "  ", BinaryPrinter.ONE_LINE);
      case OPAQUE ->
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "values of type %s cannot be printed as text, because that type is not supported; leave the column out",
              type.text());
    };
  }

  /**
   * The printer of a Variant, Dynamic or JSON in the style JSON, with containers over many lines.
   *
   * @param indent what a level is moved in by
   * @param depth levels that the value stands in already
   */
  public static ValuePrinter indented(DataType type, Look look, String indent, int depth) {
    return new BinaryPrinter(type, Style.JSON, look, indent, depth);
  }

  /** Whether indented JSON gives each element of an array of this type a line of its own. */
  public static boolean spreadsArray(DataType element) {
    return element.storage().isContainer() || element.bare().isJson();
  }

  private static ValuePrinter map(MapType type, Style style, Look look) {
    ValuePrinter key =
        style == Style.JSON
            ? new JsonKeyText(of(type.key(), Style.PLAIN, look))
            : of(type.key(), Style.QUOTED, look);
    return new MapText(key, of(type.value(), inner(style), look), style);
  }

  private static ValuePrinter tuple(TupleType type, Style style, Look look) {
    Style elementStyle = style == Style.CSV ? Style.CSV : inner(style);
    List<ValuePrinter> elements =
        type.children().stream().map(child -> of(child, elementStyle, look)).toList();
    boolean named = !elements.isEmpty() && type.elements().get(0).name().isPresent();
    Optional<ValuePrinter> own = named ? look.namedTuples().apply(type) : Optional.empty();
    if (own.isPresent()) {
      return own.get();
    }
    if (style == Style.JSON && named && look.is(Json.NAMED_TUPLES)) {
      List<byte[]> names = new ArrayList<>();
      for (int i = 0; i < elements.size(); i++) {
        names.add(jsonKey(type.elementName(i)));
      }
      return new JsonObjectText(names, elements);
    }
    return new TupleText(elements, style, look.csvDelimiter());
  }

  private static Style inner(Style style) {
    return style == Style.JSON ? Style.JSON : Style.QUOTED;
  }

  static byte[] nullText(Style style, Look look) {
    return ByteText.bytes(
        switch (style) {
          case TSV, RAW -> look.tsvNull();
          case CSV -> look.csvNull();
          case QUOTED, PLAIN -> "NULL";
          case JSON -> "null";
          case SHOWN -> "ᴺᵁᴸᴸ";
        });
  }

  private static ValuePrinter enumeration(EnumType type, Style style) {
    Map<Integer, byte[]> names = new HashMap<>();
    for (EnumType.Entry entry : type.entries()) {
      TextBytes name = new TextBytes();
      byte[] bytes = ByteText.bytes(entry.name());
      appendString(bytes, 0, bytes.length, style, name);
      names.put(entry.value(), name.toByteArray());
    }
    return new EnumText(names, type.widthBytes());
  }

  private static ValuePrinter dressed(ValuePrinter plain, Style style) {
    return dresses(style) ? new DressedText(plain, style == Style.QUOTED ? '\'' : '"') : plain;
  }

  private static boolean dresses(Style style) {
    return style == Style.QUOTED || style == Style.CSV || style == Style.JSON;
  }

  /** In quotes if a setting of JSON says so. */
  private static ValuePrinter quotedIf(ValuePrinter number, Style style, Look look, Json setting) {
    return style == Style.JSON && look.is(setting) ? new DressedText(number, '"') : number;
  }

  /** The printer for keys of maps in JSON. */
  public static ValuePrinter jsonMapKey(DataType key, Look look) {
    return new JsonKeyText(of(key, Style.PLAIN, look));
  }

  private static ValuePrinter dateTime(DataType type, ZoneId zone, Look look) {
    int scale = type.scale();
    int width = type.widthBytes();
    return switch (look.dateTime()) {
      case "iso" ->
          new DateTimeText(scale, width, ZoneOffset.UTC, 'T', type.isWithoutZone() ? "" : "Z");
      case "unix_timestamp" -> new UnixTimeText(scale, width);
      default -> new DateTimeText(scale, width, zone, ' ', "");
    };
  }

  /** A name as a string of JSON. */
  public static byte[] jsonKey(String name) {
    TextBytes buffer = new TextBytes();
    byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
    appendString(bytes, 0, bytes.length, Style.JSON, buffer);
    return buffer.toByteArray();
  }

  private static long data(FieldVector vector) {
    return Vectors.data(vector);
  }

  /** Appends a string in a style. */
  public static void appendString(byte[] bytes, int offset, int length, Style style, TextBytes to) {
    switch (style) {
      case PLAIN, RAW, SHOWN -> to.put(bytes, offset, length);
      case TSV -> appendEscaped(bytes, offset, length, to);
      case QUOTED -> {
        to.put('\'');
        appendEscaped(bytes, offset, length, to);
        to.put('\'');
      }
      case CSV -> {
        to.put('"');
        int start = offset;
        for (int i = offset; i < offset + length; i++) {
          if (bytes[i] == '"') {
            to.put(bytes, start, i + 1 - start);
            start = i; // so it is copied twice
          }
        }
        to.put(bytes, start, offset + length - start);
        to.put('"');
      }
      case JSON -> appendJson(bytes, offset, length, true, to);
    }
  }

  static void appendString(
      byte[] bytes, int offset, int length, Style style, Look look, TextBytes to) {
    if (style == Style.JSON) {
      appendJson(bytes, offset, length, !look.is(Json.KEEP_SLASHES), to);
    } else {
      appendString(bytes, offset, length, style, to);
    }
  }

  private static void appendEscaped(byte[] bytes, int offset, int length, TextBytes to) {
    int start = offset;
    int end = offset + length;
    for (int i = offset; i < end; i++) {
      int escape =
          switch (bytes[i]) {
            case '\b' -> 'b';
            case '\f' -> 'f';
            case '\n' -> 'n';
            case '\r' -> 'r';
            case '\t' -> 't';
            case 0 -> '0';
            case '\\' -> '\\';
            case '\'' -> '\'';
            default -> 0;
          };
      if (escape != 0) {
        to.put(bytes, start, i - start);
        to.put('\\');
        to.put(escape);
        start = i + 1;
      }
    }
    to.put(bytes, start, end - start);
  }

  /** Copies bytes up to the first that JSON may escape, and returns its place or the end. */
  private static int copyPlainJson(byte[] bytes, int from, int end, TextBytes to) {
    int i = from;
    while (i < end && !MAY_BE_ESCAPED_IN_JSON[bytes[i] & 0xFF]) {
      i++;
    }
    to.put(bytes, from, i - from);
    return i;
  }

  private static boolean[] mayBeEscapedInJson() {
    boolean[] flags = new boolean[256];
    Arrays.fill(flags, 0, 0x20, true);
    flags['"'] = flags['\\'] = flags['/'] = flags[0xE2] = true;
    return flags;
  }

  private static void appendJson(
      byte[] bytes, int offset, int length, boolean escapesSlashes, TextBytes to) {
    to.put('"');
    int end = offset + length;
    for (int i = copyPlainJson(bytes, offset, end, to);
        i < end;
        i = copyPlainJson(bytes, i + 1, end, to)) {
      byte b = bytes[i];
      switch (b) {
        case '\b' -> to.put("\\b");
        case '\f' -> to.put("\\f");
        case '\n' -> to.put("\\n");
        case '\r' -> to.put("\\r");
        case '\t' -> to.put("\\t");
        case '\\' -> to.put("\\\\");
        case '/' -> to.put(escapesSlashes ? "\\/" : "/");
        case '"' -> to.put("\\\"");
        default -> {
          if (b >= 0 && b < 0x20) {
            to.put("\\u00");
            to.put("0123456789ABCDEF".charAt(b >> 4));
            to.put("0123456789ABCDEF".charAt(b & 15));
          } else if (b == (byte) 0xE2
              && i + 2 < end
              && bytes[i + 1] == (byte) 0x80
              && (bytes[i + 2] == (byte) 0xA8 || bytes[i + 2] == (byte) 0xA9)) {
            // Line separators of Unicode break JavaScript that reads JSON.
            to.put(bytes[i + 2] == (byte) 0xA8 ? "\\u2028" : "\\u2029");
            i += 2;
          } else {
            to.put(b);
          }
        }
      }
    }
    to.put('"');
  }

  private static final class NullText extends ValuePrinter {
    private final ValuePrinter inner;
    private final byte[] text;

    NullText(ValuePrinter inner, byte[] text) {
      this.inner = inner;
      this.text = text;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      if (vector.isNull(row)) {
        to.put(text, 0, text.length);
      } else {
        inner.append(vector, row, to);
      }
    }
  }

  private static final class NothingText extends ValuePrinter {
    @Override
    public void append(FieldVector vector, int row, TextBytes to) {}

    @Override
    void appendAt(long address, TextBytes to) {}
  }

  static final class StringText extends ValuePrinter {
    private final Style style;
    private final Look look;

    StringText(Style style, Look look) {
      this.style = style;
      this.look = look;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      long at;
      int size;
      if (vector instanceof BaseFixedWidthVector fixed) {
        size = fixed.getTypeWidth();
        at = data(vector) + (long) row * size;
      } else {
        long offsets = Vectors.offsets(vector) + row * 4L;
        int start = Memory.getInt(offsets);
        size = Memory.getInt(offsets + 4) - start;
        at = data(vector) + start;
      }
      if (style == Style.PLAIN || style == Style.RAW || style == Style.SHOWN) {
        to.put(at, size);
        return;
      }
      if (style == Style.TSV || style == Style.QUOTED) {
        int before = to.size();
        int quotes = style == Style.QUOTED ? 1 : 0;
        to.putWord('\'', quotes);
        to.put(at, size);
        if (!to.mayNeedEscapes(before + quotes)) {
          to.putWord('\'', quotes);
          return;
        }
        to.truncate(before);
      }
      byte[] bytes = new byte[size];
      Memory.copy(at, bytes, 0, size);
      appendString(bytes, 0, size, style, look, to);
    }
  }

  private static final class EnumText extends ValuePrinter {
    private final Map<Integer, byte[]> names;
    private final int width;

    EnumText(Map<Integer, byte[]> names, int width) {
      this.names = names;
      this.width = width;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + (long) row * width, to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      int value = width == 1 ? Memory.getByte(address) : Memory.getShort(address);
      byte[] name = names.get(value);
      if (name == null) {
        to.putLong(value); // a number that has no name, as a damaged part may hold
      } else {
        to.put(name, 0, name.length);
      }
    }
  }

  private static final class DressedText extends ValuePrinter {
    private final ValuePrinter plain;
    private final int quote;

    DressedText(ValuePrinter plain, int quote) {
      this.plain = plain;
      this.quote = quote;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      to.put(quote);
      plain.append(vector, row, to);
      to.put(quote);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      to.put(quote);
      plain.appendAt(address, to);
      to.put(quote);
    }
  }

  private static final class BoolText extends ValuePrinter {
    private final byte[] yes;
    private final byte[] no;

    BoolText(String yes, String no) {
      this.yes = ByteText.bytes(yes);
      this.no = ByteText.bytes(no);
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      boolean set =
          vector instanceof BitVector bits
              ? bits.get(row) != 0
              : Memory.getByte(data(vector) + row) != 0;
      byte[] text = set ? yes : no;
      to.put(text, 0, text.length);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      byte[] text = Memory.getByte(address) != 0 ? yes : no;
      to.put(text, 0, text.length);
    }
  }

  private static final class IntegerText extends ValuePrinter {
    private final boolean signed;
    private final int width;

    IntegerText(boolean signed, int width) {
      this.width = width;
      this.signed = signed;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + (long) row * width, to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      switch (width) {
        case 1 -> to.putLong(signed ? Memory.getByte(address) : Memory.getByte(address) & 0xFF);
        case 2 -> to.putLong(signed ? Memory.getShort(address) : Memory.getShort(address) & 0xFFFF);
        case 4 ->
            to.putLong(signed ? Memory.getInt(address) : Memory.getInt(address) & 0xFFFFFFFFL);
        default -> {
          long value = Memory.getLong(address);
          if (signed) {
            to.putLong(value);
          } else {
            to.putUnsigned(value);
          }
        }
      }
    }
  }

  private static final class WideIntegerText extends ValuePrinter {
    private final PlainType type;

    WideIntegerText(PlainType type) {
      this.type = type;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + (long) row * type.widthBytes(), to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      ScalarText.wide(address, type.widthBytes(), type.signed(), 0, to);
    }
  }

  private static final class FloatPrinter extends ValuePrinter {
    private final PlainType type;
    private final boolean json;
    private final boolean quoted;
    private final boolean quotedDenormals;

    FloatPrinter(PlainType type, boolean json, boolean quoted, boolean quotedDenormals) {
      this.type = type;
      this.json = json;
      this.quoted = quoted;
      this.quotedDenormals = quotedDenormals;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + (long) row * type.widthBytes(), to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      double value;
      if (type == PlainType.FLOAT64) {
        value = Memory.getDouble(address);
      } else if (type == PlainType.FLOAT32) {
        value = Memory.getFloat(address);
      } else {
        value = Float.intBitsToFloat(Memory.getShort(address) << 16);
      }
      boolean denormal = json && !Double.isFinite(value);
      if (denormal && !quotedDenormals) {
        to.put("null");
        return;
      }
      int quotes = quoted || denormal ? 1 : 0;
      to.putWord('"', quotes);
      if (type == PlainType.FLOAT64) {
        to.putDouble(value);
      } else {
        to.putFloat((float) value);
      }
      to.putWord('"', quotes);
    }
  }

  private static final class DecimalText extends ValuePrinter {
    private final DecimalType type;
    private final boolean padded;
    private final int width;

    DecimalText(DecimalType type, boolean padded) {
      this.padded = padded;
      this.width = Math.max(16, type.widthBytes());
      this.type = type;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + (long) row * width, to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      int point = to.size();
      ScalarText.wide(address, width, true, type.scale(), to);
      if (padded && type.scale() > 0) {
        while (point < to.size() && to.array()[point] != '.') {
          point++;
        }
        if (point == to.size()) {
          to.put('.');
        }
        while (to.size() <= point + type.scale()) {
          to.put('0');
        }
      }
    }
  }

  private static final long MAX_TIME_SECONDS = 3_599_999; // 999:59:59

  private static final class DateText extends ValuePrinter {
    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + row * 4L, to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      ScalarText.date(Memory.getInt(address), to);
    }
  }

  private static long tenTo(int scale) {
    long power = 1;
    for (int i = 0; i < scale; i++) {
      power *= 10;
    }
    return power;
  }

  private static final class DateTimeText extends ValuePrinter {
    private final int scale;
    private final long ticks;
    private final int width;
    private final ZoneOffsets zone;
    private final char between;
    private final String behind;

    DateTimeText(int scale, int width, ZoneId zone, char between, String behind) {
      this.scale = scale;
      this.ticks = tenTo(scale);
      this.width = width;
      this.zone = ZoneOffsets.of(zone);
      this.between = between;
      this.behind = behind;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + (long) row * width, to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      long value = width == 4 ? Memory.getInt(address) & 0xFFFFFFFFL : Memory.getLong(address);
      long seconds = scale == 0 ? value : Math.floorDiv(value, ticks);
      ScalarText.dateTime(seconds, zone, between, to);
      if (scale > 0) {
        to.put('.');
        to.putPadded(value - seconds * ticks, scale);
      }
      to.put(behind);
    }
  }

  /** A time as seconds since 1970. */
  private static final class UnixTimeText extends ValuePrinter {
    private final int scale;
    private final long ticks;
    private final int width;

    UnixTimeText(int scale, int width) {
      this.scale = scale;
      this.ticks = tenTo(scale);
      this.width = width;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + (long) row * width, to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      long value = width == 4 ? Memory.getInt(address) & 0xFFFFFFFFL : Memory.getLong(address);
      if (value < 0) {
        to.put('-');
      }
      to.putLong(Math.abs(value / ticks));
      if (scale > 0) {
        to.put('.');
        to.putPadded(Math.abs(value % ticks), scale);
      }
    }
  }

  private static final class TimeText extends ValuePrinter {
    private final int scale;
    private final long ticks;
    private final int width;

    TimeText(int scale, int width) {
      this.scale = scale;
      this.ticks = tenTo(scale);
      this.width = width;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + (long) row * width, to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      long value = width == 4 ? Memory.getInt(address) : Memory.getLong(address);
      if (value < 0) {
        to.put('-');
      }
      long seconds = Math.max(-MAX_TIME_SECONDS, Math.min(MAX_TIME_SECONDS, value / ticks));
      ScalarText.timeOfDay((int) Math.abs(seconds), to);
      if (scale > 0) {
        to.put('.');
        to.putPadded(Math.abs(value % ticks), scale);
      }
    }
  }

  private static final class UuidText extends ValuePrinter {
    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + row * 16L, to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      ScalarText.uuid(Memory.getLong(address), Memory.getLong(address + 8), to);
    }
  }

  private static final class Ipv4Text extends ValuePrinter {
    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + row * 4L, to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      ScalarText.ipv4(Memory.getInt(address), to);
    }
  }

  private static final class Ipv6Text extends ValuePrinter {
    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      appendAt(data(vector) + row * 16L, to);
    }

    @Override
    void appendAt(long address, TextBytes to) {
      ScalarText.ipv6(
          Long.reverseBytes(Memory.getLong(address)),
          Long.reverseBytes(Memory.getLong(address + 8)),
          to);
    }
  }

  private static final class ListText extends ValuePrinter {
    private final ValuePrinter element;
    private final Style style;

    ListText(ValuePrinter element, Style style) {
      this.element = element;
      this.style = style;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      TextBytes out = style == Style.CSV ? new TextBytes() : to;
      long offsets = vector.getOffsetBuffer().memoryAddress() + row * 4L;
      FieldVector elements = ((ListVector) vector).getDataVector();
      int end = Memory.getInt(offsets + 4);
      out.put('[');
      for (int i = Memory.getInt(offsets); i < end; i++) {
        element.append(elements, i, out);
        if (i + 1 < end) {
          out.put(',');
        }
      }
      out.put(']');
      quoteIfCsv(style, out, to);
    }
  }

  private static void quoteIfCsv(Style style, TextBytes text, TextBytes to) {
    if (style == Style.CSV) {
      appendString(text.array(), 0, text.size(), Style.CSV, to);
    }
  }

  private static final class MapText extends ValuePrinter {
    private final ValuePrinter key;
    private final ValuePrinter value;
    private final Style style;

    MapText(ValuePrinter key, ValuePrinter value, Style style) {
      this.key = key;
      this.value = value;
      this.style = style;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      TextBytes out = style == Style.CSV ? new TextBytes() : to;
      long offsets = vector.getOffsetBuffer().memoryAddress() + row * 4L;
      List<FieldVector> pair = ((ListVector) vector).getDataVector().getChildrenFromFields();
      int end = Memory.getInt(offsets + 4);
      out.put('{');
      for (int i = Memory.getInt(offsets); i < end; i++) {
        key.append(pair.get(0), i, out);
        out.put(':');
        value.append(pair.get(1), i, out);
        if (i + 1 < end) {
          out.put(',');
        }
      }
      out.put('}');
      quoteIfCsv(style, out, to);
    }
  }

  private static final class JsonKeyText extends ValuePrinter {
    private final ValuePrinter plain;

    JsonKeyText(ValuePrinter plain) {
      this.plain = plain;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      TextBytes text = new TextBytes();
      plain.append(vector, row, text);
      appendString(text.array(), 0, text.size(), Style.JSON, to);
    }
  }

  private static final class TupleText extends ValuePrinter {
    private final List<ValuePrinter> elements;
    private final Style style;
    private final int separator;

    TupleText(List<ValuePrinter> elements, Style style, int csvDelimiter) {
      this.elements = elements;
      this.style = style;
      this.separator = style == Style.CSV ? csvDelimiter : ',';
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      List<FieldVector> children = vector.getChildrenFromFields();
      // In CSV the elements of a tuple are fields of their own.
      boolean bare = style == Style.CSV;
      if (!bare) {
        to.put(style == Style.JSON ? '[' : '(');
      }
      for (int i = 0; i < elements.size(); i++) {
        if (i > 0) {
          to.put(separator);
        }
        elements.get(i).append(children.get(i), row, to);
      }
      if (!bare) {
        to.put(style == Style.JSON ? ']' : ')');
      }
    }
  }

  private static final class JsonObjectText extends ValuePrinter {
    private final List<byte[]> names;
    private final List<ValuePrinter> elements;

    JsonObjectText(List<byte[]> names, List<ValuePrinter> elements) {
      this.names = names;
      this.elements = elements;
    }

    @Override
    public void append(FieldVector vector, int row, TextBytes to) {
      List<FieldVector> children = vector.getChildrenFromFields();
      to.put('{');
      for (int i = 0; i < elements.size(); i++) {
        if (i > 0) {
          to.put(',');
        }
        to.put(names.get(i), 0, names.get(i).length);
        to.put(':');
        elements.get(i).append(children.get(i), row, to);
      }
      to.put('}');
    }
  }
}
