package io.coppice.engine.replicated;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.Znode;
import io.coppice.engine.table.TableState;
import io.coppice.expression.convert.ValueLoss;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.name.FileNames;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The columns that a Replicated database has altered, while this table's shard refused: {@code
 * skipped_alters.txt} in the table's directory. Both fields are escaped as file names.
 *
 * <pre>
 *   format version: 1
 *   column TAB its new type, if the ALTER has one
 * </pre>
 *
 * <p>The table's znode {@value #ZNODE} has the same text for all replicas. Its last line has the
 * number and the creation of the entry that changed it.
 *
 * <p>The database's worker changes it, and any thread may read it.
 */
public final class SkippedAlters {
  private static final String FILE = "skipped_alters.txt";
  private static final String HEAD = "format version: 1";
  private static final String ZNODE = "temp/coppice_v1_skipped_alters";
  private static final Pattern ENTRY = Pattern.compile("([0-9]{1,18}) ([0-9]{1,18})$");
  private static final int LIMIT_BYTES = 16 << 20;

  private final TableState table;
  private final Replica replica;
  private volatile Map<String, Optional<DataType>> columns = Map.of();

  SkippedAlters(TableState table, Replica replica) throws IOException {
    this.table = table;
    this.replica = replica;
    if (table.directory().exists(FILE)) {
      columns =
          parse(
              ByteText.of(table.directory().readAll(FILE, LIMIT_BYTES)),
              table.directory().describe(FILE));
    }
  }

  private static Map<String, Optional<DataType>> parse(String text, String source) {
    List<String> lines = text.lines().toList();
    if (lines.indexOf(HEAD) != 0) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION, "%s does not begin with '%s'", source, HEAD);
    }
    Map<String, Optional<DataType>> read = new TreeMap<>();
    for (String line : lines.subList(1, lines.size())) {
      String[] fields = line.strip().split("\t", 2);
      read.put(
          FileNames.unescape(fields[0]),
          fields.length == 1
              ? Optional.empty()
              : Optional.of(Parser.type(FileNames.unescape(fields[1]))));
    }
    return read;
  }

  private static String text(Map<String, Optional<DataType>> columns) {
    StringBuilder text = new StringBuilder(HEAD).append('\n');
    columns.forEach(
        (name, type) ->
            text.append(FileNames.escape(name))
                .append('\t')
                .append(type.map(DataType::text).map(FileNames::escape).orElse(""))
                .append('\n'));
    return text.toString();
  }

  private void store(Map<String, Optional<DataType>> now) throws IOException {
    if (!now.equals(columns)) {
      AtomicFile.write(table.directory(), FILE, ByteText.bytes(text(now)));
      columns = now;
    }
  }

  /** Takes what the shard has noted, for a replica that has not run every entry. */
  public void refresh() throws IOException {
    refresh(replica.ensemble().session());
  }

  private Optional<Znode> refresh(Coordinator session) throws IOException {
    String path = replica.paths().of(ZNODE);
    session.sync();
    Optional<Znode> node = session.get(path);
    if (node.isPresent()) {
      store(parse(ENTRY.matcher(node.get().text()).replaceFirst(""), path));
    }
    return node;
  }

  /**
   * Notes an ALTER of the database, unless another replica has.
   *
   * @param millis the creation of its entry, since a new log uses the same numbers again
   */
  public void note(Alter alter, boolean skipped, long entry, long millis) throws IOException {
    Coordinator session = replica.ensemble().session();
    String path = replica.paths().of(ZNODE);
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      Optional<Znode> node = refresh(session);
      Matcher last = ENTRY.matcher(Znodes.text(node));
      Map<String, Optional<DataType>> now = after(alter, skipped);
      if (now.equals(columns)
          || (last.find()
              && entry <= Long.parseLong(last.group(1))
              && millis <= Long.parseLong(last.group(2)))) {
        return;
      }
      String text = text(now) + entry + " " + millis;
      Op write =
          node.isPresent() ? Op.set(path, text, node.get().version()) : Op.create(path, text);
      // A table that has lost its znodes has only the file.
      if (!(Znodes.answered(session.multi(List.of(write))) instanceof MultiResult.Refused refused)
          || refused.reason() == MultiResult.Reason.NO_NODE) {
        store(now);
        return;
      }
    }
    throw Znodes.overtaken("set " + path);
  }

  /** An ALTER that has run settles the columns that it defines. */
  private Map<String, Optional<DataType>> after(Alter alter, boolean skipped) {
    Map<String, Optional<DataType>> now = new TreeMap<>(columns);
    for (Alter.Command command : alter.commands()) {
      if (command instanceof Alter.ModifyColumn modify && modify.column().type().isPresent()) {
        note(now, modify.column().name(), modify.column().type(), skipped);
      } else if (command instanceof Alter.AddColumn add) {
        String name = add.column().name();
        Optional<DataType> own = table.definition().column(name).map(column -> column.type());
        if (!add.ifNotExists()) {
          note(now, name, add.column().type(), skipped);
        } else if (now.containsKey(name) || own.isEmpty()) {
          // IF NOT EXISTS gives no type to a column that is there.
          Optional<DataType> type = now.getOrDefault(name, Optional.empty()).or(add.column()::type);
          boolean differs =
              own.isPresent()
                  && type.isPresent()
                  && (!type.get().bare().equals(own.get().bare())
                      || ValueLoss.isPossible(type.get(), own.get()));
          note(now, name, type, skipped || differs);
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
    return now;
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
