package io.coppice.jdbc;

import io.coppice.engine.access.Permissions;
import io.coppice.engine.access.UserAccess;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.query.ResultColumn;
import io.coppice.query.Session;
import io.coppice.query.system.SystemAccess;
import io.coppice.query.system.SystemTables;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Lists databases as schemas, and their tables and columns. There are no catalogs. A primary key is
 * not unique, so it is listed as an index and not as a key.
 */
final class CoppiceDatabaseMetaData extends Capabilities {
  /*
   * The columns of a listing are strings, unless a sign follows the name:
   * # for an integer, ? for a boolean.
   */
  private static final String TABLE = "TABLE_CAT TABLE_SCHEM TABLE_NAME ";
  private static final String TYPE = "TYPE_CAT TYPE_SCHEM TYPE_NAME ";
  private static final String PROCEDURE = "PROCEDURE_CAT PROCEDURE_SCHEM PROCEDURE_NAME ";
  private static final String FUNCTION = "FUNCTION_CAT FUNCTION_SCHEM FUNCTION_NAME ";
  private static final String ARGUMENT =
      "COLUMN_NAME COLUMN_TYPE# DATA_TYPE# TYPE_NAME PRECISION# LENGTH# SCALE# RADIX# NULLABLE#"
          + " REMARKS ";
  private static final String GRANT = "GRANTOR GRANTEE PRIVILEGE IS_GRANTABLE";
  private static final String ROW_IDENTIFIER =
      "SCOPE# COLUMN_NAME DATA_TYPE# TYPE_NAME COLUMN_SIZE# BUFFER_LENGTH# DECIMAL_DIGITS#"
          + " PSEUDO_COLUMN#";
  private static final String FOREIGN_KEY =
      "PKTABLE_CAT PKTABLE_SCHEM PKTABLE_NAME PKCOLUMN_NAME FKTABLE_CAT FKTABLE_SCHEM FKTABLE_NAME"
          + " FKCOLUMN_NAME KEY_SEQ# UPDATE_RULE# DELETE_RULE# FK_NAME PK_NAME DEFERRABILITY#";

  /** The widest type of each family that has parameters, and what they are. */
  private static final Map<String, String> FAMILIES =
      Map.of(
          "Decimal(76, 76)", "precision,scale",
          "FixedString(16777215)", "length",
          "DateTime", "",
          "DateTime64(9)", "precision",
          "Time64(9)", "precision",
          "Array(String)", "type",
          "Map(String, String)", "key,value",
          "Tuple(String)", "types");

  private final CoppiceConnection connection;

  CoppiceDatabaseMetaData(CoppiceConnection connection) {
    this.connection = connection;
  }

  @Override
  public Connection getConnection() {
    return connection;
  }

  @Override
  public String getURL() {
    return connection.url();
  }

  @Override
  public boolean isReadOnly() {
    return connection.engine().config().readOnly();
  }

  private ResultSet listing(String header, Supplier<Stream<List<Object>>> rows)
      throws SQLException {
    List<ResultColumn> columns = new ArrayList<>();
    for (String column : header.split(" ")) {
      PlainType type =
          column.endsWith("#")
              ? PlainType.INT32
              : column.endsWith("?") ? PlainType.BOOL : PlainType.STRING;
      columns.add(new ResultColumn(column.replaceAll("[#?]", ""), new DataType.NullableType(type)));
    }
    connection.requireOpen();
    List<List<Object>> all = Errors.translated(() -> rows.get().toList());
    return connection.createStatement().show(columns, all);
  }

  private ResultSet none(String header) throws SQLException {
    return listing(header, Stream::empty);
  }

  private static List<Object> row(Object... values) {
    return Arrays.asList(values);
  }

  /** A pattern with {@code %}, {@code _} and backslashes; null matches all. */
  private static Predicate<String> like(String pattern) {
    if (pattern == null) {
      return any -> true;
    }
    StringBuilder regex = new StringBuilder();
    int[] points = pattern.codePoints().toArray();
    for (int i = 0; i < points.length; i++) {
      boolean escaped = points[i] == '\\' && i + 1 < points.length;
      int point = escaped ? points[++i] : points[i];
      boolean wildcard = !escaped && (point == '%' || point == '_');
      regex.append(wildcard ? point == '%' ? ".*" : "." : Pattern.quote(Character.toString(point)));
    }
    return Pattern.compile(regex.toString(), Pattern.DOTALL).asMatchPredicate();
  }

  private static boolean isOurs(String catalog) {
    return catalog == null || catalog.isEmpty() || catalog.equals("%");
  }

  @Override
  String userName() {
    return connection.session().permissions().user().map(UserAccess::name).orElse("default");
  }

  private Stream<ListedTable> tables(String catalog, String schemas, String names) {
    Predicate<String> schema = like(schemas);
    Predicate<String> name = like(names);
    Permissions access = connection.session().permissions();
    return ListedTable.all(
        connection.engine(),
        (database, table) ->
            isOurs(catalog)
                && schema.test(database)
                && name.test(table)
                && SystemAccess.shows(access, List.of(database, table)));
  }

  @Override
  public ResultSet getCatalogs() throws SQLException {
    return none("TABLE_CAT");
  }

  @Override
  public ResultSet getSchemas() throws SQLException {
    return getSchemas(null, null);
  }

  @Override
  public ResultSet getSchemas(String catalog, String schemas) throws SQLException {
    return listing(
        "TABLE_SCHEM TABLE_CATALOG",
        () ->
            Stream.concat(
                    connection.engine().databases().stream(), Stream.of(SystemTables.DATABASE))
                .filter(like(schemas).and(any -> isOurs(catalog)))
                .filter(
                    name -> SystemAccess.shows(connection.session().permissions(), List.of(name)))
                .distinct()
                .sorted()
                .map(name -> row(name, null)));
  }

  @Override
  public ResultSet getTableTypes() throws SQLException {
    return listing(
        "TABLE_TYPE",
        () -> Stream.of(row(ListedTable.SYSTEM), row(ListedTable.ORDINARY), row(ListedTable.VIEW)));
  }

  @Override
  public ResultSet getTables(String catalog, String schemas, String names, String[] kinds)
      throws SQLException {
    return listing(
        TABLE + "TABLE_TYPE REMARKS " + TYPE + "SELF_REFERENCING_COL_NAME REF_GENERATION",
        () ->
            tables(catalog, schemas, names)
                .filter(table -> kinds == null || Arrays.asList(kinds).contains(table.kind()))
                .sorted(Comparator.comparing(ListedTable::kind))
                .map(CoppiceDatabaseMetaData::table));
  }

  private static List<Object> table(ListedTable table) {
    String comment = table.comment().orElse(null);
    return row(
        null, table.database(), table.name(), table.kind(), comment, null, null, null, null, null);
  }

  @Override
  public ResultSet getColumns(String catalog, String schemas, String tables, String names)
      throws SQLException {
    Predicate<String> name = like(names);
    return listing(
        TABLE
            + "COLUMN_NAME DATA_TYPE# TYPE_NAME COLUMN_SIZE# BUFFER_LENGTH# DECIMAL_DIGITS#"
            + " NUM_PREC_RADIX# NULLABLE# REMARKS COLUMN_DEF SQL_DATA_TYPE# SQL_DATETIME_SUB#"
            + " CHAR_OCTET_LENGTH# ORDINAL_POSITION# IS_NULLABLE SCOPE_CATALOG SCOPE_SCHEMA"
            + " SCOPE_TABLE SOURCE_DATA_TYPE# IS_AUTOINCREMENT IS_GENERATEDCOLUMN",
        () ->
            tables(catalog, schemas, tables)
                .flatMap(
                    table ->
                        IntStream.range(0, table.columns().size())
                            .filter(i -> name.test(table.columns().get(i).name()))
                            .filter(i -> shows(table, table.columns().get(i).name()))
                            .mapToObj(i -> column(table, i))));
  }

  private boolean shows(ListedTable table, String column) {
    return SystemAccess.shows(
        connection.session().permissions(), List.of(table.database(), table.name(), column));
  }

  private List<Object> column(ListedTable table, int index) {
    ColumnDefinition column = table.columns().get(index);
    SqlType type =
        SqlType.ofColumn(
            column.type(),
            connection.isStandard(),
            Optional.ofNullable(table.maxLengths().get(column.name())),
            table.ambiguous().contains(column.name()));
    boolean nullable = type.nullable() && !table.notNull().contains(column.name());
    boolean computed =
        column.defaultKind() == DefaultKind.MATERIALIZED
            || column.defaultKind() == DefaultKind.ALIAS;
    return row(
        null,
        table.database(),
        table.name(),
        column.name(),
        type.code(),
        connection.standardTypeNames() ? type.standardName() : column.type().text(),
        type.precision(),
        null,
        type.scale(),
        10,
        nullable ? columnNullable : columnNoNulls,
        table.columnComments().get(column.name()),
        column.expression().map(Expression::text).orElse(null),
        null,
        null,
        type.text() ? type.precision() : null,
        index + 1,
        nullable ? "YES" : "NO",
        null,
        null,
        null,
        null,
        "NO",
        computed ? "YES" : "NO");
  }

  @Override
  public ResultSet getIndexInfo(
      String catalog, String schema, String name, boolean unique, boolean approximate)
      throws SQLException {
    return listing(
        TABLE
            + "NON_UNIQUE? INDEX_QUALIFIER INDEX_NAME TYPE# ORDINAL_POSITION# COLUMN_NAME"
            + " ASC_OR_DESC CARDINALITY# PAGES# FILTER_CONDITION",
        () ->
            tables(catalog, null, null)
                .filter(table -> (!unique || table.unique()) && table.name().equals(name))
                .filter(table -> schema == null || table.database().equals(schema))
                .flatMap(
                    table -> IntStream.range(0, table.key().size()).mapToObj(i -> key(table, i))));
  }

  private static List<Object> key(ListedTable table, int index) {

    return row(
        null,
        table.database(),
        table.name(),
        !table.unique(),
        null,
        "PRIMARY",
        tableIndexClustered,
        index + 1,
        table.keyName(index),
        null,
        null,
        null,
        null);
  }

  @Override
  public ResultSet getTypeInfo() throws SQLException {
    return listing(
        "TYPE_NAME DATA_TYPE# PRECISION# LITERAL_PREFIX LITERAL_SUFFIX CREATE_PARAMS NULLABLE#"
            + " CASE_SENSITIVE? SEARCHABLE# UNSIGNED_ATTRIBUTE? FIXED_PREC_SCALE? AUTO_INCREMENT?"
            + " LOCAL_TYPE_NAME MINIMUM_SCALE# MAXIMUM_SCALE# SQL_DATA_TYPE# SQL_DATETIME_SUB#"
            + " NUM_PREC_RADIX#",
        () ->
            Stream.<DataType>concat(
                    Stream.of(PlainType.values()).filter(type -> type != PlainType.NOTHING),
                    FAMILIES.keySet().stream().sorted().map(Parser::type))
                .map(SqlType::of)
                .sorted(Comparator.comparingInt(SqlType::code).thenComparing(t -> !t.signed()))
                .map(CoppiceDatabaseMetaData::typeInfo));
  }

  private static List<Object> typeInfo(SqlType type) {
    String text = type.type().text();
    String parameters = FAMILIES.getOrDefault(text, "");
    boolean container = text.matches("(Array|Map|Tuple).*");
    boolean unsigned = text.startsWith("UInt");
    boolean bare = container || unsigned || type.signed() || type.code() == Types.BOOLEAN;
    return row(
        text.replaceFirst("\\(.*", ""),
        type.code(),
        type.precision(),
        bare ? null : "'",
        bare ? null : "'",
        parameters.isEmpty() ? null : parameters,
        container ? typeNoNulls : typeNullable,
        type.text(),
        type.text() ? typeSearchable : typePredBasic,
        unsigned,
        false,
        false,
        null,
        0,
        type.scale(),
        null,
        null,
        10);
  }

  @Override
  public ResultSet getFunctions(String catalog, String schemas, String names) throws SQLException {
    List<String> all =
        connection.exclusively(
            () ->
                new Session(connection.engine())
                    .query(String.class, "SELECT name FROM system.functions ORDER BY name"));
    return listing(
        FUNCTION + "REMARKS FUNCTION_TYPE# SPECIFIC_NAME",
        () ->
            all.stream()
                .filter(like(names).and(any -> isOurs(catalog) && like(schemas).test("")))
                .map(name -> row(null, null, name, null, functionNoTable, name)));
  }

  // What Coppice does not have

  @Override
  public ResultSet getPrimaryKeys(String catalog, String schema, String table) throws SQLException {
    return listing(
        TABLE + "COLUMN_NAME KEY_SEQ# PK_NAME",
        () ->
            tables(catalog, null, null)
                .filter(one -> one.unique() && one.name().equals(table))
                .filter(one -> schema == null || one.database().equals(schema))
                .flatMap(CoppiceDatabaseMetaData::primaryKey));
  }

  private static Stream<List<Object>> primaryKey(ListedTable table) {
    return IntStream.range(0, table.key().size())
        .boxed()
        .sorted(Comparator.comparing(table::keyName))
        .map(i -> row(null, table.database(), table.name(), table.keyName(i), i + 1, "PRIMARY"));
  }

  @Override
  public ResultSet getImportedKeys(String catalog, String schema, String table)
      throws SQLException {
    return none(FOREIGN_KEY);
  }

  @Override
  public ResultSet getExportedKeys(String catalog, String schema, String table)
      throws SQLException {
    return none(FOREIGN_KEY);
  }

  @Override
  public ResultSet getCrossReference(
      String parentCatalog,
      String parentSchema,
      String parent,
      String catalog,
      String schema,
      String table)
      throws SQLException {
    return none(FOREIGN_KEY);
  }

  @Override
  public ResultSet getBestRowIdentifier(
      String catalog, String schema, String table, int scope, boolean nullable)
      throws SQLException {
    return none(ROW_IDENTIFIER);
  }

  @Override
  public ResultSet getVersionColumns(String catalog, String schema, String table)
      throws SQLException {
    return none(ROW_IDENTIFIER);
  }

  @Override
  public ResultSet getPseudoColumns(String catalog, String schemas, String tables, String names)
      throws SQLException {
    return none(
        TABLE
            + "COLUMN_NAME DATA_TYPE# COLUMN_SIZE# DECIMAL_DIGITS# NUM_PREC_RADIX# COLUMN_USAGE"
            + " REMARKS CHAR_OCTET_LENGTH# IS_NULLABLE");
  }

  @Override
  public ResultSet getTablePrivileges(String catalog, String schemas, String tables)
      throws SQLException {
    return none(TABLE + GRANT);
  }

  @Override
  public ResultSet getColumnPrivileges(String catalog, String schema, String table, String names)
      throws SQLException {
    return none(TABLE + "COLUMN_NAME " + GRANT);
  }

  @Override
  public ResultSet getProcedures(String catalog, String schemas, String names) throws SQLException {
    return none(PROCEDURE + "RESERVED1 RESERVED2 RESERVED3 REMARKS PROCEDURE_TYPE# SPECIFIC_NAME");
  }

  @Override
  public ResultSet getProcedureColumns(
      String catalog, String schemas, String procedures, String names) throws SQLException {
    return none(
        PROCEDURE
            + ARGUMENT
            + "COLUMN_DEF SQL_DATA_TYPE# SQL_DATETIME_SUB# CHAR_OCTET_LENGTH# ORDINAL_POSITION#"
            + " IS_NULLABLE SPECIFIC_NAME");
  }

  @Override
  public ResultSet getFunctionColumns(
      String catalog, String schemas, String functions, String names) throws SQLException {
    return none(
        FUNCTION + ARGUMENT + "CHAR_OCTET_LENGTH# ORDINAL_POSITION# IS_NULLABLE SPECIFIC_NAME");
  }

  @Override
  public ResultSet getUDTs(String catalog, String schemas, String names, int[] types)
      throws SQLException {
    return none(TYPE + "CLASS_NAME DATA_TYPE# REMARKS BASE_TYPE#");
  }

  @Override
  public ResultSet getSuperTypes(String catalog, String schemas, String names) throws SQLException {
    return none(TYPE + "SUPERTYPE_CAT SUPERTYPE_SCHEM SUPERTYPE_NAME");
  }

  @Override
  public ResultSet getSuperTables(String catalog, String schemas, String names)
      throws SQLException {
    return none(TABLE + "SUPERTABLE_NAME");
  }

  @Override
  public ResultSet getAttributes(String catalog, String schemas, String types, String names)
      throws SQLException {
    return none(
        TYPE
            + "ATTR_NAME DATA_TYPE# ATTR_TYPE_NAME ATTR_SIZE# DECIMAL_DIGITS# NUM_PREC_RADIX#"
            + " NULLABLE# REMARKS ATTR_DEF SQL_DATA_TYPE# SQL_DATETIME_SUB# CHAR_OCTET_LENGTH#"
            + " ORDINAL_POSITION# IS_NULLABLE SCOPE_CATALOG SCOPE_SCHEMA SCOPE_TABLE"
            + " SOURCE_DATA_TYPE#");
  }

  @Override
  public ResultSet getClientInfoProperties() throws SQLException {
    return none("NAME MAX_LEN# DEFAULT_VALUE DESCRIPTION");
  }

  @Override
  boolean isStandard() {
    return connection.isStandard();
  }

  @Override
  boolean hasTransactions() {
    return connection.hasTransactions();
  }
}
