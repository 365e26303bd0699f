package io.coppice.query.analyze;

import io.coppice.engine.EngineObjects;
import io.coppice.engine.Lookups;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.SqlFunctions;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.query.context.Context;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The calls of SQL functions and of dictionaries in one SELECT. */
public final class ObjectCalls {
  private final Context context;
  private final boolean loads;
  private final Map<TableName, StoredObjects> loaded = new HashMap<>();

  /** Loads no dictionary for a query that other servers run. */
  public ObjectCalls(Context context, boolean loads) {
    this.context = context;
    this.loads = loads;
  }

  /** The body of an SQL function for a call; empty for any other function. */
  public Optional<Expression> expanded(FunctionCall call) {
    return sqlFunctions(context).expanded(call);
  }

  public static SqlFunctions sqlFunctions(Context context) {
    return new SqlFunctions(
        context.surroundings().objects().orElseThrow(),
        new KnownColumns(context),
        name -> context.isOfSession(name) ? name : name.in(context.database()));
  }

  /** A call of {@code dictGet} or its like, for the dictionary that a name or a constant names. */
  public FunctionCall bound(FunctionCall call, Expression first) {
    EngineObjects objects = context.engine().objects();
    TableName name =
        EngineObjects.named(FunctionCall.of(call.name(), first), context.database())
            .orElseGet(
                () -> EngineObjects.name(new ShardAccess(context).text(first), context.database()));
    Context.requireLookup(context.access(), name, call.name().startsWith("join"));
    if (!loads) {
      ReadGuard.requireRightsApplyInTransaction(context, name);
      return objects.bound(call, name);
    }
    if (!loaded.containsKey(name)) {
      TableVersion table = find(context, name, call.name().startsWith("join"));
      loaded.put(name, objects.fixed(table, context.snapshot().rows(table)));
    }
    return objects.bound(call, name, loaded.get(name));
  }

  /** A dictionary, or a table of engine Join, in the statement's snapshot. */
  static TableVersion find(Context context, TableName name, boolean join) {
    TableVersion table = Lookups.find(context.snapshot().get().catalog(), name, join);
    ReadGuard.requireRestrictionsApply(context, name);
    return table;
  }
}
