package io.coppice.engine;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.name.FileNames;
import io.coppice.replicated.producer.Mark;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * A table and the tables that its materialized views fill. Each MergeTree table among them keeps a
 * mark of its own for a producer. Targets commit before their sources, so no mark is behind the one
 * above it. Immutable.
 *
 * @param view through which the rows come; empty for the table of the insert
 * @param path the labels of all views on the way, as the end of a key
 * @param late whether that view runs only after its source has committed
 */
record ProducerTree(
    ManagedStorage table,
    Optional<ManagedStorage> view,
    String path,
    boolean late,
    List<ProducerTree> targets) {

  static ProducerTree of(InsertRoute route) {
    return of(route, Optional.empty(), "", false, List.of());
  }

  /** A MergeTree table without its views. */
  static ProducerTree alone(ManagedStorage table) {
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
      targets.add(
          of(
              next.route(),
              Optional.of(next.route().version().storage()),
              path + "@" + FileNames.escape(next.label()),
              next.late(),
              outline.path()));
    }
    return new ProducerTree(outline.table(), view, path, late, targets);
  }

  /** Empty for a table that stores no rows. */
  Optional<MarkStore> marks() {
    return table.table().map(one -> one.storage().marks());
  }

  String key(String producer) {
    return FileNames.escape(producer) + path;
  }

  private Stream<ProducerTree> all() {
    return Stream.concat(targets.stream().flatMap(ProducerTree::all), Stream.of(this));
  }

  /** The tables with marks, each after its targets. */
  List<ProducerTree> storing() {
    return all().filter(node -> node.marks().isPresent()).toList();
  }

  /** Those of them that no other lies above: the table itself, unless it stores no rows. */
  List<ProducerTree> tops() {
    return marks().isPresent()
        ? List.of(this)
        : targets.stream().flatMap(target -> target.tops().stream()).toList();
  }

  /** Throws NOT_IMPLEMENTED unless each table can take the rows exactly once. */
  void requireSupported() {
    for (ProducerTree node : all().toList()) {
      String name = node.table.name().text();
      if (node.table instanceof DistributedStorage) {
        throw refusal(
            name
                + " is a Distributed table, and its shards would see different batches; give each shard its own producers, and insert into its table");
      } else if (node.marks().isEmpty() && !(node.table instanceof NullStorage)) {
        throw refusal(name + " has the engine " + node.table.create().engineName());
      } else if (node.late) {
        throw refusal(
            "the materialized view "
                + node.view.orElseThrow().name().text()
                + " reads a table that the insert fills, so it cannot commit first");
      }
    }
    if (tops().isEmpty()) {
      throw refusal("no MergeTree table gets the rows");
    }
  }

  private EngineException refusal(String why) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "%s takes no inserts of producers: %s",
        table.name().text(),
        why);
  }

  /**
   * The mark that holds for all tops, of which at least one has one. A top that has only been
   * opened is where the others began.
   */
  static Mark common(List<Mark> tops) {
    long epoch = tops.stream().mapToLong(Mark::epoch).max().orElseThrow();
    List<Mark> started = tops.stream().filter(mark -> mark.next() > 0).toList();
    long first = started.stream().mapToLong(Mark::first).min().orElse(0);
    long next = started.stream().mapToLong(Mark::next).min().orElse(0);
    return new Mark(epoch, first, started.size() < tops.size() ? first : next);
  }

  /** The marks of the producers that insert into a table, by name. */
  static List<ProducerMark> producers(InsertRoute route) {
    ManagedStorage storage = route.version().storage();
    List<ProducerTree> tops =
        storage.table().isPresent() ? List.of(alone(storage)) : of(route).tops();
    SortedMap<String, List<Mark>> byName = new TreeMap<>();
    for (ProducerTree top : tops) {
      for (Map.Entry<String, Mark> mark : top.marks().orElseThrow().all().entrySet()) {
        String name = mark.getKey().split("@", 2)[0];
        if (mark.getKey().equals(name + top.path)) {
          byName
              .computeIfAbsent(FileNames.unescape(name), any -> new ArrayList<>())
              .add(mark.getValue());
        }
      }
    }
    return byName.entrySet().stream()
        .map(one -> published(one.getKey(), common(one.getValue())))
        .toList();
  }

  static ProducerMark published(String producer, Mark mark) {
    return new ProducerMark(producer, mark.epoch(), mark.first(), mark.next());
  }

  /** Forgets a producer; false if it is not known. Once the tops have, it counts as new. */
  boolean drop(String producer) throws IOException {
    List<ProducerTree> tops = tops();
    boolean known = false;
    for (ProducerTree node :
        storing().stream().sorted(Comparator.comparing(one -> !tops.contains(one))).toList()) {
      known |= node.marks().orElseThrow().drop(node.key(producer));
    }
    return known;
  }
}
