package io.coppice.parts.text;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.SettingType;
import io.coppice.parts.expression.JsonOptions;
import io.coppice.rowformat.read.DecimalSeparators;
import io.coppice.rowformat.read.FormerTypes;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** Values of the {@link FormatSetting}s. Immutable; each change gives a copy. */
public final class FormatSettings {

  /** ClickHouse 26.7's defaults. */
  public static final FormatSettings DEFAULT =
      new FormatSettings(
          new EnumMap<>(FormatSetting.class),
          Optional.empty(),
          false,
          Set.of(),
          Optional.empty(),
          Optional.empty());

  private final Map<FormatSetting, String> values;

  private final Optional<Consumer<String>> notes;

  private final boolean inferred;
  private final Set<String> unread;
  private final Optional<FormerTypes> former;
  private final Optional<DecimalSeparators> separators;

  private FormatSettings(
      Map<FormatSetting, String> values,
      Optional<Consumer<String>> notes,
      boolean inferred,
      Set<String> unread,
      Optional<FormerTypes> former,
      Optional<DecimalSeparators> separators) {
    this.separators = separators;
    this.former = former;
    this.unread = unread;
    this.inferred = inferred;
    this.values = values;
    this.notes = notes;
  }

  /**
   * These settings with a listener, which readers tell in a sentence what they skipped or
   * defaulted. It is called on the thread that reads.
   */
  public FormatSettings withNotes(Consumer<String> listener) {
    return new FormatSettings(values, Optional.of(listener), inferred, unread, former, separators);
  }

  /**
   * These settings for columns that {@link StructureReader} inferred. A reader then refuses a value
   * that contradicts the sample, where it would convert one for a column that the user stated.
   */
  public FormatSettings withInferredColumns() {
    return new FormatSettings(values, notes, true, unread, former, separators);
  }

  /** These settings for a query that does not use some inferred columns. */
  @Internal
  public FormatSettings withUnread(Set<String> columns) {
    return new FormatSettings(values, notes, inferred, Set.copyOf(columns), former, separators);
  }

  /** These settings for the files of one pattern, which must spell their numbers alike. */
  @Internal
  public FormatSettings forOnePattern() {
    return new FormatSettings(
        values, notes, inferred, unread, former, Optional.of(new DecimalSeparators()));
  }

  @Internal
  public Optional<DecimalSeparators> separators() {
    return separators;
  }

  /** The columns for which a reader may give any value. */
  @Internal
  public Set<String> unread() {
    return unread;
  }

  @Internal
  public boolean inferred() {
    return inferred;
  }

  /** These settings for a query whose rows are stored in columns that exist already. */
  @Internal
  public FormatSettings withFormerTypes(FormerTypes met) {
    return new FormatSettings(values, notes, inferred, unread, Optional.of(met), separators);
  }

  @Internal
  public Optional<FormerTypes> formerTypes() {
    return former;
  }

  /**
   * Whether inference may give a column that earlier releases did not, which takes a stated 0 for
   * the former inference. It is asked only where that makes a difference.
   */
  @Internal
  public boolean infersNewTypes() {
    if (stated(FormatSetting.FORMER_INFERENCE)) {
      former.filter(met -> !met.isUsed()).ifPresent(FormerTypes::markDifference);
      return !is(FormatSetting.FORMER_INFERENCE);
    }
    former.ifPresent(FormerTypes::markDifference);
    return false;
  }

  /** These settings with the listener of others. */
  public FormatSettings withNotesOf(FormatSettings other) {
    return new FormatSettings(values, other.notes, inferred, unread, other.former, separators);
  }

  /** Whether there is a listener. */
  @Internal
  public boolean heard() {
    return notes.isPresent();
  }

  /** Tells the listener something about an input. */
  public void note(String input, String sentence) {
    notes.ifPresent(listener -> listener.accept(input + ": " + sentence));
  }

  /** Whether a value was set. What a user states wins over what is detected. */
  @Internal
  public boolean stated(FormatSetting setting) {
    return values.containsKey(setting);
  }

  /**
   * With one value changed.
   *
   * @throws EngineException with ClickHouse's code for a value that the setting cannot have
   */
  public FormatSettings with(FormatSetting setting, String value) {
    Map<FormatSetting, String> changed = new EnumMap<>(FormatSetting.class);
    changed.putAll(values);
    changed.put(setting, canonical(setting, value));
    return new FormatSettings(changed, notes, inferred, unread, former, separators);
  }

  private static String canonical(FormatSetting setting, String given) {
    String text =
        setting == FormatSetting.PRETTY_COLOR
            ? SettingType.flag(given).map(on -> on ? "1" : "0").orElse(given)
            : given;
    String value = SettingType.text(setting.key().canonical(new Literal.StringLiteral(text)));
    if (setting == FormatSetting.CSV_DELIMITER && !value.matches("[\\p{ASCII}&&[^\"\n]]")) {
      throw refused(setting, value, "one ASCII character that is no quote");
    }
    if (setting == FormatSetting.DECIMAL_SEPARATOR && !value.matches("[.,]?")) {
      throw refused(setting, value, "',' or '.'");
    }
    if (setting == FormatSetting.PRETTY_CHARSET && !value.matches("UTF-8|ASCII")) {
      throw refused(setting, value, "UTF-8 or ASCII");
    }
    return value;
  }

  private static EngineException refused(FormatSetting setting, String value, String expected) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS, "setting %s = '%s', expected %s", setting.text(), value, expected);
  }

  /** How JSON values, and {@code 03/04/2024}, are read. Only a stated order of days counts. */
  @Internal
  public JsonOptions json() {
    return values.isEmpty() ? DefaultJson.OPTIONS : statedJson();
  }

  private static final class DefaultJson {
    static final JsonOptions OPTIONS = DEFAULT.statedJson();
  }

  private JsonOptions statedJson() {
    return JsonOptions.of(
        key -> is(FormatSetting.named(key.name()).orElseThrow()),
        Optional.ofNullable(values.get(FormatSetting.DATE_TIME_INPUT)));
  }

  /** A value as text. */
  public String text(FormatSetting setting) {
    return values.getOrDefault(setting, setting.standard());
  }

  /** Whether a flag is set. */
  public boolean is(FormatSetting setting) {
    String stated = values.get(setting);
    return stated == null && setting.key().defaultValue() instanceof Boolean on
        ? on
        : text(setting).equals("1");
  }

  /** A number, read as unsigned and cut to what a long holds. */
  public long number(FormatSetting setting) {
    long value = Long.parseUnsignedLong(text(setting));
    return value < 0 ? Long.MAX_VALUE : value;
  }
}
