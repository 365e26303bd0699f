package io.coppice.engine.replicated;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.table.TableState;
import io.coppice.expression.convert.ValueLoss;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.name.FileNames;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The columns that a Replicated database has altered, while this table's shard refused: {@code
 * skipped_alters.txt} in the table's directory. Both fields are escaped as file names.
 *
 * <pre>
 *   format version: 1
 *   column TAB its type in the database, unless it is dropped there
 *   the number and the creation of the entry that changed the text
 * </pre>
 *
 * <p>The table's znode {@value #ZNODE} has the same text for all replicas. The newer of the two
 * replaces the other, because ZooKeeper may have lost its text. Thread-safe.
 */
public final class SkippedAlters {
  private static final String FILE = "skipped_alters.txt";
  private static final String HEAD = "format version: 1";
  private static final String ZNODE = "temp/coppice_v1_skipped_alters";
  private static final Pattern ENTRY = Pattern.compile("([0-9]{1,18}) ([0-9]{1,18})$");
  private static final int LIMIT_BYTES = 16 << 20;

  private final TableState table;
  private final ReplicatedTable protocol;
  private volatile Notes notes = Notes.NONE;

  /** Whether the znode may be newer than the file. */
  private volatile boolean unread = true;

  /**
   * @param millis grows with each change
   */
  private record Notes(Map<String, Optional<DataType>> columns, long entry, long millis) {
    static final Notes NONE = new Notes(Map.of(), 0, 0);
  }

  SkippedAlters(TableState table, ReplicatedTable protocol) throws IOException {
    this.table = table;
    this.protocol = protocol;
    if (table.directory().exists(FILE)) {
      notes =
          parse(
              ByteText.of(table.directory().readAll(FILE, LIMIT_BYTES)),
              table.directory().describe(FILE));
    }
  }

  private static Notes parse(String text, String source) {
    List<String> lines = ENTRY.matcher(text).replaceFirst("").lines().toList();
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
    Matcher last = ENTRY.matcher(text);
    return last.find()
        ? new Notes(read, Long.parseLong(last.group(1)), Long.parseLong(last.group(2)))
        : new Notes(read, 0, 0);
  }

  private static String text(Notes notes) {
    StringBuilder text = new StringBuilder(HEAD).append('\n');
    notes
        .columns()
        .forEach(
            (name, type) ->
                text.append(FileNames.escape(name))
                    .append('\t')
                    .append(type.map(DataType::text).map(FileNames::escape).orElse(""))
                    .append('\n'));
    return text.append(notes.entry()).append(' ').append(notes.millis()).toString();
  }

  private synchronized void storeIfNewer(Notes other) throws IOException {
    if (other.millis() > notes.millis()) {
      AtomicFile.write(table.directory(), FILE, ByteText.bytes(text(other)));
      notes = other;
    }
  }

  /** Makes the file and the znode equal. Without ZooKeeper, that is left to the next insert. */
  public void refresh() {
    unread = true;
    try {
      if (!protocol.readOnly()) {
        exchange(UnaryOperator.identity());
      }
    } catch (SessionLostException e) {
      replica().log(Level.DEBUG, "its refused ALTERs are read later: %s", e.getMessage());
    } catch (IOException e) {
      throw IoFailures.ofWrite("note the refused ALTERs of " + table.name().text(), e);
    }
  }

  private Replica replica() {
    return protocol.tenures().replica();
  }

  /** Changes the newer of the file and the znode, and stores the result in both. */
  private Notes exchange(UnaryOperator<Notes> change) throws IOException {
    Coordinator session = replica().ensemble().session();
    String path = replica().paths().of(ZNODE);
    for (int attempt = 0; attempt < Znodes.MOST_ATTEMPTS; attempt++) {
      session.sync();
      Optional<Znode> node = session.get(path);
      Notes shared = node.map(one -> parse(one.text(), path)).orElse(Notes.NONE);
      storeIfNewer(shared);
      Notes now = change.apply(notes);
      Op write =
          node.isPresent()
              ? Op.set(path, text(now), node.get().version())
              : Op.create(path, text(now));
      // A table that has lost its znodes has only the file.
      if (now.millis() == shared.millis()
          || !(Znodes.answered(session.multi(List.of(write)))
              instanceof MultiResult.Refused refused)
          || refused.reason() == MultiResult.Reason.NO_NODE) {
        storeIfNewer(now);
        unread = protocol.readOnly();
        return now;
      }
    }
    throw Znodes.overtaken("set " + path);
  }

  /**
   * Notes an ALTER of the database, unless another replica has.
   *
   * @param missed the database's definition after an ALTER that was skipped; empty if it has run
   * @param millis the creation of its entry, since a new log uses the same numbers again
   */
  public void note(Alter alter, Optional<CreateTable> missed, long entry, long millis)
      throws IOException {
    if (alter.commands().stream().flatMap(SkippedAlters::defined).findAny().isEmpty()) {
      return;
    }
    UnaryOperator<Notes> change =
        last -> {
          Map<String, Optional<DataType>> now = new TreeMap<>(last.columns());
          missed.ifPresentOrElse(
              wanted -> compare(now, alter, wanted),
              () -> alter.commands().forEach(command -> settle(now, command)));
          return now.equals(last.columns()) || (entry <= last.entry() && millis <= last.millis())
              ? last
              : new Notes(now, entry, Math.max(millis, last.millis() + 1));
        };
    try {
      exchange(change);
    } catch (SessionLostException e) {
      // The table's own ZooKeeper must not stop the log for an ordinary ALTER.
      if (missed.isPresent() || !notes.columns().isEmpty()) {
        throw e;
      }
      unread = true;
    }
  }

  /** The columns that a command adds, drops, renames or gives a type. */
  private static Stream<String> defined(Alter.Command command) {
    if (command instanceof Alter.ModifyColumn modify && modify.column().type().isPresent()) {
      return Stream.of(modify.column().name());
    } else if (command instanceof Alter.AddColumn add) {
      return Stream.of(add.column().name());
    } else if (command instanceof Alter.RenameColumn rename) {
      return Stream.of(rename.from(), rename.to());
    }
    return command instanceof Alter.DropElement drop && drop.element() == Alter.Element.COLUMN
        ? Stream.of(drop.name())
        : Stream.empty();
  }

  /** The name of a Nested column stands for its members. */
  private static boolean defines(Alter.Command command, String column) {
    return defined(command).anyMatch(name -> column.equals(name) || column.startsWith(name + "."));
  }

  private static Optional<Column> find(CreateTable create, String name) {
    return create.columns().stream().filter(column -> column.name().equals(name)).findFirst();
  }

  private Optional<DataType> ownType(String name) {
    return find(table.create(), name).flatMap(Column::type);
  }

  /** Notes the columns of a skipped ALTER in which the table differs from the database. */
  private void compare(Map<String, Optional<DataType>> now, Alter alter, CreateTable wanted) {
    Set<String> names = new TreeSet<>(now.keySet());
    Stream.of(wanted, table.create())
        .forEach(create -> create.columns().forEach(column -> names.add(column.name())));
    names.removeIf(name -> alter.commands().stream().noneMatch(one -> defines(one, name)));
    for (String name : names) {
      Optional<Column> theirs = find(wanted, name);
      boolean keepsDropped = theirs.isPresent() && now.containsKey(name) && now.get(name).isEmpty();
      if (keepsDropped || !theirs.equals(find(table.create(), name))) {
        now.put(name, theirs.flatMap(Column::type));
      } else {
        now.remove(name);
      }
    }
  }

  /**
   * Applies a command that has run to the notes. The database's definition is no guide here,
   * because this shard may have published it.
   */
  private void settle(Map<String, Optional<DataType>> now, Alter.Command command) {
    if (command instanceof Alter.RenameColumn rename) {
      now.getOrDefault(rename.from(), Optional.empty())
          .ifPresent(type -> now.put(rename.to(), Optional.of(type)));
      now.remove(rename.from());
      now.remove(rename.to(), ownType(rename.to()));
      return;
    }
    for (String name : now.keySet().stream().filter(one -> defines(command, one)).toList()) {
      Optional<DataType> noted = now.get(name);
      Optional<DataType> own = ownType(name);
      if (command instanceof Alter.AddColumn add && add.ifNotExists()) {
        // IF NOT EXISTS gives no type to a column that is there.
        if (noted.isEmpty() && name.equals(add.column().name())) {
          now.put(name, add.column().type());
        } else {
          now.remove(name, own);
        }
      } else if (command instanceof Alter.ModifyColumn modify) {
        boolean nullable =
            modify.nullability().orElse(false)
                || (modify.keepsNullable() && noted.filter(DataType::nullable).isPresent());
        if (noted.isPresent() && name.equals(modify.column().name())) {
          now.remove(name);
          if (own.isEmpty() || (nullable && !own.get().holdsNull())) {
            now.put(name, modify.column().type().map(type -> nullable ? nullable(type) : type));
          }
        }
      } else {
        now.remove(name);
      }
    }
  }

  private static DataType nullable(DataType type) {
    return type.bare().canBecomeNullable() ? new DataType.NullableType(type.bare()) : type;
  }

  /** The table as this shard publishes it, so that a new shard gets no former type. */
  public TableEntry withDatabaseTypes(TableEntry own) {
    Map<String, Optional<DataType>> noted = notes.columns();
    if (noted.isEmpty() || own.create().view().isPresent()) {
      return own;
    }
    List<Column> columns =
        own.create().columns().stream()
            .map(one -> noted.getOrDefault(one.name(), Optional.empty()).map(one::with).orElse(one))
            .toList();
    return new TableEntry(own.name(), own.uuid(), own.create().with(columns), own.detached());
  }

  public List<String> columns() {
    return List.copyOf(notes.columns().keySet());
  }

  /** Refuses new rows if the table lacks a column of the database, or could cut its values. */
  public void requireRoomForValues() {
    if (unread && !protocol.readOnly()) {
      ReplicaWaits.during(protocol, tenure -> exchange(UnaryOperator.identity()));
    }
    notes
        .columns()
        .forEach(
            (name, type) -> {
              if (type.isPresent()
                  && ownType(name).map(own -> ValueLoss.isPossible(type.get(), own)).orElse(true)) {
                throw EngineException.of(
                    ErrorCode.TABLE_IS_READ_ONLY,
                    "table %s could cut new values, because its shard has skipped the ALTER that gives column %s the type %s. Remove the cause and repeat the ALTER, or undo it, with IF EXISTS or IF NOT EXISTS where needed",
                    table.name().text(),
                    name,
                    type.get().text());
              }
            });
  }
}
