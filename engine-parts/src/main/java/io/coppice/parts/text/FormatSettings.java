package io.coppice.parts.text;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.table.SettingValue;
import io.coppice.parts.value.TimeParser;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Values of the {@link FormatSetting}s. Immutable; each change gives a copy. */
public final class FormatSettings {

  /** ClickHouse 26.7's defaults. */
  public static final FormatSettings DEFAULT =
      new FormatSettings(new EnumMap<>(FormatSetting.class), Optional.empty(), false);

  private final Map<FormatSetting, String> values;

  private final Optional<Consumer<String>> notes;

  private final boolean inferred;

  private FormatSettings(
      Map<FormatSetting, String> values, Optional<Consumer<String>> notes, boolean inferred) {
    this.inferred = inferred;
    this.values = values;
    this.notes = notes;
  }

  /**
   * These settings with a listener, which readers tell in a sentence what they skipped or
   * defaulted. It is called on the thread that reads.
   */
  public FormatSettings withNotes(Consumer<String> listener) {
    return new FormatSettings(values, Optional.of(listener), inferred);
  }

  /**
   * These settings for columns that {@link StructureReader} inferred. A reader then refuses a value
   * that contradicts the sample, where it would convert one for a column that the user stated.
   */
  public FormatSettings withInferredColumns() {
    return new FormatSettings(values, notes, true);
  }

  boolean inferred() {
    return inferred;
  }

  /** These settings with the listener of others. */
  public FormatSettings withNotesOf(FormatSettings other) {
    return new FormatSettings(values, other.notes, inferred);
  }

  /** Whether there is a listener. */
  boolean heard() {
    return notes.isPresent();
  }

  /** Tells the listener something about an input. */
  public void note(String input, String sentence) {
    notes.ifPresent(listener -> listener.accept(input + ": " + sentence));
  }

  /** Whether a value was set. What a user states wins over what is detected. */
  boolean stated(FormatSetting setting) {
    return values.containsKey(setting);
  }

  /**
   * With one value changed.
   *
   * @throws EngineException CANNOT_PARSE_BOOL, CANNOT_PARSE_NUMBER, BAD_ARGUMENTS
   */
  public FormatSettings with(FormatSetting setting, String value) {
    Map<FormatSetting, String> changed = new EnumMap<>(FormatSetting.class);
    changed.putAll(values);
    changed.put(
        setting,
        switch (setting.kind()) {
          case FLAG -> flag(setting, value);
          case NUMBER -> number(setting, value);
          case TEXT -> text(setting, value);
        });
    return new FormatSettings(changed, notes, inferred);
  }

  private static String flag(FormatSetting setting, String value) {
    return SettingValue.parseFlag(value)
        .map(on -> on ? "1" : "0")
        .orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.CANNOT_PARSE_BOOL,
                    "setting %s = '%s', expected 0 or 1",
                    setting.text(),
                    value));
  }

  private static String number(FormatSetting setting, String value) {
    try {
      return Long.toString(Long.parseUnsignedLong(value));
    } catch (NumberFormatException e) {
      throw new EngineException(
          ErrorCode.CANNOT_PARSE_NUMBER,
          "setting " + setting.text() + " = '" + value + "', expected a whole number",
          e);
    }
  }

  private static String text(FormatSetting setting, String value) {
    if (setting == FormatSetting.ALLOW_ERRORS_RATIO
        && !value.matches("([0-9]+\\.?[0-9]*|\\.[0-9]+)([eE]-?[0-9]+)?")) {
      throw EngineException.of(
          ErrorCode.CANNOT_PARSE_NUMBER,
          "setting %s = '%s', expected a share from 0 to 1",
          setting.text(),
          value);
    }
    String allowed =
        switch (setting) {
          case DATE_TIME_INPUT -> "best_effort, best_effort_us";
          case DATE_TIME_OUTPUT -> "simple, iso, unix_timestamp";
          case PRETTY_COLOR -> "auto, 0, 1, false, true";
          case PRETTY_CHARSET -> "UTF-8, ASCII";
          default -> "";
        };
    boolean known = allowed.isEmpty() || (", " + allowed + ",").contains(", " + value + ",");
    boolean oneByte = value.length() == 1 && value.charAt(0) < 0x80;
    if (setting == FormatSetting.CSV_DELIMITER
        && (!oneByte || value.equals("\"") || value.equals("\n"))) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "setting %s = '%s', expected one ASCII character that is no quote",
          setting.text(),
          value);
    }
    if (!known) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "setting %s = '%s', expected one of %s",
          setting.text(),
          value,
          allowed);
    }
    return value;
  }

  /** How {@code 03/04/2024} is read. Only a value that was set settles it, not the default. */
  TimeParser.DayOrder dayOrder() {
    String format = values.get(FormatSetting.DATE_TIME_INPUT);
    if (format == null) {
      return TimeParser.DayOrder.UNKNOWN;
    }
    return format.equals("best_effort_us")
        ? TimeParser.DayOrder.MONTH_FIRST
        : TimeParser.DayOrder.DAY_FIRST;
  }

  /** A value as text. */
  public String text(FormatSetting setting) {
    return values.getOrDefault(setting, setting.standard());
  }

  /** Whether a flag is set. */
  public boolean is(FormatSetting setting) {
    return text(setting).equals("1");
  }

  /** A number, read as unsigned and cut to what a long holds. */
  public long number(FormatSetting setting) {
    long value = Long.parseUnsignedLong(text(setting));
    return value < 0 ? Long.MAX_VALUE : value;
  }
}
