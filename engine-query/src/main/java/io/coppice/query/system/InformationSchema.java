package io.coppice.query.system;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.Select;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The SQL standard's views of the catalog, as queries of the system tables. The database, its
 * tables and their columns exist in lower and in upper case. Stateless.
 */
public final class InformationSchema {
  static final List<String> DATABASES = List.of("INFORMATION_SCHEMA", "information_schema");

  private static final String NO_TEXT = "CAST(NULL, 'Nullable(String)')";
  private static final String VIEWS = "engine LIKE '%View'";

  /** For each view the rest of its query, then a line with the name and value of each column. */
  private static final Map<String, String> DEFINITIONS =
      new TreeMap<>(
          Map.of(
              "schemata",
              """
              system.databases
              catalog_name name
              schema_name name
              schema_owner 'default'
              default_character_set_catalog $NULL
              default_character_set_schema $NULL
              default_character_set_name $NULL
              sql_path $NULL
              """,
              "tables",
              """
              system.tables
              table_catalog database
              table_schema database
              table_name name
              table_type multiIf(is_temporary, 'LOCAL TEMPORARY', $VIEWS, 'VIEW', engine LIKE 'System%', 'SYSTEM VIEW', has_own_data = 0, 'FOREIGN TABLE', 'BASE TABLE')
              table_rows total_rows
              data_length total_bytes
              table_collation toNullable('utf8mb4_0900_ai_ci')
              table_comment toNullable(comment)
              """,
              "views",
              """
              system.tables WHERE $VIEWS
              table_catalog database
              table_schema database
              table_name name
              view_definition as_select
              check_option 'NONE'
              is_updatable 'NO'
              is_insertable_into if(engine = 'MaterializedView', 'YES', 'NO')
              is_trigger_updatable 'NO'
              is_trigger_deletable 'NO'
              is_trigger_insertable_into 'NO'
              """,
              "columns",
              """
              system.columns
              table_catalog database
              table_schema database
              table_name table
              column_name name
              ordinal_position position
              column_default default_expression
              is_nullable toString(type LIKE 'Nullable(%)')
              data_type type
              character_maximum_length character_octet_length
              character_octet_length character_octet_length
              numeric_precision numeric_precision
              numeric_precision_radix numeric_precision_radix
              numeric_scale numeric_scale
              datetime_precision datetime_precision
              character_set_catalog $NULL
              character_set_schema $NULL
              character_set_name $NULL
              collation_catalog $NULL
              collation_schema $NULL
              collation_name $NULL
              domain_catalog $NULL
              domain_schema $NULL
              domain_name $NULL
              extra toNullable(multiIf(default_kind = 'DEFAULT', 'DEFAULT_GENERATED', default_kind = 'MATERIALIZED', 'STORED GENERATED', default_kind = 'ALIAS', 'VIRTUAL GENERATED', ''))
              column_comment comment
              column_type type
              """,
              "key_column_usage",
              """
              system.columns WHERE is_in_primary_key
              constraint_catalog 'def'
              constraint_schema database
              constraint_name toNullable('PRIMARY')
              table_catalog 'def'
              table_schema database
              table_name table
              column_name toNullable(name)
              ordinal_position toUInt32(1)
              position_in_unique_constraint CAST(NULL, 'Nullable(UInt32)')
              referenced_table_schema $NULL
              referenced_table_name $NULL
              referenced_column_name $NULL
              """,
              "referential_constraints",
              """
              system.one WHERE 0
              constraint_catalog ''
              constraint_schema ''
              constraint_name $NULL
              unique_constraint_catalog ''
              unique_constraint_schema ''
              unique_constraint_name $NULL
              match_option ''
              update_rule ''
              delete_rule ''
              table_name ''
              referenced_table_name ''
              """));

  private static final Map<String, List<SystemTables.SystemColumn>> COLUMNS =
      new ConcurrentHashMap<>();

  private InformationSchema() {}

  static List<String> names() {
    return DEFINITIONS.keySet().stream()
        .flatMap(name -> Stream.of(name, name.toUpperCase(Locale.ROOT)))
        .sorted()
        .toList();
  }

  static List<SystemTables.SystemColumn> columns(TableName name) {
    return COLUMNS.computeIfAbsent(
        name.table().toLowerCase(Locale.ROOT), any -> columns((Select) query(name)));
  }

  private static List<SystemTables.SystemColumn> columns(Select query) {
    Map<String, DataType> types = new HashMap<>();
    BuiltInTables.columns(((Select.Source.Table) query.from().orElseThrow()).name())
        .forEach(column -> types.put(column.name(), column.type()));
    List<SystemTables.SystemColumn> columns = new ArrayList<>();
    for (Expression item : query.items()) {
      Expression.Aliased named = (Expression.Aliased) item;
      DataType type = ExpressionCompiler.of(types).typeOf(named.inner());
      types.put(named.alias(), type);
      columns.add(new SystemTables.SystemColumn(named.alias(), type, Optional.empty()));
    }
    return List.copyOf(columns);
  }

  /** Whether a table's database is this one. */
  public static boolean holds(TableName name) {
    return name.database().filter(DATABASES::contains).isPresent();
  }

  /**
   * The query of a view.
   *
   * @throws EngineException UNKNOWN_TABLE
   */
  public static Query.Body query(TableName name) {
    String definition = DEFINITIONS.get(name.table().toLowerCase(Locale.ROOT));
    if (definition == null) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_TABLE,
          "table %s does not exist; there are %s",
          name.text(),
          String.join(", ", DEFINITIONS.keySet()));
    }
    List<String> lines =
        definition.replace("$NULL", NO_TEXT).replace("$VIEWS", VIEWS).lines().toList();
    List<String> lower = new ArrayList<>();
    List<String> upper = new ArrayList<>();
    for (String line : lines.subList(1, lines.size())) {
      String[] column = line.split(" ", 2);
      lower.add(column[1] + " AS " + column[0]);
      upper.add(column[0] + " AS " + column[0].toUpperCase(Locale.ROOT));
    }
    lower.addAll(upper);
    String select = "SELECT " + String.join(", ", lower) + " FROM " + lines.get(0);
    return ((Query) Parser.statement(select)).body();
  }
}
