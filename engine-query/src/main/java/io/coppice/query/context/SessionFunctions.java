package io.coppice.query.context;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.access.Entity;
import io.coppice.engine.access.UserAccess;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.SettingType;
import io.coppice.language.text.Identifiers;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.table.RegisteredSetting;
import io.coppice.parts.table.SettingsRegistry;
import io.coppice.protocol.Revision;
import io.coppice.query.Caller;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The functions that describe the server or the session. Each is a constant of its statement. */
public final class SessionFunctions {
  /**
   * The ClickHouse whose dialect and formats are spoken; system.build_options has the own version.
   */
  private static final String DIALECT = "26.7.2.1";

  private final Context context;

  public SessionFunctions(Context context) {
    this.context = context;
  }

  /** The value of a call, if it is of such a function. */
  public Optional<Expression> value(FunctionCall call) {
    String name = ExpressionCompiler.canonicalName(call.name());
    if (name.equals("getSetting") || name.equals("getSettingOrDefault")) {
      return Optional.of(setting(call, name.equals("getSetting") ? 1 : 2));
    }
    ZoneId zone = context.surroundings().zone();
    Optional<Caller> client = context.client();
    Expression value =
        switch (name) {
          case "currentDatabase" -> text(context.database());
          case "currentSchemas" -> FunctionCall.of("array", text(context.database()));
          case "currentUser", "authenticatedUser" -> text(context.userName());
          case "currentRoles" -> roles(UserAccess::currentRoles);
          case "enabledRoles" -> roles(UserAccess::enabledRoles);
          case "defaultRoles" ->
              roles(user -> user.grantedRoles().stream().filter(user::isDefault).toList());
          case "timezone" -> text(zone.equals(ZoneOffset.UTC) ? "UTC" : zone.getId());
          case "serverTimezone" -> text("UTC");
          case "version" -> text(DIALECT);
          case "revision" -> cast(Literal.IntegerLiteral.of(Revision.RELEASE), "UInt32");
          case "displayName" -> FunctionCall.of("hostName");
          case "uptime" ->
              cast(Literal.IntegerLiteral.of(context.engine().uptime().toSeconds()), "UInt32");
          case "queryID", "currentQueryID" -> text(client.map(Caller::queryId).orElse(""));
          case "initialQueryID" ->
              text(client.map(one -> one.server().processes().initialId(one.queryId())).orElse(""));
          default -> null;
        };
    if (value != null) {
      requireArguments(call, name.equals("currentSchemas") ? 1 : 0);
    }
    return Optional.ofNullable(value);
  }

  private Expression roles(Function<UserAccess, List<Entity>> which) {
    if (!context.userName().equals(context.ownUserName())) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED,
          "currentRoles() and similar functions are not supported on a shard or in an ON"
              + " CLUSTER statement, where the user's roles are unknown; if a view calls one,"
              + " query that view directly, or define it over the Distributed table");
    }
    return cast(
        text(
            context.user().map(which).orElse(List.of()).stream()
                .map(role -> role.name().name())
                .sorted()
                .map(Identifiers::quoteString)
                .collect(Collectors.joining(",", "[", "]"))),
        "Array(String)");
  }

  private Expression setting(FunctionCall call, int arguments) {
    requireArguments(call, arguments);
    if (!(call.arguments().get(0) instanceof Literal.StringLiteral name)) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "%s: expected the name of a setting in quotes",
          call.text());
    }
    if (CustomSettings.of(context.engine()).has(name.value())) {
      Literal custom = CustomSettings.inForce(context).get(name.value());
      if (custom != null) {
        return custom;
      }
      if (arguments == 1 && context.read().checksView()) {
        return new Literal.NullLiteral(); // the view's readers will set it
      }
    }
    Optional<RegisteredSetting> found =
        Optional.ofNullable(SettingsRegistry.ofQueries().get(name.value()));
    if (found.isEmpty() && arguments == 2) {
      return call.arguments().get(1);
    }
    RegisteredSetting setting =
        found.orElseThrow(
            () ->
                EngineException.of(
                    ErrorCode.UNKNOWN_SETTING, "there is no setting %s", name.text()));
    String value =
        Stream.of(setting.name(), setting.aliasFor())
            .map(context.settings()::get)
            .filter(Objects::nonNull)
            .findFirst()
            .map(setting::text)
            .orElse(setting.defaultValue());
    if (setting.type().equals("MaxThreads") && !value.matches("[1-9][0-9]*")) {
      return Literal.IntegerLiteral.of(context.engine().workers().threads());
    }
    return switch (setting.type()) {
      case "Bool" -> new Literal.BoolLiteral(SettingType.flag(value).orElse(false));
      case "Float", "Double", "Seconds" -> cast(text(value), "Float64");
      case "String", "Char" -> text(value);
      default -> value.matches("-?[0-9]+") ? Parser.expression(value) : text(value);
    };
  }

  private static void requireArguments(FunctionCall call, int count) {
    if (call.arguments().size() != count) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "%s has the wrong number of arguments, expected %s",
          call.text(),
          count);
    }
  }

  private static Expression text(String value) {
    return new Literal.StringLiteral(value);
  }

  private static Expression cast(Expression value, String type) {
    return FunctionCall.of("CAST", value, text(type));
  }
}
