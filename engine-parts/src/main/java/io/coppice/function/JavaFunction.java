package io.coppice.function;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.call.AddedFunctions;
import io.coppice.language.parse.Parser;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.function.FunctionCatalog;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.function.FunctionDeclaration.Kind;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.row.ClassTypes;
import java.io.Serializable;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * A SQL function whose body is Java code.
 *
 * <pre>{@code
 * JavaFunction.of("slug", (String title) -> title.toLowerCase().replace(' ', '-')).deterministic().register();
 * }</pre>
 *
 * <p>A registered function is known to every engine of the JVM, as the built-in ones are. Many
 * threads call it at once. Arguments and results are converted as the values of a {@link
 * io.coppice.parts.row.ColumnValues} are: exactly, or with an error. The interfaces of the lambdas
 * are serializable because that tells their classes; nothing is serialized.
 *
 * <p>Immutable: each option gives a new function.
 */
public final class JavaFunction {
  private static final Pattern NAME = Pattern.compile("[A-Za-z][A-Za-z0-9_]*");

  private final String name;
  private final Body body;
  private final Optional<Fold> fold;
  private final Optional<DataType> type;
  private final boolean deterministic;
  private final boolean takesNulls;

  /** A lambda of no argument. */
  @FunctionalInterface
  public interface Of0<R> extends Serializable {
    R apply() throws Exception;
  }

  /** A lambda of one argument. */
  @FunctionalInterface
  public interface Of1<A, R> extends Serializable {
    R apply(A first) throws Exception;
  }

  /** A lambda of two arguments. */
  @FunctionalInterface
  public interface Of2<A, B, R> extends Serializable {
    R apply(A first, B second) throws Exception;
  }

  /** A lambda of three arguments. */
  @FunctionalInterface
  public interface Of3<A, B, C, R> extends Serializable {
    R apply(A first, B second, C third) throws Exception;
  }

  /** A lambda of four arguments. */
  @FunctionalInterface
  public interface Of4<A, B, C, D, R> extends Serializable {
    R apply(A first, B second, C third, D fourth) throws Exception;
  }

  /** Adds a row of one argument to a state. */
  @FunctionalInterface
  public interface Add1<S, A> extends Serializable {
    void add(S state, A first) throws Exception;
  }

  /** Adds a row of two arguments to a state. */
  @FunctionalInterface
  public interface Add2<S, A, B> extends Serializable {
    void add(S state, A first, B second) throws Exception;
  }

  /** Adds a row of three arguments to a state. */
  @FunctionalInterface
  public interface Add3<S, A, B, C> extends Serializable {
    void add(S state, A first, B second, C third) throws Exception;
  }

  /** Ends a registration. */
  public interface Registration extends AutoCloseable {
    /** Removes the function. Statements that still need it fail. Closing twice is harmless. */
    @Override
    void close();
  }

  private JavaFunction(
      String name,
      Body body,
      Optional<Fold> fold,
      Optional<DataType> type,
      boolean deterministic,
      boolean takesNulls) {
    if (!NAME.matcher(name).matches()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the name '%s' of a Java function must be a letter, followed by letters, digits and _",
          name);
    }
    this.name = name;
    this.body = body;
    this.fold = fold;
    this.type = type;
    this.deterministic = deterministic;
    this.takesNulls = takesNulls;
  }

  private static JavaFunction scalar(String name, Body body) {
    return new JavaFunction(name, body, Optional.empty(), Optional.empty(), false, false);
  }

  private static JavaFunction aggregate(String name, Body add, Fold fold) {
    return new JavaFunction(name, add, Optional.of(fold), Optional.empty(), true, false);
  }

  /** A function of no argument. */
  public static <R> JavaFunction of(String name, Of0<R> body) {
    return scalar(name, Body.ofLambda(body, Of0.class));
  }

  /** A function of one argument. */
  public static <A, R> JavaFunction of(String name, Of1<A, R> body) {
    return scalar(name, Body.ofLambda(body, Of1.class));
  }

  /** A function of two arguments. */
  public static <A, B, R> JavaFunction of(String name, Of2<A, B, R> body) {
    return scalar(name, Body.ofLambda(body, Of2.class));
  }

  /** A function of three arguments. */
  public static <A, B, C, R> JavaFunction of(String name, Of3<A, B, C, R> body) {
    return scalar(name, Body.ofLambda(body, Of3.class));
  }

  /** A function of four arguments. */
  public static <A, B, C, D, R> JavaFunction of(String name, Of4<A, B, C, D, R> body) {
    return scalar(name, Body.ofLambda(body, Of4.class));
  }

  /** A static method, with any number of arguments. */
  public static JavaFunction ofMethod(String name, Method method) {
    return scalar(name, Body.ofMethod(method, null));
  }

  /** A method of an object. */
  public static JavaFunction ofMethod(String name, Method method, Object receiver) {
    return scalar(name, Body.ofMethod(method, Objects.requireNonNull(receiver, "receiver")));
  }

  /**
   * An aggregate function of one argument, in the manner of {@code Stream.collect}. One thread at a
   * time uses a state.
   *
   * @param create makes the state of no rows
   * @param merge adds its second state, which is of later rows, to the first. It must not change
   *     the second, nor share what is mutable with it
   * @param result must not spoil the state, which a window goes on with
   */
  public static <S, A, R> JavaFunction aggregate(
      String name, Supplier<S> create, Add1<S, A> add, BiConsumer<S, S> merge, Of1<S, R> result) {
    return aggregate(name, Body.ofLambda(add, Add1.class), Fold.of(create, merge, result));
  }

  /** An aggregate function of two arguments. */
  public static <S, A, B, R> JavaFunction aggregate(
      String name,
      Supplier<S> create,
      Add2<S, A, B> add,
      BiConsumer<S, S> merge,
      Of1<S, R> result) {
    return aggregate(name, Body.ofLambda(add, Add2.class), Fold.of(create, merge, result));
  }

  /** An aggregate function of three arguments. */
  public static <S, A, B, C, R> JavaFunction aggregate(
      String name,
      Supplier<S> create,
      Add3<S, A, B, C> add,
      BiConsumer<S, S> merge,
      Of1<S, R> result) {
    return aggregate(name, Body.ofLambda(add, Add3.class), Fold.of(create, merge, result));
  }

  /**
   * With a result of this SQL type, in place of the one that its class stands for. Only a Nullable
   * type lets it return null.
   */
  public JavaFunction returning(String sqlType) {
    return new JavaFunction(
        name, body, fold, Optional.of(Parser.type(sqlType)), deterministic, takesNulls);
  }

  /**
   * With the promise that equal arguments give equal results, for as long as data that depends on
   * them is stored. Keys and indexes may then use it, and its results are cached. It may be called
   * once for many rows, and for values that no row has.
   */
  public JavaFunction deterministic() {
    return new JavaFunction(name, body, fold, type, true, takesNulls);
  }

  /**
   * With null for each argument that is NULL. Otherwise such a row gives NULL without a call. Not
   * for aggregate functions.
   */
  public JavaFunction takingNulls() {
    if (fold.isPresent()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the Java aggregate function %s always skips rows with NULL, so it cannot be made to receive them; leave takingNulls() out",
          name);
    }
    return new JavaFunction(name, body, fold, type, deterministic, true);
  }

  /**
   * With states of about this size, which count against the limits of memory. The default is 128
   * bytes. Only for aggregate functions.
   */
  public JavaFunction withStateBytes(long sizeBytes) {
    if (fold.isEmpty() || sizeBytes < 1 || sizeBytes > Integer.MAX_VALUE) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the function %s cannot have states of %d bytes; withStateBytes is only for aggregate functions, and takes 1 to 2147483647",
          name,
          sizeBytes);
    }
    return new JavaFunction(
        name,
        body,
        Optional.of(fold.get().withStateBytes(sizeBytes)),
        type,
        deterministic,
        takesNulls);
  }

  /**
   * Makes the function known, until the result is closed or the JVM ends.
   *
   * @throws EngineException FUNCTION_ALREADY_EXISTS if ClickHouse or the program has a function of
   *     its name; UNKNOWN_TYPE if the class of its result stands for no type
   */
  public Registration register() {
    Type returned = fold.map(Fold::result).orElse(body).result();
    DataType result =
        type.or(() -> ClassTypes.of(returned))
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.UNKNOWN_TYPE,
                        "the Java function %s returns %s, which does not determine one SQL type; name"
                            + " the type with returning()",
                        name,
                        returned.getTypeName()));
    Result out = new Result(name, returned, result.withoutLowCardinality());
    AddedFunctions.Added added =
        fold.isPresent()
            ? new AddedFunctions.Aggregate(
                declaration(Kind.AGGREGATE),
                out.type(),
                ObjectStates.maker(name, body, fold.get(), out))
            : new AddedFunctions.Scalar(
                declaration(Kind.SCALAR),
                new ScalarCalls(name, body, out, deterministic, takesNulls));
    add(added);
    return () -> AddedFunctions.remove(added);
  }

  private static synchronized void add(AddedFunctions.Added added) {
    String name = added.declaration().name();
    if (FunctionCatalog.names().contains(FunctionCatalog.canonicalName(name))
        || AggregateFunctions.known(name)
        || AddedFunctions.has(name)) {
      throw EngineException.of(
          ErrorCode.FUNCTION_ALREADY_EXISTS, "function %s already exists", name);
    }
    if (added instanceof AddedFunctions.Aggregate) {
      for (FunctionDeclaration other : AddedFunctions.declarations()) {
        // With a combinator, as in If, its name must not be that of another.
        if (other.name().startsWith(name)
            && AggregateFunctions.known("any" + other.name().substring(name.length()))) {
          throw EngineException.of(
              ErrorCode.FUNCTION_ALREADY_EXISTS,
              "function %s already exists, and its name would be read as the new aggregate"
                  + " function %s with a combinator, a suffix such as If; choose another name for"
                  + " the new function",
              other.name(),
              name);
        }
      }
    }
    AddedFunctions.add(added);
  }

  private FunctionDeclaration declaration(Kind kind) {
    Set<Trait> traits =
        EnumSet.of(
            takesNulls ? Trait.HANDLES_NULLS : Trait.PASSES_NULLS, Trait.DROPS_LOW_CARDINALITY);
    if (!body.parameters().isEmpty()) {
      // A LocalDateTime is in the zone of its argument.
      traits.add(Trait.ZONE);
    }
    if (!deterministic) {
      traits.add(Trait.RANDOM);
    }
    String signature =
        body.parameters().stream()
            .skip(fold.isPresent() ? 1 : 0)
            .map(one -> ClassTypes.raw(one).getSimpleName())
            .collect(Collectors.joining(", ", name + "(", ")"));
    return new FunctionDeclaration(kind, "Java", signature, "", "", traits);
  }

  @Override
  public String toString() {
    return name;
  }
}
