package io.coppice.parts.sent;

import io.coppice.language.expression.Expression;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.Functions;
import io.coppice.parts.function.FunctionDeclaration.Trait;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * What can give a default or a key another value in a retry. It follows the defaults of the columns
 * that these read. Immutable.
 */
public final class Variation {
  private static final List<Trait> CAUSES =
      List.of(
          Trait.CLOCK, Trait.RANDOM, Trait.RANDOM_ONCE, Trait.LOOKUP, Trait.SERVER, Trait.BLOCK);

  private final TableDefinition table;
  private final Predicate<String> sent;
  private final Set<String> columns = new HashSet<>();
  private final Set<Trait> causes = EnumSet.noneOf(Trait.class);
  private boolean ephemeral;

  private Variation(TableDefinition table, Predicate<String> sent) {
    this.table = table;
    this.sent = sent;
  }

  /** That of a column, if all rows have values for the {@code sent} ones. */
  public static Variation of(
      TableDefinition table, Predicate<String> sent, ColumnDefinition column) {
    Variation variation = new Variation(table, sent);
    variation.add(column);
    return variation;
  }

  /** That of a key, if all rows have values for the {@code sent} columns. */
  public static Variation of(TableDefinition table, Predicate<String> sent, List<Expression> key) {
    Variation variation = new Variation(table, sent);
    key.forEach(variation::add);
    return variation;
  }

  /**
   * The columns to which the clock or chance has given values.
   *
   * @param given columns that have got such values before they were sent here
   */
  public static Set<String> varyingColumns(
      TableDefinition table, SentValues sent, Set<String> given) {
    Set<String> varying = new TreeSet<>();
    for (ColumnDefinition column : table.columns()) {
      if (given.contains(column.name())
          || (column.expression().isPresent() && of(table, sent::hasAll, column).varies(given))) {
        varying.add(column.name());
      }
    }
    return varying;
  }

  /** Whether a function asks the clock or chance. */
  public static boolean isVarying(String function) {
    return Stream.of(Trait.CLOCK, Trait.RANDOM, Trait.RANDOM_ONCE)
        .anyMatch(trait -> Functions.has(function, trait));
  }

  private void add(ColumnDefinition column) {
    ephemeral |= column.defaultKind() == DefaultKind.EPHEMERAL;
    if (columns.add(column.name()) && !sent.test(column.name())) {
      column.expression().ifPresent(this::add);
    }
  }

  private void add(Expression expression) {
    if (expression instanceof Expression.FunctionCall call) {
      CAUSES.stream()
          .filter(trait -> Functions.has(call.name(), trait))
          .findFirst()
          .ifPresent(causes::add);
    } else if (expression instanceof Expression.Identifier identifier) {
      // Each prefix of a dotted name may be a column, and the rest its subcolumn.
      for (int length = 1; length <= identifier.parts().size(); length++) {
        table.column(String.join(".", identifier.parts().subList(0, length))).ifPresent(this::add);
      }
    }
    expression.children().forEach(this::add);
  }

  /** The columns that it reads, and its own. */
  public Set<String> columns() {
    return Collections.unmodifiableSet(columns);
  }

  public boolean has(Trait cause) {
    return causes.contains(cause);
  }

  public boolean readsEphemeral() {
    return ephemeral;
  }

  public boolean isRandom() {
    return has(Trait.RANDOM) || has(Trait.RANDOM_ONCE);
  }

  /** Whether it depends on the clock, on chance, or on one of some columns. */
  public boolean varies(Set<String> given) {
    return has(Trait.CLOCK) || isRandom() || !Collections.disjoint(columns, given);
  }

  /** Whether it depends on the sent values alone. */
  public boolean isNone() {
    return causes.isEmpty();
  }

  /**
   * Whether it is at most the day's date, which nearly all inserts of a deduplication window share.
   */
  public boolean isSteady(DataType type) {
    return isNone()
        || (causes.equals(Set.of(Trait.CLOCK)) && !ephemeral && type.bare().isDateOrDate32());
  }
}
