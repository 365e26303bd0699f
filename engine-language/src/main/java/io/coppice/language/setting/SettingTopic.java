package io.coppice.language.setting;

import io.coppice.language.expression.Literal;
import io.coppice.language.expression.Literal.FloatLiteral;
import io.coppice.language.expression.Literal.IntegerLiteral;
import io.coppice.language.expression.Literal.StringLiteral;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;

/** The settings that one class declares. They are one section of the reference. */
public final class SettingTopic {
  private final String title;
  private final SettingKey.Trait[] common;
  private final List<SettingKey<?>> keys = new ArrayList<>();

  SettingTopic(String title, SettingKey.Trait... common) {
    this.title = title;
    this.common = common;
  }

  /** All honoured settings of queries. */
  public static List<SettingTopic> ofQueries() {
    return List.of(
        LimitKeys.KEYS,
        QueryKeys.KEYS,
        TypeKeys.KEYS,
        InsertKeys.KEYS,
        ChangeKeys.KEYS,
        ClusterKeys.KEYS,
        ServerKeys.KEYS,
        FileKeys.KEYS,
        FormatKeys.KEYS);
  }

  /** All honoured settings of MergeTree tables. */
  public static List<SettingTopic> ofTables() {
    return List.of(TableKeys.KEYS, PartKeys.KEYS, MergeKeys.KEYS, ReplicaKeys.KEYS);
  }

  public String title() {
    return title;
  }

  /** In the order of their declarations. */
  public List<SettingKey<?>> keys() {
    return Collections.unmodifiableList(keys);
  }

  SettingKey<Boolean> flag(String name, boolean standard, String description) {
    return add(name, "Bool", Boolean.class, IntegerLiteral.of(standard ? 1 : 0), description);
  }

  SettingKey<Long> count(String name, long standard, String description) {
    return add(name, "UInt64", Long.class, IntegerLiteral.of(standard), description);
  }

  SettingKey<Long> positive(String name, long standard, String description) {
    return add(name, "NonZeroUInt64", Long.class, IntegerLiteral.of(standard), description);
  }

  SettingKey<Long> signed(String name, long standard, String description) {
    return add(name, "Int64", Long.class, IntegerLiteral.of(standard), description);
  }

  SettingKey<OptionalLong> threads(String name, String standard, String description) {
    return add(name, "MaxThreads", OptionalLong.class, auto(name, standard), description);
  }

  SettingKey<OptionalLong> countOrAuto(String name, String standard, String description) {
    return add(name, "UInt64Auto", OptionalLong.class, auto(name, standard), description);
  }

  SettingKey<Double> float32(String name, double standard, String description) {
    return add(name, "Float", Double.class, number(name, standard), description);
  }

  SettingKey<Double> float64(String name, double standard, String description) {
    return add(name, "Double", Double.class, number(name, standard), description);
  }

  SettingKey<Duration> seconds(String name, long standard, String description) {
    return add(name, "Seconds", Duration.class, IntegerLiteral.of(standard), description);
  }

  SettingKey<Duration> millis(String name, long standard, String description) {
    return add(name, "Milliseconds", Duration.class, IntegerLiteral.of(standard), description);
  }

  SettingKey<String> text(String name, String standard, String description) {
    return add(name, "String", String.class, new StringLiteral(standard), description);
  }

  /** A map, which is kept as its text. */
  SettingKey<String> map(String name, String description) {
    return add(name, "Map", String.class, new StringLiteral("{}"), description);
  }

  SettingKey<String> zone(String name, String standard, String description) {
    return add(name, "Timezone", String.class, new StringLiteral(standard), description);
  }

  SettingKey<String> character(String name, String standard, String description) {
    return add(name, "Char", String.class, new StringLiteral(standard), description);
  }

  /** {@code words} are separated by bars, and the first is the default. */
  SettingKey<String> choice(String name, String typeName, String words, String description) {
    List<String> choices = List.of(words.split("\\|", -1));
    Literal standard = new StringLiteral(choices.get(0));
    return add(new SettingKey<>(name, typeName, String.class, standard, description, choices));
  }

  private static Literal auto(String name, String text) {
    return SettingType.AUTO.parse(name, new StringLiteral(text));
  }

  private static Literal number(String name, double value) {
    return SettingType.FLOAT.parse(name, new FloatLiteral(value));
  }

  private <T> SettingKey<T> add(
      String name, String typeName, Class<T> javaType, Literal standard, String description) {
    return add(new SettingKey<>(name, typeName, javaType, standard, description, List.of()));
  }

  private <T> SettingKey<T> add(SettingKey<T> key) {
    keys.add(key.with(common));
    return key;
  }
}
