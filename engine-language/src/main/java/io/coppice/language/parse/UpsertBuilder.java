package io.coppice.language.parse;

import io.coppice.language.expression.Expression;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Upsert;
import io.coppice.language.statement.Upsert.Action;
import io.coppice.language.statement.Upsert.Filling;
import io.coppice.language.statement.Upsert.Form;
import io.coppice.language.statement.Upsert.Match;
import io.coppice.language.statement.Upsert.When;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.antlr.v4.runtime.CommonTokenStream;
import org.antlr.v4.runtime.ParserRuleContext;

/** The trees of the statements that are an {@link Upsert}. */
final class UpsertBuilder {
  private final TreeBuilder expressions;
  private final QueryBuilder queries;

  UpsertBuilder(TreeBuilder expressions) {
    this.expressions = expressions;
    this.queries = new QueryBuilder(expressions);
  }

  /** The ON CONFLICT of an INSERT, or null. One that follows some rows of VALUES is read here. */
  static ClickHouseParser.OnConflictContext conflict(
      ClickHouseParser.InsertContext insert,
      List<ClickHouseParser.ArgumentsContext> rows,
      CommonTokenStream tokens) {
    return !rows.isEmpty() && tokens.LA(1) == ClickHouseParser.ON
        ? Parser.tree(tokens, ClickHouseParser::onConflict)
        : insert.onConflict();
  }

  /**
   * Whether an INSERT is an upsert.
   *
   * @param conflict null if it has no ON CONFLICT
   */
  static boolean isOne(
      ClickHouseParser.InsertContext insert, ClickHouseParser.OnConflictContext conflict) {
    if (conflict == null && insert.OR() == null && insert.as != null) {
      throw SyntaxErrors.error(insert.as.getStart(), "an alias only with ON CONFLICT");
    }
    return conflict != null || insert.OR() != null;
  }

  /**
   * @param rows those of VALUES
   */
  Upsert insert(
      ClickHouseParser.InsertContext node,
      List<ClickHouseParser.ArgumentsContext> rows,
      ClickHouseParser.OnConflictContext conflict) {
    StandardForms.require(node.ignore, "IGNORE", "REPLACE or IGNORE");
    if (node.OR() != null && conflict != null) {
      throw SyntaxErrors.error(conflict.getStart(), "no ON CONFLICT after INSERT OR");
    } else if (node.tableName() == null) {
      throw UnservedWords.error("an upsert into a table function", node.getStart());
    } else if (node.INFILE() != null
        || node.formatName() != null
        || (rows.isEmpty() && node.selectUnion() == null)) {
      throw UnservedWords.error(
          "an upsert of data in a format (use VALUES or a query instead)", node.getStart());
    }
    List<String> columns = columns(node.insertColumns());
    When matched;
    if (node.REPLACE() != null) {
      matched = When.copying(Match.MATCHED, Action.UPDATE, columns);
    } else if (conflict == null || conflict.UPDATE() == null) {
      matched = When.of(Match.MATCHED, Optional.empty(), Action.DO_NOTHING);
    } else {
      matched =
          When.setting(
              Match.MATCHED,
              expression(conflict.expression()),
              assignments(node.tableName(), alias(node.as), conflict.columnUpdate()));
    }
    if (conflict != null) {
      StandardForms.require(conflict.conflict, "CONFLICT", "CONFLICT");
      StandardForms.require(conflict.doing, "DO", "DO");
      StandardForms.require(conflict.nothing, "NOTHING", "NOTHING or UPDATE");
    }
    return new Upsert(
        Form.INSERT,
        QueryBuilder.tableName(node.tableName()),
        alias(node.as),
        rows.isEmpty() ? queries.union(node.selectUnion()) : queries.rows(rows),
        QueryBuilder.names(conflict == null ? null : conflict.columnAliases()),
        Optional.empty(),
        List.of(matched, When.copying(Match.NOT_MATCHED, Action.INSERT, columns)),
        expressions.settings(node.setting()));
  }

  Upsert update(ClickHouseParser.UpdateRowsContext node) {
    refuse(node.onCluster(), node.partition(), Form.UPDATE);
    Optional<String> alias = alias(node.tableAlias());
    return new Upsert(
        Form.UPDATE,
        QueryBuilder.tableName(node.tableName()),
        alias,
        tables(node.furtherTables()),
        List.of(),
        expression(node.expression()),
        List.of(
            When.setting(
                Match.MATCHED,
                Optional.empty(),
                assignments(node.tableName(), alias, node.columnUpdate()))),
        expressions.settings(node.setting()));
  }

  Upsert delete(ClickHouseParser.DeleteRowsContext node) {
    refuse(node.onCluster(), node.partition(), Form.DELETE);
    return new Upsert(
        Form.DELETE,
        QueryBuilder.tableName(node.tableName()),
        alias(node.tableAlias()),
        tables(node.furtherTables()),
        List.of(),
        expression(node.expression()),
        List.of(When.of(Match.MATCHED, Optional.empty(), Action.DELETE)),
        expressions.settings(node.setting()));
  }

  Upsert merge(ClickHouseParser.MergeRowsContext node) {
    StandardForms.require(node.getStart(), "MERGE", "a statement");
    refuse(node.onCluster(), null, Form.MERGE);
    List<When> cases = new ArrayList<>();
    for (ClickHouseParser.MergeCaseContext written : node.mergeCase()) {
      When next = when(node, written);
      if (cases.stream()
          .anyMatch(one -> one.match() == next.match() && one.condition().isEmpty())) {
        throw SyntaxErrors.error(
            written.getStart(),
            "no further WHEN of this kind, because an earlier one without a condition takes all its rows");
      }
      cases.add(next);
    }
    return new Upsert(
        Form.MERGE,
        QueryBuilder.tableName(node.tableName()),
        alias(node.tableAlias()),
        new JoinBuilder(expressions, queries)
            .tables(node.source(), node.sampling(), node.joinGroup(), List.of(), List.of()),
        QueryBuilder.names(node.columnAliases()),
        expression(node.expression()),
        cases,
        expressions.settings(node.setting()));
  }

  private When when(
      ClickHouseParser.MergeRowsContext merge, ClickHouseParser.MergeCaseContext node) {
    Match match = match(node);
    Optional<Expression> condition = expression(node.expression());
    ClickHouseParser.MergeActionContext then = node.mergeAction();
    if (then.doing != null) {
      StandardForms.require(then.doing, "DO", "UPDATE, DELETE, INSERT or DO NOTHING");
      StandardForms.require(then.nothing, "NOTHING", "NOTHING");
      return When.of(match, condition, Action.DO_NOTHING);
    } else if ((then.INSERT() != null) != (match == Match.NOT_MATCHED)) {
      throw SyntaxErrors.error(
          then.getStart(),
          match == Match.NOT_MATCHED ? "INSERT or DO NOTHING" : "UPDATE, DELETE or DO NOTHING");
    } else if (then.DELETE() != null) {
      return When.of(match, condition, Action.DELETE);
    } else if (!then.columnUpdate().isEmpty()) {
      return When.setting(
          match,
          condition,
          assignments(merge.tableName(), alias(merge.tableAlias()), then.columnUpdate()));
    } else if (match == Match.NOT_MATCHED_BY_SOURCE) {
      throw SyntaxErrors.error(then.getStop(), "SET with values, because no source row is there");
    }
    StandardForms.require(then.position, "POSITION", "NAME or POSITION");
    return new When(
        match,
        condition,
        then.INSERT() != null ? Action.INSERT : Action.UPDATE,
        columns(then.insertColumns()),
        then.VALUES() != null
            ? Filling.LISTED
            : then.NAME() != null ? Filling.BY_NAME : Filling.BY_POSITION,
        then.valueRow() == null
            ? List.of()
            : then.valueRow().arguments().direction().stream()
                .map(expressions::withoutDirection)
                .toList());
  }

  private static Match match(ClickHouseParser.MergeCaseContext node) {
    StandardForms.require(node.matched, "MATCHED", "MATCHED");
    StandardForms.require(node.side, "SOURCE|TARGET", "SOURCE or TARGET");
    if (node.NOT() == null && node.side != null) {
      throw SyntaxErrors.error(node.BY().getSymbol(), "AND or THEN");
    } else if (node.NOT() == null) {
      return Match.MATCHED;
    }
    return node.side != null && node.side.getText().equalsIgnoreCase("SOURCE")
        ? Match.NOT_MATCHED_BY_SOURCE
        : Match.NOT_MATCHED;
  }

  private static void refuse(
      ClickHouseParser.OnClusterContext cluster,
      ClickHouseParser.PartitionContext partition,
      Form form) {
    if (cluster != null) {
      throw UnservedWords.error(form.words() + " with ON CLUSTER", cluster.getStart());
    } else if (partition != null) {
      throw UnservedWords.error(form.words() + " with IN PARTITION", partition.getStart());
    }
  }

  private Select tables(ClickHouseParser.FurtherTablesContext node) {
    return new JoinBuilder(expressions, queries)
        .tables(node.source(), node.sampling(), node.joinGroup(), node.commaJoin(), node.join());
  }

  private List<CreateTable.Assignment> assignments(
      ClickHouseParser.TableNameContext table,
      Optional<String> alias,
      List<ClickHouseParser.ColumnUpdateContext> nodes) {
    return nodes.stream()
        .map(
            node ->
                new CreateTable.Assignment(
                    RowChangeBuilder.column(table, alias, node),
                    expressions.expression(node.assignment().expression())))
        .toList();
  }

  private static List<String> columns(ClickHouseParser.InsertColumnsContext node) {
    List<String> names = new ArrayList<>();
    if (node != null) {
      for (ClickHouseParser.InsertColumnContext column : node.insertColumn()) {
        if (column.columnName() == null) {
          throw SyntaxErrors.error(column.getStart(), "the name of a column");
        }
        names.add(CreateTableBuilder.columnName(column.columnName()));
      }
    }
    return names;
  }

  private static Optional<String> alias(ParserRuleContext node) {
    return Optional.ofNullable(node).map(given -> TreeBuilder.named(given.getStop()));
  }

  private Optional<Expression> expression(ClickHouseParser.ExpressionContext node) {
    return Optional.ofNullable(node).map(expressions::expression);
  }
}
