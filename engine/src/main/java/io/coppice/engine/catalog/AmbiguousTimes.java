package io.coppice.engine.catalog;

import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.text.Identifiers;
import io.coppice.language.type.DataType;
import io.coppice.parts.name.FileNames;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tells which columns may hold either instants or times without a zone. Coppice 1.0.0 gave both the
 * type {@code DateTime64(p, 'UTC')}. Later releases list the columns of that type that they have
 * declared, which hold instants. Any other such column is ambiguous.
 *
 * <p>The list is one line, in the file {@value #FILE} of the table's directory, and behind the
 * table's definition in a backup. It has the version of its format, and names that are escaped as
 * those of files are:
 *
 * <pre>-- coppice instants 1: taken sent%20at</pre>
 *
 * <p>Thread-safe.
 */
public final class AmbiguousTimes {
  static final String FILE = "instant_columns.txt";

  private static final String HEAD = "-- coppice instants 1:";
  private static final Pattern LIST = Pattern.compile("(?:^|\n)" + HEAD + "([ \\w%]*)\n?$");

  /** The listed columns of each table that has had an ambiguous one. */
  private final Map<UUID, Set<String>> instants = new ConcurrentHashMap<>();

  /** The same for tables that are about to be created. */
  private final Map<UUID, Set<String>> expected = new ConcurrentHashMap<>();

  /** Whether this is the type that 1.0.0 gave to both kinds of time. */
  private static boolean isSharedType(DataType type) {
    return type.isDateTime64() && type.zone().equals(Optional.of("UTC"));
  }

  private static Set<String> candidates(CreateTable create, Collection<String> except) {
    return create.columns().stream()
        .filter(column -> !except.contains(column.name()))
        .filter(
            column ->
                column
                    .type()
                    .filter(type -> type.contains(AmbiguousTimes::isSharedType))
                    .isPresent())
        .map(Column::name)
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /** Whether a column has the type that may be ambiguous. */
  public static boolean concerns(CreateTable create) {
    return !candidates(create, Set.of()).isEmpty();
  }

  /** The ambiguous columns of a table, in their order. */
  public Set<String> of(UUID table, CreateTable create) {
    Set<String> listed = instants.get(table);
    return listed == null ? Set.of() : candidates(create, listed);
  }

  /** Its columns of that type which hold instants. The table may be about to be created. */
  public Set<String> instants(TableEntry table) {
    Set<String> listed = expected.getOrDefault(table.uuid(), instants.get(table.uuid()));
    return candidates(
        table.create(), listed == null ? Set.of() : candidates(table.create(), listed));
  }

  /** What users must know of a table's ambiguous columns; empty if it has none. */
  public Optional<String> warning(TableEntry table) {
    Set<String> names = of(table.uuid(), table.create());
    return table.create().columns().stream()
        .filter(column -> names.contains(column.name()))
        .findFirst()
        .map(
            first ->
                "%s may hold instants or times without a zone, which had one type in Coppice 1.0.0. standard_sql reads times without a zone, and a TTL waits 12 hours longer. %s"
                    .formatted(
                        (names.size() == 1 ? "column " : "columns ") + String.join(", ", names),
                        remedy(table, first)));
  }

  private static String remedy(TableEntry table, Column column) {
    if (table.create().view().filter(view -> !view.hasInnerTable()).isPresent()) {
      return "Settle the columns of its tables, and create the view again";
    }
    DataType type = column.type().orElseThrow();
    return "To settle it without rewriting rows, run ALTER TABLE %s MODIFY COLUMN %s %s for times without a zone, or name the type %s for instants"
        .formatted(
            table.name().text(),
            Identifiers.backQuoteIfNeeded(column.name()),
            withoutZone(type).text(),
            inZone(type, "Etc/UTC").text());
  }

  /** The type that an ambiguous column has if its times have no zone. */
  public static DataType withoutZone(DataType type) {
    return inZone(type, DataType.DateTime64Type.NO_ZONE);
  }

  private static DataType inZone(DataType type, String zone) {
    return type.rewrite(
        part ->
            isSharedType(part)
                ? new DataType.DateTime64Type(part.scale(), Optional.of(zone))
                : part);
  }

  /** The line that lists the instants of a table; empty if no column has their type. */
  public String list(UUID table, CreateTable create) {
    return concerns(create) ? text(candidates(create, of(table, create))) : "";
  }

  private static String text(Set<String> names) {
    return names.stream()
        .map(name -> " " + FileNames.escape(name))
        .collect(Collectors.joining("", HEAD, "\n"));
  }

  private static Set<String> parse(String text) {
    Matcher list = LIST.matcher(text);
    return Stream.of((list.find() ? list.group(1) : "").split(" "))
        .filter(name -> !name.isEmpty())
        .map(FileNames::unescape)
        .collect(Collectors.toUnmodifiableSet());
  }

  /**
   * Lets a new table have the ambiguous columns of one in a backup.
   *
   * @param text ends with the list, if there is one
   */
  public void expect(UUID table, String text) {
    expect(table, parse(text));
  }

  /** Lets a new table have ambiguous columns, except for some that hold instants. */
  public void expect(UUID table, Set<String> listed) {
    expected.put(table, listed);
  }

  /** Lets the columns of a new table be ambiguous if their namesakes in its sources are. */
  public void expectCopy(UUID table, CreateTable create, Stream<TableEntry> sources) {
    List<String> ambiguous =
        sources.flatMap(source -> of(source.uuid(), source.create()).stream()).toList();
    if (!ambiguous.isEmpty()) {
      Set<String> listed = candidates(create, ambiguous);
      listed.retainAll(expected.getOrDefault(table, listed)); // a backup may have listed fewer
      expect(table, listed);
    }
  }

  /** Notes that a table gets a new directory. */
  void created(UUID table) {
    instants.compute(table, (uuid, before) -> expected.remove(table));
  }

  /** Notes the list in the directory of a table. */
  void read(UUID table, String text) {
    instants.put(table, parse(text));
  }

  /** Notes the list that {@link #listAfter} has given. */
  void update(UUID table, String text) {
    instants.computeIfPresent(table, (uuid, before) -> parse(text));
  }

  /** Notes that a table has no ambiguous column. */
  void settle(UUID table) {
    instants.remove(table);
  }

  void move(UUID from, UUID to) {
    instants.compute(to, (uuid, before) -> instants.get(from));
  }

  /**
   * The list of a table with a new definition. A column that appears as an ambiguous one disappears
   * may be that column, so it is ambiguous too.
   */
  String listAfter(UUID table, CreateTable before, CreateTable after) {
    Set<String> ambiguous = new LinkedHashSet<>(of(table, before));
    if (!names(after).containsAll(ambiguous)) {
      ambiguous.addAll(candidates(after, names(before)));
    }
    return concerns(after) ? text(candidates(after, ambiguous)) : "";
  }

  private static Set<String> names(CreateTable create) {
    return create.columns().stream().map(Column::name).collect(Collectors.toSet());
  }
}
