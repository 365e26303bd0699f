package io.coppice.engine.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.hash.SipHash;
import io.coppice.engine.EngineObjects;
import io.coppice.engine.catalog.Catalog;
import io.coppice.language.expression.Expression;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.rewrite.StatementRewriter;
import io.coppice.language.setting.MergeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.text.ByteText;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.LookupShape;
import io.coppice.parts.expression.StoredObjects;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.replicated.replica.LookupDigests;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Lets all parts of a mutation see the same rows of a dictionary or a Join table: those that its
 * first part has read. They are held in memory while a part waits for the mutation. Rows that are
 * loaded again, after a restart or on another replica, must have the recorded digest. Thread-safe.
 */
public final class MutationLookups {
  private final TableState table;
  private final Supplier<StoredObjects> objects;
  private final Map<String, Held> scopes = new ConcurrentHashMap<>();

  public MutationLookups(TableState table) {
    this(table, table::objects);
  }

  /** Takes the rows from other objects than the present ones. */
  public MutationLookups(TableState table, Supplier<StoredObjects> objects) {
    this.table = table;
    this.objects = objects;
  }

  /**
   * The commands of a mutation, with their lookups bound to its own rows.
   *
   * @param mutation tells it from the table's other mutations, also after a restart and on other
   *     replicas
   * @param awaited whether a part has yet to go through it
   */
  public List<Alter.Command> bound(
      String mutation,
      Predicate<PartName> awaited,
      LookupDigests.Arbiter arbiter,
      List<Alter.Command> commands) {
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
                                new Scope(
                                    table,
                                    objects.get(),
                                    mutation,
                                    scopes.computeIfAbsent(mutation, any -> new Held(awaited)),
                                    arbiter)))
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

  private record Loaded(LookupShape shape, LookupRows rows, AtomicBoolean checked)
      implements StoredObjects.Lookup {}

  private static final class Held {
    final Predicate<PartName> awaited;
    final Map<String, Loaded> loaded = new ConcurrentHashMap<>();

    Held(Predicate<PartName> awaited) {
      this.awaited = awaited;
    }
  }

  private record Scope(
      TableState table,
      StoredObjects objects,
      String mutation,
      Held held,
      LookupDigests.Arbiter arbiter)
      implements StoredObjects {
    @Override
    public Lookup lookup(String name, boolean join) {
      Loaded rows = held.loaded.get(name);
      if (rows == null) {
        Lookup live = objects.lookup(name, join);
        Loaded fresh = new Loaded(live.shape(), live.rows(), new AtomicBoolean());
        rows = held.loaded.computeIfAbsent(name, any -> fresh);
      }
      if (!rows.checked().get()) {
        check(name, rows);
      }
      return rows;
    }

    private void check(String name, Loaded rows) {
      if (!isFirst(name, rows.rows())
          && !MergeKeys.MUTATIONS_ALLOW_CHANGED_DICTIONARIES.in(table.create().settings())) {
        held.loaded.remove(name, rows);
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "the rows of the dictionary or Join table %s have changed since the mutation"
                + " first read them, so parts would get inconsistent values; load its former"
                + " rows again, or set the mutated table's setting %s = 1 to accept that",
            name,
            MergeKeys.MUTATIONS_ALLOW_CHANGED_DICTIONARIES);
      }
      rows.checked().set(true);
    }

    private boolean isFirst(String name, LookupRows rows) {
      long key = new SipHash().update(ByteText.bytes(mutation + "\n" + name)).hash64();
      String digest = Long.toHexString(rows.digest());
      try {
        return arbiter.first(Long.toHexString(key), digest).equals(digest);
      } catch (IOException e) {
        throw IoFailures.ofWrite("record the rows of " + name, e);
      }
    }

    @Override
    public Optional<Expression.Lambda> function(String name) {
      return objects.function(name);
    }
  }
}
