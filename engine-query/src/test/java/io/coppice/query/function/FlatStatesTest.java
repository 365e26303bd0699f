package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.SampleColumns;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.parse.Parser;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.aggregate.Aggregator;
import io.coppice.parts.function.FunctionDeclaration;
import io.coppice.query.QueryResult;
import io.coppice.query.ResultColumn;
import io.coppice.query.Session;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.arrow.vector.FieldVector;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** No aggregate function keeps an object for each of many small groups. */
class FlatStatesTest {
  private static final int ROWS = 6000;
  private static final int GROUPS = 2000;

  /** The sketch of a stored state cannot be taken apart into the values that made it. */
  private static final String MERGED_AS_OBJECTS = "quantiles?DD";

  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0));
  private final Session session = new Session(engine);
  private final List<String> withObjects = new ArrayList<>();

  @AfterEach
  void close() {
    engine.close();
  }

  @Test
  void everyFunctionAndCombinatorKeepsItsStatesInAFewArrays() throws Exception {
    for (String statement : SampleColumns.table("t", ROWS)) {
      session.execute(statement).close();
    }
    int stored = 0;
    for (FunctionDeclaration function : AggregateFunctions.declarations()) {
      for (String signature : function.signatures()) {
        String call = SampleColumns.call(signature).sql();
        check(call, "t");
        String state = call.replaceFirst("\\(", "State(");
        if (isSupported(state)) {
          stored++;
          check(state, "t");
          String source = "(SELECT " + state + " AS s FROM t GROUP BY id)";
          String merge = SampleColumns.call(signature).function() + "(s)";
          if (!function.name().matches(MERGED_AS_OBJECTS)) {
            check(merge.replaceFirst("\\(", "Merge("), source);
            check(merge.replaceFirst("\\(", "MergeState("), source);
          }
        }
      }
    }
    for (String call :
        List.of(
            "sumIf(id, id > 5)",
            "sumDistinct(id)",
            "uniqArray([id, 1])",
            "avgMap(map(id % 7, id))",
            "maxOrNull(id)",
            "sumForEach([id, 1])",
            "sumResample(0, 4, 1)(id, id % 4)",
            "sumArgMin(id, id % 4)")) {
      check(call, "t");
    }
    assertThat(stored).isGreaterThan(50);
    assertThat(withObjects).isEmpty();
  }

  private boolean isSupported(String call) throws IOException {
    try {
      session.execute("SELECT " + call + " FROM t WHERE 0").close();
      return true;
    } catch (EngineException e) {
      assertThat(e.code()).as(call).isEqualTo(ErrorCode.NOT_IMPLEMENTED);
      return false;
    }
  }

  /** Counts the objects of states that took rows, and of those into which they were merged. */
  private void check(String text, String source) throws Exception {
    FunctionCall call = (FunctionCall) Parser.expression(text);
    String columns =
        call.arguments().stream().map(one -> ", " + one.text()).collect(Collectors.joining());
    try (QueryResult rows = session.execute("SELECT 'first'" + columns + " FROM " + source)) {
      AggregateFunctions.Resolved function =
          AggregateFunctions.withParameters(
              call.name(),
              call.parameters().stream()
                  .map(p -> AggregateFunctions.parameter(p).orElseThrow())
                  .toList(),
              rows.columns().stream().skip(1).map(ResultColumn::type).toList());
      try (Aggregator states = function.create(engine.allocator());
          Aggregator merged = function.create(engine.allocator())) {
        int seen = 0;
        while (rows.next()) {
          List<FieldVector> vectors = rows.batch().getFieldVectors();
          int count = rows.batch().getRowCount();
          int[] groups = IntStream.range(seen, seen + count).map(row -> row % GROUPS).toArray();
          states.add(vectors.subList(1, vectors.size()), groups, count, GROUPS);
          seen += count;
        }
        assertThat(seen).isEqualTo(ROWS);
        merged.merge(states, IntStream.range(0, GROUPS).toArray(), GROUPS);
        merged.finish("results", GROUPS, engine.allocator()).close();
        Set<Object> objects = Collections.newSetFromMap(new IdentityHashMap<>());
        collect(states, objects);
        collect(merged, objects);
        if (objects.size() > GROUPS / 2) {
          withObjects.add(text + ": " + objects.size());
        }
      }
    }
  }

  /** Adds an object, and all that Coppice's classes, arrays and collections lead to from it. */
  private static void collect(Object object, Set<Object> seen) throws IllegalAccessException {
    if (object == null || !seen.add(object)) {
      return;
    }
    List<Object> next = new ArrayList<>();
    if (object instanceof Object[] array) {
      next.addAll(Arrays.asList(array));
    } else if (object instanceof Collection<?> collection) {
      next.addAll(collection);
    } else if (object instanceof Map<?, ?> map) {
      next.addAll(map.keySet());
      next.addAll(map.values());
    }
    for (Class<?> type = object.getClass();
        type.getName().startsWith("io.coppice");
        type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (!Modifier.isStatic(field.getModifiers()) && !field.getType().isPrimitive()) {
          field.setAccessible(true);
          next.add(field.get(object));
        }
      }
    }
    for (Object other : next) {
      collect(other, seen);
    }
  }
}
