package io.coppice.engine.table;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.language.parse.Parser;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PartChange;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * The ALTERs that the parts in {@code detached/} have missed: {@code detached_history.txt} in the
 * table's directory, written together with each new definition.
 *
 * <pre>
 *   format version: 1
 *   part name TAB hash of its checksums.txt and columns.txt TAB command
 *   detached_v1 part name TAB hash TAB DETACH
 *   ids_v1 part name TAB hash TAB a deduplication id that the part had
 *   frozen_v1 TAB head TAB id of the log, a space, and a hash of the present definition
 *   frozen_v1 TAB log TAB command
 * </pre>
 *
 * <p>Commands are in the order in which they were given. The hash tells a part from another that is
 * put there later under the same name. Lines of parts that have left are dropped at the next ALTER.
 * A table without the file has no such parts. A MODIFY COLUMN without a type changes no part; it
 * tells {@link StaleColumns} which expression a column had from then on.
 *
 * <p>A line of the second kind marks a part whose name shared blocks with another detached part at
 * its DETACH. The two have different rows.
 *
 * <p>The log has the commands of all ALTERs since the table's first FREEZE, because a frozen part
 * can come back at any time. Such a part records its position in the log. If another program has
 * altered the table, the hash differs, and the log is given up.
 *
 * <p>Earlier releases ignore the lines with a version, and may drop them at an ALTER. Immutable.
 */
public final class DetachedHistory {
  static final String FILE = "detached_history.txt";

  private static final String HEAD = "format version: 1";
  private static final String DETACHED = "detached_v1 ";
  private static final String IDS = "ids_v1 ";
  private static final String LOG_HEAD = "frozen_v1\thead";
  private static final String LOG = "frozen_v1\tlog";
  private static final String LAST_RESORT =
      "delete the file; detached and frozen parts are then attached without the ALTERs that they"
          + " have missed, and can have wrong values";
  private static final int LIMIT_BYTES = 256 << 20;

  private final Disk directory;

  /** The texts of commands, by a part's name and hash. */
  private final Map<String, List<String>> missed;

  private DetachedHistory(Disk directory, Map<String, List<String>> missed) {
    this.directory = directory;
    this.missed = missed;
  }

  /**
   * Reads that of a table's directory.
   *
   * @throws EngineException UNKNOWN_FORMAT_VERSION; CORRUPTED_DATA
   */
  static DetachedHistory read(Disk directory) throws IOException {
    Map<String, List<String>> missed = new TreeMap<>();
    if (directory.exists(FILE)) {
      List<String> lines =
          List.of(
              new String(directory.readAll(FILE, LIMIT_BYTES), StandardCharsets.UTF_8).split("\n"));
      if (!lines.get(0).equals(HEAD)) {
        throw EngineException.of(
            ErrorCode.UNKNOWN_FORMAT_VERSION,
            "%s is damaged, or a newer release wrote it: it does not begin with '%s'. Use"
                + " that release, or %s",
            directory.describe(FILE),
            HEAD,
            LAST_RESORT);
      }
      for (String line : lines.subList(1, lines.size())) {
        String[] fields = line.split("\t", 3);
        if (fields.length < 3) {
          throw EngineException.of(
              ErrorCode.CORRUPTED_DATA,
              "%s is damaged: it has a line without a command. Restore it from a copy, or %s",
              directory.describe(FILE),
              LAST_RESORT);
        }
        missed
            .computeIfAbsent(fields[0] + "\t" + fields[1], key -> new ArrayList<>())
            .add(fields[2]);
      }
    }
    return new DetachedHistory(directory, missed);
  }

  /** What a detached part must know of an ALTER whose mutation has some commands. */
  public static List<Command> ofAlter(
      TableDefinition before, TableDefinition after, List<Command> commands) {
    return StaleColumns.withExpressions(
        commands.stream().filter(DetachedHistory::keeps).toList(), before, after);
  }

  /**
   * The file to write with an ALTER, by its name; none if no detached part misses anything.
   *
   * @param after the definition that the ALTER leads to
   * @param commands from {@link #ofAlter}
   */
  public static Map<String, String> after(
      TableState table, CreateTable after, List<Command> commands) throws IOException {
    List<Command> kept = new ArrayList<>(commands);
    if (!ttlRules(table.create()).equals(ttlRules(after))) {
      kept.add(new Alter.MaterializeTtl(Optional.empty()));
    }
    // A fetched part may have another index or projection under a name that is new to the table.
    added(table.create().indexes(), after.indexes(), CreateTable.Index::name)
        .forEach(name -> kept.add(new Alter.DropElement(Alter.Element.INDEX, name, true)));
    added(table.create().projections(), after.projections(), CreateTable.Projection::name)
        .forEach(name -> kept.add(new Alter.DropElement(Alter.Element.PROJECTION, name, true)));
    List<String> detached = table.partSet().detached();
    if (detached.isEmpty() && !table.directory().exists(FILE)) {
      return Map.of();
    }
    DetachedHistory history = read(table.directory());
    if ((kept.isEmpty() || detached.isEmpty()) && !history.missed.containsKey(LOG_HEAD)) {
      return Map.of();
    }
    Map<String, List<String>> lines = history.linesOf(detached);
    lines.forEach(
        (key, own) ->
            own.addAll(key.startsWith(DETACHED) || key.startsWith(IDS) ? List.of() : texts(kept)));
    Optional<String> id = history.logId(table.create());
    if (id.isPresent()) {
      lines.put(LOG_HEAD, List.of(id.get() + " " + hash(after)));
    } else {
      lines.keySet().removeAll(List.of(LOG_HEAD, LOG));
    }
    return file(lines);
  }

  /** Returns the end of the log, and first begins one if needed. No ALTER may run meanwhile. */
  static String freezing(TableState table) throws IOException {
    DetachedHistory history = read(table.directory());
    Optional<String> id = history.logId(table.create());
    if (id.isPresent()) {
      return id.get() + " " + history.log().size();
    }
    String fresh = table.uuid() + "." + table.resources().config().time().wallMillis();
    Map<String, List<String>> lines = new TreeMap<>(history.missed);
    lines.remove(LOG);
    lines.put(LOG_HEAD, List.of(fresh + " " + hash(table.create())));
    AtomicFile.write(
        table.directory(), FILE, file(lines).get(FILE).getBytes(StandardCharsets.UTF_8));
    return fresh + " 0";
  }

  /** The ALTERs since a FREEZE; empty if the part is of another table, or the log was given up. */
  Optional<List<Command>> since(FrozenPart part, CreateTable now) {
    String[] position = part.position().split(" ", 3);
    int count = Integer.parseInt(position[1]);
    return logId(now)
        .filter(id -> id.equals(position[0]) && count <= log().size())
        .map(id -> parse(log().subList(count, log().size())));
  }

  private List<String> log() {
    return missed.getOrDefault(LOG, List.of());
  }

  private Optional<String> logId(CreateTable now) {
    String end = " " + hash(now);
    return missed.getOrDefault(LOG_HEAD, List.of()).stream()
        .filter(head -> head.endsWith(end))
        .map(head -> head.substring(0, head.length() - end.length()))
        .findFirst();
  }

  /** A hash of the parts of a definition whose changes the log must have. */
  private static String hash(CreateTable create) {
    StringBuilder text = new StringBuilder();
    create
        .columns()
        .forEach(
            column ->
                text.append(column.name())
                    .append(column.type().map(DataType::text).orElse(""))
                    .append('\n'));
    create
        .indexes()
        .forEach(
            index ->
                text.append(index.name())
                    .append(index.expression().text())
                    .append(index.type().text())
                    .append('\n'));
    create.projections().forEach(one -> text.append(one.name()).append(one.select()).append('\n'));
    return FileHash.of(text.toString().getBytes(StandardCharsets.UTF_8)).numberHex();
  }

  /** A part that is about to be put into {@code detached/}, and all that it has missed. */
  public record Arrival(PartName part, Disk files, List<Command> missed) {}

  /** The file to write before parts arrive. It replaces what an earlier attempt has recorded. */
  public static Map<String, String> arriving(TableState table, List<Arrival> parts)
      throws IOException {
    Map<String, List<String>> lines = read(table.directory()).linesOf(table.partSet().detached());
    for (Arrival one : parts) {
      lines.put(key(one.part(), one.files()), texts(one.missed()));
    }
    return file(lines);
  }

  /** The file to write with the DETACH of a plain table's parts; none if it would not change. */
  static Map<String, String> detaching(
      TableState table, Map<PartName, Disk> parts, Function<PartName, List<String>> ids)
      throws IOException {
    List<String> detached = table.partSet().detached();
    List<PartName> present = detached.stream().flatMap(one -> name(one).stream()).toList();
    Map<String, List<String>> added = new TreeMap<>();
    for (Map.Entry<PartName, Disk> part : parts.entrySet()) {
      if (!present.stream().allMatch(part.getKey()::disjoint)) {
        added.put(DETACHED + key(part.getKey(), part.getValue()), List.of("DETACH"));
      }
      List<String> own = ids.apply(part.getKey());
      if (!own.isEmpty()) {
        added.put(IDS + key(part.getKey(), part.getValue()), own);
      }
    }
    if (added.isEmpty()) {
      return Map.of();
    }
    Map<String, List<String>> lines = read(table.directory()).linesOf(detached);
    lines.putAll(added);
    return file(lines);
  }

  /** The deduplication ids that a plain table's detached part had. */
  List<String> ids(String detached) throws IOException {
    return missed.isEmpty()
        ? List.of()
        : key(detached).map(key -> missed.get(IDS + key)).orElse(List.of());
  }

  /** The origin of a plain table's detached part; see {@link PartitionCommands.Origins}. */
  String origin(String detached) throws IOException {
    return !missed.isEmpty()
            && key(detached).filter(key -> missed.containsKey(DETACHED + key)).isPresent()
        ? detached
        : "";
  }

  /** What the commands of some ALTERs compute again, under the columns' names after the last. */
  public static List<Command> recomputing(List<Command> commands) {
    List<Command> kept = new ArrayList<>(StaleColumns.causes(commands));
    commands.stream().filter(Alter.MaterializeTtl.class::isInstance).limit(1).forEach(kept::add);
    return kept;
  }

  /** A copy of what is recorded for frozen parts, and for some directories of {@code detached/}. */
  private Map<String, List<String>> linesOf(List<String> detached) throws IOException {
    Map<String, List<String>> lines = new TreeMap<>();
    if (missed.containsKey(LOG_HEAD)) {
      lines.put(LOG_HEAD, new ArrayList<>(missed.get(LOG_HEAD)));
      lines.put(LOG, new ArrayList<>(log()));
    }
    for (String name : detached) {
      Optional<String> key = key(name);
      if (key.isPresent()) {
        for (String one : List.of(key.get(), DETACHED + key.get(), IDS + key.get())) {
          lines.put(one, new ArrayList<>(missed.getOrDefault(one, List.of())));
        }
      }
    }
    return lines;
  }

  static List<String> texts(List<Command> commands) {
    return commands.stream().map(command -> command.text().replace('\n', ' ')).toList();
  }

  private static Map<String, String> file(Map<String, List<String>> lines) {
    StringBuilder text = new StringBuilder(HEAD).append('\n');
    lines.forEach(
        (key, commands) ->
            commands.forEach(
                command -> text.append(key).append('\t').append(command).append('\n')));
    return Map.of(FILE, text.toString());
  }

  private static <T> List<String> added(List<T> before, List<T> after, Function<T, String> name) {
    List<String> known = before.stream().map(name).toList();
    return after.stream().map(name).filter(one -> !known.contains(one)).toList();
  }

  /** CLEAR is about the rows that are in the table at that time. */
  private static boolean keeps(Command command) {
    return PartChange.serves(command) && !(command instanceof Alter.ClearElement)
        || command instanceof Alter.MaterializeElement materialize
            && materialize.element() == Alter.Element.COLUMN;
  }

  /** The TTL rules of a table and of its columns, for comparing them. */
  static List<Object> ttlRules(CreateTable create) {
    List<Object> rules = new ArrayList<>(create.ttl());
    create
        .columns()
        .forEach(column -> column.ttl().ifPresent(ttl -> rules.add(List.of(column.name(), ttl))));
    return rules;
  }

  /** The ALTERs that the part in a directory of {@code detached/} has missed. */
  List<Command> missedBy(String detached) throws IOException {
    return missed.isEmpty() ? List.of() : parse(key(detached).map(missed::get).orElse(List.of()));
  }

  private static List<Command> parse(List<String> texts) {
    return texts.stream().flatMap(text -> Parser.alterCommands(text).stream()).toList();
  }

  /** The prefix of a directory is left out: an operator removes it before attaching the part. */
  private static Optional<PartName> name(String detached) {
    return DetachedName.tryParse(detached)
        .or(() -> DetachedName.tryParseWithDays(detached))
        .map(DetachedName::part);
  }

  private Optional<String> key(String detached) throws IOException {
    Optional<PartName> name = name(detached);
    Disk part = directory.within("detached/" + detached);
    if (name.isEmpty() || !part.exists(ColumnsFile.NAME)) {
      return Optional.empty();
    }
    return Optional.of(key(name.get(), part));
  }

  private static String key(PartName name, Disk part) throws IOException {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (String file : List.of(ChecksumsFile.NAME, ColumnsFile.NAME)) {
      if (part.exists(file)) {
        content.writeBytes(part.readAll(file, LIMIT_BYTES));
      }
    }
    return name.text() + "\t" + FileHash.of(content.toByteArray());
  }
}
