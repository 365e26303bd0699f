package io.coppice.engine.access;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.access.EntityKind;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.FileNames;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Identifies the tables that the entities of a backup restrict, so that a RESTORE can repeat the
 * renames since. The file has a header, and then a line for each table: its UUID, its database, its
 * name and its columns, escaped and separated by spaces. Stateless.
 */
public final class RestrictedTables {
  private static final String KIND = "coppice restricted tables ";
  private static final String HEADER = KIND + "1";

  private RestrictedTables() {}

  /** A table at one moment. */
  public record Identity(UUID uuid, TableName name, List<String> columns) {
    private String line() {
      return Stream.of(List.of(uuid.toString()), Restrictions.path(name), columns)
          .flatMap(List::stream)
          .map(FileNames::escape)
          .collect(Collectors.joining(" ", "", "\n"));
    }
  }

  /** The file for the entities of one kind; empty text if they restrict no table. */
  public static String text(AccessState state, EntityKind kind, List<Identity> tables) {
    List<Entity> own = state.all(kind).stream().filter(one -> !state.isConfigured(one)).toList();
    String lines =
        tables.stream()
            .filter(
                table ->
                    own.stream().anyMatch(one -> restricts(one, Restrictions.path(table.name()))))
            .map(Identity::line)
            .sorted()
            .collect(Collectors.joining());
    return lines.isEmpty() ? "" : HEADER + "\n" + lines;
  }

  private static boolean restricts(Entity entity, List<String> table) {
    return entity.kind() == EntityKind.ROW_POLICY
        ? table.subList(0, entity.name().on().size()).equals(entity.name().on())
        : !entity.rights().withheld(table).equals(Rights.NONE);
  }

  static boolean isFile(String text) {
    return text.startsWith(KIND);
  }

  private static Stream<Identity> parse(String file) {
    List<List<String>> lines =
        file.lines()
            .skip(1)
            .map(line -> Stream.of(line.split(" ", -1)).map(FileNames::unescape).toList())
            .toList();
    if (!file.startsWith(HEADER + "\n")
        || lines.stream().anyMatch(line -> line.size() < 3 || !Stored.isId(line.get(0)))) {
      throw EngineException.of(
          ErrorCode.BACKUP_VERSION_NOT_SUPPORTED,
          "the backup's list of restricted tables is damaged, or a newer release wrote it:"
              + " expected '%s'; restore another backup, or use the release that wrote this one",
          HEADER);
    }
    return lines.stream()
        .map(
            line ->
                new Identity(
                    UUID.fromString(line.get(0)),
                    TableName.of(line.get(1), line.get(2)),
                    line.subList(3, line.size())));
  }

  /**
   * Gives the entities of a backup their restrictions under the present names too.
   *
   * @throws EngineException HAVE_DEPENDENT_OBJECTS if a restriction cannot follow
   */
  static void follow(
      List<String> files, List<Identity> present, Map<UUID, Entity> entities, Supplier<UUID> ids) {
    Map<UUID, Identity> byUuid = new HashMap<>();
    Map<TableName, Set<String>> columns = new HashMap<>();
    for (Identity now : present) {
      byUuid.put(now.uuid(), now);
      columns.put(now.name(), Set.copyOf(now.columns()));
    }
    Map<TableName, TableName> names = new LinkedHashMap<>();
    for (Identity then : files.stream().flatMap(RestrictedTables::parse).distinct().toList()) {
      Identity now = byUuid.get(then.uuid());
      if (now != null) {
        names.put(then.name(), now.name());
        followColumns(then, now, entities);
      }
    }
    AccessState state =
        new AccessState(Map.of(), new Stored(entities, List.of(), List.of(), true), "");
    new MovedRestrictions(
            names, Optional.empty(), Set.of(), name -> Optional.ofNullable(columns.get(name)))
        .changes(state, false, ids)
        .forEach(one -> entities.put(one.id(), one));
  }

  /**
   * A column has no identity, so each new one may be any of those that are gone. It may also be the
   * one whose position it has, because a rename keeps the position.
   */
  private static void followColumns(Identity then, Identity now, Map<UUID, Entity> entities) {
    List<String> added =
        now.columns().stream().filter(name -> !then.columns().contains(name)).toList();
    for (int i = 0; i < then.columns().size(); i++) {
      String former = then.columns().get(i);
      List<String> candidates =
          now.columns().contains(former)
              ? now.columns().stream().skip(i).limit(1).filter(added::contains).toList()
              : added;
      for (String name : candidates) {
        entities.replaceAll(
            (id, one) ->
                one.withGrants(
                    one.rights()
                        .withColumnRenamed(Restrictions.path(then.name()), former, name, false),
                    one.roles()));
      }
    }
  }
}
