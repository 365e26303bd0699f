package io.coppice.engine.alter;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.language.type.DataType.DateTime64Type;
import io.coppice.language.type.DataType.DateTimeType;
import io.coppice.language.type.DataType.MapType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.expression.ConstantText;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.expression.LambdaArguments;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.table.TableDefinition;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Writes the time zone of a session into a mutation. A mutation is stored as text and carried out
 * later, maybe by another replica or by ClickHouse, where times without a zone are in the server's.
 * The rewritten commands name the zone wherever it matters, so they change the rows that a SELECT
 * of the session finds. Confined to one thread.
 */
public final class SessionZone {
  private static final Set<String> ZONE_NAMES = Set.copyOf(ZoneId.getAvailableZoneIds());

  private final TableDefinition table;
  private final String zone;
  private final Map<String, DataType> types = new LinkedHashMap<>();

  SessionZone(TableDefinition table, String zone) {
    this.table = table;
    this.zone = zone;
    table.columns().forEach(column -> types.put(column.name(), column.type()));
    Scan.virtualColumns(table).forEach(types::putIfAbsent);
  }

  /**
   * A command as it is to be stored.
   *
   * @param settings of the statement and its session
   * @throws EngineException NOT_IMPLEMENTED where the zone cannot be written into an expression
   * @deprecated Use {@link MutationSettings}, which also keeps the other settings.
   */
  @Deprecated
  public static Command pin(TableDefinition table, Command command, Map<String, Literal> settings) {
    if (!(settings.get(QueryKeys.SESSION_TIMEZONE.name()) instanceof Literal.StringLiteral name)
        || name.value().isEmpty()
        || ZoneId.of(name.value()).getRules().equals(ZoneOffset.UTC.getRules())) {
      return command;
    }
    SessionZone session = new SessionZone(table, name.value());
    if (command instanceof Alter.Delete delete) {
      return new Alter.Delete(delete.partition(), session.pinned(delete.where()));
    }
    if (command instanceof Alter.Update update) {
      return new Alter.Update(
          update.assignments().stream().map(session::pinned).toList(),
          update.partition(),
          session.pinned(update.where()));
    }
    return command;
  }

  /**
   * An expression with the zone wherever it matters.
   *
   * @param column which is to store it. A conversion to its type is then part of the expression
   * @throws EngineException NOT_IMPLEMENTED where the zone cannot be written into it
   */
  Expression pinned(Expression expression, Optional<String> column) {
    Expression value =
        column.isPresent() && expression instanceof FunctionCall call && call.name().equals("_CAST")
            ? call.arguments().get(0)
            : expression;
    return column
        .map(name -> pinned(new CreateTable.Assignment(name, value)).expression())
        .orElseGet(() -> pinned(value));
  }

  private CreateTable.Assignment pinned(CreateTable.Assignment assignment) {
    Expression value = pinned(assignment.expression());
    DataType type = types.get(assignment.column());
    return new CreateTable.Assignment(
        assignment.column(), type == null || !zoneless(type) ? value : cast(value, zoned(type)));
  }

  private Expression pinned(Expression expression) {
    return pinned(Aliases.expand(table, expression), Set.of());
  }

  /**
   * The expression with a zone on every time in it.
   *
   * @param parameters of the lambdas around it; their arrays have zones already
   */
  private Expression pinned(Expression given, Set<String> parameters) {
    Expression expression = given.bare();
    if (expression instanceof Expression.Identifier name) {
      if (parameters.contains(name.parts().get(0)) || !zoneless(typeOf(name))) {
        return name;
      }
      DataType type = typeOf(name).bare();
      return type.isInstant()
          ? FunctionCall.of("toTimeZone", name, zoneText())
          : cast(name, zoned(typeOf(name)));
    }
    if (!(expression instanceof FunctionCall call)) {
      return expression;
    }
    List<Expression> arguments = new ArrayList<>();
    for (Expression argument : call.arguments()) {
      arguments.add(
          argument.bare() instanceof Expression.Lambda ? argument : pinned(argument, parameters));
    }
    if (!arguments.isEmpty() && arguments.get(0).bare() instanceof Expression.Lambda lambda) {
      arguments.set(
          0,
          pinned(
              lambda,
              LambdaArguments.arrays(new FunctionCall(call.name(), List.of(), arguments, false)),
              parameters));
    }
    return withZone(new FunctionCall(call.name(), call.parameters(), arguments, call.operator()));
  }

  private Expression pinned(Expression.Lambda lambda, List<Expression> arrays, Set<String> outer) {
    Map<String, DataType> around = new LinkedHashMap<>(types);
    Map<String, DataType> elements = new LinkedHashMap<>();
    for (int i = 0; i < Math.min(arrays.size(), lambda.parameters().size()); i++) {
      if (typeOf(arrays.get(i)).bare() instanceof ArrayType array) {
        elements.put(lambda.parameters().get(i), array.element());
      }
    }
    if (arrays.size() == 1
        && lambda.parameters().size() == 2
        && typeOf(arrays.get(0)).bare() instanceof MapType map) {
      elements.put(lambda.parameters().get(0), map.key());
      elements.put(lambda.parameters().get(1), map.value());
    }
    Set<String> parameters = new HashSet<>(outer);
    parameters.addAll(lambda.parameters());
    types.putAll(elements);
    try {
      return ExpressionRewriter.withChildren(lambda, body -> pinned(body, parameters));
    } finally {
      types.clear();
      types.putAll(around);
    }
  }

  /** A call whose arguments have zones, with a zone on what it makes of text, numbers and dates. */
  private Expression withZone(FunctionCall call) {
    String name = ExpressionCompiler.canonicalName(call.name());
    List<Expression> arguments = call.arguments();
    if (name.equals("today") || name.equals("yesterday")) {
      Expression today = FunctionCall.of("toDate", FunctionCall.of("now", zoneText()));
      return name.equals("today")
          ? today
          : FunctionCall.operator("minus", today, Literal.IntegerLiteral.of(1));
    }
    if (name.equals("timestamp") && arguments.size() == 1) {
      return withZone(
          FunctionCall.of("toDateTime64", arguments.get(0), Literal.IntegerLiteral.of(6)));
    }
    if (name.startsWith("parseDateTime") && !name.contains("BestEffort") && arguments.size() < 3) {
      // Their type names the session's zone, which is the argument behind the format.
      if (arguments.size() < 2) {
        throw refused(call);
      }
      return appended(call);
    }
    DataType result = typeOf(call);
    if (name.equals("CAST") || name.equals("_CAST")) {
      Expression value = withDays(arguments.get(0), typeOf(arguments.get(0)), result, call);
      return zoneless(result) || !value.equals(arguments.get(0))
          ? cast(value, zoned(result))
          : call;
    }
    if (!zoneless(result)) {
      return namesZone(call) ? call : withZonedArguments(call, result);
    }
    // A date that meets hours becomes a time, at midnight of the zone.
    List<Expression> midnights =
        arguments.stream()
            .map(a -> date(a) ? FunctionCall.of("toDateTime", a, zoneText()) : a)
            .toList();
    List<Expression> precise = new ArrayList<>(arguments);
    precise.add(Literal.IntegerLiteral.of(3));
    for (Expression candidate :
        List.of(
            appended(call),
            appended(new FunctionCall(call.name(), call.parameters(), precise, false)),
            new FunctionCall(call.name(), call.parameters(), midnights, call.operator()))) {
      if (hasType(candidate, zoned(result))) {
        return candidate;
      }
    }
    if (arguments.stream()
        .noneMatch(
            a ->
                date(a)
                    || !(a instanceof Expression.Lambda) && typeOf(a).bare() == PlainType.STRING)) {
      return cast(call, zoned(result)); // the moment is right, and only lacks its zone
    }
    throw refused(call);
  }

  private static EngineException refused(FunctionCall call) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "%s depends on session_timezone, which is not stored with a mutation; name the time"
            + " zone in the expression, as in toDateTime(x, 'Europe/Berlin')",
        call.text());
  }

  /** Whether the last argument is the name of a zone. */
  private boolean namesZone(FunctionCall call) {
    List<Expression> arguments = call.arguments();
    return arguments.size() > 1
        && !(arguments.get(arguments.size() - 1) instanceof Expression.Lambda)
        && ConstantText.of(
                ExpressionCompiler.of(types).compile(arguments.get(arguments.size() - 1)), zone)
            .filter(text -> ZONE_NAMES.contains(text.written().replace("'", "")))
            .isPresent();
  }

  /** A call whose result needs no zone, with one for the arguments that it reads as times. */
  private Expression withZonedArguments(FunctionCall call, DataType result) {
    List<Expression> zoned = new ArrayList<>(call.arguments());
    for (int i = 0; i < zoned.size(); i++) {
      Expression argument = zoned.get(i);
      if (i == 0
          && Functions.has(call.name(), Trait.ZONE_FOR_NUMBERS)
          && typeOf(argument).bare().isNumber()) {
        zoned.set(i, FunctionCall.of("toDateTime", argument, zoneText()));
      } else if (Functions.has(call.name(), Trait.ZONE_FOR_DATES) && date(argument)
          || i == 0
              && Functions.has(call.name(), Trait.ZONE_FOR_STRINGS)
              && typeOf(argument).bare().isStringOrFixedString()) {
        zoned.set(
            i, FunctionCall.of("toDateTime64", argument, Literal.IntegerLiteral.of(0), zoneText()));
      }
    }
    if (zoned.equals(call.arguments())) {
      return call;
    }
    // A zone as the last argument would override that of a time among the others.
    boolean hasTime = call.arguments().stream().anyMatch(a -> typeOf(a).bare().isInstant());
    return !hasTime && hasType(appended(call), result)
        ? appended(call)
        : new FunctionCall(call.name(), call.parameters(), zoned, false);
  }

  /** The value of a cast, with the numbers that become dates converted. Large ones are seconds. */
  private Expression withDays(Expression value, DataType from, DataType to, FunctionCall cast) {
    DataType source = from.bare();
    DataType target = to.bare();
    if (!source.contains(SessionZone::mayBeSeconds) || !target.contains(DataType::isDateOrDate32)) {
      return value;
    }
    if (target.isDateOrDate32()) {
      return FunctionCall.of("to" + target.text(), value, zoneText());
    }
    if (!source.isArray() || !target.isArray()) {
      throw refused(cast);
    }
    Expression element =
        withDays(
            Expression.Identifier.of("x"),
            source.children().get(0),
            target.children().get(0),
            cast);
    return FunctionCall.of("arrayMap", new Expression.Lambda(List.of("x"), element), value);
  }

  private static boolean mayBeSeconds(DataType type) {
    return type.isNumber() && type.widthBytes() > 2;
  }

  private boolean date(Expression expression) {
    return !(expression.bare() instanceof Expression.Lambda)
        && (typeOf(expression).bare() == PlainType.DATE
            || typeOf(expression).bare() == PlainType.DATE32);
  }

  private boolean hasType(Expression candidate, DataType type) {
    try {
      return typeOf(candidate).equals(type);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      return false; // the function takes no such arguments
    }
  }

  private FunctionCall appended(FunctionCall call) {
    List<Expression> arguments = new ArrayList<>(call.arguments());
    arguments.add(zoneText());
    return new FunctionCall(call.name(), call.parameters(), arguments, false);
  }

  private DataType typeOf(Expression expression) {
    return ExpressionCompiler.of(types).withZone(zone).typeOf(expression);
  }

  private Expression zoneText() {
    return new Literal.StringLiteral(zone);
  }

  private static Expression cast(Expression value, DataType type) {
    return FunctionCall.of("CAST", value, new Literal.StringLiteral(type.text()));
  }

  private boolean zoneless(DataType type) {
    return !zoned(type).equals(type);
  }

  private DataType zoned(DataType type) {
    return mapZones(type, own -> own.or(() -> Optional.of(zone)));
  }

  /** A type with the zones of its times replaced, at any depth. */
  static DataType mapZones(DataType type, UnaryOperator<Optional<String>> zones) {
    return type.rewrite(
        part ->
            part.isDateTime()
                ? new DateTimeType(zones.apply(part.zone()))
                : part.isDateTime64()
                    ? new DateTime64Type(part.scale(), zones.apply(part.zone()))
                    : part);
  }
}
