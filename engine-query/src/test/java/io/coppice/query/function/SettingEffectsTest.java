package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.seed.Seeds;
import io.coppice.expression.setting.SettingEffects;
import io.coppice.fixtures.SampleColumns.Call;
import io.coppice.fixtures.Sweep;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.function.FunctionDeclaration;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Walks all scalar functions. A call that {@link SettingEffects} has rewritten gives under other
 * settings what the call itself gives under its own.
 */
@Tag("sweep")
@Tag("extended")
class SettingEffectsTest {
  private static final List<String> SESSIONS =
      List.of(
          "session_timezone = 'UTC'",
          "session_timezone = 'Asia/Kathmandu'",
          "session_timezone = 'America/Anchorage', cast_keep_nullable = 1, dynamic_throw_on_type_mismatch = 0",
          "input_format_try_infer_dates = 0, input_format_try_infer_datetimes = 0, cast_string_to_dynamic_use_inference = 1");

  @Test
  void aRewrittenCallKeepsItsValuesUnderOtherSettings() throws IOException {
    SplittableRandom random = new SplittableRandom(Seeds.seed());
    List<String> wrong = new ArrayList<>();
    int compared = 0;
    int wrapped = 0;
    try (DeclaredCalls samples = new DeclaredCalls()) {
      Map<String, DataType> types = new HashMap<>();
      samples
          .engine
          .storage(TableName.of("default", "samples"))
          .columns()
          .forEach(one -> types.put(one.name(), one.type()));
      for (Call call : calls(random)) {
        for (int turn = 0; turn < Sweep.size(1, 3); turn++) {
          if (random.nextInt(Sweep.size(10, 1)) > 0) {
            continue;
          }
          int other = 1 + (Sweep.isLong() ? turn : random.nextInt(3));
          boolean forth = random.nextBoolean();
          String written = SESSIONS.get(forth ? 0 : other);
          String evaluated = SESSIONS.get(forth ? other : 0);
          // A time is compared as a moment, because it may have got a zone.
          String shown =
              samples
                      .answer("SELECT toTypeName(" + call.sql() + ") FROM samples LIMIT 1")
                      .matches("(?s)(Nullable.)?DateTime.*")
                  ? "toTimeZone(%s, 'UTC')"
                  : "%s";
          String expected = answer(samples, shown.formatted(call.sql()), written);
          if (expected.startsWith("error")) {
            continue; // the function has no value for these samples under these settings
          }
          Expression pinned =
              new SettingEffects(types, surroundings(written), surroundings(evaluated))
                  .pinned(Parser.expression(call.sql()));
          compared++;
          wrapped += ConstantExpressions.needsCoppice(pinned) ? 1 : 0;
          if (!answer(samples, shown.formatted(pinned.text()), evaluated).equals(expected)) {
            wrong.add(
                "%s under %s as %s under %s"
                    .formatted(call.sql(), written, pinned.text(), evaluated));
          }
        }
      }
    }
    System.out.printf(
        "SettingEffectsTest: seed %s, %s calls, %s wrapped%n", Seeds.seed(), compared, wrapped);
    assertThat(wrong).isEmpty();
    assertThat(compared).isGreaterThan(100);
    assertThat(wrapped).as("most calls stay plain SQL").isLessThan(compared / 2);
  }

  private static List<Call> calls(SplittableRandom random) {
    return Functions.all().stream()
        .filter(one -> one.kind() == FunctionDeclaration.Kind.SCALAR && one.deterministic())
        .flatMap(one -> DeclaredCalls.of(one).stream())
        .flatMap(call -> Stream.of(call, variant(call, random)))
        .toList();
  }

  /** The call with NULLs, a Dynamic, a Variant or JSON in one of its arguments. */
  private static Call variant(Call call, SplittableRandom random) {
    List<Call> variants = new ArrayList<>(DeclaredCalls.semiStructured(call));
    Arrays.stream(DeclaredCalls.scalarColumns(call))
        .forEach(index -> variants.add(DeclaredCalls.withNulls(call, index)));
    return variants.isEmpty() ? call : variants.get(random.nextInt(variants.size()));
  }

  private static Surroundings surroundings(String settings) {
    return Surroundings.system()
        .under(((SetSettings) Parser.statement("SET " + settings)).settings());
  }

  private static String answer(DeclaredCalls samples, String value, String settings) {
    return samples.answer(
        "SELECT %s FROM samples ORDER BY id SETTINGS %s".formatted(value, settings));
  }
}
