package io.coppice.query.system;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Engine;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.access.Login;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.query.status.ServerStatus;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * The tables of the database {@code system}. Names, columns and types are those of ClickHouse 26.7;
 * what has no meaning here has its type's default. Immutable; any thread may use it.
 */
public final class SystemTables {
  /** The name of the database. */
  public static final String DATABASE = "system";

  /** The tables whose rows the planner generates, each with its one column. */
  public static final Map<String, SystemColumn> GENERATED =
      Map.of(
          "one", new SystemColumn("dummy", PlainType.UINT8, Optional.empty()),
          "numbers", new SystemColumn("number", PlainType.UINT64, Optional.empty()),
          "numbers_mt", new SystemColumn("number", PlainType.UINT64, Optional.empty()),
          "zeros", new SystemColumn("zero", PlainType.UINT8, Optional.empty()),
          "zeros_mt", new SystemColumn("zero", PlainType.UINT8, Optional.empty()));

  private static final Map<String, SystemTable> TABLES = read();

  private SystemTables() {}

  /**
   * A column.
   *
   * @param alias the column whose values it shows; such a column is not part of {@code *}
   */
  public record SystemColumn(String name, DataType type, Optional<String> alias) {}

  /**
   * What is asked.
   *
   * @param engine that the tables tell of
   * @param settings those of the statement, by name, that were set
   * @param only of a column of strings, the values to which the condition confines it, if it does
   * @param temporary the tables of the session
   */
  public record Asked(
      Engine engine,
      Optional<ServerState> server,
      Map<String, String> settings,
      Function<String, Optional<Set<String>>> only,
      Predicate<String> wanted,
      Optional<Login> login,
      Permissions access,
      List<Storage> temporary) {
    public Asked {
      settings = Map.copyOf(settings);
    }

    /** A question of a session without temporary tables. */
    public Asked(
        Engine engine,
        Optional<ServerState> server,
        Map<String, String> settings,
        Function<String, Optional<Set<String>>> only,
        Predicate<String> wanted,
        Optional<Login> login,
        Permissions access) {
      this(engine, server, settings, only, wanted, login, access, List.of());
    }

    /** A question with all rights. */
    public Asked(
        Engine engine,
        Optional<ServerState> server,
        Map<String, String> settings,
        Function<String, Optional<Set<String>>> only,
        Predicate<String> wanted) {
      this(engine, server, settings, only, wanted, Optional.empty(), Permissions.ALL);
    }

    /** A question about all columns. */
    public Asked(
        Engine engine,
        Optional<ServerState> server,
        Map<String, String> settings,
        Function<String, Optional<Set<String>>> only) {
      this(engine, server, settings, only, column -> true);
    }

    /** The same about some columns: the others may be left out, or be wrong. */
    public Asked withColumns(Collection<String> columns) {
      return new Asked(
          engine, server, settings, only, Set.copyOf(columns)::contains, login, access, temporary);
    }

    /** Whether any of some columns is read. Files and other servers are asked only then. */
    boolean wants(String... columns) {
      for (String column : columns) {
        if (wanted.test(column)) {
          return true;
        }
      }
      return false;
    }

    /** Whether a row with a value in a column of strings can meet the condition. */
    boolean allows(String column, String value) {
      return only.apply(column).map(values -> values.contains(value)).orElse(true);
    }

    /** The same for a table, whose database is in {@code database}. */
    boolean allows(String column, TableName table) {
      return allows(column, table.table()) && allows("database", table.database().orElse(""));
    }

    /** The open tables that a column may name: rows of others need not be made. */
    List<Storage> storages(String column) {
      return engine.storages().stream().filter(table -> allows(column, table.name())).toList();
    }

    /** The MergeTree tables that the column {@code table} may name. */
    List<Table> tables() {
      return storages("table").stream().flatMap(storage -> storage.table().stream()).toList();
    }
  }

  /** Where the rows of a table come from. */
  interface Source {
    List<SystemRow> rows(Asked asked) throws IOException;
  }

  /** A table. */
  public record SystemTable(String name, List<SystemColumn> columns, Source source) {
    public SystemTable {
      columns = List.copyOf(columns);
    }

    /** The rows of this moment that the asking user may see. */
    public List<SystemRow> rows(Asked asked) throws IOException {
      List<SystemRow> rows = SystemAccess.rows(this, asked);
      if (!name.equals(
          "functions")) { // its examples hold no secrets, and it masks SQL functions itself
        Set<String> texts =
            columns.stream()
                .filter(column -> column.type().bare() == PlainType.STRING)
                .map(SystemColumn::name)
                .collect(Collectors.toSet());
        rows.forEach(row -> row.hideSecrets(texts));
      }
      return rows;
    }
  }

  /** The table {@code warnings}, with further messages that only the planner can find. */
  public static SystemTable warningsWith(Supplier<List<String>> messages) {
    SystemTable table = table("warnings");
    return new SystemTable(
        table.name(),
        table.columns(),
        asked -> {
          List<SystemRow> rows = new ArrayList<>(table.source().rows(asked));
          messages.get().forEach(message -> rows.add(new SystemRow().set("message", message)));
          return rows;
        });
  }

  /** All tables in the order of their names. */
  public static List<SystemTable> all() {
    return List.copyOf(TABLES.values());
  }

  /**
   * A table.
   *
   * @throws EngineException UNKNOWN_TABLE
   */
  public static SystemTable table(String name) {
    SystemTable table = TABLES.get(name);
    if (table == null) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_TABLE,
          "table system.%s does not exist; there are %s",
          name,
          String.join(", ", TABLES.keySet()));
    }
    return table;
  }

  private static Map<String, SystemTable> read() {
    Map<String, List<SystemColumn>> columns = new java.util.TreeMap<>();
    for (String line : lines("tables.tsv")) {
      String[] fields = line.split("\t", -1);
      columns
          .computeIfAbsent(fields[0], name -> new ArrayList<>())
          .add(
              new SystemColumn(
                  fields[1],
                  Parser.type(fields[2]),
                  fields.length > 3 && !fields[3].isEmpty()
                      ? Optional.of(fields[3])
                      : Optional.empty()));
    }
    Map<String, Source> sources = new LinkedHashMap<>();
    PartTables.addTo(sources);
    ReplicaTables.addTo(sources);
    ZooKeeperTables.addTo(sources);
    SchemaTables.addTo(sources);
    StaticTables.addTo(sources);
    SettingTables.addTo(sources);
    ObjectTables.addTo(sources);
    AccessTables.addTo(sources);
    ServerState.addTo(sources);
    DistributedTables.addTo(sources);
    sources.put("distributed_ddl_queue", DdlQueueTable::rows);
    sources.put("backups", BackupsTable::rows);
    sources.put("coppice_producers", ProducersTable::rows);
    sources.put("transactions", TransactionsTable::rows);
    sources.put("coppice_removal_marks", SystemTables::removalMarks);
    sources.put("coppice_shared_parts", SharedPartsTable::rows);
    sources.put("coppice_status", SystemTables::status);
    StatisticsTables.addTo(sources);
    Map<String, SystemTable> tables = new LinkedHashMap<>();
    columns.forEach(
        (name, list) -> {
          Source source = sources.get(name);
          if (source == null) {
            throw new IllegalStateException("nothing gives the rows of system." + name);
          }
          tables.put(name, new SystemTable(name, list, source));
        });
    return Collections.unmodifiableMap(tables);
  }

  private static List<SystemRow> removalMarks(Asked asked) {
    List<SystemRow> rows = new ArrayList<>();
    for (Storage table : asked.storages("table")) {
      ((ManagedStorage) table)
          .removalMark()
          .ifPresent(
              mark ->
                  rows.add(
                      new SystemRow()
                          .set("database", table.name().database().orElse(""))
                          .set("table", table.name().table())
                          .set("uuid", table.uuid())
                          .set("mark", mark)));
    }
    return rows;
  }

  private static List<SystemRow> status(Asked asked) {
    List<SystemRow> rows = new ArrayList<>();
    for (var fact : ServerStatus.of(asked.engine())) {
      Map<String, String> fields = new LinkedHashMap<>(fact.fields());
      fields.replaceAll((name, value) -> Secrets.mask(value));
      rows.add(new SystemRow().set("kind", fact.kind()).texts("fields", fields));
    }
    return rows;
  }

  /** The lines of a resource beside this class, which hold fields between tabs. */
  static List<String> lines(String resource) {
    try (InputStream in = SystemTables.class.getResourceAsStream(resource)) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
