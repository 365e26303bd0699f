package io.coppice.parts.expression;

import io.coppice.base.check.Internal;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.type.DataType;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The columns of a dictionary or a Join table.
 *
 * @param columns the keys, then the two bounds of a range if it has one, then the attributes
 * @param parent the attribute that is HIERARCHICAL
 * @param usesNulls whether {@code joinGet} gives NULL for a key that is not there
 */
@Internal
public record LookupShape(
    String name,
    List<Column> columns,
    int keyCount,
    Kind kind,
    Optional<String> parent,
    boolean usesNulls) {
  public LookupShape {
    columns = List.copyOf(columns);
  }

  public LookupShape(
      String name, List<Column> columns, int keyCount, Kind kind, Optional<String> parent) {
    this(name, columns, keyCount, kind, parent, false);
  }

  /** This shape, for a Join table with these settings. */
  public LookupShape under(Map<String, Literal> settings) {
    return new LookupShape(
        name, columns, keyCount, kind, parent, QueryKeys.JOIN_USE_NULLS.in(settings));
  }

  /** Which of the rows a key finds. */
  public enum Kind {
    /** The first with that key. */
    FIRST,
    /** The last with that key. */
    LAST,
    /** Of those whose range holds a point, the one with the lowest bounds. */
    LOWEST_RANGE,
    /** The same with the highest bounds. */
    HIGHEST_RANGE,
    /** The one whose network is the smallest that holds an address. */
    PREFIX
  }

  /** A column, and its value for a key that is not there. */
  public record Column(String name, DataType type, Optional<Expression> fallback) {}

  public boolean ranged() {
    return kind == Kind.LOWEST_RANGE || kind == Kind.HIGHEST_RANGE;
  }

  /** The columns that are neither keys nor bounds. */
  public List<Column> attributes() {
    return columns.subList(keyCount + (ranged() ? 2 : 0), columns.size());
  }

  /** The place of a column; -1 if there is none of this name. */
  public int place(String column) {
    return columns.stream().map(Column::name).toList().indexOf(column);
  }
}
