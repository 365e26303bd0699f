package io.coppice.parts.text;

import io.coppice.base.check.Internal;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.parts.value.TextBytes;
import io.coppice.parts.value.ValuePrinter;
import io.coppice.rowformat.write.JsonValues;
import java.time.ZoneId;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.apache.arrow.vector.FieldVector;

/**
 * Values as ClickHouse 26.7 prints them: a {@link ValuePrinter} made from {@link FormatSettings}.
 *
 * <p>Made once per type and style, then used for every row of vectors of that type. Immutable; any
 * thread may use it.
 */
public abstract class ValueText {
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
  public abstract void append(FieldVector vector, int row, TextBuffer to);

  /**
   * The text of values of a type with ClickHouse's default settings.
   *
   * @param zone of DateTime and DateTime64 that name none
   */
  public static ValueText of(DataType type, Style style, ZoneId zone) {
    return of(type, style, zone, FormatSettings.DEFAULT);
  }

  /**
   * The text of values of a type.
   *
   * @param zone of DateTime and DateTime64 that name none
   */
  public static ValueText of(DataType type, Style style, ZoneId zone, FormatSettings settings) {
    return by(
        ValuePrinter.of(type, printed(style), look(zone, settings, tuple -> Optional.empty())));
  }

  /** The text of values in tables for a person: tuples with names are objects over many lines. */
  @Internal
  public static ValueText pretty(DataType type, ZoneId zone, FormatSettings settings) {
    BatchWriter.Options options = new BatchWriter.Options(zone, settings, false);
    ValuePrinter.Look look =
        look(
            zone,
            settings,
            tuple ->
                Optional.of(JsonValues.indented(tuple, options, "  ", 0))
                    .map(ValueText::asPrinter));
    return by(ValuePrinter.of(type, ValuePrinter.Style.SHOWN, look));
  }

  /** The JSON of a Variant, Dynamic or JSON, with its containers over many lines. */
  @Internal
  public static ValueText indented(
      DataType type, BatchWriter.Options options, String indent, int depth) {
    ValuePrinter.Look look = look(options.zone(), options.settings(), tuple -> Optional.empty());
    return by(ValuePrinter.indented(type, look, indent, depth));
  }

  /** The text of keys of maps in JSON. */
  @Internal
  public static ValueText jsonMapKey(DataType key, ZoneId zone, FormatSettings settings) {
    return by(ValuePrinter.jsonMapKey(key, look(zone, settings, tuple -> Optional.empty())));
  }

  @Internal
  public static byte[] jsonKey(String name) {
    return ValuePrinter.jsonKey(name);
  }

  /** Appends a string in a style. */
  @Internal
  public static void appendString(
      byte[] bytes, int offset, int length, Style style, TextBuffer to) {
    ValuePrinter.appendString(bytes, offset, length, printed(style), to);
  }

  private static ValuePrinter.Style printed(Style style) {
    return ValuePrinter.Style.valueOf(style.name());
  }

  private static ValuePrinter.Look look(
      ZoneId zone,
      FormatSettings settings,
      Function<TupleType, Optional<ValuePrinter>> namedTuples) {
    Set<ValuePrinter.Json> json = EnumSet.allOf(ValuePrinter.Json.class);
    json.removeIf(
        option ->
            switch (option) {
              case KEEP_SLASHES -> settings.is(FormatSetting.JSON_ESCAPE_SLASHES);
              case TRAILING_ZEROS -> !settings.is(FormatSetting.DECIMAL_TRAILING_ZEROS);
              case UNESCAPE_DOTS -> !settings.is(FormatSetting.JSON_ESCAPE_DOTS);
              default -> !settings.is(FormatSetting.valueOf("JSON_" + option.name()));
            });
    return new ValuePrinter.Look(
        zone,
        settings.text(FormatSetting.TSV_NULL),
        settings.text(FormatSetting.CSV_NULL),
        (byte) settings.text(FormatSetting.CSV_DELIMITER).charAt(0),
        settings.text(FormatSetting.BOOL_TRUE),
        settings.text(FormatSetting.BOOL_FALSE),
        settings.text(FormatSetting.DATE_TIME_OUTPUT),
        json,
        namedTuples);
  }

  private static ValueText by(ValuePrinter printer) {
    return new ValueText() {
      @Override
      public void append(FieldVector vector, int row, TextBuffer to) {
        printer.append(vector, row, to);
      }
    };
  }

  private static ValuePrinter asPrinter(ValueText text) {
    return new ValuePrinter() {
      @Override
      public void append(FieldVector vector, int row, TextBytes to) {
        TextBuffer own = new TextBuffer();
        text.append(vector, row, own);
        to.put(own.array(), 0, own.size());
      }
    };
  }
}
