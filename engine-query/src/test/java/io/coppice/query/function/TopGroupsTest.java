package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.Selection;
import io.coppice.fixtures.SampleColumns;
import io.coppice.language.type.PlainType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.Aggregator;
import io.coppice.parts.aggregate.DeferredResults;
import io.coppice.parts.expression.Values;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.parts.row.RowCursor;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A top N of groups computes only its own results, and those are the results of a whole sort. */
class TopGroupsTest {
  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0));
  private final Session session = new Session(engine);

  @AfterEach
  void close() {
    engine.close();
  }

  @Test
  @Tag("extended")
  void everyFunctionGivesTheSameResultsForTheFirstGroups() throws IOException {
    for (String statement : SampleColumns.table("t", 12_000)) {
      session.execute(statement).close();
    }
    int count = 0;
    for (FunctionDeclaration function : AggregateFunctions.declarations()) {
      for (String signature : function.signatures()) {
        // Group 0 has more rows than a reservoir keeps, and the others have few.
        assertSameFirstGroups(
            SampleColumns.call(signature).sql(), "if(id % 4 > 0, 0, id % 997)", "t", "k");
        count++;
      }
    }
    assertThat(count).isGreaterThan(100);
  }

  @Test
  void partitionedGroupsGiveTheSameResults() throws IOException {
    String calls =
        "(sum(number), avg(number), count(), median(number), quantile(0.9)(number),"
            + " groupArray(toString(number)), any(toString(number)), uniqExact(number % 3))";
    for (String key : List.of("number % 150000", "toString(number % 150000)")) {
      assertSameFirstGroups(calls, key, "numbers(400000)", "max(cityHash64(number)), k");
    }
  }

  @Test
  void onlyThePickedGroupsAreFinished() {
    AggregateFunctions.Resolved median =
        AggregateFunctions.withParameters("median", List.of(), List.of(PlainType.INT64));
    int count = 100;
    try (Aggregator states = median.create(engine.allocator());
        BatchMemory memory = new BatchMemory(engine.allocator())) {
      Values numbers = new Values.Longs(LongStream.range(0, count).toArray());
      states.addColumns(
          List.of(BatchColumn.of(numbers, PlainType.INT64, count, memory)),
          IntStream.range(0, count).toArray(),
          count,
          count);
      DeferredResults results =
          new DeferredResults(
              0,
              List.of(median),
              List.of(states),
              count,
              () -> fail("all groups are finished"),
              engine.allocator());
      Values.Doubles picked =
          (Values.Doubles)
              BatchColumn.deferred(results, median.type(), count, memory)
                  .pick(Selection.of(new int[] {42, 7}, 2))
                  .values(median.type());
      assertThat(List.of(picked.values()[0], picked.values()[1])).containsExactly(42.0, 7.0);
    }
  }

  private void assertSameFirstGroups(String call, String key, String table, String order)
      throws IOException {
    String sorted =
        "SELECT %s AS result, %s AS k FROM %s GROUP BY k ORDER BY %s"
            .formatted(call, key, table, order);
    assertThat(rows(sorted + " LIMIT 3")).as(call).isEqualTo(rows(sorted).subList(0, 3));
  }

  private List<String> rows(String query) throws IOException {
    List<String> rows = new ArrayList<>();
    try (QueryResult result = session.execute(query);
        RowCursor cursor = result.rows()) {
      while (cursor.next()) {
        rows.add(cursor.getString(0));
      }
    }
    return rows;
  }
}
