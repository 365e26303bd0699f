package io.coppice.query.shard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.statement.Select;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.protocol.QueryPacket;
import io.coppice.protocol.Revision;
import io.coppice.query.plan.PartialAggregate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * What a shard computes for a ClickHouse server that sends the whole query and asks for it only up
 * to a stage. That server finds the columns by the names that its own plan has for them.
 *
 * @param names of the items of {@code select}
 */
public record StagedSelect(Select select, List<String> names) {
  /**
   * What a server has asked for.
   *
   * @param revision of the protocol that it speaks
   */
  public record Request(QueryPacket.Stage stage, int revision) {}

  /**
   * The part of a query up to a stage.
   *
   * @param columns of the query's source, with their types
   * @param compilers over columns of given types
   * @throws EngineException NOT_IMPLEMENTED for what the other server could not read
   */
  public static StagedSelect of(
      ResolvedSelect query,
      Request request,
      Map<String, DataType> columns,
      Function<Map<String, DataType>, ExpressionCompiler> compilers) {
    Select.Source from = query.written().from().orElseThrow(() -> refused(request, "without FROM"));
    PlanNames naming = new PlanNames(from.alias(), columns, compilers);
    boolean merged = request.stage() == QueryPacket.Stage.WITH_MERGEABLE_STATE;
    if (request.stage() == QueryPacket.Stage.FETCH_COLUMNS) {
      throw refused(request, "in any query");
    }
    if (!merged && query.distinctIsAmbiguous()) {
      throw refused(request, "with a DISTINCT that is sorted by other columns");
    }
    if (!merged || !query.grouped()) {
      ShardSelect shard = ShardSelect.leading(query, from, true, !merged);
      return new StagedSelect(shard.select(), shard.outputs().stream().map(naming::of).toList());
    }
    // Two calls may have one state, as median and quantile do.
    Map<String, Expression> named = new LinkedHashMap<>();
    query.keys().forEach(key -> named.put(naming.of(key), key));
    List<FunctionCall> states = new ArrayList<>();
    for (FunctionCall call : query.aggregates()) {
      List<DataType> types =
          call.arguments().stream()
              .map(Trees::withEmptySets)
              .map(compilers.apply(columns)::typeOf)
              .toList();
      FunctionCall state =
          PartialAggregate.of(call, types)
              .filter(
                  steps -> steps.classic() || request.revision() >= Revision.SETTINGS_AS_STRINGS)
              .orElseThrow(
                  () ->
                      refused(request, "for " + call.text() + ", which has no intermediate state"))
              .state();
      states.add(state);
      named.put(naming.of(call), state);
    }
    ShardSelect shard = ShardSelect.grouped(query, from, states);
    Select select =
        Trees.select(
            List.of(),
            false,
            named.values().stream().<Expression>map(shard::column).toList(),
            new Select.Source.Subquery(shard.select(), Optional.empty()));
    return new StagedSelect(select, List.copyOf(named.keySet()));
  }

  private static EngineException refused(Request request, String where) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "another server has asked this shard for partial results of a query (stage %s),"
            + " which is not supported %s; rewrite the query, or send it to a Coppice server",
        request.stage(),
        where);
  }
}
