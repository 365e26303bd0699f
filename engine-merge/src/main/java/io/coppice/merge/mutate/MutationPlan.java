package io.coppice.merge.mutate;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.compile.Effects;
import io.coppice.expression.compile.SafeCalls;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.expression.TypedExpression;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.write.ColumnRewriter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * What commands do to the rows of one part, found out as ClickHouse finds it out. Immutable.
 *
 * @param steps in order
 * @param written columns that get new values, or that the part does not hold yet
 * @param deletes whether rows may go
 * @param materialized names of skip indexes that are to be there afterwards
 * @param ttl whether the TTL is carried out, with all times found out anew
 * @param expires whether rows may go by it
 * @param dueBySeconds what expires after this time is left
 * @param touched the condition by which a part has rows of interest; empty if every part has
 */
record MutationPlan(
    List<RowStep> steps,
    Map<String, ColumnDefinition> written,
    boolean deletes,
    Set<String> materialized,
    boolean ttl,
    boolean expires,
    long dueBySeconds,
    Optional<Expression> touched) {

  /** Holds the result of a random condition. No UTF-8 text has this unpaired surrogate. */
  private static final ColumnDefinition CHOSEN =
      ColumnDefinition.of("\uD800chosen", PlainType.UINT8);

  /** Whether a command is about rows, not about the table's definition. */
  static boolean serves(Command command) {
    return command instanceof Alter.Delete
        || command instanceof Alter.MaterializeTtl
        || command instanceof Alter.ApplyDeletedMask
        || command instanceof Alter.ApplyPatches
        || command instanceof Alter.Update
        || command instanceof Alter.MaterializeElement materialize
            && (materialize.element() == Alter.Element.COLUMN
                || materialize.element() == Alter.Element.INDEX);
  }

  /** The plan of commands, which {@link #serves} knows, for a part. */
  static MutationPlan of(
      LoadedPart part,
      TableDefinition table,
      List<Command> commands,
      MutationOptions options,
      Surroundings surroundings) {
    Planner planner = new Planner(part::holds, table, surroundings);
    planner.dueBySeconds = options.dueBySeconds();
    planner.recomputesDependents = options.recomputesDependents();
    part.patches().forEach(planner::add);
    commands.forEach(planner::add);
    if (options.blockNumber()) {
      planner.keep(VirtualColumns.BLOCK_NUMBER);
    }
    if (options.blockOffset()) {
      planner.keep(VirtualColumns.BLOCK_OFFSET);
    }
    return planner.plan();
  }

  /**
   * The steps of earlier commands, and then those of later ones for only the rows that these match.
   *
   * @param checking the definition by which the later commands compute defaults and aliases
   */
  static MutationPlan ofTrial(
      LoadedPart part,
      TableDefinition table,
      List<Command> earlier,
      TableDefinition checking,
      List<Command> later,
      Surroundings surroundings) {
    Planner first = new Planner(part::holds, table, surroundings);
    earlier.stream().filter(MutationPlan::serves).forEach(first::add);
    Planner second = new Planner(part::holds, checking, surroundings);
    second.staleAliases = true;
    later.stream().filter(MutationPlan::serves).forEach(second::add);
    Optional<Expression> matched = second.plan().touched();
    if (matched.isPresent()) {
      first.refresh(matched.get());
      first.steps.add(
          new RowStep.Delete(
              first.compiler.compile(
                  FunctionCall.of(
                      "if",
                      matched.get(),
                      Literal.IntegerLiteral.of(0),
                      Literal.IntegerLiteral.of(1)))));
    }
    if (first.written.containsKey(VirtualColumns.ROW_EXISTS)) {
      first.dropMarked();
    }
    first.steps.addAll(second.steps);
    first.conditions.addAll(second.conditions);
    first.everyPart |= second.everyPart;
    return first.plan();
  }

  /** Finds out whether commands can be carried out on parts of a table. */
  static void check(TableDefinition table, List<Command> commands, Surroundings surroundings) {
    Set<String> stored = new TreeSet<>();
    table.storedColumns().forEach(column -> stored.add(column.name()));
    commands.forEach(new Planner(stored::contains, table, surroundings)::add);
  }

  /** The plan of an update for rows that all match its condition. */
  static MutationPlan ofMatching(
      TableDefinition table, Alter.Update update, Surroundings surroundings) {
    Planner planner = new Planner(column -> true, table, surroundings);
    planner.condition(update.where(), ErrorCode.ILLEGAL_TYPE_OF_COLUMN_FOR_FILTER);
    planner.assign(update.assignments());
    planner.tryIndexes();
    return planner.plan();
  }

  /** Confined to one thread. */
  private static final class Planner {
    private final Predicate<String> held;
    private final TableDefinition table;
    private final TableDependencies dependencies;
    private final ExpressionCompiler compiler;
    private final SafeCalls safe;
    private final List<RowStep> steps = new ArrayList<>();
    private final Map<String, ColumnDefinition> written = new LinkedHashMap<>();
    private final Set<String> materialized = new TreeSet<>();
    private final List<Expression> conditions = new ArrayList<>();
    private boolean deletes;
    private boolean everyPart;
    private boolean ttl;
    private long dueBySeconds = Long.MAX_VALUE;
    private boolean recomputesDependents = true;

    /** Whether the rows are read with other aliases than those of this table. */
    private boolean staleAliases;

    Planner(Predicate<String> held, TableDefinition table, Surroundings surroundings) {
      this.held = held;
      this.table = table;
      this.dependencies = TableDependencies.of(table);
      Map<String, DataType> schema = new LinkedHashMap<>();
      table.columns().forEach(c -> schema.put(c.name(), c.type()));
      Scan.virtualColumns(table).forEach(schema::putIfAbsent);
      schema.put(CHOSEN.name(), CHOSEN.type());
      this.safe = new SafeCalls(schema);
      this.compiler = ExpressionCompiler.of(schema).in(surroundings);
    }

    void add(Command command) {
      if (command instanceof Alter.Delete delete) {
        refresh(delete.where());
        steps.add(new RowStep.Delete(condition(delete.where(), ErrorCode.BAD_ARGUMENTS)));
        refreshAll(); // the part stores every column from here on
        deletes = true;
      } else if (command instanceof Alter.Update update) {
        update(update);
      } else if (command instanceof Alter.ApplyDeletedMask
          && (held.test(VirtualColumns.ROW_EXISTS)
              || written.containsKey(VirtualColumns.ROW_EXISTS))) {
        everyPart |= held.test(VirtualColumns.ROW_EXISTS); // no scan finds the rows that are marked
        add(
            new Alter.Delete(
                Optional.empty(),
                FunctionCall.of("not", Expression.Identifier.of(VirtualColumns.ROW_EXISTS))));
      } else if (command instanceof Alter.ApplyDeletedMask
          || command instanceof Alter.ApplyPatches) {
        // Patches are written into a part before any later mutation, so no row is left to change.
        conditions.add(Literal.IntegerLiteral.of(0));
      } else if (command instanceof Alter.MaterializeTtl) {
        everyPart = true;
        ttl = true;
      } else if (command instanceof Alter.MaterializeElement materialize) {
        everyPart = true;
        if (materialize.element() == Alter.Element.INDEX) {
          materialized.add(materialize.name());
        } else {
          materialize(column(materialize.name()));
        }
      } else {
        throw new IllegalArgumentException(
            command.text() + " does not change rows, so it cannot run as a mutation");
      }
    }

    /** The rows are read with the patch: what it updates is only to be written. */
    void add(LoadedPart patch) {
      everyPart = true;
      for (String name : patch.columns().keySet()) {
        if (name.equals(VirtualColumns.ROW_EXISTS)) {
          written.put(name, VirtualColumns.stored(name));
        } else {
          table.column(name).ifPresent(column -> written.put(name, column));
        }
      }
    }

    /**
     * @param otherwise the code of what ClickHouse says to a condition that is no truth value
     */
    private TypedExpression condition(Expression where, ErrorCode otherwise) {
      TypedExpression compiled = compiler.compile(where);
      if (!compiled.filterable()) {
        throw EngineException.of(
            otherwise,
            "the condition %s has type %s, expected a truth value",
            where.text(),
            compiled.type().text());
      }
      conditions.add(searched(where, false));
      return compiled;
    }

    private boolean varies(Expression condition) {
      return Effects.variesByEvaluation(condition)
          || dependencies.named(condition).stream()
              .flatMap(name -> table.column(name).stream())
              .anyMatch(
                  column ->
                      column.defaultKind() == DefaultKind.ALIAS
                          && varies(column.expression().orElseThrow()));
    }

    /**
     * A condition without its random operands, which a row must not have to pass twice.
     *
     * @param unguarded whether an operand before it was left out, so that it must not fail
     */
    private Expression searched(Expression condition, boolean unguarded) {
      if (!varies(condition) && (!unguarded || safe.cannotFail(condition))) {
        return condition;
      }
      if (!(condition.bare() instanceof FunctionCall call && call.name().equals("and"))) {
        return Literal.IntegerLiteral.of(1);
      }
      List<Expression> operands = new ArrayList<>();
      boolean leftOut = unguarded;
      for (Expression operand : call.arguments()) {
        operands.add(searched(operand, leftOut));
        leftOut |= varies(operand);
      }
      return new FunctionCall("and", List.of(), operands, false);
    }

    private boolean isComputedOnRead(ColumnDefinition column) {
      return column.expression().isPresent()
          && !deletes
          && !held.test(column.name())
          && !written.containsKey(column.name());
    }

    /** Whether the part does not store a column, and a step has changed what its default reads. */
    private boolean hasStaleDefault(ColumnDefinition column) {
      return isComputedOnRead(column)
          && !Collections.disjoint(
              dependencies.closure(Set.of(column.name()), this::isComputedOnRead), written.keySet())
          && !dependencies.fixedColumns().contains(column.name())
          && !TableDependencies.namesUser(column.expression().orElseThrow());
    }

    private void refreshAll() {
      table.storedColumns().forEach(column -> refreshToStore(column.name()));
    }

    /** A classic table keeps the former values, because it must write the bytes of 18.16. */
    private void refreshToStore(String column) {
      if (table.settings().profile() != TableSettings.Profile.CLASSIC) {
        refresh(Expression.Identifier.of(column));
      }
    }

    /** Computes the aliases and unstored columns of an expression from what steps have changed. */
    private void refresh(Expression expression) {
      if (written.isEmpty() && !staleAliases) {
        return;
      }
      for (String name : dependencies.named(expression)) {
        Optional<ColumnDefinition> stale =
            table
                .column(name)
                .filter(c -> c.defaultKind() == DefaultKind.ALIAS || hasStaleDefault(c));
        if (stale.isPresent()) {
          refresh(stale.get().expression().orElseThrow());
          steps.add(
              new RowStep.Assign(Optional.empty(), List.of(value(stale.get(), Optional.empty()))));
        }
      }
    }

    /** Computes the indexes of the new values. One that fails would stop the merges of its part. */
    void tryIndexes() {
      Set<String> changed = dependencies.indexesOver(written.keySet(), held);
      for (CreateTable.Index index : table.indexes()) {
        for (Expression element : index.expression().keyElements()) {
          if (changed.contains(index.name()) && element.bare() instanceof FunctionCall) {
            refresh(element);
            ColumnDefinition result =
                ColumnDefinition.of("of index " + index.name(), compiler.typeOf(element));
            steps.add(
                new RowStep.Assign(Optional.empty(), List.of(value(result, Optional.of(element)))));
          }
        }
      }
    }

    private RowStep.Value value(ColumnDefinition column, Optional<Expression> expression) {
      return new RowStep.Value(
          column,
          ColumnExpression.of(
                  column.name(),
                  expression.isPresent() ? "UPDATE" : column.defaultKind().name(),
                  column.type(),
                  expression.or(column::expression).orElseThrow(),
                  compiler)
              .withoutValues());
    }

    private void update(Alter.Update update) {
      refresh(update.where());
      for (CreateTable.Assignment assignment : update.assignments()) {
        refresh(assignment.expression());
        refreshToStore(assignment.column()); // the other rows keep this value
      }
      TypedExpression where = condition(update.where(), ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT);
      Expression chosen = update.where();
      if (varies(chosen)) { // all columns must change in the same rows
        Expression flag =
            FunctionCall.of(
                "if", chosen, Literal.IntegerLiteral.of(1), Literal.IntegerLiteral.of(0));
        steps.add(new RowStep.Assign(Optional.empty(), List.of(value(CHOSEN, Optional.of(flag)))));
        chosen = Expression.Identifier.of(CHOSEN.name());
        where = compiler.compile(chosen);
      }
      List<RowStep.Value> values = new ArrayList<>();
      Set<String> updated = new TreeSet<>();
      for (CreateTable.Assignment assignment : update.assignments()) {
        ColumnDefinition column = updated(assignment.column());
        values.add(
            value(
                column,
                Optional.of(
                    FunctionCall.of(
                        "if",
                        chosen,
                        converted(assignment.expression(), column.type()),
                        Expression.Identifier.of(column.name())))));
        written.put(column.name(), column);
        updated.add(column.name());
      }
      steps.add(new RowStep.Assign(Optional.of(where), values));
      recompute(updated);
    }

    private void assign(List<CreateTable.Assignment> assignments) {
      List<RowStep.Value> values = new ArrayList<>();
      for (CreateTable.Assignment assignment : assignments) {
        ColumnDefinition column = updated(assignment.column());
        Expression stored = ExpressionCompiler.stored(assignment.expression(), column.type());
        values.add(value(column, Optional.of(stored)));
        written.put(column.name(), column);
      }
      steps.add(new RowStep.Assign(Optional.empty(), values));
      recompute(Set.copyOf(written.keySet()));
    }

    /**
     * NULL stays bare: the values that a column had lie under it then, as ClickHouse leaves them.
     */
    private Expression converted(Expression given, DataType type) {
      if (type.storage().nullable()
          && compiler.compile(given).constantValue().filter(value -> value.isNull(0)).isPresent()) {
        return new Literal.NullLiteral();
      }
      Expression converted = ExpressionCompiler.stored(given, type);
      compiler.compile(converted); // a constant that does not fit is refused before it is queued
      return converted;
    }

    private ColumnDefinition updated(String name) {
      return name.equals(VirtualColumns.ROW_EXISTS) ? VirtualColumns.stored(name) : column(name);
    }

    private ColumnDefinition column(String name) {
      return table
          .column(name)
          .orElseThrow(
              () ->
                  EngineException.of(
                      ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
                      "the mutation writes column %s, which the table does not have; stop the mutation with KILL MUTATION",
                      name));
    }

    /** Computes the MATERIALIZED columns of what was updated, each after those that it needs. */
    private void recompute(Set<String> updated) {
      Set<String> changed = new HashSet<>(updated);
      for (ColumnDefinition column : dependencies.renewedAfter(updated, this::isComputedOnRead)) {
        // Only a mutation that ClickHouse wrote gets here with such a column; it leaves it too.
        if (dependencies.obstacleToRecomputing(column).isEmpty()) {
          compute(column);
          changed.add(column.name());
        }
      }
      checkSizes(changed);
    }

    private void checkSizes(Set<String> changed) {
      dependencies.nestedGroups(changed).forEach(group -> steps.add(new RowStep.CheckSizes(group)));
    }

    private void compute(ColumnDefinition column) {
      refresh(column.expression().orElseThrow());
      steps.add(new RowStep.Assign(Optional.empty(), List.of(value(column, Optional.empty()))));
      written.put(column.name(), column);
    }

    /** Values that were given stay; those that were always computed are so again. */
    private void materialize(ColumnDefinition column) {
      boolean stays =
          column.defaultKind() == DefaultKind.DEFAULT
              && (held.test(column.name()) || written.containsKey(column.name()));
      if (stays) {
        return;
      }
      written.put(column.name(), column);
      if (column.expression().isPresent()) {
        compute(column);
        if (recomputesDependents) {
          recompute(Set.of(column.name()));
        } else {
          checkSizes(Set.of(column.name()));
        }
      }
    }

    /** Writes out what is known of the part that is there. */
    void keep(String virtual) {
      if (!held.test(virtual)) {
        written.put(virtual, VirtualColumns.stored(virtual));
      }
    }

    /**
     * Rules of TTL whose columns have changed are carried out; whether rows may go by that. Then
     * all columns are written.
     */
    private boolean expire() {
      Set<String> updated = new TreeSet<>(written.keySet());
      boolean expires = false;
      boolean found = false;
      for (TableDefinition.TtlRule rule : table.ttl()) {
        boolean affected = !Collections.disjoint(dependencies.ttlTriggers(rule), updated);
        if (!ttl && !affected) {
          continue;
        }
        switch (rule.kind()) {
          case ROWS, ROWS_WHERE, GROUP_BY -> expires = true;
          case COLUMN -> table.column(rule.column()).ifPresent(c -> written.put(c.name(), c));
          case RECOMPRESSION, MOVE -> {}
        }
        found = true;
      }
      ttl = found;
      if (found || !materialized.isEmpty()) {
        refreshAll(); // rules and new indexes read defaults, and may have them stored
      }
      if (expires) {
        table.storedColumns().forEach(column -> written.putIfAbsent(column.name(), column));
      }
      return expires;
    }

    private void dropMarked() {
      steps.add(
          new RowStep.Delete(
              compiler.compile(
                  FunctionCall.of("not", Expression.Identifier.of(VirtualColumns.ROW_EXISTS)))));
    }

    MutationPlan plan() {
      boolean expires = expire();
      if (expires
          && marksDeleted(steps)
          && table.ttl().stream().anyMatch(r -> r.kind() == TableDefinition.TtlKind.GROUP_BY)) {
        // Deleted rows must not be summed into their groups.
        dropMarked();
      }
      Optional<Expression> touched =
          everyPart
              ? Optional.empty()
              : conditions.stream().reduce((a, b) -> FunctionCall.operator("or", a, b));
      return new MutationPlan(
          steps, written, deletes, materialized, ttl, expires, dueBySeconds, touched);
    }
  }

  /**
   * Whether all columns of a part are written. Of a Wide part only those that change are, unless
   * they are such that ClickHouse finds subcolumns in their values.
   */
  boolean whole(LoadedPart part) {
    return fewer()
        || part.compact()
        || written.keySet().stream()
            .anyMatch(name -> part.holds(name) && findsSubcolumns(part.columns().get(name)));
  }

  private static boolean findsSubcolumns(DataType given) {
    return given.contains(DataType::isMap);
  }

  /** Whether it only marks rows as deleted. */
  boolean onlyMarks() {
    return !fewer()
        && !ttl
        && materialized.isEmpty()
        && written.keySet().equals(Set.of(VirtualColumns.ROW_EXISTS));
  }

  /**
   * Whether a rule of TTL is carried out. One whose changes would not be written is not: the
   * columns that are written would no longer fit the others.
   */
  boolean applies(TableDefinition.TtlRule rule) {
    return switch (rule.kind()) {
      case ROWS, ROWS_WHERE, GROUP_BY -> expires;
      case COLUMN -> written.containsKey(rule.column());
      case RECOMPRESSION, MOVE -> true;
    };
  }

  /** Whether rows may go. */
  boolean fewer() {
    return deletes || expires;
  }

  /** Whether a lightweight DELETE is among the commands. */
  boolean marksDeleted() {
    return marksDeleted(steps);
  }

  private static boolean marksDeleted(List<RowStep> steps) {
    return steps.stream()
        .anyMatch(
            step ->
                step instanceof RowStep.Assign assign
                    && assign.values().stream()
                        .anyMatch(
                            value -> value.column().name().equals(VirtualColumns.ROW_EXISTS)));
  }

  /** What the rules of TTL look at, and what the defaults of expired values are computed from. */
  Set<String> ttlColumns(TableDefinition table) {
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> names = new LinkedHashSet<>();
    for (TableDefinition.TtlRule rule : table.ttl()) {
      names.addAll(dependencies.ttlInputs(rule));
      table
          .column(rule.column())
          .flatMap(ColumnDefinition::expression)
          .ifPresent(value -> names.addAll(dependencies.storedInputs(value)));
    }
    return names;
  }

  /** The skip indexes that the new part gets built anew. */
  List<CreateTable.Index> builtIndexes(LoadedPart part, TableDefinition table) throws IOException {
    Set<String> stale = TableDependencies.of(table).indexesOver(written.keySet(), part::holds);
    List<CreateTable.Index> built = new ArrayList<>();
    for (CreateTable.Index index : table.indexes()) {
      boolean there = ColumnRewriter.hasIndex(part, index.name());
      if (there && (whole(part) || stale.contains(index.name()))
          || !there && materialized.contains(index.name())) {
        built.add(index);
      }
    }
    return built;
  }

  /** A column of the table, or one that parts have besides. */
  static ColumnDefinition definition(String name, TableDefinition table) {
    return table.column(name).orElseGet(() -> VirtualColumns.stored(name));
  }

  /** Columns that the steps look at. */
  Set<String> inputs() {
    Set<String> inputs = new LinkedHashSet<>();
    steps.forEach(step -> inputs.addAll(step.columns()));
    inputs.remove(CHOSEN.name());
    return inputs;
  }
}
