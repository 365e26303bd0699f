package io.coppice.engine.alter;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.expression.setting.SettingEffects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.search.TextIndexes;
import io.coppice.parts.table.TableDefinition;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Writes the time, the zone and the settings of a statement into its mutation. A mutation is stored
 * as text and carried out later with the defaults, maybe by another replica or by ClickHouse. The
 * rewritten commands change the rows that a SELECT of the session finds. Confined to one thread.
 */
public final class MutationSettings {
  private static final Expression.Identifier TABLE = Expression.Identifier.of("_table");

  private final TableDefinition table;
  private final Surroundings session;
  private final Map<String, DataType> types = new LinkedHashMap<>();

  /** For the settings but the zone, and for the zone alone. */
  private final SettingEffects ofSettings;

  private final SettingEffects ofZone;

  /** For a statement that begins now. */
  public MutationSettings(TableDefinition table, Map<String, Literal> settings, TimeSource time) {
    this.table = table;
    table.columns().forEach(column -> types.put(column.name(), column.type()));
    Scan.virtualColumns(table).forEach(types::putIfAbsent);
    Surroundings defaults = Surroundings.on(time).atThisMoment();
    session = defaults.under(settings);
    ofSettings = new SettingEffects(types, session, defaults.in(session.zone()));
    ofZone = new SettingEffects(types, defaults.in(session.zone()), defaults);
  }

  /** A command as it is to be stored. */
  public Command pinned(Command command) {
    if (command instanceof Alter.Delete delete) {
      return new Alter.Delete(delete.partition(), condition(delete.where()));
    }
    return command instanceof Alter.Update update
        ? new Alter.Update(
            update.assignments().stream().map(this::pinned).toList(),
            update.partition(),
            condition(update.where()))
        : command;
  }

  /** Whether a stored command has a function that ClickHouse and 18.16.1's replicas lack. */
  public static boolean needsCoppice(Command command) {
    Stream<Expression> parts =
        command instanceof Alter.Delete delete
            ? Stream.of(delete.where())
            : command instanceof Alter.Update update
                ? Stream.concat(
                    Stream.of(update.where()),
                    update.assignments().stream().map(CreateTable.Assignment::expression))
                : Stream.empty();
    return parts.anyMatch(ConstantExpressions::needsCoppice);
  }

  private boolean hasDefaults() {
    return !ofSettings.any() && !ofZone.any();
  }

  private Expression condition(Expression written) {
    // The mutation then needs no index, which may be dropped or replaced before it ends.
    Expression condition = TextIndexes.bind(table, withTableName(written), session);
    return withDocumentTexts(
        hasDefaults()
            ? session.fixed(condition)
            : SettingEffects.eachOperand(
                expanded(condition), operand -> pinned(operand, Optional.empty())));
  }

  private CreateTable.Assignment pinned(CreateTable.Assignment assignment) {
    Expression value = withTableName(assignment.expression());
    return new CreateTable.Assignment(
        assignment.column(),
        withDocumentTexts(
            hasDefaults() || !types.containsKey(assignment.column())
                ? session.fixed(value)
                : pinned(expanded(value), Optional.of(assignment.column()))));
  }

  /** The table may have another name later, or on another replica. */
  private Expression withTableName(Expression expression) {
    return table.column(TABLE.name()).isPresent()
            || !ExpressionRewriter.any(expression, TABLE::equals)
        ? expression
        : ExpressionRewriter.replaceNames(
            expression,
            name -> name.equals(TABLE) ? new Literal.StringLiteral(table.name()) : name);
  }

  private Expression expanded(Expression expression) {
    return session.fixed(Aliases.expand(table, expression));
  }

  private static Expression withDocumentTexts(Expression expression) {
    return ConstantExpressions.withDocumentTexts(expression, Surroundings.system());
  }

  /**
   * An expression in ClickHouse's SQL if it can be had, and else with its settings.
   *
   * @param column which is to store the value. That conversion has the session's settings too
   */
  private Expression pinned(Expression value, Optional<String> column) {
    Expression whole =
        column.map(name -> ExpressionCompiler.stored(value, types.get(name))).orElse(value);
    if (ExpressionRewriter.any(value, part -> StoredSets.digest(part).isPresent())) {
      return PinnedSettings.of(whole, session); // its members cannot be rewritten
    }
    return ofSettings
        .portable(whole)
        .flatMap(plain -> withZone(plain, column))
        .map(same -> same.equals(whole) ? value : same)
        .orElseGet(() -> PinnedSettings.of(whole, session));
  }

  private Optional<Expression> withZone(Expression whole, Optional<String> column) {
    if (!ofZone.mayAffect(whole)) {
      return Optional.of(whole);
    }
    if (ExpressionCompiler.of(types).in(session).compileParts(whole).values().stream()
        .anyMatch(part -> part.type().contains(DataType::isSemiStructured))) {
      return ofZone.portable(whole); // the types of the times inside are not known
    }
    try {
      return Optional.of(new SessionZone(table, session.zone().getId()).pinned(whole, column));
    } catch (EngineException e) {
      if (e.code() != ErrorCode.NOT_IMPLEMENTED) {
        throw e;
      }
      return Optional.empty();
    }
  }
}
