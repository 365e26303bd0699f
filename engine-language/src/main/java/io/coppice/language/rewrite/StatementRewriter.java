package io.coppice.language.rewrite;

import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.AttachTable;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CopyProducers;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTable.Source;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.Detach;
import io.coppice.language.statement.DictionaryClauses;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.DropProducer;
import io.coppice.language.statement.DropReplica;
import io.coppice.language.statement.ExchangeTables;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.SetProducer;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.SyncReplica;
import io.coppice.language.statement.SystemCommand;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.UndropTable;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.statement.Upsert;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Copies a statement that defines or changes tables, and visits its tables, partitions, expressions
 * and queries. A subclass overrides what it changes; by default nothing changes. The table that a
 * statement is about is visited first.
 *
 * <p>Other statements are returned as they are. So are the query of a projection, which is text,
 * and the options of a dictionary's source.
 */
public abstract class StatementRewriter {
  protected StatementRewriter() {}

  /** Rewrites the name of a table, outside of expressions and queries. */
  protected TableName table(TableName name) {
    return name;
  }

  /** Rewrites a whole expression. */
  protected Expression expression(Expression expression) {
    return expression;
  }

  /** Rewrites the query of AS SELECT. */
  protected Query.Body query(Query.Body body) {
    return body;
  }

  /** Rewrites the query of a view. */
  protected Query.Body viewQuery(Query.Body body) {
    return query(body);
  }

  /** Rewrites the partition of a command. */
  protected PartitionId partition(PartitionId partition) {
    return partition instanceof PartitionId.Value given
        ? new PartitionId.Value(expression(given.value()))
        : partition;
  }

  /** Rewrites a statement. */
  public Statement statement(Statement statement) {
    if (statement instanceof CreateTable s) {
      return create(s);
    } else if (statement instanceof Alter s) {
      return new Alter(table(s.table()), all(s.commands(), this::command), s.settings());
    } else if (statement instanceof DeleteRows s) {
      return new DeleteRows(
          table(s.table()), in(s.partition()), expression(s.where()), s.settings());
    } else if (statement instanceof UpdateRows s) {
      return new UpdateRows(table(s.table()), update(s.update()), s.settings());
    } else if (statement instanceof Upsert s) {
      return s.with(table(s.table()), query(s.source()), this::expression);
    } else if (statement instanceof OptimizeTable s) {
      return new OptimizeTable(
          table(s.table()),
          in(s.partition()),
          s.finalMerge(),
          s.deduplicate(),
          all(s.deduplicateBy(), this::expression),
          s.cleanup(),
          s.settings());
    } else if (statement instanceof TruncateTable s) {
      return new TruncateTable(table(s.table()), s.ifExists(), s.sync(), s.settings());
    } else if (statement instanceof Drop s && !s.database()) {
      return s.of(all(s.names(), this::table));
    } else if (statement instanceof Detach s && !s.database()) {
      return new Detach(false, table(s.name()), s.ifExists(), s.permanently(), s.sync(), s.kind());
    } else if (statement instanceof UndropTable s) {
      return new UndropTable(table(s.table()), s.uuid());
    } else if (statement instanceof AttachTable s) {
      return new AttachTable(table(s.table()), s.ifNotExists(), s.from());
    } else if (statement instanceof Rename s && !s.database()) {
      return new Rename(
          false,
          all(s.pairs(), p -> new Rename.Pair(table(p.from()), table(p.to()), p.ifExists())));
    } else if (statement instanceof ExchangeTables s) {
      return new ExchangeTables(table(s.first()), table(s.second()));
    } else if (statement instanceof SyncReplica s) {
      return new SyncReplica(table(s.table()), s.ifExists(), s.mode(), s.from());
    } else if (statement instanceof DropReplica s) {
      return new DropReplica(s.replica(), s.table().map(this::table), s.database(), s.path());
    } else if (statement instanceof DropProducer s) {
      return new DropProducer(s.producer(), table(s.table()));
    } else if (statement instanceof SetProducer s) {
      return new SetProducer(s.producer(), s.nextSequence(), table(s.table()));
    } else if (statement instanceof CopyProducers s) {
      return new CopyProducers(s.from().map(this::table), s.path(), table(s.table()));
    } else if (statement instanceof SystemCommand s) {
      return new SystemCommand(s.command(), s.table().map(this::table), s.settings());
    }
    return statement;
  }

  /** Rewrites a definition. */
  protected CreateTable create(CreateTable create) {
    TableName name = table(create.name());
    return new CreateTable(
        create.attach(),
        create.orReplace(),
        create.ifNotExists(),
        name.database(),
        name.table(),
        create.uuid(),
        all(create.columns(), this::column),
        all(create.indexes(), this::index),
        create.projections(),
        all(create.constraints(), this::constraint),
        create.engine().map(this::definition),
        create.partitionBy().map(this::expression),
        create.primaryKey().map(this::expression),
        create.orderBy().map(this::key),
        create.sampleBy().map(this::expression),
        all(create.ttl(), this::ttl),
        create.settings(),
        create.comment(),
        create.source().map(this::source),
        create.mustExist());
  }

  private Source source(Source source) {
    if (source instanceof Source.Like like) {
      return new Source.Like(table(like.table()), like.withRows());
    } else if (source instanceof Source.Rows rows) {
      return new Source.Rows(query(rows.body()), rows.empty());
    } else if (source instanceof Source.View view) {
      return view.with(viewQuery(view.body()), view.to().map(this::table));
    }
    DictionaryClauses d = (DictionaryClauses) source;
    List<DictionaryClauses.Attribute> attributes =
        all(
            d.attributes(),
            one ->
                new DictionaryClauses.Attribute(
                    one.fallback().map(this::expression),
                    one.expression().map(this::expression),
                    one.flags()));
    return new DictionaryClauses(
        attributes, d.key(), d.source(), d.lifetime(), d.layout(), d.range(), d.settings());
  }

  private Alter.Command command(Alter.Command command) {
    if (command instanceof Alter.AddColumn c) {
      return new Alter.AddColumn(column(c.column()), c.ifNotExists(), c.place());
    } else if (command instanceof Alter.ModifyColumn c) {
      return c.with(column(c.column()));
    } else if (command instanceof Alter.AddIndex c) {
      return new Alter.AddIndex(index(c.index()), c.ifNotExists(), c.place(), c.unique());
    } else if (command instanceof Alter.AddConstraint c) {
      return new Alter.AddConstraint(constraint(c.constraint()), c.ifNotExists());
    } else if (command instanceof Alter.SetStatistics c) {
      return new Alter.SetStatistics(
          c.modify(), c.ifNotExists(), c.columns(), all(c.types(), this::definition));
    } else if (command instanceof Alter.ModifyOrderBy c) {
      return new Alter.ModifyOrderBy(key(c.key()));
    } else if (command instanceof Alter.ModifySampleBy c) {
      return new Alter.ModifySampleBy(expression(c.expression()));
    } else if (command instanceof Alter.ModifyTtl c) {
      return new Alter.ModifyTtl(all(c.elements(), this::ttl));
    } else if (command instanceof Alter.ModifyQuery c) {
      return new Alter.ModifyQuery(viewQuery(c.query()));
    } else if (command instanceof Alter.Delete c) {
      return new Alter.Delete(in(c.partition()), expression(c.where()));
    } else if (command instanceof Alter.Update c) {
      return update(c);
    }
    return partitionCommand(command);
  }

  private Alter.Command partitionCommand(Alter.Command command) {
    if (command instanceof Alter.ClearElement c) {
      return new Alter.ClearElement(c.element(), c.name(), c.ifExists(), in(c.partition()));
    } else if (command instanceof Alter.MaterializeElement c) {
      return new Alter.MaterializeElement(c.element(), c.name(), c.ifExists(), in(c.partition()));
    } else if (command instanceof Alter.MaterializeTtl c) {
      return new Alter.MaterializeTtl(in(c.partition()));
    } else if (command instanceof Alter.ApplyDeletedMask c) {
      return new Alter.ApplyDeletedMask(in(c.partition()));
    } else if (command instanceof Alter.ApplyPatches c) {
      return new Alter.ApplyPatches(in(c.partition()));
    } else if (command instanceof Alter.DropPartition c) {
      return new Alter.DropPartition(partition(c.partition()), c.detached());
    } else if (command instanceof Alter.DetachPartition c) {
      return new Alter.DetachPartition(partition(c.partition()));
    } else if (command instanceof Alter.AttachPartition c) {
      return new Alter.AttachPartition(partition(c.partition()));
    } else if (command instanceof Alter.ReplacePartition c) {
      return new Alter.ReplacePartition(partition(c.partition()), table(c.from()), c.replace());
    } else if (command instanceof Alter.MovePartitionToTable c) {
      return new Alter.MovePartitionToTable(partition(c.partition()), table(c.to()));
    } else if (command instanceof Alter.MovePartitionToShard c) {
      return new Alter.MovePartitionToShard(partition(c.partition()), c.path());
    } else if (command instanceof Alter.MovePartitionToDisk c) {
      return new Alter.MovePartitionToDisk(partition(c.partition()), c.volume(), c.target());
    } else if (command instanceof Alter.FreezePartition c) {
      return new Alter.FreezePartition(in(c.partition()), c.name());
    } else if (command instanceof Alter.UnfreezePartition c) {
      return new Alter.UnfreezePartition(in(c.partition()), c.name());
    } else if (command instanceof Alter.FetchPartition c) {
      return new Alter.FetchPartition(partition(c.partition()), c.from());
    } else if (command instanceof Alter.ForgetPartition c) {
      return new Alter.ForgetPartition(partition(c.partition()));
    }
    return command;
  }

  private Alter.Update update(Alter.Update update) {
    return new Alter.Update(
        assignments(update.assignments()), in(update.partition()), expression(update.where()));
  }

  private List<CreateTable.Assignment> assignments(List<CreateTable.Assignment> given) {
    return all(
        given, set -> new CreateTable.Assignment(set.column(), expression(set.expression())));
  }

  private Column column(Column column) {
    return new Column(
        column.name(),
        column.type(),
        column
            .defaults()
            .map(one -> new Column.Default(one.kind(), one.expression().map(this::expression))),
        column.comment(),
        all(column.codecs(), this::definition),
        all(column.statistics(), this::definition),
        column.ttl().map(this::expiry),
        column.settings(),
        column.saysNotNull());
  }

  private CreateTable.Index index(CreateTable.Index index) {
    return new CreateTable.Index(
        index.name(),
        expression(index.expression()),
        definition(index.type()),
        index.granularity());
  }

  private CreateTable.Constraint constraint(CreateTable.Constraint constraint) {
    return new CreateTable.Constraint(
        constraint.name(), constraint.assume(), expression(constraint.expression()));
  }

  private CreateTable.SortingKey key(CreateTable.SortingKey key) {
    Expression changed = expression(key.expression());
    return new CreateTable.SortingKey(
        changed,
        key.anyDescending()
            ? key.descending()
            : Collections.nCopies(changed.keyElements().size(), false));
  }

  /** The time of a TTL, of a table or a column. */
  protected Expression expiry(Expression time) {
    return expression(time);
  }

  private CreateTable.TtlElement ttl(CreateTable.TtlElement element) {
    Expression time = expiry(element.expression());
    CreateTable.TtlAction action = element.action();
    if (action instanceof CreateTable.TtlAction.Delete delete) {
      action = new CreateTable.TtlAction.Delete(delete.where().map(this::expression));
    } else if (action instanceof CreateTable.TtlAction.GroupBy group) {
      action =
          new CreateTable.TtlAction.GroupBy(
              all(group.keys(), this::expression), assignments(group.assignments()));
    } else if (action instanceof CreateTable.TtlAction.Recompress recompress) {
      action = new CreateTable.TtlAction.Recompress(all(recompress.codecs(), this::definition));
    }
    return new CreateTable.TtlElement(time, action);
  }

  private Definition definition(Definition definition) {
    return new Definition(definition.name(), all(definition.arguments(), this::expression));
  }

  private Optional<PartitionId> in(Optional<PartitionId> partition) {
    return partition.map(this::partition);
  }

  private static <T> List<T> all(List<T> elements, UnaryOperator<T> change) {
    return elements.stream().map(change).toList();
  }
}
