package io.coppice.query.system;

import io.coppice.engine.DistributedTable;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.MemoryTable;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.ViewTable;
import io.coppice.engine.catalog.DatabaseEntry;
import io.coppice.engine.catalog.Layout;
import io.coppice.engine.catalog.Unserved;
import io.coppice.engine.table.UniqueKey;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.QueryParameter;
import io.coppice.language.parse.Parser;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTemporaryTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.DecimalType;
import io.coppice.parts.format.SerializationFile;
import io.coppice.parts.inspect.PartSizes;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The tables databases, tables and columns. Stateless. */
final class SchemaTables {
  /** The columns that count unfinished mutations, each with the commands of its kind. */
  private static final Map<String, Pattern> MUTATION_KINDS =
      Map.of(
          "active_on_fly_data_mutations", Pattern.compile("\\(?(UPDATE|DELETE) "),
          "active_on_fly_alter_mutations", Pattern.compile("\\(?MODIFY COLUMN "),
          "active_on_fly_metadata_mutations", Pattern.compile("\\(?(RENAME|DROP) COLUMN "));

  private SchemaTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put("databases", asked -> databases(asked.engine()));
    sources.put("tables", asked -> tables(asked, showsUuid(asked)));
    sources.put("columns", SchemaTables::columns);
  }

  private static List<SystemRow> databases(Engine engine) {
    List<SystemRow> rows = new ArrayList<>();
    for (DatabaseEntry database : engine.databaseEntries()) {
      SystemRow row = new SystemRow();
      row.set("name", database.name());
      row.set("engine", database.engine().name());
      row.set("engine_full", database.engineText(" "));
      row.set("uuid", database.uuid());
      row.set("data_path", engine.config().disk().describe("") + "/store/");
      row.set("metadata_path", engine.metadataPath(database) + "/");
      row.set("comment", database.comment().orElse(""));
      rows.add(row);
    }
    for (String name : BuiltInTables.databases(engine)) {
      rows.add(
          new SystemRow().set("name", name).set("engine", "Memory").set("engine_full", "Memory"));
    }
    return rows;
  }

  private static boolean showsUuid(SystemTables.Asked asked) {
    return QueryKeys.SHOW_TABLE_UUID_IN_TABLE_CREATE_QUERY_IF_NOT_NIL.inTexts(asked.settings());
  }

  private static List<SystemRow> tables(SystemTables.Asked asked, boolean withUuid)
      throws IOException {
    Engine engine = asked.engine();
    Map<TableName, List<TableName>> views = new HashMap<>();
    Map<TableName, Unserved> closed = new LinkedHashMap<>(engine.unservedTables());
    List<Storage> open = engine.storages();
    for (Storage table : open) {
      closed.remove(table.name()); // it was opened meanwhile
      if (table instanceof ViewTable view && view.source().isPresent()) {
        views.computeIfAbsent(view.source().get(), any -> new ArrayList<>()).add(view.name());
      }
    }
    LoadingDependencies loading = new LoadingDependencies(asked, open);
    Map<String, UUID> databases = new HashMap<>();
    engine.databaseEntries().forEach(database -> databases.put(database.name(), database.uuid()));
    List<SystemRow> rows =
        ServedTables.rows(
            open.stream().filter(table -> isAsked(asked, table.name())).toList(),
            (table, to) -> {
              SystemRow row = table(asked, table, views, withUuid);
              UUID database = databases.get(table.name().database().orElseThrow());
              if (database != null && asked.wants("metadata_path", "metadata_modification_time")) {
                addFile(asked, Layout.tableFile(database, table.name().table()), row);
              }
              loading.addTo(row, table.name());
              to.add(row);
            });
    closed.keySet().removeIf(name -> !isAsked(asked, name));
    closed.forEach(
        (name, table) ->
            rows.add(
                table
                    .entry()
                    .map(entry -> defined(name, entry.uuid(), entry.create(), withUuid))
                    .orElseGet(() -> named(name))));
    for (TableName name : BuiltInTables.all(engine)) {

      if (isAsked(asked, name)) {
        rows.add(named(name).set("engine", BuiltInTables.engineName(name)));
      }
    }
    for (Storage table : asked.temporary()) {
      String text = oneLine(new CreateTemporaryTable(table.create()).text());
      rows.add(
          table(asked, table, Map.of(), false)
              .set("is_temporary", true)
              .set("create_table_query", Secrets.maskDefinition(text)));
    }
    return rows;
  }

  /** In {@code system.tables}, the column {@code table} is an alias of {@code name}. */
  private static boolean isAsked(SystemTables.Asked asked, TableName table) {
    return asked.allows("name", table) && asked.allows("table", table.table());
  }

  private static void addFile(SystemTables.Asked asked, String file, SystemRow row)
      throws IOException {
    row.set("metadata_path", file);
    EngineConfig config = asked.engine().config();
    if (config.path().isPresent() && asked.wanted().test("metadata_modification_time")) {
      try {
        config
            .disk()
            .modifiedMillis(file)
            .ifPresent(millis -> row.time("metadata_modification_time", millis));
      } catch (NoSuchFileException e) {
        // The table was renamed or dropped meanwhile.
      }
    }
  }

  /** The names and types of a view's parameters, as an array of tuples. */
  private static List<List<String>> parameters(CreateTable view) {
    Set<List<String>> found = new LinkedHashSet<>();
    Parser.replacingCalls(
        view,
        call -> {
          QueryParameter.parse(call.name())
              .ifPresent(one -> found.add(List.of(one.name(), one.type())));
          return call;
        });
    return List.copyOf(found);
  }

  static String camel(String name) {
    StringBuilder camel = new StringBuilder();
    for (String word : name.split("_")) {
      camel.append(Character.toUpperCase(word.charAt(0))).append(word.substring(1));
    }
    return camel.toString();
  }

  private static SystemRow named(TableName name) {
    return new SystemRow().set("database", name.database().orElse("")).set("name", name.table());
  }

  /** What is known of a table without opening it. */
  private static SystemRow defined(
      TableName name, UUID uuid, CreateTable create, boolean withUuid) {
    SystemRow row = named(name);
    row.set("uuid", uuid);
    row.set("engine", create.engineName());
    row.lazy(
        "create_table_query",
        () -> Secrets.maskDefinition(oneLine((withUuid ? create.withUuid(uuid) : create).text())));
    row.lazy(
        "engine_full",
        () -> create.source().isPresent() ? "" : engineFull(create, oneLine(create.text())));
    row.set("comment", create.comment().orElse(""));
    row.set("definer", create.view().flatMap(view -> ViewSecurity.of(view).definer()));
    row.set(
        "unique_key",
        create
            .primaryKey()
            .filter(any -> UniqueKey.holds(create))
            .map(key -> texts(key.keyElements())));
    return row;
  }

  private static SystemRow table(
      SystemTables.Asked asked,
      Storage table,
      Map<TableName, List<TableName>> views,
      boolean withUuid) {
    Engine engine = asked.engine();
    SystemRow row = defined(table.name(), table.uuid(), table.create(), withUuid);
    boolean onDisk = table.table().isPresent() || table instanceof DistributedTable;
    if (table.table().isPresent()) {
      if (asked.wants("data_paths")) {
        row.set(
            "data_paths",
            table.table().get().dataPaths().stream().map(path -> path + "/").toList());
      }
      row.set("storage_policy", table.table().get().storagePolicy().name());
    } else if (onDisk) {
      row.set(
          "data_paths", List.of(engine.config().disk().describe(Layout.store(table.uuid())) + "/"));
      row.set("storage_policy", "default");
    }
    row.set("has_own_data", onDisk);
    List<TableName> fed = views.getOrDefault(table.name(), List.of());
    row.set(
        "dependencies_database", fed.stream().map(name -> name.database().orElseThrow()).toList());
    row.set("dependencies_table", fed.stream().map(TableName::table).toList());
    if (table instanceof ViewTable view) {
      if (view.create().columns().isEmpty() && asked.wants("parameterized_view_parameters")) {
        row.tuples("parameterized_view_parameters", parameters(view.create()));
      }
      if (asked.wants("as_select")) {
        row.set("as_select", Secrets.maskDefinition(oneLine(view.query().text(0))));
      }
      if (asked.wants("total_rows")) {
        engine
            .findTable(view.name())
            .map(inner -> inner.storage().reader().knownRowCount())
            .ifPresent(known -> known.ifPresent(rows -> row.set("total_rows", rows)));
      }
      view.target()
          .ifPresent(
              target ->
                  row.set("target_database", target.database())
                      .set("target_table", target.table()));
    }
    if (table instanceof MemoryTable memory) {
      row.set("total_rows", memory.rowCount()).set("total_bytes", memory.sizeBytes());
    }
    table.table().ifPresent(mergeTree -> addParts(asked, mergeTree, row));
    if (table instanceof DistributedTable distributed && asked.wants("total_bytes")) {
      row.set(
          "total_bytes",
          distributed.queues().stream().mapToLong(queue -> queue.pending().sizeBytes()).sum());
    }
    return row;
  }

  private static void addParts(SystemTables.Asked asked, Table table, SystemRow row) {
    CreateTable create = table.create();
    TableDefinition definition = table.definition();
    row.set("engine", PartTables.engineName(table));
    row.lazy("partition_key", () -> create.partitionBy().map(Expression::text).orElse(""));
    row.lazy("sorting_key", () -> texts(definition.sortingKey()));
    row.lazy("primary_key", () -> texts(definition.primaryKey()));
    row.lazy("sampling_key", () -> create.sampleBy().map(Expression::text).orElse(""));
    row.set(
        "metadata_version",
        table
            .storage()
            .version()
            .present()
            .flatMap(now -> now.history())
            .map(history -> history.version()));
    MUTATION_KINDS.forEach(
        (column, kind) -> {
          if (asked.wants(column)) {
            row.set(column, unfinished(table, kind));
          }
        });
    if (asked.wants(
        "total_rows",
        "total_bytes",
        "total_bytes_uncompressed",
        "parts",
        "active_parts",
        "total_marks")) {
      addTotals(table, asked.wants("total_bytes", "total_bytes_uncompressed"), row);
    }
  }

  private static long unfinished(Table table, Pattern kind) {
    return table.mutations().stream()
        .filter(mutation -> !mutation.toDo().isEmpty())
        .map(MutationInfo::commands)
        .filter(commands -> commands.stream().anyMatch(one -> kind.matcher(one).lookingAt()))
        .count();
  }

  private static void addTotals(Table table, boolean withBytes, SystemRow row) {
    long rowsTotal = 0;
    long bytes = 0;
    long uncompressed = 0;
    long marks = 0;
    int active = 0;
    List<Part> parts = table.allParts();
    for (Part part : table.activeParts()) {
      if (part.loaded().isEmpty()) {
        continue;
      }
      LoadedPart loaded = part.loaded().get();

      rowsTotal += part.name().patch() ? 0 : loaded.rowCount();
      if (withBytes) {
        PartSizes sizes = PartSizes.of(loaded);
        bytes += sizes.onDisk();
        uncompressed += sizes.uncompressed();
      }
      marks += PartTables.marks(loaded);
      active++;
    }
    row.set("total_rows", rowsTotal);
    row.set("total_bytes", bytes);
    row.set("total_bytes_uncompressed", uncompressed);
    row.set("parts", parts.size());
    row.set("active_parts", active);
    row.set("total_marks", marks);
  }

  private static String texts(List<Expression> expressions) {
    return expressions.stream().map(Expression::text).collect(Collectors.joining(", "));
  }

  /**
   * A statement on one line. Line feeds within literals are written as escapes, so none is lost.
   */
  static String oneLine(String text) {
    return text.replaceAll("\\(\n +", "(")
        .replaceAll(",\n +", ", ")
        .replaceAll("\n *\\)", ")")
        .replaceAll("\n *", " ");
  }

  /** The engine with all that stands behind it, but for the comment. */
  private static String engineFull(CreateTable create, String text) {
    String engine = create.engine().map(Definition::text).orElse("");
    int at = text.lastIndexOf(" ENGINE = " + engine);
    String full = at < 0 ? engine : text.substring(at + " ENGINE = ".length());
    String comment =
        create
            .comment()
            .map(c -> " COMMENT " + io.coppice.language.text.Identifiers.quoteString(c))
            .orElse("");
    return full.endsWith(comment) ? full.substring(0, full.length() - comment.length()) : full;
  }

  private static List<SystemRow> columns(SystemTables.Asked asked) throws IOException {
    List<Storage> tables =
        Stream.concat(asked.storages("table").stream(), asked.temporary().stream()).toList();
    List<SystemRow> rows = ServedTables.rows(tables, (table, to) -> columns(asked, table, to));
    for (TableName table : BuiltInTables.all(asked.engine())) {
      if (!asked.allows("table", table)) {
        continue;
      }
      int position = 0;
      for (SystemTables.SystemColumn column : BuiltInTables.columns(table)) {
        SystemRow row = new SystemRow();
        row.set("database", table.database());
        row.set("table", table.table());
        row.set("position", ++position);
        described(row, column.name(), column.type());
        column
            .alias()
            .ifPresent(of -> row.set("default_kind", "ALIAS").set("default_expression", of));
        rows.add(row);
      }
    }
    return rows;
  }

  private static void columns(SystemTables.Asked asked, Storage table, List<SystemRow> rows)
      throws IOException {
    TableDefinition definition = table.definition();
    Map<String, Column> written = new HashMap<>();
    table.create().columns().forEach(column -> written.put(column.name(), column));
    Map<String, long[]> sizes =
        table.table().isPresent()
                && asked.wants("data_compressed_bytes", "data_uncompressed_bytes", "marks_bytes")
            ? sizes(asked.engine(), table.table().get())
            : Map.of();
    Set<String> partition = named(definition.partitionKey());
    Set<String> sorting = named(definition.sortingKey());
    Set<String> primary = named(definition.primaryKey());
    Set<String> sampling = named(table.create().sampleBy().stream().toList());
    int position = 0;
    for (ColumnDefinition column : definition.columns()) {
      SystemRow row = new SystemRow();
      String name = column.name();
      row.set("database", table.name().database().orElse(""));
      row.set("table", table.name().table());
      row.set("position", ++position);
      described(row, name, column.type());
      column
          .expression()
          .ifPresent(
              value ->
                  row.set("default_kind", column.defaultKind().name())
                      .set("default_expression", value.text()));
      long[] size = sizes.getOrDefault(name, new long[3]);
      row.set("data_compressed_bytes", size[0]);
      row.set("data_uncompressed_bytes", size[1]);
      row.set("marks_bytes", size[2]);
      if (asked.wants("serialization_hint")) {
        row.set("serialization_hint", table.table().flatMap(own -> serializationHint(own, name)));
      }
      Column as = written.get(name);
      if (as != null) {
        row.set("comment", as.comment().orElse(""));
        row.set(
            "statistics",
            as.statistics().stream().map(Definition::text).collect(Collectors.joining(",")));
      }
      column.codec().ifPresent(codec -> row.set("compression_codec", codec));
      row.set("is_in_partition_key", partition.contains(name));
      row.set("is_in_sorting_key", sorting.contains(name));
      row.set("is_in_primary_key", primary.contains(name));
      row.set("is_in_sampling_key", sampling.contains(name));
      rows.add(row);
    }
  }

  /** How a merge of all parts would store a column; empty if none counts its defaults. */
  private static Optional<String> serializationHint(Table table, String column) {
    List<SerializationFile.Info> counted =
        table.activeParts().stream()
            .flatMap(
                part ->
                    part
                        .loaded()
                        .flatMap(LoadedPart::serialization)
                        .flatMap(file -> file.info(column))
                        .stream())
            .toList();
    double defaults = counted.stream().mapToDouble(SerializationFile.Info::defaultCount).sum();
    double rows = counted.stream().mapToDouble(SerializationFile.Info::rowCount).sum();
    return counted.isEmpty()
        ? Optional.empty()
        : Optional.of(
            defaults > rows * table.definition().settings().sparseRatio() ? "Sparse" : "Default");
  }

  private static Map<String, long[]> sizes(Engine engine, Table table) throws IOException {
    Map<String, long[]> sizes = new HashMap<>();
    for (Part part : table.activeParts()) {
      if (part.loaded().isEmpty()) {
        continue;
      }
      try {
        PartSizes.columns(part.loaded().get(), engine.allocator())
            .forEach(
                (name, of) -> {
                  long[] sum = sizes.computeIfAbsent(name, n -> new long[3]);
                  sum[0] += of.data().compressed();
                  sum[1] += of.data().uncompressed();
                  sum[2] += of.marks();
                });
      } catch (NoSuchFileException e) {
        // The part was deleted while it was looked at: it counts no more.
      }
    }
    return sizes;
  }

  /** The columns that expressions name. */
  private static Set<String> named(List<Expression> expressions) {
    Set<String> names = new TreeSet<>();
    for (Expression expression : expressions) {
      if (expression instanceof Expression.Identifier identifier) {
        names.add(identifier.name());
      }
      names.addAll(named(expression.children()));
    }
    return names;
  }

  private static void described(SystemRow row, String name, DataType type) {
    row.set("name", name);
    row.lazy("type", type::text);
    DataType bare = type.withoutNullable();
    if (bare.isFixedString()) {
      row.set("character_octet_length", bare.widthBytes());
    } else if (bare instanceof DecimalType decimal) {
      row.set("numeric_precision", decimal.precision());
      row.set("numeric_precision_radix", 10);
      row.set("numeric_scale", decimal.scale());
    } else if (bare.isDateOrInstant()) {
      row.set("datetime_precision", bare.scale());
    } else if (bare.isIntegerOrBool()) {
      row.set("numeric_precision", bare.widthBytes() * 8);
      row.set("numeric_precision_radix", 2);
      row.set("numeric_scale", 0);
    }
  }
}
