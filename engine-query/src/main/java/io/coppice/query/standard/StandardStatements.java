package io.coppice.query.standard;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.table.TranslationBasis;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.StandardNodes;
import io.coppice.language.rewrite.StatementRewriter;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.FormatKeys;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CheckTable;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Drop;
import io.coppice.language.statement.Exists;
import io.coppice.language.statement.Explain;
import io.coppice.language.statement.Insert;
import io.coppice.language.statement.OnCluster;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.statement.Show;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.language.statement.UpdateRows;
import io.coppice.language.statement.Upsert;
import io.coppice.language.statement.UseDatabase;
import io.coppice.query.context.Context;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Translates the statements of a session with {@code standard_sql}. First a statement is {@link
 * #named} and gets its {@link #context}. It is {@link #bound} in its transaction. Stateless.
 */
public final class StandardStatements {
  private static final Literal ON = Literal.IntegerLiteral.of(1);
  private static final Literal OFF = Literal.IntegerLiteral.of(0);

  /** The settings under which a translation has its meaning. */
  private static final Map<SettingKey<?>, Literal> IMPLIED =
      Map.of(
          QueryKeys.JOIN_USE_NULLS,
          ON,
          QueryKeys.GROUP_BY_USE_NULLS,
          ON,
          QueryKeys.TRANSFORM_NULL_IN,
          OFF,
          QueryKeys.AGGREGATE_FUNCTIONS_NULL_FOR_EMPTY,
          OFF,
          QueryKeys.ENABLE_NAMED_COLUMNS_IN_FUNCTION_TUPLE,
          OFF,
          QueryKeys.APPLY_DELETED_MASK,
          ON,
          QueryKeys.JOIN_DEFAULT_STRICTNESS,
          new Literal.StringLiteral("ALL"),
          InsertKeys.INSERT_NULL_AS_DEFAULT,
          OFF);

  /** The translation of a statement that finds nothing to do. */
  static final Statement NOTHING = new SetSettings(Map.of());

  private StandardStatements() {}

  /** The statement with its tables as the catalog spells them, except for those of its queries. */
  public static Statement named(Context context, Statement statement) {
    Binding binding = new Binding(context);
    UnaryOperator<TableName> database =
        name -> TableName.of(Names.database(context.snapshot().catalog(), name.table()));
    if (statement instanceof OnCluster on) {
      return new OnCluster(on.cluster(), named(context, on.statement()));
    } else if (statement instanceof Insert s) {
      return new Insert(
          s.table().map(binding::table),
          s.function(),
          s.columns(),
          s.infile(),
          s.compression(),
          s.settings(),
          s.source(),
          s.partitionBy());
    } else if (statement instanceof Alter alter
        && alter.table().table().equals(StandardNodes.ANY_TABLE)) {
      return withTableOfIndex(context, alter);
    } else if (statement instanceof UseDatabase use) {
      return new UseDatabase(Names.database(context.snapshot().catalog(), use.database()));
    } else if (statement instanceof Drop drop && drop.database()) {
      return drop.of(drop.names().stream().map(database).toList());
    } else if (statement instanceof Exists s) {
      return new Exists(
          s.database(),
          s.database() ? database.apply(s.name()) : binding.table(s.name()),
          s.format(),
          s.kind());
    } else if (statement instanceof Show s
        && (s.kind() == Show.Kind.CREATE_TABLE
            || s.kind() == Show.Kind.CREATE_VIEW
            || s.kind() == Show.Kind.COLUMNS)) {
      return new Show(
          s.kind(), s.full(), s.name().map(binding::table), s.filter(), s.format(), s.settings());
    }
    return new StatementRewriter() {
      @Override
      protected TableName table(TableName name) {
        return binding.table(name);
      }
    }.statement(statement);
  }

  /** A DROP INDEX with the one table of the current database that has the index. */
  private static Statement withTableOfIndex(Context context, Alter alter) {
    Alter.DropElement drop = (Alter.DropElement) alter.commands().get(0);
    CatalogVersion catalog = context.snapshot().catalog();
    List<TableName> tables =
        catalog
            .names()
            .filter(name -> name.database().orElseThrow().equals(context.database()))
            .filter(
                name ->
                    catalog.require(name).create().indexes().stream()
                        .anyMatch(index -> index.name().equalsIgnoreCase(drop.name())))
            .toList();
    if (tables.size() == 1) {
      return new Alter(tables.get(0), alter.commands(), alter.settings());
    } else if (tables.isEmpty() && drop.ifExists()) {
      return NOTHING;
    }
    throw EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        tables.isEmpty()
            ? "no table of database %s has an index %s"
            : "several tables of database %s have an index %s; add ON and the table's name",
        context.database(),
        drop.name());
  }

  /**
   * The context with the settings that a translation needs. An UPDATE, DELETE or upsert of a plain
   * table gets a transaction of its own, because a value that fails must leave all rows as they
   * were.
   *
   * @param logged whether the statement goes through the log of a Replicated database
   */
  public static Context context(Context context, Statement named, boolean logged) {
    Map<String, Literal> all = new LinkedHashMap<>(context.settings());
    IMPLIED.forEach(
        (key, value) -> {
          if (!key.agrees(all, Map.of(key.name(), value))) {
            all.put(key.name(), value);
          }
        });
    if (named instanceof Insert insert && insert.source() instanceof Insert.Source.Data) {
      // A query with this setting would not use indexes for a condition that has a CAST.
      all.putIfAbsent(FormatKeys.INPUT_FORMAT_NULL_AS_DEFAULT.name(), OFF);
      all.putIfAbsent(FormatKeys.COPPICE_REQUIRE_VALUES.name(), ON);
    }
    if (StandardValues.hasRows(named)) { // they run as a query, but are none for their user
      List.of(QueryKeys.LIMIT, QueryKeys.OFFSET, InsertKeys.DEDUPLICATE_INSERT_SELECT)
          .forEach(key -> all.remove(key.name()));
    }
    // The types of files are found twice, and must be the same.
    all.putIfAbsent(FormatKeys.COPPICE_FORMER_SCHEMA_INFERENCE.name(), OFF);
    all.putIfAbsent(FormatKeys.COPPICE_INFER_STANDARD_TIMES.name(), ON);

    if (named instanceof Upsert upsert) {
      UpsertBinder.requireTarget(context, upsert);
    }
    if (!logged
        && changed(named)
            .filter(name -> !context.isOfSession(name))
            .flatMap(context::find)
            .map(TableVersion::create)
            .filter(StandardStatements::isPlain)
            .isPresent()) {
      all.put(ChangeKeys.IMPLICIT_TRANSACTION.name(), ON);
    }
    return StandardValues.hasRows(named) || named instanceof Upsert
        ? context.under(all).readingWhole()
        : context.under(all);
  }

  /** Whether a transaction can change the rows of a table. */
  public static boolean isPlain(CreateTable table) {
    String engine = table.engineName();
    return engine.endsWith("MergeTree") && !engine.startsWith("Replicated");
  }

  /** The table of an UPDATE, a DELETE or an upsert. */
  public static Optional<TableName> changed(Statement statement) {
    if (statement instanceof Upsert upsert) {
      return Optional.of(upsert.table());
    }
    return statement instanceof UpdateRows update
        ? Optional.of(update.table())
        : statement instanceof DeleteRows delete ? Optional.of(delete.table()) : Optional.empty();
  }

  /** A mutation commits part by part, so a value that fails would leave some rows changed. */
  private static void requireAtomic(Context context, TableName name) {
    if (context.snapshot().transaction().isEmpty()
        && TargetTable.of(context, name).create().engineName().endsWith("MergeTree")) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "with standard_sql an UPDATE or DELETE must be atomic, which table %s does not"
              + " support; use ALTER TABLE … UPDATE or DELETE, which changes it part by part",
          name.text());
    }
  }

  /** Refuses a SETTINGS clause that would undo a part of the translation. */
  public static void refuseOtherSettings(Map<String, Literal> clause) {
    IMPLIED.forEach(
        (key, value) -> {
          if (key.given(clause).isPresent() && !key.agrees(clause, Map.of(key.name(), value))) {
            throw Refusals.unsupported("this value of " + key.name());
          }
        });
  }

  /** Warns of an ALTER, in either dialect, after which the session sees other times. */
  public static void warnOfMovedTimes(Context context, Statement statement) {
    new StatementWarnings(context).ofMovedTimes(statement);
  }

  /** The statement in ClickHouse's dialect. An upsert stays as it is, for {@link UpsertBinder}. */
  public static Statement bound(Context context, Statement statement, boolean logged) {
    changed(statement).ifPresent(table -> requireAtomic(context, table));
    Statement translation = translated(context, statement, !logged);
    new StatementWarnings(context).of(translation);
    return translation;
  }

  /**
   * The context in which a translation runs, with its {@link TranslationBasis}. A transaction needs
   * none, because it compares the definitions when it commits. Nor does a statement that may lose
   * values.
   *
   * @param context still has the snapshot of the translation
   */
  public static Context withBasis(Context context, Statement bound) {
    Statement statement = bound instanceof OnCluster on ? on.statement() : bound;
    if (context.snapshot().transaction().isPresent()
        || ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(context.settings())) {
      return context;
    }
    Optional<String> basis = basis(context, statement);
    String read =
        bound instanceof OnCluster && (basis.isPresent() || statement instanceof CreateTable)
            ? ReadTypes.of(context, statement)
            : "";
    if (basis.isEmpty() && read.isEmpty()) {
      return context;
    }
    Map<String, Literal> all = new LinkedHashMap<>(context.settings());
    all.put(
        ChangeKeys.COPPICE_TRANSLATION_BASIS.name(),
        new Literal.StringLiteral(basis.orElse(TranslationBasis.OF_ROWS) + read));
    return context.under(all);
  }

  private static Optional<String> basis(Context context, Statement statement) {
    if (statement instanceof UpdateRows update) {
      return basis(context, update.table(), List.of(update.update()));
    } else if (statement instanceof DeleteRows delete) {
      return basis(
          context, delete.table(), List.of(new Alter.Delete(delete.partition(), delete.where())));
    }
    return statement instanceof Alter alter
        ? basis(context, alter.table(), alter.commands())
        : Optional.empty();
  }

  private static Optional<String> basis(
      Context context, TableName name, List<Alter.Command> commands) {
    return context
        .find(name)
        .map(table -> TranslationBasis.of(table.create(), table.definition(), commands));
  }

  private static Statement translated(Context context, Statement statement, boolean local) {
    Binding binding = new Binding(context);
    RowChanges rows = new RowChanges(binding, !local);
    if (statement instanceof Query query) {
      return new Query(
          Translations.of(context, query.body()),
          query.outfile(),
          query.settings(),
          query.format());
    } else if (statement instanceof Insert insert) {
      return rows.insert(insert);
    } else if (statement instanceof UpdateRows update) {
      return new UpdateRows(
          update.table(),
          rows.update(TargetTable.of(context, update.table()), update.update()),
          update.settings());
    } else if (statement instanceof DeleteRows delete) {
      return new DeleteRows(
          delete.table(),
          delete.partition().map(rows::partition),
          rows.condition(TargetTable.of(context, delete.table()), delete.where()),
          delete.settings());
    } else if (statement instanceof CreateTable create) {
      return create.dictionary().isPresent()
          ? create
          : new CreateBinder(binding, create, false).bind();
    } else if (statement instanceof CreateTemporaryTable create) {
      return new CreateTemporaryTable(new CreateBinder(binding, create.table(), true).bind());
    } else if (statement instanceof Alter alter) {
      return new AlterBinder(binding, alter, local).bind();
    } else if (statement instanceof OnCluster on) {
      return new OnCluster(on.cluster(), translated(context, on.statement(), false));
    } else if (statement instanceof Explain explain) {
      return new Explain(
          explain.kind(),
          explain.settings(),
          translated(context, named(context, explain.statement()), local));
    } else if (statement instanceof DescribeTable describe) {
      return new DescribeTable(
          described(binding, describe.source()), describe.settings(), describe.format());
    } else if (statement instanceof CheckTable check) {
      return new CheckTable(
          binding.table(check.table()),
          check.partition().map(rows::partition),
          check.settings(),
          check.format());
    }
    return statement instanceof OptimizeTable optimize
        ? new ColumnBinder(binding, optimize.table(), Map.of()).rest(optimize)
        : statement;
  }

  private static Select result(Binding binding, Query.Body body) {
    return new QueryBinder(binding).bind(body, new Scope()).result(binding);
  }

  private static Select.Source described(Binding binding, Select.Source source) {
    if (source instanceof Select.Source.Table table) {
      return new Select.Source.Table(binding.table(table.name()), table.alias());
    }
    return source instanceof Select.Source.Subquery query
        ? query.withBody(result(binding, query.body()))
        : new Select.Source.Function(
            FromBinder.arguments(binding, ((Select.Source.Function) source).call()),
            source.alias());
  }
}
