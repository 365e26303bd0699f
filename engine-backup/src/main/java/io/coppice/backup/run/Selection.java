package io.coppice.backup.run;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Backup;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.TableName;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The databases and tables that a statement names, with the names that they get. Immutable.
 *
 * @param databases those that are selected as a whole, by their names at the source
 */
public record Selection(List<String> databases, List<Item> tables, Renaming renaming) {
  /** ClickHouse creates these itself, so ALL leaves them out. */
  private static final Set<String> PREDEFINED =
      Set.of("system", "information_schema", "INFORMATION_SCHEMA");

  /**
   * A table by its name at the source.
   *
   * @param partitions none for the whole table
   */
  public record Item(TableName name, List<PartitionId> partitions) {}

  /** What the source has. */
  public interface Listing {
    List<String> databases();

    /** The tables of a database. Throws if there is no such database. */
    List<String> tables(String database);

    /** Throws if there is no such table. */
    void require(TableName table);
  }

  /** The AS clauses of a statement. */
  public record Renaming(Map<String, String> databases, Map<TableName, TableName> tables) {
    String of(String database) {
      return databases.getOrDefault(database, database);
    }

    public TableName of(TableName table) {
      return tables.getOrDefault(
          table, TableName.of(of(table.database().orElseThrow()), table.table()));
    }
  }

  /**
   * Resolves elements whose tables name their databases.
   *
   * @throws EngineException BACKUP_ENTRY_ALREADY_EXISTS if two things would get one name
   */
  public static Selection of(List<Backup.Element> elements, Listing source) {
    Set<String> databases = new LinkedHashSet<>();
    Map<TableName, List<PartitionId>> tables = new LinkedHashMap<>();
    Renaming renaming = new Renaming(new HashMap<>(), new HashMap<>());
    BiConsumer<String, List<TableName>> whole =
        (database, except) -> {
          databases.add(database);
          for (String table : source.tables(database)) {
            TableName name = TableName.of(database, table);
            if (except.stream().noneMatch(other -> other.in(database).equals(name))) {
              tables.put(name, List.of());
            }
          }
        };
    for (Backup.Element element : elements) {
      if (SystemTable.of(element).isPresent()) {
        continue;
      }
      if (element instanceof Backup.OfTable table) {
        source.require(table.name());
        rename(renaming.tables(), table.name(), table.as().orElse(table.name()), TableName::text);
        tables.merge(table.name(), table.partitions(), Selection::union);
      } else if (element instanceof Backup.OfDatabase database) {
        rename(
            renaming.databases(),
            database.name(),
            database.as().orElse(database.name()),
            Function.identity());
        whole.accept(database.name(), database.exceptTables());
      } else if (element instanceof Backup.OfAll all) {
        source.databases().stream()
            .filter(name -> !PREDEFINED.contains(name) && !all.exceptDatabases().contains(name))
            .forEach(name -> whole.accept(name, all.exceptTables()));
      }
    }
    requireDistinct(databases.stream().map(renaming::of));
    requireDistinct(tables.keySet().stream().map(renaming::of).map(TableName::text));
    return new Selection(
        List.copyOf(databases),
        tables.entrySet().stream().map(one -> new Item(one.getKey(), one.getValue())).toList(),
        renaming);
  }

  private static <T> void rename(Map<T, T> names, T from, T to, Function<T, String> text) {
    T other = names.put(from, to);
    if (other != null && !other.equals(to)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "%s would be named both %s and %s; use a separate statement for each of the two names",
          text.apply(from),
          text.apply(other),
          text.apply(to));
    }
  }

  private static List<PartitionId> union(List<PartitionId> one, List<PartitionId> other) {
    return one.isEmpty() || other.isEmpty()
        ? List.of()
        : Stream.concat(one.stream(), other.stream()).toList();
  }

  private static void requireDistinct(Stream<String> names) {
    Set<String> seen = new HashSet<>();
    for (String name : names.toList()) {
      if (!seen.add(name)) {
        throw EngineException.of(
            ErrorCode.BACKUP_ENTRY_ALREADY_EXISTS,
            "two tables of the statement would both be named %s; give one of them another"
                + " name with AS",
            name);
      }
    }
  }
}
