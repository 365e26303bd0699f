package io.coppice.query.system;

import io.coppice.engine.Engine;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.access.UserAccess;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.ViewFeed;
import io.coppice.language.access.Privilege;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.TableName;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Who may read which rows of each system table. One without a rule is refused. Stateless. */
public final class SystemAccess {
  private static final Map<String, Rule> RULES = new HashMap<>();
  private static final Privilege KILL_QUERY = Privilege.named("KILL QUERY");

  /** What {@code system.tables} tells of a table whose definition is not shown. */
  private static final Set<String> NAMING =
      Set.of(
          "database",
          "name",
          "uuid",
          "engine",
          "is_temporary",
          "comment",
          "metadata_modification_time",
          "has_own_data");

  /** What tells of rows that the user may not read. */
  private static final Pattern OF_ROWS =
      Pattern.compile(
          "total_.*|lifetime_(rows|bytes)|(active_)?parts|.*_bytes|element_count|bytes_allocated|last_exception|serialization_hint");

  /** The columns that have the text of an error that may quote a value. */
  private static final Pattern FAILURES =
      Pattern.compile("(?!zookeeper_).*exception|latest_fail_reason");

  /** Stands for an error that its reader may not see. */
  public static final String HIDDEN_FAILURE =
      "the text of this error may quote a value that is not granted; a user who may read system.errors sees it";

  private enum Rule {
    /** Everybody reads all rows. */
    OPEN,
    /** Everybody reads the rows about the databases, tables and columns that are shown. */
    CATALOG,
    /** It needs SELECT on the system table. */
    GRANTED,
    /** It needs SELECT, and has the rows about tables that are shown and not restricted. */
    OF_TABLES,
    /** Its texts may quote any data, so a SELECT ON *.* with exceptions does not count. */
    REVEALING,
    /** Everybody reads the own rows; the others are {@link #REVEALING}. */
    OWN,
    /** It has the entities that may be shown, by SHOW USERS and its like or by SELECT. */
    ENTITIES
  }

  static {
    rule(
        Rule.OPEN,
        "one numbers numbers_mt zeros zeros_mt build_options codecs data_type_families formats"
            + " functions table_engines table_functions settings merge_tree_settings privileges"
            + " current_roles enabled_roles quota_usage");
    rule(
        Rule.CATALOG,
        "databases tables columns dictionaries data_skipping_indices projections coppice_removal_marks");
    rule(
        Rule.GRANTED,
        "clusters disks storage_policies macros events metrics metric_log asynchronous_metrics"
            + " asynchronous_metric_log user_directories zookeeper_connection workloads");
    rule(
        Rule.OF_TABLES,
        "parts parts_columns projection_parts detached_parts part_log merges moves mutations"
            + " replicas replicated_fetches replication_queue distribution_queue"
            + " asynchronous_inserts view_refreshes coppice_producers coppice_shared_parts");
    rule(
        Rule.REVEALING,
        "errors warnings backups coppice_status database_replicas distributed_ddl_queue zookeeper"
            + " zookeeper_log remote_data_paths orphaned_objects transactions");
    rule(Rule.OWN, "processes query_log");
    rule(Rule.ENTITIES, String.join(" ", AccessTables.KINDS.keySet()));
  }

  private SystemAccess() {}

  private static void rule(Rule rule, String tables) {
    Stream.of(tables.split(" ")).forEach(table -> RULES.put(table, rule));
  }

  public static boolean hasRule(String table) {
    return RULES.containsKey(table);
  }

  private static List<String> path(String table) {
    return List.of(SystemTables.DATABASE, table);
  }

  /** Whether a user reads the rows of a table whose texts may quote any data. */
  public static boolean readsRevealing(Permissions access, String table) {
    return access.has(Privilege.SELECT, path(table))
        && !(access.begins(Privilege.SELECT, List.of()) && access.readsPartOf(List.of()));
  }

  /** Whether a user sees the parts, merges and mutations of a table. */
  public static boolean seesParts(Permissions access, List<String> table) {
    return access.shows(table) && !access.readsPartOf(table);
  }

  /** As {@link #seesParts(Permissions, List)}, for a table that a query is about to read. */
  static boolean seesParts(SystemTables.Asked asked, TableName table) {
    return asked.access().readsAll()
        || seesParts(asked.access(), AccessPaths.of(asked.engine(), table));
  }

  /** Whether a user sees why the background work of a table has failed. */
  public static boolean seesFailures(Engine engine, Permissions access, TableName table) {
    return readsRevealing(access, "errors") || readsAllInputs(engine, access, table);
  }

  /**
   * Whether a user may read all values from which a table computes. That is known only of a table
   * with parts and of the user's own view, and only if nothing looks up other tables.
   */
  public static boolean readsAllInputs(Engine engine, Permissions access, TableName name) {
    List<String> path = AccessPaths.of(engine, name);
    Routes routes = engine.snapshots().catalog().routes();
    Optional<TableVersion> found = routes.find(name);
    if (found.isEmpty() || !access.has(Privilege.SELECT, path) || access.hasPolicy(path)) {
      return false;
    }
    TableVersion table = found.get();
    if (table.create().view().isPresent()) {
      return ViewSecurity.of(table.create().view().get())
              .definer()
              .equals(access.user().map(UserAccess::name))
          && routes.reached(table).stream().skip(1).noneMatch(ViewFeed::readsOtherTables);
    }
    return table.storage().table().isPresent() && !looksUp(table);
  }

  /** Whether the definition or a mutation of a table may compute with values of other tables. */
  public static boolean looksUp(TableVersion table) {
    return TableReferences.mayLookUp(table.create().text())
        || table.storage().table().stream()
            .flatMap(parts -> parts.mutations().stream())
            .anyMatch(SystemAccess::looksUp);
  }

  private static boolean looksUp(MutationInfo mutation) {
    return mutation.commands().stream()
        .anyMatch(
            command ->
                TableReferences.mayLookUp(command)
                    || !mutation.toDo().isEmpty() && SubqueryResults.mayBeIn(command));
  }

  /** A mutation's command as a user sees it. Nothing records which tables its subqueries read. */
  public static String shownCommand(Permissions access, String command) {
    return readsRevealing(access, "errors") ? command : SubqueryResults.masked(command);
  }

  /** Whether a system table needs no grant on its columns. */
  public static boolean isFree(Permissions access, String table) {
    Rule rule = RULES.get(table);
    return rule == Rule.OPEN
        || rule == Rule.CATALOG
        || rule == Rule.OWN && !access.hasAny(Privilege.SELECT, path(table))
        || rule == Rule.ENTITIES
            && AccessTables.KINDS.get(table).stream()
                .anyMatch(kind -> access.hasAny(AccessTables.showing(kind), List.of()))
        || access.has(Privilege.SELECT, path(table));
  }

  /** Refuses a system table of which the user may read nothing. */
  public static void require(Permissions access, String table) {
    Rule rule = RULES.get(table);
    if (rule == null && access.user().isPresent()) {
      throw access.denied("system." + table + " has no rule for access rights, so it is refused");
    }
    if (access.isUnfiltered()) {
      requireUnfiltered(access, TableName.of(SystemTables.DATABASE, table));
    }
    if (!isFree(access, table)) {
      access.requireAny(Privilege.SELECT, path(table));
    }
    if (rule == Rule.REVEALING && !readsRevealing(access, table)) {
      access.require(Privilege.SELECT, path(table));
      throw access.denied(
          "system."
              + table
              + " can show values of any table, so it needs SELECT on exactly that table, or"
              + " SELECT ON *.* with no revoke and no row policy");
    }
  }

  /** Refuses a system table of another server, where its rows are not filtered. */
  public static void requireUnfiltered(Permissions access, TableName name) {
    Rule rule =
        name.database().orElseThrow().equals(SystemTables.DATABASE)
            ? RULES.get(name.table())
            : Rule.CATALOG;
    if (rule == Rule.GRANTED) {
      access.require(Privilege.SELECT, path(name.table()));
    } else if (rule != Rule.OPEN) {
      access.requireReadsAll(name.text() + ", which other servers do not filter,");
    }
  }

  /** As {@link Permissions#shows}, with the system tables that need no grant. */
  public static boolean shows(Permissions access, List<String> path) {
    return access.shows(path) || isOpen(access, path);
  }

  /** As {@link Permissions#showsColumns}, with the system tables that need no grant. */
  public static boolean showsColumns(Permissions access, List<String> path) {
    return access.showsColumns(path) || isOpen(access, path);
  }

  private static boolean isOpen(Permissions access, List<String> path) {
    return InformationSchema.DATABASES.contains(path.get(0))
        || path.get(0).equals(SystemTables.DATABASE)
            && (path.size() == 1 || isFree(access, path.get(1)));
  }

  /** The rows of a table that the asking user may see. */
  static List<SystemRow> rows(SystemTables.SystemTable table, SystemTables.Asked asked)
      throws IOException {
    Permissions access = asked.access();
    if (access.readsAll()) {
      return table.source().rows(asked);
    }
    String name = table.name();
    List<SystemRow> rows = new ArrayList<>();
    for (SystemRow row :
        table
            .source()
            .rows(
                asked.withColumns(
                    table.columns().stream()
                        .map(SystemTables.SystemColumn::name)
                        .filter(
                            column ->
                                asked.wanted().test(column)
                                    || column.matches("database|table|name|view|user"))
                        .toList()))) {
      Optional<SystemRow> seen =
          switch (RULES.get(name)) {
            case OPEN, GRANTED, REVEALING, ENTITIES -> Optional.of(row);
            case CATALOG -> ofCatalog(asked, name, row);
            case OF_TABLES -> ofTable(asked, name, row);
            case OWN ->
                Optional.of(row)
                    .filter(
                        any ->
                            row.text("user").equals(access.user().orElseThrow().name())
                                || readsRevealing(access, name)
                                || name.equals("processes") && access.has(KILL_QUERY, List.of()));
          };
      seen.ifPresent(rows::add);
    }
    return rows;
  }

  private static Optional<SystemRow> ofTable(SystemTables.Asked asked, String name, SystemRow row) {
    TableName table =
        TableName.of(
            row.text("database"), row.text(name.equals("view_refreshes") ? "view" : "table"));
    if (!seesParts(asked, table)) {
      return Optional.empty();
    }
    if (name.equals("mutations") && asked.wants("command")) {
      row.set("command", shownCommand(asked.access(), row.text("command")));
    }
    // The log outlasts the mutation or the definition that has failed.
    row.replace(
        FAILURES,
        HIDDEN_FAILURE,
        () ->
            name.equals("part_log")
                ? !readsRevealing(asked.access(), "errors")
                : !seesFailures(asked.engine(), asked.access(), table));
    return Optional.of(row);
  }

  private static Optional<SystemRow> ofCatalog(
      SystemTables.Asked asked, String name, SystemRow row) {
    Permissions access = asked.access();
    if (name.equals("databases")) {
      return Optional.of(row).filter(any -> shows(access, List.of(row.text("name"))));
    }
    if (row.text("database").isEmpty() && name.matches("tables|columns")) {
      return Optional.of(row); // a temporary table of the asking session
    }
    boolean ofTable = name.equals("tables") || name.equals("dictionaries");
    List<String> table =
        AccessPaths.of(
            asked.engine(),
            TableName.of(row.text("database"), row.text(ofTable ? "name" : "table")));
    boolean defined = showsColumns(access, table);
    boolean shown =
        ofTable
            ? shows(access, table)
            : defined
                || name.equals("columns")
                    && access.shows(List.of(table.get(0), table.get(1), row.text("name")));
    if (!shown) {
      return Optional.empty();
    }
    row.replace(FAILURES, HIDDEN_FAILURE, () -> !readsRevealing(access, "errors"));
    boolean counted = !access.hasPolicy(table);
    return Optional.of(
        row.only(
            column ->
                (defined || !ofTable || NAMING.contains(column))
                    && (counted || !OF_ROWS.matcher(column).matches())));
  }
}
