package io.coppice.engine.producer;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.distributed.DistributedStorage;
import io.coppice.engine.insert.PositionStore;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.NullStorage;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.ViewDefinitions;
import io.coppice.engine.view.ViewFeed;
import io.coppice.parts.name.FileNames;
import io.coppice.replicated.producer.Position;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A table and the tables that its materialized views fill. Each MergeTree table among them keeps a
 * position of its own for a producer. Targets commit before their sources, so no position is behind
 * the one above it. A view that ignores its errors is left out where it would refuse the producer.
 * Immutable.
 *
 * @param view through which the rows come; empty for the table of the insert
 * @param path the labels of all views on the way, as the end of a key
 * @param late whether that view runs only after its source has committed
 */
public record ProducerTree(
    ManagedStorage table,
    Optional<ManagedStorage> view,
    String path,
    boolean late,
    List<ProducerTree> targets) {

  public static ProducerTree of(InsertRoute route) {
    return of(route, Optional.empty(), "", false, List.of());
  }

  /** A MergeTree table without its views. */
  public static ProducerTree alone(ManagedStorage table) {
    return new ProducerTree(table, Optional.empty(), "", false, List.of());
  }

  private static ProducerTree of(
      InsertRoute route,
      Optional<ManagedStorage> view,
      String path,
      boolean late,
      List<TableVersion> before) {
    ViewFeed.Outline outline = ViewFeed.outline(route, before);
    List<ProducerTree> targets = new ArrayList<>();
    for (ViewFeed.Outline.View next : outline.views()) {
      try {
        ProducerTree target =
            of(
                next.route(),
                Optional.of(next.route().version().storage()),
                path + "@" + FileNames.escape(next.label()),
                next.late(),
                outline.path());
        if (!ViewDefinitions.ignoresErrors(next.route().version())
            || outline.table().table().isPresent()
                && target.all().allMatch(node -> node.obstacle().isEmpty())) {
          targets.add(target);
        }
      } catch (EngineException e) {
        if (!ViewDefinitions.ignoresErrors(next.route().version())) {
          throw e;
        }
      }
    }
    return new ProducerTree(outline.table(), view, path, late, targets);
  }

  /** Empty for a table that stores no rows. */
  Optional<PositionStore> positions() {
    return table.table().map(one -> one.storage().positions());
  }

  private Stream<ProducerTree> all() {
    return Stream.concat(targets.stream().flatMap(ProducerTree::all), Stream.of(this));
  }

  /** The tables with positions, each after its targets. */
  List<ProducerTree> storing() {
    return all().filter(node -> node.positions().isPresent()).toList();
  }

  /** The storing tables with no other above them: the table itself, unless it stores no rows. */
  List<ProducerTree> tops() {
    return positions().isPresent()
        ? List.of(this)
        : targets.stream().flatMap(target -> target.tops().stream()).toList();
  }

  /** The ways through views into a table. */
  List<ProducerTree> branchesInto(ManagedStorage target) {
    return all().filter(node -> node.view.isPresent() && node.table.equals(target)).toList();
  }

  /** Throws NOT_IMPLEMENTED unless each table can take the rows exactly once. */
  public void requireSupported() {
    for (ProducerTree node : all().toList()) {
      node.obstacle()
          .ifPresent(
              why -> {
                throw refusal(why);
              });
    }
    if (tops().isEmpty()) {
      throw refusal("no MergeTree table gets the rows");
    }
  }

  /** Why this table cannot take the rows exactly once. */
  private Optional<String> obstacle() {
    String name = table.name().text();
    if (table instanceof DistributedStorage) {
      return Optional.of(
          name
              + " is a Distributed table, and its shards would see different batches; give each shard its own producers, and insert into its table");
    }
    if (positions().isEmpty() && !(table instanceof NullStorage)) {
      return Optional.of(name + " has the engine " + table.create().engineName());
    }
    return view.filter(any -> late)
        .map(
            one ->
                "the materialized view "
                    + one.name().text()
                    + " reads a table that the insert fills, so it cannot commit first");
  }

  private EngineException refusal(String why) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "%s does not accept inserts from a producer: %s",
        table.name().text(),
        why);
  }

  /**
   * The position that holds for all tops, of which at least one has one. A top that has only been
   * opened is where the others began.
   */
  static Position common(List<Position> tops) {
    long epoch = tops.stream().mapToLong(Position::epoch).max().orElseThrow();
    Optional<Position> unknown = tops.stream().filter(position -> !position.isKnown()).findFirst();
    if (unknown.isPresent()) {
      return unknown.get().withEpochOf(new Position(epoch, 0, 0));
    }
    List<Position> started = tops.stream().filter(position -> position.next() > 0).toList();
    long first = started.stream().mapToLong(Position::first).min().orElse(0);
    long next = started.stream().mapToLong(Position::next).min().orElse(0);
    return new Position(epoch, first, started.size() < tops.size() ? first : next);
  }
}
