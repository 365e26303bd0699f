package io.coppice.query.analyze;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.DistributedTable;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.NameScope;
import io.coppice.language.rewrite.QueryRewriter;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Join;
import io.coppice.language.statement.Select;
import io.coppice.query.context.Context;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.plan.Expressions;
import io.coppice.query.shard.ShippedSets;
import io.coppice.query.shard.Trees;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * The joins of a SELECT whose first table is on shards. Each shard joins its own rows. The SELECT
 * is split over the plan's names of columns, and these are then written as a shard knows them.
 */
final class ShardJoins {
  private static final String TABLE = "__t";
  private static final String ELEMENT = "__e";

  private final Map<String, Identifier> written = new HashMap<>();
  private final List<Join> joins = new ArrayList<>();
  private final UnaryOperator<Select.Source> contained;
  private int tableCount = 1;

  /**
   * @param first the columns of the first table
   * @param contained gives a source what it needs of WITH
   */
  ShardJoins(Set<String> first, UnaryOperator<Select.Source> contained) {
    this.contained = contained;
    first.forEach(name -> written.put(name, new Identifier(List.of(TABLE + 0, name))));
    written.remove(DistributedSource.SHARD_NUM);
  }

  /**
   * Whether the joins must run on the initiator. Where all shards get the same right rows, none of
   * them knows whether such a row has a partner on another.
   *
   * @throws EngineException NOT_IMPLEMENTED if another join needs the shards' own tables
   */
  static boolean needAllRows(
      Context context,
      DistributedSource shards,
      Select select,
      UnaryOperator<Select.Source> contained) {
    List<Join.Table> tables =
        select.joins().stream()
            .filter(Join.Table.class::isInstance)
            .map(Join.Table.class::cast)
            .map(join -> join.withSource(contained.apply(join.source())))
            .toList();
    if (shards.table().cluster().shards().size() < 2
        || tables.stream()
            .noneMatch(join -> marksRight(context, join) && isShared(context, join))) {
      return false;
    }
    if (tables.stream().allMatch(join -> isShared(context, join))) {
      return true;
    }
    throw new EngineException(
        ErrorCode.NOT_IMPLEMENTED,
        "this distributed query mixes two kinds of joins: a RIGHT, FULL or ANY INNER"
            + " join, which must run on the initiator, and a join with the shards' local"
            + " tables, which must run on the shards; write GLOBAL for each join, or put the"
            + " joins with local tables into a subquery");
  }

  private static boolean marksRight(Context context, Join.Table join) {
    boolean any =
        join.strictness()
            .map(Join.Strictness.ANY::equals)
            .orElseGet(
                () -> QueryKeys.JOIN_DEFAULT_STRICTNESS.in(context.settings()).equals("ANY"));
    return join.kind() == Join.Kind.RIGHT
        || join.kind() == Join.Kind.FULL
        || join.kind() == Join.Kind.INNER && any;
  }

  /** Whether the right side is GLOBAL, or reads no table of which each shard has its own. */
  private static boolean isShared(Context context, Join.Table join) {
    if (join.global() || ClusterKeys.PREFER_GLOBAL_IN_AND_JOIN.in(context.settings())) {
      return true;
    }
    Select all = Trees.all(join.source(), false, Optional.empty());
    List<Select.Source> read = new ArrayList<>();
    new QueryRewriter() {
      @Override
      protected Select.Source source(Select.Source source, NameScope scope) {
        read.add(source);
        return super.source(source, scope);
      }
    }.query(all, NameScope.of(any -> Optional.empty()));
    return read.stream().allMatch(source -> isSameOnAllShards(context, source))
        || new ShardAccess(context).forShards(all).isEmpty();
  }

  private static boolean isSameOnAllShards(Context context, Select.Source source) {
    if (source instanceof Select.Source.Table table) {
      // A name that is no table is one of WITH, whose query is looked at too.
      return context
          .find(table.name())
          .map(
              stored ->
                  stored.storage() instanceof DistributedTable
                      && ClusterKeys.DISTRIBUTED_PRODUCT_MODE
                          .in(context.settings())
                          .matches("global|allow"))
          .orElse(table.name().database().isEmpty());
    }
    return !(source instanceof Select.Source.Function function)
        || function.call().name().matches("(?i)numbers|zeros|values|generate_?series");
  }

  /** Adds a table: the plan's name of each of its columns. */
  void table(Map<String, String> columns) {
    String alias = TABLE + tableCount++;
    columns.forEach((name, column) -> written.put(column, new Identifier(List.of(alias, name))));
  }

  /** Adds the join with the last table. */
  void join(Join.Table join, Optional<Expression> on) {
    joins.add(
        new Join.Table(
            join.kind() == Join.Kind.COMMA ? Join.Kind.CROSS : join.kind(),
            join.strictness(),
            join.global(),
            join.source().as(TABLE + (tableCount - 1)),
            join.finalRead(),
            join.sample(),
            on,
            join.using()));
  }

  /** Adds a column that a shard knows by the name of another. */
  void same(String added, String known) {
    written.put(added, written.getOrDefault(known, Identifier.of(known)));
  }

  /** Adds a column that USING has made. */
  void merged(String column, String name) {
    written.put(column, Identifier.of(name));
  }

  /** Adds an ARRAY JOIN. */
  void arrays(boolean left, List<Expression> arrays, List<OutputColumn> elements) {
    List<Expression> items = new ArrayList<>();
    for (int i = 0; i < arrays.size(); i++) {
      String alias = ELEMENT + joins.size() + "_" + i;
      written.put(elements.get(i).name(), Identifier.of(alias));
      items.add(new Expression.Aliased(arrays.get(i), alias));
    }
    joins.add(new Join.Arrays(left, items));
  }

  /**
   * A shard's SELECT with the joins as they are written, and with a shard's names of the columns.
   *
   * @param used gets the columns that it names
   */
  Select added(Select select, DistributedSource distributed, Set<Identifier> used) {
    return Trees.withExpressions(
        Trees.withJoins(select.withSources(first -> first.as(TABLE + 0)), joins),
        one -> Trees.replace(distributed.withoutAliases(one), part -> renamed(part, used)));
  }

  /** The joins, each with what it needs of WITH. */
  List<Join> selfContained() {
    return joins.stream()
        .map(
            join ->
                join instanceof Join.Table table
                    ? table.withSource(contained.apply(table.source()))
                    : join)
        .toList();
  }

  /** A shard's SELECT with the joins, as it is sent. Runs its GLOBAL parts. */
  Select prepare(Select select, DistributedSource distributed, ShippedSets sets) {
    Set<Identifier> used = new HashSet<>();
    Select renamed = added(select, distributed, used);
    Set<String> using = new HashSet<>();
    joins.forEach(
        join -> using.addAll(join instanceof Join.Table table ? table.using() : List.of()));
    List<Join> sent = new ArrayList<>();
    for (Join join : renamed.joins()) {
      if (join instanceof Join.Table table) {
        String alias = table.source().alias().orElseThrow();
        List<String> columns =
            written.values().stream()
                .filter(one -> one.parts().size() == 2 && one.parts().get(0).equals(alias))
                .filter(one -> used.contains(one) || using.contains(one.parts().get(1)))
                .map(one -> one.parts().get(1))
                .distinct()
                .sorted()
                .toList();
        sent.add(sets.prepare(table.withSource(contained.apply(table.source())), columns));
      } else {
        sent.add(join);
      }
    }
    return sets.prepare(Trees.withJoins(renamed, sent));
  }

  private Optional<Expression> renamed(Expression part, Set<Identifier> used) {
    if (!(part instanceof Identifier)) {
      return Optional.empty();
    }
    Identifier name = (Identifier) Expressions.renamed(part, written);
    used.add(new Identifier(name.parts().stream().limit(2).toList()));
    return Optional.of(name);
  }
}
