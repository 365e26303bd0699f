package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.MergeTable;
import io.coppice.engine.Storage;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.catalog.Unserved;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Regex;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A table with {@code ENGINE = Merge(database, 'tables')}. The second argument is a regular
 * expression, and so is the first in {@code REGEXP('…')}. Thread-safe.
 */
public final class MergeStorage extends PartlessStorage implements MergeTable {
  private static final String REGEXP = "REGEXP";

  public MergeStorage(TableEntry entry, StorageContext context) {
    super(entry, context);
    pattern(entry.create(), entry.name()); // refuses arguments that are not understood
  }

  /** The engine as ClickHouse stores it: with the database, and with strings for names. */
  public static Definition engine(Definition written, String database) {
    List<Expression> arguments = new ArrayList<>(written.arguments());
    if (arguments.isEmpty() || arguments.size() > 2) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "expected Merge([database,] 'regular expression'), found %s",
          written.text());
    }
    if (arguments.size() == 1) {
      arguments.add(0, new Literal.StringLiteral(database));
    } else if (arguments.get(0) instanceof Expression.Identifier name) {
      arguments.set(0, new Literal.StringLiteral(name.name()));
    }
    return new Definition(written.name(), arguments);
  }

  /** Matches the names of its members. */
  Predicate<TableName> pattern() {
    return pattern(entry().create(), name());
  }

  /** Matches the names of the members of a version of a Merge table. */
  public static Predicate<TableName> pattern(TableVersion table) {
    return pattern(table.entry().create(), table.name());
  }

  private static Predicate<TableName> pattern(CreateTable create, TableName self) {
    List<Expression> arguments =
        engine(create.engine().orElseThrow(), self.database().orElseThrow()).arguments();
    Regex tables = Regex.of(text(arguments.get(1)));
    Predicate<String> databases =
        arguments.get(0) instanceof Expression.FunctionCall call
                && call.name().equalsIgnoreCase(REGEXP)
                && call.arguments().size() == 1
            ? Regex.of(text(call.arguments().get(0)))::isFoundIn
            : text(arguments.get(0))::equals;
    return name ->
        !name.equals(self)
            && databases.test(name.database().orElseThrow())
            && tables.isFoundIn(name.table());
  }

  private static String text(Expression argument) {
    if (argument instanceof Literal.StringLiteral text) {
      return text.value();
    }
    throw EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "an argument of engine Merge is %s, expected a string",
        argument.text());
  }

  /** The columns of all matching tables; the first type of a name counts. */
  public static List<Column> columns(CreateTable create, TableName name, Tables tables) {
    Predicate<TableName> matches = pattern(create, name);
    Map<String, Column> columns = new LinkedHashMap<>();
    tables.storages().stream()
        .filter(table -> matches.test(table.name()))
        .flatMap(table -> table.create().columns().stream())
        .forEach(column -> columns.putIfAbsent(column.name(), column));
    if (columns.isEmpty()) {
      throw EngineException.of(
          ErrorCode.CANNOT_EXTRACT_TABLE_STRUCTURE,
          "table %s: no table matches the pattern of engine Merge, so the columns are"
              + " unknown; list the columns, or correct the pattern",
          name.text());
    }
    return List.copyOf(columns.values());
  }

  @Override
  public List<Storage> members() {
    Predicate<TableName> matches = pattern();
    for (Unserved other : context.tables().unserved()) {
      // Its rows would be missing from the result.
      TableName table = Parser.tableName(other.name().contains(".") ? other.name() : "_");
      if (table.database().isPresent() && matches.test(table)) {
        context.tables().storage(table); // says why
      }
    }
    return context.tables().storages().stream().filter(one -> matches.test(one.name())).toList();
  }
}
