package io.coppice.query.system;

import io.coppice.language.text.Identifiers;
import io.coppice.language.text.Quoted;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One row of a system table: the values of some columns; the others have their types' defaults. A
 * value is printed only when it is read, so it must not change. Confined to one thread.
 */
public final class SystemRow {
  private static final DateTimeFormatter SECONDS =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss", Locale.ROOT);
  private static final DateTimeFormatter MICROS =
      DateTimeFormatter.ofPattern("yyyy-MM-dd HH:mm:ss.SSSSSS", Locale.ROOT);

  private final Map<String, Supplier<String>> fields = new LinkedHashMap<>();

  /** Sets a column to a text, a number, a UUID or what else prints as ClickHouse reads it. */
  SystemRow set(String column, Object value) {
    fields.put(column, () -> escaped(String.valueOf(value)));
    return this;
  }

  /** Sets a column whose value is computed from immutable objects, and only if it is read. */
  SystemRow lazy(String column, Supplier<?> value) {
    fields.put(column, () -> escaped(String.valueOf(value.get())));
    return this;
  }

  /** Sets a flag. */
  SystemRow set(String column, boolean value) {
    return set(column, value ? 1 : 0);
  }

  /** Sets a column if there is a value; a Nullable one stays NULL otherwise. */
  SystemRow set(String column, Optional<?> value) {
    value.ifPresent(v -> set(column, v));
    return this;
  }

  /** Sets a column if there is a value. */
  SystemRow set(String column, OptionalLong value) {
    value.ifPresent(v -> set(column, v));
    return this;
  }

  /** Sets an array of texts. */
  SystemRow set(String column, Collection<String> texts) {
    List<String> copy = List.copyOf(texts);
    fields.put(
        column,
        () ->
            copy.stream()
                .map(Secrets::maskDefinition)
                .map(Identifiers::quoteString)
                .collect(Collectors.joining(",", "[", "]")));
    return this;
  }

  /** Sets an array of tuples of texts. */
  SystemRow tuples(String column, List<List<String>> tuples) {
    fields.put(
        column,
        () ->
            tuples.stream()
                .map(
                    tuple ->
                        tuple.stream()
                            .map(Identifiers::quoteString)
                            .collect(Collectors.joining(",", "(", ")")))
                .collect(Collectors.joining(",", "[", "]")));
    return this;
  }

  /** Sets an array of numbers. */
  SystemRow numbers(String column, Collection<Long> numbers) {
    return set(
        column, numbers.stream().map(String::valueOf).collect(Collectors.joining(",", "[", "]")));
  }

  /** Sets a DateTime, milliseconds since 1970. */
  SystemRow time(String column, long millis) {
    return lazy(column, () -> SECONDS.format(utc(millis)));
  }

  /** Sets a DateTime64(6), milliseconds since 1970. */
  SystemRow micros(String column, long millis) {
    return lazy(column, () -> MICROS.format(utc(millis)));
  }

  private static LocalDateTime utc(long millis) {
    return LocalDateTime.ofInstant(Instant.ofEpochMilli(millis), ZoneOffset.UTC);
  }

  /** The field as TSV has it; {@code \N} where nothing was set. */
  public String field(String column) {
    return fields.getOrDefault(column, () -> "\\N").get();
  }

  /** The value of a column of strings. */
  String text(String column) {
    return unescaped(fields.getOrDefault(column, () -> "").get());
  }

  private static String unescaped(String field) {
    return field.contains("\\") ? Quoted.value("'" + field.replace("'", "''") + "'") : field;
  }

  /** Another row that begins with the same values. */
  SystemRow copy() {
    SystemRow copy = new SystemRow();
    copy.fields.putAll(fields);
    return copy;
  }

  /** Forgets the values of all other columns. */
  SystemRow only(Predicate<String> kept) {
    fields.keySet().removeIf(kept.negate());
    return this;
  }

  /** Puts a text into those of some columns that are not empty, if a condition holds. */
  void replace(Pattern columns, String text, BooleanSupplier condition) {
    fields.replaceAll(
        (column, field) ->
            columns.matcher(column).matches() && !field.get().isEmpty() && condition.getAsBoolean()
                ? () -> escaped(text)
                : field);
  }

  /** Hides the keys and passwords in the definitions and errors that the row quotes. */
  void hideSecrets(Set<String> textColumns) {
    fields.replaceAll(
        (column, field) -> textColumns.contains(column) ? () -> masked(field.get()) : field);
  }

  private static String masked(String field) {
    if (field.indexOf('(') < 0) {
      return field;
    }
    String text = unescaped(field);
    String masked = Secrets.maskDefinition(text);
    return masked.equals(text) ? field : escaped(masked);
  }

  private static String escaped(String text) {
    return text.replace("\\", "\\\\")
        .replace("\t", "\\t")
        .replace("\n", "\\n")
        .replace("\r", "\\r");
  }

  /** Sets a column that maps strings to strings. */
  SystemRow texts(String column, Map<String, String> texts) {
    fields.put(
        column,
        () ->
            texts.entrySet().stream()
                .map(
                    e ->
                        Identifiers.quoteString(e.getKey())
                            + ":"
                            + Identifiers.quoteString(e.getValue()))
                .collect(Collectors.joining(",", "{", "}")));
    return this;
  }

  /** A map of names to 0 or 1. */
  SystemRow flags(String column, Map<String, Boolean> flags) {
    fields.put(
        column,
        () ->
            flags.entrySet().stream()
                .map(e -> Identifiers.quoteString(e.getKey()) + (e.getValue() ? ":1" : ":0"))
                .collect(Collectors.joining(",", "{", "}")));
    return this;
  }

  /** A map of names to counts, without those that are 0. */
  SystemRow counts(String column, Map<String, Long> counts) {
    fields.put(
        column,
        () ->
            new TreeMap<>(counts)
                .entrySet().stream()
                    .filter(e -> e.getValue() != 0)
                    .map(e -> Identifiers.quoteString(e.getKey()) + ":" + e.getValue())
                    .collect(Collectors.joining(",", "{", "}")));
    return this;
  }
}
