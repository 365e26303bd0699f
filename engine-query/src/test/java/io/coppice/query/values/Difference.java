package io.coppice.query.values;

import io.coppice.language.type.PlainType;
import io.coppice.query.values.Check.Way;
import io.coppice.query.values.Scalar.Kind;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The known causes of a difference from ClickHouse 26.7. Coppice's own answer has passed the oracle
 * by then.
 */
enum Difference {
  /** 26.7 refuses many pairs of different types, or fails on a value that one of them lacks. */
  REFUSED_BY_26(
      c ->
          c.theirs.refused()
              && Set.of(
                      6, 38, 41, 43, 44, 48, 53, 69, 70, 72, 131, 169, 170, 341, 376, 386, 407, 467,
                      675, 676, 691)
                  .contains(c.theirs.code())
              && c.mixed()),

  /** 26.7 reads no zone in the text of a constant. */
  ZONE_IN_TEXT(c -> c.theirs.code() == 53 && c.way() == Way.TEXT_CONSTANT),

  /** 26.7 has no map with keys of floats, decimals and some other types. */
  KEY_TYPE_REFUSED_BY_26(c -> c.theirs.code() == 43 && c.way() == Way.MAP_KEY),

  /**
   * Coppice compares and converts fewer types that measure different things, such as a Time and a
   * DateTime.
   */
  UNRELATED_TYPES(
      c -> c.ours.refused() && (!c.a().relatedTo(c.b()) || (c.has(Kind.ENUM) && c.mixed()))),

  /**
   * Numbers without a common type, decimals that overflow, and texts too long for a FixedString are
   * refused here.
   */
  NO_COMMON_TYPE(
      c ->
          c.ours.refused()
              && !c.stores()
              && c.mixed()
              && Set.of(69, 131, 386, 407).contains(c.ours.code())),

  /**
   * 26.7 wraps or clamps a stored value that is outside its column's range, and a time in the
   * merged column of USING.
   */
  OUT_OF_RANGE_REFUSED_HERE(
      c -> (c.stores() || c.way() == Way.JOIN_USING) && Set.of(321, 407).contains(c.ours.code())),

  /**
   * 26.7 brings dates and times to a type that lacks some of them, or to another zone, and moves
   * 1970-01-01 by a day.
   */
  TIMES_WRAP(c -> c.wrong() && c.mixed() && (c.a().kind().time() || c.b().kind().time())),

  /** 26.7 takes the seconds of a Time64 for ticks, or cuts them to the other side's scale. */
  SPANS_CUT(c -> c.wrong() && c.mixed() && c.has(Kind.SPAN)),

  /**
   * 26.7 scales decimals, and converts floats to wide integers, in too few bits. It stores the
   * float 19.99 as 19.98.
   */
  WIDE_NUMBERS(
      c ->
          c.wrong()
              && c.mixed()
              && (c.has(Kind.DECIMAL) || (c.has(Kind.FLOAT) && (c.wide() || c.stores())))),

  /**
   * 26.7 tells -0 from 0 in sets, arrays and joins that come from WHERE, and finds NaN equal to NaN
   * there.
   */
  FLOATS_BY_BITS(
      c ->
          c.has(Kind.FLOAT)
              && !c.stores()
              && c.way() != Way.COMPARE
              && !c.ours.refused()
              && !c.theirs.refused()),

  /** In 26.7, DELETE removes a row whose value the type of the subquery lacks. */
  DELETE_OF_FOREIGN_VALUES(c -> c.wrong() && c.way() == Way.DELETE && c.mixed()),

  /** 26.7 casts the left side of IN, a member of a list, and the key of a map, with wrapping. */
  CAST_OF_ONE_SIDE(
      c ->
          c.wrong()
              && c.mixed()
              && Set.of(Way.IN_LIST, Way.IN_SUBQUERY, Way.MAP_KEY).contains(c.way())),

  /** 26.7 wraps the number of another Enum to look up a map's key, so it finds 300 under 44. */
  ENUM_KEY_WRAPS(
      c ->
          c.way() == Way.MAP_KEY
              && c.mixed()
              && c.a().kind() == Kind.ENUM
              && c.b().kind() == Kind.ENUM
              && !c.ours.refused()
              && !c.theirs.refused()),

  /** 26.7's has() compares containers of different types by their stored bytes. */
  HAS_OF_CONTAINERS(
      c -> c.wrong() && c.way() == Way.HAS && c.mixed() && !c.check.round().shape().scalar()),

  /**
   * In 26.7 a NULL inside a tuple matches a NULL as a key or as a nested member, and DELETE takes
   * NULL for true.
   */
  NULL_MATCHES(
      c ->
          c.wrong()
              && c.check.round().shape().takesNull()
              && Set.of(Way.JOIN_ON, Way.JOIN_USING, Way.JOIN_WHERE, Way.IN_SUBQUERY, Way.DELETE)
                  .contains(c.way())),

  /**
   * 26.7 keeps or drops the zero bytes at the end of a FixedString differently from function to
   * function.
   */
  ZERO_BYTES(
      c -> c.a().kind() == Kind.TEXT && c.b().kind() == Kind.TEXT && c.mixed() && !c.stores()),

  /** 26.7 stores NULL for a text that is too long for a Nullable FixedString. */
  LONG_TEXT_AS_NULL(c -> c.wrong() && c.stores() && c.ours.code() == 131),

  /**
   * Between types that measure different things, 26.7's sets and maps wrap one side round or refuse
   * its values.
   */
  SETS_OF_UNRELATED_TYPES(
      c ->
          !c.a().relatedTo(c.b())
              && !c.theirs.refused()
              && Set.of(Way.IN_LIST, Way.IN_SUBQUERY, Way.DELETE, Way.HAS, Way.MAP_KEY)
                  .contains(c.way())),

  /** 26.7 reads the year 0000 as the present year. */
  YEAR_ZERO(
      c ->
          c.wrong()
              && c.way() == Way.INSERT_TEXT
              && c.check.statements().get(1).contains("'0000-")),

  /** 26.7 joins every pair of rows where a key is a LowCardinality of 128 bits or more. */
  WIDE_DICTIONARY_KEYS(
      c ->
          c.wrong()
              && c.wide()
              && c.check.round().shape().name().startsWith("LOW_CARDINALITY")
              && c.way().name().startsWith("JOIN")),

  /**
   * 26.7's primary index loses rows where the key is a container and the constant has another type,
   * or the key holds a NULL.
   */
  INDEX_OF_CONTAINERS(
      c ->
          c.wrong()
              && (c.mixed() || c.check.round().shape().takesNull())
              && c.way() == Way.SCALAR_SUBQUERY
              && !c.check.round().shape().scalar()),

  /** A Bool beside another integer makes 26.7 take 2 for true. */
  BOOL_AS_COMMON_TYPE(
      c ->
          c.wrong()
              && c.mixed()
              && (c.a().type() == PlainType.BOOL || c.b().type() == PlainType.BOOL)),

  /**
   * 26.7 cuts the fraction of a time before 1970 towards 1970; Coppice cuts it towards the past.
   */
  FRACTION_BEFORE_1970(
      c ->
          c.stores()
              && c.a().kind() == Kind.INSTANT
              && c.a().scale() > c.b().scale()
              && !c.ours.refused()
              && !c.theirs.refused());

  @SuppressWarnings("ImmutableEnumChecker") // the tests hold no state
  private final Predicate<Case> applies;

  Difference(Predicate<Case> applies) {
    this.applies = applies;
  }

  private record Case(Check check, Answer ours, Answer theirs) {
    Way way() {
      return check.way();
    }

    Scalar a() {
      return check.round().a();
    }

    Scalar b() {
      return check.round().b();
    }

    boolean mixed() {
      return !a().equals(b());
    }

    boolean has(Kind kind) {
      return a().kind() == kind || b().kind() == kind;
    }

    boolean wide() {
      return a().type().widthBytes() > 8 || b().type().widthBytes() > 8;
    }

    boolean stores() {
      return Set.of(Way.CAST, Way.INSERT, Way.INSERT_TEXT, Way.MODIFY_COLUMN).contains(way());
    }

    /** Whether 26.7 answers, and the oracle shows that it loses, invents or changes a row. */
    boolean wrong() {
      return !theirs.refused() && check.fault().apply(theirs).isPresent();
    }
  }

  static Optional<Difference> of(Check check, Answer ours, Answer theirs) {
    Case found = new Case(check, ours, theirs);
    return Arrays.stream(values()).filter(cause -> cause.applies.test(found)).findFirst();
  }
}
