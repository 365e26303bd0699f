package io.coppice.query.standard;

import io.coppice.language.expression.Expression.Aliased;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The names of one query, or of one lambda. */
final class Scope {
  /** A table of FROM, with each name that may stand before its columns. */
  record Source(List<List<String>> qualifiers, List<Field> fields) {}

  /** A query of WITH, with its name in the translation and the names of its columns there. */
  record NamedQuery(String name, String translated, List<Field> fields) {}

  /** A column, and the scope that has it. */
  record Found(Field field, List<String> subcolumn, Scope scope) {}

  private final Optional<Scope> outer;
  final List<Source> sources = new ArrayList<>();

  /** The columns that need no table before them, in the order of {@code *}. */
  final List<Field> fields = new ArrayList<>();

  final List<NamedQuery> queries = new ArrayList<>();

  /** The queries of WITH that have been read. */
  final Set<String> read = new HashSet<>();

  /** The expressions that WITH names. */
  final List<Aliased> values = new ArrayList<>();

  private boolean usedBySubquery;
  private Optional<ExpressionBinder> binder = Optional.empty();

  Scope() {
    this(Optional.empty());
  }

  private Scope(Optional<Scope> outer) {
    this.outer = outer;
  }

  Scope inner() {
    return new Scope(Optional.of(this));
  }

  /** The scope of an expression over one table, whose columns keep their plain names. */
  static Scope ofTable(TableName table, Map<String, DataType> columns) {
    Scope scope = new Scope();
    columns.forEach(
        (name, type) -> scope.fields.add(new Field(name, Value.of(Identifier.of(name), type))));
    scope.sources.add(new Source(qualifiers(table), scope.fields));
    return scope;
  }

  static List<List<String>> qualifiers(TableName full) {
    return List.of(List.of(full.table()), List.of(full.database().orElseThrow(), full.table()));
  }

  /** This scope and those around it. */
  Stream<Scope> outwards() {
    return Stream.iterate(this, Objects::nonNull, one -> one.outer.orElse(null));
  }

  void computedBy(ExpressionBinder expressions) {
    binder = Optional.of(expressions);
  }

  /** What binds the expressions of its query; absent for a lambda. */
  Optional<ExpressionBinder> binder() {
    return binder;
  }

  void noteUseBySubquery() {
    usedBySubquery = true;
  }

  /** Whether a subquery has used one of its columns. */
  boolean isUsedBySubquery() {
    return usedBySubquery;
  }

  Optional<NamedQuery> query(String name) {
    Optional<NamedQuery> own = Names.find(queries, NamedQuery::name, name);
    own.ifPresent(query -> read.add(query.translated()));
    return own.or(() -> outer.flatMap(scope -> scope.query(name)));
  }

  Optional<Aliased> value(String name) {
    return Names.find(values, Aliased::alias, name)
        .or(() -> outer.flatMap(scope -> scope.value(name)));
  }

  /** The column that a name means in the nearest scope that has one, or else a subcolumn. */
  Optional<Found> column(List<String> parts) {
    for (int size = parts.size(); size > 0; size--) {
      Optional<Found> found = column(parts.subList(0, size), parts.subList(size, parts.size()));
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  private Optional<Found> column(List<String> parts, List<String> subcolumn) {
    Optional<Field> field = Optional.empty();
    for (int size = Math.min(2, parts.size() - 1); field.isEmpty() && size > 0; size--) {
      List<String> name = parts.subList(size, parts.size());
      field =
          source(parts.subList(0, size))
              .flatMap(source -> Names.find(source.fields(), Field::name, String.join(".", name)));
    }
    return field
        .or(() -> unqualified(String.join(".", parts)))
        .map(one -> new Found(one, subcolumn, this))
        .or(() -> outer.flatMap(scope -> scope.column(parts, subcolumn)));
  }

  /** The exact case decides only between the columns of one table. */
  private Optional<Field> unqualified(String name) {
    List<Field> alike = fields.stream().filter(one -> one.name().equalsIgnoreCase(name)).toList();
    if (alike.size() > 1 && sources.stream().noneMatch(one -> one.fields().containsAll(alike))) {
      throw Names.ambiguous(name);
    }
    return Names.find(alike, Field::name, name);
  }

  Optional<Source> source(List<String> qualifier) {
    String name = String.join(".", qualifier);
    List<Map.Entry<String, Source>> named =
        sources.stream()
            .flatMap(
                one ->
                    one.qualifiers().stream().map(parts -> Map.entry(String.join(".", parts), one)))
            .toList();
    return Names.find(named, Map.Entry::getKey, name).map(Map.Entry::getValue);
  }
}
