package io.coppice.engine.access;

import io.coppice.language.access.Clause;
import io.coppice.language.access.EntityKind;
import io.coppice.language.access.EntityName;
import io.coppice.language.access.Privilege;
import io.coppice.language.expression.Expression;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.TableReferences;
import io.coppice.language.statement.TableName;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Copies the row policies and partial revokes of tables and databases to their new names. The old
 * name keeps its own, because it is often given to a successor of the table. Grants stay with their
 * names, so no rename gives anybody a privilege.
 */
public final class MovedRestrictions extends Restrictions {
  private final Map<TableName, TableName> tables;
  private final Optional<Map.Entry<String, String>> database;
  private final Set<TableName> freed;
  private final Function<TableName, Optional<Set<String>>> columns;

  /**
   * @param tables the new name of each
   * @param database its old and its new name, if the tables move with it
   * @param freed names that no table has afterwards, so that no policy may read them
   * @param columns those of a table, if it exists
   */
  public MovedRestrictions(
      Map<TableName, TableName> tables,
      Optional<Map.Entry<String, String>> database,
      Set<TableName> freed,
      Function<TableName, Optional<Set<String>>> columns) {
    this.tables = new LinkedHashMap<>(tables);
    this.tables.entrySet().removeIf(one -> one.getKey().equals(one.getValue()));
    this.database = database;
    this.freed = Set.copyOf(freed);
    this.columns = columns;
  }

  private record Move(List<String> from, List<String> to) {
    String what() {
      return "give " + String.join(".", from) + " the name " + String.join(".", to);
    }
  }

  private List<Move> moves() {
    return database
        .map(names -> List.of(new Move(List.of(names.getKey()), List.of(names.getValue()))))
        .orElseGet(this::tableMoves);
  }

  private List<Move> tableMoves() {
    return tables.entrySet().stream()
        .map(one -> new Move(path(one.getKey()), path(one.getValue())))
        .toList();
  }

  @Override
  List<Entity> changes(AccessState state, boolean shared, Supplier<UUID> ids) {
    List<Move> moves = moves();
    if (moves.isEmpty()) {
      return List.of();
    }
    List<Entity> changed =
        withRights(
            state,
            moves.get(0).what(),
            holder -> {
              Rights rights = holder.rights();
              for (Move move : moves) {
                rights = rights.without(move.to(), holder.rights().withheld(move.from()));
              }
              return rights;
            });
    requireColumnsHidden(state, changed);
    List<Entity> policies = policies(state);
    policies.forEach(this::requireTablesStay);
    Map<List<String>, List<Entity>> byPath =
        policies.stream().collect(Collectors.groupingBy(policy -> policy.name().on()));
    for (Move move : moves) {
      if (database.isEmpty()) {
        changed.addAll(copies(move, byPath, state, ids));
        continue;
      }
      for (List<String> on : byPath.keySet()) {
        if (on.get(0).equals(move.from().get(0))) {
          List<String> to = new ArrayList<>(on);
          to.set(0, move.to().get(0));
          changed.addAll(copies(new Move(on, to), byPath, state, ids));
        }
      }
    }
    tableMoves().forEach(move -> requireRowsHidden(move, byPath, state));
    return changed;
  }

  /** Refuses where one role hides columns, and another one would grant them under the new name. */
  private void requireColumnsHidden(AccessState state, List<Entity> changed) {
    Map<UUID, Rights> after = new HashMap<>();
    changed.forEach(holder -> after.put(holder.id(), holder.rights()));
    List<Move> moves = tableMoves();
    for (Entity user : state.all(EntityKind.USER)) {
      List<Entity> holders = withRoles(state, user);
      for (Move move : moves) {
        Rights before = Rights.NONE;
        Rights then = Rights.NONE;
        for (Entity holder : holders) {
          before = before.plus(holder.rights().at(move.from()));
          then = then.plus(after.getOrDefault(holder.id(), holder.rights()).at(move.to()));
        }
        BitSet select = Privilege.SELECT.bits(0);
        if (before.hasAny(select, List.of()) && then.minus(before).hasAny(select, List.of())) {
          throw refusal(
              move.what(),
              "under the new name, "
                  + user.described()
                  + " could read columns that are now hidden from it; first revoke those columns for"
                  + " the new name");
        }
      }
    }
  }

  /**
   * Refuses where a permissive policy of the new name would add to those that restrict a user now.
   * One of the two may be on a database, and the other on a table.
   */
  private void requireRowsHidden(
      Move move, Map<List<String>, List<Entity>> byPath, AccessState state) {
    List<Entity> before = permissiveFor(move.from(), byPath);
    List<Entity> added =
        permissiveFor(move.to(), byPath).stream().filter(one -> !before.contains(one)).toList();
    if (before.isEmpty() || added.isEmpty()) {
      return;
    }
    List<Entity> arriving = before.stream().map(policy -> moved(policy, move)).toList();
    // A copy that an earlier rename has made compares equal in this form.
    List<Entity> there =
        added.stream().map(policy -> moved(policy, new Move(move.to(), move.to()))).toList();
    for (Entity user : state.all(EntityKind.USER)) {
      Set<UUID> ids = withRoles(state, user).stream().map(Entity::id).collect(Collectors.toSet());
      Set<Expression> own = conditions(arriving, ids);
      if (!own.isEmpty()
          && own.stream().noneMatch(UserAccess::isTrue)
          && !own.containsAll(conditions(there, ids))) {
        throw refusal(
            move.what(),
            "a row policy of the new name or its database would show more rows to "
                + user.described()
                + "; first make the policies of both names equal");
      }
    }
  }

  /** The permissive policies of a table and of its database. */
  private static List<Entity> permissiveFor(
      List<String> table, Map<List<String>, List<Entity>> byPath) {
    return Stream.of(table, table.subList(0, 1))
        .flatMap(on -> byPath.getOrDefault(on, List.of()).stream())
        .filter(policy -> !policy.restrictive())
        .toList();
  }

  private static Set<Expression> conditions(List<Entity> policies, Set<UUID> holders) {
    return policies.stream()
        .filter(policy -> policy.appliesTo().holds(holders))
        .map(policy -> policy.condition().orElseThrow())
        .collect(Collectors.toSet());
  }

  private static List<Entity> withRoles(AccessState state, Entity user) {
    List<Entity> holders = new ArrayList<>(List.of(user));
    Set<UUID> seen = new HashSet<>();
    for (int i = 0; i < holders.size(); i++) {
      holders.get(i).roles().keySet().stream()
          .filter(seen::add)
          .forEach(role -> state.find(role).ifPresent(holders::add));
    }
    return holders;
  }

  /** A policy that followed its table of users would miss the successor under the old name. */
  private void requireTablesStay(Entity policy) {
    String own = policy.name().on().get(0);
    Expression condition = policy.condition().orElseThrow();
    if (database.filter(names -> names.getKey().equals(own)).isPresent()
        || !TableReferences.mayName(condition.text(), freed)) {
      return;
    }
    for (TableName read : TableReferences.in(condition, own, this::exists)) {
      if (freed.contains(read)) {
        throw refusal(
            "rename " + read.text(),
            policy.described() + " reads it; change the policy first, or use EXCHANGE");
      }
    }
  }

  private boolean exists(TableName table) {
    return columns.apply(table).isPresent();
  }

  /** The policies that a new name lacks. */
  private List<Entity> copies(
      Move move, Map<List<String>, List<Entity>> byPath, AccessState state, Supplier<UUID> ids) {
    List<Entity> arriving =
        applying(move.from(), move, byPath).map(policy -> moved(policy, move)).toList();
    List<Entity> there = applying(move.to(), move, byPath).toList();
    Set<List<Clause>> own = permissive(arriving);
    Set<List<Clause>> others = permissive(there);
    // Permissive policies add up, so two different sets would show more rows than either.
    if (!own.isEmpty() && !others.isEmpty() && !own.equals(others)) {
      throw refusal(
          move.what(),
          "the old and the new name have different row policies, which together would show"
              + " more rows; first make them equal, or drop those of one name");
    }
    Set<List<Clause>> present = there.stream().map(Entity::clauses).collect(Collectors.toSet());
    Set<EntityName> taken = new HashSet<>();
    List<Entity> copies = new ArrayList<>();
    for (Entity policy : arriving) {
      if (!present.contains(policy.clauses())) {
        EntityName name = new EntityName(policy.name().name(), move.to());
        for (int n = 2; state.find(policy.kind(), name).isPresent() || !taken.add(name); n++) {
          name = new EntityName(policy.name().name() + "_" + n, move.to());
        }
        copies.add(
            new Entity(ids.get(), policy.kind(), name, policy.clauses(), Rights.NONE, Map.of()));
      }
    }
    return copies;
  }

  /** The policies of a name, with those of its database if a table leaves or enters that. */
  private Stream<Entity> applying(
      List<String> path, Move move, Map<List<String>, List<Entity>> byPath) {
    boolean across = database.isEmpty() && !move.from().get(0).equals(move.to().get(0));
    return (across ? Stream.of(path, path.subList(0, 1)) : Stream.of(path))
        .flatMap(on -> byPath.getOrDefault(on, List.of()).stream());
  }

  private static Set<List<Clause>> permissive(List<Entity> policies) {
    return policies.stream()
        .filter(policy -> !policy.restrictive())
        .map(Entity::clauses)
        .collect(Collectors.toSet());
  }

  /** A policy whose condition means the same for the new name. */
  private Entity moved(Entity policy, Move move) {
    Expression condition = policy.condition().orElseThrow();
    List<String> from = move.from();
    if (from.size() == 2) {
      Set<String> own = columns.apply(TableName.of(from.get(0), from.get(1))).orElse(Set.of());
      condition = unqualified(condition, from, own);
    }
    String before = from.get(0);
    String after = move.to().get(0);
    if (!before.equals(after)) {
      UnaryOperator<String> databases =
          name -> database.isPresent() && name.equals(before) ? after : name;
      condition =
          new TableReferences(
                  before,
                  after,
                  name ->
                      // A restored copy of a table of users stands in only for a lost original.
                      tables.containsKey(name) && !exists(name)
                          ? tables.get(name)
                          : TableName.of(
                              databases.apply(name.database().orElseThrow()), name.table()),
                  databases)
              .renamed(condition, name -> exists(name) || tables.containsKey(name));
    }
    // The parsed text compares equal to a copy that was stored earlier.
    return policy.with(new Clause.Using(Optional.of(Parser.expression(condition.text()))));
  }
}
