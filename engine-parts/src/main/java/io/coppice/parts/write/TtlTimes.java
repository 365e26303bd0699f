package io.coppice.parts.write;

import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.format.TtlFile;
import io.coppice.parts.format.TtlFile.RuleKind;
import io.coppice.parts.format.TtlFile.Times;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.parts.table.TableDefinition.TtlRule;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/** When the rows of a part expire: first and last time of each TTL rule, for ttl.txt. Immutable. */
final class TtlTimes {
  private record Rule(TtlRule declared, TtlExpression expression) {}

  private final List<Rule> rules = new ArrayList<>();

  /** Compiles the rules of a table. */
  TtlTimes(TableDefinition table, ExpressionCompiler compiler) {
    for (TtlRule rule : table.ttl()) {
      rules.add(new Rule(rule, TtlExpression.of(table, rule, compiler)));
    }
  }

  /** Seconds since 1970 of every row of a block, per rule, and which rows the rule is for. */
  record Evaluated(List<long[]> seconds, List<Optional<BitSet>> rows) {}

  /** Evaluates the rules over a block, which is borrowed. */
  Evaluated over(List<FieldVector> block, int rows, BufferAllocator allocator) {
    VectorSchemaRoot view =
        new VectorSchemaRoot(block.stream().map(FieldVector::getField).toList(), block, rows);
    List<long[]> all = new ArrayList<>();
    List<Optional<BitSet>> concerned = new ArrayList<>();
    for (Rule rule : rules) {
      all.add(rule.expression().seconds(view, allocator));
      concerned.add(rule.expression().concerned(view));
    }
    return new Evaluated(all, concerned);
  }

  /** The content of ttl.txt for some rows of a block; empty where there is nothing to tell. */
  Optional<byte[]> file(Evaluated evaluated, int[] rows) {
    Gathered gathered = new Gathered();
    gathered.add(evaluated, rows);
    return gathered.file();
  }

  /** First and last times of the rows of several blocks. */
  final class Gathered {
    private final long[] first = new long[rules.size()];
    private final long[] last = new long[rules.size()];

    Gathered() {
      java.util.Arrays.fill(first, Long.MAX_VALUE);
      java.util.Arrays.fill(last, Long.MIN_VALUE);
    }

    /** Adds some rows of a block. Those with a time of 0 never expire and are left out. */
    void add(Evaluated evaluated, int[] rows) {
      for (int i = 0; i < first.length; i++) {
        long[] seconds = evaluated.seconds().get(i);
        Optional<BitSet> concerned = evaluated.rows().get(i);
        for (int row : rows) {
          if (seconds[row] == 0 || concerned.isPresent() && !concerned.get().get(row)) {
            continue;
          }
          first[i] = Math.min(first[i], seconds[row]);
          last[i] = Math.max(last[i], seconds[row]);
        }
      }
    }

    /** The content of ttl.txt; empty where there is nothing to tell. */
    Optional<byte[]> file() {
      List<TtlFile.Rule> columns = new ArrayList<>();
      Optional<Times> table = Optional.empty();
      Map<RuleKind, List<TtlFile.Rule>> others = new EnumMap<>(RuleKind.class);
      for (int i = 0; i < rules.size(); i++) {
        TtlRule rule = rules.get(i).declared();
        Times times =
            first[i] > last[i] ? new Times(0, 0, false) : new Times(first[i], last[i], false);
        if (rule.kind() == TtlKind.COLUMN) {
          columns.add(new TtlFile.Rule(rule.column(), times));
        } else if (rule.kind() == TtlKind.ROWS) {
          table = Optional.of(times).filter(known -> known.minSeconds() != 0);
        } else {
          others
              .computeIfAbsent(kind(rule.kind()), k -> new ArrayList<>())
              .add(new TtlFile.Rule(rule.expression().text(), times));
        }
      }
      if (table.isEmpty() && columns.isEmpty() && others.isEmpty()) {
        return Optional.empty();
      }
      columns.sort(Comparator.comparing(TtlFile.Rule::subject));
      others.values().forEach(list -> list.sort(Comparator.comparing(TtlFile.Rule::subject)));
      return Optional.of(new TtlFile(columns, table, others).write());
    }
  }

  /** The columns that the rules look at. */
  java.util.Set<String> columns() {
    java.util.Set<String> columns = new java.util.TreeSet<>();
    for (Rule rule : rules) {
      columns.addAll(rule.expression().columns());
    }
    return columns;
  }

  private static RuleKind kind(TtlKind kind) {
    return switch (kind) {
      case GROUP_BY -> RuleKind.GROUP_BY;
      case RECOMPRESSION -> RuleKind.RECOMPRESSION;
      case MOVE -> RuleKind.MOVES;
      case ROWS_WHERE -> RuleKind.ROWS_WHERE;
      case COLUMN, ROWS ->
          throw new AssertionError("rules of kind " + kind + " have no expression");
    };
  }
}
