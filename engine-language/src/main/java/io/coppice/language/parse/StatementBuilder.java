package io.coppice.language.parse;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.AttachTable;
import io.coppice.language.statement.CheckTable;
import io.coppice.language.statement.CopyProducers;
import io.coppice.language.statement.CreateDatabase;
import io.coppice.language.statement.CreateFunction;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Detach;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.DropDatabaseReplica;
import io.coppice.language.statement.DropFunction;
import io.coppice.language.statement.DropProducer;
import io.coppice.language.statement.DropReplica;
import io.coppice.language.statement.ExchangeTables;
import io.coppice.language.statement.Exists;
import io.coppice.language.statement.Explain;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.Kill;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Rename;
import io.coppice.language.statement.RestoreDatabaseReplica;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.SetProducer;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.statement.Show;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.SyncDatabaseReplica;
import io.coppice.language.statement.SyncReplica;
import io.coppice.language.statement.SystemCommand;
import io.coppice.language.statement.TableKind;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.TruncateTable;
import io.coppice.language.statement.UndropTable;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.statement.UseDatabase;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.antlr.v4.runtime.tree.TerminalNode;

/** The trees of statements other than CREATE TABLE and queries. */
final class StatementBuilder {

  private final TreeBuilder expressions;
  private final QueryBuilder queries;

  StatementBuilder(TreeBuilder expressions) {
    this.expressions = expressions;
    this.queries = new QueryBuilder(expressions);
  }

  Statement statement(ClickHouseParser.StatementContext node) {
    if (node.query() != null) {
      return queries.query(node.query());
    }
    if (node.rowsQuery() != null) {
      return Query.of(queries.rows(node.rowsQuery()));
    }
    if (node.explain() != null) {
      return explain(node.explain());
    }
    if (node.createTable() != null) {
      return createTable(node.createTable());
    }
    if (node.attachView() != null) {
      ClickHouseParser.AttachViewContext view = node.attachView();
      return on(
          view.onCluster(),
          new AttachTable(
              QueryBuilder.tableName(view.tableName()), view.EXISTS() != null, Optional.empty()));
    }
    if (node.createView() != null) {
      return on(
          node.createView().onCluster(),
          new CreateTableBuilder(expressions).build(node.createView()));
    }
    if (node.createDictionary() != null) {
      ClickHouseParser.CreateDictionaryContext create = node.createDictionary();
      return on(
          create.onCluster(),
          create.ATTACH() != null && create.attribute().isEmpty()
              ? new AttachTable(
                  QueryBuilder.tableName(create.tableName()),
                  create.EXISTS() != null,
                  Optional.empty())
              : new DictionaryBuilder(expressions).build(create));
    }
    if (node.functionStatement() != null) {
      return on(node.functionStatement().onCluster(), function(node.functionStatement()));
    }
    if (node.databaseStatement() != null) {
      return database(node.databaseStatement());
    }
    if (node.tableStatement() != null) {
      return table(node.tableStatement());
    }
    if (node.renameStatement() != null) {
      return rename(node.renameStatement());
    }
    if (node.alter() != null) {
      return alter(node.alter());
    }
    if (node.showStatement() != null) {
      Show show = show(node.showStatement());
      Map<String, Literal> settings = new LinkedHashMap<>(show.settings());
      settings.putAll(expressions.settings(node.setting()));
      return new Show(
          show.kind(), show.full(), show.name(), show.filter(), show.format(), settings);
    }
    return node.describeStatement() != null
        ? describe(node.describeStatement())
        : other(node.otherStatement());
  }

  private static Statement on(ClickHouseParser.OnClusterContext cluster, Statement statement) {
    if (cluster == null) {
      return statement;
    }
    String name =
        cluster.identifier() != null
            ? TreeBuilder.name(cluster.identifier())
            : TreeBuilder.string(cluster.STRING().getSymbol());
    return new OnCluster(name, statement);
  }

  private static TableName database(ClickHouseParser.IdentifierContext node) {
    return TableName.of(TreeBuilder.name(node));
  }

  Explain explain(ClickHouseParser.ExplainContext node) {
    return new Explain(
        node.kind == null
            ? Explain.Kind.PLAN
            : Explain.Kind.valueOf(node.kind.getText().toUpperCase(Locale.ROOT)),
        expressions.options(node.explainOption()),
        statement(node.statement()));
  }

  private Statement function(ClickHouseParser.FunctionStatementContext node) {
    String name = TreeBuilder.name(node.identifier());
    if (node.DROP() != null) {
      return new DropFunction(name, node.EXISTS() != null);
    }
    Expression written = expressions.expression(node.expression());
    Expression definition =
        node.arrow == null ? written.bare() : new Expression.Lambda(List.of(), written);
    if (!(definition instanceof Expression.Lambda lambda)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "function %s: expected (parameters) -> expression, found %s",
          name,
          written.text());
    }
    return new CreateFunction(name, lambda, node.REPLACE() != null, node.EXISTS() != null);
  }

  private static TableKind kind(ClickHouseParser.TableKindContext node) {
    if (node != null && node.DICTIONARY() != null) {
      return TableKind.DICTIONARY;
    }
    return node == null || (node.TEMPORARY() == null && node.VIEW() == null)
        ? TableKind.TABLE
        : node.VIEW() != null ? TableKind.VIEW : TableKind.TEMPORARY_TABLE;
  }

  private static void refuseCluster(ClickHouseParser.OnClusterContext cluster) {
    if (cluster != null) {
      throw SyntaxErrors.error(cluster.getStart(), "no ON CLUSTER for a temporary table");
    }
  }

  private Statement createTable(ClickHouseParser.CreateTableContext node) {
    if (node.TEMPORARY() != null) {
      refuseCluster(node.onCluster());
      if (node.ATTACH() != null) {
        throw SyntaxErrors.error(node.getStart(), "CREATE before TEMPORARY");
      }
      return new CreateTemporaryTable(new CreateTableBuilder(expressions).build(node));
    }
    boolean known =
        node.tableElement().isEmpty()
            && node.tableClause().isEmpty()
            && node.AS().isEmpty()
            && node.ATTACH() != null
            && node.UUID() == null;
    if (!known) {
      return on(node.onCluster(), new CreateTableBuilder(expressions).build(node));
    }
    return on(
        node.onCluster(),
        new AttachTable(
            QueryBuilder.tableName(node.tableName(0)),
            node.EXISTS() != null,
            node.FROM() == null
                ? Optional.empty()
                : Optional.of(TreeBuilder.string(node.STRING(0).getSymbol()))));
  }

  private Statement database(ClickHouseParser.DatabaseStatementContext node) {
    if (node instanceof ClickHouseParser.CreateDatabaseContext create) {
      int strings = create.UUID() == null ? 0 : 1;
      return on(
          create.onCluster(),
          new CreateDatabase(
              create.ATTACH() != null,
              create.EXISTS() != null,
              TreeBuilder.name(create.identifier()),
              create.UUID() == null
                  ? Optional.empty()
                  : Optional.of(TreeBuilder.string(create.STRING(0).getSymbol())),
              Optional.ofNullable(create.function())
                  .map(new CreateTableBuilder(expressions)::definition),
              create.COMMENT() == null
                  ? Optional.empty()
                  : Optional.of(TreeBuilder.string(create.STRING(strings).getSymbol())),
              expressions.settings(create.setting())));
    }
    if (node instanceof ClickHouseParser.CreateSchemaContext create) {
      word(create.ID(), "SCHEMA");
      return new CreateDatabase(
          false,
          create.EXISTS() != null,
          TreeBuilder.name(create.identifier()),
          Optional.empty(),
          Optional.empty(),
          Optional.empty(),
          Map.of());
    }
    if (node instanceof ClickHouseParser.DropSchemaContext drop) {
      word(drop.ID(0), "SCHEMA");
      boolean ifEmpty =
          drop.behavior == null || word(drop.ID(1), "CASCADE", "RESTRICT").equals("RESTRICT");
      return new Drop(
          true, List.of(database(drop.identifier())), drop.EXISTS() != null, ifEmpty, false);
    }
    if (node instanceof ClickHouseParser.DropDatabaseContext drop) {
      return on(
          drop.onCluster(),
          new Drop(
              true,
              List.of(database(drop.identifier())),
              drop.EXISTS() != null,
              drop.EMPTY() != null,
              drop.SYNC() != null || drop.DELAY() != null,
              expressions.settings(drop.setting())));
    }
    ClickHouseParser.DetachDatabaseContext detach = (ClickHouseParser.DetachDatabaseContext) node;
    return on(
        detach.onCluster(),
        new Detach(
            true,
            database(detach.identifier()),
            detach.EXISTS() != null,
            detach.PERMANENTLY() != null,
            false));
  }

  private Statement table(ClickHouseParser.TableStatementContext node) {
    if (node instanceof ClickHouseParser.DropTableContext drop) {
      if (drop.tableKind().TEMPORARY() != null) {
        refuseCluster(drop.onCluster());
      }
      return on(
          drop.onCluster(),
          new Drop(
              false,
              drop.tableName().stream().map(QueryBuilder::tableName).toList(),
              drop.EXISTS() != null,
              drop.EMPTY() != null,
              drop.SYNC() != null || drop.DELAY() != null,
              expressions.settings(drop.setting()),
              kind(drop.tableKind())));
    }
    if (node instanceof ClickHouseParser.DetachTableContext detach) {
      return on(
          detach.onCluster(),
          new Detach(
              false,
              QueryBuilder.tableName(detach.tableName()),
              detach.EXISTS() != null,
              detach.PERMANENTLY() != null,
              detach.SYNC() != null || detach.DELAY() != null,
              detach.VIEW() != null
                  ? TableKind.VIEW
                  : detach.DICTIONARY() != null ? TableKind.DICTIONARY : TableKind.TABLE));
    }
    if (node instanceof ClickHouseParser.UndropTableContext undrop) {
      return on(
          undrop.onCluster(),
          new UndropTable(
              QueryBuilder.tableName(undrop.tableName()),
              Optional.ofNullable(undrop.STRING())
                  .map(uuid -> TreeBuilder.string(uuid.getSymbol()))));
    }
    if (node instanceof ClickHouseParser.TruncateTableContext truncate) {
      return on(
          truncate.onCluster(),
          new TruncateTable(
              QueryBuilder.tableName(truncate.tableName()),
              truncate.EXISTS() != null,
              truncate.SYNC() != null || truncate.DELAY() != null,
              expressions.settings(truncate.setting())));
    }
    if (node instanceof ClickHouseParser.CheckTableContext check) {
      return new CheckTable(
          QueryBuilder.tableName(check.tableName()),
          optionalPartition(check.partition(), check.PART() == null ? null : check.STRING()),
          expressions.settings(check.setting()),
          format(check.formatName()));
    }
    if (node instanceof ClickHouseParser.OptimizeTableContext optimize) {
      return on(
          optimize.onCluster(),
          new OptimizeTable(
              QueryBuilder.tableName(optimize.tableName()),
              optionalPartition(optimize.partition(), null),
              optimize.FINAL() != null || optimize.force != null,
              optimize.DEDUPLICATE() != null,
              expressions.arguments(optimize.arguments()),
              optimize.CLEANUP() != null,
              expressions.settings(optimize.setting())));
    }
    if (node instanceof ClickHouseParser.CommentOnContext comment) {
      return comment(comment);
    }
    if (node instanceof ClickHouseParser.MergeRowsContext merge) {
      return new UpsertBuilder(expressions).merge(merge);
    }
    if (node instanceof ClickHouseParser.UpdateRowsContext update) {
      if (update.furtherTables() != null) {
        return new UpsertBuilder(expressions).update(update);
      }
      RowChangeBuilder rows =
          new RowChangeBuilder(expressions, update.tableName(), update.tableAlias());
      return on(
          update.onCluster(),
          new UpdateRows(
              QueryBuilder.tableName(update.tableName()),
              new Alter.Update(
                  update.columnUpdate().stream().map(rows::assignment).toList(),
                  optionalPartition(update.partition(), null),
                  rows.condition(update.expression())),
              expressions.settings(update.setting())));
    }
    ClickHouseParser.DeleteRowsContext delete = (ClickHouseParser.DeleteRowsContext) node;
    if (delete.furtherTables() != null) {
      return new UpsertBuilder(expressions).delete(delete);
    }
    if (delete.WHERE() == null && delete.tableAlias() != null && delete.tableAlias().AS() == null) {
      // The word may be a condition whose WHERE is missing or mistyped.
      throw SyntaxErrors.error(delete.tableAlias().getStart(), "WHERE, or AS before an alias");
    }
    return on(
        delete.onCluster(),
        new DeleteRows(
            QueryBuilder.tableName(delete.tableName()),
            optionalPartition(delete.partition(), null),
            new RowChangeBuilder(expressions, delete.tableName(), delete.tableAlias())
                .condition(delete.expression()),
            expressions.settings(delete.setting())));
  }

  /** COMMENT ON is another spelling of an ALTER. */
  private static Statement comment(ClickHouseParser.CommentOnContext node) {
    List<String> names = names(node.identifier());
    int parts = names.size() - (node.COLUMN() == null ? 0 : 1);
    if (parts < 1 || parts > 2) {
      throw SyntaxErrors.error(
          node.identifier(0).getStart(), node.COLUMN() == null ? "a table" : "table.column");
    }
    String text = node.STRING() == null ? "" : TreeBuilder.string(node.STRING().getSymbol());
    return new Alter(
        parts == 1 ? TableName.of(names.get(0)) : TableName.of(names.get(0), names.get(1)),
        List.of(
            node.COLUMN() == null
                ? new Alter.ModifyComment(text)
                : new Alter.CommentColumn(names.get(parts), false, text)),
        Map.of());
  }

  private Statement rename(ClickHouseParser.RenameStatementContext node) {
    if (node instanceof ClickHouseParser.RenameTablesContext rename) {
      List<Rename.Pair> pairs =
          rename.renamePair().stream()
              .map(
                  pair ->
                      new Rename.Pair(
                          QueryBuilder.tableName(pair.tableName(0)),
                          QueryBuilder.tableName(pair.tableName(1)),
                          pair.EXISTS() != null))
              .toList();
      return on(rename.onCluster(), new Rename(false, pairs));
    }
    if (node instanceof ClickHouseParser.RenameDatabaseContext rename) {
      return on(
          rename.onCluster(),
          new Rename(
              true,
              List.of(
                  new Rename.Pair(
                      database(rename.identifier(0)),
                      database(rename.identifier(1)),
                      rename.EXISTS() != null))));
    }
    ClickHouseParser.ExchangeTablesContext exchange = (ClickHouseParser.ExchangeTablesContext) node;
    return on(
        exchange.onCluster(),
        new ExchangeTables(
            QueryBuilder.tableName(exchange.tableName(0)),
            QueryBuilder.tableName(exchange.tableName(1))));
  }

  // ALTER

  private Statement alter(ClickHouseParser.AlterContext node) {
    if (node.RENAME() != null) {
      TableName from = QueryBuilder.tableName(node.tableName());
      TableName to = new TableName(from.database(), TreeBuilder.name(node.identifier()));
      return on(node.onCluster(), new Rename(false, List.of(new Rename.Pair(from, to, false))));
    }
    return on(
        node.onCluster(),
        new Alter(
            alteredTable(node),
            node.ALTER() == null ? List.of(indexCommand(node)) : commands(node.alterItem()),
            expressions.settings(node.setting())));
  }

  private TableName alteredTable(ClickHouseParser.AlterContext node) {
    if (node.tableName() != null) {
      return QueryBuilder.tableName(node.tableName());
    } else if (!expressions.isStandard()) {
      throw UnservedWords.error("DROP INDEX without ON and without standard_sql", node.getStart());
    }
    return TableName.of(StandardNodes.ANY_TABLE);
  }

  /** CREATE INDEX and DROP INDEX are other spellings of an ALTER. */
  private Alter.Command indexCommand(ClickHouseParser.AlterContext node) {
    ClickHouseParser.IdentifierContext name =
        node.getChild(ClickHouseParser.IdentifierContext.class, 0);
    boolean conditional = node.getToken(ClickHouseParser.EXISTS, 0) != null;
    if (node.getStart().getType() == ClickHouseParser.DROP) {
      return new Alter.DropElement(Alter.Element.INDEX, TreeBuilder.name(name), conditional);
    }

    // A skip index has no order, so ASC and DESC change nothing.
    CreateTableBuilder definitions = new CreateTableBuilder(expressions);
    Expression key = definitions.sortingKey(node.direction()).expression().bare();
    if (node.function() == null && key.keyElements().size() == 1) {
      key = key.keyElements().get(0);
    }
    return new Alter.AddIndex(
        definitions.index(name, key, node.function(), node.NUMBER()),
        conditional,
        Optional.empty(),
        node.UNIQUE() != null);
  }

  List<Alter.Command> commands(List<ClickHouseParser.AlterItemContext> items) {
    return items.stream().flatMap(item -> commands(item.alterCommand()).stream()).toList();
  }

  private List<Alter.Command> commands(ClickHouseParser.AlterCommandContext node) {
    return node instanceof ClickHouseParser.DropElementContext drop
        ? elements(drop)
        : List.of(command(node));
  }

  private List<Alter.Command> elements(ClickHouseParser.DropElementContext node) {
    Alter.Element element = Alter.Element.valueOf(node.what.getText().toUpperCase(Locale.ROOT));
    boolean ifExists = node.EXISTS() != null;
    Optional<PartitionId> partition = optionalPartition(node.partition(), null);
    if (node.columnName().size() > 1 && element != Alter.Element.STATISTICS) {
      throw SyntaxErrors.error(node.columnName(1).getStart(), "one name; repeat the command");
    }
    boolean drop = node.kind.getType() == ClickHouseParser.DROP;
    if (drop && partition.isPresent()) {
      throw SyntaxErrors.error(node.IN().getSymbol(), "CLEAR instead of DROP for one partition");
    }
    List<Alter.Command> commands = new ArrayList<>();
    for (ClickHouseParser.ColumnNameContext column : node.columnName()) {
      String name = CreateTableBuilder.columnName(column);
      commands.add(
          switch (node.kind.getType()) {
            case ClickHouseParser.DROP -> new Alter.DropElement(element, name, ifExists);
            case ClickHouseParser.CLEAR ->
                new Alter.ClearElement(element, name, ifExists, partition);
            default -> new Alter.MaterializeElement(element, name, ifExists, partition);
          });
    }
    return commands;
  }

  private Alter.Command command(ClickHouseParser.AlterCommandContext node) {
    CreateTableBuilder definitions = new CreateTableBuilder(expressions);
    if (node instanceof ClickHouseParser.AddColumnContext add) {
      return new Alter.AddColumn(
          definitions.column(add.columnSpec()), add.EXISTS() != null, place(add.place()));
    }
    if (node instanceof ClickHouseParser.ModifyColumnContext modify) {
      return modifyColumn(modify);
    }
    if (node instanceof ClickHouseParser.RenameColumnContext rename) {
      return new Alter.RenameColumn(
          CreateTableBuilder.columnName(rename.columnName(0)),
          CreateTableBuilder.columnName(rename.columnName(1)),
          rename.EXISTS() != null);
    }
    if (node instanceof ClickHouseParser.CommentColumnContext comment) {
      return new Alter.CommentColumn(
          CreateTableBuilder.columnName(comment.columnName()),
          comment.EXISTS() != null,
          TreeBuilder.string(comment.STRING().getSymbol()));
    }
    if (node instanceof ClickHouseParser.AddIndexContext index) {
      return new Alter.AddIndex(
          definitions.index(
              index.identifier(),
              expressions.expression(index.expression()),
              index.function(),
              index.NUMBER()),
          index.EXISTS() != null,
          place(index.place()));
    }
    if (node instanceof ClickHouseParser.AddConstraintContext constraint) {
      return new Alter.AddConstraint(
          new CreateTable.Constraint(
              TreeBuilder.name(constraint.identifier()),
              constraint.kind.getType() == ClickHouseParser.ASSUME,
              expressions.expression(constraint.expression())),
          constraint.EXISTS() != null);
    }
    if (node instanceof ClickHouseParser.AddProjectionContext projection) {
      return new Alter.AddProjection(
          definitions.projection(projection.identifier(), projection.projectionBody()),
          projection.EXISTS() != null,
          place(projection.place()));
    }
    if (node instanceof ClickHouseParser.SetStatisticsContext statistics) {
      return new Alter.SetStatistics(
          statistics.kind.getType() == ClickHouseParser.MODIFY,
          statistics.EXISTS() != null,
          statistics.identifier().stream().map(TreeBuilder::name).toList(),
          definitions.definitions(statistics.function()));
    }
    return tableCommand(node, definitions);
  }

  private Alter.Command tableCommand(
      ClickHouseParser.AlterCommandContext node, CreateTableBuilder definitions) {
    if (node instanceof ClickHouseParser.ModifyOrderByContext order) {
      return new Alter.ModifyOrderBy(definitions.sortingKey(order.direction()));
    }
    if (node instanceof ClickHouseParser.ModifySampleByContext sample) {
      return new Alter.ModifySampleBy(expressions.expression(sample.expression()));
    }
    if (node instanceof ClickHouseParser.RemoveFromTableContext remove) {
      boolean sample = remove.what.getType() == ClickHouseParser.SAMPLE;
      if (sample == (remove.BY() == null)) {
        throw SyntaxErrors.error(remove.getStop(), "REMOVE SAMPLE BY or REMOVE TTL");
      }
      return sample ? new Alter.RemoveSampleBy() : new Alter.RemoveTtl();
    }
    if (node instanceof ClickHouseParser.ModifyTtlContext ttl) {
      return new Alter.ModifyTtl(ttl.ttlElement().stream().map(definitions::ttl).toList());
    }
    if (node instanceof ClickHouseParser.MaterializeTtlContext ttl) {
      return new Alter.MaterializeTtl(optionalPartition(ttl.partition(), null));
    }
    if (node instanceof ClickHouseParser.ModifySettingContext setting) {
      return new Alter.ModifySetting(expressions.settings(setting.setting()));
    }
    if (node instanceof ClickHouseParser.ResetSettingContext setting) {
      return new Alter.ResetSetting(names(setting.identifier()));
    }
    if (node instanceof ClickHouseParser.ModifyQueryContext query) {
      word(query.ID(), "QUERY");
      JoinBuilder.refuseNatural(query.selectUnion());
      return new Alter.ModifyQuery(queries.union(query.selectUnion()));
    }
    if (node instanceof ClickHouseParser.ModifyCommentContext comment) {
      return new Alter.ModifyComment(TreeBuilder.string(comment.STRING().getSymbol()));
    }
    if (node instanceof ClickHouseParser.DeleteMutationContext delete) {
      return new Alter.Delete(
          optionalPartition(delete.partition(), null), expressions.expression(delete.expression()));
    }
    if (node instanceof ClickHouseParser.UpdateMutationContext update) {
      return new Alter.Update(
          assignments(update.assignment()),
          optionalPartition(update.partition(), null),
          expressions.expression(update.expression()));
    }
    return partitionCommand(node);
  }

  private List<CreateTable.Assignment> assignments(List<ClickHouseParser.AssignmentContext> all) {
    return all.stream()
        .map(
            a ->
                new CreateTable.Assignment(
                    TreeBuilder.name(a.identifier()), expressions.expression(a.expression())))
        .toList();
  }

  private Alter.Command partitionCommand(ClickHouseParser.AlterCommandContext node) {
    if (node instanceof ClickHouseParser.PartitionCommandContext command) {
      return ofKind(command);
    }
    if (node instanceof ClickHouseParser.ReplacePartitionContext replace) {
      return new Alter.ReplacePartition(
          partition(replace.partition(), null), QueryBuilder.tableName(replace.tableName()), true);
    }
    if (node instanceof ClickHouseParser.MovePartitionContext move) {
      boolean part = move.PART() != null;
      PartitionId partition = partition(move.partition(), part ? move.STRING(0) : null);
      if (move.ID() != null) {
        word(move.ID(), "TABLE", "DISK", "VOLUME", "SHARD");
        return new Alter.MovePartitionToShard(
            partition, TreeBuilder.string(move.STRING(part ? 1 : 0).getSymbol()));
      }
      return move.tableName() != null
          ? new Alter.MovePartitionToTable(partition, QueryBuilder.tableName(move.tableName()))
          : new Alter.MovePartitionToDisk(
              partition,
              move.kind.getType() == ClickHouseParser.VOLUME,
              TreeBuilder.string(move.STRING(part ? 1 : 0).getSymbol()));
    }
    if (node instanceof ClickHouseParser.FreezePartitionContext freeze) {
      return new Alter.FreezePartition(
          optionalPartition(freeze.partition(), null),
          freeze.STRING() == null
              ? Optional.empty()
              : Optional.of(TreeBuilder.string(freeze.STRING().getSymbol())));
    }
    if (node instanceof ClickHouseParser.UnfreezePartitionContext unfreeze) {
      return new Alter.UnfreezePartition(
          optionalPartition(unfreeze.partition(), null),
          TreeBuilder.string(unfreeze.STRING().getSymbol()));
    }
    if (node instanceof ClickHouseParser.ApplyPendingContext apply) {
      Optional<PartitionId> partition = optionalPartition(apply.partition(), null);
      String words = String.join(" ", apply.words.stream().map(word -> word.getText()).toList());
      if (words.equalsIgnoreCase("DELETED MASK")) {
        return new Alter.ApplyDeletedMask(partition);
      }
      if (words.equalsIgnoreCase("PATCHES")) {
        return new Alter.ApplyPatches(partition);
      }
      throw SyntaxErrors.error(apply.words.get(0), "DELETED MASK or PATCHES");
    }
    if (node instanceof ClickHouseParser.ForgetPartitionContext forget) {
      return new Alter.ForgetPartition(partition(forget.partition(), null));
    }
    ClickHouseParser.FetchPartitionContext fetch = (ClickHouseParser.FetchPartitionContext) node;
    boolean part = fetch.PART() != null;
    return new Alter.FetchPartition(
        partition(fetch.partition(), part ? fetch.STRING(0) : null),
        TreeBuilder.string(fetch.STRING(part ? 1 : 0).getSymbol()));
  }

  private Alter.Command ofKind(ClickHouseParser.PartitionCommandContext node) {
    PartitionId partition = partition(node.partition(), node.PART() == null ? null : node.STRING());
    int kind = node.kind.getType();
    if (node.DETACHED() != null && kind != ClickHouseParser.DROP) {
      throw SyntaxErrors.error(node.DETACHED().getSymbol(), "DROP before DETACHED");
    }
    if (node.FROM() != null) {
      if (kind != ClickHouseParser.ATTACH || partition instanceof PartitionId.Part) {
        throw SyntaxErrors.error(node.FROM().getSymbol(), "FROM after ATTACH PARTITION only");
      }
      return new Alter.ReplacePartition(partition, QueryBuilder.tableName(node.tableName()), false);
    }
    return switch (kind) {
      case ClickHouseParser.DROP -> new Alter.DropPartition(partition, node.DETACHED() != null);
      case ClickHouseParser.DETACH -> new Alter.DetachPartition(partition);
      default -> new Alter.AttachPartition(partition);
    };
  }

  private Alter.Command modifyColumn(ClickHouseParser.ModifyColumnContext node) {
    String name = CreateTableBuilder.columnName(node.columnName());
    boolean ifExists = node.EXISTS() != null;
    ClickHouseParser.ColumnChangeContext change = node.columnChange();
    if (change instanceof ClickHouseParser.ChangeColumnContext properties) {
      return new CreateTableBuilder(expressions)
          .change(name, properties, ifExists, place(node.place()));
    }
    if (node.place() != null) {
      throw SyntaxErrors.error(
          node.place().getStart(), "FIRST or AFTER only together with a new type");
    }
    if (change instanceof ClickHouseParser.SetDefaultContext value) {
      return value.expression() == null
          ? new Alter.RemoveProperty(name, ifExists, Alter.Property.DEFAULT)
          : new CreateTableBuilder(expressions)
              .defaultOf(name, expressions.expression(value.expression()), ifExists);
    }
    if (change instanceof ClickHouseParser.SetNotNullContext notNull) {
      if (!expressions.isStandard()) {
        throw UnservedWords.error(
            "SET or DROP NOT NULL without standard_sql (give the column's new type instead)",
            change.getStart());
      }
      return new Alter.ModifyColumnSetting(
          name,
          ifExists,
          Map.of(StandardNodes.NOT_NULL, new Literal.BoolLiteral(notNull.SET() != null)));
    }
    if (change instanceof ClickHouseParser.RemovePropertyContext remove) {
      return new Alter.RemoveProperty(
          name, ifExists, Alter.Property.valueOf(remove.kind.getText().toUpperCase(Locale.ROOT)));
    }
    if (change instanceof ClickHouseParser.ColumnSettingContext setting) {
      return new Alter.ModifyColumnSetting(name, ifExists, expressions.settings(setting.setting()));
    }
    return new Alter.ResetColumnSetting(
        name, ifExists, names(((ClickHouseParser.ColumnResetSettingContext) change).identifier()));
  }

  private static Optional<Alter.Place> place(ClickHouseParser.PlaceContext node) {
    if (node == null) {
      return Optional.empty();
    }
    return Optional.of(
        node.FIRST() != null
            ? new Alter.Place.First()
            : new Alter.Place.After(CreateTableBuilder.columnName(node.columnName())));
  }

  private static List<String> names(List<ClickHouseParser.IdentifierContext> nodes) {
    return nodes.stream().map(TreeBuilder::name).toList();
  }

  private Optional<PartitionId> optionalPartition(
      ClickHouseParser.PartitionContext partition, TerminalNode part) {
    return partition == null && part == null
        ? Optional.empty()
        : Optional.of(partition(partition, part));
  }

  private PartitionId partition(ClickHouseParser.PartitionContext partition, TerminalNode part) {
    if (partition == null) {
      return new PartitionId.Part(TreeBuilder.string(part.getSymbol()));
    }
    if (partition.ALL() != null) {
      return new PartitionId.All();
    }
    return partition.STRING() != null
        ? new PartitionId.Id(TreeBuilder.string(partition.STRING().getSymbol()))
        : new PartitionId.Value(expressions.expression(partition.expression()));
  }

  // SHOW, DESCRIBE, EXISTS and the rest

  private Show show(ClickHouseParser.ShowStatementContext node) {
    if (node instanceof ClickHouseParser.ShowCreateContext create) {
      boolean database = create.DATABASE() != null;
      return new Show(
          database
              ? Show.Kind.CREATE_DATABASE
              : Show.Kind.valueOf("CREATE_" + kind(create.tableKind()).name()),
          false,
          Optional.of(QueryBuilder.tableName(create.tableName())),
          Show.Filter.ALL,
          format(create.formatName()),
          expressions.settings(create.setting()));
    }
    if (node instanceof ClickHouseParser.ShowTemporaryContext tables) {
      return new Show(
          Show.Kind.TEMPORARY_TABLES,
          false,
          Optional.empty(),
          filter(tables.showFilter()),
          format(tables.formatName()));
    }
    if (node instanceof ClickHouseParser.ShowTablesContext tables) {
      boolean from = tables.FROM() != null || tables.IN() != null;
      return new Show(
          Show.Kind.TABLES,
          tables.FULL() != null,
          from ? Optional.of(database(tables.identifier())) : Optional.empty(),
          filter(tables.showFilter()),
          format(tables.formatName()));
    }
    if (node instanceof ClickHouseParser.ShowDatabasesContext databases) {
      return new Show(
          Show.Kind.DATABASES,
          false,
          Optional.empty(),
          filter(databases.showFilter()),
          format(databases.formatName()));
    }
    if (node instanceof ClickHouseParser.ShowColumnsContext columns) {
      TableName table = QueryBuilder.tableName(columns.tableName());
      String words =
          String.join(" ", columns.words.stream().map(word -> word.getText()).toList())
              .toUpperCase(Locale.ROOT)
              .replaceFirst("^EXTENDED ", "");
      Show.Kind kind =
          switch (words) {
            case "COLUMNS", "FIELDS", "FULL COLUMNS", "FULL FIELDS" -> Show.Kind.COLUMNS;
            case "INDEX", "INDEXES", "INDICES", "KEYS" -> Show.Kind.INDEXES;
            case "DICTIONARIES" -> Show.Kind.DICTIONARIES;
            default ->
                throw SyntaxErrors.error(
                    columns.words.get(0), "TABLES, COLUMNS, INDEXES or DICTIONARIES");
          };
      return new Show(
          kind,
          words.startsWith("FULL"),
          Optional.of(
              columns.identifier() == null
                  ? table
                  : TableName.of(TreeBuilder.name(columns.identifier()), table.table())),
          filter(columns.showFilter()),
          format(columns.formatName()));
    }
    if (node instanceof ClickHouseParser.ShowOneContext one) {
      return new Show(
          one.SETTING() != null ? Show.Kind.SETTING : Show.Kind.CLUSTER,
          false,
          Optional.of(
              one.STRING() == null
                  ? database(one.identifier())
                  : TableName.of(TreeBuilder.string(one.STRING().getSymbol()))),
          Show.Filter.ALL,
          format(one.formatName()));
    }
    if (node instanceof ClickHouseParser.ShowSettingsContext settings) {
      return new Show(
          settings.CHANGED() == null ? Show.Kind.SETTINGS : Show.Kind.CHANGED_SETTINGS,
          false,
          Optional.empty(),
          filter(settings.showFilter()),
          format(settings.formatName()));
    }
    ClickHouseParser.ShowOtherContext other = (ClickHouseParser.ShowOtherContext) node;
    Show.Kind kind =
        switch (TreeBuilder.name(other.identifier()).toUpperCase(Locale.ROOT)) {
          case "ENGINES" -> Show.Kind.ENGINES;
          case "DICTIONARIES" -> Show.Kind.DICTIONARIES;
          case "CLUSTERS" -> Show.Kind.CLUSTERS;
          case "MERGES" -> Show.Kind.MERGES;
          case "FUNCTIONS" -> Show.Kind.FUNCTIONS;
          case "PROCESSLIST" -> Show.Kind.PROCESSLIST;
          case "ACCESS",
              "GRANTS",
              "POLICIES",
              "PRIVILEGES",
              "PROFILES",
              "QUOTA",
              "QUOTAS",
              "ROLES",
              "USERS" ->
              throw UnservedWords.error(
                  "showing users, roles or grants", other.identifier().getStart());
          default ->
              throw SyntaxErrors.error(
                  other.identifier().getStart(),
                  "CREATE, TABLES, DATABASES, COLUMNS, SETTINGS, ENGINES, FUNCTIONS or"
                      + " PROCESSLIST");
        };
    return new Show(
        kind, false, Optional.empty(), filter(other.showFilter()), format(other.formatName()));
  }

  private Show.Filter filter(ClickHouseParser.ShowFilterContext node) {
    return new Show.Filter(
        node.STRING() == null
            ? Optional.empty()
            : Optional.of(TreeBuilder.string(node.STRING().getSymbol())),
        node.NOT() != null,
        node.kind != null && node.kind.getType() == ClickHouseParser.ILIKE,
        Optional.ofNullable(node.expression()).map(expressions::expression),
        node.NUMBER() == null
            ? Optional.empty()
            : Optional.of(QueryBuilder.count(node.NUMBER().getSymbol())));
  }

  private static Optional<String> format(ClickHouseParser.FormatNameContext node) {
    return Optional.ofNullable(node).map(n -> TreeBuilder.named(n.getStart()));
  }

  private Statement describe(ClickHouseParser.DescribeStatementContext node) {
    if (node instanceof ClickHouseParser.ExistsTableContext exists) {
      return new Exists(
          exists.DATABASE() != null,
          QueryBuilder.tableName(exists.tableName()),
          format(exists.formatName()),
          kind(exists.tableKind()));
    }
    ClickHouseParser.DescribeTableContext describe = (ClickHouseParser.DescribeTableContext) node;
    Select.Source source;
    if (describe.tableName() != null) {
      source =
          new Select.Source.Table(QueryBuilder.tableName(describe.tableName()), Optional.empty());
    } else if (describe.STRING() != null) {
      source = QueryBuilder.file(describe.STRING(), Optional.empty());
    } else if (describe.tableFunction() != null) {
      source =
          new Select.Source.Function(queries.function(describe.tableFunction()), Optional.empty());
    } else {
      source = new Select.Source.Subquery(queries.union(describe.selectUnion()), Optional.empty());
    }
    return new DescribeTable(
        source, expressions.settings(describe.setting()), format(describe.formatName()));
  }

  private Statement other(ClickHouseParser.OtherStatementContext node) {
    if (node instanceof ClickHouseParser.UseDatabaseContext use) {
      return new UseDatabase(TreeBuilder.name(use.identifier()));
    }
    if (node instanceof ClickHouseParser.SetSettingsContext set) {
      return new SetSettings(expressions.settings(set.setting()));
    }
    if (node instanceof ClickHouseParser.KillContext kill) {
      return on(
          kill.onCluster(),
          new Kill(
              kill.ID() != null && word(kill.ID(), "MUTATION", "QUERY").equals("QUERY"),
              expressions.expression(kill.expression()),
              kill.SYNC() != null
                  ? Kill.Mode.SYNC
                  : kill.TEST() != null ? Kill.Mode.TEST : Kill.Mode.ASYNC,
              format(kill.formatName())));
    }
    if (node instanceof ClickHouseParser.BackupContext backup) {
      return on(
          backup.onCluster(),
          new BackupBuilder(expressions, one -> partition(one, null)).statement(backup));
    }
    if (node instanceof ClickHouseParser.SyncReplicaContext sync) {
      return on(sync.onCluster(), syncReplica(sync));
    }
    if (node instanceof ClickHouseParser.DatabaseReplicaContext replica) {
      return on(replica.onCluster(), databaseReplica(replica));
    }
    if (node instanceof ClickHouseParser.DropDatabaseReplicaContext drop) {
      return on(drop.onCluster(), dropDatabaseReplica(drop));
    }
    if (node instanceof ClickHouseParser.DropReplicaContext drop) {
      return on(drop.onCluster(), dropReplica(drop));
    }
    if (node instanceof ClickHouseParser.SetProducerContext set) {
      return setProducer(set);
    }
    if (node instanceof ClickHouseParser.CopyProducersContext copy) {
      return copyProducers(copy);
    }
    if (node instanceof ClickHouseParser.ReloadNamedContext reload) {
      word(reload.ID(), "RELOAD");
      return on(
          reload.onCluster(),
          new SystemCommand(
              "RELOAD DICTIONARY",
              Optional.of(Parser.tableName(TreeBuilder.string(reload.STRING().getSymbol())))));
    }
    if (node instanceof ClickHouseParser.SystemUnfreezeContext unfreeze) {
      String name = TreeBuilder.string(unfreeze.STRING().getSymbol());
      if (name.isEmpty()) {
        throw SyntaxErrors.error(unfreeze.STRING().getSymbol(), "the name of a backup");
      }
      return new SystemCommand(SystemCommand.UNFREEZE, Optional.of(TableName.of(name)));
    }
    if (node instanceof ClickHouseParser.WaitDdlContext wait) {
      String command = word(wait.ID(0), "WAIT") + " " + word(wait.ID(1), "DDL");
      String entry = TreeBuilder.string(wait.STRING().getSymbol());
      return new SystemCommand(command, Optional.of(TableName.of(entry)));
    }
    ClickHouseParser.SystemCommandContext system = (ClickHouseParser.SystemCommandContext) node;
    SystemCommand command = system(system);
    return on(
        system.onCluster(),
        new SystemCommand(
            command.command(), command.table(), expressions.settings(system.setting())));
  }

  private static Statement syncReplica(ClickHouseParser.SyncReplicaContext node) {
    if (!node.ID(0).getText().equalsIgnoreCase("REPLICA")) {
      throw UnservedWords.error("SYSTEM SYNC " + node.ID(0).getText(), node.getStart());
    }
    SyncReplica.Mode mode = SyncReplica.Mode.DEFAULT;
    if (node.ID(1) != null) {
      mode =
          SyncReplica.Mode.valueOf(
              node.FROM() == null
                  ? word(node.ID(1), "STRICT", "LIGHTWEIGHT", "PULL")
                  : word(node.ID(1), "LIGHTWEIGHT"));
    }
    return new SyncReplica(
        QueryBuilder.tableName(node.tableName()),
        node.EXISTS() != null,
        mode,
        node.STRING().stream().map(name -> TreeBuilder.string(name.getSymbol())).toList());
  }

  private static Statement databaseReplica(ClickHouseParser.DatabaseReplicaContext node) {
    word(node.ID(0), "REPLICA");
    String database = TreeBuilder.name(node.identifier());
    if (node.ID(1) != null) {
      if (node.SYNC() == null) {
        throw SyntaxErrors.error(node.ID(1).getSymbol(), "the end of the statement");
      }
      word(node.ID(1), "STRICT");
    }
    return node.SYNC() == null
        ? new RestoreDatabaseReplica(database)
        : new SyncDatabaseReplica(database, node.ID(1) != null);
  }

  private static Statement dropDatabaseReplica(ClickHouseParser.DropDatabaseReplicaContext node) {
    word(node.ID(0), "REPLICA");
    Optional<String> shard = Optional.empty();
    Optional<String> path = Optional.empty();
    for (int i = 1; i < node.ID().size(); i++) {
      Optional<String> value = Optional.of(TreeBuilder.string(node.STRING(i).getSymbol()));
      boolean last = i == node.ID().size() - 1 && node.identifier() == null;
      String[] expected =
          i == 2
              ? new String[] {"ZKPATH"}
              : last ? new String[] {"SHARD", "ZKPATH"} : new String[] {"SHARD"};
      if (word(node.ID(i), expected).equals("SHARD")) {
        shard = value;
      } else {
        path = value;
      }
    }
    return new DropDatabaseReplica(
        TreeBuilder.string(node.STRING(0).getSymbol()),
        shard,
        Optional.ofNullable(node.identifier()).map(TreeBuilder::name),
        path,
        node.TABLES() != null);
  }

  private static Statement dropReplica(ClickHouseParser.DropReplicaContext node) {
    String[] kinds =
        node.tableName() == null ? new String[] {"REPLICA"} : new String[] {"REPLICA", "PRODUCER"};
    if (word(node.ID(0), kinds).equals("PRODUCER")) {
      return new DropProducer(
          TreeBuilder.string(node.STRING(0).getSymbol()), QueryBuilder.tableName(node.tableName()));
    }
    if (node.ID(1) != null) {
      word(node.ID(1), "ZKPATH");
    }
    return new DropReplica(
        TreeBuilder.string(node.STRING(0).getSymbol()),
        Optional.ofNullable(node.tableName()).map(name -> QueryBuilder.tableName(name)),
        Optional.ofNullable(node.identifier()).map(TreeBuilder::name),
        Optional.ofNullable(node.STRING(1)).map(path -> TreeBuilder.string(path.getSymbol())));
  }

  private static Statement setProducer(ClickHouseParser.SetProducerContext node) {
    word(node.ID(), "PRODUCER");
    try {
      return new SetProducer(
          TreeBuilder.string(node.STRING().getSymbol()),
          Long.parseLong(node.NUMBER().getText()),
          QueryBuilder.tableName(node.tableName()));
    } catch (NumberFormatException e) {
      throw SyntaxErrors.error(node.NUMBER().getSymbol(), "a sequence number below 2^63");
    }
  }

  private static Statement copyProducers(ClickHouseParser.CopyProducersContext node) {
    word(node.ID(0), "COPY");
    word(node.ID(1), "PRODUCERS");
    if (node.STRING() == null) {
      return new CopyProducers(
          Optional.of(QueryBuilder.tableName(node.tableName(0))),
          Optional.empty(),
          QueryBuilder.tableName(node.tableName(1)));
    }
    word(node.ID(2), "ZKPATH");
    return new CopyProducers(
        Optional.empty(),
        Optional.of(TreeBuilder.string(node.STRING().getSymbol())),
        QueryBuilder.tableName(node.tableName(0)));
  }

  /** A name that must be one of these words, in capitals. */
  private static String word(TerminalNode name, String... expected) {
    String word = name.getText().toUpperCase(Locale.ROOT);
    if (!List.of(expected).contains(word)) {
      throw SyntaxErrors.error(name.getSymbol(), String.join(" or ", expected));
    }
    return word;
  }

  private static SystemCommand system(ClickHouseParser.SystemCommandContext node) {
    List<String> words = names(node.identifier());
    // With a dot the last two words are one name.
    boolean dotted = node.children.stream().anyMatch(child -> child.getText().equals("."));
    if (node.tableName() != null) {
      words = Stream.concat(words.stream(), names(node.tableName().identifier()).stream()).toList();
      dotted = node.tableName().identifier().size() > 1;
    }
    int end = words.size() - (dotted ? 2 : 1);
    String command = String.join(" ", words.subList(0, end)).toUpperCase(Locale.ROOT);
    if (SystemCommand.Kind.of(command).filter(SystemCommand.Kind::takesName).isPresent()) {
      String table = words.get(words.size() - 1);
      return new SystemCommand(
          command, Optional.of(dotted ? TableName.of(words.get(end), table) : TableName.of(table)));
    }
    if (dotted) {
      throw SyntaxErrors.error(node.getStart(), "a SYSTEM command that is about a table");
    }
    return new SystemCommand(String.join(" ", words), Optional.empty());
  }

  // INSERT

  Insert insert(ClickHouseParser.InsertContext node) {
    int strings = 0;
    Optional<String> infile = Optional.empty();
    Optional<String> compression = Optional.empty();
    if (node.INFILE() != null) {
      infile = Optional.of(TreeBuilder.string(node.STRING(strings++).getSymbol()));
      if (node.COMPRESSION() != null) {
        compression = Optional.of(TreeBuilder.string(node.STRING(strings).getSymbol()));
      }
    }
    Map<String, Literal> settings = expressions.settings(node.setting());
    Insert.Source source;
    if (node.selectUnion() != null) {
      source =
          new Insert.Source.Rows(
              new Query(
                  queries.union(node.selectUnion()),
                  Optional.empty(),
                  Map.of(),
                  format(node.formatName())));
    } else if (node.VALUES() != null) {
      source = new Insert.Source.Data(Optional.of("Values"));
    } else {
      source = new Insert.Source.Data(format(node.formatName()));
    }
    return new Insert(
        Optional.ofNullable(node.tableName()).map(QueryBuilder::tableName),
        Optional.<Expression.FunctionCall>empty()
            .or(() -> Optional.ofNullable(node.tableFunction()).map(queries::function)),
        node.insertColumns() == null
            ? List.of()
            : node.insertColumns().insertColumn().stream()
                .map(StatementBuilder::insertColumn)
                .toList(),
        infile,
        compression,
        settings,
        source,
        Optional.ofNullable(node.expression()).map(expressions::expression));
  }

  private static Insert.InsertColumn insertColumn(ClickHouseParser.InsertColumnContext node) {
    return node.columnName() != null
        ? new Insert.InsertColumn.Named(CreateTableBuilder.columnName(node.columnName()))
        : new Insert.InsertColumn.AllExcept(TreeBuilder.excepted(node.columnsModifier()));
  }
}
