package io.coppice.simulation.model;

import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/** The part of a table's definition that decides its rows. Indexes and settings are left out. */
record Schema(SortedMap<String, Field> fields, Fold fold, Optional<Ttl> ttl) {
  /** A column that the model leaves out. It has the time of the insert. */
  static final String CLOCK = "z";

  enum Kind {
    DEFAULT,
    MATERIALIZED,
    ALIAS
  }

  /** A column of an integer type. */
  record Field(
      String name, String type, Kind kind, Optional<Formula> formula, Optional<Formula> ttl) {
    static Field parse(String definition) {
      Alter.Command add = Parser.alterCommands("ADD COLUMN " + definition).get(0);
      return of(((Alter.AddColumn) add).column());
    }

    static Field of(Column column) {
      return new Field(
          column.name(),
          column.type().orElseThrow().text(),
          Kind.valueOf(column.kind().name()),
          column
              .defaults()
              .flatMap(Column.Default::expression)
              .map(Expression::text)
              .map(Formula::parse),
          column.ttl().map(Expression::text).map(Formula::parse));
    }

    boolean nullable() {
      return type.startsWith("Nullable");
    }

    /** A value as an INSERT or UPDATE stores it: integers wrap. */
    long cast(long value) {
      return value == Row.NULL || !type.contains("16") ? value : (short) value;
    }

    private Field renamed(String from, String to) {
      return new Field(
          name.equals(from) ? to : name,
          type,
          kind,
          formula.map(one -> one.renamed(from, to)),
          ttl.map(one -> one.renamed(from, to)));
    }
  }

  /** A rule that deletes rows, or sums {@code s} for each key if it {@code rollsUp}. */
  record Ttl(Formula time, Condition where, boolean rollsUp) {
    static Ttl parse(String text) {
      String[] parts = text.split(" WHERE | GROUP BY ");
      boolean rollsUp = text.contains(" GROUP BY ");
      return new Ttl(
          Formula.parse(parts[0]),
          Condition.parse(parts.length == 1 || rollsUp ? "1" : parts[1]),
          rollsUp);
    }
  }

  Schema {
    fields = Collections.unmodifiableSortedMap(new TreeMap<>(fields));
  }

  static Schema of(CreateTable create) {
    SortedMap<String, Field> fields = new TreeMap<>();
    create.columns().stream()
        .filter(column -> !column.name().equals(CLOCK))
        .forEach(column -> fields.put(column.name(), Field.of(column)));
    return new Schema(
        fields,
        Fold.ofEngine(create.engineName()),
        create.ttl().stream().findFirst().map(rule -> Ttl.parse(rule.text())));
  }

  Field field(String name) {
    Impossible.unless(fields.containsKey(name), "the table has no column " + name);
    return fields.get(name);
  }

  /** The engine accepts a definition only if it has the columns that its defaults read. */
  void requireInputs() {
    for (Field one : fields.values()) {
      one.formula().map(Formula::column).filter(input -> !input.isEmpty()).ifPresent(this::field);
    }
  }

  Schema with(Field field) {
    SortedMap<String, Field> changed = new TreeMap<>(fields);
    changed.put(field.name(), field);
    return new Schema(changed, fold, ttl);
  }

  Schema without(String column) {
    SortedMap<String, Field> changed = new TreeMap<>(fields);
    changed.remove(column);
    return new Schema(changed, fold, ttl);
  }

  Schema withTtl(Optional<Ttl> other) {
    return new Schema(fields, fold, other);
  }

  /** The schema of the rows that a read gives: no value is computed, and none expires. */
  Schema withoutRules() {
    SortedMap<String, Field> plain = new TreeMap<>();
    fields.forEach(
        (name, field) ->
            plain.put(
                name,
                new Field(name, field.type(), Kind.DEFAULT, Optional.empty(), Optional.empty())));
    return new Schema(plain, fold, Optional.empty());
  }

  Schema renamed(String from, String to) {
    SortedMap<String, Field> changed = new TreeMap<>();
    for (Field field : fields.values()) {
      Field renamed = field.renamed(from, to);
      changed.put(renamed.name(), renamed);
    }
    return new Schema(
        changed,
        fold,
        ttl.map(
            rule ->
                new Ttl(
                    rule.time().renamed(from, to),
                    rule.where().renamed(from, to),
                    rule.rollsUp())));
  }

  boolean expires() {
    return ttl.isPresent() || fields.values().stream().anyMatch(one -> one.ttl().isPresent());
  }

  // Values

  ToLongFunction<String> reader(Row row) {
    return column -> value(row, column);
  }

  long value(Row row, String column) {
    Long stored = row.cells().get(column);
    return stored != null ? stored : defaultValue(row, column);
  }

  long defaultValue(Row row, String column) {
    Field field = field(column);
    return field
        .formula()
        .map(formula -> field.cast(formula.of(reader(row))))
        .orElse(field.nullable() ? Row.NULL : 0);
  }

  /** The values of all columns, as a read shows them. */
  SortedMap<String, Long> values(Row row) {
    SortedMap<String, Long> values = new TreeMap<>();
    fields.keySet().forEach(column -> values.put(column, value(row, column)));
    return values;
  }

  Row withoutOtherColumns(Row row) {
    SortedMap<String, Long> cells = new TreeMap<>(row.cells());
    cells.keySet().retainAll(fields.keySet());
    return new Row(cells, row.place(), row.snapshots());
  }

  /** The row that an INSERT of some values stores. */
  Row inserted(Map<String, Long> given) {
    SortedMap<String, Long> cells = new TreeMap<>();
    given.forEach(
        (column, value) -> {
          if (value != Row.NULL || field(column).nullable()) {
            cells.put(column, field(column).cast(value));
          }
        });
    SortedMap<String, Long> values = values(Row.of(cells));
    values.keySet().removeIf(column -> field(column).kind() == Kind.ALIAS);
    return Row.of(values);
  }

  /** Whether a column's formula reads another column, directly or through further formulas. */
  boolean reads(String column, String input) {
    return field(column)
        .formula()
        .map(Formula::column)
        .filter(name -> !name.isEmpty() && (name.equals(input) || reads(name, input)))
        .isPresent();
  }

  /** Computes the MATERIALIZED columns again that depend on a column. */
  Row renewed(Row row, String input) {
    Row renewed = row;
    for (Field field : fields.values()) {
      if (field.formula().filter(formula -> formula.column().equals(input)).isEmpty()) {
        continue;
      }
      if (field.kind() == Kind.MATERIALIZED) {
        renewed = renewed.with(field.name(), defaultValue(renewed, field.name()));
      }
      if (field.kind() != Kind.DEFAULT || !row.cells().containsKey(field.name())) {
        renewed = renewed(renewed, field.name());
      }
    }
    return renewed;
  }

  /** Whether a TTL's time has come. The time 0 means never, and an earlier one becomes 0. */
  boolean isDue(Formula time, Row row, long nowSeconds) {
    long seconds = time.of(reader(row));
    return seconds > 0 && seconds <= nowSeconds;
  }

  boolean isDue(Row row, long nowSeconds) {
    return ttl.filter(rule -> isDue(rule.time(), row, nowSeconds))
        .filter(rule -> rule.where().holds(reader(row)))
        .isPresent();
  }
}
