package io.coppice.language.setting;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.setting.Setting;
import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Literal.IntegerLiteral;
import io.coppice.language.expression.Literal.StringLiteral;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * The declaration of a setting that Coppice honours, and the reader of its value: {@code
 * QueryKeys.JOIN_USE_NULLS.in(settings)}. Immutable once the class that declares it is initialized.
 *
 * <p>A count above {@link Long#MAX_VALUE} is read as that. A duration is between zero and a
 * century. The value auto is an empty {@link OptionalLong}.
 *
 * @param <T> the Java type of its values
 */
public final class SettingKey<T> {
  private static final double MAX_NANOS = 100 * 365 * 86_400e9;

  /** The facts about a setting that other code than its reader needs. */
  public enum Trait {
    /** A session with {@code readonly = 1} may change it. */
    READONLY_MAY_CHANGE,
    /** It is a limit, with 0 for none, that a session with {@code readonly = 1} may lower. */
    READONLY_MAY_LOWER,
    /** It can change what a shard stores, so it travels with the rows of a Distributed table. */
    SENT_WITH_ROWS,
    /**
     * It concerns the client's result or session, so a query does not take it to the shards, unless
     * it also {@link #CHANGES_VALUES}.
     */
    NOT_SENT_WITH_QUERY,
    /** It is applied before a statement is planned, so a subquery cannot change it. */
    WHOLE_STATEMENT,
    /** It can change the value or the type of an expression. */
    CHANGES_VALUES,
    /** It decides what the names and clauses of a query mean, or whether they are allowed. */
    CHANGES_CLAUSES,
    /** A reader chooses with it which rows a query reads, also through a view of its own rights. */
    CHANGES_ROWS,
    /** It is written into a definition where that enters, so a DDL entry does not carry it. */
    COMPLETES_DEFINITION,
    /** Stating its default is not the same as leaving it out. */
    DIFFERS_IF_STATED,
    /** It is read from the URL of an HTTP request or from the profile. */
    OF_HTTP,
    /** ClickHouse has no such setting at this level. */
    OWN,
    /** Its words may be written in any case. */
    ANY_CASE
  }

  private final List<String> names = new ArrayList<>(1);
  private final String typeName;
  private final SettingType type;
  private final Class<T> javaType;
  private final Literal standard;
  private final String description;
  private final List<String> choices;
  private final Set<Trait> traits = EnumSet.noneOf(Trait.class);
  private ErrorCode unknownChoice = ErrorCode.BAD_ARGUMENTS;
  private Literal clickHouseDefault;

  /** Computed when it is first asked for. */
  private volatile T defaultValue;

  SettingKey(
      String name,
      String typeName,
      Class<T> javaType,
      Literal standard,
      String description,
      List<String> choices) {
    names.add(name);
    this.typeName = typeName;
    this.type = SettingType.named(typeName);
    this.javaType = javaType;
    this.standard = standard;
    this.clickHouseDefault = standard;
    this.description = description;
    this.choices = choices;
  }

  SettingKey<T> with(Trait... more) {
    Collections.addAll(traits, more);
    return this;
  }

  SettingKey<T> alias(String name) {
    names.add(name);
    return this;
  }

  /** Sets the code of the error for a word that is not among its choices. */
  SettingKey<T> refusing(ErrorCode code) {
    unknownChoice = code;
    return this;
  }

  SettingKey<T> clickHouseDefault(String text) {
    clickHouseDefault = new StringLiteral(text);
    return this;
  }

  public String name() {
    return names.get(0);
  }

  /** Its name and then its aliases. */
  public List<String> names() {
    return Collections.unmodifiableList(names);
  }

  /** ClickHouse's name for the kind of its values. */
  public String typeName() {
    return typeName;
  }

  /** The words that it takes, the default first; empty unless it is a choice. */
  public List<String> choices() {
    return choices;
  }

  public String description() {
    return description;
  }

  public boolean has(Trait trait) {
    return traits.contains(trait);
  }

  /** Whether a query that is stored or sent needs its value to keep its meaning. */
  public boolean isPartOfMeaning() {
    return has(Trait.CHANGES_VALUES) || has(Trait.CHANGES_CLAUSES);
  }

  /** Whether it has the same effect among both settings. */
  public boolean agrees(Map<String, Literal> some, Map<String, Literal> others) {
    Optional<T> one = given(some);
    Optional<T> other = given(others);
    return one.equals(other) || !has(Trait.DIFFERS_IF_STATED) && in(some).equals(in(others));
  }

  /** As {@link #in}, as a literal. */
  public Literal literalIn(Map<String, Literal> settings) {
    return names.stream()
        .filter(settings::containsKey)
        .findFirst()
        .map(settings::get)
        .orElse(standard);
  }

  public T defaultValue() {
    T known = defaultValue;
    if (known == null) {
      known = value(standard);
      defaultValue = known;
    }
    return known;
  }

  public String defaultText() {
    return SettingType.text(standard);
  }

  /** The default that ClickHouse lists, which differs from Coppice's for a few settings. */
  public String clickHouseDefault() {
    return SettingType.text(clickHouseDefault);
  }

  /**
   * Its value among the settings of a statement or a table, or its default.
   *
   * @throws EngineException with ClickHouse's code for a value that it cannot have
   */
  public T in(Map<String, Literal> settings) {
    Optional<T> given = given(settings);
    return given.isPresent() ? given.get() : defaultValue();
  }

  /** As {@link #in}, among settings that have come as text. */
  public T inTexts(Map<String, String> settings) {
    for (String name : names) {
      if (settings.containsKey(name)) {
        return parse(settings.get(name));
      }
    }
    return defaultValue();
  }

  /** As {@link #in}, without the default. */
  public Optional<T> given(Map<String, Literal> settings) {
    for (String name : names) {
      Literal value = settings.get(name);
      if (value != null) {
        return Optional.of(parse(value));
      }
    }
    return Optional.empty();
  }

  public T parse(String text) {
    return parse(new StringLiteral(text));
  }

  public T parse(Literal value) {
    return value(canonical(value));
  }

  /** As {@link SettingType#parse}; the word of a choice is checked too. */
  public Literal canonical(Literal value) {
    if (choices.isEmpty()) {
      return type.parse(name(), value);
    }
    String word = SettingType.text(SettingType.STRING.check(name(), value));
    for (String choice : choices) {
      if (has(Trait.ANY_CASE) ? choice.equalsIgnoreCase(word) : choice.equals(word)) {
        return new StringLiteral(choice);
      }
    }
    throw SettingType.refused(unknownChoice, name(), value, "one of " + choices);
  }

  private T value(Literal canonical) {
    Object value;
    if (javaType == String.class) {
      value = SettingType.text(canonical);
    } else if (javaType == Boolean.class) {
      value = integer(canonical) != 0;
    } else if (javaType == Long.class) {
      value = integer(canonical);
    } else if (javaType == Double.class) {
      value = number(canonical);
    } else if (javaType == Duration.class) {
      double nanos = number(canonical) * (type == SettingType.FLOAT ? 1e9 : 1e6);
      // A positive time never becomes 0, which means no limit.
      value =
          Duration.ofNanos(nanos <= 0 ? 0 : Math.round(Math.max(1, Math.min(MAX_NANOS, nanos))));
    } else {
      boolean auto = canonical instanceof StringLiteral;
      value = auto ? OptionalLong.empty() : OptionalLong.of(integer(canonical));
    }
    return javaType.cast(value);
  }

  private static long integer(Literal canonical) {
    BigInteger value = ((IntegerLiteral) canonical).value();
    return value.bitLength() > 63 ? Long.MAX_VALUE : value.longValue();
  }

  private static double number(Literal canonical) {
    return canonical instanceof Literal.FloatLiteral number
        ? number.value()
        : ((IntegerLiteral) canonical).value().doubleValue();
  }

  /** A flag, a count or a duration in the form that the public classes of settings have. */
  public Setting asSetting(Setting.Unit unit) {
    long max = unit == Setting.Unit.FLAG ? 1 : Long.MAX_VALUE;
    return new Setting(name(), integer(standard), unit, 0, max, description);
  }

  /** Its name, for messages. */
  @Override
  public String toString() {
    return name();
  }
}
