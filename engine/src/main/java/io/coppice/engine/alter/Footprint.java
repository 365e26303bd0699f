package io.coppice.engine.alter;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlRule;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What some work does to the rows of a table. Two pieces of work may change places unless their
 * footprints conflict.
 *
 * @param reads the columns that it reads, and the inputs of their defaults, because a part may not
 *     store them
 * @param writes the columns that get other values
 * @param combinesRows whether it computes one row from several, so that each value and row counts
 * @param appliesTtl whether it has a MATERIALIZE TTL, whose effects are in {@link #ofTtl}
 */
@Internal
public record Footprint(
    Set<String> reads,
    Set<String> writes,
    boolean removesRows,
    boolean combinesRows,
    boolean appliesTtl) {
  public Footprint {
    reads = Set.copyOf(reads);
    writes = Set.copyOf(writes);
  }

  /**
   * The footprint of a mutation. Indexes, patches and new definitions have none, because reads show
   * the same rows before and after they are written.
   */
  public static Footprint of(List<Command> commands, TableDefinition table) {
    TableDependencies dependencies = TableDependencies.of(table);
    List<Expression> read = new ArrayList<>();
    Set<String> writes = new HashSet<>();
    boolean removes = false;
    for (Command command : commands) {
      if (command instanceof Alter.Delete delete) {
        read.add(delete.where());
        removes = true;
      } else if (command instanceof Alter.Update update) {
        read.add(update.where());
        update.assignments().forEach(one -> read.add(one.expression()));
        update.assignments().forEach(one -> writes.add(one.column()));
      } else if (command instanceof Alter.MaterializeElement materialize
          && materialize.element() == Alter.Element.COLUMN) {
        table.column(materialize.name()).flatMap(ColumnDefinition::expression).ifPresent(read::add);
        writes.add(materialize.name());
      } else if (command instanceof Alter.ClearElement clear
          && clear.element() == Alter.Element.COLUMN) {
        writes.addAll(dependencies.columnsNamed(clear.name()));
      }
    }
    removes |= writes.remove(VirtualColumns.ROW_EXISTS);
    for (ColumnDefinition computed : dependencies.renewedAfter(writes, any -> true)) {
      writes.add(computed.name());
      computed.expression().ifPresent(read::add);
    }
    return new Footprint(
        inputs(dependencies, dependencies.named(read)),
        writes,
        removes,
        false,
        commands.stream().anyMatch(Alter.MaterializeTtl.class::isInstance));
  }

  /** The footprint of carrying out the TTLs of a table. */
  public static Footprint ofTtl(TableDefinition table) {
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> reads = new HashSet<>();
    Set<String> writes = new HashSet<>();
    boolean removes = false;
    boolean combines = false;
    for (TtlRule rule : table.ttl()) {
      switch (rule.kind()) {
        case MOVE, RECOMPRESSION -> {
          continue;
        }
        case ROWS, ROWS_WHERE -> removes = true;
        case COLUMN -> writes.add(rule.column());
        case GROUP_BY -> combines = true;
      }
      reads.addAll(dependencies.ttlInputs(rule));
    }
    reads.addAll(writes); // an expired value becomes its default
    return new Footprint(inputs(dependencies, reads), writes, removes, combines, false);
  }

  /**
   * The footprint of storing the defaults that a part lacks, as a merge does. It writes nothing,
   * because reads show those values already.
   */
  public static Footprint ofDefaults(TableDefinition table, Predicate<String> isStored) {
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> reads = new HashSet<>();
    for (ColumnDefinition column : table.storedColumns()) {
      if (column.expression().isPresent() && !isStored.test(column.name())) {
        reads.addAll(dependencies.named(column.expression().get()));
        if (!dependencies.renewedAfter(Set.of(column.name()), any -> true).isEmpty()) {
          reads.add(column.name()); // MATERIALIZE COLUMN renews its readers only if it is unstored
        }
      }
    }
    return new Footprint(inputs(dependencies, reads), Set.of(), false, false, false);
  }

  private static Set<String> inputs(TableDependencies dependencies, Set<String> columns) {
    return dependencies.closure(columns, any -> true);
  }

  /** Whether a query may give other rows afterwards. */
  public boolean changesRows() {
    return !writes.isEmpty() || removesRows || combinesRows;
  }

  /** Whether later work would compute other values if it came before this. */
  public boolean affects(Footprint later) {
    return !Collections.disjoint(writes, later.reads) || (later.combinesRows && changesRows());
  }

  /** Whether the order of this and other work makes a difference. */
  public boolean conflictsWith(Footprint other) {
    return affects(other) || other.affects(this) || !Collections.disjoint(writes, other.writes);
  }
}
