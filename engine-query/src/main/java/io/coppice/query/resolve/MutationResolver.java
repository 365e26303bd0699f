package io.coppice.query.resolve;

import io.coppice.base.check.Threshold;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.Table;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.snapshot.EngineSnapshot;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.table.RowPlaces;
import io.coppice.engine.view.Tables;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Subquery;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.PackedSet;
import io.coppice.parts.expression.ValueSet;
import io.coppice.parts.expression.Values;
import io.coppice.query.analyze.NameResolver;
import io.coppice.query.analyze.QueryPlanner;
import io.coppice.query.analyze.Subqueries;
import io.coppice.query.analyze.TableFilters;
import io.coppice.query.clause.NullMembers;
import io.coppice.query.clause.ResultTypes;
import io.coppice.query.context.Context;
import io.coppice.query.context.QueryConstants;
import io.coppice.query.context.SetOperand;
import io.coppice.query.context.SetSubject;
import io.coppice.query.context.SizeLimit;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Relation;
import io.coppice.query.source.DeclaredColumns;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Resolves the expressions of a mutation as a SELECT on its table would, by {@link NameResolver}.
 * Its subqueries run once, and their results become constants, or a {@link PackedSet} if they are
 * large. The stored mutation then means the same for every part, on every replica and after a
 * restart. Used for one statement.
 */
public final class MutationResolver {

  /** A mutation's text is parsed again at every start, and compiled for every part. */
  private static final int MAX_BYTES = 4 << 20;

  /** A znode holds less than 1 MiB. */
  private static final int MAX_REPLICATED_BYTES = 512 << 10;

  /** The file of a mutation has at most 64 MiB. */
  private static final int MAX_PACKED_BYTES = 56 << 20;

  private static final int MAX_SET_HEAP_BYTES = 512 << 20;

  private final Context context;
  private final TableName table;
  private final QueryPlanner planner;
  private long bytes;
  private long packedBytes;
  private boolean hasSubqueries;
  private boolean lastSetHadNull;

  public MutationResolver(Context context, TableName table) {
    context.snapshot().includeHidden(); // the mutation changes those rows too
    this.context = context;
    this.table = table;
    this.planner = QueryPlanner.ofSubqueries(context);
  }

  /** The statement with its UPDATE and DELETE commands resolved. */
  public static Alter of(Context context, Alter alter) {
    MutationResolver resolver = new MutationResolver(context, alter.table());
    List<Alter.Command> commands = alter.commands().stream().map(resolver::resolve).toList();
    return new Alter(alter.table(), commands, resolver.settings(commands, alter.settings()));
  }

  /** The settings with which the resolved commands are to run. */
  public Map<String, Literal> settings(List<Alter.Command> commands, Map<String, Literal> given) {
    if (!hasSubqueries
        || !(Tables.holder(context.table(table).storage())
            instanceof AbstractMergeTreeStorage holder)) {
      return given;
    }
    EngineSnapshot snapshot = context.snapshot().get();
    return new RowPlaces(holder.state(), commands, given)
        .afterSubqueries(() -> snapshot.parts(snapshot.catalog().routes().of(holder)));
  }

  private Alter.Command resolve(Alter.Command command) {
    if (command instanceof Alter.Delete delete) {
      return new Alter.Delete(delete.partition(), condition(delete.where()));
    }
    return command instanceof Alter.Update update ? resolve(update) : command;
  }

  public Alter.Update resolve(Alter.Update update) {
    return new Alter.Update(
        update.assignments().stream()
            .map(set -> new CreateTable.Assignment(set.column(), resolve(set.expression())))
            .toList(),
        update.partition(),
        condition(update.where()));
  }

  /** A WHERE, with the table's condition in {@code additional_table_filters}. */
  public Expression condition(Expression where) {
    Expression resolved = resolve(where);
    return TableFilters.of(context, new Select.Source.Table(table, Optional.empty()))
        .<Expression>map(filter -> FunctionCall.operator("and", resolve(filter), resolved))
        .orElse(resolved);
  }

  private Expression resolve(Expression written) {
    Relation columns = new DeclaredColumns(table, Optional.empty(), context.table(table).columns());
    Expression resolved;
    try (Subqueries subqueries = new Subqueries(context, planner, Subqueries.Left.FOR_MUTATION)) {
      // The engine knows the virtual columns, and those that the same ALTER adds.
      NameResolver names = new NameResolver(columns, subqueries).leavingUnknown();
      names.collect(written);
      resolved = asWritten(written, names.resolve(written), columns.types());
      hasSubqueries |= subqueries.hasRun();
    }
    ExpressionRewriter.freeNames(resolved).stream()
        .map(Expression.Identifier::name)
        .filter(name -> !columns.types().containsKey(name))
        .forEach(this::requireKnownToPart);
    if (context.read().mayBePartial() && hasSubqueries) {
      throw new EngineException(
          ErrorCode.BAD_ARGUMENTS,
          "a subquery with read_overflow_mode = 'break' can return incomplete results, and"
              + " the mutation would change the wrong rows; set read_overflow_mode = 'throw'");
    }
    return resolved;
  }

  /** A mutation sees each part alone, and must change the same rows wherever the part lies. */
  private void requireKnownToPart(String virtual) {
    if (Set.of("_database", "_part_index", "_part_starting_offset").contains(virtual)
        || (virtual.equals("_disk_name")
            && context
                .engine()
                .findTable(table)
                .filter(one -> !one.storagePolicy().disks().equals(List.of(DiskConfig.DEFAULT)))
                .isPresent())) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "table %s: a mutation cannot use the virtual column %s; choose the rows by their"
              + " keys, or by _part",
          table.text(),
          virtual);
    }
  }

  /**
   * A resolved expression with the operators and brackets that the user wrote, as ClickHouse stores
   * them, and with the members of its sets.
   */
  private Expression asWritten(
      Expression written, Expression resolved, Map<String, DataType> columns) {
    if (written instanceof Expression.Parenthesized brackets && !(resolved instanceof Subquery)) {
      return new Expression.Parenthesized(asWritten(brackets.inner(), resolved, columns));
    }
    if (written.bare() instanceof Subquery) {
      return counted(resolved);
    }
    if (resolved instanceof Expression.Lambda lambda) {
      Expression body = written instanceof Expression.Lambda own ? own.body() : lambda.body();
      return ExpressionRewriter.withChildren(lambda, inner -> asWritten(body, inner, columns));
    }
    if (!(resolved instanceof FunctionCall call)) {
      return resolved;
    }
    FunctionCall form =
        written.bare() instanceof FunctionCall own
                && own.name().equals(call.name())
                && own.arguments().size() == call.arguments().size()
            ? own
            : call;
    List<Expression> arguments = new ArrayList<>();
    for (Expression argument : call.arguments()) {
      arguments.add(
          argument instanceof Subquery set
              ? set((Query.Body) set.body(), SetSubject.of(context, arguments.get(0), columns))
              : asWritten(form.arguments().get(arguments.size()), argument, columns));
    }
    FunctionCall whole =
        new FunctionCall(call.name(), call.parameters(), arguments, form.operator());
    return NullMembers.isOn(context.settings())
            && call.arguments().stream().anyMatch(Subquery.class::isInstance)
        ? NullMembers.matching(
            whole, ResultTypes.of(arguments.get(0), context.compiler(columns)), lastSetHadNull)
        : whole;
  }

  /** The distinct rows without NULL, which is a member of no set: a list, or else a packed set. */
  private Expression set(Query.Body body, SetSubject subject) {
    hasSubqueries = true;
    lastSetHadNull = false;
    List<Expression> members = new ArrayList<>();
    long listBytes = 0;
    boolean packs = false;
    try (Rows rows = planner.plan(body)) {
      ValueSet distinct =
          new ValueSet(
              "set", rows.columns().stream().map(OutputColumn::type).toList(), moreBytes -> {});
      while (rows.next()) {
        ColumnBatch batch = rows.columnBatch(BatchMemory.ofVectors());
        List<Values> values = SetOperand.valuesOf(rows.columns(), batch.columns(), batch.rows());
        lastSetHadNull |= values.stream().anyMatch(one -> NullMembers.occurIn(one, batch.rows()));
        int[] fresh = distinct.addValues(values, batch.rows());
        if (!packs) {
          for (Expression member :
              QueryConstants.members(rows.columns(), values, fresh, subject).toList()) {
            members.add(member);
            listBytes += size(member);
          }
          packs =
              !members.isEmpty()
                  && (Threshold.MUTATION_SET_BYTES.isExceededBy(bytes + listBytes)
                      || !fits(bytes + listBytes))
                  && hasParts();
        }
        if (packs ? distinct.heapBytes() > MAX_SET_HEAP_BYTES : !fits(bytes + listBytes)) {
          throw tooLarge(packs ? MAX_SET_HEAP_BYTES : MAX_BYTES);
        }
        SizeLimit.SET.check(
            context.settings(),
            packs ? distinct.size() : members.size(),
            packs ? distinct.heapBytes() : bytes + listBytes);
      }
      if (packs) {
        return packed(distinct);
      }
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
          "a subquery can't read its data: "
              + IoFailures.describe(e)
              + ". Check the disk or the server that holds the data before you retry",
          e);
    }
    bytes += listBytes;
    return new FunctionCall("tuple", List.of(), List.copyOf(members), false);
  }

  private Expression packed(ValueSet members) throws IOException {
    Expression set = PackedSet.of(members);
    packedBytes += StoredSets.members(set).orElseThrow().text().length();
    if (packedBytes > MAX_PACKED_BYTES) {
      throw tooLarge(MAX_PACKED_BYTES);
    }
    return set;
  }

  private Expression counted(Expression constant) {
    bytes += size(constant);
    if (!fits(bytes)) {
      throw tooLarge(replicated() ? MAX_REPLICATED_BYTES : MAX_BYTES);
    }
    return constant;
  }

  private static int size(Expression constant) {
    return constant.text().getBytes(StandardCharsets.UTF_8).length + ", ".length();
  }

  private boolean fits(long textBytes) {
    return textBytes <= MAX_REPLICATED_BYTES || (textBytes <= MAX_BYTES && !replicated());
  }

  private boolean hasParts() {
    return Tables.holder(context.table(table).storage()) instanceof AbstractMergeTreeStorage;
  }

  private EngineException tooLarge(int limit) {
    return EngineException.of(
        ErrorCode.SET_SIZE_LIMIT_EXCEEDED,
        "table %s: the results of subqueries are stored in the mutation, and take more than %d"
            + " bytes; change fewer rows at a time",
        table.text(),
        limit);
  }

  private boolean replicated() {
    return context.engine().storage(table).table().flatMap(Table::replica).isPresent();
  }
}
