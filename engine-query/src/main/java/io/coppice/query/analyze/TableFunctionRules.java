package io.coppice.query.analyze;

import io.coppice.engine.access.Permissions;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.query.context.Context;
import io.coppice.query.file.FileCall;
import io.coppice.query.shard.ShardFunctions;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The privileges of each table function. One without a rule is refused. Stateless. */
public final class TableFunctionRules {
  private static final Map<String, Consumer<Permissions>> RULES = new HashMap<>();

  static {
    // These make their rows up, or read them through guards.
    rule(
        "numbers numbers_mt zeros zeros_mt generate_series generateSeries generateRandom values"
            + " format input null merge view viewExplain dictionary",
        access -> {});
    for (FileCall.Kind kind : FileCall.Kind.values()) {
      rule(kind.function(), access -> access.require(kind.name()));
    }
    rule(String.join(" ", ShardFunctions.NAMES), access -> access.require("REMOTE"));
    // Its rows have met neither the policies nor the grants of the shards.
    rule(BrokenRowsFunction.NAME, access -> access.requireReadsAll(BrokenRowsFunction.NAME));
    rule(SharedTableFunction.NAME, access -> access.requireReadsAll(SharedTableFunction.NAME));
    rule(
        SharedTableFunction.OF_LOCATION,
        access -> access.requireReadsAll(SharedTableFunction.OF_LOCATION));
  }

  private TableFunctionRules() {}

  private static void rule(String names, Consumer<Permissions> rule) {
    Stream.of(names.split(" ")).forEach(name -> RULES.put(name.toLowerCase(Locale.ROOT), rule));
  }

  public static boolean hasRule(String name) {
    return RULES.containsKey(name.toLowerCase(Locale.ROOT));
  }

  /** Any other name is that of a view with parameters, or is unknown. */
  public static void check(Context context, String name) {
    if (context.access().user().isEmpty()) {
      return;
    }
    if (hasRule(name)) {
      RULES.get(name.toLowerCase(Locale.ROOT)).accept(context.access());
    } else if (TableFunctions.NAMES.stream().anyMatch(name::equalsIgnoreCase)) {
      throw context
          .access()
          .denied(
              "the table function " + name + " has no rule for access rights, so it is refused");
    }
  }

  /**
   * Checks the functions of files and URLs in a call that is stored or sent, and may then run with
   * all rights. A user who may read all tables has no grant for them by that.
   */
  static void requireSources(Context context, FunctionCall call) {
    FileCall.Kind.of(call.name()).ifPresent(kind -> context.access().require(kind.name()));
    for (Expression argument : call.arguments()) {
      if (argument.bare() instanceof FunctionCall inner) {
        requireSources(context, inner);
      }
    }
  }
}
