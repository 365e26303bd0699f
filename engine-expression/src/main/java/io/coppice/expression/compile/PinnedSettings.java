package io.coppice.expression.compile;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.SettingType;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.table.SettingsRegistry;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * An expression that carries its own settings: {@code __withSettings(_ -> expression, 'name',
 * 'value', …)}. The settings that it does not name have their defaults, whatever the session says.
 * The lambda keeps the rules of the planner out of it. Stateless.
 */
@Internal
public final class PinnedSettings {
  private static final String FUNCTION = "__withSettings";

  private PinnedSettings() {}

  /** An expression with the zone and the settings in which it was written. */
  public static Expression of(Expression body, Surroundings written) {
    List<Expression> arguments = new ArrayList<>();
    arguments.add(new Expression.Lambda(List.of("__unused"), body));
    for (SettingKey<?> key :
        SettingsRegistry.queryKeys(one -> one.has(SettingKey.Trait.CHANGES_VALUES))) {
      Optional<String> value =
          key == QueryKeys.SESSION_TIMEZONE
              ? Optional.of(written.zone())
                  .map(PinnedSettings::nameOf)
                  .filter(name -> !name.equals("UTC"))
              : key.names().stream()
                  .filter(written.settings()::containsKey)
                  .findFirst()
                  .map(name -> SettingType.text(written.settings().get(name)));
      if (value.isPresent()) {
        arguments.add(new Literal.StringLiteral(key.name()));
        arguments.add(new Literal.StringLiteral(value.get()));
      }
    }
    return new FunctionCall(FUNCTION, List.of(), arguments, false);
  }

  /** Whether a zone is UTC under any of its names. */
  public static boolean isUtc(ZoneId zone) {
    return zone.getRules().equals(ZoneOffset.UTC.getRules());
  }

  /** The name that functions show for a zone. */
  public static String nameOf(ZoneId zone) {
    return zone.equals(ZoneOffset.UTC) ? "UTC" : zone.getId();
  }

  public static boolean isCall(FunctionCall call) {
    return call.name().equals(FUNCTION);
  }

  public static Expression body(FunctionCall call) {
    if (call.arguments().size() % 2 == 0
        || !(call.arguments().get(0).bare() instanceof Expression.Lambda lambda)) {
      throw malformed();
    }
    return lambda.body();
  }

  /** The surroundings of the body, with the clock and the objects of those around the call. */
  public static Surroundings surroundings(FunctionCall call, Surroundings around) {
    Map<String, Literal> settings = new HashMap<>();
    List<Expression> arguments = call.arguments();
    for (int i = 1; i + 1 < arguments.size(); i += 2) {
      if (!(arguments.get(i) instanceof Literal.StringLiteral name)
          || !(arguments.get(i + 1) instanceof Literal value)) {
        throw malformed();
      }
      SettingKey<?> key =
          SettingsRegistry.queryKey(name.value())
              .filter(one -> one.has(SettingKey.Trait.CHANGES_VALUES))
              .orElseThrow(PinnedSettings::malformed);
      settings.put(key.name(), key.canonical(value));
    }
    return around.under(settings);
  }

  private static EngineException malformed() {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "the internal function %s takes a lambda, and then pairs of a setting's name and its value, only for settings that affect results; write the expression without it, and use SETTINGS",
        FUNCTION);
  }
}
