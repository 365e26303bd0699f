package io.coppice.query.clause;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.type.DataType;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Writes {@code enable_named_columns_in_function_tuple} out as a CAST. Used for one SELECT. */
public final class NamedTuples {
  private static final Pattern PLAIN_NAME =
      Pattern.compile("(?!(?i:null|true|false)$)[A-Za-z_]\\w*");
  private static final Pattern COMPARES =
      Pattern.compile("equals|notEquals|(less|greater)(OrEquals)?|in|notIn|global(Not)?In");

  /** Names do not count in a comparison, and indexes would not see through the CAST. */
  private final Set<Expression> compared = Collections.newSetFromMap(new IdentityHashMap<>(1));

  /** Whether a written call may get names. It is asked before the arguments are. */
  public boolean concerns(FunctionCall written) {
    boolean tuple = written.name().equals("tuple");
    if (tuple ? compared.contains(written) : COMPARES.matcher(written.name()).matches()) {
      written.arguments().forEach(this::leaveUnnamed);
      return false;
    }
    return tuple;
  }

  private void leaveUnnamed(Expression written) {
    if (!(written instanceof Expression.Aliased)) {
      compared.add(written.bare());
    }
  }

  /** A resolved tuple with the names of its elements, if they are plain and distinct. */
  public static Expression named(
      Expression tuple, List<String> names, Function<Expression, Optional<DataType>> types) {
    if (names.isEmpty()
        || names.stream().filter(PLAIN_NAME.asMatchPredicate()).distinct().count() < names.size()) {
      return tuple;
    }
    List<DataType> elements =
        types
            .apply(tuple)
            .orElseThrow(
                () -> refused("where the types of the elements are not yet known, as in a lambda"))
            .children();
    DataType type =
        new DataType.TupleType(
            IntStream.range(0, names.size())
                .mapToObj(i -> new DataType.Element(Optional.of(names.get(i)), elements.get(i)))
                .toList());
    return FunctionCall.of("CAST", tuple, new Literal.StringLiteral(type.text()));
  }

  /** Gives a resolved expression back, unless a shard might give a tuple in it other names. */
  public Expression forShards(Expression resolved) {
    if (resolved instanceof FunctionCall call && concerns(call)) {
      throw refusedOnShards();
    }
    resolved.children().forEach(this::forShards);
    return resolved;
  }

  public static EngineException refusedOnShards() {
    return refused("for a tuple in a query across shards");
  }

  private static EngineException refused(String where) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "%s = 1 is not supported %s; name the elements with CAST",
        QueryKeys.ENABLE_NAMED_COLUMNS_IN_FUNCTION_TUPLE,
        where);
  }
}
