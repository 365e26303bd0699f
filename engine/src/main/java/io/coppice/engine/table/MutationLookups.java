package io.coppice.engine.table;

import io.coppice.engine.EngineObjects;
import io.coppice.engine.catalog.Catalog;
import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.StatementRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.LookupShape;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Lets all parts of a mutation see the same rows of a dictionary or a Join table: those that its
 * first part has read. They are held in memory while a part waits for the mutation. Thread-safe.
 */
public final class MutationLookups {
  private final TableState table;
  private final Map<Object, Scope> scopes = new ConcurrentHashMap<>();

  public MutationLookups(TableState table) {
    this.table = table;
  }

  /**
   * The commands of a mutation, with their lookups bound to its own rows.
   *
   * @param mutation tells it from the table's other mutations
   * @param awaited whether a part has yet to go through it
   */
  public List<Alter.Command> bound(
      Object mutation, Predicate<PartName> awaited, List<Alter.Command> commands) {
    StatementRewriter binder =
        new StatementRewriter() {
          @Override
          protected Expression expression(Expression part) {
            Expression inner = ExpressionRewriter.withChildren(part, this::expression);
            return inner instanceof Expression.FunctionCall call
                ? EngineObjects.named(call, Catalog.DEFAULT_DATABASE)
                    .map(
                        name ->
                            EngineObjects.inScope(
                                call,
                                name,
                                scopes.computeIfAbsent(mutation, any -> new Scope(awaited))))
                    .orElse(call)
                : inner;
          }
        };
    return commands.stream()
        .map(
            command ->
                command instanceof Alter.Update || command instanceof Alter.Delete
                    ? ((Alter)
                            binder.statement(new Alter(table.name(), List.of(command), Map.of())))
                        .commands()
                        .get(0)
                    : command)
        .toList();
  }

  /** Lets go of the rows that no part needs, apart from one that has just been rewritten. */
  public void release(PartName rewritten) {
    scopes
        .values()
        .removeIf(
            scope ->
                table.partSet().active().stream()
                    .map(Part::name)
                    .noneMatch(
                        part ->
                            !part.patch() && !part.equals(rewritten) && scope.awaited.test(part)));
  }

  private record Loaded(LookupShape shape, LookupRows rows) implements StoredObjects.Lookup {}

  private final class Scope implements StoredObjects {
    final Predicate<PartName> awaited;
    private final Map<String, Lookup> loaded = new ConcurrentHashMap<>();

    Scope(Predicate<PartName> awaited) {
      this.awaited = awaited;
    }

    @Override
    public Lookup lookup(String name, boolean join) {
      if (!loaded.containsKey(name)) {
        Lookup live = table.objects().lookup(name, join);
        loaded.putIfAbsent(name, new Loaded(live.shape(), live.rows()));
      }
      return loaded.get(name);
    }

    @Override
    public Optional<Expression.Lambda> function(String name) {
      return table.objects().function(name);
    }
  }
}
