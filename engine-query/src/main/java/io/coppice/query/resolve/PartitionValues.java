package io.coppice.query.resolve;

import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.store.PartitionIds;
import io.coppice.expression.compile.PinnedSettings;
import io.coppice.expression.setting.SettingEffects;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.StatementRewriter;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.CheckTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ConstantExpressions;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.query.analyze.ObjectCalls;
import io.coppice.query.analyze.Subqueries;
import io.coppice.query.context.Context;
import io.coppice.query.plan.Expressions;
import io.coppice.query.shard.Trees;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Computes the partitions that a statement names by expressions, such as {@code
 * tuple(yesterday())}, with the time and the zone of its session. The engine and other servers
 * would take their own. Used for one statement.
 */
final class PartitionValues extends StatementRewriter {
  private static final Pattern DATE = Pattern.compile("\\d{4}-\\d\\d-\\d\\d");

  private final Context context;

  /** False if other servers get the statement. They have their own dictionaries. */
  private final boolean runsHere;

  /** The table that the statement is about; null until it is visited. */
  private TableName subject;

  PartitionValues(Context context, boolean runsHere) {
    this.runsHere = runsHere;
    this.context = context;
  }

  @Override
  public Statement statement(Statement statement) {
    if (statement instanceof CheckTable s) {
      return new CheckTable(
          table(s.table()), s.partition().map(this::partition), s.settings(), s.format());
    }
    if (statement instanceof Backup s) {
      return new Backup(
          s.restore(),
          s.elements().stream().map(one -> element(one, s.restore())).toList(),
          s.location(),
          s.base(),
          s.settings(),
          s.async(),
          s.format());
    }
    return super.statement(statement);
  }

  private Backup.Element element(Backup.Element element, boolean restore) {
    if (!(element instanceof Backup.OfTable table)) {
      return element;
    }
    subject = restore ? null : table.name(); // the backup has a definition of its own
    return new Backup.OfTable(
        table.name(), table.as(), table.partitions().stream().map(this::partition).toList());
  }

  @Override
  protected TableName table(TableName name) {
    subject = subject == null ? name : subject;
    return name;
  }

  @Override
  protected PartitionId partition(PartitionId partition) {
    PartitionId computed = computed(partition);
    if (!(computed instanceof PartitionId.Value given)
        || PinnedSettings.isUtc(context.surroundings().zone())) {
      return computed;
    }
    List<Expression> elements = given.value().keyElements();
    Optional<List<DataType>> key =
        Optional.ofNullable(subject)
            .flatMap(context::find)
            .flatMap(table -> table.storage().table())
            .map(table -> PartitionIds.types(table.definition()));
    if (key.filter(types -> types.size() != elements.size()).isPresent()) {
      return computed;
    }
    List<Expression> zoned =
        IntStream.range(0, elements.size())
            .mapToObj(
                i ->
                    key.isPresent()
                        ? inZone(elements.get(i), key.get().get(i))
                        : withZone(elements.get(i)))
            .toList();
    return zoned.equals(elements)
        ? computed
        : new PartitionId.Value(new FunctionCall("tuple", List.of(), zoned, false));
  }

  /** The value that an INSERT of this session would store in a date or time of the key. */
  private Expression inZone(Expression element, DataType type) {
    boolean depends =
        type.contains(DataType::isInstant)
            || (type.contains(DataType::isDateOrDate32) && !(element instanceof Literal));
    if (!depends) {
      return element;
    }
    try {
      return context
          .compiler(Map.of())
          .compile(ExpressionCompiler.stored(element, type))
          .constantValue()
          .map(value -> ConstantExpressions.typed(value, 0, type))
          .orElse(element);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      throw new EngineException(
          ErrorCode.TYPE_MISMATCH,
          element.text() + " is not a value of the partition key: " + e.getMessage(),
          e);
    }
  }

  /** Only other servers or a backup know the key, so a date or time takes the zone along. */
  private Expression withZone(Expression element) {
    return DATE.matcher(element.text()).find()
        ? PinnedSettings.of(element, context.surroundings())
        : element;
  }

  /** Binds lookups to the statement's snapshot. The engine would read the present rows. */
  private Expression inSnapshot(Expression value) {
    Expression bound = Expressions.withChildren(value, this::inSnapshot);
    return bound instanceof FunctionCall call && isLookup(call)
        ? new ObjectCalls(context, true).bound(call, call.arguments().get(0))
        : bound;
  }

  /** The value of an element with a lookup. The engine would repeat that at each of its steps. */
  private Expression lookedUp(Expression element) {
    if (!runsHere || !Expressions.any(element, this::isLookup)) {
      return element;
    }
    TypedExpression value = context.compiler(Map.of()).compile(element);
    return ConstantExpressions.typed(
        value.values(new TypedExpression.Batch(Map.of(), 1)), 0, value.type());
  }

  private boolean isLookup(Expression part) {
    return part instanceof FunctionCall call
        && EngineObjects.named(call, context.database()).isPresent();
  }

  private PartitionId computed(PartitionId partition) {
    if (!(partition instanceof PartitionId.Value given) || given.value() instanceof Literal) {
      return partition;
    }
    Expression fixed = context.surroundings().fixed(Subqueries.inSession(context, given.value()));
    if (Trees.hasColumns(fixed)) {
      return partition; // which the engine refuses
    }
    if (context.snapshot().transaction().isPresent()) {
      fixed = inSnapshot(fixed);
    }
    SettingEffects effects =
        new SettingEffects(Map.of(), context.surroundings(), Surroundings.system());
    // A tuple stays one, because its elements are those of the key.
    return new PartitionId.Value(
        fixed.bare() instanceof FunctionCall tuple && tuple.name().equals("tuple")
            ? Expressions.withChildren(tuple, element -> effects.pinned(lookedUp(element)))
            : effects.pinned(lookedUp(fixed)));
  }
}
