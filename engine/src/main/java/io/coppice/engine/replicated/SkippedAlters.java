package io.coppice.engine.replicated;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.TableState;
import io.coppice.expression.convert.ValueLoss;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.name.FileNames;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The columns that a Replicated database has altered, while this table's shard refused: {@code
 * skipped_alters.txt} in the table's directory. Both fields are escaped as file names.
 *
 * <pre>
 *   format version: 1
 *   column TAB its new type, if the ALTER has one
 * </pre>
 *
 * <p>The database's worker changes it, and any thread may read it.
 */
public final class SkippedAlters {
  private static final String FILE = "skipped_alters.txt";
  private static final String HEAD = "format version: 1";
  private static final int LIMIT_BYTES = 16 << 20;

  private final TableState table;
  private volatile Map<String, Optional<DataType>> columns = new TreeMap<>();

  SkippedAlters(TableState table) throws IOException {
    this.table = table;
    if (table.directory().exists(FILE)) {
      List<String> lines =
          ByteText.of(table.directory().readAll(FILE, LIMIT_BYTES)).lines().toList();
      if (lines.indexOf(HEAD) != 0) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_FORMAT_VERSION,
            "%s does not begin with '%s'",
            table.directory().describe(FILE),
            HEAD);
      }
      for (String line : lines.subList(1, lines.size())) {
        String[] fields = line.strip().split("\t", 2);
        columns.put(
            FileNames.unescape(fields[0]),
            fields.length == 1
                ? Optional.empty()
                : Optional.of(Parser.type(FileNames.unescape(fields[1]))));
      }
    }
  }

  /** Notes an ALTER of the database. One that has run settles the columns that it defines. */
  public void note(Alter alter, boolean skipped) throws IOException {
    Map<String, Optional<DataType>> now = new TreeMap<>(columns);
    for (Alter.Command command : alter.commands()) {
      if (command instanceof Alter.ModifyColumn modify && modify.column().type().isPresent()) {
        note(now, modify.column().name(), modify.column().type(), skipped);
      } else if (command instanceof Alter.AddColumn add) {
        String name = add.column().name();
        // IF NOT EXISTS gives no type to a column that is there.
        if (now.getOrDefault(name, Optional.empty()).isEmpty()) {
          note(now, name, Optional.empty(), skipped);
        }
      } else if (command instanceof Alter.DropElement drop
          && drop.element() == Alter.Element.COLUMN) {
        note(now, drop.name(), Optional.empty(), skipped);
      } else if (command instanceof Alter.RenameColumn rename) {
        if (skipped) {
          now.putIfAbsent(rename.from(), Optional.empty());
        } else {
          now.getOrDefault(rename.from(), Optional.empty())
              .ifPresent(type -> now.put(rename.to(), Optional.of(type)));
          now.remove(rename.from());
        }
      }
    }
    if (!now.equals(columns)) {
      StringBuilder text = new StringBuilder(HEAD).append('\n');
      now.forEach(
          (name, type) ->
              text.append(FileNames.escape(name))
                  .append('\t')
                  .append(type.map(DataType::text).map(FileNames::escape).orElse(""))
                  .append('\n'));
      AtomicFile.write(table.directory(), FILE, ByteText.bytes(text.toString()));
      columns = now;
    }
  }

  private static void note(
      Map<String, Optional<DataType>> columns,
      String name,
      Optional<DataType> type,
      boolean skipped) {
    if (skipped) {
      columns.put(name, type);
    } else {
      columns.remove(name);
    }
  }

  public List<String> columns() {
    return List.copyOf(columns.keySet());
  }

  /** Refuses new rows if a column could cut a value of the type that the database has given it. */
  public void requireRoomForValues() {
    columns.forEach(
        (name, type) -> {
          if (type.isPresent()
              && table
                  .definition()
                  .column(name)
                  .filter(own -> ValueLoss.isPossible(type.get(), own.type()))
                  .isPresent()) {
            throw EngineException.of(
                ErrorCode.TABLE_IS_READ_ONLY,
                "table %s could cut new values, because its shard has refused to give column %s the type %s. Change the stored values and repeat the ALTER, or give the column its former type again",
                table.name().text(),
                name,
                type.get().text());
          }
        });
  }
}
