package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.table.AddedChecks;
import io.coppice.engine.table.FormerNames;
import io.coppice.engine.table.TranslationBasis;
import io.coppice.engine.table.UnstoredColumns;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.analyze.QueryPlanner;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Rows;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Binds ALTER TABLE. It refuses what would change or fail to check the rows that exist. */
final class AlterBinder {
  private final Binding binding;
  private final Alter alter;
  private final boolean local;
  private final TargetTable table;

  /** The table with the types that the statement gives its columns. Expressions meet these. */
  private final TargetTable retyped;

  private final ColumnBinder columns;

  /** The values that the existing rows get for new columns whose defaults vary. */
  private final List<CreateTable.Assignment> filled = new ArrayList<>();

  /** Whether an UPDATE is among the commands that are bound so far. */
  private boolean updated;

  /**
   * @param local whether the statement runs only on this server
   */
  AlterBinder(Binding binding, Alter alter, boolean local) {
    this.local = local;
    this.binding = binding;
    this.alter = alter;
    this.table = TargetTable.of(binding.context(), alter.table());
    this.retyped =
        new TargetTable(
            table.name(), table.create(), table.columns().stream().map(this::retyped).toList());
    Map<String, DataType> types = retyped.types();
    for (Alter.Command command : alter.commands()) {
      if (command instanceof Alter.AddColumn add) {
        ColumnBinder.type(add.column(), false)
            .ifPresent(type -> types.putIfAbsent(table.spelled(add.column().name()), type));
      }
    }
    this.columns = new ColumnBinder(binding, table.name(), types);
  }

  private ColumnDefinition retyped(ColumnDefinition column) {
    DataType type = column.type();
    for (Alter.Command command : alter.commands()) {
      if (command instanceof Alter.ModifyColumn modify
          && modify.column().type().isPresent()
          && table.spelled(modify.column().name()).equals(column.name())) {
        type = newType(modify.column(), column.type());
      }
    }
    return type.equals(column.type())
        ? column
        : new ColumnDefinition(
            column.name(), type, column.codec(), column.defaultKind(), column.expression());
  }

  private static DataType newType(Column written, DataType old) {
    return Types.nullable(
        written.type().orElseThrow(), old.nullable() && ColumnBinder.mayBeNull(written));
  }

  Statement bind() {
    alter.commands().forEach(this::requireIndependent);
    List<Alter.Command> all =
        new ArrayList<>(alter.commands().stream().flatMap(one -> commands(one).stream()).toList());
    Map<String, Literal> settings = new LinkedHashMap<>(alter.settings());
    if (all.isEmpty()) {
      return StandardStatements.NOTHING;
    } else if (!filled.isEmpty()) {
      all.add(new Alter.Update(filled, Optional.empty(), UnstoredColumns.ANY_ROW));
      settings.put(ChangeKeys.MUTATIONS_SYNC.name(), Literal.IntegerLiteral.of(1));
    }
    Alter bound = (Alter) columns.rest(new Alter(alter.table(), all, settings));
    FormerNames former = new FormerNames(table.create(), bound.commands());
    requireSameMeaning(former);
    List<Alter.Command> commands = former.applied();
    for (Alter.Command command : commands) {
      if (command instanceof Alter.RemoveProperty) {
        UnstoredColumns.redefined(command).ifPresent(this::requireStored);
      }
    }
    new UncheckedCommands(binding.context(), retyped, commands).check();
    return bound;
  }

  /** An expression was translated, and a CHECK tried, for the column that had a name before. */
  private void requireSameMeaning(FormerNames former) {
    if (ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(binding.context().settings())) {
      return;
    }
    Map<String, DataType> types = table.types();
    boolean checks = former.commands().stream().anyMatch(Alter.AddConstraint.class::isInstance);
    for (int i = 0; i < former.commands().size(); i++) {
      Map<String, String> names = former.at(i);
      for (Expression one : TranslationBasis.translated(former.commands().get(i))) {
        for (Identifier used : ExpressionRewriter.freeNames(one)) {
          String name = used.name();
          if (names.containsKey(name)
              && types.containsKey(name)
              && (checks || !types.get(name).equals(types.get(names.get(name))))) {
            throw EngineException.of(
                ErrorCode.NOT_IMPLEMENTED,
                "with standard_sql, an ALTER cannot use the name %s in an expression after"
                    + " it gives this name to another column; use two statements, or set %s = 1"
                    + " to accept wrong values",
                name,
                ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
          }
        }
      }
    }
  }

  /** Each command is bound to the columns that the table has before the statement. */
  private void requireIndependent(Alter.Command command) {
    for (Alter.Command other : alter.commands()) {
      if (command instanceof Alter.Update
          && !(other instanceof Alter.Update || other instanceof Alter.Delete)) {
        throw Refusals.unsupported(
            "UPDATE in one ALTER with commands other than UPDATE and DELETE");
      }
      if (command instanceof Alter.AddColumn add && frees(other, add.column().name())) {
        throw Refusals.unsupported("adding a column in the ALTER that drops or renames it");
      }
    }
  }

  private static boolean frees(Alter.Command command, String column) {
    return command instanceof Alter.RenameColumn rename
        ? rename.from().equalsIgnoreCase(column)
        : command instanceof Alter.DropElement drop
            && drop.element() == Alter.Element.COLUMN
            && drop.name().equalsIgnoreCase(column);
  }

  private List<Alter.Command> commands(Alter.Command command) {
    if (command instanceof Alter.AddColumn add) {
      return add(add);
    } else if (command instanceof Alter.ModifyColumn modify) {
      return modify(modify);
    } else if (command instanceof Alter.DropElement drop) {
      return drop(drop);
    } else if (command instanceof Alter.ModifyColumnSetting change
        && change.settings().get(StandardNodes.NOT_NULL) instanceof Literal.BoolLiteral set) {
      return change.ifExists() && !table.types().containsKey(table.spelled(change.column()))
          ? List.of()
          : notNull(table.column(change.column()), set.value());
    }
    return List.of(command(command));
  }

  /** SET NOT NULL, or DROP NOT NULL. */
  private List<Alter.Command> notNull(ColumnDefinition column, boolean set) {
    List<CreateTable.Constraint> checks =
        checksOf(column.name()).filter(ColumnBinder::isNotNull).toList();
    if (set) {
      return !column.type().holdsNull() || !checks.isEmpty()
          ? List.of()
          : List.of(
              new Alter.AddConstraint(
                  ofAllRows(withFreeName(ColumnBinder.notNull(column.name()), List.of())), false));
    } else if (column.type().holdsNull()) {
      return checks.stream().map(AlterBinder::dropped).toList();
    } else if (!column.type().canBecomeNullable()) {
      throw Refusals.unsupported("NULL as a value of " + column.type().text());
    }
    requireUnconverted(column.name());
    ViewSources.requireFollowing(binding.context(), table.name(), column.name(), local);
    Column declared =
        table.create().columns().stream()
            .filter(one -> one.name().equals(column.name()))
            .findFirst()
            .orElseThrow();
    return List.of(
        new Alter.ModifyColumn(
            declared.with(Types.nullable(declared.type().orElseThrow(), true)),
            false,
            Optional.empty(),
            Optional.empty()));
  }

  private Alter.Command command(Alter.Command command) {
    RowChanges rows =
        new RowChanges(binding, updated || binding.context().snapshot().transaction().isEmpty());
    if (command instanceof Alter.Update update) {
      updated = true;
      return rows.update(table, update);
    } else if (command instanceof Alter.Delete delete) {
      return new Alter.Delete(delete.partition(), rows.condition(retyped, delete.where()));
    } else if (command instanceof Alter.AddConstraint add) {
      return new Alter.AddConstraint(
          ofAllRows(columns.constraint(add.constraint())), add.ifNotExists());
    } else if (command instanceof Alter.ModifyQuery modify) {
      BoundQuery query = new QueryBinder(binding).bind(modify.query(), new Scope());
      Select translation =
          table
              .create()
              .view()
              .flatMap(CreateTable.Source.View::to)
              .map(target -> rows.feeding(query, target))
              .orElseGet(() -> rows.filling(query, table.columns()))
              .result(binding);
      return new Alter.ModifyQuery(SingleUses.notMaterialized(translation));
    } else if (command instanceof Alter.RenameColumn rename) {
      String from = table.spelled(rename.from());
      return new Alter.RenameColumn(
          from,
          from.equalsIgnoreCase(rename.to()) ? rename.to() : table.spelled(rename.to()),
          rename.ifExists());
    } else if (command instanceof Alter.CommentColumn comment) {
      return new Alter.CommentColumn(
          table.spelled(comment.column()), comment.ifExists(), comment.comment());
    } else if (command instanceof Alter.RemoveProperty remove) {
      return new Alter.RemoveProperty(
          table.spelled(remove.column()), remove.ifExists(), remove.property());
    }
    return command;
  }

  private List<Alter.Command> add(Alter.AddColumn add) {
    Column written = named(add.column());
    Column column = columns.column(written, ColumnBinder.type(written, false));
    List<Alter.Command> commands =
        new ArrayList<>(List.of(new Alter.AddColumn(column, add.ifNotExists(), add.place())));
    if (table.types().containsKey(column.name())) {
      return commands;
    }
    Optional<Expression> value = column.defaults().flatMap(Column.Default::expression);
    boolean onSeveralServers = isOnSeveralServers();
    Optional<CreateTable.Constraint> ofArray = ColumnBinder.ofArray(written);
    ofArray.ifPresent(
        check -> commands.add(new Alter.AddConstraint(withFreeName(check, List.of()), false)));
    if (value.isEmpty()
        && (ofArray.isPresent() || column.type().filter(DataType::canBecomeNullable).isPresent())) {
      if (hasRow(new Literal.BoolLiteral(true))) {
        throw Refusals.notNull(column.name());
      }
      if (onSeveralServers) {
        throw Refusals.unsupported(
            "a new NOT NULL column without a default, where other servers may have rows,");
      }
    }
    if (onSeveralServers
        && column.kind() == DefaultKind.MATERIALIZED
        && value.filter(UnstoredColumns::varies).isPresent()) {
      throw Refusals.unsupported(
          "a new MATERIALIZED column whose values would differ for the rows that other"
              + " servers have or are inserting");
    }
    if ((column.kind() == DefaultKind.DEFAULT || column.kind() == DefaultKind.MATERIALIZED)
        && value.filter(one -> !UnstoredColumns.isFixed(column.kind(), one)).isPresent()) {
      if (column.kind() == DefaultKind.DEFAULT
          && ExpressionRewriter.freeNames(value.orElseThrow()).isEmpty()
          && local
          && StandardStatements.isPlain(table.create())) {
        filled.add(new CreateTable.Assignment(column.name(), value.orElseThrow()));
      } else if (hasRow(new Literal.BoolLiteral(true))) {
        throw Refusals.unsupported(
            "adding a column to a table with rows, if its default uses other columns, or is"
                + " not constant while the table is replicated or on several servers,");
      }
      requireAllRowsHere("a new column whose default is not constant");
    }
    length(written)
        .ifPresent(
            check -> {
              value.ifPresent(given -> requireFits(given, check));
              commands.add(new Alter.AddConstraint(check, false));
            });
    return commands;
  }

  /**
   * A replica of a database cannot refuse what another has committed. So an ALTER that some rows
   * could forbid needs a server that can check them all.
   */
  private void requireAllRowsHere(String what) {
    Context context = binding.context();
    if (!local
        && !ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(context.settings())
        && context.engine().ddl().databases().statements().isSpread(table.name())) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "with standard_sql, %s needs a check of rows that only other servers of the"
              + " Replicated database have. Create a new table with the columns that you want, and copy the rows into it with INSERT SELECT. With %s = 1 the check is skipped, so existing rows can change their values, or get values that are too long",
          what,
          ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
    }
  }

  /** Checks the default of a new VARCHAR(n) for the rows that exist. */
  private void requireFits(Expression value, CreateTable.Constraint length) {
    Expression holds = ExpressionRewriter.replaceNames(length.expression(), name -> value);
    validated(new CreateTable.Constraint(length.name(), false, holds));
    if (!ExpressionRewriter.freeNames(value).isEmpty()) {
      requireAllRowsHere("a new VARCHAR(n) whose default may be too long");
    } else if (isOnSeveralServers()
        && hasRow(TableName.of("system", "one"), AddedChecks.violated(holds))) {
      throw AddedChecks.violation(table.name(), length);
    }
  }

  private boolean isOnSeveralServers() {
    return !local || table.create().engineName().startsWith("Replicated");
  }

  private Column named(Column column) {
    return new Column(
        table.spelled(column.name()),
        column.type(),
        column.defaults(),
        column.comment(),
        column.codecs(),
        column.statistics(),
        column.ttl(),
        column.settings());
  }

  private List<Alter.Command> modify(Alter.ModifyColumn modify) {
    Column written = named(modify.column());
    if (modify.ifExists() && !table.types().containsKey(written.name())) {
      return List.of(modify.with(columns.column(written, written.type())));
    }
    DataType old = table.column(written.name()).type();
    DataType type =
        written.type().isPresent() ? newType(written, old) : retyped.column(written.name()).type();
    boolean widens =
        type.bare().equals(old.bare())
            || !type.bare().isFloat()
                && Types.common(old.bare(), type.bare(), Types.WORKING_DIGITS)
                    .equals(Optional.of(type.bare()))
                && !type.bare().isInstant()
            || addsDigits(old.bare(), type.bare())
            || type.bare() == PlainType.FLOAT64 && old.bare().isNumber();
    boolean settles = settles(written, type);
    if (!(widens || settles) || old.nullable() && !type.nullable()) {
      throw Refusals.unsupported(
          "a change from "
              + old.text()
              + " to "
              + type.text()
              + ", which may not hold every stored value,");
    }
    if (!(type.bare().equals(old.bare()) || settles) || type.nullable() != old.nullable()) {
      requireUnconverted(written.name());
      ViewSources.requireFollowing(binding.context(), table.name(), written.name(), local);
    }
    Column bound = columns.column(written, Optional.of(type));
    if (written.defaults().isPresent()
        && !keepsDefault(bound, type)
        && (written.kind() != DefaultKind.ALIAS || table.column(written.name()).stored())) {
      requireStored(written.name());
    }
    List<Alter.Command> commands = new ArrayList<>();
    if (written.type().isPresent()) {
      checksOf(written.name())
          .filter(ColumnBinder::isLength)
          .map(AlterBinder::dropped)
          .forEach(commands::add);
    }
    commands.add(modify.with(bound));
    length(written)
        .ifPresent(
            check ->
                commands.add(
                    new Alter.AddConstraint(
                        lengthens(written.name(), check) ? check : ofAllRows(check), false)));
    return commands;
  }

  /** Up to microseconds, a timestamp has the same years with any number of digits. */
  private static boolean addsDigits(DataType from, DataType to) {
    return from.isDateTime64()
        && to.isDateTime64()
        && from.zone().equals(to.zone())
        && from.scale() < to.scale()
        && to.scale() <= 6;
  }

  /** Whether an ambiguous column keeps its ticks, and only gets a zone that tells their kind. */
  private boolean settles(Column written, DataType type) {
    UnaryOperator<DataType> ticks =
        one ->
            one.bare().rewrite(part -> part.isDateTime64() ? Types.timestamp(part.scale()) : part);
    return AmbiguousColumns.of(binding.context(), alter.table()).contains(written.name())
        && ticks.apply(type).equals(ticks.apply(table.column(written.name()).type()));
  }

  /** Whether a column gets the type and the default that it has, as when a script runs again. */
  private boolean keepsDefault(Column bound, DataType type) {
    ColumnDefinition old = table.column(bound.name());
    return alter.commands().size() == 1
        && old.type().equals(type)
        && old.defaultKind() == bound.kind()
        && old.expression()
            .map(Expression::text)
            .equals(bound.defaults().flatMap(Column.Default::expression).map(Expression::text));
  }

  /** A stored translation converts to types that suit the old one, and would cut new values. */
  private void requireUnconverted(String column) {
    Predicate<Expression> converts =
        part ->
            part instanceof FunctionCall call
                && (call.name().equals("CAST") || call.name().equals("accurateCast"))
                && ExpressionRewriter.freeNames(call).contains(Identifier.of(column));
    if (Stream.concat(
            table.create().constraints().stream().map(CreateTable.Constraint::expression),
            table.columns().stream().flatMap(other -> other.expression().stream()))
        .anyMatch(stored -> ExpressionRewriter.any(stored, converts))) {
      throw Refusals.unsupported(
          "a new type for column " + column + ", which a CHECK or another column uses,");
    }
  }

  /** The constraints of a column go with it. */
  private List<Alter.Command> drop(Alter.DropElement drop) {
    List<Alter.Command> commands = new ArrayList<>();
    String name =
        switch (drop.element()) {
          case COLUMN -> table.spelled(drop.name());
          case CONSTRAINT ->
              Names.spelled(
                  table.create().constraints().stream().map(CreateTable.Constraint::name).toList(),
                  drop.name());
          case INDEX ->
              Names.spelled(
                  table.create().indexes().stream().map(CreateTable.Index::name).toList(),
                  drop.name());
          default -> drop.name();
        };
    if (drop.element() == Alter.Element.COLUMN) {
      checksOf(name).map(AlterBinder::dropped).forEach(commands::add);
    }
    commands.add(new Alter.DropElement(drop.element(), name, drop.ifExists()));
    return commands;
  }

  private Stream<CreateTable.Constraint> checksOf(String column) {
    return table.create().constraints().stream()
        .filter(
            one ->
                Set.copyOf(ExpressionRewriter.freeNames(one.expression()))
                    .equals(Set.of(Identifier.of(column))));
  }

  private static Alter.Command dropped(CreateTable.Constraint constraint) {
    return new Alter.DropElement(Alter.Element.CONSTRAINT, constraint.name(), false);
  }

  private Optional<CreateTable.Constraint> length(Column column) {
    List<CreateTable.Constraint> dropped =
        checksOf(column.name()).filter(ColumnBinder::isLength).toList();
    return ColumnBinder.length(column).map(check -> withFreeName(check, dropped));
  }

  /** A column that was renamed may have a constraint with the usual name. */
  private CreateTable.Constraint withFreeName(
      CreateTable.Constraint check, List<CreateTable.Constraint> dropped) {
    List<String> taken =
        table.create().constraints().stream()
            .filter(one -> !dropped.contains(one))
            .map(CreateTable.Constraint::name)
            .toList();
    return new CreateTable.Constraint(
        Stream.iterate(check.name(), name -> name + "_")
            .filter(name -> !taken.contains(name))
            .findFirst()
            .orElseThrow(),
        false,
        check.expression());
  }

  private boolean lengthens(String column, CreateTable.Constraint check) {
    long most = ColumnBinder.maxLength(check).orElseThrow();
    return checksOf(column)
        .flatMap(old -> ColumnBinder.maxLength(old).stream())
        .anyMatch(old -> old <= most);
  }

  /** Only a plain table can check its rows again while it keeps all writers out. */
  private CreateTable.Constraint ofAllRows(CreateTable.Constraint constraint) {
    if (!constraint.assume()
        && !binding.context().isOfSession(alter.table())
        && !(local && StandardStatements.isPlain(table.create()))) {
      throw Refusals.unsupported(
          "a new CHECK, SET NOT NULL or a shorter VARCHAR, except in a non-replicated"
              + " MergeTree table on one server,");
    }
    return validated(constraint);
  }

  private CreateTable.Constraint validated(CreateTable.Constraint constraint) {
    if (!constraint.assume() && hasRow(AddedChecks.violated(constraint.expression()))) {
      throw AddedChecks.violation(table.name(), constraint);
    }
    return constraint;
  }

  /** Looks at all rows, whichever of them the session's queries would read. */
  private boolean hasRow(Expression condition) {
    Context context = binding.context();
    List<String> path = context.accessPath(alter.table());
    if (!context.isOfSession(alter.table()) && context.access().rowFilter(path).isPresent()) {
      context.access().requireNoPolicy(path, "a change of the table");
      throw Refusals.unsupported("an ALTER that must check rows which a row policy may hide");
    }
    return hasRow(alter.table(), condition);
  }

  private boolean hasRow(TableName source, Expression condition) {
    Context context = binding.context();
    Map<String, Literal> settings = new LinkedHashMap<>(context.settings());
    settings.remove(QueryKeys.FINAL.name());
    settings.remove(QueryKeys.ADDITIONAL_TABLE_FILTERS.name());

    Select all = Select.of(List.of(), new Select.Source.Table(source, Optional.empty()));
    Select found = BoundQuery.filtered(all, List.of(Literal.IntegerLiteral.of(1)), condition);
    try (Rows rows = QueryPlanner.of(context.under(settings).readingWhole()).plan(found)) {
      return rows.next();
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
          "can't read table " + table.name().text() + ": " + IoFailures.describe(e),
          e);
    }
  }

  /**
   * A part that lacks a column reads its present default, so a new default would change its rows.
   */
  private void requireStored(String column) {
    if (!table.types().containsKey(column)
        || ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(binding.context().settings())) {
      return;
    }
    boolean lacking =
        table.column(column).stored()
            && binding.context().storage(alter.table()).table().stream()
                .flatMap(stored -> stored.activeParts().stream())
                .filter(part -> !part.name().patch())
                .flatMap(part -> part.loaded().stream())
                .filter(part -> !part.patched(column)) // the table stores it first
                .anyMatch(part -> part.rowCount() > 0 && !part.holds(column));
    if (lacking) {
      throw UnstoredColumns.takesNewDefault(table.name(), column);
    }
    if (binding
        .context()
        .find(alter.table())
        .flatMap(TableVersion::present)
        .filter(present -> UnstoredColumns.isAlwaysStored(present.definition(), column))
        .isEmpty()) {
      requireAllRowsHere("a change of a default");
    }
  }
}
