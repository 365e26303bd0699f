package io.coppice.query.system;

import io.coppice.engine.Engine;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The databases and tables that every engine has, although its catalog lacks them. Stateless. */
public final class BuiltInTables {
  private BuiltInTables() {}

  /** Their databases. One of the catalog hides an {@code information_schema} of its name. */
  public static List<String> databases(Engine engine) {
    List<String> names = new ArrayList<>(InformationSchema.DATABASES);
    names.removeAll(engine.databases());
    names.add(SystemTables.DATABASE);
    return names;
  }

  /** The tables of a database, in the order of their names; none for one of the catalog. */
  public static List<String> names(Engine engine, String database) {
    if (database.equals(SystemTables.DATABASE)) {
      return Stream.concat(
              SystemTables.all().stream().map(SystemTables.SystemTable::name),
              SystemTables.GENERATED.keySet().stream())
          .sorted()
          .toList();
    }
    return databases(engine).contains(database) ? InformationSchema.names() : List.of();
  }

  public static boolean has(Engine engine, TableName name) {
    return names(engine, name.database().orElseThrow()).contains(name.table());
  }

  static List<TableName> all(Engine engine) {
    return databases(engine).stream()
        .flatMap(
            database -> names(engine, database).stream().map(name -> TableName.of(database, name)))
        .toList();
  }

  static String engineName(TableName name) {
    return InformationSchema.holds(name)
        ? "View"
        : "System" + SchemaTables.camel(name.table().replaceFirst("_mt$", ""));
  }

  /** The text of SHOW CREATE TABLE. */
  public static String definition(TableName name) {
    return columns(name).stream()
        .map(
            column ->
                "    `"
                    + column.name()
                    + "` "
                    + column.type().text()
                    + column.alias().map(of -> " ALIAS " + of).orElse(""))
        .collect(
            Collectors.joining(
                ",\n",
                "CREATE TABLE " + name.text() + "\n(\n",
                "\n)\nENGINE = " + engineName(name)));
  }

  /** The columns of one of them. */
  public static List<SystemTables.SystemColumn> columns(TableName name) {
    if (InformationSchema.holds(name)) {
      return InformationSchema.columns(name);
    }
    SystemTables.SystemColumn only = SystemTables.GENERATED.get(name.table());
    return only != null ? List.of(only) : SystemTables.table(name.table()).columns();
  }
}
