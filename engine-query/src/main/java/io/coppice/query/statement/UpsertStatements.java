package io.coppice.query.statement;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.statement.Upsert;
import io.coppice.parts.write.PartitionLimit;
import io.coppice.query.InputTable;
import io.coppice.query.access.StatementRules;
import io.coppice.query.context.Context;
import io.coppice.query.insert.Inserts;
import io.coppice.query.resolve.EarlierChanges;
import io.coppice.query.standard.StandardStatements;
import io.coppice.query.standard.UpsertBinder;
import io.coppice.query.upsert.ParameterRows;
import io.coppice.query.upsert.UpsertPlan;
import io.coppice.query.upsert.UpsertPlan.Action;
import io.coppice.query.upsert.UpsertRun;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntConsumer;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;

/** Binds, checks and runs one upsert, in its transaction. */
public final class UpsertStatements {
  private static final String APPENDED = "appended rows";

  private final Context context;
  private final Function<InsertRoute, InsertSettings> insertSettings;
  private boolean hasChanged;
  private long count;
  private long insertedBytes;

  UpsertStatements(Context context) {
    this(context, route -> settings(context, route));
  }

  /** Each statement of a batch has only one partition. */
  private static InsertSettings settings(Context context, InsertRoute route) {
    InsertSettings settings = Inserts.settings(context, route);
    return ParameterRows.of(context).isPresent()
        ? settings.withPartitions(PartitionLimit.NONE)
        : settings;
  }

  private UpsertStatements(Context context, Function<InsertRoute, InsertSettings> insertSettings) {
    this.context = context;
    this.insertSettings = insertSettings;
  }

  /** Runs INSERT OR REPLACE for the batch of an appender. */
  public static long replace(
      Context plain, TableName table, InsertSettings settings, VectorSchemaRoot batch)
      throws IOException {
    Upsert upsert =
        Upsert.replacing(
            table,
            batch.getSchema().getFields().stream().map(Field::getName).toList(),
            Select.of(
                List.of(new Expression.Asterisk()),
                new Select.Source.Table(TableName.of(APPENDED), Optional.empty())));
    Map<String, Literal> all = new LinkedHashMap<>(settings.conversions());
    all.put(QueryKeys.STANDARD_SQL.name(), Literal.IntegerLiteral.of(1));
    Context context =
        StandardStatements.context(
            plain.under(all).withInput(APPENDED, InputTable.ofArrow(batch)), upsert, false);
    return new UpsertStatements(context, any -> settings).run(upsert).writtenRows();
  }

  /** The result counts the rows that it has inserted, updated or deleted. */
  StatementResult run(Upsert upsert) throws IOException {
    requireSupported(upsert);
    Optional<ParameterRows> batch = ParameterRows.of(context);
    if (batch.isEmpty()) {
      runOnce(checked(UpsertBinder.bind(context, upsert)), set -> {});
    } else {
      runBatch(upsert, batch.get());
    }
    return insertedBytes == 0
        ? StatementResult.written(count)
        : StatementResult.of(new InsertResult(count, List.of(), insertedBytes, 0, 0));
  }

  private void runBatch(Upsert upsert, ParameterRows batch) throws IOException {
    batch.forgetCounts();
    try {
      UpsertPlan plan = checked(UpsertBinder.bind(context, upsert));
      if (plan.batch().isPresent()) {
        batch.inRounds(context, plan.batch().get(), counting -> runOnce(plan, counting));
      }
    } catch (EngineException e) {
      // The sets then run one by one. That gives their results, or tells which one fails.
      if (hasChanged || !batch.mayRunSinglyAfter(e)) {
        throw e;
      }
    }
  }

  private void requireSupported(Upsert upsert) {
    if (!QueryKeys.STANDARD_SQL.in(context.settings())
        || context.snapshot().transaction().isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s is supported only in standard SQL mode; run SET %s = 1 first",
          upsert.form().words(),
          QueryKeys.STANDARD_SQL);
    }
    if (new Inserts(context).namesRows()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s is never deduplicated, so it does not support %s or the coppice_producer"
              + " settings; leave them out",
          upsert.form().words(),
          InsertKeys.INSERT_DEDUPLICATION_TOKEN);
    }
  }

  /** Each action needs what its plain statement would. The query checks what it reads. */
  private UpsertPlan checked(UpsertPlan plan) throws IOException {
    for (Action action : plan.actions()) {
      Statement plain = plain(plan.table(), action);
      if (context.login().isPresent()) {
        StatementDeclarations.of(plain).check(new StatementRules(context), plain);
      }
      if (plain instanceof Insert insert) {
        new Safeguards(context).check(insert);
      } else if (new DatabaseStatements(context).logs(plain)) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "an upsert would change the rows of %s on only one replica of its Replicated database; insert the new rows into a ReplicatedReplacingMergeTree table, and read it with FINAL",
            plan.table().text());
      }
    }
    Expression read = new Expression.Subquery(plan.query(), true);
    EarlierChanges.await(context, new DeleteRows(plan.table(), Optional.empty(), read, Map.of()));
    // No deduplication depends on the order of its rows, so the planner may choose any.
    context.read().noteOnlyAnswers();
    return plan;
  }

  private static Statement plain(TableName table, Action action) {
    Literal any = Literal.IntegerLiteral.of(1);
    return switch (action.kind()) {
      case INSERT ->
          new Insert(
              Optional.of(table),
              Optional.empty(),
              action.named().stream()
                  .<Insert.InsertColumn>map(Insert.InsertColumn.Named::new)
                  .toList(),
              Optional.empty(),
              Optional.empty(),
              Map.of(),
              new Insert.Source.Data(Optional.empty()));
      case UPDATE, MOVE, KEEP ->
          new UpdateRows(
              table,
              new Alter.Update(
                  action.named().stream()
                      .map(name -> new CreateTable.Assignment(name, any))
                      .toList(),
                  Optional.empty(),
                  any),
              Map.of());
      case DELETE -> new DeleteRows(table, Optional.empty(), any, Map.of());
    };
  }

  private void runOnce(UpsertPlan plan, IntConsumer counting) throws IOException {
    try (UpsertRun run = new UpsertRun(context, plan, insertSettings)) {
      run.read(counting);
      hasChanged = true;
      count += run.apply();
      insertedBytes += run.insertedBytes();
    }
  }
}
