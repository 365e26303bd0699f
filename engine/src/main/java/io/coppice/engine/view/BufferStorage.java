package io.coppice.engine.view;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.ViewTable;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.OptimizeTable;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A table with {@code ENGINE = Buffer(database, table, …)}. It keeps no rows, which a crash would
 * lose: each insert goes to the target at once, and queries read that. Thread-safe.
 */
public final class BufferStorage extends PartlessStorage implements ViewTable {
  public static final String ENGINE = "Buffer";

  public BufferStorage(TableEntry entry, StorageContext context) {
    super(entry, context);
    target(entry.create(), entry.name()); // refuses arguments that are not understood
  }

  public static TableName target(CreateTable create, TableName self) {
    List<Expression> arguments = create.engine().orElseThrow().arguments();
    if (arguments.size() < 9 || arguments.size() > 12) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "table %s: engine Buffer takes a database, a table and 7 to 10 numbers, as in"
              + " Buffer(db, t, 1, 10, 100, 10000, 1000000, 10000000, 100000000)",
          self.text());
    }
    List<String> names =
        arguments.subList(0, 2).stream()
            .map(
                name ->
                    name instanceof Literal.StringLiteral text
                        ? text.value()
                        : name instanceof Expression.Identifier word ? word.name() : "")
            .toList();
    TableName target =
        TableName.of(
            names.get(0).isEmpty() ? self.database().orElseThrow() : names.get(0), names.get(1));
    if (names.get(1).isEmpty() || target.equals(self)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s: engine Buffer needs the name of another table, or its rows would be lost",
          self.text());
    }
    return target;
  }

  @Override
  public Query.Body query() {
    return DictionaryDefinition.parsed("SELECT * FROM " + target().orElseThrow().text());
  }

  @Override
  public Optional<TableName> source() {
    return Optional.empty();
  }

  @Override
  public Optional<TableName> target() {
    return Optional.of(target(entry().create(), name()));
  }

  @Override
  public TableVersion version() {
    return new TableVersion(
        this,
        Optional.of(
            new ViewStorage.Links(
                query(),
                source(),
                target(),
                Set.of(target().orElseThrow()),
                name().text(),
                Map.of())));
  }

  /** There is nothing to flush. */
  @Override
  public Optional<String> optimize(OptimizeTable optimize) {
    return Optional.empty();
  }
}
