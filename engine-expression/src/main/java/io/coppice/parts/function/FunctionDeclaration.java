package io.coppice.parts.function;

import io.coppice.base.check.Internal;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * What is known about a supported function. The planner, {@code system.functions}, the function
 * reference and the tests of all functions read it. Aliases and case-insensitivity are those of
 * {@link FunctionCatalog}. The texts are taken apart only on request. Immutable.
 *
 * <p>A <b>signature</b> is a usual call, such as {@code left(String, small)}. Further argument
 * lists follow after {@code |}. An argument is a type or another kind of column that {@code
 * SampleColumns} in {@code data-fixtures} can generate, a lambda, or a literal. {@code const}
 * before a literal means that a column is refused there. Parameters come first, as in {@code
 * quantile(0.9)(Float64)}.
 *
 * <p>An <b>example</b> is an expression, {@code =>} and its result in the format Values, as in
 * {@code left('hello', 2) => 'he'}. If it names the column {@code number}, it reads {@code
 * numbers(5)}.
 */
public final class FunctionDeclaration {
  private static final String ARROW = " => ";

  /** The rows that a function computes one result from. */
  public enum Kind {
    SCALAR,
    AGGREGATE,
    WINDOW
  }

  /**
   * A difference from the usual function, which gives NULL for a NULL argument, is deterministic
   * and ignores time zones. The usual aggregate function skips rows with a NULL argument.
   */
  public enum Trait {
    /** Gives NULL for NULL, but gets the Nullable arguments and does so itself. */
    PASSES_NULLS,
    /** Gives NULL for NULL, but first computes the type's default in its place, which may fail. */
    NULL_AS_DEFAULT,
    /** Gets the Nullable arguments, and need not give NULL for NULL. */
    HANDLES_NULLS,

    /** Reads the clock, once for a statement. */
    CLOCK,
    /** Draws a random value for each row. */
    RANDOM,
    /** Draws one random value for all rows. */
    RANDOM_ONCE,
    /** Its first argument names a dictionary or a table, whose rows may change. */
    LOOKUP,
    /** Depends on the server or the session. */
    SERVER,
    /** Waits, fails or multiplies rows, so a call must not be moved, repeated or left out. */
    SIDE_EFFECT,

    /** Uses the time zone of an argument or of its result, which by default is the session's. */
    ZONE,
    /** As ZONE, and uses the session's zone to find the start of a date. */
    ZONE_FOR_DATES,
    /** As ZONE, and uses the session's zone to read a number as a timestamp. */
    ZONE_FOR_NUMBERS,
    /** As ZONE, and uses the session's zone to read a time from a string. */
    ZONE_FOR_STRINGS,

    /** In a branch of {@code if}, ClickHouse computes it for all rows. That shows under NULL. */
    EAGER,
    /** Its result is not LowCardinality, even if its argument is. */
    DROPS_LOW_CARDINALITY,
    /** Its second argument is a set: a list, a subquery or a table. */
    TAKES_SET,
    /** Depends on the blocks that rows come in, or on their order, so one thread computes it. */
    BLOCK,
    /** Its result is as long as a number among its arguments says. */
    @Internal
    SIZED_BY_NUMBERS,
    /** Fails for no value. A function without this or a trait {@code SAFE_…} can fail for any. */
    @Internal
    NEVER_FAILS,
    /** Cannot fail if all arguments are integers or floats. */
    @Internal
    SAFE_FOR_NUMBERS,
    /** Cannot fail if all arguments are strings. */
    @Internal
    SAFE_FOR_STRINGS,
    /** Cannot fail for a string, if the further arguments are constants. */
    @Internal
    SAFE_ON_TEXT,
    /** Cannot fail for a date or an instant, if the further arguments are constants. */
    @Internal
    SAFE_ON_TIME,
    /** Cannot fail for an integer, if the further arguments are constants. */
    @Internal
    SAFE_ON_INTEGER,
    /** Compares two values, and can fail only in converting them. */
    @Internal
    SAFE_COMPARISON,
    /** Looks for constants in its first argument, and can fail only in converting that. */
    @Internal
    SAFE_SEARCH,
    /** Gives one of its last two arguments, and can fail only in converting them. */
    @Internal
    SAFE_CHOICE,
    /** Cannot fail for an integer and a positive constant. */
    @Internal
    SAFE_DIVISION,
    /** Cannot fail if every value can be converted to the type that its second argument names. */
    @Internal
    SAFE_CAST
  }

  private final String name;
  private final Kind kind;
  private final String family;
  private final String signatures;
  private final String description;
  private final String example;
  private final Set<Trait> traits;

  /** Declares the function that {@code signatures} begins with, in ClickHouse's spelling. */
  public FunctionDeclaration(
      Kind kind,
      String family,
      String signatures,
      String description,
      String example,
      Set<Trait> traits) {
    this.name = signatures.substring(0, signatures.indexOf('('));
    this.kind = kind;
    this.family = family;
    this.signatures = signatures;
    this.description = description;
    this.example = example;
    this.traits = traits;
  }

  public String name() {
    return name;
  }

  public Kind kind() {
    return kind;
  }

  /** The heading that the reference lists the function under. */
  public String family() {
    return family;
  }

  /** The usual calls, each with the function's name. */
  public List<String> signatures() {
    return Arrays.stream(signatures.substring(name.length()).split(" \\| ", -1))
        .map(arguments -> name + arguments)
        .toList();
  }

  public String description() {
    return description;
  }

  /** The expression of the example. */
  public String example() {
    return example.substring(0, example.indexOf(ARROW));
  }

  /** The example as a statement. */
  public String exampleQuery() {
    boolean readsNumbers = example().matches(".*\\bnumber\\b.*") && !example.contains(" FROM ");
    return "SELECT " + example() + (readsNumbers ? " FROM numbers(5)" : "");
  }

  /** The result of the example. The values of several rows are separated by a comma and a space. */
  public String exampleResult() {
    return example.substring(example.indexOf(ARROW) + ARROW.length());
  }

  /** The other names of the function, sorted. */
  public List<String> aliases() {
    return FunctionCatalog.aliases(name);
  }

  public boolean has(Trait trait) {
    return traits.contains(trait);
  }

  /** Whether a signature has a lambda. */
  public boolean higherOrder() {
    return signatures.contains(" -> ");
  }

  /** Whether a signature has parameters. */
  public boolean parametric() {
    return signatures.contains(")(");
  }

  /** Whether equal arguments give the same result in every statement and on every server. */
  public boolean deterministic() {
    return !constantInStatement()
        && !has(Trait.RANDOM)
        && !has(Trait.LOOKUP)
        && !has(Trait.SIDE_EFFECT)
        && !has(Trait.BLOCK);
  }

  /** Whether it is not deterministic, but one server gives one value to all rows of a statement. */
  public boolean constantInStatement() {
    return has(Trait.CLOCK) || has(Trait.RANDOM_ONCE) || has(Trait.SERVER);
  }

  /** Whether the session's time zone can change the result. */
  public boolean usesZone() {
    return has(Trait.ZONE)
        || has(Trait.ZONE_FOR_DATES)
        || has(Trait.ZONE_FOR_NUMBERS)
        || has(Trait.ZONE_FOR_STRINGS);
  }

  @Override
  public String toString() {
    return name;
  }
}
