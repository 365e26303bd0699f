package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Storage;
import io.coppice.engine.ViewTable;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.catalog.Unserved;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.DescribeTable;
import io.coppice.language.statement.Exists;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.Show;
import io.coppice.language.statement.TableKind;
import io.coppice.language.statement.TableName;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PrettyType;
import io.coppice.query.clause.RepeatedNames;
import io.coppice.query.context.Conditions;
import io.coppice.query.context.Context;
import io.coppice.query.exec.FilterRows;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.LimitRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.plan.Relation;
import io.coppice.query.system.BuiltInTables;
import io.coppice.query.system.Secrets;
import io.coppice.query.system.SystemAccess;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Answers SHOW, DESCRIBE and EXISTS, for a session and for a local shard. */
public final class Descriptions {
  private static final List<String> DESCRIBED =
      List.of(
          "name",
          "type",
          "default_type",
          "default_expression",
          "comment",
          "codec_expression",
          "ttl_expression");

  private final Context context;

  public Descriptions(Context context) {
    this.context = context;
  }

  public Rows show(Show show) throws IOException {
    return switch (show.kind()) {
      case TABLES -> {
        String database = show.name().map(name -> name.table()).orElse(context.database());
        requireDatabase(database);
        if (show.full()) {
          yield system(
              "SELECT name, engine FROM (SELECT * FROM system.tables WHERE database = "
                  + Identifiers.quoteString(database)
                  + ")",
              "name",
              show.filter());
        }
        List<String> names = new ArrayList<>(BuiltInTables.names(context.engine(), database));
        // In this order, a table that is opened meanwhile is not missed.
        List<TableName> all = new ArrayList<>(context.engine().unservedTables().keySet());
        context.engine().storages().forEach(table -> all.add(table.name()));
        for (TableName table : all) {
          if (table.database().orElseThrow().equals(database)) {
            names.add(table.table());
          }
        }
        names.removeIf(
            name ->
                !SystemAccess.shows(
                    context.access(), context.accessPath(TableName.of(database, name))));
        yield listed(names.stream().distinct().sorted().toList(), show);
      }
      case DATABASES -> {
        List<String> names = new ArrayList<>(context.engine().databases());
        names.addAll(BuiltInTables.databases(context.engine()));
        names.removeIf(name -> !SystemAccess.shows(context.access(), List.of(name)));
        yield listed(names.stream().sorted().toList(), show);
      }
      case DICTIONARIES -> {
        String database = show.name().map(TableName::table).orElse(context.database());
        requireDatabase(database);
        yield system(
            "SELECT name FROM (SELECT * FROM system.dictionaries WHERE database = "
                + Identifiers.quoteString(database)
                + ")",
            "name",
            show.filter());
      }
      case CLUSTERS ->
          system("SELECT DISTINCT cluster FROM system.clusters", "cluster", show.filter());
      case CLUSTER ->
          system(
              "SELECT cluster, shard_num, replica_num, host_name, host_address, port FROM (SELECT *"
                  + " FROM system.clusters WHERE cluster = "
                  + Identifiers.quoteString(show.name().orElseThrow().table())
                  + ")",
              "shard_num, replica_num",
              show.filter());
      case SETTING ->
          system(
              "SELECT value FROM (SELECT * FROM system.settings WHERE name = "
                  + Identifiers.quoteString(show.name().orElseThrow().table())
                  + ")",
              "value",
              show.filter());
      case MERGES ->
          system(
              "SELECT table, database, round(elapsed * (1 / progress) - elapsed, 2) AS"
                  + " estimate_complete, round(elapsed, 2) AS elapsed_seconds, round(progress *"
                  + " 100, 2) AS percent, is_mutation,"
                  + " formatReadableSize(total_size_bytes_compressed) AS size_compressed,"
                  + " formatReadableSize(memory_usage) AS memory FROM system.merges",
              "table",
              show.filter());
      case INDEXES -> indexes(show);
      case CREATE_TABLE, CREATE_VIEW, CREATE_TEMPORARY_TABLE, CREATE_DICTIONARY ->
          FixedRows.texts(
              List.of("statement"), List.of(List.of(statement(show))), context.allocator());
      case TEMPORARY_TABLES -> listed(context.scope().temporary().names(), show);
      case CREATE_DATABASE -> {
        String database = show.name().orElseThrow().table();
        requireDatabase(database);
        String comment =
            context.engine().databaseEntries().stream()
                .filter(entry -> entry.name().equals(database))
                .flatMap(entry -> entry.comment().stream())
                .filter(text -> !text.isEmpty())
                .map(text -> "\nCOMMENT " + Identifiers.quoteString(text))
                .findFirst()
                .orElse("");
        yield FixedRows.texts(
            List.of("statement"),
            List.of(
                List.of(
                    "CREATE DATABASE "
                        + Identifiers.backQuoteIfNeeded(database)
                        + "\nENGINE = "
                        + (BuiltInTables.databases(context.engine()).contains(database)
                            ? "Memory"
                            : context
                                .engine()
                                .ddl()
                                .databases()
                                .find(database)
                                .map(one -> one.engineText("\n"))
                                .orElse("Atomic"))
                        + comment)),
            context.allocator());
      }
      case COLUMNS -> columns(show);
      case FUNCTIONS -> system("SELECT * FROM system.functions", "name", show.filter());
      case ENGINES -> system("SELECT * FROM system.table_engines", "name", show.filter());
      case SETTINGS ->
          system("SELECT name, type, value FROM system.settings", "name", show.filter());
      case CHANGED_SETTINGS ->
          system(
              "SELECT name, type, value FROM (SELECT * FROM system.settings WHERE changed)",
              "name",
              show.filter());
      case PROCESSLIST ->
          system(
              "SELECT * FROM (SELECT * FROM system.processes ORDER BY elapsed DESC)",
              "query",
              show.filter());
    };
  }

  private String statement(Show show) {
    TableName name = show.name().orElseThrow();
    if (show.kind() == Show.Kind.CREATE_TABLE
        && context.scope().temporary().find(name).isEmpty()
        && BuiltInTables.has(context.engine(), name.in(context.database()))) {
      return BuiltInTables.definition(name.in(context.database()));
    }
    Storage table =
        show.kind() == Show.Kind.CREATE_TEMPORARY_TABLE
            ? context.scope().temporary().require(name)
            : context.storage(name);
    if (show.kind() == Show.Kind.CREATE_DICTIONARY && table.create().dictionary().isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "table %s is not a dictionary", table.name().text());
    }
    if (show.kind() == Show.Kind.CREATE_VIEW && !(table instanceof ViewTable)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS, "table %s is not a view", table.name().text());
    }
    return table.name().database().isEmpty()
        ? Secrets.maskDefinition(new CreateTemporaryTable(table.create()).text())
        : Secrets.maskDefinition(
            (QueryKeys.SHOW_TABLE_UUID_IN_TABLE_CREATE_QUERY_IF_NOT_NIL.in(context.settings())
                    ? table.create().withUuid(table.uuid())
                    : table.create())
                .text());
  }

  private Rows columns(Show show) throws IOException {
    TableName table = show.name().orElseThrow().in(context.database());
    return system(
        "SELECT field, type, `null`, key, `default`, extra"
            + (show.full() ? ", NULL AS collation, comment, '' AS privileges" : "")
            + " FROM (SELECT name AS field, type, if(type LIKE 'Nullable(%' OR type LIKE"
            + " 'LowCardinality(Nullable(%', 'YES', 'NO') AS"
            + " `null`, if(is_in_primary_key, 'PRI SOR', if(is_in_sorting_key, 'SOR', '')) AS key,"
            + " if(default_expression = '', NULL, default_expression) AS `default`, '' AS extra,"
            + " comment FROM system.columns WHERE database = "
            + Identifiers.quoteString(table.database().orElseThrow())
            + " AND table = "
            + Identifiers.quoteString(table.table())
            + ")",
        "field",
        show.filter());
  }

  private Rows indexes(Show show) throws IOException {
    TableName table = show.name().orElseThrow().in(context.database());
    String where =
        " WHERE database = "
            + Identifiers.quoteString(table.database().orElseThrow())
            + " AND table = "
            + Identifiers.quoteString(table.table());
    return system(
        "SELECT table, 1 AS non_unique, key_name, seq_in_index, pk_col, collation, 0 AS"
            + " cardinality, NULL AS sub_part, NULL AS packed, NULL AS `null`, index_type, '' AS"
            + " comment, '' AS index_comment, 'YES' AS visible, expression FROM (SELECT name AS"
            + " table, 'PRIMARY' AS key_name, toUInt64(place) AS seq_in_index, pk_col,"
            + " toNullable('A') AS collation, 'PRIMARY' AS index_type, '' AS expression FROM"
            + " system.tables ARRAY JOIN splitByString(', ', primary_key) AS pk_col,"
            + " arrayEnumerate(splitByString(', ', primary_key)) AS place"
            + where
            + " AND primary_key != '' UNION ALL SELECT table, name, 1, '', NULL, upper(type), expr"
            + " FROM system.data_skipping_indices"
            + where
            + ")",
        "index_type, expression, seq_in_index",
        show.filter());
  }

  /** A query of a system table, with the conditions of a statement. */
  private Rows system(String query, String name, Show.Filter filter) throws IOException {
    List<String> conditions = new ArrayList<>();
    filter
        .like()
        .ifPresent(
            pattern ->
                conditions.add(
                    name
                        + (filter.not() ? " NOT" : "")
                        + (filter.caseInsensitive() ? " ILIKE " : " LIKE ")
                        + Identifiers.quoteString(pattern)));
    filter.where().ifPresent(condition -> conditions.add("(" + condition.text() + ")"));
    String sql =
        query
            + (conditions.isEmpty() ? "" : " WHERE " + String.join(" AND ", conditions))
            + " ORDER BY "
            + name
            + filter.limit().map(limit -> " LIMIT " + limit).orElse("");
    return QueryPlanner.of(context).plan(((Query) Parser.statement(sql)).body());
  }

  private void requireDatabase(String database) {
    if (!BuiltInTables.databases(context.engine()).contains(database)
        && !context.engine().databases().contains(database)) {
      throw EngineException.of(ErrorCode.UNKNOWN_DATABASE, "database %s does not exist", database);
    }
  }

  /** Names, those that the statement's conditions let through. */
  private Rows listed(List<String> names, Show show) {
    Rows rows =
        FixedRows.texts(
            List.of("name"), names.stream().map(List::of).toList(), context.allocator());
    Show.Filter filter = show.filter();
    Expression condition = filter.where().orElse(null);
    if (filter.like().isPresent()) {
      String function = filter.caseInsensitive() ? "ilike" : "like";
      condition =
          FunctionCall.of(
              function, Identifier.of("name"), new Literal.StringLiteral(filter.like().get()));
      condition = filter.not() ? FunctionCall.of("not", condition) : condition;
    }
    boolean done = false;
    try {
      if (condition != null) {
        rows =
            new FilterRows(
                rows, Conditions.compile(context, condition, rows.types()), context.allocator());
      }
      if (filter.limit().isPresent()) {
        rows = new LimitRows(rows, filter.limit().get(), 0, 1, context.allocator());
      }
      done = true;
      return rows;
    } finally {
      if (!done) {
        close(rows);
      }
    }
  }

  private static void close(Rows rows) {
    try {
      rows.close();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  public Rows describe(DescribeTable describe) throws IOException {
    return describe(describe, DESCRIBED);
  }

  /**
   * The answer for {@code remote()} of ClickHouse 18.16, which reads the comment by its old name.
   */
  public Rows describeForClassic(DescribeTable describe) throws IOException {
    return describe(
        describe,
        DESCRIBED.stream()
            .map(name -> name.equals("comment") ? "comment_expression" : name)
            .toList());
  }

  private Rows describe(DescribeTable describe, List<String> names) throws IOException {
    List<List<String>> rows = new ArrayList<>();
    List<Optional<DataType>> types = new ArrayList<>();
    if (describe.source() instanceof Select.Source.Table named
        && (named.name().database().isPresent()
            || !context.inputs().containsKey(named.name().table()))
        && (context.isOfSession(named.name())
            || !BuiltInTables.databases(context.engine())
                .contains(named.name().database().orElse(context.database())))) {
      Storage table = context.storage(named.name());
      table.create().columns().forEach(column -> rows.add(described(column)));
      table.create().columns().forEach(column -> types.add(column.type()));
    } else {
      try (Analysis analysis = new Analysis(false)) {
        Relation source = QueryPlanner.of(context).relation(describe.source(), analysis);
        for (OutputColumn column : source.visible()) {
          String name = RepeatedNames.shown(column.name());
          rows.add(List.of(name, typeText(column.type()), "", "", "", "", ""));
          types.add(Optional.of(column.type()));
        }
      }
    }
    // A server that asks for the table of remote() needs the true names and expressions.
    if (context.distributedDepth() == 0 || !context.access().readsAll()) {
      rows.replaceAll(row -> row.stream().map(Secrets::maskDefinition).toList());
    }
    List<String> shown =
        QueryKeys.DESCRIBE_COMPACT_OUTPUT.in(context.settings()) && context.distributedDepth() == 0
            ? names.subList(0, 2)
            : names;
    return QueryKeys.DESCRIBE_INCLUDE_SUBCOLUMNS.in(context.settings())
        ? DescribedSubcolumns.appended(shown, rows, types, this::typeText, context.allocator())
        : FixedRows.texts(shown, rows, context.allocator());
  }

  private String typeText(DataType type) {
    return QueryKeys.PRINT_PRETTY_TYPE_NAMES.in(context.settings())
        ? PrettyType.text(type)
        : type.text();
  }

  private List<String> described(Column column) {
    Optional<Expression> value = column.defaults().flatMap(Column.Default::expression);
    return List.of(
        column.name(),
        column.type().map(this::typeText).orElse(""),
        column.defaults().map(d -> d.kind().name()).orElse(""),
        value.map(Expression::text).orElse(""),
        column.comment().orElse(""),
        column.codecs().isEmpty()
            ? ""
            : column.codecs().stream().map(Definition::text).collect(Collectors.joining(", ")),
        column.ttl().map(Expression::text).orElse(""));
  }

  /** Whether a table that is not open is of a kind. Fails if its definition is not understood. */
  private boolean isOfKind(TableName name, TableKind kind) {
    if (kind != TableKind.VIEW && kind != TableKind.DICTIONARY) {
      return true;
    }
    CreateTable create =
        Optional.ofNullable(context.engine().unservedTables().get(name))
            .flatMap(Unserved::entry)
            .map(TableEntry::create)
            .orElseGet(() -> context.engine().storage(name).create());
    return kind == TableKind.VIEW ? create.view().isPresent() : create.dictionary().isPresent();
  }

  public Rows exists(Exists exists) {
    boolean found;
    if (exists.database()) {
      found =
          BuiltInTables.databases(context.engine()).contains(exists.name().table())
              || context.engine().databases().contains(exists.name().table());
    } else if (exists.kind() != TableKind.TEMPORARY_TABLE
        && context.engine().unservedTables().containsKey(exists.name().in(context.database()))) {
      found = isOfKind(exists.name().in(context.database()), exists.kind());
    } else if (exists.kind() == TableKind.DICTIONARY) {
      found = context.find(exists.name()).flatMap(table -> table.create().dictionary()).isPresent();
    } else if (exists.kind() == TableKind.VIEW) {
      found = context.find(exists.name()).flatMap(TableVersion::view).isPresent();
    } else if (exists.kind() == TableKind.TEMPORARY_TABLE
        || context.scope().temporary().find(exists.name()).isPresent()) {
      found = context.scope().temporary().find(exists.name()).isPresent();
    } else {
      String database = exists.name().database().orElse(context.database());
      found =
          BuiltInTables.has(context.engine(), exists.name().in(database))
              || context.engine().databases().contains(database)
                  && context.engine().findStorage(exists.name().in(database)).isPresent();
    }
    return FixedRows.number("result", found ? 1 : 0, context.allocator());
  }
}
