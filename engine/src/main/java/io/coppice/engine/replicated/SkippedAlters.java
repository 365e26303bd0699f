package io.coppice.engine.replicated;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.MultiResult;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import io.coppice.engine.alter.Alteration;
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
import io.coppice.replicated.znode.Spelling;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * How a table differs from the definition in its Replicated database, after its shard has refused
 * an ALTER: {@code skipped_alters.txt} in the table's directory. Texts are escaped as file names.
 *
 * <pre>
 *   format version: 1
 *   the database's definition, while the table differs from it
 *   a line for each column that differs; it ends with a tab if the database has dropped its values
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
  private static final String REPAIR =
      "The table's file %s and its znode %s are copies; replace a damaged one with the other"
          .formatted(FILE, ZNODE);
  private static final Pattern ENTRY = Pattern.compile("([0-9]{1,18}) ([0-9]{1,18})$");
  private static final int LIMIT_BYTES = 16 << 20;
  private static final String COLUMN = "column ";
  private static final String CONSTRAINT = "constraint ";
  private static final String TTL = "the TTL";
  private static final String ORDER_BY = "the sorting key";

  private final TableState table;
  private final ReplicatedTable protocol;
  private volatile Notes notes = Notes.NONE;

  /** Whether the znode may be newer than the file. */
  private volatile boolean unread = true;

  /**
   * @param wanted the database's definition; empty if the table has its columns and clauses
   * @param dropped the columns that keep values which the database has dropped
   * @param millis grows with each change
   */
  private record Notes(
      Optional<CreateTable> wanted,
      List<String> columns,
      List<String> dropped,
      long entry,
      long millis) {
    static final Notes NONE = new Notes(Optional.empty(), List.of(), List.of(), 0, 0);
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
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s is damaged, or a newer release wrote it: it does not begin with '%s'. Use"
              + " that release. %s",
          source,
          HEAD,
          REPAIR);
    }
    Matcher last = ENTRY.matcher(text);
    if (!last.find()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "%s is damaged: its last entry is incomplete. %s",
          source,
          REPAIR);
    }
    return new Notes(
        lines.stream().skip(1).findFirst().map(FileNames::unescape).map(Parser::createTable),
        lines.stream().skip(2).map(String::strip).map(FileNames::unescape).toList(),
        lines.stream()
            .filter(line -> line.endsWith("\t"))
            .map(String::strip)
            .map(FileNames::unescape)
            .toList(),
        Long.parseLong(last.group(1)),
        Long.parseLong(last.group(2)));
  }

  private static String text(Notes notes) {
    StringBuilder text = new StringBuilder(HEAD).append('\n');
    notes.wanted().ifPresent(wanted -> text.append(FileNames.escape(wanted.text())).append('\n'));
    for (String name : notes.columns()) {
      text.append(FileNames.escape(name)).append(notes.dropped().contains(name) ? "\t\n" : "\n");
    }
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
      throw IoFailures.ofWrite("record the skipped ALTERs of " + table.name().text(), e);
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
   * Compares the table with the database after an ALTER, unless another replica has. A late one
   * must not, because its table may have run later ALTERs.
   *
   * @param published the database's definition; empty if this table's is about to become that
   * @param millis the creation of its entry, since a new log uses the same numbers again
   */
  public void note(Alter alter, Optional<CreateTable> published, long entry, long millis)
      throws IOException {
    CreateTable wanted = published.orElseGet(table::create);
    exchange(
        last -> {
          if (entry <= last.entry() && millis <= last.millis()) {
            return last;
          }
          List<String> columns =
              Stream.concat(names(wanted), names(table.create()))
                  .distinct()
                  .filter(
                      name -> !same(wanted, table.create(), name) || staysNoted(last, alter, name))
                  .toList();
          return new Notes(
              Optional.of(wanted)
                  .filter(
                      any ->
                          !columns.isEmpty()
                              || misplaced(wanted).isPresent()
                              || !otherClauses(wanted, table.create()).isEmpty()),
              columns,
              columns.stream().filter(name -> staysNoted(last, alter, name)).toList(),
              published.isPresent() ? entry : entry - 1, // another shard may yet decide the entry
              Math.max(millis, last.millis() + 1));
        });
  }

  /** A column that the database has dropped and added again still has its former values here. */
  private static boolean staysNoted(Notes last, Alter alter, String name) {
    boolean dropped = last.wanted().flatMap(wanted -> find(wanted, name)).isEmpty();
    return (dropped ? last.columns() : last.dropped()).contains(name)
        && alter.commands().stream()
            .filter(command -> defines(command, name))
            .allMatch(command -> dropped && command instanceof Alter.AddColumn);
  }

  /** The columns that a command adds, drops, renames or modifies. */
  private static Stream<String> defined(Alter.Command command) {
    if (command instanceof Alter.ModifyColumn modify) {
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

  /** Whether two definitions agree on a column, apart from its spelling and comment. */
  private static boolean same(CreateTable one, CreateTable other, String name) {
    return find(one, name)
        .map(TableSchema::meaning)
        .equals(find(other, name).map(TableSchema::meaning));
  }

  private Optional<DataType> ownType(String name) {
    return find(table.create(), name).flatMap(Column::type);
  }

  private static Stream<String> names(CreateTable create) {
    return create.columns().stream().map(Column::name);
  }

  /** The first column that stands later here, among those that both definitions have. */
  private Optional<String> misplaced(CreateTable wanted) {
    Set<String> all = names(wanted).collect(Collectors.toSet());
    List<String> own = names(table.create()).filter(all::contains).toList();
    List<String> theirs = names(wanted).filter(Set.copyOf(own)::contains).toList();
    return IntStream.range(0, own.size())
        .filter(i -> !own.get(i).equals(theirs.get(i)))
        .mapToObj(theirs::get)
        .findFirst();
  }

  /** The database's definition, while the table differs from it. */
  public Optional<CreateTable> wanted() {
    return notes.wanted();
  }

  /** The texts of the clauses that decide which rows a table keeps, by their names. */
  private static Map<String, String> clauses(CreateTable create) {
    Map<String, String> all = new HashMap<>();
    all.put(TTL, Spelling.COMPARED.ttl(create));
    create
        .orderBy()
        .ifPresent(
            key -> all.put(ORDER_BY, Spelling.COMPARED.key(key.elements(), key.descending())));
    create
        .constraints()
        .forEach(
            one ->
                all.put(
                    CONSTRAINT + one.name(),
                    (one.assume() ? "ASSUME " : "CHECK ")
                        + Spelling.COMPARED.text(one.expression())));
    return all;
  }

  /** The names of the clauses that differ. */
  private static List<String> otherClauses(CreateTable wanted, CreateTable create) {
    Map<String, String> theirs = clauses(wanted);
    Map<String, String> own = clauses(create);
    return Stream.concat(theirs.keySet().stream(), own.keySet().stream())
        .filter(name -> !Objects.equals(theirs.get(name), own.get(name)))
        .distinct()
        .sorted()
        .toList();
  }

  private static boolean setsClause(Alter.Command command, String name) {
    if (command instanceof Alter.AddConstraint add) {
      return name.equals(CONSTRAINT + add.constraint().name());
    } else if (command instanceof Alter.DropElement drop) {
      return drop.element() == Alter.Element.CONSTRAINT && name.equals(CONSTRAINT + drop.name());
    }
    return (command instanceof Alter.ModifyOrderBy && name.equals(ORDER_BY))
        || ((command instanceof Alter.ModifyTtl || command instanceof Alter.RemoveTtl)
            && name.equals(TTL));
  }

  /** What differs, such as {@code column v} or {@code the TTL}. */
  public List<String> differences() {
    return Stream.concat(
            columns().stream().map(COLUMN::concat),
            wanted().stream().flatMap(wanted -> otherClauses(wanted, table.create()).stream()))
        .toList();
  }

  /** The columns that differ; if none does, the first that is out of order. */
  private List<String> columns() {
    Notes now = notes;
    return now.columns().isEmpty()
        ? now.wanted().flatMap(this::misplaced).stream().toList()
        : now.columns();
  }

  /**
   * Why this shard must not run an ALTER first. Its definition would become the database's, and so
   * take back the changes that the ALTER neither repeats nor undoes.
   */
  public Optional<EngineException> refusalOf(Alter alter) {
    CreateTable wanted = wanted().orElseGet(table::create);
    CreateTable after = after(alter);
    Predicate<String> repeated =
        name -> same(after, wanted, name) && !same(after, table.create(), name);
    Stream<String> columns =
        columns().stream()
            .filter(repeated.negate())
            .filter(name -> alter.commands().stream().noneMatch(one -> repairs(one, name)));
    Stream<String> clauses =
        otherClauses(wanted, table.create()).stream()
            .filter(otherClauses(wanted, after)::contains)
            .filter(name -> alter.commands().stream().noneMatch(one -> setsClause(one, name)));
    List<String> left = Stream.concat(columns.map(COLUMN::concat), clauses).toList();
    return left.isEmpty()
        ? Optional.empty()
        : Optional.of(
            EngineException.of(
                ErrorCode.QUERY_IS_PROHIBITED,
                "this shard of table %s has skipped an ALTER of %s, which failed here, so its"
                    + " definition differs from that of other shards. Repeat or undo all skipped"
                    + " changes in one ALTER, or send this statement to a shard that has run them",
                table.name().text(),
                String.join(", ", left)));
  }

  /** The table's definition after an ALTER; the present one if the ALTER does not apply. */
  private CreateTable after(Alter alter) {
    try {
      return Alteration.of(table.create(), alter.commands(), table.profile(), alter.settings())
          .create();
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      replica().log(Level.DEBUG, "an ALTER is judged only by the names in it: %s", e.getMessage());
      return table.create();
    }
  }

  private boolean repairs(Alter.Command command, String name) {
    boolean own = ownType(name).isPresent();
    Predicate<String> theirs = one -> wanted().flatMap(wanted -> find(wanted, one)).isPresent();
    if (!defines(command, name)) {
      return false;
    } else if (command instanceof Alter.ModifyColumn modify) {
      return own && (modify.column().type().isPresent() || !notes.columns().contains(name));
    } else if (command instanceof Alter.RenameColumn) {
      return defined(command).allMatch(one -> ownType(one).isPresent() != theirs.test(one));
    }
    return !(command instanceof Alter.AddColumn && own && theirs.test(name));
  }

  /**
   * Refuses new rows if the table could store them otherwise than the database's definition says.
   */
  public void requireRoomForValues() {
    if (unread && !protocol.readOnly()) {
      ReplicaWaits.during(protocol, tenure -> exchange(UnaryOperator.identity()));
    }
    Notes now = notes;
    if (now.wanted().isEmpty()) {
      return;
    }
    CreateTable wanted = now.wanted().get();
    for (String name : now.columns()) {
      Optional<DataType> type = find(wanted, name).flatMap(Column::type);
      if (type.isPresent()
          && ownType(name).map(own -> ValueLoss.isPossible(type.get(), own)).orElse(true)) {
        throw EngineException.of(
            ErrorCode.TABLE_IS_READ_ONLY,
            "inserts into table %s are refused: the ALTER that gives column %s the type %s"
                + " failed on this shard and was skipped, so new values could be cut. Fix what"
                + " made it fail, and repeat the ALTER or undo it, with IF EXISTS or IF NOT EXISTS"
                + " where needed",
            table.name().text(),
            name,
            type.get().text());
      }
    }
    Optional<String> misplaced = misplaced(wanted);
    if (misplaced.isPresent()) {
      throw EngineException.of(
          ErrorCode.TABLE_IS_READ_ONLY,
          "inserts into table %s are refused: since a skipped ALTER, column %s has another"
              + " position than on other shards, so values could land in the wrong columns. Give"
              + " it the same position everywhere with MODIFY COLUMN and FIRST or AFTER",
          table.name().text(),
          misplaced.get());
    }
    List<String> rules =
        Stream.concat(
                now.columns().stream()
                    .filter(name -> hasOtherRules(wanted, name))
                    .map(COLUMN::concat),
                otherClauses(wanted, table.create()).stream())
            .toList();
    if (!rules.isEmpty()) {
      throw EngineException.of(
          ErrorCode.TABLE_IS_READ_ONLY,
          "inserts into table %s are refused: an ALTER of %s failed on this shard and was"
              + " skipped, so this shard could store different rows from the other shards. Fix"
              + " what made the ALTER fail, and repeat the ALTER or undo it, with IF EXISTS or IF"
              + " NOT EXISTS where needed",
          table.name().text(),
          String.join(", ", rules));
    }
  }

  /** Whether a column has another default or TTL in the database. */
  private boolean hasOtherRules(CreateTable wanted, String name) {
    Optional<DataType> type = ownType(name);
    return type.isPresent()
        && Stream.of(wanted, table.create())
                .flatMap(create -> find(create, name).stream())
                .map(
                    one ->
                        new Column(
                            name,
                            type,
                            one.defaults(),
                            Optional.empty(),
                            List.of(),
                            List.of(),
                            one.ttl(),
                            Map.of()))
                .map(TableSchema::meaning)
                .distinct()
                .count()
            > 1;
  }
}
