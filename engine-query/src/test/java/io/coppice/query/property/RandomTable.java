package io.coppice.query.property;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;

/** A random table with keys and indexes over awkward values, and statements about it. */
final class RandomTable {
  private static final List<String> COMPARISONS = List.of("=", "!=", "<", "<=", ">", ">=");
  private static final List<String> PATTERNS =
      List.of("a%", "ab%", "%b%", "ab c", "b\\\\%", "_b", "%top", "% c", "", "%", "\\xFF%");

  private static final List<String> CONSTANTS =
      List.of("'a' = 'b'", "'a' < 'b'", "materialize(1)", "materialize(NULL)");

  /** Text indexes need these, so they are drawn more often. */
  private static final List<ColumnValues> TEXTS =
      ColumnValues.ALL.stream().filter(values -> values.type().contains("String")).toList();

  /** A column, or a function of one. */
  private record Term(int column, String function) {
    String of(String argument) {
      return function.replace("@", argument);
    }
  }

  private final Random random;
  private final List<ColumnValues> columns = new ArrayList<>();
  private final List<String> names = new ArrayList<>();

  /** What keys and indexes are of: conditions prefer these. */
  private final List<Term> indexed = new ArrayList<>();

  private final Term materialized;
  private Term alias;
  private int nextId;
  private int nextName;

  RandomTable(Random random) {
    this.random = random;
    for (int i = 2 + random.nextInt(2); i > 0; i--) {
      ColumnValues values = pick(random.nextInt(6) == 0 ? TEXTS : ColumnValues.ALL);
      names.add("c" + columns.size());
      columns.add(values.scalar() && random.nextInt(3) == 0 ? values.nullable() : values);
    }
    materialized = term();
    alias = term();
  }

  private <T> T pick(List<T> list) {
    return list.get(random.nextInt(list.size()));
  }

  private Term term() {
    int column = random.nextInt(columns.size());
    return new Term(column, random.nextBoolean() ? "@" : pick(columns.get(column).functions()));
  }

  private String text(Term term) {
    return term.of(names.get(term.column()));
  }

  private String indexedTerm() {
    indexed.add(term());
    return text(indexed.get(indexed.size() - 1));
  }

  /** A CREATE TABLE, which may be one that is refused; each call draws other keys. */
  String create() {
    indexed.clear();
    List<String> elements = new ArrayList<>(List.of("id UInt16"));
    for (int i = 0; i < columns.size(); i++) {
      elements.add(names.get(i) + " " + columns.get(i).type());
    }
    elements.add("m MATERIALIZED " + text(materialized));
    elements.add("a ALIAS " + text(alias));
    for (int i = random.nextInt(3); i > 0; i--) {
      elements.add(index());
    }
    List<String> key = new ArrayList<>();
    for (int i = random.nextInt(3); i > 0; i--) {
      key.add(indexedTerm() + (random.nextInt(5) == 0 ? " DESC" : ""));
    }
    return "CREATE TABLE t (%s) ENGINE = MergeTree %s ORDER BY %s SETTINGS index_granularity = %s, min_bytes_for_wide_part = %s, allow_nullable_key = 1, allow_experimental_reverse_key = 1, allow_floating_point_partition_key = 1, enable_block_number_column = 1, enable_block_offset_column = 1"
        .formatted(
            String.join(", ", elements),
            random.nextInt(4) == 0 ? "PARTITION BY " + indexedTerm() : "",
            key.isEmpty() ? "tuple()" : "(" + String.join(", ", key) + ")",
            1 + random.nextInt(4),
            random.nextInt(3) == 0 ? 0 : 1 << 20);
  }

  private String index() {
    if (random.nextBoolean()) {
      for (int column = 0; column < columns.size(); column++) {
        if (columns.get(column).type().contains("String") && random.nextBoolean()) {
          return textIndex(column);
        }
      }
    }
    String of =
        switch (random.nextInt(8)) {
          case 0 -> "m";
          case 1 -> "a";
          case 2 -> "(" + indexedTerm() + ", " + indexedTerm() + ")";
          default -> indexedTerm();
        };
    String type =
        pick(
            List.of(
                "minmax",
                "minmax",
                "minmax",
                "set(3)",
                "set(0)",
                "bloom_filter",
                "bloom_filter",
                "tokenbf_v1(64, 2, 0)",
                "ngrambf_v1(2, 64, 2, 0)"));
    return "INDEX i%s %s TYPE %s GRANULARITY %s"
        .formatted(nextName++, of, type, 1 + random.nextInt(2));
  }

  /** One that leaves hasToken its meaning, so that WHERE and countIf agree. */
  private String textIndex(int column) {
    String type = columns.get(column).type();
    String function =
        type.startsWith("JSON")
            ? pick(List.of("@.o.s", "@.a::String", "JSONAllPaths(@)", "JSONAllValues(@)"))
            : type.startsWith("Map")
                ? pick(List.of("mapKeys(@)", "mapValues(@)"))
                : type.startsWith("Array") || random.nextInt(4) > 0 ? "@" : "toString(@)";
    String of = text(new Term(column, function));
    // An index on all paths or values serves conditions on any path.
    indexed.add(
        new Term(
            column,
            function.startsWith("JSONAll")
                ? pick(List.of("@.a::String", "@.a.:String", "@.o.s", "@.b::Int64"))
                : function));
    String tokenizer =
        pick(
            List.of(
                type.contains("Nullable") ? "asciiCJK" : "splitByNonAlpha",
                "array",
                "array",
                "splitByString",
                "ngrams(1)",
                "ngrams(2), preprocessor = upper(" + of + ")"));
    return "INDEX i%s %s TYPE text(tokenizer = %s)".formatted(nextName++, of, tokenizer);
  }

  String insert() {
    List<String> rows = new ArrayList<>();
    for (int i = 1 + random.nextInt(10); i > 0; i--) {
      rows.add(
          "("
              + nextId++
              + ", "
              + columns.stream().map(c -> pick(c.literals())).collect(Collectors.joining(", "))
              + ")");
    }
    return "INSERT INTO t (id, " + String.join(", ", names) + ") VALUES " + String.join(", ", rows);
  }

  /** A condition that holds for a row whose MATERIALIZED column is what its expression gives. */
  String fresh() {
    return "ifNull(toString(m), 'NULL') = ifNull(toString(CAST(%s, toTypeName(m))), 'NULL')"
        .formatted(text(materialized));
  }

  String column() {
    return pick(names);
  }

  /** An expression whose values a query groups by or aggregates. */
  String value() {
    return text(indexed.isEmpty() ? term() : pick(indexed));
  }

  String condition() {
    return condition(2);
  }

  private String condition(int depth) {
    return switch (depth == 0 ? 9 : random.nextInt(10)) {
      case 0, 1 -> "(" + condition(depth - 1) + " AND " + condition(depth - 1) + ")";
      case 5 ->
          random.nextBoolean()
              ? "(" + atom() + ")"
              : "(" + condition(depth - 1) + pick(List.of(" AND ", " OR ")) + pick(CONSTANTS) + ")";
      case 2 -> "(" + condition(depth - 1) + " OR " + condition(depth - 1) + ")";
      case 3, 4 -> "(NOT " + condition(depth - 1) + ")";
      default -> "(" + atom() + ")";
    };
  }

  private Term asked() {
    if (indexed.isEmpty() || random.nextInt(8) == 0) {
      return term();
    }
    Term term = pick(indexed);
    return switch (random.nextInt(6)) {
      case 0 -> new Term(term.column(), "@");
      case 2 ->
          new Term(
              term.column(),
              random.nextBoolean() || term.function().contains("@.")
                  ? widened(term)
                  : term.of(widened(term)));
      case 3 -> chain(term.column());
      case 1 -> new Term(term.column(), pick(columns.get(term.column()).functions()));
      default -> term;
    };
  }

  /** A column with a cast that a set operation may add, or with one that loses values. */
  private String widened(Term term) {
    ColumnValues values = columns.get(term.column());
    String type = values.type().replaceAll("^(LowCardinality\\()?(Nullable\\()?", "");
    boolean nullable = values.type().contains("Nullable");
    List<String> wider =
        new ArrayList<>(
            List.of(nullable || !values.scalar() ? values.type() : values.nullable().type()));
    if (type.matches("U?Int.*|Float.*")) {
      wider.addAll(List.of("Int16", "Int64", "UInt64", "Int128", "Float64"));
    } else if (type.matches("Date\\)?")) {
      wider.addAll(List.of("DateTime", "Date32"));
    } else if (type.startsWith("String")) {
      wider.addAll(List.of("String", "LowCardinality(Nullable(String))"));
    }
    String to = pick(wider);
    return "_CAST(@, '%s')"
        .formatted(
            (nullable && values.scalar() && !to.contains("Nullable") ? "Nullable(" + to + ")" : to)
                .replace("'", "\\'"));
  }

  /** Two functions of a column; the second may not take the type of the first. */
  private Term chain(int column) {
    List<String> functions = columns.get(column).functions();
    String outer = pick(functions);
    return new Term(
        column, outer.contains("@.") ? outer : outer.replace("@", "(" + pick(functions) + ")"));
  }

  private String atom() {
    int which = random.nextInt(12);
    Term term = which == 0 ? materialized : which == 1 ? alias : asked();
    String left = which == 0 ? "m" : which == 1 ? "a" : "(" + text(term) + ")";
    String not = random.nextBoolean() ? " NOT" : "";
    String type = columns.get(term.column()).type();
    if (type.contains("String") && random.nextInt(3) == 0) {
      String word = pick(List.of("'a'", "'ab'", "'c'", "'top'", "'b'"));
      if (type.startsWith("Array") || type.startsWith("Map")) {
        return pick(List.of("has(%s, %s)", "hasAny(%s, [%s])", "hasAll(%s, [%s])"))
            .formatted(left, random.nextBoolean() ? word : "''");
      }
      return random.nextBoolean()
          ? left + not + " LIKE '" + pick(PATTERNS) + "'"
          : pick(List.of(
                  "startsWith(%s, %s)",
                  "endsWith(%s, %s)", "hasToken(%s, %s)", "position(%s, %s) > 0"))
              .formatted(left, word);
    }
    return switch (random.nextInt(14)) {
      case 0 -> left + " IS" + not + " NULL";
      case 1, 2 -> left + not + " IN (" + constant(term) + ", " + constant(term) + ")";
      case 3 -> left + not + " IN (" + constant(term) + ")";
      case 4 -> left + not + " BETWEEN " + constant(term) + " AND " + constant(term);
      case 5 ->
          left
              + not
              + " IN (SELECT "
              + text(term)
              + " FROM t WHERE id % 4 = "
              + random.nextInt(4)
              + ")";
      case 6 -> {
        Term other = asked();
        String pair = "(" + left + ", " + text(other) + ")";
        String values = "(" + constant(term) + ", " + constant(other) + ")";
        yield random.nextBoolean()
            ? pair
                + " "
                + pick(COMPARISONS)
                + (random.nextInt(3) == 0 ? " materialize(" + values + ")" : " " + values)
            : pair
                + not
                + " IN ("
                + values
                + ", ("
                + constant(term)
                + ", "
                + constant(other)
                + "))";
      }
      case 8 -> left + " " + pick(COMPARISONS) + " materialize(" + constant(term) + ")";
      case 9 -> "has([" + constant(term) + ", " + constant(term) + "], " + left + ")";
      case 7 -> constant(term) + " " + pick(COMPARISONS) + " " + left;
      default -> left + " " + pick(COMPARISONS) + " " + constant(term);
    };
  }

  /** A value that the term has for some row, or one beside its type. */
  private String constant(Term term) {
    ColumnValues values = columns.get(term.column());
    String literal = pick(values.literals());
    if (term.function().equals("@")
        || (term.function().startsWith("_CAST") && random.nextBoolean())) {
      return switch (random.nextInt(3)) {
        case 0 -> pick(values.constants());
        case 1 -> literal;
        default -> values.typed(literal);
      };
    }
    // A constant has no subcolumns by name, so a lambda gives it one.
    return term.function().matches(".*@\\..*")
        ? "arrayMap(v -> " + term.of("v") + ", [" + values.typed(literal) + "])[1]"
        : "(" + term.of(values.typed(literal)) + ")";
  }

  /** The assignment of an UPDATE. */
  String assignment() {
    int column = random.nextInt(columns.size());
    return names.get(column) + " = " + pick(columns.get(column).literals());
  }

  /** A change of the table, and what to remember if it is taken. */
  record Change(String sql, Runnable taken) {
    Change(String sql) {
      this(sql, () -> {});
    }
  }

  /** A change of the definition, which may be one that is refused. */
  Change alter() {
    int column = random.nextInt(columns.size());
    String name = names.get(column);
    ColumnValues values = columns.get(column);
    switch (random.nextInt(8)) {
      case 0:
        String other = "r" + nextName++;
        return new Change(
            "ALTER TABLE t RENAME COLUMN " + name + " TO " + other, () -> names.set(column, other));
      case 1:
        return new Change("ALTER TABLE t CLEAR COLUMN " + name);
      case 2:
        Term next =
            new Term(
                alias.column(),
                alias.function().equals("@")
                    ? "@"
                    : alias.of(
                        columns.get(alias.column()).type().startsWith("Date") ? "(@ + 1)" : "@"));
        return new Change("ALTER TABLE t MODIFY COLUMN a ALIAS " + text(next), () -> alias = next);
      case 3, 4:
        String type =
            values
                .type()
                .replace("'America/New_York'", "'Asia/Kolkata'")
                .replaceAll("DateTime(?![6(])", "DateTime('Asia/Dubai')")
                .replace("'m' = 5)", "'m' = 5, 'q' = 0)");
        ColumnValues retyped =
            new ColumnValues(type, values.literals(), values.constants(), values.functions());
        return new Change(
            "ALTER TABLE t MODIFY COLUMN " + name + " " + type, () -> columns.set(column, retyped));
      case 5:
        return new Change("ALTER TABLE t MATERIALIZE INDEX i" + random.nextInt(nextName + 1));
      default:
        String index = index();
        return new Change(
            "ALTER TABLE t ADD "
                + index
                + (random.nextBoolean() ? ", MATERIALIZE INDEX " + index.split(" ")[1] : ""));
    }
  }
}
