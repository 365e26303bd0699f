package io.coppice.parts.create;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.type.DataType;
import io.coppice.parts.aggregate.AggregateFunctions;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.SemiStructuredSettings;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.table.TableSettings.Profile;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * What ClickHouse 26.7 asks of a CREATE TABLE beyond its syntax, with its codes. Of a table in the
 * classic profile only what old versions asked too. A table that it would refuse must not be built:
 * nothing could attach its parts. Tables that exist are not judged, since they may be from a time,
 * or made with settings, that allowed more.
 */
public final class CreateCheck {
  private final CreateTable create;
  private final TableDefinition table;
  private final ExpressionCompiler compiler;

  private CreateCheck(CreateTable create, TableDefinition table) {
    this.create = create;
    this.table = table;
    Map<String, DataType> types = new LinkedHashMap<>();
    table.columns().forEach(c -> types.put(c.name(), c.type()));
    this.compiler = ExpressionCompiler.of(types);
  }

  /**
   * Refuses a table that ClickHouse 26.7 would not create. Tables of ATTACH TABLE and those that
   * {@link TableDefinition#existing} made are not judged.
   *
   * @throws EngineException with ClickHouse's code, saying what is wrong
   */
  public static void check(TableDefinition table) {
    table
        .created()
        .ifPresent(
            create ->
                check(
                    create,
                    table,
                    ". ClickHouse refuses to create such a table; if it exists, use ATTACH TABLE",
                    true));
  }

  /**
   * Refuses what ClickHouse 26.7 would not make of a table by ALTER.
   *
   * @throws EngineException as {@link #check} does
   */
  public static void checkAltered(TableDefinition table) {
    table.created().ifPresent(create -> check(create, table, "", false));
  }

  /**
   * Refuses types, and keys that can't be made of the table's columns, whatever else is wrong.
   *
   * @throws EngineException UNKNOWN_IDENTIFIER for elements that columns do not have, and as
   *     functions refuse their arguments
   */
  public static void compileKeys(TableDefinition table) {
    table
        .created()
        .ifPresent(
            create -> {
              if (table.settings().profile() == Profile.MODERN) {
                TypeRules.check(table, create.settings());
              }
              new KeyRules(create, table, new CreateCheck(create, table).compiler).compile();
            });
  }

  private static void check(CreateTable create, TableDefinition table, String hint, boolean fresh) {
    CreateCheck check = new CreateCheck(create, table);
    try {
      boolean modern = table.settings().profile() == Profile.MODERN;
      check.names();
      if (modern) {
        TypeRules.check(table, create.settings());
        CodecRules.check(table, create.settings());
        StreamRules.check(table);
        SemiStructuredSettings.checkBuckets(create.settings());
      }
      check.defaults();
      EngineRules.check(table, create.settings());
      if (fresh && modern) {
        EngineRules.checkDimensions(table, create.settings());
      }
      new KeyRules(create, table, check.compiler).check();
      for (CreateTable.Index index : table.indexes()) {
        check.requireStored(
            TableDependencies.of(table).named(index.expression()), "index " + index.name());
      }
      IndexRules.check(
          table.indexes().subList(0, create.indexes().size()),
          table,
          TableKeys.ALLOW_SUSPICIOUS_INDICES.in(create.settings()),
          check.compiler);
      if (fresh) {
        ProjectionRules.check(create, table);
      }
      check.constraints();
      check.ttl();
    } catch (EngineException e) {
      String said =
          e.getMessage().startsWith("table ")
              ? e.getMessage()
              : "table " + table.name() + ": " + e.getMessage();
      throw new EngineException(
          e.code(), e.code() == ErrorCode.NOT_IMPLEMENTED ? said : said + hint, e);
    }
  }

  /** The expression, unless it uses what ClickHouse has and is missing here. */
  static Optional<TypedExpression> compiled(
      ExpressionCompiler compiler, Expression expression, String place) {
    try {
      return Optional.of(compiler.compile(expression));
    } catch (EngineException e) {
      if (e.code() == ErrorCode.NOT_IMPLEMENTED) {
        return Optional.empty();
      }
      throw e.within(place + " " + expression.text());
    }
  }

  private void names() {
    for (ColumnDefinition column : table.columns()) {
      if (column.name().isEmpty()) {
        throw EngineException.of(ErrorCode.SYNTAX_ERROR, "a column has an empty name");
      }
      if (RESERVED.contains(column.name())) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_COLUMN,
            "column %s has a name that MergeTree reserves; choose another",
            column.name());
      }
    }
    unique(
        "index",
        ErrorCode.ILLEGAL_INDEX,
        create.indexes().stream().map(CreateTable.Index::name).toList());
    unique(
        "projection",
        ErrorCode.ILLEGAL_PROJECTION,
        create.projections().stream().map(CreateTable.Projection::name).toList());
  }

  private static final Set<String> RESERVED =
      Set.of("_row_exists", "_block_number", "_block_offset");

  private static void unique(String what, ErrorCode code, List<String> names) {
    Set<String> seen = new HashSet<>();
    for (String name : names) {
      if (!seen.add(name)) {
        throw EngineException.of(code, "%s %s appears twice", what, name);
      }
    }
  }

  private void defaults() {
    for (ColumnDefinition column : table.columns()) {
      if (column.expression().isEmpty()) {
        continue;
      }
      try {
        ColumnExpression.of(
            column.name(),
            column.defaultKind().name(),
            column.type(),
            column.expression().get(),
            compiler);
      } catch (EngineException e) {
        if (e.code() != ErrorCode.NOT_IMPLEMENTED) {
          throw e;
        }
      }
    }
  }

  private void grouping(CreateTable.TtlAction.GroupBy group) {
    List<String> keys = table.primaryKey().stream().map(Expression::text).toList();
    List<String> given = group.keys().stream().map(Expression::text).toList();
    if (given.size() > keys.size() || !keys.subList(0, given.size()).equals(given)) {
      throw EngineException.of(
          ErrorCode.BAD_TTL_EXPRESSION,
          "TTL GROUP BY %s must be a prefix of the primary key %s",
          given,
          keys);
    }
    Set<String> assigned = new HashSet<>();
    for (CreateTable.Assignment assignment : group.assignments()) {
      if (!assigned.add(assignment.column())) {
        throw EngineException.of(
            ErrorCode.BAD_TTL_EXPRESSION, "TTL GROUP BY sets column %s twice", assignment.column());
      }
      if (!aggregates(assignment.expression())) {
        throw EngineException.of(
            ErrorCode.BAD_TTL_EXPRESSION,
            "TTL GROUP BY sets column %s without an aggregate function; wrap the value in one, such as sum() or any()",
            assignment.column());
      }
      if (table.column(assignment.column()).filter(ColumnDefinition::stored).isEmpty()) {
        throw EngineException.of(
            ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
            "TTL GROUP BY sets column %s, which is not a stored column of the table",
            assignment.column());
      }
    }
  }

  private static boolean aggregates(Expression expression) {
    return expression instanceof Expression.FunctionCall call
            && (AggregateFunctions.known(call.name())
                || ExpressionCompiler.aggregate(call.name()).isPresent())
        || expression.children().stream().anyMatch(CreateCheck::aggregates);
  }

  private void constraints() {
    for (CreateTable.Constraint constraint : create.constraints()) {
      requireStored(
          TableDependencies.of(table).named(constraint.expression()),
          "constraint " + constraint.name());
      compiled(compiler, constraint.expression(), "constraint " + constraint.name());
    }
  }

  private void requireStored(Set<String> names, String user) {
    for (String name : names) {
      if (table.column(name).filter(column -> !column.stored()).isPresent()) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_IDENTIFIER,
            "%s uses column %s, which is not stored, because it is ALIAS or EPHEMERAL; use stored columns only",
            user,
            name);
      }
    }
  }

  private void ttl() {
    long deleting =
        create.ttl().stream()
            .filter(
                e -> e.action() instanceof CreateTable.TtlAction.Delete d && d.where().isEmpty())
            .count();
    if (deleting > 1) {
      throw EngineException.of(
          ErrorCode.BAD_TTL_EXPRESSION,
          "%d TTL rules delete rows without a WHERE, but at most one may; combine them",
          deleting);
    }
    for (CreateTable.TtlElement element : create.ttl()) {
      if (element.action() instanceof CreateTable.TtlAction.GroupBy group) {
        grouping(group);
      } else if (element.action() instanceof CreateTable.TtlAction.Recompress recompress) {
        CodecChain.parse(
            recompress.codecs().stream().map(Definition::text).collect(Collectors.joining(", ")));
      }
    }
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> keys = dependencies.keyColumns();
    for (TableDefinition.TtlRule rule : table.ttl()) {
      if (rule.kind() == TableDefinition.TtlKind.COLUMN) {
        if (keys.contains(rule.column())) {
          throw EngineException.of(
              ErrorCode.ILLEGAL_COLUMN,
              "column %s is used in a key and has a TTL; only other columns may expire, so remove this column's TTL",
              rule.column());
        }
      }
      requireStored(dependencies.ttlInputs(rule), "TTL " + rule.expression().text());
      Optional<TypedExpression> compiled = compiled(compiler, rule.expression(), "TTL");
      rule.where().ifPresent(w -> compiled(compiler, w, "TTL WHERE"));
      if (compiled.isEmpty()) {
        continue;
      }
      if (compiled.get().columns().isEmpty()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "TTL %s uses no column of the table; base it on a date or time column",
            rule.expression().text());
      }
      DataType type = compiled.get().type();
      if (!type.isDateOrInstant()) {
        throw EngineException.of(
            ErrorCode.BAD_TTL_EXPRESSION,
            "TTL %s has type %s, expected a date or a time",
            rule.expression().text(),
            type.text());
      }
    }
  }
}
