package io.coppice.merge.run;

import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.parts.table.TableDefinition.TtlRule;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.write.TtlExpression;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The TTL of a table carried out on merged rows, block by block: rows go or become one, values
 * become defaults, times are found out anew. Stored times only say when to look: they may be of an
 * earlier rule or of earlier values, so each row is judged by its own values. Confined to one
 * thread; the owner closes it.
 */
public final class Expiring implements AutoCloseable {
  /** Rules work in this order, whatever the order in which the table has them. */
  private static final List<TtlKind> ORDER =
      List.of(
          TtlKind.ROWS,
          TtlKind.ROWS_WHERE,
          TtlKind.GROUP_BY,
          TtlKind.COLUMN,
          TtlKind.MOVE,
          TtlKind.RECOMPRESSION);

  private final List<ExpiryRule> rules = new ArrayList<>();
  private final PartExpiry after = new PartExpiry();
  private int ended;

  /** Columns some of whose values have expired, so that none are left where no rows are. */
  private final Set<String> begun = new HashSet<>();

  /**
   * Prepares the rules.
   *
   * @param columns of blocks
   * @param before what is known of the rows
   * @param unknown whether that is not all
   * @param applied the rules to carry out; the others keep their times
   * @param dueBySeconds what expires after this time is left
   */
  Expiring(
      TableDefinition table,
      List<ColumnDefinition> columns,
      PartExpiry before,
      boolean unknown,
      Predicate<TtlRule> applied,
      long dueBySeconds,
      Surroundings surroundings,
      BufferAllocator allocator) {
    Map<String, DataType> schema = new LinkedHashMap<>();
    columns.forEach(c -> schema.put(c.name(), c.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(schema).in(surroundings);
    long now = Math.min(dueBySeconds, Math.floorDiv(surroundings.time().wallMillis(), 1000));
    boolean done = false;
    try {
      for (TtlKind kind : ORDER) {
        for (TtlRule rule : table.ttl()) {
          if (rule.kind() != kind) {
            continue;
          }
          if (!applied.test(rule)) {
            before.known(rule).ifPresent(known -> after.times(rule).keep(known));
            continue;
          }
          int index = index(columns, rule.column());
          if (kind == TtlKind.COLUMN && index < 0) {
            continue;
          }
          PartExpiry.Times known = before.times(rule);
          ExpiryRule.Due due =
              new ExpiryRule.Due(now - rule.waitSeconds(), known.first(), known.last(), unknown);
          PartExpiry.Times times = after.times(rule);
          if (due.last() && (kind != TtlKind.MOVE && kind != TtlKind.RECOMPRESSION)) {
            times.finish(true);
          }
          TtlExpression expression = TtlExpression.of(table, rule, compiler.forKeys());
          switch (kind) {
            case ROWS, ROWS_WHERE -> {
              if (!due.first()) {
                times.keep(known);
              }
              rules.add(new ExpiredRows(expression, due, times, allocator));
            }
            case GROUP_BY -> {
              if (!due.last()) {
                times.keep(known);
              }
              rules.add(
                  new RolledUpExpiry(
                      table,
                      columns,
                      (TtlAction.GroupBy) rule.action().orElseThrow(),
                      expression,
                      due,
                      times,
                      surroundings,
                      allocator));
            }
            case COLUMN -> {
              if (due.first()) {
                begun.add(rule.column());
              } else {
                times.keep(known);
              }
              ColumnDefinition column = columns.get(index);
              UnstoredInputs unstored =
                  new UnstoredInputs(
                      table,
                      columns,
                      column.expression().stream().toList(),
                      surroundings,
                      allocator);
              boolean nested =
                  !TableDependencies.of(table).nestedGroups(Set.of(column.name())).isEmpty();
              rules.add(
                  new ExpiredColumn(
                      index, column, nested, unstored, expression, due, times, allocator));
            }
            case MOVE, RECOMPRESSION -> rules.add(new SeenExpiry(expression, times, allocator));
          }
        }
      }
      done = true;
    } finally {
      if (!done) {
        close();
      }
    }
  }

  /** All rules of the TTL for a part's rows, whatever its times tell. */
  public static Expiring ofPart(
      LoadedPart part,
      TableDefinition table,
      List<ColumnDefinition> columns,
      Surroundings surroundings,
      BufferAllocator allocator) {
    return ofPart(part, table, columns, rule -> true, surroundings, allocator);
  }

  /**
   * The TTL for a part's rows whatever its times tell, as a mutation carries it out.
   *
   * @param columns of blocks, with all that the rules look at
   * @param applied the rules whose changes the mutation writes; the others keep their times
   * @param allocator for blocks that are made here
   */
  public static Expiring ofPart(
      LoadedPart part,
      TableDefinition table,
      List<ColumnDefinition> columns,
      Predicate<TtlRule> applied,
      Surroundings surroundings,
      BufferAllocator allocator) {
    return ofPart(part, table, columns, applied, Long.MAX_VALUE, surroundings, allocator);
  }

  /** The same, but what expires after a time, in seconds since 1970, is left. */
  public static Expiring ofPart(
      LoadedPart part,
      TableDefinition table,
      List<ColumnDefinition> columns,
      Predicate<TtlRule> applied,
      long dueBySeconds,
      Surroundings surroundings,
      BufferAllocator allocator) {
    return new Expiring(
        table,
        columns,
        PartExpiry.of(List.of(part)),
        true,
        applied,
        dueBySeconds,
        surroundings,
        allocator);
  }

  private static int index(List<ColumnDefinition> columns, String name) {
    for (int i = 0; i < columns.size(); i++) {
      if (columns.get(i).name().equals(name)) {
        return i;
      }
    }
    return -1;
  }

  /** What is left of a block, which is taken; perhaps no rows. */
  public MergedBlock apply(MergedBlock block) {
    return apply(block, 0);
  }

  private MergedBlock apply(MergedBlock block, int first) {
    MergedBlock left = block;
    for (int i = first; i < rules.size() && left.rows() > 0; i++) {
      left = rules.get(i).apply(left);
    }
    return left;
  }

  /** Rows that were held back, block by block, when there are no more; empty at the end. */
  public Optional<MergedBlock> end() {
    while (ended < rules.size()) {
      Optional<MergedBlock> last = rules.get(ended++).end();
      if (last.isPresent()) {
        return Optional.of(apply(last.get(), ended));
      }
    }
    return Optional.empty();
  }

  /** Columns of whose values none is left: a Wide part is without them then. */
  public Set<String> emptied() {
    Set<String> emptied = new HashSet<>();
    for (ExpiryRule rule : rules) {
      if (rule instanceof ExpiredColumn column) {
        column.emptied().ifPresent(emptied::add);
      }
    }
    return emptied;
  }

  /** Columns that a part without rows does not have. */
  Set<String> begun() {
    return begun;
  }

  /** The content of ttl.txt for the rows that are left; empty where there is nothing to tell. */
  public Optional<byte[]> file() {
    return after.file();
  }

  /** When the rows that are left expire. */
  PartExpiry after() {
    return after;
  }

  @Override
  public void close() {
    rules.forEach(ExpiryRule::close);
  }
}
