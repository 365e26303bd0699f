package io.coppice.expression.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.SampleColumns;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls each function with too few, too many and wrong arguments. */
@Tag("extended")
class WrongArgumentsTest {
  private static final List<String> ARGUMENTS =
      List.of(
          "NULL [] [NULL] () 0 -1 3 1.5 nan '' 'a' (1,2) [(1,2)] map() row n_i8 f32 d9 b s n_s fs d t3 id ip6 e a32 an at m [at] (u8,s)"
              .split(" "));

  @Test
  void aCallGivesAValueOrAnErrorWithACode() {
    Random random = new Random(Seeds.seed());
    EdgeRows rows = new EdgeRows();
    Set<String> evaluated = ExpressionCompiler.functions();
    Map<String, String> faults = new TreeMap<>();
    for (FunctionDeclaration function : Functions.all()) {
      if (!evaluated.contains(function.name())
          || function.has(FunctionDeclaration.Trait.SIDE_EFFECT)) {
        continue;
      }
      List<String> usual =
          SampleColumns.call(function.signatures().get(0)).arguments().stream()
              .map(
                  argument ->
                      FunctionEdgesPeerTest.columns(argument).stream().findFirst().orElse("s"))
              .toList();
      for (int round = 0; round < Seeds.count(6); round++) {
        List<String> arguments = new ArrayList<>();
        for (int i = 0; i < (round <= usual.size() + 1 ? round : usual.size()); i++) {
          arguments.add(
              i < usual.size() && random.nextBoolean()
                  ? usual.get(i)
                  : ARGUMENTS.get(random.nextInt(ARGUMENTS.size())));
        }
        String call = function.name() + "(" + String.join(", ", arguments) + ")";
        try {
          rows.ours(call, EdgeRows.ALL);
        } catch (AssertionError e) {
          Throwable cause = e.getCause() == null ? e : e.getCause();
          faults.putIfAbsent(
              function.name(),
              call
                  + ": "
                  + cause
                  + " "
                  + List.of(cause.getStackTrace()).stream()
                      .filter(frame -> frame.getClassName().startsWith("io.coppice"))
                      .limit(2)
                      .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
                      .toList());
        }
      }
    }
    assertThat(String.join("\n", faults.values())).isEmpty();
  }
}
