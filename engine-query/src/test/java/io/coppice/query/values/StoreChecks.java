package io.coppice.query.values;

import static java.util.stream.Collectors.joining;

import io.coppice.language.type.PlainType;
import io.coppice.query.values.Check.Way;
import io.coppice.query.values.Oracle.Stored;
import io.coppice.query.values.Scalar.Kind;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The statements that convert the values of the table {@code a} to the other type of a round, or to
 * their own.
 */
final class StoreChecks {
  /** How many values that may be refused are tried, each in a statement of its own. */
  private static final int SINGLE_VALUES = 2;

  private final Round round;
  private final Scalar a;
  private final Scalar b;
  private final Shape shape;
  private final List<Check> checks = new ArrayList<>();

  private StoreChecks(Round round) {
    this.round = round;
    this.a = round.a();
    this.b = round.b();
    this.shape = round.shape();
  }

  static List<Check> of(Round round, Random random) {
    return new StoreChecks(round).all(random);
  }

  private Optional<Stored> stored(int id) {
    return Oracle.stored(a, round.left().get(id), b);
  }

  private List<Check> all(Random random) {
    List<Integer> ids = IntStream.range(0, round.left().size()).boxed().toList();
    IntFunction<Optional<Stored>> same = id -> Oracle.stored(a, round.left().get(id), a);
    add(Way.LOAD, a, ids, same, select(a, "v", "a", ids));
    add(
        Way.SCALAR_SUBQUERY,
        a,
        ids,
        same,
        select(
            a,
            "v",
            "(SELECT row.1 AS id, row.2 AS v FROM (SELECT arrayJoin((SELECT groupArray((id, v)) FROM a)) AS row))",
            ids));

    List<Integer> unchanged =
        ids.stream().filter(id -> stored(id).filter(Stored::unchanged).isPresent()).toList();
    add(
        Way.CAST,
        b,
        unchanged,
        this::stored,
        select(
            b,
            "CAST(v AS " + shape.type(b) + ")",
            "(SELECT * FROM a WHERE " + among(unchanged) + ")",
            unchanged));
    List<Integer> sure =
        ids.stream().filter(id -> stored(id).filter(Stored::must).isPresent()).toList();
    insert(sure);
    modify(sure);
    List<Integer> others = new ArrayList<>(ids);
    others.removeAll(sure);
    Collections.shuffle(others, random);
    others.stream().limit(SINGLE_VALUES).forEach(id -> insert(List.of(id)));
    others.stream().skip(SINGLE_VALUES).limit(1).forEach(id -> modify(List.of(id)));
    if (shape == Shape.BARE
        && a.kind() == b.kind()
        && b.type() != PlainType.BOOL
        && Set.of(Kind.INTEGER, Kind.DAY, Kind.INSTANT).contains(a.kind())) {
      random.ints(SINGLE_VALUES, 0, ids.size()).forEach(this::insertText);
    }
    return checks;
  }

  /** Whether one type is a plain number of the days or seconds of the other. */
  private static boolean counts(Scalar number, Scalar time) {
    return (number.kind() == Kind.INTEGER || number.kind() == Kind.FLOAT)
        && (time.kind().time() || time.kind() == Kind.SPAN);
  }

  private static String among(List<Integer> ids) {
    return "id IN (" + ids.stream().map(String::valueOf).collect(joining(", ")) + ")";
  }

  private String select(Scalar type, String value, String from, List<Integer> ids) {
    return "SELECT "
        + type.shown(shape.inside(value))
        + " FROM "
        + from
        + " WHERE "
        + among(ids)
        + " ORDER BY id";
  }

  private String create(Scalar type) {
    return "CREATE OR REPLACE TABLE c (id UInt8, v "
        + shape.type(type)
        + ") ENGINE = MergeTree ORDER BY id";
  }

  private void insert(List<Integer> ids) {
    add(
        Way.INSERT,
        b,
        ids,
        this::stored,
        create(b),
        "INSERT INTO c SELECT id, v FROM a WHERE " + among(ids),
        select(b, "v", "c", ids));
  }

  private void modify(List<Integer> ids) {
    add(
        Way.MODIFY_COLUMN,
        b,
        ids,
        this::stored,
        create(a),
        "INSERT INTO c SELECT id, v FROM a WHERE " + among(ids),
        "ALTER TABLE c MODIFY COLUMN v " + shape.type(b) + " SETTINGS mutations_sync = 1",
        select(b, "v", "c", ids));
  }

  /** A text does not wrap round, and has no default value. */
  private void insertText(int id) {
    Value value = round.left().get(id);
    add(
        Way.INSERT_TEXT,
        b,
        List.of(id),
        any -> b.inRange(value.number()) ? stored(id) : Optional.of(Stored.REFUSED),
        create(b),
        "INSERT INTO c SELECT "
            + id
            + ", '"
            + a.text(value)
            + (a.kind() == Kind.INSTANT ? "Z'" : "'"),
        select(b, "v", "c", List.of(id)));
  }

  private void add(
      Way way,
      Scalar type,
      List<Integer> ids,
      IntFunction<Optional<Stored>> oracle,
      String... statements) {
    if (ids.isEmpty()) {
      return;
    }
    checks.add(
        new Check(
            way,
            round,
            List.of(statements),
            answer -> {
              if (answer.refused()) {
                // A column's enum only takes further elements, and some types are not converted at
                // all.
                boolean converts =
                    type.equals(a)
                        || counts(a, b)
                        || counts(b, a)
                        || (a.relatedTo(b) && (a.kind() != Kind.ENUM || way != Way.MODIFY_COLUMN));
                return converts
                        && ids.stream()
                            .allMatch(id -> oracle.apply(id).filter(Stored::must).isPresent())
                    ? Optional.of("it is refused")
                    : Optional.empty();
              }
              if (answer.lines().size() != ids.size()) {
                return Optional.of("it gives " + answer.lines().size() + " rows of " + ids.size());
              }
              return IntStream.range(0, ids.size())
                  .filter(
                      i ->
                          oracle
                              .apply(ids.get(i))
                              .filter(
                                  stored ->
                                      answer.lines().get(i).equals("\\N")
                                          || !stored
                                              .right()
                                              .test(type.parse(answer.lines().get(i))))
                              .isPresent())
                  .mapToObj(
                      i ->
                          "it changes "
                              + round.left().get(ids.get(i))
                              + " to "
                              + answer.lines().get(i))
                  .findFirst();
            }));
  }
}
