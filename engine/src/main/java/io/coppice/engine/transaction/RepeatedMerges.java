package io.coppice.engine.transaction;

import io.coppice.engine.table.MergeHistory;
import io.coppice.engine.table.MergeHistory.Merge;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.merge.run.MergeOptions;
import io.coppice.parts.expression.Aliases;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlRule;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The merges that have made one active part since a transaction's snapshot. The commit repeats them
 * on the changed rows, and all other rows must come out as readers have seen them. Confined to one
 * thread.
 */
final class RepeatedMerges {
  private final TableWrites writes;
  private final TableDefinition definition;
  private final MergeHistory history;
  private final List<Part> sources;

  /** Takes the parts of the snapshot that the active part was made of. */
  RepeatedMerges(TableWrites writes, List<Part> sources) {
    this.writes = writes;
    this.definition = writes.table.definition();
    this.history = writes.storage.merges().history();
    this.sources = sources;
  }

  /** Merges what the transaction has left of the sources, which is at least one part. */
  Part run(List<Part> left) throws IOException {
    List<Merge> merges = history.merges(sources);
    requireRepeatable(merges);
    Map<PartName, LoadedPart> parts = new TreeMap<>();
    left.forEach(part -> parts.put(part.name(), writes.read(part)));
    Map<PartName, Part> between = new HashMap<>();
    for (Merge merge : merges.subList(0, merges.size() - 1)) {
      List<PartName> taken =
          parts.keySet().stream().filter(name -> !name.disjoint(merge.result())).toList();
      if (!taken.isEmpty() && needsOwnStep(merge)) {
        Part result = repeat(merge, taken.stream().map(parts::get).toList());
        for (PartName name : taken) {
          parts.remove(name);
          Optional.ofNullable(between.remove(name)).ifPresent(writes.files::discard);
        }
        parts.put(result.name(), result.loaded().orElseThrow());
        between.put(result.name(), result);
      }
    }
    Part result = repeat(merges.get(merges.size() - 1), List.copyOf(parts.values()));
    between.values().forEach(writes.files::discard);
    return result;
  }

  /** Whether a later merge of more parts could give other rows in its place. */
  private boolean needsOwnStep(Merge merge) {
    return !merge.rules().isEmpty()
        || (definition.kind() != MergingKind.PLAIN && definition.kind() != MergingKind.REPLACING);
  }

  private Part repeat(Merge merge, List<LoadedPart> parts) throws IOException {
    return writes.files.merge(
        parts,
        merge.result(),
        writes.settings(),
        // The parts that are left may not tell that the TTL is due.
        merge.rules().isEmpty() ? MergeOptions.Ttl.LEFT : MergeOptions.Ttl.ANEW,
        writes.files.surroundings().at(merge.wallMillis()));
  }

  private void requireRepeatable(List<Merge> merges) {
    Set<List<TtlRule>> followed = history.ttls(sources);
    if (!followed.isEmpty()
        && (writes.storage.merges().options(writes.settings()).ttl() == MergeOptions.Ttl.LEFT
            || !followed.equals(Set.of(definition.ttl())))) {
      throw writes.conflict(
          "a concurrent merge applied a TTL that has since been stopped or changed");
    }
    if (merges.isEmpty() || !merges.stream().allMatch(this::fitsDefinition)) {
      throw writes.conflict("a concurrent merge used an earlier definition of the table");
    }
    if (definition.storedColumns().stream().anyMatch(this::hasGotVaryingDefault)
        || (!followed.isEmpty() && !definition.ttl().stream().allMatch(this::isRepeatable))) {
      throw writes.conflict("a concurrent merge has stored values that cannot be computed again");
    }
  }

  /** A merge may be older than an ALTER. An added column matters only where rows are combined. */
  private boolean fitsDefinition(Merge merge) {
    TableDefinition then = merge.definition();
    return then.sortingKey().equals(definition.sortingKey())
        && (needsOwnStep(merge)
            ? then.columns().equals(definition.columns())
            : definition.columns().containsAll(then.columns()));
  }

  /** A merge stores the default of a column that a source lacks. */
  private boolean hasGotVaryingDefault(ColumnDefinition column) {
    return column
            .expression()
            .filter(value -> !Effects.isDeterministic(Aliases.expand(definition, value)))
            .isPresent()
        && !sources.stream().allMatch(part -> part.loaded().orElseThrow().holds(column.name()));
  }

  /** A rule may read the clock, because its merges are repeated with their own time. */
  private boolean isRepeatable(TtlRule rule) {
    List<Expression> computed = new ArrayList<>(List.of(rule.expression()));
    rule.where().ifPresent(computed::add);
    definition.column(rule.column()).flatMap(ColumnDefinition::expression).ifPresent(computed::add);
    if (rule.action().orElse(null) instanceof TtlAction.GroupBy group) {
      group.assignments().forEach(assignment -> computed.add(assignment.expression()));
    }
    return computed.stream().allMatch(one -> Effects.isRepeatable(Aliases.expand(definition, one)));
  }
}
